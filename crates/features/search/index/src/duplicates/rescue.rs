//! Brings one copy of a stranded photo back from the trash. [`engine::stranded`] says which photos these are.

use std::cmp::Reverse;

use crdt::id::{AlbumId, PublicKey};
use crdt::{Album, Change, ImageView};
use engine::stranded::{self, RemovedCopy};

use node::common::has_quit;
use node::news;
use node::run::{Handle, Origin};
use node::stacks::{Reach, Stacks};

/// Called with the durable changes of an album.
pub(crate) fn on_changes(handle: &Handle, album: AlbumId, changes: &[Change], by_me: bool) {
    if !by_me && changes.iter().any(|change| matches!(change, Change::Dead { .. })) {
        rescue_soon(handle, album);
    }
}

/// The last run may have ended between a change and its rescue.
pub(crate) async fn on_start(handle: &Handle) {
    let albums = handle.with(|node| Vec::from_iter(node.engine.albums().map(Album::id))).await;
    albums.into_iter().flatten().for_each(|album| rescue_soon(handle, album));
}

fn rescue_soon(handle: &Handle, id: AlbumId) {
    handle.enqueue(move |node| {
        let album =
            node.engine.album(&id).filter(|album| !album.is_deleted() && !has_quit(node, &id));
        let Some((album, device)) = album.zip(node.device()) else { return };
        let photos = stranded::photos(album);
        let views = photos.iter().flat_map(|photo| to_restore(album, &photo.copies, device));
        let (ids, names): (Vec<_>, Vec<_>) = views.map(|view| (view.id, view.image.name)).unzip();
        let Some(revision) = album.restore(&ids) else { return };
        let (names, album) = (terminal::human::list_names(&names, 5), album.name().to_owned());
        let text = match node.write_revision(Origin::Background, id, &revision) {
            Ok(_) => format!("restored {names} in {album}: the copy that you had kept was removed meanwhile"),
            Err(_) => {
                let label = terminal::quote_if_needed(&album);
format!("{album} has no copy of {names} left but in its trash; a curator can restore it from \0/trash --album={label}")
            }
        };
        news::warn(node, text);
        node.carry_out();
    });
}

/// The best copy with its stack. Only the device that removed it restores it, or the album would get it several times.
fn to_restore(album: &Album, copies: &[RemovedCopy], device: PublicKey) -> Vec<ImageView> {
    let stacks = Stacks::within(album, copies.iter().map(|copy| &copy.view));
    let tops = copies.iter().filter(|copy| !stacks.is_beneath(&copy.view.image.hash));
    let best = tops.min_by_key(|copy| (copy.was_worse, Reverse(copy.view.image.size), copy.view.id));
    let Some(best) = best.filter(|best| best.device == device) else { return Vec::new() };
    let beneath = stacks.others([best.view.image.hash], Reach::Beneath);
    let views = copies.iter().map(|copy| &copy.view);
    views.filter(|view| view.id == best.view.id || beneath.contains(&view.image.hash)).cloned().collect()
}
