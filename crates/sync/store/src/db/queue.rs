//! The bounded queue between the callers of `Db::commit` and the one thread that writes the database (the *writer*).
//!
//! A caller pushes a *task*: mostly a *batch* of writes that must be stored together, and a callback for the outcome. The
//! writer takes the waiting tasks as a *group* and stores them in one transaction, so that many callers share one sync of
//! the disk.
//!
//! The queue also prevents gaps in albums. Each edit of an album (an *op*) builds on earlier ones. So once an op could not
//! be stored ([`Queue::fail`]), the queue refuses further ops of that album, until its caller has read the album again from
//! the database ([`Queue::readmit`]).

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};

use crate::Hash;
use crate::db::{Done, Trouble, Write};

/// Most batches that may wait.
pub(super) const QUEUE_BATCHES_MAX: usize = 1024;
/// Most bytes that may wait. A batch that waits alone may be longer.
pub(super) const QUEUE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Most batches in one transaction.
pub(super) const GROUP_BATCHES_MAX: usize = 256;
/// Most bytes in one transaction. A batch alone may be longer. This limits the log and the page cache.
pub(super) const GROUP_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Longest time that the writer waits for a group to fill.
pub(super) const GATHER_MAX: Duration = Duration::from_millis(2);

/// What the writer can do.
pub(super) enum Work {
    Batch(Vec<Write>),
    /// Limits the file to this many pages from now on. Tests imitate a full disk with it.
    LimitPages(u32),
}

/// One entry of the queue.
pub(super) struct Task {
    pub work: Work,
    /// Size of the batch, in bytes.
    pub bytes: usize,
    /// Whether it may use the reserved disk space (`ballast.rs`) when the disk is full.
    pub is_urgent: bool,
    /// Called with the outcome.
    pub done: Done,
}

impl Task {
    fn writes(&self) -> &[Write] {
        match &self.work {
            Work::Batch(batch) => batch,
            Work::LimitPages(_) => &[],
        }
    }

    /// The albums whose ops it writes.
    fn written_albums(&self) -> impl Iterator<Item = &Hash> {
        self.writes().iter().filter_map(|write| match write {
            Write::Op { album, .. } => Some(album),
            _ => None,
        })
    }

    /// The albums that it deletes.
    pub(crate) fn dropped_albums(&self) -> impl Iterator<Item = &Hash> {
        self.writes().iter().filter_map(|write| match write {
            Write::DropAlbum { album } => Some(album),
            _ => None,
        })
    }
}

/// Why a task was not taken.
pub(super) enum PushError {
    /// An earlier write of ops of the same album failed, for this reason, and the album was not read again since.
    AlbumFailed(Task, Trouble),
    /// The writer has ended.
    Ended(Task),
}

#[derive(Default)]
struct State {
    tasks: VecDeque<Task>,
    /// Size of all `tasks`, in bytes.
    bytes: usize,
    /// While the writer waits for a group to fill: for how many tasks. Fewer do not wake it.
    awaited: usize,
    /// Albums with a failed write of ops, and why it failed.
    failed_albums: BTreeMap<Hash, Trouble>,
    /// Whether no more tasks will come. The writer ends once it has done those that wait.
    is_closed: bool,
    /// Whether the writer has ended, so that nobody takes tasks any more.
    has_writer_ended: bool,
}

impl State {
    fn has_room_for(&self, bytes: usize) -> bool {
        self.tasks.is_empty()
            || (self.tasks.len() < QUEUE_BATCHES_MAX && self.bytes + bytes <= QUEUE_BYTES_MAX)
    }

    /// Why an earlier write failed for one of the albums whose ops the task writes.
    fn earlier_failure(&self, task: &Task) -> Option<Trouble> {
        task.written_albums().find_map(|album| self.failed_albums.get(album)).copied()
    }

    /// Notes that the ops of a task were not stored.
    fn note_failure(&mut self, task: &Task, trouble: Trouble) {
        self.failed_albums.extend(task.written_albums().map(|album| (*album, trouble)));
    }

