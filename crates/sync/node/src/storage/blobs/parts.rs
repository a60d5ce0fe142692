//! Fetches some chunks of a blob from a peer into its download, a *part*, which several such fetches fill together. The last one
//! stores the blob. Meanwhile the chunks that are here are served to other peers.

use std::collections::VecDeque;
use std::sync::Arc;

use crdt::id::{AlbumId, BlobHash, PublicKey};
use engine::wire::Bits;
use engine::{Event, FetchId, Held, Outcome};
use parking_lot::Mutex;
use store::{Blobs, Part, PartError};

use super::{BlobSource, blocking, disk_outcome};
use crate::run::{Handle, Input, Node};

/// Most parts that stay open between fetches. Each takes a file descriptor.
const OPEN_MAX: usize = 128;

/// The parts that were used last. Opening one again would hash all its chunks.
#[derive(Clone, Default)]
pub struct OpenParts(Arc<Mutex<VecDeque<Part>>>);

impl OpenParts {
    pub async fn open(&self, blobs: &Blobs, blob: BlobHash, size: u64) -> Result<Part, PartError> {
        let blobs = blobs.clone();
        let opened = blocking(move || blobs.part_begin(&blob.0, size)).await;
        self.close(blob);
        let mut parts = self.0.lock();
        parts.truncate(OPEN_MAX - 1);
        opened.inspect(|part| parts.push_front(part.clone()))
    }

    /// The part of a blob, if there is one.
    pub(crate) async fn find(&self, blobs: &Blobs, blob: BlobHash) -> Option<Part> {
        if let Some(part) = self.0.lock().iter().find(|part| part.hash() == blob.0) {
            return Some(part.clone());
        }
        let store = blobs.clone();
        let info =
            blocking(move || store.parts()).await.ok()?.into_iter().find(|info| info.hash == blob.0)?;
        self.open(blobs, blob, info.size).await.ok()
    }

    pub fn close(&self, blob: BlobHash) {
        self.0.lock().retain(|part| part.hash() != blob.0);
    }
}

/// The fields of [`engine::Action::FetchChunks`].
pub(crate) struct ChunkOrder {
    pub fetch: FetchId,
    pub peer: PublicKey,
    pub album: AlbumId,
    pub blob: BlobHash,
    pub size: u64,
    pub chunks: Bits,
}

/// Fetches the chunks, and tells the engine how that ended.
pub(crate) fn fetch_chunks(node: &Node, order: ChunkOrder) {
    let (net, handle, peer_inputs) = (node.net.clone(), node.handle.clone(), node.peer_inputs.clone());
    platform::tasks::spawn(async move {
        let ChunkOrder { fetch, peer, album, blob, size, .. } = order;
        let part = handle.parts.open(&handle.blobs, blob, size).await.map_err(disk_outcome);
        let mut result = match (&part, net) {
            (Err(outcome), _) => Err(*outcome),
            (_, None) => Err(Outcome::Broken),
            (Ok(part), Some(net)) => {
                let source = BlobSource {
                    net,
                    peer,
                    handle: &handle,
                    album,
                    blobs: Vec::new(),
                    chunk_fetch: Some(fetch),
                };
                fill(&source, part, &order).await
            }
        };
        if let Some(part) = part.clone().ok().filter(|part| part.progress().is_complete()) {
            result = blocking(move || part.finish()).await.map(drop).map_err(disk_outcome);
        }
        // Also another fetch may have completed it.
        let is_whole = handle.blobs.has(&blob.0);
        if is_whole {
            handle.parts.close(blob);
        }
        let outcome = result.err().filter(|it| !is_whole || *it == Outcome::Wrong).unwrap_or(Outcome::Done);
        let report = move |node: &mut Node| {
            if outcome == Outcome::Wrong {
                node.note_refusal("blob_wrong", Some(peer), 1, &format!("not the bytes of {}", blob.hex()));
            }
            // Read on the loop, so that the engine never hears an older state after a newer one.
            let here = match is_whole {
                true => Held::Whole,
                false => Held::Chunks(part.as_ref().map(chunks_here).unwrap_or_default()),
            };
            node.feed(Event::ChunksFetched { fetch, outcome, here });
        };
        let _ = peer_inputs.send(Input::Closure(Box::new(report))).await;
    });
}

async fn fill(source: &BlobSource<'_>, part: &Part, order: &ChunkOrder) -> Result<(), Outcome> {
    let missing = || {
        let chunks = order.chunks.iter().filter(|chunk| !part.has_chunk(*chunk));
        chunks.map(|chunk| chunk..chunk + 1).collect::<Vec<_>>()
    };
    source.fetch_list(part, Outcome::NotThere).await?;
    let asked = missing();
    if !asked.is_empty() {
        source.fetch_chunks(part, &asked, Outcome::NotThere).await?;
    }
    if missing().is_empty() { Ok(()) } else { Err(Outcome::Broken) }
}

pub fn chunks_here(part: &Part) -> Bits {
    let (mut here, mut start) = (Bits::default(), 0);
    for gap in part.missing() {
        here.insert_range(start..gap.start);
        start = gap.end;
    }
    here.insert_range(start..store::chunk_count(part.size()));
    here
}

/// Tells the engine which chunks an earlier run has left. Together with those of other members they may be the only copy.
pub(crate) async fn find_parts(handle: Handle) {
    let blobs = handle.blobs.clone();
    let mut infos = blocking(move || blobs.parts()).await.unwrap_or_default();
    let still_wanted = move |node: &mut Node| {
        infos.retain(|it| it.have_bytes > 0 && node.engine.missing_bytes(&BlobHash(it.hash)) == it.size);
        infos
    };
    for info in handle.with(still_wanted).await.unwrap_or_default() {
        let blob = BlobHash(info.hash);
        if let Ok(part) = handle.parts.open(&handle.blobs, blob, info.size).await {
            handle.enqueue(move |node| node.feed(Event::ChunksHere { blob, chunks: chunks_here(&part) }));
        }
    }
}
