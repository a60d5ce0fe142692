//! The words of an image in a reply: its caption, its tags and its comments.

use crdt::Album;
use crdt::id::BlobHash;
use serde::{Deserialize, Deserializer, Serialize};

use super::ImageEntry;
use crate::guests::answered_link;
use crate::run::{Snapshot, rfc3339};
use crate::stacks::PhotoPeople;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct CommentEntry {
    pub user: String,
    /// When, RFC 3339 UTC, by the author's clock.
    pub at: String,
    pub text: String,
    /// For the comment of a guest: the id of the link by which it came.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link: Option<String>,
    /// Whether it is a member's answer, which the guests of one link read too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_answer: bool,
}

/// The comments on a file, the oldest first.
pub fn comment_entries(node: &Snapshot, album: &Album, file: &BlobHash) -> Vec<CommentEntry> {
    let entry = |comment: crdt::note::NoteView| {
        let is_answer = answered_link(album, file, &comment).is_some();
        let guest = album.guest_behind(file, comment.note.at, comment.user);
        let link = guest.map(|guest| guest.link.to_owned());

        let stored = comment.note.value.unwrap_or_default();
        let (user, text) = match guest {
            Some(guest) => (guest.signature(), guest.text_of(&stored)),
            None => (node.name_of(&comment.user), stored),
        };
        CommentEntry { user, at: rfc3339(comment.note.at), text, link, is_answer }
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
