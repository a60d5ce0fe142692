//! Side files that are odd, or about another photo; and which of them gave a date.

use serde_json::{Value, json};

use super::{album, exiftool, google, known, put, sample, xmp, zip};
use crate::readers::are_installed;
use testkit::{World, bmp};

fn file_name(path: &Value) -> &str {
    path.as_str().unwrap().rsplit('/').next().unwrap()
}

#[test]
fn a_sidecar_without_an_ending_counts_only_for_its_own_shot() {
    const FOR_RAW: &str = "xmlns:p='http://ns.adobe.com/photoshop/1.0/' p:SidecarForExtension='NEF'";
    const BY_NAME: &str = "xmlns:c='http://ns.adobe.com/camera-raw-settings/1.0/' c:RawFileName='old.NEF'";
    let world = World::new();
    let home = album(&world);
    let mended = format!("{FOR_RAW} exif:DateTimeOriginal='1999-01-01T00:00:00'");
    // The picture is dated by its name, and the RAW is of 2024-07-14 18:30:05. Then whether each gets the caption.
    let cases = [
        ("20100101_000001", FOR_RAW, false, Some(true)),
        ("20100101_000002", BY_NAME, false, Some(true)),
        ("20100101_000003", "", false, Some(true)),
        ("20100101_000004", FOR_RAW, false, None),
        ("20240714_183005", FOR_RAW, true, Some(true)),
        ("20240714_183006", &mended, true, Some(true)),
        ("undated", "", true, Some(true)),
    ];
    for (seed, (stem, properties, _, raw)) in (1..).zip(cases) {
        put(&world, &format!("in/{stem}.bmp"), bmp(seed));
        put(&world, &format!("in/{stem}.xmp"), xmp(&format!("dc:description='told' {properties}")));
        if raw.is_some() {
            put(&world, &format!("in/{stem}.nef"), [sample("like-a.nef"), vec![seed]].concat());
        }
    }
    let report = home.json(&["add-image", "in"]);
    let named =
        Vec::from_iter(report["words_left_out"].as_array().unwrap().iter().map(|it| file_name(&it["path"])));
    let found = known(&home, &["caption", "stack"]);
    for (stem, _, picture, raw) in cases {
        let is_told = |ending| found.get(&format!("{stem}.{ending}")).map(|it| it[0] == "told");
        assert_eq!((is_told("bmp"), is_told("nef")), (Some(picture), raw), "{stem}");
        assert_eq!(found[&format!("{stem}.bmp")][1].is_object(), picture, "{stem}");
        assert_eq!(named.contains(&&format!("{stem}.xmp")[..]), !picture, "{stem}");
    }
    let digest = home.digest();
    home.ok(&["add-image", "in"]);
    assert_eq!(home.digest(), digest);
}

