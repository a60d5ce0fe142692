//! Reads the whole database of the central server, once, when [`super::Store::open`] opens it. From then on the central answers
//! from memory. `schema.rs` describes the tables. The numbers in `row.get(…)` are positions in the `SELECT` above them.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use crdt::id::{AlbumId, PublicKey, Signature, UserId};
use crdt::keys::{Certificate, Revocation};
use crdt::member_ops::UncheckedOp;
use rusqlite::{Connection, OptionalExtension as _, Row, params};
use serde::de::DeserializeOwned;

use super::{StoreError, classify, unusable};
use crate::password::Setup;
use crate::proto::AlbumEntry;
use crate::registry::{AccountRow, DeviceRow, Guess, MailboxRow, Rows, Taken};

/// Reads the central's secret for passwords, or makes one if there is none.
pub(super) fn load_setup(connection: &Connection, path: &Path) -> Result<Setup, StoreError> {
    let stored: Option<Vec<u8>> = connection
        .query_row("SELECT value FROM secret WHERE name = 'opaque'", [], |row| row.get(0))
        .optional()
        .map_err(|error| classify(connection, path, error))?;
    if let Some(bytes) = stored {
        return Setup::from_bytes(&bytes)
            .map_err(|_| unusable(path, "its password secret is damaged".to_owned()));
    }
    let setup = Setup::generate();
    connection
        .execute("INSERT INTO secret (name, value) VALUES ('opaque', ?1)", params![&setup.to_bytes()[..]])
        .map_err(|error| classify(connection, path, error))?;
    Ok(setup)
}

pub(super) fn load_rows(connection: &Connection) -> rusqlite::Result<Rows> {
    let accounts = query_all(connection, "SELECT name, root, password, escrow FROM account", |row| {
        let (name, root) = (row.get(0)?, PublicKey(row.get(1)?));
        Ok(AccountRow { name, root, password: row.get(2)?, escrow: row.get(3)? })
    })?;
    let devices = query_all(connection, "SELECT root, device, sig, label FROM device", |row| {
        Ok(DeviceRow { cert: certificate_from_row(row, 0)?, label: row.get(3)? })
    })?;
    let revoked = query_all(connection, "SELECT root, device, sig FROM revoked", |row| {
        // A revocation has the same three columns as a certificate.
        let Certificate { root, device, sig } = certificate_from_row(row, 0)?;
        Ok(Revocation { root, device, sig })
    })?;
    let select_albums = "SELECT album, owner, name, list, sig, root, device, cert FROM album";
    let albums = query_all(connection, select_albums, |row| {
        Ok(AlbumEntry {
            album: AlbumId(row.get(0)?),
            owner: UserId(row.get(1)?),
            name: row.get(2)?,
            list: row.get(3)?,
            sig: Signature(row.get(4)?),
            cert: certificate_from_row(row, 5)?,
        })
    })?;
    let ops = query_all(connection, "SELECT op, root, device, cert FROM member_op ORDER BY rowid", |row| {
        Ok(UncheckedOp { op: row.get(0)?, by: certificate_from_row(row, 1)? })
    })?;
    let member_ops = ops.into_iter().filter_map(UncheckedOp::trust).map(Arc::new).collect();
    Ok(Rows { accounts, devices, revoked, albums, member_ops, mailboxes: load_mailboxes(connection)? })
}

/// Reads the mailboxes, one for each invitation code, with the *guesses*: the attempts that people made to use the code.
fn load_mailboxes(connection: &Connection) -> rusqlite::Result<Vec<MailboxRow>> {
    let select_guesses = "SELECT number, device, body, answered, ended FROM guess ORDER BY number, nth";
    let guesses = query_all(connection, select_guesses, |row| Ok((row.get(0)?, guess_from_row(row)?)))?;
    let mut guesses_of_mailbox: BTreeMap<u32, Vec<Guess>> = BTreeMap::new();
    for (number, guess) in guesses {
        guesses_of_mailbox.entry(number).or_default().push(guess);
    }
    let select_mailboxes = "SELECT number, opener, kind, album, boxes, until_ms, uses, closed FROM mailbox";
    query_all(connection, select_mailboxes, |row| {
        let number = row.get(0)?;
        Ok(MailboxRow {
            number,
            opener: UserId(row.get(1)?),
            kind: enum_from_word(row, 2)?,
            album: row.get::<_, Option<[u8; 32]>>(3)?.map(AlbumId),
            boxes: from_json(row, 4)?,
            until_ms: row.get::<_, i64>(5)?.unsigned_abs(),
            uses: row.get(6)?,
            guesses: guesses_of_mailbox.remove(&number).unwrap_or_default(),
            closed: row.get(7)?,
        })
    })
}

/// Reads a guess from the columns number, device, body, answered, ended.
fn guess_from_row(row: &Row<'_>) -> rusqlite::Result<Guess> {
    let device: Option<[u8; 32]> = row.get(1)?;
    let ended: Option<String> = row.get(4)?;
    Ok(Guess {
        by: Taken { device: device.map(PublicKey), body: row.get(2)? },
        answered: row.get(3)?,
        end: ended.map(|_| enum_from_word(row, 4)).transpose()?,
    })
}

/// Reads a certificate from three columns, from `first` on: the user's root key, the device's key, the root's signature.
fn certificate_from_row(row: &Row<'_>, first: usize) -> rusqlite::Result<Certificate> {
    Ok(Certificate {
        root: PublicKey(row.get(first)?),
        device: PublicKey(row.get(first + 1)?),
        sig: Signature(row.get(first + 2)?),
    })
}

fn query_all<T>(
    connection: &Connection,
    query: &str,
    read: impl FnMut(&Row<'_>) -> rusqlite::Result<T>,
) -> rusqlite::Result<Vec<T>> {
    connection.prepare(query)?.query_map([], read)?.collect()
}

/// Reads an enum from a column that has the word for one of its variants.
fn enum_from_word<T: DeserializeOwned>(row: &Row<'_>, column: usize) -> rusqlite::Result<T> {
    let word: String = row.get(column)?;
    serde_json::from_value(serde_json::Value::String(word)).map_err(|error| unreadable(column, error))
}

fn from_json<T: DeserializeOwned>(row: &Row<'_>, column: usize) -> rusqlite::Result<T> {
    let text: String = row.get(column)?;
    serde_json::from_str(&text).map_err(|error| unreadable(column, error))
}

fn unreadable(column: usize, error: serde_json::Error) -> rusqlite::Error {
    rusqlite::Error::FromSqlConversionFailure(column, rusqlite::types::Type::Text, Box::new(error))
}
