//! Deletes the program's own files: temporary files, caches, sockets, locks and records of its state.
//!
//! A photo, a film, or anything else that a user has handed over needs a [`Permit`](crate::deleting::Permit) instead.

#![allow(clippy::disallowed_methods, reason = "this is the helper that the lint points to")]

use std::io;
use std::path::Path;

/// Deletes a file.
pub fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    crate::disk::remove_file(path)
}

/// Deletes a folder with all that is in it.
pub fn remove_folder(path: impl AsRef<Path>) -> io::Result<()> {
    crate::disk::remove_folder(path)
}

/// The endings that sync programs and browsers give a file until all of it has come, in small letters. `tacitpart` is FolderSync's.
pub const TEMPORARY_ENDINGS: [&str; 13] = [
    "tmp", "temp", "part", "partial", "filepart", "tacitpart", "download", "crdownload", "crswap",
    "opdownload", "!sync", "!qb", "!ut",
];
