//! What a new user tries first: logging in without an account, passwords in piped lines, and an add against a removal.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::Stdio;

use crate::world::terminal::Person;
use crate::world::{World, wait_for};

/// The same as in the file `pw` of each world.
const PASSWORD: &str = "a password of tests";

#[test]
fn a_login_offers_an_account_in_an_empty_home_and_another_home_in_a_taken_one() {
    let world = World::new();
    let home = world.home("alice");
    for run in [home.run(&["login", "alice"], ""), home.run(&[], &format!("/login alice\n{PASSWORD}\n"))] {
        assert!(run.code == 3 && run.err.contains("register alice makes one"), "{run:?}");
    }

    let mut alice = Person::start(&home.command(&[]), 120, 60);
    alice.until("the prompt", |screen| screen.has("calotype >"));
    alice.types("/login alice\r");
    alice.until("the question", |screen| screen.has("[y/N]"));
    alice.types("\r");
    alice.above("/approveDevice");
    assert!(alice.screen.has("/recover") && !alice.screen.has("Password of"));

    let dialogue = [
        ("calotype >", "/login alice"),
        ("Make a new account alice? [y/N]", "y"),
        ("Password of alice:", PASSWORD),
        ("The same again:", PASSWORD),
        ("alice >", "/login bob"),
    ];
    for (question, answer) in dialogue {
        alice.until(question, |screen| screen.text(screen.row) == question);
        alice.types(&format!("{answer}\r"));
    }
    alice.above("calotype --home ~/bob");
    assert!(!alice.screen.has("Password of bob"));

    let by_cargo = home.command(&["register", "bob"]).env("CARGO_PKG_NAME", "calotype").output().unwrap();
    assert!(String::from_utf8_lossy(&by_cargo.stderr).contains("cargo run -- --home ~/bob"), "{by_cargo:?}");
    assert!(home.run(&[], "/enterAlbum trip\n").err.contains("/createAlbum trip"));
}

#[test]
fn the_next_line_is_the_password_and_never_chat() {
    let world = World::new();
    let home = world.home("alice");

    let run = home
        .run(&[], &format!("/register alice\r\n{PASSWORD}\r\n{PASSWORD}\r\n/createAlbum trip\r\n/bogus\r\n"));
    assert!(run.code == 2 && run.err.contains("in line 5 of"), "{run:?}");
    home.ok(&["login", "alice", "--password-file", "pw"]);

    let failing = format!("/login bob\n{PASSWORD}\n/register a b\n{PASSWORD}\n{PASSWORD}\n");
    let run = home.run(&["--keep-going"], &format!("{failing}/login alice\n{PASSWORD}\n/say hello\n"));
    assert!(run.code == 3 && run.out.contains("logged in as alice"), "{run:?}");
    let run = home.run(&[], &format!("/changePassword\n{PASSWORD}\n{PASSWORD}\n{PASSWORD}s\n"));
    assert!(run.code == 2 && run.err.contains("the two passwords differ"), "{run:?}");
    let chat = home.ok(&["chat"]);
    assert!(chat.contains("hello") && !chat.contains(PASSWORD), "{chat}");

    assert!(home.run(&[], "/login alice\n/list\n").err.contains("next line"));
    assert!(home.run(&[], "").err.contains("calotype --help"));
}

#[test]
fn a_generated_password_serves_until_it_is_replaced() {
    let world = World::new();
    let home = world.home("alice");

    let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let elsewhere =
        home.run(&["--central", &server.local_addr().unwrap().to_string()], "/register alice\n/list\n");
    assert!(elsewhere.code == 3 && !world.path("alice/first-password").exists(), "{elsewhere:?}");

    let run = home.run(&[], "/register alice\n/logout\n/login alice\n/createAlbum trip\n");
    assert!(run.code == 0 && run.err.contains("keeps a generated one"), "{run:?}");

    let run = home.run(&[], &format!("/changePassword\n{PASSWORD}\n{PASSWORD}\n"));
    assert!(run.code == 0 && !world.path("alice/first-password").exists(), "{run:?}");
    home.ok(&["login", "alice", "--password-file", "pw"]);
    assert_eq!(home.run(&["login", "alice"], "").code, 3);
}

