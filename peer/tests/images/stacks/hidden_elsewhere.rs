//! What one album hides of a photo does not leave another album unannounced.

use serde_json::{Value, json};

use super::edits::{refuses, run};
use crate::world::set_ups::album;
use crate::world::{Home, World};

/// Copies `a.bmp` from `trip` into the new album `family`, and hides a part of it there. Returns the reply to that.
fn hide_in_family(home: &Home<'_>) -> Value {
    run(home, "create-album family");
    run(home, "copy-image a.bmp --album trip --to family");
    run(home, "filter a.bmp hide:0,0,2,2 --show")
}

#[test]
fn hiding_names_the_albums_that_still_show_the_part() {
    let world = World::new();
    let home = album(&world);
    let hidden = hide_in_family(&home);
    assert_eq!(hidden["not_hidden_in"], json!(["trip"]), "{hidden}");

    let in_both = run(&home, "filter a.bmp hide:0,0,2,2 --show --album trip");
    assert_eq!(in_both.get("not_hidden_in"), None, "{in_both}");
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
fn a_command_that_loads_one_album_still_warns() {
    let world = World::new();
    let home = album(&world);
    hide_in_family(&home);
    run(&home, "filter a.bmp invert --as inverted.png --album trip");
    run(&home, "save inverted.png inverted.png --album trip");
    run(&home, "create-album club");

    let warnings_of = |line: &str| {
        let mut command = home.command(&Vec::from_iter(line.split(' ')));
        let output = command.env("CALOTYPE_TEST_LEAVE_OUT_SMALL_ALBUMS", "1").output().unwrap();
        assert!(output.status.success(), "{line}: {output:?}");
        String::from_utf8(output.stderr).unwrap()
    };

    // This start writes the stubs that the next ones need.
    warnings_of("status");
    assert!(!warnings_of("add-image b.bmp").contains("family"));

    for line in [
        "add-image inverted.png", "export shown --shown", "add-image a.bmp", "save a.bmp saved.bmp",
        "export out --album trip",
    ] {
        let warnings = warnings_of(line);
        assert!(warnings.contains("album family"), "{line}: {warnings}");
    }
    assert!(warnings_of("export tree --all-albums").contains("with all that family hides"));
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
    assert_eq!(run(&home, "copy-image a.bmp --to trip")["uncovered"][0]["album"], "family");
}
