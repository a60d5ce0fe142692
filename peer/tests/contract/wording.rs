//! Replies that somebody who is new to the program has to understand.

use crate::world::terminal::Person;
use crate::world::{World, wait_for};

#[test]
fn a_refused_removal_names_who_can_help_and_how() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    world.sync(&["alice", "bob"]);

    assert_eq!(
        bob.run(&["remove-image", "a.bmp"], "").err,
        "error: only alice or a curator can remove a.bmp: it is not yours\n\
         hint: ask alice; alice can make you a curator with calotype set-role bob curator\n"
    );

    alice.ok(&["set-role", "bob", "curator"]);
    world.sync(&["alice", "bob"]);
    bob.ok(&["remove-image", "a.bmp"]);
}

#[test]
fn a_contributor_who_adds_a_member_is_told_whom_to_ask() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);

    assert_eq!(
        world.home("bob").run(&["add-user", "carol"], "").err,
        "error: this needs the role curator, and yours is contributor\n\
         hint: ask alice; to do it yourself, ask alice to type calotype set-role bob curator\n"
    );
}

#[test]
fn a_tip_comes_once_and_the_offer_to_undo_a_removal_always() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    world.image("a.bmp", 1);
    world.image("b.bmp", 2);
    world.home("alice").ok(&["add-image", "a.bmp", "b.bmp"]);

    let mut alice = Person::sit(&world, "alice");
    alice.line("");
    alice.does("/rateImage a.bmp 3", "Next: /getImages");

    alice.blank();
    alice.does("/rateImage b.bmp 4", "rated b.bmp");
    assert!(!alice.screen.has("Next:"));

    for name in ["a.bmp", "b.bmp"] {
        alice.blank();
        alice.does(&format!("/rm {name}"), "Next: /undo brings it back");
    }
}

#[test]
fn the_shell_teaches_once_too_and_a_terminal_gets_the_brief_reply() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    let shown = |line: &str| {
        let words: Vec<&str> = ["--color", "never"].into_iter().chain(line.split(' ')).collect();
        Person::start(&alice.command(&words), 200, 24).last().0
    };

    // A pipe shows no tip, and so uses none up.
    alice.ok(&["caption", "a.bmp", "Noon"]);
    assert!(shown("caption a.bmp Dawn").contains("Next: calotype undo"));
    assert!(!shown("caption a.bmp Dusk").contains("Next:"));
    assert!(shown("caption a.bmp Night -v").contains("Next: calotype undo"));

    let rated = shown("rate a.bmp 3");
    assert!(rated.contains("rated a.bmp 3 stars in trip") && !rated.contains("average"), "{rated}");
    let status = shown("status");
    assert!(status.contains("exists only here") && !status.contains("add-vault"), "{status}");
}

#[test]
fn an_offered_command_is_not_broken_on_a_narrow_terminal() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    world.image("on the beach.bmp", 1);
    alice.ok(&["add-image", "on the beach.bmp"]);

    let command = alice.command(&["--color", "never", "rm", "on", "the", "beach.bmp"]);
    let (shown, _) = Person::start(&command, 60, 24).last();

    let offer = "calotype remove-image --home alice 'on the beach.bmp'";
    assert!(shown.lines().any(|line| line.trim() == offer), "{shown}");
}

#[test]
fn hints_keep_their_flags_and_an_entry_without_a_file_is_called_so() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    alice.ok(&["add-image", "later.jpg", &"ab".repeat(32), "12"]);
    assert!(alice.ok(&["get-images"]).contains("nobody has brought its file"));

    for (line, expected) in [
        ("filter later.jpg sepia", "nobody has brought its file\nhint: whoever has the file brings it with"),
        ("set-role bob owner --all-albums", "calotype set-role bob owner --all-albums --password-file FILE"),
        ("watch 1s rm a.jpg", "error: rm cannot be repeated"),
        ("watch 1s rm a.jpg", "calotype watch 2s status\n"),
        ("watch 1s stats", "error: unknown command stats"),
    ] {
        let run = alice.run(&line.split(' ').collect::<Vec<_>>(), "");
        assert!(run.code != 0 && run.err.contains(expected), "{line}: {run:?}");
    }
}

