//! Changing the password. `lying.rs` has changes that are cut off.

use crate::world::central::Central;
use crate::world::set_ups::opens;
use crate::world::terminal::Person;
use crate::world::{Home, World};
use serde_json::Value;

const CHANGE: [&str; 5] = ["change-password", "--password-file", "pw", "--new-password-file", "new"];

fn write_words(world: &World, home: &Home<'_>, file: &str) {
    let shown = home.json(&["recovery-words", "--password-file", "pw"]);
    std::fs::write(world.path(file), shown["recovery_words"].as_str().unwrap()).unwrap();
}

/// With the built-in central. Alice has a desk and a laptop, and has turned escrow on.
#[test]
fn a_new_password_replaces_the_old_one() {
    let world = World::with_real_passwords();
    std::fs::write(world.path("new"), "\u{feff}cafe\u{301}\r\n").unwrap();
    std::fs::write(world.path("typed"), "caf\u{e9}").unwrap();
    let _up = world.trip(&["alice"]);
    let (desk, laptop) = (world.home("alice"), world.home("laptop"));
    desk.ok(&["escrow", "on", "--password-file", "pw"]);
    let login = |home: &Home<'_>, file| home.json(&["login", "alice", "--password-file", file]);
    login(&laptop, "pw");
    let wrong = desk.run(&["change-password", "--password-file", "new", "--new-password-file", "new"], "");
    assert!(wrong.code == 3 && wrong.err.contains("wrong password"), "{wrong:?}");

    let changed = desk.json(&CHANGE);
    assert_eq!((&changed["escrow"], changed["other_devices"].as_array().unwrap().len()), (&true.into(), 1));
    assert_eq!((opens(&desk, "pw"), opens(&desk, "typed")), ((false, false), (true, true)));
    assert_eq!(login(&world.home("by-escrow"), "typed")["user"], "alice");

    // The laptop is told what is left to do there, whichever password she tries.
    let refused = laptop.run(&["login", "alice", "--password-file", "pw"], "");
    assert!(refused.code == 3 && refused.err.contains("the central server has another"), "{refused:?}");
    assert_eq!(login(&laptop, "typed")["needs_change_password"], true);
    let run = laptop.run(&["change-password", "--password-stdin"], "a password of tests\ncaf\u{e9}\n");
    assert_eq!(run.code, 0, "{run:?}");
    assert_eq!(login(&laptop, "typed")["needs_change_password"], Value::Null);
}

#[test]
fn the_words_replace_a_forgotten_password_and_nothing_changes_without_the_central() {
    let world = World::with_real_passwords();
    std::fs::write(world.path("new"), "another\n").unwrap();
    let central = Central::start(&world, "server", "127.0.0.1:0");
    let address = central.address.clone();
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    for (home, name) in [(&alice, "alice"), (&bob, "bob")] {
        home.ok(&["register", name, "--password-file", "pw", "--central", &address]);
        write_words(&world, home, &format!("{name}.words"));
    }
    central.kill();
    let account = || std::fs::read(world.path("alice/account.json")).unwrap();
    let before = account();
    let away = alice.run(&CHANGE, "");
    assert!(away.code == 6 && away.err.contains("the password was not changed"), "{away:?}");
    assert_eq!(account(), before);

    let _central = Central::start(&world, "server", &address);
    alice.ok(&["logout"]);
    let by_words =
        |file| alice.run(&["change-password", "--words-file", file, "--new-password-file", "new"], "");
    assert!(by_words("bob.words").err.contains("not the recovery words of alice"));
    assert_eq!(account(), before);
    assert_eq!(by_words("alice.words").code, 0);
    assert_eq!((opens(&alice, "pw"), opens(&alice, "new")), ((false, false), (true, true)));
    assert_eq!(alice.json(&["escrow", "status"])["escrow"], false);
}

#[test]
fn the_prompt_asks_for_the_old_password_and_twice_for_the_new_one() {
    let world = World::with_real_passwords();
    std::fs::write(world.path("new"), "sesame\n").unwrap();
    let _up = world.trip(&["alice"]);
    let mut alice = Person::sit(&world, "alice");
    alice.line("");
    alice.types("/changePassword\r");
    for (question, answer) in [
        ("Your old password:", "a password of tests\r"),
        ("Your new password:", "sesame\r"),
        ("The same again:", "sesam\r"),
        ("Your new password:", "sesame\r"),
        ("The same again:", "sesame\r"),
    ] {
        alice.until(question, |screen| screen.text(screen.row) == question);
        alice.types(answer);
    }
    alice.above("changed the password of alice");
    assert!(!alice.screen.has("sesam"));
    assert_eq!(opens(&world.home("alice"), "new"), (true, true));
}

/// `cargo run` builds the program that the tests use, so a real account can be made while their variable is set.
#[test]
fn the_switch_for_cheap_passwords_affects_only_the_password_of_the_tests() {
    let opens_without_switch = |password: &str| {
        let world = World::new();
        let home = world.home("alice");
        std::fs::write(world.path("pw"), password).unwrap();
        home.ok(&["register", "alice", "--password-file", "pw"]);

        // The first asks the central, the second opens the key in the home. Each has a hash of its own.
        [&["login", "alice"][..], &["recovery-words"]].map(|words| {
            let mut command = home.command(words);
            command.args(["--password-file", "pw"]).env_remove("CALOTYPE_TEST_CHEAP_PASSWORDS");
            command.output().unwrap().status.success()
        })
    };

    assert_eq!(opens_without_switch("my real password"), [true, true]);

    // A release build ignores the switch altogether.
    let is_release = !cfg!(debug_assertions);
    assert_eq!(opens_without_switch("a password of tests"), [is_release, is_release]);
}

#[test]
fn a_short_password_gets_a_warning_when_it_is_chosen() {
    let world = World::new();
    let alice = world.home("alice");
    std::fs::write(world.path("short"), "x").unwrap();
    let warns = |home: &str, line: &str, input: &str| {
        let words: Vec<&str> = line.split_whitespace().collect();
        let run = world.home(home).run(&words, input);
        assert_eq!(run.code, 0, "{run:?}");
        run.err.contains("warning: a password this short is easy to guess")
    };

    assert!(warns("alice", "register alice --password-file short", ""));
    assert!(!warns("alice", "login alice --password-file short", ""));
    assert!(!warns("bob", "register bob --password-file pw", ""));
    assert!(warns("carol", "", "/register carol\n1234567\n"));
    alice.ok(&["create-album", "trip"]);
    assert!(warns("alice", "publish web --url http://127.0.0.1:0/ --password-file short", ""));

    let gallery = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/ui/gallery-page/assets/core/forms.js");
    let gallery = std::fs::read_to_string(gallery).unwrap();
    assert!(gallery.contains(&format!("ADVISED_PASSWORD_LENGTH = {};", messages::Secret::ADVISED_LENGTH)));
}
