//! A photo that its first adder has freed survives somebody else's purge, in the place that gave the proof.

use std::fs;

use serde_json::json;

use crate::set_aside::end_purge_delay;
use testkit::set_ups::files_in;
use testkit::set_ups::stored_file;
use testkit::vaults::{assert_fails, begin};
use testkit::{World, bitmap, wait_for};

fn write_photo(world: &World, name: &str, photo: Vec<u8>) -> Vec<u8> {
    fs::write(world.path(name), &photo).unwrap();
    photo
}

#[test]
fn the_last_prover_keeps_a_photo_though_it_has_not_heard_of_the_adders_freeing() {
    let world = World::new();
    let users = ["alice", "bob", "carol"];
    let mut peers = world.trip(&users);
    let [alice, bob, carol] = users.map(|user| world.home(user));
    let purged = write_photo(&world, "purged.bmp", bitmap(64, 48));
    let expired = write_photo(&world, "expired.bmp", bitmap(64, 49));
    let his = write_photo(&world, "his.bmp", bitmap(64, 50));
    let plain = write_photo(&world, "plain.bmp", bitmap(64, 51));
    bob.ok(&["add-image", "purged.bmp", "expired.bmp", "his.bmp", "plain.bmp"]);
    world.sync(&users);
    let has_three_copies = |image: &serde_json::Value| image["copies"] == 3;
    wait_for("carol to know all copies", || {
        carol.json(&["get-images"])["images"].as_array()?.iter().all(has_three_copies).then_some(())
    });

    // Bob relies on Alice while Carol is off, and then Alice on Carol while Bob is off.
    assert_eq!(peers.pop().unwrap().end(), 0);
    bob.ok(&["free-space", "--yes", "purged.bmp", "expired.bmp"]);
    assert_eq!(peers.pop().unwrap().end(), 0);
    end_purge_delay(&world);
    let _carol_up = carol.up(&[]);
    let free = ["free-space", "purged.bmp", "expired.bmp", "his.bmp"];
    wait_for("carol's proofs", || (alice.run(&free, "").code == 0).then_some(()));

    // Nobody has freed this one, and nobody knows that Bob's copy is damaged.
    fs::remove_file(stored_file(&world, "bob", &plain)).unwrap();
    fs::write(stored_file(&world, "bob", &plain), vec![0; plain.len()]).unwrap();

    alice.ok(&["purge", "purged.bmp", "his.bmp", "plain.bmp", "--yes"]);
    alice.ok(&["remove-image", "expired.bmp"]);
    alice.ok(&["trash", "--expire", "1s"]);
    wait_for("an empty store", || {
        alice.ok(&["purges"]);
        (files_in(&world.path("carol/blobs")) == 0).then_some(())
    });

    let kept =
        |home: &str, name: &str| fs::read(world.path(&format!("{home}/set-aside/trip-purged/{name}"))).ok();
    assert!(kept("carol", "his.bmp").is_some() && kept("alice", "his.bmp").is_none());

    // What Bob turns out to have goes after all, though the album has another name by then.
    wait_for("alice's copy", || kept("alice", "plain.bmp"));
    alice.ok(&["rename-album", "tour"]);
    wait_for("the new name", || carol.ok(&["list"]).contains("tour").then_some(()));
    let _bob_up = bob.up(&[]);
    wait_for("bob's word", || kept("carol", "his.bmp").is_none().then_some(()));

    // He may hear of the purge before or after the new name.
    let under_new_name = fs::read(world.path("bob/set-aside/tour-purged/his.bmp")).ok();
    assert_eq!(kept("bob", "his.bmp").or(under_new_name), Some(his));
    assert_eq!(kept("carol", "purged.bmp"), Some(purged));
    assert_eq!(kept("carol", "expired.bmp"), Some(expired));
    assert_eq!(kept("carol", "plain.bmp").as_ref(), Some(&plain));
    assert_eq!(kept("alice", "plain.bmp"), Some(plain));

    // Both sides are told who keeps what for whom.
    let names = json!(["expired.bmp", "plain.bmp", "purged.bmp"]);
    let kept_for = json!([{"folder": "trip-purged", "user": "bob", "files": names}]);
    assert_eq!(carol.json(&["storage"])["kept_for"], kept_for);
    assert!(carol.run(&["delete-set-aside"], "").err.contains("kept for bob"));

    let told =
        json!([{"album": "tour", "images": names, "purged_by": ["alice"], "kept_by": ["alice", "carol"]}]);
    wait_for("the keepers' names", || (bob.json(&["status"])["purged_by_others"] == told).then_some(()));
}

