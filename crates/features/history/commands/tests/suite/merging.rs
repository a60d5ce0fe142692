//! What people are told when changes that were made apart collide, and how they settle it. `merging_pairs.rs` has all pairs.

use serde_json::{Value, json};

use testkit::terminal::Person;
use testkit::{Home, Up, World, wait_for};

const BOTH: &[&str] = &["alice", "bob"];

/// Alice's album with bob as a contributor, and the photos a.bmp, b.bmp and c.bmp.
fn trip(world: &World) -> (Home<'_>, Home<'_>, Vec<Up>) {
    let nodes = world.trip(BOTH);
    std::fs::create_dir(world.path("photos")).unwrap();
    for (seed, name) in (1..).zip(["a", "b", "c"]) {
        world.image(&format!("photos/{name}.bmp"), seed);
    }

    world.home("alice").ok(&["add-image", "photos"]);
    world.sync(BOTH);
    (world.home("alice"), world.home("bob"), nodes)
}

fn types(home: &Home<'_>, lines: &str) {
    let run = home.run(&[], lines);
    assert_eq!(run.code, 0, "{lines}: {run:?}");
}

/// Both type while bob is offline. Alice chats first, so that her values are later in the order and count.
fn apart(world: &World, alice_types: &str, bob_types: &str) {
    types(&world.home("bob"), &format!("/offline\n{bob_types}"));
    types(&world.home("alice"), &("/say hello\n".repeat(12) + alice_types));
    world.home("bob").ok(&["online"]);
    world.sync(BOTH);
}

fn not_shown(home: &Home<'_>) -> Value {
    home.json(&["status"])["not_shown"][0]["count"].clone()
}

#[test]
fn a_lost_value_shows_at_the_photo_until_an_offered_command_settles_it() {
    let world = World::new();
    let (alice, bob, _nodes) = trip(&world);
    types(&alice, "/tag sea *\n/namePerson Ann *");
    world.sync(BOTH);
    apart(
        &world,
        "/caption * Dawn\n/setDate * --to 2001\n/setPlace * --to 1,2\n/turn * 90\n/tag sea *\n/namePerson Ann *",
        "/caption * Bob's $5 dusk\n/setDate * --to 2002\n/setPlace * --to -3,4\n/turn * 180\n/untag sea *\n/unnamePerson Ann *",
    );

    assert!(
        alice.ok(&["info", "a.bmp"]).contains("Dawn\n            meanwhile bob wrote \"Bob's $5 dusk\"\n")
    );
    assert!(
        bob.ok(&["log", "--image", "a.bmp"]).contains("(lost a conflict: meanwhile alice changed a.bmp too)")
    );
    assert_eq!([not_shown(&alice), not_shown(&bob)], [json!(null), json!(18)]);

    for (photo, choice, caption, turn) in
        [("a.bmp", "use_this", "Bob's $5 dusk", 180), ("b.bmp", "keep", "Dawn", 90)]
    {
        for work in alice.json(&["info", photo])["overruled"].as_array().unwrap() {
            types(&alice, work["settle"][choice]["command"].as_str().unwrap());
        }
        world.sync(BOTH);

        let info = bob.json(&["info", photo]);
        assert_eq!(
            json!([info["overruled"], info["image"]["caption"], info["image"]["turn"]]),
            json!([null, caption, turn])
        );
    }
    assert_eq!(not_shown(&bob), 6);

    let mut browser = Person::start(&bob.command(&["browse", "c.bmp"]), 160, 50);
    browser.until("the photo", |screen| screen.has("c.bmp"));
    browser.types("i");
    browser.until("the details", |screen| screen.has("meanwhile bob wrote"));
}

#[test]
fn the_prompt_tells_once_and_does_not_call_a_photo_removed_that_stays() {
    let world = World::new();
    let (alice, _bob, _nodes) = trip(&world);
    let mut prompt = Person::sit(&world, "bob");
    prompt.until("the prompt", |screen| screen.has("bob@trip"));

    apart(&world, "/removeImage b.bmp\n/caption a.bmp Dawn", "/addImage photos/b.bmp\n/caption a.bmp Dusk");
    prompt.until("the news", |screen| screen.has("1 of your changes in trip lost a conflict"));
    alice.ok(&["say", "the end"]);
    prompt.until("the chat line", |screen| screen.has("the end"));
    prompt.types("\x04");

    let (output, _) = prompt.last();
    assert_eq!(output.matches("of your changes").count(), 1, "{output}");
    assert!(!output.contains("removed b.bmp"), "{output}");

    // What happens while no prompt is open is told by the next one.
    apart(&world, "/caption c.bmp Dawn", "/caption c.bmp Dusk");
    Person::sit(&world, "bob")
        .until("the count", |screen| screen.has("2 of your changes in trip lost a conflict"));
}

