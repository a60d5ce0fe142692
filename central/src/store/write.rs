//! Turns each kind of [`Change`] into SQL for the central server's database. [`super::Store::commit`] calls [`write_change`].
//! The change was checked before, so nothing is checked here. `schema.rs` describes the tables.
//!
//! A *mailbox* is an invitation code, and a *guess* is an attempt to use it. The `boxes` of a mailbox hold what the inviters'
//! devices need to answer a guess.

use crdt::keys::{Certificate, Revocation};
use rusqlite::{Connection, ToSql, Transaction, TransactionBehavior, params};
use serde::Serialize;

use crate::registry::{Change, Taken};

/// Writes a change in one transaction. It takes the lock at its beginning, so that nothing is done yet if another
/// program has it.
pub(super) fn write_change(connection: &mut Connection, change: &Change) -> rusqlite::Result<()> {
    let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
    execute_change(&transaction, change)?;
    transaction.commit()
}

fn execute_change(transaction: &Transaction<'_>, change: &Change) -> rusqlite::Result<()> {
    let execute = |statement: &str, values: &[&dyn ToSql]| {
        transaction.prepare_cached(statement)?.execute(values).map(drop)
    };
    let insert_device = |Certificate { root, device, sig }: &Certificate| {
        let statement = "INSERT INTO device (root, device, sig) VALUES (?1, ?2, ?3)";
        execute(statement, params![&root.0[..], &device.0[..], &sig.0[..]])
    };
    match change {
        Change::Account { name, password, cert } => {
            let statement = "INSERT INTO account (name, root, password) VALUES (?1, ?2, ?3)";
            execute(statement, params![name, &cert.root.0[..], password])?;
            insert_device(cert)
        }
        // `escrow` is the user's root key, encrypted under the old password.
        Change::Password { name, password } => execute(
            "UPDATE account SET password = ?2, escrow = NULL WHERE name = ?1",
            params![name, password],
        ),
        Change::Device { cert } => insert_device(cert),
        Change::MemberOps(ops) => ops.iter().try_for_each(|op| {
            let Certificate { root, device, sig } = &op.text.by;
            execute(
                "INSERT INTO member_op (album, op, root, device, cert) VALUES (?1, ?2, ?3, ?4, ?5)",
                params![&op.album.0[..], op.text.op, &root.0[..], &device.0[..], &sig.0[..]],
            )
        }),
        Change::Label { cert, label } => execute(
            "UPDATE device SET label = ?3 WHERE root = ?1 AND device = ?2",
            params![&cert.root.0[..], &cert.device.0[..], label],
        ),
        Change::Revoke(Revocation { root, device, sig }) => execute(
            "INSERT INTO revoked (root, device, sig) VALUES (?1, ?2, ?3)",
            params![&root.0[..], &device.0[..], &sig.0[..]],
        ),
        Change::Escrow { name, sealed } => {
            execute("UPDATE account SET escrow = ?2 WHERE name = ?1", params![name, sealed])
        }
        Change::Application(_) => Ok(()),
        Change::List(entry) => execute(
            "INSERT OR REPLACE INTO album (album, owner, name, list, sig, root, device, cert)
             VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)",
            params![
                &entry.album.0[..],
                &entry.owner.0[..],
                entry.name,
                entry.list,
                &entry.sig.0[..],
                &entry.cert.root.0[..],
                &entry.cert.device.0[..],
                &entry.cert.sig.0[..],
            ],
        ),
        Change::MailboxOpen(row) => execute(
            "INSERT INTO mailbox (number, opener, kind, album, boxes, until_ms, uses)
             VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)",
            params![
                row.number,
                &row.opener.0[..],
                word_of(&row.kind),
                row.album.as_ref().map(|album| &album.0[..]),
                serde_json::to_string(&row.boxes).expect("our types always serialise"),
                i64::try_from(row.until_ms).unwrap_or(i64::MAX),
                row.uses,
            ],
        ),
        // The guesses of a mailbox are numbered from 0, so the new one's number is their count.
        Change::MailboxTake { number, taken: Taken { device, body } } => execute(
            "INSERT INTO guess (number, nth, device, body)
             SELECT ?1, count(*), ?2, ?3 FROM guess WHERE number = ?1",
            params![number, device.as_ref().map(|device| &device.0[..]), &body[..]],
        ),
        Change::MailboxAnswer { guess_id } => execute(
            "UPDATE guess SET answered = 1 WHERE number = ?1 AND nth = ?2",
            params![guess_id.number, guess_id.nth as i64],
        ),
        Change::MailboxEnd { guess_id, end } => {
            let set_end = "UPDATE guess SET ended = ?3 WHERE number = ?1 AND nth = ?2";
            execute(set_end, params![guess_id.number, guess_id.nth as i64, word_of(end)])?;
            // The boxes are deleted with the last guess, since nobody will answer for the mailbox any more.
            execute(
                "UPDATE mailbox SET boxes = '[]' WHERE number = ?1
                 AND uses <= (SELECT count(*) FROM guess WHERE number = ?1 AND ended IS NOT NULL)",
                params![guess_id.number],
            )
        }
        Change::MailboxClose { number } => {
            execute("UPDATE mailbox SET closed = 1, boxes = '[]' WHERE number = ?1", params![number])
        }
        Change::MailboxForget { numbers } => numbers.iter().try_for_each(|number| {
            execute("DELETE FROM guess WHERE number = ?1", params![number])?;
            execute("DELETE FROM mailbox WHERE number = ?1", params![number])
        }),
    }
}

/// The word for an enum's variant, the same as in messages.
fn word_of<T: Serialize>(value: &T) -> String {
    match serde_json::to_value(value) {
        Ok(serde_json::Value::String(word)) => word,
        _ => unreachable!("these enums are words"),
    }
}
