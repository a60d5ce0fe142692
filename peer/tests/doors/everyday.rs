//! Small things of every day: who joined meanwhile, names that are none, passwords from another system, a copied home.

use std::io::{BufRead as _, BufReader};
use std::process::{Child, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

use cli::api::{Register, Secret};
use serde_json::Value;

use crate::world::output::Capture as _;
use crate::world::terminal::Person;
use crate::world::{Home, PATIENCE, Up, World, bmp, copy, wait_for};

/// What a home hears, from the moment at which it listens.
struct News {
    watch: Child,
    heard: Receiver<Value>,
}

impl News {
    /// `speaker` says lines until the first one is heard.
    fn of(home: &Home<'_>, speaker: &Home<'_>) -> Self {
        let mut watch =
            home.command(&["watch", "--json"]).stdout(Stdio::piped()).capture_errors().spawn().unwrap();
        let lines = BufReader::new(watch.stdout.take().unwrap()).lines();
        let (tell, heard) = channel();
        std::thread::spawn(move || {
            for line in lines.map_while(Result::ok) {
                let _ = tell.send(serde_json::from_str(&line).unwrap());
            }
        });
        while heard.try_recv().is_err() {
            speaker.ok(&["say", "listening"]);
        }
        News { watch, heard }
    }

    fn next(&self, kind: &str) -> Value {
        loop {
            let notice = self.heard.recv_timeout(PATIENCE).unwrap_or_else(|_| panic!("no {kind}"));
            if notice["kind"] == kind {
                return notice;
            }
        }
    }

    /// The kinds of all that is heard until somebody says a text.
    fn until(&self, text: &str) -> Vec<String> {
        let mut kinds = Vec::new();
        loop {
            let notice = self.heard.recv_timeout(PATIENCE).unwrap_or_else(|_| panic!("nobody says {text}"));
            if notice["text"] == text {
                return kinds;
            }
            kinds.push(notice["kind"].as_str().unwrap().to_owned());
        }
    }
}

impl Drop for News {
    fn drop(&mut self) {
        let _ = self.watch.kill();
        let _ = self.watch.wait();
    }
}

/// Bob came in by a code while alice was at work: what she takes back is what she did.
#[test]
fn an_undo_passes_over_who_joined() {
    let world = World::new();
    let up = world.trip(&["alice"]);
    let alice = world.home("alice");
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    let code = alice.json(&["invite", "trip"])["code"].as_str().unwrap().to_owned();
    world.home("bob").ok(&["join", &code, "--user", "bob", "--password-file", "pw"]);
    let undone = alice.json(&["undo"]);
    assert_eq!(undone["undone"]["did"][0]["images"][0]["name"], "a.bmp", "{undone}");
    assert_eq!(alice.json(&["members"])["members"].as_array().unwrap().len(), 2);
    // Whom she let in by name is another thing: that is her own last command.
    world.home("carol").ok(&["register", "carol", "--password-file", "pw"]);
    alice.ok(&["add-user", "carol"]);
    let run = alice.run(&["undo"], "");
    assert!(run.code == 5 && run.err.contains("remove-user carol"), "{run:?}");
    up.into_iter().for_each(|up| assert_eq!(up.end(), 0));
}

/// No node of bob's runs when alice lets him in; his first look shows the album all the same. A script does not wait for ever
/// for an album that does not exist.
#[test]
fn a_new_member_sees_the_album_and_no_other() {
    let world = World::new();
    let up = world.trip(&["alice"]);
    let bob = world.home("bob");
    bob.ok(&["register", "bob", "--password-file", "pw"]);
    world.home("alice").ok(&["add-user", "bob"]);
    assert_eq!(bob.json(&["list"])["albums"][0]["name"], "trip");
    assert_eq!(bob.run(&["enter-album", "paris"], "").code, 4);
    bob.ok(&["enter-album", "trip"]);
    up.into_iter().for_each(|up| assert_eq!(up.end(), 0));
}

/// Bob was removed and is let in again: whatever comes late, what he hears last is how things are.
#[test]
fn the_last_news_is_the_welcome() {
    let world = World::new();
    let up = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    let news = News::of(&bob, &alice);
    alice.ok(&["remove-user", "bob"]);
    assert_eq!(news.next("uninvited")["by"], "alice");
    alice.ok(&["add-user", "bob"]);
    assert_eq!(news.next("invited")["by"], "alice");
    bob.ok(&["enter-album", "trip"]);
    world.sync(&["alice", "bob"]);
    alice.ok(&["say", "welcome back"]);
    let after = news.until("welcome back");
    assert!(!after.contains(&"uninvited".to_owned()), "{after:?}");
    drop(news);
    up.into_iter().for_each(|up| assert_eq!(up.end(), 0));
}

/// é is one letter or two characters, as the system likes; an account knows its password in both forms, also one that was made
/// when they still were two passwords.
#[test]
fn a_password_is_the_same_in_every_form() {
    let world = World::new();
    let (composed, apart) = ("caf\u{e9} au lait", "cafe\u{301} au lait");
    std::fs::write(world.path("nfc"), composed).unwrap();
    std::fs::write(world.path("nfd"), format!("\u{feff}{apart}\r\n")).unwrap();
    let works = |home: &Home<'_>, user: &str| {
        for file in ["nfc", "nfd"] {
            home.ok(&["login", user, "--password-file", file]);
            home.ok(&["recovery-words", "--password-file", file]);
        }
        assert_eq!(home.run(&["login", user, "--password-file", "pw"], "").code, 3);
    };
    for (user, file) in [("alice", "nfc"), ("bob", "nfd")] {
        let home = world.home(user);
        home.ok(&["register", user, "--password-file", file]);
        works(&home, user);
    }
    for (user, password) in [("carol", composed), ("dave", apart)] {
        let home = world.home(user);
        let up = home.up(&[]);
        let register = Register { user: user.into(), password: Secret(password.to_owned()) };
        up.control().ask(register.into()).unwrap();
        works(&home, user);
        assert_eq!(up.end(), 0);
    }
}