#[test]
fn lost_changes_are_named_and_can_be_listed_alone() {
    let world = World::new();
    let (alice, bob, _nodes) = trip(&world);
    types(&bob, "/offline\n/caption a.bmp Dusk\n/rateImage b.bmp 3");
    types(&alice, &("/say hello\n".repeat(12) + "/caption a.bmp Dawn"));

    let summary = bob.ok(&["online"]);
    let marked: Vec<&str> = summary.lines().filter(|line| line.contains("lost a conflict")).collect();
    assert!(marked.len() == 1 && marked[0].contains("went") && marked[0].contains("a.bmp"), "{summary}");

    let status = bob.ok(&["status"]);
    assert!(status.contains("lost a conflict; see calotype info --album=trip a.bmp"), "{status}");
    assert!(bob.ok(&["info", "--album=trip", "a.bmp"]).contains("Dusk"));

    let listed = bob.ok(&["log", "--overruled"]);
    assert_eq!(listed.lines().count(), 1, "{listed}");
    assert!(
        listed.ends_with("a.bmp: bob wrote \"Dusk\"; meanwhile alice wrote \"Dawn\", which counts\n"),
        "{listed}"
    );
    assert_eq!(bob.ok(&["conflicts"]), listed);
    assert_eq!(bob.ok(&["log", "--overruled", "--image", "b.bmp"]), "");

    // A fourth photo is one too many to name.
    world.image("d.bmp", 4);
    alice.ok(&["add-image", "d.bmp"]);
    world.sync(BOTH);
    let captions = |text: &str| ["b", "c", "d"].map(|name| format!("/caption {name}.bmp {text}\n")).concat();
    apart(&world, &captions("Dawn"), &captions("Dusk"));

    let status = bob.ok(&["status"]);
    assert!(status.contains("calotype conflicts --album=trip lists them"), "{status}");
    assert_eq!(bob.ok(&["log", "--overruled", "--album=trip"]).lines().count(), 4);
}

#[test]
fn equal_and_imported_values_trouble_nobody() {
    let world = World::new();
    let (_alice, bob, _nodes) = trip(&world);
    let sidecar =
        r#"{"title": "b.bmp", "description": "Imported", "photoTakenTime": {"timestamp": "1000000000"}}"#;
    std::fs::write(world.path("photos/b.bmp.json"), sidecar).unwrap();

    apart(&world, "/caption * Dawn", "/caption a.bmp Dawn\n/addImage photos");
    let log = bob.ok(&["log"]);
    assert!(log.contains("Imported") && !log.contains("lost a conflict"), "{log}");
    assert_eq!(not_shown(&bob), json!(null));
}

#[test]
fn work_on_a_moved_photo_keeps_it_in_the_trash_and_a_second_move_carries_it_over() {
    let world = World::new();
    let (alice, bob, _nodes) = trip(&world);
    types(&alice, "/createAlbum best\n/enterAlbum trip\n/caption a.bmp Dawn");
    world.sync(BOTH);
    apart(
        &world,
        "/moveImage a.bmp --to best\n/removeImage b.bmp",
        "/caption a.bmp Dusk\n/comment a.bmp Lovely",
    );

    alice.ok(&["trash", "--expire", "1s"]);
    let trash =
        wait_for("the expiry", || Some(alice.ok(&["trash"])).filter(|trash| !trash.contains("b.bmp")));
    assert!(trash.contains("meanwhile bob wrote \"Dusk\", and 1 more change"), "{trash}");

    let mut asked = Person::start(&alice.command(&["empty-trash"]), 120, 40);
    asked.until("the question", |screen| screen.has("Somebody worked on a.bmp") && screen.has("Type yes"));
    asked.types("no\r");
    asked.ends();

    types(&alice, "/restore a.bmp\n/moveImage a.bmp --to best --comments all");
    let moved = alice.ok(&["info", "a.bmp", "--album", "best"]);
    assert!(moved.contains("Dusk") && moved.contains("Lovely"), "{moved}");
    wait_for("the end of the line in status", || not_shown(&bob).is_null().then_some(()));
}

