//! Measures all libraries in turn, in several rounds, and prints a Markdown table of the medians and their ratios to crdts:
//! `scripts/bench/bench_crdt.sh`. Memory is measured by another program, `heap`, as counting it would cost time here.

use std::collections::BTreeMap;
use std::time::Duration;

use benches::ours::Ours;
use benches::theirs::{Automerge, Crdts, Loro};
use benches::{ACTORS, FACT_BYTES, FACTS, FACTS_APART, ROWS, Subject};

fn main() {
    let rounds: usize = std::env::args().nth(1).map_or(5, |n| n.parse().expect("a number of rounds"));
    let mut subjects: Vec<Box<dyn Subject>> =
        vec![Box::new(Crdts::new()), Box::new(Ours::new(1)), Box::new(Ours::new(250))];
    // `benches ROUNDS short` leaves out the last two, which takes a third of the time.
    if std::env::args().nth(2).is_none() {
        subjects.push(Box::new(Automerge::new()));
        subjects.push(Box::new(Loro::new()));
    }
    let mut times: BTreeMap<(usize, usize), Vec<Duration>> = BTreeMap::new();
    for round in 0..=rounds {
        for (column, subject) in subjects.iter_mut().enumerate() {
            for (row, time) in subject.round() {
                // The first round is only to warm up.
                if round > 0 {
                    times.entry((row, column)).or_default().push(time);
                }
            }
        }
    }
    println!(
        "{FACTS} facts of {FACT_BYTES} B by {ACTORS} writers, {FACTS_APART} apart on either side of a join;"
    );
    println!(
        "medians of the CPU time of {rounds} rounds in turn; in brackets how many times faster than crdts in the same row.\n"
    );
    let names: Vec<&str> = subjects.iter().map(|subject| subject.name()).collect();
    println!("| figure | {} |", names.join(" | "));
    println!("|---|{}", "---|".repeat(names.len()));
    for (row, (row_name, _)) in ROWS.iter().enumerate() {
        let median = |column| {
            let mut all = times.get(&(row, column)).cloned().unwrap_or_default();
            all.sort_unstable();
            all.get(all.len() / 2).copied()
        };
        // The ratio to crdts, in the rows that it has.
        let crdts_time = median(0);
        let cells = (0..subjects.len()).map(|column| match (median(column), crdts_time) {
            (Some(time), Some(crdts_time)) if column > 0 => {
                format!("{} ({})", format_time(time), format_ratio(crdts_time, time))
            }
            (Some(time), _) => format_time(time),
            (None, _) => "–".to_owned(),
        });
        println!("| {row_name} | {} |", cells.collect::<Vec<_>>().join(" | "));
    }
    println!();
    for (row_name, explanation) in ROWS {
        println!("- {row_name}: {explanation}.");
    }
}

fn format_time(time: Duration) -> String {
    let ns = time.as_nanos() as f64;
    match ns {
        ..1e3 => format!("{ns:.0} ns"),
        ..1e6 => format!("{:.1} µs", ns / 1e3),
        _ => format!("{:.1} ms", ns / 1e6),
    }
}

fn format_ratio(crdts_time: Duration, time: Duration) -> String {
    let times = crdts_time.as_secs_f64() / time.as_secs_f64().max(1e-9);
    if times < 100.0 { format!("{times:.2}") } else { format!("{times:.0}") }
}
