//! Goes through all stored images (*blobs*, each in a file `blobs/xx/HASH`): lists them, and finds those whose bytes no
//! longer have their hash. Such a file is moved to `bad/`, so that the image can be fetched again from a peer. `fsck`
//! stands for "file system check", as in Unix.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::mpsc::sync_channel;
use std::time::SystemTime;

use crate::Hash;
use crate::blobs::paths::{BlobPaths, write_error};
use crate::blobs::verify::{read_pieces, verify};
use crate::blobs::{BlobError, Blobs, FsckProgress, FsckReport};
use crate::files::{sync_dir, unhex};

/// While one thread waits for the disk, the other hashes. More would make a spinning disk seek.
const READERS: usize = 2;
/// How many blobs a reader may be ahead of the report.
const READ_AHEAD: usize = 16;

struct BlobRead {
    hash: Hash,
    bytes: u64,
    result: Result<(), BlobError>,
}

impl Blobs {
    /// Reads and verifies every blob, and moves damaged ones to `bad/`. Calls `progress` after each blob, which may
    /// return false to stop.
    pub fn fsck(&self, progress: &mut dyn FnMut(FsckProgress) -> bool) -> Result<FsckReport, BlobError> {
        let FolderContents { blobs, strays } = list_folder(&self.paths)?;
        let report = FsckReport { strays, ..FsckReport::default() };

        std::thread::scope(|scope| {
            // Reader 0 takes the first, third and fifth blob, and reader 1 the others. Each ends when its receiver is dropped.
            let start_reader = |reader: usize| {
                let (sender, receiver) = sync_channel(READ_AHEAD);
                let mut share = blobs.iter().skip(reader).step_by(READERS);
                scope.spawn(move || share.all(|(hash, _)| sender.send(self.read_for_fsck(*hash)).is_ok()));
                receiver
            };
            let receivers: Vec<_> = (0..READERS).map(start_reader).collect();

            let reads = receivers.iter().cycle().map_while(|receiver| receiver.recv().ok());
            self.judge(reads, blobs.len() as u64, report, progress)
        })
    }

    fn read_for_fsck(&self, hash: Hash) -> BlobRead {
        let mut bytes = 0;
        let read = read_pieces(&self.paths.blob(&hash), &hash, &mut |piece| {
            bytes += piece.len() as u64;
            Ok(())
        });
        BlobRead { hash, bytes, result: read.map(drop) }
    }

    fn judge(
        &self,
        reads: impl Iterator<Item = BlobRead>,
        total: u64,
        mut report: FsckReport,
        progress: &mut dyn FnMut(FsckProgress) -> bool,
    ) -> Result<FsckReport, BlobError> {
        for BlobRead { hash, bytes, result } in reads {
            match result {
                Ok(()) => self.share_with_siblings(&hash),
                // It was removed since it was listed.
                Err(BlobError::Missing { .. }) => continue,
                Err(BlobError::Corrupt { .. }) => {
                    self.move_aside(&hash)?;
                    report.bad.push(hash);
                }
                // The cause may be too many open files, a loose cable or missing permissions. That says nothing about
                // the bytes.
                Err(BlobError::Io { source, .. }) => report.unreadable.push((hash, source.to_string())),
                Err(other) => return Err(other),
            }
            report.checked += 1;
            report.bytes += bytes;
            if !progress(FsckProgress { checked: report.checked, bytes: report.bytes, total }) {
                report.stopped = true;
                break;
            }
        }
        Ok(report)
    }

    /// [`Blobs::total_bytes`] for people to read. It lists only the folders that have changed since they were last listed, and so
    /// misses a file that was damaged in place.
    pub fn shown_bytes(&self) -> Result<u64, BlobError> {
        let known = self.paths.folder_sizes.lock().clone();
        let bytes_in = |folder: PathBuf| match known.get(&folder) {
            Some((at, bytes)) if settled_change(&folder) == Some(*at) => Ok(*bytes),
            _ => FolderContents::default().add(&self.paths, folder),
        };
        read_entries(self.paths.blobs())?.into_iter().map(bytes_in).sum()
    }

