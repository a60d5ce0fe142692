//! Checkpoints: files that let a large album open quickly. An album is the sum of its edits (*ops*). `checkpoints/ALBUM` in
//! the user's data folder holds the album's state after its first ops, which then need not be read one by one. It can be
//! deleted at any time while the database is sound. Otherwise it is a second copy of the ops, from which `fsck` repairs.
//!
//! This file only stores and loads the bytes. The caller decides what is in them, and checks whether they are whole.
//! [`crate::Db::stands_for`] tells whether a checkpoint fits the stored ops.
//!
//! A checkpoint is written to a temporary file and renamed, without a sync. After a power cut it may be short or empty. Its
//! reader notices that, and reads the ops instead.

use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};

use crate::files::{free_path, hex, remove_if_there, unhex};
use crate::{Hash, Home};

/// Longest checkpoint that is read or written, in bytes.
pub const CHECKPOINT_BYTES_MAX: u64 = 1024 * 1024 * 1024;
/// Name of the folder in the home.
pub(crate) const FOLDER: &str = "checkpoints";
/// The name of a rescued checkpoint in `bad/` begins with this, and goes on with the album and a number.
const RESCUED_PREFIX: &str = "checkpoint-";

/// The file of a checkpoint.
#[derive(Debug, Clone)]
pub struct CheckpointFile {
    /// The album that its name gives.
    pub album: Hash,
    /// Where it is.
    pub path: PathBuf,
}

impl CheckpointFile {
    /// Its bytes. `None` if it cannot be read.
    pub fn read(&self) -> Option<Vec<u8>> {
        read_checkpoint(&self.path)
    }
}

impl Home {
    /// An album's checkpoint. `None` if there is none or it cannot be read, which only makes the start slower.
    pub fn checkpoint(&self, album: &Hash) -> Option<Vec<u8>> {
        read_checkpoint(&self.checkpoint_path(album))
    }

    /// Replaces an album's checkpoint. After an error the one before stays.
    pub fn keep_checkpoint(&self, album: &Hash, bytes: &[u8]) -> io::Result<()> {
        if bytes.len() as u64 > CHECKPOINT_BYTES_MAX {
            return Err(io::Error::other(format!("{} bytes are too many", bytes.len())));
        }
        self.write_checkpoint(album, |file| file.write_all(bytes))
    }

    /// As [`Home::keep_checkpoint`], with what `write` puts into an empty file.
    pub fn write_checkpoint(
        &self,
        album: &Hash,
        write: impl FnOnce(&mut File) -> io::Result<()>,
    ) -> io::Result<()> {
        let mut temp = platform::disk::temp_file(&self.tmp())?;
        write(temp.as_file_mut())?;
        platform::disk::persist(temp, &self.checkpoint_path(album))
    }

    fn checkpoint_path(&self, album: &Hash) -> PathBuf {
        self.path().join(FOLDER).join(hex(album))
    }

    /// The checkpoints that a start would read.
    pub fn checkpoint_files(&self) -> Vec<CheckpointFile> {
        checkpoints_in(&self.path().join(FOLDER), |name| Some(name))
    }

    /// Moves an album's checkpoint to `bad/`, where no later one replaces it.
    pub fn rescue_checkpoint(&self, album: &Hash) -> io::Result<()> {
        let bad = self.path().join("bad");
        let path = free_path(|number| bad.join(format!("{RESCUED_PREFIX}{}-{number}", hex(album))));

        platform::disk::rename(self.checkpoint_path(album), &path)?;
        platform::disk::sync_folder(&bad)
    }

    /// The checkpoints that [`Home::rescue_checkpoint`] has moved.
    pub fn rescued_checkpoints(&self) -> Vec<CheckpointFile> {
        checkpoints_in(&self.path().join("bad"), |name| name.strip_prefix(RESCUED_PREFIX)?.split('-').next())
    }

    /// Removes all checkpoints but those of these albums.
    pub fn keep_checkpoints_of(&self, albums: &[Hash]) -> io::Result<()> {
        for entry in fs::read_dir(self.path().join(FOLDER))? {
            let entry = entry?;
            let album = entry.file_name().to_str().and_then(unhex);
            let is_kept = album.is_some_and(|album| albums.contains(&album));
            if !is_kept {
                remove_if_there(&entry.path())?;
            }
        }
        Ok(())
    }
}

fn read_checkpoint(path: &Path) -> Option<Vec<u8>> {
    let read = || -> io::Result<Vec<u8>> {
        let file = File::open(path)?;
        let length = file.metadata()?.len();
        if length > CHECKPOINT_BYTES_MAX {
            return Err(io::Error::other(format!("{length} bytes are too many")));
        }
        let mut bytes = Vec::with_capacity(usize::try_from(length).unwrap_or_default());
        file.take(CHECKPOINT_BYTES_MAX).read_to_end(&mut bytes)?;
        Ok(bytes)
    };
    match read() {
        Ok(bytes) => Some(bytes),
        Err(e) if e.kind() == io::ErrorKind::NotFound => None,
        Err(e) => {
            tracing::info!(path = %path.display(), "checkpoint not read: {e}");
            None
        }
    }
}

/// The files in a folder for whose names `album_in` finds the hex digits of an album.
fn checkpoints_in(folder: &Path, album_in: fn(&str) -> Option<&str>) -> Vec<CheckpointFile> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        if let Some(album) = entry.file_name().to_str().and_then(album_in).and_then(unhex) {
            files.push(CheckpointFile { album, path: entry.path() });
        }
    }
    files
}
