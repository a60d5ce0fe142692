//! Opens SQLite connections to the database in a user's data folder (the *home*), all with the same safe settings.
//!
//! [`open_writer`] is called once, at the start. It creates the file if there is none, checks that the file is calotype's,
//! turns on SQLite's write-ahead *log*, and brings the tables up to date (`schema.rs`). [`open_reader`] opens further
//! connections for reading. [`create`] and [`open_damaged`] serve the repair of a damaged database (`rebuild.rs`).

use std::io;
use std::path::Path;
use std::time::Duration;

use rusqlite::config::DbConfig;
use rusqlite::{Connection, ErrorCode, OpenFlags, OptionalExtension as _};

use crate::Home;
use crate::db::schema::{FileMarks, NEWEST_SCHEMA, migrate};
use crate::db::{OpenError, Recovered, Trouble, sqlite};
use crate::files;

/// The oldest SQLite that is accepted. 3.51.3 mends a reset of the log that could corrupt the file.
const SQLITE_MIN: i32 = 3_051_003;
/// How long a connection waits for a lock that another one holds, unless the writer shortens it.
pub(super) const BUSY_WAIT: Duration = Duration::from_secs(5);
/// Page cache of the writer, in KiB.
const WRITER_CACHE_KIB: i64 = 8 * 1024;
/// Page cache of one reader, in KiB.
const READER_CACHE_KIB: i64 = 2 * 1024;

/// Opens the writer's connection, creating or migrating the file.
pub(super) fn open_writer(home: &Home) -> Result<(Connection, Recovered), OpenError> {
    check_library_version(rusqlite::version_number())?;
    let path = home.database();
    let other_error = |source: rusqlite::Error| match source.sqlite_error_code() {
        Some(ErrorCode::NotADatabase) => OpenError::NotOurs { path: path.clone() },
        _ => OpenError::Sqlite { path: path.clone(), source },
    };
    let sqlite_error = |db: &Connection, source| match Trouble::of(db, &source) {
        Trouble::NoRoom => OpenError::DiskFull { path: path.clone() },
        Trouble::Busy => OpenError::Busy { path: path.clone() },
        Trouble::Other => other_error(source),
    };
    let io_error = |source: io::Error| match files::is_full(&source) {
        true => OpenError::DiskFull { path: path.clone() },
        false => OpenError::Io { path: path.clone(), source },
    };
    let file = platform::private::file().create(true).truncate(false).open(&path);
    let created = file.and_then(|file| file.metadata()).map_err(io_error)?.len() == 0;
    let wal_bytes = std::fs::metadata(path.with_extension("db-wal")).map_or(0, |about| about.len());
    let mut db = sqlite::open(&path, OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_NO_MUTEX)
        .map_err(other_error)?;
    configure(&db, WRITER_CACHE_KIB).map_err(|e| sqlite_error(&db, e))?;
    let file_marks = FileMarks::read(&db).map_err(|e| sqlite_error(&db, e))?;
    let schema = file_marks.check(&path, created)?;
    switch_to_wal(&db).map_err(|e| sqlite_error(&db, e))?;
    migrate(&mut db, schema).map_err(|e| sqlite_error(&db, e))?;
    files::sync_dir(home.path()).map_err(io_error)?;
    // A new database was not migrated from an older schema.
    let schema = if created { NEWEST_SCHEMA } else { schema };
    Ok((db, Recovered { created, wal_bytes, schema }))
}

pub(super) fn open_reader(path: &Path) -> rusqlite::Result<Connection> {
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let db = sqlite::open(path, flags)?;
    configure(&db, READER_CACHE_KIB)?;
    Ok(db)
}

/// Makes a new database with the present schema and nothing in it, without a log. It belongs into `tmp/` until it is
/// filled.
pub(super) fn create(path: &Path) -> Result<Connection, (Trouble, rusqlite::Error)> {
    let mut db = sqlite::open(path, OpenFlags::default()).map_err(|e| (Trouble::Other, e))?;
    let empty_schema = 0;
    configure(&db, WRITER_CACHE_KIB)
        .and_then(|()| migrate(&mut db, empty_schema))
        .map_err(|e| (Trouble::of(&db, &e), e))?;
    Ok(db)
}

/// Opens a copy of a database that may be damaged anywhere.
pub(super) fn open_damaged(path: &Path) -> rusqlite::Result<Connection> {
    let db = sqlite::open(path, OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_NO_MUTEX)?;
    configure(&db, WRITER_CACHE_KIB)?;
    Ok(db)
}

