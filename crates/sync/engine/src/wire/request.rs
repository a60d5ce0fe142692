//! What two linked peers ask of each other about an album, as JSON (docs/internals/protocol.md §6), for example
//! `{"v":1,"do":"tree","album":"…"}`. `answer` has the answers.
//!
//! The first five requests compare the album's *ops*, its signed edits, and fetch missing ones. Each side has a hash
//! tree over its *heads*, the last ops of each author: a *root*, 64 nodes, and 64 leaves for each node. The others
//! are for *blobs*, the bytes of images and previews. A large blob travels in *chunks*.

use crdt::id::{ActorId, AlbumId, BlobHash, Digest, HeaderHash, HeaderRef};
use crdt::limits::DEPTH_MAX;
use crdt::tree::{BUCKETS, WIDTH};
use serde::{Deserialize, Serialize};

use super::answer::{RefusalCode, Refused};
use super::{Holding, MarkNews, checked_text};
use crate::limits::{
    BLOBS_MAX, BUCKETS_MAX, CHUNK_RUNS_MAX, HAVE_MAX, LEAVES_MAX, PIECES_MAX, REQUEST_BYTES_MAX,
    TELL_BLOBS_MAX, TELL_MARKS_MAX, WANTS_MAX,
};

/// A request's first frame.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "do", rename_all = "kebab-case")]
pub enum Call {
    /// Tells the asker's roots and asks for the other's.
    Hello {
        /// The album.
        album: AlbumId,
        /// The root of the asker's tree of heads.
        heads: Digest,
        /// The root of its second tree, over what the album contains.
        facts: Digest,
    },
    /// Asks for the 64 hashes under the heads root, or under one of its nodes.
    Tree {
        /// The album.
        album: AlbumId,
        /// The node, 0–63. The root if there is none.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<u8>,
    },
    /// Asks for the heads in these leaves.
    Heads {
        /// The album.
        album: AlbumId,
        /// The leaves, 0–4095, at most [`LEAVES_MAX`].
        leaves: Vec<u16>,
    },
    /// Asks for heads, and for the ops before them.
    Ops {
        /// The album.
        album: AlbumId,
        /// At most [`WANTS_MAX`].
        want: Vec<Want>,
    },
    /// Asks for single ops, each named by author, last sequence number and the start of its hash.
    Refs {
        /// The album.
        album: AlbumId,
        /// At most [`WANTS_MAX`].
        refs: Vec<(ActorId, u64, HeaderRef)>,
    },
    /// Asks which of these blobs the other holds.
    Have {
        /// The album.
        album: AlbumId,
        /// At most [`HAVE_MAX`].
        blobs: Vec<BlobHash>,
    },
    /// Asks for small blobs, each as a whole.
    Blobs {
        /// An album that names them.
        album: AlbumId,
        /// At most [`BLOBS_MAX`].
        blobs: Vec<BlobHash>,
    },
    /// Asks for a blob's size and chunk list.
    Chunks {
        /// An album that names it.
        album: AlbumId,
        /// The blob.
        blob: BlobHash,
    },
    /// Asks for some of a blob's chunks.
    Blob {
        /// An album that names it.
        album: AlbumId,
        /// The blob.
        blob: BlobHash,
        /// Runs of chunks as (first, number), at most [`CHUNK_RUNS_MAX`].
        chunks: Vec<(u32, u32)>,
    },
    /// Asks which of the album's blobs the other holds, and to be told from now on what changes.
    Stock {
        /// The album.
        album: AlbumId,
        /// A checksum of each bucket of the asker's list of blobs; 1 to `BUCKETS_MAX`.
        buckets: Vec<u32>,
    },
    /// Tells a peer that has asked for the stock what has changed.
    Tell {
        /// The album.
        album: AlbumId,
        /// At most `TELL_BLOBS_MAX`.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        blobs: Vec<Holding>,
        /// At most `TELL_MARKS_MAX`.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        marks: Vec<MarkNews>,
    },
}

