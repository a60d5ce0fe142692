//! How large the pictures of panoramas, long screenshots, AVIF and JPEG XL are, for members and for guests.

use std::path::Path;
use std::process::Command;

use filters::{Channels, Raster, Samples};

use super::Gallery;
use super::acts::{alone, these};
use super::curl::{Curl, text};
use crate::readers::{are_installed, output_of};
use crate::world::World;

fn size_of_picture(file: &[u8]) -> (u32, u32) {
    let probe = codec::probe(file, &codec::Limits::default()).unwrap();
    (probe.width, probe.height)
}

#[test]
fn long_pictures_are_limited_by_their_area_and_ordinary_ones_by_their_side() {
    let world = World::new();
    let alice = alone(&world);
    let expectations = [
        ("screenshot.png", (600, 9600), [(128, 2048), (512, 8192), (600, 9600)]),
        ("panorama.png", (4500, 1125), [(1024, 256), (4096, 1024), (4500, 1125)]),
        ("photo.png", (2560, 1440), [(512, 288), (2048, 1152), (2560, 1440)]),
    ];
    for (name, (width, height), _) in expectations {
        let samples = Samples::U8(vec![90; (width * height) as usize]);
        let raster = Raster::new(width, height, Channels::Gray, samples).unwrap();
        let png = codec::encode_file(codec::Media::Png, &raster, &codec::Metadata::default()).unwrap();
        std::fs::write(world.path(name), png.bytes).unwrap();
        alice.ok(&["add-image", name]);
    }

    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    for (name, _, sizes) in expectations {
        let hash = these(&alice, &[name])[0]["hash"].as_str().unwrap().to_owned();
        let paths = ["small/#", "large/#", "large/#?side=4096"].map(|path| path.replace('#', &hash));
        assert_eq!(paths.map(|path| size_of_picture(&browser.get(&path).body)), sizes, "{name}");
    }

    alice.ok(&["export", "--web", "site"]);
    let script = std::fs::read_to_string(world.path("site/index_files/album.js")).unwrap();
    let large_files = script.split('"').filter(|word| word.ends_with("-large.jpg"));
    let read = |file: &str| std::fs::read(world.path("site/index_files").join(file)).unwrap();
    let mut exported: Vec<_> = large_files.map(|file| size_of_picture(&read(file))).collect();
    exported.sort_unstable();
    assert_eq!(exported, [(512, 8192), (2048, 1152), (4096, 1024)]);
}

#[test]
fn a_guest_sees_avif_and_jpeg_xl_large_but_gets_no_original_and_no_metadata() {
    if !are_installed(&["curl", "exiftool", "ffmpeg", "ffprobe"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let files = [("small.avif", (1200, 900)), ("small.jxl", (600, 450))];
    let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("../crates/media/codec/tests/media");
    for (name, _) in files {
        std::fs::copy(samples.join(name), world.path(name)).unwrap();
    }
    let mut exiftool = Command::new("exiftool");
    exiftool.args(["-q", "-overwrite_original", "-GPSLatitude=57.27", "-XMP:City=Portree"]);
    output_of(exiftool.arg(world.path("small.avif")));
    alice.ok(&["add-image", "small.avif", "small.jxl"]);

    let _gallery = Gallery::start(&alice, &[]);
    let link = alice.json(&["guest-link"]);
    let guest = Curl::new(&world, "guest", "a guest");
    for (name, size) in files {
        let hash = these(&alice, &[name])[0]["hash"].as_str().unwrap().to_owned();
        let get = |route: &str| guest.get(&format!("{}{route}/{hash}", text(&link, "url")));

        let large = codec::describe(&get("large").body, &codec::Limits::default()).unwrap();
        assert_eq!((large.probe.width, large.probe.height), size, "{name}");
        assert_eq!(large.probe.media, codec::Media::Jpeg, "{name}");
        assert_eq!((large.metadata.exif, large.metadata.xmp), (None, None), "{name}");
        assert_eq!(get("original").status, 403, "{name}");
    }
}
