//! A picture is what other decoders make of its file: its colours, its date, and the times of its frames.

use std::process::Command;

use serde_json::json;

use crate::library::{album, known, put};
use crate::readers::{Pillow, are_installed, output_of};
use testkit::World;
use testkit::formats::premultiplied::premultiplied_tiff;

fn ffmpeg(world: &World, words: &str) {
    output_of(
        Command::new("ffmpeg").current_dir(world.path("")).args(["-v", "error"]).args(words.split(' ')),
    );
}

#[test]
fn the_true_colours_of_a_premultiplied_tiff_are_read_back() {
    let Some(pillow) = Pillow::find() else { return };
    let world = World::new();
    let home = album(&world);
    let pixels: [(&[u8], _); 3] = [
        (&[100, 50, 20, 128], [199, 99, 39, 128]),
        (&[200, 0, 0, 100], [255, 0, 0, 100]),
        (&[100, 128], [199, 199, 199, 128]),
    ];
    for (number, (stored, shown)) in pixels.into_iter().enumerate() {
        let (from, to) = (format!("{number}.tif"), format!("{number}.png"));
        put(&world, &from, premultiplied_tiff(stored));
        home.ok(&["apply", &from, &to, "flip:h"]);
        assert_eq!(pillow.play(&world.path(&to)).frames, [shown]);
    }

    home.ok(&["add-image", "0.tif"]);
    let version = home.json(&["filter", "0.tif", "invert"]);
    home.ok(&["verify", version["image"]["name"].as_str().unwrap()]);
}

#[test]
fn the_times_of_short_frames_are_read_back() {
    let Some(pillow) = Pillow::find().filter(|_| are_installed(&["ffmpeg", "ffprobe"])) else { return };
    let world = World::new();
    let home = world.home("nobody");
    ffmpeg(&world, "-f lavfi -i testsrc=s=64x48:r=60:d=1 even.mp4");
    // A screen recording: 20 frames of 5 ms, then 9 of 100 ms.
    ffmpeg(
        &world,
        "-f lavfi -i testsrc=s=64x48:r=200:d=1 -vf select=lt(n\\,20)+not(mod(n\\,20)) -vsync vfr uneven.mp4",
    );

    for (from, to, length_ms) in
        [("even.mp4", "a.gif", 1000), ("uneven.mp4", "b.gif", 910), ("uneven.mp4", "b.webp", 910)]
    {
        let report = home.json(&["apply", from, to, "resize:48"]);
        let times = pillow.play(&world.path(to)).ms;
        assert!(times.iter().all(|ms| *ms > 10), "{to}: {times:?}");
        assert!(times.iter().sum::<u32>().abs_diff(length_ms) <= 10, "{to}: {times:?}");
        assert_eq!(report["frames"], times.len());
    }
}

#[test]
fn a_png_is_dated_by_the_metadata_in_its_texts() {
    let world = World::new();
    let home = album(&world);
    let exif =
        versions::finishing::Origin { taken: Some("2019-07-14T18:30:00".into()), place: None }.to_exif();
    let blocks = [
        ("exif", [&b"Exif\0\0"[..], &exif.unwrap()].concat()),
        ("xmp", crate::library::xmp("exif:DateTimeOriginal='2019-07-14T18:30:00'").into_bytes()),
        ("iptc", b"\x1c\x02\x37\0\x0820190714\x1c\x02\x3c\0\x06183000".to_vec()),
    ];
    world.image("plain.bmp", 1);
    home.ok(&["apply", "plain.bmp", "plain.png", "invert"]);
    let plain = std::fs::read(world.path("plain.png")).unwrap();
    let (header, pixels) = plain.split_at(33);
    for (kind, block) in &blocks {
        let hex: String = block.iter().map(|byte| format!("{byte:02x}")).collect();
        let chunk = format!("tEXtRaw profile type {kind}\0\n{kind}\n{:8}\n{hex}\n", block.len()).into_bytes();
        let (length, checksum) =
            ((chunk.len() as u32 - 4).to_be_bytes(), crc32fast::hash(&chunk).to_be_bytes());
        put(&world, &format!("in/{kind}.png"), [header, &length, &chunk, &checksum, pixels].concat());
    }

    home.ok(&["add-image", "in"]);
    assert_eq!(
        Vec::from_iter(known(&home, &["taken"]).into_values()),
        vec![json!(["2019-07-14T18:30:00"]); 3]
    );
}

#[test]
fn whatever_uses_only_the_first_frame_says_so() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    ffmpeg(&world, "-f lavfi -i testsrc=s=32x24:r=4:d=1 -f apng moving.png");
    ffmpeg(&world, "-f lavfi -i testsrc2=s=32x24 -frames:v 1 still.png");
    home.ok(&["add-image", "moving.png", "still.png"]);
    home.ok(&["turn", "moving.png", "still.png", "90"]);

    for line in [
        "apply NAME.png NAME.webp flip:h",
        "preview NAME.png invert --output preview-NAME.png",
        "save NAME.png saved-NAME.png",
        "export out-NAME --jpeg --name NAME.png",
        "filter NAME.png invert --separate",
        "filter NAME.png flip:h --show",
    ] {
        for name in ["moving", "still"] {
            let line = line.replace("NAME", name);
            let run = home.run(&Vec::from_iter(line.split(' ')), "");
            let is_told = run.err.contains("only the first frame or page");
            assert_eq!((run.code, is_told), (0, name == "moving"), "{line}: {run:?}");
        }
    }
}

#[test]
fn an_exported_jpeg_has_the_ending_of_its_format() {
    let world = World::new();
    let home = album(&world);
    std::fs::create_dir(world.path("in")).unwrap();
    for (seed, name) in (1..).zip(["a.DNG", "b.HEIC", "c.JPEG", "d"]) {
        world.image("plain.bmp", seed);
        home.ok(&["apply", "plain.bmp", "plain.jpg", "invert"]);
        std::fs::rename(world.path("plain.jpg"), world.path("in").join(name)).unwrap();
    }
    home.ok(&["add-image", "in"]);

    home.ok(&["export", "out", "--jpeg"]);
    for name in ["a.jpg", "b.jpg", "c.JPEG", "d.jpg"] {
        assert!(world.path("out").join(name).is_file(), "{name}");
    }
}
