//! Connects the two threads of our JPEG decoder. One reads the file into rows of blocks ([`BlockRow`]); the other writes their
//! pixels. A fixed number of rows goes round between them:
//!
//! ```text
//! reading thread:  take_written → fill the row     → give_read
//! writing thread:  take_read    → write its pixels → give_written
//! ```

use std::collections::VecDeque;

use parking_lot::{Condvar, Mutex, MutexGuard};

use super::blocks::BlockRow;

/// The rows that are between two threads. No method allocates memory.
pub(super) struct RowQueue {
    state: Mutex<QueueState>,
    has_changed: Condvar,
}

struct QueueState {
    /// Rows with coefficients.
    read: VecDeque<BlockRow>,
    /// Rows whose pixels are written.
    written: Vec<BlockRow>,
    /// Whether one of the threads has ended.
    is_closed: bool,
}

/// Closes the queue when it is dropped, so that the other thread does not wait for ever, even after a panic.
pub(super) struct CloseOnDrop<'a>(pub &'a RowQueue);

impl Drop for CloseOnDrop<'_> {
    fn drop(&mut self) {
        self.0.lock().is_closed = true;
        self.0.has_changed.notify_all();
    }
}

impl RowQueue {
    /// `rows` are those that go back and forth.
    pub(crate) fn new(rows: Vec<BlockRow>) -> RowQueue {
        let state = QueueState { read: VecDeque::with_capacity(rows.len()), written: rows, is_closed: false };
        RowQueue { state: Mutex::new(state), has_changed: Condvar::new() }
    }

    /// Waits for a row to read into. `None` if the other thread has ended.
    pub(crate) fn take_written(&self) -> Option<BlockRow> {
        self.take(|state| if state.is_closed { None } else { state.written.pop() })
    }

    /// Waits for a row to write. `None` if there are no more.
    pub(crate) fn take_read(&self) -> Option<BlockRow> {
        self.take(|state| state.read.pop_front())
    }

    pub(crate) fn give_read(&self, row: BlockRow) {
        self.lock().read.push_back(row);
        self.has_changed.notify_one();
    }

    pub(crate) fn give_written(&self, row: BlockRow) {
        self.lock().written.push(row);
        self.has_changed.notify_one();
    }

    /// Waits until `take` finds a row, or until the queue is closed.
    fn take(&self, mut take: impl FnMut(&mut QueueState) -> Option<BlockRow>) -> Option<BlockRow> {
        let mut state = self.lock();
        loop {
            let row = take(&mut state);
            if row.is_some() || state.is_closed {
                return row;
            }
            self.has_changed.wait(&mut state);
        }
    }

    fn lock(&self) -> MutexGuard<'_, QueueState> {
        self.state.lock()
    }
}
