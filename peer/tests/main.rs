//! The program from outside, one file for each thing that people do with it: real processes, each test in homes and with
//! a central of its own. One binary, because linking each file by itself took a minute of every build.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, missing_docs, reason = "tests")]

mod contract;
mod doors;
mod faults;
mod find;
mod images;
mod members;
#[path = "../../proptests/readers/mod.rs"]
mod readers;
mod released;
#[path = "../../scripts/lib/skip.rs"]
mod skip;
mod tidy;
mod vaults;
mod world;
