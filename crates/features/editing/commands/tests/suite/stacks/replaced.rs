//! A new look replaces the earlier one, and an edit that was replaced goes to the trash.

use serde_json::json;

use super::album;
use super::edits::add_two;
use testkit::stacks::{recipe_of, run};
use testkit::terminal::Person;
use testkit::{Home, World, bitmap, wait_for};

/// The recipes of the album's versions, sorted.
fn recipes(home: &Home<'_>) -> Vec<String> {
    let list = run(home, "get-images");
    let images = list["images"].as_array().unwrap().iter();

    let mut recipes: Vec<String> =
        images.filter_map(|image| image["recipe"].as_str().map(str::to_owned)).collect();
    recipes.sort();
    recipes
}

#[test]
fn a_look_replaces_the_earlier_one_and_keeps_what_is_cut() {
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    add_two(&world, &home);
    run(&home, "filter a.bmp hide:1,0,1,1+crop:1,0,3,2 --show");

    for (line, look_of_a, of_b) in [
        ("filter --all classic --show", "look:classic", "look:classic"),
        ("filter --all vivid 50% --show", "look:vivid,50", "look:vivid,50"),
        ("filter b.bmp golden+vignette:40 --show", "look:vivid,50", "look:golden+vignette:40"),
        ("filter a.bmp like:b.bmp --show", "look:golden+vignette:40", "look:golden+vignette:40"),
    ] {
        run(&home, line);

        let of_a = format!("hide:1,0,1,1+crop:1,0,3,2+{look_of_a}");
        assert_eq!([recipe_of(&home, "a.bmp"), recipe_of(&home, "b.bmp")], [&of_a, of_b], "{line}");
        assert_eq!(recipes(&home), [&of_a, of_b], "{line}");
    }
}

#[test]
fn sepia_is_the_gentle_look_at_every_door() {
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    add_two(&world, &home);

    Person::sit(&world, "alice").does("/filter a.bmp sepia", "a.sepia.webp");
    run(&home, "filter b.bmp sepia");

    assert_eq!(recipes(&home), ["look:sepia", "look:sepia"]);
    assert_eq!(run(&home, "get-images --filter sepia")["total"], 2);
    assert_eq!(run(&home, "verify a.sepia.webp")["error"], json!(null));
}

#[test]
fn the_older_sepia_can_be_asked_for_at_every_door() {
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    add_two(&world, &home);

    Person::sit(&world, "alice").does("/filter a.bmp sepia:old", "a.sepia.webp");
    run(&home, "filter b.bmp sepia:old");

    assert_eq!(recipes(&home), ["sepia", "sepia"]);
}

#[test]
fn at_every_door_a_value_replaces_the_earlier_one_and_a_comparison_adds_to_it() {
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    add_two(&world, &home);
    let mut person = Person::sit(&world, "alice");

    for (words, recipe) in [
        ("exposure 1", "exposure:1"),
        ("exposure 0.5", "exposure:0.5"),
        ("slightly brighter", "exposure:0.5+exposure:0.3"),
    ] {
        person.does(&format!("/filter a.bmp {words} --show"), &format!("edited a.bmp in trip: {recipe}"));
        run(&home, &format!("filter b.bmp {words} --show"));
        assert_eq!([recipe_of(&home, "a.bmp"), recipe_of(&home, "b.bmp")], [recipe, recipe]);
    }
}

