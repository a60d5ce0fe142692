//! A picture that leaves names its photographers and their rights, wherever the original had them.

use std::process::Command;

use serde_json::{Value, json};

use super::{album, exiftool};
use crate::readers::{are_installed, output_of};
use testkit::World;

const RIGHTS: &str = "© Eva Berg";

/// Makes a picture of 128 × 64 pixels in the format of its ending.
pub(super) fn picture(world: &World, name: &str, tags: &[&str]) {
    std::fs::create_dir_all(world.path(name).parent().unwrap()).unwrap();
    let seed = name.bytes().map(u32::from).sum::<u32>().to_string();
    let words = ["-size", "128x64", "-seed", &seed, "plasma:", "-depth", "8"];
    output_of(Command::new("convert").args(words).arg(world.path(name)));

    if !tags.is_empty() {
        exiftool(world, &[&["-m", "-overwrite_original", name], tags].concat());
    }
}

/// The values of tags with their groups, as in `XMP:Creator`.
pub(super) fn read(world: &World, name: &str, tags: &[&str]) -> Value {
    let all: Value = serde_json::from_slice(&exiftool(world, &["-j", "-n", "-a", "-G", name])).unwrap();
    tags.iter().map(|tag| all[0][tag].clone()).collect()
}

#[test]
fn credits_from_every_place_outlast_a_crop_and_a_copy_when_read_back() {
    if !are_installed(&["exiftool", "convert"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    home.ok(&["set-name", "Alice Ames"]);

    let in_exif = ["-EXIF:Artist=Eva Berg; Tom Holm", "-EXIF:Copyright=© Eva Berg"];
    let in_xmp = ["-XMP:Creator=Eva Berg", "-XMP:Creator=Tom Holm", "-XMP:Rights=© Eva Berg"];
    let in_iptc = ["-IPTC:By-line=Eva Berg", "-IPTC:By-line=Tom Holm", "-IPTC:CopyrightNotice=© Eva Berg"];
    picture(&world, "in/scan.tif", &in_exif);
    picture(&world, "in/xmp.jpg", &in_xmp);
    picture(&world, "in/iptc.jpg", &in_iptc);
    picture(&world, "in/windows.jpg", &["-XPAuthor=Eva Berg;Tom Holm"]);
    picture(&world, "in/texts.png", &["-PNG:Author=Eva Berg", "-PNG:Copyright=© Eva Berg"]);
    picture(&world, "in/blank.jpg", &["-EXIF:Artist=   "]);
    picture(&world, "in/lake.jpg", &["-EXIF:Artist=The camera's owner"]);
    exiftool(&world, &[&["-o", "in/lake.jpg.xmp"], &in_xmp[..]].concat());
    home.ok(&["add-image", "in"]);

    let both = json!(["Eva Berg", "Tom Holm"]);
    let expected = [
        ("scan", both.clone(), Some(RIGHTS)),
        ("xmp", both.clone(), Some(RIGHTS)),
        ("iptc", both.clone(), Some(RIGHTS)),
        ("lake", both.clone(), Some(RIGHTS)),
        ("windows", both.clone(), None),
        ("texts", json!("Eva Berg"), Some(RIGHTS)),
        ("blank", json!("Alice Ames"), None),
    ];
    let check = |album: &str, folder: &str| {
        home.ok(&["export", folder, "--size", "100", "--credit", "--album", album]);

        for (stem, creators, rights) in &expected {
            let tags =
                ["XMP:Creator", "IPTC:By-line", "XMP:Rights", "IPTC:CopyrightNotice", "EXIF:Copyright"];
            let found = read(&world, &format!("{folder}/{stem}.jpg"), &tags);
            assert_eq!(found, json!([creators, creators, rights, rights, rights]), "{folder}/{stem}");
        }
    };
    check("trip", "whole");

    for name in ["scan.tif", "texts.png"] {
        home.ok(&["save", name, "converted.jpg", "--force"]);
        assert_eq!(read(&world, "converted.jpg", &["EXIF:Copyright"]), json!([RIGHTS]), "{name}");
    }

    // Only the sidecar has this copyright, and nothing else about the photo is changed.
    home.ok(&["save", "lake.jpg", "saved/"]);
    home.ok(&["export", "jpegs", "--jpeg", "--name", "lake.jpg"]);
    home.ok(&["export", "stripped", "--strip-gps", "--name", "lake.jpg"]);
    for name in ["saved/lake.jpg", "jpegs/lake.jpg", "stripped/lake.jpg"] {
        assert_eq!(read(&world, name, &["EXIF:Copyright"]), json!([RIGHTS]), "{name}");
    }
    home.ok(&["save", "lake.jpg", "exact.jpg", "--original"]);
    assert_eq!(read(&world, "exact.jpg", &["EXIF:Copyright"]), json!([null]));

    home.ok(&["filter", "*", "crop:0,0,40,40", "--show"]);
    check("trip", "cropped");

    home.ok(&["save", "scan.tif", "own.png"]);
    assert_eq!(
        read(&world, "own.png", &["EXIF:Artist", "EXIF:Copyright"]),
        json!(["Eva Berg; Tom Holm", RIGHTS])
    );

    // A sidecar of the export would hide the photographer whom only the file names.
    home.ok(&["export", "archive", "--sidecars"]);
    assert_eq!(read(&world, "archive/lake.jpg.xmp", &["XMP:Creator", "XMP:Rights"]), json!([both, RIGHTS]));
    assert_eq!(read(&world, "archive/iptc.jpg.xmp", &["XMP:Creator"]), json!([null]));

    home.ok(&["create-album", "book"]);
    home.ok(&["copy-image", "*", "--album", "trip", "--to", "book"]);
    check("book", "copied");
}

#[test]
fn a_newsroom_finds_caption_and_date_in_iptc_when_read_back() {
    if !are_installed(&["exiftool", "convert"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    picture(&world, "a.jpg", &["-DateTimeOriginal=2024:06:09 18:30:05", "-IPTC:City=Bern"]);
    home.ok(&["add-image", "a.jpg"]);
    home.ok(&["caption", "a.jpg", "Łódź 🌞"]);

    home.ok(&["export", "out", "--size", "100"]);
    let tags =
        ["IPTC:Caption-Abstract", "IPTC:DateCreated", "IPTC:TimeCreated", "IPTC:City", "ExifTool:Warning"];
    assert_eq!(read(&world, "out/a.jpg", &tags), json!(["Łódź 🌞", "2024:06:09", "18:30:05", null, null]));
}

#[test]
fn a_sphere_for_others_stays_one_unless_it_is_cropped_when_read_back() {
    if !are_installed(&["exiftool", "convert"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    let measures = [
        "CroppedAreaImageWidthPixels", "CroppedAreaImageHeightPixels", "FullPanoWidthPixels",
        "FullPanoHeightPixels", "CroppedAreaLeftPixels", "CroppedAreaTopPixels",
    ];
    let sphere = ["-XMP-GPano:ProjectionType=equirectangular", "-XMP-GPano:PoseHeadingDegrees=90"];
    let part =
        measures.iter().zip([128, 64, 512, 256, 20, 40]).map(|(name, it)| format!("-XMP-GPano:{name}={it}"));
    let part: Vec<String> = part.chain(sphere.map(str::to_owned)).collect();

    picture(&world, "in/whole.jpg", &sphere);
    picture(&world, "in/cropped.jpg", &sphere);
    picture(&world, "in/part.jpg", &Vec::from_iter(part.iter().map(String::as_str)));
    home.ok(&["add-image", "in"]);
    home.ok(&["filter", "cropped.jpg", "crop:0,0,80,40", "--show"]);
    home.ok(&["export", "out", "--size", "64"]);

    let measures = measures.map(|name| format!("XMP:{name}"));
    let measures_of = |name| read(&world, name, &measures.each_ref().map(String::as_str));
    assert_eq!(measures_of("out/whole.jpg"), json!([64, 32, 64, 32, 0, 0]));
    assert_eq!(measures_of("out/part.jpg"), json!([64, 32, 256, 128, 10, 20]));

    let marks_of = |name| read(&world, name, &["XMP:ProjectionType", "XMP:PoseHeadingDegrees"]);
    assert_eq!(marks_of("out/whole.jpg"), json!(["equirectangular", null]));
    assert_eq!(marks_of("out/cropped.jpg"), json!([null, null]));
}
