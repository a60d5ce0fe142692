//! Reads the small values that the program keeps in the database (table `kv`). A value has a *space*, which is a word that
//! names its kind, and a key within that space. It is handed out only if its checksum (`chk`) matches.

use std::sync::atomic::Ordering;

use rusqlite::{OptionalExtension, params};

use crate::db::checksum::value_chk;
use crate::db::{Db, KeyValue, ReadError};

impl Db {
    /// The value under this key; `None` if there is none. A damaged value is an error.
    pub fn get(&self, space: &str, key: &[u8]) -> Result<Option<Vec<u8>>, ReadError> {
        let found: Option<(Vec<u8>, Vec<u8>)> = self.reader.with_connection(|db| {
            db.prepare_cached("SELECT value, chk FROM kv WHERE space = ?1 AND key = ?2")?
                .query_row(params![space, key], |row| Ok((row.get(0)?, row.get(1)?)))
                .optional()
        })?;
        found.map(|(value, chk)| check_value(space, key, value, &chk)).transpose()
    }

    /// All values of a space whose keys begin with `prefix`, in the order of keys. A single damaged value makes this
    /// fail, and the error names it.
    pub fn scan(&self, space: &str, prefix: &[u8]) -> Result<Vec<KeyValue>, ReadError> {
        let end = past_prefix(prefix);
        let rows: Vec<(Vec<u8>, Vec<u8>, Vec<u8>)> = self.reader.with_connection(|db| {
            db.prepare_cached(
                "SELECT key, value, chk FROM kv WHERE space = ?1 AND key >= ?2 AND (?3 IS NULL OR key < ?3) \
                 ORDER BY key",
            )?
            .query_map(params![space, prefix, end], |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?)))?
            .collect()
        })?;
        self.reader.scanned_values.fetch_add(rows.len(), Ordering::Relaxed);

        rows.into_iter()
            .map(|(key, value, chk)| check_value(space, &key, value, &chk).map(|value| (key, value)))
            .collect()
    }

    /// How many rows [`Db::scan`] has read since the database was opened. This shows what a start costs, without a clock.
    pub fn scanned_values(&self) -> usize {
        self.reader.scanned_values.load(Ordering::Relaxed)
    }
}

fn check_value(space: &str, key: &[u8], value: Vec<u8>, chk: &[u8]) -> Result<Vec<u8>, ReadError> {
    match value_chk(space, key, &value) == *chk {
        true => Ok(value),
        false => Err(ReadError::BadValue { space: space.into(), key: key.into() }),
    }
}

/// The first key behind all keys that begin with `prefix`: `ac` for `ab`, and `b` for `a\xff`. `None` if there is no such
/// key.
fn past_prefix(prefix: &[u8]) -> Option<Vec<u8>> {
    let keep = prefix.iter().rposition(|&b| b != u8::MAX)?;
    let mut end = prefix[..=keep].to_vec();
    end[keep] += 1;
    Some(end)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_end_of_a_prefix_is_found_even_behind_ff() {
        for (prefix, end) in [
            (&b"ab"[..], Some(b"ac".to_vec())),
            (&b"a\xff\xff"[..], Some(b"b".to_vec())),
            (&b"\xff\xff"[..], None),
            (&b""[..], None),
        ] {
            assert_eq!(past_prefix(prefix), end, "{prefix:?}");
        }
    }
}
