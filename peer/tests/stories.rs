//! One short story for each feature beside the main job. The slow tests go into each of them; `doors/gallery/phone.rs` has the
//! story of the gallery.

use crate::world::central::Central;
use crate::world::set_ups::{album, refused};
use crate::world::terminal::Person;
use crate::world::{Home, World, bmp, wait_for};

fn assert_has_first_photo(world: &World, home: &Home<'_>) {
    home.ok(&["save", "a.bmp", "saved.bmp", "--album", "trip"]);
    assert_eq!(std::fs::read(world.path("saved.bmp")).unwrap(), bmp(1));
}

#[test]
fn a_backup_brings_a_lost_home_back() {
    let world = World::new();
    album(&world).ok(&["backup", "stick"]);
    std::fs::remove_dir_all(world.path("alice")).unwrap();

    let new = world.home("new");
    new.ok(&["restore-backup", "stick"]);
    assert_has_first_photo(&world, &new);
}

#[test]
fn a_vault_and_the_recovery_words_bring_an_album_back() {
    let world = World::new();
    let alice = album(&world);
    alice.ok(&["add-vault", "stick"]);
    alice.ok(&["sync"]);

    let shown = alice.ok(&["recovery-words", "--password-file", "pw"]);
    std::fs::write(world.path("words"), shown).unwrap();
    std::fs::remove_dir_all(world.path("alice")).unwrap();

    let new = world.home("new");
    new.ok(&["recover", "alice", "--vault", "stick", "--words-file", "words", "--password-file", "pw"]);
    assert_has_first_photo(&world, &new);
}

#[test]
fn an_operator_closes_checks_and_backs_up_a_central() {
    let world = World::new();
    let operator = world.home("operator");
    std::fs::write(world.path("members"), "alice\n").unwrap();
    let central = Central::start_with(&world, "served", "127.0.0.1:0", &["--allow", "members"]);

    world.home("alice").ok(&["register", "alice", "--central", &central.address, "--password-file", "pw"]);
    refused(
        &world.home("eve"),
        &["register", "eve", "--central", &central.address, "--password-file", "pw"],
        "denied",
    );

    operator.ok(&["central", "health", "--data", "served"]);
    operator.ok(&["central", "backup", "copy", "--data", "served"]);
    assert_eq!(operator.json(&["central", "accounts", "--data", "copy"])["accounts"][0]["name"], "alice");

    let hint = refused(&operator, &["central", "acounts"], "usage");
    assert!(hint.contains("did you mean calotype central accounts?"), "{hint}");

    central.kill();
    refused(&operator, &["central", "health", "--data", "served"], "unreachable");
}

#[test]
fn status_and_doctor_agree_about_a_central_that_shuts_a_member_out() {
    let world = World::new();
    std::fs::write(world.path("members"), "alice\n").unwrap();
    let central = Central::start_with(&world, "served", "127.0.0.1:0", &["--allow", "members"]);
    let address = central.address.as_str();
    let alice = world.home("alice");
    alice.ok(&["register", "alice", "--central", address, "--password-file", "pw"]);

    let doctor = || alice.run(&["doctor", "--central", address], "").out;
    let passes_central =
        |report: &str| report.lines().any(|line| line.split_whitespace().take(2).eq(["ok", "central"]));
    let report = doctor();
    assert!(passes_central(&report), "{report}");

    std::fs::write(world.path("members"), "somebody\n").unwrap();
    let problem = "does not let this device in";
    let status = || alice.run(&["status", "--central", address], "").out;
    wait_for("the problem in the status", || status().contains(problem).then_some(()));

    let report = doctor();
    assert!(report.contains(problem) && !passes_central(&report), "{report}");
}

#[test]
fn a_tagged_photo_is_found_and_exported() {
    let world = World::new();
    let alice = album(&world);
    alice.ok(&["tag", "beach", "b.bmp"]);

    let found = alice.ok(&["search", "beach"]);
    assert!(found.contains("b.bmp") && !found.contains("a.bmp"), "{found}");

    alice.ok(&["export", "out", "--tag", "beach"]);
    assert_eq!(std::fs::read(world.path("out/b.bmp")).unwrap(), bmp(2));
    assert!(!world.path("out/a.bmp").exists());
}

#[test]
fn a_published_link_follows_the_album_until_it_is_ended() {
    let world = World::new();
    let alice = album(&world);
    let _up = alice.up(&[]);
    let link = || alice.json(&["published"])["links"][0].clone();

    // Nothing can listen on port 0.
    alice.ok(&["publish", "space", "--url", "http://127.0.0.1:0"]);
    wait_for("three published photos", || (link()["images"] == 3).then_some(()));

    alice.ok(&["remove-image", "c.bmp"]);
    alice.ok(&["sync"]);
    wait_for("two published photos", || (link()["images"] == 2).then_some(()));

    alice.ok(&["published", "--end", "all"]);
    wait_for("the end of the link", || link().is_null().then_some(()));
}

#[test]
fn a_person_of_the_household_gets_the_shared_album() {
    let world = World::on_one_computer();
    let alice = album(&world);
    let up = alice.up(&[]);
    alice.ok(&["household", "add", "ben", "--album", "trip"]);

    let hash = blake3::hash(&bmp(1)).to_hex();
    let file = world.path("alice/household/ben/blobs").join(&hash[..2]).join(hash.as_str());
    wait_for("the shared photo", || file.exists().then_some(()));

    assert_has_first_photo(&world, &world.home("alice/household/ben"));
    assert_eq!(up.end(), 0);
}

#[test]
fn a_vote_on_the_stage_is_seen_by_the_other_member() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    let bob = world.home("bob");
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    world.sync(&["alice", "bob"]);

    alice.ok(&["stage", "open", "a.bmp"]);
    alice.ok(&["stage", "propose", "invert", "sepia", "--time", "10m"]);
    wait_for("both proposals", || bob.json(&["stage"])["round"]["proposed"].get(1).cloned());

    bob.ok(&["stage", "vote", "sepia"]);
    wait_for("the vote", || (alice.json(&["stage"])["round"]["ballots"]["look:sepia"] == 1).then_some(()));
}

#[test]
fn a_photo_is_rated_by_one_key_while_browsing() {
    let world = World::new();
    let home = album(&world);
    let _up = home.up(&[]);

    let mut alice = Person::start(home.command(&["browse"]).env("CALOTYPE_GRAPHICS", "blocks"), 80, 24);
    alice.until("the first photo", |screen| screen.has("1 of 3"));
    alice.types("5");

    wait_for("the rating", || home.json(&["get-images", "--min-rating", "5"])["images"].get(0).cloned());
}
