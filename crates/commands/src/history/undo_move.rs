//! Takes back both halves of a move. `copying/undoing.rs` keeps which two commands these are.

use super::undo::{Undo, UndoReport};
use crate::copying::undoing::{Half, Link, SPACE, key_of};
use crate::prelude::*;

/// If the command that `undo` means is half of a move whose other half is still in effect on this machine: both.
fn find_move(node: &Snapshot, undo: &Undo) -> Option<(Half, Link)> {
    let album = node.album_id(undo.album.as_deref()).ok()?;
    // Most albums have no move, and planning an undo reads the history.
    node.db().scan(SPACE, &album.0).ok()?.first()?;
    let half = (album, undo.plan(node).ok()?.1.command.id);
    let link: Link = serde_json::from_slice(&node.db().get(SPACE, &key_of(half)).ok()??).ok()?;
    let other_album = node.album(Some(&link.album.hex())).ok()?;
    let other = other_album.history().find(|command| command.id == link.command)?;
    (other.undone_by.is_none() && rights::require_role(node, other_album, Role::Contributor).is_ok())
        .then_some((half, link))
}

/// Takes a command back, and if it is half of a move, the other half too. The images come back first, so that they are in one
/// of the albums whenever this is cut off.
pub(crate) async fn undo_with_other_half(node: &Handle, undo: Undo) -> Result<UndoReport> {
    let (found, undo) = node.read_snapshot(move |node| (find_move(node, &undo), undo)).await?;
    let Some((half, link)) = found else { return undo.carry_out(node).await };
    let other_half = (link.album, link.command);
    let (removal, adding) = if link.is_removal { (other_half, half) } else { (half, other_half) };
    let undo_of = |(album, command): Half| Undo { album: Some(album.hex()), command: Some(command.hex()) };
    let brought_back = undo_of(removal).carry_out(node).await?;
    if brought_back.left.iter().any(|entry| entry.why != "here") {
        let message = format!("not all images can come back to {}, so the copies stay", brought_back.album);
        let failure =
            Failure::new(Code::Partial, message, "/removeImage takes copies out of the other album");
        return Err(Failure { reply: Reply::Undone(brought_back).for_failure(), ..failure });
    }
    let taken_out = undo_of(adding).carry_out(node).await.map_err(|failure| {
        let message = format!(
            "the images are back in {}, but their copies stay: {}",
            brought_back.album, failure.message
        );
        Failure {
            code: Code::Partial,
            message,
            reply: Reply::Undone(brought_back.clone()).for_failure(),
            ..failure
        }
    })?;
    // Together the two undos are a move in the other direction.
    if let Some((back, out)) = CommandId::from_hex(&brought_back.id).zip(CommandId::from_hex(&taken_out.id)) {
        crate::copying::undoing::link(node, (removal.0, back), (adding.0, out)).await;
    }
    let (own, other) = if link.is_removal { (taken_out, brought_back) } else { (brought_back, taken_out) };
    Ok(UndoReport { also: Some(Box::new(other)), ..own })
}
