//! Images are copied and moved to another album.

use serde_json::{Value, json};

use testkit::set_ups::{files_in, refused};
use testkit::terminal::Person;
use testkit::{Home, World, bitmap, wait_for};

fn names_in(home: &Home<'_>, album: &str) -> Vec<String> {
    let images = home.json(&["get-images", "--album", album, "--sort", "name"]);
    images["images"]
        .as_array()
        .unwrap()
        .iter()
        .map(|image| image["name"].as_str().unwrap().to_owned())
        .collect()
}

#[test]
fn a_copy_takes_no_room_stays_a_version_and_reaches_the_other_members() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let _carol_up = world.up("carol", &["--register"]);
    let (alice, bob, carol) = (world.home("alice"), world.home("bob"), world.home("carol"));
    alice.ok(&["storage", "copies", "1"]);
    alice.ok(&["storage", "keep", "previews"]);
    alice.ok(&["create-album", "Best", "of", "all"]);
    alice.ok(&["add-user", "carol"]);
    carol.ok(&["enter-album", "best", "of", "all"]);
    alice.ok(&["enter-album", "trip"]);
    std::fs::write(world.path("a.bmp"), bitmap(400, 400)).unwrap();
    std::fs::write(world.path("far.bmp"), bitmap(400, 404)).unwrap();
    bob.ok(&["add-image", "a.bmp", "far.bmp"]);
    bob.ok(&["filter", "a.bmp", "invert", "--as", "dark.png"]);
    bob.ok(&["rate-image", "a.bmp", "1"]);
    world.sync(&["alice", "bob"]);
    alice.ok(&["rate-image", "a.bmp", "4"]);

    let copied = alice.json(&["copy-image", "dark.png", "a.*", "--to", "best", "of", "all"]);
    assert_eq!((&copied["album"], &copied["to"]), (&json!("trip"), &json!("Best of all")));
    let is_all_here =
        |images: &Value| images["total"] == 2 && (0..2).all(|at| images["images"][at]["local"] == true);
    let images = wait_for("the files", || Some(carol.json(&["get-images"])).filter(is_all_here));
    assert_eq!(
        (&images["images"][1]["source"], &images["images"][1]["recipe"]),
        (&json!("a.bmp"), &json!("invert"))
    );
    assert_eq!(images["images"][0]["rating"], json!({"mean": 4.0, "count": 1, "mine": null}));
    let again = alice.json(&["copy-image", "--to", "Best of all", "a.bmp"]);
    assert_eq!((&again["copied"], &again["already"][0]["name"]), (&json!([]), &json!("a.bmp")));
    assert!(again["id"].is_string(), "it gets a new entry, since a member may be removing the old one");

    let file_count = files_in(&world.path("bob/blobs"));
    bob.ok(&["create-album", "mine"]);
    bob.ok(&["copy-image", "--by", "bob", "--album", "trip", "--to", "mine"]);
    assert_eq!((bob.names().len(), files_in(&world.path("bob/blobs"))), (3, file_count));
    bob.ok(&["undo"]);
    assert_eq!((bob.names().len(), names_in(&bob, "trip").len()), (0, 3));

    assert_eq!(peers.pop().unwrap().end(), 0);
    let refusal = refused(&alice, &["move-image", "far.bmp", "a.bmp", "--to", "Best of all"], "not_found");
    assert!(refusal.contains("far.bmp") && refusal.contains("nothing was changed"), "{refusal}");
    assert_eq!((alice.names().len(), names_in(&alice, "Best of all").len()), (3, 2));
}

#[test]
fn one_undo_in_either_album_takes_a_whole_move_back() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    for (name, seed) in [("a.bmp", 1), ("b.bmp", 2), ("c.bmp", 3)] {
        world.image(name, seed);
    }
    alice.ok(&["add-image", "c.bmp"]);
    bob.ok(&["add-image", "a.bmp", "b.bmp"]);
    world.sync(&["alice", "bob"]);
    bob.ok(&["create-album", "mine"]);
    bob.ok(&["enter-album", "trip"]);
    refused(&bob, &["move-image", "a.bmp", "c.bmp", "--to", "mine"], "denied");
    refused(&bob, &["move-image", "a.bmp", "--to", "trip"], "usage");
    let counts = || (names_in(&bob, "trip").len(), names_in(&bob, "mine").len());
    assert_eq!(counts(), (3, 0));

    let moved = bob.ok(&["move-image", "--by", "bob", "--to", "mine"]);
    assert_eq!((moved.as_str(), counts()), ("moved 2 photos from trip to mine: a.bmp and b.bmp\n", (1, 2)));
    let undone = bob.json(&["undo"]);
    assert_eq!(
        (&undone["album"], &undone["also"]["album"], counts()),
        (&json!("trip"), &json!("mine"), (3, 0))
    );
    bob.ok(&["undo", undone["id"].as_str().unwrap()]);
    assert_eq!(counts(), (1, 2));
    bob.ok(&["undo", "--album", "mine"]);
    assert_eq!(counts(), (3, 0));
    world.sync(&["alice", "bob"]);
    assert_eq!(alice.names().len(), 3);
}

