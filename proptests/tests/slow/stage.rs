//! Tests the live stage in its simulated world: random faults, elections message by message, and how long it takes until another
//! device coordinates.

use std::sync::atomic::{AtomicU64, Ordering};

use crdt::id::AlbumId;
use crdt::keys::Domain;
use proptests::stage::{Net, World, run_random_world};
use stage::limits::{FORGOTTEN_MS, LAST_WORD_MS};
use stage::{Action, Event, EventKind, MemberAct, Refusal};

/// How many random worlds are run. `STAGE_SEEDS=20000` runs more.
const SEEDS: u64 = 150;

#[test]
fn whatever_happens_all_screens_show_the_same_in_the_end() {
    let seeds = std::env::var("STAGE_SEEDS").ok().and_then(|text| text.parse().ok()).unwrap_or(SEEDS);
    let next = AtomicU64::new(1);
    let failed = std::sync::Mutex::new(Vec::new());
    let work = || loop {
        let seed = next.fetch_add(1, Ordering::Relaxed);
        if seed > seeds {
            return;
        }
        let outcome =
            std::panic::catch_unwind(|| run_random_world(seed)).unwrap_or_else(|_| Err("it panicked".into()));
        if let Err(failure) = outcome {
            failed.lock().unwrap().push((seed, failure));
        }
    };
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(work);
        }
    });
    let mut failed = failed.into_inner().unwrap();
    failed.sort();
    println!("{} of {seeds} stages ended with equal screens", seeds - failed.len() as u64);
    for (seed, failure) in &failed {
        println!("SEED {seed}: {}", failure.chars().take(400).collect::<String>());
    }
    let seeds: Vec<u64> = failed.iter().map(|(seed, _)| *seed).collect();
    assert!(failed.is_empty(), "SEEDS {seeds:?}; {}: {}", failed[0].0, failed[0].1);
}

/// In these worlds a cheat leads a few devices into a term that the others find too far ahead to believe.
#[test]
fn a_few_devices_in_an_incredible_term_come_back_to_the_others() {
    for seed in [298, 339, 846, 1045, 1246, 1262] {
        assert_eq!(run_random_world(seed), Ok(()), "seed {seed}");
    }
}

#[test]
fn a_coordinator_that_is_killed_sleeps_or_is_cut_off_has_a_successor_within_five_seconds() {
    let mut longest = 0;
    for seed in 0..60 {
        let count = 3 + (seed % 7) as usize;
        let mut world = World::new(seed, count, Net { loss: 5, duplicates: 5, latency_ms: 60 });
        world.open_stage(0);
        world.run(6_000);
        let old = world.coordinator().unwrap();
        assert_eq!(old, count - 1, "the highest");
        match seed % 3 {
            0 => world.crash(old),
            1 => world.sleep(old, 60_000),
            _ => world.move_to_side(old, 1),
        }
        let takeover_ms = world.run_until_takeover(old);
        assert!(takeover_ms <= 5_000, "seed {seed}: {takeover_ms} ms");
        longest = longest.max(takeover_ms);
        assert_eq!(world.coordinator(), Some(count - 2), "the highest of the others");
    }
    println!("longest takeover {longest} ms");
}

const PERFECT_NET: Net = Net { loss: 0, duplicates: 0, latency_ms: 1 };

/// The messages of elections in the order of sending, as the sender's number and the kind: `2 election`.
fn election_messages(world: &mut World) -> Vec<String> {
    let trace = world.trace.replace(Vec::new()).unwrap_or_default();
    let number = |key: &str| (0..world.actors.len()).find(|n| world.device(*n).to_string() == key).unwrap();
    let line = |(from, payload): (usize, Vec<u8>)| {
        let message: serde_json::Value = serde_json::from_slice(&payload).unwrap();
        let (kind, what) = message["say"].as_object()?.iter().next()?;
        match kind.as_str() {
            "answer" => Some(format!("{from} answer {}", number(what["to"].as_str()?))),
            "election" | "coordinator" => Some(format!("{from} {kind}")),
            _ => None,
        }
    };
    trace.into_iter().filter_map(line).collect()
}

