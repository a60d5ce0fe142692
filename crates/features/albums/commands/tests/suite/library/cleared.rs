//! What was taken off stays off, and what nobody has changed stays as it is: in sidecars and in files, coming and going.

use serde_json::{Value, json};

use super::{album, exiftool, known, put, sample, xmp};
use crate::readers::are_installed;
use testkit::{Home, World, bmp};

const OLD_WORDS: [&str; 6] = [
    "-XMP:Description=at the clinic",
    "-XMP:Title=ward 4",
    "-XMP:Subject=diagnosis",
    "-IPTC:Caption-Abstract=at the clinic",
    "-IPTC:Keywords=diagnosis",
    "-EXIF:ImageDescription=at the clinic",
];

fn picture(world: &World, home: &Home<'_>, name: &str, seed: u8, tags: &[&str]) {
    put(world, "in/.plain.bmp", bmp(seed));
    home.ok(&["apply", "in/.plain.bmp", name, "invert"]);
    if !tags.is_empty() {
        exiftool(world, &[&["-overwrite_original", name], tags].concat());
    }
}

fn read(world: &World, name: &str, keys: &[&str]) -> Value {
    let all: Value = serde_json::from_slice(&exiftool(world, &["-j", "-n", name])).unwrap();
    keys.iter().map(|key| all[0][key].clone()).collect()
}

#[test]
fn an_empty_property_clears_and_a_missing_one_does_not() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    let sidecars = [("a", "dc:description=''"), ("b", "dc:subject=''"), ("c", "xmp:Rating='2'")];
    for (seed, (stem, properties)) in (1..).zip(sidecars) {
        picture(&world, &home, &format!("in/{stem}.jpg"), seed, &OLD_WORDS);
        put(&world, &format!("in/{stem}.jpg.xmp"), xmp(properties));
    }
    picture(&world, &home, "in/d.jpg", 4, &["-XMP:Description^=", "-EXIF:ImageDescription=at the clinic"]);

    home.ok(&["add-image", "in"]);
    let expected = json!({
        "a.jpg": [null, ["diagnosis"]],
        "b.jpg": ["at the clinic", []],
        "c.jpg": ["at the clinic", ["diagnosis"]],
        "d.jpg": [null, []],
    });
    assert_eq!(json!(known(&home, &["caption", "tags"])), expected);
}

#[test]
fn words_dates_and_places_of_an_export_are_read_back() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    let with_zone = ["-DateTimeOriginal=2019:03:10 12:00:00", "-OffsetTimeOriginal=+08:00"];
    picture(&world, &home, "in/a.jpg", 1, &[&OLD_WORDS[..], &with_zone].concat());
    picture(&world, &home, "in/a.png", 2, &[]);
    picture(&world, &home, "in/corrected.jpg", 3, &[&OLD_WORDS[..], &with_zone].concat());
    picture(&world, &home, "in/scan.png", 4, &["-XMP:DateTimeOriginal=2019:03:11 12:00:00.25-03:30"]);
    put(&world, "in/film.mov", sample("hevc-rotated.mov"));
    home.ok(&["add-image", "in"]);
    home.ok(&["caption", "a.jpg", "--clear"]);
    home.ok(&["untag", "diagnosis", "a.jpg", "corrected.jpg"]);
    home.ok(&["caption", "corrected.jpg", "a day out"]);
    home.ok(&["tag", "sea", "corrected.jpg"]);
    home.ok(&["set-date", "corrected.jpg", "--to", "1965-07-14 18:30"]);
    home.ok(&["set-place", "corrected.jpg", "--to", "41.5,12.25"]);
    home.ok(&["export", "out", "--sidecars", "--lightroom"]);

    let keys = ["Description", "Subject", "DateTimeOriginal", "GPSLatitude", "Warning"];
    assert_eq!(read(&world, "out/a.xmp", &keys), json!(["", "", "2019:03:10 12:00:00+08:00", null, null]));
    assert_eq!(
        read(&world, "out/corrected.xmp", &keys),
        json!(["a day out", "sea", "1965:07:14 18:30:00", 41.5, null])
    );
    assert_eq!(read(&world, "out/scan.xmp", &keys)[2], "2019:03:11 12:00:00-03:30");
    assert_eq!(read(&world, "out/film.xmp", &keys)[2], "2024:07:14 18:30:05+02:00");

    let look = || known(&home, &["caption", "tags", "taken"]);
    let before = look();
    assert_eq!(before["a.png"], json!([null, [], null]));
    home.ok(&["create-album", "again"]);
    home.ok(&["add-image", "out"]);
    assert_eq!(look(), before);

    home.ok(&["export", "second", "--sidecars", "--lightroom"]);
    for name in ["a.xmp", "a.png.xmp", "corrected.xmp", "scan.xmp", "film.xmp"] {
        assert_eq!(
            read(&world, &format!("second/{name}"), &keys),
            read(&world, &format!("out/{name}"), &keys)
        );
    }
}

