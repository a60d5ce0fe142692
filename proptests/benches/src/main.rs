//! Measures all libraries in turn, in several rounds, and prints a Markdown table of the best rounds: `scripts/bench/bench_crdt.sh`.
//! Memory is measured by another program, `heap`, as counting it would cost time here.

use std::collections::BTreeMap;

use benches::ours::Ours;
use benches::theirs::{Automerge, Crdts, Loro};
use benches::{Figure, Scenario, Subject};

fn main() {
    let rounds: usize = std::env::args().nth(1).map_or(5, |n| n.parse().expect("a number of rounds"));
    let mut subjects: Vec<Box<dyn Subject>> = vec![Box::new(Scenario::<Ours<1>>::prepare())];
    // `benches ROUNDS ours` is for profiles.
    if std::env::args().nth(2).is_none() {
        subjects.push(Box::new(Scenario::<Ours<250>>::prepare()));
        subjects.push(Box::new(Scenario::<Crdts>::prepare()));
        subjects.push(Box::new(Scenario::<Automerge>::prepare()));
        subjects.push(Box::new(Scenario::<Loro>::prepare()));
    }

    let mut rows: Vec<&str> = Vec::new();
    let mut figures: BTreeMap<(&str, usize), Vec<Figure>> = BTreeMap::new();
    for _ in 0..rounds {
        for (column, subject) in subjects.iter().enumerate() {
            for (row, figure) in subject.round() {
                if !rows.contains(&row) {
                    rows.push(row);
                }
                figures.entry((row, column)).or_default().push(figure);
            }
        }
    }

    let names: Vec<String> = subjects.iter().map(|subject| subject.name()).collect();
    println!("| what is measured | {} |", names.join(" | "));
    println!("|---|{}", "---|".repeat(names.len()));
    for row in rows {
        // In some rounds Loro's single changes take twenty times as long, so the median of the rounds would be a matter of luck.
        let cell = |column| match figures.get(&(row, column)).and_then(|all| all.iter().min()) {
            Some(best) => best.to_string(),
            None => "–".to_owned(),
        };
        println!("| {row} | {} |", (0..names.len()).map(cell).collect::<Vec<_>>().join(" | "));
    }
}
