//! What is said about a photo's copies is true, and names the way out.

use std::path::Path;

use serde_json::{Value, json};
use std::time::Duration;
use testkit::periods::DAY;

use testkit::heirs::{add, free_the_lake};
use testkit::vaults::{assert_fails, begin, files_in};
use testkit::vaults::{assert_has, recover_from};
use testkit::{Home, World, bitmap, wait_for};

fn cut_largest_pack(vault: &Path) {
    let length = |path: &Path| path.metadata().unwrap().len();
    let pack = files_in(&vault.join("packs")).into_iter().max_by_key(|path| length(path)).unwrap();

    let whole = length(&pack);
    std::fs::File::options().write(true).open(&pack).unwrap().set_len(whole / 2).unwrap();
}

/// Runs a command with `--json` at a later time.
fn later(home: &Home<'_>, offset: Duration, words: &[&str]) -> Value {
    let run = home.later(offset).run(&[&["--json"], words].concat(), "");
    serde_json::from_str(&run.out).unwrap_or_else(|_| panic!("{run:?}"))
}

/// Alice's album with a vault on the folder `stick`, which Bob has joined by a link.
fn share_by_stick(world: &World) -> (Home<'_>, Home<'_>) {
    let (alice, bob) = (begin(world), world.home("bob"));
    alice.ok(&["add-vault", "stick"]);
    let link = alice.ok(&["invite", "--link"]);
    bob.ok(&["join", link.trim(), "--user", "bob", "--password-file", "pw", "--vault", "stick"]);
    alice.ok(&["sync"]);
    bob.ok(&["sync"]);
    (alice, bob)
}

#[test]
fn sync_finds_a_cut_pack_and_sends_it_again_or_names_the_loss() {
    let world = World::new();
    let alice = begin(&world);
    let photo = bitmap(400, 400);
    std::fs::write(world.path("lake.bmp"), &photo).unwrap();
    alice.ok(&["add-image", "lake.bmp"]);
    alice.ok(&["add-vault", "stick"]);
    alice.ok(&["sync"]);

    cut_largest_pack(&world.path("stick"));
    alice.ok(&["sync"]);
    let new = world.home("new");
    new.ok(&recover_from("stick"));
    assert_has(&world, &new, "holidays", "lake.bmp");

    // Now this computer has nothing to send again.
    cut_largest_pack(&world.path("stick"));
    std::fs::remove_file(testkit::set_ups::stored_file(&world, "alice", &photo)).unwrap();
    assert_fails(&alice, &["sync", "--timeout", "10s"], "has lost 1 original: lake.bmp");
}

#[test]
fn another_computers_pack_gets_an_hour_to_arrive_in_a_folder() {
    let world = World::new();
    let (alice, bob) = share_by_stick(&world);
    alice.ok(&["storage", "copies", "1"]);
    alice.ok(&["storage", "keep", "previews"]);
    std::fs::write(world.path("lake.bmp"), bitmap(400, 400)).unwrap();
    bob.ok(&["add-image", "lake.bmp"]);
    cut_largest_pack(&world.path("stick"));

    let lost_after = |offset: Duration| {
        later(&alice, offset, &["sync", "--timeout", "10s"]);
        alice.json(&["vaults"])["vaults"][0]["lost_files"].clone()
    };
    assert_eq!(lost_after(Duration::from_hours(3)), 0, "the hour begins when this computer first misses it");
    assert_eq!(lost_after(Duration::from_mins(230)), 0);
    assert_eq!(lost_after(Duration::from_mins(250)), 1);
}

#[test]
fn a_vault_that_lacks_an_original_for_a_month_needs_attention() {
    let world = World::new();
    let peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    add(&world, "alice", "lake.bmp", 1);
    world.sync(&["alice", "bob"]);
    free_the_lake(&world, "alice");
    peers.into_iter().for_each(|peer| assert_eq!(peer.end(), 0));
    alice.run(&["add-vault", "stick"], "");

    let job_after = |offset: Duration| later(&alice, offset, &["status"])["jobs"][0].clone();
    assert_eq!(job_after(29 * DAY)["state"], "working");
    let job = job_after(200 * DAY);
    assert_eq!(job["state"], "attention");
    assert_eq!(job["error"]["message"], "nobody sends it the original of lake.bmp");
}

