//! The order in which a person has given commands on this computer, across all albums. `undo` needs it, and the albums cannot tell:
//! each has a history of its own. So each such command gets a number in the local database.

use std::collections::BTreeMap;

use crdt::id::{AlbumId, HeaderHash};
use messages::Failure;
use parking_lot::Mutex;
use store::{Db, Write};

use super::{Handle, Snapshot, clock_ms};
use crate::space::{IfUnreadable, Single, Space};

/// A key is the id of an album and that of a command in it.
pub(crate) const COMMAND_NUMBERS: Space<(AlbumId, HeaderHash), u64> =
    Space::json("command-numbers", IfUnreadable::Absent).per_album();

pub(crate) const LAST_NUMBER: Single<u64> = Space::json("command-order", IfUnreadable::Absent).under(b"last");

/// The number of the last step that no album's history has, such as making or quitting an album.
pub(crate) const LAST_BREAK: Single<u64> = Space::json("command-order", IfUnreadable::Absent).under(b"break");

pub(crate) struct CommandOrder(Mutex<Last>);

struct Last {
    number: u64,
    /// It is known only for commands of this run.
    album: Option<AlbumId>,
}

impl CommandOrder {
    pub(super) fn load(db: &Db) -> Self {
        CommandOrder(Mutex::new(Last { number: LAST_NUMBER.value(db).unwrap_or(0), album: None }))
    }

    /// Numbers only grow, whatever the clock does. It merely keeps them growing if the last one was lost.
    fn next_number(&self) -> u64 {
        let mut last = self.0.lock();
        last.number = (last.number + 1).max(clock_ms());
        last.number
    }

    /// The writes that make this command the last one.
    pub(super) fn append(&self, album: AlbumId, command: HeaderHash) -> [Write; 2] {
        let number = self.next_number();
        self.0.lock().album = Some(album);
        [COMMAND_NUMBERS.put(&(album, command), &number), LAST_NUMBER.set(&number)]
    }

    pub(crate) fn last_album(&self) -> Option<AlbumId> {
        self.0.lock().album
    }
}

impl Handle {
    /// Makes an earlier command the last one, because it is in effect again.
    pub async fn note_command_again(&self, album: AlbumId, command: HeaderHash) -> Result<(), Failure> {
        let writes = self.command_order.append(album, command);
        self.with(move |node| node.write_later("note the order of commands", writes.into())).await
    }

    /// Notes that the user has made, joined or quit an album. Whoever types `undo` next does not mean an earlier command elsewhere.
    pub async fn note_break_in_commands(&self) -> Result<(), Failure> {
        let number = self.command_order.next_number();
        let writes = vec![LAST_BREAK.set(&number), LAST_NUMBER.set(&number)];
        self.with(move |node| node.write_later("note the order of commands", writes)).await
    }
}

impl Snapshot {
    /// The numbers of the commands that a person has given in an album on this computer. A later one has a higher number. Blocks.
    pub fn command_numbers(&self, album: AlbumId) -> BTreeMap<HeaderHash, u64> {
        // The album has a command at once, while its number may still be queued. An empty batch waits for the queue.
        let _ = self.db().commit_wait(Vec::new());

        let rows = COMMAND_NUMBERS.scan(self.db(), &album);
        rows.into_iter().map(|((_, command), number)| (command, number)).collect()
    }

    /// The number of the last [`Handle::note_break_in_commands`]. Blocks.
    pub fn last_break_in_commands(&self) -> u64 {
        LAST_BREAK.value(self.db()).unwrap_or(0)
    }
}
