//! A phone adds to an album that others see only after its user has agreed to that.

use super::super::acts::alone;
use super::super::curl::text;
use super::{Phone, camera};
use crate::readers::are_installed;
use crate::world::{World, bmp, wait_for};

#[test]
fn an_album_with_a_link_is_not_private() {
    let world = World::new();
    let alice = alone(&world);
    alice.ok(&["create-album", "camera"]);
    alice.ok(&["guest-link", "--album", "camera"]);

    let unnamed = alice.run(&["connect", "phone"], "");
    assert!(unnamed.code == 0 && unnamed.err.contains("adds to camera 2 (only you)"), "{unnamed:?}");

    let unasked = alice.run(&["connect", "phone", "--album", "camera"], "");
    let audience = "seen by whoever has alice's guest link";
    assert!(unasked.code == 2 && unasked.err.contains(audience), "{unasked:?}");
    assert!(!alice.ok(&["connections"]).contains(audience));

    alice.ok(&["connect", "phone", "--album", "camera", "--yes"]);
    assert!(alice.ok(&["connections"]).contains(&format!("adds to camera ({audience})")));
}

#[test]
fn files_wait_after_the_album_was_shared_from_another_computer() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let (_ups, alice) = (world.trip(&["alice"]), world.home("alice"));
    let phone = Phone::connect(&world, &alice, &[]);

    let words = alice.json(&["recovery-words", "--password-file", "pw"]);
    std::fs::write(world.path("words"), text(&words, "recovery_words")).unwrap();
    let laptop = world.home("laptop");
    laptop.ok(&["recover", "alice", "--words-file", "words", "--password-file", "pw"]);
    let _laptop_up = laptop.up(&[]);
    laptop.ok(&["enter-album", "camera"]);
    wait_for("the link", || laptop.run(&["guest-link", "--album", "camera"], "").code.eq(&0).then_some(()));
    wait_for("the news of the link", || alice.ok(&["connections"]).contains("guest link").then_some(()));

    phone.ask(201, "PUT F/a.bmp", &bmp(1));
    wait_for("the warning", || {
        alice.ok(&["connections"]).contains("others can see its album now").then_some(())
    });
    assert!(camera(&alice).is_empty());

    let renew = ["connect", "phone", "--renew", phone.told("id")];
    assert_eq!(alice.run(&renew, "").code, 2);
    alice.ok(&[&renew[..], &["--yes"]].concat());
    phone.settled(&alice, 1);
    assert!(camera(&alice).contains_key("a.bmp"));
}
