//! `offline` and `online`.

use serde_json::json;

use crate::world::set_ups::files_in;
use crate::world::terminal::Person;
use crate::world::{World, wait_for};

#[test]
fn changes_made_apart_cross_only_after_online_which_lists_them() {
    let world = World::new();
    let mut nodes = world.trip(&["alice", "bob", "carol"]);
    let alice = world.home("alice");
    let bob = world.home("bob");
    world.image("a.bmp", 1);
    world.image("b.bmp", 2);

    bob.ok(&["block", "carol"]);
    bob.ok(&["offline"]);
    assert_eq!(bob.json(&["status"])["peers"], 0);
    alice.ok(&["add-image", "a.bmp"]);
    bob.ok(&["add-image", "b.bmp"]);
    bob.ok(&["say", "hello"]);

    nodes.remove(1).kill();
    let node = bob.up(&[]);
    world.sync(&["alice", "carol"]);
    assert_eq!(alice.names(), ["a.bmp"]);
    assert_eq!(bob.names(), ["b.bmp"]);

    let status = bob.json(&["status"]);
    assert_eq!(status["offline"], true);
    // Members who start one after the other may have been unknown to each other for a moment.
    let mut refusals = status["refused"].as_object().unwrap().keys();
    assert!(refusals.all(|kind| kind == "unknown_key"), "{status}");
    assert!(bob.ok(&["status"]).starts_with("OFFLINE"));
    assert_eq!(node.control().status().peers, 0, "a released door gets the reply that it knows");
    let sync = bob.run(&["sync"], "");
    assert!(sync.code == 6 && sync.err.contains("calotype online"), "{sync:?}");

    let report = bob.ok(&["online"]);
    let expected = "online again\ntrip: merged with alice\n  came  alice added a.bmp\n  went  bob added b.bmp\n  went  1 chat line\n";
    assert_eq!(report, expected);

    world.sync(&["alice", "bob", "carol"]);
    assert!(bob.json(&["status"]).get("offline").is_none());
    assert!(bob.ok(&["peers"]).contains("blocked"));
    assert_eq!(bob.json(&["online"])["was_offline"], false);
}

#[test]
fn a_vault_gets_nothing_while_offline_and_unsent_changes_are_not_called_sent() {
    let world = World::new();
    let alice = world.home("alice");
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "private"]);
    alice.ok(&["create-album", "trip"]);
    alice.ok(&["add-vault", "stick"]);
    let _node = alice.up(&[]);
    world.image("a.bmp", 1);

    alice.ok(&["offline"]);
    alice.ok(&["add-image", "a.bmp"]);
    alice.ok(&["say", "--album", "private", "hello"]);
    let count_packs = || files_in(&world.path("stick/packs"));
    wait_for("a refused visit", || {
        alice.json(&["status"])["vaults"].to_string().contains("this peer is offline").then_some(())
    });
    assert_eq!(count_packs(), 0);

    let albums = alice.json(&["online"])["albums"].clone();
    assert_eq!(
        (&albums[0]["went"]["chat_lines"], &albums[0]["waiting"]["chat_lines"]),
        (&json!(0), &json!(1))
    );
    assert_eq!(
        (&albums[1]["synced_with"], &albums[1]["went"]["count"]),
        (&json!(["vault folder"]), &json!(1))
    );
    assert!(count_packs() > 0);
}

#[test]
fn the_prompt_shows_the_state_and_the_fields_words_lead_to_the_commands() {
    let world = World::new();
    let _nodes = world.trip(&["alice"]);

    let mut alice = Person::sit(&world, "alice");
    alice.until("the prompt", |screen| screen.has("alice@trip (0 peers) >"));
    alice.types("/offline\r");
    alice.until("the new prompt", |screen| screen.has("alice@trip (offline) >"));

    for (typed, meant) in [
        ("/clock", "/getOrSet"),
        ("/vectorClock", "/getOrSet"),
        ("/partition", "/offline"),
        ("/partition bob", "/block bob"),
        ("/disconnect", "/offline"),
        ("/reconnect", "/online"),
    ] {
        let run = world.home("alice").run(&[], typed);
        assert!(run.err.contains(&format!("did you mean {meant}?")), "{run:?}");
    }
}

#[test]
fn members_who_stay_online_are_not_called_offline() {
    let world = World::new();
    let _nodes = world.trip(&["alice", "bob"]);

    let mut alice = Person::sit(&world, "alice");
    alice.until("the link", |screen| screen.has("(1 peer) >"));
    alice.types("/offline\r");
    alice.until("the new prompt", |screen| screen.has("(offline) >"));

    // News keeps its order, so a line about the link's end would stand before this one.
    alice.types("/online\r");
    world.home("bob").ok(&["say", "still here"]);
    alice.until("the chat line", |screen| screen.has("still here"));
    assert!(!String::from_utf8_lossy(&alice.bytes).contains("bob is offline"));
}
