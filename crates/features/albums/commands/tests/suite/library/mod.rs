//! Bringing a library along with its words, and taking it away again. exiftool writes what we read, and reads what we write.

mod cleared;
mod credits;
mod names;
mod own_folders;
mod places;
mod regions;
mod rough_dates;
mod saved_files;
mod side_files;
mod takeout;
mod tree;
mod tree_keeping;
mod ways_out;

use std::collections::BTreeMap;
use std::io::Write as _;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use crate::readers::{are_installed, output_of};
use testkit::{Home, World, bmp};

/// 2016-05-06T12:08:09 in UTC.
const TAKEN: u64 = 1_462_536_489;

pub(super) fn album(world: &World) -> Home<'_> {
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    home
}

pub(super) fn put(world: &World, name: &str, bytes: impl AsRef<[u8]>) {
    let path = world.path(name);
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, bytes).unwrap();
}

pub(super) fn sample(name: &str) -> Vec<u8> {
    std::fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../media/codec/tests/media").join(name))
        .unwrap()
}

fn exiftool(world: &World, words: &[&str]) -> Vec<u8> {
    output_of(Command::new("exiftool").current_dir(world.path("")).arg("-q").args(words))
}

pub(super) fn xmp(properties: &str) -> String {
    format!(
        "<x:xmpmeta xmlns:x='adobe:ns:meta/'><rdf:RDF xmlns:rdf='http://www.w3.org/1999/02/22-rdf-syntax-ns#'>\
         <rdf:Description xmlns:dc='http://purl.org/dc/elements/1.1/' xmlns:xmp='http://ns.adobe.com/xap/1.0/' \
         xmlns:exif='http://ns.adobe.com/exif/1.0/' xmlns:tiff='http://ns.adobe.com/tiff/1.0/' {properties}/>\
         </rdf:RDF></x:xmpmeta>"
    )
}

pub(super) fn google(description: &str) -> Vec<u8> {
    json!({"description": description, "photoTakenTime": {"timestamp": TAKEN.to_string()}}).to_string().into()
}

/// These keys of each image, by its name. `stars` are this user's.
pub(super) fn known(home: &Home<'_>, keys: &[&str]) -> BTreeMap<String, Value> {
    let all = home.json(&["get-metadata"]);
    let values = |image: &Value| {
        let value = |key: &&str| if *key == "stars" { &image["rating"]["mine"] } else { &image[key] }.clone();
        (image["name"].as_str().unwrap().to_owned(), keys.iter().map(value).collect())
    };
    all["images"].as_array().unwrap().iter().map(values).collect()
}

pub(super) fn zip(world: &World, name: &str, entries: &[(&str, Vec<u8>)]) {
    let mut zip = zip::ZipWriter::new(std::io::Cursor::new(Vec::new()));
    let options =
        zip::write::SimpleFileOptions::default().compression_method(zip::CompressionMethod::Deflated);
    for (name, bytes) in entries {
        zip.start_file(*name, options).unwrap();
        zip.write_all(bytes).unwrap();
    }
    put(world, name, zip.finish().unwrap().into_inner());
}

