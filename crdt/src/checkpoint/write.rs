//! Writes a checkpoint: an album's memory as one run of bytes, from which the next start reads it quickly.
//!
//! An album consists of *ops*, signed edits that add and remove *facts* (an image, a rating …). Each function below
//! writes one section, in the order of the file; `read` has their counterparts. Numbers are little-endian. Ops, users
//! and actors (the users' devices) are named by their numbers in the graph, and most lists begin with their length as a
//! u32.

use super::flags::Flags;
use super::{CHECKED_FROM, DATA_FROM, MAGIC};
use crate::album::Album;
use crate::deps::NO_OP;
use crate::graph::{Actor, FactPosition, Graph};
use crate::id::Digest;
use crate::index::Index;
use crate::limits::CHECKPOINT_BYTES_MAX;
use crate::live;
use crate::tree::{BUCKETS, WIDTH};

impl Album {
    /// The received ops as they are judged now, without those that wait for their past. `None` before the album's first
    /// op is here, and where the checkpoint would be larger than [`CHECKPOINT_BYTES_MAX`].
    pub fn to_checkpoint(&self) -> Option<Vec<u8>> {
        self.genesis?;
        let graph = &self.graph;
        let data_length: usize = graph.numbers().map(|op| graph.data(op).len()).sum();
        // An op or a fact takes about 130 bytes in columns and indices.
        let other_parts = 130 * (graph.len() + self.live.tree.len());
        let mut out = Vec::with_capacity(DATA_FROM + data_length + other_parts);
        out.extend(MAGIC);
        let room_for_checksum = [0u8; Digest::LEN];
        out.extend(room_for_checksum);
        out.extend(self.id().0);
        out.extend((data_length as u64).to_le_bytes());
        // The data: each op's signature and facts, as the graph keeps them.
        graph.numbers().for_each(|op| out.extend(graph.data(op)));
        write_people(&mut out, graph);
        write_op_columns(&mut out, graph);
        write_rare_fields(&mut out, graph);
        write_texts(&mut out, graph);
        write_digest(&mut out, self);
        for index in self.indices_with_hidden().each() {
            write_index(&mut out, index);
        }
        write_index(&mut out, &self.live.notes.index);
        write_index(&mut out, &self.live.ratings.index);
        write_positions(&mut out, &self.live.listed());
        if out.len() > CHECKPOINT_BYTES_MAX {
            return None;
        }
        let checksum = blake3::hash(&out[CHECKED_FROM..]);
        out[MAGIC.len()..CHECKED_FROM].copy_from_slice(checksum.as_bytes());
        Some(out)
    }
}

/// The users' ids, then the keys and the certificate of each actor.
fn write_people(out: &mut Vec<u8>, graph: &Graph) {
    write_u32(out, graph.users.len() as u32);
    graph.users.iter().for_each(|user| out.extend(user.0));
    write_u32(out, graph.actors.len() as u32);
    for Actor { intro, .. } in &graph.actors {
        out.extend(intro.device.0);
        out.extend(intro.incarnation.0);
        out.extend(intro.root.0);
        out.extend(intro.cert.0);
    }
}

/// One field of all ops, then the next field of all ops, and so on.
fn write_op_columns(out: &mut Vec<u8>, graph: &Graph) {
    let nodes = || graph.numbers().map(|op| graph.node(op));
    write_u32(out, graph.len() as u32);
    nodes().for_each(|node| out.extend(node.hash.0));
    nodes().for_each(|node| out.push(Flags::of(node).0));
    nodes().for_each(|node| out.extend(node.fact_count.to_le_bytes()));
    // `prev` is the op that the same actor wrote before. So only an actor's first op has to say whose it is.
    nodes().for_each(|node| write_u32(out, node.prev.unwrap_or(NO_OP)));
    nodes().filter(|node| node.prev.is_none()).for_each(|node| write_u32(out, node.actor));
    // `deps` are the ops of others on which an op builds.
    nodes().for_each(|node| out.push(node.deps.len() as u8));
    nodes().for_each(|node| node.deps.iter().for_each(|dep| write_u32(out, *dep)));
    graph.numbers().for_each(|op| write_u32(out, graph.data(op).len() as u32));
    // The ops in the order of their hashes, so that the reader need not sort them.
    graph.by_hash.iter().for_each(|(_, op)| write_u32(out, *op));
}

/// The fields that few ops have, for those ops whose flags say so: what an op removes, and to which command it belongs
/// (`batch`).
fn write_rare_fields(out: &mut Vec<u8>, graph: &Graph) {
    for rare in graph.numbers().filter_map(|op| graph.node(op).rare()) {
        write_positions(out, &rare.removed_facts);
        write_u32(out, rare.removes.len() as u32);
        for run in &rare.removes {
            out.extend(run.actor.0);
            out.extend(run.first.to_le_bytes());
            out.extend(run.count.to_le_bytes());
        }
        out.push(u8::from(rare.batch.is_some()));
        out.extend(rare.batch.iter().flat_map(|batch| batch.0));
    }
}

/// The JSON of those few ops that cannot be written again from their values.
fn write_texts(out: &mut Vec<u8>, graph: &Graph) {
    write_u32(out, graph.uncanonical_texts.len() as u32);
    for (op, text) in &graph.uncanonical_texts {
        write_u32(out, *op);
        write_u32(out, text.len() as u32);
        out.extend(text.as_bytes());
    }
}

/// The hash tree over the facts that the album has now: the number of facts in each bucket, then the facts of each
/// bucket, then the hash of each bucket that is not empty.
fn write_digest(out: &mut Vec<u8>, album: &Album) {
    let tree = &album.live.tree;
    let buckets = 0..BUCKETS as u16;
    buckets.clone().for_each(|bucket| write_u32(out, tree.handles(bucket).len() as u32));
    for bucket in buckets {
        tree.handles(bucket).iter().for_each(|fact| write_position(out, *fact));
    }
    for node in 0..WIDTH as u8 {
        let hashes = tree.leaf_hashes(node, |fact| live::digest_entry(&album.graph, fact));
        // The hash of an empty bucket is all zeros.
        hashes.iter().filter(|hash| hash.0 != [0; 32]).for_each(|hash| out.extend(hash.0));
    }
}

/// A sorted index of images: for each image the first 8 bytes of its key, and its position.
fn write_index(out: &mut Vec<u8>, index: &Index) {
    write_u32(out, index.len() as u32);
    for (prefix, fact) in index.slots() {
        out.extend(prefix.to_le_bytes());
        write_position(out, fact);
    }
}

fn write_positions(out: &mut Vec<u8>, facts: &[FactPosition]) {
    write_u32(out, facts.len() as u32);
    facts.iter().for_each(|fact| write_position(out, *fact));
}

fn write_position(out: &mut Vec<u8>, fact: FactPosition) {
    write_u32(out, fact.op);
    out.extend(fact.index.to_le_bytes());
}

fn write_u32(out: &mut Vec<u8>, number: u32) {
    out.extend(number.to_le_bytes());
}
