//! Computes how much each [`Strategy`] would send for the last edits of an album, so that people can compare the
//! strategies before they choose one (docs/internals/strategies.md). A strategy is the form in which new *ops* (signed edits) go
//! to the other members: each by itself, those of a moment together, or the whole album.
//!
//! Nothing is sent or even encoded here. [`Engine::sizes`] notes how long each op is, and [`Sizes::cost`] adds up
//! messages from that.

use crdt::id::{AlbumId, Digest};

use crate::limits::OPS_CHUNK_BYTES;
use crate::replica::Replica;
use crate::wire::{self, Epoch};
use crate::{Engine, Strategy};

/// How much would be published.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Cost {
    /// Ops in all messages together.
    pub ops: u64,
    /// Gossip messages.
    pub messages: u64,
    /// Bytes of these messages, counted once. Each linked member gets a copy.
    pub bytes: u64,
}

/// How long the texts of an album's ops are, and what else decides about the length of a message. Only *needed* ops
/// count: those that have an effect, and all on which these build.
#[derive(Debug, Clone)]
pub struct Sizes {
    /// In bytes, the oldest op first.
    text_lengths: Vec<usize>,
    // These three stand in every message beside its ops. `published` is the number of the last message.
    epoch: Epoch,
    published: u64,
    heads: Digest,
}

impl Sizes {
    /// Number of ops.
    pub fn ops(&self) -> usize {
        self.text_lengths.len()
    }

    /// Bytes of their texts.
    pub fn bytes(&self) -> u64 {
        self.text_lengths.iter().map(|bytes| *bytes as u64).sum()
    }

    /// What a strategy would publish for the last `edits` ops, to peers that have all ops before them. The ops count as
    /// made within a moment, so `Delta` publishes them together, and `State` publishes the album once.
    pub fn cost(&self, strategy: Strategy, edits: usize) -> Cost {
        let mut lengths_left = match strategy {
            Strategy::State => &self.text_lengths[..],
            _ => &self.text_lengths[self.text_lengths.len().saturating_sub(edits)..],
        };
        let mut cost = Cost::default();
        while !lengths_left.is_empty() {
            let ops_in_message = match strategy {
                Strategy::Op => 1,
                // At least one, even if that op is longer than a chunk.
                _ => wire::run_len(lengths_left.iter().copied(), OPS_CHUNK_BYTES),
            };
            let (message_lengths, later_lengths) = lengths_left.split_at(ops_in_message);
            lengths_left = later_lengths;
            cost.ops += ops_in_message as u64;
            cost.messages += 1;
            let seq = self.published + cost.messages;
            cost.bytes += wire::message_len(self.epoch, seq, &self.heads, message_lengths) as u64;
        }
        cost
    }
}

impl Replica {
    /// The lengths of the needed ops. The album does not keep their texts. So each is written once to learn its length,
    /// when somebody first asks.
    fn sizes(&mut self) -> Sizes {
        let new_ops = self.album.ops_after(self.text_lengths.len());
        let new_lengths: Vec<usize> = new_ops.map(|op| op.bytes().len()).collect();
        self.text_lengths.extend(new_lengths);
        // Both are in the order of receipt.
        let needed_ops = self.album.op_views().zip(&self.text_lengths).filter(|(op, _)| op.needed);
        // Ops are sent in the order of their Lamport clock, author and hash.
        let mut needed_ops: Vec<_> =
            needed_ops.map(|(op, length)| ((op.lamport, op.actor, op.hash), *length)).collect();
        needed_ops.sort_unstable();
        Sizes {
            text_lengths: needed_ops.into_iter().map(|(_, length)| length).collect(),
            epoch: self.epoch,
            published: self.published,
            heads: self.album.heads_root(),
        }
    }
}

impl Engine {
    /// The sizes of an album's ops, for [`Sizes::cost`]. `None` if the album is not here.
    pub fn sizes(&mut self, album: &AlbumId) -> Option<Sizes> {
        self.albums.get_mut(album).map(Replica::sizes)
    }
}