#[test]
fn a_new_member_downloads_the_original_and_the_shown_edit_and_undo_brings_the_earlier_one_back() {
    let world = World::new();
    let (_peer, alice) = (world.trip(&["alice"]), world.home("alice"));
    std::fs::write(world.path("a.bmp"), bitmap(64, 48)).unwrap();
    run(&alice, "add-image a.bmp");

    let mut edits = Vec::new();
    let mut last_command = String::new();
    for look in ["vivid", "golden", "soft", "classic"] {
        let made = run(&alice, &format!("filter a.bmp {look} --show"));
        assert_eq!(made["replaced"].as_array().map_or(0, Vec::len), edits.len().min(1), "{made}");
        edits.push(made["image"]["hash"].as_str().unwrap().to_owned());
        last_command = run(&alice, "log")["entries"][0]["id"].as_str().unwrap().to_owned();
    }

    let (_bob_up, bob) = (world.up("bob", &["--register"]), world.home("bob"));
    run(&alice, "add-user bob");
    run(&bob, "enter-album trip");
    let is_on_bobs_disk = |hash: &String| world.path("bob/blobs").join(&hash[..2]).join(hash).exists();
    wait_for("the shown edit", || is_on_bobs_disk(&edits[3]).then_some(()));
    world.sync(&["alice", "bob"]);

    assert_eq!(bob.names(), ["a.bmp", "a.classic.webp"]);
    assert!(!edits[..3].iter().any(is_on_bobs_disk));

    run(&alice, &format!("undo {last_command}"));
    world.sync(&["alice", "bob"]);
    assert_eq!(recipe_of(&bob, "a.bmp"), "look:soft");
    assert_eq!(recipes(&bob), ["look:soft"]);
    wait_for("the earlier edit", || is_on_bobs_disk(&edits[2]).then_some(()));
}

#[test]
fn a_version_that_somebody_wanted_stays_when_another_is_shown() {
    let edit = "filter a.bmp vivid --show";
    let stories: [&[&str]; 7] = [
        &["filter a.bmp vivid", "set-top a.vivid.webp"],
        &["filter a.bmp vivid", edit],
        &["filter a.bmp vivid --show --as mine.webp"],
        &[edit, "rate-image a.vivid.webp 4"],
        &[edit, "comment a.vivid.webp lovely"],
        &[edit, "rename-image a.vivid.webp mine.webp"],
        &[edit, "filter a.vivid.webp invert"],
    ];

    for story in stories {
        let world = World::new();
        let home = album(&world);
        add_two(&world, &home);
        for line in story {
            run(&home, line);
        }

        let made = run(&home, "filter a.bmp soft --show");
        assert_eq!(made["replaced"], json!(null), "{story:?}");
        assert_eq!(recipe_of(&home, "a.bmp"), "look:soft", "{story:?}");
        assert!(recipes(&home).contains(&"look:vivid".to_owned()), "{story:?}");
    }
}

#[test]
fn a_contributor_leaves_the_edit_of_another_member_in_the_album() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    add_two(&world, &alice);
    run(&alice, "filter a.bmp vivid --show");
    world.sync(&["alice", "bob"]);

    run(&bob, "filter a.bmp soft --show");
    assert_eq!(recipes(&bob), ["look:soft", "look:vivid"]);
}

/// Bob rates and comments on the edit `a.vivid.webp`, while Alice is offline and runs these lines. Returns the recipes afterwards.
fn recipes_after_meeting(world: &World, lines_of_alice: &[&str]) -> Vec<String> {
    let both = ["alice", "bob"];
    let [alice, bob] = both.map(|name| world.home(name));
    add_two(world, &alice);
    run(&alice, "filter a.bmp vivid --show");
    world.sync(&both);

    run(&alice, "offline");
    run(&bob, "rate-image a.vivid.webp 5");
    run(&bob, "comment a.vivid.webp lovely");
    for line in lines_of_alice {
        run(&alice, line);
    }
    run(&alice, "online");
    world.sync(&both);

    assert_eq!(recipes(&alice), recipes(&bob));
    recipes(&bob)
}

#[test]
fn an_edit_comes_back_when_somebody_rated_it_while_it_was_replaced() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));

    let two_tries = ["filter a.bmp golden --show", "filter a.bmp soft --show"];
    assert_eq!(recipes_after_meeting(&world, &two_tries), ["look:soft", "look:vivid"]);
    assert_eq!(recipe_of(&bob, "a.bmp"), "look:soft");
    assert!(run(&alice, "info a.vivid.webp").to_string().contains("lovely"));
    assert_eq!(run(&bob, "log --overruled")["entries"], json!([]));

    // The restore is not a command of Alice's, and taking her two tries back gives no second entry.
    run(&alice, "undo");
    assert_eq!(recipes(&alice), ["look:golden", "look:vivid"]);
    run(&alice, "undo");
    assert_eq!(recipes(&alice), ["look:vivid"]);
    assert_eq!(recipe_of(&alice, "a.bmp"), "look:vivid");
}

