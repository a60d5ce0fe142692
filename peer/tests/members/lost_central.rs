//! The machine with the built-in central is lost, or only off. Each `World` is a machine with a built-in central of its own.
//! There is no multicast here, so codes are told with an address; `scripts/net/lost_machine.sh` does without.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use crdt::id::UserId;
use serde_json::Value;

use crate::world::{Home, Run, Up, World, bmp, wait_for};

/// A new code as it has to be typed on another machine.
fn invite(home: &Home<'_>, args: &[&str]) -> String {
    typed(&home.json(&[&["invite"], args].concat()))
}

fn typed(invite: &Value) -> String {
    format!("{}@{}", invite["code"].as_str().unwrap(), invite["network"]["central"].as_str().unwrap())
}

/// Alice at her desk, with the album `trip` and one image in it.
fn alice_at_desk(world: &World) -> (Home<'_>, Up) {
    let desk = world.home("desk").in_lan();
    let up = desk.up(&["--register", "--user", "alice", "--password-file", "pw"]);
    desk.ok(&["create-album", "trip"]);
    world.image("a.bmp", 1);
    desk.ok(&["add-image", "a.bmp"]);
    (desk, up)
}

/// Somebody without an account types a code, and their peer goes on running.
fn newcomer<'a>(world: &'a World, name: &str, code: &str) -> (Home<'a>, Up) {
    let home = world.home(name).in_lan();
    home.ok(&["join", code, "--user", name, "--password-file", "pw"]);
    let up = home.up(&[]);
    home.ok(&["sync"]);
    (home, up)
}

fn write_words(from: &Home<'_>, to: &World) {
    let shown = from.json(&["recovery-words", "--password-file", "pw"]);
    std::fs::write(to.path("words"), shown["recovery_words"].as_str().unwrap()).unwrap();
}

fn recover(home: &Home<'_>, user: &str) -> Run {
    let run = home.run(&["recover", user, "--yes", "--words-file", "words", "--password-file", "pw"], "");
    assert_eq!(run.code, 0, "{run:?}");
    run
}

fn albums(home: &Home<'_>) -> Vec<String> {
    let list = home.json(&["list"]);
    list["albums"]
        .as_array()
        .unwrap()
        .iter()
        .map(|album| album["name"].as_str().unwrap().to_owned())
        .collect()
}

fn wait_for_link(home: &Home<'_>, user: &str) {
    wait_for("a link", || {
        let peers = home.json(&["peers"]);
        let is_it = |peer: &Value| peer["user"] == user && peer["state"] == "linked";
        peers["peers"].as_array().unwrap().iter().any(is_it).then_some(())
    });
}

/// Bob may only look at Alice's album, and gives it back to her. She gets no album of his that she is not in. Carol never wrote
/// anything, and the two find each other all the same, also when Bob is gone.
#[test]
fn an_owner_gets_her_albums_back_by_a_viewers_code() {
    let (lost, others, new) = (World::new(), World::new(), World::new());
    let (desk, desk_up) = alice_at_desk(&lost);
    let (bob, bob_up) = newcomer(&others, "bob", &invite(&desk, &["--role", "viewer"]));
    let (carol, _carol_up) = newcomer(&others, "carol", &invite(&desk, &["--role", "viewer"]));
    wait_for_link(&bob, "carol");
    for album in ["cats", "dogs", "secret"] {
        bob.ok(&["create-album", album]);
    }
    bob.ok(&["add-user", "alice", "--album", "cats"]);
    bob.ok(&["add-user", "alice", "--album", "dogs"]);
    bob.ok(&["remove-user", "alice", "--album", "dogs"]);
    write_words(&desk, &new);
    desk_up.kill();

    let laptop = new.home("laptop").in_lan();
    let told = recover(&laptop, "alice").err;
    assert!(told.contains("no album has come back") && told.contains("invite --back alice"), "{told}");
    let _laptop_up = laptop.up(&[]);
    let back = laptop.json(&["join", &invite(&bob, &["--back", "alice"])]);
    assert_eq!(back["albums"], serde_json::json!(["cats", "trip"]));
    assert_eq!(albums(&laptop), ["cats", "trip"]);
    assert_eq!(laptop.json(&["enter-album", "trip"])["role"], "owner");
    laptop.ok(&["sync"]);
    laptop.ok(&["export", "out"]);
    assert_eq!(std::fs::read(new.path("out/a.bmp")).unwrap(), bmp(1));
    let used = &bob.json(&["invites"])["invites"][0];
    assert_eq!((&used["state"], &used["back"]), (&"used".into(), &"alice".into()));
    // Her first op tells all members of the new device, before she has added anything.
    let actors = |home: &Home<'_>| home.json(&["get-or-set"])["clock"].as_object().unwrap().len();
    wait_for("her new device in the album", || (actors(&carol) == 2).then_some(()));

    wait_for_link(&laptop, "carol");
    assert_eq!(bob_up.end(), 0);
    laptop.ok(&["revoke-device", "desk", "--yes", "--password-file", "pw"]);
    laptop.ok(&["set-role", "carol", "curator"]);
    wait_for("Carol's new role", || (carol.json(&["status"])["role"] == "curator").then_some(()));
}

