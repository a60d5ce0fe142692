//! Slips at the prompt do no harm: lines that were not meant as chat, pastes, other windows, Ctrl-Z, and odd terminals.

use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};

use crate::world::terminal::Person;
use crate::world::{Home, World, wait_for};
use rustix::process::Signal;

/// The two ways in which a terminal hands over a paste, each followed by Enter: between marks, and as if it were typed.
fn pastes_of(text: &str) -> [String; 2] {
    let keys = text.replace('\n', "\r");
    [format!("\x1b[200~{keys}\x1b[201~\r"), format!("{keys}\r")]
}

fn chat_in(home: &Home<'_>, album: &str) -> Vec<String> {
    let chat = home.json(&["chat", "--album", album]);
    let lines = chat["lines"].as_array().unwrap().iter();
    lines.map(|line| line["text"].as_str().unwrap().to_owned()).collect()
}

/// Alice at her prompt, in `trip`.
fn alice_at_prompt(world: &World) -> Person {
    let mut alice = Person::sit(world, "alice");
    alice.line("");
    alice
}

/// Types keys on a blank screen, and waits for a text and the next prompt.
fn gets(person: &mut Person, keys: &str, text: &str) {
    person.blank();
    person.types(keys);
    person.above(text);
    wait_for_prompt(person, "alice");
}

fn wait_for_prompt(person: &mut Person, start: &str) {
    person.until(&format!("the prompt of {start}"), |screen| {
        let line = screen.text(screen.row);
        line.starts_with(start) && line.ends_with(" >")
    });
}

/// The recovery words of alice as they are shown, from the heading to the last of their four lines.
fn shown_words(world: &World) -> String {
    let run = world.home("alice").run(&["recovery-words", "--password-file", "pw"], "");
    let text = run.out + &run.err;
    let lines = text.lines().skip_while(|line| !line.starts_with("These 24 words"));
    let lines: Vec<&str> = lines.take(6).collect();
    assert!(lines[5].contains("24 "), "{text}");
    lines.join("\n")
}

#[test]
fn secrets_reach_neither_the_chat_nor_the_history() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let shown = shown_words(&world);
    let rows: Vec<&str> = shown.lines().skip(2).collect();
    let words: Vec<&str> = rows.iter().flat_map(|row| row.split_whitespace().skip(1).step_by(2)).collect();
    let mut alice = alice_at_prompt(&world);

    let in_one_line = words.join(" ");
    for text in [&shown, &words.join("\n"), &in_one_line.to_uppercase(), rows[2]] {
        for keys in pastes_of(text) {
            gets(&mut alice, &keys, "this looks like recovery words, so it was not sent and is not kept");
        }
    }
    gets(&mut alice, &format!("/say {in_one_line}\r"), "this has recovery words in it");
    gets(&mut alice, "7-carpet-monkey-lamp\r", "/join 7-carpet-monkey-lamp uses it");
    for keys in pastes_of("/login alice\na password of tests") {
        gets(&mut alice, &keys, "nothing of the paste was sent or run");
    }

    gets(&mut alice, "/members\r", "owner");
    assert_eq!(chat_in(&world.home("alice"), "trip"), [""; 0]);
    let history = std::fs::read_to_string(world.path("alice").join("history")).unwrap();
    assert_eq!(history, "#V2\n/members\n");
}

