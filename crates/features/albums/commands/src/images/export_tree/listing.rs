//! Lists the files of an album's folder without reading them, and reads and writes the folder's own small files.

use std::ffi::OsStr;
use std::io::{self, Read as _};
use std::path::Path;
use std::time::UNIX_EPOCH;

use platform::disk::{Destination, IfExists};

use super::folders::MARK_NAME;
use crate::images::writing::io_failure;
use commands_core::common::export_ledger::LEDGER_NAME;
use commands_core::prelude::*;

/// The export writes no deeper than `2024/07/`.
const DEPTH_MAX: usize = 2;
/// Most bytes that are read of a mark or an album.txt.
const SMALL_FILE_BYTES_MAX: u64 = 256 << 20;

/// The length and the time of each file, by its path in the folder, with slashes.
pub(super) struct Listing(BTreeMap<String, (u64, u128)>);

impl Listing {
    /// Also removes the temporary files of an export that was killed, so the caller must hold the tree's lock.
    pub(crate) fn tidy_and_read(folder: &Path) -> Self {
        let mut listing = Listing(BTreeMap::new());
        listing.add_folder(folder, "", 0);
        listing
    }

    /// What cannot be read is left out. If the export needs it, writing it will fail.
    fn add_folder(&mut self, folder: &Path, prefix: &str, depth: usize) {
        for entry in folder.read_dir().into_iter().flatten().flatten() {
            let name = entry.file_name();
            let Ok(about) = entry.metadata() else { continue };
            let path = format!("{prefix}{}", name.to_string_lossy());

            if about.is_dir() {
                if depth < DEPTH_MAX {
                    self.add_folder(&entry.path(), &format!("{path}/"), depth + 1);
                }
            } else if is_temporary(&name) {
                let _ = platform::scratch::remove_file(entry.path());
            } else if path != MARK_NAME {
                // Scans have times before 1970.
                let time = about.modified().unwrap_or(UNIX_EPOCH).duration_since(UNIX_EPOCH);
                let time = time.unwrap_or_else(|before| before.duration());
                self.0.insert(path, (about.len(), time.as_nanos()));
            }
        }
    }

    pub(crate) fn has(&self, path: &str) -> bool {
        self.0.contains_key(path)
    }

    /// Changes with the album's state, and when a file is added, removed or written to.
    pub(crate) fn fingerprint(&self, album_state: &str) -> String {
        let mut hasher = blake3::Hasher::new();
        hasher.update(album_state.as_bytes());
        for (path, (length, time)) in &self.0 {
            hasher.update(path.as_bytes()).update(b"\0");
            hasher.update(&length.to_le_bytes()).update(&time.to_le_bytes());
        }
        hasher.finalize().to_string()
    }
}

/// Whether this is a name that `platform::private::ordinary_temp_file` gives.
pub(super) fn is_temporary(name: &OsStr) -> bool {
    let Some(random) = name.to_str().and_then(|name| name.strip_prefix(".calotype-")) else {
        return false;
    };
    name != LEDGER_NAME && random.len() == 6 && random.bytes().all(|byte| byte.is_ascii_alphanumeric())
}

pub(super) fn read_small_file(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    platform::private::open_untrusted(path)?.take(SMALL_FILE_BYTES_MAX).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Writes a file durably and in one step.
pub(super) fn replace_file(folder: &Path, name: &str, bytes: &[u8]) -> Result<()> {
    let path = folder.join(name);
    let destination = Destination { path: path.clone(), if_exists: IfExists::Replace };
    destination
        .write(bytes)
        .and_then(|()| store::sync_user_dir(folder))
        .map_err(|error| io_failure(&path, error))
}
