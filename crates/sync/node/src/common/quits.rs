//! Tells whether an album was quit, and by whom. `albums/quitting.rs` carries a quit out.

use std::collections::BTreeSet;

use crdt::Album;
use crdt::id::{AlbumId, BlobHash, UserId};
use engine::quit_lines;
use serde::{Deserialize, Serialize};

use crate::run::{Node, Snapshot};

/// How far the quitting of an album is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Step {
    /// The album is hidden, and the members are asked for proofs.
    Begun,
    /// The quit line is on the disk.
    Said,
    /// Another member has it, or nobody needs it.
    Heard,
    /// Files and ops are deleted. The central server may still list the album for this user.
    Gone,
    /// The central server has stopped listing it. If it does so again, that is a new invitation.
    Unlisted,
    /// The user has entered it again. Their quit lines are taken back.
    Returning,
}

pub(crate) fn step_of(node: &Snapshot, id: &AlbumId) -> Option<Step> {
    node.album_states.quits.get(id).copied()
}

/// Whether the user has quit an album on this machine, and not entered it since.
pub fn has_quit(node: &Snapshot, id: &AlbumId) -> bool {
    step_of(node, id).is_some_and(|step| step != Step::Returning)
}

pub(crate) fn was_deleted_by_quitting(node: &Node, file: &BlobHash) -> bool {
    node.album_states.deleted_files.contains(file)
}

/// The members who have quit, and so have deleted their files.
pub fn quitters(album: &Album) -> BTreeSet<UserId> {
    quit_lines(album).map(|line| line.user).collect()
}
