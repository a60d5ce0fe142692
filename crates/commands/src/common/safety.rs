//! What replies say about the safety of photos. `system/health` fills these in.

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
    pub(crate) fn text(&self) -> String {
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

/// The added key of `health`, `status` and `add-vault`.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub struct CautionKeys {
    /// What the counts of copies do not tell.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub cautions: Vec<SafetyCaution>,
}

impl ReplyKeys for CautionKeys {}
