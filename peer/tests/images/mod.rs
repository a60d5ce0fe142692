//! Images: adding, finding, filtering, checking and writing them.

mod apply_in_rows;
mod background;
mod bring;
pub mod by_rating;
mod clips;
mod decoder;
#[cfg(target_os = "linux")]
pub mod exfat;
mod export_web;
mod exports;
pub mod films;
mod finding;
mod formats;
mod heal;
mod history;
mod imaging;
mod large;
mod library;
mod many;
mod notes;
pub mod open;
mod purging;
pub mod read_back;
mod restoring;
pub mod stacks;
mod stage;
mod twins;
mod verify;
