//! A member whose calotype is older than 0.1.3.

use net::DialError;
use serde_json::json;

use crate::world::{World, wait_for};
use testkit::liar::{Liar, device_of};

/// What version 0.1.2 says of itself when a link begins.
const HELLO: &str = r#"{"label":"attic","albums":true,"swarm":true,"purges":true,"index":true,"own-albums":true,"vaults":true,"shut-out":true,"version":"0.1.2"}"#;

#[test]
fn a_member_who_is_too_old_is_told_to_upgrade_and_named_until_they_have() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    assert_eq!(peers.remove(1).end(), 0);
    let alice = world.home("alice");

    let bob = Liar::with_hello(&world, "bob", 1024, HELLO.as_bytes());
    let address = peers[0].address().parse().unwrap();
    let refusal = bob.runtime.block_on(bob.net.try_once(device_of(&world, "alice"), address));
    assert_eq!(refusal, Err(DialError::Unwelcome("upgrade calotype to 0.1.3 or newer".into())));
    drop(bob);

    let too_old = || alice.json(&["status"])["access"]["too_old"].clone();
    let named = wait_for("status to name him", || too_old().as_array().cloned());
    assert_eq!(named, [json!({"user": "bob", "computer": null, "version": "0.1.2"})]);
    for command in ["status", "doctor"] {
        let shown = alice.run(&[command], "").out;
        assert!(shown.contains("bob runs calotype 0.1.2, which is too old"), "{shown}");
        assert!(shown.contains("ask bob to upgrade calotype to 0.1.3 or newer"), "{shown}");
    }

    let _upgraded = world.up("bob", &[]);
    wait_for("the warning to end", || too_old().is_null().then_some(()));
}