#[test]
fn the_highest_device_bullies_the_others_message_by_message() {
    let mut world = World::new(1, 3, PERFECT_NET);
    world.trace = Some(Vec::new());
    // The device with the lowest key opens a stage. There is no coordinator yet.
    world.open_stage(0);
    world.run(1_000);
    let expect =
        ["0 election", "1 answer 0", "1 election", "2 answer 0", "2 election", "2 answer 1", "2 coordinator"];
    assert_eq!(election_messages(&mut world), expect);
    assert_eq!(world.coordinator(), Some(2));

    // The coordinator is cut off. Both others notice it and call an election. The higher one answers the lower one.
    world.move_to_side(2, 1);
    world.run(4_000);
    let seen = election_messages(&mut world);
    assert_eq!(seen, ["0 election", "1 election", "1 answer 0", "1 coordinator"]);
    assert_eq!(world.coordinator(), Some(1));

    // It comes back with its old term, and takes over in a new one.
    let (old, _) = world.actors[0].stage.as_ref().unwrap().coordinator();
    world.move_to_side(2, 0);
    world.run(3_000);
    assert_eq!(election_messages(&mut world).last().unwrap(), "2 coordinator");
    assert_eq!(world.coordinator(), Some(2));
    assert!(world.actors[0].stage.as_ref().unwrap().coordinator().0 > old);
    world.audit().unwrap();
}

fn vote(recipe: &str) -> MemberAct {
    MemberAct::Vote { round: 1, recipe: recipe.into() }
}

/// Five devices of four members: one member has two devices.
#[test]
fn each_member_has_one_ballot_and_late_ones_are_refused() {
    let mut world = World::new(7, 5, PERFECT_NET);
    world.open_stage(0);
    world.run(1_500);
    let last_answer = |world: &World, n: usize| world.actors[n].answers.last().copied();
    let propose = || MemberAct::Propose { recipes: vec!["oil:4".into(), "sepia".into()], vote_ms: 2_000 };
    world.act(0, propose());
    world.run(10);
    assert_eq!(last_answer(&world, 0), Some(Err(Refusal::Turn)), "nobody has the right yet");
    world.act(1, MemberAct::Ask {});
    world.run(10);
    world.act(0, MemberAct::Ask {});
    world.run(10);
    world.act(0, propose());
    world.run(10);
    assert_eq!(last_answer(&world, 0), Some(Err(Refusal::Turn)), "one at a time, in the order of asking");
    world.act(1, propose());
    world.run(10);
    let user = |world: &World, n: usize| world.actors[n].author.user();
    let same_member =
        (0..5).flat_map(|a| (0..a).map(move |b| (a, b))).find(|(a, b)| user(&world, *a) == user(&world, *b));
    let (a, b) = same_member.unwrap();
    let others: Vec<usize> = (0..5).filter(|n| *n != a && *n != b).collect();
    // Two devices of the same member vote. Only the last vote counts: sepia.
    world.act(a, vote("oil:4"));
    world.run(10);
    world.act(b, vote("sepia"));
    world.act(others[0], vote("oil:4"));
    world.run(10);
    let counts = |world: &World| {
        let round = world.actors[0].stage.as_ref().unwrap().show().unwrap().round.clone().unwrap();
        round.counts().into_iter().map(|(_, count)| count).collect::<Vec<_>>()
    };
    assert_eq!(counts(&world), [1, 1]);
    world.run(2_000);
    world.act(others[1], vote("sepia"));
    world.run(10);
    assert_eq!(last_answer(&world, others[1]), Some(Err(Refusal::Late)), "and is told so");
    let show = world.actors[0].stage.as_ref().unwrap().show().unwrap().clone();
    assert_eq!(show.style.as_deref(), Some("oil:4"), "a tie goes to what was proposed first");
    assert_eq!(show.performer, Some(user(&world, 0)), "the next one's turn");
    world.audit().unwrap();
}

/// A coordinator sleeps while another one is elected. What it says after waking up changes nothing.
#[test]
fn what_a_replaced_coordinator_says_changes_nothing() {
    let mut world = World::new(3, 4, PERFECT_NET);
    world.open_stage(0);
    world.run(1_500);
    world.act(0, MemberAct::Ask {});
    world.run(10);
    world.act(0, MemberAct::Propose { recipes: vec!["sepia".into()], vote_ms: 60_000 });
    world.run(10);
    world.sleep(3, 8_000);
    world.run(7_000);
    assert_eq!(world.coordinator(), Some(2));
    world.act(0, vote("sepia"));
    world.run(1_100);
    // It wakes, and its user votes at once.
    world.act(3, vote("sepia"));
    world.run(3_000);
    assert_eq!(world.coordinator(), Some(3), "as the highest, in a new term");
    world.audit().unwrap();
    let round = world.actors[1].stage.as_ref().unwrap().show().unwrap().round.clone().unwrap();
    assert_eq!(round.counts(), [("sepia", round.ballots.len())]);
    assert!(round.ballots.contains_key(&world.actors[0].author.user()));
    assert!(round.ballots.contains_key(&world.actors[3].author.user()));
}

