//! Runs simulated worlds: random ones and the scenarios kept as files. Also tests the tools for them.

#![allow(clippy::unwrap_used)]

mod crowd;
mod keep;
mod losses;
mod mutants;
mod purge;
mod scenarios;
mod seeds;
mod stage;
mod tools;
