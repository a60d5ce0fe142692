//! How one fact of an album (an image, a rating …) enters the hash tree by which two devices compare their copies
//! (docs/internals/protocol.md §4). Its *entry* is these 88 bytes:
//!
//! ```text
//! 0       16            24                          56                   88
//! | actor | seq, u64 LE | hash of the op's header   | hash of the fact   |
//! |<------------ the key: chooses the bucket ------>|
//! ```
//!
//! The *op* is the signed edit that added the fact, the *actor* the device that wrote it, and *seq* the fact's number
//! among those of that actor.

use crate::graph::{FactPosition, Graph};
use crate::tree::bucket;

/// Length of an entry, in bytes.
pub(crate) const FACT_ENTRY: usize = FACT_KEY + 32;
/// Length of an entry's key, in bytes.
const FACT_KEY: usize = 16 + 8 + 32;

pub(crate) fn digest_entry(graph: &Graph, fact: FactPosition) -> [u8; FACT_ENTRY] {
    let mut entry = [0; FACT_ENTRY];
    entry[..16].copy_from_slice(&graph.actor_id(fact.op).0);
    entry[16..24].copy_from_slice(&graph.seq(fact).to_le_bytes());
    entry[24..56].copy_from_slice(&graph.node(fact.op).hash.0);
    entry[56..].copy_from_slice(&graph.fact_hash(fact).0);
    entry
}

/// The bucket of the tree into which a fact falls.
pub(super) fn digest_bucket(graph: &Graph, fact: FactPosition) -> u16 {
    bucket(&digest_entry(graph, fact)[..FACT_KEY])
}