    /// The files in `blobs/` that are not blobs.
    pub fn strays(&self) -> Result<Vec<PathBuf>, BlobError> {
        list_folder(&self.paths).map(|contents| contents.strays)
    }

    /// Moves a blob to `bad/` after a read found it damaged, so that it can be fetched again. Reads it once more
    /// first, and returns false if it is good by now.
    pub fn set_aside(&self, hash: &Hash) -> Result<bool, BlobError> {
        match verify(&self.paths.blob(hash), hash) {
            Err(BlobError::Corrupt { .. }) => self.move_aside(hash).map(|()| true),
            other => other.map(|_| false),
        }
    }

    fn move_aside(&self, hash: &Hash) -> Result<(), BlobError> {
        // Its chunk list may be in memory, for peers that fetch the blob.
        self.lists.forget(hash);

        // The file belongs to the real home, and the copy's folders are deleted when the command ends.
        if self.paths.home.is_copy_for_reading() {
            return Ok(());
        }
        let (from, to) = (self.paths.blob(hash), self.paths.bad(hash));
        let renamed = platform::disk::rename(&from, &to).and_then(|()| sync_dir(&self.paths.folder(hash)));
        let bytes_needed = 0;
        renamed.map_err(write_error(&to, bytes_needed))
    }
}

/// What the folder of blobs holds.
#[derive(Default)]
pub(super) struct FolderContents {
    /// Blobs with their sizes, in order of hashes.
    pub blobs: Vec<(Hash, u64)>,
    /// Anything else in the folder.
    pub strays: Vec<PathBuf>,
}

impl FolderContents {
    /// Adds what one folder in `blobs/` holds. Returns the bytes of its blobs.
    fn add(&mut self, paths: &BlobPaths, folder: PathBuf) -> Result<u64, BlobError> {
        if !folder.is_dir() {
            self.strays.push(folder);
            return Ok(0);
        }
        let (changed_at, mut bytes) = (settled_change(&folder), 0);
        for file in read_entries(folder.clone())? {
            let hash = file.file_name().and_then(|name| unhex(name.to_str()?));
            match (hash, fs::symlink_metadata(&file)) {
                (Some(hash), Ok(about)) if about.is_file() && paths.blob(&hash) == file => {
                    self.blobs.push((hash, about.len()));
                    bytes += about.len();
                }
                // It was removed meanwhile.
                (_, Err(e)) if e.kind() == io::ErrorKind::NotFound => {}
                _ => self.strays.push(file),
            }
        }
        paths.folder_sizes.lock().extend(changed_at.map(|at| (folder, (at, bytes))));
        Ok(bytes)
    }
}

/// When a file last came into a folder or left it, unless a further change could get the same time: the coarsest file systems
/// count in steps of two seconds.
fn settled_change(folder: &Path) -> Option<SystemTime> {
    let changed_at = fs::metadata(folder).and_then(|about| about.modified()).ok()?;
    (changed_at.elapsed().ok()?.as_secs() > 2).then_some(changed_at)
}

/// Lists every file in `blobs/`.
pub(super) fn list_folder(paths: &BlobPaths) -> Result<FolderContents, BlobError> {
    let mut contents = FolderContents::default();
    for folder in read_entries(paths.blobs())? {
        contents.add(paths, folder)?;
    }
    contents.blobs.sort_unstable();
    contents.strays.sort_unstable();
    Ok(contents)
}

fn read_entries(folder: PathBuf) -> Result<Vec<PathBuf>, BlobError> {
    let list = || -> io::Result<Vec<PathBuf>> {
        fs::read_dir(&folder)?.map(|entry| entry.map(|e| e.path())).collect()
    };
    list().map_err(|source| BlobError::Io { path: folder.clone(), source })
}
