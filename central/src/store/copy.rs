//! Makes a consistent copy of a central's database, while the central may be writing to it.
//!
//! SQLite's own backup cannot be used. On file systems such as Btrfs, a running central keeps all other programs out of
//! its database (`store::open_database`). So the two files are copied as bytes: first the database, then its write-ahead log.
//!
//! SQLite appends each change to the log, and later copies pages from the log into the database. Whatever it writes to the
//! database during our copy is therefore in the log too, and opening the copy replays the log. This fails only if SQLite starts
//! the log again meanwhile. It then gives the log's header new random numbers (<https://sqlite.org/fileformat2.html#walreset>),
//! and we try again.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use ::store::open_database;
use rusqlite::{Connection, OpenFlags};

use crate::folder::remove_if_there;

/// Length of the header of a write-ahead log.
const LOG_HEADER_BYTES: u64 = 32;
/// How often the files are copied before giving up. The log starts again after about 4 MB of changes.
const ATTEMPTS_MAX: usize = 20;

/// Copies the database `from` into the single new file `to`, and checks the copy. The copy has every change that was acknowledged
/// before this call. Returns the number of accounts in it.
///
/// The process of a central must not call this: closing a file of the database would release SQLite's locks on it.
pub(crate) fn copy_database(from: &Path, to: &Path) -> io::Result<u32> {
    for _ in 0..ATTEMPTS_MAX {
        let before = Generation::read(from)?;
        copy_files(from, to)?;

        if Generation::read(from)? == before {
            return finish_copy(to);
        }
    }
    Err(io::Error::other("the database changes faster than it can be copied"))
}

/// What must stay the same while the files are copied.
#[derive(Debug, PartialEq)]
enum Generation {
    LogHeader(Vec<u8>),
    /// A central that has stopped leaves no log. It could still start and stop again during the copy.
    WithoutLog {
        modified: SystemTime,
    },
}

impl Generation {
    fn read(database: &Path) -> io::Result<Self> {
        let mut header = Vec::new();
        if let Some(log) = open_log(database)? {
            log.take(LOG_HEADER_BYTES).read_to_end(&mut header)?;
        }

        if header.is_empty() {
            return Ok(Self::WithoutLog { modified: std::fs::metadata(database)?.modified()? });
        }
        Ok(Self::LogHeader(header))
    }
}

pub(super) fn log_path(database: &Path) -> PathBuf {
    let mut path = database.as_os_str().to_owned();
    path.push("-wal");
    path.into()
}

fn open_log(database: &Path) -> io::Result<Option<File>> {
    match File::open(log_path(database)) {
        Ok(log) => Ok(Some(log)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

fn copy_files(from: &Path, to: &Path) -> io::Result<()> {
    copy_file(File::open(from)?, to)?;

    match open_log(from)? {
        Some(log) => copy_file(log, &log_path(to)),
        // An earlier attempt may have left one.
        None => remove_if_there(&log_path(to)),
    }
}

fn copy_file(mut source: File, to: &Path) -> io::Result<()> {
    let mut copy = platform::private::file().create(true).truncate(true).open(to)?;
    io::copy(&mut source, &mut copy)?;
    platform::disk::sync(&copy)
}

/// Moves the content of the copied log into the copied database, and checks the result. Returns the number of accounts.
fn finish_copy(copy: &Path) -> io::Result<u32> {
    let connection = open_database(copy, OpenFlags::default()).map_err(io::Error::other)?;

    // Closing would do this too, but would not report a failure.
    connection.query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |_| Ok(())).map_err(io::Error::other)?;

    let verdict: String = query_value(&connection, "PRAGMA integrity_check(1)")?;
    if verdict != "ok" {
        return Err(io::Error::other(format!("the database is damaged: {verdict}")));
    }

    let account_count = query_value(&connection, "SELECT count(*) FROM account")?;
    connection.close().map_err(|(_, error)| io::Error::other(error))?;
    Ok(account_count)
}

fn query_value<T: rusqlite::types::FromSql>(connection: &Connection, query: &str) -> io::Result<T> {
    connection.query_row(query, [], |row| row.get(0)).map_err(io::Error::other)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The copy relies on this behaviour of SQLite.
    #[test]
    fn the_generation_changes_exactly_when_the_log_starts_again() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("central.db");
        let connection = Connection::open(&path).unwrap();
        connection.execute_batch("PRAGMA journal_mode = WAL; CREATE TABLE account (name TEXT)").unwrap();
        let first = Generation::read(&path).unwrap();

        connection.execute_batch("INSERT INTO account VALUES ('a'); PRAGMA wal_checkpoint").unwrap();
        assert_eq!(Generation::read(&path).unwrap(), first);

        connection.execute_batch("INSERT INTO account VALUES ('b')").unwrap();
        assert_ne!(Generation::read(&path).unwrap(), first);
    }
}
