//! Counts the messages and bytes that this device and each linked peer have sent each other, by kind. The command `net`
//! shows them.

use std::collections::BTreeMap;

use crdt::id::PublicKey;

use crate::limits::TRAFFIC_PEERS_MAX;
use crate::messages::Message;
use crate::wire::Call;

/// What a message is for (docs/internals/protocol.md §5 and §6).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// Gossip with ops: live edits, in the form of the strategy.
    Edits,
    /// Gossip without ops: a hint that something is new.
    Hints,
    /// `hello`, `tree`, `heads`: requests that find out where two replicas differ.
    Compare,
    /// `ops`, `refs`: requests for the ops that one side lacks.
    Pull,
    /// `have`, `stock`, `tell`: who holds which blobs, and who is online.
    Have,
    /// `blobs`, `chunks`, `blob`: image bytes.
    Blobs,
    /// Requests that this device refuses, its refusals, and gossip that it cannot read.
    Refused,
}

impl Kind {
    /// All kinds.
    pub const ALL: [Kind; 7] =
        [Kind::Edits, Kind::Hints, Kind::Compare, Kind::Pull, Kind::Have, Kind::Blobs, Kind::Refused];

    /// Its name, as people see it.
    pub fn word(self) -> &'static str {
        match self {
            Kind::Edits => "edits",
            Kind::Hints => "hints",
            Kind::Compare => "compare",
            Kind::Pull => "pull",
            Kind::Have => "have",
            Kind::Blobs => "blobs",
            Kind::Refused => "refused",
        }
    }
}

impl From<&Call> for Kind {
    fn from(call: &Call) -> Self {
        match call {
            Call::Hello { .. } | Call::Tree { .. } | Call::Heads { .. } => Kind::Compare,
            Call::Ops { .. } | Call::Refs { .. } => Kind::Pull,
            Call::Have { .. } | Call::Stock { .. } | Call::Tell { .. } => Kind::Have,
            Call::Blobs { .. } | Call::Chunks { .. } | Call::Blob { .. } => Kind::Blobs,
        }
    }
}

/// Numbers of messages and their bytes. The bytes are those of JSON and chunks, without frames and encryption. A
/// request is one message, and so is each frame of its answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Flow {
    /// Messages received.
    pub messages_in: u64,
    /// Their bytes.
    pub bytes_in: u64,
    /// Messages sent.
    pub messages_out: u64,
    /// Their bytes.
    pub bytes_out: u64,
}

impl std::ops::AddAssign for Flow {
    fn add_assign(&mut self, more: Flow) {
        self.messages_in += more.messages_in;
        self.bytes_in += more.bytes_in;
        self.messages_out += more.messages_out;
        self.bytes_out += more.bytes_out;
    }
}

impl std::ops::Sub for Flow {
    type Output = Flow;

    fn sub(self, before: Flow) -> Flow {
        Flow {
            messages_in: self.messages_in.saturating_sub(before.messages_in),
            bytes_in: self.bytes_in.saturating_sub(before.bytes_in),
            messages_out: self.messages_out.saturating_sub(before.messages_out),
            bytes_out: self.bytes_out.saturating_sub(before.bytes_out),
        }
    }
}

/// The flows with each peer. Peers beyond `TRAFFIC_PEERS_MAX` share one entry without a key.
#[derive(Debug, Clone, Default)]
pub struct Traffic(BTreeMap<(Option<PublicKey>, Kind), Flow>);

impl Traffic {
    /// Counts a message from a peer, or to one.
    pub fn count(&mut self, message: &Message) {
        let bytes = message.bytes as u64;
        *self.flow_mut(message.peer, message.kind) += match message.is_incoming {
            true => Flow { messages_in: 1, bytes_in: bytes, ..Flow::default() },
            false => Flow { messages_out: 1, bytes_out: bytes, ..Flow::default() },
        };
    }

    /// Adds the counts of another table.
    pub fn merge(&mut self, other: &Traffic) {
        for ((peer, kind), flow) in &other.0 {
            *self.0.entry((*peer, *kind)).or_default() += *flow;
        }
    }

    /// The difference to an earlier copy of this table.
    pub fn since(&self, before: &Traffic) -> Traffic {
        let difference = |(key, flow): (&(Option<PublicKey>, Kind), &Flow)| {
            let before = before.0.get(key).copied().unwrap_or_default();
            (*key, *flow - before)
        };
        Traffic(self.0.iter().map(difference).collect())
    }

    /// Each peer's flows. Those without a key belong to all peers that share one entry.
    pub fn flows(&self) -> impl Iterator<Item = (Option<PublicKey>, Kind, Flow)> + '_ {
        self.0.iter().map(|((peer, kind), flow)| (*peer, *kind, *flow))
    }

    fn flow_mut(&mut self, peer: PublicKey, kind: Kind) -> &mut Flow {
        // The first and the last kind in their order.
        let entries = (Some(peer), Kind::Edits)..=(Some(peer), Kind::Refused);
        let has_entry = self.0.range(entries).next().is_some();
        let peer = (has_entry || self.count_peers() < TRAFFIC_PEERS_MAX).then_some(peer);
        self.0.entry((peer, kind)).or_default()
    }

    fn count_peers(&self) -> usize {
        let mut peers: Vec<_> = self.0.keys().filter_map(|(peer, _)| *peer).collect();
        peers.dedup();
        peers.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flows_are_kept_by_peer_and_kind_and_strangers_do_not_fill_the_table() {
        let mut traffic = Traffic::default();
        let key = |number: usize| {
            let mut key = [0; 32];
            key[..8].copy_from_slice(&(number as u64).to_be_bytes());
            PublicKey(key)
        };
        for number in 0..TRAFFIC_PEERS_MAX {
            traffic.count(&Message::sent(key(number), Kind::Pull, "ops", 10));
        }
        let before = traffic.clone();
        assert!(before.flows().all(|(peer, _, _)| peer.is_some()), "at the limit");
        for number in TRAFFIC_PEERS_MAX..TRAFFIC_PEERS_MAX + 9 {
            traffic.count(&Message::received(key(number), Kind::Edits, Message::GOSSIP, 1));
        }
        // A peer with an entry of its own keeps it, also for another kind.
        traffic.count(&Message::received(key(3), Kind::Edits, Message::GOSSIP, 7));
        let new: Vec<_> =
            traffic.since(&before).flows().filter(|(_, _, flow)| *flow != Flow::default()).collect();
        let received = |messages_in, bytes_in| Flow { messages_in, bytes_in, ..Flow::default() };
        assert_eq!(new, [(None, Kind::Edits, received(9, 9)), (Some(key(3)), Kind::Edits, received(1, 7))]);
    }
}
