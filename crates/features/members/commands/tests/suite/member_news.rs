//! Only a signed op says who is a member. It reaches computers that were off, and neither a revocation nor a member list undoes it.

use serde_json::{Value, json};

use crate::staying_out::laptop_with_trip;
use testkit::accounts::{recover, words};
use testkit::members::{access_of, add_photo, assert_stays_out, end_all};
use testkit::members::{let_in_alone, status_of, trip_with_curator, wait_for_photo, wait_for_status};
use testkit::vaults::{assert_fails, begin};
use testkit::{World, wait_for};

const REVOKE_FIRST_COMPUTER: [&str; 5] = ["revoke-device", "alice", "--yes", "--password-file", "pw"];

#[test]
fn revoking_a_computer_does_not_bring_back_the_member_whom_it_has_removed() {
    let world = World::with_processes();
    let peers = world.trip(&["alice", "carol"]);
    let (alice, carol, laptop) = (world.home("alice"), world.home("carol"), laptop_with_trip(&world));
    end_all(peers);
    alice.ok(&["remove-user", "carol"]);

    let laptops_peer = laptop.up(&[]);
    wait_for("the pause", || access_of(&laptop)["paused"].get(0).cloned());
    laptop.ok(&REVOKE_FIRST_COMPUTER);

    // The pause outlasts a crash.
    drop(laptops_peer);
    let _laptop = laptop.up(&[]);
    let _carol = carol.up(&[]);
    add_photo(&world, &laptop, "lake.bmp", 1);
    assert_stays_out(&world, "carol", "lake.bmp", 1);

    let status = status_of(&laptop);
    assert!(status.contains("a revoked computer of alice has removed carol from trip"), "{status}");
    assert!(status.contains("add-user carol --album trip"), "{status}");

    // Changing her role would let her in unasked.
    assert_ne!(laptop.run(&["set-role", "carol", "viewer"], "").code, 0);
    laptop.ok(&["add-user", "carol", "--album", "trip"]);
    wait_for_photo(&world, "carol", 1);
    carol.ok(&["say", "hello"]);
}

#[test]
fn a_recovered_owner_who_revokes_against_an_old_copy_keeps_the_removed_member_out() {
    let world = World::new();
    end_all(world.trip(&["alice", "bob", "eve"]));
    let (alice, bob, eve) = (world.home("alice"), world.home("bob"), world.home("eve"));
    words(&world, &alice);
    alice.ok(&["remove-user", "eve"]);

    let (_bob, desk) = (bob.up(&[]), recover(&world, "desk"));
    let _desk = desk.up(&[]);
    desk.ok(&["enter-album", "trip"]);
    desk.ok(&REVOKE_FIRST_COMPUTER);

    let _eve = eve.up(&[]);
    for (home, name, seed) in [(&desk, "lake.bmp", 1), (&bob, "hill.bmp", 2)] {
        let is_by_revoked_computer = || access_of(home)["paused"][0]["revoked"] == true;
        wait_for("the revocation", || is_by_revoked_computer().then_some(()));

        add_photo(&world, home, name, seed);
        assert_stays_out(&world, "eve", name, seed);
    }
    assert!(status_of(&bob).contains("ask alice to type"), "{}", status_of(&bob));

    desk.ok(&["remove-user", "eve", "--album", "trip"]);
    world.sync(&["desk", "bob"]);
    assert_eq!(access_of(&bob), Value::Null);
}

