//! What engines say to each other, as JSON (docs/internals/protocol.md §5 and §6): *gossip* messages, which go to all linked
//! members of an album, and requests to one peer with their answers. This file has what they have in common.
//!
//! Messages and answers carry *ops*, the signed edits of an album. Ops are embedded as the raw text that was signed,
//! and are decoded one by one later, so that one bad op does not spoil the others.

pub mod album_list;
mod answer;
mod bits;
mod gossip;
mod request;
mod swarm;

pub use answer::{Answer, Head, RefusalCode, Refused, decode_answer, decode_declined, encode_answer};
pub use bits::Bits;
pub use crdt::id::Epoch;
pub(crate) use gossip::message_len;
pub use gossip::{Message, Unreadable, decode_message, encode_message};
pub use request::{Call, Want, decode_call, encode_call};
pub use swarm::{BucketStock, Holding, Mark, MarkKind, MarkNews};
pub(crate) use swarm::{Short, short};

use crdt::op::Op;
use serde_json::value::RawValue;

/// Splits ops, in their order, into runs of at most `bytes` of text and [`crate::limits::OPS_PER_CHUNK_MAX`] ops. A
/// longer op is a run of its own.
pub fn chunks<T: AsRef<Op>>(ops: &[T], bytes: usize) -> impl Iterator<Item = &[T]> {
    let mut ops_left = ops;
    std::iter::from_fn(move || {
        let text_lengths = ops_left.iter().map(|op| op.as_ref().bytes().len());
        let (run, later_ops) = ops_left.split_at(run_len(text_lengths, bytes));
        ops_left = later_ops;
        (!run.is_empty()).then_some(run)
    })
}

/// How many of these ops go into the first run of [`chunks`], at least one if there are any. `text_lengths` are the
/// lengths of their texts, `bytes_max` is the limit of a run.
pub(crate) fn run_len(text_lengths: impl Iterator<Item = usize>, bytes_max: usize) -> usize {
    let mut op_count = 0;
    let mut run_bytes = 0;
    for text_length in text_lengths {
        let comma = 1;
        run_bytes += text_length + comma;
        if op_count > 0 && (run_bytes > bytes_max || op_count == crate::limits::OPS_PER_CHUNK_MAX) {
            break;
        }
        op_count += 1;
    }
    op_count
}

/// An op's text as a JSON value, to be embedded unchanged.
fn raw_json(op: &Op) -> &RawValue {
    let text: &str = op.bytes();
    serde_json::from_str(text).expect("an op's text was JSON when it was decoded")
}

/// A message's text, if it is an object in the strict JSON of docs/internals/protocol.md §1 (no floats, no key twice), nested at
/// most `depth_max` deep.
fn checked_text(bytes: &[u8], depth_max: usize) -> Option<&str> {
    let text = std::str::from_utf8(bytes).ok().filter(|text| text.starts_with('{'))?;
    crdt::text::check_depth(text, depth_max).ok().map(|()| text)
}

/// Reads a value from a text that [`checked_text`] has passed.
fn parse<'a, T: serde::Deserialize<'a>>(text: &'a str) -> Result<T, Unreadable> {
    serde_json::from_str(text).map_err(|_| Unreadable::Form)
}
