//! Decides which images and previews to fetch, and from which linked peer. Their bytes are called *blobs*. A blob is
//! *wanted* if an album names it and it is not here. The shell moves the bytes and verifies them.

use std::collections::{BTreeMap, BTreeSet};

use crdt::fact::{Fact, Image};
use crdt::id::{AlbumId, BlobHash, PublicKey};
use crdt::{Album, FactId};

use crate::event::{FetchId, Outcome};
use crate::holder::{FetchCounts, Holder, State};
use crate::limits::{
    FETCH_RETRY_MS, FETCHES_MAX, FETCHES_PER_PEER, SMALL_BYTES, SMALL_FETCHES_MAX, SMALL_FETCHES_PER_PEER,
};
use crate::links::Purpose;
use crate::small_set::SmallSet;
use crate::wire::{Answer, Call, decode_answer};
use crate::{Action, Engine};

/// A blob that a fact names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct NamedBlob {
    pub(crate) blob: BlobHash,
    /// Its size in bytes, as the fact states it.
    pub(crate) size: u64,
    /// Whether it is a preview. Previews are fetched first.
    pub(crate) is_preview: bool,
}

fn blobs_of(image: &Image) -> impl Iterator<Item = NamedBlob> + use<> {
    let original = NamedBlob { blob: image.hash, size: image.size, is_preview: false };
    let preview =
        image.preview.map(|preview| NamedBlob { blob: preview.hash, size: preview.size, is_preview: true });
    preview.into_iter().chain([original])
}

pub(crate) fn blobs_of_fact(album: &Album, id: &FactId) -> Vec<NamedBlob> {
    match album.fact(id).map(|element| element.fact) {
        Some(Fact::Image(image)) => blobs_of(&image).collect(),
        _ => Vec::new(),
    }
}

pub(crate) fn blobs_of_album(album: &Album) -> Vec<NamedBlob> {
    album.images().flat_map(|view| blobs_of(&view.image)).collect()
}

/// A blob that is wanted and not here.
pub(crate) struct WantedBlob {
    /// In bytes, as the first fact that named it states it. That may be false, so it only decides how the blob is
    /// fetched.
    size: u64,
    is_preview: bool,
    /// The albums that name it; never empty.
    pub(crate) albums: SmallSet<AlbumId>,
    /// The transfer that brings it.
    fetch: Option<FetchId>,
}

/// A blob that is being fetched.
struct Fetch {
    peer: PublicKey,
    blob: BlobHash,
    size: u64,
    /// The link over which it was started is gone. The shell has still to report how it ended.
    is_link_lost: bool,
}

#[derive(Default)]
pub(crate) struct Transfer {
    /// Blobs that are here.
    blobs_here: BTreeSet<BlobHash>,
    wants: BTreeMap<BlobHash, WantedBlob>,
    /// Sum of the wanted blobs' sizes. Facts may state any size, so this is wide enough for the sum of them all.
    pending_bytes: u128,
    /// Linked peers that may read an album here.
    holders: BTreeMap<PublicKey, Holder>,
    /// Transfers that are under way.
    fetches: BTreeMap<FetchId, Fetch>,
    /// Number of `fetches`, with small blobs counted apart.
    fetch_counts: FetchCounts,
    last_fetch: u64,
    /// For blobs here: devices that are known to hold them too, since this engine started. This stays if no album names
    /// a blob any more, as all devices keep the files of removed images, which may be brought back.
    copies: BTreeMap<BlobHash, SmallSet<PublicKey>>,
    /// Until when fetches pause because this disk was full; 0 if they do not.
    paused_until: u64,
}

impl Transfer {
    pub(crate) fn is_here(&self, blob: &BlobHash) -> bool {
        self.blobs_here.contains(blob)
    }

    pub(crate) fn is_fetching(&self, blob: &BlobHash) -> bool {
        // A list of all images asks for each of them, mostly while nothing is being fetched.
        !self.fetches.is_empty() && self.wants.get(blob).is_some_and(|want| want.fetch.is_some())
    }

    /// Whether it is being fetched, or a linked peer holds it or may hold it.
    pub(crate) fn may_come(&self, blob: &BlobHash) -> bool {
        self.is_fetching(blob) || self.holders.values().any(|holder| holder.may_hold(blob))
    }

    /// Number of wanted blobs, and their bytes.
    pub(crate) fn pending(&self) -> (u64, u64) {
        (self.wants.len() as u64, u64::try_from(self.pending_bytes).unwrap_or(u64::MAX))
    }

