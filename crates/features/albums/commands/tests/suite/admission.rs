//! What the members of an album get of the photos that enter it. ExifTool reads the files that the member has got.

use std::fs;
use std::process::Command;

use cli::api::{Consent, EnterAlbum};
use serde_json::{Value, json};

use crate::readers::{are_installed, output_of};
use testkit::films::write_film;
use testkit::output::Capture as _;
use testkit::places::{COLOSSEUM, photo};
use testkit::set_ups::refused;
use testkit::{Home, Up, World, wait_for};

/// Alice and Bob share `trip`. Alice's current album is her private `mine`.
fn trip_and_mine(world: &World) -> (Home<'_>, Home<'_>, Vec<Up>) {
    let peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    alice.ok(&["create-album", "mine"]);
    (alice, world.home("bob"), peers)
}

fn names_in(home: &Home<'_>, album: &str) -> Vec<String> {
    testkit::places::listed(home, &["get-images", "--album", album, "--no-stacks", "--sort", "name"])
}

fn wait_for_names(home: &Home<'_>, album: &str, names: &[&str]) {
    wait_for(&format!("{names:?} in {album}"), || (names_in(home, album) == names).then_some(()));
}

/// Runs a command that has to ask, where nobody can be asked. Returns its message.
fn asked(home: &Home<'_>, words: &[&str]) -> String {
    let message = refused(home, words, "usage");
    assert!(message.contains("nobody can be asked"), "{message}");
    message
}

fn positions_in(world: &World, folder: &str) -> String {
    let flags = ["-q", "-r", "-if", "$GPSLatitude =~ /[1-9]/", "-p", "$FileName"];
    let output = Command::new("exiftool").args(flags).arg(world.path(folder)).output().unwrap();
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn with_strip_gps_a_copy_reaches_the_members_without_its_place_and_with_all_else() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let (alice, bob, _peers) = trip_and_mine(&world);
    photo(&world, "rome.jpg", &COLOSSEUM);
    photo(&world, "scan.jpg", &[]);
    write_film(&world.path("walk.mov"), 100_000);
    alice.ok(&["add-image", "rome.jpg", "scan.jpg", "walk.mov"]);
    alice.ok(&["set-place", "scan.jpg", "--to", "48.1374,11.5755"]);
    alice.ok(&["filter", "rome.jpg", "invert", "--show", "--as", "dark.jpg"]);
    alice.ok(&["caption", "rome.jpg", "At the arena"]);
    alice.ok(&["tag", "ruins", "rome.jpg"]);
    alice.ok(&["rate-image", "rome.jpg", "4"]);
    alice.ok(&["export", "before", "--no-stacks"]);
    assert_eq!(positions_in(&world, "before").lines().filter(|name| !name.ends_with(".xmp")).count(), 3);

    alice.ok(&["config", "set", "strip_gps", "true"]);
    let copied = alice.json(&["copy-image", "*", "--to", "trip"]);
    assert_eq!(copied["stripped"], json!(["rome.jpg", "walk.mov", "dark.jpg"]));

    let all = ["dark.jpg", "rome.jpg", "scan.jpg", "walk.mov"];
    wait_for_names(&bob, "trip", &all);
    bob.ok(&["export", "got", "--no-stacks"]);
    assert_eq!(positions_in(&world, "got"), "");
    assert_eq!(bob.json(&["get-images", "--place", "Munich"])["images"], json!([]));

    // The edit is still the shown version of its photo, and its pixels are what its recipe gives.
    let rome = bob.ok(&["info", "rome.jpg"]);
    assert!(["At the arena", "ruins", "dark.jpg", "4"].iter().all(|text| rome.contains(text)), "{rome}");
    let verified = bob.run(&["verify", "dark.jpg"], "");
    assert!((verified.out + &verified.err).contains("its pixels are right"));

    // Neither another copy nor the file itself is new to the album.
    assert_eq!(alice.json(&["copy-image", "*", "--to", "trip"])["copied"], json!([]));
    assert_eq!(alice.json(&["add-image", "rome.jpg", "walk.mov", "--album", "trip"])["added"], json!([]));
    assert_eq!(names_in(&alice, "trip"), all);

    // A private album gets the files as they are.
    alice.ok(&["create-album", "archive"]);
    let kept = alice.json(&["copy-image", "*", "--album", "mine", "--to", "archive"]);
    assert_eq!(kept["stripped"], Value::Null);
    assert!(
        asked(&alice, &["add-user", "bob"]).contains("tell the location of rome.jpg, scan.jpg and walk.mov")
    );
    asked(&alice, &["guest-link", "--originals"]);
    alice.ok(&["guest-link"]);

    // Only a curator can get a photo out of the trash.
    alice.ok(&["remove-image", "*", "--yes"]);
    alice.ok(&["add-user", "bob"]);
    assert!(asked(&alice, &["set-role", "bob", "curator"]).contains("can restore the photos in the trash"));

    let hand_over = ["set-role", "bob", "owner", "--password-file", "pw"];
    assert!(asked(&alice, &hand_over).contains("can restore the photos in the trash"));
    alice.ok(&[&hand_over[..], &["--yes"]].concat());
}