/// Each of these has the right words, and none gets anything: a stranger who has taken Alice's name, a revoked device of hers, and
/// a member who was removed after the code was made.
#[test]
fn a_code_gives_albums_back_to_nobody_else() {
    let [first, second, third, fourth] = [(); 4].map(|()| World::new());
    let (desk, _desk_up) = alice_at_desk(&first);
    let refused = |home: &Home<'_>, code: &str, why: &str| {
        let run = home.run(&["join", code], "");
        assert!(run.code == 5 && run.err.contains(why), "{run:?}");
        assert!(!run.err.contains("trip") && albums(home).is_empty(), "{run:?}");
    };

    let (bob, bob_up) = newcomer(&second, "bob", &invite(&desk, &[]));
    let stranger = second.home("stranger").in_lan();
    stranger.ok(&["register", "alice", "--password-file", "pw"]);
    refused(&stranger, &invite(&bob, &["--back", "alice"]), "recover that first");
    wait_for("the code's end", || (bob.json(&["invites"])["invites"][0]["state"] == "burnt").then_some(()));

    write_words(&desk, &third);
    let stolen = third.home("stolen").in_lan();
    recover(&stolen, "alice");
    // The desk has to meet the device to revoke it. A copy from before that has no album.
    crate::world::copy(&third.path("stolen"), &fourth.path("copy"));
    stolen.ok(&["join", &invite(&desk, &["--back", "alice"])]);
    desk.ok(&["revoke-device", "stolen", "--yes", "--password-file", "pw"]);
    refused(&fourth.home("copy").in_lan(), &invite(&desk, &["--back", "alice"]), "revoked");

    write_words(&bob, &fourth);
    bob_up.kill();
    let code = invite(&desk, &["--back", "bob"]);
    desk.ok(&["remove-user", "bob"]);
    let bobs_new = fourth.home("bobs-new").in_lan();
    recover(&bobs_new, "bob");
    refused(&bobs_new, &code, "no member any more");
    let run = desk.run(&["invite", "--back", "bob"], "");
    assert!(run.code == 4 && run.err.contains("no album here has a member \"bob\""), "{run:?}");
}

/// Calls as docs/internals/protocol.md §13 has them. Only a recovered home answers, and only somebody who knows its user's id.
#[test]
fn a_call_needs_the_users_id() {
    let (lost, new) = (World::new(), World::new());
    let (desk, desk_up) = alice_at_desk(&lost);
    write_words(&desk, &new);
    let laptop = new.home("laptop").in_lan();
    recover(&laptop, "alice");
    let laptop_up = laptop.up(&[]);
    let session = desk.json(&["login", "alice", "--password-file", "pw"]);
    let alice = UserId::from_hex(session["user_id"].as_str().unwrap()).unwrap();
    let first_byte = |up: &Up, user: UserId| {
        let caller = [7; 32];
        let proof = blake3::derive_key("calotype 1 call of a member", &[user.0, caller].concat());
        let mut tcp = TcpStream::connect(up.address()).unwrap();
        tcp.write_all(&[&b"c"[..], &[0; 16], &caller, &proof].concat()).unwrap();
        let mut byte = [0];
        tcp.read_exact(&mut byte).ok().map(|()| byte[0])
    };
    assert_eq!(first_byte(&laptop_up, UserId([1; 32])), None);
    assert_eq!(first_byte(&desk_up, alice), None);
    assert_eq!(first_byte(&laptop_up, alice), Some(1));
}

/// Bob's account is at the central on Alice's desk, which is off.
#[test]
fn members_invite_while_the_centrals_machine_is_off() {
    let (first, second, third) = (World::new(), World::new(), World::new());
    let (desk, desk_up) = alice_at_desk(&first);
    let (bob, _bob_up) = newcomer(&second, "bob", &invite(&desk, &[]));
    bob.ok(&["create-album", "cats"]);
    second.image("cat.bmp", 2);
    bob.ok(&["add-image", "cat.bmp"]);
    desk_up.kill();

    let machine = "alice's computer (desk)";
    let names_it = |args: &[&str]| {
        let run = bob.run(args, "");
        let told = run.out + &run.err;
        assert!(told.contains(machine) && !told.contains("os error"), "{args:?}: {told}");
    };
    // Each of these waits for the central, so they run side by side.
    let [made, cancelled] = std::thread::scope(|scope| {
        scope.spawn(|| names_it(&["add-user", "nobody"]));
        scope.spawn(|| names_it(&["doctor"]));
        [(); 2].map(|()| scope.spawn(|| bob.json(&["invite", "cats"]))).map(|thread| thread.join().unwrap())
    });
    names_it(&["status"]);
    assert!(made["central_away"].as_str().unwrap().contains(machine), "{made}");
    bob.ok(&["invite", "--cancel", &cancelled["number"].to_string()]);

    let (dave, _dave_up) = newcomer(&third, "dave", &typed(&made));
    dave.ok(&["export", "out"]);
    assert_eq!(std::fs::read(third.path("out/cat.bmp")).unwrap(), bmp(2));
    let invites = bob.json(&["invites"]);
    let mut states: Vec<_> =
        invites["invites"].as_array().unwrap().iter().map(|it| it["state"].as_str()).collect();
    states.sort_unstable();
    assert_eq!(states, [Some("closed"), Some("used")]);
}

#[test]
fn an_account_on_another_persons_computer_comes_home_by_the_offered_line() {
    let (first, second) = (World::new(), World::new());
    let (desk, desk_up) = alice_at_desk(&first);
    let (bob, bob_up) = newcomer(&second, "bob", &invite(&desk, &[]));
    desk_up.kill();

    let line = "calotype --central embedded login bob";
    let refused = bob.run(&["change-password", "--password-file", "pw", "--new-password-file", "pw"], "");
    assert!(refused.err.contains("cannot be reached from here") && refused.err.contains(line), "{refused:?}");
    assert!(bob.run(&["doctor"], "").out.contains(line));

    assert_eq!(bob_up.end(), 0);
    bob.ok(&["--central", "embedded", "login", "bob", "--password-file", "pw"]);
    assert_eq!(node::account_central(&second.path("bob")).unwrap(), "embedded");

    // His own central does not know Alice, but their album does.
    bob.ok(&["create-album", "cats"]);
    bob.ok(&["add-user", "alice"]);
}