#[test]
fn the_words_in_a_file_that_is_written_anew_are_read_back() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    let more =
        ["-m", "-XMP:HierarchicalSubject=Health|diagnosis", "-XPKeywords=diagnosis", "-XMP:Creator=Ann"];
    let names = ["a.jpg", "b.png", "c.webp", "cleared.jpg", "exact.jpg"];
    for (seed, name) in (1..).zip(names) {
        picture(&world, &home, &format!("in/{name}"), seed, &[&OLD_WORDS[..], &more].concat());
    }
    home.ok(&["add-image", "in"]);
    for name in names {
        home.ok(&["caption", name, if name == "cleared.jpg" { "--clear" } else { "a day <out>" }]);
        home.ok(&["untag", "diagnosis", name]);
    }
    home.ok(&["turn", "a.jpg", "90"]);
    home.ok(&["set-date", "b.png", "c.webp", "cleared.jpg", "--to", "1965"]);
    home.ok(&["export", "out", "--shown"]);

    let bytes = |name: &str| std::fs::read(world.path(name)).unwrap();
    assert_eq!(bytes("out/exact.jpg"), bytes("in/exact.jpg"));
    for name in &names[..4] {
        let path = format!("out/{name}");
        let expected = match *name {
            "cleared.jpg" => json!([null, null, "Health", "Ann", null]),
            _ => json!(["a day <out>", "ward 4", "Health", "Ann", null]),
        };
        assert_eq!(
            read(&world, &path, &["Description", "Title", "Subject", "Creator", "Warning"]),
            expected,
            "{name}"
        );

        // Windows writes two bytes for each letter, and a PNG may have its texts packed.
        let all = [bytes(&path), exiftool(&world, &["-a", &path])].concat();
        let text = String::from_utf8_lossy(&all).replace('\0', "");
        assert!(!text.contains("clinic") && !text.contains("diagnosis"), "{name}");
        home.ok(&["apply", &path, &format!("decoded-{name}"), "invert"]);
    }
}

#[test]
fn files_that_cannot_be_written_anew_lose_outdated_words_with_their_place() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    let in_films = ["-Keys:Description=at the clinic", "-Keys:Keywords=diagnosis", "-ItemList:Title=clinic"];
    let kinds = ["420.heic", "small.avif", "like-a.nef", "h264-rotated.mp4", "hevc-rotated.mov"];
    for kind in kinds {
        for (name, author) in [(format!("in/off-{kind}"), "Ann"), (format!("in/on-{kind}"), "Bob")] {
            put(&world, &name, sample(kind));
            let words = if kind.contains("rotated") { &in_films[..] } else { &OLD_WORDS[..] };
            let author = format!("-Artist={author}");
            exiftool(&world, &[&["-m", "-q", "-overwrite_original", &author, &name], words].concat());
        }
    }
    home.ok(&["add-image", "in"]);
    for kind in kinds {
        home.ok(&["caption", &format!("off-{kind}"), "--clear"]);
        home.ok(&["untag", "diagnosis", &format!("off-{kind}")]);
    }
    home.ok(&["export", "out", "--strip-gps"]);

    for kind in kinds {
        let path = format!("out/off-{kind}");
        let bytes = std::fs::read(world.path(&path)).unwrap();
        let text = String::from_utf8_lossy(&bytes).replace('\0', "");
        assert!(!text.contains("clinic") && !text.contains("diagnosis"), "{kind}");

        let keys = ["Artist", "Warning", "ImageSize"];
        assert_eq!(read(&world, &path, &keys), read(&world, &format!("in/off-{kind}"), &keys), "{kind}");
        assert_eq!(
            read(&world, &format!("out/on-{kind}"), &["Description"]),
            json!(["at the clinic"]),
            "{kind}"
        );
    }
}

/// A box of JPEG XL with this content in Brotli. The stream has one block that is stored as it is (RFC 7932, §9.2), so it can be searched.
fn packed_box(kind: &[u8; 4], content: &[u8]) -> Vec<u8> {
    let head = (((content.len() as u32 - 1) << 4) | (1 << 20)).to_le_bytes();
    containers::boxes::make_box(b"brob", &[&kind[..], &head[..3], content, &[3]].concat())
}

