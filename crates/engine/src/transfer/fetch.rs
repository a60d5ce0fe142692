//! Starts the fetches of *blobs*, the bytes of images and previews, and takes in how they ended. The shell (the node)
//! moves and verifies the bytes. A blob is *wanted* if an album names it and it is not here. It is fetched from one
//! peer at a time, which has said that it holds it; that peer's [`Holder`] keeps such answers.
//!
//! Only so many fetches run at once, from each peer and in all. Small blobs have limits of their own, which are much
//! higher, since many of them travel in one answer. When the disk is full, all fetches pause for a while.

use crdt::id::{BlobHash, PublicKey};

use super::holder::{Holder, State};
use super::{Fetch, Transfer, WantedBlob};
use crate::event::{FetchId, Outcome};
use crate::limits::{
    FETCH_RETRY_MS, FETCHES_MAX, SLOW_FRAME_MS, SMALL_BYTES, SMALL_FETCHES_MAX, SMALL_FETCHES_PER_PEER,
};
use crate::{Action, Engine};

impl Engine {
    /// Asks peers which blobs they hold, and fetches blobs from them, as far as the limits allow.
    pub(crate) fn fetch_due(&mut self, now: u64) {
        if now >= self.transfer.paused_until {
            self.transfer.paused_until = 0;
        }
        let peers: Vec<PublicKey> = self.transfer.holders.keys().copied().collect();
        for peer in peers {
            self.ask_holdings(now, peer);
            if self.transfer.paused_until == 0 {
                self.fetch_from(now, peer);
            }
        }
    }

    /// Starts to fetch blobs that a peer holds, previews first, until a limit is reached or none is left.
    fn fetch_from(&mut self, now: u64, peer: PublicKey) {
        // Each device begins with another original, so that members soon have different ones to give to each other.
        let first = BlobHash(self.me.as_ref().map_or([0; 32], |me| me.author.certificate.device.0));
        while let Some(action) = self.transfer.start_next_fetch(now, peer, first) {
            self.outbox.push(action);
        }
    }

    /// Whether a fetch that has waited so long for one frame should be given up, because another peer holds its blob.
    /// Otherwise a peer could hold a blob back by sending a byte now and then.
    pub fn has_better_source(&self, blob: &BlobHash, waited_ms: u64) -> bool {
        let Some(want) = self.transfer.wants.get(blob) else { return false };
        let is_slow = waited_ms >= SLOW_FRAME_MS << want.broken_fetches.min(8);
        is_slow && self.transfer.holders.values().any(|holder| holder.offers(blob))
    }

    /// A fetch has ended. If the blob came, the shell is told so for each album that waited for it.
    pub(crate) fn on_fetched(&mut self, now: u64, id: FetchId, outcome: Outcome) {
        let Some(blob) = self.transfer.end_fetch(now, id, outcome) else { return };
        if outcome != Outcome::Done {
            return;
        }
        if let Some(want) = self.transfer.wants.get(&blob) {
            for album in want.albums.iter() {
                // *Fenced*: the action waits for the writes under way, which may hold the edit that names the blob.
                self.outbox.push_fenced(Action::Arrived { album: *album, blob });
            }
        }
        self.transfer.note_here(vec![blob]);
    }
}

