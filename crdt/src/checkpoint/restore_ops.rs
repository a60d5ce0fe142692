//! Fills the graph of an empty album with the *ops* (signed edits) of a checkpoint, the saved copy of an album's memory.
//!
//! An op's *parents* are the ops on which it builds: `prev`, which the same *actor* (a user's device) wrote before, and
//! its `deps`. The checkpoint leaves out all that follows quickly from the parents, so this takes two passes:
//!
//! 1. From the newest op to the oldest, it counts for each op how the later ones build on it.
//! 2. From the oldest op to the newest, it adds each op to the graph.

use super::CheckpointError::Form;
use super::op_columns::{OpColumns, SavedParents};
use super::{DATA_FROM, Read};
use crate::album::Album;
use crate::deps::NO_OP;
use crate::fail_if;
use crate::graph::{ActorNumber, NewNode, OpNumber};
use crate::id::HeaderHash;
use crate::limits::FACTS_PER_OP_MAX;

/// How later ops build on one op.
#[derive(Clone, Copy, Default)]
struct Dependents {
    /// 1 if the op is valid, and 1 for each needed op that has it as a parent. An op is *needed* if this is above 0.
    needed_count: u32,
    /// Number of needed ops that have it as `prev`.
    needed_successors: u32,
    /// Whether any op has it as a parent.
    has_child: bool,
}

/// Adds all ops to `album`, and notes whose they are, which have no effect, and which are the last ones. The ops'
/// signatures and facts stay in the checkpoint's bytes, one op's after the other's, from [`DATA_FROM`] to `data_end`.
pub(super) fn restore_ops(album: &mut Album, ops: &OpColumns<'_>, data_end: usize) -> Read<()> {
    // An album's id is the hash of its first op.
    fail_if(ops.hashes.first() != Some(&album.id().0), Form("genesis"))?;
    let parents = ops.parents()?;
    let dependents = count_dependents(ops, &parents);
    let graph = &mut album.graph;
    graph.album = Some(album.id);
    let mut actors_of_first_ops = ops.actors.iter().map(|actor| u32::from_le_bytes(*actor));
    let mut data_begin = DATA_FROM;
    for (op, SavedParents { prev, deps }) in parents.into_iter().enumerate() {
        // An actor numbers its facts from 1 through all its ops.
        let (first_seq, actor) = match prev.map(|prev| graph.node(prev)) {
            Some(prev) => (prev.last_seq() + 1, prev.actor),
            None => (1, actors_of_first_ops.next().unwrap_or(NO_OP)),
        };
        let Some(known) = graph.actors.get(actor as usize) else { return Err(Form("an op's actor")) };
        let (user, bucket) = (known.user, known.bucket);
        let new = new_node(ops, op, first_seq, actor, dependents[op])?;
        let is_valid = new.valid;
        // A *head* is the last needed op of its actor.
        let is_head = new.needed_count > 0 && new.needed_successors == 0;

        let next_data = data_begin + u32::from_le_bytes(ops.data_lengths[op]) as usize;
        fail_if(next_data > data_end, Form("data"))?;
        graph.insert_from_checkpoint(new, prev, deps, data_begin as u32..next_data as u32);
        data_begin = next_data;

        album.rights.member(user).ops.push(op as OpNumber);
        album.held_ops += usize::from(!is_valid);
        if is_head {
            album.heads.insert(bucket, op as OpNumber);
        }
    }
    graph.tips = (0..).zip(dependents).filter(|(_, later)| !later.has_child).map(|(op, _)| op).collect();
    fail_if(data_begin != data_end, Form("data"))
}

/// The first pass. Going backwards, it meets an op after all that build on it, so that the op's own count is complete
/// by then.
fn count_dependents(ops: &OpColumns<'_>, parents: &[SavedParents]) -> Vec<Dependents> {
    let mut dependents = vec![Dependents::default(); parents.len()];
    for (op, SavedParents { prev, deps }) in parents.iter().enumerate().rev() {
        dependents[op].needed_count += u32::from(ops.flags_of(op).is_valid());
        let one_if_needed = u32::from(dependents[op].needed_count > 0);
        for parent in prev.iter().chain(&**deps) {
            let parent = &mut dependents[*parent as usize];
            parent.needed_count += one_if_needed;
            parent.has_child = true;
        }
        if let Some(prev) = prev {
            dependents[*prev as usize].needed_successors += one_if_needed;
        }
    }
    dependents
}

/// The node of an op, without its rare fields, which a later section has.
fn new_node(
    ops: &OpColumns<'_>,
    op: usize,
    first_seq: u64,
    actor: ActorNumber,
    dependents: Dependents,
) -> Read<NewNode> {
    let flags = ops.flags_of(op);
    let fact_count = u16::from_le_bytes(ops.fact_counts[op]);
    fail_if(usize::from(fact_count) > FACTS_PER_OP_MAX, Form("an op"))?;
    Ok(NewNode {
        hash: HeaderHash(ops.hashes[op]),
        first: first_seq,
        fact_count,
        actor,
        required_role: flags.required_role().ok_or(Form("an op"))?,
        valid: flags.is_valid(),
        standing: flags.standing().ok_or(Form("an op"))?,
        needed_count: dependents.needed_count,
        needed_successors: dependents.needed_successors,
        rare: None,
    })
}
