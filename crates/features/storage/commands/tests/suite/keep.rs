//! Homes that keep less than everything: who holds what, limits, pins, and the last copy.

use serde_json::Value;

use testkit::{Home, World, bitmap, wait_for};

/// Writes `count` different pictures, `side` pixels wide and high, into the folder `photos`.
fn photos(world: &World, count: u8, side: u32) {
    std::fs::create_dir(world.path("photos")).unwrap();
    for number in 0..count {
        let mut bytes = bitmap(side, side);
        bytes[100] = number;
        std::fs::write(world.path(&format!("photos/{number}.bmp")), bytes).unwrap();
    }
}

fn images(home: &Home<'_>) -> Vec<Value> {
    home.json(&["get-images", "--sort", "name"])["images"].as_array().unwrap().clone()
}

fn wait_for_copies(home: &Home<'_>, copies: &[u64]) {
    let counts = || images(home).iter().map(|image| image["copies"].as_u64().unwrap()).collect::<Vec<_>>();
    wait_for("the copies to be counted", || (counts() == copies).then_some(()));
}

fn local_names(home: &Home<'_>) -> Vec<String> {
    let local = images(home).into_iter().filter(|image| image["local"] == true);
    local.map(|image| image["name"].as_str().unwrap().to_owned()).collect()
}

fn bytes_in(folder: &std::path::Path) -> u64 {
    let bytes_of = |entry: std::fs::DirEntry| match entry.metadata() {
        Ok(about) if about.is_dir() => bytes_in(&entry.path()),
        about => about.map_or(0, |about| about.len()),
    };
    std::fs::read_dir(folder).into_iter().flatten().flatten().map(bytes_of).sum()
}

fn assert_exported(world: &World, count: u8) {
    for name in (0..count).map(|number| format!("{number}.bmp")) {
        let read = |folder: &str| std::fs::read(world.path(folder).join(&name)).unwrap();
        assert!(read("out") == read("photos"), "{name}");
    }
}

#[test]
fn holders_are_remembered_while_all_are_off_and_a_former_member_does_not_count() {
    let world = World::new();
    let peers = world.trip(&["alice", "bob", "carol"]);
    let alice = world.home("alice");
    photos(&world, 2, 400);
    alice.ok(&["add-image", "photos/0.bmp"]);
    wait_for_copies(&alice, &[3]);
    assert!(alice.ok(&["status"]).contains("1 photo: on 3 computers"));
    peers.into_iter().for_each(|peer| assert_eq!(peer.end(), 0));

    alice.ok(&["add-image", "photos/1.bmp", "--no-sync"]);
    let holders = &alice.json(&["holders", "0.bmp"])["images"][0]["holders"];
    let users: std::collections::BTreeSet<_> =
        (0..2).map(|at| holders[at]["user"].as_str().unwrap()).collect();
    assert_eq!(users, ["bob", "carol"].into());
    assert!(holders[0]["online"] == false && holders[0]["confirmed"].as_str().unwrap() > "2026");
    let alone = alice.json(&["get-images", "--copies", "1"]);
    assert_eq!((&alone["total"], &alone["images"][0]["name"]), (&1.into(), &"1.bmp".into()));
    assert!(alice.ok(&["status"]).contains("1 photo of trip exists only here"));
    alice.ok(&["remove-user", "carol", "--no-sync"]);
    wait_for_copies(&alice, &[2, 1]);
}