#[test]
fn turns_name_their_images_and_why_keeps_its_dots() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    world.image("a.bmp", 1);
    world.image("b.bmp", 2);
    alice.ok(&["add-image", "a.bmp", "b.bmp"]);

    assert_eq!(alice.ok(&["turn", "a.bmp", "90"]), "trip: turned a.bmp to 90°\n");
    assert_eq!(alice.ok(&["turn", "a.bmp", "b.bmp", "90"]), "trip: turned a.bmp and b.bmp\n");

    let whole = alice.ok(&["why", "a.bmp"]);
    let (narrow, _) = Person::start(&alice.command(&["--color", "never", "why", "a.bmp"]), 70, 40).last();
    let words_of = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(narrow.lines().count() > whole.lines().count(), "{narrow}");
    assert!(words_of(&narrow).contains(&words_of(&whole)), "{narrow}");
}

#[test]
fn that_another_peer_takes_over_the_built_in_server_is_no_news() {
    let world = World::new();
    let mut peers = world.trip(&["bob", "alice"]);
    let home = world.home("alice");
    let mut alice = Person::sit(&world, "alice");
    alice.line("");

    // Bob's process came first, and so runs the server. Only a server can say that it knows nobody of a name.
    peers.remove(0).end();
    home.ok(&["create-album", "own"]);
    wait_for("the next server", || (home.run(&["add-user", "nobody"], "").code == 4).then_some(()));

    alice.types("/quit\r");
    let (shown, _) = alice.last();
    assert!(!shown.contains("central server"), "{shown}");
}

#[test]
fn what_was_typed_is_never_taken_for_a_command() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    world.image("a.bmp", 1);

    // Alone, a file's failure is the command's. Among other files, it is a line of the report.
    for path in ["/storage", "/export", "/index.jpg", "my /storage"] {
        for words in [&["add-image", path][..], &["add-image", "a.bmp", path]] {
            let run = alice.run(words, "");
            let shown = format!("{}{}", run.out, run.err);
            assert!(run.code != 0 && shown.contains(path), "{run:?}");

            for respelled in ["calotype storage", "calotype export", "calotype index"] {
                assert!(!shown.contains(respelled), "{run:?}");
            }
        }
    }

    let captioned = alice.run(&["caption", "a.bmp", "see /storage"], "");
    assert!(captioned.code == 0 && !captioned.err.contains("calotype storage"), "{captioned:?}");
    assert!(alice.ok(&["info", "a.bmp"]).contains("see /storage"));

    let searched = alice.run(&["search", "/export"], "");
    assert!(searched.err.contains("nothing has: /export"), "{searched:?}");

    let refused = alice.run(&["create-album", "/storage"], "");
    assert!(refused.err.starts_with("error: \"/storage\" cannot be the name"), "{refused:?}");
}

#[test]
fn chat_with_the_mark_of_a_command_stays_as_it_was_said() {
    const SAID: &str = "see \0/storage";

    let world = World::new();
    let peers = world.trip(&["alice", "bob"]);
    // Neither a shell nor a script passes this character on.
    peers[1].control().get(cli::api::Say::new(None, SAID));
    crate::world::one_digest(&[&peers[0].control(), &peers[1].control()]);

    let alice = world.home("alice");
    assert!(alice.ok(&["chat"]).contains("bob: see /storage"));

    // `Home::run` would take it for a mark that got out.
    for command in ["chat", "get-or-set"] {
        let json = String::from_utf8(alice.command(&[command, "--json"]).output().unwrap().stdout).unwrap();
        assert!(json.contains(r#""text":"see \u0000/storage""#), "{json}");
    }
}
