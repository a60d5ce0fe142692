//! Stacks: a photo with its RAW, its film and its versions is one image to people, and several files to scripts.

pub(crate) mod edits;
mod finding;
mod hidden_elsewhere;
mod lasting_boxes;
mod merged;
mod one_value;
mod parted;
mod replaced;
mod shown;
mod turned;
mod upright;

use std::collections::BTreeSet;

use serde_json::{Value, json};

use testkit::stacks::{ALL, add_stacks, write_shot};
use testkit::terminal::Person;
use testkit::{Home, World};

fn album(world: &World) -> Home<'_> {
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    home
}

/// Which of [`ALL`] the album does not have.
fn gone(home: &Home<'_>) -> Vec<&'static str> {
    let names = home.names();
    ALL.into_iter().filter(|name| !names.iter().any(|it| it == name)).collect()
}

fn files(world: &World, folder: &str) -> Vec<String> {
    let entries = std::fs::read_dir(world.path(folder)).unwrap();
    let names: BTreeSet<_> = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.into_iter().collect()
}

fn names_in(list: &Value) -> Vec<&str> {
    let mut names: Vec<_> = list.as_array().unwrap().iter().map(|it| it["name"].as_str().unwrap()).collect();
    names.sort_unstable();
    names
}

#[test]
fn people_see_a_stack_as_one_and_scripts_every_file() {
    let world = World::new();
    let home = album(&world);
    add_stacks(&world, &home);
    let at_terminal = |words: &[&str]| Person::start(&home.command(words), 120, 40).last().0;
    let seen = at_terminal(&["get-images"]);
    assert!(seen.contains("+ RAW, 1 version") && seen.contains("+ video"), "{seen}");
    assert!(!seen.contains("NEF") && !seen.contains("MOV") && !seen.contains("dusk"), "{seen}");
    for list in [at_terminal(&["get-images", "--no-stacks"]), home.ok(&["get-images"])] {
        assert!(ALL.iter().all(|name| list.contains(name)), "{list}");
    }

    let all = home.json(&["get-images", "--sort", "name"]);
    assert_eq!(names_in(&all["images"]), ALL);
    let place = json!({"top": all["images"][0]["hash"], "part": "raw", "raws": 1, "films": 0, "versions": 1});
    assert_eq!((&all["images"][1]["stack"], &all["images"][5]["stack"]), (&place, &Value::Null));

    // Pages count stacks, and a file whose top does not match is found all the same.
    let stacked = |flags: &[&str]| home.json(&[&["get-images", "--stacks"], flags].concat());
    let page = stacked(&["--limit", "1", "--offset", "1"]);
    assert_eq!(
        (names_in(&page["images"]), &page["total"], &page["in_album"]),
        (vec!["IMG_1.JPG"], &json!(3), &json!(6))
    );
    assert_eq!(names_in(&stacked(&["--name", "DSC*"])["images"]), ["DSC_1.JPG"]);
    assert_eq!(names_in(&stacked(&["--name", "*.NEF"])["images"]), ["DSC_1.NEF"]);
    assert_eq!(names_in(&stacked(&["--taken", "2019"])["images"]), ["DSC_1.JPG"]);
    home.ok(&["tag", "raw", "DSC_1.NEF"]);
    assert_eq!(names_in(&stacked(&["--tag", "raw"])["images"]), ["DSC_1.NEF"]);
    assert_eq!(home.json(&["timeline", "--stacks"])["total"], 3);
}

#[test]
fn a_pair_holds_when_the_date_of_one_file_is_mended() {
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    add_stacks(&world, &home);
    home.ok(&["set-date", "DSC_1.NEF", "--shift", "1h"]);
    home.ok(&["remove-image", "DSC_1.JPG"]);
    assert_eq!(gone(&home), ["DSC_1.JPG", "DSC_1.NEF", "dusk.jpg"]);
    home.ok(&["restore", "DSC_1.JPG"]);
    assert!(gone(&home).is_empty());
}

#[test]
fn a_stack_is_removed_and_restored_together() {
    let world = World::new();
    let _peer = world.trip(&["alice"]);
    let home = world.home("alice");
    add_stacks(&world, &home);
    for (words, expected) in [
        (&["DSC_1.JPG"][..], &["DSC_1.JPG", "DSC_1.NEF", "dusk.jpg"][..]),
        (&["IMG*.JPG", "single.bmp"], &["IMG_1.JPG", "IMG_1.MOV", "single.bmp"]),
        (&["DSC_1.JPG", "--filter", "none"], &["DSC_1.JPG", "DSC_1.NEF"]),
        (&["IMG_1.JPG", "--json", "--stacks"], &["IMG_1.JPG", "IMG_1.MOV"]),
        (&["dusk.jpg"], &["dusk.jpg"]),
        (&["*.NEF"], &["DSC_1.NEF"]),
        (&["DSC_1.JPG", "--no-stacks"], &["DSC_1.JPG"]),
        (&["IMG_1.JPG", "--json"], &["IMG_1.JPG", "IMG_1.MOV"]),
    ] {
        home.ok(&[&["remove-image"], words].concat());
        assert_eq!(gone(&home), expected, "{words:?}");
        home.ok(&["undo"]);
        assert_eq!(home.json(&["get-images", "--stacks"])["total"], 3, "{words:?}");
    }

    // A version that was thrown away before stays in the trash. A script may name each file in turn.
    home.ok(&["remove-image", "dusk.jpg"]);
    assert!(home.ok(&["remove-image", "DSC_1.JPG"]).contains("and with it DSC_1.NEF"));
    home.ok(&["remove-image", "DSC_1.NEF"]);
    for name in ["DSC_1.JPG", "dusk.jpg"] {
        assert_ne!(home.run(&["remove-image", name], "").code, 0, "{name}");
    }
    home.ok(&["restore", "DSC_1.JPG", "--no-stacks"]);
    assert_eq!(gone(&home), ["DSC_1.NEF", "dusk.jpg"]);
    home.ok(&["undo"]);
    home.ok(&["restore", "DSC_1.NEF"]);
    home.ok(&["restore", "DSC_1.JPG"]);
    home.ok(&["remove-image", "DSC_1.JPG"]);
    home.ok(&["restore", "DSC_1.JPG"]);
    assert_eq!(gone(&home), ["dusk.jpg"]);

    // The same file under a second name does not take the film.
    home.ok(&["add-image", "card/IMG_1.JPG", "--as", "copy.jpg"]);
    home.ok(&["remove-image", "copy.jpg"]);
    assert_eq!(gone(&home), ["dusk.jpg"]);

    assert_eq!(
        names_in(&home.json(&["purge", "DSC_1.JPG", "--yes", "--no-stacks"])["purged"]),
        ["DSC_1.JPG", "dusk.jpg"]
    );
    home.ok(&["purge", "IMG_1.JPG", "--yes"]);
    assert_eq!(
        home.names().into_iter().collect::<BTreeSet<_>>(),
        ["DSC_1.NEF", "single.bmp"].map(String::from).into()
    );
}

#[test]
fn a_version_of_another_member_stays_and_is_named() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    alice.ok(&["set-role", "bob", "contributor"]);
    world.sync(&["alice", "bob"]);
    add_stacks(&world, &bob);
    world.sync(&["bob", "alice"]);
    alice.ok(&["filter", "IMG_1.JPG", "invert", "--as", "hers.jpg"]);
    world.sync(&["alice", "bob"]);
    let run = bob.run(&["remove-image", "IMG_1.JPG"], "");
    assert!(run.code == 0 && run.err.contains("not removed: hers.jpg"), "{run:?}");
    assert_eq!(gone(&bob), ["IMG_1.JPG", "IMG_1.MOV"]);
    assert!(bob.ok(&["get-images", "--stacks"]).contains("hers.jpg"));
}

