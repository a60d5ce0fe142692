//! A member whose home lies on a small disk: a tmpfs that only the test's own processes see.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Command, Stdio};
use std::sync::mpsc::{Receiver, channel};

use serde_json::Value;

use crate::world::namespace::is_in_namespace;
use crate::world::output::Capture as _;
use crate::world::{Home, PATIENCE, Up, World, bitmap, one_digest, wait_for};

/// Runs `test` in a world in which bob's home has a disk of 12 MiB, too small for the database's own reserve. Mounting takes a
/// namespace, so the calling test is started once more in one.
pub(super) fn with_small_disk(test: fn(&World)) {
    if !is_in_namespace(&["--map-root-user", "--mount"]) {
        return;
    }
    let world = World::new();
    let home = world.path("bob");
    std::fs::create_dir(&home).unwrap();
    let mount =
        Command::new("mount").args(["-t", "tmpfs", "-o", "size=12m,mode=0700", "small"]).arg(&home).status();
    assert!(mount.unwrap().success());
    test(&world);
    assert!(Command::new("umount").arg("-l").arg(home).status().unwrap().success());
}

/// Fills bob's disk except for `left` bytes.
pub(super) fn fill(world: &World, left: u64) {
    let mut file = std::fs::File::create(world.path("bob/filler")).unwrap();
    while file.write_all(&[1; 4096]).is_ok() {}
    file.set_len(file.metadata().unwrap().len() - left).unwrap();
}

/// Writes `count` different pictures of 480 kB into the folder `photos`.
pub(super) fn photos(world: &World, count: u8) {
    std::fs::create_dir(world.path("photos")).unwrap();
    for number in 0..count {
        let mut bytes = bitmap(400, 400);
        bytes[100] = number;
        std::fs::write(world.path(&format!("photos/{number}.bmp")), bytes).unwrap();
    }
}

/// Bob's `watch`, once it listens, and its news.
fn watch(world: &World) -> (Up, Receiver<Value>) {
    let mut child = world
        .home("bob")
        .command(&["watch", "--json"])
        .stdout(Stdio::piped())
        .capture_errors()
        .spawn()
        .unwrap();
    let lines = BufReader::new(child.stdout.take().unwrap()).lines().map_while(Result::ok);
    let (sender, news) = channel();
    std::thread::spawn(move || {
        lines.map(|line| serde_json::from_str(&line).unwrap()).try_for_each(|it| sender.send(it))
    });
    wait_for("watch to listen", || {
        world.home("alice").ok(&["say", "listening"]);
        news.try_recv().ok()
    });
    (Up::not_ready(child), news)
}

/// The warnings that bob gets before a last chat line of alice's.
fn warnings(world: &World, news: &Receiver<Value>) -> Vec<String> {
    world.home("alice").ok(&["say", "the end"]);
    let news = std::iter::repeat_with(|| news.recv_timeout(PATIENCE).unwrap());
    let warnings = news.take_while(|news| news["text"] != "the end").filter(|news| news["kind"] == "warning");
    warnings.map(|news| news["text"].as_str().unwrap().to_owned()).collect()
}

fn wait_until_full(home: &Home<'_>, what: &str) {
    wait_for("the status to say so", || (home.json(&["status"])["disk_full"] == what).then_some(()));
    assert!(home.ok(&["status"]).contains("FULL: no space for"));
}

#[test]
fn edits_that_cannot_be_stored_are_not_fetched_until_there_is_room() {
    with_small_disk(|world| {
        let peers = world.trip(&["alice", "bob"]);
        let (alice, bob) = (world.home("alice"), world.home("bob"));
        let (_watch, news) = watch(world);
        world.sync(&["alice", "bob"]);
        fill(world, 0);
        let ops_in = || bob.json(&["net"])["counters"]["ops_in"].as_u64().unwrap();
        let before = ops_in();
        alice.ok(&["say", "one"]);
        wait_for("the line to come", || (ops_in() > before).then_some(()));
        wait_until_full(&bob, "changes");
        // This outlasts several looks at the disk.
        assert_eq!(bob.run(&["sync", "--timeout", "3s"], "").code, 7);
        alice.ok(&["say", "two"]);
        assert_eq!(bob.run(&["sync", "--timeout", "500ms"], "").code, 7);
        assert_eq!(ops_in(), before + 1);

        std::fs::remove_file(world.path("bob/filler")).unwrap();
        one_digest(&[&peers[0].control(), &peers[1].control()]);
        assert_eq!(bob.json(&["status"]).get("disk_full"), None);
        let warnings = warnings(world, &news);
        assert!(
            matches!(&warnings[..], [text] if text.contains("full: no space for changes")),
            "{warnings:?}"
        );
    });
}

#[test]
fn downloads_leave_room_for_edits_and_go_on_when_there_is_more() {
    with_small_disk(|world| {
        let peers = world.trip(&["alice", "bob"]);
        let (alice, bob) = (world.home("alice"), world.home("bob"));
        let (_watch, news) = watch(world);
        fill(world, 4 << 20);
        photos(world, 10);
        alice.ok(&["add-image", "photos"]);
        wait_until_full(&bob, "images");
        for _ in 0..5 {
            bob.ok(&["say", "still here"]);
        }
        one_digest(&[&peers[0].control(), &peers[1].control()]);
        assert!(peers[1].control().status().pending_images > 0);

        std::fs::remove_file(world.path("bob/filler")).unwrap();
        wait_for("all images", || {
            let status = peers[1].control().status();
            (status.pending_images == 0 && status.disk_full.is_none()).then_some(())
        });
        let warnings = warnings(world, &news);
        assert!(matches!(&warnings[..], [text] if text.contains("full: no space for more")), "{warnings:?}");
    });
}

