//! Decides which images and previews to fetch, and from which linked peer. Their bytes are called *blobs*, and are
//! known by their hash. The shell (the node) moves the bytes and verifies them.
//!
//! A blob takes this way:
//! 1. An album names it, it is not here, and the user keeps it (`selection`). Now it is *wanted*. This file keeps the table of wanted blobs.
//! 2. The linked members of that album are asked whether they hold it (`stock`, `questions`), or tell when they get it. A
//!    [`Holder`] keeps what one of them said.
//! 3. It is fetched from one that does (`fetch`), or if it is large chunk by chunk from several (`chunks`).
//! 4. It is here, and no longer wanted.

mod answers;
mod chunks;
mod fetch;
mod holder;
mod invariants;
mod named;
pub(crate) mod passes;
mod pieces;
mod questions;
mod selection;
mod stock;
pub(crate) mod vaults;
mod window;

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU64;

use crdt::id::{AlbumId, BlobHash, PublicKey};
use crdt::shared::{SharedMap, SharedSet};

use crate::Engine;
use crate::event::FetchId;
use crate::keep::Receipts;
use crate::limits::{PARTS_MAX, SMALL_BYTES, UNLINKED_COPIES_MAX};
use crate::small_set::SmallSet;
use crate::wire::Bits;
use chunks::ChunkFetch;
use holder::{Holder, State};
use named::{Class, Rank};
pub(crate) use named::{NamedBlob, blobs_of_album, blobs_of_fact, blobs_with_hash, late_blobs_of_fact};
use selection::Selection;
use window::Share;

#[derive(Default, Clone)]
pub(crate) struct Transfer {
    /// Blobs that are here.
    pub(crate) blobs_here: SharedSet<BlobHash>,
    wants: SharedMap<BlobHash, WantedBlob>,
    /// Those of them for which room is set aside.
    booked_wants: SharedSet<BlobHash>,
    /// Sum of the wanted blobs' sizes. Albums may state any size, so this is wide enough for the sum of them all.
    pending_bytes: u128,
    /// For each linked peer that may read an album here: which wanted blobs it holds.
    holders: BTreeMap<PublicKey, Holder>,
    /// Transfers that are under way.
    fetches: BTreeMap<FetchId, Fetch>,
    chunk_fetches: BTreeMap<FetchId, ChunkFetch>,
    /// Number of both, with small blobs counted apart.
    fetch_counts: FetchCounts,
    /// The number of the last fetch that was started.
    last_fetch: u64,
    /// Number of fetches that have brought what they asked for.
    pub(crate) successes: u64,
    /// Shuffles the blobs of one day.
    salt: u16,
    /// For blobs of which no other copy is known: the pieces that peers have asked for.
    given: BTreeMap<BlobHash, Bits>,
    /// The chunks that had come of blobs that are no longer wanted. They stay on the disk, and the blobs may be wanted again.
    left_chunks: BTreeMap<BlobHash, Bits>,
    /// Where people read blobs that are not here yet, as blob and chunk; the latest first.
    read_places: Vec<(BlobHash, u32)>,
    /// Most bytes a second that the user allows for downloads.
    download_limit: Option<NonZeroU64>,
    /// Blobs of which more or less is here than the peers that follow these albums know.
    news: Vec<(AlbumId, BlobHash)>,
    /// For blobs here: devices that are known to hold them too, since this engine started. This stays if no album names
    /// a blob any more, as all devices keep the files of removed images, which may be brought back.
    copies: SharedMap<BlobHash, SmallSet<PublicKey>>,
    /// The last sets that were put into `wants` and `copies`. The next one mostly equals them.
    last_albums: SmallSet<AlbumId>,
    last_copies: SmallSet<PublicKey>,
    pub(crate) passes: passes::Passes,
    pub(crate) receipts: Receipts,
    pub(crate) vaults: vaults::Stocks,
    pub(crate) selection: Selection,
    /// Until when fetches pause because this disk was full; 0 if they do not.
    pub(crate) paused_until: u64,
}

/// A blob that is wanted and not here.
#[derive(Clone)]
pub(crate) struct WantedBlob {
    /// In bytes, as the first album that named it states it. That may be false, so it only decides how the blob is
    /// fetched.
    size: u64,
    /// Whether an image has it as its file, and not only as its preview.
    pub(crate) is_original: bool,
    is_for_browsing: bool,
    /// Whether room was set aside for it.
    is_booked: bool,
    rank: Rank,
    /// Its chunks that are here.
    chunks: Bits,
    /// The albums that name it; never empty.
    pub(crate) albums: SmallSet<AlbumId>,
    /// The transfer that brings it as a whole.
    fetch: Option<FetchId>,
    /// Number of its fetches that broke off.
    broken_fetches: u8,
}

