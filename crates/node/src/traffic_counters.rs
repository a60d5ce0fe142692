//! Counters for the command `/net`, which shows how many bytes went to and from each peer. The engine counts what it
//! sends and receives itself. Here are the counters for the rest, such as the bytes of images, and the state of all
//! counters at the last `/net --reset`.

use serde::{Deserialize, Serialize};
use std::sync::{Arc, Mutex, PoisonError};

use crdt::id::PublicKey;
use engine::{Kind, Traffic};

/// The live messages that this node has sent: those that bring an edit to all linked peers as soon as it is made.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct Published {
    /// Edits that were to be sent: written here, or received as live messages and passed on. An edit is one op, which
    /// counts once here.
    pub edits: u64,
    /// How many ops these messages contained. With the strategy `state` the same ops count again in each message.
    pub ops: u64,
    pub messages: u64,
    pub bytes: u64,
}

/// Counts bytes of images by peer, where they are sent and received. Clones share their counts.
#[derive(Clone, Default)]
pub struct BlobTraffic(Arc<Mutex<Traffic>>);

impl BlobTraffic {
    pub fn received(&self, peer: PublicKey, bytes: usize) {
        self.lock().received(peer, Kind::Blobs, bytes);
    }

    pub fn sent(&self, peer: PublicKey, bytes: usize) {
        self.lock().sent(peer, Kind::Blobs, bytes);
    }

    /// Adds these counts to those of others.
    pub fn add_to(&self, traffic: &mut Traffic) {
        traffic.merge(&self.lock());
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, Traffic> {
        // Counters are valid at any moment, so a panic elsewhere does not matter.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// What `/net` needs to show the traffic since a certain time. It subtracts what the counters had then, since they never go
/// back to zero.
pub struct CounterBaseline {
    /// When counting began, in milliseconds since 1970.
    pub since_ms: u64,
    /// All counters at that time.
    pub counters: CounterValues,
    /// Bytes received and sent by earlier guards. The *guard* has all connections with peers and counts their bytes; each login
    /// starts a new one, at zero. With these added, that count never goes back either. So a reset leaves them as they are.
    ended_guards: (u64, u64),
}

/// The values of all counters at one moment.
#[derive(Clone, Default)]
pub struct CounterValues {
    pub traffic: Traffic,
    /// Bytes received and sent by all TCP connections with peers.
    pub connection_bytes: (u64, u64),
    /// Ops that were written here.
    pub written_ops: u64,
    pub published: Published,
}

/// For a node that starts: counting begins now.
impl Default for CounterBaseline {
    fn default() -> Self {
        let (since_ms, counters) = (super::run::clock_ms(), CounterValues::default());
        Self { since_ms, counters, ended_guards: (0, 0) }
    }
}

impl CounterBaseline {
    /// Adds the counts of a guard that ends: bytes received and sent.
    pub fn add_ended_guard(&mut self, connection_bytes: (u64, u64)) {
        self.ended_guards = self.connection_bytes(connection_bytes);
    }

    /// Bytes received and sent by all connections so far, given those of the present guard.
    pub fn connection_bytes(&self, present_guard: (u64, u64)) -> (u64, u64) {
        (self.ended_guards.0 + present_guard.0, self.ended_guards.1 + present_guard.1)
    }
}
