//! Fetches large blobs chunk by chunk, from all peers that hold some of them, and keeps track of who holds which chunks.
//!
//! The rarest chunks are fetched first. A device with the only copy of a blob tells which chunks it has given out, and these count
//! as less rare at once. So it sends each chunk about once, and the members pass them on (as BitTorrent's super-seeding, BEP 16).
//!
//! Peers tell and choose by `pieces`, and a fetch takes some chunks of the chosen ones. Only where somebody reads a blob, as in
//! a film that plays, chunks are fetched in their order.

use std::collections::BTreeMap;

use crdt::Album;
use crdt::id::{AlbumId, BlobHash, PublicKey};
use rand::Rng;

use super::holder::{Holder, State};
use super::named::Class;
use super::pieces::Pieces;
use super::window::Share;
use super::{Transfer, WantedBlob};
use crate::event::{FetchId, Held, Outcome};
use crate::limits::{PARTS_MAX, PHOTO_BYTES_MAX, READ_AHEAD_CHUNKS, READ_PLACES_MAX, SLOW_FRAME_MS};
use crate::wire::{Bits, Holding};
use crate::{Action, Engine};

/// Chunks that this many other peers hold are not rare, and go by the order of their blobs.
const COMMON: usize = 3;
/// The rarity of a chunk that a slow peer is sending already: it is asked for only if nothing else is left.
const OVERDUE: usize = COMMON + 1;

/// Some chunks that are being fetched.
#[derive(Clone)]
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

/// The least size that an album's images state for a blob. 0 for a preview.
fn stated_size(album: &Album, blob: &BlobHash) -> u64 {
    let images = album.entries_from(blob).map(|(_, image, _)| image).take_while(|image| image.hash == *blob);
    images.map(|image| image.size).min().unwrap_or(0)
}

impl WantedBlob {
    pub(super) fn pieces(&self) -> Pieces {
        Pieces::of(self.size)
    }

    /// The chunks that are not here; none if the blob is not fetched by chunks.
    fn missing_chunks(&self) -> impl Iterator<Item = u32> {
        self.chunks.absent(0..self.pieces().chunk_count())
    }

    pub(super) fn missing_pieces(&self) -> impl Iterator<Item = u32> {
        let pieces = self.pieces();
        pieces.all().filter(move |piece| self.chunks.absent(pieces.chunks(*piece)).next().is_some())
    }

    pub(super) fn missing_bytes(&self) -> u64 {
        if self.chunks.is_empty() {
            return self.size;
        }
        self.size.saturating_sub(self.pieces().bytes_of_chunks(&self.chunks))
    }
}

/// Which chunks of one blob a peer can be asked for.
struct OpenChunks<'a> {
    peer: PublicKey,
    want: &'a WantedBlob,
    /// The running fetches of the blob.
    fetches: Vec<&'a ChunkFetch>,
}

impl OpenChunks<'_> {
    /// The chunks of a piece that are missing and not on their way in good time, each with whether it is overdue.
    fn of_piece(&self, piece: u32) -> impl Iterator<Item = (u32, bool)> {
        let missing = self.want.chunks.absent(self.want.pieces().chunks(piece));
        missing.filter_map(|chunk| {
            let coming = || self.fetches.iter().filter(|fetch| fetch.chunks.contains(chunk));
            let is_taken = coming().any(|fetch| !fetch.is_overdue || fetch.peer == self.peer);
            (!is_taken).then(|| (chunk, coming().next().is_some()))
        })
    }
}

impl Engine {
    /// Notes that somebody reads a blob at this chunk. If the blob is fetched, that chunk and those behind it come first.
    pub fn note_read(&mut self, blob: BlobHash, chunk: u32) {
        if self.transfer.is_here(&blob) {
            return;
        }
        let places = &mut self.transfer.read_places;
        places.retain(|place| *place != (blob, chunk));
        places.insert(0, (blob, chunk));
        places.truncate(READ_PLACES_MAX);
    }

