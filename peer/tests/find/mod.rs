//! Finding photos: by words, by content, by place, and the same photo twice.

mod all_albums;
mod duplicates;
mod faces;
#[path = "../../../crates/features/search/models/siglip/tests/suite/hub.rs"]
mod hub;
mod index;
mod large;
mod matching;
mod model;
mod people;
pub(crate) mod places;
pub(crate) mod search;
mod second_look;
mod sharing;
mod stranded;
mod words;
