//! What replies say about backups, exported trees, and the vaults of the user's other computers. `system/health` fills these in.

use node::custody::further::{CopyKind, CopyRecord, Presence};

use super::holders::device_name;
use crate::prelude::*;

/// Most images of an album that a line names.
pub const MISSING_NAMED: usize = 5;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct FurtherReport {
    /// Those that are connected come first, and among those the newest.
    pub places: Vec<FurtherPlace>,
    /// Number of photos whose second copy is in a backup, and of those whose second copy is in a tree.
    pub in_backup: u64,
    pub in_tree: u64,
    /// Number of the photos that no member has, but one of these places.
    pub recoverable: u64,
    /// If there are such photos: all that no member has, by album and by the place that has them.
    pub missing: Vec<MissingImages>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FurtherPlace {
    pub kind: CopyKind,
    /// The folder, or the computer that has the vaults.
    pub name: String,
    /// Where the folder's disk was mounted.
    pub disk: Option<String>,
    pub presence: Presence,
    /// When the folder was last written, or the vaults were last read; RFC 3339 UTC.
    pub date: String,
    /// Whether it would outlast this computer's disk.
    pub is_separate: bool,
    /// Whether it is a second copy of the photos that it has.
    pub counts: bool,
    /// Whether the folder was not found at its path. It was deleted, or its disk takes turns with another one. Only the place of a
    /// missing photo says this.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_be_deleted: bool,
    /// Whether it is a backup that another computer has made, or the vaults of a revoked one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_left_behind: bool,
}

/// Images of one album whose originals no member has.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MissingImages {
    pub album: String,
    pub count: u64,
    /// The first few.
    pub names: Vec<String>,
    /// Where they are; `null` if they are lost.
    pub place: Option<FurtherPlace>,
    /// How to get them back.
    pub fix: String,
}

impl FurtherReport {
    pub fn is_empty(&self) -> bool {
        self.places.is_empty() && self.missing.is_empty()
    }

    /// Whether the place of one of the missing photos may have been deleted.
    pub(crate) fn has_unsure_place(&self) -> bool {
        self.missing.iter().filter_map(|missing| missing.place.as_ref()).any(|place| place.may_be_deleted)
    }

    /// A row of `status` for each place, with its label.
    pub fn rows(&self) -> impl Iterator<Item = (&'static str, String)> {
        self.places.iter().map(FurtherPlace::row)
    }
}

impl FurtherPlace {
    pub fn of(node: &Snapshot, record: &CopyRecord) -> Self {
        let name = match PublicKey::from_hex(&record.place) {
            Some(device) if record.kind == CopyKind::Vault => device_name(node, &device),
            _ => record.place.clone(),
        };

        FurtherPlace {
            kind: record.kind,
            name,
            disk: record.disk.clone(),
            presence: record.presence,
            date: rfc3339(record.written_ms),
            is_separate: record.is_separate,
            counts: record.counts(clock_ms()) && !record.is_of_revoked_computer(node),
            may_be_deleted: false,
            is_left_behind: record.is_of_revoked_computer(node) || record.is_backup_of_other_computer(node),
        }
    }

    /// The command that brings a backup or a tree up to date, and copies back from it what the home has lost.
    pub fn writing_command(&self) -> Option<String> {
        let folder = as_argument(&self.name);

        match self.kind {
            _ if self.is_left_behind => None,
            CopyKind::Backup => Some(format!("`calotype backup {folder}`")),
            CopyKind::Tree => Some(format!("\0/export {folder} --all-albums")),
            _ => None,
        }
    }

