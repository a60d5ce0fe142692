//! An exported tree never loses a photo, and gives lost originals back.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use super::{album, put};
use testkit::{Home, World, bmp, wait_for};

fn export(home: &Home<'_>) -> Value {
    home.json(&["export", "out", "--all-albums"])["albums"][0].clone()
}

fn add(world: &World, home: &Home<'_>, name: &str, seed: u8) {
    world.image(name, seed);
    home.ok(&["add-image", name]);
}

/// A file in the album's folder.
fn read(world: &World, name: &str) -> Vec<u8> {
    fs::read(world.path("out/trip").join(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

fn original(world: &World, seed: u8) -> PathBuf {
    let hash = blake3::hash(&bmp(seed)).to_string();
    world.path("alice/blobs").join(&hash[..2]).join(&hash)
}

/// Changes one byte, and keeps the length and the time, as a failing disk does.
fn rot(path: &Path) {
    let time = path.metadata().unwrap().modified().unwrap();
    let mut bytes = fs::read(path).unwrap();
    *bytes.last_mut().unwrap() ^= 1;

    platform::scratch::remove_file(path).unwrap();
    fs::write(path, bytes).unwrap();
    platform::disk::set_modified(path, time).unwrap();
}

#[test]
fn what_leaves_the_album_goes_into_removed_and_can_come_back() {
    let world = World::new();
    let (_peers, alice) = (world.trip(&["alice"]), world.home("alice"));
    add(&world, &alice, "old.bmp", 1);
    add(&world, &alice, "b.bmp", 2);
    alice.ok(&["caption", "old.bmp", "Grandma"]);
    export(&alice);

    assert!(alice.run(&["purge", "old.bmp", "--yes"], "").err.contains("folder removed/"));
    alice.ok(&["remove-image", "b.bmp"]);
    assert_eq!(export(&alice)["removed"], json!(["removed/undated/b.bmp", "removed/undated/old.bmp"]));
    assert_eq!(read(&world, "removed/undated/old.bmp"), bmp(1));
    assert!(String::from_utf8(read(&world, "removed/undated/old.bmp.xmp")).unwrap().contains("Grandma"));
    assert!(!world.path("out/trip/undated").exists());

    alice.ok(&["restore", "b.bmp"]);
    assert_eq!(export(&alice)["moved"], json!(["undated/b.bmp"]));
    assert_eq!(read(&world, "undated/b.bmp"), bmp(2));
    assert!(!world.path("out/trip/removed/undated/b.bmp").exists());

    // Another photo of the same name replaces nothing there.
    add(&world, &alice, "old.bmp", 3);
    export(&alice);
    alice.ok(&["remove-image", "old.bmp"]);
    let report = export(&alice);
    assert_eq!(read(&world, report["removed"][0].as_str().unwrap()), bmp(3));
    assert_eq!(read(&world, "removed/undated/old.bmp"), bmp(1));
}

#[test]
fn the_purge_of_another_member_leaves_the_file_in_the_tree_of_the_setting() {
    let world = World::new();
    let alice = album(&world);
    alice.ok(&["config", "set", "export_folder", "out"]);
    let _up = alice.up(&[]);
    let (_bobs, bob) = (world.up("bob", &["--register"]), world.home("bob"));
    alice.ok(&["add-user", "bob"]);
    bob.ok(&["enter-album", "trip"]);
    world.sync(&["alice", "bob"]);
    add(&world, &bob, "a.bmp", 1);
    wait_for("the photo", || world.path("out/trip/undated/a.bmp.xmp").exists().then_some(()));

    // His home reads the same setting, but the folder is hers.
    bob.ok(&["create-album", "diary"]);
    add(&world, &bob, "private.bmp", 2);
    bob.ok(&["purge", "a.bmp", "--yes", "--album", "trip"]);
    wait_for("the move", || world.path("out/trip/removed/undated/a.bmp").exists().then_some(()));
    assert_eq!(read(&world, "removed/undated/a.bmp"), bmp(1));

    assert!(bob.json(&["status"])["jobs"].as_array().unwrap().iter().all(|job| job["kind"] != "export"));
    assert!(!world.path("out/diary").exists());
}

#[test]
fn a_new_date_moves_the_file_and_repairs_a_damaged_original() {
    let world = World::new();
    let alice = album(&world);
    add(&world, &alice, "scan.bmp", 1);
    export(&alice);
    let file_id = |name: &str| platform::disk::file_id(&world.path("out/trip").join(name)).unwrap();
    let before = file_id("undated/scan.bmp");

    rot(&original(&world, 1));
    alice.ok(&["set-date", "scan.bmp", "--to", "1974-08-17"]);
    let report = export(&alice);

    assert_eq!(report["moved"], json!(["1974/08/scan.bmp"]));
    assert_eq!(report["recovered"], json!(["undated/scan.bmp"]));
    assert_eq!(file_id("1974/08/scan.bmp"), before);
    assert_eq!(read(&world, "1974/08/scan.bmp"), bmp(1));
    assert_eq!(fs::read(original(&world, 1)).unwrap(), bmp(1));
    assert!(world.path("out/trip/1974/08/scan.bmp.xmp").exists());
    assert!(!world.path("out/trip/removed").exists() && !world.path("out/trip/undated").exists());
}

#[test]
fn a_lost_original_comes_back_only_from_a_good_file() {
    let world = World::new();
    let alice = album(&world);
    add(&world, &alice, "a.bmp", 1);
    add(&world, &alice, "b.bmp", 2);
    export(&alice);

    rot(&original(&world, 1));
    alice.run(&["fsck"], "");
    let status = alice.run(&["status"], "");
    assert!(!original(&world, 1).exists(), "{status:?}");
    assert_eq!(export(&alice)["recovered"], json!(["undated/a.bmp"]));
    assert!(!alice.ok(&["status"]).contains("LOST"));

    // A running node does not know that the file is gone.
    let _up = alice.up(&[]);
    platform::scratch::remove_file(original(&world, 1)).unwrap();
    assert_eq!(export(&alice)["recovered"], json!(["undated/a.bmp"]));
    alice.ok(&["save", "a.bmp", "saved.bmp"]);
    assert_eq!(fs::read(world.path("saved.bmp")).unwrap(), bmp(1));

    platform::scratch::remove_file(original(&world, 2)).unwrap();
    rot(&world.path("out/trip/undated/b.bmp"));
    let run = alice.run(&["export", "out", "--all-albums"], "");
    assert!(run.code == 7 && run.err.contains("b.bmp"), "{run:?}");
    assert!(!original(&world, 2).exists());
}

#[test]
fn a_second_copy_is_deleted_only_if_the_one_that_stays_is_good() {
    let world = World::new();
    let (_peers, alice) = (world.trip(&["alice"]), world.home("alice"));
    add(&world, &alice, "a.bmp", 1);
    for name in ["b.bmp", "c.bmp"] {
        alice.ok(&["add-image", "a.bmp", "--as", name]);
    }
    assert_eq!(export(&alice)["written"], 3);

    alice.ok(&["remove-image", "c.bmp"]);
    assert_eq!(export(&alice)["deleted"], 1);

    rot(&world.path("out/trip/undated/a.bmp"));
    alice.ok(&["remove-image", "b.bmp"]);
    assert_eq!(export(&alice)["deleted"], 0);
    assert_eq!(read(&world, "removed/undated/b.bmp"), bmp(1));
}

#[test]
fn files_swap_their_names_and_a_file_outlasts_a_taken_name() {
    let world = World::new();
    let (_peers, alice) = (world.trip(&["alice"]), world.home("alice"));
    add(&world, &alice, "a.bmp", 1);
    add(&world, &alice, "b.bmp", 2);
    export(&alice);

    for (old, new) in [("a.bmp", "c.bmp"), ("b.bmp", "a.bmp"), ("c.bmp", "b.bmp")] {
        alice.ok(&["rename-image", old, new]);
    }
    assert_eq!(export(&alice)["moved"], json!(["undated/a.bmp", "undated/b.bmp"]));
    assert_eq!([read(&world, "undated/a.bmp"), read(&world, "undated/b.bmp")], [bmp(2), bmp(1)]);

    put(&world, "out/trip/undated/mine.bmp", "mine");
    alice.ok(&["rename-image", "a.bmp", "mine.bmp"]);
    assert_eq!(alice.run(&["export", "out", "--all-albums"], "").code, 7);
    assert_eq!(read(&world, "undated/mine.bmp"), b"mine");
    assert_eq!(read(&world, "removed/undated/a.bmp"), bmp(2));

    fs::rename(world.path("out/trip/undated/mine.bmp"), world.path("mine")).unwrap();
    assert_eq!(export(&alice)["moved"], json!(["undated/mine.bmp"]));
}

/// An export that read the changed files would report the one, and repair the other.
#[test]
fn an_export_with_nothing_new_reads_no_photo() {
    let world = World::new();
    let alice = album(&world);
    add(&world, &alice, "a.bmp", 1);
    add(&world, &alice, "b.bmp", 2);
    let first = export(&alice);
    assert_eq!(first["written"], 2);

    rot(&world.path("out/trip/undated/a.bmp"));
    rot(&original(&world, 2));
    assert_eq!(export(&alice)["already"], 2);

    alice.ok(&["caption", "a.bmp", "new words"]);
    let report = export(&alice);
    assert_eq!((&report["already"], &report["sidecars"]), (&json!(2), &json!(1)));
    assert_ne!(fs::read(original(&world, 2)).unwrap(), bmp(2));
}

#[test]
fn no_archive_is_written_if_no_image_matches() {
    let world = World::new();
    let alice = album(&world);
    add(&world, &alice, "a.bmp", 1);

    for flags in [&[][..], &["--shown"]] {
        let run = alice.run(&[&["export", "--zip", "best.zip", "--min-rating", "4"][..], flags].concat(), "");
        assert!(run.code == 4 && run.err.contains("no image of trip matches"), "{run:?}");
        assert!(!world.path("best.zip").exists());
    }
}
