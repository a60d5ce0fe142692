//! Starts the fetches of *blobs*, the bytes of images and previews, and takes in how they ended. The shell (the node)
//! moves and verifies the bytes. A blob is *wanted* if an album names it and it is not here. It is fetched from a
//! peer that has said that it holds it, as a whole or by `chunks`; that peer's [`Holder`] keeps such answers.
//!
//! Only so many fetches run at once, from each peer and in all. Small blobs have limits of their own, which are much
//! higher, since many of them travel in one answer. When the disk is full, all fetches pause for a while.

use std::num::NonZeroU64;

use crdt::id::{BlobHash, PublicKey};

use super::chunks::ChunkFetch;
use super::holder::{Holder, State};
use super::named::Class;
use super::{Fetch, Transfer};
use crate::event::{FetchId, Outcome};
use crate::limits::{
    CHOICE_CHUNKS, CHOICE_CHUNKS_PER_RIVAL, FETCH_RETRY_MS, FETCHES_MAX, FETCHES_PER_PEER, SLOW_FRAME_MS,
    SMALL_BYTES, SMALL_FETCHES_MAX, SMALL_FETCHES_PER_PEER, WINDOW_MS,
};
use crate::wire::Bits;
use crate::{Action, Engine};

enum Choice {
    Whole(BlobHash),
    /// Chunks that somebody is about to read.
    Read(BlobHash, Bits),
    /// Chunks of some of these pieces, which are equally rare; never empty.
    Chunks(Vec<(BlobHash, u32)>),
}

impl Engine {
    /// Asks peers which blobs they hold, and fetches blobs from them, as far as the limits allow.
    pub(crate) fn fetch_due(&mut self, now: u64) {
        if now >= self.transfer.paused_until {
            self.transfer.paused_until = 0;
        }
        self.transfer.note_overdue(now);
        let peers: Vec<PublicKey> = self.transfer.holders.keys().copied().collect();
        for peer in peers {
            self.ask_holdings(now, peer);
            if self.transfer.paused_until == 0 {
                self.fetch_from(now, peer);
            }
        }
    }

    /// Starts to fetch what a peer holds, until a limit is reached or nothing is left.
    fn fetch_from(&mut self, now: u64, peer: PublicKey) {
        let me = self.me.as_ref().map(|me| me.author.certificate.device);
        while let Some(choice) = self.transfer.choose(&peer) {
            let is_booked = match &choice {
                Choice::Whole(blob) | Choice::Read(blob, _) => self.transfer.book(*blob),
                Choice::Chunks(chunks) => chunks.iter().all(|(blob, _)| self.transfer.book(*blob)),
            };
            if !is_booked {
                continue;
            }
            let action = match choice {
                Choice::Whole(blob) => self.transfer.start_fetch(now, peer, blob),
                Choice::Read(blob, chunks) => self.transfer.start_fetch_of(now, peer, blob, chunks),
                Choice::Chunks(chunks) => {
                    let first = self.transfer.own_place(me, &peer, chunks.len(), &mut self.rng);
                    self.transfer.start_chunk_fetch(now, peer, chunks, first)
                }
            };
            let Some(action) = action else { return };
            self.outbox.push(action);
        }
    }

    /// Has the engine ask for no more at a time than this many bytes a second let in. The shell keeps the rate.
    pub fn limit_download(&mut self, rate: Option<NonZeroU64>) {
        self.transfer.download_limit = rate;
    }

    /// Fetches a blob before all others, because somebody waits for it. One that is left out is borrowed.
    pub fn hurry(&mut self, now: u64, blob: BlobHash) {
        self.use_blob(now, blob);
        for album in self.transfer.hurry(blob) {
            self.neighbours.look_for(&album, blob);
        }
        self.fetch_due(now);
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
        let Some((blob, peer)) = self.transfer.end_fetch(now, id, outcome) else { return };
        if outcome == Outcome::Done {
            self.on_arrived(blob);
            peer.into_iter().for_each(|peer| self.transfer.add_copy(blob, peer));
        }
    }

