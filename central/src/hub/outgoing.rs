//! The queue of frames that wait to be written to one client of the central server. A frame is an *answer* to a request, or a
//! *push*, which the central sends without being asked. The task of the connection (`connection.rs`) writes them.
//!
//! A client that does not read must not fill the central's memory. So [`ConnectionHandle::queue_push`] gives up on a connection
//! if its queue is full, or if its queue is long while all queues together hold too many bytes ([`WaitingBytes`]).

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use tokio::sync::{Notify, mpsc, oneshot};

use crate::limits::{OUTGOING_BYTES_MAX, OUTGOING_FRAMES_FAIR};

/// How to reach the task of a connection.
pub(super) struct ConnectionHandle {
    pub(super) outgoing: mpsc::Sender<Outgoing>,
    /// Notified when the connection must end.
    pub(super) end: Arc<Notify>,
}

impl ConnectionHandle {
    /// Queues a push. Returns `false` if the other end reads too slowly, and the connection must be closed.
    pub(super) fn queue_push(&self, bytes: &Arc<[u8]>, waiting_bytes: &Arc<WaitingBytes>) -> bool {
        let waiting_frames = self.outgoing.max_capacity() - self.outgoing.capacity();
        let too_many_bytes = waiting_bytes.0.load(Ordering::Relaxed) > OUTGOING_BYTES_MAX;
        if too_many_bytes && waiting_frames > OUTGOING_FRAMES_FAIR {
            return false;
        }
        // If the queue is closed, the connection is ending anyway.
        let sent = self.outgoing.try_send(Outgoing::push(bytes, waiting_bytes));
        !matches!(sent, Err(mpsc::error::TrySendError::Full(_)))
    }
}

/// A frame in the queue to a connection.
pub(crate) struct Outgoing {
    pub(crate) bytes: Arc<[u8]>,
    /// Notified when the frame is written. `None` for a push, since nobody waits for that.
    pub(crate) written: Option<oneshot::Sender<()>>,
    /// Counts a push as waiting until it is dropped.
    _queue_share: Option<QueueShare>,
}

impl Outgoing {
    /// An answer. It does not count as waiting bytes, because a connection has only one answer at a time.
    pub(crate) fn answer(bytes: Vec<u8>, written: oneshot::Sender<()>) -> Self {
        Self { bytes: bytes.into(), written: Some(written), _queue_share: None }
    }

    fn push(bytes: &Arc<[u8]>, waiting_bytes: &Arc<WaitingBytes>) -> Self {
        waiting_bytes.0.fetch_add(bytes.len(), Ordering::Relaxed);
        let queue_share = QueueShare { waiting_bytes: waiting_bytes.clone(), frame_bytes: bytes.len() };
        Self { bytes: bytes.clone(), written: None, _queue_share: Some(queue_share) }
    }
}

/// Number of bytes that wait in the queues of all connections. A frame in several queues counts in each.
#[derive(Debug, Default)]
pub(super) struct WaitingBytes(pub(super) AtomicUsize);

/// A frame's share of [`WaitingBytes`]. Dropping it gives the share back.
struct QueueShare {
    waiting_bytes: Arc<WaitingBytes>,
    frame_bytes: usize,
}

impl Drop for QueueShare {
    fn drop(&mut self) {
        self.waiting_bytes.0.fetch_sub(self.frame_bytes, Ordering::Relaxed);
    }
}