/// The name, caption, tags, date, turn and comments of an album's only image.
fn words(home: &Home<'_>, album: &str) -> (Value, Vec<String>) {
    let image = &home.json(&["get-metadata", "--album", album])["images"][0];
    let comments = image["comments"].as_array().unwrap().iter();
    let comments =
        comments.map(|it| format!("{}: {}", it["user"].as_str().unwrap(), it["text"].as_str().unwrap()));
    (["name", "caption", "tags", "taken", "turn"].map(|key| image[key].clone()).into(), comments.collect())
}

#[test]
fn words_and_dates_go_along_and_come_back_without_doubles() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    world.sync(&["alice", "bob"]);
    bob.ok(&["comment", "a.bmp", "lovely"]);
    bob.ok(&["comment", "a.bmp", &"ä".repeat(1000)]);
    world.sync(&["alice", "bob"]);
    let script = "/caption a.bmp Dusk\n/tag sea a.bmp\n/setDate a.bmp --to 1974-08-17\n/turn a.bmp 90\n/comment a.bmp thanks\n\
                  /renameImage a.bmp dusk.bmp\n/createAlbum best\n";
    assert_eq!(alice.run(&[], script).code, 0);
    let before = words(&alice, "trip");
    assert_eq!((&before.0[0], &before.0[4]), (&json!("dusk.bmp"), &json!(90)));
    alice.ok(&["move-image", "--tag", "sea", "--album", "trip", "--to", "best", "--comments", "all"]);
    let (values, comments) = words(&alice, "best");
    assert_eq!(
        (values, &*comments[0], &*comments[2]),
        (before.0, "alice: bob wrote: lovely", "alice: thanks")
    );
    assert!(
        comments[1].starts_with("alice: bob wrote: ää")
            && comments[1].ends_with("ä…")
            && comments[1].len() > 1990
    );

    let script = "/caption dusk.bmp Dawn\n/untag sea dusk.bmp\n/setDate dusk.bmp --clear\n/moveImage dusk.bmp --to trip\n";
    assert_eq!(alice.run(&[], script).code, 0);
    assert_eq!(words(&alice, "trip"), (json!(["dusk.bmp", "Dawn", [], null, 90]), before.1));
}

#[test]
fn comments_are_not_doubled_when_several_members_copy_a_photo() {
    let world = World::new();
    let users = ["alice", "bob", "carol"];
    let _peers = world.trip(&users);
    let [alice, bob, carol] = users.map(|name| world.home(name));
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    alice.ok(&["comment", "a.bmp", "nice"]);
    alice.ok(&["comment", "a.bmp", &"ä".repeat(1000)]);
    world.sync(&users);

    bob.ok(&["create-album", "best"]);
    bob.ok(&["copy-image", "a.bmp", "--album", "trip", "--to", "best", "--comments", "all"]);
    bob.ok(&["comment", "a.bmp", "nice"]);
    bob.ok(&["add-user", "carol"]);
    carol.ok(&["enter-album", "best"]);
    world.sync(&["bob", "carol"]);

    carol.ok(&["copy-image", "a.bmp", "--album", "best", "--to", "trip", "--comments", "all"]);
    carol.ok(&["copy-image", "a.bmp", "--album", "trip", "--to", "best", "--comments", "all"]);

    assert_eq!(words(&carol, "trip").1[2..], ["carol: bob wrote: nice"]);
    assert_eq!(words(&carol, "best").1[2..], ["bob: nice"]);
}

#[test]
fn no_undo_and_no_former_name_sends_an_image_astray() {
    let world = World::new();
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "family"]);
    home.ok(&["create-album", "trip"]);
    home.ok(&["rename-album", "family@alice"]);
    home.ok(&["rename-album", "tour"]);
    world.image("a.bmp", 1);
    home.ok(&["add-image", "a.bmp", "--album", "trip@alice"]);
    assert_eq!(home.json(&["move-image", "a.bmp", "--to", "family@alice"])["to"], "family");
    home.ok(&["empty-trash", "--yes"]);
    let run = home.run(&["undo", "--album", "family"], "");
    assert!(run.code == 7 && run.err.contains("the copies stay"), "{run:?}");
    assert_eq!(names_in(&home, "family"), ["a.bmp"]);
}