#[test]
fn a_member_learns_of_their_removal_from_the_vault_until_they_are_let_in_again() {
    let world = World::new();
    let (alice, bob) = share_by_stick(&world);

    alice.ok(&["remove-user", "bob", "--yes"]);
    assert_fails(&bob, &["sync"], "you were removed from this album");
    assert!(bob.json(&["status"])["cautions"].to_string().contains(r#""kind":"removed""#));
    assert_eq!(alice.json(&["vaults"])["vaults"][0]["unreadable"], 0);

    alice.ok(&["add-user", "bob"]);
    alice.ok(&["add-image", "photo1.bmp"]);
    bob.ok(&["sync"]);
    assert_eq!(bob.names(), ["photo1.bmp"]);
    assert!(!bob.json(&["status"]).to_string().contains("removed"));
}

#[test]
fn both_sides_are_told_who_has_a_freed_photo_that_a_quit_has_set_aside() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    add(&world, "alice", "lake.bmp", 1);
    world.sync(&["alice", "bob"]);
    free_the_lake(&world, "alice");
    bob.ok(&["quit-album", "--yes"]);

    let kept_for = json!([{"folder": "trip", "user": "alice", "files": ["lake.bmp"]}]);
    assert_eq!(bob.json(&["storage"])["kept_for"], kept_for);
    assert_fails(&bob, &["delete-set-aside"], "kept for alice");

    let advice = "bob left trip and may still have a copy";
    wait_for("bob's name", || alice.run(&["status"], "").out.contains(advice).then_some(()));
    assert_fails(&alice, &["save", "lake.bmp", "out.bmp"], advice);
}

#[test]
fn a_purge_names_the_other_album_that_shows_the_photo() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["create-album", "best"]);
    alice.ok(&["enter-album", "holidays"]);
    alice.ok(&["add-image", "photo1.bmp", "photo2.bmp"]);
    alice.ok(&["copy-image", "photo1.bmp", "--to", "best"]);

    assert_eq!(alice.json(&["purge", "photo2.bmp", "--yes"])["also_in"], Value::Null);
    let purged = alice.run(&["purge", "photo1.bmp", "--yes"], "");
    assert!(purged.out.contains("the album best still shows photo1.bmp"), "{purged:?}");
    assert!(!purged.err.contains("cannot bring that back"), "{purged:?}");
}

#[test]
fn the_line_of_storage_adds_a_purged_photo_to_its_album_again() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    add(&world, "bob", "lake.bmp", 1);
    world.sync(&["alice", "bob"]);
    alice.ok(&["purge", "lake.bmp", "--yes"]);
    bob.ok(&["create-album", "other"]);

    let line = wait_for("the line", || {
        let notes = bob.run(&["storage"], "").err;
        Some(notes.lines().find(|line| line.contains("add again:"))?.to_owned())
    });
    let words: Vec<&str> = line.split(' ').skip_while(|word| *word != "add-image").collect();
    let home_flag = words.iter().position(|word| *word == "--home");
    bob.ok(&words[..home_flag.unwrap_or(words.len())]);

    assert_eq!(bob.json(&["get-images", "--album", "trip"])["images"][0]["name"], "lake.bmp");
    assert!(bob.names().is_empty());
}

#[test]
fn a_single_command_reads_the_shared_vault_and_warns_only_if_it_is_away() {
    let world = World::new();
    let (alice, bob) = share_by_stick(&world);
    alice.ok(&["add-image", "photo1.bmp"]);

    let run = bob.run(&["ls"], "");
    assert!(run.out.contains("photo1.bmp") && !run.err.contains("out of date"), "{run:?}");
    let run = bob.run(&["rate-image", "photo1.bmp", "4"], "");
    assert!(run.code == 0 && !run.err.contains("out of date"), "{run:?}");

    std::fs::rename(world.path("stick"), world.path("drawer")).unwrap();
    let run = bob.run(&["ls"], "");
    assert!(run.code == 0 && run.err.contains("holidays may be out of date"), "{run:?}");
    assert!(run.err.contains("its vault could not be read"), "{run:?}");
}
