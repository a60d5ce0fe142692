//! A vault gives back an album and its successors side by side. This leaves one of them in view.

use crdt::id::AlbumId;
use engine::Shelf;
use messages::Failure;
use tokio::sync::MutexGuard;

use super::{Moved, shelve, switch_albums};
use crate::run::{Handle, Node};

/// Hides the archives among these albums, and the successors that the user has never used. Those are then offered as usual.
///
/// The caller has had the turn since before the first album arrived. Otherwise this device could tell the members that it uses a
/// successor, only because the old album was not read yet.
pub async fn sort_recovered(
    handle: &Handle,
    albums: Vec<AlbumId>,
    _turn: MutexGuard<'_, Moved>,
) -> Result<(), Failure> {
    switch_albums(handle).await?;

    let hide_offered = move |node: &mut Node| {
        for album in albums {
            if let Some(from) = offered_instead_of(node, album) {
                shelve(node, &[(album, Some(Shelf::Offered { from }))]);
                node.handle.successions().wake();
            }
        }
    };
    handle.with(hide_offered).await
}

fn offered_instead_of(node: &Node, id: AlbumId) -> Option<AlbumId> {
    let album = node.engine.album(&id).filter(|_| node.engine.shelf(&id).is_none())?;
    let old = node.engine.album(&album.continues()?)?;
    let in_use = node.engine.shelf(&old.id()).map_or(old.id(), |shelf| shelf.in_use());

    // With an older program the user may have added photos there without following.
    let has_used = album
        .certificates()
        .any(|writer| Some(writer.user()) == node.user() && Some(writer.device) != node.device());
    let is_offered =
        old.offers().iter().any(|offer| offer.next == id) && node.is_listed_in(old) && !old.is_deleted();

    (is_offered && !has_used && in_use != id).then_some(in_use)
}
