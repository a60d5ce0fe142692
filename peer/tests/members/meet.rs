//! Why two peers do not meet: what `doctor` says of each cause, seen on real processes.

use crate::world::central::Central;
use crate::world::{Home, World, wait_for};
use serde_json::Value;

/// Exit code, findings as `check/kind`, and all it said.
fn doctor(home: &Home<'_>) -> (i32, Vec<String>, Value) {
    let run = home.run(&["doctor", "--json"], "");
    assert_eq!(run.err, "");
    let said: Value = serde_json::from_str(&run.out).unwrap();
    let findings = said["findings"].as_array().unwrap().iter();
    let word = |it: &Value| format!("{}/{}", it["check"].as_str().unwrap(), it["kind"].as_str().unwrap());
    let findings: Vec<String> = findings.map(word).collect();
    assert_eq!(said["healthy"], findings.is_empty());
    assert_eq!(run.code == 0, findings.is_empty(), "{said}");
    (run.code, findings, said)
}

/// Waits until the doctor finds just this.
fn finds(home: &Home<'_>, expect: &[&str]) -> Value {
    wait_for(&format!("{expect:?}"), || {
        let (code, findings, said) = doctor(home);
        (findings == expect).then(|| {
            assert_eq!(code, if expect.is_empty() { 0 } else { 7 });
            said
        })
    })
}

/// Alice asks each time that something is wrong: bob is away, blocked, and back; the central is down, back with another
/// key, trusted, and then all is well again.
#[test]
fn each_cause_is_found_and_nothing_else() {
    let world = World::new();
    let central = Central::start(&world, "served", "127.0.0.1:0");
    let address = central.address.clone();
    let at = ["--central", address.as_str()];
    let up = |user: &str| world.up(user, &[&at[..], &["--register"]].concat());
    let (_alice, bob) = (up("alice"), up("bob"));
    let (alice, bobs) = (world.home("alice"), world.home("bob"));
    alice.ok(&["create-album", "trip"]);
    let said = finds(&alice, &[]);
    assert!(said["well"].to_string().contains("logged in as alice"), "{said}");
    alice.ok(&["add-user", "bob"]);
    bobs.ok(&["enter-album", "trip"]);
    world.sync(&["alice", "bob"]);
    finds(&alice, &[]);

    let where_ = bob.address();
    bob.kill();
    let said = finds(&alice, &["member/away"]);
    let away = &said["findings"][0];
    assert_eq!(away["about"], "bob");
    assert!(away["what"].as_str().unwrap().contains(&where_), "{away}");
    assert!(away["why"].as_str().unwrap().contains("last linked"), "{away}");
    let text = alice.run(&["doctor"], "");
    assert!(text.out.contains("why: ") && text.out.contains("do:  ask bob"), "{text:?}");
    assert_eq!(text.err, "error: 1 problem was found\nhint: each says what to do\n");

    let _bob = world.up("bob", &at);
    finds(&alice, &[]);
    alice.ok(&["block", "bob"]);
    let said = finds(&alice, &["member/blocked"]);
    assert_eq!(said["findings"][0]["next"], "/unblock bob");
    // From the other side it looks like a door that shuts without a word.
    finds(&bobs, &["member/unwelcome"]);
    alice.ok(&["unblock", "bob"]);
    finds(&alice, &[]);

    central.kill();
    let said = finds(&alice, &["central/away"]);
    assert_eq!(said["findings"][0]["about"], address.as_str());
    let other = Central::start(&world, "other", &address);
    finds(&alice, &["key/central"]);
    let words: Vec<&str> = other.words.split(' ').collect();
    for home in [&alice, &bobs] {
        home.ok(&[&["central", "trust"], &words[..]].concat());
    }
    finds(&alice, &[]);
    finds(&bobs, &[]);
}