#[test]
fn words_come_from_inside_files_of_every_kind() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    let kinds = [
        "motion-photo.jpg", "tenth.png", "420.heic", "small.avif", "like-a.nef", "h264-rotated.mp4",
        "hevc-rotated.mov",
    ];
    kinds.iter().for_each(|name| put(&world, &format!("in/{name}"), sample(name)));
    world.image("plain.bmp", 1);
    for name in ["in/a.webp", "old/latin.jpg", "old/latin.png", "old/utf8.jpg"] {
        std::fs::create_dir_all(world.path("old")).unwrap();
        home.ok(&["apply", "plain.bmp", name, "invert"]);
    }
    let write = |words: &[&str]| exiftool(&world, &[&["-q", "-m", "-overwrite_original"], words].concat());
    write(&[
        "-XMP:Description=Grüße <3 & \"mehr\"",
        "-XMP:Subject=sea",
        "-XMP:HierarchicalSubject=Places|Rome",
        "-XMP:Rating=4",
        "in",
    ]);
    write(&[
        "-IPTC:Caption-Abstract=Grüße",
        "-IPTC:Keywords=Öl",
        "-IPTC:Keywords=sun",
        "old/latin.jpg",
        "old/latin.png",
    ]);
    let filler = "-XMP:Description=OLYMPUS DIGITAL CAMERA";
    write(&[
        "-IPTC:CodedCharacterSet=UTF8",
        "-IPTC:Caption-Abstract=写真",
        filler,
        "-XMP:Rating=-1",
        "old/utf8.jpg",
    ]);
    home.ok(&["add-image", "in", "old"]);
    let mut found = known(&home, &["caption", "tags", "stars"]);
    assert_eq!(found.remove("utf8.jpg").unwrap(), json!(["写真", [], 0]));
    for name in ["latin.jpg", "latin.png"] {
        assert_eq!(found.remove(name).unwrap(), json!(["Grüße", ["sun", "Öl"], null]), "{name}");
    }
    assert_eq!(found.len(), kinds.len() + 1);
    for (name, words) in found {
        assert_eq!(words, json!(["Grüße <3 & \"mehr\"", ["Places", "Rome", "sea"], 4]), "{name}");
    }
}

#[test]
fn sidecars_fill_gaps_in_one_command_and_never_replace_what_members_wrote() {
    let world = World::new();
    let home = album(&world);
    for (seed, name) in [(1, "a.bmp"), (2, "B.BMP"), (3, "long.bmp"), (4, "cut.bmp")] {
        put(&world, &format!("lib/2019/Rome/{name}"), bmp(seed));
    }
    put(&world, "lib/raw.nef", sample("like-a.nef"));
    put(&world, "lib/raw.xmp", xmp("exif:DateTimeOriginal='1965' tiff:Orientation='3'"));
    put(&world, "lib/2019/Rome/a.bmp.xmp", xmp("dc:description='first' dc:subject='sea' xmp:Rating='2.6'"));
    put(&world, "lib/2019/Rome/b.Xmp", xmp("dc:title='second' dc:subject='SEA' xmp:Rating='5'"));
    let past_limits =
        format!("dc:description='{}' dc:subject='{}|{}'", "x".repeat(2001), "y".repeat(201), "z".repeat(200));
    put(&world, "lib/2019/Rome/long.xmp", xmp(&past_limits));
    put(&world, "lib/2019/Rome/cut.xmp", &xmp("")[..80]);
    let add = ["add-image", "lib", "--tag-folders"];
    let run = home.run(&add, "");
    assert_eq!((run.code, run.out.lines().count()), (0, 3), "{run:?}");
    assert!(
        run.out.contains("came along: 2 captions, 16 tags, 2 ratings, 1 corrected date, 1 turn"),
        "{run:?}"
    );
    assert!(!run.out.contains("skipped"), "{run:?}");
    for note in
        ["cut.xmp: its XMP is damaged", "long.bmp: its caption is longer", "long.bmp: a keyword is longer"]
    {
        assert!(run.err.contains(note), "{note}: {run:?}");
    }
    let look = || known(&home, &["caption", "tags", "stars", "taken", "turn"]);
    let first = look();
    assert_eq!(first["a.bmp"], json!(["first", ["2019", "Rome", "lib", "sea"], 3, null, null]));
    assert_eq!(first["B.BMP"], json!(["second", ["2019", "Rome", "lib", "sea"], 5, null, null]));
    assert_eq!(first["raw.nef"], json!([null, ["lib"], null, "1965-01-01T04:44:42", 180]));

    home.ok(&["undo"]);
    home.ok(&["add-image", "lib/raw.nef", "--as", "again.nef"]);
    assert_eq!(look()["again.nef"][1], json!([]), "one undo took back images and words");
    home.ok(&["undo"]);
    home.ok(&add);
    assert_eq!(look(), first);

    home.ok(&["caption", "a.bmp", "later"]);
    home.ok(&["caption", "B.BMP", "--clear"]);
    home.ok(&["untag", "sea", "a.bmp"]);
    home.ok(&["rate-image", "a.bmp", "1"]);
    home.ok(&["rate-image", "B.BMP", "none"]);
    home.ok(&["turn", "raw.nef", "180"]);
    let digest = home.digest();
    assert_eq!(home.ok(&add).lines().count(), 2);
    assert_eq!(home.digest(), digest);

    // A sidecar that comes later, named by a pattern.
    put(&world, "lib/2019/Rome/cut.xmp", xmp("dc:description='whole'"));
    assert_eq!(home.json(&["add-image", "lib/2019/Rome/cut.*"])["words"]["captions"], 1);
}

