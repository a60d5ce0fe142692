//! What is written with ffmpeg, also with builds that lack a library. A script in front of the real program stands for those.

use serde_json::json;

use super::{album, install_ffmpeg, json_with};
use crate::readers::{are_installed, output_of};
use testkit::World;
use testkit::clips;
use testkit::formats::{ffmpeg, position, put, read};

/// The codec, the number of frames that are decoded, and the milliseconds of a film's pictures.
fn probe(world: &World, name: &str) -> (String, u64, u64) {
    let words = "-v error -count_frames -select_streams v -show_streams -of json";
    let answer =
        output_of(std::process::Command::new("ffprobe").args(words.split(' ')).arg(world.path(name)));
    let answer: serde_json::Value = serde_json::from_slice(&answer).unwrap();
    let value = |key: &str| answer["streams"][0][key].as_str().unwrap().to_owned();
    let ms = (value("duration").parse::<f64>().unwrap() * 1000.0).round() as u64;
    (value("codec_name"), value("nb_read_frames").parse().unwrap(), ms)
}

#[test]
fn a_filtered_film_has_the_frames_of_its_source() {
    if !are_installed(&["ffmpeg", "ffprobe"]) {
        return;
    }
    let world = World::new();
    ffmpeg(
        &world,
        "-f lavfi -i testsrc2=s=320x240:d=2:r=12 -f lavfi -i sine=d=2 a.mp4 -s 32x24 -r 1 -frames:v 2 b.mp4",
    );
    ffmpeg(
        &world,
        r"-f lavfi -i testsrc2=s=32x24:d=2:r=10 -vf select=not(between(n\,4\,9)) -fps_mode vfr uneven.mkv",
    );
    put(&world, "c.gif", &clips::gif((32, 24), 5, 400));
    for (name, frames) in [("a.mp4", 24), ("b.mp4", 2), ("c.gif", 5), ("uneven.mkv", 14)] {
        let out = format!("{name}.mp4");
        let reply = world.home("alice").ok(&["apply", name, &out, "invert"]);
        let (_, written, ms) = probe(&world, &out);
        assert!(reply.contains(&format!("{frames} frames")), "{reply}");
        assert!(written == frames && ms.abs_diff(2000) <= 1, "{name}: {written} frames, {ms} ms");
    }
}

#[test]
fn without_libx264_another_encoder_is_taken_or_the_lack_is_named() {
    if !are_installed(&["ffmpeg", "ffprobe"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    ffmpeg(&world, "-f lavfi -i testsrc=s=96x64:d=0.2 -c:v mpeg4 a.mp4");
    home.ok(&["add-image", "a.mp4"]);
    let bin = install_ffmpeg(&world, r#"case "$*" in *libx264* | *libopenh264* | *h264_*) exit 1 ;; esac"#);
    let commands = [&["apply", "a.mp4", "out.mp4", "invert"][..], &["export", "--web", "site"], &["doctor"]];
    let names_the_lack = |words: &[&str]| {
        let output = home.command(words).env("PATH", &bin).output().unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap().contains("no encoder for H.264")
    };
    assert_eq!(commands.map(names_the_lack), [true; 3]);
    assert!(!world.path("out.mp4").exists());

    let only_openh264 = r#"for word; do shift; case $word in libx264 | -crf) exit 1 ;; libopenh264) word=libx264 ;; esac; set -- "$@" "$word"; done"#;
    install_ffmpeg(&world, only_openh264);
    for words in &commands[..2] {
        json_with(&home, words, ("PATH", &bin));
    }
    assert_eq!(probe(&world, "out.mp4"), ("h264".to_owned(), 5, 200));
}

#[test]
fn without_libwebp_a_film_goes_on_the_stage_and_a_missing_libjxl_is_named() {
    if !are_installed(&["ffmpeg", "ffprobe"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    ffmpeg(&world, "-f lavfi -i testsrc=s=96x64:d=0.4 a.mp4 -frames:v 1 b.jxl");
    let lines = r#"case "$real $*" in *libwebp* | ffmpeg*jpegxl*) exit 1 ;; *-codecs*) $real "$@" | sed '/jpegxl/s/DE/../'; exit ;; esac"#;
    let _up = home.up_with(&[], &[("PATH", &install_ffmpeg(&world, lines))]);
    let reply = home.json(&["add-image", "a.mp4", "b.jxl"]);
    assert_eq!(reply["no_preview"], json!({"this ffmpeg has no decoder for jpegxl": ["b.jxl"]}));
    home.ok(&["stage", "open", "a.mp4"]);
    home.ok(&["save", "a.mp4.webp", "clip.webp"]);
    let (info, frames) = clips::read(&read(&world, "clip.webp"));
    assert_eq!((info.length_ms, frames.len(), frames[0].len()), (400, 5, 96 * 64 * 4));
}

#[test]
fn sound_that_ffmpeg_cannot_decode_gives_way_to_the_next_or_to_none() {
    if !are_installed(&["ffmpeg", "ffprobe"]) {
        return;
    }
    let world = World::new();
    ffmpeg(
        &world,
        "-f lavfi -i testsrc=s=32x32:d=0.2 -f lavfi -i sine=d=0.2 -map 0 -map 1 -pix_fmt yuv420p -c:a alac one.mov \
         -map 0 -map 1 -map 1 -pix_fmt yuv420p -c:a:0 alac -c:a:1 aac two.mov",
    );
    for (name, sounds) in [("one.mov", ""), ("two.mov", "aac")] {
        // The first sound gets the name of Apple's spatial one.
        let mut film = read(&world, name);
        let codec_name = position(&film, b"alac");
        film[codec_name..codec_name + 4].copy_from_slice(b"apac");
        put(&world, name, &film);

        let go_on = &mut |_, _| std::ops::ControlFlow::Continue(());
        video::make_playing_copy(&world.path(name), "mov", &world.path("copy.mp4"), 1 << 20, go_on).unwrap();
        let filtered = format!("{name}.mp4");
        world.home("alice").ok(&["apply", name, &filtered, "invert"]);

        for result in ["copy.mp4", &filtered] {
            let words = "-v error -select_streams a -show_entries stream=codec_name -of csv=p=0".split(' ');
            let found = output_of(std::process::Command::new("ffprobe").args(words).arg(world.path(result)));
            assert_eq!(String::from_utf8(found).unwrap().trim(), sounds, "{result} of {name}");
            assert_eq!(probe(&world, result).1, 5, "{result} of {name}");
        }
    }
}

#[test]
fn apply_writes_the_first_frame_of_a_film_as_a_picture() {
    if !are_installed(&["ffmpeg", "ffprobe"]) {
        return;
    }
    let world = World::new();
    // Only the first frame is black, and the film is longer than a clip may be.
    ffmpeg(
        &world,
        r"-f lavfi -i color=black:s=48x32:r=1/100:d=800 -vf negate=enable=gt(n\,0) -pix_fmt yuv420p a.mov",
    );
    for (name, media) in [("a.png", codec::Media::Png), ("a.jpg", codec::Media::Jpeg)] {
        let reply = world.home("alice").json(&["apply", "a.mov", name, "invert"]);
        assert!(reply["pixel_engine"].as_str().unwrap().starts_with("ffmpeg/"), "{reply}");

        let written = codec::decode(&read(&world, name), &codec::Limits::default()).unwrap();
        assert_eq!((written.probe.media, written.probe.width), (media, 48));
        assert_eq!(testkit::formats::pixel(&written.raster, 24, 16), [255; 3]);
    }
}
