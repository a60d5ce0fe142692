//! How SQLite opens a file, and what its failures mean. All three programs use this for their databases: the album program,
//! the central server and the job service.
//!
//! The *log* is SQLite's write-ahead log, a file beside the database (`-wal`). The *log's index* (`-shm`) says where in the
//! log each page is.

use std::path::Path;

use rusqlite::{Connection, ErrorCode, OpenFlags, ffi};

/// Bytes of one page of SQLite.
pub(super) const PAGE_BYTES: usize = 4096;

/// Opens a database.
///
/// SQLite keeps the log's index in a file beside the database (`-shm`) and maps it into memory. Some file systems
/// copy a page when it is written. On a full disk they have no room for that, not even for a page that was there
/// before, and the kernel ends the process (SIGBUS). On these the index is kept in memory alone. Other programs then
/// cannot open the database while this process has it open.
pub fn open(path: &Path, flags: OpenFlags) -> rusqlite::Result<Connection> {
    let folder = path.parent().filter(|folder| folder.as_os_str() != "");
    let db = if platform::disk::copies_on_write(folder.unwrap_or(Path::new("."))) {
        Connection::open_with_flags_and_vfs(path, flags, "unix-excl")
    } else {
        Connection::open_with_flags(path, flags)
    }?;
    // On macOS a plain sync leaves the data in the drive's cache, where a power cut loses it. Other systems ignore these settings.
    db.execute_batch("PRAGMA fullfsync = ON; PRAGMA checkpoint_fullfsync = ON;")?;
    Ok(db)
}

/// What a failure of SQLite means, sorted by what to do next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trouble {
    /// There is no room: the disk or the user's quota is full, or the file may not grow any more. Nothing of the
    /// change is stored, and the next one may fit.
    NoRoom,
    /// Another program holds the database, for example with a long `VACUUM`. Nothing was tried; it can be tried again.
    Busy,
    /// Anything else. After a failed sync nobody knows what is on the disk: never try again.
    Other,
}

/// Failures that can mean a lack of room, since SQLite makes a file longer there. SQLite itself reports only `ENOSPC`
/// of a plain write as a full disk (`unixWrite`), and anything else as an I/O error. The last three concern the log's
/// index, a file beside the database (`-shm`).
const GROWING_FAILURES: [i32; 4] =
    [ffi::SQLITE_IOERR_WRITE, ffi::SQLITE_IOERR_SHMOPEN, ffi::SQLITE_IOERR_SHMSIZE, ffi::SQLITE_IOERR_SHMMAP];

impl Trouble {
    /// Sorts a failure. This must be called before anything else fails on the connection, as that keeps only the last
    /// reason of the system.
    pub fn of(db: &Connection, error: &rusqlite::Error) -> Trouble {
        let Some(&ffi::Error { code, extended_code }) = error.sqlite_error() else { return Trouble::Other };
        // SQLite creates the log and its index when the connection is first used, so even an open one can fail with
        // `CannotOpen`.
        let may_lack_room = code == ErrorCode::CannotOpen || GROWING_FAILURES.contains(&extended_code.get());
        match code {
            ErrorCode::DiskFull => Trouble::NoRoom,
            ErrorCode::DatabaseBusy | ErrorCode::DatabaseLocked => Trouble::Busy,
            _ if may_lack_room && crate::files::is_full(&system_error(db)) => Trouble::NoRoom,
            _ => Trouble::Other,
        }
    }
}

/// The system's reason for the last I/O error of this connection.
#[allow(unsafe_code, reason = "rusqlite has no safe way to ask")]
fn system_error(db: &Connection) -> std::io::Error {
    // SAFETY: the handle is that of an open connection, which is borrowed here; the call reads one number of it.
    std::io::Error::from_raw_os_error(unsafe { ffi::sqlite3_system_errno(db.handle()) })
}

/// Whether the log's index could not be opened or made larger. `writer/transaction.rs` treats such a failure specially.
pub(super) fn is_failure_of_log_index(error: &rusqlite::Error) -> bool {
    let [_, index_failures @ ..] = GROWING_FAILURES;
    error.sqlite_extended_error_code().is_some_and(|code| index_failures.contains(&code))
}
