//! proptest writes stories for three to five real peers, and `calotype demo` plays them. The demo fails if the peers do not
//! converge. A story that fails is shrunk, and saved as a file that `calotype demo` plays.
//!
//! `STORY_CASES` sets the number of stories, and `STORY_SEED` selects other ones.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::{RngSeed, TestCaseResult, TestError, TestRunner};
use serde_json::Value;

use super::story_files::demo;
use crate::world::{World, number};

const NAMES: [&str; 5] = ["alice", "bob", "carol", "dave", "erin"];
const STRATEGIES: [&str; 3] = ["op", "delta", "state"];
/// There are few photos, so that changes often concern the same one. They are small samples.
const PHOTOS: [&str; 2] = ["canyon-wren.webp", "blue-periwinkle.webp"];
/// The first story of this seed catches the mutant `stories-removal-takes-unseen-twins` of proptests/mutants.toml.
const USUAL_SEED: u64 = 4;
/// Each try takes seconds.
const SHRINK_TRIES_MAX: u32 = 80;

/// Each peer is given by a number, which is taken modulo the number of peers.
#[derive(Debug, Clone)]
enum Event {
    Types(usize, String),
    /// A bit for each peer, which says on which side it is.
    Split(u8),
    Heal,
    Kill(usize),
    KillOrRestartCentral,
}

fn command() -> impl Strategy<Value = String> {
    let photo = || select(&PHOTOS[..]);
    prop_oneof![
        4 => photo().prop_map(|photo| format!("/addImage {photo}")),
        4 => photo().prop_map(|photo| format!("/removeImage {photo}")),
        1 => photo().prop_map(|photo| format!("/restore {photo}")),
        1 => photo().prop_map(|photo| format!("/filter {photo} resize:64x64")),
        2 => (photo(), 1..=5).prop_map(|(photo, stars)| format!("/rateImage {photo} {stars}")),
        2 => (photo(), "[a-c]").prop_map(|(photo, text): (&str, String)| format!("/caption {photo} {text}")),
        1 => Just("/undo".to_owned()),
        1 => Just("/say hello".to_owned()),
    ]
}

fn event() -> impl Strategy<Value = Event> {
    prop_oneof![
        14 => (0..NAMES.len(), command()).prop_map(|(peer, command)| Event::Types(peer, command)),
        4 => (1..31u8).prop_map(Event::Split),
        1 => Just(Event::Heal),
        2 => (0..NAMES.len()).prop_map(Event::Kill),
        1 => Just(Event::KillOrRestartCentral),
    ]
}

/// The first lines of a story: the peers share an album with both photos, and each may remove anybody's.
fn opening(names: &[&str], strategies: &[&str]) -> Vec<String> {
    let strategies =
        names.iter().zip(strategies).map(|(name, strategy)| format!("{name} > /strategy {strategy}"));
    let mut lines: Vec<String> = strategies.collect();

    lines.push("alice > /createAlbum trip".to_owned());
    lines.push(format!("alice > /addImage {}", PHOTOS.join(" ")));
    for name in &names[1..] {
        lines.push(format!("alice > /addUser {name} --role curator"));
        lines.push(format!("{name} > /enterAlbum trip"));
    }
    lines
}

/// Any list of events gives a valid story, so proptest can leave out whichever it likes.
fn story_of(strategies: &[&str], events: &[Event]) -> String {
    let names = &NAMES[..strategies.len()];
    let mut lines = opening(names, strategies);

    let mut killed = BTreeSet::new();
    for event in events {
        match event {
            Event::Types(peer, command) => {
                let name = names[peer % names.len()];
                if killed.remove(name) {
                    lines.push(format!("demo > /restart {name}"));
                }
                // The command may be refused, for example because its photo is gone.
                lines.push(format!("{name} > {command}\n..."));
            }
            Event::Split(sides) => {
                let on_one_side = names.iter().enumerate().filter(|(peer, _)| (sides >> peer) & 1 == 1);
                let group: Vec<&str> = on_one_side.map(|(_, name)| *name).collect();
                if (1..names.len()).contains(&group.len()) {
                    lines.push(format!("demo > /split {}", group.join(" ")));
                }
            }
            Event::Heal => lines.push("demo > /heal".to_owned()),
            Event::Kill(peer) => {
                let name = names[peer % names.len()];
                if killed.insert(name) {
                    lines.push(format!("demo > /kill {name}"));
                }
            }
            Event::KillOrRestartCentral if killed.remove("central") => {
                lines.push("demo > /restart central".to_owned())
            }
            Event::KillOrRestartCentral => {
                killed.insert("central");
                lines.push("demo > /kill central".to_owned());
            }
        }
    }

    lines.push("demo > /heal".to_owned());
    lines.extend(killed.iter().map(|name| format!("demo > /restart {name}")));
    lines.push("alice > /log --graph --json\n".to_owned());
    lines.join("\n")
}

