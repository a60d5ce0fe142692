//! What a request can reveal that the user may have wanted to keep to themselves. Each command has to declare it
//! (`Command::REVEALS`), and the node carries such a request out only with consent.

use crdt::id::{AlbumId, BlobHash};
use node::ids::AlbumLabel;
use node::run::Snapshot;
use serde::{Deserialize, Serialize};

use crate::command::Result;

/// `R` is the command. The functions get it with the album of its request.
pub enum Reveals<R> {
    Nothing,
    /// It can show what a crop or a `hide` has left out of a photo. The function finds the photos of which it would
    /// (`outsiders/uncovering.rs`).
    CutParts(fn(&R, Option<&str>, &Snapshot) -> Result<Vec<UncoveredPhoto>>),
    /// It lets others see an album, and so also what phones send there later. The function says which album, or `None` if these
    /// arguments share nothing new (`phones/feeders.rs`). Members also see what only other albums hide of its photos.
    Album(fn(&R, Option<AlbumLabel>) -> Option<SharedAlbum>),
    /// It carries out another request, which declares that itself.
    AsInnerRequest,
}

/// The album that a request lets others see.
pub enum SharedAlbum {
    /// `None` is the current album.
    Named(Option<AlbumLabel>),
    /// The same for a TV, or for a new link unless its photos are chosen one by one.
    ForOutsiders(Option<AlbumLabel>),
    /// That of the published link with this id.
    OfLink(String),
    /// The one to which a new phone is to add, whoever sees it already.
    ForNewPhone(AlbumLabel),
    /// The one to which the connection with this id is to add, whoever sees it by now.
    OfConnection(String),
}

/// The originals that a request gives to somebody, besides those that every new member gets.
pub enum GivenOriginals {
    /// Those of this album, by a new link.
    ByNewLink(Option<AlbumLabel>),
    /// Those that the published link with this id shows.
    ByLink(String),
    /// Those in the trash of this album, which a new curator can restore.
    InTrash(Option<AlbumLabel>),
}

/// A photo of which more would be seen than its edit shows.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct UncoveredPhoto {
    pub photo: String,
    /// The name of the edit; `null` if it has left the album.
    pub edit: Option<String>,
    /// Whether a box of `hide` is lost, and not only a crop or a background.
    pub hides: bool,
    /// The album that has this edit. It is left out if the photo only loses the edit of the album that it comes from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub album: Option<String>,
    /// Whether nobody but the user sees an album with this photo.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_private: bool,
    /// The album that would show more, and the photo's file. `None` counts as an album that everybody sees.
    #[serde(skip)]
    pub shown_in: Option<(AlbumId, BlobHash)>,
}

/// Why the user is asked before photos enter an album that others see (`admission`).
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Doubt {
    /// They come from this library of another program, which also holds hidden and deleted photos.
    Library { folder: String },
    /// This other album covers a part of the photo.
    Covered { photo: String, album: String },
    /// The setting `strip_gps` is on, but the file has to stay as it is.
    Place { photo: String },
    /// Another command has removed the photo from this other album, and the user may mean that removal.
    RemovedApart { photo: String, album: String },
    /// This other album has the photo. The user may mean a removal from there that has not arrived, or is undone already.
    StillElsewhere { photo: String, album: String },
    /// The user has followed this heir to the album, and has heard since that the heir was removed from the old one.
    RemovedHeir { user: String, album: String },
}

/// A [`Reveals`] whose function has been given its request, so that all requests can be treated alike.
pub enum Revealed<'a> {
    Nothing,
    CutParts(FindUncovered<'a>),
    Album(SharedAlbum),
}

type FindUncovered<'a> = Box<dyn FnOnce(&Snapshot) -> Result<Vec<UncoveredPhoto>> + 'a>;

impl<R> Reveals<R> {
    pub(crate) fn by(self, request: &R, album: Option<AlbumLabel>) -> Revealed<'_> {
        match self {
            Reveals::CutParts(find) => {
                Revealed::CutParts(Box::new(move |node| find(request, album.as_deref(), node)))
            }
            Reveals::Album(which) => which(request, album).map_or(Revealed::Nothing, Revealed::Album),
            Reveals::Nothing | Reveals::AsInnerRequest => Revealed::Nothing,
        }
    }
}
