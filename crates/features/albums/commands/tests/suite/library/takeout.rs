//! Google's export, with its cut and numbered names, its other services, and its times in UTC.

use std::collections::BTreeMap;
use std::process::Command;

use serde_json::json;

use super::{album, exiftool, known, put, sample, zip};
use crate::readers::{Random, are_installed, cases, output_of};
use testkit::{World, bmp};

/// Gives files their names in one folder as Google does: cut to 51 units of UTF-16, and numbered if that name is taken.
#[derive(Default)]
struct Names(BTreeMap<String, u32>);

impl Names {
    fn give(&mut self, stem: &str, ending: &str) -> String {
        let mut stem = stem.replace(['\'', '&'], "_");
        while stem.encode_utf16().count() + 1 + ending.len() > 51 {
            stem.pop();
        }
        let count = self.0.entry(format!("{stem}.{ending}")).or_default();
        *count += 1;
        match *count {
            1 => format!("{stem}.{ending}"),
            count => format!("{stem}({}).{ending}", count - 1),
        }
    }
}

/// Titles that begin alike, and differ near the place where names are cut, behind it, or not at all.
fn titles(random: &mut Random) -> Vec<(String, &'static str)> {
    let alphabet = random.choose(&["abcXYZ_-", "абвГД", "写真家族", "ab🎉😀", "ΟΔΣİé", "ab'&"]);
    let letters: Vec<char> = alphabet.chars().collect();
    let (mut start, units) = (String::new(), random.choose(&[5, 24, 40, 42, 44, 45, 46, 47, 60]));
    while start.encode_utf16().count() < units {
        start.push(random.choose(&letters));
    }
    let title = |_| {
        let rest: String = (0..random.within(0..=3)).map(|_| random.choose(&['1', '2', '🎉'])).collect();
        (format!("{start}{rest}"), random.choose(&["jpg", "jpg", "png", "jpeg"]))
    };
    (0..12).map(title).collect()
}

/// Whether nothing tells this title's photo from another: one loses an emoji at the cut, and so gets the name of one that ends there.
fn is_ambiguous(title: &(String, &str), titles: &[(String, &str)]) -> bool {
    let name = |(stem, ending): &(String, &str)| Names::default().give(stem, ending);
    let json = |(stem, ending): &(String, &str)| Names::default().give(&format!("{stem}.{ending}"), "json");
    titles.iter().any(|other| name(other) == name(title) && json(other) != json(title))
}

#[test]
fn each_photo_gets_its_own_json_or_none() {
    let world = World::new();
    let home = album(&world);
    // For each folder and photo: its caption, and whether the export has all that is needed to find its JSON.
    let (mut entries, mut expected) = (Vec::new(), BTreeMap::new());
    for (folder, mut random) in cases(40).enumerate() {
        let (mut names, is_whole) = (Names::default(), folder % 3 != 0);
        let suffix = random.choose(&["", ".supplemental-metadata"]);
        let titles = titles(&mut random);
        for own @ (stem, ending) in &titles {
            let is_certain = is_whole && !is_ambiguous(own, &titles);
            let (title, caption) = (format!("{stem}.{ending}"), format!("photo {}", expected.len()));
            let bytes = [bmp(1), caption.clone().into_bytes()].concat();
            let photo = format!("Takeout/Google Photos/{folder}/{}", names.give(stem, ending));
            let json =
                format!("Takeout/Google Photos/{folder}/{}", names.give(&format!("{title}{suffix}"), "json"));

            expected.insert(
                blake3::hash(&bytes).to_hex().to_string(),
                (caption.clone(), is_certain, photo.clone()),
            );
            entries.push((photo, bytes));
            if is_whole || random.within(0..=3) > 0 {
                entries.push((json, json!({"title": title, "description": caption}).to_string().into()));
            }
        }
    }
    zip(
        &world,
        "takeout-1.zip",
        &Vec::from_iter(entries.iter().map(|(name, bytes)| (&name[..], bytes.clone()))),
    );
    home.ok(&["add-image", "takeout-1.zip"]);

    let all = home.json(&["get-metadata"]);
    let images = all["images"].as_array().unwrap();
    assert_eq!(images.len(), expected.len());
    for image in images {
        let (caption, is_certain, photo) = &expected[image["hash"].as_str().unwrap()];
        let found = &image["caption"];
        assert!(found == caption || found.is_null() && !is_certain, "{photo} has {found}, not {caption}");
    }
}

