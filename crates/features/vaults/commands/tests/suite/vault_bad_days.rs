//! Nothing deletes or discards what it has not read, and a loss is never called well.

use std::path::{Path, PathBuf};

use serde_json::json;

use testkit::terminal::Person;
use testkit::vaults::{assert_fails, begin, files_in};
use testkit::vaults::{assert_has, recover_from};
use testkit::{Home, World, bitmap};

fn flip_bit(path: &Path, at: usize) {
    let mut bytes = std::fs::read(path).unwrap();
    bytes[at] ^= 1;
    std::fs::write(path, bytes).unwrap();
}

fn largest_file(folder: &Path) -> PathBuf {
    files_in(folder).into_iter().max_by_key(|path| path.metadata().unwrap().len()).unwrap()
}

/// A second computer of Alice's that has not read the vault. It knows the album from the first.
fn second_computer<'a>(world: &'a World, name: &str) -> Home<'a> {
    let _up = world.up("alice", &[]);
    let home = testkit::accounts::recover(world, name);
    home.ok(&["sync"]);
    home
}

/// Alice has a trusted stick on another disk, and has freed these photos.
fn free_onto<'a>(world: &'a World, stick: &str, names: &[&str]) -> Home<'a> {
    let alice = begin(world);
    for (height, name) in (400..).zip(names) {
        std::fs::write(world.path(name), bitmap(400, height)).unwrap();
    }

    alice.ok(&[&["add-image"], names].concat());
    alice.ok(&["add-vault", stick, "--name", "stick"]);
    alice.ok(&["storage", "trust", "stick"]);
    alice.ok(&["storage", "keep", "previews"]);
    alice.run(&["free-space"], "");
    assert!(
        alice.json(&["get-images"])["images"].as_array().unwrap().iter().all(|image| image["local"] == false)
    );
    alice
}

#[test]
fn what_a_revoked_computer_has_left_in_a_vault_stays_or_can_be_accepted() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["add-vault", "stick"]);
    for name in ["laptop", "tablet"] {
        world.home(name).ok(&recover_from("stick"));
    }
    let revoke = |name| alice.json(&["revoke-device", name, "--yes", "--password-file", "pw"]);

    world.home("laptop").ok(&["add-image", "photo1.bmp"]);
    assert!(revoke("laptop").get("unread_vaults").is_none());
    assert_has(&world, &alice, "holidays", "photo1.bmp");

    world.home("tablet").ok(&["add-image", "photo2.bmp"]);
    std::fs::rename(world.path("stick"), world.path("drawer")).unwrap();
    assert_eq!(revoke("tablet")["unread_vaults"], json!(["folder"]));
    std::fs::rename(world.path("drawer"), world.path("stick")).unwrap();
    alice.ok(&["sync"]);
    assert_eq!(alice.json(&["held"])["held"][0]["names"], json!(["photo2.bmp"]));
    assert_fails(&alice, &["remove-vault", "folder", "--delete"], "1 file on hold");

    // A computer that has only the words can bring it in too.
    let new = world.home("new");
    new.ok(&recover_from("stick"));
    assert_eq!(new.json(&["held", "accept", "alice"])["held"][0]["state"], "accepted");
    assert_has(&world, &new, "holidays", "photo2.bmp");
    alice.ok(&["sync"]);
    assert_eq!(alice.json(&["held"])["held"], json!([]));
    assert_has(&world, &alice, "holidays", "photo2.bmp");
}

#[test]
fn a_person_is_asked_before_removing_a_member_whose_stick_is_away() {
    let world = World::new();
    let alice = begin(&world);
    let bob = world.home("bob");
    alice.ok(&["add-vault", "stick"]);
    let link = alice.ok(&["invite", "--link"]);
    bob.ok(&["join", link.trim(), "--user", "bob", "--password-file", "pw", "--vault", "stick"]);
    alice.ok(&["sync"]);
    bob.ok(&["sync"]);
    bob.ok(&["add-image", "photo1.bmp"]);

    std::fs::rename(world.path("stick"), world.path("drawer")).unwrap();
    let mut person = Person::start(&alice.command(&["remove-user", "bob"]), 200, 40);
    person.until("the question", |screen| {
        screen.has("the vault folder could not be read") && screen.has("Type yes")
    });
    person.types("yes\r");
    assert_eq!(person.ends(), 0);

    std::fs::rename(world.path("drawer"), world.path("stick")).unwrap();
    alice.ok(&["sync"]);
    alice.ok(&["held", "accept", "bob"]);
    assert_has(&world, &alice, "holidays", "photo1.bmp");
}

