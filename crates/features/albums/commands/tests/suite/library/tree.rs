//! `export --all-albums` and the setting `export_folder`.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use super::{album, exiftool, put};
use crate::readers::are_installed;
use testkit::{World, bmp, wait_for};

const EXPORT: [&str; 3] = ["export", "out", "--all-albums"];

/// The names in a folder that are not hidden, in order.
fn names_in(folder: &Path) -> Vec<String> {
    let names = folder.read_dir().unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let mut names: Vec<String> = names.filter(|name| !name.starts_with('.')).collect();
    names.sort();
    names
}

#[test]
fn authors_words_and_stars_of_all_albums_are_read_back() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    let caption = "<b>Tom</b> & 写真";
    world.image("a.bmp", 1);
    world.image("b.bmp", 2);

    alice.ok(&["add-image", "a.bmp"]);
    alice.ok(&["set-date", "a.bmp", "--to", "1965-07-14"]);
    alice.ok(&["caption", "a.bmp", caption]);
    alice.ok(&["tag", "sea", "a.bmp"]);
    alice.ok(&["rate-image", "a.bmp", "4"]);
    alice.ok(&["describe-album", "Two weeks"]);
    alice.ok(&["comment", "a.bmp", "first line\nChat"]);
    alice.ok(&["say", "hello"]);
    world.sync(&["alice", "bob"]);
    bob.ok(&["rate-image", "a.bmp", "2"]);
    bob.ok(&["create-album", "own"]);
    bob.ok(&["add-image", "b.bmp"]);

    let read_back = |caption: &str| {
        assert_eq!(names_in(&world.path("out")), ["own", "trip"]);
        assert_eq!(names_in(&world.path("out/trip/1965/07")), ["a.bmp", "a.bmp.xmp"]);
        assert_eq!(fs::read(world.path("out/trip/1965/07/a.bmp")).unwrap(), bmp(1));

        let read = exiftool(&world, &["-j", "-struct", "-r", "-ext", "xmp", "out/trip", "out/own"]);
        let read: Value = serde_json::from_slice(&read).unwrap();
        let values = ["Contributor", "AddedBy", "Description", "Subject", "Rating"].map(|key| &read[0][key]);
        assert_eq!(json!(values), json!([["alice"], "alice", caption, ["sea"], 2]));
        assert_eq!(read[0]["Stars"], json!([{"User": "alice", "Count": 4}, {"User": "bob", "Count": 2}]));
        assert_eq!(read[0]["Comments"][0]["Author"], "alice");
        assert!(read[0]["AddedAt"].is_string());
        assert_eq!(read[1]["AddedBy"], "bob");

        let text = fs::read_to_string(world.path("out/trip/album.txt")).unwrap();
        for part in
            ["  Two weeks\n", "  1965/07/a.bmp\n", " alice: first line\n        Chat\n", " alice: hello\n"]
        {
            assert!(text.contains(part), "{part:?} in {text}");
        }
        text
    };
    bob.ok(&EXPORT);
    assert!(read_back(caption).contains("  alice (owner)\n"));

    // The successor inherits the folder with its files, and its sidecars still follow the album.
    bob.ok(&["--album", "trip", "continue-album"]);
    bob.ok(&["--album", "trip", "caption", "a.bmp", "newer"]);
    assert_eq!(bob.json(&EXPORT)["albums"][1]["written"], 0);
    assert!(read_back("newer").contains("  bob (owner)\n"));
}

