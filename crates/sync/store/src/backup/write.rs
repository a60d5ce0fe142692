//! Makes a backup, or brings one up to date. The caller adds the databases first and the blobs last: bytes are stored before the
//! op that names them, so the blobs then cover the copy of the database.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use platform::disk;

use super::checksums::{self, Checksums};
use super::comparing::Comparison;
use super::copy::{Break, Copied, OnProgress, copy_blobs, copy_file, read_hashed};
use super::{
    BackupError, DATABASE, MARK_PREFIX, SPARE_DATABASE, StateName, blob_path, blob_size, error_at, find_mark,
    folder_of_person, lock, make_folder, names_in, state_prefix,
};
use crate::db::snapshot;
use crate::files::{disk_space, remove_if_there};
use crate::{Hash, Home, Trouble, sync_user_dir};

/// What the file that marks a backup tells a person. The program reads only its name.
const MARK_TEXT: &str = "This folder is a backup of calotype. It holds secret keys: keep it private.\n\
                         To get it back: calotype restore-backup FOLDER\n";

const PERSON_MARK_TEXT: &str = "This folder is a part of a backup of calotype. Its photos are in the folder \
                                \"blobs\", two levels up.\n\
                                To get only this person's home back: calotype restore-backup FOLDER\n";

/// A backup that is being written. If this is dropped before [`NewBackup::finish`], the earlier state still counts.
pub struct NewBackup {
    home: Home,
    /// The top of the backup, with the blobs.
    path: PathBuf,
    /// The folder of this home's states: the top, or a person's folder.
    states: PathBuf,
    checksums: Checksums,
    /// How the newest earlier state compares with the database that was added last, once that is known.
    comparison: Option<Comparison>,
    /// The albums whose ops may leave the backup.
    given_up: BTreeSet<Hash>,
    _lock: File,
}

/// Makes a folder the backup of this device, unless it has other things. Returns the mark, locked.
fn claim_folder(path: &Path, device: &str) -> Result<File, BackupError> {
    let failed = error_at(path, 0);
    make_folder(path).map_err(&failed)?;
    let (names, mark) = (names_in(path)?, format!("{MARK_PREFIX}{device}.txt"));
    if !names.is_empty() && !names.contains(&mark) {
        return Err(match names.iter().any(|name| name.starts_with(MARK_PREFIX)) {
            true => BackupError::OtherHome { path: path.into() },
            false => BackupError::NotABackup { path: path.into() },
        });
    }
    let mark = platform::private::file().create(true).truncate(false).open(path.join(mark));
    let mark = lock(path, mark, File::try_lock)?;
    // Some file systems have no rights; `is_private` tells.
    let _ = platform::private::close_to_others(path);
    Ok(mark)
}

/// Empties `tmp/` at the top of a backup, writes `text` into the mark, and makes the folders.
fn prepare(path: &Path, mark: &mut File, text: &str) -> io::Result<()> {
    let tmp = path.join("tmp");
    if tmp.exists() {
        platform::scratch::remove_folder(&tmp)?;
    }

    mark.write_all(text.as_bytes())?;
    disk::sync(mark)?;

    [path.join("blobs"), tmp.clone(), tmp.join("state")].iter().try_for_each(|folder| make_folder(folder))
}

/// Makes a private file with this text, and syncs it.
fn write_synced(path: &Path, text: &str) -> io::Result<()> {
    let mut file = platform::private::file().create_new(true).open(path)?;
    file.write_all(text.as_bytes())?;
    disk::sync(&file)
}

impl NewBackup {
    /// Begins a backup of a home in a folder that is new, empty, or a backup of the same device. `device` is a short word.
    pub fn begin(home: &Home, path: &Path, device: &str) -> Result<Self, BackupError> {
        let mut mark = claim_folder(path, device)?;
        prepare(path, &mut mark, MARK_TEXT).map_err(error_at(path, 0))?;

        Ok(NewBackup::locked(home, path, path.into(), mark))
    }