#[test]
fn a_removal_names_a_vault_whose_log_was_not_written_for_this_computer() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["add-vault", "stick", "--name", "stick"]);
    let link = alice.ok(&["invite", "--link"]);
    world.home("bob").ok(&[
        "join",
        link.trim(),
        "--user",
        "bob",
        "--password-file",
        "pw",
        "--vault",
        "stick",
    ]);
    alice.ok(&["sync"]);

    // The stick is away while the laptop joins the account, so nothing on it is written for the laptop.
    std::fs::rename(world.path("stick"), world.path("drawer")).unwrap();
    let laptop = second_computer(&world, "laptop");
    std::fs::rename(world.path("drawer"), world.path("stick")).unwrap();
    assert_ne!(laptop.json(&["add-vault", "stick"])["vault"]["closed"], 0);

    let removed = laptop.json(&["remove-user", "bob", "--yes"]);
    assert_eq!(removed["unread_vaults"], json!(["stick"]));
}

#[test]
fn a_vault_is_deleted_only_after_its_log_was_read_and_a_person_has_agreed() {
    let world = World::new();
    let disk = tempfile::tempdir_in("/dev/shm").unwrap();
    let folder = disk.path().join("stick");
    let stick = folder.to_str().unwrap();
    free_onto(&world, stick, &["lake.bmp"]);

    std::fs::rename(&folder, disk.path().join("drawer")).unwrap();
    let laptop = second_computer(&world, "laptop");
    std::fs::rename(disk.path().join("drawer"), &folder).unwrap();

    assert_ne!(laptop.json(&["add-vault", stick])["vault"]["closed"], 0);
    assert_fails(&laptop, &["remove-vault", "stick", "--delete"], "not written for this computer");
    assert_fails(&laptop, &["vaults", "--tidy"], "not written for this computer");

    // Taking only previews from now on does not make the originals in it count for less.
    laptop.ok(&["storage", "keep", "previews"]);
    let added = laptop.json(&["add-vault", stick, "--previews-only", "--password-file", "pw"]);
    assert_eq!(added["vault"]["closed"], 0);
    assert_fails(&laptop, &["remove-vault", "stick", "--delete"], "1 original");
    assert_eq!(laptop.json(&["add-vault", stick, "--with-originals"])["vault"]["previews_only"], false);

    laptop.ok(&["storage", "keep", "all"]);
    laptop.ok(&["sync"]);
    assert_fails(&laptop, &["remove-vault", "stick", "--delete"], "--yes");
    for (answer, is_deleted) in [("no\r", false), ("yes\r", true)] {
        let mut person = Person::start(&laptop.command(&["remove-vault", "stick", "--delete"]), 120, 40);
        person.until("the question", |screen| screen.has("Type yes"));
        person.types(answer);
        person.ends();
        assert_eq!(files_in(&folder).is_empty(), is_deleted);
    }
    assert_has(&world, &laptop, "holidays", "lake.bmp");
}

#[test]
fn a_log_file_without_a_whole_copy_stops_tidying_until_its_writer_has_checked() {
    let world = World::new();
    let alice = begin(&world);
    let log = world.path("stick/log");
    alice.ok(&["add-vault", "stick"]);
    let laptop = world.home("laptop");
    laptop.ok(&recover_from("stick"));
    alice.ok(&["sync"]);

    let earlier = files_in(&log);
    alice.ok(&["add-image", "photo1.bmp"]);
    for path in files_in(&log).iter().filter(|path| !earlier.contains(path)) {
        flip_bit(path, 1000);
    }

    assert_fails(&laptop, &["vaults", "--tidy"], "damaged or incomplete");
    assert_fails(&laptop, &["remove-vault", "folder", "--delete"], "damaged or incomplete");
    assert_fails(&laptop, &["vaults", "--check"], "cannot be read");
    assert_eq!(world.home("new").run(&recover_from("stick"), "").code, 7);

    assert_ne!(alice.json(&["vaults", "--check"])["vaults"][0]["damaged"], 0);
    laptop.ok(&["vaults", "--check", "--tidy"]);
    assert_has(&world, &laptop, "holidays", "photo1.bmp");
}

