//! Every limit of the engine, with its unit. Most have a test that reaches them.
//!
//! *Ops* are the signed changes to an album, *heads* the last ops of each writer, *blobs* the bytes of images and
//! previews. *Anti-entropy* compares an album with a linked peer in rounds and gets what is missing (docs/internals/protocol.md
//! §6 has its requests).

/// Most bytes of one gossip payload.
pub const GOSSIP_BYTES_MAX: usize = 1024 * 1024;
/// Most bytes of ops in one gossip message or answer frame.
pub const OPS_CHUNK_BYTES: usize = 256 * 1024;
/// Most bytes of ops in one answer. The asker sends another request for the rest.
pub const OPS_ANSWER_BYTES: usize = 4 * 1024 * 1024;
/// Most bytes that are taken of an answer to one request of anti-entropy. No honest peer sends more.
pub const ANSWER_BYTES_MAX: usize = 2 * OPS_ANSWER_BYTES;
/// Most ops in one gossip message or answer frame.
pub const OPS_PER_CHUNK_MAX: usize = 1024;
/// Most heads that one request wants together with the ops before them (`want`), or single ops that it names (`refs`).
pub const WANTS_MAX: usize = 64;
/// Most leaves of the digest tree whose heads one request asks for.
pub const LEAVES_MAX: usize = 64;
/// Most heads in one answer frame, at about 85 bytes each.
pub const HEADS_PER_FRAME: usize = 2_048;
/// Most unknown heads that one round pulls. The next round goes on.
pub const HEADS_PER_ROUND_MAX: usize = 16_384;
/// Most requests of one round. The next round goes on if this one brought anything.
pub const STEPS_PER_ROUND_MAX: usize = 1_024;
/// Most blobs in one `have` request, which asks whether the peer holds them.
pub const HAVE_MAX: usize = 256;
/// Most blobs in one `blobs` request, which asks for small blobs as a whole.
pub const BLOBS_MAX: usize = 128;
/// Most runs of chunks in one `blob` request, which asks for parts of a single blob.
pub const CHUNK_RUNS_MAX: usize = 64;
/// Most bytes of a request's first frame.
pub const REQUEST_BYTES_MAX: usize = 64 * 1024;
/// Most bytes of one answer frame: a chunk and its header (docs/internals/protocol.md §6).
pub const FRAME_BYTES_MAX: usize = 256 * 1024 + 64;

/// Milliseconds for which the strategy `delta` gathers ops before it sends them together.
pub const DELTA_MS: u64 = 50;
/// Milliseconds for which the strategy `state` gathers changes before it sends all ops.
pub const STATE_MS: u64 = 200;
/// Milliseconds between two messages with parts of one state, which makes 12 MB/s. If a large album were sent all at
/// once, other messages would have to wait behind it.
pub const STATE_PACE_MS: u64 = 20;
/// Milliseconds between noticing a difference and starting anti-entropy. Ops that are on their way may close the
/// difference by themselves.
pub const SETTLE_MS: u64 = 300;
/// Milliseconds between two rounds of anti-entropy with one peer, ± a quarter.
pub const ROUND_MS: u64 = 30_000;
/// Milliseconds until a failed round is tried again, ± a quarter. They double with each failure up to [`ROUND_MS`].
pub const RETRY_MS: u64 = 2_000;
/// Most rounds in a row that may find a difference and bring nothing. After each further one the peer is left alone
/// for [`RETRY_MS`].
pub const FREE_ROUNDS: u32 = 3;

/// Most bytes of a small blob: one chunk. Many of them come in one answer.
pub const SMALL_BYTES: u64 = 256 * 1024;
/// Most larger blobs that are fetched from one peer at once.
pub const FETCHES_PER_PEER: usize = 4;
/// Bytes per second that a peer must have delivered for each larger blob that is fetched from it at once. On a narrower
/// line they come one by one: each is then whole sooner, and other members can take it from here.
pub(crate) const FETCH_BYTES_PER_S: u64 = 256 * 1024;
/// Milliseconds after which a fetch that waits for a frame makes way for another peer that holds the blob. They double
/// with each failed fetch of that blob, so that it arrives even if all its holders are slow.
pub const SLOW_FRAME_MS: u64 = 20_000;
/// Most larger blobs that are fetched at once from all peers.
pub const FETCHES_MAX: usize = 16;
/// Most small blobs that are fetched from one peer at once: two requests under way and one being stored.
pub const SMALL_FETCHES_PER_PEER: usize = 3 * BLOBS_MAX;
/// Most small blobs that are fetched at once from all peers.
pub const SMALL_FETCHES_MAX: usize = 4 * SMALL_FETCHES_PER_PEER;
/// Milliseconds until a peer that did not hold a blob is asked for it again. They double up to [`HAVE_RETRY_MAX_MS`].
pub const HAVE_RETRY_MS: u64 = 2_000;
/// Most milliseconds until a peer that did not hold a blob is asked for it again.
pub const HAVE_RETRY_MAX_MS: u64 = 60_000;
/// Milliseconds until a peer that failed to deliver a blob is asked for it again. Also how long all fetches pause
/// when this disk is full.
pub const FETCH_RETRY_MS: u64 = 10_000;

/// Most publishers per album of whom the last message's number is remembered, so that a lost one is noticed.
pub const HEARD_MAX: usize = 1024;
/// Most peers whose messages and bytes are counted one by one. All others share one count.
pub const TRAFFIC_PEERS_MAX: usize = 256;
/// Most chat lines of one member that stay in an album.
pub const CHAT_KEPT: usize = 500;
/// Most bytes of a chat line.
pub const CHAT_BYTES_MAX: usize = crdt::limits::CHAT_BYTES_MAX;
