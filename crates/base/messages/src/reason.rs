//! Why a request has failed, in a form that a program can act on or translate. Only common failures have a reason.

use serde::{Deserialize, Serialize};

/// Unlike a message, its name and its values never change. docs/reference/errors.md lists them, and the gallery has a text for each.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Reason {
    AlbumExists { name: String },
    ImageExists { name: String },
    PersonExists { name: String },
    AccountExists { name: String },
    AlbumDeleted { album: String, by: String },
    AlbumDeletedByYou { album: String },
    ImageRemoved,
    EditClash,
    SameAlbum { album: String },
    EmptyFile,
    UnknownPlace { name: String },
    UnreadableDate,
    TextTooLong,
    AlreadyUndone,
    RoleTooLow,
    ImageOfOtherMember,
    NotAMember,
    RemovedFromAlbum { album: String, by: String },
    NoMemberOnline { album: String },
    MalformedCode,
    WrongCodeWords,
    UnknownCode { number: u32 },
    NoInviterOnline,
    CodeWithServer,
    DamagedLink,
    LinkToFolder,
    LinkToPrivateAddress,
    WrongPassword,
    RelativeFolder,
    MissingFolder { folder: String },
    NoWebSpace,
    NotSetUpForAnswers,
    UnknownCertificate { fingerprint: String },
    OnlyCopyInVault,
    OnlyAtHome,
}
