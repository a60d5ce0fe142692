//! Commands that add, find, rate, remove and write out images.

pub(crate) mod add_image;
pub(crate) mod adding;
pub(crate) mod cut_warning;
pub(crate) mod details;
pub(crate) mod export;
pub(crate) mod export_follow;
pub(crate) mod export_shown;
pub(crate) mod export_tree;
pub(crate) mod export_web;
pub(crate) mod file_names;
mod file_stamp;
pub(crate) mod files;
pub(crate) mod finished;
pub(crate) mod folder_albums;
pub(crate) mod get_images;
pub(crate) mod get_metadata;
mod grown_file;
pub(crate) mod importing;
pub(crate) mod info;
mod place_warning;
pub(crate) mod rate_image;
pub(crate) mod remove_image;
pub(crate) mod replaced_edits;
pub(crate) mod save;
pub(crate) mod turning;
pub(crate) mod watch_folder;
pub(crate) mod watched_album;
pub(crate) mod watched_notes;
mod watched_output;
pub(crate) mod watched_status;
pub(crate) mod writing;

use crate::selection::image_choice::ImageChoice;
use crate::selection::select::SelectFlags;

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
