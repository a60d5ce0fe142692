//! The tests of the program that plain `cargo test` leaves out: each feature in depth, faults, and what needs other programs.
//! `cargo test --test slow` runs them. Each folder's `mod.rs` lists its files; `main.rs` has the quick tests.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, missing_docs, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

mod contract;
mod doors;
mod faults;
mod images;
mod members;
#[path = "released/calls.rs"]
mod released_calls;
#[path = "released/going_on.rs"]
mod released_going_on;

// Helpers, which both programs have.
#[path = "../../proptests/readers/mod.rs"]
mod readers;
mod released;
mod retired_words;
#[path = "../../scripts/lib/skip.rs"]
mod skip;
mod world;
