//! The connections of phones' apps and file managers, and the files that they send.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod add_received;
pub mod album_folder;
pub mod connect;
pub mod connections;
pub mod feeders;
pub mod received;
pub mod sent_files;
pub mod table;
pub mod watched_folders;
