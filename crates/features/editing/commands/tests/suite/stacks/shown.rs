//! `set-top`: which picture a stack shows.

use super::album;
use testkit::stacks::add_stacks;
use testkit::{Home, World};

/// The name of what the stack of `DSC_1.JPG` shows.
fn shown_in(home: &Home<'_>, album: &str) -> String {
    let image = &home.json(&["get-images", "--name", "DSC_1.JPG", "--album", album])["images"][0];
    image["stack"]["shows"]["name"].as_str().or(image["name"].as_str()).unwrap().to_owned()
}

#[test]
fn a_stack_shows_the_chosen_version_while_it_has_it() {
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    add_stacks(&world, &home);
    for (line, expected) in [
        ("filter dusk.jpg auto --as better.jpg", "DSC_1.JPG"),
        ("set-top dusk.jpg", "dusk.jpg"),
        ("set-top --filter auto", "better.jpg"),
        ("undo", "dusk.jpg"),
        ("set-top DSC_1.JPG", "DSC_1.JPG"),
        ("undo", "dusk.jpg"),
        ("remove-image dusk.jpg", "DSC_1.JPG"),
        ("restore dusk.jpg", "dusk.jpg"),
    ] {
        home.ok(&Vec::from_iter(line.split(' ')));
        assert_eq!(shown_in(&home, "trip"), expected, "{line}");
    }
    assert!(home.ok(&["get-images", "--stacks"]).contains("+ RAW, 1 version, sepia"));
    for (words, why) in [
        (&["set-top", "DSC_1.NEF"][..], "neither a photo nor a version"),
        (&["set-top", "IMG_1.MOV"], "neither a photo nor a version"),
        (&["set-top", "better.jpg", "dusk.jpg"], "of one stack"),
    ] {
        let run = home.run(words, "");
        assert!(run.code != 0 && run.err.contains(why), "{}", run.err);
    }
    home.ok(&["create-album", "best"]);
    home.ok(&["copy-image", "DSC_1.JPG", "--album", "trip", "--to", "best"]);
    assert_eq!(shown_in(&home, "best"), "dusk.jpg");
    home.ok(&["purge", "dusk.jpg", "--yes", "--album", "trip"]);
    assert_eq!(shown_in(&home, "trip"), "DSC_1.JPG");
}

#[test]
fn of_two_choices_made_apart_one_counts_and_its_undo_leaves_the_other() {
    let (world, both) = (World::new(), ["alice", "bob"]);
    let peers = world.trip(&both);
    let [alice, bob] = both.map(|name| world.home(name));
    add_stacks(&world, &alice);
    alice.ok(&["filter", "DSC_1.JPG", "warmth:40", "--as", "warm.jpg"]);
    world.sync(&both);
    drop(peers);
    alice.ok(&["set-top", "dusk.jpg"]);
    bob.ok(&["set-top", "warm.jpg"]);
    let _peers = both.map(|name| world.up(name, &[]));
    let agreed = || {
        world.sync(&both);
        assert_eq!(shown_in(&alice, "trip"), shown_in(&bob, "trip"));
        shown_in(&bob, "trip")
    };
    let (winner, other) = if agreed() == "dusk.jpg" { (&alice, "warm.jpg") } else { (&bob, "dusk.jpg") };
    winner.ok(&["undo"]);
    assert_eq!(agreed(), other);
    alice.ok(&["set-role", "bob", "viewer"]);
    world.sync(&both);
    assert!(bob.run(&["set-top", "DSC_1.JPG"], "").err.contains("viewer"));
}

#[test]
fn an_exported_page_has_the_version_and_no_longer_the_original() {
    let world = World::new();
    let home = album(&world);
    world.image("a.bmp", 1);
    home.ok(&["add-image", "a.bmp"]);
    home.ok(&["filter", "a.bmp", "invert", "--as", "b.png"]);
    let pictures = |folder: &str, flags: &[&str]| {
        home.ok(&[&["export", "--web", folder], flags].concat());
        let (mut waiting, mut found) = (vec![world.path(folder)], Vec::new());
        while let Some(path) = waiting.pop() {
            waiting.extend(path.read_dir().into_iter().flatten().map(|entry| entry.unwrap().path()));
            found.extend(
                path.to_str().unwrap().ends_with("-large.jpg").then(|| std::fs::read(&path).unwrap()),
            );
        }
        found
    };
    let version = pictures("version", &["--filter", "invert"]);
    assert_ne!(pictures("page", &[]), version);
    home.ok(&["set-top", "b.png"]);
    assert_eq!(pictures("page", &[]), version);
}
