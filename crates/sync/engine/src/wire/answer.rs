//! The answers to a peer's requests about an album, as JSON (docs/internals/protocol.md §6). An answer is one or more *frames*,
//! each one object. A frame has no tag; its keys say what it is, as in `{"have":[true,false]}` or `{"end":true}`.
//! [`encode_answer`] writes frames, and [`decode_answer`] reads them.
//!
//! *Ops* are the signed edits of an album, *heads* the last ops of each author, and *blobs* the bytes of images. The
//! two *roots* are hashes over a copy's heads and over its content (*facts*).

use crdt::id::{ActorId, Digest, HeaderHash};
use crdt::limits::MESSAGE_DEPTH_MAX;
use crdt::op::Op;
use crdt::tree::WIDTH;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::{BucketStock, Unreadable, checked_text, parse};
use crate::limits::{BUCKETS_MAX, FRAME_BYTES_MAX, HAVE_MAX, OPS_PER_CHUNK_MAX};

/// (author, last sequence number, hash) of an op.
pub type Head = (ActorId, u64, HeaderHash);

/// One JSON frame of an answer, as received.
#[derive(Debug)]
pub enum Answer {
    /// The request was refused.
    Refused(Refused),
    /// Texts of ops.
    Ops(Vec<Box<RawValue>>),
    /// There are no more frames.
    End {
        /// Whether the answer was cut at its limit. Then the asker asks for the rest.
        more: bool,
    },
    /// The answer to `hello`.
    Roots {
        /// Answerer's heads root.
        heads: Digest,
        /// Answerer's facts root.
        facts: Digest,
    },
    /// The answer to `tree`: 64 hashes.
    Hashes(Vec<Digest>),
    /// The answer to `heads`, or a part of it.
    Heads(Vec<Head>),
    /// The answer to `have`: whether the peer holds each of the blobs asked for.
    Have(Vec<bool>),
    /// The answer to `chunks`: the blob's size in bytes. The chunk list follows in a binary frame.
    Size(u64),
    /// The answer to `stock`: for each bucket which blobs the peer holds; `None` where it has another list.
    Stock(Vec<Option<BucketStock>>),
}

/// The body of a refusal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refused {
    /// What kind of refusal it is.
    pub code: RefusalCode,
    /// A text for logs.
    #[serde(default)]
    pub message: String,
}

/// Why a call is not answered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RefusalCode {
    /// The asker's user may not read that album, or it is not here. The two are not told apart.
    Denied,
    /// Those bytes are not here.
    NotFound,
    /// The request is from a newer program, or is none at all.
    Unknown,
    /// The request is past a limit, or there are too many at once.
    Busy,
    /// The code is from a newer program.
    #[serde(other)]
    Other,
}

/// Reads one JSON frame of an answer.
///
/// # Errors
/// The frame is not one of [`Answer`], or has more entries than a peer may send.
pub fn decode_answer(frame: &[u8]) -> Result<Answer, Unreadable> {
    if frame.len() > FRAME_BYTES_MAX {
        return Err(Unreadable::TooLong);
    }
    let text = checked_text(frame, MESSAGE_DEPTH_MAX).ok_or(Unreadable::Form)?;
    let frame: FrameKeys = parse(text)?;
    let answer = match frame {
        FrameKeys { error: Some(refused), .. } => Answer::Refused(refused),
        FrameKeys { ops: Some(ops), .. } => Answer::Ops(ops),
        FrameKeys { end: Some(true), more, .. } => Answer::End { more },
        // `heads` is a root if it stands beside `facts`, and else a list.
        FrameKeys { heads: Some(heads), facts: Some(facts), .. } => {
            Answer::Roots { heads: parse(heads.get())?, facts }
        }
        FrameKeys { heads: Some(heads), .. } => Answer::Heads(parse(heads.get())?),
        FrameKeys { hashes: Some(hashes), .. } => Answer::Hashes(hashes),
        FrameKeys { have: Some(have), .. } => Answer::Have(have),
        FrameKeys { size: Some(size), .. } => Answer::Size(size),
        FrameKeys { stock: Some(stock), .. } if stock.get().matches(',').count() < BUCKETS_MAX => {
            Answer::Stock(parse(stock.get())?)
        }
        FrameKeys { stock: Some(_), .. } => return Err(Unreadable::TooLong),
        _ => return Err(Unreadable::Unknown),
    };
    let is_within_limits = match &answer {
        Answer::Ops(ops) => ops.len() <= OPS_PER_CHUNK_MAX,
        Answer::Hashes(hashes) => hashes.len() == WIDTH,
        Answer::Have(have) => have.len() <= HAVE_MAX,
        _ => true,
    };
    if is_within_limits { Ok(answer) } else { Err(Unreadable::TooLong) }
}

