//! Undo: finds the command that a user wants to take back, and checks that they may. `plan` then works out what has to
//! be written. [`Album::restore`] plans how to bring back removed images, whichever command removed them.
//!
//! A *command* is what a person did at once, as the album's history lists it. It consists of *ops*, signed edits that
//! add and remove *facts* (an image, a rating …). Nothing here changes the album: the caller hands the planned
//! [`Revision`] to [`Album::author_revision`], which writes it as a new command.

mod plan;
mod twins;

use crate::album::{Album, FactId};
use crate::author::Revision;
use crate::fact::Fact;
use crate::history::{Command, Entry, Mark};
use crate::id::{HeaderHash, PublicKey, UserId};
pub use twins::Removals;

/// How a command is taken back.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Undo {
    /// What is to be written. If nothing of the command is left to be taken back, it only marks the command as undone.
    pub revision: Revision,
    /// The command.
    pub command: Command,
    /// Images of the command that the undo leaves as they are, and why.
    pub left: Vec<(Entry, Left)>,
}

/// Why a part of a command is left as it is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Left {
    /// It added an image that is gone already.
    Gone,
    /// It removed an image that somebody added again.
    Here,
    /// It removed an image that another command removed too.
    Unwanted,
}

/// Why a command is not taken back.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum UndoError {
    /// The user gave no command on this device that is left to be undone.
    #[error("there is nothing to undo")]
    Nothing,
    /// The op is not here, or belongs to no command, as chat and empty ops do.
    #[error("there is no such command")]
    Unknown,
    /// Another user gave it.
    #[error("it is another's")]
    NotYours(Box<Command>),
    /// It is undone already.
    #[error("it is undone already")]
    Undone(Box<Command>),
    /// All of it is *held*: it has no effect, since the user lacked the right.
    #[error("it is held")]
    Held(Box<Command>),
    /// It changed who may do what. Such facts are never removed, and writing another does not cancel one: if a removed
    /// member is let in again, what they wrote while they were removed still has no effect.
    #[error("it changed who may do what")]
    Membership(Box<Command>),
}

impl Album {
    /// Plans how to take back a user's command: the one that the op `which` belongs to, or without `which` the last one
    /// that they typed on this device and that is neither undone nor an undo.
    pub fn undo(
        &self,
        user: &UserId,
        device: &PublicKey,
        which: Option<&HeaderHash>,
    ) -> Result<Undo, UndoError> {
        let wanted_op = which.map(|hash| self.graph.find(hash).ok_or(UndoError::Unknown)).transpose()?;
        // The user's commands after the wanted one. The plan needs the undos among them, the oldest first;
        // `history` gives the newest first.
        let mut later_commands = Vec::new();
        for command in self.history() {
            let is_wanted = match wanted_op {
                Some(op) => command.ops.contains(&op),
                None => {
                    command.user == *user && command.device == *device && self.is_undone_by_default(&command)
                }
            };
            if is_wanted {
                self.check_undoable(user, &command)?;
                later_commands.reverse();
                return Ok(self.plan_undo(command, &later_commands));
            }
            if command.user == *user {
                later_commands.push(command);
            }
        }
        Err(which.map_or(UndoError::Nothing, |_| UndoError::Unknown))
    }

    /// Whether this command is a candidate for an undo that names none. That passes over undos, over commands without effect,
    /// over the beginning of the album, and over what the device did by itself. It does not pass over a change of membership
    /// that the user typed: it fails there, and older commands must be named.
    fn is_undone_by_default(&self, command: &Command) -> bool {
        command.undoes.is_none()
            && command.undone_by.is_none()
            && !command.is_held()
            && !self.is_from_outside(command)
            && self.genesis != command.ops.first().copied()
            && !self.lets_in_by_code(command)
            && !self.empties_expired_trash(command)
    }

    /// Whether the owner's device wrote a command because the trash expired.
    fn empties_expired_trash(&self, command: &Command) -> bool {
        let first_fact = command.ops.first().and_then(|op| self.graph.facts_of(*op).next());
        first_fact.is_some_and(|fact| matches!(self.graph.read_fact(fact), Fact::Purge { expired: true, .. }))
    }

    /// Whether a command let in somebody who showed an invite code. The device does that without being asked.
    fn lets_in_by_code(&self, command: &Command) -> bool {
        let mut facts = command.ops.iter().flat_map(|op| self.graph.facts_of(*op));
        facts.any(|fact| {
            // `is_member` says that the fact is about membership. Asking that first saves reading all other facts.
            self.graph.packed(fact).is_member()
                && matches!(self.graph.read_fact(fact), Fact::Grant { invite: Some(_), .. })
        })
    }

    /// Whether a user may take a command back, whatever their role is now.
    pub fn check_undoable(&self, user: &UserId, command: &Command) -> Result<(), UndoError> {
        let mut facts = command.ops.iter().flat_map(|op| self.graph.facts_of(*op));
        let boxed = || Box::new(command.clone());
        if command.user != *user {
            Err(UndoError::NotYours(boxed()))
        } else if command.undone_by.is_some() {
            Err(UndoError::Undone(boxed()))
        } else if command.is_held() {
            Err(UndoError::Held(boxed()))
        } else if facts.any(|fact| self.graph.packed(fact).is_member()) {
            Err(UndoError::Membership(boxed()))
        } else {
            Ok(())
        }
    }

    /// Plans how to bring back images that were removed. `None` if the list is empty.
    pub fn restore(&self, images: &[FactId]) -> Option<Revision> {
        Some(Revision {
            again: images.to_vec(),
            removes: Vec::new(),
            // A mark has room for one op, which is enough to show in the history that the command is a restore.
            mark: Mark::Restore(images.first()?.header),
        })
    }
}
