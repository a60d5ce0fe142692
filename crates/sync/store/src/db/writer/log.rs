//! When and how the thread that writes the database copies SQLite's write-ahead *log* into the database file.
//!
//! SQLite appends every transaction to the log (`calotype.db-wal`). The log grows until it is copied into the database,
//! which SQLite calls a checkpoint. No write is stored while a copy runs. So SQLite's automatic copying is turned off, and
//! the thread chooses the moment:
//!
//! | size of the log | it is copied |
//! |---|---|
//! | below 4 MiB | not yet |
//! | 4 to 16 MiB | when no write has come for 20 ms |
//! | 16 MiB or more | at once |

use std::time::Duration;

use rusqlite::Connection;

use crate::db::queue::Queue;
use crate::db::sqlite::PAGE_BYTES;

/// Bytes of log after which an idle writer copies the log into the database.
const IDLE_LOG_BYTES: usize = 4 * 1024 * 1024;
/// Bytes of log after which even a busy writer copies it.
const BUSY_LOG_BYTES: usize = 16 * 1024 * 1024;
/// How long no write may come before the writer counts as idle.
const IDLE_PAUSE: Duration = Duration::from_millis(20);
/// Estimated pages that a write changes besides its own bytes: a leaf of the index that finds edits by their hashes.
const PAGES_PER_WRITE: usize = 1;
/// Estimated pages that each transaction changes: leaves of the tables that grow at their end.
const PAGES_PER_TRANSACTION: usize = 4;

/// How much the log has grown since the last try to copy it.
pub(super) struct UncopiedLog {
    /// An estimate that is too high rather than too low.
    bytes: usize,
}

impl UncopiedLog {
    pub(crate) fn new(bytes: u64) -> UncopiedLog {
        // `add_transaction` adds to this number, so it must begin well below the largest one.
        UncopiedLog { bytes: usize::try_from(bytes).unwrap_or(usize::MAX / 2) }
    }

    /// Counts a transaction of `write_count` writes that have `bytes` together. The log holds whole pages, so it grows by
    /// more than these bytes.
    pub(crate) fn add_transaction(&mut self, bytes: usize, write_count: usize) {
        self.bytes += bytes + (write_count * PAGES_PER_WRITE + PAGES_PER_TRANSACTION) * PAGE_BYTES;
    }

    /// Applies the table above. It may wait for [`IDLE_PAUSE`], to see whether a write comes into the queue.
    pub(crate) fn is_copy_due(&self, queue: &Queue) -> bool {
        match self.bytes {
            BUSY_LOG_BYTES.. => true,
            IDLE_LOG_BYTES.. => queue.is_idle_for(IDLE_PAUSE),
            _ => false,
        }
    }

    pub(crate) fn reset(&mut self) {
        self.bytes = 0;
    }
}

/// Copies as much of the log as is possible without waiting for readers.
pub(super) fn copy_without_waiting(db: &Connection) -> rusqlite::Result<()> {
    db.query_row("PRAGMA wal_checkpoint(PASSIVE)", [], |_| Ok(()))
}

/// Copies all of the log and empties its file, unless another program is reading it.
pub(super) fn copy_and_empty(db: &Connection) -> rusqlite::Result<()> {
    db.query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |_| Ok(()))
}
