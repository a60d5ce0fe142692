//! Places that are not in the files: from sidecars, from Google's JSON, and by `set-place`.

use serde_json::{Value, json};

use super::{exiftool, known, put, sample, xmp};
use crate::readers::are_installed;
use testkit::{Home, World, bmp};

const ROME: &str = "exif:GPSLatitude='41,53.412N' exif:GPSLongitude='12,29.532E'";

/// The town, and what told it.
fn place(home: &Home<'_>, name: &str) -> Value {
    let info = home.json(&["info", name]);
    json!([info["place"]["town"], info["place_from"]["source"]])
}

#[test]
fn places_beside_files_come_along_and_are_read_back() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let home = world.home("alice");
    let write = |words: &[&str]| exiftool(&world, &[&["-overwrite_original"], words].concat());
    world.image("plain.bmp", 1);
    home.ok(&["apply", "plain.bmp", "plain.jpg", "invert"]);
    let jpeg = std::fs::read(world.path("plain.jpg")).unwrap();
    for (seed, name) in (1..).zip(["apple", "both", "google", "moved", "same", "zero"]) {
        let comment = [0xff, 0xfe, 0, 3, b'0' + seed];
        put(&world, &format!("in/{name}.jpg"), [&jpeg[..2], &comment, &jpeg[2..]].concat());
    }
    write(&["-GPSLatitude*=48.8566", "-GPSLongitude*=2.3522", "in/moved.jpg", "in/same.jpg"]);
    let at = |north: f64, east: f64| json!({"latitude": north, "longitude": east});
    for (name, shown, uploaded) in [
        ("both", at(1.0, 2.0), Value::Null),
        ("google", at(0.0, 0.0), at(41.8902, 12.4922)),
        ("moved", at(41.8902, 12.4922), at(48.8566, 2.3522)),
        ("same", at(48.85661, 2.35219), Value::Null),
        ("zero", at(0.0, 0.0), at(0.0, 0.0)),
    ] {
        put(
            &world,
            &format!("in/{name}.jpg.json"),
            json!({"geoData": shown, "geoDataExif": uploaded}).to_string(),
        );
    }
    put(
        &world,
        "in/apple.xmp",
        xmp("exif:GPSLatitude='40.758' exif:GPSLongitude='73.9855' exif:GPSLongitudeRef='W'"),
    );
    write(&[
        "-Description=Grüße & <more>",
        "-Subject=sea",
        "-Subject=写真",
        "-Rating=4",
        "-DateTimeOriginal=1985:06:01 12:00:00",
        "-GPSLatitude=-34.6037",
        "-GPSLongitude=-58.3816",
        "in/both.xmp",
    ]);

    home.ok(&["add-image", "in", "--strip-gps"]);
    assert!(known(&home, &["position"]).values().all(|it| it[0].is_null()));
    home.ok(&["create-album", "placed"]);
    assert_eq!(home.json(&["add-image", "in"])["words"]["places"], 4);
    assert_eq!(
        json!(
            ["apple", "both", "google", "moved", "same", "zero"].map(|it| place(&home, &format!("{it}.jpg")))
        ),
        json!([
            ["New York City", "sidecar"],
            ["Buenos Aires", "sidecar"],
            ["Rome", "google"],
            ["Rome", "google"],
            ["Paris", "file"],
            [null, null]
        ])
    );
    assert!(!home.ok(&["log"]).contains("came from"));

    home.ok(&["export", "out", "--sidecars", "--lightroom"]);
    let read = |path| {
        let tags = ["Description", "Subject", "Rating", "DateTimeOriginal", "GPSLatitude", "GPSLongitude"]
            .map(|it| format!("-XMP:{it}"));
        String::from_utf8(exiftool(
            &world,
            &[&tags.each_ref().map(String::as_str)[..], &["-c", "%.7f", path]].concat(),
        ))
        .unwrap()
    };
    let imported = read("in/both.xmp");
    assert_eq!((imported.lines().count(), &read("out/both.xmp")), (6, &imported));
    let keys = ["position", "caption", "tags", "stars", "taken"];
    let before = known(&home, &keys);
    home.ok(&["create-album", "again"]);
    home.ok(&["add-image", "out"]);
    assert_eq!(known(&home, &keys), before);
    // As the manual has it for Lightroom.
    write(&["-r", "-ext", "jpg", "-tagsFromFile", "%d%f.xmp", "-xmp:all", "out"]);
    assert_eq!(read("out/both.jpg"), imported);
}

#[test]
fn a_place_is_set_for_all_members_and_taken_back() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    put(&world, "in/a.bmp", bmp(1));
    put(&world, "in/a.nef", sample("like-a.nef"));
    put(&world, "in/a.bmp.xmp", xmp(ROME));
    alice.ok(&["add-image", "in"]);
    world.sync(&["alice", "bob"]);
    assert_eq!(place(&bob, "a.nef"), json!(["Rome", "sidecar"]), "the place of its photo");
    let country = |home: &Home<'_>| home.json(&["places"])["places"][0]["country"].take();
    assert_eq!(country(&alice), "Italy");

    let run = bob.run(&["set-place", "a.bmp", "--to", "paris"], "");
    assert!(run.out.contains("France") && run.err.contains("Texas"), "{run:?}");
    world.sync(&["alice", "bob"]);
    assert_eq!(country(&alice), "France");
    assert!(alice.ok(&["info", "a.bmp"]).contains("(set by bob)"));
    assert!(alice.ok(&["search", "Paris"]).contains("a.bmp"));
    bob.ok(&["undo"]);
    world.sync(&["alice", "bob"]);
    assert_eq!(place(&alice, "a.bmp"), json!(["Rome", "sidecar"]));

    alice.ok(&["create-album", "other"]);
    alice.ok(&["copy-image", "a.bmp", "--album", "trip", "--to", "other"]);
    assert_eq!(place(&alice, "a.bmp"), json!(["Rome", "sidecar"]));
    alice.ok(&["set-place", "a.bmp", "--to", "-33.87, 151.21"]);
    assert_eq!(place(&alice, "a.bmp"), json!(["Sydney", "member"]));
    alice.ok(&["set-place", "a.bmp", "--clear"]);
    let digest = alice.digest();
    alice.ok(&["add-image", "in"]);
    for (typed, why) in [("151.21,-33.87", "is no position"), ("", "is no position"), ("Xyzzyq", "no place")]
    {
        assert!(alice.run(&["set-place", "a.bmp", "--to", typed], "").err.contains(why), "{typed}");
    }
    assert_eq!((alice.digest(), place(&alice, "a.bmp")), (digest, json!([null, null])));

    // Lightroom finds the words of a pair beside its RAW.
    alice.ok(&["rate-image", "a.bmp", "4"]);
    alice.ok(&["export", "out", "--sidecars", "--lightroom"]);
    let short = std::fs::read_to_string(world.path("out/a.xmp")).unwrap();
    assert!(short.contains("Extension>nef<") && short.contains("Rating>4<"), "{short}");
    assert!(world.path("out/a.bmp.xmp").is_file());
}
