//! The *further copies* of a home's photos: its backups, its exported trees, and the vaults of the user's other computers.
//!
//! Nothing watches over them, and calotype does not fetch from them automatically. So they are no [`super::Place`], and a
//! [`Verdict`] leaves them out: no command that deletes, or warns before it deletes, can rely on one. Only reports ask
//! [`FurtherCopies`], to tell people that a photo has a second copy, and where a lost one can be found.
//!
//! | file | what it does |
//! |---|---|
//! | `record`, `file_list` | what is remembered of one copy |
//! | `memory` | keeps that in the database |
//! | `spare_records` | keeps the places of backups and trees outside the database too |
//! | `folders` | remembers a backup or a tree, and looks whether it is still there |
//! | `folder_id` | tells apart folders on disks that take turns at one path |

pub mod file_list;
mod folder_id;
mod folders;
pub(crate) mod memory;
pub mod record;
pub mod spare_records;

use std::path::Path;
use std::sync::Arc;

use crate::health::computers;
use crdt::id::{BlobHash, PublicKey};

use file_list::FileList;
pub use folders::remember_merged_backup;
pub use folders::remember_restored_backup;
pub use folders::{FolderContents, blob_in_backup, look_at_folders, remember_backup, remember_folder};
use memory::{Memory, Remembered};
pub use record::{CopyKind, CopyRecord, Presence, is_on_other_disk};

use super::Verdict;
use crate::run::{Handle, Snapshot, clock_ms};

/// The node's state for this module. Clones share it.
#[derive(Clone, Default)]
pub struct FurtherState {
    pub memory: Arc<Memory>,
    /// Held during a look at the folders, so that a network disk that hangs blocks only one thread.
    looking: Arc<tokio::sync::Mutex<()>>,
}

/// Brings what is known of the further copies up to date, as far as that is possible within a moment.
pub async fn refresh(handle: &Handle) {
    let ask_own_computers = async {
        for place in handle.features.copy_places() {
            place.ask_own_computers(handle).await;
        }
    };
    tokio::join!(look_at_folders(handle), ask_own_computers);
}

fn is_revoked(node: &Snapshot, device: &PublicKey) -> bool {
    node.user().is_some_and(|me| node.is_device_revoked(&me, device))
}

impl CopyRecord {
    /// Whoever has a revoked computer can empty its vaults. So they count as no copy, but a missing photo may still be found there.
    pub fn is_of_revoked_computer(&self, node: &Snapshot) -> bool {
        self.kind == CopyKind::Vault
            && PublicKey::from_hex(&self.place).is_some_and(|device| is_revoked(node, &device))
    }

    /// Whether it is a backup that this home can read, but not write to.
    pub fn is_backup_of_other_computer(&self, node: &Snapshot) -> bool {
        let mark = self.sample_paths.first().and_then(|mark| mark.file_name());
        let Some((mark, device)) = mark.zip(node.device()) else { return false };

        self.kind == CopyKind::Backup && !store::backup::is_mark_of(mark, &device.hex())
    }
}

/// The further copies at one moment. It reads the database, so it belongs in `Handle::read_snapshot`.
pub struct FurtherCopies<'a> {
    node: &'a Snapshot,
    /// Those within reach come first, and among those the backups, and the newest.
    copies: Vec<Remembered>,
    now: u64,
}

impl<'a> FurtherCopies<'a> {
    pub fn of(node: &'a Snapshot) -> Self {
        let mut copies = node.handle.further.memory.all(node.db());

        let is_own = |device: PublicKey| is_other_own_computer(node, &device) || is_revoked(node, &device);
        copies.retain(|copy| {
            copy.record.kind != CopyKind::Vault || PublicKey::from_hex(&copy.record.place).is_some_and(is_own)
        });
        copies.sort_by_key(|copy| {
            (copy.record.presence, copy.record.kind, std::cmp::Reverse(copy.record.written_ms))
        });

        FurtherCopies { node, copies, now: clock_ms() }
    }

    /// The places that reports name.
    pub fn records(&self) -> impl Iterator<Item = &CopyRecord> {
        self.all_records().filter(|record| !record.is_earlier && !record.is_of_revoked_computer(self.node))
    }

    /// The places in which to look for a missing photo. These include earlier folders, whose paths other folders have taken since,
    /// and the vaults of revoked computers.
    pub fn all_records(&self) -> impl Iterator<Item = &CopyRecord> {
        self.copies.iter().map(|copy| &copy.record)
    }

