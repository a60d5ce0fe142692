//! Selects which of the blobs that the albums name are *wanted*: those that the user's policy keeps, that are needed for browsing,
//! or that somebody has asked for (`crate::keep`).
//!
//! A download *books* its bytes when it begins. So a file that nobody has, or whose size is made up, takes no room from others.

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::{AlbumId, BlobHash};
use crdt::shared::{Shared, SharedMap};

use super::named::{NamedBlob, Rank};
use super::{Transfer, WantedBlob};
use crate::Shelf;
use crate::keep::{Intake, Policy, Room};
use crate::limits::BORROWED_MS;

/// Most bytes that one blob books. That is more than any file has, and keeps made-up sizes from filling the counter.
const BOOKED_BYTES_MAX: u64 = 1 << 40;

#[derive(Default, Clone)]
pub(crate) struct Selection {
    pub(crate) policy: Shared<Policy>,
    /// Albums that the user has quit, of which nothing is wanted; each with whether its files have been dealt with.
    pub(crate) quitting: BTreeMap<AlbumId, bool>,
    /// The hidden albums (`crate::shelves`).
    pub(crate) shelves: BTreeMap<AlbumId, Shelf>,
    /// Blobs that no archive fetches.
    pub(crate) purged: Shared<BTreeSet<BlobHash>>,
    /// Blobs that were wanted and did not fit.
    pub(crate) without_room: SharedMap<BlobHash, LeftOut>,
    /// Blobs that are wanted or here only because somebody has asked for them.
    pub(crate) borrowed: BTreeSet<BlobHash>,
    pub(crate) used_at: BTreeMap<BlobHash, u64>,
    /// Sum of all bookings.
    booked: u64,
    /// How far `booked` may rise.
    ceiling: Option<Room>,
}

#[derive(Clone)]
pub(crate) struct LeftOut {
    rank: Rank,
    bytes: u64,
    is_for_browsing: bool,
}

impl From<&WantedBlob> for LeftOut {
    fn from(want: &WantedBlob) -> Self {
        let bytes = want.missing_bytes().min(BOOKED_BYTES_MAX);
        LeftOut { rank: want.rank, bytes, is_for_browsing: want.is_for_browsing }
    }
}

impl Selection {
    fn keeps(&self, album: AlbumId, named: &NamedBlob) -> bool {
        let album = match self.shelves.get(&album) {
            None => album,
            Some(Shelf::Archive { followed })
                if !self.purged.contains(&named.blob) && !self.quitting.contains_key(followed) =>
            {
                *followed
            }
            Some(_) => return false,
        };
        named.is_for_browsing || self.policy.keeps(album, named.blob) || self.borrowed.contains(&named.blob)
    }

    /// Whether a blob that is not here is to be wanted.
    pub(super) fn selects(&mut self, album: AlbumId, named: &NamedBlob) -> bool {
        if self.policy.pinned.contains(&named.blob) {
            self.without_room.remove(&named.blob);
        }
        self.keeps(album, named) && !self.without_room.contains_key(&named.blob)
    }

    fn fits(&self, booked: u64, blob: &BlobHash, it: &LeftOut) -> bool {
        let ceiling =
            self.ceiling.map(|room| if it.is_for_browsing { room.previews } else { room.originals });
        ceiling.is_none_or(|ceiling| booked.saturating_add(it.bytes) <= ceiling)
            || self.policy.pinned.contains(blob)
    }
}

impl Transfer {
    /// Of these blobs of albums, gives up those that the policy does not keep, and wants the others.
    pub(crate) fn select(&mut self, now: u64, named: Vec<(AlbumId, Vec<NamedBlob>)>) {
        for (album, blobs) in &named {
            for named in blobs {
                if !self.selection.keeps(*album, named) {
                    self.selection.without_room.remove(&named.blob);
                    self.drop_unnamed(now, *album, &named.blob);
                }
            }
        }
        named.into_iter().for_each(|(album, blobs)| self.want_blobs(album, blobs));
    }

    /// Books a blob whose fetch is about to begin. If it does not fit, all that do not fit are left out.
    pub(super) fn book(&mut self, blob: BlobHash) -> bool {
        let selection = &self.selection;
        let is_too_large = |blob: &BlobHash, want: &WantedBlob| {
            !want.is_booked && !selection.fits(selection.booked, blob, &want.into())
        };
        if !self.wants.get(&blob).is_some_and(|want| is_too_large(&blob, want)) {
            self.book_anyway(blob);
            return true;
        }
        let too_large = self.wants.iter().filter(|(blob, want)| is_too_large(blob, want));
        for blob in too_large.map(|(blob, _)| *blob).collect::<Vec<_>>() {
            self.leave_out(blob);
        }
        false
    }

