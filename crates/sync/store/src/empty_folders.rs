//! Decides whether a folder is empty. Operating systems leave files in folders that people take for empty, and a freshly
//! formatted disk already has some. Every command that needs an empty folder uses this rule.

use std::ffi::OsStr;
use std::io;
use std::path::Path;

/// The names that systems create on their own. They are compared without regard to case.
const SYSTEM_NAMES: [&str; 13] = [
    // macOS
    ".DS_Store", ".localized", ".fseventsd", ".Spotlight-V100", ".TemporaryItems", ".Trashes",
    // Linux, and the file manager of KDE
    "lost+found", ".directory", // Windows
    "$RECYCLE.BIN", "desktop.ini", "System Volume Information", "Thumbs.db",
    // Synology's network storage
    "@eaDir",
];

/// On a disk without extended attributes, macOS keeps those of `NAME` in `._NAME`. Linux desktops keep the trash of a disk in
/// `.Trash-UID`.
const SYSTEM_PREFIXES: [&str; 2] = ["._", ".Trash-"];

/// Whether a file or folder of this name was put there by an operating system, and so does not make its folder occupied.
pub fn is_left_by_system(name: &OsStr) -> bool {
    let has_prefix = |prefix: &&str| name.as_encoded_bytes().starts_with(prefix.as_bytes());

    SYSTEM_NAMES.iter().any(|known| name.eq_ignore_ascii_case(known))
        || SYSTEM_PREFIXES.iter().any(has_prefix)
}

/// Whether a folder has nothing but what operating systems leave in it.
pub fn is_empty_folder(folder: &Path) -> io::Result<bool> {
    is_empty_except(folder, |_| false)
}

/// As [`is_empty_folder`], for a caller that also allows some names of its own.
pub fn is_empty_except(folder: &Path, is_allowed: impl Fn(&OsStr) -> bool) -> io::Result<bool> {
    for entry in std::fs::read_dir(folder)? {
        let name = entry?.file_name();
        if !is_left_by_system(&name) && !is_allowed(&name) {
            return Ok(false);
        }
    }
    Ok(true)
}
