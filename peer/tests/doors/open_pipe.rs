//! A script whose pipe stays open behaves like a prompt: its peer is online, and it shows the news.

use std::fs::File;
use std::io::Write as _;
use std::process::{Child, Stdio};

use crate::world::{World, wait_for};

/// A script of one home, with its stderr in a file.
struct OpenScript<'a> {
    world: &'a World,
    process: Child,
}

impl<'a> OpenScript<'a> {
    fn start(world: &'a World, home: &str) -> Self {
        let mut command = world.home(home).command(&[]);
        command.stdin(Stdio::piped());
        command.stdout(File::create(world.path("script.out")).unwrap());
        command.stderr(File::create(world.path("script.err")).unwrap());
        OpenScript { world, process: command.spawn().unwrap() }
    }

    fn write(&mut self, line: &str) {
        writeln!(self.process.stdin.as_mut().unwrap(), "{line}").unwrap();
    }

    fn printed(&self, file: &str) -> String {
        std::fs::read_to_string(self.world.path(file)).unwrap()
    }

    fn wait_for_message(&self, text: &str) {
        wait_for(text, || self.printed("script.err").contains(text).then_some(()));
    }
}

impl Drop for OpenScript<'_> {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[test]
fn a_waiting_script_is_online_and_prints_news() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    assert_eq!(peers.remove(1).end(), 0);
    let alice = world.home("alice");

    // The sync succeeds only if Bob is online, although he has written no line.
    let mut bob = OpenScript::start(&world, "bob");
    alice.ok(&["sync", "--timeout", "60s"]);
    wait_for("the first news", || {
        alice.ok(&["say", "are you there"]);
        bob.printed("script.err").contains("are you there").then_some(())
    });

    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    bob.wait_for_message("alice added a.bmp");

    bob.write("/rateImage a.bmp 2");
    wait_for("his reply", || bob.printed("script.out").contains("rated a.bmp").then_some(()));
    alice.ok(&["rate-image", "a.bmp", "4"]);
    bob.wait_for_message("alice rated a.bmp");
    assert!(!bob.printed("script.err").contains("bob rated"));
    assert!(!bob.printed("script.out").contains("alice"));

    bob.write("/getImage5");
    bob.wait_for_message("--keep-going");
    assert_eq!(bob.process.wait().unwrap().code(), Some(2));
}

#[test]
fn single_commands_of_a_member_are_no_news_but_a_running_peer_is() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob", "carol"]);
    assert_eq!(peers.remove(2).end(), 0);
    assert_eq!(peers.remove(1).end(), 0);

    let alice = OpenScript::start(&world, "alice");
    wait_for("the first news", || {
        world.home("bob").ok(&["say", "hello"]);
        alice.printed("script.err").contains("hello").then_some(())
    });

    // The script may have missed the beginning of one of those commands, so only what follows this line counts.
    world.home("bob").ok(&["say", "from here"]);
    for _ in 0..5 {
        world.home("bob").ok(&["ls"]);
    }

    // Carol comes later, so anything about Bob would be printed before her arrival.
    let carol = world.home("carol").up(&[]);
    alice.wait_for_message("carol is online");
    assert_eq!(carol.end(), 0);
    alice.wait_for_message("carol is offline");

    let messages = alice.printed("script.err");
    let (_, messages) = messages.split_once("from here").unwrap();
    let is_about_presence = |line: &&str| line.ends_with("is online") || line.ends_with("is offline");
    let presence: Vec<&str> = messages.lines().filter(is_about_presence).collect();
    assert_eq!(presence, ["carol is online", "carol is offline"], "{messages}");
}

#[test]
fn a_members_arrival_is_never_told_after_what_she_did() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob", "carol"]);
    assert_eq!(peers.remove(2).end(), 0);
    assert_eq!(peers.remove(1).end(), 0);

    let alice = OpenScript::start(&world, "alice");
    wait_for("the first news", || {
        world.home("bob").ok(&["say", "hello"]);
        alice.printed("script.err").contains("hello").then_some(())
    });

    let _carol = world.home("carol").up(&[]);
    world.home("carol").ok(&["sync"]);
    world.home("carol").ok(&["say", "here I am"]);
    alice.wait_for_message("here I am");

    // Bob comes later, so Carol's arrival would be printed before his.
    let before_bob = alice.printed("script.err").len();
    let _bob = world.home("bob").up(&[]);
    wait_for("Bob's arrival", || {
        alice.printed("script.err")[before_bob..].contains("bob is online").then_some(())
    });

    let messages = alice.printed("script.err");
    let (_, later_messages) = messages.split_once("here I am").unwrap();
    assert!(!later_messages.contains("carol is online"), "{messages}");
}

#[test]
fn the_classic_session_works_in_a_new_installation() {
    let world = World::new();
    world.image("a.bmp", 1);

    let session =
        "/login alice\n/createAlbum trip\n/addImage a.bmp\n/filter a.bmp sepia\n/rateImage a.bmp 5\n";
    let run = world.home("alice").run(&[], session);
    assert!(run.code == 0 && run.err.contains("there is no account alice yet, so it is made now"), "{run:?}");
    assert!(run.out.contains("registered alice") && run.out.contains("rated a.bmp 5 stars"), "{run:?}");

    let again = world.home("alice").run(&[], "/login alice\n/getImages\n");
    assert!(again.code == 0 && again.out.contains("logged in as alice"), "{again:?}");
}

#[test]
fn a_password_after_the_name_is_not_repeated() {
    let world = World::new();
    let home = world.home("alice");

    for command in ["register", "login"] {
        let in_script = home.run(&[], &format!("/{command} alice sesame\n"));
        let in_shell = home.run(&[command, "alice", "sesame"], "");
        for run in [in_script, in_shell] {
            assert!(run.code == 2 && run.err.contains("--password-file"), "{run:?}");
            assert!(!run.err.contains("sesame") && !run.err.contains("--keep-going"), "{run:?}");
        }
    }
}
