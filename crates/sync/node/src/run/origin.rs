//! Writes commands to an album, and remembers which of them no person has asked for.
//!
//! The ops do not tell: a photo that a phone has uploaded looks like one that was added at the prompt. But an `undo` without an id
//! must take back only what a person did. It only looks at this device's commands, so a mark in the local database is enough.
//! Commands of older programs have no mark.

use super::Handle;
use crate::space::{IfUnreadable, Marks, Space};
use crdt::fact::Fact;
use crdt::id::{AlbumId, HeaderHash};
use crdt::{Draft, Revision};
use engine::{EditError, Written};

use super::{ChangeId, Node, Snapshot};

/// The database's space for the marks. A key is the id of an album and that of a command in it.
pub(crate) const BACKGROUND_COMMANDS: Marks<(AlbumId, HeaderHash)> =
    Space::marks("background-commands", IfUnreadable::Means(|| ())).per_album();

/// What has caused a command. It has no default, so that each new writer has to choose.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Origin {
    /// The user has typed it, pressed a button for it, or has it in a script.
    Person,
    /// The program writes it by itself, or for a phone, a watched folder or a guest.
    Background,
}

impl Node {
    /// Adds facts and removes others, as one command of this user.
    pub fn write_draft(
        &mut self,
        origin: Origin,
        album: AlbumId,
        draft: &Draft,
    ) -> Result<Written, EditError> {
        let now = self.now();
        let written = self.engine.write(now, album, draft)?;

        if draft.facts.iter().any(|fact| matches!(fact, Fact::Grant { .. } | Fact::Role { .. })) {
            self.note_own_role_change(album);
        }

        self.note_origin(origin, album, written.command);
        Ok(written)
    }

    /// Takes a command back, or brings images back from the trash, as one command of this user.
    pub fn write_revision(
        &mut self,
        origin: Origin,
        album: AlbumId,
        revision: &Revision,
    ) -> Result<Written, EditError> {
        let now = self.now();
        let written = self.engine.write_revision(now, album, revision)?;

        self.note_origin(origin, album, written.command);
        Ok(written)
    }

    /// Writes a step of a succession. A bare `undo` never takes one back, as half a succession is of no use.
    pub(crate) fn write_statement(
        &mut self,
        album: AlbumId,
        statement: &crdt::succession::Statement,
    ) -> Result<Written, EditError> {
        let now = self.now();
        let written = self.engine.write_statement(now, album, statement)?;

        self.note_origin(Origin::Background, album, written.command);
        Ok(written)
    }

    /// The ops are queued for the disk later, by `carry_out`. So a crash cannot leave them there without their mark.
    fn note_origin(&self, origin: Origin, album: AlbumId, command: HeaderHash) {
        let marks = origin.marks(&self.handle, self.current_change, album, command);
        self.write_later("note the origin of a command", marks);
    }
}

impl Origin {
    /// What has to be stored for a command of this origin.
    pub(super) fn marks(
        self,
        handle: &Handle,
        change: Option<ChangeId>,
        album: AlbumId,
        command: HeaderHash,
    ) -> Vec<store::Write> {
        match self {
            Origin::Person => {
                let mut marks = Vec::from(handle.command_order.append(album, command));
                marks.extend(change.map(|change| change.mark(album, command)));
                marks
            }
            Origin::Background => vec![BACKGROUND_COMMANDS.mark(&(album, command))],
        }
    }
}

impl Snapshot {
    /// A function that tells the origin of this device's commands in an album. Blocks, so call it off the loop.
    pub fn origins(&self, album: AlbumId) -> impl Fn(HeaderHash) -> Origin + '_ {
        // The album has a command at once, while its mark may still be queued. An empty batch waits for the queue. If that
        // fails, the command is not stored either.
        let _ = self.db().commit_wait(Vec::new());

        move |command| match BACKGROUND_COMMANDS.get(self.db(), &(album, command)) {
            None => Origin::Person,
            // A damaged mark is still a mark.
            Some(()) => Origin::Background,
        }
    }
}