#[test]
fn a_curator_who_adds_photos_alone_removes_nobody() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "carol", "bob"]);
    let (alice, bob, carol) = (world.home("alice"), world.home("bob"), world.home("carol"));
    alice.ok(&["set-role", "bob", "curator"]);
    alice.ok(&["remove-user", "carol"]);
    world.sync(&["alice", "bob"]);

    end_all(peers.split_off(2));
    alice.ok(&["add-user", "carol"]);
    wait_for("carol's return", || (carol.run(&["say", "hello"], "").code == 0).then_some(()));
    end_all(peers);

    // His photos raise the album's Lamport time above that of Alice's list, and adding a member makes him send one.
    let bobs_peer = bob.up(&[]);
    (1..=4).for_each(|seed| add_photo(&world, &bob, &format!("{seed}.bmp"), seed));
    let daves_peer = world.up("dave", &["--register"]);
    assert_eq!(bob.json(&["add-user", "dave"])["announced"], true);
    end_all(vec![bobs_peer, daves_peer]);

    let (_alice, _carol) = (alice.up(&[]), carol.up(&[]));
    add_photo(&world, &alice, "lake.bmp", 5);
    wait_for_photo(&world, "carol", 5);
    add_photo(&world, &carol, "hill.bmp", 6);
    assert!(carol.ok(&["list"]).contains("contributor"));
    assert!(!status_of(&alice).contains("removed carol"), "{}", status_of(&alice));
}

#[test]
fn a_removed_curator_stays_out_although_another_curator_has_signed_the_list_since() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob", "carol", "dave"]);
    let (alice, dave) = (world.home("alice"), world.home("dave"));
    alice.ok(&["set-role", "bob", "curator"]);
    alice.ok(&["set-role", "carol", "curator"]);
    world.sync(&["alice", "bob", "carol", "dave"]);

    end_all(peers.split_off(2));
    alice.ok(&["remove-user", "carol"]);
    world.sync(&["alice", "bob"]);
    add_photo(&world, &world.home("bob"), "hill.bmp", 2);
    world.home("bob").ok(&["set-role", "dave", "viewer"]);
    world.home("bob").ok(&["set-role", "dave", "contributor"]);
    end_all(peers);

    let (_dave, _carol) = (dave.up(&[]), world.home("carol").up(&[]));
    add_photo(&world, &dave, "lake.bmp", 1);
    assert_stays_out(&world, "carol", "lake.bmp", 1);
    assert_eq!(access_of(&dave)["paused"][0]["user"], "carol");
}

#[test]
fn a_new_member_syncs_with_one_who_was_off_while_the_inviter_is_off() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let (alice, bob, dave) = (world.home("alice"), world.home("bob"), world.home("dave"));
    end_all(peers.split_off(1));
    add_photo(&world, &alice, "lake.bmp", 1);

    let _dave = world.up("dave", &["--register"]);
    alice.ok(&["add-user", "dave"]);
    dave.ok(&["enter-album", "trip"]);
    world.sync(&["alice", "dave"]);
    end_all(peers);

    let _bob = bob.up(&[]);
    add_photo(&world, &bob, "hill.bmp", 2);
    wait_for_photo(&world, "dave", 2);
    wait_for_photo(&world, "bob", 1);
}

#[test]
fn a_new_member_without_a_copy_gets_it_from_one_who_was_off_or_is_told_why_not() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    end_all(peers.split_off(1));

    let _newcomers = [world.up("dave", &["--register"]), world.up("erin", &["--register"])];
    alice.ok(&["add-user", "dave"]);
    add_photo(&world, &alice, "lake.bmp", 1);
    alice.ok(&["add-user", "erin"]);
    end_all(peers);

    let _bob = bob.up(&[]);
    let dave = world.home("dave");
    wait_for("dave to enter", || (dave.run(&["enter-album", "trip"], "").code == 0).then_some(()));

    // Bob lacks the photo on which Erin's grant builds.
    let refusal = world.home("erin").run(&["enter-album", "trip"], "");
    assert!(refusal.err.contains("is online, but may not have received your invitation"), "{refusal:?}");
}

#[test]
fn a_member_whom_a_removed_curator_has_removed_gets_photos_again() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob", "carol"]);
    let (alice, bob, carol) = (world.home("alice"), world.home("bob"), world.home("carol"));
    alice.ok(&["set-role", "carol", "curator"]);
    world.sync(&["alice", "bob", "carol"]);

    // While Alice is offline, the central does not hear of her change either.
    alice.ok(&["offline"]);
    alice.ok(&["remove-user", "carol"]);
    carol.ok(&["remove-user", "bob"]);
    wait_for("bob to be told", || {
        bob.run(&["say", "hello"], "").err.contains("you were removed").then_some(())
    });
    end_all(peers.split_off(2));

    alice.ok(&["online"]);
    add_photo(&world, &alice, "lake.bmp", 1);
    wait_for_photo(&world, "bob", 1);
    add_photo(&world, &bob, "hill.bmp", 2);
    wait_for_photo(&world, "alice", 2);
}

