//! Gathers the small *blobs* (the bytes of previews and small images) that the engine wants, so that many are fetched with one
//! request. Then a network round trip, a disk sync and a turn of the node's loop serve many blobs.
//!
//! The loop adds each blob to the queue of its peer ([`SmallBlobs::add`]), and after each input calls
//! [`Node::request_small_blobs`]. That starts a task for each group (`fetching`; the peer's side is `serving`), whose outcomes
//! go to the engine.

mod fetching;
mod serving;

use std::collections::{BTreeMap, VecDeque};

use crdt::id::{AlbumId, BlobHash, PublicKey};
use engine::limits::BLOBS_MAX;
use engine::{Event, FetchId, Outcome};

use crate::run::{Input, Node};
use fetching::fetch_group;

pub(crate) use serving::serve;

/// Requests to one peer at the same time: while one answer is stored, the next is on its way. Together with the requests for
/// larger blobs they must be fewer than a link allows, as syncing needs requests too.
const REQUESTS_AT_ONCE: usize = 3;
/// Bytes after which a request asks for no further blob, by the sizes that the album states.
const REQUEST_BYTES: u64 = 4 << 20;

/// A small blob that is to be fetched.
#[derive(Clone, Copy)]
pub(crate) struct SmallBlob {
    pub fetch: FetchId,
    pub album: AlbumId,
    pub blob: BlobHash,
    pub size: u64,
}

/// The small blobs that are to be fetched, by peer.
#[derive(Default)]
pub(crate) struct SmallBlobs(BTreeMap<PublicKey, PeerQueue>);

/// The small blobs that are to be fetched from one peer.
#[derive(Default)]
struct PeerQueue {
    unrequested: VecDeque<SmallBlob>,
    /// Number of requests under way.
    request_count: usize,
}

impl PeerQueue {
    /// The blobs for the next request, all of one album. `None` if there are none or enough requests are under way.
    fn next_group(&mut self) -> Option<Vec<SmallBlob>> {
        let first = self.unrequested.front().filter(|_| self.request_count < REQUESTS_AT_ONCE)?;
        let album = first.album;
        let (mut group, mut bytes) = (Vec::new(), 0);
        while group.len() < BLOBS_MAX && bytes < REQUEST_BYTES {
            let Some(next) = self.unrequested.front().filter(|next| next.album == album) else { break };
            bytes += next.size;
            group.push(*next);
            self.unrequested.pop_front();
        }
        self.request_count += 1;
        Some(group)
    }
}

impl SmallBlobs {
    pub(crate) fn add(&mut self, peer: PublicKey, small_blob: SmallBlob) {
        self.0.entry(peer).or_default().unrequested.push_back(small_blob);
    }
}

impl Node {
    /// Requests the blobs that are to be fetched, with up to [`REQUESTS_AT_ONCE`] requests for each peer. Called after each
    /// input, when all blobs that the input made known are in the queues.
    pub(crate) fn request_small_blobs(&mut self) {
        for (peer, queue) in &mut self.small_blobs.0 {
            while let Some(group) = queue.next_group() {
                let (net, handle) = (self.net.clone(), self.readable.handle.clone());
                let (peer, peer_inputs) = (*peer, self.peer_inputs.clone());
                platform::tasks::spawn(async move {
                    let outcomes = fetch_group(net, &handle, peer, &group).await;
                    let finish = move |node: &mut Node| node.finish_small_blobs(peer, group, outcomes);
                    let _ = peer_inputs.send(Input::Closure(Box::new(finish))).await;
                });
            }
        }
        self.small_blobs.0.retain(|_, queue| queue.request_count > 0);
    }

    /// Called when a request has ended.
    fn finish_small_blobs(&mut self, peer: PublicKey, group: Vec<SmallBlob>, outcomes: Vec<Outcome>) {
        let queue = self.small_blobs.0.entry(peer).or_default();
        queue.request_count = queue.request_count.saturating_sub(1);
        for (SmallBlob { fetch, blob, .. }, outcome) in group.into_iter().zip(outcomes) {
            if outcome == Outcome::Wrong {
                let detail = format!("not the bytes of {}", blob.hex());
                self.note_refusal("blob_wrong", Some(peer), 1, &detail);
            }
            self.feed(Event::Fetched { fetch, outcome });
        }
    }
}

#[cfg(test)]
mod tests;
