//! Fetches large blobs chunk by chunk, from all peers that hold some of them, and keeps track of who holds which chunks.
//!
//! The rarest chunks are fetched first. A device with the only copy of a blob tells which chunks it has given out, and these count
//! as less rare at once. So it sends each chunk about once, and the members pass them on (as BitTorrent's super-seeding, BEP 16).

use std::collections::BTreeMap;

use crdt::id::{AlbumId, BlobHash, PublicKey};
use rand::Rng;

use super::holder::{Holder, State};
use super::named::Class;
use super::window::{Share, Window};
use super::{Transfer, WantedBlob};
use crate::event::{FetchId, Held, Outcome};
use crate::limits::{CHUNK_BYTES, CHUNKS_MAX, FETCH_RETRY_MS, PARTS_MAX, SLOW_FRAME_MS, SMALL_BYTES};
use crate::wire::{Bits, Holding};
use crate::{Action, Engine};

/// Chunks that this many other peers hold are not rare, and go by the order of their blobs.
const COMMON: usize = 3;
/// The rarity of a chunk that a slow peer is sending already: it is asked for only if nothing else is left.
const OVERDUE: usize = COMMON + 1;

/// Some chunks that are being fetched.
pub(super) struct ChunkFetch {
    pub(super) peer: PublicKey,
    pub(super) blob: BlobHash,
    chunks: Bits,
    started_at: u64,
    /// It has taken [`SLOW_FRAME_MS`], so other peers may be asked for the same chunks.
    is_overdue: bool,
    /// Its part of the peer's window; `None` once the link is lost.
    pub(super) share: Option<Share>,
}

impl ChunkFetch {
    /// When it becomes overdue, if it is not yet.
    pub(super) fn overdue_at(&self) -> Option<u64> {
        (!self.is_overdue).then_some(self.started_at + SLOW_FRAME_MS)
    }
}

/// Number of chunks of a blob of this size; `None` if it is not fetched by chunks.
pub(super) fn chunk_count(size: u64) -> Option<u32> {
    u32::try_from(size.div_ceil(CHUNK_BYTES)).ok().filter(|count| size > SMALL_BYTES && *count <= CHUNKS_MAX)
}

/// Bytes of these chunks of a blob of this size.
fn bytes_of(chunks: impl Iterator<Item = u32>, size: u64) -> u64 {
    chunks.map(|chunk| size.saturating_sub(u64::from(chunk) * CHUNK_BYTES).min(CHUNK_BYTES)).sum()
}

impl WantedBlob {
    /// The chunks that are not here; none if the blob is not fetched by chunks.
    pub(super) fn missing_chunks(&self) -> impl Iterator<Item = u32> {
        (0..chunk_count(self.size).unwrap_or(0)).filter(|chunk| !self.chunks.contains(*chunk))
    }

    pub(super) fn missing_bytes(&self) -> u64 {
        self.size - bytes_of(self.chunks.iter(), self.size)
    }
}

impl Engine {
    /// Whether a fetch of chunks can still bring any that are missing. Another peer may have been quicker.
    pub fn is_fetch_needed(&self, fetch: FetchId) -> bool {
        self.transfer.chunk_fetches.get(&fetch).is_some_and(|fetch| {
            let want = self.transfer.wants.get(&fetch.blob);
            want.is_some_and(|want| want.missing_chunks().any(|chunk| fetch.chunks.contains(chunk)))
        })
    }

    pub(crate) fn on_chunks_fetched(&mut self, now: u64, id: FetchId, outcome: Outcome, here: Held) {
        let Some(blob) = self.transfer.end_chunk_fetch(now, id, outcome) else { return };
        match here {
            Held::Whole => self.on_arrived(blob),
            Held::Chunks(chunks) => self.transfer.note_chunks(blob, chunks),
        }
    }
}