#[test]
fn an_owner_who_follows_a_contributor_is_asked_about_her_trash() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    photo(&world, "rome.jpg", &COLOSSEUM);
    alice.ok(&["add-image", "rome.jpg"]);
    alice.ok(&["remove-image", "rome.jpg", "--yes"]);
    alice.ok(&["config", "set", "strip_gps", "true"]);
    world.sync(&["alice", "bob"]);

    let continued = bob.json(&["continue-album", "--yes"]);
    let successor = continued["albums"][0]["album_id"].as_str().unwrap().to_owned();
    wait_for("the offer", || {
        alice.run(&["enter-album", &successor], "").err.contains("follows another").then_some(())
    });

    // The request after a yes to the first question.
    let follow =
        EnterAlbum { consent: Consent::All, may_return: true, ..EnterAlbum::new(successor.as_str()) };
    let refusal = peers[0].control().ask(follow.into()).unwrap_err();
    assert!(refusal.as_ref().is_some_and(|it| it.contains("the photos in the trash")), "{refusal:?}");
    let is_followed = || alice.json(&["enter-album", "trip"])["album_id"] == successor;
    assert!(!is_followed());

    alice.ok(&["enter-album", &successor, "--yes"]);
    assert!(is_followed());
}

#[test]
fn a_move_without_the_place_is_undone_whole_and_an_unchecked_file_stops_it() {
    if !are_installed(&["exiftool", "ffmpeg"]) {
        return;
    }
    let world = World::new();
    let (alice, _bob, _peers) = trip_and_mine(&world);
    photo(&world, "rome.jpg", &COLOSSEUM);
    let film = "-v error -f lavfi -i testsrc=size=64x64:duration=0.2 -metadata location=+41.89+012.49/";
    output_of(Command::new("ffmpeg").args(film.split(' ')).arg(world.path("old.mkv")));
    alice.ok(&["add-image", "rome.jpg", "old.mkv"]);
    alice.ok(&["config", "set", "strip_gps", "true"]);

    let why = refused(&alice, &["move-image", "*", "--to", "trip"], "partial");
    assert!(why.contains("old.mkv: its location cannot be removed"), "{why}");
    assert_eq!(names_in(&alice, "trip"), [""; 0]);

    let moved = alice.run(&["move-image", "rome.jpg", "--to", "trip"], "");
    assert!(moved.err.contains("the files with the location are in the trash of mine"), "{moved:?}");
    alice.ok(&["undo"]);
    assert_eq!(names_in(&alice, "trip"), [""; 0]);
    alice.ok(&["save", "rome.jpg", "back.jpg", "--original"]);
    assert_eq!(fs::read(world.path("back.jpg")).unwrap(), fs::read(world.path("rome.jpg")).unwrap());
}

#[test]
fn the_comments_of_a_private_album_stay_behind_unless_they_are_asked_for() {
    let world = World::new();
    let (alice, _bob, _peers) = trip_and_mine(&world);
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    alice.ok(&["comment", "a.bmp", "bob looks tired"]);
    let has_comment = |album: &str| alice.ok(&["comments", "a.bmp", "--album", album]).contains("tired");

    assert_eq!(alice.json(&["copy-image", "a.bmp", "--to", "trip"])["private_comments_left"], 1);
    assert!(!has_comment("trip"));

    alice.ok(&["create-album", "archive"]);
    alice.ok(&["copy-image", "a.bmp", "--album", "mine", "--to", "archive"]);
    assert!(has_comment("archive"));

    alice.ok(&["copy-image", "a.bmp", "--to", "trip", "--comments", "own"]);
    assert!(has_comment("trip"));
}

