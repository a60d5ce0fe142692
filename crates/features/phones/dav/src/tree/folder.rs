//! A connection's folder, as far as any process may use it without opening the tree.

use std::fs;
use std::io;
use std::path::PathBuf;

use platform::deleting::{Permit, Reason};
use platform::disk::{self, Synced};
use platform::private;
use serde::{Deserialize, Serialize};

use super::ledger::Ledger;
use super::state::State;
use super::{CHUNKS, FILES, TEMPORARY};

const SUMMARY: &str = "summary.json";
/// How many refused files are remembered by name.
const REFUSED_NAMED: usize = 20;

/// Where a tree is stored. All methods block.
#[derive(Debug, Clone)]
pub struct TreeFolder(pub PathBuf);

/// How a tree stands, for people. It may be a moment behind.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Summary {
    pub(super) serial: u64,
    /// Number of files that have come.
    pub received: u64,
    /// Number of those that stay outside the album, in [`TreeFolder::files`].
    pub kept: u64,
    /// The last files that were refused, and have not come since.
    pub refused: Vec<RefusedFile>,
    /// Why files wait for the album.
    pub problem: Option<String>,
    /// Number of a camera's photos in a row that do not say where they were taken.
    pub without_place: u64,
    /// When the last file came, in milliseconds since 1970.
    pub last_file: Option<u64>,
    /// Number of the kept files that are photos or films which the album has refused.
    pub kept_pictures: u64,
    /// Why this machine could not take the last file, if that was no fault of the file.
    pub obstacle: Option<String>,
}

/// A file that was refused, at once or by the album.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RefusedFile {
    /// The client's path.
    pub path: String,
    /// The reason.
    pub why: String,
}

impl Summary {
    /// Notes why the last try with a path has failed, or that it has not.
    pub(crate) fn note_try(&mut self, path: String, failure: Option<String>) {
        self.refused.retain(|file| file.path != path);
        self.refused.extend(failure.map(|why| RefusedFile { path, why }));
        self.refused.drain(..self.refused.len().saturating_sub(REFUSED_NAMED));
    }
}

impl TreeFolder {
    /// Makes an empty tree, durably. A tree that was not made so counts as lost.
    pub fn create(&self) -> io::Result<()> {
        self.make_folders()?;

        // The apps keep thumbnails by id across all accounts, so ids must differ between connections. iOS splits them at `oc`.
        let mut state = State::default();
        state.id_ending = self.0.file_name().map(|connection| format!("oc{}", connection.display()));
        Ledger::create(&self.0, &state)?;
        self.0.ancestors().skip(1).take(2).try_for_each(disk::sync_folder)
    }

    /// Whether the tree was copied or moved to another disk, so that it will count as lost when it is opened.
    pub fn is_copy(&self) -> bool {
        super::ledger::is_copy(&self.0).unwrap_or(false)
    }

    pub(super) fn make_folders(&self) -> io::Result<()> {
        [FILES, CHUNKS, TEMPORARY]
            .iter()
            .try_for_each(|name| private::folder().recursive(true).create(self.0.join(name)))
    }

    /// The folder of the received files that are not in the album. Each is named `NUMBER NAME`.
    pub fn files(&self) -> PathBuf {
        self.0.join(FILES)
    }

    /// Their numbers and whole names.
    pub(super) fn numbered_files(&self) -> io::Result<Vec<(u64, String)>> {
        let numbered = |entry: fs::DirEntry| {
            let name = entry.file_name().into_string().ok()?;
            Some((name.split_once(' ')?.0.parse::<u32>().ok()?.into(), name))
        };
        fs::read_dir(self.files())?.filter_map(|entry| entry.map(numbered).transpose()).collect()
    }

    /// How many they are. Those beyond [`Summary::kept`] wait for the album.
    pub fn file_count(&self) -> u64 {
        self.numbered_files().map_or(0, |files| files.len() as u64)
    }

    /// What the process that has the tree wrote last.
    pub fn summary(&self) -> Summary {
        let path = self.0.join(SUMMARY);
        let text = fs::read(&path).unwrap_or_default();
        let mut summary: Summary = serde_json::from_slice(&text).unwrap_or_default();

        // Older programs did not note that time, but wrote the summary only when the tree changed.
        if summary.last_file.is_none() && summary.received > 0 {
            let written = path.metadata().and_then(|metadata| metadata.modified()).ok();
            let since_1970 = written.and_then(|time| time.duration_since(std::time::UNIX_EPOCH).ok());
            summary.last_file = since_1970.map(|time| time.as_millis() as u64);
        }
        summary
    }

    pub(super) fn write_summary(&self, summary: &Summary) -> io::Result<()> {
        let temp = disk::temp_file(&self.0.join(TEMPORARY))?;
        disk::write_whole_through(temp, &self.0.join(SUMMARY), &serde_json::to_vec(summary)?, Synced::Nothing)
    }

    /// Deletes the tree of a connection that has ended, unless it still has a file. Returns whether it is gone.
    pub fn delete_if_empty(&self) -> bool {
        let _ = Permit::because(Reason::NoOriginal).remove_folder(self.0.join(CHUNKS));
        let is_gone =
            |result: io::Result<()>| result.err().is_none_or(|error| error.kind() == io::ErrorKind::NotFound);
        is_gone(fs::remove_dir(self.files())) && is_gone(platform::scratch::remove_folder(&self.0))
    }
}
