//! Chapters and a hand-made order. These tests run whole nodes through `testkit`.

#![cfg(unix)]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, missing_docs, reason = "tests")]

mod commands;
mod outsiders;

use testkit::{Home, World};

/// All that a command prints. It must succeed.
fn says(home: &Home<'_>, line: &str) -> String {
    let run = home.run(&Vec::from_iter(line.split(' ')), "");
    assert_eq!(run.code, 0, "{line}: {run:?}");
    run.out + &run.err
}

/// Adds `a.bmp`, `b.bmp` and so on, which were taken in this order.
fn add_photos(world: &World, home: &Home<'_>, letters: &str) {
    for (letter, day) in letters.chars().zip(1..) {
        world.image(&format!("{letter}.bmp"), day);
        says(home, &format!("add-image {letter}.bmp"));
        says(home, &format!("set-date {letter}.bmp --to 2024-07-{day:02}"));
    }
}

/// The first letters of the names that `get-images` lists with these flags.
fn listed(home: &Home<'_>, flags: &str) -> String {
    let list = testkit::stacks::run(home, format!("get-images {flags}").trim());
    list["images"].as_array().unwrap().iter().map(|image| &image["name"].as_str().unwrap()[..1]).collect()
}
