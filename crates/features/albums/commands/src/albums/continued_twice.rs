//! Tells those who are kept apart because one heir has continued an album twice, on computers that could not know of each other.
//!
//! The heir's computers all move to one of the two successors, and offer that one. No member is moved unasked, since it may have
//! other members. So they are told until they have followed.

use messages::ELSEWHERE;

use super::succession_notes::note;
use super::succession_texts::{SuccessionKind, SuccessionNote};
use commands_core::prelude::*;

/// Whether two albums are successors of the same album by the same heir.
pub(super) fn are_twins(one: &Album, other: &Album) -> bool {
    one.id() != other.id()
        && one.continues().is_some()
        && one.continues() == other.continues()
        && one.owner() == other.owner()
}

/// The notes about an album that is in use.
pub(super) fn notes(node: &Snapshot, album: &Album) -> Vec<SuccessionNote> {
    let Some(old) = album.continues().and_then(|id| node.engine.album(&id)) else { return Vec::new() };

    match of_heir_elsewhere(node, old, album) {
        Some(note) => vec![note],
        None => of_members_elsewhere(node, old, album),
    }
}

fn note_about(album: &Album, users: &[String], fix: String) -> Option<SuccessionNote> {
    let text = format!(
        "{} was continued twice, and the other album is used by {}; you do not get each other's new photos",
        album.name(),
        human::list_names(users, 3)
    );
    Some(note(SuccessionKind::ContinuedTwice, album, users.first()?.clone(), text, fix))
}

fn of_heir_elsewhere(node: &Snapshot, old: &Album, album: &Album) -> Option<SuccessionNote> {
    let heir = album.owner()?;
    let other = old.offers().into_iter().find(|offer| offer.by == heir)?.next;
    if other == album.id() || node::albums::has_quit(node, &other) {
        return None;
    }

    // The offer is out of date if the heir uses this album, or has gone back.
    let heirs_album = *old.followers().get(&heir)?;
    if heirs_album == album.id() || heirs_album == old.id() {
        return None;
    }

    let fix = format!("\0/enterAlbum {} goes there, with what you have added", human::short_id(&other.hex()));
    let note = note_about(album, &[node.name_of(&heir)], fix)?;
    Some(SuccessionNote { next_id: Some(other.into()), ..note })
}

fn of_members_elsewhere(node: &Snapshot, old: &Album, album: &Album) -> Vec<SuccessionNote> {
    let Some(me) = node.user() else { return Vec::new() };

    // One that a stolen computer has begun may have any members.
    let is_sound = |twin: &&Album| node.engine.members(old).check_successor(twin, &me).is_ok();
    let twins = node.engine.all_albums().filter(|other| are_twins(album, other)).filter(is_sound);

    let mut users = BTreeSet::new();
    for twin in twins {
        // Whoever was let into the twin alone has made no choice in the old album.
        let followers = old.followers();
        let uses_twin = |user: &UserId| followers.get(user).map_or(!old.lists(user), |id| *id == twin.id());
        users.extend(twin.listed_users().into_iter().filter(uses_twin));
    }
    users.retain(|user| *user != me && Some(*user) != album.owner());

    let members: Vec<String> =
        users.iter().filter(|user| album.lists(user)).map(|user| node.name_of(user)).collect();
    let fix = format!("ask them to type {ELSEWHERE}\0/enterAlbum {}", human::short_id(&album.id().hex()));
    let mut notes = Vec::from_iter(note_about(album, &members, fix));

    for user in users.iter().filter(|user| album.owner() == Some(me) && !album.was_named(user)) {
        let name = node.name_of(user);
        let fix = format!(
            "\0/addUser {} --album {} lets them in",
            as_argument(&name),
            quote_if_needed(album.name())
        );
        notes.extend(note_about(album, &[name], fix));
    }
    notes
}
