//! `add-image --dry-run`, and `--exclude`.

use std::fs;
use std::io::Write as _;

use serde_json::{Value, json};

use super::watched_folder::{alice_with_camera, start, wait_for_photos};
use crate::world::set_ups::{album, files_in, refused};
use crate::world::{World, bmp};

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
    assert!(home.ok(&dry_run).starts_with("would add 2 images to trip"));
    refused(&home, &["add-image", "word", "hash", "12", "--dry-run"], "not_found");
    refused(&home, &["add-image", "card", "--exclude", "["], "usage");
    assert_eq!(state(), before);

    home.ok(&import);
    assert_eq!(home.names(), ["a.bmp", "c.bmp", "new.bmp", "packed.bmp"]);
}

#[test]
fn a_watched_folder_leaves_out_what_is_excluded() {
    let world = World::new();
    let alice = alice_with_camera(&world);
    fs::create_dir(world.path("phone/Screenshots")).unwrap();
    world.image("phone/Screenshots/bank.bmp", 2);
    let _up = alice.up(&[]);
    let _watcher = start(&alice, &["watch-folder", "phone", "--exclude", "screenshots"]);
    wait_for_photos(&alice, "camera", 1);

    world.image("phone/Screenshots/later.bmp", 3);
    world.image("phone/second.bmp", 4);
    wait_for_photos(&alice, "camera", 2);
    assert_eq!(alice.names(), ["first.bmp", "second.bmp"]);
}
