//! What the node keeps for the command `/net`, which shows the traffic with peers since the last `/net --reset`.
//!
//! The counters themselves are never reset; they only grow. `/net` reads them all into a snapshot ([`CounterValues`]), and
//! subtracts the snapshot that `/net --reset` has stored ([`CounterBaseline`]). For example: 700 bytes were sent until the
//! reset and 1,000 until now, so `/net` shows 300. The command does the reading and subtracting, in `features/status/commands/src/net/mod.rs`.

mod blob_traffic;
mod message_feed;
mod staying_awake;

use engine::Traffic;
use serde::{Deserialize, Serialize};

use crate::run::clock_ms;

pub use blob_traffic::BlobTraffic;
pub(crate) use message_feed::MessageWatcher;

/// Two counts of bytes: received, then sent.
pub type BytesInAndOut = (u64, u64);

/// A snapshot of all counters that `/net` shows.
#[derive(Clone, Default)]
pub struct CounterValues {
    /// Messages and their bytes, by peer and by kind of message.
    pub traffic: Traffic,
    /// What all connections with peers have carried: those messages, and also framing and heartbeats.
    pub connection_bytes: BytesInAndOut,
    /// How many ops were written on this device. An *op* is one signed change to an album.
    pub written_ops: u64,
    pub published: Published,
}

/// What this node has sent in *live messages*, which bring a change to all connected peers as soon as it is made.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct Published {
    /// How many ops the node had to spread: its own, and those of others that it passes on. Each counts once.
    pub edits: u64,
    /// How many ops the messages contained. This can be more than `edits`: with `--replication state`, a message repeats
    /// earlier ops.
    pub ops: u64,
    pub messages: u64,
    pub bytes: u64,
}

/// The point from which `/net` counts: the node's start, or the last `/net --reset`.
pub struct CounterBaseline {
    /// When that was, in milliseconds since 1970.
    pub since_ms: u64,
    /// The snapshot of that moment.
    pub counters: CounterValues,
    /// What the connections of earlier logins have carried. A reset does not change it.
    earlier_logins: BytesInAndOut,
}

impl Default for CounterBaseline {
    /// The baseline of a node that starts now.
    fn default() -> Self {
        Self { since_ms: clock_ms(), counters: CounterValues::default(), earlier_logins: (0, 0) }
    }
}

impl CounterBaseline {
    /// Begins to count anew from these values.
    pub fn reset(&mut self, counters: CounterValues) {
        (self.since_ms, self.counters) = (clock_ms(), counters);
    }

    /// The value for [`CounterValues::connection_bytes`], given the count of the present login.
    ///
    /// The network layer (`net::Net`, also called the *guard*) counts these bytes. A logout ends it, and the next login starts
    /// a new one at zero. So the counts of earlier logins are added here, and the sum only grows, like the other counters.
    pub fn connection_bytes(&self, present_login: BytesInAndOut) -> BytesInAndOut {
        let (earlier_in, earlier_out) = self.earlier_logins;
        let (present_in, present_out) = present_login;
        (earlier_in + present_in, earlier_out + present_out)
    }

    /// Called at a logout, with the last count of the network layer that ends.
    pub(crate) fn add_ended_guard(&mut self, last_count: BytesInAndOut) {
        self.earlier_logins = self.connection_bytes(last_count);
    }
}
