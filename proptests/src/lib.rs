//! Tests the engine in simulated worlds: virtual time, nets that lose and repeat messages, and disks that lose writes. A simple
//! model says what the result must be. Nothing here is part of the program.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_fields,
    reason = "the checks compare copies, and so ask them for roles"
)]
// This crate is only for tests: names need no docs, and a panic is how it reports a failure.
#![allow(missing_docs, clippy::unwrap_used)]

pub mod crowd;
pub mod forks;
pub mod generate;
pub mod model;
pub mod op_builder;
pub mod run;
pub mod scenario;
pub mod shrink;
pub mod stage;
pub mod world;
