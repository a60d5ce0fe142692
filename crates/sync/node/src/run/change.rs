//! A *change* is what a person does at once to photos of several albums. Each album gets a command of its own, and the members of one
//! must not learn of the others. So only this computer's database knows that the commands belong together.
//!
//! A command's mark is stored no later than its ops. After a crash, all that was written of a change therefore has its id.

use crate::space::{IfUnreadable, Space};
use crdt::id::{AlbumId, HeaderHash};

use super::{Handle, Snapshot};

/// The database's space for the marks. A key is the id of an album and that of a command in it, and a value that of the change.
pub(crate) const CHANGES: Space<(AlbumId, HeaderHash), [u8; 32]> =
    Space::plain("changes", IfUnreadable::Absent).per_album();

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ChangeId([u8; 32]);

impl ChangeId {
    pub fn hex(self) -> String {
        HeaderHash(self.0).hex()
    }

    pub(super) fn mark(self, album: AlbumId, command: HeaderHash) -> store::Write {
        CHANGES.put(&(album, command), &self.0)
    }
}

impl Handle {
    /// A handle through which all commands that a person asks for are parts of one new change.
    pub fn for_one_change(&self) -> Handle {
        Handle { change: Some(ChangeId(crate::random_bytes())), ..self.clone() }
    }
}

impl Snapshot {
    /// The change that a command is a part of. Blocks.
    pub fn change_of(&self, album: AlbumId, command: HeaderHash) -> Option<ChangeId> {
        CHANGES.get(self.db(), &(album, command)).map(ChangeId)
    }

    /// The commands that a change has in one album. After a crash the album may lack the last of them. Blocks.
    pub fn commands_of_change(&self, change: ChangeId, album: AlbumId) -> Vec<HeaderHash> {
        let marks = CHANGES.scan(self.db(), &album);
        let of_change = marks.iter().filter(|(_, value)| *value == change.0);
        of_change.map(|((_, command), _)| *command).collect()
    }
}
