//! What one album hides of a photo does not reach outsiders through another album, nor its members unasked.

use serde_json::Value;

use super::edits::refuses;
use testkit::set_ups::album;
use testkit::stacks::run;
use testkit::{Home, World};

/// Copies `a.bmp` from `trip` into the new album `family`, and hides a part of it there. Returns the reply to that.
pub(super) fn hide_in_family(home: &Home<'_>) -> Value {
    run(home, "create-album family");
    run(home, "copy-image a.bmp --album trip --to family");
    run(home, "filter a.bmp hide:0,0,2,2 --show")
}

/// The names of the photos of `trip` that a guest link, an exported page and small JPEGs leave out. They have to agree.
pub(super) fn withheld(home: &Home<'_>) -> Vec<String> {
    let names_in = |list: &Value| -> Vec<String> {
        let photos = list.as_array().into_iter().flatten();
        photos.map(|photo| photo["name"].as_str().unwrap().to_owned()).collect()
    };
    let names = names_in(&run(home, "guest-link --album trip")["withheld"]);
    assert_eq!(names_in(&run(home, "export --web page --album trip")["web"]["withheld"]), names);

    let folder = tempfile::tempdir().unwrap();
    let small = home.run(&["export", folder.path().to_str().unwrap(), "--size", "50", "--album", "trip"], "");
    assert_eq!(folder.path().join("a.jpg").exists(), names.is_empty(), "{small:?}");
    assert_eq!(small.code, if names.is_empty() { 0 } else { 7 });
    names
}

#[test]
fn outsiders_get_a_photo_only_with_the_box_or_with_consent() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (home, bob) = (world.home("alice"), world.home("bob"));
    world.image("a.bmp", 1);
    run(&home, "add-image a.bmp");
    hide_in_family(&home);
    run(&home, "enter-album trip");
    assert_eq!(withheld(&home), ["a.bmp"]);

    // Bob knows nothing of the box, so his choice is no consent. Neither is a pattern, nor the end of a look.
    world.sync(&["alice", "bob"]);
    run(&bob, "filter a.bmp invert --show");
    run(&bob, "set-top a.bmp");
    world.sync(&["alice", "bob"]);
    run(&home, "set-top *.bmp --album trip");
    run(&home, "filter a.bmp look:classic,50 --show --album trip");
    refuses(&home, "filter a.bmp look:classic,0 --show --album trip", "the album family hides");
    assert_eq!(withheld(&home), ["a.bmp"]);

    refuses(&home, "set-top a.bmp --album trip", "--yes");
    run(&home, "set-top a.bmp --album trip --yes");
    assert_eq!(withheld(&home), [""; 0]);

    // The consent was for the first box only.
    run(&home, "filter a.bmp hide:2,0,2,2 --show --album family");
    assert_eq!(withheld(&home), ["a.bmp"]);
    run(&home, "filter a.bmp hide:0,0,2,2+hide:2,0,2,2 --show --album trip");
    assert_eq!(withheld(&home), [""; 0]);
}

#[test]
fn no_new_photo_is_made_of_a_part_that_another_album_hides() {
    let world = World::new();
    let home = album(&world);
    hide_in_family(&home);

    for line in
        ["filter a.bmp invert --separate", "filter --all invert --separate", "filter b.bmp background:a.bmp"]
    {
        refuses(&home, &format!("{line} --album trip"), "in the album family");
    }

    run(&home, "filter a.bmp hide:0,0,2,2 --show --as covered.bmp --album trip");
    run(&home, "filter covered.bmp invert --separate --album trip");
}

#[test]
fn a_covered_file_is_not_added_where_members_would_see_it() {
    let world = World::new();
    let peers = world.trip(&["alice", "bob"]);
    let home = world.home("alice");
    world.image("a.bmp", 1);
    world.image("b.bmp", 2);
    for line in [
        "create-album club",
        "create-album family",
        "add-image a.bmp",
        "filter a.bmp invert --as inverted.png",
        "filter a.bmp hide:0,0,2,2 --show --as covered.png",
        "save inverted.png inverted.png --original",
        "save covered.png covered.png --original",
    ] {
        run(&home, line);
    }

    // Without a running calotype, a command loads only the album that it changes.
    peers.into_iter().for_each(|peer| _ = peer.end());
    let exit_code_of = |line: &str| {
        let mut command = home.command(&Vec::from_iter(line.split(' ')));
        let output = command.env("CALOTYPE_TEST_LEAVE_OUT_SMALL_ALBUMS", "1").output().unwrap();
        let said = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert_eq!(said.contains("the album family hides"), !output.status.success(), "{line}: {said}");
        output.status.code().unwrap()
    };

    // This start writes the stubs that the next ones need.
    run(&home, "status");
    for files in ["inverted.png", "a.bmp --dry-run", "a.bmp --as other.bmp"] {
        assert_ne!(exit_code_of(&format!("add-image {files} --album trip")), 0);
    }
    assert_eq!(exit_code_of("add-image a.bmp b.bmp covered.png --album trip"), 7);
    let in_trip = run(&home, "get-images --album trip --sort name");
    let names = in_trip["images"].as_array().unwrap().iter().map(|image| image["name"].as_str().unwrap());
    assert_eq!(Vec::from_iter(names), ["b.bmp", "covered.png"]);

    // Nobody else sees a private album, until its owner has agreed.
    assert_eq!(exit_code_of("add-image a.bmp --album club"), 0);
    refuses(&home, "add-user bob --album club", "in the album family");
}

#[test]
fn a_copy_with_its_edit_says_that_members_get_the_original() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let home = world.home("alice");
    world.image("a.bmp", 1);

    for line in ["create-album family", "add-image a.bmp", "filter a.bmp hide:0,0,2,2 --show"] {
        run(&home, line);
    }
    refuses(&home, "copy-image a.bmp --to trip", "in the album family");
    run(&home, "copy-image a.bmp --to trip --yes");
}

#[test]
fn a_crop_that_is_worth_no_question_does_not_stand_in_for_the_box_of_another_album() {
    let world = World::new();
    let home = album(&world);
    hide_in_family(&home);
    run(&home, "create-album club");
    run(&home, "guest-link --album club");
    run(&home, "filter a.bmp crop:0,0,3,2 --show --album trip");

    refuses(&home, "set-top a.bmp --album trip", "in the album family");
    refuses(&home, "copy-image a.bmp --no-stacks --album trip --to club", "in the album family");
}
