//! Homes that are moved, copied, and wanted by two processes.

use std::net::TcpListener;
use std::os::unix::net::UnixDatagram;
use std::path::Path;
use std::time::SystemTime;

use crate::world::output::Capture as _;
use crate::world::{Home, PATIENCE, Up, World, copy, one_digest, wait_for};

fn replica(home: &Home<'_>) -> String {
    home.json(&["get-or-set"])["replica"].as_str().unwrap().to_owned()
}

/// Bob moves: another folder, and his port is taken. He is the same replica, and the others find him.
#[test]
fn a_moved_home_is_found_again() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    world.home("bob").ok(&["add-image", "one.jpg", &"11".repeat(32), "5"]);
    let (address, before) = (peers[1].address(), replica(&world.home("bob")));
    assert_eq!(peers.remove(1).end(), 0);
    let _taken = TcpListener::bind(&address).unwrap();
    std::fs::rename(world.path("bob"), world.path("moved")).unwrap();
    let moved = world.home("moved").up(&[]);
    assert_ne!(moved.address(), address);
    world.home("moved").ok(&["add-image", "two.jpg", &"22".repeat(32), "5"]);
    world.home("alice").ok(&["add-image", "three.jpg", &"33".repeat(32), "5"]);
    world.sync(&["alice", "moved"]);
    assert_eq!(replica(&world.home("moved")), before);
    assert_eq!(world.home("moved").names().len(), 3);
}

/// Bob's home is copied, and both copies run: the same device twice. The copy notices that it is one and edits as a
/// replica of its own, so that no dot is used twice; both go on, and all that either does is kept.
#[test]
fn a_copied_home_becomes_another_replica_and_both_go_on() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    world.home("bob").ok(&["add-image", "one.jpg", &"11".repeat(32), "5"]);
    world.sync(&["alice", "bob"]);
    assert_eq!(peers.remove(1).end(), 0);
    copy(&world.path("bob"), &world.path("twin"));
    let (bob, twin) = (world.home("bob").up(&[]), world.home("twin").up(&[]));
    for number in 0..3 {
        bob.control().add(&format!("bob-{number}.jpg")).unwrap();
        twin.control().add(&format!("twin-{number}.jpg")).unwrap();
    }
    assert_ne!(replica(&world.home("bob")), replica(&world.home("twin")));
    // One key, one link: of the two the later one has it, and gives it back when it ends.
    let alice = peers[0].control();
    one_digest(&[&alice, &twin.control()]);
    assert_eq!(twin.end(), 0);
    one_digest(&[&alice, &bob.control()]);
    assert_eq!(bob.end(), 0);
    let twin = world.home("twin").up(&[]);
    one_digest(&[&alice, &twin.control()]);
    assert_eq!(twin.control().names().len(), 7);
}

/// A second process on a home names the first, and touches nothing: no repair, no recovery, not a byte. Everything
/// else attaches to the one that runs.
#[test]
fn a_home_has_one_node() {
    let world = World::new();
    let alice = world.up("alice", &["--register"]);
    let before = state(&world.path("alice"));
    let second = world.home("alice").run(&["up"], "");
    assert_eq!(second.code, 1, "{second:?}");
    assert!(second.err.contains(&alice.pid().to_string()), "names the process: {second:?}");
    assert_eq!(state(&world.path("alice")), before);
    assert_eq!(world.home("alice").json(&["status"])["pid"], alice.pid());
}

/// Each file with its length and the time of its last change.
fn state(dir: &Path) -> Vec<(String, u64, SystemTime)> {
    let entries = std::fs::read_dir(dir).unwrap().map(Result::unwrap);
    let mut all: Vec<_> = entries
        .map(|entry| {
            let about = entry.metadata().unwrap();
            let name = entry.file_name().into_string().unwrap();
            (name, about.len(), about.modified().unwrap())
        })
        .collect();
    all.sort();
    all
}

/// A process that was killed leaves its ready file. The next one takes it away before it does anything that may take
/// long, here to wait for a central that does not answer: whoever reads the file reads of a living process or nothing. A
/// process that may not have the home leaves it alone.
#[test]
fn a_ready_file_speaks_of_the_living() {
    let world = World::new();
    let file = world.path("alice.ready");
    std::fs::write(&file, "{}").unwrap();
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let central = silent.local_addr().unwrap().to_string();
    let home = world.home("alice");
    let words =
        ["up", "--user", "alice", "--password-file", "pw", "--register", "--ready-file", "alice.ready"];
    let mut waiting = home.command(&[&words[..], &["--central", &central]].concat());
    let waiting = Up::not_ready(waiting.capture_output().spawn().unwrap());
    wait_for("the old file to go", || (!file.exists()).then_some(()));
    assert_eq!(home.json(&["status"])["pid"], waiting.pid(), "before anything else");

    // That process gives up after some seconds. The home must stay taken, or the last command would run for ever.
    drop(waiting);
    let _up = world.up("alice", &["--register"]);
    std::fs::write(&file, "{}").unwrap();
    assert_eq!(home.run(&words, "").code, 1);
    assert!(file.exists(), "not his to take");
}

