//! Recognises a file that its client sends a second time, and better.
//!
//! Apps send a film while it is still being recorded, and later all of it. Android hides the places of photos from an app until it
//! gets the right to read them, and the app then sends the photos again. Both overwrite a path. The first file's bytes may be gone
//! by then, so the second upload remembers its size and hash.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::Fate;
use super::state::Upload;

/// How many overwritten files an upload remembers. Only those count that the album has not dealt with yet.
const EARLIER_MAX: usize = 4;

/// A file that was at the same path before.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct EarlierFile {
    pub(super) number: u64,
    pub(super) size: u64,
    /// Of the bytes as they were sent.
    pub hash: String,
    /// `None` if it is in the same batch, or never went to the album.
    pub fate: Option<Fate>,
}

/// What a file has to do with those that it has overwritten.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Overwritten {
    /// The file begins with all the bytes of each of these.
    pub beginnings: Vec<EarlierFile>,
    /// These have its size, and other bytes.
    pub of_same_size: Vec<EarlierFile>,
}

impl Upload {
    /// Notes that this upload has taken the path of the one with this number.
    pub(super) fn note_overwritten(&mut self, number: u64, old: &Upload) {
        let fate = old.fate.clone().filter(|fate| *fate != Fate::Other);
        self.earlier.extend(old.earlier.iter().cloned());
        self.earlier.push(EarlierFile { number, size: old.size, hash: old.hash.clone(), fate });

        self.earlier.retain(|file| (1..=self.size).contains(&file.size) && file.hash != self.hash);
        self.earlier.drain(..self.earlier.len().saturating_sub(EARLIER_MAX));
    }
}

impl Overwritten {
    /// Compares the bytes of an upload, which are at `path`. Blocks.
    pub(super) fn find(upload: &Upload, path: &Path) -> Self {
        let mut overwritten = Overwritten::default();
        for earlier in &upload.earlier {
            if earlier.size == upload.size {
                overwritten.of_same_size.push(earlier.clone());
            } else if hash_of_beginning(path, earlier.size).is_ok_and(|hash| hash == earlier.hash) {
                overwritten.beginnings.push(earlier.clone());
            }
        }
        overwritten
    }
}

fn hash_of_beginning(path: &Path, len: u64) -> io::Result<String> {
    let mut hasher = blake3::Hasher::new();
    hasher.update_reader(File::open(path)?.take(len))?;
    Ok(hasher.finalize().to_string())
}
