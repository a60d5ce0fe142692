//! proptest writes stories for three to five real peers, and `calotype demo` plays them. The demo fails if the peers do not
//! converge. A story that fails is shrunk, and saved as a file that `calotype demo` plays. In a second kind of story the
//! members change too, and the replies must show that removed members get nothing new.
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

use crate::world::stories::demo;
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
    /// A peer types a command about a member, in which `NAME` stands for that member.
    ChangesMember(usize, usize, &'static str),
    /// A peer shows which removals it knows of, and adds a photo that the album never had.
    AddsNewPhoto(usize),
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

fn event_with_members() -> impl Strategy<Value = Event> {
    // The owner mostly succeeds. The others are curators, and succeed only with a member whom she has demoted.
    let peer = prop_oneof![3 => Just(0), 1 => 0..NAMES.len()];
    let command = prop_oneof![
        3 => Just("/removeUser NAME --yes"),
        2 => Just("/addUser NAME"),
        2 => select(&["/setRole NAME viewer", "/setRole NAME contributor", "/setRole NAME curator"][..]),
    ];
    prop_oneof![
        3 => event(),
        2 => (peer, 0..NAMES.len(), command).prop_map(|(peer, member, command)| Event::ChangesMember(peer, member, command)),
        2 => (0..NAMES.len()).prop_map(Event::AddsNewPhoto),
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
    for (position, event) in events.iter().enumerate() {
        let mut type_line = |peer: usize, command: &str| {
            let name = names[peer % names.len()];
            if killed.remove(name) {
                lines.push(format!("demo > /restart {name}"));
            }
            // The command may be refused, for example because its photo is gone.
            lines.push(format!("{name} > {command}\n..."));
        };

        match event {
            Event::Types(peer, command) => type_line(*peer, command),
            Event::ChangesMember(peer, member, command) => {
                let member = 1 + member % (names.len() - 1);

                // What a member lists counts only until they are added again, so this is the last moment to look.
                type_line(member, "/getImages");
                type_line(*peer, &command.replace("NAME", names[member]));
            }
            Event::AddsNewPhoto(peer) => {
                type_line(*peer, "/log --by alice");
                type_line(*peer, &format!("/addImage new-{position}.jpg"));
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
    lines.extend(names.iter().map(|name| format!("{name} > /getImages")));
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

/// What the replies have shown about one member.
#[derive(Default)]
struct Removals<'a> {
    /// How often the owner has removed them. A curator's removal may be put on hold, so it proves nothing.
    count: usize,
    is_in_force: bool,
    /// The photos whose authors knew of the last removal.
    withheld: Vec<&'a str>,
}

/// No removed member lists a photo whose author knew of the removal. Returns how many such photos were looked for.
fn check_removals(steps: &[Value]) -> Result<usize, TestCaseError> {
    let mut members: BTreeMap<&str, Removals<'_>> = BTreeMap::new();
    let mut owners_log = "";
    let mut checked_count = 0;

    for step in steps.iter().filter(|step| step["failed"] == false) {
        let reply = step["reply"].as_str().unwrap();

        match step["typed"].as_str().unwrap().split(' ').collect::<Vec<_>>()[..] {
            ["alice", ">", "/removeUser", name, ..] => {
                let removals = members.entry(name).or_default();
                removals.count += 1;
                removals.is_in_force = true;
            }
            [_, ">", "/addUser" | "/setRole", name, ..] => {
                let removals = members.entry(name).or_default();
                removals.is_in_force = false;
                removals.withheld.clear();
            }
            [_, ">", "/log", "--by", "alice"] => owners_log = reply,
            [_, ">", "/addImage", photo] if photo.starts_with("new-") => {
                for (name, removals) in members.iter_mut().filter(|(_, removals)| removals.is_in_force) {
                    if owners_log.matches(&format!("removed {name} from the album")).count() == removals.count
                    {
                        removals.withheld.push(photo);
                    }
                }
            }
            [name, ">", "/getImages"] => {
                for photo in members.get(name).iter().flat_map(|removals| &removals.withheld) {
                    prop_assert!(!reply.contains(photo), "{} was removed, but lists {}", name, photo);
                    checked_count += 1;
                }
            }
            _ => {}
        }
    }
    Ok(checked_count)
}

/// Plays random stories, and gives the steps of each to `check`. A story that fails is shrunk and saved.
fn play_random_stories(
    cases: u32,
    event: impl Strategy<Value = Event>,
    check: impl Fn(&[Value]) -> TestCaseResult,
) {
    let config = ProptestConfig {
        cases,
        rng_seed: RngSeed::Fixed(number("STORY_SEED", USUAL_SEED)),
        max_shrink_iters: SHRINK_TRIES_MAX,
        failure_persistence: None,
        ..ProptestConfig::default()
    };
    let stories = (vec(select(&STRATEGIES[..]), 3..=NAMES.len()), vec(event, 0..40));

    let result = TestRunner::new(config).run(&stories, |(strategies, events)| {
        let steps = play(&story_of(&strategies, &events))?;
        check(&steps)?;
        check_graph(&serde_json::from_str(steps.last().unwrap()["reply"].as_str().unwrap()).unwrap())
    });

    if let Err(TestError::Fail(why, (strategies, events))) = &result {
        let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join("shrunk.story");
        let story = story_of(strategies, events);
        std::fs::write(&path, &story).unwrap();
        panic!("{why}\n\n{story}\nTo play it: cargo run -- demo {}", path.display());
    }
    result.unwrap();
}

#[test]
fn peers_converge_in_random_stories() {
    let cases = number("STORY_CASES", 2) as u32;
    let (accepted_count, refused_count) = (Cell::new(0), Cell::new(0));

    play_random_stories(cases, event(), |steps| {
        let edits =
            steps.iter().filter(|step| PHOTOS.iter().any(|photo| step["typed"].to_string().contains(photo)));
        for edit in edits {
            let count = if edit["failed"] == true { &refused_count } else { &accepted_count };
            count.set(count.get() + 1);
        }
        Ok(())
    });

    // Stories in which nearly every edit is refused would prove nothing.
    let (accepted, refused) = (accepted_count.get(), refused_count.get());
    println!("{cases} random stories converged, with {accepted} edits of photos and {refused} refused ones");
    assert!(accepted > refused);
}

#[test]
fn removed_members_get_nothing_new_in_random_stories() {
    // These stories have more lines, so fewer are played.
    let cases = (number("STORY_CASES", 2) as u32 / 3).max(2);
    let checked_count = Cell::new(0);

    play_random_stories(cases, event_with_members(), |steps| {
        checked_count.set(checked_count.get() + check_removals(steps)?);
        Ok(())
    });

    let checked = checked_count.get();
    println!(
        "{cases} random stories with changing members converged; removed members lacked a later photo {checked} times"
    );
    assert!(checked > 0);
}