    /// Where the disk of a backup or a tree belongs, if `folder` lies on that disk and the disk is not connected.
    pub fn absent_disk_of(&self, folder: &Path) -> Option<String> {
        let record = self.records().find(|record| record.is_absent_disk_of(folder))?;
        record.disk.clone()
    }

    /// Whether one of [`Self::all_records`] had a file when it was last written.
    pub fn has(&self, record: &CopyRecord, file: &BlobHash) -> bool {
        self.copies.iter().any(|copy| std::ptr::eq(&copy.record, record) && self.lists(copy, file))
    }

    /// One of [`Self::all_records`] as a look at its folder finds it now. Its disk may have come or gone since the last look. Blocks.
    pub fn look_again(&self, record: &CopyRecord) -> CopyRecord {
        if record.kind == CopyKind::Vault {
            return record.clone();
        }

        let known_ids = memory::folder_ids(&self.copies, &record.place);
        record.after_look(self.node.home.path(), self.now, &known_ids)
    }

    /// Those of these files that the backup in `folder` is not known to have, although its list is remembered. If the backup has a
    /// file of such a name, a report or a restore may have found that file damaged. Blocks.
    pub fn unlisted_in_backup(&self, folder: &Path, files: impl Iterator<Item = BlobHash>) -> Vec<BlobHash> {
        let is_there = |record: &CopyRecord| {
            record.kind == CopyKind::Backup
                && Path::new(&record.place) == folder
                && !record.may_be_on_other_disk()
        };

        match self.copies.iter().find(|copy| is_there(&copy.record) && !copy.record.has_lost_list()) {
            Some(copy) => files.filter(|file| !self.lists(copy, file)).collect(),
            None => Vec::new(),
        }
    }

    /// The kind of copy that makes a file safe which has only one place by its verdict.
    ///
    /// A further copy is never added to a vault or to another further copy, since the two may be on one disk, or be the same vault.
    pub fn second_place(&self, file: &BlobHash, verdict: &Verdict) -> Option<CopyKind> {
        if self.copies.is_empty() || verdict.places() != 1 || verdict.computers != 1 {
            return None;
        }

        let counts =
            |record: &CopyRecord| record.counts(self.now) && !record.is_of_revoked_computer(self.node);
        let copy = self.copies.iter().find(|copy| counts(&copy.record) && self.lists(copy, file))?;
        Some(copy.record.kind)
    }

    /// The number of places that reports give for a file.
    pub fn places(&self, file: &BlobHash, verdict: &Verdict) -> u32 {
        verdict.places() + u32::from(self.second_place(file, verdict).is_some())
    }

    /// Whether reports call a file safe.
    pub fn is_safe(&self, file: &BlobHash, verdict: &Verdict) -> bool {
        verdict.is_safe() || self.second_place(file, verdict).is_some()
    }

    /// Notes that these files were found missing or damaged in one of [`Self::all_records`].
    pub fn note_lacking(&self, record: &CopyRecord, lacking: &[BlobHash]) {
        self.change_list(record, |files| lacking.iter().for_each(|file| files.remove(file)));
    }

    /// Notes that these files were found in one of [`Self::all_records`], although its list lacks them.
    pub fn note_found(&self, record: &CopyRecord, found: &[BlobHash]) {
        self.change_list(record, |files| found.iter().for_each(|file| files.insert(file)));
    }

    fn change_list(&self, record: &CopyRecord, change: impl FnOnce(&mut FileList)) {
        // Storing would make the remains of the list pass for all of it.
        if record.has_lost_list() {
            return;
        }

        let db = self.node.db();
        let memory = &self.node.handle.further.memory;
        let Some(copy) = memory.all(db).into_iter().find(|copy| copy.record == *record) else { return };

        let mut files = copy.files(db).clone();
        change(&mut files);

        // Without a version, the next export reads the folder's list again.
        memory.store(db, CopyRecord { version: None, ..copy.record }, &files);
    }

    fn lists(&self, copy: &Remembered, file: &BlobHash) -> bool {
        copy.files(self.node.db()).has(file)
    }
}

/// The hidden file in a folder that follows an album.
pub const FOLLOW_LEDGER: &str = ".calotype-follow";

/// The vaults of another home on this computer may be on this home's disk, so such a home is not asked.
pub fn is_other_own_computer(node: &Snapshot, device: &PublicKey) -> bool {
    let Some(known) = node.known_devices.get(device) else { return false };
    let user = known.certificate.user();

    Some(user) == node.user()
        && computers::tag_of_device(known) != Some(computers::tag_of_this_computer())
        && !node.is_device_revoked(&user, device)
}
