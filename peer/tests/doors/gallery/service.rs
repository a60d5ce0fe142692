//! The gallery's switch for the service.

use serde_json::json;

use super::Gallery;
use crate::doors::service::{Removes, world_with_systemd};

#[test]
fn turning_the_service_off_names_its_flags_and_turning_it_on_keeps_them() {
    let world = world_with_systemd();
    let alice = world.home("alice");
    let _removes = Removes(&alice);
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "trip"]);

    // This gallery has a node of its own, which lacks one of the flags, and outlasts the service.
    let gallery = Gallery::start(&alice, &[]);
    let flags = json!(["--no-lan", "--no-mdns", "--no-internet"]);
    assert_eq!(alice.json(&["service", "install", "--no-internet"])["flags"], flags);

    let browser = gallery.enter();
    let switch = |on: bool| {
        let body = json!({ "on": on }).to_string();
        browser.post("api/computer/service", "Content-Type: application/json", body.as_bytes()).json()
    };
    assert_eq!(browser.get("api/computer/service").json()["flags"], flags);

    assert_eq!(switch(false)["dropped"], flags);
    assert_eq!(switch(true)["flags"], flags);

    alice.ok(&["service", "stop"]);
    assert_eq!(switch(true)["flags"], flags);
    assert_eq!(alice.json(&["service"])["flags"], flags);
}
