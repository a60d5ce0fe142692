//! The section of a checkpoint (the saved copy of an album's memory) that lists its *ops*, the signed edits. It is
//! saved in *columns*: one field of all ops, then the next field of all ops. An op's number is its index in a column.
//!
//! [`OpColumns`] borrows the columns from the checkpoint's bytes without copying them. `restore_ops` builds the album's
//! graph from them, and the readers of later sections ask here whether a fact that they name exists.

use super::CheckpointError::Form;
use super::Read;
use super::flags::Flags;
use super::reader::Reader;
use crate::deps::{Deps, NO_OP};
use crate::fail_if;
use crate::graph::{FactPosition, OpNumber};
use crate::limits::DEPS_EMPTY_MAX;

/// Each column has an entry for each op, unless its comment says otherwise. Numbers are still little-endian bytes.
pub(super) struct OpColumns<'a> {
    pub(super) hashes: &'a [[u8; 32]],
    flags: &'a [[u8; 1]],
    pub(super) fact_counts: &'a [[u8; 2]],
    /// The op that the same *actor* (a user's device) wrote before; [`NO_OP`] for an actor's first op.
    prevs: &'a [[u8; 4]],
    /// The actor of each op that has no `prev`. Other ops have no entry.
    pub(super) actors: &'a [[u8; 4]],
    dep_counts: &'a [[u8; 1]],
    /// The ops of others on which an op builds: `dep_counts` entries for each op, one op's after the other's.
    deps: &'a [[u8; 4]],
    /// How many bytes each op's signature and facts take in the checkpoint's data.
    pub(super) data_lengths: &'a [[u8; 4]],
    /// The ops in the order of their hashes.
    pub(super) by_hash: &'a [[u8; 4]],
}

/// The ops on which one op builds directly.
pub(super) struct SavedParents {
    pub(super) prev: Option<OpNumber>,
    pub(super) deps: Deps,
}

impl<'a> OpColumns<'a> {
    pub(super) fn read(from: &mut Reader<'a>) -> Read<OpColumns<'a>> {
        let count = from.count()?;
        let (hashes, flags) = (from.column(count)?, from.column(count)?);
        let (fact_counts, prevs) = (from.column(count)?, from.column::<4>(count)?);
        let is_first_op = |prev: &&[u8; 4]| u32::from_le_bytes(**prev) == NO_OP;
        let actors = from.column(prevs.iter().filter(is_first_op).count())?;
        let dep_counts = from.column::<1>(count)?;
        let deps = from.column(dep_counts.iter().map(|[count]| usize::from(*count)).sum())?;
        let (data_lengths, by_hash) = (from.column(count)?, from.column(count)?);
        Ok(OpColumns { hashes, flags, fact_counts, prevs, actors, dep_counts, deps, data_lengths, by_hash })
    }

    pub(super) fn flags_of(&self, op: usize) -> Flags {
        Flags(self.flags[op][0])
    }

    /// The flags of all ops.
    pub(super) fn all_flags(&self) -> impl Iterator<Item = Flags> + '_ {
        self.flags.iter().map(|[flags]| Flags(*flags))
    }

    /// Whether there is a fact at this position.
    pub(super) fn has_fact(&self, fact: FactPosition) -> bool {
        let fact_count = self.fact_counts.get(fact.op as usize);
        fact_count.is_some_and(|count| fact.index < u16::from_le_bytes(*count))
    }

    /// Number of facts in *valid* ops, those whose authors had the right to write them.
    pub(super) fn count_valid_facts(&self) -> usize {
        let valid_ops = self.all_flags().zip(self.fact_counts).filter(|(flags, _)| flags.is_valid());
        valid_ops.map(|(_, count)| usize::from(u16::from_le_bytes(*count))).sum()
    }

    /// The ops that have an entry in the section of rare fields.
    pub(super) fn with_rare_fields(&self) -> impl Iterator<Item = OpNumber> + '_ {
        (0..).zip(self.all_flags()).filter(|(_, flags)| flags.has_rare_fields()).map(|(op, _)| op)
    }

    /// The parents of each op. They must have lower numbers than the op.
    pub(super) fn parents(&self) -> Read<Vec<SavedParents>> {
        let mut deps_left = self.deps;
        let mut parents = Vec::with_capacity(self.prevs.len());
        for (op, (prev, [dep_count])) in (0..).zip(self.prevs.iter().zip(self.dep_counts)) {
            let prev = Some(u32::from_le_bytes(*prev)).filter(|prev| *prev != NO_OP);
            let (deps, later_deps) = deps_left.split_at(usize::from(*dep_count));
            deps_left = later_deps;
            let deps: Deps = deps.iter().map(|dep| u32::from_le_bytes(*dep)).collect();
            // A short `Deps` ends at the first `NO_OP`. So a damaged entry with that value would get lost unnoticed.
            let has_all_deps = deps.len() == usize::from(*dep_count) && deps.len() <= DEPS_EMPTY_MAX;
            let are_earlier = prev.iter().chain(&*deps).all(|parent| *parent < op);
            fail_if(!has_all_deps || !are_earlier, Form("parents"))?;
            parents.push(SavedParents { prev, deps });
        }
        Ok(parents)
    }
}
