//! The connections through which the database is read. A read runs on its caller's thread with a connection of its own, so
//! it waits neither for the writing thread nor for other reads. A few connections are kept open for later reads.
//!
//! The queries are methods of `Db`: `ops.rs` reads the edits of albums, `values.rs` small values, and `verify.rs` checks
//! everything.

mod ops;
mod values;
mod verify;

use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicUsize;

use parking_lot::Mutex;
use rusqlite::Connection;

use crate::db::{ReadError, connect};

pub(super) use verify::verify_all;

/// Most idle connections that are kept for later reads.
const IDLE_CONNECTIONS_MAX: usize = 4;

/// The reading connections of a database.
pub(super) struct Reader {
    path: PathBuf,
    idle: Mutex<Vec<Connection>>,
    /// See `Db::scanned_values`.
    scanned_values: AtomicUsize,
}

impl Reader {
    pub(crate) fn new(path: PathBuf) -> Reader {
        Reader { path, idle: Mutex::new(Vec::new()), scanned_values: AtomicUsize::new(0) }
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Closes the idle connections.
    pub(crate) fn close(&self) {
        self.idle.lock().clear();
    }

    /// Runs `read` with an idle connection, or with a new one if none is idle.
    fn with_connection<T>(
        &self,
        read: impl FnOnce(&Connection) -> rusqlite::Result<T>,
    ) -> Result<T, ReadError> {
        let idle_connection = self.idle.lock().pop();
        let run = || {
            let db = idle_connection.map_or_else(|| connect::open_reader(&self.path), Ok)?;
            let result = read(&db)?;
            // After an error the connection is closed, not kept.
            let mut idle = self.idle.lock();
            if idle.len() < IDLE_CONNECTIONS_MAX {
                idle.push(db);
            }
            Ok(result)
        };
        run().map_err(|source| ReadError::Sqlite { path: self.path.clone(), source })
    }
}