/// Bob was let in and entered, and Alice has been away since: that the album has not come is what the doctor finds, until
/// she is back.
#[test]
fn an_album_that_never_came_is_found() {
    let world = World::new();
    let alice = world.up("alice", &["--register"]);
    let (home, bob) = (world.home("alice"), world.home("bob"));
    bob.ok(&["register", "bob", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    home.ok(&["add-user", "bob"]);
    alice.kill();
    let run = bob.run(&["enter-album", "trip"], "");
    assert_eq!(run.code, 6, "{run:?}");
    let said = finds(&bob, &["album/missing"]);
    let finding = &said["findings"][0];
    assert_eq!(finding["about"], "trip");
    assert!(finding["next"].as_str().unwrap().contains("start calotype"), "{finding}");
    let _alice = world.up("alice", &[]);
    finds(&bob, &[]);
}

/// A home that has nobody, and one whose person is logged out: the doctor opens it itself, and says what comes first.
#[test]
fn a_home_without_a_person_is_told_to_register() {
    let world = World::new();
    let nobody = world.home("nobody");
    let (code, findings, said) = doctor(&nobody);
    assert_eq!((code, &findings[..]), (7, &["account/nobody".to_owned()][..]), "{said}");
    assert_eq!(said["findings"][0]["next"], "/register NAME");
    let alice = world.home("alice");
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    finds(&alice, &[]);
    alice.ok(&["logout"]);
    finds(&alice, &["account/logged-out"]);
}

/// Alice names a central once, as she registers, and once as she recovers on another machine: both homes know it from then
/// on. One that she names later counts for that start, and she is told so.
#[test]
fn a_home_knows_the_central_of_its_account() {
    let world = World::new();
    let central = Central::start(&world, "served", "127.0.0.1:0");
    let other = Central::start(&world, "other", "127.0.0.1:0");
    let at = |home: &Home<'_>, flags: &[&str]| {
        let up = home.up(flags);
        let address = wait_for("the central", || {
            let status = up.control().status();
            status.central_address.filter(|_| status.central == "connected")
        });
        assert_eq!(up.end(), 0);
        address
    };
    let named = ["--password-file", "pw", "--central", central.address.as_str()];
    let desk = world.home("desk");
    let made = desk.json(&[&["register", "alice"], &named[..]].concat());
    assert_eq!(at(&desk, &[]), central.address);
    let words = made["recovery_words"].as_str().unwrap();
    std::fs::write(world.path("words"), words).unwrap();
    let laptop = world.home("laptop");
    laptop.ok(&[&["recover", "alice", "--words-file", "words"], &named[..]].concat());
    assert_eq!(at(&laptop, &[]), central.address);

    // The next day's code is for that central too.
    desk.ok(&["create-album", "trip"]);
    assert_eq!(desk.json(&["invite", "trip"])["central"], central.address.as_str());
    let shown = desk.ok(&["config", "show", "--origin"]);
    let line = shown.lines().find(|line| line.starts_with("central ")).unwrap();
    assert!(line.contains(&central.address) && line.contains("account of this home"), "{line}");

    let elsewhere = ["--central", other.address.as_str()];
    let run = desk.run(&[&["status"], &elsewhere[..]].concat(), "");
    let told =
        format!("account is at the central {}; {} is used (flag --central)", central.address, other.address);
    assert!(run.err.replace('\n', " ").contains(&told), "{run:?}");
    assert_eq!(at(&desk, &elsewhere), other.address);
    let own = at(&desk, &["--central", "embedded"]);
    assert!(own != central.address && own != other.address, "{own}");
    assert_eq!(at(&desk, &[]), central.address);

    // A node that runs already keeps its central, and she is told so.
    let up = desk.up(&[]);
    let told = |flags: &[&str]| desk.run(&[&["status"], flags].concat(), "").err.replace('\n', " ");
    let unused = format!("uses the central {}; {} is not used", central.address, other.address);
    assert!(told(&elsewhere).contains(&unused), "{}", told(&elsewhere));
    assert!(!told(&["--central", &central.address]).contains("is not used"));
    assert_eq!(up.end(), 0);
}
