//! Stores the writes that a [`Space`](crate::space::Space) has made. These methods run on the node's loop, so they only queue the
//! write; a failure goes to the log.

use std::sync::Arc;

use store::{CommitError, Db, Write};

use super::{Node, Snapshot};

impl Snapshot {
    /// The database, for reading.
    pub fn db(&self) -> &Arc<Db> {
        &self.db
    }
}

impl Node {
    /// The write is on the disk before any change to an album that is written later.
    pub fn queue(&self, write: Write) {
        self.write_later("store a small value", vec![write]);
    }

    /// Completes when the database has stored or refused what is queued now.
    pub fn queued_writes(&self) -> tokio::sync::oneshot::Receiver<()> {
        let (sender, finished) = tokio::sync::oneshot::channel();
        let tell_of_end = move |_outcome: Result<(), CommitError>| {
            let _ = sender.send(());
        };

        // Batches are stored in order, and an empty one writes nothing to the disk.
        self.db.commit(Vec::new(), Box::new(tell_of_end));
        finished
    }

    /// Writes without waiting. If that fails, the log says "cannot", then `purpose`.
    pub(crate) fn write_later(&self, purpose: &'static str, writes: Vec<Write>) {
        let log_error = move |result: Result<(), CommitError>| {
            if let Err(error) = result {
                tracing::error!("cannot {purpose}: {error}");
            }
        };
        self.db.commit(writes, Box::new(log_error));
    }
}
