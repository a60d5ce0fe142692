//! What replies say about the safety of photos. `system/health` fills these in.

use super::absent_albums::AbsentAlbum;
use super::further_copies::FurtherReport;
use crate::prelude::*;

/// Where the photos and films of all albums are. A file that several albums have counts once.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Safety {
    pub photos: u64,
    /// Number of those that are in two places or more.
    pub safe: u64,
    /// The least number of computers that any of them is on.
    pub computers: u32,
    /// Number of those that are in a vault away from this computer's disk.
    pub in_vault: u64,
    /// The photos that are not safe, the worst first.
    pub risks: Vec<Risk>,
}

/// The photos that are unsafe for one reason.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Risk {
    pub kind: RiskKind,
    pub photos: u64,
    /// Their albums, the one with the most first.
    pub albums: Vec<String>,
    /// Number of them that several homes on one computer have.
    pub in_several_homes: u64,
    /// Number of them that a vault on this computer's disk has.
    pub in_vault_on_own_disk: u64,
    /// The command that helps.
    pub fix: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RiskKind {
    /// No computer of a member has the original.
    Lost,
    OnlyHere,
    /// No copy that counts is known, but a computer that has not answered may have one.
    Unlocated,
    OnlyInVault,
    /// On one other computer.
    OnlyElsewhere,
}

/// Something that the counts of [`Safety`] do not tell.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SafetyCaution {
    pub kind: SafetyCautionKind,
    /// The computer, vault or album that it is about.
    pub name: String,
    /// When a silent place was last heard, or a new computer was first seen; RFC 3339 UTC.
    pub date: Option<String>,
    /// What to do about it.
    pub fix: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SafetyCautionKind {
    /// A computer has joined the account without a code from this one.
    NewDevice,
    /// Nobody may be able to open a vault once this computer is gone.
    WordsUnconfirmed,
    /// The user was removed from an album.
    Removed,
    SilentComputer,
    SilentVault,
    /// Photos that are not safe have more copies in an album that theirs continues.
    OldAlbum,
    /// An album has photos that are not safe, and members who have left it for another one may have them.
    GoneOn,
}

impl SafetyCaution {
    pub fn text(&self) -> String {
        let name = shorten(&self.name, REASON_COLUMNS);
        let date = self.date.as_deref().map(terminal::time::date).unwrap_or_default();
        let date = shorten(&date, USER_NAME_COLUMNS);

        match self.kind {
            SafetyCautionKind::NewDevice => {
                format!(
                    "the computer {name} joined the account without a code from this one; first seen on {date}"
                )
            }
            SafetyCautionKind::WordsUnconfirmed => format!(
                "the recovery words were never confirmed here; if this computer is lost, they are needed to open the vault {name}"
            ),
            SafetyCautionKind::Removed => {
                format!("removed from {name}, so the copies of its members do not count")
            }
            SafetyCautionKind::GoneOn => {
                format!(
                    "members have left {name} for another album; they may have its photos, but their copies do not count"
                )
            }
            SafetyCautionKind::OldAlbum => {
                format!(
                    "photos of {name} have copies in the old album, which do not count: a purge there can delete them"
                )
            }
            SafetyCautionKind::SilentComputer => {
                format!("{name} was last heard on {date}, so its copies do not count")
            }
            SafetyCautionKind::SilentVault => {
                format!("the vault {name} was last read on {date}, so its copies do not count")
            }
        }
    }
}

/// Most albums that a line names.
const ALBUMS_NAMED: usize = 3;

impl Safety {
    pub fn risk(&self, kind: RiskKind) -> Option<&Risk> {
        self.risks.iter().find(|risk| risk.kind == kind)
    }

