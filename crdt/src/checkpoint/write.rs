//! Writes a checkpoint: an album's memory as one run of bytes, from which the next start reads it quickly.
//!
//! An album consists of *ops*, signed edits that add and remove *facts* (an image, a rating …). Each function below
//! writes one section, in the order of the file; `read` has their counterparts. Numbers are little-endian. Ops, users
//! and actors (the users' devices) are named by their numbers in the graph, and most lists begin with their length as a
//! u32.

use std::io::{self, Cursor, Seek, SeekFrom, Write};

use super::flags::Flags;
use super::{CHECKED_FROM, MAGIC};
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
        let mut bytes = Cursor::new(Vec::new());
        self.write_checkpoint(&mut bytes).ok().map(|()| bytes.into_inner())
    }

    /// As [`Album::to_checkpoint`], into an empty file, so that the album is not in memory twice.
    pub fn write_checkpoint(&self, file: &mut (impl Write + Seek)) -> io::Result<()> {
        self.genesis.ok_or_else(|| io::Error::other("the album has not begun"))?;
        file.write_all(MAGIC)?;
        let room_for_checksum = [0u8; Digest::LEN];
        file.write_all(&room_for_checksum)?;
        let checksum = self.write_sections(file)?;
        file.seek(SeekFrom::Start(MAGIC.len() as u64))?;
        file.write_all(checksum.as_bytes())
    }

    fn write_sections(&self, file: &mut dyn Write) -> io::Result<blake3::Hash> {
        let graph = &self.graph;
        let data_length: usize = graph.numbers().map(|op| graph.data(op).len()).sum();
        let mut out = Out { file, buffer: Vec::new(), hasher: blake3::Hasher::new(), result: Ok(()) };
        out.extend(self.id().0);
        out.extend((data_length as u64).to_le_bytes());
        // The data: each op's signature and facts, as the graph keeps them.
        graph.numbers().for_each(|op| out.extend(graph.data(op)));
        write_people(&mut out, graph);
        write_op_columns(&mut out, graph);
        write_rare_fields(&mut out, graph);
        write_texts(&mut out, graph);
        write_digest(&mut out, self);
        let tables = self.tables_with_hidden();
        for index in tables.images.each() {
            write_index(&mut out, index);
        }
        write_index(&mut out, &tables.notes.index);
        write_index(&mut out, &tables.ratings.index);
        write_positions(&mut out, &tables.listed());
        out.flush();
        out.result.map(|()| out.hasher.finalize())
    }
}

/// Hashes bytes and passes them on. It keeps the first error, so that the sections need not look for one.
struct Out<'a> {
    file: &'a mut dyn Write,
    buffer: Vec<u8>,
    hasher: blake3::Hasher,
    result: io::Result<()>,
}

impl Out<'_> {
    const BUFFER_BYTES: usize = 256 * 1024;

    fn push(&mut self, byte: u8) {
        self.extend([byte]);
    }

    fn extend(&mut self, bytes: impl AsRef<[u8]>) {
        self.buffer.extend_from_slice(bytes.as_ref());
        if self.buffer.len() >= Self::BUFFER_BYTES {
            self.flush();
        }
    }

    fn flush(&mut self) {
        self.hasher.update(&self.buffer);
        if self.hasher.count() > (CHECKPOINT_BYTES_MAX - CHECKED_FROM) as u64 {
            self.result = Err(io::ErrorKind::FileTooLarge.into());
        } else if self.result.is_ok() {
            self.result = self.file.write_all(&self.buffer);
        }
        self.buffer.clear();
    }
}

/// The users' ids, then the keys and the certificate of each actor.
fn write_people(out: &mut Out<'_>, graph: &Graph) {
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
fn write_op_columns(out: &mut Out<'_>, graph: &Graph) {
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
    graph.by_hash.iter().for_each(|position| write_u32(out, position.op));
}

/// The fields that few ops have, for those ops whose flags say so: what an op removes, and to which command it belongs
/// (`batch`).
fn write_rare_fields(out: &mut Out<'_>, graph: &Graph) {
    for rare in graph.numbers().filter_map(|op| graph.node(op).rare()) {
        write_positions(out, &rare.removed_facts);
        write_u32(out, rare.removes.len() as u32);
        for run in &rare.removes {
            out.extend(run.actor.0);
            out.extend(run.first.to_le_bytes());
            out.extend(run.count.to_le_bytes());
        }
        out.push(u8::from(rare.batch.is_some()));
        rare.batch.iter().for_each(|batch| out.extend(batch.0));
    }
}

/// The JSON of those few ops that cannot be written again from their values.
fn write_texts(out: &mut Out<'_>, graph: &Graph) {
    write_u32(out, graph.uncanonical_texts.len() as u32);
    for (op, text) in graph.uncanonical_texts.iter() {
        write_u32(out, *op);
        write_u32(out, text.len() as u32);
        out.extend(text.as_bytes());
    }
}

/// The hash tree over the facts that the album has now: the number of facts in each bucket, then the facts of each
/// bucket, then the hash of each bucket that is not empty.
fn write_digest(out: &mut Out<'_>, album: &Album) {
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
fn write_index(out: &mut Out<'_>, index: &Index) {
    write_u32(out, index.len() as u32);
    for (prefix, fact) in index.slots() {
        out.extend(prefix.to_le_bytes());
        write_position(out, fact);
    }
}

fn write_positions(out: &mut Out<'_>, facts: &[FactPosition]) {
    write_u32(out, facts.len() as u32);
    facts.iter().for_each(|fact| write_position(out, *fact));
}

fn write_position(out: &mut Out<'_>, fact: FactPosition) {
    write_u32(out, fact.op);
    out.extend(fact.index.to_le_bytes());
}

fn write_u32(out: &mut Out<'_>, number: u32) {
    out.extend(number.to_le_bytes());
}
