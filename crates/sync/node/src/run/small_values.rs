//! Stores the node's small values, such as the last port or a known device, in its database.
//!
//! A value has a key within a *space*, which is a named part of the database like `"node"` or `"devices"`. These methods run on
//! the node's loop, so they only queue the write; a failure goes to the log.

use std::sync::Arc;

use store::{CommitError, Db, Write};

use super::{Node, Snapshot};

impl Snapshot {
    /// The database, for reading.
    pub fn db(&self) -> &Arc<Db> {
        &self.db
    }

    /// A value that is stored as JSON. `None` also if it cannot be read.
    pub fn get_json<T: serde::de::DeserializeOwned>(&self, space: &'static str, key: &[u8]) -> Option<T> {
        serde_json::from_slice(&self.db.get(space, key).ok()??).ok()
    }
}

impl Node {
    /// Stores a small value. It is on the disk before any change to an album that is written later.
    pub fn put(&self, space: &'static str, key: &[u8], value: Vec<u8>) {
        self.write_later("keep a setting", vec![Write::Put { space, key: key.to_vec(), value }]);
    }

    /// As `put`, for data that is stored as JSON.
    pub fn put_json(&self, space: &'static str, key: &[u8], value: &impl serde::Serialize) {
        self.put(space, key, serde_json::to_vec(value).expect("plain data has a JSON text"));
    }

    pub fn delete(&self, space: &'static str, key: &[u8]) {
        self.write_later("drop a setting", vec![Write::Delete { space, key: key.to_vec() }]);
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
