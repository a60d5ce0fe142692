//! Watched folders: what they notice, what they try again, and which album they feed.

use std::fs;

use crate::world::output::Capture as _;
use crate::world::{Home, Up, World, bitmap, wait_for};

/// Alice's home with the album `camera`, and the folder `phone` with one photo.
fn alice_with_camera(world: &World) -> Home<'_> {
    let alice = world.home("alice");
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "camera"]);

    fs::create_dir(world.path("phone")).unwrap();
    world.image("phone/first.bmp", 1);
    alice
}

fn start(home: &Home<'_>, words: &[&str]) -> Up {
    Up::not_ready(home.command(words).capture_output().spawn().unwrap())
}

fn names_in(home: &Home<'_>, album: &str) -> Vec<String> {
    let images = home.json(&["get-images", "--album", album]);
    let names = images["images"].as_array().unwrap().iter().map(|image| &image["name"]);
    names.map(|name| name.as_str().unwrap().to_owned()).collect()
}

fn wait_for_photos(home: &Home<'_>, album: &str, count: usize) {
    wait_for(&format!("{count} photos in {album}"), || (names_in(home, album).len() == count).then_some(()));
}

#[test]
fn a_quiet_folder_notices_new_subfolders_and_files_that_are_overwritten() {
    let world = World::new();
    let alice = alice_with_camera(&world);
    let _up = alice.up(&[]);
    let _watcher = start(&alice, &["watch-folder", "phone"]);
    wait_for_photos(&alice, "camera", 1);

    fs::create_dir_all(world.path("phone/2027/june")).unwrap();
    world.image("phone/2027/june/second.bmp", 2);
    wait_for_photos(&alice, "camera", 2);

    fs::write(world.path("phone/2027/june/second.bmp"), bitmap(20, 20)).unwrap();
    wait_for_photos(&alice, "camera", 3);
}
