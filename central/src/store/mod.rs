//! The database of the central server, in SQLite: accounts, certificates of devices, lists of albums' members, invitation codes.
//!
//! [`Store::open`] brings the tables up to date (`schema`) and reads everything into memory (`read`). After that the database is
//! only written: one thread calls [`Store::commit`] for each change (`write`). Other processes read a copy (`copy`).
//!
//! It uses a write-ahead log with `synchronous=FULL`. So a change survives a power cut once [`Store::commit`] has
//! returned.

mod copy;
mod read;
mod schema;
mod write;

use std::path::{Path, PathBuf};
use std::time::Duration;

use ::store::{Trouble, open_database};
use rusqlite::{Connection, OpenFlags};

use self::read::{load_rows, load_setup};
use self::schema::migrate;
use self::write::write_change;
use crate::password::Setup;
use crate::registry::{Change, Rows};

pub(crate) use copy::copy_database;

/// Oldest SQLite whose write-ahead log we trust: 3.51.3.
const SQLITE_VERSION_MIN: i32 = 3_051_003;
/// How long a change waits for another program that has locked the database, for example with a `VACUUM`. This is
/// shorter than the 5 s that a client waits for an answer, so that the client learns the reason.
const BUSY_TIMEOUT: Duration = Duration::from_secs(2);
/// How long further changes wait after one has waited in vain, so that clients behind it get their answer soon.
const BUSY_TIMEOUT_AGAIN: Duration = Duration::from_millis(100);

/// Why the database cannot be used. Each variant calls for another reaction.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// Another program had the database locked for too long. Nothing was changed, and the client can try again.
    #[error("another program works on {path}")]
    Busy {
        /// The database.
        path: PathBuf,
    },
    /// The disk is full. Nothing was changed, and the operator must make room.
    #[error("the disk of {path} is full")]
    Full {
        /// The database.
        path: PathBuf,
    },
    /// The database belongs to another program or a later release, or is damaged. The operator must decide what to do.
    #[error("{path} cannot be used: {reason}")]
    Unusable {
        /// The database.
        path: PathBuf,
        /// Why.
        reason: String,
    },
    /// Writing failed, and a part of the change may be missing. The central stops, because another attempt could hide
    /// the loss.
    #[error("{path} could not be written: {source}")]
    Broken {
        /// The database.
        path: PathBuf,
        /// The error from SQLite.
        source: rusqlite::Error,
    },
}

/// The open database. One thread owns it.
pub struct Store {
    path: PathBuf,
    connection: Connection,
    /// Whether the last change waited in vain for another program. Then the next ones wait for [`BUSY_TIMEOUT_AGAIN`]
    /// only.
    is_impatient: bool,
}

impl Store {
    /// Opens the database, or creates it, and reads all of it: the central's secret for passwords, and all other rows.
    pub fn open(path: &Path) -> Result<(Self, Setup, Rows), StoreError> {
        refuse_lost_database(path)?;
        if rusqlite::version_number() < SQLITE_VERSION_MIN {
            return Err(unusable(path, format!("SQLite {} is too old", rusqlite::version())));
        }
        let mut connection =
            open_database(path, OpenFlags::default()).map_err(|error| unusable(path, error.to_string()))?;
        configure(&connection).map_err(|error| classify(&connection, path, error))?;
        migrate(&mut connection, path)?;
        Self::load(path, connection)
    }

    /// A database in memory, for fuzzing.
    pub(crate) fn in_memory() -> Result<(Self, Setup, Rows), StoreError> {
        let path = Path::new(":memory:");
        let mut connection =
            Connection::open_in_memory().map_err(|error| unusable(path, error.to_string()))?;
        migrate(&mut connection, path)?;
        Self::load(path, connection)
    }

    fn load(path: &Path, connection: Connection) -> Result<(Self, Setup, Rows), StoreError> {
        let setup = load_setup(&connection, path)?;
        let rows = load_rows(&connection).map_err(|error| classify(&connection, path, error))?;
        Ok((Self { path: path.to_owned(), connection, is_impatient: false }, setup, rows))
    }

    /// Makes one change durable.
    pub fn commit(&mut self, change: &Change) -> Result<(), StoreError> {
        let written = write_change(&mut self.connection, change).map_err(|error| {
            let path = self.path.clone();
            match Trouble::of(&self.connection, &error) {
                Trouble::NoRoom => StoreError::Full { path },
                Trouble::Busy => StoreError::Busy { path },
                Trouble::Other => StoreError::Broken { path, source: error },
            }
        });
        let is_impatient = matches!(written, Err(StoreError::Busy { .. }));
        if is_impatient != self.is_impatient {
            self.is_impatient = is_impatient;
            let busy_timeout = if is_impatient { BUSY_TIMEOUT_AGAIN } else { BUSY_TIMEOUT };
            if let Err(error) = self.connection.busy_timeout(busy_timeout) {
                tracing::warn!(%error, "cannot change how long SQLite waits");
            }
        }
        written
    }
}

/// Refuses an empty database file next to a write-ahead log. That database has lost its content, and SQLite would
/// silently start a new one.
fn refuse_lost_database(path: &Path) -> Result<(), StoreError> {
    let length = |path: &Path| std::fs::metadata(path).map_or(0, |meta| meta.len());

    match (length(path), length(&copy::log_path(path))) {
        (0, 1..) => Err(unusable(path, "it is empty beside a write-ahead log: restore it".to_owned())),
        _ => Ok(()),
    }
}

fn configure(connection: &Connection) -> rusqlite::Result<()> {
    connection.busy_timeout(BUSY_TIMEOUT)?;
    let mode: String = connection.query_row("PRAGMA journal_mode = WAL", [], |row| row.get(0))?;
    if mode != "wal" {
        return Err(rusqlite::Error::InvalidParameterName(format!("journal mode {mode}")));
    }
    connection.execute_batch(
        "PRAGMA synchronous = FULL; PRAGMA mmap_size = 0; PRAGMA trusted_schema = OFF; PRAGMA foreign_keys = ON;",
    )
}

fn unusable(path: &Path, reason: String) -> StoreError {
    StoreError::Unusable { path: path.to_owned(), reason }
}

/// What an error of SQLite means while the database is being opened.
fn classify(connection: &Connection, path: &Path, error: rusqlite::Error) -> StoreError {
    match Trouble::of(connection, &error) {
        Trouble::NoRoom => StoreError::Full { path: path.to_owned() },
        Trouble::Busy => StoreError::Busy { path: path.to_owned() },
        Trouble::Other if error.sqlite_error_code() == Some(rusqlite::ErrorCode::SystemIoFailure) => {
            StoreError::Broken { path: path.to_owned(), source: error }
        }
        Trouble::Other => unusable(path, error.to_string()),
    }
}

#[cfg(test)]
mod tests;
