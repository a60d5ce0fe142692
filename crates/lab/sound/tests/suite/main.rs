//! Songs from outside: read, taken apart, written.

#![allow(clippy::unwrap_used, reason = "tests")]

mod read_back;
#[path = "../../../../../proptests/readers/mod.rs"]
mod readers;
mod reading;
mod real_music;
mod scores;
mod separating;
#[path = "../../../../../scripts/lib/skip.rs"]
mod skip;
mod tagged;