impl Transfer {
    /// The rarest chunks of a blob that a peer can be asked for now, how many other peers hold each, and the number of all chunks
    /// that it can be asked for.
    pub(super) fn rarest_chunks(
        &self,
        peer: &PublicKey,
        blob: &BlobHash,
    ) -> Option<(Vec<u32>, usize, usize)> {
        let (holder, want) = (self.holders.get(peer)?, self.wants.get(blob)?);
        let offered = holder.offer(blob)?;
        let given = holder.parts.get(blob).filter(|holding| holding.whole).map(|holding| &holding.chunks);
        let others = self.holders.iter().filter(|(other, _)| *other != peer);
        let others: Vec<Offer<'_>> = others.filter_map(|(_, other)| other.offer(blob)).collect();
        let fetches =
            self.chunk_fetches.values().filter(|fetch| fetch.blob == *blob && fetch.share.is_some());
        let fetches: Vec<&ChunkFetch> = fetches.collect();
        let mut by_rarity: BTreeMap<usize, Vec<u32>> = BTreeMap::new();
        // An older program takes it that whoever was sent the last chunk has the blob.
        let waits_for_others = !holder.is_swarming && want.missing_chunks().nth(1).is_some();
        let held_back = chunk_count(want.size).filter(|_| waits_for_others).map(|count| count - 1);
        for chunk in want.missing_chunks().filter(|chunk| offered.has(*chunk) && Some(*chunk) != held_back) {
            let coming = || fetches.iter().filter(|fetch| fetch.chunks.contains(chunk));
            if coming().any(|fetch| !fetch.is_overdue || fetch.peer == *peer) {
                continue;
            }
            let is_given = given.is_some_and(|given| given.contains(chunk));
            let holders = others.iter().filter(|other| other.has(chunk)).take(COMMON).count();
            let rarity = if coming().next().is_some() { OVERDUE } else { holders.max(is_given.into()) };
            by_rarity.entry(rarity).or_default().push(chunk);
        }
        let count = by_rarity.values().map(Vec::len).sum();
        let (rarity, chunks) = by_rarity.pop_first()?;
        // A peer that had the only copy is spared what is out already, unless waiting for the others would take longer.
        let is_spared = given.is_some() && rarity > 0 && self.is_outdone(peer);
        (!is_spared).then_some((chunks, rarity, count))
    }

    /// Whether the other peers that are sending chunks are together at least as quick as this one.
    fn is_outdone(&self, peer: &PublicKey) -> bool {
        let window = |holder: &Holder| holder.window.as_ref().map_or(0, Window::bytes);
        let others =
            self.holders.iter().filter(|(other, _)| *other != peer && self.sent_by(other).next().is_some());
        others.map(|(_, other)| window(other)).sum::<u64>() >= self.holders.get(peer).map_or(0, window)
    }

    /// Whether a peer is sending chunks for which somebody waits. They get its whole line.
    pub(super) fn sends_opened(&self, peer: &PublicKey) -> bool {
        self.sent_by(peer).any(|blob| self.wants.get(blob).is_some_and(|it| it.rank.class == Class::Opened))
    }

    /// The blobs of which a peer is sending chunks in good time.
    fn sent_by(&self, peer: &PublicKey) -> impl Iterator<Item = &BlobHash> {
        let running = self.chunk_fetches.values().filter(|fetch| !fetch.is_overdue && fetch.share.is_some());
        running.filter(move |fetch| fetch.peer == *peer).map(|fetch| &fetch.blob)
    }

    /// Where among `count` chunks of a peer to begin. The other linked devices choose among the same ones at the same moment, so
    /// each takes a stretch of its own, in the order of their keys.
    pub(super) fn own_place(
        &self,
        me: Option<PublicKey>,
        peer: &PublicKey,
        count: usize,
        rng: &mut impl Rng,
    ) -> usize {
        let before_me = self.holders.keys().filter(|other| *other != peer && Some(**other) < me).count();
        (before_me * count + rng.gen_range(0..count)) / self.holders.len()
    }

