//! What a home remembers of one backup, one exported tree, or the vaults of one of the user's other computers.

use std::path::{Path, PathBuf};

use platform::disk::{is_unmounted, mount_point};
use serde::{Deserialize, Serialize};

use super::folder_id;
use crate::custody::{SILENT_DAYS, is_no_second_disk};
use crate::health::jobs::DAY_MS;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CopyKind {
    Backup,
    /// The folder of `export --all-albums`, or of the setting `export_folder`.
    Tree,
    /// All vaults of another computer of this user.
    Vault,
}

/// What the last look at a folder has found. The best comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Presence {
    Connected,
    /// Its disk is not connected. Another computer's vaults are always away.
    Away,
    /// Its disk was connected, but the folder or some of its files were missing.
    Gone,
}

impl Presence {
    /// Why a copy is not in its folder. `disk` is the mount point that the folder had when the copy was last seen. Blocks.
    pub fn of_missing_copy(folder: &Path, disk: Option<&str>) -> Presence {
        let is_disk_there = disk.is_some_and(|disk| mount_point(folder).as_deref() == Some(Path::new(disk)));

        if is_disk_there { Presence::Gone } else { Presence::Away }
    }
}

/// Times are in milliseconds since 1970.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CopyRecord {
    pub kind: CopyKind,
    /// The folder. For vaults it is the key of the other device, in hex.
    pub place: String,
    /// Where the folder's disk was mounted.
    pub disk: Option<String>,
    /// Whether it would outlast the home's disk.
    pub is_separate: bool,
    pub presence: Presence,
    pub written_ms: u64,
    /// When it was last found intact.
    pub seen_ms: u64,
    /// Its mark, and a few of its files. If one of them is missing or empty, the list of its files cannot be believed.
    pub sample_paths: Vec<PathBuf>,
    /// The writer's name for the state of the folder from which the list was made.
    pub version: Option<String>,
    /// The digest of each bucket of the list.
    pub digests: Vec<u64>,
    /// Tells the folder from one on another disk that is mounted at the same place.
    pub folder_id: Option<u64>,
    /// Whether another folder has taken its path since, or it has been gone for long. It is then kept only to find missing photos.
    #[serde(default)]
    pub is_earlier: bool,
}

impl CopyRecord {
    /// The record of a copy that is away, was written and seen at `time_ms`, and has no list yet.
    pub fn new(kind: CopyKind, place: String, time_ms: u64) -> Self {
        CopyRecord {
            kind,
            place,
            disk: None,
            is_separate: true,
            presence: Presence::Away,
            written_ms: time_ms,
            seen_ms: time_ms,
            sample_paths: Vec::new(),
            version: None,
            digests: Vec::new(),
            folder_id: None,
            is_earlier: false,
        }
    }

    /// Whether it is a second place for the files that it has.
    pub fn counts(&self, now: u64) -> bool {
        let is_silent = now.saturating_sub(self.seen_ms) >= SILENT_DAYS * DAY_MS;

        self.is_separate && self.presence != Presence::Gone && !is_silent && !self.is_earlier
    }

    /// Whether the folder may be on a disk other than the one that is at its path now. If so, a file that is missing at that path
    /// may still be in the folder. Blocks.
    pub fn may_be_on_other_disk(&self) -> bool {
        let is_present = self.folder_id.is_some() && self.folder_id == self.present_id();

        self.is_separate && !is_present
    }

    /// The id of the folder that is at its path now. Blocks.
    fn present_id(&self) -> Option<u64> {
        folder_id::read(self.sample_paths.first()?).current
    }

    /// Whether a damaged database has lost the list of its files. Until it is written again, only a look into it tells what it has.
    pub fn has_lost_list(&self) -> bool {
        self.kind != CopyKind::Vault && self.digests.is_empty()
    }

    pub(super) fn without_list(&self) -> Self {
        CopyRecord { version: None, digests: Vec::new(), ..self.clone() }
    }

    /// Whether `folder` lies below the place where this copy's disk was mounted, and the disk is not there now. Blocks.
    pub(super) fn is_absent_disk_of(&self, folder: &Path) -> bool {
        let Some(disk) = self.disk.as_deref().map(Path::new) else { return false };
        if !self.is_separate || !folder.starts_with(disk) {
            return false;
        }

        // A disk leaves an empty folder behind, or none. A folder with files has become an ordinary one.
        let is_in_use = std::fs::read_dir(disk).is_ok_and(|mut entries| entries.next().is_some());
        !is_in_use && mount_point(folder).is_some_and(|present| is_unmounted(disk, &present))
    }

    /// The record after a look at its folder. `known_ids` are those of the folders that were written at its path. Blocks.
    pub(super) fn after_look(&self, home: &Path, now: u64, known_ids: &[u64]) -> Self {
        let folder = Path::new(&self.place);
        let mut record = self.clone();

        // Another known folder at this path means that another disk has its turn, and that this one is in a drawer.
        let other_id = self.present_id().filter(|id| Some(*id) != self.folder_id);
        let is_other_disks_turn = self.is_separate && other_id.is_some_and(|id| known_ids.contains(&id));

        if is_other_disks_turn {
            record.presence = self.presence.max(Presence::Away);
        } else if self.seems_intact() {
            record.presence = Presence::Connected;
            record.is_separate = is_on_other_disk(folder, home);
            // An idle computer must not write at each look.
            if now.abs_diff(self.seen_ms) >= DAY_MS {
                record.seen_ms = now;
            }
        } else {
            // Taking the disk out does not bring back what was missing on it.
            record.presence = self.presence.max(Presence::of_missing_copy(folder, self.disk.as_deref()));
        }
        record
    }

    fn seems_intact(&self) -> bool {
        // The first path is the folder's mark, which may be empty.
        let Some((mark, photos)) = self.sample_paths.split_first() else { return true };
        let can_be_restored =
            self.kind != CopyKind::Backup || store::backup::has_state(Path::new(&self.place));

        mark.exists() && can_be_restored && photos.iter().all(|path| has_bytes(path))
    }
}

/// A crash or a failed copy can leave files with their names, but without their bytes. Blocks.
pub(super) fn has_bytes(path: &Path) -> bool {
    path.metadata().is_ok_and(|about| about.len() > 0)
}

/// Whether a copy in an existing folder would outlast the home's disk. Blocks.
pub fn is_on_other_disk(folder: &Path, home: &Path) -> bool {
    !is_no_second_disk(folder, home)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_copy_on_another_disk_that_was_seen_in_180_days_counts() {
        let stick = CopyRecord {
            kind: CopyKind::Backup,
            place: String::new(),
            disk: None,
            is_separate: true,
            presence: Presence::Away,
            written_ms: 0,
            seen_ms: 0,
            sample_paths: Vec::new(),
            version: None,
            digests: Vec::new(),
            folder_id: None,
            is_earlier: false,
        };

        assert!(stick.counts(180 * DAY_MS - 1));
        assert!(!stick.counts(180 * DAY_MS));
        assert!(!CopyRecord { is_separate: false, ..stick.clone() }.counts(0));
        assert!(!CopyRecord { is_earlier: true, ..stick.clone() }.counts(0));
        assert!(!CopyRecord { presence: Presence::Gone, ..stick }.counts(0));
    }
}
