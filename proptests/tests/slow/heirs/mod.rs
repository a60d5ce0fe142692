//! Random histories in which an album goes on under other owners (docs/internals/simulation.md, Heirs).
//!
//! | file | job |
//! |---|---|
//! | `home` | one device, which calls `crdt::succession` and `crdt::carry` as the node does |
//! | `family` | who there is, and how their devices meet |
//! | `edits`, `successions`, `cheats` | the steps that are drawn |
//! | `content`, `consent` | the plain models: what an album may show, and which album a person may be in |
//! | `audit` | compares the devices with the models |

mod audit;
mod cheats;
mod consent;
mod content;
mod edits;
mod family;
mod home;
mod successions;

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

use family::Family;
use rand::SeedableRng;
use rand::seq::SliceRandom;
use rand_chacha::ChaCha8Rng;

/// The gate's number of histories. `HEIRS_SEEDS` sets another, and `HEIRS_FIRST` the first seed.
const SEEDS: u64 = 32;
/// Further seeds of the gate. They have the purge of a photo that another member restored, and a restore after going back.
const RARE_SEEDS: [u64; 5] = [34, 47, 168, 172, 218];
const STEPS_PER_SEED: u64 = 150;

/// It is given a device, and returns `None` if that cannot take the step now.
type Step = fn(&mut Family, usize) -> Option<()>;

/// Each step with its weight.
const STEPS: &[(u32, Step)] = &[
    (8, Family::add_photo),
    (8, Family::rate_or_write),
    (12, Family::remove),
    (8, Family::restore),
    (4, Family::purge),
    (16, Family::meet_another),
    (7, |family, _| family.meet_all()),
    (3, Family::hand_over),
    (6, Family::continue_album),
    (12, Family::enter_album),
    (1, Family::remove_hostile_member),
    (3, Family::backdate),
    (2, Family::remove_offers),
    (2, Family::claim_falsely),
    (1, Family::forge_hand_over),
    (5, Family::steal),
];

/// What must have happened in a run, or it has shown too little.
const EVENTS: &[&str] = &[
    "adds",
    "rates",
    "writes",
    "removes",
    "restores",
    "purges",
    "hands over",
    "continues",
    "continues a successor",
    "continues beside another heir",
    "continues without a member",
    "continues again",
    "is killed while carrying",
    "finishes after a kill",
    "says yes",
    "goes back",
    "follows unasked",
    "carries late additions",
    "carries late removals",
    "removes the hostile member",
    "backdates a photo's removal",
    "backdates a member's removal",
    "backdates a hand-over",
    "removes offers and choices",
    "claims falsely",
    "sees through a claim",
    "forges a hand-over",
    "revokes a stolen device",
    "edits as a thief",
    "chooses as a thief",
    "continues as a thief",
];

/// Each step has random numbers of its own, so that it does much the same when others are left out.
fn play(seed: u64, steps: &[u64]) -> Family {
    let mut family = Family::new(seed);
    let outcome = catch_unwind(AssertUnwindSafe(|| {
        for number in steps {
            family.random = ChaCha8Rng::seed_from_u64(seed * STEPS_PER_SEED + number);
            let (_, step) = STEPS.choose_weighted(&mut family.random, |(weight, _)| *weight).unwrap();
            let device = family.any_device();

            family.now += 1000;
            step(&mut family, device);
            if family.fault.is_some() {
                return;
            }
        }
        family.meet_all();
        family.homes.iter().for_each(|home| home.album().check_invariants().unwrap());
    }));

    if outcome.is_err() {
        family.fail("a panic", "see above");
    }
    family
}

/// The story of a failing seed, without the steps that the fault does not need.
fn shortest_story(seed: u64, fault: &str) -> String {
    let mut steps: Vec<u64> = (0..STEPS_PER_SEED).collect();
    for length in [16, 4, 1, 1] {
        for left_out in steps.clone().rchunks(length) {
            let fewer: Vec<u64> = steps.iter().copied().filter(|step| !left_out.contains(step)).collect();
            if play(seed, &fewer).fault.as_deref() == Some(fault) {
                steps = fewer;
            }
        }
    }
    play(seed, &steps).story.join("\n  ")
}

fn setting(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|text| text.parse().unwrap())
}

#[test]
fn random_successions_move_nobody_unasked_and_lose_nothing() {
    let first = setting("HEIRS_FIRST").unwrap_or(0);
    let count = setting("HEIRS_SEEDS").unwrap_or(SEEDS);
    let steps: Vec<u64> = (0..STEPS_PER_SEED).collect();

    let mut events: BTreeMap<&str, usize> = BTreeMap::new();
    let mut faults: BTreeMap<String, Vec<u64>> = BTreeMap::new();
    let (mut looks, mut strict_looks) = (0, 0);
    let rare_seeds = RARE_SEEDS.into_iter().filter(|_| count == SEEDS);
    for seed in (first..first + count).chain(rare_seeds) {
        let family = play(seed, &steps);
        looks += family.looks;
        strict_looks += family.strict_looks;

        for event in family.events {
            *events.entry(event).or_default() += 1;
        }
        if let Some(fault) = family.fault {
            faults.entry(fault).or_default().push(seed);
        }
    }

    println!("{events:?}");
    println!("{count} seeds, {looks} looks into successors, {strict_looks} with only one right answer");
    for (fault, seeds) in &faults {
        println!("\n{fault}: seeds {seeds:?}\n  {}", shortest_story(seeds[0], fault));
    }
    assert!(faults.is_empty(), "HEIRS_FIRST=SEED HEIRS_SEEDS=1 plays one of these again");

    if count >= SEEDS {
        let missing: Vec<_> = EVENTS.iter().filter(|event| !events.contains_key(**event)).collect();
        assert!(missing.is_empty(), "never drawn: {missing:?}");
        assert!(strict_looks > looks / 2, "the model allows too much");
    }
}