    /// Books a fetch of the chunk at `first` and some more of its blob, and returns the action that starts it.
    pub(super) fn start_chunk_fetch(
        &mut self,
        now: u64,
        peer: PublicKey,
        mut chunks: Vec<(BlobHash, u32)>,
        first: usize,
    ) -> Option<Action> {
        let (blob, _) = *chunks.get(first)?;
        let (holder, want) = (self.holders.get_mut(&peer)?, self.wants.get(&blob)?);
        let (album, size) = (holder.common_album(want)?, want.size);
        let window = holder.window.as_mut()?;
        chunks.rotate_left(first);
        let of_blob = chunks.into_iter().filter(|(of, _)| *of == blob).map(|(_, chunk)| chunk);
        let chunks: Bits = of_blob.take(window.chunks_per_fetch()).collect();
        let share = Some(window.take(bytes_of(chunks.iter(), size)));
        holder.fetches.large += 1;
        self.fetch_counts.large += 1;
        self.last_fetch += 1;
        let fetch = FetchId(self.last_fetch);
        let booked =
            ChunkFetch { peer, blob, chunks: chunks.clone(), started_at: now, is_overdue: false, share };
        self.chunk_fetches.insert(fetch, booked);
        Some(Action::FetchChunks { fetch, peer, album, blob, size, chunks })
    }

    /// Takes a fetch out of the books, and notes what its outcome says of the peer. Returns its blob.
    fn end_chunk_fetch(&mut self, now: u64, id: FetchId, outcome: Outcome) -> Option<BlobHash> {
        let ChunkFetch { peer, blob, started_at, share, .. } = self.chunk_fetches.remove(&id)?;
        self.fetch_counts.large -= 1;
        self.note_outcome(now, outcome);
        let Some((holder, share)) = self.holders.get_mut(&peer).zip(share) else { return Some(blob) };
        holder.fetches.large -= 1;
        holder.give_back(share, (outcome == Outcome::Done).then(|| now.saturating_sub(started_at)));
        // A fetch of the whole blob may have begun meanwhile, or another fetch may have shown that the peer lies.
        if let Some(want) = self.wants.get(&blob).filter(|_| !holder.is_fetched_or_banned(&blob)) {
            match outcome {
                Outcome::Done => {}
                Outcome::NotThere => {
                    holder.note_missing(now, blob, want);
                    // The album may state a false size. A fetch of the whole blob finds the true one.
                    holder.set_by_itself(&blob, true);
                }
                Outcome::Wrong => holder.set_state(blob, want, State::Banned),
                Outcome::Broken | Outcome::NoRoom => holder.ask_at(now + FETCH_RETRY_MS, blob, want),
            }
        }
        Some(blob)
    }

    pub(super) fn note_overdue(&mut self, now: u64) {
        for fetch in self.chunk_fetches.values_mut() {
            fetch.is_overdue |= now >= fetch.started_at + SLOW_FRAME_MS;
        }
    }

    /// Notes which chunks of a wanted blob are on the disk.
    pub(crate) fn note_chunks(&mut self, blob: BlobHash, chunks: Bits) {
        let is_fetched = self.chunk_fetches.values().any(|fetch| fetch.blob == blob);
        let Some(want) = self.wants.get_mut(&blob) else { return };
        let count = chunk_count(want.size).unwrap_or(0);
        let before = std::mem::replace(&mut want.chunks, chunks.iter().filter(|it| *it < count).collect());
        if want.missing_chunks().next().is_none() && !is_fetched {
            // All chunks are here and were not stored as a blob. The next fetch finds them, and tries that again.
            want.chunks = Bits::default();
        }
        if want.chunks != before {
            self.news.extend(want.albums.iter().map(|album| (*album, blob)));
            for holder in self.holders.values_mut().filter(|holder| holder.has_at_most_part(&blob)) {
                holder.note_part(blob, want);
            }
        }
    }

