//! Events, which go into the engine, and actions, which come out. The shell around the engine, which is the node or a
//! test, makes the events and does the actions.
//!
//! An album consists of *ops*, the signed edits of its members. A *link* is a connection to another device. *Gossip*
//! goes to all linked members of an album, under the album's id as its *topic*.
//!
//! Requests go both ways between two peers. One that this engine sends has an [`AskId`], one that it answers a
//! [`CallId`]. *Blobs* are the bytes of images and previews, known by their hash. JSON means a text of
//! docs/internals/protocol.md §5 or §6.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::id::{AlbumId, BlobHash, Incarnation, PublicKey, UserId};
use crdt::keys::Certificate;
use crdt::op::Op;
use crdt::{Album, Author, Change};

use crate::member_news::NewsToStore;
use crate::wire::Bits;

/// Who this device writes as.
#[derive(Clone)]
pub struct Me {
    /// Device key, certificate, incarnation.
    pub author: Author,
    /// Account name, written into new albums for people to read.
    pub name: String,
}

/// Number of a request that this device sends to a peer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct AskId(pub u64);

/// Number of a request that a peer sends to this device. The shell chooses it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct CallId(pub u64);

/// Number of a blob's transfer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct FetchId(pub u64);

/// Number of a write to the store. Writes complete in the order of their numbers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Token(pub u64);

/// How much of a blob is on the disk.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Held {
    /// All of it, durably.
    Whole,
    /// These chunks.
    Chunks(Bits),
}

/// What happened.
pub enum Event {
    /// An album's ops as the store has them, in the order of receipt. Given at start, and after a failed write.
    Loaded {
        /// The album.
        album: AlbumId,
        /// Its ops.
        ops: Vec<Arc<Op>>,
    },
    /// As `Loaded`, but with a checkpoint: the album as it was after the first ops of the store, and the later ops.
    Resumed {
        /// That album.
        start: Box<Album>,
        /// The ops that came after it.
        ops: Vec<Arc<Op>>,
    },
    /// A device proved its key and certificate on a link.
    LinkUp {
        /// The device.
        peer: PublicKey,
        /// Its certificate, checked.
        certificate: Certificate,
        /// Whether this device dialled the link.
        is_dialled: bool,
    },
    /// That link ended.
    LinkDown {
        /// The device.
        peer: PublicKey,
    },
    /// A gossip message; the link vouches for `from`.
    Gossip {
        /// Its topic.
        album: AlbumId,
        /// Its publisher.
        from: PublicKey,
        /// JSON.
        payload: Vec<u8>,
    },
    /// A peer asks.
    Called {
        /// Number for the answer.
        call: CallId,
        /// The device.
        peer: PublicKey,
        /// JSON.
        body: Vec<u8>,
    },
    /// A frame of the answer to our request.
    Frame {
        /// The request.
        ask: AskId,
        /// JSON.
        frame: Vec<u8>,
    },
    /// The answer to our request ended. It is not `whole` if the link or the peer broke off.
    Ended {
        /// The request.
        ask: AskId,
        /// Whether it ended as it should.
        whole: bool,
    },
    /// A write is durable.
    Persisted {
        /// The write.
        token: Token,
    },
    /// A write failed and left nothing in the store. The writes handed in behind it fail too, each with its own
    /// event. Once all of the album's writes are reported, [`Action::Reload`] asks for the album anew.
    NotPersisted {
        /// The write.
        token: Token,
        /// Its album.
        album: AlbumId,
    },
    /// These bytes are here (at start, after an import or a fetch).
    BlobsHere {
        /// Their hashes.
        blobs: Vec<BlobHash>,
    },
    /// These bytes are gone from here (damaged, or deleted to make room).
    BlobGone {
        /// Their hash.
        blob: BlobHash,
    },
    /// A transfer ended.
    Fetched {
        /// The transfer.
        fetch: FetchId,
        /// How. Success comes after the bytes are durable.
        outcome: Outcome,
    },
    /// A fetch of chunks ended.
    ChunksFetched {
        /// The fetch.
        fetch: FetchId,
        /// How. `Done` says that the chunks are here.
        outcome: Outcome,
        /// How much of the blob is here now.
        here: Held,
    },
    /// An earlier run has left these chunks of a blob.
    ChunksHere {
        /// The blob.
        blob: BlobHash,
        /// The chunks.
        chunks: Bits,
    },
    /// Time passed.
    Tick,
}

/// How a transfer ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    /// Verified and durable.
    Done,
    /// The peer does not hold it.
    NotThere,
    /// The peer sent bytes that are not the blob's.
    Wrong,
    /// The link broke or stalled; what came is kept.
    Broken,
    /// This disk has no room for it.
    NoRoom,
}