    /// Takes tasks from the front, as many as fit into one transaction. The first one is taken whatever its size.
    fn pop_group(&mut self) -> Vec<Task> {
        let mut group = Vec::new();
        let mut group_bytes = 0;
        while let Some(next) = self.tasks.front() {
            let has_room = group.len() < GROUP_BATCHES_MAX && group_bytes + next.bytes <= GROUP_BYTES_MAX;
            if !group.is_empty() && !has_room {
                break;
            }
            group_bytes += next.bytes;
            group.extend(self.pop());
        }
        group
    }

    fn pop(&mut self) -> Option<Task> {
        let task = self.tasks.pop_front()?;
        self.bytes -= task.bytes;
        Some(task)
    }
}

#[derive(Default)]
pub(super) struct Queue {
    state: Mutex<State>,
    /// Wakes the writer when a task comes.
    task_added: Condvar,
    /// Wakes callers when there is room again.
    room_made: Condvar,
}

impl Queue {
    /// Appends a task. Waits for room if `may_wait`, which is false for callbacks on the writer's thread: they would
    /// wait for themselves.
    pub(crate) fn push(&self, task: Task, may_wait: bool) -> Result<(), PushError> {
        let mut state = self.state.lock();
        while may_wait && !state.has_writer_ended && !state.has_room_for(task.bytes) {
            self.room_made.wait(&mut state);
        }
        // This is checked after the wait, as the writer may have failed meanwhile.
        if state.has_writer_ended {
            return Err(PushError::Ended(task));
        }
        if let Some(trouble) = state.earlier_failure(&task) {
            // The task may have ops of other albums too, which are now lost as well.
            state.note_failure(&task, trouble);
            return Err(PushError::AlbumFailed(task, trouble));
        }
        state.bytes += task.bytes;
        state.tasks.push_back(task);
        let wakes = state.tasks.len() == state.awaited.max(1) || state.bytes >= GROUP_BYTES_MAX;
        drop(state);
        if wakes {
            self.task_added.notify_one();
        }
        Ok(())
    }

    /// Notes that tasks failed. Takes out all tasks that wait, since they may build on the failed ones. From now on ops
    /// of all their albums are refused, until [`Queue::readmit`].
    pub(crate) fn fail(&self, failed: &[Task], trouble: Trouble) -> Vec<Task> {
        let mut state = self.state.lock();
        let waiting_tasks: Vec<Task> = std::iter::from_fn(|| state.pop()).collect();
        failed.iter().chain(&waiting_tasks).for_each(|task| state.note_failure(task, trouble));
        drop(state);
        self.room_made.notify_all();
        waiting_tasks
    }

    /// Notes that a task failed which never came into the queue, since it was beyond a limit. Later ops of its albums are
    /// then refused as on a full disk, until the caller has read the album again ([`Queue::readmit`]).
    pub(crate) fn fail_untried(&self, task: &Task) {
        self.state.lock().note_failure(task, Trouble::NoRoom);
    }

    /// Accepts ops of an album again.
    pub(crate) fn readmit(&self, album: &Hash) {
        self.state.lock().failed_albums.remove(album);
    }

    /// Takes the next group. Waits for a first task, and then up to [`GATHER_MAX`] until `expected` tasks are there. With
    /// `expected` ≤ 1 there is no such second wait, so a lone caller is never delayed. Returns `None` once the queue is
    /// closed and empty.
    pub(crate) fn take_group(&self, expected: usize) -> Option<Vec<Task>> {
        let mut state = self.state.lock();
        while state.tasks.is_empty() {
            if state.is_closed {
                return None;
            }
            self.task_added.wait(&mut state);
        }
        let deadline = Instant::now() + GATHER_MAX;
        state.awaited = expected.min(GROUP_BATCHES_MAX);
        while state.tasks.len() < state.awaited && state.bytes < GROUP_BYTES_MAX && !state.is_closed {
            let time_left = deadline.saturating_duration_since(Instant::now());
            if time_left.is_zero() {
                break;
            }
            self.task_added.wait_for(&mut state, time_left);
        }
        state.awaited = 0;
        let group = state.pop_group();
        drop(state);
        self.room_made.notify_all();
        Some(group)
    }