#[test]
fn status_right_after_a_sync_names_the_freed_photos_that_others_have_purged() {
    let world = World::new();
    let users = ["alice", "bob"];
    let _peers = world.trip(&users);
    let [alice, bob] = users.map(|user| world.home(user));

    // From the second round on, the purge arrives in the pause between two turns of the purger.
    for round in 0..3 {
        let name = format!("{round}.bmp");
        write_photo(&world, &name, bitmap(64, 48 + round));
        bob.ok(&["add-image", &name]);
        wait_for("alice's proof", || (bob.run(&["free-space", "--yes", &name], "").code == 0).then_some(()));

        bob.ok(&["offline"]);
        alice.ok(&["purge", &name, "--yes"]);
        bob.ok(&["online"]);
        bob.ok(&["sync", "--timeout", "30s"]);

        let named = bob.json(&["status"])["purged_by_others"].take();
        assert!(named.to_string().contains(&name), "{name} is not among {named}");
        assert_eq!(named[0]["kept_by"], json!(["alice"]));
    }
}

#[test]
fn a_copy_that_went_bad_unnoticed_is_not_relied_on() {
    let world = World::new();
    let users = ["alice", "bob", "carol"];
    let _peers = world.trip(&users);
    let [alice, bob, carol] = users.map(|user| world.home(user));
    let cut = write_photo(&world, "cut.bmp", bitmap(64, 48));
    let saved = write_photo(&world, "saved.bmp", bitmap(64, 49));
    let moved = write_photo(&world, "moved.bmp", bitmap(64, 50));
    let copied = write_photo(&world, "copied.bmp", bitmap(64, 51));
    bob.ok(&["add-image", "cut.bmp", "saved.bmp", "moved.bmp", "copied.bmp"]);
    world.sync(&users);
    for photo in [&cut, &saved, &moved, &copied] {
        wait_for("all copies", || {
            users.iter().all(|user| stored_file(&world, user, photo).exists()).then_some(())
        });
        fs::remove_file(stored_file(&world, "bob", photo)).unwrap();
    }
    fs::write(stored_file(&world, "bob", &cut), "").unwrap();

    bob.ok(&["save", "saved.bmp", "out.bmp"]);
    assert_eq!(fs::read(world.path("out.bmp")).unwrap(), saved);

    bob.ok(&["create-album", "solo"]);
    bob.ok(&["move-image", "moved.bmp", "--album", "trip", "--to", "solo"]);
    assert_eq!(fs::read(stored_file(&world, "bob", &moved)).unwrap(), moved);
    bob.ok(&["copy-image", "copied.bmp", "saved.bmp", "--album", "trip", "--to", "solo"]);
    assert_eq!(fs::read(stored_file(&world, "bob", &copied)).unwrap(), copied);
    bob.ok(&["enter-album", "trip"]);

    // Of two photos that his other album shows, only the sound one is confirmed.
    fs::remove_file(stored_file(&world, "bob", &copied)).unwrap();
    fs::write(stored_file(&world, "bob", &copied), "").unwrap();
    alice.ok(&["purge", "copied.bmp", "saved.bmp", "--yes"]);
    wait_for("bob's word", || {
        alice.ok(&["purges"]);
        let is_purged = [&copied, &saved].iter().all(|photo| !stored_file(&world, "alice", photo).exists());
        (is_purged && !world.path("alice/set-aside/trip-purged/saved.bmp").exists()).then_some(())
    });
    assert_eq!(fs::read(world.path("alice/set-aside/trip-purged/copied.bmp")).unwrap(), copied);

    alice.ok(&["purge", "cut.bmp", "--yes"]);
    wait_for("bob's check", || (!stored_file(&world, "bob", &cut).exists()).then_some(()));
    assert!(!world.path("bob/set-aside/trip-purged/cut.bmp").exists());

    // This asks Bob's computer, after which Carol's knows that it may have the last copy.
    world.sync(&users);
    carol.ok(&["purges"]);
    carol.ok(&["quit-album", "trip", "--yes"]);
    assert_eq!(fs::read(world.path("carol/set-aside/trip-trash/cut.bmp")).unwrap(), cut);

    // Nothing is promised of a former member's computer.
    write_photo(&world, "last.bmp", bitmap(64, 52));
    bob.ok(&["add-image", "last.bmp"]);
    wait_for("his last photo", || alice.names().iter().any(|name| name == "last.bmp").then_some(()));
    alice.ok(&["remove-user", "bob", "--yes"]);
    assert_eq!(alice.json(&["purge", "last.bmp", "--yes"])["set_aside_by"][0]["may_delete"], true);
}

