//! What arrives by itself is not what `undo` takes back.

use cli::api::Appeared;
use cli::api::Command as _;

use super::{Phone, camera};
use crate::world::{World, bmp};

#[test]
fn undo_passes_over_what_a_phone_and_a_watched_folder_have_added() {
    if !crate::readers::are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = world.home("alice").in_lan();
    let peer = alice.up(&["--user", "alice", "--register", "--password-file", "pw"]);
    let phone = Phone::connect(&world, &alice, &[]);
    phone.wait_until_served();

    world.image("mine.bmp", 1);
    alice.ok(&["add-image", "-a", "camera", "mine.bmp"]);
    alice.ok(&["caption", "-a", "camera", "mine.bmp", "mistyped"]);
    alice.ok(&["remove-image", "-a", "camera", "mine.bmp"]);

    phone.ask(201, "PUT F/sent.bmp", &bmp(2));
    phone.settled(&alice, 1);
    world.image("watched.bmp", 3);
    let appeared =
        Appeared { folder: "watched".into(), paths: vec![world.path("watched.bmp")], strip_gps: false }
            .in_album(Some("camera".into()));
    peer.control().ask(appeared.into()).unwrap();
    let log = alice.ok(&["log", "-a", "camera"]);

    assert!(alice.ok(&["undo", "-a", "camera"]).starts_with("undid in camera: removed mine.bmp"));
    peer.kill();
    assert!(alice.ok(&["undo", "-a", "camera"]).starts_with("undid in camera: captioned mine.bmp"));
    assert_eq!(Vec::from_iter(camera(&alice).into_keys()), ["mine.bmp", "sent.bmp", "watched.bmp"]);

    // By its digits, it can still be taken back.
    let mut words = log.lines().find(|line| line.contains("sent.bmp")).unwrap().split(' ');
    let digits = words.find(|word| word.len() == 8 && word.chars().all(|c| c.is_ascii_hexdigit())).unwrap();
    alice.ok(&["undo", "-a", "camera", digits]);
    assert!(!camera(&alice).contains_key("sent.bmp"));
}
