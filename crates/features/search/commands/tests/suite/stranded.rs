//! Members who remove different copies of a photo while they are apart.

use crate::duplicates::draw_copies;
use testkit::{Up, World, wait_for};

/// Alice and Bob each give a command while the other is off. Bob runs afterwards.
fn apart(world: &World, by_alice: &[&str], by_bob: &[&str]) -> Up {
    let (mut peers, alice) = (world.trip(&["alice", "bob"]), world.home("alice"));
    alice.ok(&["set-role", "bob", "curator"]);
    draw_copies(world, "sea", 1);
    alice.ok(&["add-image", "sea.bmp", "sea-small.bmp", "sea-turned.bmp"]);
    alice.ok(&["filter", "sea.bmp", "sepia", "--as", "dusk.jpg"]);
    world.sync(&["alice", "bob"]);
    peers.remove(1).end();
    alice.ok(by_alice);
    peers.remove(0).end();
    let bob = world.up("bob", &[]);
    world.home("bob").ok(&[by_bob, &["--album", "trip"]].concat());
    bob
}

fn wait_for_names(world: &World, expected: &[&str]) {
    for user in ["alice", "bob"] {
        wait_for("the copy that stays", || {
            let mut names = world.home(user).names();
            names.sort();
            (names == expected).then_some(())
        });
    }
}

#[test]
fn the_best_copy_comes_back_with_its_stack_and_can_then_be_removed() {
    let world = World::new();
    let _bob = apart(&world, &["keep-best", "--all"], &["keep-best", "--keep", "sea-small.bmp"]);
    let (_alice, alice) = (world.up("alice", &[]), world.home("alice"));
    wait_for_names(&world, &["dusk.jpg", "sea.bmp"]);

    world.home("bob").ok(&["remove-image", "sea.bmp"]);
    world.sync(&["alice", "bob"]);
    let emptied = alice.json(&["empty-trash", "--yes"]);
    assert!(alice.names().is_empty() && emptied["left"] == 0, "{emptied}");
}

#[test]
fn a_plain_removal_as_by_an_older_program_is_answered_too() {
    let world = World::new();
    let _bob = apart(&world, &["keep-best", "--all"], &["remove-image", "sea.bmp", "sea-turned.bmp"]);
    let _alice = world.up("alice", &[]);
    wait_for_names(&world, &["sea-small.bmp"]);

    // Alice has not asked for the rescue, so her undo takes back `keep-best`.
    let alice = world.home("alice");
    alice.ok(&["undo"]);
    assert!(alice.names().contains(&"sea-small.bmp".to_owned()));
}

#[test]
fn until_a_copy_is_back_the_trash_keeps_all() {
    let world = World::new();
    let (mut peers, [alice, bob]) =
        (world.trip(&["alice", "bob", "carol"]), ["alice", "bob"].map(|it| world.home(it)));
    alice.ok(&["set-role", "bob", "curator"]);
    draw_copies(&world, "sea", 1);
    world.image("other.bmp", 1);
    alice.ok(&["add-image", "sea.bmp", "sea-small.bmp", "other.bmp"]);
    world.sync(&["alice", "bob", "carol"]);
    peers.remove(0).end();
    bob.ok(&["keep-best", "--keep", "sea-small.bmp"]);
    wait_for("Bob's choice", || (world.home("carol").names().len() == 2).then_some(()));
    peers.into_iter().for_each(|peer| _ = peer.end());
    let _alice = world.up("alice", &[]);
    alice.ok(&["keep-best", "--all", "--album", "trip"]);
    let _carol = world.up("carol", &[]);
    wait_for("both removals", || (alice.names() == ["other.bmp"]).then_some(()));

    alice.ok(&["remove-image", "other.bmp"]);
    alice.ok(&["trash", "--expire", "1s"]);
    let trash = wait_for("the expiry", || Some(alice.ok(&["trash"])).filter(|it| !it.contains("other.bmp")));
    assert!(trash.contains("sea.bmp") && trash.contains("sea-small.bmp"), "{trash}");
    let _bob = world.up("bob", &[]);
    wait_for_names(&world, &["sea.bmp"]);
}

#[test]
fn one_file_under_two_names_keeps_one_of_them() {
    let world = World::new();
    let (peers, users) = (world.trip(&["alice", "bob"]), ["alice", "bob"]);
    world.home("alice").ok(&["set-role", "bob", "curator"]);
    let each_alone = |peers: Vec<Up>, words: &[&str]| {
        world.sync(&users);
        peers.into_iter().for_each(|peer| _ = peer.end());
        for user in users {
            let (peer, name) = (world.up(user, &[]), format!("{user}.bmp"));
            world.image(&name, 1);
            world.home(user).ok(&[words, &[&name, "--album", "trip"]].concat());
            peer.end();
        }
        Vec::from(users.map(|user| world.up(user, &[])))
    };
    let _peers = each_alone(each_alone(peers, &["add-image"]), &["keep-best", "--keep"]);
    world.sync(&users);
    wait_for("one entry", || users.iter().all(|user| world.home(user).names().len() == 1).then_some(()));
}
