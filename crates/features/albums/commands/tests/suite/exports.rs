//! Exports of Google, Apple and chat programs, packed and unpacked: what stays private, what is counted, and which date counts.

use serde_json::{Value, json};

use crate::library::{album, google, known, put, sample, xmp, zip};
use testkit::output::Capture as _;
use testkit::{Home, Up, World, bmp, wait_for};

type Part = Vec<(&'static str, Vec<u8>)>;

const HEAD: &str = "imgName,fileChecksum,favorite,hidden,deleted,originalCreationDate";

fn icloud_parts() -> [Part; 2] {
    let first = format!(
        "{HEAD}\na.bmp,x,yes,no,no,\"Friday October 06,2023 12:11 AM GMT\"\nb.bmp,x,no,yes,no,\nlive.heic,x,no,yes,no,\nfar.bmp,x,no,no,yes,\n"
    );
    [
        vec![
            ("Photos/a.bmp", bmp(1)),
            ("Photos/b.bmp", bmp(2)),
            ("Photos/b-1.bmp", bmp(3)),
            ("Photos/LIVE.MOV", bmp(4)),
            ("Recently Deleted/gone.bmp", bmp(5)),
            ("Photos/Photo Details.csv", first.into()),
            ("Albums/Hidden.csv", "imgName\nb.bmp\nlisted.bmp".into()),
        ],
        vec![
            ("Photos/B.bmp", bmp(6)),
            ("Photos/far.bmp", bmp(7)),
            ("Photos/listed.bmp", bmp(8)),
            ("Photos/Photo Details-1.csv", format!("{HEAD}\nB.bmp,x,no,no,no,").into()),
        ],
    ]
}

/// Writes the parts below `top`, in which `#` is the number of each. A folder that ends in `.zip` is packed.
fn write_parts(world: &World, top: &str, parts: &[Part]) {
    for (number, part) in (1..).zip(parts) {
        let top = top.replace('#', &number.to_string());
        let Some((archive, top)) = top.split_once(".zip") else {
            part.iter().for_each(|(name, bytes)| put(world, &format!("{top}/{name}"), bytes));
            continue;
        };
        let names: Vec<String> = part.iter().map(|(name, _)| format!("{top}/{name}")).collect();
        let entries = names.iter().zip(part).map(|(name, (_, bytes))| (&name[1..], bytes.clone()));
        zip(world, &format!("{archive}.zip"), &Vec::from_iter(entries));
    }
}

fn add_anew(home: &Home<'_>, folder: &str) -> Value {
    home.ok(&["create-album", folder]);
    home.json(&["add-image", folder, "--tag-folders"])
}

/// The sorted names of the files that a report has passed over.
fn passed_over(report: &Value) -> Vec<&str> {
    let paths = report["passed_over"].as_object().unwrap().values().flat_map(|it| it.as_array().unwrap());
    let mut names: Vec<&str> = paths.map(|it| it.as_str().unwrap().rsplit('/').next().unwrap()).collect();
    names.sort_unstable();
    names
}

#[test]
fn what_is_hidden_or_deleted_in_icloud_is_named_and_not_added() {
    let world = World::new();
    let home = album(&world);
    for top in [
        "a/iCloud Photos Part # of 2.zip/iCloud Photos Part # of 2",
        "b/iCloud Fotos Teil # von 2.zip",
        "c/iCloud Photos Part # of 2",
        "d/iCloud Photos Part # of 2/iCloud Photos Part # of 2",
    ] {
        write_parts(&world, top, &icloud_parts());
        let report = add_anew(&home, &top[..1]);
        assert_eq!(
            passed_over(&report),
            ["LIVE.MOV", "b-1.bmp", "b.bmp", "far.bmp", "gone.bmp", "listed.bmp"],
            "{top}"
        );
        assert_eq!(report["skipped"], 0, "{top}");
        assert_eq!(
            json!(known(&home, &["stars", "taken"])),
            json!({"a.bmp": [5, "2023-10-06T00:11:00"], "B.bmp": [null, null]})
        );
    }
}

#[test]
fn a_list_is_read_as_spreadsheets_save_it_and_a_damaged_one_shares_nothing() {
    let world = World::new();
    let home = album(&world);
    let utf16 = "\u{feff}hidden\timgName\r\nTRUE\tE\u{301}.BMP\r\nFALSE\ta.bmp"
        .encode_utf16()
        .flat_map(u16::to_le_bytes);
    put(&world, "in/a.bmp", bmp(1));
    put(&world, "in/é.bmp", bmp(2));
    for damaged in ["", "Name,Versteckt\né.bmp,ja", "imgName,hidden\n\"b.bmp,no\né.bmp,yes"] {
        put(&world, "in/Photo Details.csv", damaged);
        let run = home.run(&["add-image", "in"], "");
        assert!(run.code != 0 && run.err.contains("Photo Details.csv: its CSV is damaged"), "{run:?}");
    }
    assert!(home.names().is_empty());
    std::fs::remove_file(world.path("in/Photo Details.csv")).unwrap();
    put(&world, "in/._Photo Details.csv", [0, 5, 22, 7]);
    for list in [
        utf16.collect(),
        b"sep=;\r\"ImgName\"; Hidden\r\xe9.bmp; ja\ra.bmp;Nein".to_vec(),
        "imgName,hidden\né.bmp,no\né.bmp".into(),
    ] {
        put(&world, "in/Fotodetails.CSV", list);
        assert_eq!(passed_over(&home.json(&["add-image", "in"])), ["é.bmp"]);
    }
    assert_eq!(home.names(), ["a.bmp"]);
}

fn google_parts() -> [Part; 2] {
    [
        vec![
            ("The cat_s day/cat.bmp", bmp(11)),
            ("Kuka/gone.bmp", bmp(12)),
            ("Papierkorb/bare.bmp", bmp(13)),
        ],
        vec![
            ("The cat_s day/cat.bmp.json", google("Apples")),
            ("The cat_s day/Metadaten.json", r#"{"title": "The cat's day"}"#.into()),
            ("Kuka/gone.bmp.json", r#"{"trashed": true}"#.into()),
        ],
    ]
}

#[test]
fn googles_parts_give_the_same_however_they_are_unpacked() {
    let world = World::new();
    let home = album(&world);
    for top in ["a/takeout-#.zip/Takeout", "b/Takeout (#)", "c/takeout-00#/Takeout", "d/Teil #"] {
        write_parts(&world, &format!("{top}/Google Fotos"), &google_parts());
        assert_eq!(passed_over(&add_anew(&home, &top[..1])), ["bare.bmp", "gone.bmp"], "{top}");
        let words = json!({"cat.bmp": ["Apples", "2016-05-06T12:08:09", ["The cat's day"]]});
        assert_eq!(json!(known(&home, &["caption", "taken", "tags"])), words, "{top}");
    }
    put(&world, "own/Trash/art.bmp", bmp(1));
    put(&world, "own/Hidden/valley.bmp", bmp(2));
    add_anew(&home, "own");
    assert_eq!(home.names(), ["valley.bmp", "art.bmp"]);
}

#[test]
fn a_watched_folder_waits_for_lists_and_for_final_names() {
    let world = World::new();
    let home = album(&world);
    let _up = home.up(&[]);
    let (top, temporary) = ("in/iCloud Photos Part # of 2", "in/~syncthing~new.bmp.tmp");
    write_parts(&world, "in/Takeout #/Google Photos", &google_parts());
    write_parts(&world, top, &[icloud_parts()[0][..2].to_vec()]);
    put(&world, temporary, bmp(20));
    let log = std::fs::File::create(world.path("log")).unwrap();
    let _watching =
        Up::not_ready(home.command(&["watch-folder", "in"]).capture_output().stderr(log).spawn().unwrap());
    let is_told = |name| std::fs::read_to_string(world.path("log")).unwrap().contains(name).then_some(());
    wait_for("Google's trash", || is_told("gone.bmp"));
    assert_eq!(home.names(), ["cat.bmp"]);
    std::fs::rename(world.path(temporary), world.path("in/new.bmp")).unwrap();
    write_parts(&world, top, &[icloud_parts()[0][5..].to_vec()]);
    wait_for("the hidden photo", || is_told("iCloud: b.bmp"));
    wait_for("the others", || known(&home, &[]).keys().eq(["a.bmp", "cat.bmp", "new.bmp"]).then_some(()));
}

/// An archive of pictures under names that a writer would refuse.
fn zip_with_raw_names(world: &World, archive: &str, names: &[&[u8]]) {
    let marks: Vec<String> =
        names.iter().zip('Q'..).map(|(name, mark)| mark.to_string().repeat(name.len())).collect();
    zip(world, archive, &Vec::from_iter(marks.iter().zip(1..).map(|(mark, seed)| (&mark[..], bmp(seed)))));
    let mut bytes = std::fs::read(world.path(archive)).unwrap();
    for (mark, name) in marks.iter().zip(names) {
        while let Some(at) = bytes.windows(mark.len()).position(|it| it == mark.as_bytes()) {
            bytes[at..at + mark.len()].copy_from_slice(name);
        }
    }
    put(world, archive, bytes);
}

#[test]
fn names_in_an_archive_are_utf_8_or_in_code_page_437() {
    let world = World::new();
    let home = album(&world);
    let names: [(&[u8], &str); 4] = [
        ("Отпуск\\Море.bmp".as_bytes(), "Море.bmp"),
        (b"Mein\x8erger.bmp", "MeinÄrger.bmp"),
        (b"Gr\x94\xe1e.bmp", "Größe.bmp"),
        // `表.bmp` in Shift JIS. Its name is garbled, but the photo comes.
        (b"\x95\\.bmp", "ò_.bmp"),
    ];
    for (number, (raw, name)) in names.into_iter().enumerate() {
        let archive = format!("{number}.zip");
        zip_with_raw_names(&world, &archive, &[raw]);
        assert_eq!(add_anew(&home, &archive)["added"][0]["name"], name);
    }
}

#[test]
fn each_entry_of_an_archive_is_counted() {
    let world = World::new();
    let home = album(&world);
    let names = ["twice.bmp", "twice.bmp", "a/.bmp", "../..", "slash/", ".old/b.bmp", "lone.json"];
    zip_with_raw_names(&world, "odd.zip", &names.map(str::as_bytes));
    let run = home.run(&["add-image", "odd.zip", "--json"], "");
    let report: Value = serde_json::from_str(&run.out).unwrap();
    assert_eq!((run.code, &report["skipped"], passed_over(&report)), (7, &json!(2), vec!["b.bmp"]));
    assert!(report["failed"][0]["path"].as_str().unwrap().ends_with("odd.zip/twice.bmp"), "{report}");
    assert_eq!(home.names(), ["slash", "twice.bmp", "unnamed"]);
}

#[test]
fn a_sidecar_mends_a_date_unless_a_time_zone_explains_it() {
    const OWN: &str = "2024-07-14T18:30:05";
    let world = World::new();
    let home = album(&world);
    let stated = |time: &str| ("xmp", xmp(&format!("exif:DateTimeOriginal='{time}'")));
    let at_google = |taken: u64| {
        (
            "json",
            json!({"photoTakenTime": {"timestamp": taken}, "creationTime": {"timestamp": 1_750_000_000}})
                .to_string(),
        )
    };
    let cases = [
        ("like-a.nef", stated("2024-07-15T02:30:05Z"), OWN),
        ("like-a.nef", stated("2024-07-14T12:45:05.000+00:00"), OWN),
        ("like-a.nef", stated("2024-07-16T02:30:05Z"), "2024-07-16T02:30:05"),
        ("like-a.nef", stated("2024-07-14T16:30:05"), "2024-07-14T16:30:05"),
        ("hevc-rotated.mov", stated("2024-07-14T16:30:05"), OWN),
        ("hevc-rotated.mov", stated("2024-07-14T16:37:00"), "2024-07-14T16:37:00"),
        ("like-a.nef", at_google(486_475_200), "1985-06-01T12:00:00"),
        ("like-a.nef", at_google(1_720_981_805 + 8 * 3600), OWN),
        ("like-a.nef", at_google(1_750_000_000), OWN),
    ];
    for (number, (name, (ending, text), _)) in cases.iter().enumerate() {
        put(&world, &format!("in/{number}{name}"), [sample(name), b"\0\0\0\x08free".repeat(number)].concat());
        put(&world, &format!("in/{number}{name}.{ending}"), text);
    }
    home.ok(&["add-image", "in"]);
    assert_eq!(
        Vec::from_iter(known(&home, &["taken"]).into_values()),
        cases.map(|(.., taken)| json!([taken]))
    );
}

#[test]
fn the_names_that_chat_programs_give_are_dates() {
    let world = World::new();
    let home = album(&world);
    let dates = json!({
        "00000163-PHOTO-2014-06-08-08-05-39.bmp": ["2014-06-08T08:05:39"],
        "FB_IMG_1424441459711.bmp": ["2015-02-20T14:10:59"],
        "FB_IMG_9424441459711.bmp": [null],
        "received_1424441459711.bmp": [null],
    });
    for (seed, name) in (1..).zip(dates.as_object().unwrap().keys()) {
        put(&world, &format!("in/{name}"), bmp(seed));
    }
    home.ok(&["add-image", "in"]);
    assert_eq!(json!(known(&home, &["taken"])), dates);
}
