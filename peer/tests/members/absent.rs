//! Members who were away, have left, or are gone for good.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::os::unix::net::UnixStream;
use std::process::Command;
use std::time::{Duration, Instant};

use cli::api::Watch;
use cli::control::lines::request_line;
use rustix::process::Signal;
use serde_json::Value;

use crate::world::central::Central;
use crate::world::{PATIENCE, Up, World, one_digest, wait_for};

/// Bob gets the edits of Alice and Carol in one batch.
#[test]
fn news_names_who_did_it_and_no_bystander() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob", "carol"]);
    let (alice, carol) = (world.home("alice"), world.home("carol"));
    for name in ["gone.jpg", "kept.jpg"] {
        peers[0].control().add(name).unwrap();
    }
    carol.ok(&["set-name", "Carol"]);
    alice.ok(&["tag", "beach", "kept.jpg"]);
    one_digest(&[&peers[0].control(), &peers[1].control(), &peers[2].control()]);
    assert_eq!(peers.remove(1).end(), 0);

    carol.ok(&["rate-image", "kept.jpg", "4"]);
    alice.ok(&["remove-image", "gone.jpg"]);
    alice.ok(&["set-role", "bob", "viewer"]);
    alice.ok(&["undo", "--yes", &first_tagging(&alice.json(&["log"]))]);
    carol.ok(&["rate-image", "kept.jpg", "5"]);
    one_digest(&[&peers[0].control(), &peers[1].control()]);

    // The others are held until Bob watches.
    peers.iter().for_each(|peer| peer.signal(Signal::STOP));
    let bob = world.home("bob").up(&[]);
    let mut watching = UnixStream::connect(bob.ready["control"].as_str().unwrap()).unwrap();
    watching.set_read_timeout(Some(PATIENCE)).unwrap();
    watching.write_all(request_line(&Watch {}.into()).unwrap().0.as_bytes()).unwrap();
    let mut lines = BufReader::new(watching).lines().map(Result::unwrap);
    lines.next().unwrap();
    peers.iter().for_each(|peer| peer.signal(Signal::CONT));

    let is_about_alice =
        |line: &String| ["image-removed", "role-changed", "noted"].iter().any(|kind| line.contains(kind));
    let news: Vec<String> = lines.filter(is_about_alice).take(3).collect();
    assert!(news.len() == 3 && news.iter().all(|line| line.contains(r#""by":"alice""#)), "{news:#?}");
}

fn first_tagging(log: &Value) -> String {
    let entries = log["entries"].as_array().unwrap();
    let tagging = entries.iter().find(|entry| entry["did"][0]["kind"] == "noted").unwrap();
    tagging["id"].as_str().unwrap().to_owned()
}

/// Something else answers at Bob's port and hangs up, so the test sees each of Alice's tries.
#[test]
fn sync_and_an_invitation_end_the_pause_between_two_tries() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    alice.ok(&["create-album", "other"]);
    let address = peers[1].address();
    assert_eq!(peers.remove(1).end(), 0);
    let port = TcpListener::bind(address).unwrap();
    port.set_nonblocking(true).unwrap();
    let next_try = || wait_for("a try", || port.accept().ok().map(|_| Instant::now()));

    for words in [&["sync", "--timeout", "1ms"][..], &["add-user", "bob"]] {
        // Each pause is between half and all of a time that doubles. After one of more than 4 s, the next lasts 4 s at least.
        let mut last_try = next_try();
        loop {
            let before = std::mem::replace(&mut last_try, next_try());
            if last_try - before > Duration::from_millis(4200) {
                break;
            }
        }

        alice.run(words, "");

        // Unless the pauses begin anew, each further one lasts 16 s at least.
        let mut last_try = next_try();
        wait_for(&format!("a short pause after {words:?}"), || {
            let before = std::mem::replace(&mut last_try, next_try());
            (last_try - before < Duration::from_secs(8)).then_some(())
        });
    }
}

#[test]
fn a_join_that_is_typed_again_says_that_the_user_is_in() {
    let world = World::new();
    let _alice = world.trip(&["alice"]);
    let code = world.home("alice").json(&["invite", "trip"])["code"].as_str().unwrap().to_owned();
    let join = ["join", &code, "--user", "bob", "--password-file", "pw"];
    let bob = world.home("bob");
    assert!(bob.ok(&join).contains("joined trip"));

    assert!(bob.ok(&join).starts_with("you are in already: you joined trip of alice"));
    assert_eq!(bob.json(&join)["already"], true);

    // The code does not bring back what was quit.
    bob.ok(&["quit-album", "trip", "--yes"]);
    assert_eq!(bob.run(&join, "").code, 4);
}

/// Bob has quit, so his device and Alice's refuse each other, with growing pauses.
#[test]
fn a_new_album_opens_although_the_two_have_long_refused_each_other() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    bob.ok(&["quit-album", "trip", "--yes"]);
    alice.ok(&["create-album", "other"]);

    // By then both sides pause for 8 s at least, which is longer than `enter-album` waits.
    let refusal_count = || alice.json(&["status"])["refused"]["unknown_key"].as_u64().unwrap_or(0);
    wait_for("five refusals", || (refusal_count() >= 5).then_some(()));
    alice.ok(&["add-user", "bob"]);
    bob.ok(&["enter-album", "other"]);
}

