//! Tells whether a file of a watched folder has changed since it was added, usually without reading it.
//!
//! The *note* of an added file is a row of bytes with these parts:
//!
//! 1. the file's length and its time of modification;
//! 2. its time of creation, on disks that keep one;
//! 3. its status time and the hash of its bytes, on systems that have a status time.
//!
//! The notes of older versions end after the first or second part. Everything here blocks.

use std::fs::File;
use std::path::Path;
use std::time::SystemTime;

use serde::{Deserialize, Serialize};

/// What the system says of a file at one moment.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct FileStamp {
    /// The first two parts of a note.
    length_and_times: Vec<u8>,
    status_time: Option<[u8; 16]>,
}

/// How a file compares with its note.
#[derive(Debug, PartialEq)]
pub(super) enum Comparison {
    Same,
    /// The bytes are the same, but something else has changed, such as the permissions. The new note saves reading them again.
    SameBytes {
        new_note: Vec<u8>,
    },
    Different,
}

impl FileStamp {
    /// `None` if the file cannot be looked at.
    pub(super) fn read(path: &Path) -> Option<Self> {
        let metadata = std::fs::metadata(path).ok()?;
        let bytes_of = |time: std::io::Result<SystemTime>| {
            Some(time.ok()?.duration_since(SystemTime::UNIX_EPOCH).ok()?.as_nanos().to_le_bytes())
        };

        let mut length_and_times = metadata.len().to_le_bytes().to_vec();
        length_and_times.extend(bytes_of(metadata.modified())?);
        length_and_times.extend(bytes_of(metadata.created()).into_iter().flatten());

        let status_time = platform::disk::status_time(&metadata).map(i128::to_le_bytes);
        Some(FileStamp { length_and_times, status_time })
    }

    pub(super) fn length(&self) -> u64 {
        self.length_and_times.first_chunk().copied().map_or(0, u64::from_le_bytes)
    }

    /// Whether nothing shows a change between the two stamps. A file that is only in the cloud may lack a status time.
    pub(super) fn is_like(&self, other: &FileStamp) -> bool {
        let status_times = self.status_time.zip(other.status_time);
        self.length_and_times == other.length_and_times && status_times.is_none_or(|(one, two)| one == two)
    }

    /// The note for the file that had this stamp before it was imported. It reads the file. `None` if that fails, or if the file has
    /// changed since, because the import may then have seen other bytes.
    pub(super) fn note(&self, path: &Path) -> Option<Vec<u8>> {
        if self.status_time.is_none() {
            return Some(self.length_and_times.clone());
        }

        let hash = hash_of(path)?;
        let is_unchanged = FileStamp::read(path).as_ref() == Some(self);
        is_unchanged.then(|| self.note_with(&hash))
    }

    fn note_with(&self, hash: &blake3::Hash) -> Vec<u8> {
        let mut note = self.length_and_times.clone();
        note.extend(self.status_time.into_iter().flatten());
        note.extend(hash.as_bytes());
        note
    }

    /// Compares the file that has this stamp with a note. It reads the file only if nothing but the status time differs.
    pub(super) fn compare(&self, path: &Path, note: &[u8]) -> Comparison {
        if self.length_and_times.starts_with(note) {
            return Comparison::Same;
        }

        let third_part = note.strip_prefix(self.length_and_times.as_slice());
        let Some((noted_time, noted_hash)) = third_part.and_then(<[u8]>::split_first_chunk::<16>) else {
            return Comparison::Different;
        };
        if self.status_time.is_none_or(|status_time| status_time == *noted_time) {
            return Comparison::Same;
        }

        // `chmod` and a new hard link change the status time too. They must not start another import: if `strip_gps` has been turned
        // off in the meantime, that import would share the places of old photos.
        let Some(hash) = hash_of(path) else { return Comparison::Different };
        if hash.as_bytes() != noted_hash {
            return Comparison::Different;
        }
        Comparison::SameBytes { new_note: self.note_with(&hash) }
    }
}

pub(super) fn hash_of(path: &Path) -> Option<blake3::Hash> {
    // Opening a named pipe would block.
    if !path.is_file() {
        return None;
    }

    let mut hasher = blake3::Hasher::new();
    hasher.update_reader(File::open(path).ok()?).ok()?;
    Some(hasher.finalize())
}

#[cfg(all(test, unix))]
mod tests {
    use std::fs;

    use super::*;

    /// Repeats a change until the status time shows it, since the system's clock moves in steps.
    fn change(path: &Path, action: impl Fn()) -> FileStamp {
        let before = FileStamp::read(path).unwrap();
        loop {
            action();
            let stamp = FileStamp::read(path).unwrap();
            assert_eq!(stamp.length_and_times, before.length_and_times);
            if stamp != before {
                return stamp;
            }
        }
    }

    #[test]
    fn new_bytes_count_as_a_change_and_new_permissions_do_not() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a.jpg");
        fs::write(&path, "first").unwrap();
        let metadata = path.metadata().unwrap();
        let first = FileStamp::read(&path).unwrap();
        let note = first.note(&path).unwrap();
        assert_eq!(first.compare(&path, &note), Comparison::Same);
        assert_eq!(first.compare(&path, &note[..24]), Comparison::Same, "the note of an older version");

        let second = change(&path, || fs::set_permissions(&path, metadata.permissions()).unwrap());
        let new_note = second.note(&path).unwrap();
        assert_eq!(second.compare(&path, &new_note), Comparison::Same);
        assert_eq!(second.compare(&path, &note), Comparison::SameBytes { new_note });

        let third = change(&path, || {
            fs::write(&path, "other").unwrap();
            let file = File::options().write(true).open(&path).unwrap();
            file.set_modified(metadata.modified().unwrap()).unwrap();
        });
        assert_eq!(third.compare(&path, &note), Comparison::Different);
        assert_eq!(second.note(&path), None, "the file has changed since that stamp");
    }
}
