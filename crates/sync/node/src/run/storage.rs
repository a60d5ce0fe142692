//! Writes the ops of albums to the database, and reads them back. An *op* is one signed change to an album.
//!
//! A write goes like this. The engine asks for it and names it by a [`Token`]. [`Node::persist`] hands the ops to the
//! database, without waiting. The result comes back to the loop in [`Node::on_persisted`], which tells the engine and the
//! commands that wait ([`Node::durable`]).
//!
//! A device numbers its ops, and must never use a number twice. So its ops also carry an *incarnation*: a random id that the
//! device draws anew whenever it may have lost ops of its own.

use std::sync::Arc;

use crate::space::{IfUnreadable, Space};
use crdt::fact::Fact;
use crdt::id::HeaderHash;
use crdt::id::{AlbumId, Incarnation};
use crdt::op::Op;
use crdt::{Album, Receipt, Trust};
use decoder::explain::ExplainedError as _;
use engine::{Event, Me, Token};
use messages::{Code, Failure};
use store::{CommitError, Db, Home, ReadError, Write};
use tokio::sync::oneshot;

use super::Node;
use super::clock::clock_ms;
use crate::storage::checkpoint::{self, Coverage};
use crate::{news, random_bytes, storage::disk_room};

/// When an op arrived that states no time of its own: milliseconds since 1970, with the lowest byte first.
pub const ARRIVAL_TIMES: Space<(AlbumId, HeaderHash), [u8; 8]> =
    Space::plain("seen", IfUnreadable::Absent).per_album();

/// The result of a write that is under way. Await it before anything is acknowledged.
pub type Durable = oneshot::Receiver<Result<(), Failure>>;

/// An album that was read from the disk, and is not in the engine yet.
pub(crate) struct StoredAlbum {
    start: Box<Album>,
    coverage: Option<Coverage>,
    damaged_count: u64,
}

impl StoredAlbum {
    /// Blocks.
    pub(crate) fn read(home: &Home, db: &Db, album: AlbumId) -> Result<Self, Failure> {
        let (checkpoint, coverage) = checkpoint::read(home, db, album).unzip();
        let first_op = coverage.as_ref().map(Coverage::next_op);

        let mut start = Box::new(checkpoint.unwrap_or_else(|| Album::empty(album)));
        let damaged_count = receive_stored_ops(db, &mut start, first_op.unwrap_or(0)).map_err(|error| {
            let message = format!("cannot read album {}: {error}", album.hex());
            Failure::new(Code::Damaged, message, "end calotype and run `calotype fsck`")
        })?;
        Ok(StoredAlbum { start, coverage, damaged_count })
    }

    pub(crate) fn album(&self) -> &Album {
        &self.start
    }
}

/// Hands an album its stored ops, from the arrival number `first_op` on. Returns how many of them are damaged. Blocks.
pub(crate) fn receive_stored_ops(db: &Db, album: &mut Album, first_op: u64) -> Result<u64, ReadError> {
    let id = album.id();

    // An op that was lost and has come back is stored after those that build on it. An album lets only a limited number of these
    // wait, so the rows are read again until that brings nothing more.
    loop {
        let count_before = album.op_count();
        let mut has_any_waited = false;
        let mut unreadable_count = 0;

        let mut decode_op = |_, _, bytes: &[u8]| match std::str::from_utf8(bytes).ok().map(Op::decode) {
            // One by one: a list of all would take more memory than the album.
            Some(Ok(op)) => {
                has_any_waited |= matches!(album.receive(Arc::new(op), Trust::Stored), Receipt::Early { .. });
                album.drain_changes();
            }
            _ => unreadable_count += 1,
        };
        let loaded = db.ops(&id.0, first_op, &mut decode_op)?;

        if !has_any_waited || album.op_count() == count_before {
            return Ok(loaded.missing() + unreadable_count);
        }
    }
}