#[test]
fn no_line_between_a_question_and_the_next_command_is_chat() {
    let world = World::new();
    let home = world.home("alice");
    home.run(&[], "/register alice\n/createAlbum trip\n");
    let generated = std::fs::read_to_string(world.path("alice/first-password")).unwrap();

    let run = home.run(&[], &format!("/changePassword\n{generated}\n{PASSWORD}\n{PASSWORD}\n"));
    assert!(run.code == 0 && run.err.contains("line 3 is taken as the new password"), "{run:?}");
    home.ok(&["login", "alice", "--password-file", "pw"]);

    for lines in [
        "/changePassword\nPW\nPW\nPW\nPW",
        "/changePassword\nPW\nother\nPW\nPW",
        "/changePassword\n/old-one\nPW\nPW",
        "/changePassword\n\n# the old one\nPW",
        "/login alice\nPW\nPW2\n//PW",
        "/logn alice\nPW",
    ] {
        home.run(&["--keep-going"], &format!("{}\n/list\nhello\n", lines.replace("PW", PASSWORD)));
    }
    let chat = home.ok(&["chat"]);
    assert!(chat.matches("hello").count() == 6 && !chat.contains(PASSWORD), "{chat}");
}

#[test]
fn a_mistyped_repetition_changes_nothing() {
    let world = World::new();
    let home = world.home("alice");

    for (question, proof) in
        [("/register alice".to_owned(), "register"), (format!("/changePassword\n{PASSWORD}"), "login")]
    {
        let run = home.run(&[], &format!("{question}\nsesame\nsesamy\n"));
        assert!(run.code == 2 && run.err.contains("differ, and neither was set"), "{run:?}");
        home.ok(&[proof, "alice", "--password-file", "pw"]);
    }
}

#[test]
fn hints_and_replies_fit_what_was_typed() {
    let world = World::new();
    let _peer = world.up("bob", &["--register"]);
    world.image("a.bmp", 1);

    for (lines, expected) in [
        ("/logn f", "/log or /login"),
        ("/addImage a.bmp", "/createAlbum NAME"),
        ("/enterAlbum trip", "/addUser bob"),
        ("/createAlbum own\n/enterAlbum trip", "/addUser bob"),
        ("/rateImage 3 a.bmp", "/rateImage a.bmp 3"),
        ("/rateImage a.bmp 6", "/rateImage a.bmp 5"),
        ("/turn 90 a.bmp", "/turn a.bmp 90"),
        ("/addImage x.jpg abc 100\n/addImage x.jpg abc 100", "added x.jpg again"),
        ("/addImage x.jpg abc 100", "added x.jpg again"),
    ] {
        let run = world.home("bob").run(&[], &format!("{lines}\n"));
        assert!(run.out.contains(expected) || run.err.contains(expected), "{lines}: {run:?}");
    }
}

#[test]
fn news_of_another_album_names_it() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    alice.ok(&["add-image", "x.jpg", "abc", "100"]);
    world.sync(&["alice", "bob"]);

    let mut bob = Person::sit(&world, "bob");
    bob.until("the prompt", |screen| screen.has("bob@trip"));
    bob.types("/createAlbum own\r");
    bob.until("the other prompt", |screen| screen.has("bob@own"));
    alice.ok(&["rate-image", "x.jpg", "4"]);
    bob.above("in trip: alice rated x.jpg");
}

#[test]
fn a_password_that_comes_after_the_reply_still_counts() {
    let world = World::new();
    let home = world.home("alice");
    let mut command = home.command(&[]);
    let mut script =
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let mut input = script.stdin.take().unwrap();
    let mut replies = BufReader::new(script.stdout.take().unwrap()).lines();

    writeln!(input, "/register alice").unwrap();
    assert_eq!(replies.next().unwrap().unwrap(), "registered alice");
    writeln!(input, "{PASSWORD}").unwrap();
    drop(input);

    assert!(script.wait().unwrap().success());
    home.ok(&["login", "alice", "--password-file", "pw"]);
}