#[test]
fn a_library_with_hidden_photos_enters_a_shared_album_only_after_a_yes() {
    let world = World::new();
    let (alice, _bob, _peers) = trip_and_mine(&world);
    fs::create_dir_all(world.path("immich/library/admin")).unwrap();
    fs::write(world.path("immich/library/.immich"), "").unwrap();
    world.image("immich/library/admin/hidden.bmp", 1);

    let why = asked(&alice, &["add-image", "immich", "--album", "trip"]);
    assert!(why.contains("hidden or deleted in the library"), "{why}");
    std::os::unix::fs::symlink(world.path("immich/library/admin"), world.path("link")).unwrap();
    asked(&alice, &["add-image", "link", "--album", "trip"]);
    alice.ok(&["add-image", "immich", "--album", "trip", "--dry-run"]);
    alice.ok(&["add-image", "immich", "--album", "mine"]);

    // A yes to a folder is no yes to a library that turns up in it.
    let watch = ["watch-folder", "immich", "--album", "trip", "--yes"];
    let watcher = Up::not_ready(alice.command(&watch).capture_output().spawn().unwrap());
    wait_for("the refusal", || alice.ok(&["status"]).contains("library of another program").then_some(()));
    drop(watcher);
    assert_eq!(names_in(&alice, "trip"), [""; 0]);

    alice.ok(&["add-image", "immich", "--album", "trip", "--yes"]);
    assert_eq!(names_in(&alice, "trip"), ["hidden.bmp"]);
}

#[test]
fn a_restore_in_all_albums_asks_before_it_guesses_a_shared_one() {
    let world = World::new();
    let (alice, _bob, _peers) = trip_and_mine(&world);
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    alice.ok(&["copy-image", "a.bmp", "--to", "trip"]);

    // One command has removed it from both, so nothing is guessed.
    alice.ok(&["remove-image", "a.bmp", "--all-albums", "--yes"]);
    alice.ok(&["restore", "a.bmp", "--all-albums"]);
    assert_eq!(names_in(&alice, "trip"), ["a.bmp"]);

    // The times of removals are in seconds.
    alice.ok(&["remove-image", "a.bmp", "--album", "mine"]);
    let second = || std::time::UNIX_EPOCH.elapsed().unwrap().as_secs();
    let first_removal = second();
    wait_for("the next second", || (second() > first_removal).then_some(()));
    alice.ok(&["remove-image", "a.bmp", "--album", "trip"]);

    let why = asked(&alice, &["restore", "a.bmp", "--all-albums"]);
    assert!(
        why.contains("a.bmp would return to trip, although another command has removed it from mine"),
        "{why}"
    );
    assert_eq!(names_in(&alice, "trip"), [""; 0]);

    let mut person = testkit::terminal::Person::sit(&world, "alice");
    person.until("the prompt", |screen| screen.has("alice@mine"));
    person.types("/restore a.bmp --all-albums\r");
    person.until("the question", |screen| screen.has("Share it? Type yes:"));
    person.types("yes\r");
    wait_for_names(&alice, "trip", &["a.bmp"]);
    assert_eq!(names_in(&alice, "mine"), [""; 0]);

    // The user may mean a removal from `mine` that has not arrived here, or that is undone already.
    alice.ok(&["remove-image", "a.bmp", "--album", "trip"]);
    alice.ok(&["restore", "a.bmp", "--album", "mine"]);
    assert!(asked(&alice, &["restore", "a*", "--all-albums"]).contains("a.bmp is still in mine"));
}

#[test]
fn a_restore_in_all_albums_knows_a_copy_without_its_place() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let (alice, _bob, _peers) = trip_and_mine(&world);
    photo(&world, "rome.jpg", &COLOSSEUM);
    alice.ok(&["add-image", "rome.jpg"]);
    alice.ok(&["config", "set", "strip_gps", "true"]);
    alice.ok(&["copy-image", "rome.jpg", "--to", "trip"]);
    for album in ["trip", "mine"] {
        alice.ok(&["remove-image", "rome.jpg", "--album", album]);
    }

    asked(&alice, &["restore", "rome*", "--all-albums"]);
    assert_eq!(names_in(&alice, "trip"), [""; 0]);
}

#[test]
fn a_list_in_one_excluded_pattern_is_doubted() {
    let world = World::new();
    let alice = testkit::set_ups::album(&world);
    fs::create_dir_all(world.path("card/Private")).unwrap();
    world.image("card/Private/d.bmp", 4);

    assert!(asked(&alice, &["add-image", "card", "--exclude", "Private,*.CR3"]).contains("is not left out"));
}