/// Alice's clock is two days ahead when Bob types her code.
#[test]
fn both_sides_are_told_of_an_inviters_clock_that_was_set_forward() {
    let Ok(library) = Command::new("faketime").args(["-f", "+0", "printenv", "LD_PRELOAD"]).output() else {
        return crate::skip::skip("faketime is not installed");
    };
    let world = World::new();
    let central = Central::start(&world, "server", "127.0.0.1:0");
    let alice = world.home("alice");
    alice.ok(&["register", "alice", "--password-file", "pw", "--central", &central.address]);
    alice.ok(&["create-album", "trip"]);
    let code = alice.json(&["invite", "trip"])["code"].as_str().unwrap().to_owned();

    let mut up = alice.command(&["up", "--ready-file", "ready"]);
    up.env("LD_PRELOAD", String::from_utf8(library.stdout).unwrap().trim());
    up.env("FAKETIME", "+2d").env("FAKETIME_DONT_FAKE_MONOTONIC", "1");
    let _up = Up::not_ready(up.stderr(std::fs::File::create(world.path("log")).unwrap()).spawn().unwrap());
    wait_for("up", || world.path("ready").exists().then_some(()));
    wait_for("the central", || (alice.json(&["status"])["central"] == "connected").then_some(()));

    let code = format!("{code}@{}", central.address);
    let join = world
        .home("bob")
        .run(&["join", &code, "--user", "bob", "--password-file", "pw", "--timeout", "5s"], "");
    assert!(
        join.code == 6 && join.err.contains("date and time") && !join.err.contains("start calotype"),
        "{join:?}"
    );
    let log = std::fs::read_to_string(world.path("log")).unwrap();
    assert_eq!(log.matches("has expired by this computer's clock").count(), 1, "{log}");
}

#[test]
fn nobody_is_told_to_go_on_without_an_owner_who_is_online() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    world.sync(&["alice", "bob"]);

    let refused = world.home("bob").run(&["invite", "trip"], "");
    assert!(refused.code == 5 && refused.err.contains("ask alice"), "{refused:?}");
    assert!(!refused.err.contains("permanently gone"), "{refused:?}");
}

/// Each refusal names a way out, and the test takes it.
#[test]
fn members_go_on_without_the_owner_and_her_central() {
    let world = World::new();
    let central = Central::start(&world, "server", "127.0.0.1:0");
    let at_central = ["--register", "--central", &central.address];
    let peers = [world.up("alice", &at_central), world.up("bob", &at_central)];
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    world.image("a.bmp", 1);
    alice.ok(&["create-album", "trip"]);
    alice.ok(&["add-image", "a.bmp"]);
    alice.ok(&["add-user", "bob"]);
    bob.ok(&["enter-album", "trip"]);
    world.sync(&["alice", "bob"]);
    drop(peers);
    drop(central);

    let refused = bob.run(&["invite", "trip"], "");
    assert!(
        refused.code == 5
            && refused.err.contains("permanently gone")
            && refused.err.contains("continue-album"),
        "{refused:?}"
    );
    bob.ok(&["create-album", "ours"]);
    bob.ok(&["copy-image", "*", "--to", "ours", "--album", "trip"]);
    assert_eq!(bob.names(), ["a.bmp"]);

    let change = ["change-password", "--password-file", "pw", "--new-password-file", "pw"];
    let refused = bob.run(&change, "");
    assert!(refused.code == 6 && refused.err.contains("--central embedded"), "{refused:?}");
    bob.ok(&[&["--central", "embedded"], &change[..]].concat());
}

#[test]
fn without_a_central_a_linked_member_lists_and_enters_a_new_album() {
    let world = World::new();
    let central = Central::start(&world, "server", "127.0.0.1:0");
    let at_central = ["--register", "--central", &central.address];
    let _peers = [world.up("alice", &at_central), world.up("bob", &at_central)];
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    alice.ok(&["create-album", "trip"]);
    alice.ok(&["add-user", "bob"]);
    bob.ok(&["enter-album", "trip"]);
    world.sync(&["alice", "bob"]);
    drop(central);

    world.image("a.bmp", 1);
    alice.ok(&["create-album", "private"]);
    alice.ok(&["create-album", "garden"]);
    alice.ok(&["add-image", "a.bmp"]);
    alice.ok(&["add-user", "bob"]);

    let list = wait_for("the album in bob's list", || {
        Some(bob.json(&["list"])).filter(|list| list["albums"][0]["name"] == "garden")
    });
    assert_eq!(list["albums"][0]["here"], false);
    assert!(!list.to_string().contains("private"), "{list}");

    bob.ok(&["enter-album", "garden"]);
    assert_eq!(bob.names(), ["a.bmp"]);
}
