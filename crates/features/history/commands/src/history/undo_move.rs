//! Takes back both halves of a move. `copying/undoing.rs` keeps which two commands these are.

use super::undo::{Undo, UndoReport};
use albums_commands::copying::undoing::{Half, Link, MOVES};
use commands_core::prelude::*;

/// If the command that `undo` means is half of a move whose other half is still in effect on this machine: both.
fn find_move(node: &Snapshot, undo: &InAlbum<Undo>) -> Option<(Half, Link)> {
    let album = node.album_id(undo.album.as_deref()).ok()?;
    // Most albums have no move, and planning an undo reads the history.
    MOVES.scan(node.db(), &album).first()?;
    let half = (album, undo.plan(undo.album.as_deref(), node).ok()?.1.command.id);
    let link = MOVES.get(node.db(), &half)?;
    let other_album = node.album(Some(&link.album.hex())).ok()?;
    let other = other_album.history().find(|command| command.id == link.command)?;

    let may_write = rights::require_role(node, other_album, Role::Contributor).is_ok();
    let is_continued = successor_name(node, link.album).is_some();
    (other.undone_by.is_none() && (may_write || is_continued)).then_some((half, link))
}

/// The name of the album that the user follows instead of this one.
fn successor_name(node: &Snapshot, album: AlbumId) -> Option<String> {
    let in_use = node.engine.album(&node.followed(album))?;
    (in_use.id() != album).then(|| in_use.name().to_owned())
}

/// What came along into a successor cannot be undone there. So images may come back, but their copies are never taken out: that
/// would leave them in no album.
async fn undo_beside_successor(
    node: &Handle,
    undo: InAlbum<Undo>,
    link: &Link,
    successor: &str,
) -> Result<UndoReport> {
    let argument = quote_if_needed(successor);
    if link.is_removal {
        let message = format!("the move is not undone, as {successor} has changed its owner since");
        let hint = format!("\0/moveImage NAME --to {argument} moves an image back");
        return Err(Failure::new(Code::Denied, message, hint));
    }

    let brought_back = undo.command.carry_out(undo.album, node).await?;
    let message = format!("the copies are not taken out of {successor}, as it has changed its owner since");
    let hint = format!("\0/removeImage --album {argument} NAME takes one out");
    Err(Failure::new(Code::Partial, message, hint).with_reply(brought_back))
}

/// Takes a command back, and if it is half of a move, the other half too. The images come back first, so that they are in one
/// of the albums whenever this is cut off.
pub(crate) async fn undo_with_other_half(node: &Handle, undo: InAlbum<Undo>) -> Result<UndoReport> {
    let (found, undo) = node.read_snapshot(move |node| (find_move(node, &undo), undo)).await?;
    let Some((half, link)) = found else { return undo.command.carry_out(undo.album, node).await };

    let other_album = link.album;
    if let Some(successor) = node.with(move |node| successor_name(node, other_album)).await? {
        return Box::pin(undo_beside_successor(node, undo, &link, &successor)).await;
    }

    let other_half = (link.album, link.command);
    let (removal, adding) = if link.is_removal { (other_half, half) } else { (half, other_half) };
    let undo_half = |(album, command): Half| Undo::of(command.hex()).carry_out(Some(album.into()), node);
    let brought_back = undo_half(removal).await?;
    if brought_back.left.iter().any(|entry| entry.why != "here") {
        let message = format!("not all images can come back to {}, so the copies stay", brought_back.album);
        let failure =
            Failure::new(Code::Partial, message, "\0/removeImage takes copies out of the other album");
        return Err(failure.with_reply(brought_back));
    }
    let taken_out = undo_half(adding).await.map_err(|failure| {
        let message = format!(
            "the images are back in {}, but their copies stay: {}",
            brought_back.album, failure.message
        );
        Failure { code: Code::Partial, message, ..failure }.with_reply(brought_back.clone())
    })?;
    // Together the two undos are a move in the other direction.
    if let Some((back, out)) = CommandId::from_hex(&brought_back.id).zip(CommandId::from_hex(&taken_out.id)) {
        albums_commands::copying::undoing::link(node, (removal.0, back), (adding.0, out)).await;
    }
    let (own, other) = if link.is_removal { (taken_out, brought_back) } else { (brought_back, taken_out) };
    Ok(UndoReport { also: Some(Box::new(other)), ..own })
}
