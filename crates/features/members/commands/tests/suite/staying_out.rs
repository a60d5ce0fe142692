//! A removed member and a revoked computer get no new photo, also from computers that were off, restored, or never had the album.

use std::fs;

use serde_json::{Value, json};

use testkit::accounts::{recover, words};
use testkit::members::{access_of, add_photo, assert_stays_out, end_all, has_photo};
use testkit::{Home, World, copy, wait_for};

const REVOKE_LAPTOP: [&str; 5] = ["revoke-device", "laptop", "--yes", "--password-file", "pw"];

/// Gives alice a second computer, which has `trip` and is off afterwards.
pub(super) fn laptop_with_trip(world: &World) -> Home<'_> {
    words(world, &world.home("alice"));

    let laptop = recover(world, "laptop");
    laptop.ok(&["enter-album", "trip"]);
    laptop.ok(&["sync", "--timeout", "30s"]);
    laptop
}

/// Backs alice's home up, lets `meanwhile` happen, and then replaces the home and the central by what they were before.
/// Nothing may run before or after `meanwhile`. Returns the reply of the restore.
fn go_back_after(world: &World, meanwhile: impl FnOnce()) -> Value {
    let alice = world.home("alice");
    alice.ok(&["backup", "stick"]);
    copy(&world.path("central"), &world.path("central-then"));

    meanwhile();

    fs::remove_dir_all(world.path("alice")).unwrap();
    fs::remove_dir_all(world.path("central")).unwrap();
    copy(&world.path("central-then"), &world.path("central"));
    alice.json(&["restore-backup", "stick"])
}

#[test]
fn a_member_who_was_off_sends_nothing_to_the_removed_one_until_she_is_added_again() {
    let world = World::new();
    end_all(world.trip(&["alice", "bob", "carol"]));
    let (alice, bob, carol) = (world.home("alice"), world.home("bob"), world.home("carol"));

    let receipt = &alice.json(&["remove-user", "carol"])["shut_out"];
    assert_eq!(
        *receipt,
        json!({"who": "carol", "album": "trip", "computers": 2, "not_heard": ["bob (bob)"]})
    );

    let (_bob, _carol) = (bob.up(&[]), carol.up(&[]));
    add_photo(&world, &bob, "lake.bmp", 1);
    assert_stays_out(&world, "carol", "lake.bmp", 1);

    assert_eq!(
        access_of(&bob)["paused"],
        json!([{"user": "carol", "album": "trip", "by": "alice", "owner": "alice"}])
    );
    assert!(!bob.ok(&["members"]).contains("carol"));
    assert_eq!(bob.json(&["members"])["paused"], json!(["carol"]));
    let synced = bob.run(&["sync", "--timeout", "2s"], "");
    assert!(!synced.out.contains("carol"), "{synced:?}");

    // She is not left to believe that she is a member.
    let role_of_carol =
        || serde_json::from_str::<Value>(&carol.run(&["status", "--json"], "").out).unwrap()["role"].take();
    wait_for("carol to be told", || (role_of_carol() == "none").then_some(()));
    assert!(carol.run(&["say", "hello"], "").err.contains("you were removed from trip by alice"));

    // The owner's return settles it, and completes her receipt.
    let _alice = alice.up(&[]);
    world.sync(&["alice", "bob"]);
    assert_eq!(access_of(&bob), Value::Null);
    wait_for("the receipt", || (access_of(&alice)["receipts"][0]["not_heard"] == json!([])).then_some(()));

    alice.ok(&["add-user", "carol"]);
    wait_for("the photo at carol's", || has_photo(&world, "carol", 1).then_some(()));
    assert_eq!(access_of(&alice), Value::Null);
}

#[test]
fn a_member_who_was_removed_and_added_again_is_not_paused_by_one_who_missed_both() {
    let world = World::new();
    end_all(world.trip(&["alice", "bob", "carol"]));
    let (alice, bob, carol) = (world.home("alice"), world.home("bob"), world.home("carol"));

    alice.ok(&["remove-user", "carol"]);
    let bobs_peer = bob.up(&[]);
    wait_for("the pause", || access_of(&bob)["paused"].get(0).cloned());
    assert_eq!(bobs_peer.end(), 0);
    alice.ok(&["add-user", "carol"]);

    let (_bob, _carol) = (bob.up(&[]), carol.up(&[]));
    add_photo(&world, &bob, "lake.bmp", 1);
    wait_for("the photo at carol's", || has_photo(&world, "carol", 1).then_some(()));
}

#[test]
fn a_removal_that_is_typed_offline_reaches_the_central_with_online() {
    let world = World::new();
    end_all(world.trip(&["alice", "bob", "carol"]));
    let (alice, bob) = (world.home("alice"), world.home("bob"));

    let alices_peer = alice.up(&[]);
    alice.ok(&["offline"]);
    assert_eq!(alice.json(&["remove-user", "carol"])["announced"], false);
    alice.ok(&["online"]);

    let is_told = || world.home("carol").run(&["say", "hello"], "").err.contains("removed");
    wait_for("carol to be told", || is_told().then_some(()));
    assert_eq!(alices_peer.end(), 0);

    let _bob = bob.up(&[]);
    wait_for("the pause", || access_of(&bob)["paused"].get(0).cloned());
}

