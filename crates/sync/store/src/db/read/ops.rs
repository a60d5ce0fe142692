//! Reads the edits of albums (*ops*) from the database, above all when an album is loaded ([`Db::ops`]).
//!
//! In the table `ops`, `n` is an op's *arrival number*, which counts over all albums, and `a` is the short number that the
//! table `albums` gives to its album. Two indices lead to an album's ops: `ops_in_order` by arrival, and `ops_by_hash`.
//!
//! The file may be damaged. So a row is handed out only if its checksum (`chk`) matches, and some queries tell SQLite which
//! index to use, so that a damaged one cannot hide rows unnoticed.

use rusqlite::{Connection, OptionalExtension, params};

use crate::Hash;
use crate::db::checksum::op_is_good;
use crate::db::rows::{album_number, from_sql, to_sql};
use crate::db::{BadOp, Db, Loaded, ReadError};

/// Most ops that one query reads (a *slice*). SQLite cannot empty its write-ahead log while a query is open, so a slow
/// caller must not keep one open for long.
const SLICE_OPS: u32 = 1024;

impl Db {
    /// Calls `on_op(n, hash, bytes)` for an album's ops from arrival number `from` on, in the order of arrival.
    /// Arrival numbers grow but have gaps, as they are counted over all albums. Damaged rows are skipped and listed.
    /// `on_op` may call the store, and ops that are committed meanwhile are seen too. What was handed over before an
    /// error is good.
    pub fn ops(
        &self,
        album: &Hash,
        from: u64,
        on_op: &mut dyn FnMut(u64, Hash, &[u8]),
    ) -> Result<Loaded, ReadError> {
        self.reader.with_connection(|db| {
            let mut loaded = Loaded { next: from, ..Loaded::default() };
            // This reads the table itself, so that a damaged index cannot hide an album.
            let album_n: Option<i64> = db
                .prepare_cached("SELECT a FROM albums NOT INDEXED WHERE album = ?1")?
                .query_row([album], |row| row.get(0))
                .optional()?;
            let Some(album_n) = album_n else { return Ok(loaded) };
            // One flipped bit in an index can hide rows without any error. `read_slice` goes by `ops_in_order`,
            // so the rows are counted by the other index.
            let expected_ops = db
                .prepare_cached("SELECT count(*) FROM ops INDEXED BY ops_by_hash WHERE a = ?1 AND n >= ?2")?
                .query_row(params![album_n, to_sql(from)], |row| row.get(0).map(from_sql))?;
            loop {
                let slice_begin = loaded.next;
                let row_count = read_slice(db, album_n, album, &mut loaded, on_op)?;
                // With a damaged index even a full slice may bring no progress.
                if row_count != SLICE_OPS || loaded.next <= slice_begin {
                    break;
                }
            }
            // There may be more ops than were counted, since some are committed meanwhile.
            loaded.hidden = expected_ops.saturating_sub(loaded.ops + loaded.bad.len() as u64);
            Ok(loaded)
        })
    }

    /// Reads and checks up to 1,024 ops of an album from arrival number `from` on. Returns the hashes of the good
    /// ones too. When none are seen, the album is done.
    pub fn check_some(&self, album: &Hash, from: u64) -> Result<(Loaded, Vec<Hash>), ReadError> {
        self.reader.with_connection(|db| {
            let mut loaded = Loaded { next: from, ..Loaded::default() };
            let mut good_hashes = Vec::new();
            if let Some(album_n) = album_number(db, album)? {
                read_slice(db, album_n, album, &mut loaded, &mut |_, hash, _| good_hashes.push(hash))?;
            }
            Ok((loaded, good_hashes))
        })
    }

    /// One op by its header hash. A damaged op gives `None`, as if it had to be fetched. Storing it again mends it.
    pub fn op(&self, album: &Hash, hash: &Hash) -> Result<Option<Vec<u8>>, ReadError> {
        self.reader.with_connection(|db| {
            let Some(album_n) = album_number(db, album)? else { return Ok(None) };
            let bytes_column = 0;
            let bytes = db
                .prepare_cached("SELECT bytes, chk FROM ops WHERE a = ?1 AND hash = ?2")?
                .query_row(params![album_n, hash], |row| match op_is_good(album, hash, row, bytes_column) {
                    true => row.get(bytes_column).map(Some),
                    false => Ok(None),
                })
                .optional()?;
            Ok(bytes.flatten())
        })
    }

    /// Number of an album's ops.
    pub fn op_count(&self, album: &Hash) -> Result<u64, ReadError> {
        self.reader.with_connection(|db| match album_number(db, album)? {
            Some(album_n) => db
                .prepare_cached("SELECT count(*) FROM ops WHERE a = ?1")?
                .query_row([album_n], |row| row.get(0).map(from_sql)),
            None => Ok(0),
        })
    }

    /// The hash of the op that was stored last for an album. It reads one row, however large the album is.
    pub fn last_op(&self, album: &Hash) -> Result<Option<Hash>, ReadError> {
        self.reader.with_connection(|db| {
            let Some(album_n) = album_number(db, album)? else { return Ok(None) };
            db.prepare_cached(
                "SELECT hash FROM ops INDEXED BY ops_in_order WHERE a = ?1 ORDER BY n DESC LIMIT 1",
            )?
            .query_row([album_n], |row| row.get::<_, Hash>(0))
            .optional()
        })
    }