    /// Number of wanted blobs that a linked peer holds or that are being fetched.
    pub(crate) fn count_coming(&self) -> u64 {
        let held_blobs = self.holders.values().flat_map(Holder::held_blobs);
        let fetched_blobs = self.fetches.values().map(|fetch| fetch.blob);
        let coming: BTreeSet<BlobHash> =
            held_blobs.chain(fetched_blobs).filter(|blob| self.wants.contains_key(blob)).collect();
        coming.len() as u64
    }

    /// Whether a linked peer is known to hold a blob that is here.
    pub(crate) fn held_elsewhere(&self, blob: &BlobHash) -> bool {
        self.copies
            .get(blob)
            .is_some_and(|holders| holders.iter().any(|peer| self.holders.contains_key(peer)))
    }

    /// Notes blobs that are here now.
    pub(crate) fn note_here(&mut self, blobs: Vec<BlobHash>) {
        for blob in blobs {
            self.blobs_here.insert(blob);
            self.drop_want(&blob);
        }
    }

    pub(crate) fn note_gone(&mut self, blob: BlobHash) {
        self.blobs_here.remove(&blob);
        self.copies.remove(&blob);
    }

    fn drop_want(&mut self, blob: &BlobHash) {
        let Some(want) = self.wants.remove(blob) else { return };
        self.pending_bytes -= u128::from(want.size);
        for holder in self.holders.values_mut() {
            holder.forget(blob);
        }
    }