    /// Notes that a peer is about to get chunks of a blob from here.
    pub(crate) fn note_given(&mut self, album: AlbumId, blob: BlobHash, runs: &[(u32, u32)]) {
        if !self.is_here(&blob) || self.held_elsewhere(&blob) {
            return;
        }
        if self.given.len() >= PARTS_MAX && !self.given.contains_key(&blob) {
            self.given.pop_first();
        }
        let chunks =
            runs.iter().flat_map(|(first, count)| *first..first.saturating_add(*count).min(CHUNKS_MAX));
        self.given.entry(blob).or_default().extend(chunks);
        self.news.push((album, blob));
    }

    /// How much of a blob is here.
    pub(crate) fn holding(&self, blob: BlobHash) -> Holding {
        let whole = self.is_here(&blob);
        let chunks =
            if whole { self.given.get(&blob) } else { self.wants.get(&blob).map(|want| &want.chunks) };
        Holding { blob, whole, chunks: chunks.cloned().unwrap_or_default() }
    }

    /// Whether some chunks of a blob are here, but not the blob.
    pub(crate) fn has_part(&self, blob: &BlobHash) -> bool {
        self.wants.get(blob).is_some_and(|want| !want.chunks.is_empty())
    }

    /// Whether a peer needs more than "yes" or "no" to know how much of a blob is here.
    pub(crate) fn has_chunks_to_tell(&self, blob: &BlobHash) -> bool {
        self.has_part(blob) || self.given.contains_key(blob)
    }

    /// Takes in what a peer tells of a blob of an album that both have.
    pub(crate) fn on_told(&mut self, now: u64, peer: PublicKey, holding: Holding) {
        let Holding { blob, whole, .. } = holding;
        let is_here = self.is_here(&blob);
        let Some(holder) = self.holders.get_mut(&peer) else { return };
        holder.parts.remove(&blob);
        let is_of_use = !(holding.chunks.is_empty() || (whole && is_here));
        if is_of_use && holder.parts.len() < PARTS_MAX {
            holder.parts.insert(blob, holding);
        }
        match self.wants.get(&blob) {
            Some(want) if holder.takes_news(now, &blob) && whole => {
                holder.set_state(blob, want, State::Holds)
            }
            Some(want) if holder.takes_news(now, &blob) => holder.note_part(blob, want),
            None if whole => self.add_copy(blob, peer),
            None => self.remove_copy(&blob, &peer),
            Some(_) => {}
        }
    }

    /// Bytes of a blob of this size that are in none of the parts of an album's linked members.
    pub(crate) fn bytes_in_no_part(&self, album: &AlbumId, blob: &BlobHash, size: u64) -> u64 {
        let members = self.holders.values().filter(|holder| holder.albums.contains(album));
        let parts = members.filter_map(|holder| holder.parts.get(blob));
        let parts: Vec<&Holding> = parts.filter(|part| !part.whole).collect();
        match chunk_count(size).filter(|_| !parts.is_empty()) {
            Some(count) => {
                bytes_of((0..count).filter(|chunk| !parts.iter().any(|it| it.chunks.contains(*chunk))), size)
            }
            // Also an empty file has to get out.
            None => size.max(1),
        }
    }
}

/// What a peer has of a wanted blob: some chunks, or with `None` all.
struct Offer<'a>(Option<&'a Bits>);

impl Offer<'_> {
    fn has(&self, chunk: u32) -> bool {
        self.0.is_none_or(|chunks| chunks.contains(chunk))
    }
}

impl Holder {
    fn offer(&self, blob: &BlobHash) -> Option<Offer<'_>> {
        match self.state(blob)? {
            State::Holds => Some(Offer(None)),
            State::HoldsPart => Some(Offer(Some(&self.parts.get(blob)?.chunks))),
            _ => None,
        }
    }
}
