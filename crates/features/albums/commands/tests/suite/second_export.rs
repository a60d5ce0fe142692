//! A second export into one folder: it leaves an export of another kind alone, and takes out what is hidden or purged by now.

use std::fs;
use std::time::Duration;

use serde_json::{Value, json};

use crate::delivery::names_in;
use testkit::heirs::{wait_for_note, wait_for_owner};
use testkit::set_ups::{album, refused};
use testkit::stacks::run;
use testkit::{Home, World};

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

/// The exit code and the report of an export that may leave photos out.
fn export(home: &Home<'_>, line: &str) -> (i32, Value) {
    let run = home.run(&words(&format!("export {line} --json")), "");
    (run.code, serde_json::from_str(&run.out).unwrap())
}

fn contents(world: &World) -> Vec<(String, Vec<u8>)> {
    let read = |name: String| (name.clone(), fs::read(world.path("out").join(name)).unwrap());
    names_in(world, "out").into_iter().map(read).collect()
}

/// Hides a part of these photos in the new album `family`, and goes back to `trip`.
fn hide_elsewhere(home: &Home<'_>, photos: &[&str]) {
    run(home, "create-album family");
    for photo in photos {
        run(home, &format!("copy-image {photo} --album trip --to family"));
        run(home, &format!("filter {photo} hide:0,0,2,2 --show"));
    }
    run(home, "enter-album trip");
}

#[test]
fn prints_are_replaced_by_another_kind_only_by_force() {
    let world = World::new();
    let home = album(&world);
    fs::write(world.path("large.bmp"), testkit::bitmap(200, 100)).unwrap();
    run(&home, "add-image large.bmp");
    run(&home, "export out --jpeg");
    let prints = contents(&world);

    for flags in ["--size 40", "--quality 20", "--jpeg --strip-gps", "--shown"] {
        assert!(refused(&home, &words(&format!("export out {flags}")), "exists").contains("--force"));
        assert!(contents(&world) == prints, "{flags}");
    }
    refused(&home, &words("export out --force"), "usage");

    // Under other names, both kinds stay side by side.
    assert!(run(&home, "export out --size 40 --as web-#")["deleted"].is_null());
    assert!(contents(&world)[..4] == prints);

    fs::write(world.path("out/a.jpg"), "retouched").unwrap();
    assert_eq!(export(&home, "out --size 40 --force").1["clashes"], json!(["a.jpg"]));
    assert_eq!(fs::read(world.path("out/a.jpg")).unwrap(), b"retouched");
    assert!(fs::read(world.path("out/large.jpg")).unwrap().len() < prints[3].1.len());

    // The folder is of the new kind now.
    assert_eq!(export(&home, "out --size 40").1["already"], 3);
    refused(&home, &words("export out --jpeg"), "exists");
}

#[test]
fn the_file_of_a_withheld_or_purged_photo_goes_unless_it_was_changed() {
    for flags in ["--size 40", "--jpeg --strip-gps"] {
        let world = World::new();
        let home = album(&world);
        for (name, seed) in [("d.bmp", 4), ("e.bmp", 5)] {
            world.image(name, seed);
            run(&home, &format!("add-image {name}"));
        }
        run(&home, &format!("export out {flags}"));
        for name in ["out/b.jpg", "out/d.jpg"] {
            fs::write(world.path(name), "retouched").unwrap();
        }

        hide_elsewhere(&home, &["a.bmp", "b.bmp"]);
        run(&home, "purge c.bmp d.bmp --yes");
        let (code, report) = export(&home, &format!("out {flags}"));

        assert_eq!((code, &report["deleted"]), (7, &json!(["a.jpg", "c.jpg"])), "{report}");
        assert_eq!(report["not_deleted"], json!(["b.jpg", "d.jpg"]));
        assert_eq!(names_in(&world, "out"), ["b.jpg", "d.jpg", "e.jpg"]);
    }
}

#[test]
fn a_box_takes_the_uncovered_file_out_under_any_name() {
    let world = World::new();
    let home = album(&world);
    run(&home, "export out --shown");

    // The user's own pictures do not obey the boxes of other albums.
    hide_elsewhere(&home, &["c.bmp"]);
    run(&home, "filter a.bmp hide:0,0,2,2 --show");
    assert_eq!(run(&home, "export out --shown")["deleted"], json!(["a.bmp"]));
    assert_eq!(names_in(&world, "out"), ["a.png", "b.bmp", "c.bmp"]);

    // It need be neither selected, nor of this kind. A file that has the box stays.
    run(&home, "filter b.bmp hide:0,0,2,2 --show");
    assert_eq!(run(&home, "export out --size 40 --name a.bmp --as web-#")["deleted"], json!(["b.bmp"]));
    assert_eq!(names_in(&world, "out"), ["a.png", "c.bmp", "web-1.jpg"]);
}

#[test]
fn a_file_whose_kind_was_not_noted_may_be_a_print() {
    let world = World::new();
    let home = album(&world);
    fs::write(world.path("large.bmp"), testkit::bitmap(32, 32)).unwrap();
    run(&home, "add-image large.bmp");
    run(&home, "export out --jpeg");
    let prints = contents(&world);

    // The notes become those of version 0.2.0.
    {
        let folder = store::Home::open(&world.path("alice"), Duration::from_secs(10)).unwrap();
        let (db, _) = store::Db::open(&folder).unwrap();
        let as_before = |(key, value): (Vec<u8>, Vec<u8>)| {
            let mut note: serde_json::Map<String, Value> = serde_json::from_slice(&value).unwrap();
            assert!(note.remove("kind").is_some() && note.remove("picture").is_some());
            store::Write::Put { space: "delivered", key, value: serde_json::to_vec(&note).unwrap() }
        };
        db.commit_wait(db.scan("delivered", &[]).unwrap().into_iter().map(as_before).collect()).unwrap();
    }

    assert!(refused(&home, &words("export out --size 16"), "exists").contains("another format, size"));
    assert!(contents(&world) == prints);

    assert_eq!(run(&home, "export out --jpeg")["already"], 4);
    run(&home, "filter a.bmp invert --show");
    assert_eq!(run(&home, "export out --jpeg")["written"], 1);
}

#[test]
fn folders_are_still_updated_after_a_hand_over() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    world.image("a.bmp", 1);
    run(&alice, "add-image a.bmp");
    let exports = ["export out --size 40", "export --web page", "export copies --sidecars"];
    for line in exports {
        run(&alice, line);
    }
    let uncovered = contents(&world);

    run(&alice, "set-role bob owner --password-file pw");
    wait_for_note(&bob, "over to you");
    run(&bob, "continue-album");
    wait_for_owner(&alice, "bob");
    run(&alice, "filter a.bmp hide:0,0,2,2 --show");

    let [small, page, copies] = exports.map(|line| run(&alice, line));
    assert_eq!((&small["written"], &copies["clashes"]), (&json!(1), &json!([])));
    assert!(contents(&world) != uncovered);
    assert_ne!(page["web"]["deleted"], 0);
}
