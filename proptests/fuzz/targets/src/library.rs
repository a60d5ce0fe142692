//! Fuzz target: a ZIP archive of photos and side files, as an import unpacks and weighs them.
//!
//! A changed archive mostly fails at a checksum. So an input that does not begin with `PK` is a list of names and contents, parted
//! by zeros, and is packed here.

use std::io::{Cursor, Write as _};
use std::path::{Component, Path};
use std::sync::Arc;

use album_import::library::{Archives, SentFolders, Surroundings, WordsReader};
use album_import::{FoundPath, find_files};
use metadata::{Words, write_xmp};
use zip::CompressionMethod;
use zip::write::SimpleFileOptions;

use crate::{Seed, seed};

/// Most files that a list makes.
const FILES_MAX: usize = 16;

pub fn run(data: &[u8]) {
    let scratch = tempfile::tempdir().expect("a temporary folder");
    let (path, unpacked) = (scratch.path().join("a.zip"), scratch.path().join("unpacked"));
    let archive = if data.starts_with(b"PK") { data.to_vec() } else { pack(data, CompressionMethod::Stored) };
    std::fs::write(&path, archive).expect("room on the disk");
    let archives = Arc::new(Archives::open(vec![path], unpacked.clone()).0);
    // With these surroundings no other part of an export is sought on the disk.
    let reader = WordsReader::within(archives.clone(), Surroundings::Sent(SentFolders::default()));
    let (progress, _receiver) = tokio::sync::mpsc::channel(1);
    let find = |folder: &Path| {
        let mut files = Vec::new();
        find_files(&[folder.to_owned()], &mut |found| {
            if let FoundPath::File(path) = found {
                files.push(path);
            }
        });
        files
    };
    let mut done = 0;
    while done < archives.entry_count() {
        let batch = archives.unpack_batch(done, find, &progress);
        assert!(batch.entry_count > 0);
        done += batch.entry_count;
        for file in &batch.files {
            assert_eq!(reader.read(file).err(), reader.withheld(file));
        }
    }
    assert_eq!(std::fs::read_dir(&unpacked).into_iter().flatten().count(), 0, "a file has left its batch");
    let found = reader.take();
    assert!(found.sidecars.iter().flat_map(|path| path.components()).all(|it| it != Component::ParentDir));
    for told in found.files.values() {
        assert!(told.place.is_none_or(|((north, east), _)| north.abs() <= 90.0 && east.abs() <= 180.0));
        if let Some(date) = told.mended_date(Some("2024-07-14T18:30:05")) {
            assert_eq!(date.len(), 19, "{date}");
        }
    }
}

fn pack(list: &[u8], method: CompressionMethod) -> Vec<u8> {
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    let options =
        SimpleFileOptions::default().compression_method(method).last_modified_time(zip::DateTime::default());
    let mut parts = list.split(|byte| *byte == 0).take(2 * FILES_MAX);
    while let Some((name, content)) = parts.next().zip(parts.next()) {
        if zip.start_file(String::from_utf8_lossy(&name[..name.len().min(1_000)]), options).is_ok() {
            zip.write_all(content).expect("it is written to memory");
        }
    }
    zip.finish().expect("it is written to memory").into_inner()
}

pub fn seeds() -> Vec<Seed> {
    let xmp = write_xmp(&Words {
        taken: Some("2024-07-15T02:30:05+08:00".into()),
        position: Some((41.8902, -12.4922)),
        about: Some("NEF".into()),
        ..Words::default()
    });
    let json = r#"{"title":"a.jpg","photoTakenTime":{"timestamp":"486475200"},"geoData":{"latitude":41.8,"longitude":-12.4}}"#;
    let csv =
        "imgName,hidden,originalCreationDate\na.jpg,no,\"Friday October 06,2023 12:11 PM GMT\"\nb.heic,yes,";
    let list = |folder: &str, files: &[(&str, &str)]| -> String {
        files.iter().map(|(name, content)| format!("{folder}/{name}\0{content}\0")).collect()
    };
    let google = [
        ("a-edited(1).jpg", "1"),
        ("a.jpg.supplemental-metadata(1).json", json),
        ("metadata.json", r#"{"title":"Rome"}"#),
    ];
    let lightroom = list("..", &[("ä.jpg", "1"), ("ä.nef", "2"), ("Ä.xmp", &xmp), ("ä.aae", "3")]);
    vec![
        seed("archive", pack(lightroom.as_bytes(), CompressionMethod::Stored)),
        seed(
            "deflate64",
            include_bytes!("../../../../crates/features/albums/commands/tests/suite/library/deflate64.zip"),
        ),
        seed("lightroom", lightroom),
        seed("google", list("Takeout/Google Photos/Rome", &google)),
        seed(
            "icloud",
            list(
                "iCloud Photos Part 1 of 2/Photos",
                &[("a.jpg", "1"), ("b.mov", "2"), ("Photo Details.csv", csv)],
            ),
        ),
    ]
}

pub fn large() -> Vec<Vec<u8>> {
    let bomb = [&b"a.jpg\0-\0a.xmp\0"[..], &vec![b'<'; 40 << 20]].concat();
    vec![pack(&bomb, CompressionMethod::Deflated), format!("{}a.jpg\0-", "a/".repeat(400)).into()]
}
