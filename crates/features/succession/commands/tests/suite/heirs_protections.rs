//! What protects a photo in an album also protects it once the album has gone on under an heir.

use serde_json::json;

use crate::heirs::wait_for_names;
use testkit::heirs::{add, free_the_lake, has_file, wait_for_note};
use testkit::{World, bmp, wait_for};

#[test]
fn the_freed_photo_of_a_member_who_was_left_out_survives_the_heirs_purge() {
    let world = World::new();
    let users = ["bob", "carol"];
    let _peers = world.trip(&["alice", "bob", "carol"]);
    let [bob, carol] = users.map(|user| world.home(user));
    world.home("alice").ok(&["offline"]);
    add(&world, "carol", "lake.bmp", 1);
    world.sync(&users);
    free_the_lake(&world, "carol");

    bob.ok(&["continue-album", "--without", "carol", "--yes"]);
    let purged = bob.json(&["purge", "lake.bmp", "--yes"]);
    assert_eq!(purged["set_aside_by"][0]["user"], "carol");
    assert_eq!(purged["set_aside_by"][0]["here"], json!(["lake.bmp"]));

    wait_for("it leaves the store", || (!has_file(&world, "bob", 1)).then_some(()));
    assert_eq!(std::fs::read(world.path("bob/set-aside/trip-purged/lake.bmp")).unwrap(), bmp(1));
    assert!(bob.run(&["delete-set-aside"], "").err.contains("kept for carol"));

    wait_for("carol is told where to ask", || {
        carol.run(&["holders"], "").out.contains("bob went on in another album").then_some(())
    });
}

#[test]
fn a_single_command_follows_a_hand_over_before_it_adds() {
    let world = World::new();
    let mut peers = world.trip(&["bob", "carol"]);
    let [alice, bob, carol] = ["alice", "bob", "carol"].map(|user| world.home(user));

    // Bob has the central, which has to stay on. So Alice's album is a second one.
    let alice_up = world.up("alice", &["--register"]);
    alice.ok(&["create-album", "family"]);
    for (user, home) in [("bob", &bob), ("carol", &carol)] {
        alice.ok(&["add-user", user]);
        home.ok(&["enter-album", "family"]);
    }
    alice.ok(&["set-role", "bob", "owner", "--password-file", "pw"]);
    world.sync(&["alice", "bob", "carol"]);
    assert_eq!(alice_up.end(), 0);

    bob.ok(&["continue-album"]);
    wait_for("carol follows", || (carol.json(&["enter-album", "family"])["owner"] == "bob").then_some(()));
    bob.ok(&["remove-user", "carol", "--yes"]);

    add(&world, "alice", "private.bmp", 7);
    peers.push(alice.up(&[]));
    wait_for_names(&bob, &["private.bmp"]);

    for home in [&alice, &bob] {
        assert_eq!(home.json(&["get-images", "--album", "family@alice"])["images"], json!([]));
    }
    assert!(!has_file(&world, "carol", 7));
}

#[test]
fn a_returning_owner_is_told_which_photos_her_removals_take_out() {
    let world = World::new();
    let users = ["alice", "bob"];
    let _peers = world.trip(&users);
    let [alice, bob] = users.map(|user| world.home(user));
    add(&world, "alice", "hers.bmp", 1);
    add(&world, "bob", "his.bmp", 2);
    world.sync(&users);

    alice.ok(&["offline"]);
    bob.ok(&["continue-album", "--yes"]);
    alice.ok(&["remove-image", "hers.bmp", "his.bmp"]);
    alice.ok(&["online"]);
    wait_for_note(&alice, "bob continued trip");

    let line = "take out of it for all members: hers.bmp\n";
    wait_for("the question", || alice.run(&["enter-album", "trip@bob"], "").out.contains(line).then_some(()));
    let entered = alice.json(&["enter-album", "trip@bob", "--yes"]);
    assert_eq!(entered["followed"][0]["removes"], json!(["hers.bmp"]));
    wait_for_names(&bob, &["his.bmp"]);
}

#[test]
fn each_command_that_gives_something_to_a_removed_heir_warns() {
    const WARNING: &str = "dave is no longer a member of trip@alice, but gets what you add to trip@dave";

    let world = World::new();
    let users = ["alice", "bob", "dave"];
    let _peers = world.trip(&users);
    let [alice, bob, dave] = users.map(|user| world.home(user));

    alice.ok(&["offline"]);
    alice.ok(&["remove-user", "dave", "--yes"]);
    dave.ok(&["continue-album"]);
    wait_for_note(&bob, "dave continued trip");
    bob.ok(&["enter-album", "trip@dave", "--yes"]);
    alice.ok(&["online"]);
    wait_for_note(&bob, WARNING);

    bob.ok(&["create-album", "diary"]);
    world.image("a.bmp", 1);
    world.image("b.bmp", 2);
    assert!(!bob.run(&["add-image", "a.bmp", "b.bmp"], "").err.contains("dave"));

    for command in [
        &["copy-image", "a.bmp", "--to", "trip", "--yes"][..],
        &["move-image", "b.bmp", "--to", "trip", "--yes"],
        &["caption", "a.bmp", "private", "--album", "trip"],
    ] {
        let run = bob.run(command, "");
        assert!(run.code == 0 && run.err.matches(WARNING).count() == 1, "{run:?}");
    }
}

#[test]
fn a_single_command_follows_a_hand_over_that_only_a_vault_tells_of() {
    let world = World::new();
    let alice = testkit::vaults::begin(&world);
    let [bob, carol] = ["bob", "carol"].map(|user| world.home(user));
    alice.ok(&["add-vault", "stick"]);
    for (user, home) in [("bob", &bob), ("carol", &carol)] {
        let link = alice.ok(&["invite", "--link"]);
        home.ok(&["join", link.trim(), "--user", user, "--password-file", "pw", "--vault", "stick"]);
        alice.ok(&["sync"]);
    }
    alice.ok(&["set-role", "bob", "owner", "--password-file", "pw"]);
    bob.ok(&["sync"]);
    bob.ok(&["continue-album", "--without", "carol"]);
    bob.ok(&["sync"]);

    alice.ok(&["add-image", "photo1.bmp"]);
    for home in [&bob, &carol] {
        home.ok(&["sync"]);
    }
    assert_eq!(bob.names(), ["photo1.bmp"]);
    assert!(carol.names().is_empty() && !has_file(&world, "carol", 1));
}
