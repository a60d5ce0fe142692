//! Sends a *blob* (the bytes of an image) to a peer that fetches it. The engine has checked already that the peer may have it.
//!
//! A blob travels in *chunks* of 256 KiB. The peer first asks for the hashes of all chunks ([`serve_chunk_list`]), then for the
//! chunks that it lacks ([`serve_chunks`]). Each chunk is one frame: its index in 4 bytes, little-endian, then its bytes. If
//! reading fails, the caller runs [`discard_if_damaged`].

use std::path::PathBuf;

use crdt::id::BlobHash;
use engine::Event;
use engine::wire::{RefusalCode, encode_answer};
use net::{ReplyError, Responder};
use store::{BLOB_BYTES_MAX, BlobError, Blobs, ChunkList, Part};

use crate::common::blocking;
use crate::run::{Handle, Input};

/// What a peer wants of a blob.
pub(crate) enum BlobPart {
    /// The hashes of all its chunks.
    ChunkList,
    /// Some chunks, as pairs of first chunk and count.
    Chunks(Vec<(u32, u32)>),
}

/// Answers out of a download that is not complete. The answer ends with a refusal at the first chunk that is not here.
pub(crate) async fn serve_part(
    download: Part,
    wanted: BlobPart,
    mut reply: Responder,
    count_bytes: impl Fn(usize),
) -> Result<(), ReplyError> {
    let refusal = || encode_answer::refused(RefusalCode::NotFound, "those bytes are not here");
    match (wanted, download.list()) {
        (_, None) => reply.send(&refusal()).await?,
        (BlobPart::ChunkList, Some(list)) => {
            return send_list(download.size(), list, reply, count_bytes).await;
        }
        (BlobPart::Chunks(runs), _) => {
            for index in runs.into_iter().flat_map(|(first, count)| first..first.saturating_add(count)) {
                let download = download.clone();
                let Some(bytes) = blocking(move || download.read_chunk(index)).await else {
                    reply.send(&refusal()).await?;
                    break;
                };
                let frame = [&index.to_le_bytes()[..], &bytes].concat();
                reply.send(&frame).await?;
                count_bytes(frame.len());
            }
        }
    }
    reply.finish().await
}

/// Answers with a blob's size and the hashes of its chunks. `count_bytes` is called with the size of each frame.
pub(crate) async fn serve_chunk_list(
    blobs: Blobs,
    blob: BlobHash,
    reply: Responder,
    count_bytes: impl Fn(usize),
) -> Result<(), BlobError> {
    // The list may come from memory, although the file is lost.
    let Some(size) = blobs.size(&blob.0) else { return refuse_lost(blob, reply).await };
    let list = blocking(move || blobs.paged_chunk_list(&blob.0)).await?;
    send_list(size, list, reply, count_bytes)
        .await
        .unwrap_or_else(|error| tracing::debug!("chunk list: {error}"));
    Ok(())
}

/// Sends the size, and then a frame for each page of the list.
async fn send_list(
    size: u64,
    list: ChunkList,
    mut reply: Responder,
    count_bytes: impl Fn(usize),
) -> Result<(), ReplyError> {
    let frame = encode_answer::size(size);
    reply.send(&frame).await?;
    count_bytes(frame.len());
    for page in 0..list.page_count() {
        let list = list.clone();
        // Dropping the reply tells the asker that it failed.
        let Ok(frame) = blocking(move || list.page(page)).await else { return Ok(()) };
        reply.send(&frame).await?;
        count_bytes(frame.len());
    }
    reply.finish().await
}

/// Answers with chunks, which are given as pairs of first chunk and count. Returns whether the blob's last chunk was
/// sent. `count_bytes` is called with the size of each frame.
pub(crate) async fn serve_chunks(
    blobs: Blobs,
    blob: BlobHash,
    chunks: Vec<(u32, u32)>,
    mut reply: Responder,
    count_bytes: impl Fn(usize),
) -> Result<(), BlobError> {
    let Some(size) = blobs.size(&blob.0) else { return refuse_lost(blob, reply).await };
    let chunk_count = store::chunk_count(size);
    let indices =
        chunks.iter().flat_map(|(first, count)| *first..first.saturating_add(*count).min(chunk_count));
    let mut frame = Vec::new();
    for index in indices {
        let blob_store = blobs.clone();
        frame = blocking(move || blob_store.read_chunk_behind(&blob.0, index, frame, 4)).await?;
        frame[..4].copy_from_slice(&index.to_le_bytes());
        if let Err(error) = reply.send(&frame).await {
            tracing::debug!("chunk {index}: {error}");
            return Ok(());
        }
        count_bytes(frame.len());
    }
    let _ = reply.finish().await;
    Ok(())
}

/// A verified chunk of a blob that is here or still arriving, and the file in which it lies. `None` if the chunk is not here.
pub async fn read_chunk(
    handle: &Handle,
    blob: BlobHash,
    index: u32,
) -> Result<Option<(Vec<u8>, PathBuf)>, BlobError> {
    let blobs = handle.blobs.clone();
    let Some(path) = blobs.path(&blob.0) else {
        let Some(part) = handle.parts.find(&blobs, blob).await else { return Ok(None) };
        return Ok(blocking(move || Some((part.read_chunk(index)?, part.path()))).await);
    };
    match blocking(move || blobs.read_chunk(&blob.0, index)).await {
        Ok(bytes) => Ok(Some((bytes, path))),
        Err(error @ BlobError::NoSuchChunk { .. }) => Err(error),
        Err(error) => discard_if_damaged(handle, blob).await.then_some(None).ok_or(error),
    }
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

/// Checks a stored blob, because it could not be read or is about to be shown. If it is damaged, it is set aside; if it is
/// damaged or missing, it is fetched again. If the disk reports another error, the bytes may be good and stay. Returns whether
/// they are gone.
pub async fn discard_if_damaged(handle: &Handle, blob: BlobHash) -> bool {
    /// Checking a film takes minutes, in which each further request for it fails too.
    static FILM_CHECK: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());
    let blobs = handle.blobs.clone();
    let is_film = blobs.size(&blob.0).is_some_and(|size| size > BLOB_BYTES_MAX);
    let _turn = if is_film { Some(FILM_CHECK.lock().await) } else { None };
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