#[test]
fn words_on_hold_are_shown_to_their_author() {
    let world = World::new();
    let (alice, bob, _nodes) = trip(&world);
    apart(&world, "/setRole bob viewer", "/caption a.bmp Dusk");

    assert!(bob.ok(&["status"]).contains("1 of your changes in trip does not show"));
    assert!(bob.ok(&["info", "a.bmp"]).contains("meanwhile bob wrote \"Dusk\", which is on hold"));
    wait_for("the words", || alice.ok(&["held"]).contains("a.bmp: wrote \"Dusk\"").then_some(()));

    alice.ok(&["held", "accept", "bob"]);
    world.sync(BOTH);
    assert_eq!(not_shown(&bob), json!(null));
}

#[test]
fn a_version_made_apart_from_a_turn_follows_it_unless_its_recipe_rotates() {
    let world = World::new();
    let (alice, bob, _nodes) = trip(&world);
    let turn_of_version = |photo| alice.json(&["info", photo])["versions"][0]["turn"].as_u64().unwrap_or(0);

    apart(&world, "/turn a.bmp b.bmp 90", "/filter a.bmp sepia\n/filter b.bmp rotate:90");
    wait_for("the turn", || (turn_of_version("a.bmp") == 90).then_some(()));
    assert_eq!(turn_of_version("b.bmp"), 0);
    assert!(bob.ok(&["undo"]).contains("rotate"), "the turn was not typed");

    alice.ok(&["undo"]);
    wait_for("the turn back", || (turn_of_version("a.bmp") == 0).then_some(()));
}

#[test]
fn a_version_made_apart_from_the_undo_of_a_turn_is_turned_back() {
    let world = World::new();
    let (alice, bob, _nodes) = trip(&world);
    alice.ok(&["turn", "a.bmp", "90"]);
    world.sync(BOTH);
    let turn_of_version = || bob.json(&["info", "a.bmp"])["versions"][0]["turn"].as_u64().unwrap_or(0);

    types(&bob, "/offline\n/filter a.bmp sepia");
    assert_eq!(turn_of_version(), 90);

    alice.ok(&["undo"]);
    bob.ok(&["online"]);
    wait_for("the turn back", || (turn_of_version() == 0).then_some(()));
}

#[test]
fn an_edit_that_was_made_after_a_turn_follows_the_undo_of_that_turn() {
    let world = World::new();
    let (alice, bob, _nodes) = trip(&world);
    alice.ok(&["turn", "a.bmp", "90"]);
    world.sync(BOTH);
    let turn_of_version = || bob.json(&["info", "a.bmp"])["versions"][0]["turn"].as_u64().unwrap_or(0);

    bob.ok(&["filter", "a.bmp", "sepia", "--show"]);
    world.sync(BOTH);
    assert_eq!(turn_of_version(), 90);

    alice.ok(&["undo"]);
    wait_for("the turn back", || (turn_of_version() == 0).then_some(()));
}

#[test]
fn choosing_the_original_over_its_versions_counts_although_it_shows_already() {
    let world = World::new();
    let (alice, bob, _nodes) = trip(&world);
    alice.ok(&["filter", "a.bmp", "sepia"]);
    world.sync(BOTH);

    apart(&world, "/setTop a.sepia*", "/setTop a.bmp");
    assert!(bob.ok(&["info", "a.bmp"]).contains("meanwhile bob chose to show the original"));
}

#[test]
fn an_undo_names_the_later_work_that_it_touches() {
    let world = World::new();
    let (alice, bob, _nodes) = trip(&world);
    alice.ok(&["set-date", "a.bmp", "--to", "2001-01-01"]);
    world.sync(BOTH);
    bob.ok(&["set-date", "a.bmp", "--shift", "1h"]);
    world.sync(BOTH);

    let reply = alice.ok(&["undo"]);
    assert!(
        reply.contains("shows the same as before\n  stays on a.bmp: bob set the date to 2001-01-01 01:00"),
        "{reply}"
    );

    let reply = alice.ok(&["undo"]);
    assert!(reply.contains("goes to the trash with a.bmp: bob set the date"), "{reply}");
}

#[test]
fn the_log_calls_a_person_by_the_name_that_each_member_knew() {
    let world = World::new();
    let (alice, bob, _nodes) = trip(&world);
    alice.ok(&["name-person", "Ann", "a.bmp"]);
    world.sync(BOTH);

    apart(&world, "/renamePerson Ann Anna\n/renamePerson Anna Nan", "/renamePerson Ann Annie");
    let log = bob.ok(&["log"]);
    for renaming in ["Ann to Anna", "Anna to Nan", "Ann to Annie"] {
        assert!(log.contains(&format!("renamed the person {renaming}")), "{log}");
    }
}