#[test]
fn a_stack_is_saved_and_exported_together() {
    let world = World::new();
    let home = album(&world);
    add_stacks(&world, &home);
    home.ok(&["rate-image", "DSC_1.JPG", "5"]);
    for (words, expected) in [
        (&["export", "--min-rating", "4"][..], &["DSC_1.JPG", "DSC_1.NEF", "dusk.jpg"][..]),
        (&["export", "--limit", "2"], &ALL[..5]),
        (&["export", "--min-rating", "4", "--filter", "none"], &ALL[..2]),
        (&["export", "--min-rating", "4", "--json"], &["DSC_1.JPG", "DSC_1.NEF", "dusk.jpg"]),
        (&["export", "--min-rating", "4", "--no-stacks"], &["DSC_1.JPG"]),
        (&["export"], &ALL),
        (&["save", "IMG_1.JPG"], &["IMG_1.JPG", "IMG_1.MOV"]),
        (&["save", "IMG_1.JPG", "--no-stacks"], &["IMG_1.JPG"]),
        (&["save", "dusk.jpg"], &["dusk.jpg"]),
    ] {
        home.ok(&[words, &["out/"]].concat());
        assert_eq!(files(&world, "out"), expected, "{words:?}");
        std::fs::remove_dir_all(world.path("out")).unwrap();
    }
    let run = home.run(&["save", "IMG_1.JPG", "one.jpg"], "");
    assert!(world.path("one.jpg").is_file() && run.err.contains("would also take IMG_1.MOV"), "{run:?}");
}

