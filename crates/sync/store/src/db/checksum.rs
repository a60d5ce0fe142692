//! The checksum that each row of the database has in its column `chk`. SQLite itself does not notice a flipped bit in a
//! row. So the checksum is computed when a row is written, and compared whenever the row is read.
//!
//! There are two kinds of rows: an *op* is one edit of an album, and a *value* is a small record under a key, in a *space*
//! that names its kind.

use crate::Hash;

/// Bytes of a checksum: the first ones of a BLAKE3.
pub(super) const CHK_BYTES: usize = 16;

/// A checksum.
pub(super) type Chk = [u8; CHK_BYTES];

/// The checksum of an op. It covers album, hash and bytes, so a row that got to another album is found too.
pub(super) fn op_chk(album: &Hash, hash: &[u8], bytes: &[u8]) -> Chk {
    short_hash(blake3::Hasher::new().update(album).update(hash).update(bytes))
}

/// The checksum of a value. It covers space, key and value, with the lengths that tell where each ends.
pub(super) fn value_chk(space: &str, key: &[u8], value: &[u8]) -> Chk {
    let mut hasher = blake3::Hasher::new();
    hasher.update(&(space.len() as u64).to_le_bytes()).update(&(key.len() as u64).to_le_bytes());
    short_hash(hasher.update(space.as_bytes()).update(key).update(value))
}

/// The first bytes of a hash.
fn short_hash(hasher: &blake3::Hasher) -> Chk {
    let mut chk = [0; CHK_BYTES];
    chk.copy_from_slice(&hasher.finalize().as_bytes()[..CHK_BYTES]);
    chk
}

/// Whether a row has the bytes of this op with the right checksum. `column` is that of the bytes; the checksum is in
/// the next one.
pub(super) fn op_is_good(album: &Hash, hash: &[u8], row: &rusqlite::Row<'_>, column: usize) -> bool {
    bytes_and_checksum(row, column).is_some_and(|(bytes, chk)| op_chk(album, hash, bytes) == *chk)
}

/// Whether a row has the value of this key with the right checksum. `column` is that of the value; the checksum is in
/// the next one.
pub(super) fn value_is_good(space: &str, key: &[u8], row: &rusqlite::Row<'_>, column: usize) -> bool {
    bytes_and_checksum(row, column).is_some_and(|(value, chk)| value_chk(space, key, value) == *chk)
}

fn bytes_and_checksum<'r>(row: &'r rusqlite::Row<'_>, column: usize) -> Option<(&'r [u8], &'r [u8])> {
    Some((row.get_ref(column).ok()?.as_blob().ok()?, row.get_ref(column + 1).ok()?.as_blob().ok()?))
}
