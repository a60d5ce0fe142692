//! The history, undo, the trash and purges. These tests run whole nodes through `testkit`.

#![cfg(unix)]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, missing_docs, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

mod history;
mod merging;
mod merging_pairs;
mod purging;
mod restoring;