#[test]
fn what_was_absent_under_a_limit_has_not_vanished_until_it_was_back() {
    let world = World::new();
    let alice = begin(&world);
    let photo = write_photo(&world, "lake.bmp", bitmap(64, 48));
    let stored = stored_file(&world, "alice", &photo);
    alice.ok(&["add-image", "lake.bmp"]);

    alice.ok(&["storage", "limit", "1GB"]);
    fs::remove_file(&stored).unwrap();
    alice.ok(&["storage", "limit", "none"]);
    assert_eq!(alice.json(&["fsck"])["missing_originals"][0]["vanished"], false);

    fs::write(&stored, &photo).unwrap();
    alice.ok(&["status"]);
    fs::remove_file(&stored).unwrap();
    assert_eq!(alice.run(&["fsck"], "").code, 1);

    // Keeping all excuses only what an album of previews may have freed.
    alice.ok(&["storage", "keep", "all"]);
    assert_eq!(alice.run(&["fsck"], "").code, 1);
    alice.ok(&["storage", "keep", "previews"]);
    alice.ok(&["storage", "keep", "all"]);
    assert_eq!(alice.json(&["fsck"])["missing_originals"][0]["vanished"], false);
}

#[test]
fn a_quit_during_the_delay_sets_the_last_copy_aside() {
    let world = World::new();
    let users = ["alice", "bob", "carol"];
    let _peers = world.trip(&users);
    let [alice, bob, carol] = users.map(|user| world.home(user));
    let photo = write_photo(&world, "lake.bmp", bitmap(64, 48));
    bob.ok(&["add-image", "lake.bmp"]);
    world.sync(&users);
    for home in [&bob, &alice] {
        wait_for("a proof", || (home.run(&["free-space", "--yes"], "").code == 0).then_some(()));
    }

    alice.ok(&["purge", "lake.bmp", "--yes"]);
    world.sync(&users);
    carol.ok(&["quit-album", "trip", "--yes"]);
    assert_eq!(fs::read(world.path("carol/set-aside/trip-trash/lake.bmp")).unwrap(), photo);
}

#[test]
fn whoever_deletes_the_last_copy_in_a_vault_sets_it_aside() {
    let (world, disk) = (World::new(), tempfile::tempdir_in("/dev/shm").unwrap());
    let (alice, bob, stick) = (begin(&world), world.home("bob"), disk.path().to_str().unwrap());
    alice.ok(&["add-vault", stick]);
    let link = alice.ok(&["invite", "--link"]);
    bob.ok(&["join", link.trim(), "--user", "bob", "--password-file", "pw", "--vault", stick]);
    alice.ok(&["sync"]);
    bob.ok(&["sync"]);

    let photo = write_photo(&world, "lake.bmp", bitmap(64, 48));
    let later = write_photo(&world, "later.bmp", bitmap(64, 49));
    bob.ok(&["add-image", "lake.bmp", "later.bmp"]);
    assert_fails(&bob, &["free-space"], "counts only after");
    bob.ok(&["storage", "trust", "folder"]);
    assert_fails(&bob, &["free-space"], "once another member has seen them");
    alice.ok(&["sync"]);
    alice.ok(&["rate-image", "lake.bmp", "5"]);
    bob.ok(&["free-space"]);
    assert!(bob.json(&["fsck"]).get("missing_originals").is_none());

    // Their computers have never met, so nothing is promised of his.
    let purged = alice.json(&["purge", "lake.bmp", "--yes"]);
    assert_eq!(purged["set_aside_by"], json!([{"user": "bob", "images": ["lake.bmp"], "may_delete": true}]));
    assert!(!stored_file(&world, "alice", &photo).exists());

    end_purge_delay(&world);
    alice.ok(&["vaults", "--tidy"]);
    assert_eq!(fs::read(world.path("alice/set-aside/holidays-purged/lake.bmp")).unwrap(), photo);
    assert_eq!(alice.json(&["vaults"])["vaults"][0]["purges_pending"], 0);

    // The whole vault goes while the delay of another purge still runs.
    fs::remove_file(world.path(".config/calotype/config.toml")).unwrap();
    let told = alice.ok(&["purge", "later.bmp", "--yes"]);
    assert!(told.contains("may be permanently gone") && !told.contains("is told"), "{told}");
    alice.ok(&["remove-vault", "folder", "--delete", "--yes"]);
    assert_eq!(fs::read(world.path("alice/set-aside/holidays-purged/later.bmp")).unwrap(), later);
}
