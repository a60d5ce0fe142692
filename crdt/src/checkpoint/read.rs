//! Reads an album from a checkpoint, the saved copy of its memory. An album consists of *ops*, signed edits that add
//! and remove *facts* (an image, a rating …). The facts that it has now are *live*.
//!
//! [`Album::from_checkpoint`] checks the checksum, reads the sections in the order in which `write` wrote them, and
//! then has `derive` compute what is not saved. Every number that names an op, a fact or a user is checked before it is
//! used, so that wrong bytes give an error and no panic.

use std::sync::Arc;

use super::CheckpointError::{self, Form};
use super::derive::LiveFacts;
use super::flags::Flags;
use super::op_columns::OpColumns;
use super::reader::{Reader, read_position};
use super::restore_ops::restore_ops;
use super::{CHECKED_FROM, DATA_FROM, MAGIC, POSITION_BYTES, Read};
use crate::album::Album;
use crate::fail_if;
use crate::graph::{FactPosition, Graph, OpNumber, RareFields, hash_prefix};
use crate::header::{DotRun, Intro};
use crate::id::{ActorId, AlbumId, Digest, HeaderHash, HeaderRef, Incarnation, PublicKey, Signature, UserId};
use crate::index::Index;
use crate::limits::CHECKPOINT_BYTES_MAX;
use crate::live;
use crate::note::table::NoteTable;
use crate::op::Op;
use crate::tree::{BUCKETS, Tree};

impl Album {
    /// Reads an album from its checkpoint. The bytes are kept, since the values of the ops are in them.
    ///
    /// # Errors
    /// [`CheckpointError`]: then the ops themselves are to be read.
    pub fn from_checkpoint(id: AlbumId, mut bytes: Vec<u8>) -> Result<Album, CheckpointError> {
        check_version_and_checksum(&bytes)?;
        let mut from = Reader(&bytes[CHECKED_FROM..]);
        fail_if(AlbumId(from.array()?) != id, CheckpointError::Album)?;
        // The data, each op's signature and facts, are skipped here. The graph reads them in place when it needs them.
        let data_length = usize::try_from(from.u64()?).map_err(|_| Form("length"))?;
        from.take(data_length)?;
        let data_end = DATA_FROM + data_length;

        let mut album = Album::empty(id);
        read_people(&mut from, &mut album.graph)?;
        let ops = OpColumns::read(&mut from)?;
        restore_ops(&mut album, &ops, data_end)?;
        album.graph.by_hash = read_hash_order(&ops)?;
        let rare_ops: Vec<OpNumber> = ops.with_rare_fields().collect();
        for op in &rare_ops {
            album.graph.set_rare_fields(*op, read_rare_fields(&mut from, &ops, *op)?);
        }
        read_texts(&mut from, &ops, &mut album.graph)?;
        album.live.tree = read_digest(&mut from, &ops)?;
        album.live.images.by_name = read_index(&mut from, &ops)?;
        album.live.images.by_file = read_index(&mut from, &ops)?;
        album.live.images.by_preview = read_index(&mut from, &ops)?;
        album.live.images.by_age = read_index(&mut from, &ops)?;
        album.live.notes = NoteTable::of(read_index(&mut from, &ops)?);
        album.live.ratings.index = read_index(&mut from, &ops)?;
        let live_facts = read_live_facts(&mut from, &ops)?;
        fail_if(!from.0.is_empty(), Form("end"))?;

        // The graph keeps the bytes up to the end of the data. Only now can facts be read, which the last two steps do.
        bytes.truncate(data_end);
        bytes.shrink_to_fit();
        album.graph.base = Arc::new(bytes);
        album.derive_rights(&rare_ops)?;
        album.fill_lists(&live_facts)?;
        album.live.derive_new_names(&album.graph);
        let graph = &album.graph;
        let facts = graph.numbers().flat_map(|op| graph.facts_of(op));
        let facts = facts.inspect(|fact| album.succession.receive(graph, *fact));
        album.late_previews.receive(graph, facts.inspect(|fact| album.rare_files.receive(graph, *fact)));
        album.derive_carried();
        album.derive_purges();
        Ok(album)
    }
}

fn check_version_and_checksum(bytes: &[u8]) -> Read<()> {
    if !bytes.starts_with(MAGIC) || bytes.len() < DATA_FROM || bytes.len() > CHECKPOINT_BYTES_MAX {
        return Err(CheckpointError::Version);
    }
    if blake3::hash(&bytes[CHECKED_FROM..]).as_bytes()[..] != bytes[MAGIC.len()..CHECKED_FROM] {
        return Err(CheckpointError::Checksum);
    }
    Ok(())
}

/// Reads the users, then the *actors*, their devices. One that is listed twice leaves the graph's count too low, and is
/// refused.
fn read_people(from: &mut Reader<'_>, graph: &mut Graph) -> Read<()> {
    let user_count = from.count()?;
    for user in from.column::<{ UserId::LEN }>(user_count)? {
        graph.intern_user(&UserId(*user));
    }
    fail_if(graph.users.len() != user_count, Form("users"))?;
    let actor_count = from.count()?;
    for _ in 0..actor_count {
        let intro = Intro {
            device: PublicKey(from.array()?),
            incarnation: Incarnation(from.array()?),
            root: PublicKey(from.array()?),
            cert: Signature(from.array()?),
        };
        let user = graph.user(&intro.user()).ok_or(Form("an actor's user"))?;
        graph.intern_actor(intro.actor(), user, intro);
    }
    fail_if(graph.actors.len() != actor_count, Form("actors"))
}