#[test]
fn habits_are_held_back_and_sentences_are_chat() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let home = world.home("alice");
    world.image("sunset.jpg", 1);
    home.ok(&["add-image", "sunset.jpg"]);
    let mut alice = alice_at_prompt(&world);

    for (line, advice) in [
        ("ls", "commands begin with a slash: /getImages"),
        (":q", "commands begin with a slash: /quit"),
        ("clear", "Ctrl-L clears the screen"),
        ("rate sunset.jpg 5", "commands begin with a slash: /rateImage sunset.jpg 5"),
        ("show sunset", "commands begin with a slash: /show sunset"),
        ("alice@trip (1 peer) > /list", "type only: /list"),
    ] {
        gets(&mut alice, &format!("{line}\r"), advice);
    }
    let sentences = ["Why not", "add me too", "rate this one please", "show time"];
    for sentence in sentences {
        gets(&mut alice, &format!("{sentence}\r"), sentence);
    }
    assert_eq!(chat_in(&home, "trip"), sentences);

    // A script has its own, simpler rule, and is asked nothing.
    assert_eq!(home.run(&[], "ls\nadd me too\nrate sunset.jpg 5\n").code, 0);
    assert_eq!(chat_in(&home, "trip")[sentences.len()..], ["ls", "add me too", "rate sunset.jpg 5"]);
    assert_eq!(home.run(&[], "Why not\n").code, 2);
}

#[test]
fn a_long_paste_asks_first() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let home = world.home("alice");
    let letter: Vec<String> =
        (1..=40).map(|n| format!("This is line {n} of a letter to the bank.")).collect();

    // With NO_COLOR the line editor draws differently, and with TERM=dumb not at all.
    for (variable, value) in [("TERM", "xterm"), ("NO_COLOR", "1"), ("TERM", "dumb")] {
        let mut alice = Person::start(home.command(&[]).env(variable, value), 120, 60);
        wait_for_prompt(&mut alice, "alice@trip");

        let pastes = pastes_of(&letter.join("\n"));
        let has_marks = value != "dumb";
        for keys in &pastes[usize::from(!has_marks)..] {
            alice.blank();
            alice.types(keys);
            alice.until("the question", |screen| screen.has("Send these 40 lines to all members as chat?"));
            gets(&mut alice, "\r", "nothing was sent");
        }
    }
    assert_eq!(chat_in(&home, "trip"), [""; 0]);
    assert!(!world.path("alice").join("history").exists());

    let mut alice = alice_at_prompt(&world);
    gets(&mut alice, "one line\rand another\r", "and another");
    alice.types(&format!("{}\r", letter[..3].join("\r")));
    alice.until("the question", |screen| screen.has("Send these 3 lines"));
    gets(&mut alice, "yes\r", "yes");
    assert_eq!(chat_in(&home, "trip"), ["one line", "and another", &letter[0], &letter[1], &letter[2]]);
}

#[test]
fn pasted_commands_stop_at_the_first_failure() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let home = world.home("alice");
    world.image("sunset.jpg", 1);
    home.ok(&["add-image", "sunset.jpg"]);
    let mut alice = alice_at_prompt(&world);

    for keys in pastes_of("/members\n/enterAlbum tirp\n/removeImage sunset.jpg") {
        gets(&mut alice, &keys, "not run: /removeImage sunset.jpg");
        assert!(alice.screen.has("owner") && alice.screen.has("no album \"tirp\""));
    }
    // A last line without its end does not stay for the next Enter either.
    gets(&mut alice, "/enterAlbum tirp\r/removeImage sunset.jpg", "not run: /removeImage sunset.jpg");
    assert_eq!(home.names(), ["sunset.jpg"]);

    // After a line that works, it does.
    alice.types("/members\r/rateImage sunset.jpg");
    alice.line("/rateImage sunset.jpg");
    alice.does(" 4", "rated sunset.jpg 4");
}

