//! A file that leaves is what its name and the album say.

use std::process::Command;

use serde_json::json;

use super::credits::{picture, read};
use super::{album, exiftool, put, sample};
use crate::readers::{are_installed, output_of};
use testkit::World;
use testkit::set_ups::refused;

#[test]
fn a_saved_file_has_the_format_of_its_ending_when_read_back() {
    if !are_installed(&["exiftool", "convert"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    let own = ["a.jpg", "b.png", "c.webp", "d.tif", "e.gif", "f.bmp"];
    own.iter().for_each(|name| picture(&world, &format!("in/{name}"), &[]));
    let samples = ["420.heic", "like-a.nef", "h264-rotated.mp4"];
    samples.iter().for_each(|name| put(&world, &format!("in/{name}"), sample(name)));
    output_of(
        Command::new("convert").args(["-size", "8x8", "xc:red", "xc:blue"]).arg(world.path("in/clip.gif")),
    );
    home.ok(&["add-image", "in"]);

    for name in own.iter().chain(&samples[..2]).chain(&["clip.gif"]) {
        for (ending, media) in [("jpg", "image/jpeg"), ("png", "image/png"), ("webp", "image/webp")] {
            let path = format!("{name}.{ending}");
            home.ok(&["save", name, &path]);
            assert_eq!(read(&world, &path, &["File:MIMEType"]), json!([media]), "{path}");
        }
    }

    let bytes = |name: &str| std::fs::read(world.path(name)).unwrap();
    assert!(bytes("a.jpg.jpg") == bytes("in/a.jpg") && bytes("b.png.png") == bytes("in/b.png"));
    refused(&home, &["save", "h264-rotated.mp4", "film.jpg"], "not_an_image");
    assert!(!world.path("film.jpg").exists());
}

#[test]
fn a_heic_and_a_tiff_get_the_corrected_date_and_place_when_read_back() {
    if !are_installed(&["exiftool", "convert"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    put(&world, "in/phone.heic", sample("420.heic"));
    picture(&world, "in/scan.tif", &[]);
    home.ok(&["add-image", "in"]);

    home.ok(&["export", "before", "--shown"]);
    assert_eq!(std::fs::read(world.path("before/phone.heic")).unwrap(), sample("420.heic"));

    home.ok(&["set-date", "*", "--to", "1974-08-17 15:00"]);
    home.ok(&["set-place", "*", "--to", "46.5,7.25"]);
    home.ok(&["export", "after", "--shown"]);
    for name in ["after/phone.jpg", "after/scan.png"] {
        let found = read(&world, name, &["EXIF:DateTimeOriginal", "EXIF:GPSLatitude"]);
        assert_eq!(found, json!(["1974:08:17 15:00:00", 46.5]), "{name}");
    }
}

#[test]
fn a_cleared_caption_of_three_letters_is_gone_when_read_back() {
    if !are_installed(&["exiftool", "convert"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    picture(&world, "in/edited.jpg", &["-EXIF:ImageDescription=Zoo"]);
    picture(&world, "in/stripped.tif", &["-EXIF:ImageDescription=Zoo"]);
    home.ok(&["add-image", "in"]);
    home.ok(&["filter", "edited.jpg", "crop:0,0,40,40", "--show"]);
    home.ok(&["caption", "*", "--clear"]);

    home.ok(&["export", "out", "--strip-gps"]);
    for name in ["out/edited.jpg", "out/stripped.tif"] {
        assert_ne!(read(&world, name, &["EXIF:ImageDescription"]), json!(["Zoo"]), "{name}");
    }
}

#[test]
fn a_video_for_others_keeps_its_time_and_loses_its_zone_when_read_back() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    let zoned = "2021:09:01 15:50:00+05:45";
    for (name, source, tag, local) in [
        ("a.mov", "hevc-rotated.mov", "Keys:CreationDate", zoned),
        ("b.mp4", "h264-rotated.mp4", "ItemList:ContentCreateDate", zoned),
        ("c.mp4", "h264-rotated.mp4", "ItemList:ContentCreateDate#", "2021:09:01 15:50:00"),
    ] {
        put(&world, name, sample(source));
        let dates = [&format!("-{tag}={local}"), "-QuickTime:CreateDate=2021:09:01 10:05:00"];
        exiftool(&world, &[&["-overwrite_original", name], &dates[..]].concat());
        home.ok(&["add-image", name]);

        home.ok(&["export", "own", "--strip-gps"]);
        home.ok(&["export", "others", "--size", "100"]);
        let dates_in = |folder: &str| {
            String::from_utf8(exiftool(&world, &["-a", "-QuickTime:Time:all", &format!("{folder}/{name}")]))
                .unwrap()
        };
        let (own, others) = (dates_in("own"), dates_in("others"));
        assert!(own.contains(&local[11..]) && own.contains("10:05:00"), "{name}: {own}");

        // Each header and note has the camera's clock, so no difference tells the zone.
        assert!(!others.is_empty(), "{name}");
        assert!(others.lines().all(|line| line.ends_with("2021:09:01 15:50:00")), "{name}: {others}");
    }
}

#[test]
fn scans_are_added_listed_and_numbered_as_a_file_manager_shows_them() {
    let world = World::new();
    let home = album(&world);
    let names = ["Änne.bmp", "scan 1.bmp", "scan 2.bmp", "scan 10.bmp", "Zoo.bmp"];
    for (seed, name) in (1..).zip(names) {
        put(&world, &format!("in/{name}"), testkit::bmp(seed));
    }
    let listed = |flags: &[&str], key: &str| -> Vec<String> {
        let reply = home.json(&[&["get-images"], flags].concat());
        reply["images"]
            .as_array()
            .unwrap()
            .iter()
            .map(|image| image[key].as_str().unwrap().to_owned())
            .collect()
    };

    home.ok(&["add-image", "in"]);
    assert_eq!(listed(&[], "name"), names);
    let hashes = listed(&[], "hash");

    // The shell hands them over letter by letter.
    home.ok(&["create-album", "typed"]);
    home.ok(&["add-image", "in/Zoo.bmp", "in/scan 1.bmp", "in/scan 10.bmp", "in/scan 2.bmp", "in/Änne.bmp"]);
    assert_eq!(listed(&["--sort", "name"], "name"), names);

    home.ok(&["rename-image", "*", "page #"]);
    assert_eq!(listed(&["--sort", "name"], "hash"), hashes);
}
