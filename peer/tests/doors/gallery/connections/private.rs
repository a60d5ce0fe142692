//! What was purged or private stays so, and a backup that has stopped is noticed.

use std::collections::{BTreeMap, BTreeSet};

use rand::rngs::StdRng;
use rand::{Rng as _, SeedableRng as _};
use serde_json::json;

use super::super::acts::alone;
use super::super::curl::text;
use super::{Phone, camera};
use crate::readers::are_installed;
use crate::world::output::Capture as _;
use crate::world::terminal::Person;
use crate::world::{World, bmp, number, wait_for};

/// The contents of the files that a connection has outside the album.
fn kept(world: &World, phone: &Phone) -> BTreeSet<Vec<u8>> {
    let folder = world.path(&format!("alice/gallery/connections/{}/files", phone.told("id")));
    folder.read_dir().unwrap().filter_map(|entry| std::fs::read(entry.ok()?.path()).ok()).collect()
}

#[derive(Clone, Copy, PartialEq)]
enum InAlbum {
    Live,
    Removed,
    Purged,
}

#[test]
fn uploads_removals_purges_and_kills_in_any_order_leave_no_copy_and_lose_no_photo() {
    if !are_installed(&["curl"]) {
        return;
    }
    let seed = number("SEED", 1);
    let mut random = StdRng::seed_from_u64(seed);
    let world = World::new();
    let alice = alone(&world);
    let mut up = alice.up(&[]);
    let phone = Phone::connect(&world, &alice, &[]);

    let mut album = BTreeMap::<u8, InAlbum>::new();
    let mut hidden = BTreeSet::<u8>::new();
    let mut received = 0;
    for step in 0..number("STEPS", 40) {
        let photo: u8 = random.gen_range(1..=5);
        let name = format!("{photo}.bmp");
        match (random.gen_range(0..10), album.get(&photo).copied()) {
            (0..=1, _) => {
                phone.ask(201, &format!("PUT F/{step}/{name}|X-NC-WebDAV-Auto-Mkcol: 1"), &bmp(photo));
                received += 1;
                album.entry(photo).or_insert(InAlbum::Live);
                phone.settled(&alice, received);
            }
            (2..=4, _) => {
                phone.ask(201, &format!("PUT F/.trashed-{step}-{name}"), &bmp(photo));
                received += 1;
                hidden.insert(photo);
            }
            (5, Some(InAlbum::Live)) => {
                alice.ok(&["remove-image", &name, "-a", "camera"]);
                album.insert(photo, InAlbum::Removed);
            }
            (6..=8, Some(InAlbum::Live | InAlbum::Removed)) => {
                alice.ok(&["purge", &name, "-a", "camera", "--yes"]);
                album.insert(photo, InAlbum::Purged);
                assert!(!kept(&world, &phone).contains(&bmp(photo)), "seed {seed}, step {step}");
            }
            (9, _) => {
                up.kill();
                up = alice.up(&[]);
                phone.wait_until_served();
            }
            _ => continue,
        }

        let live = album.iter().filter(|(_, state)| **state == InAlbum::Live);
        assert!(
            camera(&alice).into_keys().eq(live.map(|(photo, _)| format!("{photo}.bmp"))),
            "seed {seed}, step {step}"
        );
        let only_hidden = hidden.iter().filter(|photo| !album.contains_key(photo));
        let must_be_kept: BTreeSet<_> = only_hidden.map(|photo| bmp(*photo)).collect();
        assert!(kept(&world, &phone).is_superset(&must_be_kept), "seed {seed}, step {step}");
    }

    let must_be_kept =
        hidden.iter().filter(|photo| !album.contains_key(photo)).map(|photo| bmp(*photo)).collect();
    wait_for("no copies of what the album has or had", || {
        (kept(&world, &phone) == must_be_kept).then_some(())
    });
    assert!(album.values().any(|state| *state == InAlbum::Purged), "seed {seed} purges nothing");
    alice.ok(&["fsck"]);
}

