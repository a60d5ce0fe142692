//! Importing image files, and showing the images of an album.

pub mod import;
pub mod library;
pub mod pattern;
pub mod poster;
pub mod view;
