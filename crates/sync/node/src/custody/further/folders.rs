//! Remembers a backup or a tree after it was written, and looks whether it is still there.

use std::path::{Path, PathBuf};
use std::time::Duration;

use crdt::id::BlobHash;
use platform::disk::mount_point;
use store::backup::Backup;
use store::{Blobs, Db, Home};

use super::file_list::FileList;
use super::memory::{Memory, Remembered, folder_ids};
use super::record::{CopyKind, CopyRecord, Presence, has_bytes, is_on_other_disk};
use super::{folder_id, spare_records};
use crate::common::blocking;
use crate::health::jobs::DAY_MS;
use crate::run::{Handle, Node, clock_ms};

/// How long a report waits for the disks. After that, the last look still holds.
const LOOK_WAIT: Duration = Duration::from_secs(1);
/// Reports name a folder that is gone until this long after it was last seen.
const GONE_KEPT_MS: u64 = 30 * DAY_MS;
/// About how many of a backup's files each look checks.
const BACKUP_SAMPLES: usize = 8;

/// What a backup or a tree has.
pub struct FolderContents {
    pub files: Vec<BlobHash>,
    /// The folder's mark and a few of its files, by which a later look tells that nobody has emptied it.
    pub sample_paths: Vec<PathBuf>,
    /// The paths of the files, if the writer leaves a file in place that is known to be damaged. A backup replaces such a file.
    pub unchecked_paths: Vec<(BlobHash, PathBuf)>,
}

/// Remembers a folder that was just written. If its `version` is the remembered one, it has the same files, and `read` is not called.
pub async fn remember_folder(
    handle: &Handle,
    kind: CopyKind,
    folder: &Path,
    version: Option<String>,
    read: impl FnOnce(&Path) -> Option<FolderContents> + Send + 'static,
) {
    let Ok((db, home)) = handle.with(|node| (node.db().clone(), node.home.clone())).await else {
        return;
    };
    let memory = handle.further.memory.clone();
    let blobs = handle.blobs.clone();
    let folder = folder.to_owned();

    let remember = move || {
        let mut record = CopyRecord { version, ..record_of(kind, &folder, home.path()) };

        if let Some(old) = memory.find(&db, kind, &record.place)
            && record.version.is_some()
            && record.version == old.record.version
            && !old.record.may_be_on_other_disk()
        {
            record.sample_paths.clone_from(&old.record.sample_paths);
            record.digests.clone_from(&old.record.digests);
            record.folder_id = old.record.folder_id;
            memory.update(&db, &old.record, record);
        } else if let Some(contents) = read(&folder) {
            let ids = contents.sample_paths.first().map(|mark| folder_id::renew(mark)).unwrap_or_default();
            record.folder_id = ids.current;

            let mut files = FileList::new(contents.files);
            let same_folder =
                memory.all(&db).into_iter().find(|old| is_same_folder(&old.record, &record, ids.previous));
            if let Some(old) = same_folder {
                for file in still_damaged(&old, &db, &blobs, &contents.unchecked_paths) {
                    files.remove(&file);
                    // Without a version, the next export checks the file again.
                    record.version = None;
                }
            }

            record.sample_paths = contents.sample_paths;
            store_as_current(&memory, &home, &db, (record, &files), ids.previous);
        }
    };
    blocking(remember).await;
}

/// Whether an old record is of the folder of a new record, whose id was `previous_id` before it was written.
fn is_same_folder(old: &CopyRecord, new: &CopyRecord, previous_id: Option<u64>) -> bool {
    old.kind == new.kind && old.place == new.place && previous_id.is_some() && old.folder_id == previous_id
}

/// The files that a report has taken off a tree's list, and that an export has not replaced. Blocks.
fn still_damaged(old: &Remembered, db: &Db, blobs: &Blobs, paths: &[(BlobHash, PathBuf)]) -> Vec<BlobHash> {
    // A list that has its version is as the last export has left it, so no report has changed it.
    if old.record.version.is_some() || old.record.has_lost_list() {
        return Vec::new();
    }

    let is_damaged =
        |file: &BlobHash, path: &Path| blobs.read_copy_in_pieces(path, &file.0, &mut |_| Ok(())).is_err();
    let unlisted = paths.iter().filter(|(file, _)| !old.files(db).has(file));
    unlisted.filter(|(file, path)| is_damaged(file, path)).map(|(file, _)| *file).collect()
}

/// Makes a record the current one of its path. If that path had another folder before, that folder may be on a disk in a drawer,
/// so its list is kept. Blocks.
fn store_as_current(
    memory: &Memory,
    home: &Home,
    db: &Db,
    (record, files): (CopyRecord, &FileList),
    previous_id: Option<u64>,
) {
    for copy in memory.all(db) {
        let old = &copy.record;
        if old.kind != record.kind || old.place != record.place {
            continue;
        }

        let is_same = is_same_folder(old, &record, previous_id);
        if old.is_earlier && is_same {
            memory.forget(db, old);
        } else if !old.is_earlier && !is_same && old.is_separate {
            keep_as_earlier(memory, db, &copy);
        }
    }

    spare_records::note(home, &record);
    memory.store(db, record, files);
}

