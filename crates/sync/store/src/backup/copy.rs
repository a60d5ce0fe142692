//! Copies blobs from a home into a backup, or back. Each goes piece by piece into `tmp/`, is hashed on the way, and gets its name
//! only if it is right and synced. So a blob that has its name never needs to be copied again.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};

use platform::disk;
use tempfile::NamedTempFile;

use super::{BackupError, blob_path, error_at, make_folder};
use crate::blobs::{sync_all, sync_each};
use crate::files::disk_space;
use crate::{CHUNK_BYTES, Hash, sync_user_dir};

/// Most files that are written before the first of them is synced, so that the disk can join its work.
const GROUP_FILES_MAX: usize = 32;
/// Most bytes that are written without a sync. With more, the progress would run ahead of a slow disk, and a stop take long.
const UNSYNCED_BYTES_MAX: u64 = 64 * 1024 * 1024;

/// Is told the bytes that are done and those in all. Returns false to stop the work.
pub type OnProgress<'a> = &'a mut dyn FnMut(u64, u64) -> bool;

/// Why one blob was not copied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Flaw {
    /// Its file is not there.
    Gone,
    /// Its bytes do not have its hash.
    Damaged,
    /// It cannot be read, or is too large for the file system; what the system said.
    Other(String),
}

/// What became of the blobs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Copied {
    /// How many were copied.
    pub files: u64,
    /// Their bytes.
    pub bytes: u64,
    /// How many were there already.
    pub already: u64,
    /// Those that were left out.
    pub flawed: Vec<(Hash, Flaw)>,
    /// Whether the work was stopped before its end.
    pub stopped: bool,
}

/// Why a file was not read to its end.
pub(super) enum Break {
    Read(io::Error),
    Write(io::Error),
    Stopped,
}

/// Hands a file to `on_piece`, and returns its hash.
pub(super) fn read_hashed(
    path: &Path,
    on_piece: &mut dyn FnMut(&[u8]) -> Result<(), Break>,
) -> Result<Hash, Break> {
    let mut file = File::open(path).map_err(Break::Read)?;
    let (mut hasher, mut piece) = (blake3::Hasher::new(), Vec::with_capacity(CHUNK_BYTES));
    loop {
        piece.clear();
        if (&mut file).take(CHUNK_BYTES as u64).read_to_end(&mut piece).map_err(Break::Read)? == 0 {
            return Ok(hasher.finalize().into());
        }
        hasher.update(&piece);
        on_piece(&piece)?;
    }
}

/// Copies a file, syncs the copy, and returns its hash.
pub(super) fn copy_file(from: &Path, to: &Path) -> Result<Hash, Break> {
    let mut copy = platform::private::file().create(true).truncate(true).open(to).map_err(Break::Write)?;
    let hash = read_hashed(from, &mut |piece| copy.write_all(piece).map_err(Break::Write))?;
    disk::sync(&copy).map_err(Break::Write)?;
    Ok(hash)
}

/// Copies blobs, given with their sizes, between the folders of a home and a backup. Leaves `reserve_bytes` of the disk free.
pub(super) fn copy_blobs(
    (from, to): (&Path, &Path),
    blobs: &[(Hash, u64)],
    reserve_bytes: u64,
    progress: OnProgress<'_>,
) -> Result<Copied, BackupError> {
    let total: u64 = blobs.iter().map(|(_, size)| size).sum();
    let (mut copied, mut done) = (Copied::default(), 0);
    let mut group = Group { root: to, files: Vec::new(), unsynced_bytes: 0, folders: BTreeSet::new() };
    for (hash, size) in blobs {
        let write_failed = error_at(to, total - done);
        if disk_space(to).is_some_and(|space| space.free_bytes < size + reserve_bytes) {
            group.finish().map_err(&write_failed)?;
            return Err(write_failed(io::ErrorKind::StorageFull.into()));
        }
        let mut on_bytes = |bytes: u64| progress((done + bytes).min(total), total);
        match group.write(&from.join(blob_path(hash)), hash, &mut on_bytes) {
            Ok(true) => (copied.files, copied.bytes) = (copied.files + 1, copied.bytes + size),
            Ok(false) => copied.flawed.push((*hash, Flaw::Damaged)),
            Err(Break::Read(e)) if e.kind() == io::ErrorKind::NotFound => {
                copied.flawed.push((*hash, Flaw::Gone));
            }
            Err(Break::Read(e)) => copied.flawed.push((*hash, Flaw::Other(e.to_string()))),
            // FAT32 takes no file of 4 GiB, but the others.
            Err(Break::Write(e)) if e.kind() == io::ErrorKind::FileTooLarge => {
                copied.flawed.push((*hash, Flaw::Other(e.to_string())));
            }
            Err(Break::Write(e)) => return Err(write_failed(e)),
            Err(Break::Stopped) => {
                copied.stopped = true;
                break;
            }
        }
        if group.files.len() >= GROUP_FILES_MAX || group.unsynced_bytes >= UNSYNCED_BYTES_MAX {
            group.name_files().map_err(write_failed)?;
        }
        done += size;
    }
    group.finish().map_err(error_at(to, total - done))?;
    Ok(copied)
}

/// Copies that are right, but not yet synced and named. They are removed if this is dropped.
struct Group<'a> {
    root: &'a Path,
    files: Vec<(Hash, NamedTempFile)>,
    unsynced_bytes: u64,
    /// The folders that got new names.
    folders: BTreeSet<PathBuf>,
}

impl Group<'_> {
    /// Returns whether the file has this hash. `on_bytes` is told how many are written, and returns false to stop.
    fn write(
        &mut self,
        from: &Path,
        hash: &Hash,
        on_bytes: &mut dyn FnMut(u64) -> bool,
    ) -> Result<bool, Break> {
        let mut temp = disk::temp_file(&self.root.join("tmp")).map_err(Break::Write)?;
        let (mut written, mut synced) = (0, 0);
        let found = read_hashed(from, &mut |piece| {
            temp.write_all(piece).map_err(Break::Write)?;
            written += piece.len() as u64;
            if written - synced >= UNSYNCED_BYTES_MAX {
                disk::sync_data(temp.as_file()).map_err(Break::Write)?;
                synced = written;
            }
            if on_bytes(written) { Ok(()) } else { Err(Break::Stopped) }
        })?;
        if found == *hash {
            self.unsynced_bytes += written;
            self.files.push((*hash, temp));
        }
        Ok(found == *hash)
    }

    fn name_files(&mut self) -> io::Result<()> {
        let files: Vec<&File> = self.files.iter().map(|(_, temp)| temp.as_file()).collect();
        sync_all(&files).into_iter().collect::<io::Result<()>>()?;
        self.unsynced_bytes = 0;
        for (hash, temp) in self.files.drain(..) {
            let path = self.root.join(blob_path(&hash));
            if let Some(folder) = path.parent()
                && self.folders.insert(folder.into())
            {
                make_folder(folder)?;
            }
            disk::persist(temp, &path)?;
        }
        Ok(())
    }

    /// Makes all copies durable, also those of an earlier run that was killed before it came here.
    fn finish(&mut self) -> io::Result<()> {
        self.name_files()?;
        let blobs = self.root.join("blobs");
        let folders = std::fs::read_dir(&blobs)?.map(|entry| Ok(entry?.path()));
        let folders: Vec<PathBuf> = folders.collect::<io::Result<_>>()?;

        sync_each(&folders, |folder| sync_user_dir(folder)).into_iter().collect::<io::Result<()>>()?;
        sync_user_dir(&blobs)
    }
}
