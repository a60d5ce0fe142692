//! The one thread that writes the database. `Db::open` starts it.
//!
//! Callers put *tasks* into a queue. A task is one caller's writes, with a callback for the outcome. The thread repeats:
//!
//! 1. Take the tasks that wait, as one *group*.
//! 2. Store the group in one transaction, so that all its callers share one sync of the disk.
//! 3. Call each task's callback.
//! 4. Copy SQLite's write-ahead log into the database file, if the log has grown long.
//!
//! If step 2 fails:
//!
//! | cause | what the thread does |
//! |---|---|
//! | the disk is full | stores the tasks one by one; refuses the first that does not fit, and all behind it |
//! | another program has locked the database | refuses the group, and all tasks behind it |
//! | anything else | never writes again (`WriteConnection::store` sees to that), and answers every task with an error |
//!
//! Later edits of an album may build on refused ones. So after a refusal the album is *blocked*: the queue refuses its edits until
//! the node has read the album again and calls `Db::readmit`.
//!
//! This file decides which caller gets which answer. `connection.rs` talks to SQLite.

mod connection;
mod log;
mod transaction;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::db::ballast::Ballast;
use crate::db::queue::{Queue, Task};
use crate::db::sqlite::PAGE_BYTES;
use crate::db::{CommitError, Trouble};

pub(super) use connection::WriteConnection;

pub(super) struct Writer {
    pub connection: WriteConnection,
    pub queue: Arc<Queue>,
    /// A file whose only job is to take up disk space. It is deleted to make room for an urgent task, such as deleting an album.
    pub ballast: Ballast,
}

impl Writer {
    /// Works until the queue is closed and empty, then closes the file cleanly.
    pub(crate) fn run(mut self) {
        let _answer_on_exit =
            AnswerOnExit { queue: Arc::clone(&self.queue), path: self.connection.path().into() };
        // Callers who wrote together are likely to do so again. So the queue waits a moment for as many tasks as the last
        // group had.
        let mut expected_tasks = 1;
        while let Some(group) = self.queue.take_group(expected_tasks) {
            expected_tasks = group.len();
            self.store_and_answer(group);
            let was_log_copied = self.connection.copy_log_if_due(&self.queue);
            if was_log_copied {
                // The copy has succeeded, so the disk may have room for the ballast again, if that was deleted.
                self.ballast.restore();
            }
        }
        self.connection.close();
    }

    fn store_and_answer(&mut self, group: Vec<Task>) {
        match self.store(&group) {
            Err(CommitError::DiskFull { .. }) => self.store_and_answer_one_by_one(group),
            Err(CommitError::Busy { .. }) => self.refuse(group, Trouble::Busy),
            outcome => group.into_iter().for_each(|task| answer(task, outcome.clone())),
        }
    }

    /// Stores as many tasks as fit, from the front of a group that did not fit as a whole. Refuses the others.
    fn store_and_answer_one_by_one(&mut self, group: Vec<Task>) {
        let mut tasks = group.into_iter();
        while let Some(task) = tasks.next() {
            let trouble = match self.store_alone(&task) {
                Err(CommitError::DiskFull { .. }) => Trouble::NoRoom,
                Err(CommitError::Busy { .. }) => Trouble::Busy,
                outcome => {
                    answer(task, outcome);
                    continue;
                }
            };
            let this_and_later_tasks = std::iter::once(task).chain(tasks).collect();
            return self.refuse(this_and_later_tasks, trouble);
        }
    }

    /// Stores one task. If an urgent one does not fit, deletes the ballast and tries once more.
    fn store_alone(&mut self, task: &Task) -> Result<(), CommitError> {
        let group = std::slice::from_ref(task);
        match self.store(group) {
            Err(CommitError::DiskFull { .. }) if task.is_urgent && self.ballast.release() => {
                self.store(group)
            }
            outcome => outcome,
        }
    }

    /// Stores a group, wholly or not at all.
    fn store(&mut self, group: &[Task]) -> Result<(), CommitError> {
        self.connection.store(group)?;
        // An album that was deleted starts from nothing, so it need not be blocked any more.
        group.iter().flat_map(Task::dropped_albums).for_each(|album| self.queue.readmit(album));
        Ok(())
    }

    /// Answers these tasks with an error, and also all that wait in the queue, because those may build on them.
    ///
    /// For the same reason the queue blocks the albums that these tasks edit, before the first caller is answered.
    fn refuse(&self, mut refused_tasks: Vec<Task>, trouble: Trouble) {
        let waiting_tasks = self.queue.fail(&refused_tasks, trouble);
        refused_tasks.extend(waiting_tasks);
        for task in refused_tasks {
            let error = refusal(self.connection.path(), task.bytes, trouble);
            answer(task, Err(error));
        }
    }
}

/// Calls a task's callback. If that panics, the writer goes on, as everybody else would wait for ever.
fn answer(task: Task, outcome: Result<(), CommitError>) {
    if catch_unwind(AssertUnwindSafe(|| (task.done)(outcome))).is_err() {
        tracing::error!("a commit's callback panicked");
    }
}

/// Answers the tasks that are still in the queue when the thread ends, so that no caller waits for ever. This also works
/// after a panic. The callbacks of the group that was being written then are dropped without a call.
struct AnswerOnExit {
    queue: Arc<Queue>,
    path: PathBuf,
}

impl Drop for AnswerOnExit {
    fn drop(&mut self) {
        self.queue.end().into_iter().for_each(|task| answer(task, Err(ended_error(&self.path))));
    }
}

/// The error for writes of `bytes` that were not stored, because the disk is full or another program has the lock.
pub(super) fn refusal(path: &Path, bytes: usize, trouble: Trouble) -> CommitError {
    match trouble {
        Trouble::Busy => CommitError::Busy { path: path.into() },
        // No caller passes `Other`: for that trouble the connection stops, and returns `CommitError::Stopped`.
        Trouble::NoRoom | Trouble::Other => {
            CommitError::DiskFull { path: path.into(), needed: bytes.max(PAGE_BYTES) as u64 }
        }
    }
}

/// The error for writes that come after the thread has ended.
pub(super) fn ended_error(path: &Path) -> CommitError {
    CommitError::Stopped { path: path.into(), cause: "the writer has ended".into() }
}
