//! A copy or a move, in the one form in which both commands are carried out.

use clap::ValueEnum;

use super::copy_image::CopyImage;
use super::move_image::MoveImage;

use commands_core::prelude::*;
use commands_core::selection::image_choice::ImageChoice;

/// Whose comments go along into the other album.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum WhoseComments {
    /// Nobody's
    None,
    /// Only your own
    Own,
    /// Also those of other people, as quotations
    All,
}

pub(super) struct Transfer {
    pub album: Option<AlbumLabel>,
    pub which: ImageChoice,
    pub to: String,
    pub is_move: bool,
    /// `None` leaves it to the gate.
    pub comments: Option<WhoseComments>,
    /// Whether the photos were chosen among all albums, and so take along what they show there.
    pub among_all: bool,
}

impl Transfer {
    pub(super) fn of_copy(
        album: Option<AlbumLabel>,
        CopyImage { which, to, comments, among_all }: CopyImage,
    ) -> Self {
        Transfer { album, which, to, is_move: false, comments, among_all }
    }

    pub(super) fn of_move(
        album: Option<AlbumLabel>,
        MoveImage { which, to, comments, among_all }: MoveImage,
    ) -> Self {
        Transfer { album, which, to, is_move: true, comments, among_all }
    }
}
