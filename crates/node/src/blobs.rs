//! Fetches blobs (the bytes of images) from peers, and serves them to peers. A blob travels in *chunks* of 256 KiB, each of
//! which is checked against a list of hashes. Disk work runs on the blocking pool.

use std::time::Duration;

use crdt::id::{AlbumId, BlobHash, PublicKey};
use engine::wire::{Answer, Call, RefusalCode, decode_answer, encode_answer, encode_call};
use engine::{Event, FetchId, Outcome};
use net::{Net, Replies, Responder};
use store::{BlobError, Blobs, CHUNK_BYTES, PartError};

use super::run::{Handle, Input, Node};
use super::slot::slot;
use super::traffic_counters::BlobTraffic;

/// How long one frame of an answer may take before the blob is fetched from another peer.
const FRAME_TIMEOUT: Duration = Duration::from_secs(10);
/// Chunks asked for in one request: 16 MiB.
const CHUNKS_PER_REQUEST: u32 = 64;

impl Node {
    /// Fetches a blob from a peer, and tells the engine how that ended.
    pub(super) fn fetch_blob(&self, id: FetchId, peer: PublicKey, album: AlbumId, blob: BlobHash, size: u64) {
        let (net, handle, peer_inputs) = (self.net.clone(), self.handle.clone(), self.peer_inputs.clone());
        tokio::spawn(async move {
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
    let source = BlobSource { net, peer, blob_traffic: handle.blob_traffic.clone() };
    match source.fetch(&handle.blobs, album, blob, size).await {
        Ok(()) => Outcome::Done,
        // The blob may have come in another way meanwhile.
        Err(_) if handle.blobs.has(&blob.0) => Outcome::Done,
        Err(outcome) => outcome,
    }
}

/// The peer from which blobs are fetched, and the counter of its bytes.
pub(super) struct BlobSource {
    pub net: Net,
    pub peer: PublicKey,
    pub blob_traffic: BlobTraffic,
}

impl BlobSource {
    pub async fn request(&self, call: &Call) -> Result<Replies, Outcome> {
        let body = encode_call(call);
        self.blob_traffic.sent(self.peer, body.len());
        self.net.request(self.peer, body).await.map_err(|_| Outcome::Broken)
    }

    /// The next frame of an answer; `None` at its end.
    pub async fn next_frame(&self, replies: &mut Replies) -> Result<Option<Vec<u8>>, Outcome> {
        match tokio::time::timeout(FRAME_TIMEOUT, replies.next()).await {
            Ok(None) => Ok(None),
            Ok(Some(Ok(frame))) => {
                self.blob_traffic.received(self.peer, frame.len());
                Ok(Some(frame))
            }
            Ok(Some(Err(_))) | Err(_) => Err(Outcome::Broken),
        }
    }

    /// Fetches a blob. `size` is what the album states. If that is false, the right bytes seem wrong. Then the peer is asked
    /// for the size, and it is to blame only if its bytes do not fit that one either, or if it does not answer.
    async fn fetch(&self, blobs: &Blobs, album: AlbumId, blob: BlobHash, size: u64) -> Result<(), Outcome> {
        let fetched = self.fetch_sized(blobs, album, blob, size).await;
        if fetched != Err(Outcome::Wrong) {
            return fetched;
        }
        match self.ask_size(album, blob).await {
            Ok(peers_size) if peers_size != size => self.fetch_sized(blobs, album, blob, peers_size).await,
            _ => Err(Outcome::Wrong),
        }
    }

    /// The size of a blob, as the peer states it.
    async fn ask_size(&self, album: AlbumId, blob: BlobHash) -> Result<u64, Outcome> {
        let mut replies = self.request(&Call::Chunks { album, blob }).await?;
        self.next_size(&mut replies).await
    }

    /// The first frame of the answer to [`Call::Chunks`]: the blob's size.
    async fn next_size(&self, replies: &mut Replies) -> Result<u64, Outcome> {
        let frame = self.next_frame(replies).await?.ok_or(Outcome::Broken)?;
        match decode_answer(&frame) {
            Ok(Answer::Size(size)) => Ok(size),
            Ok(Answer::Refused(_)) => Err(Outcome::NotThere),
            _ => Err(Outcome::Wrong),
        }
    }

    /// Fetches a blob that must have this size.
    async fn fetch_sized(
        &self,
        blobs: &Blobs,
        album: AlbumId,
        blob: BlobHash,
        size: u64,
    ) -> Result<(), Outcome> {
        let blobs = blobs.clone();
        // The chunks that are here already, perhaps from another peer.
        let part = blocking(move || blobs.part_begin(&blob.0, size)).await.map_err(disk_outcome)?;
        if part.needs_list() {
            let mut replies = self.request(&Call::Chunks { album, blob }).await?;
            if self.next_size(&mut replies).await? != size {
                return Err(Outcome::Wrong);
            }
            let hashes = self.next_frame(&mut replies).await?.ok_or(Outcome::Broken)?;
            let part = part.clone();
            blocking(move || part.set_list(hashes.as_chunks::<32>().0)).await.map_err(disk_outcome)?;
        }
        loop {
            let missing = part.missing();
            if missing.is_empty() {
                break;
            }
            let mut replies =
                self.request(&Call::Blob { album, blob, chunks: next_chunks(&missing) }).await?;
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
                let (part, bytes) = (part.clone(), bytes.to_vec());
                blocking(move || part.write_chunk(index, &bytes)).await.map_err(disk_outcome)?;
                received_count += 1;
            }
            // Without progress, the same chunks would be asked for again and again.
            if received_count == 0 || part.missing() == missing {
                return Err(Outcome::Broken);
            }
        }
        blocking(move || part.finish()).await.map_err(disk_outcome)?;
        Ok(())
    }
}

/// The first of the missing chunks, as many as one request asks for, as pairs of first chunk and count.
fn next_chunks(missing: &[std::ops::Range<u32>]) -> Vec<(u32, u32)> {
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

fn disk_outcome(error: PartError) -> Outcome {
    match error {
        PartError::WrongChunk { .. }
        | PartError::WrongList { .. }
        | PartError::NoSuchChunk { .. }
        | PartError::FalseSize { .. }
        | PartError::TooLarge { .. } => Outcome::Wrong,
        PartError::DiskFull { .. } => Outcome::NoRoom,
        error => {
            tracing::warn!("blob: {error}");
            Outcome::Broken
        }
    }
}

/// Answers with a blob's size and the hashes of its chunks. `count_bytes` is called with the size of each frame.
pub async fn serve_chunk_list(
    blobs: Blobs,
    blob: BlobHash,
    mut reply: Responder,
    count_bytes: impl Fn(usize),
) -> Result<(), BlobError> {
    // The list may come from memory, although the file is lost.
    let Some(size) = blobs.size(&blob.0) else { return refuse_lost(blob, reply).await };
    let hashes = blocking(move || blobs.chunk_list(&blob.0)).await?;
    let send_frames = async {
        for frame in [encode_answer::size(size), hashes.concat()] {
            reply.send(&frame).await?;
            count_bytes(frame.len());
        }
        reply.finish().await
    };
    send_frames.await.unwrap_or_else(|error| tracing::debug!("chunk list: {error}"));
    Ok(())
}

/// Answers with chunks, which are given as pairs of first chunk and count. Returns whether the blob's last chunk was
/// sent. `count_bytes` is called with the size of each frame.
pub async fn serve_chunks(
    blobs: Blobs,
    blob: BlobHash,
    chunks: Vec<(u32, u32)>,
    mut reply: Responder,
    count_bytes: impl Fn(usize),
) -> Result<bool, BlobError> {
    let Some(size) = blobs.size(&blob.0) else { return refuse_lost(blob, reply).await };
    let chunk_count = store::chunk_count(size);
    let mut is_last_sent = false;
    let indices =
        chunks.iter().flat_map(|(first, count)| *first..first.saturating_add(*count).min(chunk_count));
    for index in indices {
        let blob_store = blobs.clone();
        let bytes = blocking(move || blob_store.read_chunk(&blob.0, index)).await?;
        let frame = [&index.to_le_bytes()[..], &bytes].concat();
        if let Err(error) = reply.send(&frame).await {
            tracing::debug!("chunk {index}: {error}");
            return Ok(false);
        }
        count_bytes(frame.len());
        is_last_sent |= index + 1 == chunk_count;
    }
    Ok(reply.finish().await.is_ok() && is_last_sent)
}

/// Tells a peer that a blob is not here, because its file is lost, and returns the error that says so to the caller.
async fn refuse_lost<T>(blob: BlobHash, mut reply: Responder) -> Result<T, BlobError> {
    let refusal = encode_answer::refused(RefusalCode::NotFound, "those bytes are not here");
    let send_refusal = async {
        reply.send(&refusal).await?;
        reply.finish().await
    };
    send_refusal.await.unwrap_or_else(|error| tracing::debug!("lost blob: {error}"));
    Err(BlobError::Missing { hash: blob.0 })
}

/// Checks a stored blob, because it could not be read or is about to be shown. If it is damaged, it is set aside; if it is damaged or
/// missing, it is fetched again. If the disk reports another error, the bytes may be good and stay. Returns whether they are gone.
pub async fn discard_if_damaged(handle: &Handle, blob: BlobHash) -> bool {
    let blobs = handle.blobs.clone();
    let is_gone = match blocking(move || blobs.set_aside(&blob.0)).await {
        Ok(was_damaged) => was_damaged,
        Err(BlobError::Missing { .. }) => true,
        Err(error) => {
            tracing::warn!("checking a blob: {error}");
            false
        }
    };
    if is_gone {
        handle.send(Input::Event(Event::BlobGone { blob }));
    }
    is_gone
}

/// Runs work that may block, such as reading a file, on the blocking pool.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    let (slot_to_fill, result) = slot();
    run_blocking(Box::new(move || slot_to_fill.fill(work()))).await;
    match result.take() {
        Some(value) => value,
        // The runtime is shutting down; nobody waits for the value.
        None => std::future::pending().await,
    }
}

/// This is a function of its own because `blocking` is compiled anew for each kind of work.
async fn run_blocking(work: Box<dyn FnOnce() + Send>) {
    if let Err(error) = tokio::task::spawn_blocking(work).await
        && error.is_panic()
    {
        std::panic::resume_unwind(error.into_panic());
    }
}
