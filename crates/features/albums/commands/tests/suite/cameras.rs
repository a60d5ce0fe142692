//! Photos of several cameras: their equal names, and their clocks.

use std::fs;

use testkit::places::listed;
use testkit::set_ups::refused;
use testkit::{Home, World};

/// Alice and Bob each add a `1.bmp` and a `2.bmp`.
fn add_cards(world: &World) {
    for (member, seed) in [("alice", 10), ("bob", 20)] {
        fs::create_dir(world.path(&format!("{member}-card"))).unwrap();
        for number in [1, 2] {
            world.image(&format!("{member}-card/{number}.bmp"), seed + number);
        }
        world.home(member).ok(&["add-image", &format!("{member}-card")]);
        world.sync(&["alice", "bob"]);
    }
}

fn of_image(home: &Home<'_>, name: &str, key: &str) -> String {
    home.json(&["info", name])["image"][key].as_str().unwrap().to_owned()
}

#[test]
fn listed_names_and_those_with_a_member_work_when_typed() {
    let world = World::new();
    let (_peers, alice) = (world.trip(&["alice", "bob"]), world.home("alice"));
    add_cards(&world);

    let names = listed(&alice, &["get-images"]);
    assert_eq!(names, listed(&alice, &["search", "bmp", "--sort", "date"]));
    for (name, tag) in names.iter().zip(["w", "x", "y", "z"]) {
        alice.ok(&["tag", tag, name]);
        assert_eq!(listed(&alice, &["get-images", "--tag", tag]), [name.as_str()]);
    }

    for member in ["alice", "bob"] {
        assert_eq!(of_image(&alice, &format!("1.bmp~{member}"), "author"), member);
    }
    refused(&alice, &["rate-image", "1.bmp", "5"], "ambiguous");
    refused(&alice, &["rate-image", "1.bmp~carol", "5"], "not_found");

    // Once Bob's is gone, his name must not lead to Alice's.
    alice.ok(&["remove-image", "1.bmp~bob"]);
    refused(&alice, &["remove-image", "1.bmp~bob"], "not_found");
    alice.ok(&["remove-image", "1.bmp~alice"]);
    let in_trash = listed(&alice, &["trash"]);
    assert_eq!(in_trash.len(), 2);
    alice.ok(&["restore", &in_trash[0], &in_trash[1]]);

    alice.ok(&["remove-image", "1.bmp~alice", "1.bmp~bob"]);
    alice.ok(&["restore", "1.bmp~bob"]);
    assert_eq!(of_image(&alice, "1.bmp", "author"), "bob");

    world.image("1.bmp", 99);
    world.home("bob").ok(&["add-image", "1.bmp"]);
    world.sync(&["bob", "alice"]);
    refused(&alice, &["rate-image", "1.bmp~bob", "5"], "ambiguous");
}

#[test]
fn a_series_is_aligned_with_another_camera_and_keeps_its_intervals() {
    let world = World::new();
    let (_peers, alice) = (world.trip(&["alice", "bob"]), world.home("alice"));
    add_cards(&world);
    alice.ok(&["set-date", "1.bmp~alice", "--to", "2026-03-01T09:20:07"]);
    alice.ok(&["set-date", "1.bmp~bob", "--to", "2000-01-31T23:59:30"]);
    alice.ok(&["set-date", "2.bmp~bob", "--to", "2000-02-29T00:00:00"]);

    for [moved, fixed] in
        [["1.bmp~alice", "1.bmp~bob"], ["1.bmp~bob", "2.bmp~bob"], ["1.bmp~bob", "2.bmp~alice"]]
    {
        refused(&alice, &["set-date", "--by", "bob", "--align", moved, fixed], "usage");
    }
    refused(&alice, &["set-date", "--by", "bob", "--align", "1.bmp", "1.bmp~alice"], "ambiguous");

    // The second time, nothing is left to shift.
    for _ in 0..2 {
        alice.ok(&["set-date", "--by", "bob", "--align", "1.bmp~bob", "1.bmp~alice"]);
        assert_eq!(of_image(&alice, "1.bmp~bob", "taken"), "2026-03-01T09:20:07");
        assert_eq!(of_image(&alice, "2.bmp~bob", "taken"), "2026-03-29T09:20:37");
    }

    assert!(alice.ok(&["get-images", "--sort", "taken"]).contains("2026-03-29 09:20:37"));
    assert!(alice.ok(&["search", "bob", "--sort", "taken"]).contains("2026-03-29 09:20:37"));
    assert!(!alice.ok(&["get-images"]).contains("09:20"));
}
