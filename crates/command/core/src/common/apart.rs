//! Decides when a command writes although the album is as it wants already.
//!
//! The album here may be out of date. If the command wrote nothing, a change that somebody makes meanwhile would count alone, and
//! nobody would learn that this user wanted something else.

use crdt::note::Note;

use super::transfers::has_other_members;
use crate::prelude::*;

/// Whether anybody can change the album without this device knowing.
pub fn others_can_edit(node: &Snapshot, album: &Album) -> bool {
    has_other_computer(node) || has_other_members(node, album)
}

/// Whether the user has another device. Only that can change what an owner says about the album.
pub fn has_other_computer(node: &Snapshot) -> bool {
    node.known_devices.iter().any(|(device, known)| {
        Some(known.certificate.user()) == node.user() && Some(*device) != node.device()
    })
}

/// Whether a note is written although its value shows already. Clearing an empty field is not: like a removal, it is only about
/// what the user has seen.
pub fn is_worth_repeating(album: &Album, note: &Note, others_can_edit: bool) -> bool {
    (others_can_edit && note.value.is_some()) || album.is_disputed(note)
}
