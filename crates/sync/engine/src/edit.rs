//! The edits that this device's user makes. The node calls these methods for commands such as `add`, `rate` or `undo`.
//!
//! Every edit takes the same way. The album turns it into *ops*, signed edits that add and remove *facts* (an image, a
//! rating …), and has them at once. Then the ops are handed to the shell (the node) to be stored, and published to the
//! other members. The caller gets a [`Token`], which comes back in `Event::Persisted` when the ops are on disk. Peers
//! hear of them only then.
//!
//! `now` is the engine's time. `at_ms` is the wall clock, ms since 1970, which is written into facts for people to read.

use std::sync::Arc;

use crdt::fact::Fact;
use crdt::id::{AlbumId, AlbumSeed, HeaderHash, PublicKey};
use crdt::op::Op;
use crdt::{Album, Author, AuthorError, Draft, FactId, Receipt, Revision, Trust};
use rand::Rng as _;

use crate::Engine;
use crate::changes::EditedBy;
use crate::event::Token;

/// Why an edit was not made. Nothing changed.
#[derive(Debug, thiserror::Error)]
pub enum EditError {
    /// Nobody is signed in.
    #[error("nobody is signed in")]
    NoUser,
    /// The album is not here, or its first op has not arrived yet.
    #[error("album is not here yet")]
    NoAlbum,
    /// The CRDT refused it.
    #[error(transparent)]
    Author(#[from] AuthorError),
}

/// A command of this device's user that is in the album, and on its way to the disk.
#[derive(Debug, Clone, Copy)]
pub struct Written {
    /// Its id in the album's history, by which it can be undone.
    pub command: HeaderHash,
    /// Comes back when it is durable.
    pub token: Token,
}

impl Engine {
    /// Makes a new album owned by this user.
    ///
    /// # Errors
    /// [`EditError::NoUser`], or a name that is not allowed.
    pub fn create(&mut self, name: &str, at_ms: u64) -> Result<(AlbumId, Token), EditError> {
        let me = self.me.as_ref().ok_or(EditError::NoUser)?;
        let (album, genesis) = Album::create(&me.author, AlbumSeed(self.rng.r#gen()), name, &me.name, at_ms)?;
        Ok(self.take_up_new(album, genesis))
    }

    /// Begins an album that continues another one. It is hidden until the user follows it.
    pub fn create_successor(&mut self, from: AlbumId, at_ms: u64) -> Result<(AlbumId, Token), EditError> {
        let seed = AlbumSeed(self.rng.r#gen());
        let me = self.me.as_ref().ok_or(EditError::NoUser)?;
        let old = self.album(&from).ok_or(EditError::NoAlbum)?;
        let (album, genesis) = Album::create_successor(&me.author, seed, old, &me.name, at_ms)?;

        self.transfer.selection.shelves.insert(album.id(), crate::Shelf::Offered { from });
        Ok(self.take_up_new(album, genesis))
    }

    /// As [`Engine::write`], for a command about succession.
    pub fn write_statement(
        &mut self,
        now: u64,
        album: AlbumId,
        statement: &crdt::succession::Statement,
    ) -> Result<Written, EditError> {
        self.write_ops(now, album, |album, author| album.author_statement(author, statement))
    }

    fn take_up_new(&mut self, album: Album, genesis: Arc<Op>) -> (AlbumId, Token) {
        let id = album.id();
        let replica = self.new_replica(album);
        self.albums.insert(id, replica);
        let token = self.persist(id, vec![genesis.clone()]);
        // Other devices of this user are members from the start. Comparing with them is planned for time 0, which means
        // at once.
        let now = 0;
        self.follow_changes(now, id, &[genesis], EditedBy::Me);
        (id, token)
    }

    /// Adds facts and removes others, as one command: all or nothing, durable once the token comes back.
    pub fn edit(
        &mut self,
        now: u64,
        album: AlbumId,
        facts: Vec<Fact>,
        removes: Vec<FactId>,
    ) -> Result<Token, EditError> {
        Ok(self.write(now, album, &Draft { facts, removes })?.token)
    }

    /// As [`Engine::edit`], and tells the id of the command.
    pub fn write(&mut self, now: u64, album: AlbumId, draft: &Draft) -> Result<Written, EditError> {
        let news = self.member_news.get(&album).cloned().unwrap_or_default();
        let owner = self.album(&album).and_then(Album::owner);
        let changes_members = draft.facts.iter().any(Fact::is_member);
        let earlier = if changes_members { self.removals_heard_before(album) } else { Vec::new() };

        self.write_ops(now, album, |album, author| {
            let is_owner = owner == Some(author.user());
            let overruled = |user: &_| news.verdict.ops_to_overrule(user, is_owner, &earlier);
            album.author_overruling(author, draft, &overruled)
        })
    }

    /// Adds a chat line.
    pub fn say(&mut self, now: u64, album: AlbumId, text: String, at_ms: u64) -> Result<Token, EditError> {
        self.edit(now, album, vec![Fact::Chat { text, at: at_ms }], Vec::new())
    }

    /// Takes a command back, or brings images back from the trash, as one command.
    pub fn write_revision(
        &mut self,
        now: u64,
        album: AlbumId,
        revision: &Revision,
    ) -> Result<Written, EditError> {
        self.write_ops(now, album, |album, author| album.author_revision(author, revision))
    }

    /// Revokes a device of the root key's user in an album. The root key itself signs this.
    ///
    /// # Errors
    /// [`EditError::NoAlbum`], or the user was never a member.
    pub fn revoke_device(
        &mut self,
        now: u64,
        album: AlbumId,
        root: &Author,
        device: PublicKey,
        at_ms: u64,
    ) -> Result<Token, EditError> {
        let replica = self.albums.get_mut(&album).filter(|replica| replica.album.has_genesis());
        let replica = replica.ok_or(EditError::NoAlbum)?;
        let draft = Draft { facts: vec![Fact::Revoke { device, at: at_ms }], removes: Vec::new() };
        let ops = replica.album.author(root, draft)?;
        Ok(self.store_and_publish(now, album, ops))
    }

    /// The token for ops that the shell has signed on a snapshot, and stores by itself. It reports that write like any other, and
    /// then hands the ops to [`Engine::take_stored`].
    pub fn begin_write(&mut self, album: AlbumId) -> Token {
        self.outbox.next_token(album)
    }

    /// Receives and publishes ops of this device that are on the disk. An album that was read again meanwhile has them already.
    pub fn take_stored(&mut self, now: u64, album: AlbumId, mut ops: Vec<Arc<Op>>) {
        let Some(replica) = self.albums.get_mut(&album) else { return };
        self.further_actors.extend(ops.first().map(|op| op.header.actor));
        ops.retain(|op| matches!(replica.album.receive(op.clone(), Trust::Stored), Receipt::Received(_)));
        self.follow_own_ops(now, album, ops);
    }

    /// Lets `write` make ops in the name of the signed-in user, then stores and publishes them.
    fn write_ops(
        &mut self,
        now: u64,
        album: AlbumId,
        write: impl Fn(&mut Album, &Author) -> Result<Vec<Arc<Op>>, AuthorError>,
    ) -> Result<Written, EditError> {
        let me = self.me.as_ref().ok_or(EditError::NoUser)?;
        let replica = self.albums.get_mut(&album).filter(|replica| replica.album.has_genesis());
        let replica = replica.ok_or(EditError::NoAlbum)?;
        let ops = match write(&mut replica.album, &me.author) {
            // A copy of this device's database has written too, so this one goes on under a new id and tries again.
            Err(AuthorError::Forked) => {
                self.start_new_life();
                let me = self.me.as_ref().ok_or(EditError::NoUser)?;
                let replica = self.albums.get_mut(&album).ok_or(EditError::NoAlbum)?;
                write(&mut replica.album, &me.author)?
            }
            written => written?,
        };
        // A command is known by its first op. Even an empty draft makes one.
        let command = ops[0].hash;
        Ok(Written { command, token: self.store_and_publish(now, album, ops) })
    }

    /// Stores and publishes ops that this replica wrote. They are in the album already.
    fn store_and_publish(&mut self, now: u64, album: AlbumId, ops: Vec<Arc<Op>>) -> Token {
        let token = self.persist(album, ops.clone());
        self.follow_own_ops(now, album, ops);
        token
    }

    fn follow_own_ops(&mut self, now: u64, album: AlbumId, ops: Vec<Arc<Op>>) {
        self.add_to_counter("ops_written", ops.len());
        self.follow_changes(now, album, &ops, EditedBy::Me);
        self.publish_or_gather(now, album, ops);
    }
}
