//! Fetches one group of small *blobs* (the bytes of previews and small images) from a peer, checks their hashes, and stores them.
//! `small_blobs/mod.rs` forms the groups, and passes each blob's [`Outcome`] to the engine.
//!
//! The request lists the blobs' hashes. The answer is a series of frames, each with one or more blobs; numbers are little-endian:
//!
//! ```text
//! | position in the request: u32 | length: u32 | the blob's bytes | position | length | bytes | …
//! ```

use crdt::id::PublicKey;
use engine::Outcome;
use engine::wire::{Call, decode_answer};
use net::Net;
use store::{BlobError, CHUNK_BYTES};

use super::{REQUEST_BYTES, SmallBlob};
use crate::common::blocking;
use crate::run::Handle;
use crate::storage::blobs::BlobSource;

/// Most bytes that are taken from one answer. With true sizes no request asks for more.
pub(super) const ANSWER_BYTES_MAX: usize = REQUEST_BYTES as usize + CHUNK_BYTES;

/// Fetches blobs with one request, and stores them.
pub(super) async fn fetch_group(
    net: Option<Net>,
    handle: &Handle,
    peer: PublicKey,
    group: &[SmallBlob],
) -> Vec<Outcome> {
    let Some(net) = net else { return vec![Outcome::Broken; group.len()] };
    let blobs = group.iter().map(|small_blob| small_blob.blob).collect();
    let source = BlobSource { net, peer, handle, album: group[0].album, blobs, chunk_fetch: None };
    let mut received = vec![Received::NOTHING; group.len()];
    if let Err(error) = source.ask_and_read(group, &mut received).await {
        // The blobs that came before the error are good.
        let missing = received.iter_mut().filter(|received| received.outcome == Outcome::NotThere);
        missing.for_each(|received| received.outcome = error);
    }
    // The blobs that came with the right hash are stored together, with one disk sync.
    let positions: Vec<usize> =
        (0..group.len()).filter(|position| received[*position].outcome == Outcome::Done).collect();
    let files = positions.iter().map(|position| std::mem::take(&mut received[*position].bytes)).collect();
    let blobs = handle.blobs.clone();
    let stored = blocking(move || blobs.import_many(files)).await;
    for (position, stored) in positions.into_iter().zip(stored) {
        received[position].outcome = match stored {
            Ok(_) => Outcome::Done,
            Err(BlobError::DiskFull { .. }) => Outcome::NoRoom,
            Err(error) => {
                tracing::warn!("blob: {error}");
                Outcome::Broken
            }
        };
    }
    received.into_iter().map(|received| received.outcome).collect()
}

/// What came for one blob of a request.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Received {
    /// [`Outcome::NotThere`] until something comes, [`Outcome::Done`] if it was the right bytes.
    pub(super) outcome: Outcome,
    pub(super) bytes: Vec<u8>,
}

impl Received {
    pub(super) const NOTHING: Received = Received { outcome: Outcome::NotThere, bytes: Vec::new() };
}

impl BlobSource<'_> {
    /// Sends the request, and puts each blob of the answer at its position in `received`.
    async fn ask_and_read(&self, group: &[SmallBlob], received: &mut [Received]) -> Result<(), Outcome> {
        let mut replies = self.request(&Call::Blobs { album: self.album, blobs: self.blobs.clone() }).await?;
        while let Some(frame) = self.next_frame(&mut replies).await? {
            // In place of blobs a peer may send a refusal, which is JSON.
            if frame.first() == Some(&b'{') && decode_answer(&frame).is_ok() {
                return Ok(());
            }
            read_frame(&frame, group, received).ok_or(Outcome::Wrong)?;
        }
        Ok(())
    }
}

/// Takes the blobs out of one frame. `None` if the frame is malformed or has a blob that was not asked for.
pub(super) fn read_frame(mut frame: &[u8], group: &[SmallBlob], received: &mut [Received]) -> Option<()> {
    // Frames without a blob could keep a request open for ever.
    if frame.is_empty() {
        return None;
    }
    while !frame.is_empty() {
        let (position, rest) = frame.split_first_chunk::<4>()?;
        let (len, rest) = rest.split_first_chunk::<4>()?;
        let (bytes, rest) = rest.split_at_checked(u32::from_le_bytes(*len) as usize)?;
        let position = u32::from_le_bytes(*position) as usize;
        let requested = group.get(position)?;
        let received_bytes: usize = received.iter().map(|entry| entry.bytes.len()).sum();
        let entry = received.get_mut(position).filter(|entry| entry.outcome == Outcome::NotThere)?;
        // The album may state a false size, so only the hash counts.
        let is_right = *blake3::hash(bytes).as_bytes() == requested.blob.0;
        *entry = match is_right {
            false => Received { outcome: Outcome::Wrong, bytes: Vec::new() },
            // It is asked for again later, with fewer others.
            true if received_bytes + bytes.len() > ANSWER_BYTES_MAX => {
                Received { outcome: Outcome::Broken, bytes: Vec::new() }
            }
            true => Received { outcome: Outcome::Done, bytes: bytes.to_vec() },
        };
        frame = rest;
    }
    Some(())
}
