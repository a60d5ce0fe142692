//! A member's answer to the guests of a link.

use crdt::note::{Field, Note};
use node::guests::answer_note;

use super::AlbumAudience;
use crate::outsiders::talk::unused_time;
use crate::prelude::*;

/// The notes of a member's comment that the guests of a link read too.
pub fn answer(node: &Snapshot, album: &Album, file: BlobHash, link: &str, text: &str) -> Result<Vec<Note>> {
    // Who may only look at an album may not show anything to outsiders.
    rights::require_role(node, album, Role::Contributor)?;

    let links = AlbumAudience::of(node, album).links;
    if !links.iter().any(|known| known.id == link && known.is_guest_link && !known.is_ending) {
        let why = "that guest link has ended, so its guests would not read this";
        return Err(Failure::new(Code::NotFound, why, "write to the members instead"));
    }

    let at = unused_time(album, file, clock_ms());
    Ok(vec![Note::of_file(file, Field::Comment, Some(text.to_owned()), at), answer_note(file, at, link)])
}