/// Plays a story, and returns its steps with their replies.
fn play(story: &str) -> Result<Vec<Value>, TestCaseError> {
    let world = World::new();
    std::fs::write(world.path("random.story"), story).unwrap();

    let output = demo(&world, &["random.story", "--json"]).output().unwrap();
    let transcript: Value = serde_json::from_slice(&output.stdout).unwrap();
    prop_assert!(output.status.success(), "{}", transcript["error"]["message"]);
    Ok(transcript["steps"].as_array().unwrap().clone())
}

/// The lines of the graph lead from one change to another exactly if the vector clock of the first has the dot of the second.
fn check_graph(log: &Value) -> TestCaseResult {
    let nodes = log["graph"]["nodes"].as_array().unwrap();
    let id_of = |node: &Value| node["id"].as_str().unwrap().to_owned();

    // Parents stand below their children. Each change counts as its own ancestor.
    let mut ancestors: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for node in nodes.iter().rev() {
        let mut own = BTreeSet::from([id_of(node)]);
        for parent in node["parents"].as_array().unwrap() {
            own.extend(ancestors[parent.as_str().unwrap()].iter().cloned());
        }

        for other in nodes {
            let seq_in_clock = node["clock"][other["dot"][0].as_str().unwrap()].as_u64();
            prop_assert_eq!(own.contains(&id_of(other)), seq_in_clock >= other["dot"][1].as_u64(), "{}", log);
        }
        ancestors.insert(id_of(node), own);
    }
    Ok(())
}

#[test]
fn peers_converge_in_random_stories() {
    let config = ProptestConfig {
        cases: number("STORY_CASES", 2) as u32,
        rng_seed: RngSeed::Fixed(number("STORY_SEED", USUAL_SEED)),
        max_shrink_iters: SHRINK_TRIES_MAX,
        failure_persistence: None,
        ..ProptestConfig::default()
    };
    let cases = config.cases;
    let stories = (vec(select(&STRATEGIES[..]), 3..=NAMES.len()), vec(event(), 0..40));

    let (accepted_count, refused_count) = (Cell::new(0), Cell::new(0));
    let result = TestRunner::new(config).run(&stories, |(strategies, events)| {
        let steps = play(&story_of(&strategies, &events))?;

        let edits =
            steps.iter().filter(|step| PHOTOS.iter().any(|photo| step["typed"].to_string().contains(photo)));
        for edit in edits {
            let count = if edit["failed"] == true { &refused_count } else { &accepted_count };
            count.set(count.get() + 1);
        }
        check_graph(&serde_json::from_str(steps.last().unwrap()["reply"].as_str().unwrap()).unwrap())
    });

    if let Err(TestError::Fail(why, (strategies, events))) = &result {
        let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join("shrunk.story");
        let story = story_of(strategies, events);
        std::fs::write(&path, &story).unwrap();
        panic!("{why}\n\n{story}\nTo play it: cargo run -- demo {}", path.display());
    }
    result.unwrap();

    // Stories in which nearly every edit is refused would prove nothing.
    let (accepted, refused) = (accepted_count.get(), refused_count.get());
    println!("{cases} random stories converged, with {accepted} edits of photos and {refused} refused ones");
    assert!(accepted > refused);
}
