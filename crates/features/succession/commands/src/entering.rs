//! Decides whether `enter-album` only enters an album, or follows it instead of another.

use crdt::succession::Unfit;

use crate::enter_album::EnterAlbum;
use crate::exchange;
use crate::follow_albums::{check_fit, explain, follow, replaced_by, wait_for_ops};
use albums_commands::albums::entering::EnteredAlbum;
use albums_commands::albums::heir_warning;
use albums_commands::albums::list::known_albums;
use commands_core::prelude::*;

/// Carries out each `enter-album`.
pub(super) async fn enter(request: EnterAlbum, node: &Handle) -> Result<EnteredAlbum> {
    let mut id = request.find(node).await?;
    if !request.may_return {
        // No person has typed it: a service or a page still names the old album.
        id = node.with(move |node| node.followed(id)).await?;
    }

    // The central server may list a successor before its offer is here.
    let namesakes = node.with(move |node| namesakes_here(node, id)).await?;
    if !namesakes.is_empty() {
        Box::pin(exchange::hear_about(node, namesakes)).await?;
    }

    let read = move |node: &mut Node| {
        (replaced_by(node, id).is_some(), node.engine.albums().any(|album| album.id() == id))
    };
    let (replaces_another, is_shown) = node.with(read).await?;

    // Without an offer only the album itself tells that it is a successor. It stays beside the old one until the user says yes.
    if !replaces_another || is_shown {
        let entered = request.open(node, id).await?;
        let (replaces_another, _) = node.with(read).await?;
        if !replaces_another {
            // A script may say yes to everything, so staying also takes the owner's name.
            let stays = request.consent == Consent::All && request.may_return && request.album.contains('@');
            let warning = match stays {
                true => heir_warning::stay(node, id).await?,
                false => heir_warning::warning_for(node, Some(id.into())).await?,
            };
            return Ok(EnteredAlbum { heir_warning: warning, ..entered });
        }

        // Only a typed command leads to the question.
        if !request.may_return {
            let is_disowned = node.with(move |node| check_fit(node, id) == Err(Unfit::Disowned)).await?;
            return Ok(if is_disowned { warn_of_disowned(entered) } else { entered });
        }
    }

    Box::pin(wait_for_ops(node, vec![id])).await?;
    match node.with(move |node| check_fit(node, id)).await? {
        // Anybody may let the user into an album, so it is entered like any other.
        Err(Unfit::Unrelated) => return request.open(node, id).await,
        Err(Unfit::Disowned) => return request.open(node, id).await.map(warn_of_disowned),
        _ => {}
    }

    let done = Box::pin(follow(node, vec![id], request.consent.clone())).await?;
    let entered = request.open(node, id).await?;
    Ok(EnteredAlbum { followed: done.albums, ..entered })
}

/// Adds that the album looks like one of the user's, but belongs to somebody who was shut out of that.
fn warn_of_disowned(entered: EnteredAlbum) -> EnteredAlbum {
    let why = format!("{}; what you add to it goes to its owner", explain(Unfit::Disowned).message);
    EnteredAlbum { not_followed: Some(why), ..entered }
}

/// If an album is not here: those here that have its name.
fn namesakes_here(node: &Snapshot, id: AlbumId) -> Vec<AlbumId> {
    let listed = known_albums(node).into_iter().find(|entry| !entry.here && entry.album_id == id.into());
    let Some(listed) = listed else { return Vec::new() };

    node.engine.albums_and_archives().filter(|album| album.name() == listed.name).map(Album::id).collect()
}