#[test]
fn a_photo_returns_to_a_shared_album_with_its_place_or_its_face_only_after_a_yes() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let (alice, _bob, _peers) = trip_and_mine(&world);
    photo(&world, "rome.jpg", &COLOSSEUM);
    photo(&world, "kid.jpg", &[]);
    photo(&world, "plain.jpg", &[]);
    let added = alice.json(&["add-image", "kid.jpg"])["added"][0].take();
    alice.ok(&["add-image", "rome.jpg", "kid.jpg", "plain.jpg", "--album", "trip"]);
    alice.ok(&["remove-image", "*", "--album", "trip", "--yes"]);

    alice.ok(&["filter", "kid.jpg", "hide:4,4,16,16", "--show"]);
    alice.ok(&["config", "set", "strip_gps", "true"]);
    let in_trip = |words: &[&str]| asked(&alice, &[words, &["--album", "trip"]].concat());

    assert!(in_trip(&["restore", "rome.jpg"]).contains("may tell where it was taken"));
    assert!(in_trip(&["restore", "kid.jpg"]).contains("the part of kid.jpg that the album mine hides"));
    in_trip(&["undo"]);
    in_trip(&["add-image", "again.jpg", added["hash"].as_str().unwrap(), &added["size"].to_string()]);
    assert_eq!(names_in(&alice, "trip"), [""; 0]);

    alice.ok(&["restore", "plain.jpg", "--album", "trip"]);
    alice.ok(&["restore", "*", "--album", "trip", "--yes"]);
    assert_eq!(names_in(&alice, "trip"), ["kid.jpg", "plain.jpg", "rome.jpg"]);
}

#[test]
fn a_watched_folder_needs_the_yes_that_a_phone_needs() {
    let world = World::new();
    let _peers = ["bob", "carol"].map(|user| world.up(user, &["--register"]));
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "camera"]);
    fs::create_dir(world.path("phone")).unwrap();
    world.image("phone/1.bmp", 1);

    // Sharing asks, also before the folder has ever been watched.
    alice.ok(&["config", "set", "watch_folder", "phone", "--album", "camera"]);
    for sharing in [&["add-user", "bob"][..], &["guest-link"]] {
        assert!(asked(&alice, sharing).contains("camera gets all that comes from the folder"));
    }
    let up = world.up("alice", &[]);
    alice.ok(&["add-user", "bob", "--role", "curator", "--yes"]);
    bob.ok(&["enter-album", "camera"]);
    wait_for_names(&bob, "camera", &["1.bmp"]);

    // That yes does not cover whom Bob lets in.
    bob.ok(&["add-user", "carol"]);
    world.sync(&["alice", "bob"]);
    world.image("phone/2.bmp", 2);
    let id = alice.json(&["connections"])["watched_folders"][0]["id"].as_str().unwrap().to_owned();
    wait_for("the file to wait", || alice.ok(&["status"]).contains("new files wait").then_some(()));
    assert!(alice.ok(&["connections"]).contains(&format!("connections --agree {id}")));
    assert_eq!(names_in(&alice, "camera"), ["1.bmp"]);

    assert!(asked(&alice, &["connections", "--agree", &id]).contains("bob and carol"));
    alice.ok(&["connections", "--agree", &id, "--yes"]);
    wait_for_names(&bob, "camera", &["1.bmp", "2.bmp"]);

    // Once the setting is gone, nothing asks any more.
    drop(up);
    alice.ok(&["config", "unset", "watch_folder"]);
    alice.ok(&["guest-link"]);
}

#[test]
fn watching_for_a_shared_album_asks_once() {
    let world = World::new();
    let (alice, bob, _peers) = trip_and_mine(&world);
    fs::create_dir(world.path("phone")).unwrap();
    let watch = ["watch-folder", "phone", "--album", "trip"];

    assert!(asked(&alice, &watch).contains("would go to trip, and be seen by bob"));
    asked(&alice, &["config", "set", "watch_folder", "phone", "--album", "trip"]);
    assert!(!alice.ok(&["config", "show"]).contains("phone"));
    assert_eq!(alice.json(&["connections"])["watched_folders"], Value::Null);

    for (flags, names) in [(&["--yes"][..], &["1.bmp"][..]), (&[], &["1.bmp", "2.bmp"])] {
        world.image(&format!("phone/{}.bmp", names.len()), names.len() as u8);
        let _watcher = Up::not_ready(alice.command(&watch).args(flags).capture_output().spawn().unwrap());
        wait_for_names(&bob, "trip", names);
    }
}
