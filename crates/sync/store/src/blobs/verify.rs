//! Reads the file of a stored image (a *blob*) from start to end, and checks that its bytes still have the hash that names
//! it. Exporting, importing, `fsck` and serving peers all use this.
//!
//! The same pass yields the blob's *chunk list*, which has a hash for each 256 KiB (`list.rs`).

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use crate::Hash;
use crate::blobs::list::ListBuilder;
use crate::blobs::paths::read_error;
use crate::blobs::{BlobError, CHUNK_BYTES};

/// A file may be longer than its size says, so even an empty one is read.
const PIECE_BYTES_MIN: u64 = 4096;

/// Reads a blob in pieces and returns its chunk list. `on_piece` gets the pieces before it is known whether they are
/// good: the last one decides. After an error the caller must not use any of them.
pub(super) fn read_pieces(
    path: &Path,
    hash: &Hash,
    on_piece: &mut dyn FnMut(&[u8]) -> Result<(), BlobError>,
) -> Result<Vec<Hash>, BlobError> {
    let read_failed = read_error(path, hash);
    let mut file = File::open(path).map_err(&read_failed)?;
    let mut builder = ListBuilder::new();

    // Clearing the room for a whole chunk takes longer than reading a small file.
    let size = file.metadata().map_err(&read_failed)?.len();
    let mut piece = vec![0; size.clamp(PIECE_BYTES_MIN, CHUNK_BYTES as u64) as usize];

    loop {
        let len = match file.read(&mut piece) {
            Err(e) if e.kind() == io::ErrorKind::Interrupted => continue,
            other => other.map_err(&read_failed)?,
        };
        if len == 0 {
            break;
        }
        builder.update(&piece[..len]);
        on_piece(&piece[..len])?;
    }
    match builder.finish() {
        (hash_of_bytes, list) if hash_of_bytes == *hash => Ok(list),
        _ => Err(BlobError::Corrupt { hash: *hash }),
    }
}

/// As [`read_pieces`], for callers that do not need the bytes.
pub(super) fn verify(path: &Path, hash: &Hash) -> Result<Vec<Hash>, BlobError> {
    read_pieces(path, hash, &mut |_| Ok(()))
}