#[test]
fn a_moved_photo_keeps_its_author_and_the_stars_of_members_of_both_albums() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob", "carol"]);
    let [alice, bob, carol] = ["alice", "bob", "carol"].map(|name| world.home(name));
    for (home, name, seed) in [(&bob, "a.bmp", 1), (&bob, "b.bmp", 2), (&carol, "c.bmp", 3)] {
        world.image(name, seed);
        home.ok(&["add-image", name]);
    }
    world.sync(&["alice", "bob", "carol"]);
    for (home, stars) in [(&alice, "5"), (&bob, "2"), (&carol, "1")] {
        home.ok(&["rate-image", "a.bmp", stars]);
    }
    world.sync(&["alice", "bob", "carol"]);

    alice.ok(&["create-album", "best"]);
    alice.ok(&["add-user", "bob"]);
    bob.ok(&["enter-album", "best"]);

    // One photo is there already, as after a move that was cut short. Then the move is undone, and done again.
    alice.ok(&["copy-image", "b.bmp", "--album", "trip", "--to", "best"]);
    let moved = alice.json(&["move-image", "*", "--album", "trip", "--to", "best"]);
    assert_eq!(moved["stars_left"], json!(["carol"]));
    let undone = alice.json(&["undo"]);
    assert_eq!(alice.names(), ["b.bmp"]);

    // The photo that stays is said neither to go nor to come back.
    let in_best = if undone["album"] == "best" { &undone } else { &undone["also"] };
    let removal = &in_best["did"][0];
    assert_eq!(json!([removal["kind"], removal["count"], removal["photos"]]), json!(["removed", 2, 2]));
    assert!(!removal.to_string().contains("b.bmp"), "{removal}");

    alice.ok(&["undo", undone["id"].as_str().unwrap()]);
    world.sync(&["alice", "bob"]);

    let list = |home: &Home<'_>, by| home.json(&["get-images", "--by", by, "--sort", "name"]);
    assert_eq!(["alice", "bob", "carol"].map(|by| list(&bob, by)["total"].clone()), [0, 2, 1]);
    let image = &list(&bob, "bob")["images"][0];
    assert_eq!((&image["author"], &image["restored_by"]), (&json!("bob"), &Value::Null));
    assert_eq!(image["rating"], json!({"mean": 3.5, "count": 2, "mine": 2}));
    for command in ["info", "why"] {
        assert_eq!(bob.json(&[command, "a.bmp"])["carried_by"], json!({"alice": ["bob"]}));
    }

    bob.ok(&["rate-image", "a.bmp", "4"]);
    refused(&bob, &["remove-image", "c.bmp"], "denied");
    bob.ok(&["remove-image", "b.bmp"]);
    world.sync(&["alice", "bob"]);
    assert_eq!(names_in(&alice, "best"), ["a.bmp", "c.bmp"]);
    assert_eq!(list(&alice, "bob")["images"][0]["rating"], json!({"mean": 4.5, "count": 2, "mine": 5}));

    bob.ok(&["undo"]);
    bob.ok(&["purge", "a.bmp", "--yes"]);
    world.sync(&["alice", "bob"]);
    assert_eq!(names_in(&alice, "best"), ["b.bmp", "c.bmp"]);
}

#[test]
fn the_undo_of_a_large_move_counts_no_photo_that_stays() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    std::fs::create_dir(world.path("in")).unwrap();
    for seed in 1..=130 {
        world.image(&format!("in/{seed}.bmp"), seed);
    }
    alice.ok(&["add-image", "in"]);
    alice.ok(&["create-album", "best"]);
    alice.ok(&["copy-image", "?.bmp", "--album", "trip", "--to", "best"]);
    alice.ok(&["move-image", "*", "--album", "trip", "--to", "best", "--yes"]);

    let undone = alice.json(&["undo"]);
    let in_best = if undone["album"] == "best" { &undone } else { &undone["also"] };
    let removal = &in_best["did"][0];
    assert_eq!(json!([removal["kind"], removal["count"], removal["photos"]]), json!(["removed", 121, 121]));
    assert_eq!(alice.names().len(), 9);
}

#[test]
fn the_comments_of_others_stay_behind_at_the_prompt_and_with_the_flag() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    alice.ok(&["comment", "a.bmp", "mine"]);
    world.sync(&["alice", "bob"]);
    bob.ok(&["comment", "a.bmp", "between us"]);
    world.sync(&["alice", "bob"]);
    for album in ["flag", "prompt", "ticked", "script", "quoted"] {
        alice.ok(&["create-album", album]);
    }
    alice.ok(&["enter-album", "trip"]);

    let copied = alice.json(&["copy-image", "a.bmp", "--comments", "own", "--to", "flag"]);
    assert_eq!(copied["comments_left"], 1);
    assert_eq!(alice.json(&["copy-image", "a.bmp", "--to", "script"])["comments_left"], 1);
    let copied = alice.json(&["copy-image", "a.bmp", "--comments", "all", "--to", "quoted"]);
    assert_eq!(copied["comments_quoted"], 1);

    let mut person = Person::sit(&world, "alice");
    person.does("/copyImage a.bmp --to prompt", "--comments all");
    person.does("/copyImage a.bmp --comments all --to ticked", "to ticked");

    assert_eq!(words(&alice, "prompt").1, ["alice: mine"]);
    let count = |album: &str| words(&alice, album).1.len();
    assert_eq!(["flag", "ticked", "script"].map(count), [1, 2, 1]);
}