/// (author, hash, after): an op and those that its author wrote before, as far as their last sequence number is above
/// `after`.
pub type Want = (ActorId, HeaderHash, u64);

impl Call {
    /// The album it speaks of.
    pub fn album(&self) -> AlbumId {
        match self {
            Call::Hello { album, .. }
            | Call::Tree { album, .. }
            | Call::Heads { album, .. }
            | Call::Ops { album, .. }
            | Call::Refs { album, .. }
            | Call::Have { album, .. }
            | Call::Blobs { album, .. }
            | Call::Chunks { album, .. }
            | Call::Blob { album, .. }
            | Call::Stock { album, .. }
            | Call::Tell { album, .. } => *album,
        }
    }

    /// What it says under the key `do`.
    pub fn name(&self) -> &'static str {
        match self {
            Call::Hello { .. } => "hello",
            Call::Tree { .. } => "tree",
            Call::Heads { .. } => "heads",
            Call::Ops { .. } => "ops",
            Call::Refs { .. } => "refs",
            Call::Have { .. } => "have",
            Call::Blobs { .. } => "blobs",
            Call::Chunks { .. } => "chunks",
            Call::Blob { .. } => "blob",
            Call::Stock { .. } => "stock",
            Call::Tell { .. } => "tell",
        }
    }

    fn is_within_limits(&self) -> bool {
        match self {
            Call::Hello { .. } | Call::Chunks { .. } => true,
            Call::Tree { node, .. } => node.is_none_or(|node| usize::from(node) < WIDTH),
            Call::Heads { leaves, .. } => {
                leaves.len() <= LEAVES_MAX && leaves.iter().all(|leaf| usize::from(*leaf) < BUCKETS)
            }
            Call::Ops { want, .. } => want.len() <= WANTS_MAX,
            Call::Refs { refs, .. } => refs.len() <= WANTS_MAX,
            Call::Have { blobs, .. } => blobs.len() <= HAVE_MAX,
            Call::Blobs { blobs, .. } => blobs.len() <= BLOBS_MAX,
            Call::Blob { chunks, .. } => chunks.len() <= CHUNK_RUNS_MAX,
            Call::Stock { buckets, .. } => (1..=BUCKETS_MAX).contains(&buckets.len()),
            Call::Tell { blobs, marks, .. } => {
                blobs.len() <= TELL_BLOBS_MAX
                    && marks.len() <= TELL_MARKS_MAX
                    && blobs.iter().all(|holding| holding.chunks.room() <= PIECES_MAX)
            }
        }
    }
}

/// The text of a call.
pub fn encode_call(call: &Call) -> Vec<u8> {
    #[derive(Serialize)]
    struct CallOut<'a> {
        v: u32,
        #[serde(flatten)]
        call: &'a Call,
    }
    serde_json::to_vec(&CallOut { v: 1, call }).expect("plain data has a JSON text")
}

/// Reads a request from a peer.
///
/// # Errors
/// The refusal to answer with: the request is unreadable, unknown, or past a limit.
pub fn decode_call(body: &[u8]) -> Result<Call, Refused> {
    let refuse = |code, message: &str| Err(Refused { code, message: message.into() });
    if body.len() > REQUEST_BYTES_MAX {
        return refuse(RefusalCode::Busy, "request too long");
    }
    let text = checked_text(body, DEPTH_MAX).unwrap_or_default();
    let is_known_version = serde_json::from_str::<VersionOnly>(text).is_ok_and(|message| message.v == 1);
    let Some(call) = serde_json::from_str::<Call>(text).ok().filter(|_| is_known_version) else {
        return refuse(RefusalCode::Unknown, "unknown request");
    };
    if !call.is_within_limits() {
        return refuse(RefusalCode::Busy, "request past a limit");
    }
    Ok(call)
}

#[derive(Deserialize)]
struct VersionOnly {
    v: u64,
}
