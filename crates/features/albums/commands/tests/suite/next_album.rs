//! A new album starts with the members of an earlier one or from a folder, and an album that goes says which photos go with it.

use serde_json::{Value, json};

use testkit::set_ups::{album, refused};
use testkit::{Home, World, wait_for};

fn album_names(home: &Home<'_>) -> Vec<String> {
    let list = home.json(&["list"]);
    let albums = list["albums"].as_array().unwrap().iter();

    let mut names: Vec<String> = albums.map(|album| album["name"].as_str().unwrap().to_owned()).collect();
    names.sort();
    names
}

#[test]
fn a_new_album_gets_the_members_that_an_earlier_one_has_now() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob", "carol", "dave"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    alice.ok(&["set-role", "carol", "viewer"]);
    alice.ok(&["remove-user", "dave"]);
    world.sync(&["alice", "bob"]);

    refused(&bob, &["create-album", "rome", "--members-of", "tirp"], "not_found");
    assert_eq!(album_names(&bob), ["trip"]);

    let created = bob.json(&["create-album", "rome", "--members-of", "trip"]);
    let let_in = json!([{"user": "alice", "role": "contributor"}, {"user": "carol", "role": "viewer"}]);
    assert_eq!(created["let_in"], let_in);

    world.image("a.bmp", 1);
    bob.ok(&["add-image", "a.bmp"]);
    alice.ok(&["enter-album", "rome"]);
    wait_for("bob's photo", || (alice.names() == ["a.bmp"]).then_some(()));
    refused(&world.home("dave"), &["enter-album", "rome"], "not_found");
}

#[test]
fn folders_become_private_albums_and_never_go_into_a_shared_one() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    for (seed, path) in (1..).zip(["Rome 2019/a.bmp", "Rome 2019/day 2/b.bmp", "garden/c.bmp", "trip/d.bmp"])
    {
        std::fs::create_dir_all(world.path(path).parent().unwrap()).unwrap();
        world.image(path, seed);
    }
    std::fs::create_dir(world.path("empty")).unwrap();
    let count = |album: &str| alice.json(&["get-images", "--album", album])["total"].clone();

    refused(&alice, &["add-image", "garden", "trip", "--as-albums"], "exists");
    refused(&alice, &["add-image", "garden", "trip/d.bmp", "--as-albums"], "usage");
    assert_eq!(album_names(&alice), ["trip"]);

    // The second time finds the albums, and adds nothing.
    for _ in 0..2 {
        alice.ok(&["add-image", "Rome 2019", "empty", "garden/", "--as-albums"]);
        assert_eq!(album_names(&alice), ["Rome 2019", "garden", "trip"]);
        assert_eq!(["Rome 2019", "garden", "trip"].map(count), [2, 1, 0]);
    }
}

#[test]
fn deleting_an_album_counts_the_photos_that_are_in_no_other() {
    let world = World::new();
    let home = album(&world);
    home.ok(&["filter", "b.bmp", "invert"]);
    home.ok(&["create-album", "best"]);
    home.ok(&["copy-image", "a.bmp", "--album", "trip", "--to", "best"]);

    assert_eq!(home.json(&["delete-album", "trip", "--yes"])["in_no_other_album"], 2);

    let deleted = home.run(&[], "/deleteAlbum best\n");
    let offer = "/createAlbum kept, then /copyImage '*' --to kept --album best";
    assert!(
        deleted.err.contains("1 photo is in no other album") && deleted.err.contains(offer),
        "{deleted:?}"
    );

    assert_eq!(home.run(&[], &offer.replace(", then ", "\n")).code, 0);
    assert_eq!(home.names(), ["a.bmp"]);
}

#[test]
fn a_common_failure_has_a_reason_with_its_values() {
    let world = World::new();
    let home = album(&world);

    let run = home.run(&["create-album", "trip", "--json"], "");
    let answer: Value = serde_json::from_str(&run.out).unwrap();
    assert_eq!(answer["error"]["reason"], json!({"kind": "album_exists", "name": "trip"}));
    assert_eq!(answer["reason"], Value::Null);
}