/// A blob that is being fetched.
#[derive(Clone)]
struct Fetch {
    peer: PublicKey,
    blob: BlobHash,
    size: u64,
    /// When it began, in the milliseconds of [`crate::Engine::handle`].
    started_at: u64,
    /// The link over which it was started is gone. The shell has still to report how it ended.
    is_link_lost: bool,
    /// Its part of the peer's window.
    share: Share,
}

/// How many transfers there are, small blobs counted apart.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct FetchCounts {
    pub(crate) large: usize,
    pub(crate) small: usize,
}

impl FetchCounts {
    /// The count in which a blob of this size is included.
    pub(crate) fn counter_for_size(&mut self, size: u64) -> &mut usize {
        if size <= SMALL_BYTES { &mut self.small } else { &mut self.large }
    }
}

impl Transfer {
    pub(crate) fn new(salt: u16) -> Self {
        Transfer { salt, ..Transfer::default() }
    }

    /// Wants those of an album's blobs that are not here, and plans to ask its members for them.
    pub(crate) fn want_blobs(&mut self, album: AlbumId, blobs: impl IntoIterator<Item = NamedBlob>) {
        if self.selection.quitting.contains_key(&album) {
            return;
        }
        for named in blobs {
            if self.blobs_here.contains(&named.blob) {
                continue;
            }
            if !self.wants.contains_key(&named.blob) && self.selection.selects(album, &named) {
                self.add_want(named);
            }
            let Some(want) = self.wants.get_mut(&named.blob) else { continue };
            want.is_original |= !named.is_preview;
            want.is_for_browsing |= named.is_for_browsing;
            let is_new_for_album = want.albums.insert(album, &mut self.last_albums);
            if is_new_for_album {
                self.news.extend((!want.chunks.is_empty()).then_some((album, named.blob)));
                for holder in self.holders.values_mut() {
                    holder.ask_about(named.blob, want);
                }
            }
        }
    }

    fn add_want(&mut self, named: NamedBlob) {
        let NamedBlob { blob, size, .. } = named;
        self.pending_bytes += u128::from(size);
        // The blob may still be on its way, if it was wanted before and then not. That fetch is taken up again.
        let old_fetch = self.fetches.iter().find(|(_, fetch)| fetch.blob == blob);
        let want = WantedBlob {
            size,
            is_original: false,
            is_for_browsing: false,
            is_booked: false,
            rank: named.rank(self.salt),
            chunks: self.left_chunks.remove(&blob).unwrap_or_default(),
            albums: SmallSet::default(),
            fetch: old_fetch.map(|(id, _)| *id),
            broken_fetches: 0,
        };
        if let Some((_, fetch)) = old_fetch
            && !fetch.is_link_lost
            && let Some(holder) = self.holders.get_mut(&fetch.peer)
        {
            holder.set_state(blob, &want, State::Fetching);
        }
        self.wants.insert(blob, want);
    }

    /// Moves a wanted blob to the front of the queue. Returns the albums that name it.
    pub(crate) fn hurry(&mut self, blob: BlobHash) -> Vec<AlbumId> {
        let Some(want) = self.wants.get_mut(&blob) else { return Vec::new() };
        want.rank.class = Class::Opened;
        for holder in self.holders.values_mut() {
            if let Some(state) = holder.state(&blob) {
                holder.set_state(blob, want, state);
            }
        }
        want.albums.iter().copied().collect()
    }

    /// Plans to tell the peers that follow an album how much of a blob is here.
    pub(crate) fn tell_of(&mut self, album: AlbumId, blob: BlobHash) {
        self.news.push((album, blob));
    }

    pub(crate) fn take_news(&mut self) -> Vec<(AlbumId, BlobHash)> {
        std::mem::take(&mut self.news)
    }

    /// Notes that an album no longer names this blob.
    pub(crate) fn drop_unnamed(&mut self, now: u64, album: AlbumId, blob: &BlobHash) {
        let Some(want) = self.wants.get_mut(blob) else { return };
        want.albums.remove(&album);
        if want.albums.is_empty() {
            return self.drop_want(blob);
        }
        for holder in self.holders.values_mut() {
            holder.recheck(now, *blob, want);
        }
    }

