//! Decides which albums are *the user's*, and enters them on this computer (docs/internals/protocol.md §23).
//!
//! An album is the user's once one of the user's computers has entered it. Being added to an album by somebody else is not enough,
//! or a stranger could fill the disk. This computer learns of such an album from a linked computer of the same account (`telling`),
//! or from a vault for all albums (`vaults/own_albums.rs`). Both only leave a [`Note`], and [`enter_noted`] acts on the notes.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::space::{IfUnreadable, Space};
use crdt::Album;
use crdt::id::{AlbumId, UserId};
use engine::quit_lines;
use serde::{Deserialize, Serialize};

use crate::common::has_quit;
use crate::run::{Node, Snapshot};

/// The database's space for the notes, by album.
pub(crate) const NOTES: Space<AlbumId, Note> = Space::json("own-albums", IfUnreadable::Absent);
/// Most notes, so that a computer that names albums without end cannot fill the memory.
const NOTES_MAX: usize = 4096;
/// Most former albums that a note names.
const FORMER_MAX: usize = 16;

/// The notes by album. They are cheap to clone.
pub(super) type Notes = Arc<BTreeMap<AlbumId, Note>>;

/// What this computer has learnt of an album that it does not have.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Note {
    /// A computer of the user has it in use. `former` are the albums that it continues, the newest first.
    Kept { name: String, former: Vec<AlbumId> },
    /// The user has quit it, was removed from it, or uses its successor.
    Ended,
    /// A computer of the user has written it to a vault, but its history could not be read there yet.
    Unread,
}

impl Note {
    /// What an album's history says about the user. `None` if too little of it is there.
    pub fn of(album: &Album, user: UserId, former: impl Iterator<Item = AlbumId>) -> Option<Note> {
        if !album.has_genesis() {
            return None;
        }
        if !album.lists(&user) {
            let was_member = album.members().any(|member| member.user == user);
            return was_member.then_some(Note::Ended);
        }
        if quit_lines(album).any(|line| line.user == user) {
            return Some(Note::Ended);
        }
        Some(Note::Kept { name: album.name().to_owned(), former: former.take(FORMER_MAX).collect() })
    }

    /// Whether another computer may send this note.
    pub(super) fn is_acceptable(&self) -> bool {
        match self {
            Note::Kept { name, former } => crdt::name::album_name(name).is_ok() && former.len() <= FORMER_MAX,
            Note::Ended => true,
            Note::Unread => false,
        }
    }
}

pub(super) fn load(node: &mut Node) -> Result<(), store::ReadError> {
    let notes = BTreeMap::from_iter(NOTES.try_scan(node.db(), &())?);
    node.album_states.notes = Arc::new(notes);
    Ok(())
}

/// Stores a note, unless the album is here or was quit here.
pub fn note(node: &mut Node, id: AlbumId, note: Note) {
    let notes = &node.album_states.notes;
    let known = notes.get(&id);
    let is_news = known.is_none_or(|known| *known != note && note != Note::Unread);
    let has_room = known.is_some() || notes.len() < NOTES_MAX;
    if !is_news || !has_room || is_stored(node, &id) || has_quit(node, &id) {
        return;
    }

    node.queue(NOTES.put(&id, &note));
    Arc::make_mut(&mut node.album_states.notes).insert(id, note);
}

/// Called when an album has arrived, since its own history counts from then on.
pub(super) fn forget(node: &mut Node, id: AlbumId) {
    if node.album_states.notes.contains_key(&id) {
        Arc::make_mut(&mut node.album_states.notes).remove(&id);
        node.queue(NOTES.delete(&id));
    }
}

/// Called before an album is entered. A person who enters an album that had ended wants it again.
pub(super) fn on_entering(node: &mut Node, id: AlbumId) {
    if has_ended(node, &id) {
        forget(node, id);
    }
}

fn has_ended(node: &Snapshot, id: &AlbumId) -> bool {
    node.album_states.notes.get(id) == Some(&Note::Ended)
}

/// Whether the beginning of an album's history is on this computer.
fn is_stored(node: &Snapshot, id: &AlbumId) -> bool {
    node.left_out.contains(id) || node.engine.album(id).is_some_and(Album::has_genesis)
}

/// The albums that the user has given up, here or on another computer.
pub fn given_up(node: &Snapshot) -> impl Iterator<Item = AlbumId> {
    let states = &node.album_states;
    let quit_here = states.quits.keys().filter(move |id| has_quit(node, id));
    let ended = states.notes.keys().filter(move |id| has_ended(node, id));
    quit_here.chain(ended).copied()
}

/// Whether this computer should have an album of the user's, and does not.
pub fn is_lacking(node: &Snapshot, id: &AlbumId) -> bool {
    if is_stored(node, id) || has_quit(node, id) || has_ended(node, id) || node.engine.shelf(id).is_some() {
        return false;
    }
    node.entered_albums.contains(id) || !is_in_known_chain(node, id)
}

/// Whether an album continues one that was entered or quit here, or is continued by one. Which album of such a chain a computer
/// uses is decided in `succession`.
fn is_in_known_chain(node: &Snapshot, id: &AlbumId) -> bool {
    let is_known = |album: &AlbumId| node.entered_albums.contains(album) || has_quit(node, album);
    if noted_former(node, id).iter().any(is_known) {
        return true;
    }

    node.entered_albums.iter().any(|entered| {
        let offers = node.engine.album(entered).map(Album::offers).unwrap_or_default();
        offers.iter().any(|offer| offer.next == *id)
            || node.engine.forerunners(*entered).any(|former| former == *id)
            || noted_former(node, entered).contains(id)
    })
}

fn noted_former<'a>(node: &'a Snapshot, id: &AlbumId) -> &'a [AlbumId] {
    match node.album_states.notes.get(id) {
        Some(Note::Kept { former, .. }) => former,
        _ => &[],
    }
}

/// Enters the albums that another computer of the user has in use. The storage settings apply as they do to `enter-album`, and the
/// current album stays. A node that has loaded only one album leaves this to a later call.
pub fn enter_noted(node: &mut Node) {
    if node.whole_home().is_none() {
        return;
    }

    let notes = node.album_states.notes.clone();
    let mut has_entered = false;
    for (id, note) in notes.iter() {
        let is_due =
            matches!(note, Note::Kept { .. }) && !node.entered_albums.contains(id) && is_lacking(node, id);
        if is_due && node.engine.all_albums().count() < net::limits::TOPICS_MAX {
            tracing::info!(album = id.hex(), "entering an album of another computer of this user");
            super::entering::keep_album(node, *id);
            has_entered = true;
        }
    }

    // The engine does not report a new album as a change of access, but the node has to subscribe to it.
    if has_entered {
        node.access_changed();
        node.carry_out();
    }
}