#[test]
fn each_prompt_keeps_its_album() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let home = world.home("alice");
    world.image("diary.jpg", 1);
    let mut in_trip = alice_at_prompt(&world);
    let mut in_private = alice_at_prompt(&world);
    gets(&mut in_private, "/createAlbum private\r", "created private");
    assert_eq!(home.json(&["status"])["album"], "private");
    gets(&mut in_trip, "hello all\r", "hello all");
    in_trip.line("");

    // The shell goes to another album beneath a half-typed line.
    in_private.types("/addImage diary.jpg");
    home.ok(&["enter-album", "trip"]);
    gets(&mut in_private, "\r", "added");
    wait_for_prompt(&mut in_private, "alice@private");
    assert_eq!(home.names(), [""; 0]);

    gets(&mut in_private, "note to self\r", "note to self");
    assert_eq!(chat_in(&home, "trip"), ["hello all"]);
    assert_eq!(chat_in(&home, "private"), ["note to self"]);
    gets(&mut in_private, "/rateImage di\t4\r", "rated diary.jpg 4");
    gets(&mut in_private, "/status\r", "private, owner");
    gets(&mut in_private, "/list\r", "* ");
    assert!((0..in_private.screen.row).any(|row| {
        let text = in_private.screen.text(row);
        text.starts_with('*') && text.contains("private")
    }));
    // An album that a line names is no conflict with the prompt's.
    in_private.blank();
    in_private.types("/quitAlbum trip\r");
    in_private.above("you own trip");
    wait_for_prompt(&mut in_private, "alice@private");

    // A prompt that has left its album is in none, whatever the current one is.
    gets(&mut in_private, "/leaveAlbum\r", "closed private");
    gets(&mut in_private, "anybody there\r", "no album is entered");
    assert_eq!(home.json(&["status"])["album"], "trip");
    gets(&mut in_private, "/enterAlbum private\r", "entered private");
    gets(&mut in_trip, "/status\r", "trip, owner");
    in_trip.line("");
}

#[test]
fn an_author_removes_chat_lines_for_all() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    let bob = world.home("bob");
    alice.ok(&["set-role", "bob", "viewer"]);
    alice.ok(&["say", "hello"]);
    world.sync(&["alice", "bob"]);
    for text in ["first", "Wrong window", "second", "third", "fourth"] {
        bob.ok(&["say", text]);
    }

    let reply = bob.ok(&["chat", "--remove", "wrong", "window"]);
    assert!(reply.contains("removed \"Wrong window\"") && reply.contains("on the members' disks"), "{reply}");
    assert!(bob.ok(&["chat", "--remove"]).contains("\"fourth\""));
    assert!(bob.ok(&["chat", "--remove", "--limit", "2"]).contains("removed 2 lines"));
    let of_another = bob.run(&["chat", "--remove", "hello"], "");
    assert!(of_another.code != 0 && of_another.err.contains("no such line of yours"), "{of_another:?}");

    world.sync(&["alice", "bob"]);
    assert_eq!(chat_in(&alice, "trip"), ["hello", "first"]);
}

#[test]
fn undo_right_after_a_chat_line_removes_that_line() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let home = world.home("alice");
    world.image("sunset.jpg", 1);
    home.ok(&["add-image", "sunset.jpg"]);
    let mut alice = alice_at_prompt(&world);

    gets(&mut alice, "this stays\r", "this stays");
    gets(&mut alice, "/rateImage sunset.jpg 4\r", "rated sunset.jpg 4");
    gets(&mut alice, "wrong window\r", "wrong window");
    gets(&mut alice, "/chat\r", "alice: wrong window");
    gets(&mut alice, "/undo\r", "removed \"wrong window\" from the chat of trip");
    gets(&mut alice, "/undo\r", "undid in trip: rated");
    assert_eq!(chat_in(&home, "trip"), ["this stays"]);
}

#[test]
fn recovery_words_can_be_pasted_as_they_were_shown() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let shown = shown_words(&world).replace('\n', "\r");
    let recover = world.home("laptop").command(&["recover", "alice"]);
    let mut alice = Person::start(&recover, 120, 60);
    let asks = |alice: &mut Person, question: &str| {
        alice.until(question, |screen| screen.text(screen.row) == question);
    };

    // A misspelt word in the second line: the lines after it must not take its place.
    asks(&mut alice, "Recovery words, from word 1 on:");
    alice.types(&format!("{}\r", shown.replace("   7 ", "   7 qq")));
    alice.above("is not a recovery word");
    asks(&mut alice, "Recovery words, from word 7 on:");

    alice.types(&format!("{shown}\r"));
    for question in ["New password of alice:", "The same again:"] {
        asks(&mut alice, question);
        alice.types("a password of tests\r");
    }
    let (all, code) = alice.last();
    assert_eq!(code, 0, "{all}");
    assert_eq!(world.home("laptop").json(&["status"])["user"], "alice");
}

