//! What the page asks of several albums together, and of an album's history.

use std::io::{Cursor, Read as _};

use serde_json::{Value, json};

use super::Gallery;
use super::acts::{JSON, alone, these};
use crate::world::{self, World};

#[test]
fn one_download_has_small_jpegs_of_several_albums_under_free_names() {
    let world = World::new();
    let home = alone(&world);
    std::fs::write(world.path("a.bmp"), world::bitmap(400, 200)).unwrap();
    home.ok(&["add-image", "a.bmp"]);
    home.ok(&["filter", "a.bmp", "crop:0,0,100,200", "--show", "--as", "crop.webp"]);

    let other_album = home.json(&["create-album", "other"])["album_id"].as_str().unwrap().to_owned();
    std::fs::write(world.path("a.bmp"), world::bitmap(40, 20)).unwrap();
    let other_file = home.json(&["add-image", "a.bmp"])["added"][0]["hash"].clone();
    home.ok(&["enter-album", "trip"]);

    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();
    let request = json!({
        "images": these(&home, &["crop.webp"]),
        "others": {other_album: [{"name": "a.bmp", "hash": other_file}]},
        "finished": true,
        "jpegs": {"long_side": 50},
    });
    let ready = browser.post("api/download", JSON, request.to_string().as_bytes()).json();
    let archive = browser.get(ready["path"].as_str().unwrap()).body;
    let mut archive = zip::ZipArchive::new(Cursor::new(archive)).unwrap();

    assert_eq!(archive.len(), 2);
    for (name, size) in [("a.jpg", (25, 50)), ("a (2).jpg", (40, 20))] {
        let mut bytes = Vec::new();
        archive.by_name(name).unwrap().read_to_end(&mut bytes).unwrap();

        let probe = codec::probe(&bytes, &codec::Limits::default()).unwrap();
        assert_eq!((probe.media, (probe.width, probe.height)), (codec::Media::Jpeg, size), "{name}");
    }
}

#[test]
fn a_version_that_is_not_shown_is_downloaded_under_the_name_of_its_photo() {
    let world = World::new();
    let home = world::set_ups::album(&world);
    home.ok(&["filter", "a.bmp", "invert", "--show"]);
    home.ok(&["set-top", "a.bmp"]);
    home.ok(&["filter", "a.bmp", "sepia"]);
    let versions = these(&home, &["a.invert.webp", "a.sepia.webp"]);
    let version = &versions[0];

    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();
    let answer = browser.get(&format!("original/{}?finished", version["hash"].as_str().unwrap()));
    let name = answer.head("content-disposition");
    assert!(name.contains("''a.") && !name.contains("invert"), "{name}");

    // Several versions are told apart by numbers.
    let request = json!({"images": versions, "finished": true, "jpegs": {"long_side": 50}});
    let ready = browser.post("api/download", JSON, request.to_string().as_bytes()).json();
    let archive = browser.get(ready["path"].as_str().unwrap()).body;
    let mut archive = zip::ZipArchive::new(Cursor::new(archive)).unwrap();
    for name in ["a.jpg", "a (2).jpg"] {
        assert!(archive.by_name(name).is_ok(), "{name}");
    }
}

#[test]
fn a_download_has_the_names_the_credit_and_the_quality_that_an_export_has() {
    let world = World::new();
    let home = world::set_ups::album(&world);
    home.ok(&["export", "out", "--size", "50", "--quality", "40", "--credit"]);
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();

    let images = [these(&home, &["c.bmp"]), these(&home, &["a.bmp"])].map(|images| json!(images)[0].clone());
    let prepare = |names: &str, quality: u8| {
        let jpegs = json!({"long_side": 50, "quality": quality});
        let request =
            json!({"images": images, "finished": true, "jpegs": jpegs, "credit": true, "names": names});
        browser.post("api/download", JSON, request.to_string().as_bytes()).json()
    };
    let archive = browser.get(prepare("day-##", 40)["path"].as_str().unwrap()).body;
    let mut archive = zip::ZipArchive::new(Cursor::new(archive)).unwrap();
    for (name, exported) in [("day-01.jpg", "out/c.jpg"), ("day-02.jpg", "out/a.jpg")] {
        let mut bytes = Vec::new();
        archive.by_name(name).unwrap().read_to_end(&mut bytes).unwrap();
        assert!(bytes == std::fs::read(world.path(exported)).unwrap(), "{name}");
    }

    for (names, quality) in [("../day-##", 40), ("day-##", 0), ("day-##", 101)] {
        assert_eq!(prepare(names, quality)["error"]["code"], "usage", "{names} {quality}");
    }
}

