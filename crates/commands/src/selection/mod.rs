//! Which images a command acts on: by names and patterns, by flags such as `--tag`, in one album or in all.

pub(crate) mod all_albums;
pub(crate) mod at_place;
pub(crate) mod camera_facts;
pub(crate) mod entries;
pub(crate) mod image_choice;
pub(crate) mod page_image;
pub(crate) mod person;
pub(crate) mod select;
pub(crate) mod shared_names;
pub(crate) mod short_names;
pub(crate) mod twins;
pub(crate) mod typed_dates;