impl Transfer {
    /// Books the next fetch from a peer, and returns the action that starts it. `None` if there is nothing to fetch or
    /// no room.
    fn start_next_fetch(&mut self, now: u64, peer: PublicKey, first: BlobHash) -> Option<Action> {
        let holder = self.holders.get_mut(&peer)?;
        let is_unfetched = |blob: &BlobHash| self.wants.get(blob).is_some_and(|want| want.fetch.is_none());
        // All previews are listed before the originals.
        let blob = holder.held_blobs_from(first).find(is_unfetched)?;
        let want = self.wants.get_mut(&blob)?;
        // There always is one: a holder forgets a blob when no album that the peer may read names it (`Holder::recheck`).
        let album = holder.common_album(want)?;
        // The size that the album states, unless this peer has left the blob out before (see `plan_after_fetch`).
        let size = holder.size_to_fetch(&blob, want.size);
        let (max_from_peer, max_in_all) = match size <= SMALL_BYTES {
            true => (SMALL_FETCHES_PER_PEER, SMALL_FETCHES_MAX),
            false => (holder.large_fetches_max(), FETCHES_MAX),
        };
        let from_peer = holder.fetches.counter_for_size(size);
        let in_all = self.fetch_counts.counter_for_size(size);
        // If this blob must wait for others to arrive, those behind it wait too, so that previews come first.
        if *from_peer >= max_from_peer || *in_all >= max_in_all {
            return None;
        }
        *from_peer += 1;
        *in_all += 1;
        holder.set_state(blob, State::Fetching);
        self.last_fetch += 1;
        let fetch = FetchId(self.last_fetch);
        want.fetch = Some(fetch);
        self.fetches.insert(fetch, Fetch { peer, blob, size, started_at: now, is_link_lost: false });
        Some(Action::Fetch { fetch, peer, album, blob, size })
    }

    /// Takes a fetch out of the books, and notes what its outcome says of the peer. Returns its blob.
    fn end_fetch(&mut self, now: u64, id: FetchId, outcome: Outcome) -> Option<BlobHash> {
        let Fetch { peer, blob, size, started_at, is_link_lost } = self.fetches.remove(&id)?;
        *self.fetch_counts.counter_for_size(size) -= 1;
        if outcome == Outcome::NoRoom {
            self.paused_until = now + FETCH_RETRY_MS;
        }
        // If the link was lost and the peer is back, its new holder knows nothing of this fetch.
        if !is_link_lost && let Some(holder) = self.holders.get_mut(&peer) {
            if outcome == Outcome::Done && size > SMALL_BYTES {
                // The fetches from one peer share its line.
                let bytes = size.saturating_mul(holder.fetches.large as u64);
                holder.bytes_per_s = bytes.saturating_mul(1000) / now.saturating_sub(started_at).max(1);
            }
            *holder.fetches.counter_for_size(size) -= 1;
            if outcome == Outcome::Done {
                self.copies.entry(blob).or_default().insert(peer);
            }
            if let Some(want) = self.wants.get(&blob) {
                plan_after_fetch(holder, now, blob, size, want, outcome);
            }
        }
        if let Some(want) = self.wants.get_mut(&blob) {
            want.fetch = None;
            want.broken_fetches = want.broken_fetches.saturating_add(u8::from(outcome == Outcome::Broken));
        }
        Some(blob)
    }

    /// When [`Engine::fetch_due`] has work next: a question to a peer is due, or the pause ends.
    pub(crate) fn next_due(&self) -> Option<u64> {
        let next_question = self.holders.values().filter_map(Holder::next_due).min();
        let has_held_blobs = self.holders.values().any(|holder| holder.held_blobs().next().is_some());
        let end_of_pause = (self.paused_until > 0 && has_held_blobs).then_some(self.paused_until);
        next_question.into_iter().chain(end_of_pause).min()
    }
}

/// Plans whether and when to ask a peer again about a wanted blob whose fetch has ended.
fn plan_after_fetch(
    holder: &mut Holder,
    now: u64,
    blob: BlobHash,
    size: u64,
    want: &WantedBlob,
    outcome: Outcome,
) {
    match outcome {
        Outcome::Done => {}
        Outcome::NotThere => {
            // Either the peer lacks the blob, so it is asked again later.
            holder.note_missing(now, blob, want);
            // Or the blob is larger than stated and was left out of an answer with small ones, so it is next fetched by itself.
            holder.note_left_out(&blob, size);
        }
        Outcome::Wrong => holder.set_state(blob, State::Banned),
        Outcome::Broken | Outcome::NoRoom => holder.ask_at(now + FETCH_RETRY_MS, blob, want),
    }
}
