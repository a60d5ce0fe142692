//! Which of the pictures in a DNG is shown, and what is said if that is a thumbnail or nothing.

use codec::{Limits, Media};
use serde_json::json;

use super::{added, album, json_with};
use crate::readers::are_installed;
use testkit::World;
use testkit::formats::raws::{
    LINEAR_SENSOR_DATA, PHOTO_SIZE, Part, THUMBNAIL_SIZE, dng, dng_with_jpeg_xl, dng_with_mask, file_of,
    scene,
};
use testkit::formats::{pixel, put, shown};

const ONLY_THUMBNAIL: &str =
    "only a thumbnail can be shown: the RAW has no larger picture that calotype reads";

#[test]
fn a_mask_a_map_or_the_sensors_data_is_never_taken_for_the_photo() {
    for (what, subfile_type, photometric) in [
        ("a mask of the sky", 0x1_0004, 52_527),
        ("a mask that only its colours name", 0, 52_527),
        ("transparency", 5, 4),
        ("depth", 8, 51_177),
        ("depth that is stored as grey", 9, 1),
        ("a gain map", 32, 1),
        ("the sensor's data", 0, LINEAR_SENSOR_DATA),
    ] {
        let other = || Part::black_jpeg(subfile_type, photometric);
        let probe = |parts| codec::probe(&dng(parts), &Limits::default());

        // The released program knows neither decoder, so it does not call a version of these false.
        let found = probe(vec![Part::jpeg_preview(THUMBNAIL_SIZE), other()]).unwrap();
        assert_eq!((found.width, found.decoder), (255, "zune-jpeg-0.5.15+raw-2"), "{what}");
        let found = probe(vec![Part::plain_preview(THUMBNAIL_SIZE), other()]).unwrap();
        assert_eq!((found.width, found.decoder), (255, "tiff-0.11.3+raw-2"), "{what}");
        assert!(matches!(probe(vec![other()]), Err(codec::CodecError::OnlyKept { .. })), "{what}");
    }
}

#[test]
fn a_raw_of_which_only_a_thumbnail_or_nothing_is_shown_is_named() {
    let world = World::new();
    let thumbnail = || Part::jpeg_preview(THUMBNAIL_SIZE);
    put(&world, "card/mask.dng", &dng_with_mask());
    put(&world, "card/nothing.dng", &dng(Vec::new()));
    put(&world, "card/large.dng", &dng(vec![thumbnail(), Part::jpeg_preview((720, 480))]));
    put(&world, "card/plain.dng", &dng(vec![thumbnail(), Part::plain_preview((720, 480))]));

    let home = album(&world);
    let reply = home.json(&["add-image", "card"]);
    let nothing = "nothing can be shown: the RAW has no picture that calotype reads";
    assert_eq!(reply["shown_poorly"], json!({ONLY_THUMBNAIL: ["mask.dng"], nothing: ["nothing.dng"]}));
    assert_eq!(added(&reply, "plain.dng")["width"], 720);
    assert!(pixel(&shown(&home, "mask.dng"), 0, 0)[0] > 200);

    let said = home.run(&["add-image", "card/mask.dng", "--as", "again.dng"], "").err;
    assert!(said.contains(&format!("of again.dng {ONLY_THUMBNAIL}")), "{said}");
}

#[test]
fn a_preview_in_jpeg_xl_is_shown_upright_or_its_lack_is_named() {
    if !are_installed(&["ffmpeg", "ffprobe"]) {
        return;
    }
    let world = World::new();
    put(&world, "a.dng", &dng_with_jpeg_xl(&world));
    let home = album(&world);

    let reply = home.json(&["add-image", "a.dng"]);
    let entry = added(&reply, "a.dng");
    assert_eq!(json!([entry["width"], entry["height"], reply["shown_poorly"]]), json!([800, 1200, null]));
    let preview = shown(&home, "a.dng");
    assert_eq!((preview.width, preview.height), (341, 512));
    assert!(
        pixel(&preview, 170, 5)[0] > 200 && pixel(&preview, 170, 505)[0] < 50,
        "its left side is at the top"
    );
    assert!(home.run(&["filter", "a.dng", "invert"], "").err.contains("kept as they are"));

    let reply = json_with(&home, &["add-image", "a.dng", "--as", "b.dng"], ("PATH", "/nowhere"));
    let why = "only a thumbnail can be shown: the RAW's picture is in JPEG XL, and ffmpeg is not installed";
    assert_eq!(reply["shown_poorly"], json!({why: ["b.dng"]}));
    assert_eq!(shown(&home, "b.dng").height, 255);
}

#[test]
fn keep_best_keeps_a_developed_photo_that_shows_more_than_its_raw() {
    for (preview_size, raw_shows_all) in [(THUMBNAIL_SIZE, false), ((420, 280), false), (PHOTO_SIZE, true)] {
        let world = World::new();
        put(&world, "in/a.dng", &dng(vec![Part::jpeg_preview(preview_size)]));
        put(&world, "in/developed.jpg", &file_of(Media::Jpeg, &scene(PHOTO_SIZE)));
        let home = album(&world);
        home.ok(&["add-image", "in"]);

        let reply = home.json(&["keep-best", "--all"]);
        if raw_shows_all {
            assert_eq!(home.names(), ["a.dng"]);
        } else {
            assert_eq!(reply["undecided"], json!([{"names": ["a.dng", "developed.jpg"], "why": "loss"}]));
            assert_eq!(home.names().len(), 2);
        }
    }
}
