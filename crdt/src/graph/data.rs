//! The bytes in which the graph keeps the signature and the facts of one op (a signed edit with its statements). They
//! are one allocation, from which a single fact can be read without the others. For an op with three facts:
//!
//! ```text
//! | signature | hash 0 | hash 1 | hash 2 | offset 1 | offset 2 | fact 0 | fact 1 | fact 2 |
//!   64 bytes    32 bytes each              u32 LE each           any length, in the form of `packed`
//!                                        ^ offsets_begin       ^ facts_begin
//! ```
//!
//! An offset says where its fact begins, counted from `facts_begin`. Fact 0 needs none.

use std::sync::Arc;

use super::{FactPosition, Graph, OpNumber};
use crate::fact::Fact;
use crate::id::{FactHash, Signature};
use crate::op::Op;
use crate::packed::{self, Packed};

/// Length of an offset, in bytes.
const OFFSET_BYTES: usize = 4;

/// Where the bytes of an op are.
#[derive(Debug, Clone)]
pub(super) enum Data {
    Own(Arc<[u8]>),
    /// A stretch of [`Graph::base`], for an op that was read from a checkpoint, the saved copy of an album's memory.
    Base {
        from: u32,
        to: u32,
    },
}

/// Where the parts begin in the bytes of one op.
struct Layout {
    offsets_begin: usize,
    facts_begin: usize,
}

impl Layout {
    fn new(fact_count: usize) -> Layout {
        let offsets_begin = Signature::LEN + FactHash::LEN * fact_count;
        Layout { offsets_begin, facts_begin: offsets_begin + OFFSET_BYTES * fact_count.saturating_sub(1) }
    }

    /// Where the offset of a fact stands. `index` is at least 1.
    fn offset_at(&self, index: usize) -> usize {
        self.offsets_begin + OFFSET_BYTES * (index - 1)
    }
}

/// Writes the bytes of an op.
pub(super) fn pack_data(op: &Op) -> Arc<[u8]> {
    let layout = Layout::new(op.facts.len());
    // Packed facts are shorter than their text.
    let mut data = Vec::with_capacity(layout.facts_begin + op.bytes().len());
    data.extend(op.sig.0);
    op.facts.iter().for_each(|text| data.extend(text.hash.0));
    // Room for the offsets, which are filled in as the facts are written.
    data.resize(layout.facts_begin, 0);
    for (index, text) in op.facts.iter().enumerate() {
        if index > 0 {
            let offset = (data.len() - layout.facts_begin) as u32;
            data[layout.offset_at(index)..][..OFFSET_BYTES].copy_from_slice(&offset.to_le_bytes());
        }
        packed::write(&mut data, &text.fact, text.canonical, op.fact_text(index).unwrap_or_default());
    }
    data.into()
}

impl Graph {
    /// All bytes of an op.
    pub(crate) fn data(&self, op: OpNumber) -> &[u8] {
        match &self.node(op).data {
            Data::Own(data) => data,
            Data::Base { from, to } => self.base.get(*from as usize..*to as usize).unwrap_or_default(),
        }
    }

    pub(super) fn signature(&self, op: OpNumber) -> Signature {
        Signature(self.data(op).first_chunk().copied().unwrap_or([0; Signature::LEN]))
    }

    pub(crate) fn fact_hash(&self, fact: FactPosition) -> FactHash {
        let begin = Signature::LEN + FactHash::LEN * usize::from(fact.index);
        let hash = self.data(fact.op).get(begin..).and_then(<[u8]>::first_chunk);
        FactHash(hash.copied().unwrap_or_default())
    }

    /// A fact in its compact form, from which single values can be read without the others.
    pub(crate) fn packed(&self, fact: FactPosition) -> Packed<'_> {
        packed_fact(self.data(fact.op), self.node(fact.op).fact_count, fact.index)
    }

    pub(crate) fn read_fact(&self, fact: FactPosition) -> Fact {
        self.packed(fact).fact()
    }
}

/// Finds a fact in the bytes of an op with `fact_count` facts. It ends where the next one begins.
fn packed_fact(data: &[u8], fact_count: u16, index: u16) -> Packed<'_> {
    let fact_count = usize::from(fact_count);
    let layout = Layout::new(fact_count);
    let begin_of = |index: usize| match index {
        0 => layout.facts_begin,
        _ if index == fact_count => data.len(),
        _ => {
            let offset = data.get(layout.offset_at(index)..).and_then(<[u8]>::first_chunk);
            layout.facts_begin + u32::from_le_bytes(offset.copied().unwrap_or_default()) as usize
        }
    };
    let index = usize::from(index);
    Packed(data.get(begin_of(index)..begin_of(index + 1)).unwrap_or_default())
}
