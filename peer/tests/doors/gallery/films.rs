//! Films for the page to play: in ranges, while they arrive, and as a copy that ffmpeg makes.

use std::os::unix::fs::FileExt as _;
use std::process::Command;

use super::Gallery;
use super::acts::{alone, these};
use crate::readers::{are_installed, output_of};
use crate::world::{Home, World, wait_for};
use testkit::films::write_film;

/// Writes the settings of all programs that start from now on.
pub(super) fn set_for_all(world: &World, settings: &str) {
    std::fs::create_dir_all(world.path(".config/calotype")).unwrap();
    std::fs::write(world.path(".config/calotype/config.toml"), settings).unwrap();
}

fn hash_of(home: &Home<'_>, name: &str) -> String {
    these(home, &[name])[0]["hash"].as_str().unwrap().to_owned()
}

/// Writes a film whose parts all differ, and returns its bytes.
fn write_marked_film(world: &World, name: &str, size: u64) -> Vec<u8> {
    write_film(&world.path(name), size);
    let file = std::fs::OpenOptions::new().write(true).open(world.path(name)).unwrap();
    (100_000..size - 100).step_by(10_000).for_each(|at| file.write_all_at(&at.to_le_bytes(), at).unwrap());
    std::fs::read(world.path(name)).unwrap()
}

#[test]
fn only_films_are_served_and_only_their_true_bytes() {
    let world = World::new();
    let alice = alone(&world);
    let bytes = write_marked_film(&world, "page.html", 3_000_000);
    world.image("photo.mp4", 1);
    alice.ok(&["add-image", "page.html", "photo.mp4"]);
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let hash = hash_of(&alice, "page.html");
    let path = format!("film/{hash}");
    browser.assert_ranges(&path, &bytes);
    assert_eq!(browser.get(&path).head("content-type"), "video/quicktime");
    for other in [hash_of(&alice, "photo.mp4"), "0".repeat(64), "page.html".to_owned()] {
        assert_eq!(browser.get(&format!("film/{other}")).status, 404, "{other}");
    }
    let stored = world.path("alice").join("blobs").join(&hash[..2]).join(&hash);
    std::fs::OpenOptions::new().write(true).open(stored).unwrap().write_all_at(b"rot", 2_500_001).unwrap();
    assert_eq!(browser.get_with(&path, &["Range: bytes=2500000-"]).status, 404);
}

#[test]
fn a_film_that_is_not_kept_here_is_wound_while_it_arrives() {
    let world = World::new();
    // The whole film would take five minutes.
    set_for_all(&world, "upload_limit = \"200kB/s\"");
    let mut peers = world.trip(&["bob", "alice"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    bob.ok(&["storage", "keep", "previews"]);
    let bytes = write_marked_film(&world, "long.mov", 60_000_000);
    alice.ok(&["add-image", "long.mov"]);
    wait_for("the receipt", || (bob.json(&["get-images"])["images"][0]["copies"] == 1).then_some(()));
    let gallery = Gallery::start(&bob, &[]);
    let browser = gallery.enter();
    let path = format!("film/{}", hash_of(&bob, "long.mov"));
    let first = 160 * store::CHUNK_BYTES - 20_000;
    assert!(browser.get_range(&path, first, first + 40_000) == bytes[first..=first + 40_000]);
    assert_eq!(bob.json(&["get-images"])["images"][0]["local"], false);

    peers.pop().unwrap().kill();
    assert!(browser.get_range(&path, first, first + 40_000) == bytes[first..=first + 40_000]);
    let refusal = browser.get_with(&path, &["Range: bytes=0-"]);
    assert!(refusal.status == 404 && refusal.text().contains("alice"), "{}", refusal.text());
}

#[test]
fn a_copy_for_playing_is_upright_has_no_place_and_is_read_back() {
    if !are_installed(&["ffmpeg", "ffprobe"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    set_for_all(&world, "purge_delay = \"1s\"");
    let sample = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/media/codec/tests/media/hevc-rotated.mov");
    let ffmpeg = |words: &[&str], name: &str| {
        let place = ["-metadata", "location=+46.9480+007.4474/"];
        output_of(Command::new("ffmpeg").args(["-v", "error"]).args(words).args(place).arg(world.path(name)))
    };
    ffmpeg(&["-i", sample, "-c", "copy"], "hevc.mov");
    ffmpeg(
        &["-f", "lavfi", "-i", "testsrc=d=1:s=64x48", "-f", "lavfi", "-i", "sine=d=1", "-pix_fmt", "yuv420p"],
        "h264.mkv",
    );
    alice.ok(&["add-image", "hevc.mov", "h264.mkv"]);
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let frames = |name: &str, format: &[&str]| {
        let mut decode = Command::new("ffmpeg");
        output_of(
            decode
                .args(["-v", "error", "-i"])
                .arg(world.path(name))
                .args(["-frames:v", "1"])
                .args(format)
                .arg("-"),
        )
    };
    for name in ["hevc.mov", "h264.mkv"] {
        let path = format!("film/{}?copy=true", hash_of(&alice, name));
        assert_eq!(browser.get(&path).json()["doing"], "waiting");
        let copy = wait_for("the copy", || Some(browser.get(&path)).filter(|answer| answer.status != 202));
        assert_eq!((copy.status, copy.head("content-type")), (200, "video/mp4"));
        browser.assert_ranges(&path, &copy.body);
        std::fs::write(world.path("copy.mp4"), &copy.body).unwrap();
        let probe = |name: &str| {
            let mut ffprobe = Command::new("ffprobe");
            String::from_utf8(output_of(
                ffprobe.args(["-v", "error", "-show_streams", "-show_format"]).arg(world.path(name)),
            ))
            .unwrap()
        };
        let told = probe("copy.mp4");
        assert!(
            told.contains("codec_name=h264") && !told.contains("46.948") && probe(name).contains("46.948"),
            "{told}"
        );
        let [shown, shown_copy] =
            [name, "copy.mp4"].map(|name| frames(name, &["-f", "image2pipe", "-c:v", "ppm"]));
        // The head of a PPM has width and height.
        assert_eq!(shown[..10], shown_copy[..10], "{name}");
        assert_eq!(shown == shown_copy, name == "h264.mkv", "only what must be is encoded anew");
    }
    let copies = || std::fs::read_dir(world.path("alice").join("tmp/playing")).unwrap().count();
    assert_eq!(copies(), 2);
    let path = format!("film/{}?copy=true", hash_of(&alice, "hevc.mov"));
    alice.ok(&["purge", "hevc.mov", "--yes"]);
    assert_eq!(browser.get(&path).status, 404);
    wait_for("the purge", || (copies() == 1).then_some(()));
}
