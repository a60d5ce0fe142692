//! Importing image files, and showing the images of an album.

pub mod import;
pub mod pattern;
pub mod poster;
pub(crate) mod sidecar_files;
pub mod view;