fn check_library_version(found: i32) -> Result<(), OpenError> {
    if found < SQLITE_MIN { Err(OpenError::OldSqlite { found, wanted: SQLITE_MIN }) } else { Ok(()) }
}

/// Sets up a connection. This comes before anything is read of a file that may be hostile.
fn configure(db: &Connection, cache_kib: i64) -> rusqlite::Result<()> {
    db.busy_timeout(BUSY_WAIT)?;
    db.set_db_config(DbConfig::SQLITE_DBCONFIG_TRUSTED_SCHEMA, false)?;
    db.set_db_config(DbConfig::SQLITE_DBCONFIG_DEFENSIVE, true)?;
    db.pragma_update(None, "cell_size_check", true)?;
    db.pragma_update(None, "foreign_keys", true)?;
    db.pragma_update(None, "synchronous", "FULL")?;
    db.pragma_update(None, "temp_store", "MEMORY")?;
    // SQLite takes a negative size as KiB, a positive one as pages.
    db.pragma_update(None, "cache_size", -cache_kib)?;
    // These two settings answer with a row. SQLite must not copy the log by itself, as the writer chooses the moment.
    db.pragma_update_and_check(None, "mmap_size", 0, |_| Ok(())).optional()?;
    db.pragma_update_and_check(None, "wal_autocheckpoint", 0, |_| Ok(())).optional()?;
    Ok(())
}

fn switch_to_wal(db: &Connection) -> rusqlite::Result<()> {
    let mode: String = db.pragma_update_and_check(None, "journal_mode", "WAL", |r| r.get(0))?;
    match mode.eq_ignore_ascii_case("wal") {
        true => Ok(()),
        // The file system has no shared memory or no locks.
        false => Err(rusqlite::Error::SqliteFailure(
            rusqlite::ffi::Error::new(rusqlite::ffi::SQLITE_CANTOPEN),
            Some(format!("journal mode stays {mode}: this file system cannot hold a WAL database")),
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn home() -> (tempfile::TempDir, Home) {
        let dir = tempfile::tempdir().unwrap();
        let home = Home::open(&dir.path().join("h"), Duration::ZERO).unwrap();
        (dir, home)
    }

    #[test]
    fn a_library_one_patch_too_old_is_refused() {
        assert!(check_library_version(SQLITE_MIN).is_ok());
        let refused = check_library_version(SQLITE_MIN - 1).unwrap_err();
        assert_eq!(refused.to_string(), "SQLite 3051002 is older than 3051003");
    }

    #[test]
    fn connections_are_set_as_the_design_says() {
        let (_dir, home) = home();
        let (writer, recovered) = open_writer(&home).unwrap();
        assert_eq!(recovered, Recovered { created: true, wal_bytes: 0, schema: 2 });
        for db in [&writer, &open_reader(&home.database()).unwrap()] {
            let is = |name: &str| -> i64 { db.pragma_query_value(None, name, |r| r.get(0)).unwrap() };
            assert_eq!(is("synchronous"), 2, "FULL");
            assert_eq!((is("fullfsync"), is("checkpoint_fullfsync")), (1, 1));
            assert_eq!(is("trusted_schema"), 0);
            assert_eq!(is("foreign_keys"), 1);
            assert_eq!(is("busy_timeout"), 5000);
            assert_eq!(is("wal_autocheckpoint"), 0);
            let mmap: Option<i64> = db.pragma_query_value(None, "mmap_size", |r| r.get(0)).ok();
            assert_eq!(mmap.unwrap_or(0), 0);
            let mode: String = db.pragma_query_value(None, "journal_mode", |r| r.get(0)).unwrap();
            assert_eq!(mode, "wal");
        }
    }

    #[test]
    fn another_programs_or_a_newer_file_is_refused_unchanged() {
        let (_dir, home) = home();
        let foreign = Connection::open(home.database()).unwrap();
        foreign.execute_batch("CREATE TABLE theirs(x)").unwrap();
        drop(foreign);
        let before = std::fs::read(home.database()).unwrap();
        assert!(matches!(open_writer(&home), Err(OpenError::NotOurs { .. })));
        assert_eq!(std::fs::read(home.database()).unwrap(), before);

        platform::scratch::remove_file(home.database()).unwrap();
        let (db, _) = open_writer(&home).unwrap();
        db.pragma_update(None, "user_version", NEWEST_SCHEMA + 1).unwrap();
        drop(db);
        assert!(matches!(open_writer(&home), Err(OpenError::Newer { found: 3, known: 2, .. })));

        std::fs::write(home.database(), vec![7; 8192]).unwrap();
        assert!(matches!(open_writer(&home), Err(OpenError::NotOurs { .. })));
    }
}