/// For each blob of an answer to `have` that [`decode_answer`] has taken: whether the peer does not mean to fetch it. The list may be
/// shorter, or empty.
pub fn decode_declined(frame: &[u8]) -> Vec<bool> {
    #[derive(Deserialize)]
    struct Declined {
        declined: Vec<bool>,
    }
    serde_json::from_slice(frame).map(|it: Declined| it.declined).unwrap_or_default()
}

/// Every key that a received frame may have. This is not an untagged enum, since serde would buffer the frame for that,
/// and raw ops cannot be read from its buffer.
#[derive(Deserialize)]
struct FrameKeys {
    error: Option<Refused>,
    ops: Option<Vec<Box<RawValue>>>,
    end: Option<bool>,
    #[serde(default)]
    more: bool,
    heads: Option<Box<RawValue>>,
    facts: Option<Digest>,
    hashes: Option<Vec<Digest>>,
    have: Option<Vec<bool>>,
    size: Option<u64>,
    stock: Option<Box<RawValue>>,
}

/// Makes answer frames; `decode_answer` reads them.
pub mod encode_answer {
    use super::{BucketStock, Digest, Head, Op, RefusalCode, Refused, SentFrame};

    fn text(frame: &SentFrame<'_>) -> Vec<u8> {
        serde_json::to_vec(frame).expect("plain data has a JSON text")
    }

    /// A refusal.
    pub fn refused(code: RefusalCode, message: &str) -> Vec<u8> {
        text(&SentFrame::Refused { error: &Refused { code, message: message.into() } })
    }

    /// Ops as they stand.
    pub fn ops<T: AsRef<Op>>(ops: &[T]) -> Vec<u8> {
        text(&SentFrame::Ops { ops: ops.iter().map(|op| crate::wire::raw_json(op.as_ref())).collect() })
    }

    /// The last frame of `ops` and `refs`, and the answer to `tell`.
    pub fn end(more: bool) -> Vec<u8> {
        text(&if more { SentFrame::Cut { end: true, more } } else { SentFrame::End { end: true } })
    }

    /// The answer to `hello`.
    pub fn roots(heads: Digest, facts: Digest) -> Vec<u8> {
        text(&SentFrame::Roots { heads, facts })
    }

    /// The answer to `tree`.
    pub fn hashes(hashes: &[Digest]) -> Vec<u8> {
        text(&SentFrame::Hashes { hashes })
    }

    /// The answer to `heads`.
    pub fn heads(heads: &[Head]) -> Vec<u8> {
        text(&SentFrame::Heads { heads })
    }

    /// The answer to `have`.
    pub fn have(have: &[bool]) -> Vec<u8> {
        text(&SentFrame::Have { have })
    }

    /// As [`have`], and for each blob whether this device does not mean to fetch it.
    pub(crate) fn have_and_declined(are_here: &[bool], declined: &[bool]) -> Vec<u8> {
        match declined.contains(&true) {
            true => text(&SentFrame::Declined { have: are_here, declined }),
            false => have(are_here),
        }
    }

    /// The answer to `stock`.
    pub fn stock(stock: &[Option<BucketStock>]) -> Vec<u8> {
        text(&SentFrame::Stock { stock })
    }

    /// The answer to `chunks`. The chunk list follows in a binary frame.
    pub fn size(size: u64) -> Vec<u8> {
        text(&SentFrame::Size { size })
    }
}

/// One JSON frame of an answer, to be sent.
#[derive(Debug, Serialize)]
#[serde(untagged)]
enum SentFrame<'a> {
    Refused { error: &'a Refused },
    Ops { ops: Vec<&'a RawValue> },
    End { end: bool },
    Cut { end: bool, more: bool },
    Roots { heads: Digest, facts: Digest },
    Hashes { hashes: &'a [Digest] },
    Heads { heads: &'a [Head] },
    Have { have: &'a [bool] },
    Declined { have: &'a [bool], declined: &'a [bool] },
    Size { size: u64 },
    Stock { stock: &'a [Option<BucketStock>] },
}
