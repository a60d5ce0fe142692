//! The table of the signed ops about albums' members.
//!
//! It is created with its first row, and is not among the migrations. So an older central, which has no use for it, still opens
//! the database. That matters where several versions of calotype on one computer take turns at running the built-in central.

use std::sync::Arc;

use crdt::member_ops::{MemberOp, UncheckedOp};
use rusqlite::{Connection, TransactionBehavior, params};

use super::read::{certificate_from_row, query_all};

/// `root`, `device` and `cert` are the signer's certificate.
const CREATE_TABLE: &str = "CREATE TABLE IF NOT EXISTS member_op (
    album BLOB NOT NULL, op TEXT NOT NULL, root BLOB NOT NULL, device BLOB NOT NULL, cert BLOB NOT NULL
) STRICT";

/// Reads the ops in the order in which they were stored.
pub(super) fn load(connection: &Connection) -> rusqlite::Result<Vec<Arc<MemberOp>>> {
    if !connection.table_exists(None, "member_op")? {
        return Ok(Vec::new());
    }

    let ops = query_all(connection, "SELECT op, root, device, cert FROM member_op ORDER BY rowid", |row| {
        Ok(UncheckedOp { op: row.get(0)?, by: certificate_from_row(row, 1)? })
    })?;
    Ok(ops.into_iter().filter_map(UncheckedOp::trust).map(Arc::new).collect())
}

pub(super) fn write(connection: &mut Connection, ops: &[Arc<MemberOp>]) -> rusqlite::Result<()> {
    let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
    transaction.execute_batch(CREATE_TABLE)?;

    for op in ops {
        let UncheckedOp { op: text, by } = &op.text;
        transaction
            .prepare_cached(
                "INSERT INTO member_op (album, op, root, device, cert) VALUES (?1, ?2, ?3, ?4, ?5)",
            )?
            .execute(params![&op.album.0[..], text, &by.root.0[..], &by.device.0[..], &by.sig.0[..]])?;
    }
    transaction.commit()
}
