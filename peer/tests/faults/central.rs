//! A central that dies, comes back, loses everything, or is another.

use serde_json::Value;

use crate::world::central::{Central, wipe};
use crate::world::{World, wait_for};

/// Peers work on while their central is killed, comes back, and comes back with its database gone: users return by
/// themselves, and a new one can join. A central with another key is not used, and everybody is told; it is used again by
/// who was told the words of its key and typed them.
#[test]
fn the_central_may_die_be_wiped_and_be_replaced() {
    let world = World::new();
    let central = Central::start(&world, "served", "127.0.0.1:0");
    let address = central.address.clone();
    let at = ["--central", &address];
    let up = |user: &str| {
        let peer = world.up(user, &[&at[..], &["--register"]].concat());
        (peer.control(), peer)
    };
    let ((alice, alice_up), (bob, _b)) = (up("alice"), up("bob"));
    let home = |user: &str| world.home(user);
    home("alice").ok(&["create-album", "trip"]);
    home("alice").ok(&["add-user", "bob"]);
    home("bob").ok(&["enter-album", "trip"]);
    world.sync(&["alice", "bob"]);

    central.kill();
    for number in 0..5 {
        alice.add(&format!("alone-{number}.jpg")).unwrap();
    }
    wait_for("albums to go on", || (bob.names().len() == 5).then_some(()));
    let is = |control: &crate::world::Control, word: &str| control.status().central == word;
    wait_for("it to be missed", || (is(&alice, "down") && is(&bob, "down")).then_some(()));

    let central = Central::start(&world, "served", &address);
    wait_for("both to return", || (is(&alice, "connected") && is(&bob, "connected")).then_some(()));
    central.kill();
    wipe(&world.path("served"));
    let central = Central::start(&world, "served", &address);
    wait_for("both to return", || (is(&alice, "connected") && is(&bob, "connected")).then_some(()));
    let (carol, _c) = up("carol");
    wait_for("bob's name to be back", || {
        (home("alice").run(&["add-user", "carol"], "").code == 0).then_some(())
    });
    home("carol").ok(&["enter-album", "trip"]);
    wait_for("the album", || (carol.names().len() == 5).then_some(()));
    let lost = central.words.clone();
    central.kill();

    let other = Central::start(&world, "other", &address);
    wait_for("the other key to be noticed", || {
        alice.status().refused.contains_key("central_key").then_some(())
    });
    assert!(is(&alice, "down"));
    alice.add("still.jpg").unwrap();
    wait_for("albums to go on", || (carol.names().len() == 6).then_some(()));

    // The words of the lost key, and what is no such words.
    let trust = |words: &str| {
        let words: Vec<&str> = words.split(' ').collect();
        home("alice").run(&[&["central", "trust"], &words[..]].concat(), "")
    };
    assert_eq!(trust(&lost).code, 3);
    assert_eq!(trust("zoo zoo").code, 2);
    assert!(is(&alice, "down"));
    assert_eq!(home("bob").ok(&["central", "words", "--data", "other"]).trim(), other.words);
    assert_eq!(trust(&other.words).code, 0);
    wait_for("alice to return", || is(&alice, "connected").then_some(()));
    assert!(is(&bob, "down"), "he was not told");
    // A restart keeps what was trusted.
    assert_eq!(alice_up.end(), 0);
    let again = world.up("alice", &at);
    wait_for("alice to return", || is(&again.control(), "connected").then_some(()));
}

