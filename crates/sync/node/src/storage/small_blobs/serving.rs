//! Answers a peer's request for many small *blobs* (the bytes of previews and small images). The engine has checked already which
//! of them the peer may have.
//!
//! The answer is a series of frames, each with one or more blobs; numbers are little-endian:
//!
//! ```text
//! | position in the request: u32 | length: u32 | the blob's bytes | position | length | bytes | …
//! ```

use crdt::id::BlobHash;
use net::Responder;
use store::{Blobs, CHUNK_BYTES};

use crate::common::blocking;
use crate::run::Handle;
use crate::storage::blobs;

/// Bytes in front of each blob in a frame: its position and its length.
const ENTRY_HEADER_BYTES: usize = 8;
/// Bytes after which a frame takes no further blob. The asker stores nothing of a frame that a narrow line cuts off.
const FRAME_BYTES: usize = 32 << 10;

/// Answers with these blobs, each with its position in the request. Blobs that cannot be read
/// or are not small are left out. `count_bytes` is called with the size of each frame.
pub(crate) async fn serve(
    handle: &Handle,
    mut requested: Vec<(u32, BlobHash)>,
    mut reply: Responder,
    count_bytes: impl Fn(usize),
) {
    while !requested.is_empty() {
        let blobs = handle.blobs.clone();
        let frame = blocking(move || make_frame(&blobs, requested)).await;
        requested = frame.left;
        for blob in frame.unreadable {
            blobs::discard_if_damaged(handle, blob).await;
        }
        if frame.bytes.is_empty() {
            continue;
        }
        if let Err(error) = reply.send(&frame.bytes).await {
            tracing::debug!("small blobs: {error}");
            return;
        }
        count_bytes(frame.bytes.len());
    }
    let _ = reply.finish().await;
}

/// A frame of an answer.
struct Frame {
    bytes: Vec<u8>,
    /// Blobs that could not be read.
    unreadable: Vec<BlobHash>,
    /// Blobs for further frames.
    left: Vec<(u32, BlobHash)>,
}

/// Puts as many of the requested blobs as fit into one frame.
fn make_frame(blobs: &Blobs, mut requested: Vec<(u32, BlobHash)>) -> Frame {
    let mut frame = Frame { bytes: Vec::new(), unreadable: Vec::new(), left: Vec::new() };
    let mut handled_count = 0;
    for (position, blob) in &requested {
        let size = blobs.size(&blob.0).unwrap_or(0) as usize;
        if !frame.bytes.is_empty() && frame.bytes.len() + size > FRAME_BYTES {
            break;
        }
        handled_count += 1;
        if size > CHUNK_BYTES {
            continue;
        }
        match blobs.read(&blob.0) {
            Ok(bytes) => {
                let new_len = frame.bytes.len() + ENTRY_HEADER_BYTES + bytes.len();
                if new_len <= net::limits::REQUEST_FRAME_BYTES_MAX {
                    frame.bytes.extend(position.to_le_bytes());
                    frame.bytes.extend((bytes.len() as u32).to_le_bytes());
                    frame.bytes.extend(bytes);
                }
            }
            Err(error) => {
                tracing::warn!("serving {}: {error}", blob.hex());
                frame.unreadable.push(*blob);
            }
        }
    }
    frame.left = requested.split_off(handled_count);
    frame
}
