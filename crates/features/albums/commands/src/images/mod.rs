//! Commands that add, find, rate, remove and write out images.

pub mod add_image;
pub mod adding;
pub mod details;
pub mod export;
pub mod export_follow;
pub mod export_shown;
pub mod export_tree;
pub mod export_web;
pub mod file_names;
mod file_stamp;
pub mod files;
pub mod finished;
pub mod folder_albums;
pub mod forget_stars;
pub mod get_images;
pub mod get_metadata;
mod grown_file;
pub mod importing;
pub mod info;
pub mod name_pattern;
pub mod own_picture;
pub mod purpose;
pub mod rate_image;
pub mod remove_image;
pub mod replaced_edits;
pub mod save;
pub mod sent_film;
pub mod turning;
pub mod watch_folder;
pub mod watched_album;
pub mod watched_notes;
mod watched_output;
pub mod watched_status;
pub mod writing;

use commands_core::selection::image_choice::ImageChoice;
use commands_core::selection::select::SelectFlags;

/// The name or pattern, if that is all that the user has given. Scripts rely on the reply to one name being no list.
fn only_name(which: &ImageChoice) -> Option<&str> {
    // The door sets these two by itself.
    let no_flags =
        SelectFlags { stacks: which.select.stacks, twins: which.select.twins, ..SelectFlags::default() };

    match &which.names[..] {
        [name] if which.select == no_flags => Some(name),
        _ => None,
    }
}
