//! `sim`: runs one simulated world for each seed, and reports whether all converged.

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use anyhow::Context as _;
use clap::Parser;
use proptests::crowd::Crowd;
use proptests::run::{Report, run};
use proptests::scenario::Scenario;
use proptests::{generate, shrink};

/// Runs simulated worlds of peers, with the real engine, codec and signatures, and checks each one.
#[derive(Parser)]
#[command(after_help = "Examples:
  sim --peers 7 --seeds 1000                 seeds 1 to 1000, seven peers each
  sim --peers 7 --seeds 1 --seed 42          seed 42 alone, with the hash of its trace
  sim --peers 7 --seeds 1 --seed 42 --print  its steps, to be kept as a file
  sim --scenario proptests/scenarios/removal.txt
  sim --scenario FILE --seeds 100            one scenario under 100 seeds of latency and loss
  sim --crowd 300                            one album whose members choose their links")]
struct Args {
    /// Peers in each world, 1 to 200. Some scenarios let more come later.
    #[arg(long, default_value_t = 7, value_parser = clap::value_parser!(u16).range(1..=200))]
    peers: u16,
    /// How many worlds.
    #[arg(long, default_value_t = 1)]
    seeds: u64,
    /// The first seed; the scenario's own, or 1, without it.
    #[arg(long)]
    seed: Option<u64>,
    /// A scenario to run instead of random ones.
    #[arg(long)]
    scenario: Option<PathBuf>,
    /// One album with this many members instead: edits, photos, and half of them leaving.
    #[arg(long, value_parser = clap::value_parser!(u16).range(2..=2000))]
    crowd: Option<u16>,
    /// Print the hash of each world's trace.
    #[arg(long)]
    trace: bool,
    /// Print the steps of the first seed and run nothing.
    #[arg(long)]
    print: bool,
    /// Worlds at a time.
    #[arg(long, default_value_t = 1)]
    jobs: usize,
    /// Runs that the search for a smaller failing scenario may take.
    #[arg(long, default_value_t = 400)]
    trials: usize,
}

impl Args {
    /// The command that runs a seed again.
    fn replay(&self, seed: u64) -> String {
        let worlds = match &self.scenario {
            Some(file) => format!("--scenario {}", file.display()),
            None => format!("--peers {}", self.peers),
        };
        format!("cargo run --release -p proptests --bin sim -- {worlds} --seeds 1 --seed {seed}")
    }
}

fn main() -> anyhow::Result<ExitCode> {
    let args = Args::parse();
    if let Some(members) = args.crowd {
        run_crowd(args.seed.unwrap_or(1), members.into());
        return Ok(ExitCode::SUCCESS);
    }
    let file = match &args.scenario {
        Some(path) => {
            let text =
                std::fs::read_to_string(path).with_context(|| format!("reading {}", path.display()))?;
            Some(text.parse::<Scenario>()?)
        }
        None => None,
    };
    let first_seed = args.seed.or(file.as_ref().map(|file| file.seed)).unwrap_or(1);
    let scenario_of = |seed: u64| match &file {
        Some(file) => Scenario { seed, ..file.clone() },
        None => generate::scenario(seed, usize::from(args.peers)),
    };
    if args.print {
        print!("{}", scenario_of(first_seed));
        return Ok(ExitCode::SUCCESS);
    }
    let start = Instant::now();
    let runs = run_seeds(&args, first_seed, &scenario_of);
    let seconds = start.elapsed().as_secs_f64().max(1e-6);
    let (mut converged, mut delivered) = (0, 0);
    for (seed, report) in &runs {
        match report {
            Ok(report) => {
                converged += 1;
                delivered += report.delivered;
                if args.trace || args.seeds == 1 {
                    println!(
                        "seed {seed}: {} messages, {} with a flipped bit, trace {}",
                        report.delivered, report.flipped, report.trace
                    );
                }
            }
            Err(failure) => report_failure(&args, &scenario_of(*seed), failure),
        }
    }
    println!("{} seeds, {converged} converged, {:.0} messages/s", runs.len(), delivered as f64 / seconds);
    Ok(match converged == runs.len() {
        true => ExitCode::SUCCESS,
        false => ExitCode::FAILURE,
    })
}

/// Prints the figures of a crowd. Panics if it does not converge.
fn run_crowd(seed: u64, members: usize) {
    const EDITS: usize = 100;
    let mut crowd = Crowd::new(seed, members);
    crowd.start_all();
    (crowd.loss, crowd.counts.gossip) = (0.05, 0);
    let times = crowd.time_edits(EDITS);
    let (median, p99, messages) =
        (times[EDITS / 2], times[EDITS * 99 / 100 - 1], crowd.counts.gossip / EDITS as u64);
    println!(
        "{members} members, 50 ms, 5 % loss: an edit reaches all in {median} ms, p99 {p99} ms, by {messages} messages"
    );
    println!("most links of a device: {}", crowd.counts.links_max);
    crowd.add_photos(0, 8, 3_200_000);
    let seconds = crowd.run_until(3_600_000, Crowd::has_converged) / 1000;
    let copies = crowd.members[0].uploaded as f64 / 26e6;
    println!("26 MB at 5 Mbit/s reach all in {seconds} s; the author sends {copies:.2} copies");
    (members / 2..members).for_each(|at| crowd.stop(at));
    crowd.add_photos(0, 1, 3_200_000);
    let seconds = crowd.run_until(3_600_000, Crowd::has_converged) / 1000;
    println!("half leave at once; with another photo the others have converged in {seconds} s");
}

/// Runs all seeds, `args.jobs` of them at a time.
fn run_seeds(
    args: &Args,
    first_seed: u64,
    scenario_of: &(impl Fn(u64) -> Scenario + Sync),
) -> Vec<(u64, Result<Report, String>)> {
    let next = AtomicU64::new(0);
    let work = || {
        let mut results = Vec::new();
        loop {
            let number = next.fetch_add(1, Ordering::Relaxed);
            if number >= args.seeds {
                return results;
            }
            let seed = first_seed.wrapping_add(number);
            let report = run(&scenario_of(seed));
            if report.is_err() {
                eprintln!("SEED {seed}\n{}", args.replay(seed));
            }
            results.push((seed, report));
        }
    };
    let mut runs = std::thread::scope(|scope| {
        let workers: Vec<_> = (0..args.jobs.max(1)).map(|_| scope.spawn(work)).collect();
        let results = workers.into_iter().flat_map(|worker| worker.join().unwrap_or_default());
        results.collect::<Vec<_>>()
    });
    runs.sort_by_key(|(seed, _)| *seed);
    runs
}

/// Prints what failed, how to run it again, and a smaller scenario that still fails.
fn report_failure(args: &Args, scenario: &Scenario, failure: &str) {
    println!("SEED {}\n{failure}\n{}", scenario.seed, args.replay(scenario.seed));
    let small = shrink::shrink(scenario, args.trials, |fewer| run(fewer).is_err());
    let failure = run(&small).err().unwrap_or_default();
    println!(
        "{} of {} steps are enough; kept as a file they run with --scenario:\n\n{small}\n# {}\n",
        small.steps.len(),
        scenario.steps.len(),
        failure.lines().next().unwrap_or_default()
    );
}
