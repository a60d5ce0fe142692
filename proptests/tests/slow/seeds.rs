//! Runs 100 random worlds of 7 to 30 peers, with a fifth of the gossip lost, flipped bits, partitions, crashes, full disks, wrong
//! clocks and cheats. When it is quiet again, all honest members must have the same album, and `world::audit` must find nothing
//! wrong. For more and longer runs: `cargo run --release -p proptests --bin sim -- --help`.

use std::sync::atomic::{AtomicU64, Ordering};

use proptests::generate;
use proptests::run::run;

const SEEDS: u64 = 100;

fn peer_count(seed: u64) -> usize {
    7 + (seed % 24) as usize
}

#[test]
fn a_hundred_random_worlds_converge() {
    let (next, delivered) = (AtomicU64::new(1), AtomicU64::new(0));
    let failures = std::sync::Mutex::new(Vec::new());
    let work = || loop {
        let seed = next.fetch_add(1, Ordering::Relaxed);
        if seed > SEEDS {
            return;
        }
        match run(&generate::scenario(seed, peer_count(seed))) {
            Ok(report) => drop(delivered.fetch_add(report.delivered, Ordering::Relaxed)),
            Err(failure) => failures.lock().unwrap().push((seed, failure)),
        }
    };
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(work);
        }
    });
    for (seed, failure) in failures.lock().unwrap().iter() {
        let peers = peer_count(*seed);
        eprintln!("SEED {seed}\n{failure}");
        eprintln!("cargo run --release -p proptests --bin sim -- --peers {peers} --seeds 1 --seed {seed}");
    }
    assert_eq!(failures.lock().unwrap().len(), 0, "see above");
    println!("{SEEDS} seeds, {} messages", delivered.into_inner());
}

/// A run depends on its scenario alone, and not on a real clock, memory addresses or the order of a hash map.
#[test]
fn the_same_seed_gives_the_same_trace() {
    for seed in [7, 8] {
        let scenario = generate::scenario(seed, 7);
        assert_eq!(run(&scenario).unwrap(), run(&scenario).unwrap());
    }
    let traces = [7, 8].map(|seed| run(&generate::scenario(seed, 7)).unwrap().trace);
    assert_ne!(traces[0], traces[1]);
}
