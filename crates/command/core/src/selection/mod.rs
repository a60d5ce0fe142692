//! Which images a command acts on: by names and patterns, by flags such as `--tag`, in one album or in all.

pub mod all_albums;
pub mod at_place;
pub mod by_words;
pub mod chosen;
pub mod entries;
pub mod finder;
pub mod image_choice;
pub mod name_suffixes;
pub mod page_image;
pub mod person;
pub mod select;
pub mod shared_names;
pub mod short_names;
pub mod twins;
pub mod typed_dates;
