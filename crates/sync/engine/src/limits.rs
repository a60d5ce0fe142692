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
/// Milliseconds after which a fetch that waits for a frame makes way for another peer that holds the blob. They double
/// with each failed fetch of that blob, so that it arrives even if all its holders are slow.
pub const SLOW_FRAME_MS: u64 = 20_000;
/// Most larger blobs that are fetched at once from all peers.
pub const FETCHES_MAX: usize = 16;
/// Most small blobs that are fetched from one peer at once: two requests under way and one being stored.
pub(crate) const SMALL_FETCHES_PER_PEER: usize = 3 * BLOBS_MAX;
/// Most small blobs that are fetched at once from all peers.
pub(crate) const SMALL_FETCHES_MAX: usize = 4 * SMALL_FETCHES_PER_PEER;
/// Milliseconds until a peer that did not hold a blob is asked for it again. They double up to `HAVE_RETRY_MAX_MS`.
pub const HAVE_RETRY_MS: u64 = 2_000;
/// Most milliseconds until a peer that did not hold a blob is asked for it again.
pub(crate) const HAVE_RETRY_MAX_MS: u64 = 60_000;
/// Milliseconds until a peer that failed to deliver a blob is asked for it again. Also how long all fetches pause
/// when this disk is full.
pub const FETCH_RETRY_MS: u64 = 10_000;

/// Bytes of a chunk of a blob.
pub const CHUNK_BYTES: u64 = 256 * 1024;
/// Most chunks of a blob: 64 GiB.
pub const CHUNKS_MAX: u32 = 262_144;
/// Most pieces of a blob. A piece is as many chunks as this needs, a power of two.
pub const PIECES_MAX: u32 = 1_024;
/// Longest blob whose pieces are single chunks, in bytes (256 MiB). Only films are longer.
pub(crate) const PHOTO_BYTES_MAX: u64 = PIECES_MAX as u64 * CHUNK_BYTES;
/// Most chunks that one fetch asks for. Each may be a run of its own.
pub(crate) const CHUNKS_PER_FETCH_MAX: u64 = CHUNK_RUNS_MAX as u64;
/// The rarest pieces are chosen among about this many, those of the next blobs in the queue.
pub(crate) const CHOICE_CHUNKS: usize = 128;
/// Of chunks that only one peer has, so many for each other linked device are enough to choose from.
pub(crate) const CHOICE_CHUNKS_PER_RIVAL: usize = 6;
/// Number of places in blobs at which people read, and whose chunks are fetched first.
pub(crate) const READ_PLACES_MAX: usize = 4;
/// Chunks from such a place on that are fetched in their order: 16 MiB, some seconds of a phone's film.
pub const READ_AHEAD_CHUNKS: u32 = 64;
/// Milliseconds in which a peer should deliver all that is asked of it at a time.
pub(crate) const WINDOW_MS: u64 = 1_500;
/// Bytes that may always be asked of a peer. A fetch may begin while fewer are under way, however large it is.
pub(crate) const WINDOW_BYTES_MIN: u64 = 64 * 1024;
/// Most blobs of which single chunks are remembered: those that a peer has told of, and those given out from here.
pub const PARTS_MAX: usize = 1_024;
/// Most devices that are remembered to hold one blob, besides the linked ones.
pub(crate) const UNLINKED_COPIES_MAX: usize = 4;
/// Most buckets of a `stock` request.
pub(crate) const BUCKETS_MAX: usize = 128;
/// Blobs in a bucket, as long as the buckets suffice.
pub(crate) const BUCKET_BLOBS: usize = 32;
/// Most blobs in one `tell` request.
pub(crate) const TELL_BLOBS_MAX: usize = 128;
/// Most marks in one `tell` request.
pub(crate) const TELL_MARKS_MAX: usize = 1_024;
/// Milliseconds between two `tell` requests to a peer about an album, unless more blobs wait than one takes.
pub const TELL_MS: u64 = 250;

