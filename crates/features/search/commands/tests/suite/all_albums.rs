//! `--all-albums`.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use crate::duplicates::draw_copies;
use testkit::stacks::add_stacks;
use testkit::{Home, World};

/// Runs a command over all albums; `line` has its words.
fn over_all(home: &Home<'_>, line: &str) -> Value {
    home.json(&Vec::from_iter(line.split(' ').chain(["--all-albums"])))
}

fn names(list: &Value) -> Vec<&str> {
    list.as_array().unwrap().iter().map(|it| it["name"].as_str().unwrap()).collect()
}

fn run_lines(home: &Home<'_>, lines: &[&str]) {
    for line in lines {
        home.ok(&Vec::from_iter(line.split(' ')));
    }
}

#[test]
fn lists_have_each_file_once_with_its_albums() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let home = world.home("alice");
    (1..=3).for_each(|seed| world.image(&format!("{seed}.bmp"), seed));
    world.home("bob").ok(&["add-image", "1.bmp"]);
    world.sync(&["alice", "bob"]);
    run_lines(
        &home,
        &[
            "add-image 2.bmp",
            "set-date 2.bmp --to 2019-07-14",
            "set-place 2.bmp --to Rome",
            "create-album best",
            "add-image 3.bmp",
            "set-place 3.bmp --to Rome",
            "copy-image 2.bmp --album trip --to best",
            "tag sea 2.bmp --album trip",
            "tag dog 2.bmp 3.bmp",
            "set-date 2.bmp --to 2001-01-01",
            "rate-image 3.bmp 5",
            "leave-album",
        ],
    );
    let all = over_all(&home, "get-images");
    assert_eq!(json!([all["total"], all["in_album"]]), json!([3, 3]));
    assert_eq!(names(&all["images"][1]["albums"]), ["trip", "best"]);
    assert!(home.ok(&["get-images", "--all-albums"]).contains("in trip and best"));
    assert_eq!(home.json(&["get-images", "--album", "best"])["images"][0].get("albums"), None);
    for (line, expected) in [
        ("get-images", "1.bmp 2.bmp 3.bmp"),
        ("get-images --reverse --offset 1 --limit 1", "2.bmp"),
        ("get-images --sort rating --limit 2", "3.bmp 1.bmp"),
        ("get-images --by bob", "1.bmp"),
        ("get-images --place Rome", "2.bmp 3.bmp"),
        ("get-images --tag dog --sort name", "2.bmp 3.bmp"),
        ("search dog", "2.bmp 3.bmp"),
        ("search dog --reverse --limit 1", "3.bmp"),
        ("search dog --min-rating 5", "3.bmp"),
        ("search dog sea Rome 2001", "2.bmp"),
        ("search 2019", ""),
        ("get-images --taken 2001", "2.bmp"),
        ("get-images --taken 2001 --tag sea", "2.bmp"),
        ("get-images --taken 2019", ""),
    ] {
        assert_eq!(names(&over_all(&home, line)["images"]).join(" "), expected, "{line}");
    }
    let counts = over_all(&home, "timeline");
    assert_eq!(json!([counts["total"], counts["undated"], counts["years"][0]["year"]]), json!([3, 2, 2001]));
    assert_eq!(over_all(&home, "places")["places"][0]["images"], 2);
    assert_eq!(home.run(&["get-images", "--all-albums", "--by", "carol"], "").code, 4);

    home.ok(&["delete-album", "best"]);
    assert_eq!(names(&over_all(&home, "search bmp --sort name")["images"]), ["1.bmp", "2.bmp"]);
}

#[test]
fn a_photo_is_sorted_and_selected_by_the_stars_of_all_its_albums() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let home = world.home("alice");
    (1..=4).for_each(|seed| world.image(&format!("{seed}.bmp"), seed));
    run_lines(
        &home,
        &[
            "add-image 1.bmp 2.bmp 3.bmp 4.bmp",
            "create-album best",
            "copy-image *.bmp --album trip --to best",
            "rate-image 1.bmp 5 --album best",
            "rate-image 2.bmp 4 --album best",
            "enter-album trip",
            "rate-image 3.bmp 2",
        ],
    );
    world.sync(&["alice", "bob"]);
    world.home("bob").ok(&["rate-image", "1.bmp", "1"]);
    world.sync(&["alice", "bob"]);

    // No album has the mean of 1.bmp, which is 3.
    for (line, expected) in [
        ("get-images --sort rating", "2.bmp 1.bmp 3.bmp 4.bmp"),
        ("get-images --min-rating 4", "2.bmp"),
        ("get-images --rating 3", "1.bmp"),
        ("get-images --rating ..2", "3.bmp"),
        ("get-images --rating none", "4.bmp"),
        ("search bmp --sort rating --limit 2", "2.bmp 1.bmp"),
        ("search 4 stars", "2.bmp"),
        ("search unrated", "4.bmp"),
    ] {
        assert_eq!(names(&over_all(&home, line)["images"]).join(" "), expected, "{line}");
    }
}