impl Node {
    /// Writes ops of an album to the disk. [`Node::on_persisted`] is called with the result.
    pub(super) fn persist(
        &mut self,
        token: Token,
        album: AlbumId,
        ops: &[Arc<Op>],
        news: &[engine::NewsToStore],
    ) {
        let (incarnation_callback, incarnation_write) = match self.is_incarnation_on_disk {
            true => (None, None),
            false => (Some(self.incarnation_callback()), Some(incarnation_write(self.incarnation))),
        };
        let handle = self.handle.clone();
        let on_written = move |result: Result<(), CommitError>| {
            if let Some(incarnation_callback) = incarnation_callback {
                incarnation_callback(result.clone());
            }
            handle.enqueue(move |node| node.on_persisted(token, album, result));
        };
        let op_writes = ops.iter().map(|op| write_of(album, op));
        let mut batch: Vec<Write> =
            incarnation_write.into_iter().chain(op_writes).chain(arrival_time_writes(album, ops)).collect();
        batch.extend(crate::access::shut_out::member_news_writes(news));
        // The user must be able to remove and purge images on a full disk, so such ops of this device may use the store's
        // reserve.
        let own_actor = self.engine.me().map(|me| me.author.actor());
        if ops.iter().all(|op| adds_nothing(op) && Some(op.header.actor) == own_actor) {
            self.db.commit_urgent(batch, Box::new(on_written));
        } else {
            self.db.commit(batch, Box::new(on_written));
        }
    }

    /// Stores ops that were signed here on another copy of the album, and puts them into the engine's copy at once.
    pub(crate) fn store_and_take(&mut self, album: AlbumId, ops: Vec<Arc<Op>>) -> Durable {
        // The ops on which these build must reach the disk first.
        self.carry_out();

        let (token, now) = (self.engine.begin_write(album), self.now());
        self.persist(token, album, &ops, &[]);
        self.engine.take_stored(now, album, ops);
        self.durable(token)
    }

    /// Called when a write of the engine's has ended: tells the engine, and whoever waits for the write.
    pub(super) fn on_persisted(&mut self, token: Token, album: AlbumId, result: Result<(), CommitError>) {
        let waiters = self.pending_writes.remove(&token).unwrap_or_default();
        let outcome = match result {
            Ok(()) => {
                self.feed(Event::Persisted { token });
                self.checkpoint_if_due(album);
                Ok(())
            }
            Err(error @ CommitError::Stopped { .. }) => {
                let failure = match self.home.is_taken_over() {
                    true => self.takeover_failure(),
                    false => error.failure_of("cannot write the home"),
                };
                self.fatal_failure = Some(failure.clone());
                Err(failure)
            }
            Err(error) => {
                disk_room::on_failed_write(self, &error);
                self.feed(Event::NotPersisted { token, album });
                Err(error.failure())
            }
        };
        for waiter in waiters {
            let _ = waiter.send(outcome.clone());
        }
    }

    /// Ends the node if another computer has opened its home while this process was suspended. What it has in memory is out of
    /// date then, and it can store nothing. The same holds if the home has gone: no photo can be stored, and no command finds the node.
    pub(crate) fn end_if_home_is_lost(&mut self) {
        if self.home.is_taken_over() {
            self.fatal_failure = Some(self.takeover_failure());
        } else if self.home.is_gone() {
            let message = format!(
                "the home {} has gone: it was moved or deleted, or its disk was disconnected",
                self.home.path().display()
            );
            let hint = "put it back, or name its new place with --home; then start calotype again";
            self.fatal_failure = Some(Failure::new(Code::NotFound, message, hint));
        }
    }

    fn takeover_failure(&self) -> Failure {
        let home = self.home.path();
        let other = match store::Home::computer_using(home) {
            Some(computer) => format!("the computer {computer}"),
            None => "another calotype".to_owned(),
        };
        let message = format!("{other} has taken over {} while this calotype did not answer", home.display());
        Failure::new(
            Code::Busy,
            message,
            "what was done before is kept; start calotype again when the other one has ended",
        )
    }

    /// Reports when a write of the engine's is on the disk. Call it in the same closure as the edit that returned
    /// `token`: later the write may have ended, and then nobody reports it any more.
    pub fn durable(&mut self, token: Token) -> Durable {
        let (sender, durable) = oneshot::channel();
        self.pending_writes.entry(token).or_default().push(sender);
        self.carry_out();
        durable
    }

    /// Reads an album from the database into the engine: its checkpoint, if there is a good one, and the ops after that.
    pub(crate) fn load_album(&mut self, album: AlbumId) -> Result<(), Failure> {
        let stored = StoredAlbum::read(&self.home, &self.db, album)?;
        self.adopt_album(stored);
        Ok(())
    }