#[test]
fn only_an_image_whose_file_is_named_outlives_a_concurrent_removal() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    for (name, seed) in ["hers.bmp", "his.bmp", "c.bmp", "d.bmp", "known.bmp", "new.bmp"].into_iter().zip(1..)
    {
        world.image(name, seed);
    }
    std::fs::create_dir(world.path("card")).unwrap();
    world.image("card/e.bmp", 7);
    alice.ok(&["add-image", "hers.bmp", "c.bmp", "d.bmp", "known.bmp", "card"]);
    alice.ok(&["add-image", "cat.jpg", "abc123", "1024"]);
    bob.ok(&["add-image", "his.bmp"]);
    world.sync(&["alice", "bob"]);

    bob.ok(&["offline"]);
    bob.ok(&["add-image", "c.bmp", "d.bmp"]);
    let undone = bob.ok(&["undo"]);
    assert!(undone.contains("the album shows the same as before"), "{undone}");
    assert!(!bob.ok(&["log"]).contains("removed"));

    // His own entry is replaced, and Alice's gets a twin. Neither image ever leaves.
    bob.ok(&["add-image", "his.bmp", "c.bmp"]);
    let undone = bob.ok(&["undo"]);
    assert!(undone.contains("the album shows the same as before"), "{undone}");
    for name in ["his.bmp", "c.bmp"] {
        let why = bob.ok(&["why", name]);
        assert!(why.contains("bob undid a repeated add"), "{why}");
        assert!(!why.contains("removed") && !why.contains("brought"), "{why}");
    }

    // Nor does a redo bring anything back. He undoes that too, so Alice's removal of this image will stand.
    bob.ok(&["add-image", "card/e.bmp"]);
    let undo = bob.json(&["undo"]);
    let redo = bob.json(&["undo", undo["id"].as_str().unwrap()]);
    assert!(redo["did"].as_array().unwrap().is_empty(), "{redo}");
    bob.ok(&["undo", redo["id"].as_str().unwrap()]);

    // A known file counts beside a new one too. An undo then takes only the new one.
    assert_eq!(bob.json(&["add-image", "known.bmp", "new.bmp"])["added"].as_array().unwrap().len(), 1);
    assert!(bob.ok(&["undo"]).contains("removed new.bmp"));

    alice.ok(&["remove-image", "*"]);
    for name in ["hers.bmp", "his.bmp", "hers.bmp"] {
        assert_eq!(bob.json(&["add-image", name])["added_again"], name);
    }
    bob.ok(&["add-image", "cat.jpg", "abc123", "1024"]);
    bob.ok(&["add-image", "c.bmp", "d.bmp"]);
    bob.ok(&["add-image", "c.bmp", "d.bmp"]);
    assert!(!bob.ok(&["log", "-n", "6"]).contains("removed"));
    bob.ok(&["add-image", "card"]);
    bob.ok(&["online"]);

    wait_for("one digest", || (alice.digest() == bob.digest()).then_some(()));
    let mut names = alice.names();
    names.sort();
    assert_eq!(names, ["c.bmp", "cat.jpg", "d.bmp", "hers.bmp", "his.bmp", "known.bmp"]);

    let why = bob.ok(&["why", "e.bmp"]);
    assert!(why.contains("alice removed it"), "{why}");
    assert!(!why.contains("bob removed") && !why.contains("brought"), "{why}");
    let log = bob.ok(&["log", "--by", "bob", "--image", "e.bmp"]);
    assert!(!log.contains("removed") && !log.contains("brought"), "{log}");
    assert!(bob.ok(&["trash"]).contains("removed by alice"));
    let trash = bob.json(&["trash"]);
    let removed = trash["images"].as_array().unwrap().iter().find(|image| image["name"] == "e.bmp").unwrap();
    assert_eq!(removed["author"], "alice");
}

#[test]
fn adding_an_image_again_keeps_its_name_and_is_no_removal() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    alice.ok(&["rename-image", "a.bmp", "lake.bmp"]);

    assert!(alice.ok(&["add-image", "a.bmp"]).starts_with("added lake.bmp again"));
    assert_eq!(alice.names(), ["lake.bmp"]);
    assert!(!alice.ok(&["log"]).contains("removed"));
    alice.ok(&["undo"]);
    assert_eq!(alice.names(), ["lake.bmp"]);

    let reply = alice.ok(&["add-image", "a.bmp", "--as", "lake.bmp"]);
    assert!(reply.starts_with("added lake.bmp again") && !reply.contains('~'), "{reply}");
}
