//! What calotype says after an upgrade, while it is offline, and with one `-v`.

use super::many_lines::home_before;
use crate::world::World;
use crate::world::terminal::Person;

/// `scripts/net/on_a_visit.sh` does the same with the released program.
#[test]
fn a_node_of_another_version_is_noticed() {
    let world = World::new();
    let node = world.trip(&["alice"]).remove(0);
    let same = world.home("alice").run(&["status"], "");
    assert!(same.code == 0 && !same.err.contains("restart"), "{same:?}");

    // A node that adds no keys to its replies tells no version.
    let _requests = home_before(&world, "old", &node, Some("extended"));
    let old = world.home("old");
    assert_eq!(old.json(&["status"])["running_version"], "0.1.2 or older");
    for command in ["status", "service"] {
        let run = old.run(&[command], "");
        assert!(run.code == 0 && run.err.contains("calotype service restart"), "{run:?}");
    }

    let doctor = old.run(&["doctor"], "");
    assert!(doctor.code == 7 && doctor.out.contains("calotype service restart"), "{doctor:?}");
    Person::sit(&world, "old").until("the warning", |screen| screen.has("0.1.2 or older"));
}

#[test]
fn an_offline_peer_is_told_to_go_online_and_one_v_shows_no_logs_of_libraries() {
    let world = World::new();
    for peer in world.trip(&["alice", "bob"]) {
        assert_eq!(peer.end(), 0);
    }
    let alice = world.home("alice");
    let verbose = alice.run(&["status", "-v"], "");
    assert!(verbose.code == 0 && !verbose.err.contains("zeromq"), "{verbose:?}");

    alice.ok(&["offline"]);
    world.image("a.bmp", 1);
    let added = alice.run(&["add-image", "a.bmp"], "");
    assert!(added.err.contains("calotype online") && !added.err.contains("calotype up"), "{added:?}");
}
