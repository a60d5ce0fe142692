//! Finding photos: by words, by content, by place, and the same photo twice. These tests run whole nodes through `testkit`.

#![cfg(unix)]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, missing_docs, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

mod all_albums;
mod duplicates;
mod faces;
mod index;
mod large;
mod matching;
mod model;
mod people;
mod places;
mod search;
mod second_look;
mod sharing;
mod stranded;
mod words;

// Helpers.
#[path = "../../../models/siglip/tests/suite/hub.rs"]
mod hub;
#[path = "../../../../../../proptests/readers/mod.rs"]
mod readers;
#[path = "../../../../../../scripts/lib/skip.rs"]
mod skip;