#[test]
fn with_previews_only_originals_come_when_needed_or_their_holder_is_named() {
    let world = World::new();
    let mut peers = world.trip(&["bob", "alice"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    bob.ok(&["storage", "keep", "previews"]);
    photos(&world, 6, 400);
    alice.ok(&["add-image", "photos"]);
    world.sync(&["alice", "bob"]);
    wait_for_copies(&bob, &[1; 6]);
    assert_eq!((local_names(&bob).len(), &bob.json(&["status"])["pending_images"]), (0, &0.into()));
    bob.ok(&["rate-image", "0.bmp", "5"]);
    bob.ok(&["show", "0.bmp"]);
    assert!(local_names(&bob).is_empty());

    bob.ok(&["pin", "1.bmp"]);
    bob.ok(&["save", "2.bmp", "saved.bmp"]);
    bob.ok(&["export", "out"]);
    assert_exported(&world, 6);
    // What was saved stays for some minutes.
    wait_for("the export's files to go", || (local_names(&bob) == ["1.bmp", "2.bmp"]).then_some(()));
    bob.ok(&["filter", "3.bmp", "invert"]);
    let storage = &bob.json(&["storage"])["albums"][0];
    assert!(storage["keep"] == "previews" && storage["pinned_bytes"] == 480_054, "{storage}");

    peers.pop().unwrap().end();
    wait_for("the link to end", || (bob.json(&["status"])["peers"] == 0).then_some(()));
    let save = bob.run(&["save", "4.bmp", "other.bmp"], "");
    assert!(save.code == 4 && save.err.contains("a copy is at alice"), "{save:?}");
    assert_eq!(bob.json(&["export", "out", "--filter", "none"])["already"], 6);
}

#[test]
fn the_last_copy_stays_also_if_the_other_is_rotten_or_two_free_at_once() {
    let world = World::with_processes();
    let mut peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    photos(&world, 8, 400);
    alice.ok(&["add-image", "photos"]);
    wait_for_copies(&alice, &[2; 8]);
    wait_for_copies(&bob, &[2; 8]);
    let refuses = |home: &Home<'_>, name: &str| {
        let run = home.run(&["free-space", name], "");
        assert!(run.code == 7 && run.err.contains(name), "{run:?}");
        assert!(local_names(home).contains(&name.to_owned()));
    };
    alice.ok(&["storage", "copies", "2"]);
    refuses(&alice, "0.bmp");
    alice.ok(&["storage", "copies", "1"]);
    assert_eq!(alice.json(&["free-space", "0.bmp"])["bytes"], 480_054);
    refuses(&bob, "0.bmp");

    let hash = images(&bob)[1]["hash"].as_str().unwrap().to_owned();
    let rotten = world.path(&format!("bob/blobs/{}/{hash}", &hash[..2]));
    std::fs::remove_file(&rotten).unwrap();
    std::fs::write(&rotten, vec![0; 480_054]).unwrap();
    refuses(&alice, "1.bmp");

    std::thread::scope(|scope| {
        for user in ["alice", "bob"] {
            let world = &world;
            scope.spawn(move || assert!([0, 7].contains(&world.home(user).run(&["free-space"], "").code)));
        }
    });
    // What was freed stays away after a crash.
    peers.remove(0).kill();
    let _alice = world.up("alice", &[]);
    world.sync(&["alice", "bob"]);
    assert!(!local_names(&alice).contains(&"0.bmp".to_owned()));
    alice.ok(&["export", "out"]);
    assert_exported(&world, 8);
}

#[test]
fn own_originals_are_left_to_one_other_member_only_by_consent() {
    let world = World::new();
    let _peers = world.trip(&["bob", "alice"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    photos(&world, 4, 400);
    alice.ok(&["add-image", "photos/0.bmp", "photos/1.bmp", "photos/2.bmp"]);
    bob.ok(&["add-image", "photos/3.bmp"]);
    wait_for_copies(&alice, &[2; 4]);

    let asked = alice.run(&["free-space"], "");
    assert!(asked.code == 2 && asked.err.contains("--yes"), "{asked:?}");
    assert_eq!(local_names(&alice).len(), 4);
    alice.ok(&["free-space", "0.bmp", "--yes"]);

    // One round frees all that may go, so the others have been refused when Bob's photo is gone.
    alice.ok(&["storage", "keep", "previews"]);
    let left = wait_for("Bob's photo to go", || Some(local_names(&alice)).filter(|names| names.len() < 3));
    assert_eq!(left, ["1.bmp", "2.bmp"]);

    alice.ok(&["storage", "copies", "1"]);
    wait_for("her own to go", || local_names(&alice).is_empty().then_some(()));
}

#[test]
fn a_home_stays_below_its_limit_and_exports_an_album_that_is_larger() {
    const LIMIT: u64 = 50_000_000;
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    bob.ok(&["storage", "limit", "50", "MB"]);
    photos(&world, 30, 1000);
    alice.ok(&["add-image", "photos"]);
    world.sync(&["alice", "bob"]);
    let used = || bytes_in(&world.path("bob"));
    wait_for("the room to be used", || {
        let used = used();
        assert!(used < LIMIT, "{used}");
        (used > LIMIT * 8 / 10).then_some(())
    });
    bob.ok(&["export", "out"]);
    assert_exported(&world, 30);
    assert!(used() < LIMIT, "{}", used());

    bob.ok(&["storage", "limit", "35MB"]);
    wait_for("old originals to go", || (used() < 35_000_000).then_some(()));
    bob.ok(&["storage", "limit", "none"]);
    wait_for("all to come back", || (local_names(&bob).len() == 30).then_some(()));
}

#[test]
fn fsck_does_not_miss_a_replaced_edit_that_was_freed() {
    let world = World::new();
    let alice = testkit::set_ups::album(&world);
    for recipe in ["blur:1", "blur:2"] {
        alice.ok(&["filter", "a.bmp", recipe, "--show"]);
    }

    let freeing = alice.run(&["free-space", "--yes", "--json"], "");
    assert!(freeing.out.contains("\"earlier_edits\":1"), "{freeing:?}");
    alice.ok(&["fsck"]);
}
