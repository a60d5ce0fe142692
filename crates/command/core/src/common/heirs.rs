//! Finds the heirs whom the user has followed, and about whom a warning or a question may be due.

use node::space::{IfUnreadable, Marks, Space};

use crate::prelude::*;

/// The database's space that has a key for each album and heir with whom the user has chosen to stay.
pub const STAYING: Marks<(AlbumId, UserId)> = Space::marks("succession-staying", IfUnreadable::Absent);

/// The heirs who get what the user adds to an album, each with the album that they have continued. Those with whom the user has chosen
/// to stay are left out. Earlier heirs count too, since one could hand the album on and stay in it.
pub fn unconfirmed<'a>(node: &'a Snapshot, album: &'a Album) -> Vec<(UserId, &'a Album)> {
    let mut heirs = Vec::new();
    if album.continues().is_none() {
        return heirs;
    }

    let mut successor = album;
    for id in node.predecessors_of(album.id()) {
        let (Some(old), Some(heir)) = (node.engine.album(&id), successor.owner()) else { break };
        successor = old;

        let is_fellow_member = node.user() != Some(heir) && album.lists(&heir);
        if is_fellow_member && !STAYING.has(node.db(), &(album.id(), heir)) {
            heirs.push((heir, old));
        }
    }
    heirs
}

/// Whether this computer has heard that the heir was removed from the old album, even if its copy does not have that yet.
pub fn was_removed(node: &Snapshot, old: &Album, heir: &UserId) -> bool {
    old.is_former_member(heir) || node.engine.members(old).is_removed_by_news(heir)
}
