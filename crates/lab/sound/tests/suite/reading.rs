//! Reads songs of all formats, whole and damaged.

use std::fs::File;
use std::io::{Seek, SeekFrom, Write};

use sound::{Error, RATE, Result, Song};

type Sound = Vec<[f32; 2]>;

fn temporary_file(bytes: &[u8]) -> File {
    let mut file = tempfile::tempfile().unwrap();
    file.write_all(bytes).unwrap();
    file.seek(SeekFrom::Start(0)).unwrap();
    file
}

fn read_test_song(name: &str) -> Vec<u8> {
    std::fs::read(format!("{}/tests/songs/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

fn read(bytes: &[u8]) -> Result<(sound::SongInfo, Sound)> {
    let mut song = Song::open(temporary_file(bytes))?;
    let mut sound = Sound::new();
    while song.read(&mut sound, 1000)? > 0 {}
    Ok((song.info().clone(), sound))
}

/// A WAV file of 16 bits whose header claims `claimed` bytes of sound.
fn wav(rate: u32, channels: u16, claimed: u32, samples: &[i16]) -> Vec<u8> {
    let mut bytes = b"RIFF".to_vec();
    bytes.extend(claimed.saturating_add(36).to_le_bytes());
    bytes.extend(b"WAVEfmt \x10\0\0\0\x01\0");
    bytes.extend(channels.to_le_bytes());
    bytes.extend(rate.to_le_bytes());
    bytes.extend((rate * u32::from(channels) * 2).to_le_bytes());
    bytes.extend((channels * 2).to_le_bytes());
    bytes.extend(b"\x10\0data");
    bytes.extend(claimed.to_le_bytes());
    bytes.extend(samples.iter().flat_map(|sample| sample.to_le_bytes()));
    bytes
}

/// A second of a tone.
fn tone(rate: u32, channels: usize) -> Vec<i16> {
    let wave = |at: u32| ((at as f32 * 440.0 * std::f32::consts::TAU / rate as f32).sin() * 16_384.0) as i16;
    (0..rate).flat_map(|at| vec![wave(at); channels]).collect()
}

/// How loud the tone of this frequency is in one channel. For a pure tone this is its amplitude.
fn strength(sound: &Sound, channel: usize, pitch: f32) -> f32 {
    let middle = &sound[sound.len() / 4..sound.len() * 3 / 4];
    let (mut sine, mut cosine) = (0.0, 0.0);
    for (at, frame) in middle.iter().enumerate() {
        let angle = at as f32 * pitch * std::f32::consts::TAU / RATE as f32;
        sine += frame[channel] * angle.sin();
        cosine += frame[channel] * angle.cos();
    }
    2.0 * (sine * sine + cosine * cosine).sqrt() / middle.len() as f32
}

#[test]
fn files_of_every_format_are_read() {
    for (name, seconds) in [("tone.mp3", 0.6), ("tone.ogg", 0.6), ("tone.m4a", 0.6), ("tone.aiff", 0.06)] {
        let (info, sound) = read(&read_test_song(name)).unwrap();
        assert_eq!((info.channels, info.rate), (2, RATE), "{name}");
        let frames = seconds * RATE as f32;
        assert!((sound.len() as f32 - frames).abs() < 4000.0, "{name}: {} frames", sound.len());
        assert!((strength(&sound, 0, 440.0) - 0.5).abs() < 0.05, "{name}: {}", strength(&sound, 0, 440.0));
        assert!((strength(&sound, 1, 880.0) - 0.25).abs() < 0.03, "{name}: {}", strength(&sound, 1, 880.0));
        assert!(strength(&sound, 0, 880.0) < 0.05, "{name}");
    }
}

#[test]
fn every_rate_and_number_of_channels_becomes_stereo_of_44_100() {
    for rate in [8000, 11_025, 22_050, 44_100, 48_000, 96_000, 192_000] {
        for channels in [1, 2, 6] {
            let samples = tone(rate, channels);
            let (info, sound) =
                read(&wav(rate, channels as u16, samples.len() as u32 * 2, &samples)).unwrap();
            assert_eq!((info.channels, info.rate, info.seconds), (channels, rate, Some(1.0)));
            assert_eq!(sound.len(), RATE as usize, "{rate} Hz, {channels} channels");
            for side in 0..2 {
                let heard = strength(&sound, side, 440.0);
                assert!((heard - 0.5).abs() < 0.05, "{heard} at {rate} Hz of {channels} channels");
            }
        }
    }
}

#[test]
fn a_header_with_a_wrong_length_does_not_matter() {
    let samples = tone(RATE, 2);
    for claimed in [u32::MAX, u32::MAX - 36, 0x7fff_0000] {
        let (_, sound) = read(&wav(RATE, 2, claimed, &samples)).unwrap();
        assert_eq!(sound.len(), RATE as usize, "{claimed} claimed");
    }
}

#[test]
fn a_song_that_was_cut_off_is_a_shorter_song() {
    let samples = tone(RATE, 2);
    let wave = wav(RATE, 2, samples.len() as u32 * 2, &samples);
    let mut flac = sound::Flac::new(std::io::Cursor::new(Vec::new())).unwrap();
    flac.push(samples.as_chunks::<2>().0).unwrap();
    let flac = flac.finish().unwrap().into_inner();
    for (name, whole) in [("mp3", read_test_song("tone.mp3")), ("wav", wave), ("flac", flac)] {
        let all = read(&whole).unwrap().1.len();
        let half = read(&whole[..whole.len() * 2 / 3]).unwrap().1.len();
        assert!(half > all / 4 && half < all * 3 / 4 + 2000, "{name}: {half} of {all}");
    }
}

#[test]
fn a_file_that_is_no_song_is_refused_with_a_reason() {
    let text = "This is a letter, not a song. ".repeat(1000);
    let noise: Vec<u8> = (0..60_000u32).map(|at| (at.wrapping_mul(2_654_435_761) >> 13) as u8).collect();
    let jpeg = [b"\xff\xd8\xff\xe0\0\x10JFIF\0".to_vec(), noise.clone()].concat();
    for (name, bytes) in
        [("empty", Vec::new()), ("text", text.into_bytes()), ("noise", noise), ("jpeg", jpeg)]
    {
        let error = read(&bytes).unwrap_err();
        assert!(matches!(error, Error::NotAudio(_) | Error::Damaged(_)), "{name}: {error:?}");
    }
    let error = read(&read_test_song("tone.opus")).unwrap_err();
    assert!(matches!(error, Error::NotAudio(_)), "Opus is not read: {error:?}");
    // Half of an M4A file. Its table of contents is at the end, so nothing can be read.
    let song = read_test_song("tone.m4a");
    let error = read(&song[..song.len() / 2]).unwrap_err();
    assert!(matches!(error, Error::Damaged(_)), "{error:?}");
    let error = read(&wav(RATE, 2, 0, &[])).unwrap_err();
    assert!(matches!(error, Error::Damaged(_)), "{error:?}");
}

#[test]
fn damage_anywhere_ends_in_a_song_or_an_error() {
    for name in ["tone.mp3", "tone.ogg", "tone.m4a", "tone.aiff"] {
        let whole = read_test_song(name);
        let mut chance = 1u64;
        for _ in 0..60 {
            let mut bytes = whole.clone();
            for _ in 0..6 {
                chance = chance.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
                let at = (chance >> 33) as usize % bytes.len();
                bytes[at] = (chance >> 25) as u8;
            }
            let _ = read(&bytes);
        }
    }
}

#[test]
fn a_hundred_megabytes_of_album_art_are_passed_over() {
    let size = 100u32 << 20;
    let mut file = tempfile::tempfile().unwrap();
    let seven = |shift: u32| (size >> shift & 127) as u8;
    file.write_all(b"ID3\x04\0\0").unwrap();
    file.write_all(&[seven(21), seven(14), seven(7), seven(0)]).unwrap();
    // The tag's content is a hole in the file, which takes no room on the disk.
    file.seek(SeekFrom::Start(10 + u64::from(size))).unwrap();
    file.write_all(&read_test_song("tone.mp3")).unwrap();
    file.seek(SeekFrom::Start(0)).unwrap();
    let frame_count = sound::count_frames(file).unwrap();
    assert_eq!(frame_count, read(&read_test_song("tone.mp3")).unwrap().1.len() as u64);
}

/// An M4A file that ffmpeg makes with these arguments; `None` without ffmpeg.
fn m4a(arguments: &[&str]) -> Option<Vec<u8>> {
    let file = tempfile::Builder::new().suffix(".m4a").tempfile().unwrap();
    crate::readers::are_installed(&["ffmpeg"]).then(|| {
        let mut ffmpeg = std::process::Command::new("ffmpeg");
        crate::readers::output_of(
            ffmpeg.args(["-y", "-v", "error", "-f", "lavfi", "-i"]).args(arguments).arg(file.path()),
        );
        std::fs::read(file.path()).unwrap()
    })
}

/// Half a second with a click after a tenth.
fn click(rate: u32) -> String {
    format!("aevalsrc=eq(n\\,{}):sample_rate={rate},atrim=end_sample={}", rate / 10, rate / 2)
}

fn loudest_frame(sound: &Sound) -> usize {
    (0..sound.len()).max_by(|&a, &b| sound[a][0].total_cmp(&sound[b][0])).unwrap()
}

#[test]
fn an_m4a_begins_and_ends_where_its_song_does() {
    for (rate, codec) in [(44_100, "aac"), (48_000, "aac"), (44_100, "alac")] {
        let Some(file) = m4a(&[&click(rate), "-c:a", codec]) else { return };
        let sound = read(&file).unwrap().1;
        assert_eq!((loudest_frame(&sound), sound.len()), (4410, 22_050), "{codec} at {rate} Hz");
    }
}

/// iTunes writes no edit list, but the tag `iTunSMPB`. Here it takes the place of a comment of the same size.
#[test]
fn an_m4a_from_itunes_begins_and_ends_where_its_song_does() {
    let mp4_box = |kind: &str, content: &[u8]| {
        [&(content.len() as u32 + 8).to_be_bytes(), kind.as_bytes(), content].concat()
    };
    let parts = [
        mp4_box("mean", b"\0\0\0\0com.apple.iTunes"),
        mp4_box("name", b"\0\0\0\0iTunSMPB"),
        mp4_box("data", b"\0\0\0\x01\0\0\0\0 00000000 00000400 000001DE 0000000000005622"),
    ];
    let tag = mp4_box("----", &parts.concat());
    let comment = format!("comment={}", "x".repeat(tag.len() - 24));
    let Some(mut file) = m4a(&[&click(44_100), "-metadata", &comment]) else { return };
    let position = |file: &[u8], kind: &[u8]| file.windows(4).rposition(|bytes| bytes == kind).unwrap();
    let (edits, comment) = (position(&file, b"edts"), position(&file, b"\xa9cmt") - 4);
    file[edits..edits + 4].copy_from_slice(b"free");
    file[comment..comment + tag.len()].copy_from_slice(&tag);
    let sound = read(&file).unwrap().1;
    assert_eq!((loudest_frame(&sound), sound.len()), (4410, 22_050));
}

#[test]
fn aac_in_surround_is_refused_with_the_reason() {
    let Some(file) = m4a(&[&click(44_100), "-ac", "6"]) else { return };
    let error = read(&file).unwrap_err().to_string();
    assert!(error.contains("surround"), "{error}");
}