#[test]
fn whoever_is_removed_from_a_successor_gets_nothing_from_its_archive() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob", "carol", "dave"]);
    let (bob, carol, dave) = (world.home("bob"), world.home("carol"), world.home("dave"));
    end_all(peers.split_off(2));

    world.home("alice").ok(&["set-role", "bob", "owner", "--password-file", "pw"]);
    world.sync(&["alice", "bob"]);
    bob.ok(&["continue-album", "--yes"]);
    bob.ok(&["remove-user", "carol"]);

    // Dave's photo goes into the old album, before he hears of the new one.
    dave.ok(&["offline"]);
    add_photo(&world, &dave, "lake.bmp", 1);
    let _dave = dave.up(&[]);
    dave.ok(&["online"]);
    wait_for("dave to follow", || dave.run(&["members"], "").out.lines().any(is_bob_as_owner).then_some(()));
    wait_for_photo(&world, "bob", 1);
    wait_for("alice to follow", || {
        world.home("alice").ok(&["members"]).lines().any(is_bob_as_owner).then_some(())
    });

    let _carol = carol.up(&[]);
    assert_stays_out(&world, "carol", "lake.bmp", 1);
}

#[test]
fn a_computer_that_was_off_during_a_hand_over_hears_of_a_later_removal_from_the_central() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob", "carol", "dave"]);
    let (bob, carol, dave) = (world.home("bob"), world.home("carol"), world.home("dave"));
    end_all(peers.split_off(2));

    world.home("alice").ok(&["set-role", "bob", "owner", "--password-file", "pw"]);
    world.sync(&["alice", "bob"]);
    bob.ok(&["continue-album", "--yes"]);
    bob.ok(&["remove-user", "carol"]);
    end_all(peers);

    let _carol = carol.up(&[]);
    let _dave = dave.up(&[]);
    add_photo(&world, &dave, "lake.bmp", 1);
    assert_stays_out(&world, "carol", "lake.bmp", 1);

    let status = status_of(&dave);
    assert!(status.contains("trip has a new owner, and bob has removed carol since"), "{status}");

    // She stays out while Dave follows.
    let _bob = bob.up(&[]);
    wait_for_photo(&world, "bob", 1);
    wait_for("dave to follow", || dave.run(&["members"], "").out.lines().any(is_bob_as_owner).then_some(()));
    assert_stays_out(&world, "carol", "lake.bmp", 1);
    assert_eq!(access_of(&dave)["paused"].get(0), None);
}

fn is_bob_as_owner(line: &str) -> bool {
    line.contains("bob") && line.contains("owner")
}

#[test]
fn remove_user_names_the_other_albums_and_removes_from_all_of_them() {
    let world = World::new();
    let _peers = world.trip(&["alice", "carol"]);
    let (alice, carol) = (world.home("alice"), world.home("carol"));
    for album in ["family", "club", "diary"] {
        alice.ok(&["create-album", album]);
    }
    alice.ok(&["add-user", "carol", "--album", "family"]);
    alice.ok(&["add-user", "carol", "--album", "club"]);
    carol.ok(&["create-album", "hers"]);
    carol.ok(&["add-user", "alice"]);
    alice.ok(&["enter-album", "hers"]);

    let first = alice.run(&["remove-user", "carol", "--album", "trip"], "");
    assert!(first.err.contains("carol is still in club and family"), "{first:?}");
    assert!(first.err.contains("remove-user carol --all-albums"), "{first:?}");

    let rest = alice.json(&["remove-user", "carol", "--all-albums"]);
    assert_eq!(rest["album"], "club");
    assert_eq!(rest["other_albums"]["also_removed"][0]["membership"]["album"], "family");
    assert_eq!(rest["other_albums"]["still_in"], json!([]));
    assert_eq!(rest["other_albums"]["needs_higher_role"], json!(["hers"]));

    for album in ["trip", "family", "club"] {
        assert!(!alice.ok(&["members", "--album", album]).contains("carol"));
    }
    assert_ne!(alice.run(&["remove-user", "carol", "--all-albums"], "").code, 0, "she owns the last one");
}

