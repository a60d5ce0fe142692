//! The SQL statements that change rows of the database. They run inside the caller's transaction: that of the writing
//! thread, or that of a rebuild.
//!
//! An *op* is one edit of an album, and a row of the table `ops`. There `n` is its arrival number, and `a` is the short
//! number that the table `albums` gives to its album. Small *values* are rows of `kv`, by space (the kind of value) and
//! key. Each row has a checksum in `chk`; a row is *good* if that matches, and *damaged* if not.

use rusqlite::{Connection, OptionalExtension, params};

use crate::Hash;
use crate::db::Write;
use crate::db::checksum::{op_chk, op_is_good, value_chk};
use crate::db::schema::OPS_BY_HASH;

/// Applies one write inside the caller's transaction.
pub(super) fn apply(db: &Connection, write: &Write) -> rusqlite::Result<()> {
    match write {
        Write::Op { album, hash, bytes } => insert_op(db, album, hash, bytes),
        Write::Put { space, key, value } => put_value(db, space, key, value),
        Write::Delete { space, key } => {
            db.prepare_cached("DELETE FROM kv WHERE space = ?1 AND key = ?2")?
                .execute(params![space, key])?;
            Ok(())
        }
        Write::DropAlbum { album } => {
            if let Some(album_n) = album_number(db, album)? {
                db.prepare_cached("DELETE FROM ops WHERE a = ?1")?.execute([album_n])?;
                db.prepare_cached("DELETE FROM albums WHERE a = ?1")?.execute([album_n])?;
            }
            Ok(())
        }
    }
}

fn insert_op(db: &Connection, album: &Hash, hash: &Hash, bytes: &[u8]) -> rusqlite::Result<()> {
    let album_n = match album_number(db, album)? {
        Some(album_n) => album_n,
        None => {
            db.prepare_cached("INSERT INTO albums(album) VALUES (?1)")?.execute([album])?;
            db.last_insert_rowid()
        }
    };
    let chk = op_chk(album, hash, bytes);
    let inserted_rows = db
        .prepare_cached(
            "INSERT INTO ops(a, hash, bytes, chk) VALUES (?1, ?2, ?3, ?4) ON CONFLICT DO NOTHING",
        )?
        .execute(params![album_n, hash, bytes, chk])?;
    match inserted_rows {
        // An op with this hash is there already.
        0 => replace_if_damaged(db, album_n, album, hash, bytes),
        _ => Ok(()),
    }
}

/// An op arrived again. The stored row is left alone if it is good. If it is damaged, it is replaced by this good
/// copy.
fn replace_if_damaged(
    db: &Connection,
    album_n: i64,
    album: &Hash,
    hash: &Hash,
    bytes: &[u8],
) -> rusqlite::Result<()> {
    let n: i64 = db
        .prepare_cached("SELECT n FROM ops WHERE a = ?1 AND hash = ?2")?
        .query_row(params![album_n, hash], |row| row.get(0))?;
    // The index led to this row. Whether it is good is decided by the row itself.
    let (stored_hash, is_good) = db
        .prepare_cached("SELECT hash, bytes, chk FROM ops NOT INDEXED WHERE n = ?1")?
        .query_row([n], |row| Ok((row.get::<_, Hash>(0).ok(), op_is_good(album, hash, row, 1))))?;
    let has_right_hash = stored_hash == Some(*hash);
    if is_good && has_right_hash {
        return Ok(());
    }
    // SQLite refuses to change a hash that the index does not have. So the index is dropped and made again.
    if !has_right_hash {
        db.execute_batch("DROP INDEX ops_by_hash")?;
    }
    db.prepare_cached("UPDATE ops SET hash = ?2, bytes = ?3, chk = ?4 WHERE n = ?1")?.execute(params![
        n,
        hash,
        bytes,
        op_chk(album, hash, bytes)
    ])?;
    if !has_right_hash {
        db.execute_batch(OPS_BY_HASH)?;
    }
    tracing::warn!(n, "a damaged op was replaced by a good copy");
    Ok(())
}

pub(super) fn put_value(db: &Connection, space: &str, key: &[u8], value: &[u8]) -> rusqlite::Result<()> {
    let chk = value_chk(space, key, value);
    db.prepare_cached("INSERT OR REPLACE INTO kv(space, key, value, chk) VALUES (?1, ?2, ?3, ?4)")?
        .execute(params![space, key, value, chk])?;
    Ok(())
}

/// The short number that stands for an album in its rows.
pub(super) fn album_number(db: &Connection, album: &Hash) -> rusqlite::Result<Option<i64>> {
    db.prepare_cached("SELECT a FROM albums WHERE album = ?1")?.query_row([album], |r| r.get(0)).optional()
}

/// An arrival number or a count as SQLite's signed integer. One beyond its range becomes the largest, which is behind every row.
pub(super) fn to_sql(n: u64) -> i64 {
    i64::try_from(n).unwrap_or(i64::MAX)
}

/// An arrival number or a count from SQLite. Neither is below 0 unless the file is damaged.
pub(super) fn from_sql(n: i64) -> u64 {
    u64::try_from(n).unwrap_or(0)
}
