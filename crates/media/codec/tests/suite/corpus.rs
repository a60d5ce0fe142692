//! Reads sound, odd and hostile files of each kind: some that the tests make, and those in the folder `../shared/photos` beside
//! the workspace, or in the one that `CALOTYPE_CORPUS` names. Without that folder, its part is a listed skip.

use std::path::{Path, PathBuf};

use crate::common::{exif, file, flat_jpeg, jpeg_with_exif, png_header, quarters};
use codec::{Decoded, Limits, decode, probe};
use image::ImageFormat;

/// The names and bytes of the files that the tests make for a folder.
fn own_files(folder: &str) -> Vec<(String, Vec<u8>)> {
    let raster = quarters(320, 240);
    let of_format =
        |format: ImageFormat| (format!("own.{}", format.extensions_str()[0]), file(&raster, format));
    match folder {
        "real" | "formats/jpg" => vec![of_format(ImageFormat::Jpeg)],
        "formats/webp" => vec![of_format(ImageFormat::WebP)],
        "formats/png" => vec![of_format(ImageFormat::Png)],
        "formats/gif" => vec![of_format(ImageFormat::Gif)],
        "sixteen_bit" => {
            let mut png = std::io::Cursor::new(Vec::new());
            let picture = image::ImageBuffer::from_fn(9, 7, |x, y| image::Rgb([(x * 7001 + y) as u16; 3]));
            picture.write_to(&mut png, ImageFormat::Png).unwrap();
            vec![("own_16.png".into(), png.into_inner())]
        }
        "edge" => {
            vec![("own_empty.jpg".into(), Vec::new()), ("own_not_an_image.png".into(), b"words".to_vec())]
        }
        "orientation" => {
            // From 5 on, a picture is stored on its side.
            let stored = |turn: u16| if turn < 5 { quarters(24, 16) } else { quarters(16, 24) };
            let jpeg = |turn| jpeg_with_exif(&stored(turn), &exif(true, turn, "2021:05:06 07:08:09"));
            (1..=8).map(|turn| (format!("own_turn_{turn}.jpg"), jpeg(turn))).collect()
        }
        "cmyk" => {
            let mut jpeg = Vec::new();
            jpeg_encoder::Encoder::new(&mut jpeg, 90)
                .encode(&[99; 256], 8, 8, jpeg_encoder::ColorType::Cmyk)
                .unwrap();
            vec![("own_cmyk.jpg".into(), jpeg)]
        }
        "bomb" => vec![
            ("own_huge.png".into(), png_header(100_000, 100_000, 8, 6)),
            ("own_huge.jpg".into(), flat_jpeg(40_000, 40_000)),
        ],
        "bad" => {
            let cut = |format| {
                let (name, bytes) = of_format(format);
                (name.replace("own", "own_cut"), bytes[..bytes.len() * 2 / 3].to_vec())
            };
            [ImageFormat::Jpeg, ImageFormat::Png, ImageFormat::Gif, ImageFormat::WebP, ImageFormat::Bmp]
                .map(cut)
                .into()
        }
        other => panic!("no files for {other}"),
    }
}

fn folder(name: &str) -> Vec<PathBuf> {
    let own = Path::new(env!("CARGO_TARGET_TMPDIR")).join("corpus").join(name);
    std::fs::create_dir_all(&own).unwrap();
    let mut files = Vec::new();
    for (name, bytes) in own_files(name) {
        files.push(own.join(name));
        std::fs::write(files.last().unwrap(), bytes).unwrap();
    }
    files.extend(outside_files(name));
    files.sort();
    files
}

/// The files of one folder of the photos from outside. If those are missing, there are none, and the test counts as skipped.
pub(crate) fn outside_files(name: &str) -> Vec<PathBuf> {
    let mut files = Vec::new();
    let beside = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../../shared/photos");
    let root = std::env::var_os("CALOTYPE_CORPUS").map_or(beside, PathBuf::from);
    if !root.is_dir() {
        crate::skip::skip_optional("no photos from outside, in ../shared/photos");
        return files;
    }
    let mut folders = vec![root.join(name)];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(&folder).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() { folders.push(path) } else { files.push(path) }
        }
    }
    files.sort();
    files
}

