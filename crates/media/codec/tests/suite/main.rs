//! The codec from outside: files of every kind, read and written.

#![allow(clippy::unwrap_used, reason = "tests")]

mod common;
mod corpus;
mod files;
mod imports;
mod kinds;
mod mutations;
mod phones;
mod read_back;
#[path = "../../../../../proptests/readers/mod.rs"]
mod readers;
mod scans;
mod shades;
mod shots;
#[path = "../../../../../scripts/lib/skip.rs"]
mod skip;
mod stripped_films;
