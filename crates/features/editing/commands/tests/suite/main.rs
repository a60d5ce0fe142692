//! Filters, edits and the versions that they make. These tests run whole nodes through `testkit`.

#![cfg(unix)]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, missing_docs, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

mod recipe_words;
mod stacks;
mod styles;
mod verify;
mod video_versions;

// Helpers.
#[path = "../../../../../../proptests/readers/mod.rs"]
mod readers;
#[path = "../../../../../../scripts/lib/skip.rs"]
mod skip;
