//! Shows the images of an album, and reads the files that become images.

pub mod album_words;
pub mod file_bytes;
pub mod film;
pub mod name_text;
pub mod pattern;
pub mod stripping;
pub mod view;