    pub(crate) fn book_anyway(&mut self, blob: BlobHash) {
        if let Some(want) = self.wants.get_mut(&blob).filter(|want| !want.is_booked) {
            want.is_booked = true;
            self.booked_wants.insert(blob);
            self.selection.booked = self.selection.booked.saturating_add(LeftOut::from(&*want).bytes);
        }
    }

    /// Stops wanting a blob until there is room for it.
    pub(crate) fn leave_out(&mut self, blob: BlobHash) {
        if let Some(want) = self.wants.get(&blob).filter(|_| !self.selection.policy.pinned.contains(&blob)) {
            self.selection.without_room.insert(blob, want.into());
            self.drop_want(&blob);
        }
    }

    pub(crate) fn intake(&self) -> Intake {
        let coming = self
            .booked_wants
            .iter()
            .filter(|blob| self.may_come(blob))
            .filter_map(|blob| self.wants.get(blob));
        let coming = coming.fold(0, |sum: u64, want| sum.saturating_add(LeftOut::from(want).bytes));
        Intake { settled: self.selection.booked.saturating_sub(coming), coming }
    }

    /// Returns the blobs that were left out and fit now.
    pub(crate) fn set_room(&mut self, settled: u64, room: Room) -> Vec<BlobHash> {
        let selection = &mut self.selection;
        let (originals, previews) =
            (settled.saturating_add(room.originals), settled.saturating_add(room.previews));
        selection.ceiling = Some(Room { originals, previews });
        let mut booked = selection.booked;
        let mut fitting: Vec<_> =
            selection.without_room.iter().filter(|(blob, it)| selection.fits(booked, blob, it)).collect();
        fitting.sort_unstable_by_key(|(_, it)| it.rank);
        let mut blobs = Vec::new();
        for (blob, it) in fitting {
            if selection.fits(booked, blob, it) {
                booked = booked.saturating_add(it.bytes);
                blobs.push(*blob);
            }
        }
        for blob in &blobs {
            selection.without_room.remove(blob);
        }
        blobs
    }

    /// Returns whether the blob is borrowed by this, and is yet to be wanted.
    pub(crate) fn note_use(&mut self, now: u64, blob: BlobHash) -> bool {
        self.selection.used_at.insert(blob, now);
        let is_left_out = !self.is_here(&blob) && !self.wants.contains_key(&blob);
        if is_left_out {
            self.selection.without_room.remove(&blob);
            self.selection.borrowed.insert(blob);
        }
        is_left_out
    }

    /// Forgets old uses. Returns the borrowed blobs that have not come, and are not waited for any more.
    pub(crate) fn end_old_uses(&mut self, now: u64) -> Vec<BlobHash> {
        self.selection.used_at.retain(|_, at| now < *at + BORROWED_MS);
        let Selection { borrowed, used_at, .. } = &self.selection;
        let is_given_up =
            |blob: &&BlobHash| !used_at.contains_key(blob) && !self.is_here(blob) && !self.may_come(blob);
        let given_up: Vec<BlobHash> = borrowed.iter().filter(is_given_up).copied().collect();
        for blob in &given_up {
            self.selection.borrowed.remove(blob);
            self.drop_want(blob);
        }
        given_up
    }

    pub(crate) fn is_wanted_for_good(&self, blob: &BlobHash) -> bool {
        self.wants.contains_key(blob) && !self.selection.borrowed.contains(blob)
    }

    /// Whole or in part, unless their downloads go on.
    pub(crate) fn blobs_on_disk(&self) -> impl Iterator<Item = BlobHash> {
        self.blobs_here.iter().chain(self.left_chunks.keys()).copied()
    }

    /// Plans to ask an album's linked members for a receipt of a blob that is not wanted. If it is here, they tell by themselves
    /// when they get it; but they may have lost it while the album did not name it.
    pub(crate) fn ask_for_receipts(&mut self, album: AlbumId, blob: BlobHash) {
        if !self.wants.contains_key(&blob) && (!self.is_here(&blob) || self.receipts.has_any(&blob)) {
            for holder in self.holders.values_mut().filter(|holder| holder.albums.contains(&album)) {
                holder.to_check.entry(album).or_default().insert(blob);
            }
        }
    }
}
