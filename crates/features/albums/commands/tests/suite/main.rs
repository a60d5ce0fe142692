//! Adding, describing, copying and exporting photos. These tests run whole nodes through `testkit`.

#![cfg(unix)]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, missing_docs, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

mod admission;
mod as_others_show;
mod bring;
mod cameras;
mod copying;
mod delivery;
mod export_web;
mod exports;
mod finding;
mod formats;
mod large;
mod library;
mod many;
mod next_album;
mod notes;
mod one_photo;
mod other_programs;
mod outside_versions;
mod second_export;
mod twins;

// Helpers.
#[path = "../../../../../../proptests/readers/mod.rs"]
mod readers;
#[path = "../../../../../../scripts/lib/skip.rs"]
mod skip;
