//! What may not be deleted is set aside: it stays there, and goes back into the store when an album shows it.

use std::fs;

use serde_json::json;

use testkit::set_ups::files_in;
use testkit::set_ups::stored_file;
use testkit::{World, bitmap, bmp, wait_for};

/// It holds for the nodes that start from now on.
pub(super) fn end_purge_delay(world: &World) {
    fs::create_dir_all(world.path(".config/calotype")).unwrap();
    fs::write(world.path(".config/calotype/config.toml"), "purge_delay = '0s'").unwrap();
}

#[test]
fn what_an_earlier_release_has_set_aside_stays_or_goes_back_to_its_album() {
    let world = World::new();
    let alice = testkit::vaults::begin(&world);
    alice.ok(&["add-image", "photo1.bmp"]);

    let folder = world.path("alice/set-aside/mia holidays");
    fs::create_dir_all(&folder).unwrap();
    fs::rename(stored_file(&world, "alice", &bmp(1)), folder.join("shown.bmp")).unwrap();
    fs::write(folder.join("last.bmp"), bmp(2)).unwrap();
    fs::write(folder.join(".age"), "2591999 0\n").unwrap();

    wait_for("the shown file to go back", || (alice.json(&["status"])["set_aside"] == 1).then_some(()));
    assert_eq!(fs::read(stored_file(&world, "alice", &bmp(1))).unwrap(), bmp(1));
    assert_eq!(alice.json(&["status"])["set_aside_bytes"], bmp(2).len());
    assert!(alice.ok(&["status"]).contains("B), kept until you type calotype delete-set-aside"));
    assert_eq!(alice.json(&["delete-set-aside", "--yes"])["deleted"], json!(["last.bmp"]));
}

#[test]
fn a_purge_by_somebody_else_takes_only_what_its_adder_has_given_up() {
    let world = World::with_processes();
    let users = ["alice", "bob"];
    let mut peers = world.trip(&users);
    let [alice, bob] = users.map(|user| world.home(user));
    for (seed, name) in (1..).zip(["kept.bmp", "dropped.bmp", "hers.bmp"]) {
        world.image(name, seed);
    }
    bob.ok(&["add-image", "kept.bmp", "dropped.bmp"]);
    bob.ok(&["caption", "kept.bmp", "At the lake"]);
    alice.ok(&["add-image", "hers.bmp"]);
    world.sync(&users);
    bob.ok(&["filter", "hers.bmp", "invert", "--as", "version.png"]);
    bob.ok(&["remove-image", "dropped.bmp"]);
    world.sync(&users);

    // It is set aside during the delay, and a call back takes the copy away again.
    let aside = world.path("bob/set-aside/trip-purged/kept.bmp");
    assert!(alice.ok(&["purge", "kept.bmp", "--yes"]).contains("bob first added kept.bmp"));
    wait_for("the copy", || aside.exists().then_some(()));
    alice.ok(&["undo"]);
    wait_for("the copy to go", || (!aside.exists()).then_some(()));
    alice.ok(&["save", "kept.bmp", "back.bmp"]);

    let purged = alice.json(&["purge", "*", "--yes"]);

    // On a busy computer, Bob's answer may come after the reply.
    let is_awaited =
        purged["devices"][0]["state"] != "deleted" && purged["set_aside_by"][0]["here"].is_array();
    let place = if is_awaited { "here" } else { "confirmed" };
    assert_eq!(purged["set_aside_by"], json!([{"user": "bob", "images": ["kept.bmp"], place: ["kept.bmp"]}]));
    world.sync(&users);
    end_purge_delay(&world);
    peers.pop().unwrap().kill();
    let up = bob.up(&[]);
    wait_for("an empty store", || (files_in(&world.path("bob/blobs")) == 0).then_some(()));

    assert_eq!(bob.json(&["purges"])["purges"][0]["devices"][0]["state"], "kept");
    assert_eq!(fs::read(&aside).unwrap(), bmp(1));
    assert!(fs::read_to_string(aside.with_added_extension("xmp")).unwrap().contains("At the lake"));
    wait_for("bob's word", || {
        alice.ok(&["purges"]);
        (alice.json(&["storage"])["set_aside"] == json!([])).then_some(())
    });

    assert_eq!(bob.json(&["delete-set-aside", "--yes"])["deleted"], json!(["kept.bmp"]));
    assert_eq!(up.end(), 0);
    assert_eq!(bob.json(&["status"])["set_aside"], 0);
}

