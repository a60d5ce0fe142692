//! The gossip message, by which a device tells all linked members of an album what is new in it (docs/internals/protocol.md §5):
//!
//! ```text
//! {"v":1,"kind":"ops","epoch":"…","seq":12,"heads":"…","ops":[…]}
//! ```
//!
//! *Ops* are the signed edits of the album. The other keys let a receiver notice that it has missed something. A
//! message of the kind `digest` has no ops, and only hints that its sender has something new.

use crdt::id::{Digest, Epoch};
use crdt::limits::MESSAGE_DEPTH_MAX;
use crdt::op::Op;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::{checked_text, parse};
use crate::limits::{GOSSIP_BYTES_MAX, OPS_PER_CHUNK_MAX};

/// A gossip message as received. Its ops are not decoded yet.
#[derive(Debug, Deserialize)]
pub struct Message {
    /// Which numbering of the publisher `seq` belongs to.
    pub epoch: Epoch,
    /// Number of this message among those of the publisher about this album, from 1.
    pub seq: u64,
    /// A hash of which ops the publisher has, these included. If ours differs, one of us lacks something.
    pub heads: Digest,
    /// Texts of ops; empty for a message of the kind `digest`, a hint that something is new.
    #[serde(default, deserialize_with = "read_ops")]
    pub ops: Vec<Box<RawValue>>,
}

/// Why a gossip message, or a frame of an answer, was dropped. The texts speak of gossip only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Unreadable {
    /// Longer than [`GOSSIP_BYTES_MAX`], or an answer past one of its limits.
    #[error("gossip over {GOSSIP_BYTES_MAX} bytes")]
    TooLong,
    /// Not the JSON of docs/internals/protocol.md §5 or §6.
    #[error("gossip of the wrong form")]
    Form,
    /// A kind or version from a newer program: counted and skipped.
    #[error("gossip of an unknown kind")]
    Unknown,
}

#[derive(Serialize)]
struct SentMessage<'a> {
    v: u32,
    kind: &'a str,
    epoch: Epoch,
    seq: u64,
    heads: &'a Digest,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    ops: Vec<&'a RawValue>,
}

#[derive(Deserialize)]
struct VersionAndKind {
    v: u64,
    kind: String,
}

/// Reads texts of ops, no more than a message may carry. Reading stops at one too many, since a list of a million tiny
/// values takes thirty times the memory of its text.
fn read_ops<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Vec<Box<RawValue>>, D::Error> {
    struct List;
    impl<'de> serde::de::Visitor<'de> for List {
        type Value = Vec<Box<RawValue>>;

        fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            write!(f, "at most {OPS_PER_CHUNK_MAX} ops")
        }

        fn visit_seq<A: serde::de::SeqAccess<'de>>(self, mut items: A) -> Result<Self::Value, A::Error> {
            let mut ops = Vec::new();
            while let Some(op) = items.next_element()? {
                if ops.len() == OPS_PER_CHUNK_MAX {
                    return Err(serde::de::Error::invalid_length(ops.len() + 1, &self));
                }
                ops.push(op);
            }
            Ok(ops)
        }
    }
    deserializer.deserialize_seq(List)
}

/// The text of a message: `ops` if there are any, else `digest`.
pub fn encode_message<T: AsRef<Op>>(epoch: Epoch, seq: u64, heads: &Digest, ops: &[T]) -> Vec<u8> {
    let kind = if ops.is_empty() { "digest" } else { "ops" };
    let ops = ops.iter().map(|op| super::raw_json(op.as_ref())).collect();
    let out = SentMessage { v: 1, kind, epoch, seq, heads, ops };
    serde_json::to_vec(&out).expect("plain data has a JSON text")
}

/// How many bytes [`encode_message`] would write for ops whose texts have these lengths in bytes.
pub(crate) fn message_len(epoch: Epoch, seq: u64, heads: &Digest, texts: &[usize]) -> usize {
    let hint_len = encode_message::<std::sync::Arc<Op>>(epoch, seq, heads, &[]).len();
    if texts.is_empty() {
        return hint_len;
    }
    let commas = texts.len() - 1;
    let list_len = r#","ops":[]"#.len() + texts.iter().sum::<usize>() + commas;
    // The kind is another word if there are ops.
    hint_len - "digest".len() + "ops".len() + list_len
}

/// Reads a payload that any peer may have written.
///
/// # Errors
/// [`Unreadable`]. Nothing of such a message is used.
pub fn decode_message(payload: &[u8]) -> Result<Message, Unreadable> {
    if payload.len() > GOSSIP_BYTES_MAX {
        return Err(Unreadable::TooLong);
    }
    let text = checked_text(payload, MESSAGE_DEPTH_MAX).ok_or(Unreadable::Form)?;
    let header: VersionAndKind = parse(text)?;
    if header.v != 1 || !matches!(header.kind.as_str(), "ops" | "digest") {
        return Err(Unreadable::Unknown);
    }
    let message: Message = parse(text)?;
    if message.seq == 0 || (header.kind == "digest") != message.ops.is_empty() {
        return Err(Unreadable::Form);
    }
    Ok(message)
}
