//! The one thread that writes the database. It stores each group of batches in one transaction with one sync, and then
//! tells the callers. A *batch* is one caller's writes. It waits in the queue as a *task*, with a callback for its outcome; a few
//! tasks do upkeep instead ([`Work`]).
//!
//! SQLite appends changes to a *log* beside the database (`calotype.db-wal`). From time to time the log is copied into
//! the database, so that it does not grow for ever. A third file, the *log's index* (`calotype.db-shm`), says where in the
//! log each page is.
//!
//! | trouble | what the writer does |
//! |---|---|
//! | the disk is full, or another program has the lock | refuses the batch and all that wait behind it, and goes on |
//! | any other failure | stops for good |
//!
//! After a refusal the queue takes no ops of the albums that lost some, as they would build on what is not stored. That ends
//! when such an album is *readmitted*: read again from the database, or dropped.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use rusqlite::config::DbConfig;
use rusqlite::{Connection, TransactionBehavior};

use crate::Home;
use crate::db::ballast::Ballast;
use crate::db::queue::{Queue, Task, Work};
use crate::db::schema::{self, BUSY_WAIT};
use crate::db::sqlite::{Trouble, is_of_index};
use crate::db::{CommitError, rows};

/// Bytes of log after which an idle writer copies the log into the database.
const IDLE_LOG_BYTES: usize = 4 * 1024 * 1024;
/// Bytes of log after which even a busy writer copies it.
const BUSY_LOG_BYTES: usize = 16 * 1024 * 1024;
/// How long no batch may come before the writer counts as idle.
const IDLE_PAUSE: Duration = Duration::from_millis(20);
/// How long a batch waits for another program's lock, after the batch before waited [`BUSY_WAIT`] in vain. It is
/// short, so that callers who come one after the other do not each wait that long.
const BUSY_WAIT_AGAIN: Duration = Duration::from_millis(100);
/// Estimated pages that a write changes besides its own bytes: a leaf of the index that finds ops by their hashes.
const PAGES_PER_WRITE: usize = 1;
/// Estimated pages that each transaction changes: leaves of the tables that grow at their end.
const PAGES_PER_GROUP: usize = 4;
/// Bytes of one page of SQLite.
const PAGE_BYTES: usize = 4096;

pub(super) struct Writer {
    /// Keeps the home's lock for as long as the database is open.
    pub _home: Home,
    pub db: Connection,
    pub path: PathBuf,
    pub queue: Arc<Queue>,
    /// Disk space in reserve. An *urgent* task may use it, such as deleting an album, unless a task before it is refused.
    pub ballast: Ballast,
    /// The first failed write or sync. It is never cleared.
    pub stopped: Option<Arc<str>>,
    /// How long SQLite waits for another program's lock now.
    pub lock_wait: Duration,
    /// Bytes of log since the last try to copy it. An estimate that is too high rather than too low.
    pub log_bytes: usize,
}

impl Writer {
    /// Works until the queue is closed and empty, then closes the file cleanly.
    pub fn run(mut self) {
        let _answer_on_exit = AnswerOnExit { queue: Arc::clone(&self.queue), path: self.path.clone() };
        // Each group waits a moment for as many tasks as the last one had.
        let mut expected_tasks = 1;
        while let Some(group) = self.queue.take_group(expected_tasks) {
            expected_tasks = group.len();
            self.commit(group);
            self.copy_log_if_due();
        }
        self.close();
    }

    /// Stores a group and tells its callers.
    fn commit(&mut self, group: Vec<Task>) {
        match self.store(&group) {
            Err(CommitError::DiskFull { .. }) => self.commit_one_by_one(group),
            Err(CommitError::Busy { .. }) => self.refuse(group, Trouble::Busy),
            outcome => group.into_iter().for_each(|task| answer(task, outcome.clone())),
        }
    }

    /// Stores the batches of a group one by one after the group did not fit, up to the first that does not fit.
    fn commit_one_by_one(&mut self, group: Vec<Task>) {
        let mut tasks = group.into_iter();
        for task in tasks.by_ref() {
            let mut outcome = self.store(std::slice::from_ref(&task));
            if matches!(outcome, Err(CommitError::DiskFull { .. }))
                && task.is_urgent
                && self.ballast.release()
            {
                outcome = self.store(std::slice::from_ref(&task));
            }
            let trouble = match outcome {
                Err(CommitError::DiskFull { .. }) => Trouble::NoRoom,
                Err(CommitError::Busy { .. }) => Trouble::Busy,
                outcome => {
                    answer(task, outcome);
                    continue;
                }
            };
            return self.refuse(std::iter::once(task).chain(tasks).collect(), trouble);
        }
    }

