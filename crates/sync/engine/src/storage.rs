//! What the engine does about the disk: it takes in stored albums, has new *ops* (signed edits) written, and recovers
//! when a write fails. The shell (the node) does the reading and writing.
//!
//! An album in memory is ahead of the disk while a write is under way. If that write fails, later ops may build on lost
//! ones. So:
//!
//! 1. The engine drops the album from memory, and marks it as failed.
//! 2. It waits until the shell has reported all writes of that album.
//! 3. It asks the shell to read the album again ([`Action::Reload`]), and goes on from what the disk has. If even that
//!    read fails, the node stops.
//!
//! The lost ops would then be fetched again at once. The shell prevents that by [`Engine::pause_receiving`].

use std::sync::Arc;

use crdt::id::AlbumId;
use crdt::op::Op;
use crdt::{Album, Trust};

use crate::event::Token;
use crate::keep::Quitters;
use crate::transfer;
use crate::{Action, Engine};

impl Engine {
    /// Stops taking ops from peers, because they cannot be stored, or takes them again. Own edits and answers to peers go on.
    /// After a pause, [`Engine::compare`] fetches what was left out.
    pub fn pause_receiving(&mut self, is_paused: bool) {
        self.is_receiving_paused = is_paused;
    }

    /// Starts no fetch of a blob before `time`, because the disk has no room for it.
    pub fn pause_fetches_until(&mut self, time: u64) {
        self.transfer.paused_until = time;
    }

    /// Takes in an album from the disk. `start` is empty, or the album as a checkpoint saved it; `ops` are those stored
    /// after that.
    pub(crate) fn on_loaded(&mut self, now: u64, start: Album, ops: Vec<Arc<Op>>) {
        let id = start.id();
        let mut replica = self.new_replica(start);
        for op in ops {
            replica.album.receive(op, Trust::Stored);
        }
        // What was stored is no news.
        replica.album.drain_changes();
        replica.quitters = Quitters::of(&replica.album);
        self.failed_albums.remove(&id);
        self.forget_work_on(now, id);
        let named_blobs = transfer::blobs_of_album(&replica.album);
        self.albums.insert(id, replica);
        self.transfer.want_blobs(id, named_blobs);
        self.judge_members(now, id);
        // The album brings its members, so the shell must check again who may be linked and who may read what.
        self.outbox.push(Action::access());
        self.sync_with_members(now, id);
    }

    /// Starts to write ops, own ones or those of others. The store keeps them in the given order, so the caller must put each
    /// after the ops on which it builds.
    pub(crate) fn persist(&mut self, album: AlbumId, ops: Vec<Arc<Op>>) -> Token {
        let token = self.outbox.next_token(album);
        self.outbox.push(Action::Persist { token, album, ops, news: Vec::new() });
        token
    }

    pub(crate) fn on_persisted(&mut self, token: Token) {
        if let Some(album) = self.outbox.on_write_durable(token) {
            self.reload_if_settled(album);
        }
    }

    /// Step 1.
    pub(crate) fn on_not_persisted(&mut self, now: u64, token: Token, album: AlbumId) {
        self.outbox.on_write_failed(token, album);
        if self.albums.remove(&album).is_some() {
            self.forget_work_on(now, album);
            self.failed_albums.insert(album);
        }
        self.reload_if_settled(album);
    }

    /// Steps 2 and 3.
    ///
    /// After a failure the store refuses the album's writes, until the album is read again. Without the wait, an older write
    /// could reach the store after that and succeed. Its ops would be on the disk but not in memory, and this device would give
    /// their sequence numbers to new ops.
    fn reload_if_settled(&mut self, album: AlbumId) {
        if self.failed_albums.contains(&album) && !self.outbox.is_writing(album) {
            self.outbox.push(Action::Reload { album });
        }
    }
}