fn read(path: &Path) -> Result<Decoded, codec::CodecError> {
    let bytes = std::fs::read(path).unwrap();
    let result = decode(&bytes, &Limits::default());
    match &result {
        Ok(found) => {
            let notes = found.notes.join("; ");
            let size = (found.raster.width, found.raster.height);
            eprintln!("{}: {size:?} {:?} {notes}", path.display(), found.damaged);
            assert_eq!(probe(&bytes, &Limits::default()).as_ref(), Ok(&found.probe));
        }
        Err(error) => {
            eprintln!("{}: {error}", path.display());
            assert!(!error.to_string().contains("upsets the decoder"), "{}: a panic", path.display());
        }
    }
    result
}

fn name(path: &Path) -> &str {
    path.file_name().unwrap().to_str().unwrap()
}

#[test]
fn real_pictures_are_read_whole() {
    for folder_name in ["real", "sixteen_bit", "formats/jpg", "formats/webp"] {
        for path in folder(folder_name) {
            let found = read(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
            assert_eq!(found.damaged, None, "{}", path.display());
            // Two files in the folder have 8 bits: the original of a conversion, and a file with many pages.
            if folder_name == "sixteen_bit" && !["testorig.png", "multipage.tif"].contains(&name(&path)) {
                assert_eq!(found.raster.samples.bits(), 16, "{}", path.display());
            }
        }
    }
}

#[test]
fn other_formats_give_an_answer() {
    for path in ["formats/png", "formats/gif", "edge"].iter().flat_map(|name| folder(name)) {
        let result = read(&path);
        let refused = ["own_empty.jpg", "own_not_an_image.png"].contains(&name(&path));
        assert_eq!(result.is_err(), refused, "{}: {result:?}", path.display());
    }
}

#[test]
fn all_orientations_are_the_same_picture() {
    for kind in ["own_turn", "Landscape", "hopper"] {
        let files: Vec<PathBuf> =
            folder("orientation").into_iter().filter(|p| name(p).starts_with(kind)).collect();
        let found: Vec<Decoded> = files.iter().map(|path| read(path).unwrap()).collect();
        for pair in found.windows(2) {
            let size = |found: &Decoded| (found.raster.width, found.raster.height);
            assert_eq!(size(&pair[0]), size(&pair[1]));
        }
        assert!(
            (found.is_empty() && kind != "own_turn")
                || found.iter().any(|found| found.probe.orientation == 6)
        );
    }
}

#[test]
fn cmyk_is_converted_by_its_profile_or_with_a_warning() {
    for path in folder("cmyk") {
        let result = read(&path);
        assert!(result.is_ok() || name(&path) != "own_cmyk.jpg");
        if let Ok(found) = result {
            let is_warned_of = found.notes.iter().any(|note| note.contains("CMYK"));
            assert_ne!(is_warned_of, found.probe.has_ink_profile(), "{}", path.display());
            assert_eq!(found.metadata.icc, None);
        }
    }
}

#[test]
fn bombs_are_refused() {
    for path in folder("bomb") {
        let result = read(&path);
        // These pictures are small. Each has a decompression bomb in a part that is never unpacked: a comment, surplus rows, a
        // second frame.
        let small =
            ["own_png_ztxt_64MiB.png", "own_png_idat_zip_10000x_row.png", "decompression_bomb_extents.gif"];
        if small.contains(&name(&path)) {
            assert!(result.is_ok_and(|found| found.raster.width < 1000));
            continue;
        }
        assert!(result.is_err(), "{}", path.display());
    }
}

#[test]
fn bad_files_are_errors_or_marked() {
    for path in folder("bad") {
        let result = read(&path);
        let cut = ["own_cut", "own_kodim05_cut", "own_kodim05_flip"]
            .iter()
            .any(|start| name(&path).starts_with(start));
        if cut {
            assert!(result.map_or(true, |found| found.damaged.is_some()), "{}", path.display());
        }
    }
}
