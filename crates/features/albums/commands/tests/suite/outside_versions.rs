//! `add-image --version-of`: what another program has made of a photo.

use std::fs;

use serde_json::Value;

use testkit::places::photo;
use testkit::set_ups::refused;
use testkit::{Home, World};

fn shown_for_photo(home: &Home<'_>) -> Value {
    home.json(&["info", "a.jpg"])["image"]["stack"]["shows"]["name"].take()
}

#[test]
fn a_file_joins_its_photo_and_is_not_verifiable() {
    let world = World::new();
    let (_peers, alice, bob) = (world.trip(&["alice", "bob"]), world.home("alice"), world.home("bob"));
    fs::create_dir(world.path("out")).unwrap();
    for name in ["a.jpg", "b.jpg", "out/a.jpg"] {
        photo(&world, name, &[]);
    }
    alice.ok(&["add-image", "a.jpg", "b.jpg"]);
    alice.ok(&["set-date", "a.jpg", "--to", "1999-05-04"]);

    refused(&alice, &["add-image", "b.jpg", "--version-of", "a.jpg"], "exists");
    refused(&alice, &["add-image", "a.jpg", "--version-of", "a.jpg", "--as", "c.jpg"], "exists");
    refused(&alice, &["add-image", "out", "--version-of", "a.jpg"], "usage");
    refused(&alice, &["add-image", "out/a.jpg", "--version-of", "c.jpg"], "not_found");
    assert_eq!(alice.names().len(), 2);

    assert!(alice.ok(&["add-image", "out/a.jpg", "--version-of", "a"]).contains("not verifiable"));
    assert!(shown_for_photo(&alice).is_null());
    alice.ok(&["add-image", "out/a.jpg", "--version-of", "a.jpg", "--show"]);
    world.sync(&["alice", "bob"]);

    assert_eq!(shown_for_photo(&bob), "a.edited.jpg");
    let version = bob.json(&["info", "a.edited.jpg"])["image"].take();
    assert!(version["source"] == "a.jpg" && version["taken"] == "1999-05-04T00:00:00", "{version}");
    assert_eq!(version["hash"], blake3::hash(&fs::read(world.path("out/a.jpg")).unwrap()).to_hex().as_str());
    let verdict = bob.run(&["verify", "a.edited.jpg"], "");
    assert!(verdict.code != 0 && verdict.out.contains("not verifiable"), "{verdict:?}");

    // Nobody could make it again, so a later edit leaves it in the album.
    bob.ok(&["filter", "a.jpg", "invert", "--show"]);
    assert!(bob.names().contains(&"a.edited.jpg".to_owned()));
}

#[test]
fn showing_it_in_place_of_a_covered_edit_asks_first() {
    let world = World::new();
    let (_peers, alice) = (world.trip(&["alice"]), world.home("alice"));
    photo(&world, "a.jpg", &[]);
    photo(&world, "retouched.jpg", &[]);
    alice.ok(&["add-image", "a.jpg"]);
    alice.ok(&["filter", "a.jpg", "hide:2,2,8,8", "--show"]);
    let covered = shown_for_photo(&alice);

    // To name the edit is no proof that the file has its box.
    for name in ["a.jpg", covered.as_str().unwrap()] {
        let why = refused(&alice, &["add-image", "retouched.jpg", "--version-of", name, "--show"], "usage");
        assert!(why.contains("--yes"), "{why}");
    }
    assert_eq!(alice.names().len(), 2);

    alice.ok(&["add-image", "retouched.jpg", "--version-of", covered.as_str().unwrap()]);
    refused(&alice, &["set-top", "retouched.jpg"], "usage");
    assert_eq!(shown_for_photo(&alice), covered);

    alice.ok(&["add-image", "retouched.jpg", "--version-of", "a.jpg", "--show", "--yes"]);
    assert_eq!(shown_for_photo(&alice), "retouched.jpg");
}
