//! Writes a group of queued tasks to SQLite as one transaction, for the thread that writes the database (`connection.rs`
//! calls it). A task is one caller's writes, or a piece of upkeep.
//!
//! One failure needs special care. SQLite commits in two steps:
//!
//! 1. It appends the transaction to its write-ahead *log* (`calotype.db-wal`) and syncs that.
//! 2. It notes the new pages in the *log's index* (`calotype.db-shm`), which may have to grow for that.
//!
//! If the disk has no room for step 2, SQLite reports a failure, although the transaction is complete in the log. After a
//! crash the next start would find it there and accept it, while its callers were told that it is not stored. So such a
//! transaction is tried once more, and overwritten in the log if it fails again.

use rusqlite::{Connection, TransactionBehavior};

use super::log;
use crate::db::queue::{Task, Work};
use crate::db::sqlite::is_failure_of_log_index;
use crate::db::{Trouble, rows};

/// Writes a group. Returns the number of its writes, or SQLite's error with the kind of trouble that it means.
pub(super) fn write_group(db: &mut Connection, group: &[Task]) -> Result<usize, (Trouble, rusqlite::Error)> {
    let mut outcome = run_transaction(db, group);
    let lacks_room_for_index =
        outcome.as_ref().is_err_and(|e| is_failure_of_log_index(e) && Trouble::of(db, e) == Trouble::NoRoom);
    // Once the log is copied into the database, it starts anew, and needs no larger index.
    if lacks_room_for_index && log::copy_without_waiting(db).is_ok() {
        outcome = run_transaction(db, group);
    }
    outcome.map_err(|e| {
        // `Trouble::of` also asks for the system's last error on this connection. If the copy above has failed, that is the
        // copy's error. This is wanted: a failed sync during the copy must not pass for a full disk.
        let trouble = Trouble::of(db, &e);
        if is_failure_of_log_index(&e) {
            // This fails in step 2 as well, but by then it has done its job.
            let _ = overwrite_failed_transaction(db);
        }
        (trouble, e)
    })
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
            Work::DeleteBad { op_numbers, values } => {
                for &number in op_numbers {
                    write_count += usize::from(rows::delete_bad_op(&change, number)?);
                }
                for value in values {
                    write_count += usize::from(rows::delete_bad_value(&change, value)?);
                }
            }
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