    fn drop_want(&mut self, blob: &BlobHash) {
        let Some(want) = self.wants.remove(blob) else { return };
        self.booked_wants.remove(blob);
        self.pending_bytes -= u128::from(want.size);
        for holder in self.holders.values_mut() {
            holder.forget(blob);
            // Of a blob that is here, a peer's chunks still say whether it is the only copy.
            if !self.blobs_here.contains(blob) || holder.parts.get(blob).is_some_and(|part| part.whole) {
                holder.parts.remove(blob);
            }
        }
        if !self.blobs_here.contains(blob) && !want.chunks.is_empty() && self.left_chunks.len() < PARTS_MAX {
            self.left_chunks.insert(*blob, want.chunks);
        }
    }

    pub(crate) fn forget_album(&mut self, now: u64, album: AlbumId) {
        for holder in self.holders.values_mut() {
            holder.asking.remove(&album);
            holder.to_check.remove(&album);
            holder.open_stocks.remove(&album);
        }
        for blob in self.wanted_blobs_of(album) {
            self.drop_unnamed(now, album, &blob);
        }
        for holder in self.holders.values_mut() {
            holder.albums.remove(&album);
        }
    }

    pub(crate) fn wanted_blobs_of(&self, album: AlbumId) -> Vec<BlobHash> {
        let wants = self.wants.iter().filter(|(_, want)| want.albums.contains(&album));
        wants.map(|(blob, _)| *blob).collect()
    }

    /// Notes blobs that are here now.
    pub(crate) fn note_here(&mut self, blobs: Vec<BlobHash>) {
        for blob in blobs {
            self.blobs_here.insert(blob);
            self.selection.without_room.remove(&blob);
            let Some(want) = self.wants.get(&blob) else { continue };
            self.news.extend(want.albums.iter().map(|album| (*album, blob)));
            let holders = self.holders.iter().filter(|(_, holder)| holder.offers(&blob));
            for peer in holders.map(|(peer, _)| *peer).collect::<Vec<_>>() {
                self.add_copy(blob, peer);
            }
            self.drop_want(&blob);
        }
    }

    pub(crate) fn note_gone(&mut self, blob: BlobHash) {
        self.blobs_here.remove(&blob);
        self.left_chunks.remove(&blob);
        self.copies.remove(&blob);
        self.given.remove(&blob);
    }

    /// Notes that a peer holds a blob, if that is here too.
    fn add_copy(&mut self, blob: BlobHash, peer: PublicKey) {
        self.receipts.note(&peer, &blob, true);
        if !self.blobs_here.contains(&blob) {
            return;
        }
        self.given.remove(&blob);
        let copies = self.copies.get_or_default(blob);
        // In a large album, links with ever other devices come and go.
        let unlinked = copies.iter().filter(|device| !self.holders.contains_key(device));
        for device in unlinked.skip(UNLINKED_COPIES_MAX).copied().collect::<Vec<_>>() {
            copies.remove(&device);
        }
        copies.insert(peer, &mut self.last_copies);
    }

    /// Stops counting a device's copy, until it says again that it has one.
    pub(crate) fn forget_copy(&mut self, device: &PublicKey, blob: &BlobHash) {
        self.receipts.set(device, blob, false);
        self.remove_copy(blob, device);
    }

    /// As [`Transfer::forget_copy`], for a reason that concerns only this album.
    pub(crate) fn forget_copy_in(&mut self, device: &PublicKey, album: AlbumId, blob: &BlobHash) {
        self.receipts.end_in(device, album, blob);
        self.remove_copy(blob, device);
    }

    fn remove_copy(&mut self, blob: &BlobHash, peer: &PublicKey) {
        if let Some(copies) = self.copies.get_mut(blob) {
            copies.remove(peer);
        }
    }

    pub(crate) fn on_link_down(&mut self, peer: PublicKey) {
        if self.holders.remove(&peer).is_some() {
            self.receipts.on_link_down();
        }
        for fetch in self.fetches.values_mut().filter(|fetch| fetch.peer == peer) {
            fetch.is_link_lost = true;
        }
        for fetch in self.chunk_fetches.values_mut().filter(|fetch| fetch.peer == peer) {
            fetch.share = None;
        }
    }

    pub(crate) fn is_here(&self, blob: &BlobHash) -> bool {
        self.blobs_here.contains(blob)
    }

    pub(crate) fn is_fetching(&self, blob: &BlobHash) -> bool {
        // A list of all images asks for each of them, mostly while nothing is being fetched.
        self.fetch_counts != FetchCounts::default()
            && self.wants.get(blob).is_some_and(|want| {
                want.fetch.is_some() || self.chunk_fetches.values().any(|fetch| fetch.blob == *blob)
            })
    }

