//! Watched folders: what they notice, what they try again, and which album they feed.

use std::fs;

use serde_json::Value;

use crate::world::output::Capture as _;
use crate::world::{Home, Up, World, bitmap, wait_for};

/// Alice's home with the album `camera`, and the folder `phone` with one photo.
pub(super) fn alice_with_camera(world: &World) -> Home<'_> {
    let alice = world.home("alice");
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "camera"]);

    fs::create_dir(world.path("phone")).unwrap();
    world.image("phone/first.bmp", 1);
    alice
}

pub(super) fn start(home: &Home<'_>, words: &[&str]) -> Up {
    Up::not_ready(home.command(words).capture_output().spawn().unwrap())
}

fn names_in(home: &Home<'_>, album: &str) -> Vec<String> {
    let images = home.json(&["get-images", "--album", album]);
    let names = images["images"].as_array().unwrap().iter().map(|image| &image["name"]);
    names.map(|name| name.as_str().unwrap().to_owned()).collect()
}

pub(super) fn wait_for_photos(home: &Home<'_>, album: &str, count: usize) {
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

#[test]
fn a_replacement_with_the_same_size_and_time_is_noticed() {
    let world = World::new();
    let alice = alice_with_camera(&world);
    let _up = alice.up(&[]);
    let _watcher = start(&alice, &["watch-folder", "phone"]);
    wait_for_photos(&alice, "camera", 1);

    let watched = world.path("phone/first.bmp");
    let before = watched.metadata().unwrap();
    world.image("other.bmp", 2);
    let other = fs::File::options().write(true).open(world.path("other.bmp")).unwrap();
    other.set_modified(before.modified().unwrap()).unwrap();
    assert_eq!(other.metadata().unwrap().len(), before.len());
    drop(other);

    fs::rename(world.path("other.bmp"), watched).unwrap();
    wait_for_photos(&alice, "camera", 2);
}

#[test]
#[cfg(unix)]
fn a_file_that_is_overwritten_in_place_is_noticed_although_its_time_is_set_back() {
    let world = World::new();
    let alice = alice_with_camera(&world);
    let _up = alice.up(&[]);
    let watcher = start(&alice, &["watch-folder", "phone"]);
    wait_for_photos(&alice, "camera", 1);

    let watched = world.path("phone/first.bmp");
    let before = watched.metadata().unwrap();
    let overwrite = |seed| {
        world.image("phone/first.bmp", seed);
        let file = fs::File::options().write(true).open(&watched).unwrap();
        file.set_modified(before.modified().unwrap()).unwrap();

        let after = file.metadata().unwrap();
        assert_eq!((after.len(), after.created().ok()), (before.len(), before.created().ok()));
    };
    overwrite(2);
    wait_for_photos(&alice, "camera", 2);

    // A new watcher has only the notes in the database to go by.
    drop(watcher);
    overwrite(3);
    let _watcher = start(&alice, &["watch-folder", "phone"]);
    wait_for_photos(&alice, "camera", 3);
}

pub(super) fn watch_job(home: &Home<'_>) -> Option<Value> {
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

fn wait_until_watching(home: &Home<'_>, album: &str) {
    wait_for(album, || watch_job(home).filter(|job| job["album"] == album));
}

/// Writes the setting as an editor or a released version does, without a note of its home and album.
fn write_setting(world: &World) {
    fs::create_dir_all(world.path(".config/calotype")).unwrap();
    let line = format!("watch_folder = {:?}\n", world.path("phone").display().to_string());
    fs::write(world.path(".config/calotype/config.toml"), line).unwrap();
}

#[test]
fn the_setting_feeds_one_album_whichever_is_entered_later() {
    let world = World::new();
    let alice = alice_with_camera(&world);
    alice.ok(&["config", "set", "watch_folder", "phone"]);
    let up = alice.up(&[]);
    wait_for_photos(&alice, "camera", 1);

    let bob = world.home("bob");
    let _bobs = world.up("bob", &["--register"]);
    bob.ok(&["create-album", "club"]);
    bob.ok(&["add-user", "alice"]);
    alice.ok(&["enter-album", "club"]);
    world.image("phone/second.bmp", 2);
    wait_for_photos(&alice, "camera", 2);

    // No file is left by which the album could be found, and its name has changed.
    alice.ok(&["rename-album", "private", "--album", "camera"]);
    assert_eq!(up.end(), 0);
    fs::rename(world.path("phone"), world.path("emptied")).unwrap();
    fs::create_dir(world.path("phone")).unwrap();
    world.image("phone/third.bmp", 3);
    let up = alice.up(&["--album", "club"]);
    wait_for_photos(&alice, "private", 3);
    assert!(alice.ok(&["status"]).contains("phone, for the album private"));
    assert!(names_in(&alice, "club").is_empty() && names_in(&bob, "club").is_empty());
    assert_eq!(watch_job(&bob), None, "his home reads the same setting");

    // Only a person changes the album.
    assert_eq!(
        alice.json(&["config", "set", "watch_folder", "phone", "--album", "club", "--yes"])["needs_restart"],
        true
    );
    assert_eq!(up.end(), 0);
    let _up = alice.up(&[]);
    wait_for_photos(&alice, "club", 1);
}

#[test]
fn another_home_leaves_the_folder_alone_but_a_moved_home_goes_on() {
    let world = World::new();
    let alice = alice_with_camera(&world);
    alice.ok(&["config", "set", "watch_folder", "phone"]);
    let bob = world.home("bob");
    bob.ok(&["register", "bob", "--password-file", "pw"]);
    bob.ok(&["create-album", "club"]);
    let start_bob_until = |words: &str| {
        let log = fs::File::create(world.path("log")).unwrap();
        let up = Up::not_ready(bob.command(&["up", "--album", "club"]).stderr(log).spawn().unwrap());
        wait_for(words, || fs::read_to_string(world.path("log")).unwrap().contains(words).then_some(()));
        assert_eq!(up.end(), 0);
    };

    start_bob_until("it feeds the home");
    let up = alice.up(&[]);
    wait_for_photos(&alice, "camera", 1);
    assert_eq!(up.end(), 0);

    fs::rename(world.path("alice"), world.path("moved")).unwrap();
    start_bob_until("error:");
    assert!(names_in(&bob, "club").is_empty());
    let moved = world.home("moved");
    let _up = moved.up(&[]);
    wait_until_watching(&moved, "camera");
}

#[test]
fn a_typed_watcher_keeps_its_album() {
    let world = World::new();
    let alice = alice_with_camera(&world);
    let _up = alice.up(&[]);
    let watcher = start(&alice, &["watch-folder", "phone"]);
    wait_for_photos(&alice, "camera", 1);

    alice.ok(&["create-album", "party"]);
    world.image("phone/second.bmp", 2);
    wait_for_photos(&alice, "camera", 2);

    watcher.kill();
    world.image("phone/third.bmp", 3);
    let _watcher = start(&alice, &["watch-folder", "phone"]);
    wait_for_photos(&alice, "camera", 3);
    assert!(names_in(&alice, "party").is_empty());
}

#[test]
fn an_existing_setting_gets_the_album_that_has_its_files_or_none() {
    let world = World::new();
    let alice = alice_with_camera(&world);
    alice.ok(&["create-album", "party"]);
    write_setting(&world);
    let assert_unclear = |why: &str| {
        let job = wait_for(why, || {
            watch_job(&alice).filter(|job| job["error"]["message"].to_string().contains(why))
        });
        assert_eq!((&job["state"], &job["album"]), (&"attention".into(), &Value::Null));
        assert!(alice.ok(&["status"]).contains("--album NAME"));
    };
    let add_by_typed_watcher = |album: &str| {
        let log = fs::File::create(world.path("log")).unwrap();
        let mut command = alice.command(&["watch-folder", "phone", "--album", album]);
        let mut watcher = Up::not_ready(command.capture_errors().stdout(log).spawn().unwrap());
        wait_for(album, || {
            fs::read_to_string(world.path("log")).unwrap().contains("first.bmp").then_some(())
        });
        watcher.signal(rustix::process::Signal::INT);
        wait_for("its end", || (!watcher.is_alive()).then_some(()));
    };

    let up = alice.up(&[]);
    assert_unclear("none has been chosen");
    assert_eq!(up.end(), 0);

    add_by_typed_watcher("camera");
    let up = alice.up(&[]);
    wait_until_watching(&alice, "camera");
    assert_eq!(up.end(), 0);
    assert!(names_in(&alice, "party").is_empty());

    // A released version has sent the folder to both albums.
    add_by_typed_watcher("party");
    platform::scratch::remove_file(world.path(".config/calotype/watch_folder.json")).unwrap();
    let _up = alice.up(&[]);
    assert_unclear("its files have gone to");
    assert_eq!(alice.run(&["watch-folder", "phone"], "").code, 1);
}

/// The service reads the setting only at its next start, which may be days later.
#[test]
fn a_new_setting_does_not_take_a_shared_album_that_was_entered_since() {
    let world = World::new();
    let alice = alice_with_camera(&world);
    alice.ok(&["config", "set", "watch_folder", "phone"]);
    world.home("bob").ok(&["register", "bob", "--password-file", "pw"]);
    alice.ok(&["create-album", "family"]);
    alice.ok(&["add-user", "bob"]);

    let _up = alice.up(&[]);
    wait_for("the report", || watch_job(&alice).filter(|job| job["error"]["code"] == "ambiguous"));
    assert!(names_in(&alice, "family").is_empty());
}

/// A mistyped setting looks the same as a memory card that is not plugged in.
#[test]
fn a_missing_folder_is_named_in_the_status_and_the_log_until_it_appears() {
    let world = World::new();
    let alice = alice_with_camera(&world);
    alice.ok(&["config", "set", "watch_folder", "card"]);

    let log = fs::File::create(world.path("log")).unwrap();
    let _up = Up::not_ready(alice.command(&["up"]).capture_output().stderr(log).spawn().unwrap());
    let wait_for_line = |words: &str| {
        wait_for(words, || fs::read_to_string(world.path("log")).unwrap().contains(words).then_some(()));
    };
    let is_waiting = || alice.ok(&["status"]).contains("waiting, because the folder cannot be read");

    wait_for_line("card: the folder cannot be read");
    wait_for("the remark in the status", || is_waiting().then_some(()));

    fs::rename(world.path("phone"), world.path("card")).unwrap();
    wait_for_line("card can be read again");
    wait_for_photos(&alice, "camera", 1);
    wait_for("the end of the remark", || (!is_waiting()).then_some(()));
}

#[test]
fn config_set_and_doctor_name_a_missing_folder() {
    let world = World::new();
    let alice = alice_with_camera(&world);
    let has_note = |folder: &str| {
        let run = alice.run(&["config", "set", "watch_folder", folder], "");
        assert_eq!(run.code, 0, "{run:?}");
        format!("{}{}", run.out, run.err).contains("the folder cannot be read now")
    };
    assert!(!has_note("phone"));
    assert!(has_note("card"));

    let _up = alice.up(&[]);
    wait_for("the report", || watch_job(&alice).filter(|job| !job["error"].is_null()));
    let doctor = alice.run(&["doctor"], "");
    assert_eq!(doctor.code, 7, "{doctor:?}");
    assert!(doctor.out.contains("nothing is added from the watched folder"), "{doctor:?}");
    assert!(!doctor.out.contains("no vault, link, phone, folder"), "{doctor:?}");

    fs::rename(world.path("phone"), world.path("card")).unwrap();
    wait_for("the end of the error", || watch_job(&alice).filter(|job| job["error"].is_null()));
    let doctor = alice.run(&["doctor"], "");
    assert!(doctor.out.contains("no vault, link, phone, folder"), "{doctor:?}");
}

#[test]
fn config_set_says_at_once_that_the_named_album_is_not_here() {
    let world = World::new();
    let alice = alice_with_camera(&world);
    let set_for = |album: &str| alice.run(&["config", "set", "watch_folder", "phone", "--album", album], "");
    let check = || {
        let mistyped = set_for("camra");
        assert_eq!(mistyped.code, 0, "{mistyped:?}");
        assert!(mistyped.err.contains("nothing is added") && mistyped.err.contains("camera"), "{mistyped:?}");

        let correct = set_for("camera");
        assert!(correct.code == 0 && !correct.err.contains("nothing is added"), "{correct:?}");
    };

    check();
    let _up = alice.up(&[]);
    check();
}
