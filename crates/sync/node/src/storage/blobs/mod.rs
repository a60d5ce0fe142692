//! Fetches a *blob* (the bytes of an image) from a peer, when the engine asks for it. A blob travels in *chunks* of 256 KiB:
//!
//! 1. [`Call::Chunks`] asks for the blob's size and the hashes of its chunks.
//! 2. [`Call::Blob`] asks for missing chunks, again and again until none is missing. Each comes as one frame: its index in
//!    4 bytes, little-endian, then its bytes. The store checks it against its hash and writes it.
//!
//! The [`Outcome`] tells the engine how it ended: `Wrong` blames the peer for false bytes, `NotThere` says that the peer does not
//! have them, `Broken` that the transfer failed. The peer's side is in `serving`; small blobs are fetched by `small_blobs`.
//! Mostly the engine asks for only some chunks of a blob at a time: see `parts`.

mod parts;
mod reporting;
mod serving;

use std::ops::Range;
use std::time::{Duration, Instant};

use crdt::id::{AlbumId, BlobHash, PublicKey};
use engine::wire::{Answer, Call, decode_answer, encode_call};
use engine::{Event, FetchId, Outcome};
use net::{Net, Replies};
use store::{BLOB_BYTES_MAX, CHUNK_BYTES, Part, PartError};

use crate::run::{Handle, Input, Node};

pub use crate::common::blocking;
pub use parts::chunks_here;
pub(crate) use parts::{ChunkOrder, OpenParts, fetch_chunks, find_parts};
pub use reporting::reporting_bytes;
pub(crate) use serving::{BlobPart, serve_chunk_list, serve_chunks, serve_part};
pub use serving::{discard_if_damaged, read_chunk};

/// How often a fetch that waits for a frame looks for a better source.
const SOURCE_CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// Chunks asked for in one request: 16 MiB.
const CHUNKS_PER_REQUEST: u32 = 64;

impl Node {
    /// Fetches a blob from a peer, and tells the engine how that ended.
    pub(crate) fn fetch_blob(&self, id: FetchId, peer: PublicKey, album: AlbumId, blob: BlobHash, size: u64) {
        let (net, handle, peer_inputs) = (self.net.clone(), self.handle.clone(), self.peer_inputs.clone());
        platform::tasks::spawn(async move {
            let outcome = match net {
                Some(net) => fetch(net, &handle, peer, album, blob, size).await,
                None => Outcome::Broken,
            };
            if outcome == Outcome::Wrong {
                let detail = format!("not the bytes of {}", blob.hex());
                handle.enqueue(move |node| node.note_refusal("blob_wrong", Some(peer), 1, &detail));
            }
            let _ = peer_inputs.send(Input::Event(Event::Fetched { fetch: id, outcome })).await;
        });
    }
}

/// Fetches a blob from a peer. The chunks that were verified stay on disk, even if it fails.
pub async fn fetch(
    net: Net,
    handle: &Handle,
    peer: PublicKey,
    album: AlbumId,
    blob: BlobHash,
    size: u64,
) -> Outcome {
    // It may have been begun with a false size.
    handle.parts.close(blob);
    let source = BlobSource { net, peer, handle, album, blobs: vec![blob], chunk_fetch: None };
    match source.fetch(blob, size).await {
        Ok(()) => Outcome::Done,
        // The blob may have come in another way meanwhile.
        Err(_) if handle.blobs.has(&blob.0) => Outcome::Done,
        Err(outcome) => outcome,
    }
}

/// The peer from which some blobs are fetched.
pub(crate) struct BlobSource<'a> {
    pub net: Net,
    pub peer: PublicKey,
    pub handle: &'a Handle,
    pub album: AlbumId,
    pub blobs: Vec<BlobHash>,
    /// If only some chunks are fetched: the engine's number for that.
    pub chunk_fetch: Option<FetchId>,
}