/// Blocks.
fn keep_as_earlier(memory: &Memory, db: &Db, copy: &Remembered) {
    let record = CopyRecord { is_earlier: true, presence: Presence::Gone, ..copy.record.clone() };
    memory.store(db, record, copy.files(db));
}

/// The record of a folder that was written just now, still without its files. Blocks.
fn record_of(kind: CopyKind, folder: &Path, home: &Path) -> CopyRecord {
    // `photos/` and `photos` are one folder.
    let folder: PathBuf = folder.components().collect();
    CopyRecord {
        disk: mount_point(&folder).map(|disk| disk.display().to_string()),
        is_separate: is_on_other_disk(&folder, home),
        presence: Presence::Connected,
        ..CopyRecord::new(kind, folder.display().to_string(), clock_ms())
    }
}

/// Remembers the backup from which a home was just filled. The database in it knows only the backups that came before it.
/// Only the files that have arrived count, since the others are damaged there. No node may run in the home. Blocks.
pub fn remember_restored_backup(home: &Home, db: &Db, folder: &Path, written_ms: u64) {
    remember_read_backup(&Memory::default(), home, db, folder, written_ms);
}

/// The same for a backup that a running node has merged into its home.
pub async fn remember_merged_backup(handle: &Handle, folder: &Path, written_ms: u64) {
    let Ok((db, home)) = handle.with(|node| (node.db().clone(), node.home.clone())).await else {
        return;
    };
    let memory = handle.further.memory.clone();
    let folder = folder.to_owned();

    blocking(move || remember_read_backup(&memory, &home, &db, &folder, written_ms)).await;
}

fn remember_read_backup(memory: &Memory, home: &Home, db: &Db, folder: &Path, written_ms: u64) {
    let Some(contents) = read_backup(folder) else { return };
    let blobs = Blobs::open(home);
    let arrived = contents.files.into_iter().filter(|file| blobs.has(&file.0));

    let ids = contents.sample_paths.first().map(|mark| folder_id::read(mark)).unwrap_or_default();
    let record = CopyRecord {
        written_ms,
        folder_id: ids.current,
        sample_paths: contents.sample_paths,
        ..record_of(CopyKind::Backup, folder, home.path())
    };
    store_as_current(memory, home, db, (record, &FileList::new(arrived)), ids.previous);
}

/// Remembers the backup that was just finished in a folder.
pub async fn remember_backup(handle: &Handle, folder: &Path) {
    remember_folder(handle, CopyKind::Backup, folder, None, read_backup).await;
}

fn read_backup(folder: &Path) -> Option<FolderContents> {
    let backup = Backup::open(folder).ok()?;
    let files: Vec<BlobHash> = backup.blobs().ok()?.into_iter().map(BlobHash).collect();

    let mut sample_paths = vec![folder.join(backup.mark())];
    let samples = files.iter().step_by(files.len().div_ceil(BACKUP_SAMPLES).max(1));
    sample_paths
        .extend(samples.filter_map(|file| blob_in_backup(folder, file)).filter(|path| has_bytes(path)));

    Some(FolderContents { files, sample_paths, unchecked_paths: Vec::new() })
}

/// The path of a file in a backup, if it is there. Its bytes are not checked. Blocks.
pub fn blob_in_backup(folder: &Path, file: &BlobHash) -> Option<PathBuf> {
    let hex = file.hex();

    // A person's part of a household's backup is `household/NAME`, and has its files at the top.
    let mut tops = folder.ancestors().take(3).step_by(2);
    let blobs = tops.find_map(|top| Some(top.join("blobs")).filter(|blobs| blobs.is_dir()))?;

    let path = blobs.join(&hex[..2]).join(&hex);
    path.is_file().then_some(path)
}

/// Finds out which backups and trees are connected, away or gone.
pub async fn look_at_folders(handle: &Handle) {
    let read_home = |node: &mut Node| (node.db().clone(), node.home.clone());
    let Ok((db, home)) = handle.with(read_home).await else { return };
    let state = handle.further.clone();

    let look = async move {
        let turn = state.looking.clone().lock_owned().await;
        let look_at_all = move || {
            let _turn = turn;
            let now = clock_ms();

            let copies = state.memory.all(&db);
            for copy in &copies {
                if copy.record.kind == CopyKind::Vault || copy.record.is_earlier {
                    continue;
                }

                let known_ids = folder_ids(&copies, &copy.record.place);
                let record = copy.record.after_look(home.path(), now, &known_ids);
                if record.presence == Presence::Gone && now.saturating_sub(record.seen_ms) >= GONE_KEPT_MS {
                    if record.may_be_on_other_disk() {
                        keep_as_earlier(&state.memory, &db, copy);
                    }
                    state.memory.forget(&db, &copy.record);
                    spare_records::forget(&home, &copy.record);
                } else {
                    state.memory.update(&db, &copy.record, record);
                }
            }
        };
        blocking(look_at_all).await;
    };
    let _ = tokio::time::timeout(LOOK_WAIT, look).await;
}
