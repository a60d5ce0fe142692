//! Other people's programs read the archives and videos that we write, and find the same content.

use std::process::Command;

use codec::ClipWriter as _;

use crate::readers::{
    Random, are_installed, assert_unzips_to, cases, high_bytes, mean_error, output_of, photo, photo_files,
};
use crate::world::{Home, World};

/// How far a frame of a video may be from its picture, as [`mean_error`] in steps of 255.
const VIDEO_ERROR_MAX: f64 = 8.0;

/// Alice's home with the album `trip`, and the names and bytes of the photos in it.
pub(crate) fn album_of_photos<'a>(
    world: &'a World,
    random: &mut Random,
) -> (Home<'a>, Vec<(String, Vec<u8>)>) {
    let alice = world.home("alice");
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "trip"]);
    let files = photo_files(random);
    let mut words = vec!["add-image"];
    for (name, bytes) in &files {
        std::fs::write(world.path(name), bytes).unwrap();
        words.push(name);
    }
    alice.ok(&words);
    (alice, files)
}

#[test]
fn an_exported_zip_is_read_back() {
    if !are_installed(&["unzip"]) {
        return;
    }
    for mut random in cases(2) {
        let world = World::new();
        let (alice, files) = album_of_photos(&world, &mut random);
        alice.ok(&["export", "--zip", "trip.zip"]);
        assert_unzips_to(&world.path("trip.zip"), &files);
    }
}

#[test]
fn an_mp4_is_read_back() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    for mut random in cases(2) {
        let world = World::new();
        let size = (random.within(16..=120) * 2, random.within(16..=90) * 2);
        let mut source = std::fs::File::create(world.path("in.webp")).unwrap();
        let mut writer = codec::clip::WebpWriter::new(&mut source, None, codec::Metadata::default());
        let mut inverted = Vec::new();
        for _ in 0..random.within(2..=6) {
            let grain = random.choose(&[0.0, 2.0, 8.0]);
            let samples = high_bytes(&photo(&mut random, size, 3, grain));
            inverted.push(samples.iter().map(|sample| 255 - sample).collect::<Vec<u8>>());
            let frame =
                filters::Raster::new(size.0, size.1, filters::Channels::Rgb, filters::Samples::U8(samples));
            writer.add(&frame.unwrap(), 40).unwrap();
        }
        writer.finish().unwrap();
        world.home("nobody").ok(&["apply", "--force", "in.webp", "out.mp4", "invert"]);
        let mut ffmpeg = Command::new("ffmpeg");
        ffmpeg.args(["-nostdin", "-v", "error", "-i"]).arg(world.path("out.mp4"));
        let video = output_of(ffmpeg.args(["-r", "25", "-f", "rawvideo", "-pix_fmt", "rgb24", "-"]));
        assert_eq!(video.len(), inverted.len() * inverted[0].len());
        for (number, shown) in video.chunks(inverted[0].len()).enumerate() {
            let error = mean_error(shown, &inverted[number]);
            assert!(error <= VIDEO_ERROR_MAX, "frame {number}: {error}");
        }
    }
}