#[test]
fn googles_names_lead_to_their_json() {
    let world = World::new();
    let home = album(&world);
    let long = "a very long name that google cuts at some place";
    let pairs = [
        ("lake.bmp", "lake.bmp.supplemental-metadata.json"),
        ("lake-bearbeitet.bmp", "lake.bmp.supplemental-metadata.json"),
        ("lake-modifie\u{301}.bmp", "lake.bmp.supplemental-metadata.json"),
        ("lake(1).bmp", "lake.bmp.supplemental-metadata(1).json"),
        ("lake-edited(1).bmp", "lake.bmp.supplemental-metadata(1).json"),
        ("old(2).bmp", "old.bmp(2).json"),
        ("scan (2).bmp", "scan (2).bmp.supplemental-metadata.json"),
        ("PXL_20240714_163005123.MP.bmp", "PXL_20240714_163005123.MP.bmp.supplemental-met.json"),
        ("IMG_1.MP4", "IMG_1.HEIC.supplemental-metadata.json"),
        (&format!("{long}.bmp"), &format!("{}.json", &long[..46])),
    ];
    for (seed, (photo, sidecar)) in (1..).zip(pairs) {
        put(&world, &format!("t/{photo}"), bmp(seed));
        put(&world, &format!("t/{sidecar}"), google(sidecar));
    }
    put(&world, "t/lake-view.bmp", bmp(20));
    put(&world, "t/lake(2).bmp", bmp(21));
    home.ok(&["add-image", "t"]);
    let found = known(&home, &["caption", "taken"]);
    for (photo, sidecar) in pairs {
        assert_eq!(
            found[&photo.replace("e\u{301}", "é")],
            json!([sidecar, "2016-05-06T12:08:09"]),
            "{photo}"
        );
    }
    assert_eq!([&found["lake-view.bmp"], &found["lake(2).bmp"]], [&json!([null, null]); 2]);

    home.ok(&["export", "out"]);
    let modified = world.path("out/lake.bmp").metadata().unwrap().modified().unwrap();
    assert_eq!(modified.duration_since(std::time::UNIX_EPOCH).unwrap().as_secs(), TAKEN);
}

#[test]
fn googles_export_is_read_from_its_parts() {
    let world = World::new();
    let home = album(&world);
    let path = |name: &str| format!("Takeout/Google Fotos/{name}");
    let json = json!({"description": "At the lake", "favorited": true, "people": [{"name": "Anna"}], "photoTakenTime": {"timestamp": TAKEN}});
    let first = [
        (&path("Rome/a.bmp")[..], bmp(1)),
        (&path("Rome/film.mp4"), sample("h264-rotated.mp4")),
        (&path("Rome/large.png"), sample("like-a.nef")),
        (&path("Rome/no.jpg"), b"no picture".to_vec()),
        ("Takeout/archive_browser.html", b"<html>".to_vec()),
        ("../../outside.bmp", bmp(2)),
    ];
    zip(&world, "down/takeout-001.zip", &first);
    zip(
        &world,
        "down/takeout-002.zip",
        &[(&path("Rome/a.bmp.json"), json.to_string().into()), (&path("Best/a.bmp"), bmp(1))],
    );
    let run = home.run(&["add-image", "down", "--tag-folders", "--json"], "");
    let told: Value = serde_json::from_str(&run.out).unwrap();
    assert_eq!(
        (run.code, &told["skipped"], told["failed"].as_array().unwrap().len()),
        (7, &json!(1), 1),
        "{told}"
    );
    assert!(
        told["failed"][0]["path"]
            .as_str()
            .unwrap()
            .ends_with("down/takeout-001.zip/Takeout/Google Fotos/Rome/no.jpg")
    );
    let found = known(&home, &["caption", "tags", "stars", "taken"]);
    assert_eq!(found.keys().collect::<Vec<_>>(), ["a.bmp", "film.mp4", "large.png", "outside.bmp"]);
    assert_eq!(found["a.bmp"], json!(["At the lake", ["Anna", "Best", "Rome"], 5, "2016-05-06T12:08:09"]));
    assert_eq!(std::fs::read_dir(world.path("alice/tmp")).unwrap().count(), 0);
    home.ok(&["save", "large.png", "back"]);
    assert_eq!(std::fs::read(world.path("back")).unwrap(), sample("like-a.nef"));

    zip(&world, "text.zip", &[("a.txt", b"a".to_vec())]);
    zip(&world, "whole.zip", &[("b.nef", [sample("like-a.nef"), vec![1]].concat())]);
    let mut bytes = std::fs::read(world.path("whole.zip")).unwrap();
    put(&world, "cut.zip", &bytes[..bytes.len() / 2]);
    let in_its_end = bytes.len() - 1000;
    bytes[in_its_end] ^= 1;
    put(&world, "flipped.zip", bytes);
    for (name, why) in [
        ("text.zip", "no image in this archive"),
        ("cut.zip", "cannot be opened"),
        ("flipped.zip", "cannot be unpacked"),
    ] {
        let run = home.run(&["add-image", name], "");
        assert!(run.code != 0 && run.err.contains(why), "{run:?}");
    }
}