/// Builds the index of ops by hash from their saved order, which must ascend and name no hash twice.
fn read_hash_order(ops: &OpColumns<'_>) -> Read<Index> {
    let mut by_hash: Vec<(u64, FactPosition)> = Vec::with_capacity(ops.by_hash.len());
    let mut last_hash: Option<&[u8; 32]> = None;
    for op in ops.by_hash.iter().map(|op| u32::from_le_bytes(*op)) {
        let hash = ops.hashes.get(op as usize).ok_or(Form("order"))?;
        let entry = (hash_prefix(hash), FactPosition { op, index: 0 });
        if by_hash.last().is_some_and(|last| *last >= entry) || last_hash == Some(hash) {
            return Err(Form("order"));
        }
        last_hash = Some(hash);
        by_hash.push(entry);
    }
    Ok(Index::from_sorted(by_hash.into_iter()))
}

/// Reads the fields that few ops have: what `op` removes, and to which command it belongs (`batch`).
fn read_rare_fields(from: &mut Reader<'_>, ops: &OpColumns<'_>, op: OpNumber) -> Read<RareFields> {
    let count = from.count()?;
    let removed_facts = from.column::<POSITION_BYTES>(count)?.iter().map(read_position);
    let removed_facts: Box<[FactPosition]> = removed_facts.collect();
    let are_known = removed_facts.iter().all(|fact| fact.op < op && ops.has_fact(*fact));
    fail_if(!are_known, Form("removed facts"))?;
    let count = from.count()?;
    // The same facts as the op's header names them. A run takes 32 bytes: an actor's id and two u64.
    let runs = from.column::<32>(count)?.iter().map(|run| {
        let mut run = Reader(run);
        Ok(DotRun { actor: ActorId(run.array()?), first: run.u64()?, count: run.u64()? })
    });
    let removes = runs.collect::<Read<Box<[DotRun]>>>()?;
    let batch = match from.array()? {
        [0] => None,
        _ => Some(HeaderRef(from.array()?)),
    };
    // `derive_rights` fills in the member facts later.
    Ok(RareFields { removed_facts, removes, batch, member_facts: Arc::default() })
}

/// Reads the JSON of those few ops that cannot be written again from their values. Each text must have its op's hash.
fn read_texts(from: &mut Reader<'_>, ops: &OpColumns<'_>, graph: &mut Graph) -> Read<()> {
    for _ in 0..from.count()? {
        let number = from.u32()?;
        let length = from.count()?;
        let text = std::str::from_utf8(from.take(length)?).map_err(|_| Form("text"))?;
        let hash = ops.hashes.get(number as usize).copied().map(HeaderHash);
        fail_if(hash.is_none() || Op::decode(text).ok().map(|op| op.hash) != hash, Form("text"))?;
        graph.uncanonical_texts.insert(number, text.into());
    }
    Ok(())
}

/// Reads the hash tree over the live facts: the number of facts in each bucket, then the facts of each bucket, then the
/// hash of each bucket that is not empty.
fn read_digest(from: &mut Reader<'_>, ops: &OpColumns<'_>) -> Read<Tree<FactPosition, { live::FACT_ENTRY }>> {
    let counts = from.column::<4>(BUCKETS)?;
    let counts = counts.iter().map(|count| u32::from_le_bytes(*count) as usize);
    let mut facts_left = from.column::<POSITION_BYTES>(counts.clone().sum())?;
    let mut tree = Tree::default();
    for (bucket, count) in (0..).zip(counts) {
        if count == 0 {
            continue;
        }
        let (facts, later_facts) = facts_left.split_at(count);
        facts_left = later_facts;
        let facts: Vec<FactPosition> = facts.iter().map(read_position).collect();
        let is_ascending = facts.is_sorted_by(|a, b| a < b);
        fail_if(!is_ascending || !facts.iter().all(|fact| ops.has_fact(*fact)), Form("digest"))?;
        tree.set_handles(bucket, facts);
    }
    for bucket in 0..BUCKETS as u16 {
        if !tree.handles(bucket).is_empty() {
            tree.set_hash(bucket, Digest(from.array()?));
        }
    }
    Ok(tree)
}

/// Reads a sorted index of images or notes. Each of its slots is the first 8 bytes of a key (`prefix`), and the position of the
/// image.
fn read_index(from: &mut Reader<'_>, ops: &OpColumns<'_>) -> Read<Index> {
    let count = from.count()?;
    let slots = from.column::<{ 8 + POSITION_BYTES }>(count)?.iter().map(|slot| {
        let [prefix @ .., a, b, c, d, e, f] = *slot;
        (u64::from_le_bytes(prefix), read_position(&[a, b, c, d, e, f]))
    });
    let is_sorted = slots.clone().is_sorted_by_key(|(prefix, _)| prefix);
    let has_facts = slots.clone().all(|(_, fact)| ops.has_fact(fact));
    fail_if(!is_sorted || !has_facts, Form("index"))?;
    Ok(Index::from_sorted(slots))
}

/// Reads the list of live chat lines and settings, and copies from `ops` what is needed to check it later.
fn read_live_facts(from: &mut Reader<'_>, ops: &OpColumns<'_>) -> Read<LiveFacts> {
    let count = from.count()?;
    let listed = from.column::<POSITION_BYTES>(count)?.iter().map(read_position);
    Ok(LiveFacts {
        is_op_valid: ops.all_flags().map(Flags::is_valid).collect(),
        count_in_valid_ops: ops.count_valid_facts(),
        listed: listed.filter(|fact| ops.has_fact(*fact)).collect(),
    })
}