impl BlobSource<'_> {
    pub(crate) async fn request(&self, call: &Call) -> Result<Replies, Outcome> {
        let body = encode_call(call);
        self.handle.blob_traffic.requested(self.peer, call, body.len());
        self.net.request(self.peer, body).await.map_err(|_| Outcome::Broken)
    }

    /// The next frame of an answer; `None` at its end. It may take any time while bytes move, unless another peer has the blob.
    pub(crate) async fn next_frame(&self, replies: &mut Replies) -> Result<Option<Vec<u8>>, Outcome> {
        let frame = tokio::select! {
            frame = replies.next() => frame.transpose().map_err(|_| Outcome::Broken)?,
            () = self.wait_for_better_source() => return Err(Outcome::Broken),
        };
        Ok(frame.inspect(|frame| self.handle.blob_traffic.received(self.peer, frame.len())))
    }

    async fn wait_for_better_source(&self) {
        let start = Instant::now();
        loop {
            tokio::time::sleep(SOURCE_CHECK_INTERVAL).await;
            let (blobs, waited_ms) = (self.blobs.clone(), start.elapsed().as_millis() as u64);
            let chunk_fetch = self.chunk_fetch;
            let has_better = move |node: &mut Node| match chunk_fetch {
                Some(fetch) => !node.engine.is_fetch_needed(fetch),
                None => blobs.iter().any(|blob| node.engine.has_better_source(blob, waited_ms)),
            };
            if self.handle.with(has_better).await.unwrap_or(true) {
                return;
            }
        }
    }

    /// Fetches a blob. `size` is what the album states. If that is false, the right bytes seem wrong. Then the peer is asked
    /// for the size, and it is to blame only if its bytes do not fit that one either, or if it does not answer.
    async fn fetch(&self, blob: BlobHash, size: u64) -> Result<(), Outcome> {
        let fetched = self.fetch_sized(blob, size).await;
        if fetched != Err(Outcome::Wrong) {
            return fetched;
        }
        // Nobody has agreed to keep a film where the album states a photo. And under a limit, only the stated size has room.
        let has_limit =
            self.handle.with(|node| crate::keep::limits(node).bytes.is_some()).await.unwrap_or(true);
        let size_max = size.max(if has_limit { engine::limits::BROWSING_BYTES_MAX } else { BLOB_BYTES_MAX });
        let peers_size = self.ask_size(blob).await.map(|(size, _)| size);
        match peers_size {
            Ok(peers_size) if peers_size > size_max => Err(Outcome::NotThere),
            Ok(peers_size) if peers_size != size => self.fetch_sized(blob, peers_size).await,
            _ => Err(Outcome::Wrong),
        }
    }

    /// The size of a blob, as the peer states it, and the rest of the answer, which has the hashes of the chunks.
    async fn ask_size(&self, blob: BlobHash) -> Result<(u64, Replies), Outcome> {
        let mut replies = self.request(&Call::Chunks { album: self.album, blob }).await?;
        let frame = self.next_frame(&mut replies).await?.ok_or(Outcome::Broken)?;
        match decode_answer(&frame) {
            Ok(Answer::Size(size)) => Ok((size, replies)),
            Ok(Answer::Refused(_)) => Err(Outcome::NotThere),
            _ => Err(Outcome::Wrong),
        }
    }

    /// Fetches a blob that must have this size.
    async fn fetch_sized(&self, blob: BlobHash, size: u64) -> Result<(), Outcome> {
        let blobs = self.handle.blobs.clone();
        // `part` is the unfinished file. It has the chunks that came earlier, perhaps from another peer.
        let part = blocking(move || blobs.part_begin(&blob.0, size)).await.map_err(disk_outcome)?;
        self.fetch_list(&part, Outcome::Wrong).await?;
        loop {
            let missing = part.missing();
            if missing.is_empty() {
                break;
            }
            let received_count = self.fetch_chunks(&part, &missing, Outcome::Wrong).await?;
            // Without progress, the same chunks would be asked for again and again.
            if received_count == 0 || part.missing() == missing {
                return Err(Outcome::Broken);
            }
        }
        blocking(move || part.finish()).await.map_err(disk_outcome)?;
        Ok(())
    }

    /// Gets the hashes of the chunks, if they are not here yet. Fails with `false_size` if the peer states another size.
    async fn fetch_list(&self, part: &Part, false_size: Outcome) -> Result<(), Outcome> {
        if !part.needs_list() {
            return Ok(());
        }
        let (peers_size, mut replies) = self.ask_size(BlobHash(part.hash())).await?;
        if peers_size != part.size() {
            return Err(false_size);
        }
        let part = part.clone();
        let mut list = blocking(move || part.new_list()).await.map_err(disk_outcome)?;
        while !list.is_complete() {
            let page = self.next_frame(&mut replies).await?.ok_or(Outcome::Broken)?;
            list = blocking(move || list.add_page(&page).map(|()| list)).await.map_err(disk_outcome)?;
        }
        Ok(())
    }

    /// Asks for the first of the `missing` chunks, and writes those that come into `part`. Returns how many came.
    async fn fetch_chunks(
        &self,
        part: &Part,
        missing: &[Range<u32>],
        false_size: Outcome,
    ) -> Result<u32, Outcome> {
        let call =
            Call::Blob { album: self.album, blob: BlobHash(part.hash()), chunks: next_chunks(missing) };
        let mut replies = self.request(&call).await?;
        let mut received_count = 0;
        while let Some(frame) = self.next_frame(&mut replies).await? {
            let Some((index, bytes)) = frame.split_first_chunk::<4>() else {
                return Err(Outcome::Wrong);
            };
            let index = u32::from_le_bytes(*index);
            // In place of a chunk a peer may send a refusal, which is JSON. What is too long for a chunk counts as one
            // too.
            let is_refusal = frame.first() == Some(&b'{') && decode_answer(&frame).is_ok();
            if bytes.len() > CHUNK_BYTES || is_refusal {
                return Err(Outcome::NotThere);
            }
            let part = part.clone();
            let (written, frame) = blocking(move || (part.write_chunk(index, &frame[4..]), frame)).await;
            replies.reuse(frame);
            match written {
                Err(PartError::FalseSize { .. }) => return Err(false_size),
                written => written.map_err(disk_outcome)?,
            };
            received_count += 1;
            if received_count > CHUNKS_PER_REQUEST {
                return Err(Outcome::Wrong);
            }
        }
        Ok(received_count)
    }
}

/// The first of the missing chunks, as many as one request asks for, as pairs of first chunk and count. For example,
/// `[0..10, 20..100]` gives `[(0, 10), (20, 54)]`.
fn next_chunks(missing: &[Range<u32>]) -> Vec<(u32, u32)> {
    let mut left = CHUNKS_PER_REQUEST;
    let mut chunks = Vec::new();
    for range in missing {
        let count = (range.end - range.start).min(left);
        if count == 0 {
            break;
        }
        chunks.push((range.start, count));
        left -= count;
    }
    chunks
}

/// What an error of the store means for the fetch. The store checks the hashes, so it is the one to notice wrong bytes.
fn disk_outcome(error: PartError) -> Outcome {
    match error {
        PartError::WrongChunk { .. }
        | PartError::WrongList { .. }
        | PartError::NoSuchChunk { .. }
        | PartError::FalseSize { .. }
        | PartError::TooLarge { .. } => Outcome::Wrong,
        PartError::DiskFull { .. } => Outcome::NoRoom,
        // Another fetch has completed the blob.
        PartError::Here { .. } | PartError::Ended { .. } => Outcome::Broken,
        error => {
            tracing::warn!("blob: {error}");
            Outcome::Broken
        }
    }
}