    pub(super) fn on_arrived(&mut self, blob: BlobHash) {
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
    /// What to fetch next from a peer.
    fn choose(&self, peer: &PublicKey) -> Option<Choice> {
        let holder = self.holders.get(peer)?;
        let is_full = holder.window.is_full() || self.is_at_limit();
        let has_room = holder.fetches.large < FETCHES_PER_PEER && self.fetch_counts.large < FETCHES_MAX;
        if has_room && let Some((blob, chunks)) = self.chunks_to_read(peer) {
            return Some(Choice::Read(blob, chunks));
        }
        let (mut least, mut rarest): (Option<(Class, usize)>, Vec<_>) = (None, Vec::new());
        let mut chunks_seen = 0;
        for (rank, blob) in holder.held_blobs() {
            let Some(want) = self.wants.get(&blob).filter(|want| want.fetch.is_none()) else { continue };
            let must_wait = rank.class != Class::Opened && (is_full || self.sends_opened(peer));
            if must_wait || least.is_some_and(|(class, _)| class != rank.class) {
                break;
            }
            let is_by_chunks = want.pieces().chunk_count() > 0;
            if holder.offers(&blob) && (!is_by_chunks || holder.is_by_itself(&blob)) {
                if least.is_none() {
                    return Some(Choice::Whole(blob));
                }
                chunks_seen += 1;
            } else if !has_room {
                return None;
            } else if let Some((chunks, rarity, count)) = self.rarest_pieces(peer, &blob) {
                chunks_seen += count;
                if least.is_none_or(|(_, least)| rarity < least) {
                    (least, rarest) = (Some((rank.class, rarity)), Vec::new());
                }
                if least == Some((rank.class, rarity)) {
                    rarest.extend(chunks.into_iter().map(|chunk| (blob, chunk)));
                }
            }
            let are_enough = rarest.len() >= CHOICE_CHUNKS_PER_RIVAL * (self.holders.len() - 1);
            if chunks_seen >= CHOICE_CHUNKS || (matches!(least, Some((_, 0))) && are_enough) {
                break;
            }
        }

        // Devices take different stretches of this list (`own_place`). That keeps them apart only if all have it in one order.
        rarest.sort_by_cached_key(|(blob, _): &(BlobHash, u32)| {
            (self.wants.get(blob).map(|want| want.rank.unshuffled()), *blob)
        });
        least.map(|_| Choice::Chunks(rarest))
    }

    /// Whether as much is asked for as the user's limit lets in within a window's time. One peer alone never fills it: it may be
    /// silent.
    fn is_at_limit(&self) -> bool {
        self.download_limit.is_some_and(|rate| {
            let asked = self.holders.values().map(|holder| holder.window.asked());
            let allowed = rate.get().saturating_mul(WINDOW_MS) / 1000;
            asked.map(|bytes| bytes.min(allowed.div_ceil(2))).sum::<u64>() >= allowed
        })
    }

    /// Books the fetch of a whole blob, and returns the action that starts it. `None` if there is no room.
    fn start_fetch(&mut self, now: u64, peer: PublicKey, blob: BlobHash) -> Option<Action> {
        let holder = self.holders.get_mut(&peer)?;
        let want = self.wants.get_mut(&blob)?;
        // There always is one: a holder forgets a blob when no album that the peer may read names it (`Holder::recheck`).
        let album = holder.common_album(want)?;
        // The size that the album states, unless this peer has left the blob out before (see `end_fetch`).
        let size = holder.size_to_fetch(&blob, want.size);
        let (max_from_peer, max_in_all) = match size <= SMALL_BYTES {
            true => (SMALL_FETCHES_PER_PEER, SMALL_FETCHES_MAX),
            false => (FETCHES_PER_PEER, FETCHES_MAX),
        };
        let from_peer = holder.fetches.counter_for_size(size);
        let in_all = self.fetch_counts.counter_for_size(size);
        // If this blob must wait for others to arrive, those behind it wait too, so that previews come first.
        if *from_peer >= max_from_peer || *in_all >= max_in_all {
            return None;
        }
        *from_peer += 1;
        *in_all += 1;
        holder.set_state(blob, want, State::Fetching);
        let share = holder.window.take(size);
        self.last_fetch += 1;
        let fetch = FetchId(self.last_fetch);
        want.fetch = Some(fetch);
        self.fetches.insert(fetch, Fetch { peer, blob, size, started_at: now, is_link_lost: false, share });
        Some(Action::Fetch { fetch, peer, album, blob, size })
    }

    /// Takes a fetch out of the books, and notes what its outcome says of the peer. Returns its blob, and the peer if that is
    /// still linked.
    fn end_fetch(
        &mut self,
        now: u64,
        id: FetchId,
        outcome: Outcome,
    ) -> Option<(BlobHash, Option<PublicKey>)> {
        let Fetch { peer, blob, size, started_at, is_link_lost, share } = self.fetches.remove(&id)?;
        *self.fetch_counts.counter_for_size(size) -= 1;
        self.note_outcome(now, outcome);
        // If the link was lost and the peer is back, its new holder knows nothing of this fetch.
        if !is_link_lost && let Some(holder) = self.holders.get_mut(&peer) {
            *holder.fetches.counter_for_size(size) -= 1;
            holder
                .window
                .give_back(share, (outcome == Outcome::Done).then(|| now.saturating_sub(started_at)));
            if let Some(want) = self.wants.get(&blob) {
                // A blob that is larger than stated is left out of an answer with small ones.
                let may_be_false_size = size <= SMALL_BYTES;
                holder.plan_after_fetch(now, blob, want, outcome, may_be_false_size);
            }
        }
        if let Some(want) = self.wants.get_mut(&blob) {
            want.fetch = None;
            want.broken_fetches = want.broken_fetches.saturating_add(u8::from(outcome == Outcome::Broken));
        }
        Some((blob, (!is_link_lost).then_some(peer)))
    }

    pub(super) fn note_outcome(&mut self, now: u64, outcome: Outcome) {
        self.successes += u64::from(outcome == Outcome::Done);
        if outcome == Outcome::NoRoom {
            self.paused_until = now + FETCH_RETRY_MS;
        }
    }

    /// When [`Engine::fetch_due`] has work next: a question to a peer is due, the pause ends, or chunks are overdue.
    pub(crate) fn next_due(&self) -> Option<u64> {
        let next_question = self.holders.values().filter_map(Holder::next_due).min();
        let has_held_blobs = self.holders.values().any(|holder| holder.held_blobs().next().is_some());
        let end_of_pause = (self.paused_until > 0 && has_held_blobs).then_some(self.paused_until);
        let overdue = self.chunk_fetches.values().filter_map(ChunkFetch::overdue_at);
        next_question.into_iter().chain(end_of_pause).chain(overdue).chain(self.passes.next_due()).min()
    }
}
