//! Why a file leaves calotype. The purpose decides its bytes, and has no default: each request that hands out files names one.
//!
//! A file leaves in one of two ways, and both take the purpose. Either it is made in memory (`finished.rs`), and [`ExportPurpose::fit`] has
//! the last word. Or the stored file is sent piece by piece, as `sent_film.rs` describes it.
//! Only a backup has no choice: it is a copy of the store, which checks each file against its hash.

use std::fs::File;

use codec::FilmNotes;
use decoder::explain::ExplainedError as _;
use metadata::rewrite::has_outdated_words;

use super::finished::AlbumWords;
use commands_core::prelude::*;

pub(super) const KEEP_GPS_HINT: &str = "convert it to JPEG or MP4, or keep its location: without --strip-gps, or with --keep-gps; apply also obeys the setting strip_gps";

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum ExportPurpose {
    /// Every file exactly as it is stored. Nothing is asked, left out or changed, since that would lose data.
    Archive,
    /// The picture as the album shows it, with its metadata. An untouched photo stays byte for byte.
    /// Whoever strips the place means to pass the file on, so the photo is then withheld as for others.
    OwnPicture { strips_place: bool },
    /// The picture as the album shows it, with only what `metadata::rewrite::ForOthers` lists. A video has only its pictures, its
    /// sound and its date. A photo is withheld while another album covers a part of it.
    ForOthers { keeps_place: bool },
}

impl ExportPurpose {
    /// What `save`, `open` and the gallery's Download give.
    pub const OWN_PICTURE: ExportPurpose = ExportPurpose::OwnPicture { strips_place: false };

    /// For a file as the album shows it. One that is made small is meant for a message. `keeps_place` is the user's wish, if any.
    pub fn of_shown(is_made_small: bool, keeps_place: Option<bool>) -> ExportPurpose {
        match is_made_small {
            true => ExportPurpose::ForOthers { keeps_place: keeps_place == Some(true) },
            false => ExportPurpose::OwnPicture { strips_place: keeps_place == Some(false) },
        }
    }

    pub fn keeps_place(self) -> bool {
        match self {
            ExportPurpose::Archive => true,
            ExportPurpose::OwnPicture { strips_place } => !strips_place,
            ExportPurpose::ForOthers { keeps_place } => keeps_place,
        }
    }

    pub fn is_for_others(self) -> bool {
        matches!(self, ExportPurpose::ForOthers { .. })
    }

    /// Whether a photo is left out while another album hides a part of it.
    pub(crate) fn withholds_hidden(self) -> bool {
        self.is_for_others() || !self.keeps_place()
    }

    /// Which notes a video keeps. Its words stay or go as a whole. Blocks.
    pub(super) fn notes_of(self, film: &File, words: &AlbumWords) -> FilmNotes {
        match self {
            ExportPurpose::ForOthers { .. } => FilmNotes::None,
            _ if has_outdated_words(film, words.caption.as_deref(), &words.tags) => FilmNotes::Camera,
            _ => FilmNotes::Own,
        }
    }

    /// Removes the place from a file in memory, if it has to go. Fails if a part cannot be read, and so may still tell it.
    pub fn fit(self, file: Vec<u8>) -> Result<Vec<u8>> {
        if self.keeps_place() {
            return Ok(file);
        }

        let stripped =
            codec::strip_location(&file, &codec::Limits::default()).map_err(|error| error.failure())?;
        match stripped.unread.first() {
            Some(part) => Err(cannot_check(part)),
            None => Ok(stripped.bytes.unwrap_or(file)),
        }
    }
}

pub(super) fn cannot_check(part: &str) -> Failure {
    let why = format!("calotype cannot check {}, which may tell the location", clean(part));
    Failure::new(Code::NotAnImage, why, KEEP_GPS_HINT)
}