#[test]
fn both_files_of_a_pair_have_one_stem_when_names_clash() {
    let world = World::new();
    let home = album(&world);
    // The first film of this name belongs to no photo, and the last to the second photo.
    let shots = [
        ("a/IMG_1.MOV", 2017),
        ("b/IMG_1.JPG", 2019),
        ("b/IMG_1.MOV", 2019),
        ("c/IMG_1.JPG", 2023),
        ("c/IMG_1.MOV", 2023),
    ];
    shots.iter().for_each(|(path, year)| write_shot(&world, path, *year));
    home.ok(&["add-image", "a", "b", "c"]);
    home.ok(&["export", "out"]);
    let read = |path: &str| std::fs::read(world.path(path)).unwrap();
    assert_eq!((files(&world, "out").len(), read("out/IMG_1.MOV")), (5, read("a/IMG_1.MOV")));
    for folder in ["b", "c"] {
        let digits =
            |ending| blake3::hash(&read(&format!("{folder}/IMG_1.{ending}"))).to_hex()[..6].to_owned();
        for ending in ["JPG", "MOV"] {
            assert_eq!(
                read(&format!("out/IMG_1~{}.{ending}", digits("JPG"))),
                read(&format!("{folder}/IMG_1.{ending}"))
            );
        }
        home.ok(&["save", &digits("MOV"), &format!("{folder}/film/")]);
        assert_eq!(files(&world, &format!("{folder}/film")), [format!("IMG_1~{}.MOV", digits("JPG"))]);
    }
    home.ok(&["create-album", "again"]);
    home.ok(&["add-image", "out"]);
    assert_eq!(home.json(&["get-images", "--stacks"])["total"], 3);
}

#[test]
fn words_dates_turns_and_names_keep_a_stack_together() {
    let world = World::new();
    let _peer = world.trip(&["alice"]);
    let home = world.home("alice");
    add_stacks(&world, &home);
    let stack = ["DSC_1.JPG", "DSC_1.NEF", "dusk.jpg"];
    for (words, expected) in [
        (&["tag", "sea", "DSC_1.JPG"][..], &stack[..]),
        (&["untag", "sea", "DSC_1.JPG"], &stack),
        (&["turn", "DSC_1.JPG", "90"], &stack),
        (&["turn", "DSC_1.JPG", "90", "--no-stacks"], &stack[..1]),
        (&["caption", "DSC_1.JPG", "The bay"], &stack[..2]),
        (&["caption", "DSC_1.JPG", "--clear"], &stack[..2]),
        (&["set-date", "DSC_1.JPG", "--shift", "-7h"], &stack),
        (&["set-date", "IMG_1.JPG", "--to", "2018-01-01"], &["IMG_1.JPG", "IMG_1.MOV"]),
    ] {
        assert_eq!(names_in(&home.json(words)["changed"]), expected, "{words:?}");
    }
    let info = home.ok(&["info", "DSC_1.JPG"]);
    assert!(info.contains("DSC_1.NEF (RAW") && info.contains("dusk.jpg"), "{info}");

    let stacked = || names_in(&home.json(&["get-images", "--stacks"])["images"]).join(" ");
    home.ok(&["rename-image", "DSC_1.NEF", "bay"]);
    assert_eq!(stacked(), "IMG_1.JPG bay.JPG single.bmp");
    home.ok(&["rename-image", "*.JPG", "trip"]);
    let all = home.json(&["get-images"]);
    let names = ["dusk.jpg", "single.bmp", "trip-1.JPG", "trip-1.MOV", "trip-2.JPG", "trip-2.NEF"];
    assert_eq!(names_in(&all["images"]), names);
    // This is how a pair is parted.
    home.ok(&["rename-image", "trip-1.MOV", "film", "--no-stacks"]);
    assert_eq!(stacked(), "film.MOV single.bmp trip-1.JPG trip-2.JPG");
}

#[test]
fn a_stack_is_copied_and_moved_whole_and_stays_one() {
    let world = World::new();
    let home = album(&world);
    add_stacks(&world, &home);
    home.ok(&["create-album", "best"]);
    home.ok(&["copy-image", "IMG_1.JPG", "--to", "best", "--album", "trip"]);
    home.ok(&["move-image", "DSC_1.JPG", "--to", "best", "--album", "trip"]);
    assert_eq!(gone(&home), ["single.bmp"]);
    assert_eq!(
        names_in(&home.json(&["get-images", "--stacks", "--sort", "name"])["images"]),
        ["DSC_1.JPG", "IMG_1.JPG"]
    );
    home.ok(&["enter-album", "trip"]);
    assert_eq!(gone(&home), ["DSC_1.JPG", "DSC_1.NEF", "dusk.jpg"]);
}