    /// Refuses batches, and all that wait behind them, because those may build on them. The queue stops taking ops of
    /// their albums before the first caller is told.
    fn refuse(&self, mut refused_tasks: Vec<Task>, trouble: Trouble) {
        refused_tasks.extend(self.queue.fail(&refused_tasks, trouble));
        for task in refused_tasks {
            let error = refusal(&self.path, task.bytes, trouble);
            answer(task, Err(error));
        }
    }

    /// Stores a group, wholly or not at all.
    fn store(&mut self, group: &[Task]) -> Result<(), CommitError> {
        if let Some(cause) = &self.stopped {
            return Err(CommitError::Stopped { path: self.path.clone(), cause: Arc::clone(cause) });
        }
        let bytes = group.iter().map(|task| task.bytes).sum();
        match self.write_group(group) {
            Ok(write_count) => {
                self.wait_for_locks(BUSY_WAIT);
                self.log_bytes += bytes + (write_count * PAGES_PER_WRITE + PAGES_PER_GROUP) * PAGE_BYTES;
                // Ops that come after the drop of an album do not build on anything before it.
                group.iter().flat_map(Task::dropped_albums).for_each(|album| self.queue.readmit(album));
                Ok(())
            }
            Err((Trouble::Other, e)) => Err(self.stop(&e)),
            Err((trouble, e)) => {
                tracing::debug!(path = %self.path.display(), %e, why = ?trouble, "a batch was refused");
                self.wait_for_locks(if trouble == Trouble::Busy { BUSY_WAIT_AGAIN } else { BUSY_WAIT });
                Err(refusal(&self.path, bytes, trouble))
            }
        }
    }

    /// Writes a group, or says why not. If the log's index cannot grow, the log is emptied into the database and the
    /// group is tried again: a log that starts anew needs no larger index.
    fn write_group(&mut self, group: &[Task]) -> Result<usize, (Trouble, rusqlite::Error)> {
        let mut outcome = run_transaction(&mut self.db, group);
        let lacks_room_for_index =
            |e: &rusqlite::Error| is_of_index(e) && Trouble::of(&self.db, e) == Trouble::NoRoom;
        if outcome.as_ref().is_err_and(lacks_room_for_index) && self.copy_log("PASSIVE").is_ok() {
            outcome = run_transaction(&mut self.db, group);
        }
        outcome.map_err(|e| {
            // `e` only says that a file could not grow. Why is told by the system's last error on this connection, which is that of
            // the copy if copying has failed. So a failed sync there is no lack of room, and stops the writer.
            let trouble = Trouble::of(&self.db, &e);
            if is_of_index(&e) {
                self.overwrite_refused_group();
            }
            (trouble, e)
        })
    }

    /// Keeps a refused group from coming back at the next start. SQLite writes a group to the log and syncs it first, and makes the
    /// log's index larger afterwards. If only that failed, the group is whole in the log, and a start after a crash would take it.
    fn overwrite_refused_group(&mut self) {
        // A transaction that changes nothing gets the same place in the log, which has its room already. It fails at the index
        // too, but only after it has replaced the group.
        let _ = schema::write_nothing(&mut self.db);
    }

    /// Sets how long SQLite waits for another program's lock.
    fn wait_for_locks(&mut self, wait: Duration) {
        if self.lock_wait != wait {
            self.lock_wait = wait;
            if let Err(e) = self.db.busy_timeout(wait) {
                tracing::warn!(%e, "cannot change how long SQLite waits");
            }
        }
    }

    /// Stops writing for good. After a failed sync the kernel may have dropped the pages and report the next sync as
    /// a success (Rebello et al., "Can applications recover from fsync failures?", 2020). So nothing is tried again.
    fn stop(&mut self, e: &rusqlite::Error) -> CommitError {
        let cause: Arc<str> = e.to_string().into();
        tracing::error!(path = %self.path.display(), %cause, "writing has stopped");
        self.stopped = Some(Arc::clone(&cause));
        CommitError::Stopped { path: self.path.clone(), cause }
    }