    /// Begins the backup of a person's home within that of the household's first home, which must be at `path`.
    pub fn begin_person(home: &Home, path: &Path, person: &str, device: &str) -> Result<Self, BackupError> {
        let top_mark = find_mark(path)?.ok_or_else(|| BackupError::NotABackup { path: path.into() })?;
        let top_mark = lock(path, platform::private::file().open(path.join(top_mark)), File::try_lock)?;

        let states = folder_of_person(path, person);
        let failed = error_at(&states, 0);
        states.parent().map_or(Ok(()), make_folder).map_err(&failed)?;
        let mut mark = claim_folder(&states, device)?;
        prepare(path, &mut mark, PERSON_MARK_TEXT).map_err(&failed)?;
        sync_user_dir(path).map_err(&failed)?;

        Ok(NewBackup::locked(home, path, states, top_mark))
    }

    fn locked(home: &Home, path: &Path, states: PathBuf, lock: File) -> Self {
        NewBackup {
            home: home.clone(),
            path: path.into(),
            states,
            checksums: Checksums::default(),
            comparison: None,
            given_up: BTreeSet::new(),
            _lock: lock,
        }
    }

    /// Whether the system keeps other users out of the backup.
    pub fn is_private(&self) -> bool {
        platform::private::is_open(&self.path).is_ok_and(|is_open| !is_open)
    }

    fn new_state(&self) -> PathBuf {
        self.path.join("tmp/state")
    }

    /// Adds the home's database. A damaged one is refused, so that it does not replace a good one.
    pub fn add_home_database(&mut self) -> Result<(), BackupError> {
        self.add_checked_database(&self.home.database())
    }

    /// The same without some small values, which never reach the backup's disk. `is_left_out` gets the space and the key of each.
    pub fn add_home_database_without(
        &mut self,
        is_left_out: &dyn Fn(&str, &[u8]) -> bool,
    ) -> Result<(), BackupError> {
        let database = self.home.database();
        let failed =
            |error: rusqlite::Error| BackupError::Database { path: database.clone(), why: error.to_string() };

        let draft =
            disk::temp_file(&self.home.tmp()).map_err(error_at(self.home.path(), 0))?.into_temp_path();
        snapshot::write(&database, &draft).map_err(|(_, error)| failed(error))?;
        snapshot::delete_values(&draft, is_left_out).map_err(failed)?;

        // Copying the draft leaves its free pages behind.
        self.add_checked_database(&draft)
    }

    fn add_checked_database(&mut self, from: &Path) -> Result<(), BackupError> {
        // The database is added a second time if the home has got edits back.
        let added = self.new_state().join(DATABASE);
        remove_if_there(&added).map_err(error_at(&added, 0))?;
        self.comparison = None;

        self.add_database(DATABASE, from)?;
        let why = match snapshot::verify(&self.new_state().join(DATABASE)) {
            Ok(report) if report.is_clean() => return self.add_spare_database(),
            Ok(_) => "it is damaged".to_owned(),
            Err(error) => error.to_string(),
        };
        Err(BackupError::Database { path: self.home.database(), why })
    }

    /// Each edit builds on earlier ones, so without a second copy one bad page would cost all later edits of its album.
    fn add_spare_database(&mut self) -> Result<(), BackupError> {
        let database = self.new_state().join(DATABASE);
        let copied = copy_file(&database, &self.new_state().join(SPARE_DATABASE));

        self.note_file(SPARE_DATABASE, &database, copied)
    }

