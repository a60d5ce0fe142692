//! Images: adding, finding, filtering, checking and writing them.
//!
//! These are the folder's slow tests. `../main.rs` lists its quick ones.

mod apply_in_rows;
mod as_others_show;
mod background;
mod bring;
mod by_rating;
mod cameras;
pub(crate) mod clips;
mod decoder;
mod delivery;
mod delivery_guide;
#[cfg(target_os = "linux")]
pub(crate) mod exfat;
mod export_web;
mod exports;
pub(crate) mod films;
mod finding;
mod formats;
mod heal;
mod history;
mod large;
mod library;
mod looking_first;
mod many;
mod notes;
pub(crate) mod open;
mod other_programs;
mod outside_versions;
mod purging;
pub(crate) mod read_back;
mod recipe_words;
mod restoring;
mod second_export;
pub(crate) mod stacks;
mod stage;
mod styles;
mod twins;
mod verify;
mod video_versions;
mod watched_files;
mod watched_folder;
