//! Takes whole song files apart with the built-in networks.

use std::fs::File;
use std::path::Path;

use sound::{Error, Flac, Frame, Outputs, RATE, STEMS, Separated, Separator, Song, Tags};

/// Writes the four stems, with the song's own tags.
fn separate_file(
    song: &Path,
    folder: &Path,
    separator: &Separator,
    threads: usize,
    may_go_on: impl FnMut(u64, u64) -> bool,
) -> sound::Result<Option<Separated>> {
    let outputs = Outputs { folder, tags: Tags::of_file(File::open(song)?), mix: &[], force: false };
    sound::separate_file_into(song, outputs, separator, threads, may_go_on)
}

/// A song of drums, a bass and a tune, with this length in seconds.
fn test_song(seconds: f32) -> Vec<Frame> {
    let mut chance = 1u32;
    let frame = |at: usize| {
        let time = at as f32 / RATE as f32;
        let wave = |pitch: f32| (time * pitch * std::f32::consts::TAU).sin();
        chance = chance.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        let noise = (chance >> 16) as f32 / 32_768.0 - 1.0;
        let beat = (-(time % 0.5) * 30.0).exp() * noise;
        let tune = wave([440.0, 550.0, 660.0][time as usize % 3]);
        [0.3, 0.1].map(|share| ((beat * 0.3 + wave(55.0) * 0.3 + tune * share) * 32_767.0) as i16)
    };
    (0..(seconds * RATE as f32) as usize).map(frame).collect()
}

fn write_flac(path: &Path, sound: &[Frame]) {
    let mut flac = Flac::new(File::create(path).unwrap()).unwrap();
    flac.push(sound).unwrap();
    flac.finish().unwrap();
}

fn read_frames(path: &Path) -> Vec<Frame> {
    let (mut song, mut sound) = (Song::open(File::open(path).unwrap()).unwrap(), Vec::new());
    while song.read(&mut sound, 1 << 20).unwrap() > 0 {}
    sound.iter().map(|frame| frame.map(|it| (it * 32_768.0).round() as i16)).collect()
}

#[test]
fn the_stems_add_up_do_not_click_and_do_not_depend_on_the_number_of_threads() {
    let folder = tempfile::tempdir().unwrap();
    let (path, separator) = (folder.path().join("song.flac"), Separator::load(None).unwrap());
    // The song has two blocks: the second begins at 8.9 s, and the first ends at 11.8 s.
    let sound = test_song(13.0);
    write_flac(&path, &sound);
    let mut progress_calls = Vec::new();
    let mut runs = Vec::new();
    for threads in [1, 3] {
        let out = folder.path().join(threads.to_string());
        std::fs::create_dir(&out).unwrap();
        let separated = separate_file(&path, &out, &separator, threads, |done, all| {
            progress_calls.push((done, all));
            true
        });
        let separated = separated.unwrap().unwrap();
        assert_eq!(separated.files, STEMS.map(|stem| out.join(format!("{stem}.flac"))));
        assert_eq!(separated.lost_pieces, 0);
        assert_eq!(std::fs::read_dir(&out).unwrap().count(), 4, "nothing else is left");
        runs.push(STEMS.map(|stem| std::fs::read(out.join(format!("{stem}.flac"))).unwrap()));
    }
    assert_eq!(progress_calls, [(0, 2), (1, 2), (2, 2)].repeat(2));
    assert!(runs[0] == runs[1], "the same bytes by one thread and by three");

    let stems = STEMS.map(|stem| read_frames(&folder.path().join("1").join(format!("{stem}.flac"))));
    assert_eq!(stems[0].len(), sound.len());
    for (at, frame) in sound.iter().enumerate() {
        for (side, &sample) in frame.iter().enumerate() {
            let sum: i32 = stems.iter().map(|samples| i32::from(samples[at][side])).sum();
            assert!((sum - i32::from(sample)).abs() <= 2, "{sum} for {sample} at {at}");
        }
    }
    for (stem, samples) in STEMS.iter().zip(&stems) {
        let jump = |range: std::ops::Range<usize>| {
            let bend =
                |it: &[Frame]| (i32::from(it[2][0]) - 2 * i32::from(it[1][0]) + i32::from(it[0][0])).abs();
            samples[range].windows(3).map(bend).max().unwrap()
        };
        let (begins, ends) = (384 * 1024, 508 * 1024);
        // The drum beats every half second. The steps at a joint are compared with those in a whole second before it, which has two beats.
        let beat = RATE as usize / 2;
        for joint in [begins, ends] {
            let most = jump(joint - 4 * beat..joint - 2 * beat).max(100);
            assert!(jump(joint - 50..joint + 50) <= most * 3 / 2, "{stem} clicks at {joint}");
        }
    }
    let loud = |samples: &[Frame]| samples.iter().map(|frame| f64::from(frame[0]).powi(2)).sum::<f64>();
    assert!(loud(&stems[2]) > loud(&stems[0]), "more bass than vocals");
}