    /// `41,200 photos: all on 2 computers and in a vault`, or `312 photos of camera exist only here`. It calls the photos
    /// safe only if no album of the user's may be missing.
    pub fn line(
        &self,
        cautions: &[SafetyCaution],
        missing_albums: &[AbsentAlbum],
        further: &FurtherReport,
    ) -> String {
        if !self.risks.is_empty() {
            return self.risks.iter().map(|risk| risk.text(cautions, further)).collect::<Vec<_>>().join("; ");
        }
        if !missing_albums.is_empty() {
            let photos = human::count(self.photos, "photo", "photos");
            let is_certain = missing_albums.iter().any(|absent| absent.album.is_some());
            let verb = if is_certain { "are" } else { "may be" };
            return format!("{photos} counted, but albums {verb} missing here");
        }
        if self.photos == 0 {
            return "none yet".to_owned();
        }

        let places = match (self.computers, self.in_vault == self.photos) {
            (1, true) => "on 1 computer and in a vault".to_owned(),
            (1, _) if further.in_backup == self.photos => "on 1 computer and in a backup".to_owned(),
            (1, _) if further.in_tree == self.photos => "on 1 computer and in an export".to_owned(),
            (0 | 1, _) if further.in_backup + further.in_tree > 0 => "in 2 places".to_owned(),
            (0 | 1, _) => "in 2 places, on computers or in vaults".to_owned(),
            (computers, true) => format!("on {computers} computers and in a vault"),
            (computers, false) => format!("on {computers} computers"),
        };
        let all = if self.photos == 1 { "" } else { "all " };
        format!("{}: {all}{places}", human::count(self.photos, "photo", "photos"))
    }

    /// The command for the worst risk. It leaves out lost photos, since `status` names them with advice of their own.
    pub fn fix(&self) -> Option<String> {
        let worst = self.risks.iter().find(|risk| risk.kind != RiskKind::Lost)?;
        Some(shorten_advice(&worst.fix, 2 * REASON_COLUMNS))
    }
}

impl Risk {
    /// Whether members who use an earlier or a later album instead may have some of these photos.
    fn may_have_more_copies(&self, cautions: &[SafetyCaution]) -> bool {
        cautions.iter().any(|caution| {
            matches!(caution.kind, SafetyCautionKind::GoneOn | SafetyCautionKind::OldAlbum)
                && self.albums.contains(&caution.name)
        })
    }

    /// `312 photos of camera exist only here`
    pub fn text(&self, cautions: &[SafetyCaution], further: &FurtherReport) -> String {
        let photos = human::count(self.photos, "photo", "photos");
        let albums = human::list_names(&self.albums, ALBUMS_NAMED);
        let (are, exist, have) =
            if self.photos == 1 { ("is", "exists", "has") } else { ("are", "exist", "have") };
        let only = |place: &str| {
            if self.may_have_more_copies(cautions) {
                format!("{have} only one copy that counts, {place}")
            } else {
                format!("{exist} only {place}")
            }
        };
        let state = match self.kind {
            RiskKind::Lost if further.has_unsure_place() => {
                format!("{are} on no computer; look for a copy on your other disks")
            }
            RiskKind::Lost if further.recoverable >= self.photos => {
                format!("{are} on no computer, but a copy is known")
            }
            RiskKind::Lost if further.recoverable > 0 => {
                format!(
                    "{are} on no computer; a copy is known of {}",
                    human::group_digits(further.recoverable)
                )
            }
            RiskKind::Lost => format!("{are} lost"),
            RiskKind::OnlyHere => only("here"),
            RiskKind::Unlocated => format!("{have} no known copy that counts"),
            RiskKind::OnlyInVault => only("in a vault"),
            RiskKind::OnlyElsewhere => only("on one other computer"),
        };

        let mut text = format!("{photos} of {albums} {state}");
        if self.in_several_homes > 0 {
            text += " (homes on one computer count as one)";
        }
        if self.in_vault_on_own_disk > 0 {
            let count = human::group_digits(self.in_vault_on_own_disk);
            text += &format!(
                " (a vault on the same disk has {count}: that helps only if a sync program copies it away)"
            );
        }
        text
    }
}
