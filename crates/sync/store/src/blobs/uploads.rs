//! Removes broken-off uploads of photos that are deleted. Such a file, `uploads/KEY/NAME`, has the photo's first bytes and no hash,
//! so it is known by samples or by its name. A wrong match loses nothing: the sender still has the file, and sends it again.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use platform::deleting::{Permit, Reason};
use platform::disk;

use crate::blobs::Blobs;
use crate::{Hash, files};

/// Nobody was told that an unfinished upload is stored, so its sender still has the file.
const UNFINISHED: Permit = Permit::because(Reason::NoOriginal);

/// Bytes that are compared at each end of an upload.
const SAMPLE_BYTES: u64 = 4096;

impl Blobs {
    /// Removes the unfinished uploads with one of these names.
    pub fn remove_uploads_named(&self, names: &BTreeSet<String>) -> io::Result<()> {
        self.remove_uploads(|upload| {
            upload.file_name().and_then(|name| name.to_str()).is_some_and(|name| names.contains(name))
        })
    }

    /// Removes the unfinished uploads with which one of these blobs begins. The blobs must still be here.
    pub(super) fn remove_uploads_of(&self, hashes: &BTreeSet<Hash>) -> io::Result<()> {
        let blobs: Vec<PathBuf> = hashes.iter().filter_map(|hash| self.path(hash)).collect();
        self.remove_uploads(|upload| {
            let len = upload.metadata().map_or(0, |about| about.len());
            let Some(ends) = both_ends(upload, len).filter(|_| len > 0) else { return false };
            blobs.iter().any(|blob| both_ends(blob, len).as_ref() == Some(&ends))
        })
    }

    fn remove_uploads(&self, is_meant: impl Fn(&Path) -> bool) -> io::Result<()> {
        let entries = |folder: PathBuf| files::entries(&folder).map(|entry| entry.path());
        for folder in self.paths.uploads().into_iter().flat_map(entries) {
            for upload in entries(folder.clone()).filter(|upload| is_meant(upload)) {
                files::was_there(UNFINISHED.remove_file(&upload))?;
                // This fails if the sender has begun again meanwhile.
                let _ = fs::remove_dir(&folder);
            }
        }
        Ok(())
    }
}

/// The start and the end of a file's first `len` bytes; `None` if it is shorter or cannot be read.
fn both_ends(path: &Path, len: u64) -> Option<[Vec<u8>; 2]> {
    let (file, sample_len) = (File::open(path).ok()?, len.min(SAMPLE_BYTES));
    let read = |offset| {
        let mut bytes = vec![0; sample_len as usize];
        disk::read_exact_at(&file, &mut bytes, offset).ok().map(|()| bytes)
    };
    Some([read(0)?, read(len - sample_len)?])
}
