//! Why a file leaves calotype. The purpose decides its bytes, and has no default: each request that hands out files names one.
//!
//! Links, TVs and exported pages are always for others. They take only an `OutgoingPhoto` (`commands_core::outsiders`), and encode
//! their pictures without the original's metadata.

use commands_core::prelude::*;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Purpose {
    /// Every file exactly as it is stored. Nothing is asked, left out or changed, since that would lose data.
    Archive,
    /// The picture as the album shows it, with its metadata. An untouched photo stays byte for byte.
    OwnPicture { strips_place: bool },
    /// The picture as the album shows it, with only what `metadata::rewrite::ForOthers` lists. A video has only its pictures, its
    /// sound and its date. A photo is withheld while another album covers a part of it.
    ForOthers { keeps_place: bool },
}

impl Purpose {
    /// What `save`, `open` and the gallery's Download give.
    pub const OWN_PICTURE: Purpose = Purpose::OwnPicture { strips_place: false };

    /// For a file as the album shows it. One that is made small is meant for a message. `keeps_place` is the user's wish, if any.
    pub fn of_shown(is_made_small: bool, keeps_place: Option<bool>) -> Purpose {
        match is_made_small {
            true => Purpose::ForOthers { keeps_place: keeps_place == Some(true) },
            false => Purpose::OwnPicture { strips_place: keeps_place == Some(false) },
        }
    }

    pub fn keeps_place(self) -> bool {
        match self {
            Purpose::Archive => true,
            Purpose::OwnPicture { strips_place } => !strips_place,
            Purpose::ForOthers { keeps_place } => keeps_place,
        }
    }

    pub fn is_for_others(self) -> bool {
        matches!(self, Purpose::ForOthers { .. })
    }
}