/// Somebody guesses alice's password from a home of his own. He is held up as long as it says, for scripts in so many
/// milliseconds; her own device comes back meanwhile, and she logs in. Whoever has the password but no device of hers
/// is told that it is right, and no more; whoever has it while guesses are held up is not.
#[test]
fn who_guesses_passwords_is_held_up_and_nobody_else() {
    let world = World::new();
    std::fs::write(world.path("guess"), "12345\n").unwrap();
    let peer = world.up("alice", &["--register"]);
    let (alice, eve) = (world.home("alice"), world.home("eve"));
    let login = |home: &crate::world::Home<'_>, file: &str| {
        let run = home.run(&["login", "alice", "--password-file", file, "--json"], "");
        let said: Value = serde_json::from_str(&run.out).unwrap();
        (run.code, said["error"].clone())
    };
    let (code, right) = login(&eve, "pw");
    assert_eq!((code, &right["code"]), (3, &"auth".into()));
    let message = right["message"].as_str().unwrap();
    assert!(message.starts_with("the password is right, but"), "{message}");
    for _ in 0..3 {
        let (code, wrong) = login(&eve, "guess");
        assert_eq!((code, &wrong["message"]), (3, &"wrong name or password".into()));
        assert_eq!(wrong.get("retry_after_ms"), None);
    }

    // The central forgets one failed login every few seconds, and on a slow computer the guesses take that long. Eve then has
    // another attempt, which she uses up before the right password is tried again.
    let held_password = wait_for("a pause for the right password", || {
        let (code, error) = login(&eve, "pw");
        if error["retry_after_ms"].is_u64() {
            return Some((code, error));
        }

        login(&eve, "guess");
        None
    });
    let pause_ms = held_password.1["retry_after_ms"].as_u64();
    assert!(pause_ms.is_some_and(|ms| (1..=5_900).contains(&ms)), "{held_password:?}");

    let held_guess = wait_for("a pause", || {
        Some(login(&eve, "guess")).filter(|(_, error)| error["retry_after_ms"].is_u64())
    });
    for (code, held) in [held_password, held_guess] {
        assert_eq!((code, &held["code"]), (3, &"auth".into()), "{held}");
        assert!(held["hint"].as_str().unwrap().starts_with("try again in "), "{held}");
    }

    // Her device is known: it resumes by itself, and her password is taken.
    assert_eq!(peer.end(), 0);
    let again = world.up("alice", &[]);
    wait_for("alice to return", || (again.control().status().central == "connected").then_some(()));
    let (code, session) = login(&alice, "pw");
    assert_eq!(code, 0, "{session}");
}

/// Waits until `status` names a problem of this kind with the central, and checks that `doctor` says the same.
fn assert_both_report(home: &crate::world::Home<'_>, kind: &str) {
    let status = wait_for(kind, || {
        Some(home.json(&["status"])).filter(|status| status["central_problems"][0]["kind"] == kind)
    });
    assert_eq!(status["central"], "down");
    let problem = &status["central_problems"][0];

    let doctor: Value = serde_json::from_str(&home.run(&["doctor", "--json"], "").out).unwrap();
    let findings = doctor["findings"].as_array().unwrap();
    let is_the_same =
        |finding: &Value| ["kind", "what", "why"].iter().all(|key| finding[key] == problem[key]);
    assert!(findings.iter().any(is_the_same), "{problem} is not in {doctor}");

    let page = home.ok(&["status"]);
    let line = page.lines().find(|line| line.starts_with("PROBLEM"));
    assert!(line.is_some_and(|line| line.ends_with(problem["what"].as_str().unwrap())), "{page}");
}

#[test]
fn status_and_doctor_report_the_same_problems_with_the_central() {
    let world = World::new();
    let central = Central::start(&world, "served", "127.0.0.1:0");
    let address = central.address.clone();
    let bob = world.home("bob");
    let register = ["--central", &address, "register", "bob", "--password-file", "pw"];
    bob.ok(&register);
    let up = bob.up(&[]);
    wait_for("the central", || (bob.json(&["status"])["central"] == "connected").then_some(()));
    assert!(!bob.ok(&["status"]).contains("PROBLEM"));

    central.kill();
    wait_for("it to be missed", || (bob.json(&["status"])["central"] == "down").then_some(()));
    assert!(!bob.ok(&["status"]).contains("PROBLEM"), "a server that is off needs no attention");

    let other = Central::start(&world, "other", &address);
    assert_both_report(&bob, "central");
    assert!(bob.ok(&["status"]).contains("central trust WORDS"));
    other.kill();
    assert_eq!(up.end(), 0);

    // The first server is back without its accounts, and somebody takes Bob's name.
    wipe(&world.path("served"));
    let _central = Central::start(&world, "served", &address);
    world.home("stranger").ok(&register);
    assert_both_report(&bob, "no-session");
}