#[test]
fn silence_stays_silent_and_very_short_songs_are_separated() {
    let separator = Separator::load(None).unwrap();
    for sound in [vec![[0; 2]; 5000], test_song(0.001)] {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("song.flac");
        write_flac(&path, &sound);
        separate_file(&path, folder.path(), &separator, 2, |_, _| true).unwrap().unwrap();
        for stem in STEMS {
            let samples = read_frames(&folder.path().join(format!("{stem}.flac")));
            assert_eq!(samples.len(), sound.len());
            assert!(sound[0] != [0; 2] || sound.len() < 100 || samples.iter().all(|frame| *frame == [0; 2]));
        }
    }
}

#[test]
fn separating_that_is_stopped_or_fails_leaves_no_file() {
    let folder = tempfile::tempdir().unwrap();
    let (path, separator) = (folder.path().join("song.flac"), Separator::load(None).unwrap());
    write_flac(&path, &test_song(3.0));
    let count_files = || std::fs::read_dir(folder.path()).unwrap().count();
    assert!(separate_file(&path, folder.path(), &separator, 2, |_, _| false).unwrap().is_none());
    assert_eq!(count_files(), 1);
    assert!(separate_file(&path, folder.path(), &separator, 2, |done, _| done == 0).unwrap().is_none());
    assert_eq!(count_files(), 1);
    std::fs::write(&path, "no song").unwrap();
    assert!(separate_file(&path, folder.path(), &separator, 2, |_, _| true).is_err());
    assert_eq!(count_files(), 1);
}

#[test]
fn own_models_are_checked_when_they_are_loaded() {
    let folder = tempfile::tempdir().unwrap();
    let load = || Separator::load(Some(folder.path()));
    assert!(matches!(load(), Err(Error::Models(_))), "a folder without models");
    std::fs::write(folder.path().join("vocals.onnx"), "no network").unwrap();
    assert!(matches!(load(), Err(Error::Models(_))));
    // A valid network, but of another shape.
    let rest = concat!(env!("CARGO_MANIFEST_DIR"), "/models/rest.onnx");
    std::fs::copy(rest, folder.path().join("vocals.onnx")).unwrap();
    let error = load().err().expect("it cannot take a song's spectra").to_string();
    assert!(error.contains("vocals.onnx"), "{error}");
    let vocals = concat!(env!("CARGO_MANIFEST_DIR"), "/models/vocals.onnx");
    std::fs::copy(vocals, folder.path().join("vocals.onnx")).unwrap();
    load().unwrap();
}

/// The four stems of a song of one block, made louder by `factor` before and quieter by it afterwards.
fn stems_at_level(separator: &Separator, song: &[Frame], factor: f32) -> [Vec<f32>; 4] {
    let input: Vec<_> = song.iter().map(|frame| frame.map(|it| f32::from(it) / 32_768.0 * factor)).collect();
    let stems = separator.separate(0, song.len() as u64, &input).unwrap();
    stems
        .frames()
        .each_ref()
        .map(|stem| stem.as_flattened().iter().map(|&it| f32::from(it) / factor).collect())
}

#[test]
fn a_quiet_song_has_the_same_stems_only_quieter() {
    let (separator, song) = (Separator::load(None).unwrap(), test_song(3.0));
    let [loud, quiet] = [1.0, 0.1].map(|factor| stems_at_level(&separator, &song, factor));
    let mut pairs = loud.iter().flatten().zip(quiet.iter().flatten());
    assert!(pairs.all(|(loud, quiet)| (loud - quiet).abs() < 30.0), "more than rounding differs");
}

#[test]
fn one_network_with_four_outputs_replaces_both() {
    let folder = tempfile::tempdir().unwrap();
    let network = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/songs/fixed_shares.onnx");
    std::fs::copy(network, folder.path().join("stems.onnx")).unwrap();
    let song = test_song(1.0);
    let stems = stems_at_level(&Separator::load(Some(folder.path())).unwrap(), &song, 1.0);
    for (stem, share) in stems.iter().zip([0.1, 0.2, 0.3, 0.4]) {
        let mut pairs = stem.iter().zip(song.as_flattened());
        assert!(pairs.all(|(found, whole)| (found - share * f32::from(*whole)).abs() < 3.0), "{share}");
    }
    let error = || Separator::load(Some(folder.path())).err().unwrap().to_string();
    let vocals = concat!(env!("CARGO_MANIFEST_DIR"), "/models/vocals.onnx");
    std::fs::write(folder.path().join("stems.onnx"), std::fs::read(vocals).unwrap()).unwrap();
    assert!(error().contains("needs 4 outputs"), "{}", error());
}
