//! Carries requests between the engine, which has no sockets, and peers. The loop calls these methods when the engine asks
//! for it. Each starts a task, so the loop never waits for the network.
//!
//! A request of this node has an [`AskId`]; the frames of its answer go back to the engine as events. A request of a peer has a
//! [`CallId`]; the way to reply to it waits in `pending_calls` until the engine has decided on the answer.

use std::time::{Duration, Instant};

use crdt::id::{BlobHash, PublicKey};
use engine::{AskId, CallId, Event};

use super::{Input, Node};
use crate::storage::blobs::BlobPart;
use crate::{storage::blobs, storage::small_blobs};

/// How many of a peer's last response times are kept.
const RESPONSE_TIMES_KEPT: usize = 8;

impl Node {
    /// Sends a request of the engine's to a peer, and passes each frame of the answer to the engine.
    pub(super) fn ask(&self, ask: AskId, peer: PublicKey, body: Vec<u8>) {
        let (net, peer_inputs) = (self.net.clone(), self.peer_inputs.clone());
        platform::tasks::spawn(async move {
            let read_answer = async {
                let asked_at = Instant::now();
                let mut replies = net?.request(peer, body).await.ok()?;
                let mut is_first_frame = true;
                while let Some(frame) = replies.next().await {
                    if std::mem::take(&mut is_first_frame) {
                        let response_time = asked_at.elapsed();
                        let note_time = move |node: &mut Node| node.note_response_time(peer, response_time);
                        peer_inputs.send(Input::Closure(Box::new(note_time))).await.ok()?;
                    }
                    peer_inputs.send(Input::Event(Event::Frame { ask, frame: frame.ok()? })).await.ok()?;
                }
                Some(())
            };
            // Whether the answer arrived up to its end.
            let whole = read_answer.await.is_some();
            let _ = peer_inputs.send(Input::Event(Event::Ended { ask, whole })).await;
        });
    }

    fn note_response_time(&mut self, peer: PublicKey, time: Duration) {
        let times = self.response_times.entry(peer).or_default();
        if times.len() >= RESPONSE_TIMES_KEPT {
            times.pop_front();
        }
        times.push_back(time);
    }

    /// Sends the engine's answer to a peer's request.
    pub(super) fn answer(&mut self, call: CallId, frames: Vec<Vec<u8>>) {
        let Some(mut reply) = self.pending_calls.remove(&call) else { return };
        if frames.is_empty() {
            return; // Dropping it tells the asker that it failed.
        }
        platform::tasks::spawn(async move {
            for frame in frames {
                if let Err(error) = reply.send(&frame).await {
                    return tracing::debug!("answer: {error}");
                }
            }
            if let Err(error) = reply.finish().await {
                tracing::debug!("answer: {error}");
            }
        });
    }

    /// Sends a part of a blob (an image's bytes) to a peer that asked for it.
    pub(super) fn serve_blob(&mut self, call: CallId, peer: PublicKey, blob: BlobHash, part: BlobPart) {
        let Some(reply) = self.pending_calls.remove(&call) else { return };
        let handle = self.handle.clone();
        platform::tasks::spawn(async move {
            let count_bytes = |bytes| handle.blob_traffic.sent(peer, bytes);
            let blobs = handle.blobs.clone();
            if !blobs.has(&blob.0)
                && let Some(download) = handle.parts.find(&blobs, blob).await
            {
                let sent = blobs::serve_part(download, part, reply, count_bytes).await;
                return sent.unwrap_or_else(|error| tracing::debug!("part: {error}"));
            }
            let served = match part {
                BlobPart::Chunks(chunks) => {
                    blobs::serve_chunks(blobs, blob, chunks, reply, count_bytes).await
                }
                BlobPart::ChunkList => blobs::serve_chunk_list(blobs, blob, reply, count_bytes).await,
            };
            if let Err(error) = served {
                tracing::warn!("serving {}: {error}", blob.hex());
                blobs::discard_if_damaged(&handle, blob).await;
            }
        });
    }

    /// Sends small blobs to a peer. Each comes with its position in the peer's request.
    pub(super) fn serve_small_blobs(&mut self, call: CallId, peer: PublicKey, blobs: Vec<(u32, BlobHash)>) {
        let Some(reply) = self.pending_calls.remove(&call) else { return };
        let handle = self.handle.clone();
        platform::tasks::spawn(async move {
            let count_bytes = |bytes| handle.blob_traffic.sent(peer, bytes);
            small_blobs::serve(&handle, blobs, reply, count_bytes).await;
        });
    }
}