/// Bob copied his home to another machine, and both run. Alice hears that once, with what is wrong, and bob what to do.
#[test]
fn a_copied_home_is_told_once() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    assert_eq!(peers.remove(1).end(), 0);
    copy(&world.path("bob"), &world.path("twin"));
    let news = News::of(&alice, &alice);
    let twins = [world.home("bob").up(&[]), world.home("twin").up(&[])];
    let told = news.next("warning");
    assert!(told["text"].as_str().unwrap().contains("a home of bob runs twice"), "{told}");
    // They go on taking each other's place.
    let until = Instant::now() + Duration::from_secs(8);
    wait_for("some more seconds", || (Instant::now() > until).then_some(()));
    alice.ok(&["say", "enough"]);
    let after = news.until("enough");
    let quiet = |kind: &&String| matches!(kind.as_str(), "warning" | "peer-joined" | "peer-left");
    assert_eq!(after.iter().filter(quiet).count(), 0, "{after:?}");
    drop(news);
    drop(twins);
    assert_eq!(peers.remove(0).end(), 0);
}

/// The help fits the smallest usual terminal, and a name copied from a list can be typed, joiners or not.
#[test]
fn at_a_small_terminal() {
    let world = World::new();
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    world.image("a.bmp", 1);
    for name in ["👨\u{200d}👩\u{200d}👧.bmp", "می\u{200c}خواهم.bmp"] {
        home.ok(&["add-image", "a.bmp", "--as", name]);
        let listed = home.ok(&["get-images"]);
        let shown = listed.lines().next().unwrap().split("  ").next().unwrap();
        home.ok(&["rate-image", shown, "5"]);
        home.ok(&["remove-image", shown]);
        home.ok(&["restore", shown]);
        home.ok(&["remove-image", name]);
    }
    let mut alice = Person::start(&home.command(&[]), 80, 24);
    alice.line("");
    alice.does("/help", "/help images");
    assert!(alice.screen.has("/register") && alice.screen.has("/quit"));
    alice.does("/star", "did you mean /rateImage NAME 5?");
    alice.does("/enterAlbum paris", "no album \"paris\"");
}

/// A photo is copied into the folder slowly: it comes once it is whole, as one image. What was removed from the album stays away.
#[test]
fn pictures_that_appear_in_a_folder() {
    let world = World::new();
    let home = world.home("alice");
    let up = world.up("alice", &["--register"]);
    home.ok(&["create-album", "trip"]);
    std::fs::create_dir_all(world.path("phone/@eaDir/a.bmp")).unwrap();
    std::fs::write(world.path("phone/@eaDir/a.bmp/SYNOPHOTO_THUMB.bmp"), bmp(9)).unwrap();
    std::fs::write(world.path("phone/notes.txt"), "no picture").unwrap();
    std::fs::write(world.path("phone/a.bmp"), bmp(1)).unwrap();
    let watch = || Up::not_ready(home.command(&["watch-folder", "phone"]).capture_output().spawn().unwrap());
    let watching = watch();
    let slow = bmp(2);
    for end in [30, 50, slow.len()] {
        std::fs::write(world.path("phone/b.bmp"), &slow[..end]).unwrap();
        let until = Instant::now() + Duration::from_secs(1);
        wait_for("the next piece", || (Instant::now() > until).then_some(()));
    }
    wait_for("both", || (home.names().len() == 2).then_some(()));
    assert_eq!(home.json(&["get-images"])["images"][1]["hash"], blake3::hash(&slow).to_hex().as_str());
    home.ok(&["remove-image", "a.bmp"]);
    watching.kill();
    let watching = watch();
    std::fs::write(world.path("phone/c.bmp"), bmp(3)).unwrap();
    wait_for("the third", || home.names().contains(&"c.bmp".to_owned()).then_some(()));
    assert_eq!(home.names(), ["b.bmp", "c.bmp"]);
    watching.kill();
    assert_eq!(up.end(), 0);

    // The same by the settings, as long as `up` serves.
    std::fs::create_dir_all(world.path(".config/calotype")).unwrap();
    let line = format!("watch_folder = {:?}\n", world.path("phone").display().to_string());
    std::fs::write(world.path(".config/calotype/config.toml"), line).unwrap();
    let up = world.up("alice", &[]);
    std::fs::write(world.path("phone/d.bmp"), bmp(4)).unwrap();
    wait_for("the fourth", || home.names().contains(&"d.bmp".to_owned()).then_some(()));
    assert_eq!(up.end(), 0);
}

/// The album's name as a word and with `--album` is said twice, not two albums.
#[test]
fn an_album_may_be_named_twice() {
    let world = World::new();
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    home.ok(&["--album", "trip", "invite", "trip"]);
    let run = home.run(&["--album", "trip", "invite", "other"], "");
    assert!(run.code == 2 && run.err.contains("two albums are named: other and trip"), "{}", run.err);
}
