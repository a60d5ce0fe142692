//! The SQLite connection of the thread that writes the database (`mod.rs`), and what a failure does to it.
//!
//! After a full disk, or a lock that another program holds, the connection goes on. Any other failure *stops* it for good:
//! it writes nothing more, and every later write fails with the same cause. It also stops when another computer has
//! taken the home over.
//!
//! SQLite appends each transaction to its write-ahead *log*, a file beside the database. The connection also copies that
//! log into the database, whenever `log.rs` says that it is time, and when it is closed.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use rusqlite::Connection;
use rusqlite::config::DbConfig;

use super::log::{self, UncopiedLog};
use super::refusal;
use super::transaction::write_group;
use crate::Home;
use crate::db::connect::BUSY_WAIT;
use crate::db::queue::{Queue, Task};
use crate::db::{CommitError, Trouble};

/// How long a write waits for another program's lock, after the write before has waited [`BUSY_WAIT`] in vain. It is
/// short, so that callers who come one after the other do not each wait that long.
const BUSY_WAIT_AGAIN: Duration = Duration::from_millis(100);

pub(in crate::db) struct WriteConnection {
    db: Connection,
    /// The user's data folder. Holding it keeps other calotype processes out for as long as the database is open.
    home: Home,
    /// The database file.
    path: PathBuf,
    /// The failure that has stopped the connection. It is never cleared.
    stopped: Option<Arc<str>>,
    /// How long SQLite waits for another program's lock now.
    lock_wait: Duration,
    log: UncopiedLog,
}

impl WriteConnection {
    /// `log_bytes` is the size of the log that the last process has left.
    pub(crate) fn new(db: Connection, home: Home, log_bytes: u64) -> WriteConnection {
        let path = home.database();
        WriteConnection {
            db,
            home,
            path,
            stopped: None,
            lock_wait: BUSY_WAIT,
            log: UncopiedLog::new(log_bytes),
        }
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Stores the writes of a group of tasks in one transaction: all of them or none.
    pub(crate) fn store(&mut self, group: &[Task]) -> Result<(), CommitError> {
        if let Some(cause) = &self.stopped {
            return Err(CommitError::Stopped { path: self.path.clone(), cause: Arc::clone(cause) });
        }
        let bytes = group.iter().map(|task| task.bytes).sum();
        let written = self.home.write_unless_taken_over(|| write_group(&mut self.db, group));
        match written.map_err(|e| self.stop(&e))? {
            Ok(write_count) => {
                self.set_lock_wait(BUSY_WAIT);
                self.log.add_transaction(bytes, write_count);
                Ok(())
            }
            Err((Trouble::Other, e)) => Err(self.stop(&e)),
            Err((trouble, e)) => {
                tracing::debug!(path = %self.path.display(), %e, why = ?trouble, "a batch was refused");
                self.set_lock_wait(if trouble == Trouble::Busy { BUSY_WAIT_AGAIN } else { BUSY_WAIT });
                Err(refusal(&self.path, bytes, trouble))
            }
        }
    }

    /// Copies the log into the database, if it is time for that. Returns whether a copy was made without an error.
    pub(crate) fn copy_log_if_due(&mut self, queue: &Queue) -> bool {
        if self.stopped.is_some() || !self.log.is_copy_due(queue) {
            return false;
        }
        self.log.reset();
        let e = match self.home.write_unless_taken_over(|| log::copy_without_waiting(&self.db)) {
            Ok(Ok(())) => return true,
            Ok(Err(e)) => e,
            Err(taken_over) => {
                self.stop(&taken_over);
                return false;
            }
        };
        if Trouble::of(&self.db, &e) == Trouble::Other {
            self.stop(&e);
        } else {
            // Nothing is lost, as the log keeps everything. The next try comes when it has grown by as much again.
            tracing::warn!(path = %self.path.display(), %e, "the log stays");
        }
        false
    }

    /// Copies the log into the database and closes both. A stopped connection leaves the log as it is, for the next start.
    pub(crate) fn close(mut self) {
        if self.stopped.is_none()
            && let Err(e) = self.copy_and_empty_log()
        {
            tracing::warn!(path = %self.path.display(), %e, "the log stays beside the database");
            self.stopped = Some(e.into());
        }
        // Without this setting SQLite would copy the log by itself when it closes.
        if self.stopped.is_some()
            && let Err(e) = self.db.set_db_config(DbConfig::SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, true)
        {
            tracing::warn!(%e, "cannot keep SQLite from copying its log");
        }
        if let Err((_, e)) = self.db.close() {
            tracing::warn!(path = %self.path.display(), %e, "the database was not closed cleanly");
        }
    }

    /// The error is the cause of the failure, in words.
    fn copy_and_empty_log(&self) -> Result<(), String> {
        let copied = self.home.write_unless_taken_over(|| log::copy_and_empty(&self.db));
        copied.map_err(|e| e.to_string())?.map_err(|e| e.to_string())
    }

    /// Stops writing for good. After a failed sync the kernel may have dropped the pages and report the next sync as
    /// a success (Rebello et al., "Can applications recover from fsync failures?", 2020). So nothing is tried again.
    fn stop(&mut self, e: &dyn std::error::Error) -> CommitError {
        let cause: Arc<str> = e.to_string().into();
        tracing::error!(path = %self.path.display(), %cause, "writing has stopped");
        self.stopped = Some(Arc::clone(&cause));
        CommitError::Stopped { path: self.path.clone(), cause }
    }

    /// Sets how long SQLite waits for another program's lock.
    fn set_lock_wait(&mut self, wait: Duration) {
        if self.lock_wait != wait {
            self.lock_wait = wait;
            if let Err(e) = self.db.busy_timeout(wait) {
                tracing::warn!(%e, "cannot change how long SQLite waits");
            }
        }
    }
}
