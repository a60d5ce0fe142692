//! The database in a user's data folder (the *home*): the edits of albums (*ops*) and small values, in one SQLite file.
//!
//! This file opens it and takes writes. A caller hands a *batch* of writes to [`Db::commit`], with a callback. The batch waits
//! in a queue (`queue.rs`). One thread (`writer/`) stores the waiting batches with one sync of the disk, and calls their
//! callbacks. The methods that read are in `read/`; they check every row.
//!
//! ```text
//! albums (a INTEGER PRIMARY KEY, album BLOB UNIQUE)                 a = short number for an album's id in `ops`
//! ops    (n INTEGER PRIMARY KEY, a, hash, bytes, chk)               n = arrival number, never used twice
//!        index (a) = (a, n) in order; unique index (a, hash)
//! kv     (space, key, value, chk, PRIMARY KEY (space, key))
//! ```
//! `chk` is a checksum: the first 16 bytes of BLAKE3 over everything else that the row means. SQLite itself has no
//! checksums of its pages.

mod ballast;
mod checksum;
mod connect;
mod error;
mod model;
mod queue;
mod read;
mod rebuild;
mod rows;
mod salvage;
mod schema;
pub(crate) mod snapshot;
mod sqlite;
mod writer;

use std::sync::{Arc, mpsc};
use std::thread::JoinHandle;

use crate::{Hash, Home};

pub use error::{CommitError, OpenError, ReadError};
pub use model::{
    BATCH_BYTES_MAX, BATCH_WRITES_MAX, BadOp, BadValue, Done, KEY_BYTES_MAX, KeyValue, Loaded, OP_BYTES_MAX,
    Rebuilt, Recovered, VALUE_BYTES_MAX, VerifyReport, Write,
};
pub use sqlite::{Trouble, open as open_database};

use ballast::Ballast;
use model::batch_bytes;
use queue::{PushError, Queue, Task, Work};
use read::Reader;
use writer::{WriteConnection, Writer};

/// An open database, to be shared in an `Arc`. Dropping it finishes what is queued and closes the file cleanly.
pub struct Db {
    /// See [`Db::identity`].
    identity: (u64, u64),
    queue: Arc<Queue>,
    reader: Reader,
    writer: Option<JoinHandle<()>>,
}

impl Db {
    /// Opens the database of a home, creating or migrating it.
    pub fn open(home: &Home) -> Result<(Db, Recovered), OpenError> {
        let path = home.database();
        let io_error = |source| OpenError::Io { path: path.clone(), source };
        let mut ballast = Ballast::open(home.path().join("ballast"));
        let (db, recovered) = match connect::open_writer(home) {
            // Reading must work on a full disk too, but opening the file needs a page or two. So the ballast, a file
            // that reserves disk space, is deleted for it.
            Err(OpenError::DiskFull { .. }) if ballast.release() => connect::open_writer(home),
            other => other,
        }?;
        let identity =
            path.canonicalize().and_then(|file| platform::disk::file_id(&file)).map_err(io_error)?;
        let queue = Arc::new(Queue::default());
        let writer = Writer {
            connection: WriteConnection::new(db, home.clone(), recovered.wal_bytes),
            queue: Arc::clone(&queue),
            ballast,
        };
        let thread = std::thread::Builder::new().name("store-writer".into());
        let writer = Some(thread.spawn(|| writer.run()).map_err(io_error)?);
        let reader = Reader::new(path);
        Ok((Db { identity, queue, reader, writer }, recovered))
    }

    /// Queues a batch. `done` is called once it is durable or has failed. Batches are stored in the order of the
    /// calls. This call waits while the queue is full (1,024 batches or 16 MiB), which takes a few commits at most.
    ///
    /// Ops build on earlier ops. So once a write of an album's ops has failed, for whatever reason, every later one
    /// of that album fails too, also one that was handed in before the caller heard of the failure. This ends with
    /// [`Db::readmit`], or when the album is dropped. Later writes of other albums and of values are tried as usual.
    ///
    /// If there was no room, or another program held the database, all batches that waited behind the failed one fail
    /// with it, whatever they write.
    pub fn commit(&self, batch: Vec<Write>, done: Done) {
        let only_deletes =
            batch.iter().all(|write| matches!(write, Write::Delete { .. } | Write::DropAlbum { .. }));
        self.submit(batch, BATCH_BYTES_MAX, only_deletes, done);
    }

