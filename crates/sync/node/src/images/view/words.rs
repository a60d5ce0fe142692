//! The words of an image in a reply: its caption, its tags and its comments.

use crdt::Album;
use crdt::id::BlobHash;
use serde::{Deserialize, Deserializer, Serialize};

use super::ImageEntry;
use crate::run::{Snapshot, rfc3339};
use crate::stacks::PhotoPeople;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CommentEntry {
    pub user: String,
    /// When, RFC 3339 UTC, by the author's clock.
    pub at: String,
    pub text: String,
}

/// The comments on a file, the oldest first.
pub fn comment_entries(node: &Snapshot, album: &Album, file: &BlobHash) -> Vec<CommentEntry> {
    let entry = |crdt::note::NoteView { user, note, .. }| {
        let (at, text) = (rfc3339(note.at), note.value.unwrap_or_default());
        match album.guest_behind(file, note.at, user) {
            Some(guest) => CommentEntry { user: guest.signature(), at, text: guest.text_of(&text) },
            None => CommentEntry { user: node.name_of(&user), at, text },
        }
    };
    album.comments(file).into_iter().map(entry).collect()
}

/// Gives an entry its comments and people, and the keys `caption` and `tags` also where they are empty. Plain lists leave these out, since
/// their time grows with their text.
pub fn describe(node: &Snapshot, album: &Album, entry: &mut ImageEntry) {
    entry.caption.get_or_insert_default();
    entry.tags.get_or_insert_default();
    entry.people = PhotoPeople::of(node, album).names_in(&entry.hash);
    entry.comments = Some(comment_entries(node, album, &entry.hash));
}

/// Reads a key that is there, so that `null` differs from its absence.
pub(super) fn present<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Option<String>>, D::Error> {
    Option::deserialize(from).map(Some)
}
