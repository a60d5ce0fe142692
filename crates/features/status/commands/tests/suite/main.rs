//! What is said of the health of a home and of the copies of its photos. These tests run whole nodes through `testkit`.

#![cfg(unix)]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, missing_docs, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

mod further_copies;
mod health;
mod true_reports;
mod verdict;