#[test]
fn the_newest_turn_and_date_count_and_a_copy_brings_no_older_ones_back() {
    let world = World::new();
    let _peer = world.trip(&["alice"]);
    let home = world.home("alice");
    world.image("1.bmp", 1);
    let facts = |list: Value| {
        let image = &list["images"][0];
        json!([image["turn"].as_u64().unwrap_or(0), image["taken"], image["stack"]["shows"]["turn"]])
    };
    let among_all = || facts(over_all(&home, "get-images --name 1.bmp"));

    run_lines(
        &home,
        &[
            "add-image 1.bmp",
            "set-date 1.bmp --to 2019-07-14",
            "create-album club",
            "create-album best",
            "copy-image 1.bmp --album trip --to best",
            "filter 1.bmp sepia --show --album trip",
            "set-date 1.bmp --shift -7h",
            "turn 1.bmp right",
        ],
    );
    let corrected = json!([90, "2019-07-13T17:00:00", 90]);
    assert_eq!(among_all(), corrected);

    run_lines(&home, &["copy-image 1.bmp --album trip --to club"]);
    let as_in_trip = json!([0, "2019-07-14T00:00:00", 0]);
    assert_eq!(facts(home.json(&["get-images", "--album", "club", "--name", "1.bmp"])), as_in_trip);
    assert_eq!(among_all(), corrected);

    // Turning back is a correction too. An edit that has set the photo upright is not turned once more.
    run_lines(&home, &["turn 1.bmp left"]);
    assert_eq!(among_all(), json!([0, "2019-07-13T17:00:00", 0]));
    run_lines(&home, &["filter 1.bmp rotate:90+invert --show --album trip", "turn 1.bmp right"]);
    assert_eq!(among_all(), json!([90, "2019-07-13T17:00:00", 0]));
}

#[test]
fn a_copy_masks_no_correction_that_had_not_arrived() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    world.image("1.bmp", 1);
    let among_all = || {
        let image = &over_all(&alice, "get-images")["images"][0];
        json!([image["turn"], image["taken"]])
    };

    run_lines(&alice, &["create-album club", "create-album best", "enter-album trip"]);
    run_lines(&alice, &["add-image 1.bmp", "set-date 1.bmp --to 2019-07-14", "turn 1.bmp right"]);
    world.sync(&["alice", "bob"]);

    run_lines(&bob, &["offline", "set-date 1.bmp --to 2001-01-01", "turn 1.bmp right"]);
    run_lines(&alice, &["copy-image 1.bmp --to club"]);
    bob.ok(&["online"]);
    world.sync(&["alice", "bob"]);
    let corrected = json!([180, "2001-01-01T00:00:00"]);
    assert_eq!(among_all(), corrected);

    // The correction still counts once the album in which it was made has lost the photo.
    run_lines(&alice, &["move-image 1.bmp --to best"]);
    assert_eq!(among_all(), corrected);
}

#[test]
fn new_members_are_told_of_a_part_that_another_album_hides() {
    let world = World::new();
    let _peers = [world.trip(&["alice"]), vec![world.up("bob", &["--register"])]];
    let home = world.home("alice");
    (1..=2).for_each(|seed| world.image(&format!("{seed}.bmp"), seed));
    run_lines(
        &home,
        &[
            "add-image 1.bmp 2.bmp",
            "tag sea 2.bmp",
            "create-album family",
            "copy-image *.bmp --album trip --to family",
            "filter 1.bmp hide:0,0,2,2 --show --as covered.png",
            "filter 2.bmp crop:0,0,2,2 --show",
            "enter-album trip",
        ],
    );

    let unasked = home.run(&["add-user", "bob"], "");
    assert!(
        unasked.code == 2 && unasked.err.contains("what covered.png hides in 1.bmp, in the album family"),
        "{unasked:?}"
    );
    home.ok(&["add-user", "bob", "--yes"]);
}