#[test]
fn an_import_leaves_room_for_edits() {
    with_small_disk(|world| {
        let _peer = world.trip(&["bob"]);
        let bob = world.home("bob");
        fill(world, 5 << 20);
        photos(world, 12);
        let import = bob.run(&["add-image", "photos"], "");
        assert!(import.code != 0 && import.err.contains("disk full"), "{import:?}");
        let names = bob.names();
        assert!(!names.is_empty(), "what fits is added");
        // These need more room than the last refused picture can have left.
        for _ in 0..50 {
            bob.ok(&["say", &"x".repeat(1500)]);
        }
        bob.ok(&["rate-image", &names[0], "5"]);
        bob.ok(&["remove-image", &names[0]]);
    });
}

#[test]
fn a_film_that_does_not_fit_hinders_nothing_else() {
    with_small_disk(|world| {
        let peers = world.trip(&["alice", "bob"]);
        let (alice, bob) = (world.home("alice"), world.home("bob"));
        testkit::films::write_film(&world.path("long.mov"), store::BLOB_BYTES_MAX + 1);
        let import = bob.run(&["add-image", "long.mov"], "");
        assert!(import.code != 0 && import.err.contains("disk full"), "{import:?}");
        assert_eq!(std::fs::read_dir(world.path("bob/tmp")).unwrap().count(), 0);

        alice.ok(&["add-image", "long.mov"]);
        wait_until_full(&bob, "images");
        let save = alice.run(&["save", "long.mov", "bob/copy.mov"], "");
        assert!(save.code != 0 && save.err.contains("disk full"), "{save:?}");
        photos(world, 3);
        alice.ok(&["add-image", "photos"]);
        one_digest(&[&peers[0].control(), &peers[1].control()]);
        wait_for("the photos", || (peers[1].control().status().pending_images == 1).then_some(()));
        bob.ok(&["say", "still here"]);
    });
}

#[test]
fn all_albums_are_exported_from_a_full_disk() {
    with_small_disk(|world| {
        let bob = world.home("bob");
        bob.ok(&["register", "bob", "--password-file", "pw"]);
        bob.ok(&["create-album", "trip"]);
        photos(world, 2);
        bob.ok(&["add-image", "photos"]);

        let _up = bob.up(&[]);
        fill(world, 0);
        assert_eq!(bob.json(&["export", "out", "--all-albums"])["albums"][0]["written"], 2);
    });
}

/// Bob has two photos, and no node runs.
fn bob_with_photos(world: &World) -> Home<'_> {
    let bob = world.home("bob");
    photos(world, 2);
    bob.ok(&["register", "bob", "--password-file", "pw"]);
    bob.ok(&["create-album", "trip"]);
    bob.ok(&["add-image", "photos"]);
    bob
}

fn assert_photos_come_out(world: &World, bob: &Home<'_>) {
    assert_eq!(bob.names(), ["0.bmp", "1.bmp"]);
    for line in [
        "export exact", "export small --size 100", "export named --as page-#", "export tree --all-albums",
        "save 0.bmp one.bmp", "backup stick",
    ] {
        bob.ok(&Vec::from_iter(line.split(' ')));
    }
    assert!(world.path("small/1.jpg").exists() && world.path("named/page-2.bmp").exists());

    let rescued = world.home("rescued");
    rescued.ok(&["restore-backup", "stick"]);
    rescued.ok(&["export", "back", "--album", "trip"]);
    assert!(!rescued.ok(&["status"]).contains("/online"));
    assert!(!world.path("rescued/copy-for-reading").exists());
    for name in ["exact/0.bmp", "one.bmp", "back/0.bmp"] {
        assert!(
            std::fs::read(world.path(name)).unwrap() == std::fs::read(world.path("photos/0.bmp")).unwrap(),
            "{name}"
        );
    }
}

#[test]
fn photos_come_off_a_full_disk() {
    with_small_disk(|world| {
        let bob = bob_with_photos(world);
        fill(world, 0);
        assert_eq!(bob.names().len(), 2);

        // That has used up the home's reserve, and another program takes the room.
        std::fs::rename(world.path("bob/filler"), world.path("bob/first-filler")).unwrap();
        fill(world, 0);
        assert_photos_come_out(world, &bob);
    });
}

#[test]
fn a_damaged_file_stays_in_a_home_that_is_read_through_a_copy() {
    with_small_disk(|world| {
        let bob = bob_with_photos(world);
        let mut bytes = std::fs::read(world.path("photos/0.bmp")).unwrap();
        let stored = testkit::set_ups::stored_file(world, "bob", &bytes);
        *bytes.last_mut().unwrap() ^= 1;
        std::fs::remove_file(&stored).unwrap();
        std::fs::write(&stored, &bytes).unwrap();

        fill(world, 0);
        bob.names();
        std::fs::rename(world.path("bob/filler"), world.path("bob/first-filler")).unwrap();
        fill(world, 0);

        let run = bob.run(&["export", "exact"], "");
        assert!(run.code != 0 && world.path("exact/1.bmp").exists(), "{run:?}");
        assert!(std::fs::read(&stored).unwrap() == bytes);
    });
}

#[test]
fn photos_come_off_a_read_only_disk() {
    with_small_disk(|world| {
        let bob = bob_with_photos(world);
        let remount = Command::new("mount").args(["-o", "remount,bind,ro"]).arg(world.path("bob")).status();
        assert!(remount.unwrap().success());

        let change = bob.run(&["rate-image", "0.bmp", "5"], "");
        assert!(change.code != 0 && change.err.contains("its disk is read-only"), "{change:?}");
        assert_photos_come_out(world, &bob);
    });
}