    /// Whether a linked peer holds a wanted blob of an album, or may hold one.
    pub(crate) fn may_get_from(&self, peer: &PublicKey, album: &AlbumId) -> bool {
        let Some(holder) = self.holders.get(peer) else { return false };
        let is_to_be_listed = |job: &_| matches!(job, passes::Job::List(it, id) if (it, id) == (peer, album));
        self.passes.has(is_to_be_listed)
            || self.wants.iter().any(|(blob, want)| want.albums.contains(album) && holder.may_hold(blob))
    }

    /// Whether it may come from a peer or a vault.
    pub(crate) fn may_come(&self, blob: &BlobHash) -> bool {
        self.may_come_by_link(blob) || (self.vaults.offers(blob) && self.wants.contains_key(blob))
    }

    /// Whether it is being fetched, or a linked peer holds it or may hold it.
    fn may_come_by_link(&self, blob: &BlobHash) -> bool {
        self.is_fetching(blob)
            || self.holders.values().any(|holder| holder.may_hold(blob))
            || (self.passes.will_ask() && self.wants.contains_key(blob))
    }

    /// The devices, linked or not, that are known to hold a blob that is here.
    pub(crate) fn copies(&self, blob: &BlobHash) -> impl Iterator<Item = PublicKey> {
        self.copies.get(blob).into_iter().flat_map(|holders| holders.iter().copied())
    }

    /// Whether a device is linked, and may read an album.
    pub(crate) fn shares(&self, device: &PublicKey, album: &AlbumId) -> bool {
        self.holders.get(device).is_some_and(|holder| holder.albums.contains(album))
    }

    /// Whether a linked peer is known to hold a blob that is here.
    pub(crate) fn held_elsewhere(&self, blob: &BlobHash) -> bool {
        self.copies
            .get(blob)
            .is_some_and(|holders| holders.iter().any(|peer| self.holders.contains_key(peer)))
    }
}

/// A blob that is not here, and is to come by itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MissingBlob {
    /// Whether an image has it as its file, and not only as its preview.
    pub is_original: bool,
    /// See [`Engine::missing_bytes`].
    pub bytes: u64,
    /// See [`Engine::may_come`].
    pub may_come: bool,
}

impl Engine {
    /// What is wanted and not here: number of blobs, and their bytes.
    pub fn pending(&self) -> (u64, u64) {
        (self.transfer.wants.len() as u64, u64::try_from(self.transfer.pending_bytes).unwrap_or(u64::MAX))
    }

    /// What is wanted of these albums, each blob once. Those that are only borrowed are left out.
    pub fn missing(&self, albums: &[&crdt::Album]) -> impl Iterator<Item = MissingBlob> {
        let ids: BTreeSet<AlbumId> = albums.iter().map(|album| album.id()).collect();
        let wants = self.transfer.wants.iter().filter(move |(blob, want)| {
            let is_named =
                want.albums.iter().any(|id| ids.contains(id)) || albums.iter().any(|it| it.names_blob(blob));
            is_named && !self.transfer.selection.borrowed.contains(blob)
        });
        wants.map(|(blob, want)| MissingBlob {
            is_original: want.is_original,
            bytes: want.missing_bytes(),
            may_come: self.may_come(blob),
        })
    }

    /// Bytes of a wanted blob that are not here yet; 0 if it is not wanted.
    pub fn missing_bytes(&self, blob: &BlobHash) -> u64 {
        self.transfer.wants.get(blob).map_or(0, WantedBlob::missing_bytes)
    }

    /// Number of wanted originals that are on their way or that a linked peer is known to hold. [`Engine::obtainable`] also
    /// counts previews, and blobs about which a peer has not answered yet.
    pub fn images_coming(&self) -> u64 {
        let Transfer { holders, fetches, wants, .. } = &self.transfer;
        let held_blobs = holders.values().flat_map(Holder::held_blobs).map(|(_, blob)| blob);
        let coming: BTreeSet<BlobHash> = held_blobs.chain(fetches.values().map(|fetch| fetch.blob)).collect();
        coming.iter().filter_map(|blob| wants.get(blob)).filter(|want| want.is_original).count() as u64
    }

    /// Number of an album's wanted blobs that some linked member holds, or may hold as it has not answered yet.
    pub fn obtainable(&self, album: &AlbumId) -> usize {
        let wants = self.transfer.wants.iter().filter(|(_, want)| want.albums.contains(album));
        // More may be about to be wanted.
        wants.filter(|(blob, _)| self.may_come(blob)).count().max(self.is_selecting().into())
    }
}
