//! Tells apart the notes by which an album knows of links to it. `entrances/announcements.rs` writes them.

/// Stands in the notes of a guest link in place of a host. No host has blanks, and earlier releases print it as it is.
pub(crate) const GUEST_PLACE: &str = "a guest link";

/// The key of the first note about phones (`entrances/phone_notes.rs`).
pub(crate) const SET_UP_FOR_PHONES: &str = "phones";
/// Begins the key of a note about phones that waits for the answer of one computer.
pub(crate) const UNHEARD: &str = "unheard ";

pub(crate) fn is_permit(key: &str) -> bool {
    id_in(key) == key
}

pub fn id_in(key: &str) -> &str {
    key.split_once(' ').map_or(key, |(id, _)| id)
}