#[test]
fn each_album_has_one_folder_and_what_people_do_there_stays() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let (alice, out) = (world.home("alice"), world.path("out"));
    let export = || alice.json(&EXPORT)["albums"][0].clone();
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);

    // This is what a kill leaves before the folder has its mark.
    put(&world, "out/trip/.calotype-a1B2c3", "half");
    put(&world, "out/ROME/mine.txt", "not an export");
    assert_eq!(export()["written"], 1);
    assert!(!out.join("trip/.calotype-a1B2c3").exists());
    assert_eq!(export()["already"], 1);

    platform::scratch::remove_file(out.join("trip/undated/a.bmp")).unwrap();
    assert_eq!(export()["written"], 1);

    alice.ok(&["rename-album", "rome"]);
    let report = export();
    let with_digits = format!("rome~{}", &report["album_id"].as_str().unwrap()[..6]);
    assert_eq!(names_in(&out), ["ROME", with_digits.as_str()]);
    assert_eq!(report["written"], 0);

    // An editor's work, in a folder that has lost its mark.
    let folder = out.join(with_digits);
    let edited = fs::read_to_string(folder.join("album.txt")).unwrap().replace('\n', "\r\n");
    fs::write(folder.join("album.txt"), &edited).unwrap();
    fs::write(folder.join("undated/a.bmp.xmp"), "digiKam").unwrap();
    platform::scratch::remove_file(folder.join(".calotype-album")).unwrap();
    alice.ok(&["rename-album", "who?"]);
    assert_eq!(export()["edited"], json!(["album.txt", "undated/a.bmp.xmp"]));
    assert_eq!(names_in(&out), ["ROME", "who_"]);
    assert_eq!(fs::read_to_string(out.join("who_/album.txt")).unwrap(), edited);
    assert!(fs::read_to_string(out.join("who_/album-2.txt")).unwrap().starts_with("Album: who?\n"));

    put(&world, "out/who_/undated/a.bmp", "painted over");
    let run = alice.run(&EXPORT, "");
    assert!(run.code == 7 && run.err.contains("undated/a.bmp"), "{run:?}");

    // A deleted album keeps its folder, even against a new album of that name.
    alice.ok(&["delete-album", "who?", "--yes"]);
    alice.ok(&["create-album", "Who*"]);
    let run = alice.run(&EXPORT, "");
    assert!(run.code == 7 && run.err.contains("undated/a.bmp") && run.out.contains("Who_~"), "{run:?}");
    assert_eq!(fs::read(out.join("who_/undated/a.bmp")).unwrap(), b"painted over");

    assert_eq!(alice.run(&["export", "out", "--all-albums", "--by", "alice"], "").code, 2);
}

#[test]
fn the_setting_keeps_the_tree_current_and_waits_for_its_disk() {
    let world = World::new();
    let alice = album(&world);
    world.image("a.bmp", 1);
    world.image("b.bmp", 2);
    alice.ok(&["config", "set", "export_folder", "out"]);
    let _up = alice.up(&[]);

    let wait_for_job = |expected: Value| {
        wait_for(&expected.to_string(), || {
            let status = alice.json(&["status"]);
            let job = status["jobs"].as_array()?.iter().find(|job| job["kind"] == "export")?;
            (json!([job["state"], job["lacking"], job["error"]["code"]]) == expected).then_some(())
        });
    };
    alice.ok(&["add-image", "a.bmp"]);
    wait_for("the photo", || world.path("out/trip/undated/a.bmp.xmp").exists().then_some(()));
    wait_for_job(json!(["fine", 0, null]));

    fs::rename(world.path("out"), world.path("drawer")).unwrap();
    fs::create_dir(world.path("out")).unwrap();
    alice.ok(&["add-image", "b.bmp"]);
    wait_for_job(json!(["working", 1, "unreachable"]));

    // This fails if anything was written to where the disk had been.
    fs::remove_dir(world.path("out")).unwrap();
    fs::rename(world.path("drawer"), world.path("out")).unwrap();
    wait_for_job(json!(["fine", 0, null]));
    assert_eq!(fs::read(world.path("out/trip/undated/b.bmp")).unwrap(), bmp(2));
}

#[test]
fn an_export_without_a_running_node_names_an_album_that_was_never_entered() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    drop(peers.pop());

    let (alice, bob) = (world.home("alice"), world.home("bob"));
    alice.ok(&["create-album", "later"]);
    alice.ok(&["add-user", "bob"]);
    wait_for("the invitation", || bob.json(&["list"]).to_string().contains("later").then_some(()));

    assert_eq!(bob.json(&["export", "tree", "--all-albums"])["not_entered"], json!(["later"]));
}
