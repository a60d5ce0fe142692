//! `apply` works on a picture while it is still being decoded. Its files must be those that the whole picture gives.

use std::ops::ControlFlow;
use std::path::Path;

use codec::{Limits, Media, Metadata};
use filters::{Channels, Raster, Recipe, Samples};
use rustix::process::{Pid, Signal, kill_process};

use crate::world::output::Capture as _;
use crate::world::{World, wait_for};

/// A file that is high enough for several pieces.
fn tall_picture(media: Media) -> Vec<u8> {
    let (width, height) = (201, 1100);
    let sample = |index: u32| (index / 9 + (index.wrapping_mul(2_654_435_761) >> 27)) as u8;
    let samples = Samples::U8((0..width * height * 3).map(sample).collect());
    let raster = Raster::new(width, height, Channels::Rgb, samples).unwrap();
    codec::encode_file(media, &raster, &Metadata::default()).unwrap().bytes
}

fn has_temporary_file(folder: &Path) -> bool {
    let mut files = std::fs::read_dir(folder).unwrap().flatten();
    files.any(|file| file.file_name().to_string_lossy().starts_with(".calotype-"))
}

#[test]
fn the_files_are_those_of_the_whole_picture() {
    let world = World::new();
    let home = world.home("nobody");
    let jpeg = tall_picture(Media::Jpeg);
    // The decoder has sent rows of this one before it finds that the end is missing.
    let cut_off = jpeg[..jpeg.len() * 2 / 3].to_vec();
    // A WebP comes whole from the decoder, and only the rest is done in rows.
    let [png, webp] = [Media::Png, Media::Webp].map(tall_picture);
    for (source, is_damaged) in [(jpeg, false), (cut_off, true), (png, false), (webp, false)] {
        std::fs::write(world.path("source"), &source).unwrap();
        let decoded = codec::decode(&source, &Limits::default()).unwrap();
        for (recipe, name, media, threads) in [
            ("blur:2+grayscale", "out.jpg", Media::Jpeg, "2"),
            ("look:sepia+resize:700", "out.png", Media::Png, "3"),
            ("crop:5,30,90,200", "out.jpg", Media::Jpeg, "1"),
            ("enhance+crop:5,30,90,200", "out.jpg", Media::Jpeg, "2"),
            ("hide:5,30,90,900+hide:0,0,9,9", "out.png", Media::Png, "2"),
            // These two cannot be made in rows.
            ("equalize", "out.jpg", Media::Jpeg, "2"),
            ("invert", "out.webp", Media::Webp, "2"),
        ] {
            let whole =
                recipe.parse::<Recipe>().unwrap().apply(&decoded.raster, &mut |_| ControlFlow::Continue(()));
            let whole = whole.unwrap();
            let report = home.json(&["apply", "--force", "source", name, recipe, "--threads", threads]);
            assert_eq!(
                report["pixel_hash"],
                blake3::Hash::from(whole.pixel_hash()).to_hex().as_str(),
                "{recipe}"
            );
            assert_eq!(report["damaged"].is_string(), is_damaged, "{recipe}");
            let expected = codec::encode_file(media, &whole, &decoded.metadata).unwrap();
            assert!(std::fs::read(world.path(name)).unwrap() == expected.bytes, "{recipe}");
            assert_eq!(
                (&report["encoder"], &report["size"]),
                (&expected.encoder.into(), &expected.bytes.len().into())
            );
        }
    }
    assert!(!has_temporary_file(&world.path(".")));
}

#[test]
fn ctrl_c_in_the_middle_leaves_nothing() {
    let world = World::new();
    std::fs::write(world.path("in.jpg"), tall_picture(Media::Jpeg)).unwrap();
    let slow = format!("resize:8000+{}", ["median:20"; 7].join("+"));
    let mut child = world
        .home("nobody")
        .command(&["apply", "in.jpg", "out.jpg", &slow])
        .capture_output()
        .spawn()
        .unwrap();
    wait_for("the new file", || has_temporary_file(&world.path(".")).then_some(()));
    kill_process(Pid::from_child(&child), Signal::INT).unwrap();
    assert_eq!(child.wait().unwrap().code(), Some(130));
    assert!(!has_temporary_file(&world.path(".")) && !world.path("out.jpg").exists());
}