#[test]
fn a_member_whose_removal_is_void_shows_that_to_one_who_has_missed_everything() {
    let world = World::new();
    trip_with_curator(&world, &["alice", "bob", "carol", "dave"], "bob");
    let [alice, bob, carol, dave] = ["alice", "bob", "carol", "dave"].map(|user| world.home(user));

    let alices_peer = alice.up(&[]);
    alice.ok(&["offline"]);
    add_photo(&world, &alice, "lake.bmp", 1);
    alice.ok(&["set-role", "bob", "viewer"]);
    bob.ok(&["remove-user", "carol"]);

    let _carol = carol.up(&[]);
    alice.ok(&["online"]);
    wait_for_photo(&world, "carol", 1);
    end_all(vec![alices_peer]);

    let _dave = dave.up(&[]);
    add_photo(&world, &dave, "hill.bmp", 2);
    wait_for_photo(&world, "carol", 2);
}

#[test]
fn a_curator_is_told_that_his_removal_is_void() {
    let world = World::new();
    trip_with_curator(&world, &["alice", "bob", "carol"], "bob");
    let (alice, bob) = (world.home("alice"), world.home("bob"));

    let alices_peer = alice.up(&[]);
    alice.ok(&["offline"]);
    add_photo(&world, &alice, "lake.bmp", 1);
    alice.ok(&["set-role", "bob", "viewer"]);
    bob.ok(&["remove-user", "carol"]);
    alice.ok(&["online"]);
    end_all(vec![alices_peer]);

    // The central server gets the demotion, but not its past.
    alice.run(&["sync", "--timeout", "2s"], "");
    let _bob = bob.up(&[]);
    wait_for_status(&bob, "your removal of carol from trip may not count");

    let _alice = alice.up(&[]);
    let warning = "your removal of carol from trip does not count, so they still get its photos";
    wait_for_status(&bob, warning);
    for command in ["members", "sync"] {
        let run = bob.run(&[command], "");
        assert!(run.err.contains(warning), "{run:?}");
    }
    assert_eq!(access_of(&bob)["receipts"], json!([]));

    alice.ok(&["remove-user", "carol"]);
    wait_for("the warning to end", || access_of(&bob)["void_removals"].is_null().then_some(()));

    // Nobody is warned of a removal that they have undone.
    alice.ok(&["add-user", "carol"]);
    assert!(!status_of(&alice).contains("your removal"));
}

#[test]
fn two_newcomers_who_have_missed_each_others_invitation_exchange_photos() {
    let world = World::new();
    trip_with_curator(&world, &["alice", "bob"], "bob");
    let_in_alone(&world, "alice", "carol", 1);
    let_in_alone(&world, "bob", "dave", 2);

    let _peers = ["carol", "dave"].map(|user| world.home(user).up(&[]));
    wait_for_photo(&world, "carol", 2);
    wait_for_photo(&world, "dave", 1);
}

#[test]
fn status_and_sync_say_what_a_readmitted_member_waits_for() {
    let world = World::new();
    end_all(world.trip(&["alice", "bob", "carol"]));
    let [alice, bob, carol] = ["alice", "bob", "carol"].map(|user| world.home(user));
    add_photo(&world, &alice, "lake.bmp", 1);
    alice.ok(&["remove-user", "carol"]);
    alice.ok(&["add-user", "carol"]);

    let _peers = [bob.up(&[]), carol.up(&[])];
    wait_for_status(&bob, "carol was removed from trip and let in again");
    wait_for("sync to name alice", || {
        let err = bob.run(&["sync", "--timeout", "1s"], "").err;
        (err.contains("carol is online, but") && err.contains("it waits for alice")).then_some(())
    });

    let _alice = alice.up(&[]);
    wait_for_photo(&world, "carol", 1);
}