#[test]
fn an_edit_that_was_removed_on_purpose_stays_away_although_somebody_rated_it_meanwhile() {
    let replace = "filter a.bmp soft --show";
    let stories: [&[&str]; 5] = [
        &["remove-image a.vivid.webp"],
        &["undo"],
        &[replace, "remove-image a.bmp"],
        &[replace, "undo", "remove-image a.vivid.webp"],
        &[replace, "purge a.vivid.webp --yes"],
    ];

    for story in stories {
        let world = World::new();
        let _peers = world.trip(&["alice", "bob"]);

        assert!(!recipes_after_meeting(&world, story).contains(&"look:vivid".to_owned()), "{story:?}");
        assert_eq!(run(&world.home("bob"), "log --overruled")["entries"].as_array().unwrap().len(), 2);
    }
}

#[test]
fn a_replaced_edit_that_somebody_rated_meanwhile_comes_back_with_its_photo() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let lines = ["filter a.bmp soft --show", "remove-image a.bmp --stacks"];
    assert!(recipes_after_meeting(&world, &lines).is_empty());

    let bob = world.home("bob");
    run(&world.home("alice"), "restore a.bmp --stacks");
    wait_for("both edits", || (recipes(&bob) == ["look:soft", "look:vivid"]).then_some(()));
}

#[test]
fn a_slider_with_a_plain_number_is_gentle_at_every_door() {
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    add_two(&world, &home);

    let mut person = Person::sit(&world, "alice");
    for (words, recipe) in [
        ("brightness -20", "lightness:-20"),
        ("contrast 20", "curve:20"),
        ("invert+brightness 30", "invert+lightness:30"),
        ("contrast:40", "contrast:40"),
    ] {
        person.does(&format!("/filter a.bmp {words} --verbose"), &format!("{recipe} of a.bmp"));
    }

    run(&home, "filter b.bmp contrast 25");
    assert!(recipes(&home).contains(&"curve:25".to_owned()));
}

#[test]
fn a_look_at_zero_percent_takes_the_look_off_and_stores_no_copy_of_an_original() {
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    add_two(&world, &home);
    run(&home, "filter a.bmp crop:1,0,3,2 --show");
    run(&home, "filter --all classic --show");

    let reply = run(&home, "filter --all vivid 0% --show");
    assert_eq!(reply["unedited"], json!(["b.bmp"]));
    assert_eq!([recipe_of(&home, "a.bmp"), recipe_of(&home, "b.bmp")], ["crop:1,0,3,2", ""]);
    assert_eq!(recipes(&home), ["crop:1,0,3,2"]);

    run(&home, "undo");
    assert_eq!(recipe_of(&home, "b.bmp"), "look:classic");
    for wish in ["none", "off"] {
        let refusal = home.run(&["filter", "b", wish], "").err;
        assert!(refusal.contains("set-top") && refusal.contains("b.bmp"), "{refusal}");
    }
    assert!(home.ok(&["filter", "b.bmp", "classic 0%", "--show"]).contains("shows the original of b.bmp"));
    assert_eq!(recipes(&home), ["crop:1,0,3,2+look:classic"]);
}

#[test]
fn the_prompt_tells_edits_as_edits_and_counts_the_earlier_ones_in_the_trash() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let bob = world.home("bob");
    add_two(&world, &bob);
    for (number, name) in (3..).zip(["c.bmp", "d.bmp"]) {
        world.image(name, number);
        run(&bob, &format!("add-image {name}"));
    }
    run(&bob, "filter --all vivid --show");
    world.sync(&["alice", "bob"]);
    let mut person = Person::sit(&world, "alice");

    run(&bob, "filter --all golden --show");
    person.until("the news", |screen| screen.has("bob edited 4 photos") && !screen.has("removed"));

    person.does("/trash", "4 earlier edits");
    assert_eq!(run(&bob, "trash")["total"], 4);
}
