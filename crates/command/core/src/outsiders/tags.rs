//! Decides which names and tags outsiders are told. Only guests get tags.
//!
//! An import makes a tag of each keyword, and keywords name people and places. So tags go only with the grant of names.

use super::Outside;
use crate::prelude::*;

/// How the tag begins that names the phone. A label may name a person, so outsiders are never told such a tag.
pub const PHONE_TAG_START: &str = "phone/";

impl Outside<'_> {
    /// Whether outsiders may learn who is in the photo of this file. A covered photo names nobody, since most names have no place in
    /// the picture, and so any of them may be that of the hidden person.
    pub fn tells_names(&self, file: &BlobHash) -> bool {
        if !self.grant.names {
            return false;
        }

        let photo = self.top_of(file);
        let picture = self.stacks.shown(self.album, &photo).map_or(photo, |edit| edit.image.hash);
        !self.edits.hides(picture)
    }

    /// Whether outsiders may learn that a file has this tag.
    pub fn tells_tag(&self, file: &BlobHash, tag: &str) -> bool {
        let is_granted =
            if self.album.people().is_name(tag) { self.tells_names(file) } else { self.grant.names };
        is_granted && !tag.to_lowercase().starts_with(PHONE_TAG_START)
    }
}