#[test]
fn a_copy_tells_of_a_part_that_another_album_hides_but_not_of_its_crop() {
    let world = World::new();
    let _peer = world.trip(&["alice"]);
    let home = world.home("alice");
    (1..=2).for_each(|seed| world.image(&format!("{seed}.bmp"), seed));
    run_lines(
        &home,
        &[
            "add-image 1.bmp 2.bmp",
            "create-album club",
            "guest-link",
            "create-album family",
            "copy-image *.bmp --album trip --to family",
            "filter 1.bmp hide:0,0,2,2 --show --as covered.png",
            "filter 2.bmp crop:0,0,2,2 --show",
        ],
    );

    let copy = |names: &str, flag: &str| {
        home.run(&["copy-image", names, "--album", "trip", "--to", "club", flag], "")
    };
    assert_eq!(copy("2.bmp", "--no-input").code, 0);

    let unasked = copy("*.bmp", "--no-input");
    assert!(
        unasked.code == 2 && unasked.err.contains("what covered.png hides in 1.bmp, in the album family"),
        "{unasked:?}"
    );
    assert_eq!(copy("*.bmp", "--yes").code, 0);
    assert_eq!(copy("*.bmp", "--no-input").code, 0, "the album has the photo by now");
}

#[test]
fn a_copy_in_another_album_is_a_duplicate_and_the_same_file_is_none() {
    let world = World::new();
    let _peer = world.trip(&["alice"]);
    let home = world.home("alice");
    draw_copies(&world, "sea", 1);
    draw_copies(&world, "hill", 2);
    add_stacks(&world, &home);
    run_lines(
        &home,
        &[
            "add-image sea-small.bmp hill.bmp",
            "create-album best",
            "add-image sea.bmp hill.bmp",
            "copy-image DSC_1.JPG --album trip --to best",
        ],
    );
    assert_eq!(home.json(&["duplicates"])["total"], 0);
    let found = over_all(&home, "duplicates *.bmp");
    assert_eq!(found["groups"], json!([["sea.bmp", "sea-small.bmp"]]));
    assert_eq!([0, 1].map(|at| names(&found["images"][at]["albums"])), [["best"], ["trip"]]);
    assert_eq!(over_all(&home, "duplicates sea.bmp sea-small.bmp")["total"], 1);
    assert_eq!(over_all(&home, "duplicates hill.bmp")["total"], 0);
    assert_eq!(over_all(&home, "search dsc")["total"], 2);
    assert_eq!(names(&over_all(&home, "search dsc --stacks")["images"]), ["DSC_1.JPG"]);
}

#[test]
fn amid_adding_copying_and_removing_a_search_finds_what_the_albums_have() {
    const ALBUMS: [&str; 3] = ["trip", "best", "old"];
    let world = World::new();
    let _peer = world.trip(&["alice"]);
    let home = world.home("alice");
    run_lines(&home, &["create-album best", "create-album old"]);
    (0..3).for_each(|seed| world.image(&format!("{seed}.bmp"), seed));
    let mut model = BTreeMap::<String, BTreeSet<&str>>::new();
    for step in 0..24 {
        let [file, album, ..] = *blake3::hash(&[step]).as_bytes();
        let (name, album) = (format!("{}.bmp", file % 3), ALBUMS[usize::from(album) % 3]);
        let holders = model.entry(name.clone()).or_default();
        match holders.first() {
            _ if holders.contains(album) => home.ok(&["remove-image", &name, "--album", album]),
            Some(from) => home.ok(&["copy-image", &name, "--album", from, "--to", album]),
            None => home.ok(&["add-image", &name, "--album", album]),
        };
        *holders = &*holders ^ &BTreeSet::from([album]);
        model.retain(|_, holders| !holders.is_empty());
        let found = over_all(&home, "search bmp --sort name");
        let images = found["images"].as_array().unwrap().iter();
        let found = images.map(|it| json!([it["name"], BTreeSet::from_iter(names(&it["albums"]))]));
        assert_eq!(Value::from_iter(found), json!(Vec::from_iter(&model)), "step {step}");
    }
}