    /// The ids of all albums that have had an op and were not dropped, in the order of their first op.
    pub fn albums(&self) -> Result<Vec<Hash>, ReadError> {
        let albums: Vec<(i64, Option<Hash>)> = self.reader.with_connection(|db| {
            db.prepare_cached("SELECT a, album FROM albums NOT INDEXED ORDER BY a")?
                .query_map([], |row| Ok((row.get(0)?, row.get(1).ok())))?
                .collect()
        })?;
        // An id of another length is damage. It is reported, so that the album does not seem to be missing.
        let album_id = |(album_n, album): (i64, Option<Hash>)| {
            album.ok_or_else(|| ReadError::BadValue {
                space: "albums".into(),
                key: album_n.to_be_bytes().into(),
            })
        };
        albums.into_iter().map(album_id).collect()
    }

    /// Whether an album's first ops, in the order of arrival, are exactly those with these hashes, which may come in
    /// any order. Returns the arrival number from which to go on with [`Db::ops`], or `None` if they are others. This reads
    /// indices alone, and no op. It tells whether a saved state of the album (a checkpoint) fits the database.
    pub fn stands_for(
        &self,
        album: &Hash,
        hashes: &mut dyn Iterator<Item = Hash>,
    ) -> Result<Option<u64>, ReadError> {
        let mut given = HashSum::default();
        hashes.for_each(|hash| given.add(&hash));
        self.reader.with_connection(|db| {
            let Some(album_n) = album_number(db, album)? else { return Ok(None) };
            // If 100 hashes are given, this is the arrival number of the album's 100th op.
            let last_n: Option<i64> = db
                .prepare_cached(
                    "SELECT n FROM ops INDEXED BY ops_in_order WHERE a = ?1 ORDER BY n LIMIT 1 OFFSET ?2",
                )?
                .query_row(params![album_n, to_sql(given.count) - 1], |row| row.get(0))
                .optional()?;
            let Some(last_n) = last_n.filter(|_| given.count > 0) else { return Ok(None) };
            let is_equal = sum_stored_hashes(db, album_n, last_n)? == given;
            Ok(is_equal.then(|| from_sql(last_n) + 1))
        })
    }
}

/// Reads up to [`SLICE_OPS`] ops of an album from `loaded.next` on. Returns the number of rows that it saw.
fn read_slice(
    db: &Connection,
    album_n: i64,
    album: &Hash,
    loaded: &mut Loaded,
    on_op: &mut dyn FnMut(u64, Hash, &[u8]),
) -> rusqlite::Result<u32> {
    let mut slice = db.prepare_cached(
        "SELECT n, hash, bytes, chk FROM ops INDEXED BY ops_in_order \
             WHERE a = ?1 AND n >= ?2 ORDER BY n LIMIT ?3",
    )?;
    let mut rows = slice.query(params![album_n, to_sql(loaded.next), SLICE_OPS])?;
    let mut row_count = 0;
    while let Some(row) = rows.next()? {
        let n = from_sql(row.get(0)?);
        let bytes_column = 2;
        match (row.get::<_, Hash>(1), row.get_ref(bytes_column)?.as_blob()) {
            (Ok(hash), Ok(bytes)) if op_is_good(album, &hash, row, bytes_column) => {
                // A damaged index may go backwards, and name a row twice instead of another one.
                loaded.ops += u64::from(n >= loaded.next);
                on_op(n, hash, bytes);
            }
            (hash, _) => loaded.bad.push(BadOp { n, album: Some(*album), hash: hash.ok() }),
        }
        loaded.next = loaded.next.max(n + 1);
        row_count += 1;
    }
    Ok(row_count)
}

/// Sums up the hashes of an album's ops, up to and including arrival number `last_n`.
fn sum_stored_hashes(db: &Connection, album_n: i64, last_n: i64) -> rusqlite::Result<HashSum> {
    let mut sum = HashSum::default();
    let mut statement =
        db.prepare_cached("SELECT hash FROM ops INDEXED BY ops_by_hash WHERE a = ?1 AND n <= ?2")?;
    let mut rows = statement.query([album_n, last_n])?;
    while let Some(row) = rows.next()? {
        match row.get_ref(0)?.as_blob().map(Hash::try_from) {
            Ok(Ok(hash)) => sum.add(&hash),
            // What is no hash of 32 bytes is damage. The row is counted all the same.
            _ => sum.count += 1,
        }
    }
    Ok(sum)
}

/// A sum over a set of hashes, which does not depend on their order. Hashes are like random numbers, so two different
/// sets have the same sum only if somebody makes them so. Whoever can do that could also write the file itself.
#[derive(Default, PartialEq)]
struct HashSum {
    /// Each quarter of the hashes is added up by itself.
    quarters: [u64; 4],
    count: u64,
}

impl HashSum {
    fn add(&mut self, hash: &Hash) {
        for (sum, bytes) in self.quarters.iter_mut().zip(hash.as_chunks::<8>().0) {
            *sum = sum.wrapping_add(u64::from_le_bytes(*bytes));
        }
        self.count += 1;
    }
}
