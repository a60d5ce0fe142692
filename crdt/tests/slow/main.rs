//! The crate's slow tests, which hold all short histories against a plain model: `cargo test -p crdt --test slow`.

#![allow(clippy::unwrap_used, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "environment variables ask for the deep forms")]

mod exhaustive;
mod plain;
#[allow(dead_code, reason = "the quick tests use the rest")]
#[path = "../suite/story.rs"]
mod story;
#[allow(dead_code, unused_imports, reason = "the quick tests use the rest")]
#[path = "../suite/world.rs"]
mod world;
