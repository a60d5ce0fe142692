//! What calotype says after an upgrade, while it is offline, and with one `-v`.

use super::many_lines::home_before;
use crate::world::World;
use crate::world::terminal::Person;

/// `scripts/e2e/with_release.sh` does the same with the released program.
#[test]
fn a_node_of_another_version_does_nothing_and_the_door_says_how_to_restart_it() {
    let world = World::new();
    let node = world.trip(&["alice"]).remove(0);
    node.control().add("a.jpg").unwrap();
    let same = world.home("alice").run(&["status"], "");
    assert!(same.code == 0 && !same.err.contains("restart"), "{same:?}");

    let as_later_version = |request: String| request.replace(r#""version":""#, r#""version":"9"#);
    let requests = home_before(&world, "old", &node, as_later_version);
    let old = world.home("old");
    for line in [
        &["status"][..],
        &["remove-image", "a.jpg"],
        &["remove-image", "--rating", "..2"],
        &["watch"],
        &["gallery"],
    ] {
        let run = old.run(line, "");
        assert!(run.code == 1 && run.err.contains("another version"), "{run:?}");
        assert!(run.err.contains("calotype service restart"), "{run:?}");
    }
    assert_eq!(world.home("alice").names(), ["a.jpg"]);

    // A node of 0.1.3 checks no version, and would carry out whatever stands under this key.
    let has_old_key =
        |line: &String| serde_json::from_str::<serde_json::Value>(line).unwrap().get("request").is_some();
    assert_eq!(requests.try_iter().find(has_old_key), None);

    let service = old.run(&["service"], "");
    assert!(service.code == 0 && service.err.contains("calotype service restart"), "{service:?}");
    Person::sit(&world, "old").until("the warning", |screen| screen.has("another version"));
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