    /// Wants those of these blobs that are not here.
    pub(crate) fn want_blobs(
        &mut self,
        now: u64,
        album: AlbumId,
        blobs: impl IntoIterator<Item = NamedBlob>,
    ) {
        for NamedBlob { blob, size, is_preview } in blobs {
            if self.blobs_here.contains(&blob) {
                continue;
            }
            if !self.wants.contains_key(&blob) {
                self.pending_bytes += u128::from(size);
                // The blob may still be on its way, if it was wanted before and then not.
                let old_fetch = self.fetches.iter().find(|(_, fetch)| fetch.blob == blob);
                if let Some((_, fetch)) = old_fetch
                    && !fetch.is_link_lost
                    && let Some(holder) = self.holders.get_mut(&fetch.peer)
                {
                    holder.set_state(blob, State::Fetching);
                }
                let fetch = old_fetch.map(|(id, _)| *id);
                self.wants.insert(blob, WantedBlob { size, is_preview, albums: SmallSet::default(), fetch });
            }
            let Some(want) = self.wants.get_mut(&blob) else { continue };
            if want.albums.insert(album) {
                for holder in self.holders.values_mut() {
                    holder.ask_about(now, blob, want);
                }
            }
        }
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

    pub(crate) fn forget_album(&mut self, now: u64, album: AlbumId) {
        for holder in self.holders.values_mut() {
            holder.asking.remove(&album);
            holder.to_check.remove(&album);
        }
        for blob in self.wanted_blobs_of(album) {
            self.drop_unnamed(now, album, &blob);
        }
        for holder in self.holders.values_mut() {
            holder.albums.remove(&album);
        }
    }

    fn wanted_blobs_of(&self, album: AlbumId) -> Vec<BlobHash> {
        let wants = self.wants.iter().filter(|(_, want)| want.albums.contains(&album));
        wants.map(|(blob, _)| *blob).collect()
    }

    /// Notes that a linked device is a member's, and plans to ask it about all that is wanted of this album. Returns
    /// false if that was known.
    pub(crate) fn start_sharing(&mut self, now: u64, peer: PublicKey, album: AlbumId) -> bool {
        let holder = self.holders.entry(peer).or_default();
        if !holder.albums.insert(album) {
            return false;
        }
        for (blob, want) in self.wants.iter().filter(|(_, want)| want.albums.contains(&album)) {
            holder.ask_about(now, *blob, want);
        }
        true
    }

    /// Plans to ask a linked member which originals of an album it holds as well. Questions about wanted blobs go
    /// first.
    pub(crate) fn check_copies(&mut self, peer: PublicKey, album: AlbumId, named_blobs: Vec<NamedBlob>) {
        let Some(holder) = self.holders.get_mut(&peer) else { return };
        let originals = named_blobs.into_iter().filter(|named| !named.is_preview).map(|named| named.blob);
        let originals_here: BTreeSet<BlobHash> =
            originals.filter(|blob| self.blobs_here.contains(blob)).collect();
        if !originals_here.is_empty() {
            holder.to_check.insert(album, originals_here);
        }
    }

    /// Notes that a linked device is not a member's, or no longer. It is not asked about this album any more.
    pub(crate) fn stop_sharing(&mut self, now: u64, peer: PublicKey, album: AlbumId) {
        let wanted_blobs = self.wanted_blobs_of(album);
        let Some(holder) = self.holders.get_mut(&peer) else { return };
        holder.to_check.remove(&album);
        if holder.albums.remove(&album) {
            for blob in wanted_blobs {
                if let Some(want) = self.wants.get(&blob) {
                    holder.recheck(now, blob, want);
                }
            }
        }
    }

    pub(crate) fn on_link_down(&mut self, peer: PublicKey) {
        self.holders.remove(&peer);
        for fetch in self.fetches.values_mut().filter(|fetch| fetch.peer == peer) {
            fetch.is_link_lost = true;
        }
    }

    /// Forgets which peers lacked an album's blobs, so that they are asked again now.
    pub(crate) fn ask_again(&mut self, now: u64, album: AlbumId) {
        for blob in self.wanted_blobs_of(album) {
            let Some(want) = self.wants.get(&blob) else { continue };
            for holder in self.holders.values_mut().filter(|holder| holder.is_to_ask(&blob)) {
                holder.ask_again(now, blob, want);
            }
        }
    }

    /// Number of an album's wanted blobs that are being fetched, or that a linked peer holds or may hold.
    pub(crate) fn obtainable(&self, album: &AlbumId) -> usize {
        let wants = self.wants.iter().filter(|(_, want)| want.albums.contains(album));
        wants.filter(|(blob, _)| self.may_come(blob)).count()
    }

    /// The answer to a question which blobs a peer holds has ended.
    pub(crate) fn on_have_ended(&mut self, now: u64, peer: PublicKey, album: AlbumId) {
        let Some(holder) = self.holders.get_mut(&peer) else { return };
        // Blobs without an answer are asked for again later.
        for blob in holder.asking.remove(&album).unwrap_or_default() {
            if let Some(want) = self.wants.get(&blob).filter(|_| holder.is_asked(&blob)) {
                holder.note_missing(now, blob, want);
            }
        }
    }

    /// A transfer ended. Returns the blob if it came whole, and the albums that wait for it.
    pub(crate) fn on_fetched(
        &mut self,
        now: u64,
        id: FetchId,
        outcome: Outcome,
    ) -> Option<(BlobHash, Vec<AlbumId>)> {
        let Fetch { peer, blob, size, is_link_lost } = self.fetches.remove(&id)?;
        *self.fetch_counts.count_of(size) -= 1;
        if outcome == Outcome::NoRoom {
            self.paused_until = now + FETCH_RETRY_MS;
        }
        let holder = self.holders.get_mut(&peer).filter(|_| !is_link_lost);
        let want = self.wants.get_mut(&blob);
        if let Some(holder) = holder {
            *holder.fetches.count_of(size) -= 1;
            if outcome == Outcome::Done {
                self.copies.entry(blob).or_default().insert(peer);
            }
            if let Some(want) = &want {
                match outcome {
                    Outcome::Done => {}
                    Outcome::NotThere => {
                        holder.note_missing(now, blob, want);
                        holder.note_left_out(&blob, size);
                    }
                    Outcome::Wrong => holder.set_state(blob, State::Banned),
                    Outcome::Broken | Outcome::NoRoom => holder.ask_at(now + FETCH_RETRY_MS, blob, want),
                }
            }
        }
        if let Some(want) = want {
            want.fetch = None;
        }
        if outcome != Outcome::Done {
            return None;
        }
        let albums = self.wants.get(&blob).map(|want| want.albums.iter().copied().collect());
        self.note_here(vec![blob]);
        albums.map(|albums| (blob, albums))
    }

    /// Notes that a peer took a whole blob from us.
    pub(crate) fn on_served(&mut self, peer: PublicKey, blob: BlobHash) {
        if self.blobs_here.contains(&blob) && self.holders.contains_key(&peer) {
            self.copies.entry(blob).or_default().insert(peer);
        }
    }

    pub(crate) fn next_due(&self) -> Option<u64> {
        let next_question = self.holders.values().filter_map(Holder::next_due).min();
        let has_held_blobs = self.holders.values().any(|holder| holder.held_blobs().next().is_some());
        let end_of_pause = (self.paused_until > 0 && has_held_blobs).then_some(self.paused_until);
        next_question.into_iter().chain(end_of_pause).min()
    }

    /// Panics if two tables contradict each other. For tests.
    pub(crate) fn check_invariants(&self) {
        assert_eq!(self.pending_bytes, self.wants.values().map(|want| u128::from(want.size)).sum::<u128>());
        assert!(self.wants.keys().all(|blob| !self.blobs_here.contains(blob)), "a blob is wanted and here");
        assert!(self.wants.values().all(|want| !want.albums.is_empty()), "a blob is wanted for no album");
        let count = |fetches: &mut dyn Iterator<Item = &Fetch>| {
            let mut counts = FetchCounts::default();
            fetches.for_each(|fetch| *counts.count_of(fetch.size) += 1);
            counts
        };
        assert_eq!(self.fetch_counts, count(&mut self.fetches.values()));
        assert!(self.fetch_counts.large <= FETCHES_MAX && self.fetch_counts.small <= SMALL_FETCHES_MAX);
        for want in self.wants.values() {
            assert!(want.fetch.is_none_or(|id| self.fetches.contains_key(&id)), "waits for no transfer");
        }
        let mut coming = BTreeSet::new();
        for (id, fetch) in &self.fetches {
            assert!(
                fetch.is_link_lost || self.holders.contains_key(&fetch.peer),
                "{id:?} is from nobody linked"
            );
            assert!(coming.insert(fetch.blob), "a blob comes twice");
            let want = self.wants.get(&fetch.blob);
            assert!(want.is_none_or(|want| want.fetch == Some(*id)), "{id:?} is nobody's");
        }
        for (peer, holder) in &self.holders {
            let mut mine = self.fetches.values().filter(|fetch| fetch.peer == *peer && !fetch.is_link_lost);
            assert_eq!(holder.fetches, count(&mut mine));
            assert!(holder.fetches.large <= FETCHES_PER_PEER);
            assert!(holder.fetches.small <= SMALL_FETCHES_PER_PEER);
            holder.check_invariants(&self.wants);
        }
    }
}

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
                self.fetch_from(peer);
            }
        }
    }

    /// Asks a peer which of the wanted blobs it holds, and of which blobs that are here it has a copy.
    fn ask_holdings(&mut self, now: u64, peer: PublicKey) {
        let Some(holder) = self.transfer.holders.get_mut(&peer) else { return };
        let mut questions = holder.take_questions(now);
        questions.extend(holder.take_copy_checks());
        for (album, blobs) in questions {
            self.ask(peer, Purpose::Have, &Call::Have { album, blobs });
        }
    }

    pub(crate) fn on_have_frame(&mut self, now: u64, peer: PublicKey, album: AlbumId, frame: &[u8]) {
        let Some(holder) = self.transfer.holders.get_mut(&peer) else { return };
        let answers = match decode_answer(frame) {
            Ok(Answer::Have(answers)) => answers,
            // The question stays open; `on_have_ended` then plans the next one.
            Ok(Answer::Refused(_)) => return self.add_to_counter("asked_in_vain", 1),
            _ => return self.count_refusal("answer_form", Some(peer)),
        };
        let asked_blobs = holder.asking.remove(&album).unwrap_or_default();
        // An answer that is too short says no to the rest.
        let answers = answers.into_iter().chain(std::iter::repeat(false));
        for (blob, is_held) in asked_blobs.into_iter().zip(answers) {
            let want = self.transfer.wants.get(&blob).filter(|_| holder.is_asked(&blob));
            let Some(want) = want else {
                // The question was about a blob that is here, or that came meanwhile.
                if is_held && self.transfer.blobs_here.contains(&blob) {
                    self.transfer.copies.entry(blob).or_default().insert(peer);
                }
                continue;
            };
            if is_held {
                holder.set_state(blob, State::Holds { is_original: !want.is_preview });
            } else {
                holder.note_missing(now, blob, want);
            }
        }
    }

    /// Starts to fetch blobs that a peer holds, previews first, until a limit is reached or none is left.
    fn fetch_from(&mut self, peer: PublicKey) {
        let transfer = &mut self.transfer;
        let Some(holder) = transfer.holders.get_mut(&peer) else { return };
        loop {
            let is_unfetched =
                |blob: &BlobHash| transfer.wants.get(blob).is_some_and(|want| want.fetch.is_none());
            let Some(blob) = holder.held_blobs().find(is_unfetched) else { return };
            let Some(want) = transfer.wants.get_mut(&blob) else { return };
            let Some(album) = holder.common_album(want) else { return };
            let size = holder.size_to_fetch(&blob, want.size);
            let (max_from_peer, max_in_all) = match size <= SMALL_BYTES {
                true => (SMALL_FETCHES_PER_PEER, SMALL_FETCHES_MAX),
                false => (FETCHES_PER_PEER, FETCHES_MAX),
            };
            let from_peer = holder.fetches.count_of(size);
            let in_all = transfer.fetch_counts.count_of(size);
            // If this blob must wait for others to arrive, those behind it wait too, so that previews come first.
            if *from_peer >= max_from_peer || *in_all >= max_in_all {
                return;
            }
            *from_peer += 1;
            *in_all += 1;
            holder.set_state(blob, State::Fetching);
            transfer.last_fetch += 1;
            let fetch = FetchId(transfer.last_fetch);
            want.fetch = Some(fetch);
            transfer.fetches.insert(fetch, Fetch { peer, blob, size, is_link_lost: false });
            self.outbox.push(Action::Fetch { fetch, peer, album, blob, size });
        }
    }
}
