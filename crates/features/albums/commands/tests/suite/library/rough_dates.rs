//! A date that is only a decade, a year or a month, and a shift by months.

use serde_json::{Value, json};

use super::credits::{picture, read};
use super::{album, put};
use crate::readers::are_installed;
use testkit::{Home, World, bmp};

const SCANS: [(&str, &str, &str); 3] = [
    ("decade.jpg", "the 1960s", "1960s"),
    ("month.webp", "July 1972", "1972-07"),
    ("year.png", "about 1965", "1965"),
];

fn each(home: &Home<'_>, key: &str, line: &[&str]) -> Value {
    let reply = home.json(&[line, &["--sort", "name"]].concat());
    reply["images"].as_array().unwrap().iter().map(|image| image[key].clone()).collect()
}

#[test]
fn a_rough_date_is_shown_searched_and_exported_as_that_when_read_back() {
    if !are_installed(&["exiftool", "convert"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    for (name, typed, shown) in SCANS {
        let old_dates = ["-AllDates=2024:01:01 10:00:00", "-XMP:DateCreated=2024:01:01"];
        picture(&world, name, if name == "month.webp" { &[] } else { &old_dates });
        home.ok(&["add-image", name]);
        assert!(home.ok(&["set-date", name, "--to", typed]).trim_end().ends_with(shown));
        assert!(home.ok(&["info", name]).contains(&format!(" {shown} (")));
    }
    let shown = json!(SCANS.map(|(.., shown)| shown));
    assert_eq!(each(&home, "taken_roughly", &["get-images"]), shown);
    for line in [&["get-images"][..], &["get-images", "--sort", "taken"], &["log"], &["get-metadata"]] {
        assert!(!home.ok(line).contains("-01 04:44") && !home.ok(line).contains("1965-01"), "{line:?}");
    }
    for line in [&["timeline"][..], &["timeline", "--stacks"]] {
        let counts = home.json(line);
        assert_eq!(counts["years"][0], json!({"year": 1965, "images": 1, "months": ([0; 12])}), "{line:?}");
        assert_eq!(counts["decades"], json!({"1960s": 1}), "{line:?}");
    }
    assert!(home.ok(&["timeline"]).lines().nth(1).unwrap().starts_with("1960s"));
    assert_eq!(home.json(&["get-images", "--limit", "1", "--per", "month"])["ungrouped"], 2);

    for (words, found) in [
        ("new year", &[][..]),
        ("january 1", &[]),
        ("winter", &[]),
        ("1960", &[]),
        ("1965", &["year.png"]),
        ("sixties", &["decade.jpg", "year.png"]),
        ("before 1967", &["year.png"]),
        ("summer 1972", &["month.webp"]),
    ] {
        assert_eq!(each(&home, "name", &["get-images", "--match", words]), json!(found), "{words}");
    }
    for (span, found) in [
        ("1965-01", &[][..]),
        ("1965", &["year.png"]),
        ("1960s", &["decade.jpg", "year.png"]),
        ("1972-07", &["month.webp"]),
    ] {
        assert_eq!(each(&home, "name", &["get-images", "--taken", span]), json!(found), "{span}");
    }

    home.ok(&["export", "shown", "--shown"]);
    home.ok(&["export", "small", "--size", "100"]);
    let tags = ["XMP:DateCreated", "XMP:CircaDateCreated", "EXIF:DateTimeOriginal"];
    for (names, expected) in [
        (["shown/year.png", "small/year.jpg"], json!([1965, null, "1965:  :     :  :  "])),
        (["shown/month.webp", "small/month.jpg"], json!(["1972:07", null, "1972:07:     :  :  "])),
        (["shown/decade.jpg", "small/decade.jpg"], json!([null, "1960s", "    :  :     :  :  "])),
    ] {
        assert_eq!(names.map(|name| read(&world, name, &tags)), [expected.clone(), expected]);
    }
    assert_eq!(
        read(&world, "small/year.jpg", &["IPTC:DateCreated", "IPTC:TimeCreated"]),
        json!(["1965:00:00", null])
    );

    home.ok(&["export", "archive", "--sidecars"]);
    for folder in ["shown", "small", "archive"] {
        home.ok(&["create-album", folder]);
        home.ok(&["add-image", folder]);
        assert_eq!(each(&home, "taken_roughly", &["get-images"]), shown, "{folder}");
    }

    // It has no time of day to keep, or to shift.
    assert_eq!(
        home.json(&["set-date", "year.png", "month.webp", "--shift", "1h"])["undated"]
            .as_array()
            .unwrap()
            .len(),
        2
    );
    home.ok(&["set-date", "year.png", "--to", "1965-03-04"]);
    assert_eq!(each(&home, "taken", &["get-images"])[2], "1965-03-04T00:00:00");
}

#[test]
fn a_shift_by_months_keeps_the_distances_between_photos_in_all_albums() {
    let world = World::new();
    let home = album(&world);
    for (seed, name, date) in [(1, "a.bmp", "2024-01-30 20:00"), (2, "b.bmp", "2024-01-31 09:00")] {
        put(&world, name, bmp(seed));
        home.ok(&["add-image", name]);
        home.ok(&["set-date", name, "--to", date]);
    }
    let shifted = json!(["2024-02-29T20:00:00", "2024-03-01T09:00:00"]);
    home.ok(&["set-date", "*", "--shift", "1mo"]);
    assert_eq!(each(&home, "taken", &["get-images"]), shifted);
    home.ok(&["undo"]);

    home.ok(&["create-album", "later"]);
    home.ok(&["copy-image", "b.bmp", "--album", "trip", "--to", "later"]);
    home.ok(&["set-date", "*", "--shift", "1mo", "--all-albums"]);
    assert_eq!(each(&home, "taken", &["get-images", "--album", "trip"]), shifted);
    assert_eq!(each(&home, "taken", &["get-images", "--album", "later"])[0], shifted[1]);
}
