//! Takes the files of a backup out again, and checks each. Nothing is written to the backup.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::{Path, PathBuf};

use super::checksums::{self, Checksums};
use super::copy::{Break, Copied, Flaw, OnProgress, copy_blobs, copy_file, read_hashed};
use super::{
    BackupError, DATABASE, PEOPLE_FOLDER, SPARE_DATABASE, StateName, blob_path, blob_size, error_at,
    find_mark, lock, names_in, state_prefix, top_of,
};
use crate::db::snapshot;
use crate::files::{remove_if_there, unhex};
use crate::{Hash, Home, sync_user_dir};

/// Bytes of the home's disk that blobs leave free, so that the database can still be opened and written.
const RESERVE_BYTES: u64 = 4 * 1024 * 1024;

/// How a file of the state was found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileState {
    /// It never was in the backup.
    Absent,
    /// It has its checksum, or the list of checksums is damaged.
    Good,
    /// It has another checksum, cannot be read, or has vanished.
    Damaged,
}

/// How the two copies of the database were found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HistoryState {
    /// Whether one of them was sound.
    pub is_whole: bool,
    /// The names of those that are damaged. If neither was sound, both are named, even if one was never written.
    pub damaged: Vec<&'static str>,
}

/// A finished backup, opened for reading.
pub struct Backup {
    path: PathBuf,
    /// The folder with the blobs: `path`, unless this is a person's part of a household's backup.
    top: PathBuf,
    mark: String,
    state: StateName,
    /// `None` if their file is damaged.
    checksums: Option<Checksums>,
    _lock: File,
}

impl Backup {
    /// Opens the backup in a folder. No new state can be written while it is open.
    pub fn open(path: &Path) -> Result<Self, BackupError> {
        let mark = find_mark(path)?.ok_or_else(|| BackupError::NotABackup { path: path.into() })?;
        let lock = lock(path, File::open(path.join(&mark)), File::try_lock_shared)?;
        let state = StateName::newest(&names_in(path)?);
        let state = state.ok_or_else(|| BackupError::Unfinished { path: path.into() })?;
        let text = fs::read_to_string(path.join(state.text()).join(checksums::FILE_NAME));
        let top = top_of(path);
        let checksums = text.ok().and_then(|text| Checksums::parse(&text, &state_prefix(path, &top, state)));
        Ok(Backup { path: path.into(), top, mark, state, checksums, _lock: lock })
    }

    /// A text that all backups of one device have in common.
    pub fn mark(&self) -> &str {
        &self.mark
    }

    /// When it was made, in seconds since 1970.
    pub fn seconds(&self) -> u64 {
        self.state.seconds
    }

    /// The folder of the state. What is read there directly is not checked.
    pub fn state_folder(&self) -> PathBuf {
        self.path.join(self.state.text())
    }