    /// The albums that the earlier state has, and the database that was just added has not.
    /// A state that is damaged elsewhere counts too, as a restore saves its good rows. One whose albums cannot be listed has none.
    pub fn albums_left_out(&self) -> Result<Vec<Hash>, BackupError> {
        let Some(earlier) = self.earlier_database()? else { return Ok(Vec::new()) };

        let added = snapshot::albums(&self.new_state().join(DATABASE))
            .map_err(|error| BackupError::Database { path: self.home.database(), why: error.to_string() })?;
        let mut left_out = snapshot::albums(&earlier).unwrap_or_default();
        left_out.retain(|album| !added.contains(album));
        Ok(left_out)
    }

    /// The albums of which the earlier state has ops that the database that was just added has not.
    pub fn albums_with_ops_left_out(&mut self) -> Result<BTreeSet<Hash>, BackupError> {
        let Some(earlier) = self.earlier_database()? else { return Ok(BTreeSet::new()) };

        let comparison = Comparison::read(&earlier, &self.new_state().join(DATABASE));
        Ok(self.comparison.insert(comparison).albums_with_ops_left_out.clone())
    }

    /// The hashes and bytes of an album's good ops in the earlier state, in the order in which they were stored.
    pub fn earlier_ops(&self, album: &Hash) -> Result<Vec<(Hash, Vec<u8>)>, BackupError> {
        let Some(earlier) = self.earlier_database()? else { return Ok(Vec::new()) };

        let mut ops = Vec::new();
        snapshot::read_ops(&earlier, &mut |other, hash, bytes| {
            if other == *album {
                ops.push((hash, bytes.to_vec()));
            }
        });
        Ok(ops)
    }

    /// Says that the user has quit an album, so that its ops are no reason to keep the earlier state.
    pub fn give_up_album(&mut self, album: Hash) {
        self.given_up.insert(album);
    }

    fn earlier_database(&self) -> Result<Option<PathBuf>, BackupError> {
        let state = StateName::newest(&names_in(&self.states)?);
        Ok(state.map(|state| self.states.join(state.text()).join(DATABASE)))
    }

    /// Adds an SQLite database as it is at one moment, while others may write to it.
    pub fn add_database(&mut self, name: &str, from: &Path) -> Result<(), BackupError> {
        let to = self.new_state().join(name);
        let failed = error_at(&self.path, fs::metadata(from).map_or(0, |about| about.len()));
        let copy = platform::private::file().create_new(true).open(&to).map_err(&failed)?;
        if let Err((trouble, error)) = snapshot::write(from, &to) {
            platform::scratch::remove_file(&to).map_err(&failed)?;
            return Err(match trouble {
                Trouble::NoRoom => failed(io::ErrorKind::StorageFull.into()),
                _ => BackupError::Database { path: from.into(), why: error.to_string() },
            });
        }
        disk::sync(&copy).map_err(failed)?;
        self.note_file(name, &to, read_hashed(&to, &mut |_| Ok(())))
    }

    /// Adds a small file. Returns false if there is none.
    pub fn add_file(&mut self, name: &str, from: &Path) -> Result<bool, BackupError> {
        if !from.is_file() {
            return Ok(false);
        }
        self.note_file(name, from, copy_file(from, &self.new_state().join(name))).map(|()| true)
    }

    /// Adds a small file with this text.
    pub fn add_text(&mut self, name: &str, text: &str) -> Result<(), BackupError> {
        write_synced(&self.new_state().join(name), text).map_err(error_at(&self.path, text.len() as u64))?;

        self.checksums.files.insert(name.into(), blake3::hash(text.as_bytes()).into());
        Ok(())
    }

    fn note_file(&mut self, name: &str, from: &Path, hash: Result<Hash, Break>) -> Result<(), BackupError> {
        match hash {
            Ok(hash) => drop(self.checksums.files.insert(name.into(), hash)),
            Err(Break::Read(e)) => return Err(error_at(from, 0)(e)),
            Err(Break::Write(e)) => return Err(error_at(&self.path, 0)(e)),
            Err(Break::Stopped) => {}
        }
        Ok(())
    }

