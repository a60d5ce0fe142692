//! Tells a peer's "no" from its silence: without a receipt for a blob, it may just not have been asked yet.

use crdt::id::{AlbumId, BlobHash, PublicKey};

use crate::Engine;

impl Engine {
    /// Whether a peer is linked, has answered all questions about an album's blob, and offers nothing of it.
    pub fn has_denied(&self, peer: &PublicKey, album: &AlbumId, blob: &BlobHash) -> bool {
        self.transfer.holders.get(peer).is_some_and(|holder| {
            holder.albums.contains(album)
                && !holder.open_stocks.contains_key(album)
                && !holder.may_hold(blob)
                && !self.transfer.passes.will_ask()
                && !holder.to_check.get(album).is_some_and(|blobs| blobs.contains(blob))
                && !holder.asking.get(album).is_some_and(|blobs| blobs.contains(blob))
        })
    }
}
