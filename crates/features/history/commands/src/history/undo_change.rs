//! Takes back all parts of a change that has gone to several albums. `node::run::ChangeId` says which commands these are.

use super::undo::{Undo, UndoReport};
use super::undo_move::undo_with_other_half;
use commands_core::prelude::*;

/// The undos of those parts of the command's change that are still in effect. It is empty for a command that stands alone.
///
/// The command's own album comes last. So if the node ends in between, the same undo can be given again.
pub(super) fn undos_of_change(node: &Snapshot, undo: &InAlbum<Undo>) -> Vec<InAlbum<Undo>> {
    let find_change = || {
        let album = node.album(undo.album.as_deref()).ok()?;
        let change = node.change_of(album.id(), undo.command_in(node, album).ok()??)?;
        undo.plan(undo.album.as_deref(), node).is_ok().then_some((album, change))
    };
    let Some((own_album, change)) = find_change() else { return Vec::new() };

    let mut undos = Vec::new();
    for album in node.engine.albums().filter(|album| album.id() != own_album.id()).chain([own_album]) {
        let ids = node.commands_of_change(change, album.id());
        let parts = album.history().filter(|command| ids.contains(&command.id)).take(ids.len());
        for part in parts.filter(|part| part.undone_by.is_none() && !part.is_held()) {
            undos.push(Undo::of(part.id.hex()).in_album(Some(album.id().into())));
        }
    }
    undos
}

/// Takes a command back, with all other parts of its change. The undos are one change in turn.
pub(super) async fn undo_whole_change(node: &Handle, undo: InAlbum<Undo>) -> Result<UndoReport> {
    let (parts, undo) = node.read_snapshot(move |node| (undos_of_change(node, &undo), undo)).await?;
    if parts.len() < 2 {
        return undo_with_other_half(node, undo).await;
    }

    Box::pin(undo.command.clone().ask_first(undo.album.clone(), node)).await?;

    let node = &node.for_one_change();
    let (mut whole, mut first_failure): (Option<UndoReport>, Option<Failure>) = (None, None);
    for part in parts {
        let label = part.album.clone();
        let report = match Box::pin(undo_with_other_half(node, part)).await {
            Ok(report) => Some(report),
            // It was the other half of a move.
            Err(failure) if failure.reason.as_deref() == Some(&Reason::AlreadyUndone) => None,
            Err(failure) => {
                let name = node.with(move |node| node.album(label.as_deref()).map(|it| it.name().to_owned()));
                let message = format!("not undone in {}: {}", name.await??, failure.message);
                let done = failure.reply();
                first_failure.get_or_insert(Failure::new(Code::Partial, message, failure.hint));
                done
            }
        };
        if let Some(report) = report {
            whole = Some(followed_by(report, whole));
        }
    }

    match (whole, first_failure) {
        (Some(report), None) => Ok(report),
        (Some(report), Some(failure)) => Err(failure.with_reply(report)),
        (None, Some(failure)) => Err(failure),
        // Another undo was quicker, and this one says so.
        (None, None) => Box::pin(undo_with_other_half(node, undo)).await,
    }
}

/// Puts the other reports at the end of a report's chain.
fn followed_by(mut report: UndoReport, others: Option<UndoReport>) -> UndoReport {
    let rest = match report.also.take() {
        Some(other_half) => Some(followed_by(*other_half, others)),
        None => others,
    };
    UndoReport { also: rest.map(Box::new), ..report }
}