    /// How to get `count` originals back from here.
    pub fn way_back(&self, count: u64) -> String {
        let them = if count == 1 { "it" } else { "them" };
        let add_vault = "add that vault here with \0/addVault PLACE --all-albums --password-file FILE";

        let command = match self.writing_command() {
            Some(command) => command,
            None if self.kind == CopyKind::Backup => {
                format!("`calotype restore-backup {}`", as_argument(&self.name))
            }
            None if self.is_left_behind => return format!("to get {them} back, {add_vault}"),
            None => return format!("download {them} on that computer, from its vault; or {add_vault}"),
        };

        if self.may_be_deleted {
            return format!(
                "if that copy is on another disk, connect that disk; then {command} brings {them} back. \
                 If it was deleted, no other copy is known"
            );
        }

        let first_step = if self.presence == Presence::Away { "connect that disk; then " } else { "" };
        format!("{first_step}{command} brings {them} back")
    }

    /// `the backup in /media/stick/calotype has them`. Of a place that is out of reach, only the past is known.
    pub(crate) fn has_text(&self, count: u64) -> String {
        let verb = if self.presence == Presence::Away || self.may_be_deleted { "had" } else { "has" };
        let them = if count == 1 { "it" } else { "them" };

        format!("{} {verb} {them}", self.title())
    }

    fn row(&self) -> (&'static str, String) {
        let name = shorten(&self.name, REASON_COLUMNS);
        let date = shorten(&terminal::time::date(&self.date), USER_NAME_COLUMNS);
        let disk = shorten(self.disk.as_deref().unwrap_or_default(), REASON_COLUMNS);

        if self.kind == CopyKind::Vault {
            let remark = if self.counts { "" } else { ", so it no longer counts" };
            return ("vault", format!("kept by {name}, last read on {date}{remark}"));
        }

        let state = match self.presence {
            Presence::Gone => {
                "but it is missing there, or some of its files are, so it does not count".to_owned()
            }
            _ if !self.is_separate => "on this computer's own disk, so it is no second copy".to_owned(),
            _ if !self.counts => format!("but the disk {disk} has been away too long to count"),
            Presence::Connected => format!("on the disk {disk}"),
            _ => format!("on the disk {disk}, which is not connected"),
        };
        let label = if self.kind == CopyKind::Backup { "backup" } else { "export" };
        (label, format!("{name}, written on {date}, {state}"))
    }

    /// `the backup in /media/stick/calotype`
    pub(crate) fn title(&self) -> String {
        let name = shorten(&self.name, REASON_COLUMNS);

        match self.kind {
            CopyKind::Backup => format!("the backup in {name}"),
            CopyKind::Tree => format!("the export in {name}"),
            _ => format!("a vault of {name}"),
        }
    }
}

impl MissingImages {
    /// The rows at the top of `status`, each with its label.
    pub fn rows(&self) -> [(&'static str, String); 2] {
        let originals = originals_text(&self.album, self.count, &self.names);
        let fix = shorten_advice(&self.fix, 4 * REASON_COLUMNS);
        let Some(place) = &self.place else { return [("LOST", originals), ("", fix)] };

        let title = place.title();
        let them = if self.count == 1 { "it" } else { "them" };
        let date = shorten(&terminal::time::date(&place.date), USER_NAME_COLUMNS);
        let found = match (place.kind, place.presence) {
            (CopyKind::Vault, _) => format!("{title} had {them} on {date}"),
            _ if place.may_be_deleted => {
                format!("{title} had {them} on {date}, but that copy is on another disk or was deleted")
            }
            (_, Presence::Away) => {
                format!("look in {title}, which had {them} on {date} and is not connected")
            }
            _ => place.has_text(self.count),
        };
        [("MISSING", format!("{originals}; {found}")), ("to fix", fix)]
    }
}

/// `no member has the original of 1 image in trip: lake.jpg`
pub fn originals_text(album: &str, count: u64, names: &[String]) -> String {
    let images = human::files(count);
    let album = shorten(album, 40);
    let more = if count > names.len() as u64 { ", among them" } else { ":" };

    format!(
        "no member has the original of {images} in {album}{more} {}",
        human::list_names(names, MISSING_NAMED)
    )
}
