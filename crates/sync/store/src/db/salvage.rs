//! Reads all rows that are still good from a damaged database, so that `rebuild.rs` can put them into a new one. A row is
//! good if its checksum (`chk`) matches.
//!
//! A query ends at the first damaged page that it meets. So the rows are sought in every way there is: through the table
//! and through each index, forwards and backwards. The order is:
//!
//! 1. the small values (table `kv`, by space and key);
//! 2. the ids of the albums;
//! 3. the edits of albums (*ops*). These come last, because an op's checksum covers the id of its album.

use std::collections::{BTreeMap, BTreeSet};

use rusqlite::{Connection, Row};

use crate::Hash;
use crate::db::checksum::{op_is_good, value_is_good};

/// The space of values whose keys are the ids of the albums that the user has entered.
const ENTERED: &str = "entered";

/// What could be read, and what was lost.
#[derive(Default)]
pub(super) struct SalvagedRows {
    /// Good ops by arrival number.
    pub ops: BTreeMap<i64, SalvagedOp>,
    /// Good values by space and key.
    pub values: BTreeMap<(String, Vec<u8>), Vec<u8>>,
    /// By arrival number.
    pub lost_ops: BTreeSet<i64>,
    /// By space and key.
    pub lost_values: BTreeSet<(String, Vec<u8>)>,
}

pub(super) struct SalvagedOp {
    pub album: Hash,
    pub hash: Hash,
    pub bytes: Vec<u8>,
}

/// Reads all that is good in a database.
pub(super) fn salvage_rows(db: &Connection) -> SalvagedRows {
    let mut salvaged = SalvagedRows::default();
    salvage_values(db, &mut salvaged);
    let albums = find_albums(db, &salvaged);
    salvage_ops(db, &albums, &mut salvaged);
    salvaged
}

fn salvage_values(db: &Connection, salvaged: &mut SalvagedRows) {
    // The table is read from both ends, as damage in the middle stops SQLite.
    for order in ["ASC", "DESC"] {
        let query = format!("SELECT space, key, value, chk FROM kv ORDER BY space {order}, key {order}");
        for_each_row(db, &query, &mut |row| {
            let (Ok(space), Ok(key)) = (row.get::<_, String>(0), row.get::<_, Vec<u8>>(1)) else { return };
            let value_column = 2;
            match (value_is_good(&space, &key, row, value_column), row.get(value_column)) {
                (true, Ok(value)) => drop(salvaged.values.insert((space, key), value)),
                _ => drop(salvaged.lost_values.insert((space, key))),
            }
        });
    }
}

/// The ids of all albums that a table, an index or a value still names.
fn find_albums(db: &Connection, salvaged: &SalvagedRows) -> BTreeSet<Hash> {
    let mut albums: BTreeSet<Hash> = BTreeSet::new();
    for query in ["SELECT album FROM albums NOT INDEXED", "SELECT album FROM albums ORDER BY album"] {
        for_each_row(db, query, &mut |row| albums.extend(row.get::<_, Hash>(0).ok()));
    }
    let entered = salvaged.values.keys().filter(|(space, _)| space == ENTERED);
    albums.extend(entered.filter_map(|(_, key)| Hash::try_from(&key[..]).ok()));
    albums
}

fn salvage_ops(db: &Connection, albums: &BTreeSet<Hash>, salvaged: &mut SalvagedRows) {
    let mut salvaged_hashes = BTreeSet::new();
    for number in find_op_numbers(db) {
        let Some(op) = read_good_op(db, number, albums) else {
            salvaged.lost_ops.insert(number);
            continue;
        };
        let is_first_copy = salvaged_hashes.insert((op.album, op.hash));
        if is_first_copy {
            salvaged.ops.insert(number, op);
        }
    }
}

/// The arrival numbers (column `n`) of all ops that the table or one of its two indices still lists.
fn find_op_numbers(db: &Connection) -> BTreeSet<i64> {
    let mut numbers = BTreeSet::new();
    // Each of the three is read in the order of its own first column, so that SQLite need not sort.
    for (source, first_column) in
        [("NOT INDEXED", "n"), ("INDEXED BY ops_in_order", "a"), ("INDEXED BY ops_by_hash", "a")]
    {
        for direction in ["ASC", "DESC"] {
            let query = format!("SELECT n FROM ops {source} ORDER BY {first_column} {direction}");
            for_each_row(db, &query, &mut |row| numbers.extend(row.get::<_, i64>(0).ok()));
        }
    }
    numbers
}

/// The op with this arrival number, if it can be read and is good.
fn read_good_op(db: &Connection, number: i64, albums: &BTreeSet<Hash>) -> Option<SalvagedOp> {
    let query = format!("SELECT hash, bytes, chk FROM ops NOT INDEXED WHERE n = {number}");
    let bytes_column = 1;
    let mut op = None;
    for_each_row(db, &query, &mut |row| {
        let Ok(hash) = row.get::<_, Hash>(0) else { return };
        // The row's link to its album may be damaged. So its album is the one with whose id the checksum matches.
        let album = albums.iter().find(|album| op_is_good(album, &hash, row, bytes_column));
        op = album
            .and_then(|album| Some(SalvagedOp { album: *album, hash, bytes: row.get(bytes_column).ok()? }));
    });
    op
}

/// Calls `on_row` for every row of a query, up to the first that SQLite cannot read.
fn for_each_row(db: &Connection, query: &str, on_row: &mut dyn FnMut(&Row<'_>)) {
    let Ok(mut statement) = db.prepare(query) else { return };
    let Ok(mut rows) = statement.query([]) else { return };
    while let Ok(Some(row)) = rows.next() {
        on_row(row);
    }
}
