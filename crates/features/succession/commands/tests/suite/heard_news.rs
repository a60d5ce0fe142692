//! A computer goes by all that it has heard about a hand-over, and not only by its copy of the old album.

use testkit::heirs::{owners, wait_for_note, wait_for_owner};
use testkit::members::{access_of, add_photo, assert_stays_out, end_all, wait_for_photo};
use testkit::vaults::assert_fails;
use testkit::{Home, World, accounts, wait_for};

/// Alice has named Bob as her heir, and all know that. All are off.
fn named<'a>(world: &'a World, users: &[&str]) -> Home<'a> {
    let peers = world.trip(users);
    let alice = world.home("alice");
    alice.ok(&["set-role", "bob", "owner", "--password-file", "pw"]);
    world.sync(users);
    end_all(peers);
    alice
}

#[test]
fn nobody_who_has_heard_of_the_heirs_removal_follows_him() {
    let world = World::new();
    let alice = named(&world, &["alice", "bob", "carol"]);
    let (bob, carol) = (world.home("bob"), world.home("carol"));

    // The photo before the removal keeps Carol from placing the removal in her copy.
    add_photo(&world, &alice, "hill.bmp", 1);
    alice.ok(&["remove-user", "bob", "--yes"]);
    let carols_peer = carol.up(&[]);
    wait_for("the pause", || access_of(&carol)["paused"].get(0).cloned());
    end_all(vec![carols_peer]);

    bob.ok(&["continue-album"]);
    let _peers = [bob.up(&[]), carol.up(&[])];
    carol.run(&["sync", "--timeout", "3s"], "");
    carol.run(&["enter-album", "trip@bob", "--yes"], "");
    carol.ok(&["enter-album", "trip@alice"]);

    add_photo(&world, &carol, "lake.bmp", 2);
    assert_stays_out(&world, "bob", "lake.bmp", 2);
    assert!(owners(&carol).contains(&"alice".into()));
    assert_eq!(access_of(&carol)["paused"][0]["user"], "bob");
}

#[test]
fn the_heirs_other_computer_begins_no_second_successor() {
    let world = World::new();
    named(&world, &["alice", "bob", "carol"]);
    let [bob, carol, desk] = ["bob", "carol", "desk"].map(|name| world.home(name));

    let bobs_peer = bob.up(&[]);
    accounts::words(&world, &bob);
    desk.ok(&["recover", "bob", "--words-file", "words", "--password-file", "pw"]);
    desk.ok(&["enter-album", "trip"]);
    wait_for_note(&desk, "over to you");

    let carols_peer = carol.up(&[]);
    bob.ok(&["continue-album"]);
    wait_for_owner(&carol, "bob");
    end_all(vec![bobs_peer, carols_peer]);

    assert_fails(&desk, &["continue-album"], "on another computer");
    assert_fails(&desk, &["continue-album"], "calotype quit-album");

    let _peers = [bob.up(&[]), carol.up(&[]), desk.up(&[])];
    wait_for_owner(&desk, "bob");
    add_photo(&world, &desk, "lake.bmp", 1);
    wait_for_photo(&world, "carol", 1);
}

#[test]
fn a_hand_over_of_all_albums_names_one_that_is_not_here_and_fails() {
    let world = World::new();
    let peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    accounts::words(&world, &alice);
    let laptop = accounts::recover(&world, "laptop");
    laptop.ok(&["enter-album", "trip"]);
    alice.ok(&["create-album", "rome", "--members-of", "trip"]);
    end_all(peers);

    let run = laptop.run(&["set-role", "bob", "owner", "--all-albums", "--password-file", "pw"], "");
    assert!(run.code == 7 && run.out.contains("bob may take over trip"), "{run:?}");
    assert!(run.err.contains("your album rome"), "{run:?}");
}

#[test]
fn fsck_does_not_miss_a_photo_of_the_trash_that_the_heir_never_had() {
    let world = World::new();
    let alice = named(&world, &["alice", "bob"]);
    let bob = world.home("bob");
    add_photo(&world, &alice, "never.bmp", 1);
    alice.ok(&["remove-image", "never.bmp"]);

    let peers = vec![alice.up(&[]), bob.up(&[])];
    world.sync(&["alice", "bob"]);
    add_photo(&world, &bob, "own.bmp", 2);
    bob.ok(&["remove-image", "own.bmp"]);
    end_all(peers);

    bob.ok(&["continue-album"]);
    bob.ok(&["fsck"]);

    // One that he has added to the old album is still missed.
    std::fs::remove_file(testkit::set_ups::stored_file(&world, "bob", &testkit::bmp(2))).unwrap();
    let run = bob.run(&["fsck"], "");
    let said = format!("{}{}", run.out, run.err);
    assert!(run.code == 1 && said.contains("own.bmp") && !said.contains("never.bmp"), "{run:?}");
}