#[test]
fn a_check_saves_the_intact_photos_of_a_pack_and_fails_until_the_last_is_back() {
    let world = World::new();
    let disk = tempfile::tempdir_in("/dev/shm").unwrap();
    let stick = disk.path().to_str().unwrap();
    let names = ["lake.bmp", "hill.bmp", "wood.bmp"];
    let alice = free_onto(&world, stick, &names);

    let pack = largest_file(&disk.path().join("packs"));
    flip_bit(&pack, 1000);
    std::fs::write(disk.path().join("README.txt"), "").unwrap();

    for _ in 0..2 {
        assert_fails(&alice, &["vaults", "--check"], "has lost 1 original");
    }
    let vault = alice.json(&["vaults"])["vaults"][0].clone();
    assert_eq!(vault["lacking_files"], 1, "the others were sent anew");
    let lost_name = vault["lost_names"][0].as_str().unwrap();
    let status = alice.run(&["status"], "").out;
    assert!(status.contains("LOST") && status.contains(lost_name), "{status}");

    // The provider restores the pack.
    flip_bit(&pack, 1000);
    assert_eq!(alice.json(&["vaults", "--check"])["vaults"][0]["lacking_files"], 0);

    std::fs::remove_file(pack).unwrap();
    let new = world.home("new");
    new.ok(&recover_from(stick));
    for name in names {
        assert_has(&world, &new, "holidays", name);
    }
}

#[test]
fn a_copy_of_a_vault_is_a_second_vault_and_a_moved_one_is_the_same() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["add-vault", "first"]);
    testkit::copy(&world.path("first"), &world.path("second"));
    alice.ok(&["add-vault", "second"]);

    std::fs::rename(world.path("second"), world.path("third")).unwrap();
    assert!(alice.ok(&["add-vault", "third"]).contains("no longer looks for it at"));
    assert_eq!(alice.json(&["vaults"])["vaults"].as_array().unwrap().len(), 2);

    alice.ok(&["add-image", "photo1.bmp"]);
    for (place, home) in [("first", "one"), ("third", "other")] {
        let new = world.home(home);
        new.ok(&recover_from(place));
        assert_has(&world, &new, "holidays", "photo1.bmp");
    }
}

#[test]
fn a_vault_is_not_deleted_for_a_copy_here_that_is_damaged() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["add-image", "photo1.bmp"]);
    alice.ok(&["add-vault", "stick"]);

    let photo = std::fs::read(world.path("photo1.bmp")).unwrap();
    let stored = files_in(&world.path("alice/blobs"));
    flip_bit(stored.iter().find(|path| std::fs::read(path).unwrap() == photo).unwrap(), 60);

    assert_fails(&alice, &["remove-vault", "folder", "--delete", "--yes"], "is damaged");
    alice.ok(&["sync"]);
    alice.ok(&["remove-vault", "folder", "--delete", "--yes"]);
    assert_has(&world, &alice, "holidays", "photo1.bmp");
}

#[test]
fn fsck_names_a_vanished_original_although_the_vault_has_it() {
    let world = World::new();
    let alice = begin(&world);
    let photo = bitmap(64, 48);
    std::fs::write(world.path("lake.bmp"), &photo).unwrap();
    alice.ok(&["add-image", "lake.bmp"]);
    alice.ok(&["add-vault", "stick"]);

    let stored = testkit::set_ups::stored_file(&world, "alice", &photo);
    for is_running in [false, true] {
        let _up = is_running.then(|| alice.up(&[]));
        std::fs::remove_file(&stored).unwrap();

        let run = alice.run(&["fsck"], "");
        assert!(run.code == 1 && run.out.contains("gone from this disk: lake.bmp in holidays"), "{run:?}");

        alice.ok(&["sync"]);
        testkit::wait_for("the original", || stored.exists().then_some(()));
        alice.ok(&["fsck"]);
    }
}

#[test]
fn the_temporary_folder_is_no_second_disk_even_where_it_is_in_memory() {
    let world = World::new();
    let temporary = tempfile::tempdir_in("/dev/shm").unwrap();
    let alice = testkit::set_ups::album(&world);
    let _peer = alice.up_with(&[], &[("TMPDIR", temporary.path().to_str().unwrap())]);

    alice.ok(&["add-vault", temporary.path().join("vault").to_str().unwrap()]);

    assert_fails(&alice, &["storage", "trust", "folder"], "temporary folder");
}