#[test]
fn an_heir_who_was_off_does_not_bring_the_removed_member_along() {
    let world = World::new();
    end_all(world.trip(&["alice", "bob", "carol"]));
    let bob = world.home("bob");
    world.home("alice").ok(&["remove-user", "carol"]);

    bob.ok(&["continue-album", "--yes"]);

    let members = bob.ok(&["members", "--json"]);
    assert!(members.contains("alice") && !members.contains("carol"), "{members}");
}

#[test]
fn a_revocation_holds_in_an_album_that_the_revoking_computer_gets_only_later() {
    let world = World::new();
    let peers = world.trip(&["bob", "alice"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    words(&world, &alice);
    end_all(peers);

    // Here the first computer is the stolen one. The new one has no album yet.
    let desk = recover(&world, "desk");
    desk.ok(&["revoke-device", "alice", "--yes", "--password-file", "pw"]);

    let _bob = bob.up(&[]);
    add_photo(&world, &bob, "lake.bmp", 1);
    assert_stays_out(&world, "alice", "lake.bmp", 1);

    // The album gets its `revoke` op as soon as the password is typed for anything.
    desk.ok(&["enter-album", "trip"]);
    desk.ok(&["sync", "--timeout", "30s"]);
    assert_eq!(access_of(&desk)["unrecorded"][0]["albums"], json!(["trip"]));
    words(&world, &desk);
    assert_eq!(access_of(&desk)["unrecorded"], json!([]));
}

#[test]
fn a_vault_for_all_albums_has_nothing_later_for_a_revoked_computer() {
    let world = World::new();
    let peers = world.trip(&["alice"]);
    let (alice, laptop) = (world.home("alice"), laptop_with_trip(&world));

    fs::create_dir(world.path("shelf")).unwrap();
    for home in [&alice, &laptop] {
        home.ok(&["add-vault", "shelf", "--all-albums", "--password-file", "pw"]);
        home.ok(&["sync", "--timeout", "30s"]);
    }
    alice.ok(&REVOKE_LAPTOP);
    alice.ok(&["create-album", "diary"]);
    add_photo(&world, &alice, "lake.bmp", 1);
    alice.ok(&["sync", "--timeout", "30s"]);
    end_all(peers);

    // A thief keeps the laptop from every server, so that it never hears of its revocation.
    fs::remove_dir_all(world.path("central")).unwrap();
    assert_stays_out(&world, "laptop", "lake.bmp", 1);
    assert!(!laptop.run(&["list", "--no-sync"], "").out.contains("diary"));
}

#[test]
fn a_restored_computer_learns_of_a_removal_from_the_removed_member() {
    let world = World::new();
    end_all(world.trip(&["alice", "carol"]));
    let (alice, carol) = (world.home("alice"), world.home("carol"));

    let restored = go_back_after(&world, || {
        let peers = vec![alice.up(&[]), carol.up(&[])];
        world.sync(&["alice", "carol"]);
        alice.ok(&["remove-user", "carol"]);

        let is_told = || carol.run(&["say", "hello"], "").err.contains("removed");
        wait_for("carol to be told", || is_told().then_some(()));
        end_all(peers);
    });
    assert_eq!(restored["recipients"]["members"], json!({"carol": ["trip"]}));

    let _alice = alice.up(&[]);
    assert_eq!(access_of(&alice)["by_backup"]["members"], json!({"carol": ["trip"]}));
    add_photo(&world, &alice, "lake.bmp", 1);

    let _carol = carol.up(&[]);
    wait_for("the pause", || access_of(&alice)["paused"].get(0).cloned());
    assert_stays_out(&world, "carol", "lake.bmp", 1);
    assert!(!carol.run(&["list"], "").out.contains("contributor"));

    // The way back that `status` names.
    alice.ok(&["add-user", "carol"]);
    wait_for("the photo at carol's", || has_photo(&world, "carol", 1).then_some(()));
}

#[test]
fn a_restored_computer_learns_of_a_revocation_from_the_revoked_computer() {
    let world = World::new();
    let peers = world.trip(&["alice"]);
    let (alice, laptop) = (world.home("alice"), laptop_with_trip(&world));
    end_all(peers);

    let restored = go_back_after(&world, || {
        let peers = vec![alice.up(&[])];
        alice.ok(&REVOKE_LAPTOP);

        let is_told = || laptop.run(&["sync", "--timeout", "2s"], "").err.contains("revoked");
        wait_for("the laptop to be told", || is_told().then_some(()));

        // The central runs, and only refuses it.
        for command in ["status", "devices"] {
            let run = laptop.run(&[command], "");
            let text = run.out + &run.err;
            assert!(!text.contains(" down ") && !text.contains("cannot be reached"), "{text}");
        }
        end_all(peers);
    });
    assert_eq!(restored["recipients"]["computers"], json!(["laptop"]));

    let _alice = alice.up(&[]);
    add_photo(&world, &alice, "lake.bmp", 1);
    assert_stays_out(&world, "laptop", "lake.bmp", 1);

    let is_revoked = |device: &Value| device["label"] == "laptop" && device["revoked"] == true;
    wait_for("alice to learn it", || {
        laptop.run(&["sync", "--timeout", "2s"], "");
        alice.json(&["devices"])["devices"].as_array().unwrap().iter().any(is_revoked).then_some(())
    });
}

#[test]
fn one_command_revokes_a_household_and_names_whoever_has_a_password_of_their_own() {
    let world = World::with_processes();
    let peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    words(&world, &alice);

    fs::create_dir(world.path("shelf")).unwrap();
    for name in ["anna", "ben"] {
        alice.ok(&["household", "add", name, "--album", "trip"]);
    }
    alice.ok(&["add-vault", "shelf", "--all-albums", "--password-file", "pw"]);
    for home in ["alice", "alice/household/anna", "alice/household/ben"] {
        world.home(home).ok(&["sync", "--timeout", "30s"]);
    }
    end_all(peers);

    let desk = world.home("desk");
    desk.ok(&["recover", "alice", "--vault", "shelf", "--words-file", "words", "--password-file", "pw"]);
    fs::rename(world.path("desk/household/ben/first-password"), world.path("bens-password")).unwrap();

    let revoked = desk.run(&["revoke-device", "alice", "--yes", "--password-file", "pw", "--json"], "");
    let reply: Value = serde_json::from_str(&revoked.out).unwrap();
    assert_eq!(revoked.code, 7, "{revoked:?}");
    assert_eq!(reply["also_revoked"][0]["name"], "anna");
    assert_eq!(reply["not_revoked"][0]["name"], "ben");

    assert_eq!(access_of(&desk)["not_revoked"], reply["not_revoked"]);

    // What Ben is told to type.
    let command = reply["not_revoked"][0]["command"].as_str().unwrap();
    let device = command.split("revoke-device ").nth(1).and_then(|rest| rest.split('`').next()).unwrap();
    world
        .home("desk/household/ben")
        .ok(&["revoke-device", device, "--yes", "--password-file", "bens-password"]);

    let _desk = desk.up(&[]);
    wait_for("the warning to end", || (access_of(&desk)["not_revoked"] == json!([])).then_some(()));
    add_photo(&world, &desk, "lake.bmp", 1);
    wait_for("the photo in Anna's new home", || has_photo(&world, "desk/household/anna", 1).then_some(()));

    for home in ["alice", "alice/household/anna", "alice/household/ben"] {
        assert_stays_out(&world, home, "lake.bmp", 1);
    }
}

#[test]
fn a_person_who_is_not_recovered_yet_is_told_to_recover_and_then_to_revoke() {
    let world = World::with_processes();
    let peers = world.trip(&["alice"]);
    let (alice, anna) = (world.home("alice"), world.home("alice/household/anna"));
    words(&world, &alice);

    // Her own password keeps her key out of the vault.
    alice.ok(&["household", "add", "anna", "--album", "trip"]);
    let first_password = "alice/household/anna/first-password";
    anna.ok(&["change-password", "--password-file", first_password, "--new-password-file", "pw"]);

    fs::create_dir(world.path("shelf")).unwrap();
    alice.ok(&["add-vault", "shelf", "--all-albums", "--password-file", "pw"]);
    for home in [&alice, &anna] {
        home.ok(&["sync", "--timeout", "30s"]);
    }
    end_all(peers);

    let desk = world.home("desk");
    desk.run(&["recover", "alice", "--vault", "shelf", "--words-file", "words", "--password-file", "pw"], "");
    let revoked = desk.run(&["revoke-device", "alice", "--yes", "--password-file", "pw"], "");

    assert_eq!(revoked.code, 7, "{revoked:?}");
    assert!(
        revoked.err.contains("recover anna") && revoked.err.contains("revoke-device alice"),
        "{revoked:?}"
    );
    assert_eq!(access_of(&desk)["not_revoked"][0]["name"], "anna");
}

#[test]
fn a_removed_member_who_types_the_groups_code_again_is_told_so() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let (alice, carol) = (world.home("alice"), world.home("carol"));

    let invitation = alice.json(&["invite", "trip", "--uses", "3"]);
    let code = invitation["code"].as_str().unwrap();
    carol.ok(&["join", code, "--user", "carol", "--password-file", "pw"]);
    alice.ok(&["remove-user", "carol"]);

    let again = carol.run(&["join", code], "");
    assert!(again.code != 0 && !again.out.contains("contributor"), "{again:?}");
}
