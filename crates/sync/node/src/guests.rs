//! What a guest is called, and which comments of members are answers to guests (docs/internals/protocol.md §22).

use crdt::Album;
use crdt::id::BlobHash;
use crdt::note::{Guest, Note, NoteView};

/// An answer has a note like that of a guest's comment, with this bit set in the time of its key. No comment has such a time, so
/// programs that do not know answers see an ordinary comment, which they show to no guest.
const ANSWER_BIT: u64 = 1 << 62;

/// What stands in the place of a member's name. An upload by a link without a label has the link's id for a name.
pub fn guest_name(guest: Guest<'_>) -> String {
    if guest.name == guest.link { "a guest".to_owned() } else { guest.signature() }
}

/// The note which lets the guests of a link read the comment that its author writes on this file at this time.
pub fn answer_note(file: BlobHash, at: u64, link: &str) -> Note {
    let readers = Guest { link, browser: "", name: "answer" };
    Note { at, ..readers.note(file, at | ANSWER_BIT) }
}

/// The id of the link whose guests may read a member's comment.
pub fn answered_link<'a>(album: &'a Album, file: &BlobHash, comment: &NoteView) -> Option<&'a str> {
    let readers = album.guest_behind(file, comment.note.at | ANSWER_BIT, comment.user)?;
    Some(readers.link)
}