#[test]
fn the_photo_comes_and_a_side_file_that_is_not_understood_is_named() {
    let world = World::new();
    let home = album(&world);
    let good = xmp("dc:description='Яя'");
    let (before, after) = good.split_once("Яя").unwrap();
    let cyrillic = [before.as_bytes(), b"\xdf\xff", after.as_bytes()].concat();
    let titled = |title: &str| json!({"title": title, "description": "Яя"}).to_string().into_bytes();
    let long = "a".repeat(46);
    // Without a reason, its caption comes.
    let cases = [
        ("wide", "xmp", format!("\u{feff}{good}").encode_utf16().flat_map(u16::to_be_bytes).collect(), ""),
        (
            "declared",
            "xmp",
            [b"<?xml version='1.0' encoding='windows-1251'?>", &cyrillic[..]].concat(),
            "not UTF-8",
        ),
        ("cat_s", "json", titled("Cat's.bmp"), ""),
        (&long, "json", titled(&format!("{long} and more.bmp")), ""),
        ("undeclared", "xmp", cyrillic, "not UTF-8"),
        ("empty", "xmp", Vec::new(), "is empty"),
        ("date", "xmp", xmp("exif:DateTimeOriginal='yesterday'").into(), "its date"),
        ("half", "xmp", xmp("exif:GPSLatitude='41,53N'").into(), "its place"),
        ("far", "json", br#"{"geoData":{"latitude":91,"longitude":1}}"#.into(), "its place"),
        ("null", "json", br#"{"geoData":{"latitude":null,"longitude":1}}"#.into(), "its place"),
        ("cut", "json", google("a")[..20].into(), "damaged"),
        ("huge", "json", google(&"a".repeat(1 << 18)), "larger"),
        ("foreign", "json", br#"[{"SourceFile":"foreign.bmp"}]"#.into(), "not the JSON"),
        ("IMG_1", "json", titled("IMG_12.jpg"), "another photo"),
    ];
    let unread = [".picasa.ini", "IMG_1.AAE", "gone.jpg.json", "gone.xmp", "list.csv"];
    let mut files = Vec::from_iter(unread.map(|name| (name.to_owned(), b"text".to_vec())));
    for (seed, (stem, ending, bytes, _)) in (1..).zip(&cases) {
        files.extend([(format!("{stem}.bmp"), bmp(seed)), (format!("{stem}.{ending}"), bytes.clone())]);
    }
    files.iter().for_each(|(name, bytes)| put(&world, &format!("in/{name}"), bytes));
    zip(&world, "in.zip", &Vec::from_iter(files.iter().map(|(name, bytes)| (&name[..], bytes.clone()))));
    for source in ["in.zip", "in"] {
        let (report, found) = (home.json(&["add-image", source]), known(&home, &["caption"]));
        for (stem, ending, _, why) in &cases {
            let mut lost = report["words_left_out"].as_array().unwrap().iter();
            let lost = lost.find(|it| file_name(&it["path"]) == format!("{stem}.{ending}"));
            let fits = lost.map(|it| it["reason"].as_str().unwrap().contains(why));
            assert_eq!(fits, (!why.is_empty()).then_some(true), "{stem}: {lost:?}");
            assert_eq!(found[&format!("{stem}.bmp")][0] == "Яя", why.is_empty(), "{stem}");
        }
        let mut named = Vec::from_iter(report["side_files_unread"].as_array().unwrap().iter().map(file_name));
        named.sort();
        assert_eq!(named, unread);
    }
}

#[test]
fn info_tells_where_a_date_came_from() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let home = world.home("alice");
    let names =
        ["xmp.bmp", "google.bmp", "icloud.bmp", "20100101_000001.bmp", "none.bmp", "own.nef", "mended.nef"];
    for (seed, name) in (1..).zip(names) {
        let bytes =
            if name.ends_with("bmp") { bmp(seed) } else { [sample("like-a.nef"), vec![seed]].concat() };
        put(&world, &format!("in/{name}"), bytes);
    }
    put(&world, "in/xmp.xmp", xmp("exif:DateTimeOriginal='1965'"));
    for name in ["xmp.bmp", "google.bmp", "mended.nef"] {
        put(&world, &format!("in/{name}.json"), google(""));
    }
    let rows = ["google.bmp", "icloud.bmp", "own.nef"].map(|name| format!("{name},2023-10-06T12:11:00Z\n"));
    put(&world, "in/Photo Details.csv", format!("imgName,originalCreationDate\n{}", rows.concat()));
    home.ok(&["add-image", "in"]);
    let source = |name| home.json(&["info", name])["taken_from"]["source"].take();
    assert_eq!(
        json!(names.map(source)),
        json!(["sidecar", "google", "icloud", "name", null, "file", "google"])
    );
    home.ok(&["set-date", "xmp.bmp", "--to", "1966"]);
    assert_eq!(source("xmp.bmp"), "member");
    home.ok(&["set-date", "xmp.bmp", "mended.nef", "--clear"]);
    assert_eq!(["xmp.bmp", "mended.nef"].map(source), ["sidecar", "file"]);
}

#[test]
fn the_same_moment_in_another_zone_mends_nothing() {
    const OWN: &str = "2023-07-14T18:30:00";
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    world.image("a.bmp", 1);
    home.ok(&["apply", "a.bmp", "a.jpg", "invert"]);
    exiftool(&world, &["-DateTimeOriginal=2023:07:14 18:30:00", "-OffsetTimeOriginal=-08:00", "a.jpg"]);
    let cases = [
        ("2023-07-15T02:30:00Z", OWN),
        ("2023-07-15T04:30:00.25+02:00", OWN),
        ("2023:07:15 08:15+0545", OWN),
        ("2023-07-14T19:30:00-08:00", "2023-07-14T19:30:00"),
        ("2023-07-14T18:30:20-08:00", "2023-07-14T18:30:20"),
        ("2023-07-15T02:30:00", "2023-07-15T02:30:00"),
    ];
    for (number, (stated, _)) in (1..).zip(cases) {
        put(
            &world,
            &format!("in/{number}.jpg"),
            [std::fs::read(world.path("a.jpg")).unwrap(), vec![number]].concat(),
        );
        put(&world, &format!("in/{number}.xmp"), xmp(&format!("exif:DateTimeOriginal='{stated}'")));
    }
    home.ok(&["add-image", "in"]);
    assert_eq!(
        Vec::from_iter(known(&home, &["taken"]).into_values()),
        cases.map(|(_, taken)| json!([taken]))
    );
}

/// `7zz a -mm=Deflate64` made the archive, of a generated picture that repeats itself further back than Deflate reaches.
#[test]
fn an_archive_in_deflate64_is_read() {
    let world = World::new();
    let home = album(&world);
    put(&world, "a.zip", include_bytes!("deflate64.zip"));
    home.ok(&["add-image", "a.zip"]);
    assert_eq!(known(&home, &["width", "caption"])["far.bmp"], json!([128, "Packed by 7-Zip"]));
}
