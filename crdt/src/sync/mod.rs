//! What two devices compare to find out whether their copies of an album differ, and where (docs/internals/protocol.md §4 and
//! §6). The engine sends and compares these values; `ops` then hands out what the other side lacks.
//!
//! An album has two hash trees (`tree`), each of 64 nodes with 64 leaves:
//! * The tree of *heads* says which *ops* (signed edits) are here. A head is the last op of an *actor*, one device of a
//!   user. It stands for all that the actor wrote before, so the leaves that differ show whose ops are missing.
//! * The tree of *live facts*, the images, ratings and so on that are in the album now, says whether both show the same.
//!
//! Only *needed* ops count for the heads: those whose authors had the right to write them, and all on which these build.

mod ops;

use std::collections::BTreeMap;

use crate::album::{Album, HEAD_ENTRY};
use crate::graph::{Graph, OpNumber};
use crate::id::{ActorId, Digest, HeaderHash};
use crate::live;
use crate::tree::WIDTH;

/// The last needed op of an actor. An actor has several if two copies of its database wrote on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Head {
    /// Its author.
    pub actor: ActorId,
    /// The last sequence number (*seq*) that it takes. An actor numbers its facts from 1.
    pub seq: u64,
    /// Its header's hash.
    pub hash: HeaderHash,
}

impl Album {
    /// One hash over both trees. Two copies with the same digest show the same album.
    pub fn digest(&self) -> Digest {
        let parts = [b"calotype 1 digest\n", &self.id().0[..], &self.heads_root().0, &self.facts_root().0];
        Digest(*blake3::hash(&parts.concat()).as_bytes())
    }

    /// Root of the tree of heads.
    pub fn heads_root(&self) -> Digest {
        self.heads.root(|head| head_entry(&self.graph, head))
    }

    /// Root of the tree of live facts.
    pub fn facts_root(&self) -> Digest {
        self.live.tree.root(|fact| live::digest_entry(&self.graph, fact))
    }

    /// How many facts [`Album::facts_root`] would have to hash now. After a few thousand changes that is all of them.
    pub fn unhashed_facts(&self) -> usize {
        self.live.tree.unhashed().map(|(_, count)| count).sum()
    }

    /// Does up to a 64th of that work.
    pub fn hash_some_facts(&self) {
        if let Some((node, _)) = self.live.tree.unhashed().max_by_key(|(_, count)| *count) {
            self.live.tree.leaf_hashes(node, |fact| live::digest_entry(&self.graph, fact));
        }
    }

    /// Of the tree of heads: the hashes of its 64 nodes, or of the 64 leaves of one node.
    pub fn tree_hashes(&self, node: Option<u8>) -> [Digest; WIDTH] {
        let entry = |head| head_entry(&self.graph, head);
        match node {
            None => self.heads.node_hashes(entry),
            Some(node) => self.heads.leaf_hashes(node, entry),
        }
    }

    /// The heads in leaf 0–4095 of the tree, sorted.
    pub fn heads_in_leaf(&self, leaf: u16) -> Vec<Head> {
        self.sorted_heads(self.heads.handles(leaf).iter().copied())
    }

    /// All heads, sorted.
    pub fn heads(&self) -> Vec<Head> {
        self.sorted_heads(self.heads.all())
    }

    /// The needed ops as a version vector: the last seq of each actor.
    pub fn clock(&self) -> BTreeMap<ActorId, u64> {
        let mut clock = BTreeMap::new();
        for head in self.heads.all().map(|op| self.head(op)) {
            let seq = clock.entry(head.actor).or_default();
            *seq = head.seq.max(*seq);
        }
        clock
    }

    fn sorted_heads(&self, heads: impl Iterator<Item = OpNumber>) -> Vec<Head> {
        let mut heads: Vec<Head> = heads.map(|op| self.head(op)).collect();
        heads.sort_unstable();
        heads
    }

    fn head(&self, op: OpNumber) -> Head {
        let node = self.graph.node(op);
        Head { actor: self.graph.actor_id(op), seq: node.last_seq(), hash: node.hash }
    }
}

/// The bytes by which a head enters its tree: actor (16) ‖ last seq (8) ‖ the op's hash (32).
fn head_entry(graph: &Graph, head: OpNumber) -> [u8; HEAD_ENTRY] {
    let node = graph.node(head);
    let mut entry = [0; HEAD_ENTRY];
    entry[..16].copy_from_slice(&graph.actor_id(head).0);
    entry[16..24].copy_from_slice(&node.last_seq().to_le_bytes());
    entry[24..].copy_from_slice(&node.hash.0);
    entry
}
