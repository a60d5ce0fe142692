//! Runs large and random simulated worlds: `cargo test -p proptests --test slow`.

#![allow(clippy::disallowed_methods, reason = "the checks compare copies, and so ask them for roles")]
#![allow(clippy::unwrap_used)]

mod crowd;
mod heirs;
mod losses;
mod mutants;
mod purge;
mod seeds;
mod stage;