    /// Reads those of these blobs that the backup has. Damaged ones get another name, so that they are copied again; returns
    /// how many. `None` if it was stopped.
    pub fn verify_blobs(&self, blobs: &[Hash], progress: OnProgress<'_>) -> Result<Option<u64>, BackupError> {
        let sized = blobs.iter().filter_map(|hash| Some((hash, blob_size(&self.path, hash)?)));
        let sized: Vec<(&Hash, u64)> = sized.collect();
        let total = sized.iter().map(|(_, size)| size).sum();
        let (mut done, mut damaged_count) = (0, 0);
        for (hash, _) in sized {
            let path = self.path.join(blob_path(hash));
            let found = read_hashed(&path, &mut |piece| {
                done += piece.len() as u64;
                if progress(done, total) { Ok(()) } else { Err(Break::Stopped) }
            });
            match found {
                Ok(found) if found == *hash => continue,
                Err(Break::Stopped) => return Ok(None),
                _ => damaged_count += 1,
            }
            disk::rename(&path, path.with_extension("damaged")).map_err(error_at(&path, 0))?;
        }
        Ok(Some(damaged_count))
    }

    /// Copies those of the home's blobs, given with their sizes, that the backup lacks. Refuses at once what does not fit.
    pub fn add_blobs(
        &mut self,
        blobs: &[(Hash, u64)],
        progress: OnProgress<'_>,
    ) -> Result<Copied, BackupError> {
        let home = self.home.path().to_owned();
        self.add_blobs_of(&home, blobs, progress)
    }

    /// Copies those of these blobs that another home has and the backup lacks.
    pub fn add_blobs_of_sibling(
        &mut self,
        home: &Path,
        hashes: &[Hash],
        progress: OnProgress<'_>,
    ) -> Result<Copied, BackupError> {
        let lacking = hashes.iter().filter(|hash| blob_size(&self.path, hash).is_none());
        let blobs: Vec<(Hash, u64)> =
            lacking.filter_map(|hash| Some((*hash, blob_size(home, hash)?))).collect();
        if blobs.is_empty() {
            return Ok(Copied::default());
        }
        self.add_blobs_of(home, &blobs, progress)
    }

    /// Where the backup has a blob, if it has it. What is read there is not checked.
    pub fn path_of_blob(&self, hash: &Hash) -> PathBuf {
        self.path.join(blob_path(hash))
    }

    /// Copies any file among the blobs, without making it a blob of the restored home. Returns its hash, or why it cannot be
    /// taken; `None` if it was stopped.
    pub fn add_by_content(
        &self,
        from: &Path,
        progress: OnProgress<'_>,
    ) -> Result<Option<io::Result<Hash>>, BackupError> {
        let size = fs::metadata(from).map_or(0, |about| about.len());
        let failed = error_at(&self.path, size);
        let mut copy = disk::temp_file(&self.path.join("tmp")).map_err(&failed)?;

        let mut done = 0;
        let copied = read_hashed(from, &mut |piece| {
            copy.write_all(piece).map_err(Break::Write)?;
            done += piece.len() as u64;
            if progress(done, size) { Ok(()) } else { Err(Break::Stopped) }
        });
        let hash = match copied {
            Ok(hash) => hash,
            Err(Break::Stopped) => return Ok(None),
            Err(Break::Write(error)) if error.kind() != io::ErrorKind::FileTooLarge => {
                return Err(failed(error));
            }
            Err(Break::Read(error) | Break::Write(error)) => return Ok(Some(Err(error))),
        };

        let path = self.path_of_blob(&hash);
        let keep = || {
            disk::sync(copy.as_file())?;
            path.parent().map_or(Ok(()), make_folder)?;
            disk::persist(copy, &path)?;
            path.ancestors().skip(1).take(2).try_for_each(sync_user_dir)
        };
        keep().map_err(failed)?;
        Ok(Some(Ok(hash)))
    }