    /// Waits up to `pause` for a task. Returns whether none came. Returns `false` at once if the queue is closed.
    pub(crate) fn is_idle_for(&self, pause: Duration) -> bool {
        let mut state = self.state.lock();
        let is_idle = |state: &mut State| state.tasks.is_empty() && !state.is_closed;
        self.task_added.wait_while_for(&mut state, is_idle, pause);
        is_idle(&mut state)
    }

    /// The writer calls this when it has ended. Takes out all tasks that wait, and refuses every other one from now on.
    pub(crate) fn end(&self) -> Vec<Task> {
        self.state.lock().has_writer_ended = true;
        self.fail(&[], Trouble::Other)
    }

    /// Lets the writer end once it has done the tasks that wait.
    pub(crate) fn close(&self) {
        self.state.lock().is_closed = true;
        self.task_added.notify_all();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;
    use std::sync::mpsc;

    fn task(bytes: usize) -> Task {
        Task { work: Work::Batch(Vec::new()), bytes, is_urgent: false, done: Box::new(|_| ()) }
    }

    #[test]
    fn a_group_ends_at_its_limits() {
        let queue = Queue::default();
        (0..GROUP_BATCHES_MAX + 1).for_each(|_| assert!(queue.push(task(1), true).is_ok()));
        assert_eq!(queue.take_group(1).unwrap().len(), GROUP_BATCHES_MAX);
        assert_eq!(queue.take_group(1).unwrap().len(), 1);
        for (sizes, groups) in [
            (vec![GROUP_BYTES_MAX - 1, 1, 1], vec![2, 1]),
            (vec![GROUP_BYTES_MAX + 1, 1], vec![1, 1]),
            (vec![1, GROUP_BYTES_MAX], vec![1, 1]),
        ] {
            sizes.iter().for_each(|&bytes| assert!(queue.push(task(bytes), true).is_ok()));
            let found: Vec<_> = groups.iter().map(|_| queue.take_group(1).unwrap().len()).collect();
            assert_eq!(found, groups, "{sizes:?}");
        }
    }

    #[test]
    fn a_full_queue_makes_callers_wait_until_it_is_taken() {
        for (sizes, last) in [(vec![0; QUEUE_BATCHES_MAX], 0), (vec![QUEUE_BYTES_MAX], 1)] {
            let queue = Arc::new(Queue::default());
            sizes.iter().for_each(|&bytes| assert!(queue.push(task(bytes), true).is_ok()));
            let (tell, told) = mpsc::channel();
            let other = Arc::clone(&queue);
            let caller = std::thread::spawn(move || {
                tell.send("pushing").unwrap();
                drop(other.push(task(last), true));
                tell.send("pushed").unwrap();
            });
            assert_eq!(told.recv().unwrap(), "pushing");
            assert!(told.try_recv().is_err());
            drop(queue.push(task(last), false));
            assert!(told.try_recv().is_err(), "only the writer's own push goes beyond");
            queue.take_group(1).unwrap();
            queue.fail(&[], Trouble::NoRoom);
            assert_eq!(told.recv().unwrap(), "pushed");
            caller.join().unwrap();
        }
    }

    #[test]
    fn a_queue_is_idle_only_while_nothing_comes() {
        let queue = Queue::default();
        assert!(queue.is_idle_for(Duration::from_millis(1)));
        drop(queue.push(task(1), true));
        assert!(!queue.is_idle_for(Duration::from_secs(60)));
        queue.fail(&[], Trouble::NoRoom);
        queue.close();
        assert!(!queue.is_idle_for(Duration::from_secs(60)), "it is ending");
    }

    #[test]
    fn nobody_waits_for_a_writer_that_ended() {
        let queue = Queue::default();
        (0..QUEUE_BATCHES_MAX).for_each(|_| assert!(queue.push(task(1), true).is_ok()));
        assert_eq!(queue.end().len(), QUEUE_BATCHES_MAX);
        (0..=QUEUE_BATCHES_MAX).for_each(|_| assert!(queue.push(task(1), true).is_err()));
    }

    #[test]
    fn closing_lets_what_waits_be_taken_first() {
        let queue = Queue::default();
        drop(queue.push(task(1), true));
        queue.close();
        assert_eq!(queue.take_group(9).unwrap().len(), 1);
        assert!(queue.take_group(9).is_none());
    }
}
