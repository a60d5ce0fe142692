//! What only processes can show of images: `apply`, decoders, watched folders, the stage, and disks that fail.
//!
//! These are the folder's slow tests. `../main.rs` lists its quick ones.

mod apply_in_rows;
mod background;
mod by_rating;
mod clips;
mod decoder;
mod delivery_guide;
#[cfg(target_os = "linux")]
pub(crate) mod exfat;
mod films;
mod heal;
mod looking_first;
mod open;
pub(crate) mod read_back;
mod stage;
mod watched_files;
mod watched_folder;
