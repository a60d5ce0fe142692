//! The program from outside, one file for each thing that people do with it: real processes, each test in homes and with
//! a central of its own. One binary, because linking each file by itself took a minute of every build.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, missing_docs, reason = "tests")]

mod apply_in_rows;
mod bring;
mod cli;
mod clips;
mod decoder;
mod delivery;
mod demo;
mod devices;
mod everyday;
#[cfg(target_os = "linux")]
mod exfat;
mod finding;
mod gallery;
mod heal;
mod history;
mod imaging;
mod invite;
mod lost_central;
mod lying;
mod many;
mod meet;
mod newer;
mod open;
mod passwords;
mod peers;
mod prompt;
mod read_back;
#[path = "../../../proptests/readers/mod.rs"]
mod readers;
mod restoring;
mod roles;
#[path = "../../../scripts/lib/skip.rs"]
mod skip;
mod sockets;
mod stage;
mod tidy;
mod verify;
#[path = "../world/mod.rs"]
mod world;