#[test]
fn exported_sidecars_are_read_back() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    world.image("b?.bmp", 2);
    alice.ok(&["apply", "b?.bmp", "a.jpg", "invert"]);
    exiftool(
        &world,
        &["-overwrite_original", "-n", "-Orientation=6", "-XMP:Subject=old", "-XMP:Rating=1", "a.jpg"],
    );
    alice.ok(&["add-image", "a.jpg", "b?.bmp"]);
    let text = "<b>\"Tom\" & 'Jerry'</b> ]]> &amp;\n\t写真";
    alice.ok(&["caption", "a.jpg", text]);
    alice.ok(&["untag", "old", "a.jpg"]);
    alice.ok(&["tag", "<x>|&y", "a.jpg"]);
    alice.ok(&["filter", "b?.bmp", "sepia"]);
    alice.ok(&["set-date", "a.jpg", "--to", "1965-07-14 18:30"]);
    alice.ok(&["turn", "a.jpg", "90"]);
    alice.ok(&["rate-image", "a.jpg", "4"]);
    alice.ok(&["comment", "a.jpg", "mine"]);
    world.sync(&["alice", "bob"]);
    bob.ok(&["comment", "a.jpg", text]);
    bob.ok(&["rate-image", "a.jpg", "2"]);
    world.sync(&["alice", "bob"]);
    let export = ["export", "out", "--sidecars", "--by-date"];
    assert_eq!(alice.json(&export)["sidecars"], 3);
    assert_eq!(
        std::fs::read(world.path("out/1965/07/a.jpg")).unwrap(),
        std::fs::read(world.path("a.jpg")).unwrap()
    );
    assert!(world.path("out/undated/b_.bmp.xmp").is_file());

    let read: Value =
        serde_json::from_slice(&exiftool(&world, &["-j", "-n", "-struct", "out/1965/07/a.jpg.xmp"])).unwrap();
    let values = ["Description", "Subject", "Rating", "DateTimeOriginal", "Orientation", "Warning"]
        .map(|key| &read[0][key]);
    assert_eq!(json!(values), json!([text, ["<x>|&y"], 4, "1965:07:14 18:30:00", 3, null]));
    let comment = &read[0]["Comments"][1];
    assert_eq!(
        json!([comment["Author"], comment["Text"], comment["Time"].is_string()]),
        json!(["bob", text, true])
    );
    assert_eq!(read[0]["Stars"], json!([{"User": "alice", "Count": 4}, {"User": "bob", "Count": 2}]));

    // Into the album that it came from, it adds nothing.
    let digest = alice.digest();
    alice.ok(&["add-image", "out"]);
    assert_eq!(alice.digest(), digest);
    let keys = ["hash", "caption", "tags", "stars", "taken", "turn", "version_of", "recipe"];
    alice.ok(&["export", "--zip", "out.zip", "--sidecars", "--by-date"]);
    let (of_alice, of_bob) = (known(&alice, &keys), known(&bob, &keys));
    let quoted = format!("bob: {text}");
    for (home, source, before, said) in
        [(&alice, "out", of_alice, ["mine", &quoted]), (&bob, "out.zip", of_bob, ["alice: mine", text])]
    {
        home.ok(&["create-album", "new"]);
        home.ok(&["add-image", source]);
        assert_eq!(known(home, &keys), before, "{source}");
        let comments = &known(home, &["comments"])["a.jpg"][0];
        assert_eq!([&comments[0]["text"], &comments[1]["text"]], said);
        let digest = home.digest();
        home.ok(&["add-image", source]);
        assert_eq!(home.digest(), digest);
    }

    // An export brings its own sidecars up to date, and leaves those that another program has written.
    alice.ok(&["enter-album", "trip"]);
    alice.ok(&["caption", "a.jpg", "newer"]);
    assert_eq!(alice.json(&export)["sidecars"], 1);
    exiftool(&world, &["-overwrite_original", "-XMP:Creator=Anna", "out/1965/07/a.jpg.xmp"]);
    let run = alice.run(&export, "");
    assert!(run.code == 7 && run.err.contains("1965/07/a.jpg.xmp"), "{run:?}");
}

