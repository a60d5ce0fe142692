//! Has a newcomer's device say that it uses a successor. Until then the other newcomers do not count its copies (`custody`).

use crdt::Album;
use crdt::succession::{Statement, Step};
use engine::Shelf;

use crate::common::has_quit;
use crate::custody::was_removed_from;
use crate::run::{Snapshot, clock_ms};

/// What this device has yet to say about its use of an album.
pub(super) fn due_step(node: &Snapshot, album: &Album) -> Option<Step> {
    let (id, old) = (album.id(), album.continues()?);
    let author = &node.engine.me()?.author;
    let me = author.user();

    let may_write = album.is_ready() && album.lists(&me) && !has_quit(node, &id);
    if !may_write || album.followers().contains_key(&me) {
        return None;
    }

    let old_album = node.engine.album(&old);
    let is_out_of_old_album = has_quit(node, &old) || old_album.is_some_and(|it| was_removed_from(node, it));
    if !is_out_of_old_album && album.was_brought_along(me) {
        return None;
    }

    let in_use = match node.engine.shelf(&id) {
        None if old_album.is_none() || is_out_of_old_album => true,
        // A later recovery may bring the old album, for which the successor is then hidden.
        Some(Shelf::Offered { .. }) => false,
        _ => return None,
    };
    let is_said_in_use = album.devices_of_newcomers().contains(&(me, author.certificate.device));

    (in_use != is_said_in_use)
        .then(|| Step::Write { album: id, statement: Statement::about_use(in_use, clock_ms()) })
}