    /// Copies the log into the database, if possible in a pause, so that few callers ever wait for it.
    fn copy_log_if_due(&mut self) {
        let is_due = match self.log_bytes {
            _ if self.stopped.is_some() => false,
            BUSY_LOG_BYTES.. => true,
            IDLE_LOG_BYTES.. => self.queue.is_idle_for(IDLE_PAUSE),
            _ => false,
        };
        if !is_due {
            return;
        }
        self.log_bytes = 0;
        match self.copy_log("PASSIVE") {
            Ok(()) => self.ballast.restore(),
            Err(e) if Trouble::of(&self.db, &e) == Trouble::Other => {
                self.stop(&e);
            }
            // The log keeps everything. It is tried again after as many more bytes.
            Err(e) => tracing::warn!(path = %self.path.display(), %e, "the log stays"),
        }
    }

    /// Copies the log into the database. The mode `PASSIVE` waits for nobody and may copy a part; `TRUNCATE` copies all
    /// and empties the log file, unless another program is reading it.
    fn copy_log(&self, mode: &str) -> rusqlite::Result<()> {
        self.db.query_row(&format!("PRAGMA wal_checkpoint({mode})"), [], |_| Ok(()))
    }

    fn close(mut self) {
        if self.stopped.is_none()
            && let Err(e) = self.copy_log("TRUNCATE")
        {
            tracing::warn!(path = %self.path.display(), %e, "the log stays beside the database");
            self.stopped = Some(e.to_string().into());
        }
        if self.stopped.is_some()
            && let Err(e) = self.db.set_db_config(DbConfig::SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, true)
        {
            tracing::warn!(%e, "cannot keep SQLite from copying its log");
        }
        if let Err((_, e)) = self.db.close() {
            tracing::warn!(path = %self.path.display(), %e, "the database was not closed cleanly");
        }
    }
}

/// Answers the callers in the queue when the writer ends, also by a panic, which would be a bug. The callbacks of a group that was
/// being written then are dropped without a call.
struct AnswerOnExit {
    queue: Arc<Queue>,
    path: PathBuf,
}

impl Drop for AnswerOnExit {
    fn drop(&mut self) {
        self.queue.end().into_iter().for_each(|task| answer(task, Err(ended_error(&self.path))));
    }
}

/// The answer for a batch of `bytes` that was not stored, or that came behind one.
pub(super) fn refusal(path: &Path, bytes: usize, trouble: Trouble) -> CommitError {
    match trouble {
        Trouble::Busy => CommitError::Busy { path: path.into() },
        // It is never `Other`: that stops the writer.
        _ => CommitError::DiskFull { path: path.into(), needed: bytes.max(PAGE_BYTES) as u64 },
    }
}

/// The answer for a batch that comes after the writer has ended.
pub(super) fn ended_error(path: &Path) -> CommitError {
    CommitError::Stopped { path: path.into(), cause: "the writer has ended".into() }
}

/// Stores a group in one transaction. Returns the number of its writes. After an error the transaction is dropped,
/// which rolls it back.
fn run_transaction(db: &mut Connection, group: &[Task]) -> rusqlite::Result<usize> {
    let change = db.transaction_with_behavior(TransactionBehavior::Immediate)?;
    let mut write_count = 0;
    for task in group {
        match &task.work {
            Work::Batch(batch) => {
                batch.iter().try_for_each(|write| rows::apply(&change, write))?;
                write_count += batch.len();
            }
            Work::DeleteBad(ops, values) => {
                for &number in ops {
                    write_count += usize::from(rows::delete_bad_op(&change, number)?);
                }
                for value in values {
                    write_count += usize::from(rows::delete_bad_value(&change, value)?);
                }
            }
            &Work::LimitPages(pages) => {
                change.query_row(&format!("PRAGMA max_page_count({pages})"), [], |_| Ok(()))?;
            }
        }
    }
    change.commit()?;
    Ok(write_count)
}

/// Calls a task's callback. If that panics, the writer goes on, as everybody else would wait for ever.
fn answer(task: Task, outcome: Result<(), CommitError>) {
    if catch_unwind(AssertUnwindSafe(|| (task.done)(outcome))).is_err() {
        tracing::error!("a commit's callback panicked");
    }
}
