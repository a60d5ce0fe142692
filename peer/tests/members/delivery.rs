//! What `sync`, a command from the shell and the prompt say of files that have not reached the other members.

use rustix::process::Signal;
use serde_json::{Value, json};

use crate::world::output::Capture as _;
use crate::world::terminal::Person;
use crate::world::{Up, World, wait_for};

const UNSENT: &str = "trip: nobody else is known to have 2 files of yours yet";

/// Alice and Bob in one album, with two pictures that are not added yet.
fn two_members(world: &World) -> (Up, Up) {
    let mut peers = world.trip(&["alice", "bob"]);
    world.image("a.bmp", 1);
    world.image("b.bmp", 2);
    (peers.remove(0), peers.remove(0))
}

/// Bob gets every edit but can store no file: a file stands where his folder for them was.
fn break_store(world: &World) {
    std::fs::rename(world.path("bob/blobs"), world.path("bob/blobs-away")).unwrap();
    std::fs::write(world.path("bob/blobs"), "").unwrap();
}

#[test]
fn sync_waits_for_the_bytes_of_others_and_says_how_far_they_are() {
    let world = World::new();
    let (_alice, _bob) = two_members(&world);
    let alice = world.home("alice");
    alice.ok(&["add-image", "a.bmp"]);
    assert_eq!(alice.ok(&["sync"]), "trip: in sync with bob, all images downloaded\n");
    assert_eq!(world.home("bob").json(&["status"])["pending_images"], 0);

    break_store(&world);
    alice.ok(&["add-image", "b.bmp"]);
    let run = wait_for("bob's answer", || {
        let run = alice.run(&["sync", "--timeout", "1s", "--json"], "");
        assert_eq!(run.code, 7, "{run:?}");
        run.out.contains("behind").then_some(run)
    });
    let report: Value = serde_json::from_str(&run.out).unwrap();
    assert_eq!((&report["synced"], &report["awaited"]), (&json!(false), &json!(["bob"])));
    let bob = &report["behind"][0];
    assert_eq!((&bob["user"], &bob["images"], &bob["of"]), (&json!("bob"), &json!(1), &json!(2)));
    assert!(bob["missing_bytes"].as_u64().unwrap() >= 78);

    std::fs::remove_file(world.path("bob/blobs")).unwrap();
    std::fs::rename(world.path("bob/blobs-away"), world.path("bob/blobs")).unwrap();
    world.home("bob").ok(&["sync"]);
    alice.ok(&["sync"]);
}

/// A member tells of new files only four times a second. The lines of one script follow each other more quickly than that.
#[test]
fn the_copies_that_sync_has_waited_for_are_counted_when_it_ends() {
    const ROUNDS: u8 = 16;
    let world = World::new();
    let _peers = world.trip(&["alice", "bob", "carol"]);

    let mut script = String::new();
    for number in 0..ROUNDS {
        let name = format!("{number}.bmp");
        world.image(&name, number);
        script += &format!("/addImage {name}\n/sync\n/getImages --name {name}\n");
    }
    let run = world.home("alice").run(&["--json"], &script);
    assert_eq!(run.code, 0, "{run:?}");

    let answers = run.out.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let lists = answers.filter(|answer| answer["in_album"].is_number());
    let copies: Vec<u64> = lists.map(|list| list["images"][0]["copies"].as_u64().unwrap()).collect();
    assert_eq!(copies, [3; ROUNDS as usize]);
}

#[test]
fn a_command_that_ends_before_anybody_has_its_files_says_so() {
    let world = World::new();
    let (alice_up, bob_up) = two_members(&world);
    assert_eq!(alice_up.end(), 0);
    let alice = world.home("alice");

    bob_up.signal(Signal::STOP);
    let run = alice.run(&["add-image", "a.bmp", "b.bmp"], "");
    assert!(run.code == 0 && run.err.contains(UNSENT) && run.err.contains("calotype up"), "{run:?}");
    let run = alice.run(&["rate-image", "a.bmp", "5"], "");
    assert!(run.code == 0 && !run.err.contains("nobody else"), "it has added nothing: {run:?}");
    bob_up.signal(Signal::CONT);

    // Bob is online and is sent the files, but they do not arrive.
    break_store(&world);
    world.image("c.bmp", 3);
    world.image("d.bmp", 4);
    let run = alice.run(&["--json"], "/addImage c.bmp d.bmp\n");
    assert!(run.code == 0 && run.err.contains(UNSENT), "{run:?}");
}

#[test]
fn nothing_is_said_of_files_that_arrived_or_that_nobody_waits_for() {
    let world = World::new();
    let (alice_up, _bob) = two_members(&world);
    assert_eq!(alice_up.end(), 0);
    let alice = world.home("alice");
    let run = alice.run(&[], "/addImage a.bmp\n/sync\n");
    assert!(run.code == 0 && !run.err.contains("nobody else"), "{run:?}");
    let run = alice.run(&[], "/createAlbum private\n/addImage b.bmp\n");
    assert!(run.code == 0 && !run.err.contains("nobody else"), "{run:?}");
}

#[test]
fn the_prompt_says_at_its_end_which_files_are_still_only_here() {
    let world = World::new();
    let (alice_up, _bob) = two_members(&world);
    break_store(&world);
    world.home("alice").ok(&["add-image", "a.bmp"]);
    assert_eq!(alice_up.end(), 0);
    let mut alice = Person::sit(&world, "alice");
    alice.until("bob in the prompt", |screen| screen.has("(1 peer)"));
    alice.does("/addImage b.bmp", "added");
    alice.types("/quit\r");
    let (screen, code) = alice.last();
    assert!(code == 0 && screen.contains(UNSENT), "{screen}");
}

#[test]
fn a_photo_that_came_back_from_the_trash_is_no_only_copy() {
    let world = World::new();
    let (alice_up, _bob) = two_members(&world);
    let alice = world.home("alice");
    alice.ok(&["add-image", "a.bmp"]);
    alice.ok(&["sync"]);
    alice.ok(&["remove-image", "a.bmp"]);
    alice.ok(&["sync"]);
    assert_eq!(alice_up.end(), 0);

    let _alice_up = alice.up(&[]);
    alice.ok(&["sync"]);
    alice.ok(&["restore", "a.bmp"]);
    wait_for("bob's copy", || (alice.json(&["status"])["only_copies"] == 0).then_some(()));
}

#[test]
fn up_says_at_its_end_which_files_are_still_only_here() {
    let world = World::new();
    let (alice_up, bob_up) = two_members(&world);
    assert_eq!((alice_up.end(), bob_up.end()), (0, 0));

    let alice = world.home("alice");
    let log = std::fs::File::create(world.path("log")).unwrap();
    let mut command = alice.command(&["up", "--ready-file", "restarted.json"]);
    let up = Up::not_ready(command.capture_output().stderr(log).spawn().unwrap());
    wait_for("the start", || world.path("restarted.json").exists().then_some(()));

    alice.ok(&["add-image", "a.bmp", "b.bmp"]);
    assert_eq!(up.end(), 0);
    let log = std::fs::read_to_string(world.path("log")).unwrap();
    assert!(log.contains(UNSENT), "{log}");
}