/// systemd's protocol: a service of `Type=notify` counts as started when it has sent `READY=1` to the socket it was given.
#[test]
fn a_service_manager_is_told_when_the_home_is_served() {
    let world = World::new();
    let path = world.path("notify");
    let manager = UnixDatagram::bind(&path).unwrap();
    manager.set_read_timeout(Some(PATIENCE)).unwrap();
    let _up = world.home("alice").up_with(&[], &[("NOTIFY_SOCKET", path.to_str().unwrap())]);
    let mut said = [0; 64];
    let len = manager.recv(&mut said).unwrap();
    assert_eq!(&said[..len], b"READY=1\n");
}

/// The disk of a home is not mounted: its mount point is an empty folder.
#[test]
fn only_a_command_that_brings_an_account_makes_a_home() {
    let world = World::new();
    std::fs::create_dir(world.path("disk")).unwrap();
    let is_untouched =
        || std::fs::read_dir(world.path("disk")).unwrap().count() == 0 && !world.path("central").exists();

    for name in ["disk", "disk/photos/home"] {
        let home = world.home(name);
        for (words, code) in [(&["list"][..], 0), (&["get-images"], 2), (&["create-album", "trip"], 3)] {
            let run = home.run(words, "");
            assert!(run.code == code && run.err.contains("not mounted"), "{run:?}");
        }
        assert_eq!(home.json(&["list"])["albums"], serde_json::json!([]));
        assert!(Path::new(home.json(&["status"])["home"].as_str().unwrap()).ends_with(name));
        assert!(is_untouched());
    }

    let home = world.home("disk/photos/home");
    let script = home.run(&[], "/list\n/register alice --password-file pw\n/createAlbum trip\n");
    assert_eq!(script.code, 0, "{script:?}");
    assert_eq!(home.json(&["status"])["album"], "trip");
}

/// Only a regular end deletes the ready file, and gives the router its port back.
#[test]
#[cfg(target_os = "linux")]
fn a_closed_terminal_is_a_regular_end_except_under_nohup() {
    let world = World::new();
    let alice = world.home("alice");
    let ready_file = world.path("ready");

    // The tests themselves may run under `nohup`, so `env` sets what the signal does.
    let start_and_hang_up = |signal_flag: &str| {
        let plain = alice.command(&["up", "--ready-file", "ready"]);
        let mut command = std::process::Command::new("env");
        command.arg(signal_flag).arg(plain.get_program()).args(plain.get_args());
        command.env_clear().envs(plain.get_envs().filter_map(|(name, value)| Some((name, value?))));

        let up = Up::not_ready(command.current_dir(world.path("")).capture_output().spawn().unwrap());
        wait_for("the ready file", || ready_file.exists().then_some(()));
        up.signal(rustix::process::Signal::HUP);
        up
    };

    let mut up = start_and_hang_up("--default-signal=HUP");
    wait_for("its end", || (!up.is_alive()).then_some(()));
    assert!(!ready_file.exists());

    let mut up = start_and_hang_up("--ignore-signal=HUP");
    alice.run(&["status"], "");
    assert!(up.is_alive() && ready_file.exists());
}

/// A fresh disk has `lost+found`, and a Mac leaves `.DS_Store` in every folder that it has shown.
#[test]
fn files_of_the_system_do_not_make_a_folder_occupied() {
    let world = World::new();
    for folder in ["alice", "central", "backup", "restored", "tree/trip", "tree/tour", "occupied"] {
        std::fs::create_dir_all(world.path(folder).join("lost+found")).unwrap();
        std::fs::write(world.path(folder).join(".DS_Store"), "Finder's").unwrap();
    }
    let alice = world.home("alice");
    assert!(alice.run(&["list"], "").err.contains("there is no home at"));

    world.image("a.bmp", 1);
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "trip"]);
    alice.ok(&["add-image", "a.bmp"]);
    assert!(world.path("alice/.DS_Store").exists());

    alice.ok(&["backup", "backup"]);
    world.home("restored").ok(&["restore-backup", "backup"]);
    assert_eq!(world.home("restored").names(), ["a.bmp"]);

    alice.ok(&["export", "tree", "--all-albums"]);
    assert!(world.path("tree/trip/album.txt").exists());
    alice.ok(&["rename-album", "tour"]);
    alice.ok(&["export", "tree", "--all-albums"]);
    assert!(!world.path("tree/trip").exists(), "the folder gets another name");

    std::fs::write(world.path("occupied/.diary"), "a person's").unwrap();
    let refused = world.home("occupied").run(&["register", "bob", "--password-file", "pw"], "");
    assert!(refused.code == 5 && refused.err.contains("move those files away"), "{refused:?}");
}

#[test]
fn a_node_whose_home_is_moved_away_ends_and_says_why() {
    let world = World::new();
    let alice = world.home("alice");
    world.image("a.bmp", 1);
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "trip"]);

    let log = std::fs::File::create(world.path("log")).unwrap();
    let mut up = Up::not_ready(alice.command(&["up", "--ready-file", "ready"]).stderr(log).spawn().unwrap());
    wait_for("the ready file", || world.path("ready").exists().then_some(()));
    alice.ok(&["add-image", "a.bmp"]);
    std::fs::rename(world.path("alice"), world.path("moved")).unwrap();

    wait_for("its end", || (!up.is_alive()).then_some(()));
    let log = std::fs::read_to_string(world.path("log")).unwrap();
    assert!(log.contains("alice has gone") && log.contains("--home"), "{log}");
    assert!(!world.path("alice").exists(), "nothing is made at the old place");
    assert_eq!(world.home("moved").names(), ["a.bmp"]);
}
