//! Hashes a blob with a key that its reader could not know before. The result proves that all its bytes are here.

use std::ops::ControlFlow;

use crate::Hash;
use crate::blobs::{BlobError, Blobs, verify};

impl Blobs {
    /// The keyed BLAKE3 hash of a blob, which is verified in the same pass. `None` if `go_on` has stopped that.
    pub fn keyed_hash(
        &self,
        hash: &Hash,
        key: &[u8; 32],
        go_on: &dyn Fn() -> ControlFlow<()>,
    ) -> Result<Option<Hash>, BlobError> {
        let (mut hasher, mut is_stopped) = (blake3::Hasher::new_keyed(key), false);
        let read = verify::read_pieces(&self.paths.blob(hash), hash, &mut |piece| {
            hasher.update(piece);
            is_stopped = go_on().is_break();
            if is_stopped { Err(BlobError::Missing { hash: *hash }) } else { Ok(()) }
        });
        if is_stopped { Ok(None) } else { read.map(|_| Some(hasher.finalize().into())) }
    }
}
