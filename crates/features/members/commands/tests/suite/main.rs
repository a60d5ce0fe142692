//! Accounts, computers and roles, and who stays out. These tests run whole nodes through `testkit`.

#![cfg(unix)]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, missing_docs, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

mod called;
mod cutting_off;
mod devices;
mod member_news;
mod questions;
mod roles;
mod staying_out;
mod thefts;
