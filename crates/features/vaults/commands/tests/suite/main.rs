//! Vaults on good and bad days. These tests run whole nodes through `testkit`.

#![cfg(unix)]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, missing_docs, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

mod account;
mod addresses;
mod damage;
mod own_albums;
mod rehearsal;
#[cfg(target_os = "linux")]
mod servers;
mod vault_bad_days;
mod vault_credentials;
mod vault_library;
mod vaults;

// Helpers.
#[path = "../../../../../../scripts/lib/skip.rs"]
mod skip;
