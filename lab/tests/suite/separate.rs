//! The command `calotype-lab separate`.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::{Command, Output};

use crate::readers::{are_installed, output_of};
use crate::service::{png, raster};

const SONG: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/lab/sound/tests/songs/tone.mp3");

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

/// The samples of a file, as ffmpeg reads them.
fn samples_of(file: &Path) -> Vec<i32> {
    let to_samples = ["-ar", "44100", "-f", "s16le", "-"];
    let bytes = output_of(Command::new("ffmpeg").args(["-v", "error", "-i"]).arg(file).args(to_samples));
    bytes.as_chunks().0.iter().map(|sample| i16::from_le_bytes(*sample).into()).collect()
}

#[test]
fn a_mix_without_vocals_is_read_back() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("song.wav"), crate::music::wav_song(1.0)).unwrap();
    std::fs::write(folder.path().join("mix.flac"), "mine").unwrap();

    assert_eq!(run(folder.path(), &["song.wav", "--mix", "piano"]).status.code(), Some(2));
    assert_eq!(run(folder.path(), &["song.wav", "-o", ".", "--mix", "bass"]).status.code(), Some(1));

    let done = run(folder.path(), &["--mix", "Drums, bass,other,bass", "song.wav"]);
    assert!(done.stdout.ends_with(b"wrote song-stems/mix.flac\n"), "{done:?}");

    let read = |name| samples_of(&folder.path().join(format!("song-stems/{name}.flac")));
    let [vocals, drums, bass, other, mix] = ["vocals", "drums", "bass", "other", "mix"].map(read);
    assert!(vocals.iter().any(|sample| *sample != 0));
    assert!((0..2 * 44_100).map(|at| drums[at] + bass[at] + other[at]).eq(mix));
}

/// Writes a tone of 0.6 s with a title in both containers of Opus, and returns the names of the files.
pub(crate) fn write_opus_songs(folder: &Path) -> [&'static str; 2] {
    let names = ["song.opus", "song.webm"];
    for name in names {
        let words = ["-v", "error", "-i", SONG, "-c:a", "libopus", "-metadata", "title=Für Elise", name];
        output_of(Command::new("ffmpeg").args(words).current_dir(folder));
    }
    names
}

#[test]
fn opus_and_webm_are_read_with_ffmpeg_but_a_playlist_is_not() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let folder = tempfile::tempdir().unwrap();

    for name in write_opus_songs(folder.path()) {
        let done = run(folder.path(), &[name, "--force", "--mix", "vocals,drums,bass,other"]);
        assert!(done.status.success(), "{done:?}");

        let mix = folder.path().join("song-stems/mix.flac");
        let [expected, found] = [&folder.path().join(name), &mix].map(|file| samples_of(file));
        assert_eq!(found.len(), expected.len());
        assert!(found.iter().zip(expected).all(|(found, expected)| found.abs_diff(expected) <= 2));
        assert_eq!(sound::Tags::of_file(std::fs::File::open(mix).unwrap()).get("TITLE"), Some("Für Elise"));
    }

    let playlist = format!("#EXTM3U\n#EXT-X-TARGETDURATION:1\n#EXTINF:1,\n{SONG}\n#EXT-X-ENDLIST\n");
    std::fs::write(folder.path().join("list.m3u8"), playlist).unwrap();
    let refused = run(folder.path(), &["list.m3u8"]);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("not a song"), "{refused:?}");
}

#[test]
fn an_older_mix_is_kept_and_named() {
    let folder = tempfile::tempdir().unwrap();
    assert_eq!(run(folder.path(), &[SONG, "--mix", "bass"]).stderr, b"");

    let again = run(folder.path(), &[SONG, "--force"]);
    assert!(again.stderr.starts_with(b"tone-stems/mix.flac is older"), "{again:?}");
    assert!(again.status.success() && folder.path().join("tone-stems/mix.flac").exists());
}

#[test]
fn a_video_without_sound_is_called_so() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let folder = tempfile::tempdir().unwrap();

    for name in ["silent.webm", "silent.mp4"] {
        let words = ["-v", "error", "-f", "lavfi", "-i", "testsrc2=size=16x16:duration=1", name];
        output_of(Command::new("ffmpeg").args(words).current_dir(&folder));

        let refused = run(folder.path(), &[name]);
        assert!(String::from_utf8_lossy(&refused.stderr).contains("has no sound"), "{refused:?}");
    }
}