    /// A file of the earlier state, unchecked.
    pub fn read_earlier(&self, name: &str) -> Option<Vec<u8>> {
        let state = StateName::newest(&names_in(&self.states).ok()?)?;
        fs::read(self.states.join(state.text()).join(name)).ok()
    }

    fn add_blobs_of(
        &mut self,
        home: &Path,
        blobs: &[(Hash, u64)],
        progress: OnProgress<'_>,
    ) -> Result<Copied, BackupError> {
        let is_new = |(hash, size): &(Hash, u64)| blob_size(&self.path, hash) != Some(*size);
        let new: Vec<(Hash, u64)> = blobs.iter().copied().filter(is_new).collect();
        let new_bytes: u64 = new.iter().map(|(_, size)| size).sum();
        if let Some(space) = disk_space(&self.path).filter(|space| space.free_bytes < new_bytes) {
            return Err(BackupError::DiskFull {
                path: self.path.clone(),
                needed: new_bytes - space.free_bytes,
            });
        }
        let copied = copy_blobs((home, &self.path), &new, 0, progress)?;
        for (hash, _) in blobs {
            self.keep_blob(hash);
        }
        Ok(Copied { already: (blobs.len() - new.len()) as u64, ..copied })
    }

    /// Makes a blob a part of the new state, if the backup has it from any time. Returns whether it has.
    pub fn keep_blob(&mut self, hash: &Hash) -> bool {
        let is_there = self.checksums.blobs.contains(hash) || blob_size(&self.path, hash).is_some();
        self.checksums.blobs.extend(is_there.then_some(*hash));
        is_there
    }

    /// Makes the new state the one that counts, and deletes the earlier ones that it replaces. `seconds`: the time, since 1970.
    /// Returns the folder of an earlier state that is kept, because it may have more than the new one.
    pub fn finish(mut self, seconds: u64) -> Result<Option<PathBuf>, BackupError> {
        let names = names_in(&self.states)?;
        let number = StateName::newest(&names).map_or(1, |newest| newest.number.saturating_add(1));
        let name = StateName { number, seconds };
        let text = self.checksums.text(&state_prefix(&self.states, &self.path, name));
        let state = self.new_state();
        let commit = || {
            // Some network disks do not rename a folder with an open file in it, so this one is closed first.
            write_synced(&state.join(checksums::FILE_NAME), &text)?;
            sync_user_dir(&state)?;
            disk::rename(&state, self.states.join(name.text()))?;
            sync_user_dir(&self.states)?;
            self.states.parent().map_or(Ok(()), sync_user_dir)
        };
        commit().map_err(error_at(&self.path, text.len() as u64))?;

        let mut earlier_states: Vec<StateName> =
            names.iter().filter_map(|name| StateName::parse(name)).collect();
        earlier_states.sort_unstable();

        // The newest comes first, as the stored comparison is about that one. If one stays, the next backup tries again.
        let new_database = self.states.join(name.text()).join(DATABASE);
        let mut kept = None;
        for earlier in earlier_states.into_iter().rev() {
            let folder = self.states.join(earlier.text());
            let comparison = self
                .comparison
                .take()
                .unwrap_or_else(|| Comparison::read(&folder.join(DATABASE), &new_database));

            if let Some(permit) = comparison.permit(&self.given_up) {
                // A state that is half deleted would look damaged, and be kept. So it goes to `tmp/` first.
                let doomed = self.path.join("tmp").join(earlier.text());
                let _ = disk::rename(&folder, &doomed).and_then(|()| permit.remove_folder(&doomed));
                continue;
            }

            let kept_folder = self.states.join(format!("kept-{}", earlier.text()));
            if disk::rename(&folder, &kept_folder).is_ok() {
                kept.get_or_insert(kept_folder);
            }
        }
        Ok(kept)
    }
}

impl Drop for NewBackup {
    fn drop(&mut self) {
        let _ = platform::scratch::remove_folder(self.path.join("tmp"));
    }
}
