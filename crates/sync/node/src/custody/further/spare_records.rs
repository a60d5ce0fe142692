//! Keeps a spare copy of the records of backups and trees in a private file of the home, so that a damaged database does not make
//! this computer forget where they are. `fsck` puts the records back, without their lists of files. All functions here block.

use parking_lot::Mutex;
use store::{Db, Home};

use super::memory::{Memory, RECORDS_OF_KIND_MAX};
use super::record::{CopyKind, CopyRecord};

/// The file's name.
pub const FILE: &str = "backup-places.json";

/// Held while the file is changed.
static CHANGING: Mutex<()> = Mutex::new(());

/// The newest comes first. A file that is missing or damaged has no records.
fn read(home: &Home) -> Vec<CopyRecord> {
    let json = home.read_private(FILE).ok().flatten();
    json.and_then(|json| serde_json::from_slice(&json).ok()).unwrap_or_default()
}

/// Notes a folder that was just written.
pub(super) fn note(home: &Home, record: &CopyRecord) {
    replace(home, record, Some(record.without_list()));
}

pub(super) fn forget(home: &Home, record: &CopyRecord) {
    replace(home, record, None);
}

/// It changes one record only, since the database may already have lost the others.
fn replace(home: &Home, old: &CopyRecord, new: Option<CopyRecord>) {
    let _turn = CHANGING.lock();

    let others = read(home).into_iter().filter(|other| other.kind != old.kind || other.place != old.place);
    let records: Vec<CopyRecord> = new.into_iter().chain(others).take(RECORDS_OF_KIND_MAX).collect();

    let json = serde_json::to_vec(&records).unwrap_or_default();
    if let Err(error) = home.write_private(FILE, &json) {
        tracing::info!("the spare copy of the places of backups is not stored: {error}");
    }
}

/// Puts back the records that a repaired database lacks, and marks those whose lists it has lost. No node may run in the home.
pub(crate) fn put_back(home: &Home, db: &Db) {
    let memory = Memory::default();

    for copy in memory.all(db) {
        if copy.record.kind != CopyKind::Vault && copy.files(db).digests() != copy.record.digests {
            memory.update(db, &copy.record, copy.record.without_list());
        }
    }

    for record in read(home) {
        if memory.find(db, record.kind, &record.place).is_none() {
            super::memory::store_record(db, &record);
        }
    }
}
