//! Runs small simulated worlds and the scenarios kept as files. Also tests the tools for them. `../slow` has the large worlds.

#![allow(clippy::unwrap_used)]

mod custody;
mod keep;
mod members;
mod scenarios;
mod tools;
