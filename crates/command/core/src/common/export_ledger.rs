//! The hidden file in which a followed folder lists what the export has written there. It lies in the folder, so the folder can be moved.

use std::io::{self, Read as _};
use std::path::{Component, Path};
use std::time::UNIX_EPOCH;

use platform::disk::{self, Readers, Synced};

use crate::prelude::*;

pub const LEDGER_NAME: &str = node::custody::further::FOLLOW_LEDGER;
/// Enough for a million files.
const BYTES_MAX: u64 = 256 << 20;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Ledger {
    pub album: Hex<AlbumId>,
    /// Of the command that was started last.
    pub run: u32,
    /// By their paths in the folder.
    pub files: BTreeMap<String, Entry>,
    /// The hashes of the files that the export has moved into `removed/`, by their paths in the folder.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub removed: BTreeMap<String, Hex<BlobHash>>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Entry {
    /// Of the image that belongs at this path.
    pub hash: Hex<BlobHash>,
    pub origin: Origin,
    /// While the file has this, it need not be read again. `None` while it is being written.
    pub stamp: Option<Stamp>,
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Origin {
    /// The export wrote it. No other file is ever moved or deleted.
    Written,
    /// It has the image's bytes, but was there before.
    Found,
    /// It has other bytes.
    Foreign,
}

/// Length and time. It only saves reading: a file is moved or deleted by its bytes.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Stamp(u64, u128);

impl Stamp {
    pub fn of(path: &Path) -> Option<Self> {
        let about = path.symlink_metadata().ok()?;
        // Scans have times before 1970.
        let apart =
            about.modified().ok()?.duration_since(UNIX_EPOCH).unwrap_or_else(|before| before.duration());
        Some(Self(about.len(), apart.as_nanos()))
    }
}

impl Ledger {
    /// `None` if the folder has none.
    pub fn read(dir: &Path) -> Result<Option<Self>> {
        let path = dir.join(LEDGER_NAME);
        let read = || -> io::Result<Self> {
            let file = platform::private::open_untrusted(&path)?;
            let ledger: Self = serde_json::from_reader(io::BufReader::new(file.take(BYTES_MAX)))?;
            let names = ledger.files.keys().chain(ledger.removed.keys());
            let mut parts = names.flat_map(|name| Path::new(name).components());
            match parts.all(|part| matches!(part, Component::Normal(_))) {
                true => Ok(ledger),
                false => Err(io::Error::other("it names a file outside the folder")),
            }
        };
        match read() {
            Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) => Ok(None),
            ledger => ledger.map(Some).map_err(|error| {
                let hint = "delete that file to start over; all that is in the folder then counts as yours, and stays";
                Failure::new(Code::Damaged, format!("cannot read {}: {error}", path.display()), hint)
            }),
        }
    }

    pub fn write(&self, dir: &Path) -> io::Result<()> {
        disk::write_whole(
            &dir.join(LEDGER_NAME),
            &serde_json::to_vec(self)?,
            Readers::Usual,
            Synced::Content,
        )?;
        store::sync_user_dir(dir)
    }
}

/// The originals with their paths, as the last export has left them. A ledger that cannot be read lists none.
pub fn originals_in(dir: &Path) -> Vec<(BlobHash, PathBuf)> {
    let Ok(Some(ledger)) = Ledger::read(dir) else { return Vec::new() };

    let mut originals = Vec::new();
    for (name, entry) in &ledger.files {
        // An entry without a stamp was only announced.
        if entry.origin != Origin::Foreign && entry.stamp.is_some() {
            originals.push((entry.hash.0, dir.join(name)));
        }
    }
    originals
}

/// The folders of an exported tree that have a ledger, sorted.
pub fn album_folders(tree: &Path) -> Vec<PathBuf> {
    let entries = tree.read_dir().into_iter().flatten().flatten();
    let mut folders: Vec<PathBuf> =
        entries.map(|entry| entry.path()).filter(|folder| folder.join(LEDGER_NAME).is_file()).collect();

    folders.sort();
    folders
}