#[test]
fn of_a_whole_account_only_the_photos_outside_the_trash_are_added() {
    let world = World::new();
    let home = album(&world);
    let mut names = Names::default();
    let mut files = vec![
        ("Takeout/Drive/Tax/passport.bmp".to_owned(), bmp(10)),
        ("Takeout/Drive/Google Fotos/synced.bmp".to_owned(), bmp(11)),
        ("Takeout/Kontakte/Alle/A Friend.bmp".to_owned(), bmp(12)),
    ];
    for number in 0..3 {
        let stem = format!("Garden_wedding_reception_photography_somewhere_studio-00{number}");
        let json = json!({"title": format!("{stem}.bmp"), "description": format!("photo {number}"), "trashed": number == 1});
        files.push((format!("Takeout/Google Fotos/2016/{}", names.give(&stem, "bmp")), bmp(number)));
        files.push((
            format!("Takeout/Google Fotos/2016/{}", names.give(&stem, "json")),
            json.to_string().into(),
        ));
    }
    zip(&world, "all.zip", &Vec::from_iter(files.iter().map(|(name, bytes)| (&name[..], bytes.clone()))));
    files.iter().for_each(|(name, bytes)| put(&world, &format!("takeout/part 1/{name}"), bytes));

    for source in ["all.zip", "takeout"] {
        let run = home.run(&["add-image", source], "");
        let said = run.out + &run.err;
        assert!(said.contains("not added, not from Google Photos: Drive and Kontakte\n"), "{said}");
        let captions = Vec::from_iter(known(&home, &["caption"]).into_values());
        assert_eq!(json!(captions), json!([["photo 2"], ["photo 0"]]), "{source}");
    }
    home.ok(&["add-image", "takeout/part 1/Takeout/Drive"]);
    assert!(home.names().contains(&"passport.bmp".to_owned()));
}

/// The computer of the tests is in UTC, and the camera was eight hours behind.
#[test]
fn a_time_in_utc_becomes_that_of_the_cameras_clock() {
    if !are_installed(&["exiftool", "ffmpeg"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    let expected = json!({
        "Screenshot_20231127-210203.bmp": ["2023-11-27T21:02:03"],
        "Screenshot_20231127-210900.bmp": ["2023-11-28T05:02:03"],
        "IMG-20231128-WA0001.bmp": ["2023-11-28T05:02:03"],
        "PXL_20231128_040203000.bmp": ["2023-11-28T05:02:03"],
        "VID_20231127_211000.mp4": ["2023-11-27T21:10:00"],
        "20231127_210500.mp4": ["2023-11-27T21:05:00"],
        "VID_20231120_211000.mp4": ["2023-11-28T05:10:01"],
        "corrected.jpg": ["2023-11-27T21:02:03"],
    });
    std::fs::create_dir(world.path("in")).unwrap();
    for (seed, name) in (1..).zip(expected.as_object().unwrap().keys()) {
        let path = format!("in/{name}");
        if name.ends_with("mp4") {
            let mut ffmpeg = Command::new("ffmpeg");
            ffmpeg.args(["-v", "error", "-f", "lavfi", "-i", &format!("testsrc=s=32x32:d=0.{seed}")]);
            output_of(
                ffmpeg.args(["-metadata", "creation_time=2023-11-28T05:10:01Z"]).arg(world.path(&path)),
            );
        } else {
            put(&world, &path, if name.ends_with("bmp") { bmp(seed) } else { sample("motion-photo.jpg") });
            put(&world, &format!("{path}.json"), r#"{"photoTakenTime": {"timestamp": "1701147723"}}"#);
        }
    }
    let wrong_date = ["-DateTimeOriginal=2001:01:01 00:00:00", "-OffsetTimeOriginal=-08:00"];
    exiftool(&world, &[&["-m", "-overwrite_original", "in/corrected.jpg"], &wrong_date[..]].concat());

    home.ok(&["add-image", "in"]);
    assert_eq!(json!(known(&home, &["taken"])), expected);
}