#[test]
fn a_new_phone_brings_nothing_back_and_sharing_names_the_phone() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let _ups = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    let send_both = |phone: &Phone| {
        phone.ask(201, "PUT F/a.bmp", &bmp(1));
        phone.ask(201, "PUT F/b.bmp", &bmp(2));
        phone.settled(&alice, 2);
    };
    let first = Phone::connect(&world, &alice, &[]);
    send_both(&first);
    alice.ok(&["purge", "a.bmp", "-a", "camera", "--yes"]);
    alice.ok(&["rename-album", "mine", "-a", "camera"]);
    alice.ok(&["connections", "--end", "all"]);
    let second = Phone::connect(&world, &alice, &["--label", "pixel"]);
    assert_eq!(text(&second.told["connection"], "album"), "mine");

    let mut person = Person::start(&alice.command(&["add-user", "bob", "-a", "mine"]), 100, 24);
    person.until("the question", |screen| screen.has("the phone pixel") && screen.has("Share it?"));
    person.types("no\r");
    assert_ne!(person.ends(), 0);
    assert!(!alice.ok(&["members", "-a", "mine"]).contains("bob"));

    for command in [&["guest-link"][..], &["add-user", "bob"]] {
        let run = alice.run(&[command, &["-a", "mine"]].concat(), "");
        assert!(run.code == 2 && run.err.contains("from the phone pixel"), "{run:?}");
        assert!(!alice.ok(&["members", "-a", "mine"]).contains("bob"));
        alice.ok(&[command, &["-a", "mine", "--yes"]].concat());
    }

    // No TV shows these digits, but the question comes before that is known.
    let mut person = Person::start(&alice.command(&["tv", "000000", "-a", "mine"]), 100, 24);
    person.until("the question", |screen| screen.has("the phone pixel") && screen.has("Share it?"));
    drop(person);
    assert!(!alice.run(&["guest-link", "-a", "trip"], "").err.contains("pixel"));

    // Nothing can listen on port 0.
    let publish = ["publish", "space", "--url", "http://127.0.0.1:0", "--tag", "phone/pixel", "-a", "mine"];
    alice.ok(&["tag", "phone/pixel", "b.bmp", "-a", "mine"]);
    let link = alice.json(&[&publish[..], &["--yes"]].concat());
    let change =
        |flags: &[&str]| alice.run(&[&["published", "--change", text(&link, "id")], flags].concat(), "");
    assert!(!change(&["--label", "Anna"]).err.contains("from the phone pixel"));
    assert!(change(&["--all-photos"]).err.contains("from the phone pixel"));

    // A link to chosen photos gets none of the phone's later ones, so nothing is asked.
    alice.ok(&["guest-link", "b.bmp", "-a", "mine"]);
    let chosen = alice.run(&["publish", "b.bmp", "-a", "mine"], "");
    assert!(!chosen.err.contains("from the phone pixel"), "{chosen:?}");

    // The album is shared now, so the next phone gets another.
    let third = Phone::connect(&world, &alice, &[]);
    send_both(&third);
    assert!(camera(&alice).keys().eq(["b.bmp"]));
    third.ask(201, "PUT F/.trashed-1-a.bmp", &bmp(1));
    wait_for("no copy of the purged photo", || kept(&world, &third).is_empty().then_some(()));
}

#[test]
fn each_reason_for_a_stopped_backup_is_a_job_of_its_own() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let _up = alice.up(&[]);
    let phone = Phone::connect(&world, &alice, &["--label", "pixel"]);
    phone.ask(201, "PUT F/broken.jpg", b"no photo");
    phone.settled(&alice, 1);
    alice.ok(&["delete-album", "-a", "camera", "--yes"]);
    phone.ask(403, "PUT F/a.bmp", &bmp(1));

    let status = alice.json(&["status"]);
    let jobs = status["jobs"].as_array().unwrap().iter().filter(|job| job["kind"] == "phone");
    let troubles: Vec<_> = jobs.map(|job| json!([job["state"], job["error"]["code"]])).collect();
    assert_eq!(json!(troubles), json!([["fine", null], ["attention", "denied"], ["fine", "partial"]]));
    let shown = alice.ok(&["status"]);
    assert!(
        shown.contains("its album was deleted") && shown.contains("1 picture that the album refused"),
        "{shown}"
    );
    assert!(alice.ok(&["connections"]).contains("not here any more"));
}

#[test]
fn a_followed_folder_outlasts_a_restart_and_a_watched_one_leaves_out_unfinished_files() {
    let world = World::new();
    let alice = alone(&world);
    let up = alice.up(&[]);
    std::fs::create_dir(world.path("in")).unwrap();
    world.image("in/first.bmp", 11);
    std::fs::write(world.path("in/half.bmp.tacitpart"), bmp(12)).unwrap();
    alice.ok(&["add-image", "in"]);
    assert!(!alice.names().iter().any(|name| name.contains("half")));

    let mut follow = alice.command(&["export", "--follow", "out"]);
    let _follow = crate::world::Up::not_ready(
        follow.stdout(std::process::Stdio::null()).capture_errors().spawn().unwrap(),
    );
    wait_for("the first round", || alice.json(&["status"])["jobs"][0]["last_success"].as_str().map(drop));
    up.end();
    let _up = alice.up(&[]);
    world.image("later.bmp", 13);
    alice.ok(&["add-image", "later.bmp"]);
    wait_for("the later photo", || world.path("out/later.bmp").exists().then_some(()));
}
