//! Records the replies that the walk over all commands (`walk.rs`) does not reach: those of subcommands, and of commands that need
//! something prepared. `scripts/book/json_page.py` puts them into the manual.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

use serde_json::Value;

use crate::doors::service::{Removes, world_with_systemd};
use crate::world::central::Central;
use crate::world::output::Capture as _;
use crate::world::redact::Redact;
use crate::world::{Home, Up, World, stories, wait_for};

const SAMPLES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/contract/samples");

/// Compares a reply with the snapshot of this call. The values of the keys in `varying` are left out.
fn record(world: &World, call: &str, mut reply: Value, varying: &[&str]) {
    assert!(reply["schema"] == 1 && reply.get("error").is_none(), "{call}: {reply}");
    shorten(&mut reply, varying);
    let text = format!("$ {call} --json\n{}\n", Redact::new(&world.path("")).json(reply));

    let mut settings = insta::Settings::clone_current();
    settings.set_snapshot_path(SAMPLES);
    settings.set_prepend_module_to_snapshot(false);
    settings.set_omit_expression(true);

    let first_words = call.split([' ', '.']).take(2).filter(|word| !word.starts_with("--"));
    let name = first_words.collect::<Vec<_>>().join("-").to_lowercase();
    settings.bind(|| insta::assert_snapshot!(name, text));
}

/// Cuts each list to its first entry, as the manual does.
fn shorten(value: &mut Value, varying: &[&str]) {
    match value {
        Value::Array(list) => {
            list.truncate(1);
            for entry in list {
                shorten(entry, varying);
            }
        }
        Value::Object(map) => {
            for (key, entry) in map {
                if varying.contains(&key.as_str()) {
                    *entry = "…".into();
                } else {
                    shorten(entry, varying);
                }
            }
        }
        _ => {}
    }
}

fn words(call: &str) -> Vec<&str> {
    call.split(' ').collect()
}

fn run_and_record(world: &World, home: &Home<'_>, call: &str, varying: &[&str]) {
    record(world, call, home.json(&words(call)), varying);
}

/// Starts a command that goes on after its first line of JSON. Returns that line, and the process.
fn first_line(home: &Home<'_>, call: &str) -> (Value, Up) {
    let mut command = home.command(&words(call));
    let mut child = command.arg("--json").stdout(Stdio::piped()).capture_errors().spawn().unwrap();

    // The pipe stays open with the child, so that it can print more.
    let mut line = String::new();
    BufReader::new(child.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
    let process = Up::not_ready(child);

    (serde_json::from_str(&line).unwrap(), process)
}

#[test]
fn of_confirming_the_words_and_linking_a_computer() {
    let world = World::new();
    let _node = world.trip(&["alice"]);
    let alice = world.home("alice");

    let shown = alice.json(&words("recovery-words --password-file pw"));
    std::fs::write(world.path("words"), shown["recovery_words"].as_str().unwrap()).unwrap();
    run_and_record(&world, &alice, "confirm-words --words-file words", &[]);

    let (approval, _approving) = first_line(&alice, "approve-device --password-file pw");
    let linked = world.home("laptop").json(&["link", approval["code"].as_str().unwrap()]);
    record(&world, "link CODE", linked, &[]);
}

#[test]
fn of_a_watched_folder() {
    let world = World::new();
    let _node = world.trip(&["alice"]);
    std::fs::create_dir(world.path("phone")).unwrap();
    world.image("phone/a.bmp", 1);

    let (added, _watching) = first_line(&world.home("alice"), "watch-folder phone");
    record(&world, "watch-folder phone", added, &[]);
}

#[test]
fn of_changes_on_hold() {
    let world = World::new();
    let _nodes = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    world.image("a.bmp", 1);
    alice.ok(&words("add-image a.bmp"));
    world.sync(&["alice", "bob"]);

    bob.ok(&["offline"]);
    bob.ok(&words("caption a.bmp Dusk"));
    alice.ok(&words("set-role bob viewer"));
    bob.ok(&["online"]);
    wait_for("the caption to be on hold", || alice.json(&["held"])["held"].get(0).cloned());

    run_and_record(&world, &alice, "held drop bob", &[]);
    run_and_record(&world, &alice, "held accept bob", &[]);
}

#[test]
fn of_the_stage() {
    let world = World::new();
    let _node = world.trip(&["alice"]);
    let alice = world.home("alice");
    world.image("a.bmp", 1);
    alice.ok(&words("add-image a.bmp"));

    // The turn passes from the queue to the performer in the background.
    let varying = ["queue", "performer", "lamport"];
    for call in ["stage open a.bmp", "stage ask", "stage propose sepia --time 10m", "stage vote sepia"] {
        run_and_record(&world, &alice, call, &varying);
    }

    // Everybody has voted, so the vote ends early.
    wait_for("the winner", || alice.json(&["stage"])["style"].is_string().then_some(()));
    run_and_record(&world, &alice, "stage keep", &varying);
    run_and_record(&world, &alice, "stage close", &varying);
}

#[test]
fn of_a_household() {
    let world = World::new();
    let _node = world.trip(&["alice"]);
    let alice = world.home("alice");

    for call in ["household add mia", "household code mia", "household list", "household remove mia --yes"] {
        run_and_record(&world, &alice, call, &["url", "bytes", "shared_bytes"]);
    }
}

#[test]
fn of_a_service() {
    let world = world_with_systemd();
    let alice = world.home("alice");
    let _removes = Removes(&alice);

    for call in ["service install", "service restart", "service stop", "service remove"] {
        run_and_record(&world, &alice, call, &[]);
    }
}

#[test]
fn of_a_central_server() {
    let world = World::new();
    let central = Central::start(&world, "served", "127.0.0.1:0");
    let _node = world.up("alice", &["--register", "--central", &central.address]);
    let alice = world.home("alice");

    for call in ["central words", "central accounts", "central health", "central backup copy"] {
        run_and_record(&world, &alice, &format!("{call} --data served"), &["server"]);
    }

    let trusted = alice.json(&words(&format!("central trust {}", central.words)));
    record(&world, "central trust WORDS", trusted, &["connected"]);
}

#[test]
fn of_settings_manual_pages_and_completions() {
    let world = World::new();
    let alice = world.home("alice");

    run_and_record(&world, &alice, "config set purge_delay 3d", &["file"]);
    run_and_record(&world, &alice, "config unset purge_delay", &["file"]);
    run_and_record(&world, &alice, "man", &["text"]);
    run_and_record(&world, &alice, "man pages", &[]);
    run_and_record(&world, &alice, "completions fish", &["script"]);
}

#[test]
fn of_the_demo_and_of_a_story() {
    let world = World::new();

    let played = stories::play(&world, "alice > /createAlbum trip\n", &["--json"]);
    record(&world, "demo my.story", serde_json::from_slice(&played.stdout).unwrap(), &["albums", "seconds"]);

    let played = stories::demo(&world, &["--json"]).output().unwrap();
    record(
        &world,
        "demo",
        serde_json::from_slice(&played.stdout).unwrap(),
        &["did", "what", "ms", "seconds"],
    );
}
