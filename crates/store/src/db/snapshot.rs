//! Copies a database that is in use, for a backup. Copies of its file and its log would be of different moments.

use std::path::Path;

use crate::Hash;
use crate::db::{Trouble, VerifyReport, connect, read};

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
