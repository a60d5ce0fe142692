//! `add-image --dry-run`, and `--exclude`.

use std::fs;
use std::io::Write as _;

use serde_json::{Value, json};

use super::watched_folder::{alice_with_camera, start, wait_for_photos};
use crate::world::set_ups::{album, files_in, refused};
use crate::world::{World, bmp, wait_for};

/// The paths in a list of a reply, below the world's folder.
fn short_paths(world: &World, paths: &Value) -> Vec<String> {
    let folder = world.path("").display().to_string();
    paths.as_array().unwrap().iter().map(|path| path.as_str().unwrap().replace(&folder, "")).collect()
}

#[test]
fn a_dry_run_lists_what_the_import_then_adds_and_stores_nothing() {
    let world = World::new();
    let home = album(&world);
    home.ok(&["remove-image", "b.bmp"]);
    fs::create_dir_all(world.path("card/Private")).unwrap();
    let files = [("known", 1), ("removed", 2), ("new", 4), ("same", 4), ("Private/x", 5), ("test-1", 6)];
    for (name, seed) in files {
        world.image(&format!("card/{name}.bmp"), seed);
    }
    let mut zip = zip::ZipWriter::new(fs::File::create(world.path("more.zip")).unwrap());
    for (name, seed) in [("packed.bmp", 7), ("private/y.bmp", 8)] {
        zip.start_file(name, zip::write::SimpleFileOptions::default()).unwrap();
        zip.write_all(&bmp(seed)).unwrap();
    }
    zip.finish().unwrap();

    let import = ["add-image", "card", "more.zip", "--exclude", "private", "--exclude", "test-*"];
    let dry_run = [&import[..], &["--dry-run"]].concat();
    let state = || (home.digest(), files_in(&world.path("alice/blobs")));
    let before = state();
    let plan = home.json(&dry_run);
    assert_eq!(short_paths(&world, &plan["would_add"]), ["card/new.bmp", "more.zip/packed.bmp"]);
    assert_eq!(
        short_paths(&world, &plan["passed_over"]["excluded"]),
        ["card/Private/x.bmp", "card/test-1.bmp", "more.zip/private/y.bmp"]
    );
    assert_eq!(
        (plan["already"].as_array().unwrap().len(), &plan["removed"][0]["name"]),
        (2, &json!("b.bmp"))
    );
    assert!(home.ok(&dry_run).starts_with("would add 2 files to trip"));
    refused(&home, &["add-image", "word", "hash", "12", "--dry-run"], "not_found");
    refused(&home, &["add-image", "card", "--exclude", "["], "usage");
    assert_eq!(state(), before);

    home.ok(&import);
    assert_eq!(home.names(), ["a.bmp", "c.bmp", "new.bmp", "packed.bmp"]);
}

#[test]
fn a_pattern_that_is_not_needed_asks_nothing() {
    let world = World::new();
    let home = album(&world);
    fs::create_dir_all(world.path("card/Screenshots")).unwrap();
    world.image("card/new.bmp", 4);
    world.image("card/Screenshots/bank.bmp", 5);

    // `screenshot` is near to a folder, but that is left out anyway.
    let patterns = ["--exclude=*.CR3", "--exclude=screenshot", "--exclude=screenshots"];
    let reply = home.json(&[&["add-image", "card"], &patterns[..]].concat());
    assert_eq!(reply["match_doubts"], Value::Null);
    assert_eq!(home.names(), ["a.bmp", "b.bmp", "c.bmp", "new.bmp"]);
}

#[test]
fn a_pattern_may_begin_with_the_home_folder_at_every_door() {
    let world = World::new();
    let home = album(&world);
    fs::create_dir_all(world.path("card/private")).unwrap();
    world.image("card/new.bmp", 4);
    world.image("card/private/bank.bmp", 5);

    home.ok(&["add-image", "card", "--exclude=~/card/private"]);
    let script = home.run(&[], "/addImage ~/card --exclude ~/card/private\n");
    assert_eq!(script.code, 0, "{script:?}");
    assert_eq!(home.names(), ["a.bmp", "b.bmp", "c.bmp", "new.bmp"]);
}

#[test]
fn the_flags_of_a_server_know_the_home_folder_too() {
    let world = World::new();
    let home = world.home("alice");
    fs::write(world.path("members.txt"), "alice\n").unwrap();

    let flags = ["--data=~/server", "--allow=~/members.txt", "--ready-file=~/server.ready"];
    let _server = start(&home, &[&["central", "--listen", "127.0.0.1:0"], &flags[..]].concat());
    wait_for("the server", || world.path("server.ready").exists().then_some(()));

    home.ok(&["central", "words", "--data=~/server"]);
    home.ok(&["central", "backup", "~/copy", "--data=~/server"]);
    assert!(world.path("copy").exists() && !world.path("~").exists());
}

#[test]
fn a_watched_folder_leaves_out_what_is_excluded() {
    let world = World::new();
    let alice = alice_with_camera(&world);
    fs::create_dir(world.path("phone/Screenshots")).unwrap();
    world.image("phone/Screenshots/bank.bmp", 2);
    let _up = alice.up(&[]);
    // The folder has nothing like the second pattern yet.
    let _watcher =
        start(&alice, &["watch-folder", "phone", "--exclude=~/phone/screenshots", "--exclude", "Receipt*"]);
    wait_for_photos(&alice, "camera", 1);

    world.image("phone/receipt-1.bmp", 5);
    world.image("phone/Screenshots/later.bmp", 3);
    world.image("phone/second.bmp", 4);
    wait_for_photos(&alice, "camera", 2);
    assert_eq!(alice.names(), ["first.bmp", "second.bmp"]);
}