#[test]
fn a_curator_who_has_heard_of_his_demotion_removes_nobody() {
    let world = World::new();
    trip_with_curator(&world, &["alice", "bob", "carol"], "bob");
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    add_photo(&world, &alice, "lake.bmp", 1);
    alice.ok(&["set-role", "bob", "contributor"]);

    let _bob = bob.up(&[]);
    wait_for("the demotion", || (bob.json(&["status"])["role"] == "contributor").then_some(()));
    assert!(!bob.ok(&["members"]).contains("curator"));
    assert_fails(&bob, &["remove-user", "carol"], "yours is contributor");
}

#[test]
fn a_removed_guest_who_uses_her_link_again_is_not_told_that_she_has_joined() {
    let world = World::new();
    let (alice, carol) = (begin(&world), world.home("carol"));
    alice.ok(&["add-vault", "stick"]);
    let link = alice.ok(&["invite", "--link"]);
    carol.ok(&["join", link.trim(), "--user", "carol", "--password-file", "pw", "--vault", "stick"]);
    alice.ok(&["sync"]);
    carol.ok(&["sync"]);
    carol.ok(&["say", "hello"]);

    alice.ok(&["remove-user", "carol", "--yes"]);
    carol.run(&["sync", "--timeout", "3s"], "");
    assert_fails(&carol, &["join", link.trim(), "--vault", "stick"], "you were removed from holidays");
}

#[test]
fn the_code_of_a_curator_admits_nobody_where_his_demotion_has_been_heard() {
    let world = World::new();
    let users = ["alice", "bob", "carol"];
    // This peer is in no album, and keeps the central running.
    let _host = world.up("host", &["--register"]);
    let peers = world.trip(&users);
    let [alice, bob, carol] = users.map(|user| world.home(user));
    for curator in ["bob", "carol"] {
        alice.ok(&["set-role", curator, "curator"]);
    }
    world.sync(&users);
    let code = bob.json(&["invite"])["code"].as_str().unwrap().to_owned();
    end_all(peers);

    // The photo before the demotion keeps Carol from placing the demotion in her copy.
    add_photo(&world, &alice, "hill.bmp", 1);
    alice.ok(&["set-role", "bob", "viewer"]);
    let _carol = carol.up(&[]);
    wait_for("the demotion", || {
        let members = carol.json(&["members"])["members"].take();
        members
            .as_array()
            .unwrap()
            .iter()
            .any(|it| it["user"] == "bob" && it["role"] == "viewer")
            .then_some(())
    });

    let join = ["join", &code, "--user", "dave", "--password-file", "pw", "--timeout", "5s"];
    let joined = world.home("dave").run(&join, "");
    assert_ne!(joined.code, 0, "{joined:?}");
    assert!(!carol.ok(&["members"]).contains("dave"));

    let _bob = bob.up(&[]);
    wait_for("the end of his code", || {
        (bob.json(&["invites"])["invites"][0]["state"] == "closed").then_some(())
    });
}

#[test]
fn a_removal_from_all_albums_names_one_that_is_not_here_and_fails() {
    let world = World::new();
    let peers = world.trip(&["alice", "bob"]);
    let (alice, laptop) = (world.home("alice"), laptop_with_trip(&world));
    alice.ok(&["create-album", "rome", "--members-of", "trip"]);
    end_all(peers);

    // The second time he is in no album that is here.
    let remove = ["remove-user", "bob", "--all-albums", "--yes"];
    let first = laptop.run(&remove, "");
    assert!(first.code == 7 && first.out.contains("bob is no longer a member of trip"), "{first:?}");
    assert!(first.err.contains("your album rome"), "{first:?}");
    assert_fails(&laptop, &remove, "your album rome");

    let _alice = alice.up(&[]);
    laptop.ok(&["enter-album", "rome"]);
    assert!(laptop.ok(&remove).contains("bob is no longer a member of rome"));
}