    /// The name of the list of checksums, if that is damaged.
    pub fn damaged_checksums(&self) -> Option<&'static str> {
        self.checksums.is_none().then_some(checksums::FILE_NAME)
    }

    /// Compares a file of the state with its checksum.
    pub fn check_file(&self, name: &str) -> FileState {
        let path = self.state_folder().join(name);
        let expected = self.checksums.as_ref().and_then(|checksums| checksums.files.get(name));
        if expected.is_none() && !path.exists() {
            return FileState::Absent;
        }

        match read_hashed(&path, &mut |_| Ok(())) {
            Ok(hash) if expected.is_none_or(|expected| *expected == hash) => FileState::Good,
            _ => FileState::Damaged,
        }
    }

    /// Calls `on_op(album, hash, bytes)` for each good op of the database. If its first copy is damaged, the second is read too, so an
    /// op may come more than once. Signatures are not checked.
    pub fn read_ops(&self, on_op: &mut dyn FnMut(Hash, Hash, &[u8])) -> HistoryState {
        let mut history = HistoryState::default();

        for name in [DATABASE, SPARE_DATABASE] {
            let state = self.check_file(name);
            if !history.is_whole {
                let has_only_good_rows = snapshot::read_ops(&self.state_folder().join(name), on_op);
                history.is_whole = has_only_good_rows && state == FileState::Good;
            }

            if !history.is_whole || state == FileState::Damaged {
                history.damaged.push(name);
            }
        }
        history
    }

    /// The small values of one space in both copies of the database, unchecked.
    pub fn values_in(&self, space: &str) -> BTreeSet<Vec<u8>> {
        let read = |name| snapshot::values_in(&self.state_folder().join(name), space).unwrap_or_default();

        [DATABASE, SPARE_DATABASE].into_iter().flat_map(read).collect()
    }

    /// Where the backup has a blob, if it has it. What is read there is not checked.
    pub fn path_of_blob(&self, hash: &Hash) -> PathBuf {
        self.top.join(blob_path(hash))
    }

    /// Copies a file of the state durably to `dest`, unless it is damaged.
    pub fn restore_file(&self, name: &str, dest: &Path) -> Result<FileState, BackupError> {
        let from = self.state_folder().join(name);
        let expected = self.checksums.as_ref().and_then(|checksums| checksums.files.get(name));
        if expected.is_none() && !from.exists() {
            return Ok(FileState::Absent);
        }
        let failed = error_at(dest, fs::metadata(&from).map_or(0, |about| about.len()));
        let temp = dest.with_extension("restored");
        let (state, is_kept) = match copy_file(&from, &temp) {
            Ok(hash) if expected.is_none_or(|expected| *expected == hash) => (Ok(FileState::Good), true),
            // Most rows of a damaged database can be saved.
            Ok(_) | Err(Break::Read(_) | Break::Stopped) => (Ok(FileState::Damaged), name == DATABASE),
            Err(Break::Write(e)) => (Err(failed(e)), false),
        };
        if is_kept {
            platform::disk::rename(&temp, dest)
                .and_then(|()| dest.parent().map_or(Ok(()), sync_user_dir))
                .map_err(failed)?;
        } else {
            let _ = platform::scratch::remove_file(&temp);
        }
        state
    }

    /// Copies a file that was added by its content durably to `dest` in a home, unless it is damaged.
    pub fn restore_by_content(
        &self,
        hash: &Hash,
        home: &Home,
        dest: &Path,
    ) -> Result<FileState, BackupError> {
        let failed = error_at(dest, blob_size(&self.top, hash).unwrap_or(0));
        let temp = platform::disk::temp_file(&home.tmp()).map_err(&failed)?.into_temp_path();

        match copy_file(&self.top.join(blob_path(hash)), &temp) {
            Ok(found) if found == *hash => {}
            Err(Break::Write(error)) => return Err(failed(error)),
            // If the disk was pulled out, the file only seems damaged.
            _ => return names_in(&self.state_folder()).map(|_| FileState::Damaged),
        }

        platform::disk::rename(&temp, dest).map_err(&failed)?;
        dest.parent().map_or(Ok(()), sync_user_dir).map_err(failed)?;
        Ok(FileState::Good)
    }

    /// Replaces an SQLite database, which nobody may have open. The home's own is also copied if it is damaged.
    pub fn restore_database(&self, name: &str, dest: &Path) -> Result<FileState, BackupError> {
        for file in [dest.with_extension("db-wal"), dest.with_extension("db-shm"), dest.into()] {
            remove_if_there(&file).map_err(error_at(&file, 0))?;
        }
        self.restore_file(name, dest)
    }

    /// The names of all people whose homes were ever backed up with this one.
    pub fn people(&self) -> Vec<String> {
        names_in(&self.path.join(PEOPLE_FOLDER)).unwrap_or_default()
    }

    /// The blobs of the state. If their list is damaged, all that the backup has.
    pub fn blobs(&self) -> Result<Vec<Hash>, BackupError> {
        if let Some(checksums) = &self.checksums {
            return Ok(checksums.blobs.iter().copied().collect());
        }

        let blobs = self.top.join("blobs");
        let mut hashes = Vec::new();
        for folder in names_in(&blobs)?.iter().map(|name| blobs.join(name)).filter(|path| path.is_dir()) {
            hashes.extend(names_in(&folder)?.iter().filter_map(|name| unhex(name)));
        }
        Ok(hashes)
    }

    /// Copies the blobs of the state that the home lacks. Small ones come first, so that previews fit on any disk.
    pub fn restore_blobs(&self, home: &Home, progress: OnProgress<'_>) -> Result<Copied, BackupError> {
        let hashes = self.blobs()?;
        let (mut new, mut gone, mut already) = (Vec::new(), Vec::new(), 0);
        for hash in hashes {
            match (blob_size(home.path(), &hash), blob_size(&self.top, &hash)) {
                (Some(_), _) => already += 1,
                (None, Some(size)) => new.push((hash, size)),
                (None, None) => gone.push((hash, Flaw::Gone)),
            }
        }
        new.sort_by_key(|(_, size)| *size);
        let mut copied = copy_blobs((&self.top, home.path()), &new, RESERVE_BYTES, progress)?;
        // If the disk was pulled out, its files seem gone, but the restore must be run again.
        names_in(&self.state_folder())?;
        copied.flawed.extend(gone);
        Ok(Copied { already, ..copied })
    }
}