#[test]
fn after_ctrl_z_other_commands_say_what_to_type() {
    let world = World::new();
    assert_eq!(world.trip(&["alice"]).remove(0).end(), 0);
    let home = world.home("alice");

    let calotype = home.command(&["--color", "never"]);
    let mut shell = Command::new("sh");
    let script = "set -m; \"$@\"; \"$@\" get-images; \"$@\"; \"$@\" fsck; echo all failed with $?; fg";
    shell.args(["-c", script, "sh"]).arg(calotype.get_program()).args(calotype.get_args());
    shell.current_dir(calotype.get_current_dir().unwrap());
    shell.envs(calotype.get_envs().filter_map(|(name, value)| Some((name, value?))));
    let mut alice = Person::start(&shell, 120, 40);
    alice.line("");
    let process = home.json(&["status"])["pid"].clone();

    alice.types("\x1a");
    alice.above("all failed with");
    let rows: Vec<String> = (0..alice.screen.row).map(|row| alice.screen.text(row)).collect();
    let count = |text: &str| rows.iter().filter(|row| row.contains(text)).count();
    assert_eq!(count(&format!("process {process}, is suspended")), 3, "{rows:#?}");
    assert_eq!(count("type fg"), 3);

    alice.line("");
    alice.types("/quit\r");
    assert_eq!(alice.ends(), 0);
}

#[test]
fn a_script_and_an_open_prompt_outlast_a_suspended_node() {
    let world = World::new();
    let peers = world.trip(&["alice"]);
    let mut alice = alice_at_prompt(&world);
    let suspended = format!("process {}, is suspended", peers[0].pid());

    peers[0].signal(Signal::STOP);
    alice.above(&suspended);
    gets(&mut alice, "/members\r", "hint: type fg");

    let mut command = world.home("alice").command(&["say", "hello"]);
    let mut waiting = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut first_line = String::new();
    BufReader::new(waiting.stderr.as_mut().unwrap()).read_line(&mut first_line).unwrap();
    assert!(first_line.contains(&suspended), "{first_line}");

    peers[0].signal(Signal::CONT);
    assert!(wait_for("the command's end", || waiting.try_wait().unwrap()).success());
    gets(&mut alice, "/chat\r", "alice: hello");
}

#[test]
fn a_byte_that_is_no_utf_8_does_not_end_the_prompt() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let mut alice = alice_at_prompt(&world);

    // `ü` in Latin-1.
    alice.types("Gr");
    alice.line("Gr");
    alice.sends(b"\xfc");
    alice.above("no UTF-8");
    alice.line("Gr");
    gets(&mut alice, "uesse\r", "uesse");

    // No line of a paste with such a byte is run, neither before nor after it.
    alice.blank();
    alice.sends(&[b"before\rGr\xfc\xdfe\r".as_slice(), &b"after\r".repeat(400)].concat());
    alice.above("no UTF-8");
    alice.line("");
    gets(&mut alice, "/members\r", "owner");
    assert_eq!(chat_in(&world.home("alice"), "trip"), ["Gruesse"]);
}

#[test]
fn widening_the_window_keeps_what_stands_above_a_wrapped_line() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let mut alice = Person::start(&world.home("alice").command(&["--color", "never"]), 60, 40);
    alice.until("bob in the prompt", |screen| screen.text(screen.row) == "alice@trip (1 peer) >");
    world.home("bob").ok(&["say", "what a view"]);
    alice.above("bob: what a view");

    let long_text = format!("{}end", "x".repeat(120));
    alice.types(&long_text);
    alice.until("the wrapped line", |screen| screen.text(screen.row).ends_with("xend"));
    alice.widen(200);
    alice.types("!");
    alice.line(&format!("{long_text}!"));

    assert_eq!(alice.screen.text(alice.screen.row - 1), "bob: what a view");
}
