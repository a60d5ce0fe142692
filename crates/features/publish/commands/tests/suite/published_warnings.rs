//! An edit warns if a published link still shows a picture that the edit should take off it, whichever command made the edit.

use serde_json::Value;

use testkit::vaults::begin;
use testkit::{Home, World, wait_for};

/// Nothing can listen on port 0.
const PUBLISH: [&str; 4] = ["publish", "space", "--url", "http://127.0.0.1:0"];

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

fn publish(home: &Home<'_>, flags: &[&str]) -> Value {
    home.json(&[&PUBLISH, flags].concat())["id"].clone()
}

/// Runs a command, and returns the ids of the links of which it warns.
fn warned_links(home: &Home<'_>, line: &str) -> Vec<Value> {
    let reply = home.json(&words(line));
    reply["still_shown"].as_array().into_iter().flatten().map(|link| link["link"].clone()).collect()
}

fn assert_no_warning(home: &Home<'_>, line: &str) {
    assert_eq!(warned_links(home, line), Vec::<Value>::new(), "{line}");
}

fn assert_warning(home: &Home<'_>, line: &str, link: &Value) {
    assert_eq!(warned_links(home, line), std::slice::from_ref(link), "{line}");
}

#[test]
fn each_link_warns_of_the_edits_that_change_its_own_selection() {
    let world = World::new();
    let alice = begin(&world);
    for line in [
        "add-image photo1.bmp photo2.bmp photo3.bmp photo4.bmp",
        "tag best photo1.bmp",
        "rate-image photo2.bmp 5",
        "set-date photo3.bmp --to 2019-07-01",
    ] {
        alice.ok(&words(line));
    }
    let by_tag = publish(&alice, &["--tag", "best"]);
    let by_rating = publish(&alice, &["--min-rating", "4"]);
    let by_date = publish(&alice, &["--taken", "2019"]);

    // While the links can be updated, they follow at once.
    assert_no_warning(&alice, "untag best photo1.bmp");
    alice.ok(&words("tag best photo1.bmp"));
    alice.ok(&words("published --update"));
    alice.ok(&["offline"]);

    assert_no_warning(&alice, "rate-image photo2.bmp 4");
    assert_no_warning(&alice, "caption photo1.bmp dawn");
    assert_warning(&alice, "rate-image photo2.bmp 3", &by_rating);
    assert_warning(&alice, "set-date photo3.bmp --to 2020-07-01", &by_date);
    assert_warning(&alice, "untag best photo1.bmp", &by_tag);

    alice.ok(&words("tag best photo1.bmp"));
    assert_warning(&alice, "undo", &by_tag);

    // The link no longer selects this photo, but has not been able to delete it.
    assert_warning(&alice, "remove-image photo1.bmp", &by_tag);

    // The link selects this photo for a moment, but it is never uploaded.
    alice.ok(&words("tag best photo4.bmp"));
    assert_no_warning(&alice, "untag best photo4.bmp");
    assert_no_warning(&alice, "remove-image photo4.bmp");
}

#[test]
fn a_link_is_behind_until_its_update_has_succeeded() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&words("add-image photo1.bmp photo2.bmp"));
    let link = publish(&alice, &[]);
    let _up = alice.up(&[]);

    assert_no_warning(&alice, "remove-image photo1.bmp");
    assert_eq!(alice.json(&["published"])["links"][0]["images"], 1, "the reply has waited for it");

    std::fs::rename(world.path("space"), world.path("unmounted")).unwrap();
    assert_warning(&alice, "remove-image photo2.bmp", &link);
}

#[test]
fn a_lower_role_names_the_links_that_end_and_a_higher_one_does_not_open_them() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    let links = [publish(&bob, &[]), bob.json(&["guest-link"])["id"].clone()];
    publish(&alice, &[]);
    world.sync(&["alice", "bob"]);

    // Bob's computer learns of both changes at once.
    assert_eq!(peers.pop().unwrap().end(), 0);
    let lowered = alice.json(&words("set-role bob viewer"));
    let ending = lowered["audience_changes"][0]["lost"].as_array().unwrap();
    assert!(
        ending.len() == 2
            && ending.iter().all(|link| links.contains(&link["link"]) && link["is_ending"] == true),
        "{lowered}"
    );

    assert!(alice.json(&words("set-role bob contributor"))["audience_changes"].is_null());
    for link in alice.json(&["members"])["published"].as_array().unwrap() {
        assert_eq!(link["is_ending"] == true, link["by"] == "bob", "{link}");
    }

    let _bob = bob.up(&[]);
    let is_only_alices = || alice.json(&["members"])["published"].as_array().unwrap().len() == 1;
    wait_for("the end of bob's links", || is_only_alices().then_some(()));
}

#[test]
fn replacing_a_picture_warns_and_adding_one_does_not() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&words("add-image photo1.bmp"));
    let link = publish(&alice, &[]);
    alice.ok(&["offline"]);

    assert_no_warning(&alice, "add-image photo2.bmp");
    assert_no_warning(&alice, "filter photo1.bmp invert --as dark.png");
    assert_warning(&alice, "set-top dark.png", &link);
}

#[test]
fn the_warning_is_printed_for_an_album_that_is_not_the_current_one() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&words("add-image photo1.bmp"));
    alice.ok(&words("tag best photo1.bmp"));
    publish(&alice, &["--tag", "best"]);
    alice.ok(&words("create-album other"));
    alice.ok(&["offline"]);

    let run = alice.run(&words("untag best photo1.bmp --album holidays"), "");
    assert!(
        run.code == 0 && run.err.contains("still shows the album as it was, until this computer"),
        "{run:?}"
    );
}

#[test]
fn on_another_computer_only_what_leaves_the_album_is_known_to_leave_the_link() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    world.image("1.bmp", 1);
    alice.ok(&words("add-image 1.bmp"));
    alice.ok(&words("tag best 1.bmp"));
    world.sync(&["alice", "bob"]);
    let link = publish(&bob, &["--tag", "best"]);
    world.sync(&["alice", "bob"]);

    assert_no_warning(&alice, "rate-image 1.bmp 2");

    let warning = alice.json(&words("remove-image 1.bmp"))["still_shown"][0].clone();
    assert_eq!(warning["link"], link);
    assert_eq!(warning["is_here"], false);
    assert_eq!(warning["is_certain"], false);
}
