//! The connections of phones' apps and file managers, and the files that they send.

pub mod add_received;
pub mod album_folder;
pub mod connect;
pub mod connections;
pub mod feeders;
pub mod received;
pub mod sent_files;
pub mod watched_folders;