#[test]
fn whoever_purges_a_photo_that_its_adder_has_freed_sets_it_aside() {
    let world = World::with_processes();
    let users = ["alice", "bob"];
    let mut peers = world.trip(&users);
    let [alice, bob] = users.map(|user| world.home(user));
    let photo = bitmap(64, 48);
    fs::write(world.path("lake.bmp"), &photo).unwrap();
    bob.ok(&["add-image", "lake.bmp"]);
    world.sync(&users);
    bob.ok(&["free-space", "--yes"]);
    wait_for("alice to hear of it", || (!alice.ok(&["holders"]).contains("bob")).then_some(()));

    let purged = alice.json(&["purge", "lake.bmp", "--yes"]);
    assert_eq!(purged["set_aside_by"][0]["here"], json!(["lake.bmp"]));
    assert_eq!(purged["last_copies"], 0);
    let aside = world.path("alice/set-aside/trip-purged/lake.bmp");
    assert_eq!(fs::read(&aside).unwrap(), photo);

    peers.remove(0).kill();
    let _up = alice.up(&[]);
    wait_for("the state kept", || {
        (alice.json(&["purges"])["purges"][0]["devices"][0]["state"] == "kept").then_some(())
    });

    assert!(alice.ok(&["undo"]).contains("brought back lake.bmp"));
    wait_for("the copy to go", || (!aside.exists()).then_some(()));
    assert_eq!(fs::read(stored_file(&world, "alice", &photo)).unwrap(), photo);
}

#[test]
fn a_purged_photo_that_only_the_vault_has_is_set_aside_from_there() {
    let world = World::new();
    let alice = testkit::vaults::begin(&world);
    let bob = world.home("bob");
    alice.ok(&["add-vault", "stick"]);
    let link = alice.ok(&["invite", "--link"]);
    bob.ok(&["join", link.trim(), "--user", "bob", "--password-file", "pw", "--vault", "stick"]);
    alice.ok(&["sync"]);
    bob.ok(&["sync"]);

    let photo = bitmap(64, 48);
    fs::write(world.path("lake.bmp"), &photo).unwrap();
    bob.ok(&["add-image", "lake.bmp"]);
    bob.ok(&["storage", "keep", "previews"]);
    fs::remove_file(stored_file(&world, "bob", &photo)).unwrap();

    alice.ok(&["sync"]);
    alice.ok(&["purge", "lake.bmp", "--yes"]);
    end_purge_delay(&world);
    bob.ok(&["vaults", "--tidy"]);

    assert_eq!(fs::read(world.path("bob/set-aside/holidays-purged/lake.bmp")).unwrap(), photo);
    assert_eq!(bob.json(&["vaults"])["vaults"][0]["purges_pending"], 0);
}

#[test]
fn a_housemate_proves_no_copy_and_hands_its_files_over_when_it_is_removed() {
    let world = World::on_one_computer();
    let alice = testkit::vaults::begin(&world);
    let photo = bitmap(64, 48);
    fs::write(world.path("lake.bmp"), &photo).unwrap();
    alice.ok(&["add-image", "lake.bmp"]);

    let up = alice.up(&[]);
    alice.ok(&["household", "add", "mia", "--album", "holidays"]);
    wait_for("mia's copy", || alice.ok(&["holders"]).contains("mia").then_some(()));
    for home in ["alice", "alice/household/mia"] {
        let freeing = world.home(home).run(&["free-space", "--yes", "--album", "holidays"], "");
        assert!(freeing.code == 7 && stored_file(&world, home, &photo).exists(), "{freeing:?}");
    }

    // An earlier release would have freed it.
    alice.ok(&["storage", "copies", "1"]);
    alice.ok(&["storage", "keep", "previews"]);
    assert_eq!(up.end(), 0);
    fs::remove_file(stored_file(&world, "alice", &photo)).unwrap();

    assert_eq!(alice.json(&["household", "remove", "mia", "--yes"])["set_aside"], 0);
    assert_eq!(fs::read(stored_file(&world, "alice", &photo)).unwrap(), photo);
    assert!(!alice.ok(&["holders"]).contains("mia"));
}