    /// [`Db::commit`] for changes that must work on a full disk: leaving and deleting. They may use a reserve of 4
    /// MiB, which is made again once there is room. Batches of nothing but deletions may use it anyway.
    pub fn commit_urgent(&self, batch: Vec<Write>, done: Done) {
        let is_urgent = true;
        self.submit(batch, BATCH_BYTES_MAX, is_urgent, done);
    }

    /// [`Db::commit`] or [`Db::commit_urgent`], for a batch of any number of bytes: one command about all images of a large album.
    pub fn commit_large(&self, batch: Vec<Write>, is_urgent: bool, done: Done) {
        self.submit(batch, usize::MAX, is_urgent, done);
    }

    /// [`Db::commit`] for callers that may block: returns once the batch is durable.
    pub fn commit_wait(&self, batch: Vec<Write>) -> Result<(), CommitError> {
        self.wait(|done| self.commit(batch, done))
    }

    /// Accepts ops of an album again after a write of them failed. To be called once the album was read again
    /// ([`Db::ops`]), so that new ops build on what is really stored. Does nothing if no write failed.
    pub fn readmit(&self, album: &Hash) {
        self.queue.readmit(album);
    }

    /// Queues a batch. One that is beyond a limit fails at once.
    fn submit(&self, batch: Vec<Write>, bytes_max: usize, is_urgent: bool, done: Done) {
        let checked_bytes = batch_bytes(&batch, bytes_max);
        let bytes = *checked_bytes.as_ref().unwrap_or(&0);
        let task = Task { work: Work::Batch(batch), bytes, is_urgent, done };
        match checked_bytes {
            Ok(_) => self.push(task),
            Err(e) => {
                self.queue.fail_untried(&task);
                (task.done)(Err(e));
            }
        }
    }

    fn push(&self, task: Task) {
        // A callback that commits runs on the writer's thread. If it waited for room in the queue, it would wait for itself.
        let may_wait = !self.is_writer_thread();
        match self.queue.push(task, may_wait) {
            Ok(()) => {}
            Err(PushError::AlbumFailed(task, trouble)) => {
                (task.done)(Err(writer::refusal(self.reader.path(), task.bytes, trouble)));
            }
            Err(PushError::Ended(task)) => (task.done)(Err(writer::ended_error(self.reader.path()))),
        }
    }

    fn is_writer_thread(&self) -> bool {
        self.writer.as_ref().is_some_and(|writer| writer.thread().id() == std::thread::current().id())
    }

    /// Acts as if the disk were full once the database has `pages` pages of 4 KiB, or as many as it has now if that
    /// is more. `u32::MAX` ends that. For tests of what is built on the store.
    pub fn limit_pages(&self, pages: u32) -> Result<(), CommitError> {
        self.wait(|done| self.push(Task { work: Work::LimitPages(pages), bytes: 0, is_urgent: true, done }))
    }

    /// Calls `hand_in` with a callback, and waits until that is called.
    fn wait(&self, hand_in: impl FnOnce(Done)) -> Result<(), CommitError> {
        let (sender, receiver) = mpsc::channel();
        hand_in(Box::new(move |outcome| drop(sender.send(outcome))));
        receiver.recv().unwrap_or_else(|_| Err(writer::ended_error(self.reader.path())))
    }

    /// Device and inode of the database file. If the home was copied, they differ from those that the
    /// caller has stored in the database.
    pub fn identity(&self) -> (u64, u64) {
        self.identity
    }
}

impl Drop for Db {
    fn drop(&mut self) {
        // The readers are closed first. Then the writer's connection is the last one, and removes the log when it
        // closes.
        self.reader.close();
        self.queue.close();
        // A callback may drop the last `Db` on the writer's thread, which cannot wait for its own end.
        let is_writer_thread = self.is_writer_thread();
        if let Some(writer) = self.writer.take().filter(|_| !is_writer_thread)
            && writer.join().is_err()
        {
            tracing::error!("the store's writer panicked");
        }
    }
}
