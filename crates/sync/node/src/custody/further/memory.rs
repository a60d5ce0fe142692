//! Keeps the records of further copies, and their lists of files, in the database. A start reads neither, and a list is read only
//! when a file is looked up in it. All methods here block.

use std::sync::{Arc, OnceLock};

use crate::space::{IfUnreadable, Space};
use parking_lot::{MappedMutexGuard, Mutex, MutexGuard};
use store::{Db, Write};

use super::file_list::{BUCKET_COUNT, FileList};
use super::record::{CopyKind, CopyRecord};

/// The database's space of the records, by [`key_of`].
pub(crate) const RECORDS: Space<[u8; 32], CopyRecord> = Space::json("further_copies", IfUnreadable::Absent);
/// The space of the lists. The key is that of the record, and then the number of the bucket.
pub(crate) const FILES: Space<([u8; 32], u8), Vec<u8>> = Space::plain("further_files", IfUnreadable::Absent);
/// Most records of one kind, and most earlier ones. Beyond that, the one that was written longest ago is forgotten.
pub(super) const RECORDS_OF_KIND_MAX: usize = 16;

/// A record with its list.
#[derive(Clone)]
pub struct Remembered {
    pub record: CopyRecord,
    files: Arc<OnceLock<FileList>>,
}

impl Remembered {
    /// A list that is damaged in the database has no files.
    pub fn files(&self, db: &Db) -> &FileList {
        self.files.get_or_init(|| {
            let mut files = FileList::new([]);
            for ((_, number), bytes) in FILES.scan(db, &key_of(&self.record)) {
                files.set_bucket(usize::from(number), &bytes);
            }
            files
        })
    }
}

/// The ids of the folders that were written at this path. One that was written at another path may be the same folder, by a link.
pub(super) fn folder_ids(copies: &[Remembered], place: &str) -> Vec<u64> {
    let at_place = copies.iter().filter(|copy| copy.record.place == place);
    at_place.filter_map(|copy| copy.record.folder_id).collect()
}

/// `None` until the records are first needed.
#[derive(Default)]
pub struct Memory(Mutex<Option<Vec<Remembered>>>);

impl Memory {
    pub(crate) fn all(&self, db: &Db) -> Vec<Remembered> {
        self.lock(db).clone()
    }

    /// The current record of a place.
    pub fn find(&self, db: &Db, kind: CopyKind, place: &str) -> Option<Remembered> {
        let is_wanted =
            |record: &CopyRecord| record.kind == kind && record.place == place && !record.is_earlier;

        self.all(db).into_iter().find(|copy| is_wanted(&copy.record))
    }

    /// Stores a record with a new list.
    pub fn store(&self, db: &Db, mut record: CopyRecord, files: &FileList) {
        let mut all = self.lock(db);
        let record_key = key_of(&record);
        let old = all.extract_if(.., |copy| key_of(&copy.record) == record_key).next();

        // The stored buckets are compared, and not their digests, so that one that `fsck` has dropped is written again.
        let mut writes = Vec::new();
        for number in 0..BUCKET_COUNT {
            let key = bucket_key(&record, number);
            let value = files.bucket_bytes(number);
            let is_stored = FILES.try_get(db, &key).is_ok_and(|stored| stored.unwrap_or_default() == value);
            if !is_stored {
                writes.push(FILES.put(&key, &value));
            }
        }

        record.digests = files.digests();
        if old.is_none_or(|old| old.record != record) {
            writes.push(write_of(&record));
        }

        let is_of_kind =
            |other: &&CopyRecord| other.kind == record.kind && other.is_earlier == record.is_earlier;
        let of_kind = || all.iter().map(|copy| &copy.record).filter(is_of_kind);
        if of_kind().count() >= RECORDS_OF_KIND_MAX
            && let Some(oldest) = of_kind().min_by_key(|other| other.written_ms).cloned()
        {
            writes.extend(deletions_of(&oldest));
            all.retain(|copy| copy.record != oldest);
        }

        // If the home's disk is full, this run of the node still has to know the new list.
        let list = if commit(db, writes) { OnceLock::new() } else { OnceLock::from(files.clone()) };
        all.push(Remembered { record, files: Arc::new(list) });
    }

    /// Replaces a record and keeps its list, unless the record has changed since `old` was read.
    pub fn update(&self, db: &Db, old: &CopyRecord, new: CopyRecord) {
        let mut all = self.lock(db);

        if new != *old
            && let Some(copy) = all.iter_mut().find(|copy| copy.record == *old)
        {
            commit(db, vec![write_of(&new)]);
            copy.record = new;
        }
    }

    pub fn forget(&self, db: &Db, record: &CopyRecord) {
        let mut all = self.lock(db);

        if let Some(position) = all.iter().position(|copy| copy.record == *record) {
            all.remove(position);
            commit(db, deletions_of(record));
        }
    }

    fn lock(&self, db: &Db) -> MappedMutexGuard<'_, Vec<Remembered>> {
        MutexGuard::map(self.0.lock(), |all| all.get_or_insert_with(|| load(db)))
    }
}

/// Stores a record without touching its list. A [`Memory`] that has read the records already does not learn of it.
pub(super) fn store_record(db: &Db, record: &CopyRecord) {
    commit(db, vec![write_of(record)]);
}

/// Leaves out records that it cannot read, such as those of a newer program's kinds.
fn load(db: &Db) -> Vec<Remembered> {
    let records = RECORDS.scan(db, &()).into_iter().map(|(_, record)| record);

    records.map(|record| Remembered { record, files: Arc::default() }).collect()
}

fn key_of(record: &CopyRecord) -> [u8; 32] {
    // A place has one current record, and an earlier one for each other folder that was there.
    let name = if record.is_earlier {
        serde_json::to_vec(&(record.kind, &record.place, record.folder_id))
    } else {
        serde_json::to_vec(&(record.kind, &record.place))
    };
    let name = name.expect("plain data has a JSON text");

    blake3::hash(&name).into()
}

fn bucket_key(record: &CopyRecord, number: usize) -> ([u8; 32], u8) {
    (key_of(record), number as u8)
}

fn write_of(record: &CopyRecord) -> Write {
    RECORDS.put(&key_of(record), record)
}

fn deletions_of(record: &CopyRecord) -> Vec<Write> {
    let mut deletions = vec![RECORDS.delete(&key_of(record))];
    for number in 0..BUCKET_COUNT {
        deletions.push(FILES.delete(&bucket_key(record, number)));
    }
    deletions
}

/// Returns whether the writes are stored. A backup or an export has succeeded even if they are not.
fn commit(db: &Db, writes: Vec<Write>) -> bool {
    if writes.is_empty() {
        return true;
    }

    let result = db.commit_wait(writes);
    if let Err(error) = &result {
        tracing::warn!("cannot remember a backup, a tree or another computer's vaults: {error}");
    }
    result.is_ok()
}
