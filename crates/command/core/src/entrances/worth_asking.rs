//! Decides whether a person is asked before more of a photo is shown. That depends on who sees its album.
//!
//! `outsiders/uncovering.rs` finds what would be uncovered, and words the question.

use super::AlbumAudience;
use crate::outsiders::hidden_parts::uncovered_by_sharing;
use crate::prelude::*;
use crate::reveals::Revealed;

/// The photos of which a request would show more than is seen now. What is wrong with the request is for the request itself to say,
/// so here that counts as uncovering nothing.
pub fn uncovered_by_request(request: &Request, node: &Snapshot) -> Vec<UncoveredPhoto> {
    let found = match request.revealed() {
        Revealed::CutParts(find_photos) => find_photos(node).map(|photos| worth_asking(node, photos)),
        Revealed::Album(SharedAlbum::Named(album)) => uncovered_by_sharing(node, album.as_deref()),
        // Outsiders do not get what another album hides.
        Revealed::Album(SharedAlbum::OfLink(_) | SharedAlbum::ForOutsiders(_)) => Ok(Vec::new()),
        Revealed::Album(SharedAlbum::ForNewPhone(_) | SharedAlbum::OfConnection(_)) | Revealed::Nothing => {
            Ok(Vec::new())
        }
    };
    found.unwrap_or_default()
}

/// Leaves those photos about which a person has to be asked.
///
/// Members can open the original anyway, so a crop matters only while outsiders see the album. A box always does: it also holds for
/// the user's other albums and for links that are made later, until a person lifts it.
pub fn worth_asking(node: &Snapshot, mut photos: Vec<UncoveredPhoto>) -> Vec<UncoveredPhoto> {
    if photos.is_empty() {
        return photos;
    }
    let audiences: Vec<(&Album, AlbumAudience)> =
        node.engine.albums().map(|album| (album, AlbumAudience::of(node, album))).collect();

    photos.retain_mut(|photo| {
        let Some((id, file)) = photo.shown_in else { return true };
        let Some((_, audience)) = audiences.iter().find(|(album, _)| album.id() == id) else { return true };

        let mut holders = audiences.iter().filter(|(album, _)| album.has_file(&file));
        photo.is_private = audience.is_empty() && holders.all(|(_, audience)| audience.is_empty());

        // The computer of a link that is to end learns of the end before it gets this change.
        photo.hides || audience.links.iter().any(|link| !link.is_ending)
    });
    photos
}
