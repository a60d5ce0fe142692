//! Imports leave out the folders that calotype wrote, since those have the photos of other albums.

use std::fs;

use serde_json::{Value, json};

use super::{album, put, zip};
use testkit::output::Capture as _;
use testkit::{Home, Up, World, bmp, wait_for};

const REASON: &str = "a folder that calotype wrote";

/// Alice's home, whose album `trip` has the private photo `secret.bmp`, and whose current album is `family`.
fn alice_with_two_albums(world: &World) -> Home<'_> {
    let alice = album(world);
    world.image("secret.bmp", 1);
    alice.ok(&["add-image", "secret.bmp"]);
    alice.ok(&["create-album", "family"]);
    put(world, "pictures/mine.bmp", bmp(2));
    alice
}

/// The last parts of the paths that an import has left out as calotype's own.
fn left_out(report: &Value) -> Vec<&str> {
    let paths = report["passed_over"][REASON].as_array().unwrap_or_else(|| panic!("{report}"));
    paths.iter().map(|path| path.as_str().unwrap().rsplit('/').next().unwrap()).collect()
}

#[test]
fn adding_a_folder_leaves_out_all_that_calotype_wrote_there() {
    let world = World::new();
    let alice = alice_with_two_albums(&world);
    let _up = alice.up(&[]);
    let in_trip = |words: &[&str]| alice.ok(&[words, &["--album", "trip"]].concat());

    alice.ok(&["export", "pictures/all", "--all-albums"]);
    alice.ok(&["backup", "pictures/backup"]);
    in_trip(&["export", "--web", "pictures/page"]);
    in_trip(&["publish", "pictures/site", "--url", "http://127.0.0.1:0"]);
    in_trip(&["add-vault", "pictures/vault"]);
    world.home("pictures/home").ok(&["restore-backup", "pictures/backup"]);

    // The export of this page is still running.
    put(&world, "pictures/unfinished/index.html", fs::read(world.path("pictures/page/index.html")).unwrap());
    put(&world, "pictures/unfinished/index_files/a/secret.bmp", bmp(1));

    // This copy of an album's folder has lost its hidden files.
    put(&world, "pictures/copy/album.txt", fs::read(world.path("pictures/all/trip/album.txt")).unwrap());
    put(&world, "pictures/copy/undated/secret.bmp", bmp(1));

    let report = alice.json(&["add-image", "pictures"]);
    assert_eq!(alice.names(), ["mine.bmp"]);
    let folders = left_out(&report);
    for folder in ["all", "backup", "copy", "home", "index_files", "vault"] {
        assert!(folders.contains(&folder), "{folder} in {folders:?}");
    }
    let run = alice.run(&["add-image", "pictures"], "");
    assert!(
        format!("{}{}", run.out, run.err).contains(&format!("not added, {REASON}: all, backup")),
        "{run:?}"
    );

    // The pattern `pictures/*` names them.
    put(&world, "pictures/home/set-aside/attic/secret.bmp", bmp(1));
    for folder in ["all", "backup", "home", "home/set-aside"] {
        alice.run(&["add-image", &format!("pictures/{folder}")], "");
        assert_eq!(alice.names(), ["mine.bmp"], "{folder}");
    }
}

#[test]
fn a_plain_export_is_left_out_unless_its_folder_had_other_files() {
    let world = World::new();
    if platform::disk::set_label(&world.path(""), "calotype.test").is_err() {
        return crate::skip::skip("the disk of the tests keeps no labels");
    }
    let alice = alice_with_two_albums(&world);
    alice.ok(&["export", "pictures/plain", "--album", "trip"]);
    alice.ok(&["export", "pictures/prints", "--album", "trip", "--shown"]);
    assert_eq!(left_out(&alice.json(&["add-image", "pictures"])), ["plain", "prints"]);
    assert_eq!(alice.names(), ["mine.bmp"]);

    put(&world, "pictures/phone/new.bmp", bmp(3));
    alice.ok(&["export", "pictures/phone"]);
    assert_eq!(alice.json(&["add-image", "pictures"])["added"][0]["name"], "new.bmp");
}

#[test]
fn a_named_export_is_added_without_its_removed_photos() {
    let world = World::new();
    let alice = alice_with_two_albums(&world);
    world.image("purged.bmp", 3);
    alice.ok(&["add-image", "purged.bmp", "--album", "trip"]);
    alice.ok(&["export", "all", "--all-albums"]);
    alice.ok(&["purge", "purged.bmp", "--yes", "--album", "trip"]);
    alice.ok(&["export", "all", "--all-albums"]);

    assert_eq!(left_out(&alice.json(&["add-image", "all/trip"])), ["removed"]);
    assert_eq!(alice.names(), ["secret.bmp"]);
}

#[test]
fn an_archive_is_judged_like_a_folder() {
    let world = World::new();
    let alice = alice_with_two_albums(&world);
    let exported_album = [
        ("trip/.calotype-follow", b"{}".to_vec()),
        ("trip/album.txt", b"Album: trip\nAlbum id: 00\n".to_vec()),
        ("trip/undated/secret.bmp", bmp(1)),
        ("trip/removed/undated/purged.bmp", bmp(3)),
    ];
    let others =
        [("mine.bmp", bmp(2)), ("stick/calotype-backup-00.txt", Vec::new()), ("stick/blobs/00/0000", bmp(4))];

    zip(&world, "pictures.zip", &[&exported_album[..], &others].concat());
    assert_eq!(left_out(&alice.json(&["add-image", "pictures.zip"])), ["stick", "trip"]);
    assert_eq!(alice.names(), ["mine.bmp"]);

    zip(&world, "trip.zip", &exported_album);
    let report = alice.json(&["add-image", "trip.zip"]);
    assert_eq!(left_out(&report), ["removed"]);
    assert_eq!(json!([report["added"][0]["name"], report["added"][1]]), json!(["secret.bmp", null]));
}

#[test]
fn a_watched_folder_leaves_out_a_tree_that_appears_in_it() {
    let world = World::new();
    let alice = alice_with_two_albums(&world);
    let _up = alice.up(&[]);
    let log = fs::File::create(world.path("log")).unwrap();
    let mut command = alice.command(&["watch-folder", "pictures"]);
    let _watcher = Up::not_ready(command.capture_output().stderr(log).spawn().unwrap());
    wait_for("the first photo", || (alice.names() == ["mine.bmp"]).then_some(()));

    alice.ok(&["export", "pictures/all", "--all-albums"]);
    wait_for("the remark", || fs::read_to_string(world.path("log")).unwrap().contains(REASON).then_some(()));

    // Here the watcher could not tell the exported files from others.
    put(&world, "pictures/phone/notes.txt", "mine");
    for words in [&["pictures"][..], &["pictures/phone"], &["pictures", "--shown"], &["pictures", "--follow"]]
    {
        let run = alice.run(&[&["export", "--album", "trip"][..], words].concat(), "");
        assert!(run.code == 2 && run.err.contains("is watched"), "{run:?}");
    }

    // The watcher would have taken the tree's files before this one.
    world.image("pictures/new.bmp", 3);
    wait_for("the new photo", || alice.names().contains(&"new.bmp".to_owned()).then_some(()));
    assert_eq!(alice.names().len(), 2);
}
