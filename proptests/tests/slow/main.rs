//! Runs large and random simulated worlds: `cargo test -p proptests --test slow`.

#![allow(clippy::unwrap_used)]

mod crowd;
mod heirs;
mod losses;
mod mutants;
mod purge;
mod seeds;
mod stage;
