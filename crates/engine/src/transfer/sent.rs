//! Finds out whether an older program has stored the blobs that were sent to it. They may lie in a buffer or find a full disk,
//! and it tells nothing by itself. So it is asked, less and less often, until it says that it has them.

use std::collections::BTreeMap;

use crdt::id::{AlbumId, BlobHash, PublicKey};

use super::holder::Holder;
use crate::Engine;
use crate::limits::{HAVE_RETRY_MAX_MS, TELL_MS};

/// The blobs that one peer was sent and has not confirmed, each with an album that names it.
#[derive(Default, Clone)]
pub(crate) struct Sent {
    blobs: BTreeMap<BlobHash, AlbumId>,
    ask_at: u64,
    wait_ms: u64,
}

impl Sent {
    pub(super) fn confirm(&mut self, blob: &BlobHash) {
        self.blobs.remove(blob);
    }

    pub(super) fn next_due(&self) -> Option<u64> {
        (!self.blobs.is_empty()).then_some(self.ask_at)
    }
}

impl Holder {
    /// Plans the questions about sent blobs, if they are due.
    pub(super) fn check_sent(&mut self, now: u64) {
        let Holder { sent, albums, to_check, .. } = self;
        if sent.next_due().is_some_and(|at| at <= now) {
            sent.blobs.retain(|_, album| albums.contains(album));
            for (blob, album) in &sent.blobs {
                to_check.entry(*album).or_default().insert(*blob);
            }
            sent.wait_ms = (2 * sent.wait_ms).min(HAVE_RETRY_MAX_MS);
            sent.ask_at = now + sent.wait_ms;
        }
    }
}

impl Engine {
    /// Notes that a peer took the last chunk of a blob from here.
    pub(crate) fn on_served(&mut self, now: u64, peer: PublicKey, blob: BlobHash) {
        let Some(holder) = self.transfer.holders.get_mut(&peer).filter(|it| !it.is_swarming) else {
            return;
        };
        if holder.window.is_none() {
            // That is what `Event::LinkUp` promises.
            return self.transfer.add_copy(blob, peer);
        }
        let names_it = |id: &&AlbumId| self.albums.get(id).is_some_and(|it| it.album.names_blob(&blob));
        let Some(album) = holder.albums.iter().find(names_it) else { return };
        let sent = &mut holder.sent;
        (sent.ask_at, sent.wait_ms) = (sent.next_due().unwrap_or(u64::MAX).min(now + TELL_MS), TELL_MS);
        sent.blobs.insert(blob, *album);
    }
}
