//! Counts the bytes of images (*blobs*) that this node sends to each peer and receives from it, for the command `/net`.
//!
//! The engine, which syncs albums, counts its own messages. Images do not pass through it: many tasks transfer them side by
//! side, and each of them counts here.

use std::sync::{Arc, Mutex, PoisonError};

use crdt::id::PublicKey;
use engine::{Kind, Traffic};

/// Counts the bytes of images for each peer. Clones share their counts.
#[derive(Clone, Default)]
pub struct BlobTraffic(Arc<Mutex<Traffic>>);

impl BlobTraffic {
    pub fn received(&self, peer: PublicKey, bytes: usize) {
        self.lock().received(peer, Kind::Blobs, bytes);
    }

    pub fn sent(&self, peer: PublicKey, bytes: usize) {
        self.lock().sent(peer, Kind::Blobs, bytes);
    }

    /// Counts a question which blobs a peer has, and its answer.
    pub(crate) fn asked(&self, peer: PublicKey, question_bytes: usize, answer_bytes: usize) {
        let mut traffic = self.lock();
        traffic.sent(peer, Kind::Have, question_bytes);
        traffic.received(peer, Kind::Have, answer_bytes);
    }

    /// Adds these counts to `traffic`, the table with the engine's counts.
    pub fn add_to(&self, traffic: &mut Traffic) {
        traffic.merge(&self.lock());
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, Traffic> {
        // Counters are valid at any moment, so a panic elsewhere does not matter.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