    /// Gives the engine an album that was read from the disk.
    pub(crate) fn adopt_album(&mut self, stored: StoredAlbum) {
        let StoredAlbum { mut start, coverage, damaged_count } = stored;
        crate::carried::apply_findings(self, &mut start);
        let album = start.id();

        if let Some(coverage) = coverage {
            self.checkpoints.note_read(coverage);
        }
        if damaged_count > 0 {
            let text = format!(
                "{damaged_count} damaged entries of an album on disk were left out; other members will send them again, and \
                 `calotype fsck` repairs the rest"
            );
            news::warn(self, text);
            self.start_new_life();
        }
        self.feed(Event::Resumed { start, ops: Vec::new() });
        self.checkpoint_if_due(album);
        // After a failed write the store refuses the album's ops. The engine now knows exactly those that are stored,
        // so the store may accept further ones.
        self.db.readmit(&album.0);
    }

    /// Makes this device go on with a new incarnation, as a restored copy does. Ops are missing, and they may be its own last
    /// ones. With the old incarnation it would use their numbers again.
    pub(crate) fn start_new_life(&mut self) {
        self.adopt_incarnation(Incarnation(random_bytes()));
        if let (Some(account), Some(me)) = (&self.readable.account, self.readable.engine.me()) {
            self.readable.engine.sign_in(Some(Me {
                author: account.author(self.readable.incarnation),
                name: me.name.clone(),
            }));
        }
    }

    /// Makes `incarnation` the one of the next ops, and stores it. If a restart lost it, the numbers of ops would be used twice.
    /// So [`Node::persist`] stores it with every op, until one of these writes has succeeded. The write here is urgent: on a
    /// full disk it may use the store's reserve.
    pub(super) fn adopt_incarnation(&mut self, incarnation: Incarnation) {
        self.incarnation = incarnation;
        self.is_incarnation_on_disk = false;
        let write = incarnation_write(self.incarnation);
        self.db.commit_urgent(vec![write], Box::new(self.incarnation_callback()));
    }

    /// The function to call with the result of a batch that contains the incarnation.
    fn incarnation_callback(&self) -> impl FnOnce(Result<(), CommitError>) + Send + use<> {
        let (handle, written) = (self.handle.clone(), self.incarnation);
        move |result| match result {
            // The node may have drawn yet another incarnation meanwhile.
            Ok(()) => handle.enqueue(move |node| node.is_incarnation_on_disk |= node.incarnation == written),
            Err(error) => tracing::warn!("who this device is will be kept with its next op: {error}"),
        }
    }
}

fn incarnation_write(incarnation: Incarnation) -> Write {
    crate::common::stored::INCARNATION.set(&incarnation)
}

pub(super) fn adds_nothing(op: &Op) -> bool {
    op.facts.iter().all(|text| matches!(text.fact, Fact::Purge { .. }))
}

/// The write that stores an op.
pub(crate) fn write_of(album: AlbumId, op: &Op) -> Write {
    Write::Op { album: album.0, hash: op.hash.0, bytes: op.bytes().as_bytes().to_vec() }
}

/// A time that is further ahead of the clock than this is wrong.
pub const CLOCK_SLACK_MS: u64 = 60 * 60 * 1000;

/// If more ops than this are stored at once, the adds among them get no time of arrival. It would slow down a first download.
const TIMED_ADDS_MAX: usize = 64;

/// The writes that store the present time beside those ops that do not tell when they happened. A removal contains no time,
/// and what an undo or a repeated add writes again has its old one. The last write notes how far the album has got by now.
pub(super) fn arrival_time_writes(album: AlbumId, ops: &[Arc<Op>]) -> Vec<Write> {
    let now_ms = clock_ms();
    let arrival_time = now_ms.to_le_bytes();
    let may_need_arrival_time = |op: &&Arc<Op>| {
        let is_removal = op.facts.is_empty() && !op.header.removes.is_empty();
        // `batch` marks undos. It also marks the later ops of a long command, which would not need the time.
        let is_marked = op.header.batch.is_some();

        // Only the whole album tells a repeated add from a first one, so each add gets a time, unless very many come at once.
        let is_add = matches!(op.facts.first().map(|first| &first.fact), Some(crdt::fact::Fact::Image(_)));
        let is_ahead = matches!(op.facts.first().map(|first| &first.fact), Some(crdt::fact::Fact::Note(note)) if note.at > now_ms + CLOCK_SLACK_MS);
        is_removal || is_marked || is_ahead || (is_add && ops.len() <= TIMED_ADDS_MAX)
    };
    let write = |op: &Arc<Op>| ARRIVAL_TIMES.put(&(album, op.hash), &arrival_time);
    let last_arrival = ops.last().map(|op| super::past::arrival_write(album, op.hash));
    ops.iter().filter(may_need_arrival_time).map(write).chain(last_arrival).collect()
}
