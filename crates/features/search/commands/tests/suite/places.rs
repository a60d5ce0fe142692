//! Where photos were taken: `place` in `get-metadata`, `--place` and `places`. exiftool writes the positions.

use serde_json::{Value, json};

use crate::readers::are_installed;
use testkit::places::{COLOSSEUM, listed, photo};
use testkit::{Home, World};

pub(crate) const MARIENPLATZ: [&str; 2] = ["-GPSLatitude*=48.1374", "-GPSLongitude*=11.5755"];
const TREVI: [&str; 2] = ["-GPSLatitude*=41.9009", "-GPSLongitude*=12.4833"];
const CORCOVADO: [&str; 2] = ["-GPSLatitude*=-22.9519", "-GPSLongitude*=-43.2105"];

fn at(home: &Home<'_>, place: &str) -> Vec<String> {
    listed(home, &["get-images", "--sort", "name", "--place", place])
}

fn place_of(home: &Home<'_>, name: &str) -> Value {
    home.json(&["get-metadata", "--name", name])["images"][0]["place"].take()
}

/// Each town with its number of images.
fn counts(home: &Home<'_>) -> Value {
    let list = home.json(&["places"]);
    list["places"].as_array().unwrap().iter().map(|place| json!([place["town"], place["images"]])).collect()
}

#[test]
fn photos_are_listed_and_selected_by_town_and_country() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let (_peers, alice) = (world.trip(&["alice"]), world.home("alice"));
    for (name, position) in
        [("arena.jpg", COLOSSEUM), ("trevi.jpg", TREVI), ("beer.jpg", MARIENPLATZ), ("rio.jpg", CORCOVADO)]
    {
        photo(&world, name, &position);
        alice.ok(&["add-image", name]);
    }
    assert_eq!(place_of(&alice, "arena.jpg"), json!({"town": "Rome", "country": "Italy"}));
    assert_eq!(place_of(&alice, "rio.jpg"), json!({"town": "Rio de Janeiro", "country": "Brazil"}));
    assert_eq!(counts(&alice), json!([["Rome", 2], ["Munich", 1], ["Rio de Janeiro", 1]]));
    for place in ["Rome", "ROMA", "italy", "Rome, Italy", "Roma Italia"] {
        assert_eq!(at(&alice, place), ["arena.jpg", "trevi.jpg"], "{place}");
    }
    assert_eq!(at(&alice, "Celio"), ["arena.jpg"]);
    assert_eq!(at(&alice, "München"), ["beer.jpg"]);
    assert!(at(&alice, "Paris").is_empty());
    let typo = alice.run(&["get-images", "--place", "Munnich"], "");
    assert!(typo.code != 0 && typo.err.contains("did you mean Munich?"), "{typo:?}");

    // A version is where its original is, and counts with it.
    alice.ok(&["filter", "beer.jpg", "grayscale", "--as", "grey.png"]);
    assert_eq!(at(&alice, "Germany"), ["beer.jpg", "grey.png"]);
    assert_eq!(place_of(&alice, "grey.png")["town"], "Munich");
    alice.ok(&["remove-image", "trevi.jpg"]);
    assert_eq!(counts(&alice), json!([["Munich", 1], ["Rio de Janeiro", 1], ["Rome", 1]]));

    alice.ok(&["purge", "rio.jpg", "--yes"]);
    assert_eq!(counts(&alice), json!([["Munich", 1], ["Rome", 1]]));
    assert!(at(&alice, "Brazil").is_empty() && listed(&alice, &["search", "rio"]).is_empty());
}

#[test]
fn stripped_and_impossible_positions_give_no_place() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let (_peers, alice) = (world.trip(&["alice"]), world.home("alice"));
    photo(&world, "stripped.jpg", &COLOSSEUM);
    alice.ok(&["add-image", "--strip-gps", "stripped.jpg"]);
    photo(&world, "zero.jpg", &["-GPSLatitude*=0", "-GPSLongitude*=0"]);
    // It would be in Rome if the longitude went round the Earth.
    photo(&world, "beyond.jpg", &[COLOSSEUM[0], "-GPSLongitude*=372.4922"]);
    photo(&world, "ocean.jpg", &["-GPSLatitude*=30", "-GPSLongitude*=-40"]);
    alice.ok(&["add-image", "zero.jpg", "beyond.jpg", "ocean.jpg"]);
    let all = alice.json(&["get-metadata"]);
    let places: Vec<_> = all["images"].as_array().unwrap().iter().map(|image| image.get("place")).collect();
    assert_eq!(places, [Some(&Value::Null); 4]);
    assert_eq!(counts(&alice), json!([]));
    assert!(at(&alice, "Rome").is_empty() && listed(&alice, &["search", "Rome"]).is_empty());
}

#[test]
fn a_home_without_an_index_has_places_at_the_first_question() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let alice = world.home("alice");
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "trip"]);
    photo(&world, "arena.jpg", &COLOSSEUM);
    alice.ok(&["add-image", "arena.jpg"]);
    alice.ok(&["places"]);
    // That is all that tells this home from one of an older release.
    let forget = || std::fs::remove_dir_all(world.path("alice/index")).unwrap();
    forget();
    assert_eq!(place_of(&alice, "arena.jpg")["town"], "Rome");
    forget();
    assert_eq!(at(&alice, "Rome"), ["arena.jpg"]);
    forget();
    assert_eq!(listed(&alice, &["search", "Rome"]), ["arena.jpg"]);
}

#[test]
fn borders_give_the_country_and_regions_are_found() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let (_peers, alice) = (world.trip(&["alice"]), world.home("alice"));
    for (name, latitude, longitude) in [
        ("geyser.jpg", 44.4605, -110.8281),
        ("falls.jpg", 43.079, -79.0783),
        ("bridge.jpg", 37.8199, -122.4783),
        ("castle.jpg", 55.9486, -3.1999),
        ("mozart.jpg", 47.8, 13.0435),
        ("lake.jpg", 47.3235, 12.7967),
    ] {
        photo(&world, name, &[&format!("-GPSLatitude*={latitude}"), &format!("-GPSLongitude*={longitude}")]);
    }
    alice.ok(&["add-image", "*.jpg"]);
    assert_eq!(place_of(&alice, "geyser.jpg"), json!({"town": "Wyoming", "country": "United States"}));
    assert_eq!(place_of(&alice, "falls.jpg"), json!({"town": "Niagara Falls", "country": "Canada"}));
    assert!(alice.ok(&["places"]).contains("Wyoming"));
    for (place, name) in [
        ("California", "bridge.jpg"),
        ("Scotland", "castle.jpg"),
        ("Wyoming, United States", "geyser.jpg"),
        ("Niagara Falls, Ontario", "falls.jpg"),
    ] {
        assert_eq!([at(&alice, place), listed(&alice, &["search", place])], [[name]; 2], "{place}");
    }
    assert_eq!(at(&alice, "Salzburg"), ["mozart.jpg"]);
    assert!(at(&alice, "Tuscany").is_empty());
}