#[test]
fn outdated_words_leave_the_packed_boxes_of_a_jpeg_xl_and_the_preview_of_a_raw() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    let words = [&OLD_WORDS[..], &["-EXIF:Artist=Ann"]].concat();
    picture(&world, &home, "preview.jpg", 1, &words);

    put(&world, "plain.jxl", sample("small.jxl"));
    exiftool(
        &world,
        &["-m", "-q", "-overwrite_original", "-TagsFromFile", "preview.jpg", "-all:all", "plain.jxl"],
    );
    let plain = std::fs::read(world.path("plain.jxl")).unwrap();
    let pack = |part: containers::boxes::IsoBox<'_>| match &part.kind {
        b"Exif" | b"xml " => packed_box(&part.kind, part.body),
        _ => containers::boxes::make_box(&part.kind, part.body),
    };
    put(&world, "in/a.jxl", containers::boxes::boxes(&plain).flat_map(pack).collect::<Vec<u8>>());

    put(&world, "in/b.nef", sample("like-a.nef"));
    exiftool(&world, &[&["-m", "-q", "-overwrite_original", "in/b.nef"], &words[..]].concat());
    let bytes = |name: &str| std::fs::read(world.path(name)).unwrap();
    let raw = bytes("in/b.nef");
    put(&world, "in/b.nef", [&raw[..], &bytes("preview.jpg")].concat());

    home.ok(&["add-image", "in"]);
    let at_first = json!(["at the clinic", ["diagnosis"]]);
    assert_eq!(json!(known(&home, &["caption", "tags"])), json!({ "a.jxl": at_first, "b.nef": at_first }));
    for name in ["a.jxl", "b.nef"] {
        home.ok(&["caption", name, "--clear"]);
        home.ok(&["untag", "diagnosis", name]);
    }
    home.ok(&["export", "out", "--strip-gps"]);

    put(&world, "out/preview.jpg", &bytes("out/b.nef")[raw.len()..]);
    for path in ["out/a.jxl", "out/b.nef", "out/preview.jpg"] {
        let text = String::from_utf8_lossy(&bytes(path)).into_owned();
        assert!(!text.contains("clinic") && !text.contains("diagnosis"), "{path}");
        assert_eq!(read(&world, path, &["Artist", "Error"]), json!(["Ann", null]), "{path}");
    }
    home.ok(&["apply", "out/preview.jpg", "decoded.png", "invert"]);
}

#[test]
fn the_zone_of_a_sidecar_survives_until_the_date_is_corrected() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    picture(&world, &home, "in/undated.jpg", 1, &[]);
    picture(&world, &home, "in/dated.jpg", 2, &["-DateTimeOriginal=2019:03:10 12:00:00"]);
    picture(&world, &home, "in/corrected.jpg", 3, &[]);
    // Its header has only UTC.
    put(&world, "in/film.mp4", sample("h264-rotated.mp4"));
    let in_utc = ["-overwrite_original", "-all=", "-QuickTime:CreateDate=2019:03:10 06:15:00", "in/film.mp4"];
    exiftool(&world, &in_utc);
    let names = ["undated.jpg", "dated.jpg", "film.mp4", "corrected.jpg"];
    for name in names {
        put(&world, &format!("in/{name}.xmp"), xmp("exif:DateTimeOriginal='2019-03-10T12:00:00+05:45'"));
    }
    home.ok(&["add-image", "in"]);
    home.ok(&["set-date", "corrected.jpg", "--to", "1965-07-14 18:30"]);

    let digest = home.digest();
    home.ok(&["add-image", "in"]);
    assert_eq!(home.digest(), digest, "a second import notes nothing more");

    let check_export = |folder: &str, album: &str| {
        home.ok(&["export", folder, "--sidecars", "--album", album]);
        let dates =
            names.map(|name| read(&world, &format!("{folder}/{name}.xmp"), &["DateTimeOriginal"])[0].clone());
        let in_nepal = "2019:03:10 12:00:00+05:45";
        assert_eq!(dates, [in_nepal, in_nepal, in_nepal, "1965:07:14 18:30:00"], "{album}");
    };
    check_export("first", "trip");

    home.ok(&["export", "stripped", "--strip-gps"]);
    let in_file = read(&world, "stripped/undated.jpg", &["DateTimeOriginal", "OffsetTimeOriginal"]);
    assert_eq!(in_file, json!(["2019:03:10 12:00:00", "+05:45"]));

    home.ok(&["create-album", "copied"]);
    home.ok(&[&["copy-image", "--album", "trip", "--to", "copied"], &names[..]].concat());
    check_export("second", "copied");

    home.ok(&["create-album", "again"]);
    home.ok(&["add-image", "first", "--album", "again"]);
    check_export("third", "again");
}
