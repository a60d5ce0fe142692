//! The command `calotype-lab separate`.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::{Command, Output};

use crate::readers::{are_installed, output_of};
use crate::service::{png, raster};

const SONG: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/sound/tests/songs/tone.mp3");

fn run(folder: &Path, words: &[&str]) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_calotype-lab"));
    command.current_dir(folder).arg("separate").args(words).output().unwrap()
}

#[test]
fn a_song_becomes_four_files_and_nothing_is_lost() {
    let folder = tempfile::tempdir().unwrap();
    let names = ["vocals", "drums", "bass", "other"].map(|stem| format!("tone-stems/{stem}.flac"));
    let done = run(folder.path(), &[SONG]);
    assert!(done.status.success(), "{done:?}");
    let said = String::from_utf8(done.stdout).unwrap();
    assert_eq!(said, names.each_ref().map(|name| format!("wrote {name}\n")).concat());
    assert!(names.iter().all(|name| std::fs::read(folder.path().join(name)).unwrap().starts_with(b"fLaC")));

    // Existing files are replaced only with `--force`.
    std::fs::write(folder.path().join(&names[2]), "mine").unwrap();
    let refused = run(folder.path(), &[SONG]);
    assert_eq!(refused.status.code(), Some(1));
    assert!(String::from_utf8(refused.stderr).unwrap().contains("--force"));
    assert_eq!(std::fs::read(folder.path().join(&names[2])).unwrap(), b"mine");
    assert!(run(folder.path(), &[SONG, "--force"]).status.success());
    assert!(std::fs::read(folder.path().join(&names[2])).unwrap().starts_with(b"fLaC"));
}

#[test]
fn a_file_that_is_no_song_is_named_and_leaves_no_folder() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("letter.mp3"), "Dear Ann, this is a letter. ".repeat(100)).unwrap();
    for (name, code) in [("letter.mp3", 1), ("missing.mp3", 4)] {
        let refused = run(folder.path(), &[name, "-o", "stems"]);
        let said = String::from_utf8(refused.stderr).unwrap();
        assert_eq!(refused.status.code(), Some(code), "{said}");
        assert!(said.contains(name), "{said}");
        assert!(!folder.path().join("stems").exists());
    }
}

#[test]
fn several_songs_get_a_folder_each_and_a_bad_one_stops_no_other() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("letter.mp3"), "Dear Ann, this is a letter. ".repeat(100)).unwrap();
    let ended = run(folder.path(), &[SONG, "letter.mp3", &SONG.replace(".mp3", ".ogg"), "-o", "all"]);
    let said = String::from_utf8(ended.stderr).unwrap();
    assert!(
        ended.status.code() == Some(1) && said.contains("letter.mp3") && said.contains("1 of 3"),
        "{said}"
    );
    let mut made: Vec<_> =
        std::fs::read_dir(folder.path().join("all")).unwrap().map(|it| it.unwrap().file_name()).collect();
    made.sort();
    assert_eq!(made, ["tone-2-stems", "tone-stems"]);
    assert!(made.iter().all(|name| folder.path().join("all").join(name).join("other.flac").exists()));
}

/// ffmpeg writes the tags and the cover; the reference programs of FLAC read them from a stem.
#[test]
fn the_tags_of_stems_are_read_back() {
    if !are_installed(&["ffmpeg", "flac", "metaflac"]) {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let output = |words: &[&str]| output_of(Command::new(words[0]).args(&words[1..]).current_dir(&folder));
    let cover = png(&raster(30, 20, 1));
    std::fs::write(folder.path().join("cover.png"), &cover).unwrap();
    let inputs =
        ["ffmpeg", "-v", "error", "-i", SONG, "-i", "cover.png", "-map", "0", "-map", "1", "-c", "copy"];
    output(&[&inputs[..], &["-metadata", "title=Für Elise", "-metadata", "artist=A", "song.mp3"]].concat());
    assert!(run(folder.path(), &["song.mp3"]).status.success());
    let stem = "song-stems/bass.flac";
    output(&["flac", "--silent", "--test", stem]);
    let tags = output(&["metaflac", "--no-utf8-convert", "--export-tags-to=-", stem]);
    let tags = String::from_utf8(tags).unwrap();
    assert_eq!(tags.lines().collect::<BTreeSet<_>>(), ["ARTIST=A", "TITLE=Für Elise"].into());
    assert_eq!(output(&["metaflac", "--export-picture-to=-", stem]), cover);
}
