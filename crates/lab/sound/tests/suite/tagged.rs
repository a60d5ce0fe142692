//! Tags that ffmpeg wrote are read from each format.

use std::fs::File;
use std::process::Command;

use sound::Tags;

use crate::readers::{are_installed, output_of};

#[test]
fn tags_are_read_from_each_format_also_from_the_ends_of_its_file() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let files: [(&str, &[&str]); 8] = [
        ("4.mp3", &[]),
        ("3.mp3", &["-id3v2_version", "3"]),
        ("a.flac", &[]),
        ("a.ogg", &[]),
        ("a.wav", &[]),
        ("a.aiff", &["-write_id3v2", "1"]),
        ("tags-last.m4a", &["-b:a", "200k"]),
        ("tags-first.m4a", &["-movflags", "faststart"]),
    ];
    let mut ffmpeg = Command::new("ffmpeg");
    ffmpeg.current_dir(&folder).args([
        "-v",
        "error",
        "-f",
        "lavfi",
        "-i",
        "anoisesrc=duration=8:sample_rate=44100",
    ]);
    for (name, options) in files {
        let tags = ["title=Für Elise", "artist=A = B", "album=Pieces", "date=1810", "track=3"];
        ffmpeg.args(tags.iter().flat_map(|tag| ["-metadata", tag])).args(options).arg(name);
    }
    output_of(&mut ffmpeg);
    for (name, _) in files {
        let bytes = std::fs::read(folder.path().join(name)).unwrap();
        let end_start = bytes.len().saturating_sub(100_000);
        let (start, end) = (bytes[..40_000].to_vec(), bytes[end_start..].to_vec());
        let of_ends = Tags::of_file_ends(start, end, bytes.len() as u64);
        for tags in [Tags::of_file(File::open(folder.path().join(name)).unwrap()), of_ends] {
            let texts =
                ["TITLE", "ARTIST", "ALBUM", "DATE", "TRACKNUMBER", "ENCODER"].map(|name| tags.get(name));
            let expected = [Some("Für Elise"), Some("A = B"), Some("Pieces"), Some("1810"), Some("3"), None];
            assert_eq!(texts, expected, "{name}");
        }
        // Damage costs tags, and nothing else.
        for at in (0..300).chain(bytes.len() - 300..bytes.len()).step_by(17) {
            let mut damaged = bytes.clone();
            damaged[at] = 0xff;
            let end = damaged.split_off(end_start);
            damaged.truncate(40_000);
            Tags::of_file_ends(damaged, end, bytes.len() as u64);
        }
    }
}
