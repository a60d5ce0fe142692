//! Commands that add, find, rate, remove and write out images.

pub(crate) mod add_image;
pub(crate) mod adding;
mod cut_warning;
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
pub(crate) mod get_images;
pub(crate) mod get_metadata;
pub(crate) mod importing;
pub(crate) mod info;
pub(crate) mod rate_image;
pub(crate) mod remove_image;
pub(crate) mod save;
pub(crate) mod turning;
pub(crate) mod watch_folder;
pub(crate) mod watched_album;
mod watched_output;
pub(crate) mod writing;
