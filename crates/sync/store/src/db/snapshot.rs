//! Copies a database that is in use, for a backup. Copies of its file and its log would be of different moments.

use std::path::Path;

use rusqlite::{Connection, OptionalExtension as _};

use crate::Hash;
use crate::db::checksum::op_is_good;
use crate::db::{Trouble, VerifyReport, connect, read, salvage};

/// Writes all that a database holds at one moment into the empty file `to`, without a sync. Writers go on meanwhile.
pub(crate) fn write(from: &Path, to: &Path) -> Result<(), (Trouble, rusqlite::Error)> {
    let db = connect::open_reader(from).map_err(|e| (Trouble::Other, e))?;
    let written = db.execute("VACUUM INTO ?1", [to.to_string_lossy()]);
    written.map(drop).map_err(|e| (Trouble::of(&db, &e), e))
}

/// As `Db::verify`, for such a copy of a home's database.
pub(crate) fn verify(path: &Path) -> rusqlite::Result<VerifyReport> {
    read::verify_all(&connect::open_reader(path)?)
}

/// The albums in such a copy.
pub(crate) fn albums(path: &Path) -> rusqlite::Result<Vec<Hash>> {
    let db = connect::open_reader(path)?;
    let mut query = db.prepare("SELECT album FROM albums")?;
    query.query_map([], |row| row.get(0))?.collect()
}

/// Calls `on_op(album, hash, bytes)` for each good op of such a copy, which may be damaged. An op may come twice then. Returns
/// whether all rows were good.
pub(crate) fn read_ops(path: &Path, on_op: &mut dyn FnMut(Hash, Hash, &[u8])) -> bool {
    let Ok(db) = connect::open_reader(path) else { return false };
    if scan_ops(&db, on_op).unwrap_or(false) {
        return true;
    }

    for op in salvage::salvage_rows(&db).ops.values() {
        on_op(op.album, op.hash, &op.bytes);
    }
    false
}

/// The quick way, which ends at the first damage. Returns whether there was none.
fn scan_ops(db: &Connection, on_op: &mut dyn FnMut(Hash, Hash, &[u8])) -> rusqlite::Result<bool> {
    let mut query =
        db.prepare("SELECT album, hash, bytes, chk FROM ops LEFT JOIN albums USING (a) ORDER BY n")?;
    let mut rows = query.query([])?;
    let bytes_column = 2;

    while let Some(row) = rows.next()? {
        let album: Hash = row.get(0)?;
        let hash: Hash = row.get(1)?;
        if !op_is_good(&album, &hash, row, bytes_column) {
            return Ok(false);
        }
        on_op(album, hash, row.get_ref(bytes_column)?.as_blob()?);
    }
    Ok(true)
}

/// A small value of such a copy, unchecked.
pub(crate) fn value(path: &Path, space: &str, key: &[u8]) -> rusqlite::Result<Option<Vec<u8>>> {
    let db = connect::open_reader(path)?;
    db.query_row("SELECT value FROM kv WHERE space = ?1 AND key = ?2", (space, key), |row| row.get(0))
        .optional()
}

/// The small values of one space in such a copy, unchecked.
pub(crate) fn values_in(path: &Path, space: &str) -> rusqlite::Result<Vec<Vec<u8>>> {
    let db = connect::open_reader(path)?;
    let mut query = db.prepare("SELECT value FROM kv WHERE space = ?1")?;
    query.query_map([space], |row| row.get(0))?.collect()
}

/// Deletes small values from such a copy. `is_left_out` gets the space and the key of each. Their bytes stay in its free pages.
pub(crate) fn delete_values(path: &Path, is_left_out: &dyn Fn(&str, &[u8]) -> bool) -> rusqlite::Result<()> {
    let mut db = crate::open_database(path, rusqlite::OpenFlags::default())?;
    let transaction = db.transaction()?;

    let keys: Vec<(String, Vec<u8>)> = transaction
        .prepare("SELECT space, key FROM kv")?
        .query_map([], |row| Ok((row.get(0)?, row.get(1)?)))?
        .collect::<rusqlite::Result<_>>()?;
    for (space, key) in keys.iter().filter(|(space, key)| is_left_out(space, key)) {
        transaction.execute("DELETE FROM kv WHERE space = ?1 AND key = ?2", (space, key))?;
    }
    transaction.commit()
}