#[test]
fn archives_keep_their_own_sidecars_and_what_is_left_out_is_named() {
    let world = World::new();
    let home = album(&world);
    let sidecar = |stars: u8| xmp(&format!("xmp:Rating='{stars}'")).into_bytes();
    zip(&world, "1.zip", &[("a.bmp", bmp(1)), ("a.bmp.xmp", sidecar(1)), ("b.bmp", bmp(3))]);
    zip(&world, "2.zip", &[("a.bmp", bmp(2)), ("a.bmp.xmp", sidecar(2)), ("b.bmp.xmp", sidecar(5))]);
    let added = home.json(&["add-image", "1.zip", "2.zip"]);
    let stars: Vec<_> =
        added["added"].as_array().unwrap().iter().map(|it| it["rating"]["mine"].as_u64()).collect();
    assert_eq!(stars, [Some(1), None, Some(2)], "{added}");

    let trashed = json!({"trashed": true}).to_string().into_bytes();
    zip(
        &world,
        "in/takeout-1.zip",
        &[("Takeout/Google Photos/Trash/c.bmp", bmp(4)), ("Takeout/Google Photos/Trash/c.bmp.json", trashed)],
    );
    zip(&world, "in/wedding.zip", &[("d.bmp", bmp(5))]);
    put(&world, "in/e.bmp", bmp(6));
    let added = home.json(&["add-image", "in"]);
    let passed_over = added["passed_over"].to_string();
    assert!(
        passed_over.contains("takeout-1.zip/Takeout/Google Photos/Trash/c.bmp")
            && passed_over.contains("wedding.zip"),
        "{added}"
    );
    assert_eq!((added["passed_over"].as_object().unwrap().len(), home.names().len()), (2, 4));

    (0..12).for_each(|number| put(&world, &format!("bad/{number}.jpg"), "no photo"));
    let run = home.run(&["add-image", "bad"], "");
    assert!(run.err.contains("and 11 more") && run.err.lines().count() < 8, "{run:?}");
}

#[test]
fn an_export_replaces_no_sidecar_that_was_edited_or_is_of_another_album() {
    let world = World::new();
    let home = album(&world);
    put(&world, "a.bmp", bmp(1));
    home.ok(&["add-image", "a.bmp"]);
    let export = |caption: &str| {
        home.ok(&["caption", "a.bmp", caption]);
        home.run(&["export", "out", "--sidecars"], "");
        std::fs::read_to_string(world.path("out/a.bmp.xmp")).unwrap()
    };
    export("first");
    let second = export("second");
    assert!(second.contains(">second<"));
    let edited = second.replace(">second<", ">by hand<");
    put(&world, "out/a.bmp.xmp", &edited);
    assert_eq!(export("third"), edited);
    put(&world, "out/a.bmp.xmp", &second);
    home.ok(&["create-album", "other"]);
    home.ok(&["add-image", "a.bmp"]);
    assert_eq!(export("fourth"), second);
}