#[test]
fn a_vote_ends_once_all_who_are_here_have_voted() {
    let mut world = World::new(3, 3, PERFECT_NET);
    world.open_stage(0);
    world.run(1_500);
    world.act(0, MemberAct::Ask {});
    world.run(10);
    world.act(0, MemberAct::Propose { recipes: vec!["sepia".into(), "invert".into()], vote_ms: 60_000 });
    world.run(10);
    let style = |world: &World| world.actors[0].stage.as_ref().unwrap().show().unwrap().style.clone();
    world.act(0, vote("sepia"));
    world.run(3 * LAST_WORD_MS);
    assert_eq!(style(&world), None, "others have not voted");
    world.act(1, vote("sepia"));
    world.act(2, vote("sepia"));
    world.run(LAST_WORD_MS - 100);
    for device in 0..3 {
        world.act(device, vote("invert"));
    }
    world.run(LAST_WORD_MS + 1_000);
    assert_eq!(style(&world).as_deref(), Some("invert"), "there was time to change a vote");
    world.audit().unwrap();
}

#[test]
fn a_vote_waits_for_a_silent_member_until_the_link_ends() {
    for silent in 0..3 {
        let mut world = World::new(3, 3, PERFECT_NET);
        world.open_stage(0);
        world.run(1_500);
        world.act(0, MemberAct::Ask {});
        world.run(10);
        world.act(0, MemberAct::Propose { recipes: vec!["sepia".into()], vote_ms: 300_000 });
        world.run(10);

        let voters = [(silent + 1) % 3, (silent + 2) % 3];
        let style =
            |world: &World| world.actors[voters[0]].stage.as_ref().unwrap().show().unwrap().style.clone();
        for voter in voters {
            world.act(voter, vote("sepia"));
        }
        world.run(100);

        world.sleep(silent, 60_000);
        world.run(5 * LAST_WORD_MS);
        assert_eq!(style(&world), None, "device {silent} is still linked");

        world.crash(silent);
        world.run(3 * LAST_WORD_MS);
        assert_eq!(style(&world).as_deref(), Some("sepia"), "device {silent} has gone");
    }
}

#[test]
fn a_device_that_starts_later_shows_the_same_events() {
    let mut world = World::new(5, 4, PERFECT_NET);
    world.crash(3);
    world.open_stage(0);
    world.run(1_500);
    world.act(1, MemberAct::Ask {});
    world.run(10);
    world.act(1, MemberAct::Propose { recipes: vec!["sepia".into()], vote_ms: 30_000 });
    world.run(10);
    world.act(2, vote("sepia"));
    world.run(5_000);
    world.start(3);
    world.run(4_000);
    world.audit().unwrap();
    assert!(world.actors[3].screen.len() >= 5, "{:?}", world.actors[3].screen);
}

#[test]
fn a_stage_on_which_nobody_acts_for_an_hour_is_closed_everywhere() {
    let mut world = World::new(1, 2, PERFECT_NET);
    world.open_stage(0);
    // The opening counts only once there is a coordinator.
    world.run(FORGOTTEN_MS);
    assert!(world.actors.iter().all(|actor| actor.stage.as_ref().unwrap().show().is_some()));
    world.run(3_000);
    for actor in &world.actors {
        assert!(actor.stage.as_ref().unwrap().show().is_none());
        assert_eq!(actor.screen.last().unwrap().kind, EventKind::StageTimedOut);
    }
}

#[test]
fn a_signed_act_that_only_a_newer_program_knows_is_no_forgery() {
    let mut world = World::new(1, 2, PERFECT_NET);
    world.open_stage(0);
    world.run(3_000);
    assert_eq!(world.coordinator(), Some(1));
    let (now, sender) = (world.now, world.actors[0].author.clone());
    let from = sender.certificate.device;
    let coordinator = world.actors[1].stage.as_mut().unwrap();
    let mut actions_after = |version: u64, signed_text: Option<&str>| {
        let album = AlbumId([7; 32]);
        let text =
            format!(r#"{{"v":{version},"album":"{album}","stage":1,"number":1,"act":{{"applaud":{{}}}}}}"#);
        let sig = sender.device.sign(Domain::Stage, signed_text.unwrap_or(&text).as_bytes());
        let act = serde_json::json!({"text": text, "cert": sender.certificate, "sig": sig});
        let payload = format!(r#"{{"v":1,"kind":"stage","say":{{"do":{act}}}}}"#).into_bytes();
        coordinator.handle(now, now, Event::Message { from, user: sender.user(), payload });
        std::iter::from_fn(|| coordinator.poll()).collect::<Vec<Action>>()
    };
    for version in [1, 2] {
        let actions = actions_after(version, None);
        assert!(actions.contains(&Action::UnreadableMessage { from }), "{actions:?}");
        assert!(!actions.contains(&Action::ForgedAct { from }), "{actions:?}");
    }
    assert!(actions_after(1, Some("another text")).contains(&Action::ForgedAct { from }));
}
