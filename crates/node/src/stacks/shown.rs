//! The version that a stack shows. Only the picture changes: stars, comments and the place stay with the top, and its name still
//! means the stack. So nothing seems lost after an edit.

use crdt::id::BlobHash;
use crdt::note::Field;
use crdt::{Album, ImageView};
use serde::{Deserialize, Serialize};

use super::{Part, StackPlace, Stacks};

/// A version that is shown in the place of its top, as replies tell it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ShownVersion {
    pub hash: String,
    pub name: String,
    pub turn: u16,
    /// In pixels, after the turn.
    pub width: u32,
    pub height: u32,
}

impl Stacks {
    /// The top in whose place a file can be shown. A picture in the place of a film would keep that from playing.
    pub fn top_to_stand_for(&self, album: &Album, file: &BlobHash) -> Option<BlobHash> {
        let top = self.members[self.member(file).filter(|member| member.part == Part::Version)?.top].file;
        let is_picture = |file: &BlobHash| {
            let shape = album.images_of_blob(file).into_iter().next().and_then(|view| view.image.shape);
            shape.is_some_and(|shape| shape.media.starts_with("image/"))
        };
        (is_picture(&top) && is_picture(file)).then_some(top)
    }

    /// The version that members chose for a top, while it is in its stack.
    pub fn shown(&self, album: &Album, top: &BlobHash) -> Option<ImageView> {
        let chosen = BlobHash::from_hex(album.noted(top, Field::Top)?)?;
        self.top_to_stand_for(album, &chosen).filter(|above| above == top)?;
        album.images_of_blob(&chosen).into_iter().next()
    }

    /// [`Stacks::shown`], for a reply.
    pub fn shown_version(&self, album: &Album, top: &BlobHash) -> Option<ShownVersion> {
        let ImageView { name, image, .. } = self.shown(album, top)?;
        let (shape, turn) = (image.shape?, album.turn(&image.hash));
        let (width, height) = match turn {
            90 | 270 => (shape.height, shape.width),
            _ => (shape.width, shape.height),
        };
        Some(ShownVersion { hash: image.hash.hex(), name, turn, width, height })
    }

    /// [`Stacks::place`], with what the stack shows.
    pub fn place_in(&self, album: &Album, file: &BlobHash) -> Option<StackPlace> {
        let place = self.place(file)?;
        Some(StackPlace { shows: self.shown_version(album, &self.top_above(file).unwrap_or(*file)), ..place })
    }
}