    /// Whether a fetch of chunks can still bring any that are missing. Another peer may have been quicker.
    pub fn is_fetch_needed(&self, fetch: FetchId) -> bool {
        self.transfer.chunk_fetches.get(&fetch).is_some_and(|fetch| {
            let want = self.transfer.wants.get(&fetch.blob);
            want.is_some_and(|want| fetch.chunks.iter().any(|chunk| !want.chunks.contains(chunk)))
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
    fn open_chunks(&self, peer: &PublicKey, blob: &BlobHash) -> Option<OpenChunks<'_>> {
        let want = self.wants.get(blob)?;
        let fetches =
            self.chunk_fetches.values().filter(|fetch| fetch.blob == *blob && fetch.share.is_some());
        Some(OpenChunks { peer: *peer, want, fetches: fetches.collect() })
    }

    /// The next chunks that a reader will need and that a peer can be asked for now, as many as one fetch takes.
    pub(super) fn chunks_to_read(&self, peer: &PublicKey) -> Option<(BlobHash, Bits)> {
        let holder = self.holders.get(peer)?;
        let count = holder.window.chunks_per_fetch();
        self.read_places.iter().find_map(|(blob, first)| {
            let (offered, open) = (holder.offer(blob)?, self.open_chunks(peer, blob)?);
            let ahead = *first..first.saturating_add(READ_AHEAD_CHUNKS);
            let pieces = open.want.pieces().around(ahead.clone()).filter(|piece| offered.has(*piece));
            let chunks = pieces.flat_map(|piece| open.of_piece(piece)).map(|(chunk, _)| chunk);
            let chunks: Bits = chunks.filter(|chunk| ahead.contains(chunk)).take(count).collect();
            let is_by_chunks = open.want.fetch.is_none() && !holder.is_by_itself(blob);
            (is_by_chunks && !chunks.is_empty()).then_some((*blob, chunks))
        })
    }

    /// The rarest pieces of a blob that a peer can be asked for now, how many other peers hold each, and the number of all pieces
    /// that it can be asked for.
    pub(super) fn rarest_pieces(
        &self,
        peer: &PublicKey,
        blob: &BlobHash,
    ) -> Option<(Vec<u32>, usize, usize)> {
        let holder = self.holders.get(peer)?;
        let (offered, open) = (holder.offer(blob)?, self.open_chunks(peer, blob)?);
        let given = holder.parts.get(blob).filter(|holding| holding.whole).map(|holding| &holding.chunks);
        let others = self.holders.iter().filter(|(other, _)| *other != peer);
        let others: Vec<Offer<'_>> = others.filter_map(|(_, other)| other.offer(blob)).collect();
        let pieces = open.want.pieces();
        let mut by_rarity: BTreeMap<(usize, bool), Vec<u32>> = BTreeMap::new();
        for piece in pieces.all().filter(|piece| offered.has(*piece)) {
            let Some((chunk, is_overdue)) = open.of_piece(piece).next() else { continue };
            // Others can be told only of whole pieces, so those that are begun come first. They were given to this device.
            let is_new = chunk == pieces.chunks(piece).start;
            let is_given = is_new && given.is_some_and(|given| given.contains(piece));
            let holders = others.iter().filter(|other| other.has(piece)).take(COMMON).count();
            let rarity = if is_overdue { OVERDUE } else { holders.max(is_given.into()) };
            by_rarity.entry((rarity, is_new)).or_default().push(piece);
        }
        let count = by_rarity.values().map(Vec::len).sum();
        let ((rarity, _), rarest) = by_rarity.pop_first()?;
        // A peer that had the only copy is spared what is out already, unless waiting for the others would take longer.
        let is_spared = given.is_some() && rarity > 0 && self.is_outdone(peer);
        (!is_spared).then_some((rarest, rarity, count))
    }

    /// Whether the other peers that are sending chunks are together at least as quick as this one.
    fn is_outdone(&self, peer: &PublicKey) -> bool {
        let window = |holder: &Holder| holder.window.bytes();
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

    /// Where among `count` pieces of a peer to begin. The other linked devices choose among the same ones at the same moment, so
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

    /// Books a fetch of chunks of the piece at `first` and of the next ones of its blob, and returns the action that starts it.
    pub(super) fn start_chunk_fetch(
        &mut self,
        now: u64,
        peer: PublicKey,
        mut pieces: Vec<(BlobHash, u32)>,
        first: usize,
    ) -> Option<Action> {
        let (blob, _) = *pieces.get(first)?;
        let count = self.holders.get(&peer)?.window.chunks_per_fetch();
        pieces.rotate_left(first);
        let open = self.open_chunks(&peer, &blob)?;
        let of_blob = pieces.into_iter().filter(|(of, _)| *of == blob);
        let chunks = of_blob.flat_map(|(_, piece)| open.of_piece(piece)).map(|(chunk, _)| chunk);
        let chunks: Bits = chunks.take(count).collect();
        self.start_fetch_of(now, peer, blob, chunks)
    }

    /// Books a fetch of these chunks, and returns the action that starts it.
    pub(super) fn start_fetch_of(
        &mut self,
        now: u64,
        peer: PublicKey,
        blob: BlobHash,
        chunks: Bits,
    ) -> Option<Action> {
        let (holder, want) = (self.holders.get_mut(&peer)?, self.wants.get(&blob)?);
        let (album, size) = (holder.common_album(want)?, want.size);
        let share = Some(holder.window.take(want.pieces().bytes_of_chunks(&chunks)));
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
        // A disk without room for a film may have enough for all else.
        let is_film = self.wants.get(&blob).is_some_and(|want| want.size > PHOTO_BYTES_MAX);
        if !(is_film && outcome == Outcome::NoRoom) {
            self.note_outcome(now, outcome);
        }
        let Some((holder, share)) = self.holders.get_mut(&peer).zip(share) else { return Some(blob) };
        holder.fetches.large -= 1;
        holder.window.give_back(share, (outcome == Outcome::Done).then(|| now.saturating_sub(started_at)));
        // A fetch of the whole blob may have begun meanwhile, or another fetch may have shown that the peer lies.
        if let Some(want) = self.wants.get(&blob).filter(|_| !holder.is_fetched_or_banned(&blob)) {
            let may_be_false_size = true;
            holder.plan_after_fetch(now, blob, want, outcome, may_be_false_size);
        }
        Some(blob)
    }

    pub(super) fn note_overdue(&mut self, now: u64) {
        for fetch in self.chunk_fetches.values_mut() {
            fetch.is_overdue |= now >= fetch.started_at + SLOW_FRAME_MS;
        }
    }

    /// Notes which chunks of a wanted blob are on the disk.
    pub(crate) fn note_chunks(&mut self, blob: BlobHash, mut chunks: Bits) {
        let is_fetched = self.chunk_fetches.values().any(|fetch| fetch.blob == blob);
        let Some(want) = self.wants.get_mut(&blob) else { return };
        let pieces = want.pieces();
        chunks.truncate(pieces.chunk_count());
        let before = pieces.complete_in(&std::mem::replace(&mut want.chunks, chunks));
        if want.missing_chunks().next().is_none() && !is_fetched {
            // All chunks are here and were not stored as a blob. The next fetch finds them, and tries that again.
            want.chunks = Bits::default();
        }
        if pieces.complete_in(&want.chunks) != before {
            self.news.extend(want.albums.iter().map(|album| (*album, blob)));
            for holder in self.holders.values_mut().filter(|holder| holder.has_at_most_part(&blob)) {
                holder.note_part(blob, want);
            }
        }
    }

    /// Notes that a peer is about to get chunks of a blob from here.
    pub(crate) fn note_given(&mut self, album: &Album, blob: BlobHash, runs: &[(u32, u32)]) {
        if !self.is_here(&blob) || self.held_elsewhere(&blob) {
            return;
        }
        if self.given.len() >= PARTS_MAX && !self.given.contains_key(&blob) {
            self.given.pop_first();
        }
        let pieces = Pieces::of(stated_size(album, &blob).max(PHOTO_BYTES_MAX));
        let given = self.given.entry(blob).or_default();
        for (first, count) in runs {
            given.insert_range(pieces.around(*first..first.saturating_add(*count)));
        }
        self.news.push((album.id(), blob));
    }

    /// How much of a blob is here.
    pub(crate) fn holding(&self, blob: BlobHash) -> Holding {
        let whole = self.is_here(&blob);
        let pieces = match whole {
            true => self.given.get(&blob).cloned(),
            false => self.wants.get(&blob).map(|want| want.pieces().complete_in(&want.chunks)),
        };
        Holding { blob, whole, chunks: pieces.unwrap_or_default() }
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
        let pieces = Pieces::of(size);
        if parts.is_empty() || pieces.chunk_count() == 0 {
            // Also an empty file has to get out.
            return size.max(1);
        }
        let in_no_part = pieces.all().filter(|piece| !parts.iter().any(|it| it.chunks.contains(*piece)));
        in_no_part.map(|piece| pieces.bytes(piece)).sum()
    }
}

/// What a peer has of a wanted blob: some pieces, or with `None` all.
struct Offer<'a>(Option<&'a Bits>);

impl Offer<'_> {
    fn has(&self, piece: u32) -> bool {
        self.0.is_none_or(|pieces| pieces.contains(piece))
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
