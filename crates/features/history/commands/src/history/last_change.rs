//! Decides which command an `undo` means that names no album: the last one that a person gave on this computer, or the one with an id.

use super::undo::Undo;
use crdt::history;
use crdt::note::Field;
use node::albums::confirms_quit;
use std::collections::BTreeSet;

use super::undo::makes_guest_link;
use commands_core::changes::effects::{Effect, LogEntry};
use commands_core::prelude::*;

/// The first of `commands` that the user has asked for on this device, and that is in effect and no undo. Blocks.
pub(super) fn first_by_person(
    node: &Snapshot,
    album: &Album,
    commands: impl Iterator<Item = history::Command>,
) -> Option<CommandId> {
    let author = &node.engine.me()?.author;
    let (user, device) = (author.user(), author.device.public());
    let origin_of = node.origins(album.id());

    commands
        .filter(|command| command.user == user && command.device == device)
        .filter(|command| command.undoes.is_none() && command.undone_by.is_none() && !command.is_held())
        .find(|command| !is_passed_over(album, command) && origin_of(command.id) == Origin::Person)
        .map(|command| command.id)
}

/// The undo with its album and its command, if it has left these open. Blocks.
pub fn settle_undo(node: &Snapshot, undo: InAlbum<Undo>) -> Result<InAlbum<Undo>> {
    if !undo.is_for_any_album {
        return Ok(undo);
    }
    let own_album = node.album(undo.album.as_deref()).ok();
    let is_entered = |album: &&Album| node.entered_albums.contains(&album.id());
    let mut albums = own_album.into_iter().chain(node.engine.albums().filter(is_entered));

    if let Some(digits) = undo.command.command {
        let album = albums.find(|album| !album.ops_named(&digits).is_empty());
        return Ok(Undo::of(digits).in_album(album.map(|album| album.id().into()).or(undo.album)));
    }

    let numbered = albums.filter_map(|album| Some((last_by_number(node, album)?, album)));
    let Some(((number, command), album)) = numbered.max_by_key(|(last, _)| *last) else {
        return Ok(undo);
    };

    if number < node.last_break_in_commands() && own_album.is_none_or(|own| own.id() != album.id()) {
        let message =
            "since your last change you have made, joined or quit an album, which undo does not take back";
        let hint = format!(
            "\0/undo {} takes back that earlier change in {}",
            human::short_id(&command.hex()),
            album.name()
        );
        return Err(Failure::new(Code::NotFound, message, hint));
    }
    Ok(Undo::of(command.hex()).in_album(Some(album.id().into())))
}

/// The command of an album that was given last and can be meant, with its number among the commands of all albums.
fn last_by_number(node: &Snapshot, album: &Album) -> Option<(u64, CommandId)> {
    let numbers = node.command_numbers(album.id());
    let mut unseen: BTreeSet<(u64, CommandId)> = numbers.iter().map(|(id, number)| (*number, *id)).collect();

    // A command that was done again has a later number than its place in the history. So the search goes on while one may turn up.
    let (mut history, mut last) = (album.history(), None);
    while unseen.last() > last.as_ref()
        && let Some(command) = history.next()
    {
        let Some(number) = numbers.get(&command.id) else { continue };
        unseen.remove(&(*number, command.id));

        let id = first_by_person(node, album, std::iter::once(command));
        last = last.max(id.map(|id| (*number, id)));
    }
    last
}

/// A function that tells whether the user can take a command back now. What has a way back of its own, such as a purge or a link, is
/// not counted.
pub(super) fn undoable_by_user<'a>(
    node: &'a Snapshot,
    album: &'a Album,
) -> impl Fn(&history::Command, &LogEntry) -> bool + 'a {
    let [may_rate, may_edit] = [Role::Viewer, Role::Contributor]
        .map(|role| rights::require_role_even_if_deleted(node, album, role).is_ok());
    let is_allowed = move |effect: &Effect| match effect {
        Effect::Noted(notes) | Effect::Unnoted(notes)
            if matches!(notes.field, Field::Published | Field::Source) =>
        {
            false
        }
        Effect::Noted(notes) if notes.field == Field::Deleted => may_edit,
        _ if album.is_deleted() => false,
        Effect::Rated { .. } => may_rate,
        Effect::Noted(notes) | Effect::Unnoted(notes) if notes.field == Field::Comment => may_rate,
        Effect::Noted(_) | Effect::Unnoted(_) | Effect::Renamed { .. } => may_edit,
        Effect::Added(_) | Effect::Restored(_) | Effect::Removed(_) => may_edit,
        _ => false,
    };

    move |command, entry| {
        !entry.did.is_empty()
            && entry.did.iter().all(is_allowed)
            && node.user().is_some_and(|user| album.check_undoable(&user, command).is_ok())
    }
}

/// Whether the facts of a command show that it is not meant. A new background job needs no entry here, as it states its [`Origin`].
fn is_passed_over(album: &Album, command: &history::Command) -> bool {
    let first_fact = album.op(&command.id).and_then(|op| op.facts.first()).map(|text| &text.fact);

    // These change no photo, and have commands of their own that end them.
    let has_own_ending = matches!(first_fact, Some(Fact::Genesis { .. })) || makes_guest_link(album, command);

    // The engine empties an expired trash without the node's help, and says so in the fact.
    let is_expiry = matches!(first_fact, Some(Fact::Purge { expired: true, .. }));

    // Older programs have noted no origin for these.
    let is_known_job = matches!(first_fact, Some(Fact::Grant { invite: Some(_), .. }))
        || confirms_quit(album, command)
        || album.is_from_outside(command);

    has_own_ending || is_expiry || is_known_job
}
