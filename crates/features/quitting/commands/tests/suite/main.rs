//! Quitting an album. These tests run whole nodes through `testkit`.

#![cfg(unix)]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, missing_docs, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

mod quitting;
