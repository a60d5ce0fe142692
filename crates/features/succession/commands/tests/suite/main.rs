//! Albums that are handed over, or go on without their owner. These tests run whole nodes through `testkit`.

#![cfg(unix)]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, missing_docs, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

mod continued_twice;
mod hand_overs;
mod heard_news;
mod heirs;
mod heirs_protections;
