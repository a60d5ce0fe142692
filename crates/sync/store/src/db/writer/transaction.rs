//! Writes a group of queued tasks to SQLite as one transaction, for the thread that writes the database (`connection.rs`
//! calls it). A task is one caller's writes, or a piece of upkeep.
//!
//! One failure needs special care. SQLite commits in two steps:
//!
//! 1. It appends the transaction to its write-ahead *log* (`calotype.db-wal`) and syncs that.
//! 2. It notes the new pages in the *log's index* (`calotype.db-shm`), which may have to grow for that.
//!
//! If the disk has no room for step 2, SQLite reports a failure, although the transaction is complete in the log. After a
//! crash the next start would find it there and accept it, while its callers were told that it is not stored. So
//! [`write_group`] empties the log into the database and tries once more. If the transaction still is not stored, it is
//! overwritten in the log.

use rusqlite::{Connection, TransactionBehavior};

use super::log;
use crate::db::queue::{Task, Work};
use crate::db::sqlite::is_failure_of_log_index;
use crate::db::{Trouble, rows};

/// Writes a group. Returns the number of its writes, or SQLite's error with what it means: no room, a lock, or anything else.
pub(super) fn write_group(db: &mut Connection, group: &[Task]) -> Result<usize, (Trouble, rusqlite::Error)> {
    let mut outcome = run_transaction(db, group);
    let lacks_room_for_index =
        outcome.as_ref().is_err_and(|e| is_failure_of_log_index(e) && Trouble::of(db, e) == Trouble::NoRoom);
    // Once the log is copied into the database, it starts anew, and needs no larger index.
    if lacks_room_for_index && log::copy_without_waiting(db).is_ok() {
        outcome = run_transaction(db, group);
    }
    outcome.map_err(|error| (clean_up_after(db, &error), error))
}

/// Makes sure that a failed transaction does not stay valid in the log. Returns what its error means.
fn clean_up_after(db: &mut Connection, error: &rusqlite::Error) -> Trouble {
    // `Trouble::of` also looks at the operating system's last error on this connection. If copying the log has failed, it finds
    // the error of the copy. This is wanted: a failed sync during the copy must not pass for a full disk.
    let trouble = Trouble::of(db, error);
    if is_failure_of_log_index(error) {
        // The error is ignored: this commit fails in step 2 as well, but its step 1 has overwritten the log by then.
        let _ = overwrite_failed_transaction(db);
    }
    trouble
}

/// Stores a group in one transaction. Returns the number of its writes. After an error the transaction is dropped,
/// which rolls it back.
fn run_transaction(db: &mut Connection, group: &[Task]) -> rusqlite::Result<usize> {
    let change = db.transaction_with_behavior(TransactionBehavior::Immediate)?;
    let mut write_count = 0;
    for task in group {
        match &task.work {
            Work::Batch(batch) => {
                batch.iter().try_for_each(|write| rows::apply(&change, write))?;
                write_count += batch.len();
            }
            // Limits the size of the database file. Tests imitate a full disk with it.
            &Work::LimitPages(pages) => {
                change.query_row(&format!("PRAGMA max_page_count({pages})"), [], |_| Ok(()))?;
            }
        }
    }
    change.commit()?;
    Ok(write_count)
}

/// Commits a transaction of one page that changes nothing: it sets the schema version to what it is. SQLite puts it where
/// the failed transaction begins in the log, so it needs no new room, and it makes that transaction invalid.
fn overwrite_failed_transaction(db: &mut Connection) -> rusqlite::Result<()> {
    let change = db.transaction_with_behavior(TransactionBehavior::Immediate)?;
    let version: u32 = change.pragma_query_value(None, "user_version", |row| row.get(0))?;
    change.pragma_update(None, "user_version", version)?;
    change.commit()
}
