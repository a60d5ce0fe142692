//! Single commands and scripts take in the changes of other members before they answer.

use rustix::process::Signal;

use crate::world::{Home, Up, World, bmp};

const WARNING: &str = "trip may be out of date";

/// The album `trip` with the photo a.bmp. Alice's peer runs, and Bob's does not.
fn only_alice_runs(world: &World) -> (Home<'_>, Home<'_>, Up) {
    let mut peers = world.trip(&["alice", "bob"]);
    world.image("a.bmp", 1);
    world.home("alice").ok(&["add-image", "a.bmp"]);
    world.sync(&["alice", "bob"]);

    assert_eq!(peers.remove(1).end(), 0);
    (world.home("alice"), world.home("bob"), peers.remove(0))
}

#[test]
fn fifty_single_commands_see_the_latest_change() {
    let world = World::new();
    let (alice, bob, _peer) = only_alice_runs(&world);

    let mut missed = Vec::new();
    for round in 0..50 {
        let name = format!("new-{round}.jpg");
        alice.ok(&["add-image", &name, &format!("abc{round}"), "100"]);

        let run = bob.run(&["ls"], "");
        if run.code != 0 || !run.out.contains(&name) || run.err.contains(WARNING) {
            missed.push((round, run.err));
        }
    }
    assert!(missed.is_empty(), "{missed:?}");
}

#[test]
fn commands_and_scripts_work_on_new_photos_and_fetch_their_files() {
    let world = World::new();
    let (alice, bob, _peer) = only_alice_runs(&world);
    let add = |name: &str, seed: u8| {
        world.image(name, seed);
        alice.ok(&["add-image", name]);
    };

    add("b.bmp", 2);
    bob.ok(&["export", "out"]);
    assert_eq!(std::fs::read(world.path("out/b.bmp")).unwrap(), bmp(2));

    add("c.bmp", 3);
    let run = bob.run(&[], "/rateImage c.bmp 4\n");
    assert!(run.code == 0 && !run.err.contains(WARNING), "{run:?}");

    // A computer that keeps only previews has to find out who has the original.
    bob.ok(&["storage", "keep", "previews"]);
    add("d.bmp", 4);
    bob.ok(&["save", "d.bmp", "saved.bmp"]);
    assert_eq!(std::fs::read(world.path("saved.bmp")).unwrap(), bmp(4));

    for caption in ["one", "two", "three"] {
        alice.ok(&["caption", "a.bmp", caption]);
    }
    let run = bob.run(&["caption", "a.bmp", "later"], "");
    assert!(run.code == 0 && !run.err.contains("does not show"), "{run:?}");
    assert_eq!(alice.json(&["info", "a.bmp"])["image"]["caption"], "later");
}

#[test]
fn an_album_that_may_be_old_is_called_so_once() {
    let world = World::new();
    let (_alice, bob, peer) = only_alice_runs(&world);
    assert_eq!(peer.end(), 0);
    let warnings = |words: &[&str], script: &str| {
        let run = bob.run(words, script);
        assert_eq!(run.code, 0, "{run:?}");
        run.err.matches("may be out of date").count()
    };

    let run = bob.run(&["ls", "--json"], "");
    assert!(run.err.starts_with(WARNING) && run.err.ends_with(" ago\n"), "{run:?}");
    assert_eq!(run.err.lines().count(), 1, "{run:?}");
    assert_eq!(warnings(&[], "/getImages\n/getImages\n"), 1);

    assert_eq!(warnings(&["ls", "--no-sync"], ""), 0);
    assert_eq!(warnings(&["--no-sync"], "/getImages\n"), 0);
    assert_eq!(warnings(&["devices"], ""), 0);

    bob.ok(&["create-album", "diary", "--no-sync"]);
    assert_eq!(warnings(&["ls"], ""), 0);
    assert_eq!(warnings(&["ls", "--album", "trip"], ""), 1);

    bob.ok(&["offline"]);
    assert_eq!(warnings(&["ls", "--album", "trip"], ""), 0);
}

#[test]
fn a_member_who_hangs_does_not_stop_a_command() {
    let world = World::new();
    let (_alice, bob, peer) = only_alice_runs(&world);

    peer.signal(Signal::STOP);
    let run = bob.run(&["ls"], "");
    peer.signal(Signal::CONT);
    assert!(run.code == 0 && run.out.contains("a.bmp") && run.err.contains(WARNING), "{run:?}");
}

#[test]
fn a_change_that_loses_in_the_closing_sync_is_reported() {
    let world = World::new();
    let (alice, bob, _peer) = only_alice_runs(&world);

    // The change has to be made before the two meet, and in the same run.
    bob.ok(&["block", "alice", "--no-sync"]);
    alice.ok(&["caption", "a.bmp", "hers"]);
    alice.ok(&["caption", "a.bmp", "hers again"]);
    alice.ok(&["caption", "a.bmp", "hers at last"]);
    let run = bob.run(&[], "/caption a.bmp his\n/unblock alice\n");

    let statement = "your change in trip does not show (lost a conflict: meanwhile alice changed a.bmp too)";
    assert!(run.code == 0 && run.err.contains(statement), "{run:?}");
    assert!(run.err.contains("see /info --album=trip a.bmp"), "{run:?}");
}