/// What the shell must do.
#[derive(Debug)]
pub enum Action {
    /// Write ops durably, then hand back [`Event::Persisted`], or [`Event::NotPersisted`] if that fails.
    Persist {
        /// Comes back with the event.
        token: Token,
        /// The album.
        album: AlbumId,
        /// The ops, to be kept in this order.
        ops: Vec<Arc<Op>>,
        /// Has to be written in one transaction with the ops, so that no crash leaves a late op without its mark.
        news: Vec<NewsToStore>,
    },
    /// Remember this device's *incarnation*, the random part of the id under which it writes, durably before the next
    /// [`Action::Persist`].
    Remember {
        /// The new one.
        incarnation: Incarnation,
    },
    /// Read the album again from the store and hand it back as [`Event::Loaded`].
    Reload {
        /// The album.
        album: AlbumId,
    },
    /// Send to the album's topic.
    Publish {
        /// The topic.
        album: AlbumId,
        /// JSON.
        payload: Vec<u8>,
    },
    /// Send a request to a peer.
    Ask {
        /// For the frames that come back.
        ask: AskId,
        /// The device.
        peer: PublicKey,
        /// JSON.
        body: Vec<u8>,
    },
    /// Answer a peer's request with these frames and end it.
    Answer {
        /// The request.
        call: CallId,
        /// JSON frames.
        frames: Vec<Vec<u8>>,
    },
    /// Answer with small blobs, whole.
    ServeBlobs {
        /// The request.
        call: CallId,
        /// Who asks.
        peer: PublicKey,
        /// Each with its index in the request.
        blobs: Vec<(u32, BlobHash)>,
    },
    /// Answer with a blob's size and chunk list.
    ServeList {
        /// The request.
        call: CallId,
        /// Who asks.
        peer: PublicKey,
        /// The blob.
        blob: BlobHash,
    },
    /// Answer with a blob's chunks. Here and in `ServeList`, the blob may be one of which only some chunks are here.
    ServeChunks {
        /// The request.
        call: CallId,
        /// Who asks.
        peer: PublicKey,
        /// The blob.
        blob: BlobHash,
        /// Runs of chunks, as (first, number).
        chunks: Vec<(u32, u32)>,
    },
    /// Bring a blob from a peer, then hand back [`Event::Fetched`].
    Fetch {
        /// Comes back with the outcome.
        fetch: FetchId,
        /// The peer that holds it.
        peer: PublicKey,
        /// An album that names it.
        album: AlbumId,
        /// The blob.
        blob: BlobHash,
        /// Its size in bytes, as a fact states it. That may be false. Up to [`crate::limits::SMALL_BYTES`] the blob may be
        /// asked for together with others; the peer leaves it out if it is longer. Above that it is fetched by itself.
        size: u64,
    },
    /// Bring chunks of a blob from a peer, store the blob if that completes it, then hand back [`Event::ChunksFetched`]. Several
    /// such fetches of one blob may run at once.
    FetchChunks {
        /// Comes back with the outcome.
        fetch: FetchId,
        /// The peer that holds them.
        peer: PublicKey,
        /// An album that names the blob.
        album: AlbumId,
        /// The blob.
        blob: BlobHash,
        /// Its size in bytes, as a fact states it. If the peer states another, the outcome is `NotThere`.
        size: u64,
        /// At most `crate::limits::CHUNKS_PER_FETCH_MAX`.
        chunks: Bits,
    },
    /// Tell people (and indices) what changed. The ops behind it are durable by then.
    Changed {
        /// The album.
        album: AlbumId,
        /// The changes.
        changes: Vec<Change>,
        /// Whether this device's own command did it.
        mine: bool,
    },
    /// Tell people that a fetched blob is here. This comes after the news of the ops that name it.
    Arrived {
        /// An album that names it.
        album: AlbumId,
        /// The blob.
        blob: BlobHash,
    },
    /// Membership changed: read [`crate::Engine::access`] again and check all links by it.
    Access {
        /// Has to be written first.
        news: Vec<NewsToStore>,
    },
}

impl Action {
    /// [`Action::Access`] as it waits in the outbox. [`crate::Engine::poll`] adds the news.
    pub(crate) fn access() -> Action {
        Action::Access { news: Vec::new() }
    }
}

/// Who may link and read, as the albums here say.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Access {
    /// By album the users who may read it: viewers and above.
    pub readers: BTreeMap<AlbumId, BTreeSet<UserId>>,
    /// Revoked devices.
    pub revoked: BTreeSet<(UserId, PublicKey)>,
    /// By album the users who were members and are none now.
    pub former: BTreeMap<AlbumId, BTreeSet<UserId>>,
}

impl Access {
    /// Whether a device of this user may read this album's ops and bytes now.
    pub fn may_read(&self, album: &AlbumId, certificate: &Certificate) -> bool {
        let user = certificate.user();
        self.readers.get(album).is_some_and(|users| users.contains(&user)) && !self.is_revoked(certificate)
    }

    /// Whether the ops of any album here say that this device was revoked by its user's root key.
    pub fn is_revoked(&self, certificate: &Certificate) -> bool {
        self.revoked.contains(&(certificate.user(), certificate.device))
    }

    /// Whether a device of this user may read any album here.
    pub fn may_link(&self, certificate: &Certificate) -> bool {
        self.readers.keys().any(|album| self.may_read(album, certificate))
    }

    /// Whether the certificate's user was a member of this album and is none now.
    pub fn is_former(&self, album: &AlbumId, certificate: &Certificate) -> bool {
        let former = self.former.get(album);
        former.is_some_and(|users| users.contains(&certificate.user()))
    }
}