#[test]
fn a_corrected_film_is_downloaded_as_it_is_saved_and_in_any_range() {
    let world = World::new();
    let home = alone(&world);
    let film = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/media/codec/tests/media/h264-rotated.mp4");
    home.ok(&["add-image", film, "--as", "a.mp4"]);
    home.ok(&["turn", "a.mp4", "90"]);
    home.ok(&["set-place", "a.mp4", "--to", "46.5,7.25"]);
    home.ok(&["save", "a.mp4", "saved.mp4"]);
    let saved = std::fs::read(world.path("saved.mp4")).unwrap();
    assert!(saved != std::fs::read(film).unwrap());

    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();
    let request = json!({"images": these(&home, &["a.mp4"]), "finished": true});
    let ready = browser.post("api/download", JSON, request.to_string().as_bytes()).json();

    let path = ready["path"].as_str().unwrap();
    assert!(browser.get(path).body == saved);
    browser.assert_ranges(path, &saved);
    assert_eq!(ready["uncorrected"], json!([]));
}

#[test]
fn a_download_names_the_files_that_cannot_take_a_turn_or_a_date() {
    let world = World::new();
    let home = world::set_ups::album(&world);
    let samples = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/media/codec/tests/media");
    home.ok(&["add-image", &format!("{samples}/small.avif")]);
    home.ok(&["turn", "a.bmp", "small.avif", "90"]);
    home.ok(&["set-date", "a.bmp", "b.bmp", "--to", "1984-08-17"]);

    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();
    let named = |name: &str, finished: bool| {
        let request = json!({"images": these(&home, &[name]), "finished": finished});
        browser.post("api/download", JSON, request.to_string().as_bytes()).json()["uncorrected"].take()
    };

    // The turned BMP becomes a PNG, which has the date too.
    for (name, expected) in [("a.bmp", json!([])), ("b.bmp", json!(["b.bmp"])), ("c.bmp", json!([]))] {
        assert_eq!(named(name, true), expected, "{name}");
    }
    assert_eq!((named("small.avif", true), named("small.avif", false)), (json!(["small.avif"]), json!([])));
}

#[test]
fn a_rough_date_is_counted_under_no_month_that_it_does_not_tell() {
    let world = World::new();
    let home = world::set_ups::album(&world);
    for (name, date) in [("a.bmp", "1960s"), ("b.bmp", "1960"), ("c.bmp", "1960-01-20")] {
        home.ok(&["set-date", name, "--to", date]);
    }
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();

    let months = ["1960-01", "1960", "1960s"].map(|month| json!({"month": month, "count": 1}));
    assert_eq!(browser.get("api/months").json()["months"], json!(months));
    let card = browser.get("api/home").json()["albums"][0].take();
    assert_eq!(json!([card["first"], card["last"]]), json!(["1960s", "1960-01-20"]));
}

#[test]
fn a_film_loses_its_place_in_a_download_as_in_an_export() {
    let world = World::new();
    let home = alone(&world);
    testkit::films::write_film(&world.path("film.mov"), 9 << 20);
    home.ok(&["add-image", "film.mov"]);
    home.ok(&["export", "out", "--strip-gps"]);
    let exported = std::fs::read(world.path("out/film.mov")).unwrap();
    assert!(!exported.ends_with(b"+007.4474/"));

    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();
    let request = json!({"images": these(&home, &["film.mov"]), "finished": true, "strip_gps": true});
    let ready = browser.post("api/download", JSON, request.to_string().as_bytes()).json();
    assert!(browser.get(ready["path"].as_str().unwrap()).body == exported);
}

#[test]
fn a_heart_that_is_taken_back_gives_the_earlier_stars_back() {
    let world = World::new();
    let home = world::set_ups::album(&world);
    home.ok(&["rate-image", "a.bmp", "3"]);
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();

    for (name, stars) in [("a.bmp", json!(3)), ("b.bmp", Value::Null)] {
        let photo = these(&home, &[name]);
        browser.run("rate", json!({"stars": 5}), &photo);
        browser.run("take-heart-back", json!({}), &photo);

        assert_eq!(home.json(&["get-images", "--name", name])["images"][0]["rating"]["mine"], stars);
    }
}

#[test]
fn the_photos_that_are_in_no_other_album_are_counted_and_kept() {
    let world = World::new();
    let home = world::set_ups::album(&world);
    home.ok(&["filter", "b.bmp", "invert", "--show"]);
    for album in ["best", "kept"] {
        home.ok(&["create-album", album]);
    }
    home.ok(&["enter-album", "trip"]);
    home.ok(&["copy-image", "a.bmp", "--to", "best"]);
    let gallery = Gallery::start(&home, &[]);
    let browser = gallery.enter();

    assert_eq!(browser.run("only-here", json!({}), &[])["total"], 2);
    browser.run("copy-image", json!({"to": "kept", "only_here": true}), &[]);
    assert_eq!(browser.run("only-here", json!({}), &[])["total"], 0);

    home.ok(&["enter-album", "kept"]);
    assert_eq!(home.names(), ["b.bmp", "c.bmp", "b.invert.webp"]);
}
