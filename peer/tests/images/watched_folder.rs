//! Watched folders: what they notice, what they try again, and which album they feed.

use std::fs;

use serde_json::Value;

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

fn watch_job(home: &Home<'_>) -> Option<Value> {
    let status = home.json(&["status"]);
    status["jobs"].as_array().unwrap().iter().find(|job| job["kind"] == "watch").cloned()
}

/// Reading one file fails for a while, as on a network share. The link leads to `/proc/self/mem`, where every read at the start fails
/// with an input/output error.
#[test]
#[cfg(target_os = "linux")]
fn a_photo_that_cannot_be_read_is_reported_and_tried_again() {
    use std::os::unix::fs::symlink;

    let world = World::new();
    let alice = alice_with_camera(&world);
    symlink("/proc/self/mem", world.path("on-share")).unwrap();
    symlink(world.path("on-share"), world.path("phone/unread.bmp")).unwrap();
    fs::write(world.path("phone/text.bmp"), "no picture").unwrap();
    let wait_for_report = || {
        let job = wait_for("the report", || watch_job(&alice).filter(|job| job["state"] == "attention"));
        assert_eq!(job["lacking"], 1, "{job}");
        assert!(job["error"]["message"].as_str().unwrap().contains("unread.bmp: cannot be read"), "{job}");
    };

    let _up = alice.up(&[]);
    let log = fs::File::create(world.path("log")).unwrap();
    let watcher = Up::not_ready(
        alice.command(&["watch-folder", "phone"]).capture_output().stderr(log).spawn().unwrap(),
    );
    wait_for_report();
    assert_eq!(names_in(&alice, "camera"), ["first.bmp"]);
    assert_eq!(alice.run(&["sync"], "").code, 7);
    assert!(fs::read_to_string(world.path("log")).unwrap().contains("text.bmp"));

    // After a restart the unread file is tried again, but the one that is no picture is not.
    watcher.kill();
    let log = fs::File::create(world.path("log")).unwrap();
    let _watcher = Up::not_ready(
        alice.command(&["watch-folder", "phone"]).capture_output().stderr(log).spawn().unwrap(),
    );
    let log = wait_for("another try", || {
        fs::read_to_string(world.path("log")).ok().filter(|log| log.contains("unread.bmp"))
    });
    assert!(!log.contains("text.bmp"), "{log}");
    wait_for_report();

    world.image("readable", 2);
    fs::rename(world.path("readable"), world.path("on-share")).unwrap();
    wait_for_photos(&alice, "camera", 2);
    wait_for("the end of the report", || watch_job(&alice).filter(|job| job["state"] == "fine"));
}

/// The file itself never changes here, so only a retry can add it.
#[test]
fn a_photo_that_could_not_be_stored_is_added_without_a_restart() {
    let world = World::new();
    let alice = alice_with_camera(&world);
    let _up = alice.up(&[]);

    // A file is in the place of the folder in which the photo would be stored.
    let hash = blake3::hash(&fs::read(world.path("phone/first.bmp")).unwrap()).to_hex();
    let obstacle = world.path("alice/blobs").join(&hash[..2]);
    let _ = fs::remove_dir(&obstacle);
    fs::write(&obstacle, "").unwrap();

    let _watcher = start(&alice, &["watch-folder", "phone"]);
    wait_for("the report", || watch_job(&alice).filter(|job| job["lacking"] == 1));
    assert!(alice.ok(&["status"]).contains("PROBLEM"));

    platform::scratch::remove_file(&obstacle).unwrap();
    wait_for_photos(&alice, "camera", 1);
}