/// Most links that a device needs for an album. An album with more other devices or members than this is *large*.
pub const LINKS_GOAL: usize = 12;
/// Links that others want and this device does not: so many are kept even beyond [`LINKS_GOAL`].
pub(crate) const SPARE_LINKS_MIN: usize = 4;
/// The link with a device that has no more links than this is not closed for want of room.
pub(crate) const FEW_LINKS: usize = 2;
/// Milliseconds between two plans of links while there is a large album.
pub const PLAN_MS: u64 = 500;
/// Milliseconds after which the search for a neighbour tries twice as many devices.
pub(crate) const REACH_MS: u64 = 3_000;
/// The same while no linked device answers.
pub(crate) const ALONE_REACH_MS: u64 = 1_000;
/// Milliseconds after which the last ring has another order.
pub const RING_MS: u64 = 10 * 60_000;
/// Milliseconds for which a new link counts as a neighbour without having answered.
pub(crate) const ANSWER_GRACE_MS: u64 = 15_000;
/// Milliseconds for which a device of a large album is not dialled after its link has ended. They double up to [`REST_MAX_MS`].
pub(crate) const REST_MS: u64 = 1_000;
/// Most milliseconds of that.
pub const REST_MAX_MS: u64 = 2 * 60_000;
/// Most links over which a mark is heard. Among 1,000 devices with six neighbours, no two are more than seven apart.
pub(crate) const HOPS_MAX: u8 = 12;
/// Most marks that are taken from one peer in one album.
pub const MARKS_MAX: usize = 4_096;
/// Milliseconds between two looks whether an album's blobs have stopped arriving, at least.
pub(crate) const VISIT_CHECK_MS: u64 = 5_000;
/// For each device that is online, up to so many milliseconds are added at random.
pub(crate) const VISIT_CHECK_MS_PER_DEVICE: u64 = 2_000;
/// Most looks between two visits for blobs that nobody seems to have.
pub(crate) const VISIT_SKIPS_MAX: u32 = 32;
/// Milliseconds for which a device is dialled for a visit.
pub(crate) const VISIT_DIAL_MS: u64 = 60_000;
/// Milliseconds after which a device that is dialled in vain is called through the neighbours.
pub(crate) const CALL_AFTER_MS: u64 = 5_000;
/// Most calls that a device follows at a time.
pub(crate) const CALLS_MAX: usize = 2;
/// Devices that share work with which links are made, for a command that wants help.
pub const HELPERS_CALLED: usize = 4;
/// Most devices that take part in the stage of a large album. Each has a link with each other.
pub const STAGE_DEVICES_MAX: usize = 100;

/// Most publishers per album of whom the last message's number is remembered, so that a lost one is noticed.
pub(crate) const HEARD_MAX: usize = 1024;
/// Most peers whose messages and bytes are counted one by one. All others share one count.
pub(crate) const TRAFFIC_PEERS_MAX: usize = 256;
/// Most bytes of a chat line.
pub const CHAT_BYTES_MAX: usize = crdt::limits::CHAT_BYTES_MAX;
/// Milliseconds for which an original that is not kept stays after its last use.
pub const BORROWED_MS: u64 = 10 * 60_000;
/// Largest file that is kept for browsing: a preview, or a picture too small to have one.
pub const BROWSING_BYTES_MAX: u64 = 1024 * 1024;

/// About how many blobs one step of a pass over an album takes.
pub(crate) const PASS_STEP_BLOBS: usize = 8_192;
/// Most milliseconds from the beginning of one step to the next while other events keep coming.
pub(crate) const PASS_PAUSE_MAX_MS: u64 = 50;
/// Most facts that are hashed for one message.
pub const HASHED_AT_ONCE_MAX: usize = 25_000;
/// Milliseconds between two steps of hashing more than that, while the album keeps changing.
pub(crate) const HASHING_PAUSE_MS: u64 = 250;
