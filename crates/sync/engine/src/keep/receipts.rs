//! Remembers which other devices have said that they hold which blobs, also while they are off. Such a *receipt* is only the
//! device's word: it is shown to people and chooses whom to ask, but nothing is deleted because of it (`freeing`).
//!
//! Each device has a place in a table, and each blob a bit for each place. A linked device tells when it loses a blob, so all its
//! receipts have one date: when it was last linked.
//!
//! The shell may leave albums out. A receipt that ends in a loaded album is then *suspended*, since the device may still hold the blob
//! for another. It does not count until all albums are loaded and one of them justifies it.

use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::id::{AlbumId, BlobHash, PublicKey, UserId};
use crdt::shared::SharedMap;
use serde::{Deserialize, Serialize};

use crate::Engine;
use crate::membership::{Membership, membership};

/// Most devices whose receipts are remembered. The one that was not heard for the longest time makes room.
const HOLDERS_MAX: usize = u128::BITS as usize;
/// The receipts are stored in 1,024 pages, by the first bits of the hash.
const PAGE_SHIFT: u32 = 54;
/// Bytes of a stored entry: the start of the hash, and the bits of the devices.
const ENTRY_BYTES: usize = 8 + 16;
const HOLDERS_KEY: &[u8] = b"devices";
/// Milliseconds after which the date of a device that stays linked is stored again.
const DATE_STORED_MS: u64 = 10 * 60_000;

/// A device that has given receipts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownHolder {
    /// Its key.
    pub device: PublicKey,
    /// Its user.
    pub user: UserId,
    /// When its receipts were last known to hold, in milliseconds since 1970.
    pub confirmed_ms: u64,
    /// Whether it has an album, as far as that was heard. Its copies count only there, whatever it holds for another.
    #[serde(default)]
    albums: BTreeMap<AlbumId, bool>,
    /// False if it was stored without its albums: then it counts in each until it is heard of.
    #[serde(default)]
    lists_all_albums: bool,
    /// Its suspended receipts, each with the album in which it ended.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    suspended: BTreeMap<BlobHash, AlbumId>,
    /// It has said something since it was last given a date.
    #[serde(skip)]
    has_spoken: bool,
}

impl KnownHolder {
    fn has_album(&self, album: &AlbumId) -> bool {
        self.albums.get(album).copied().unwrap_or(!self.lists_all_albums)
    }

    fn has_any_album(&self, albums: &[AlbumId]) -> bool {
        albums.iter().any(|album| self.has_album(album))
    }
}

#[derive(Default, Clone)]
pub(crate) struct Receipts {
    holders: Vec<KnownHolder>,
    /// By the first 8 bytes of the hash, which take a third of the memory and are hard enough to hit.
    bits: SharedMap<u64, u128>,
    changed_pages: BTreeSet<u16>,
    /// When `holders` was last stored; `None` if it must be stored.
    dates_stored_ms: Option<u64>,
    /// The albums of the home that the shell has not loaded.
    albums_left_out: Vec<AlbumId>,
}

fn short(blob: &BlobHash) -> u64 {
    u64::from_be_bytes(std::array::from_fn(|index| blob.0[index]))
}

fn page_of(short: u64) -> u16 {
    (short >> PAGE_SHIFT) as u16
}

impl Receipts {
    fn place_of(&self, device: &PublicKey) -> Option<usize> {
        self.holders.iter().position(|holder| holder.device == *device)
    }

    /// Gives a member's device a place, unless all are taken by linked ones.
    pub(crate) fn meet(&mut self, device: PublicKey, user: UserId, is_linked: impl Fn(&PublicKey) -> bool) {
        if self.place_of(&device).is_some() {
            return;
        }
        let holder = KnownHolder {
            device,
            user,
            confirmed_ms: 0,
            albums: BTreeMap::new(),
            lists_all_albums: true,
            suspended: BTreeMap::new(),
            has_spoken: true,
        };
        if self.holders.len() < HOLDERS_MAX {
            return self.holders.push(holder);
        }
        let unlinked = self.holders.iter().enumerate().filter(|(_, it)| !is_linked(&it.device));
        let Some((place, _)) = unlinked.min_by_key(|(_, it)| it.confirmed_ms) else { return };
        self.holders[place] = holder;
        self.clear_place(place);
    }

    fn clear_place(&mut self, place: usize) {
        self.holders[place].suspended.clear();
        for (short, bits) in self.bits.clone().iter().filter(|(_, bits)| **bits & (1 << place) != 0) {
            self.bits.insert(*short, bits & !(1 << place));
            self.changed_pages.insert(page_of(*short));
        }
    }

    /// Notes what a device says of a blob that an album names.
    pub(crate) fn note(&mut self, device: &PublicKey, blob: &BlobHash, is_held: bool) {
        let Some(place) = self.place_of(device) else { return };
        self.holders[place].has_spoken = true;
        self.set(device, blob, is_held);
    }

    /// As [`Receipts::note`], for what was not heard from the device itself.
    pub(crate) fn set(&mut self, device: &PublicKey, blob: &BlobHash, is_held: bool) {
        let Some(place) = self.place_of(device) else { return };
        if self.holders[place].suspended.remove(blob).is_some() {
            self.dates_stored_ms = None;
        }

        if self.has(device, blob) != is_held {
            *self.bits.get_or_default(short(blob)) ^= 1 << place;
            self.changed_pages.insert(page_of(short(blob)));
        }
    }

    /// As [`Receipts::note`], for an answer to `have?`. A no may only mean that the album does not name the blob there.
    pub(crate) fn note_answer(&mut self, device: &PublicKey, album: AlbumId, blob: &BlobHash, is_held: bool) {
        let Some(place) = self.place_of(device) else { return };
        self.holders[place].has_spoken = true;

        if is_held {
            self.set(device, blob, true);
        } else {
            self.end_in(device, album, blob);
        }
    }

    /// Ends a receipt for a reason that concerns one album. It is suspended if the device has an album that is left out.
    pub(crate) fn end_in(&mut self, device: &PublicKey, album: AlbumId, blob: &BlobHash) {
        let Some(place) = self.place_of(device).filter(|_| self.has(device, blob)) else { return };
        self.set(device, blob, false);

        if self.holders[place].has_any_album(&self.albums_left_out) {
            self.holders[place].suspended.insert(*blob, album);
        }
    }

    /// Notes whether a device has an album that is here.
    pub(crate) fn note_album(&mut self, device: &PublicKey, album: AlbumId, has_it: bool) {
        let Some(place) = self.place_of(device) else { return };
        if self.holders[place].albums.insert(album, has_it) != Some(has_it) {
            self.dates_stored_ms = None;
        }
    }

    pub(super) fn devices_of(&self, users: &BTreeSet<UserId>) -> Vec<PublicKey> {
        self.holders.iter().filter(|it| users.contains(&it.user)).map(|it| it.device).collect()
    }

    pub(crate) fn has(&self, device: &PublicKey, blob: &BlobHash) -> bool {
        self.place_of(device).is_some_and(|place| self.bits_of(blob) & (1 << place) != 0)
    }

    pub(crate) fn has_any(&self, blob: &BlobHash) -> bool {
        self.bits_of(blob) != 0
    }

    pub(crate) fn on_link_down(&mut self) {
        self.dates_stored_ms = None;
    }

    fn bits_of(&self, blob: &BlobHash) -> u128 {
        self.bits.get(&short(blob)).copied().unwrap_or(0)
    }

    fn page(&self, page: u16) -> Vec<u8> {
        let first = u64::from(page) << PAGE_SHIFT;
        let mut bytes = Vec::new();
        for (short, bits) in self.bits.starting_at(&first).take_while(|(short, _)| page_of(**short) == page) {
            if *bits != 0 {
                bytes.extend(short.to_be_bytes());
                bytes.extend(bits.to_be_bytes());
            }
        }
        bytes
    }
}

/// Who has the files of one album. Devices do not count that were revoked, have quit it or not entered it, or whose users have left it.
pub struct Copies<'a> {
    engine: &'a Engine,
    members: u128,
}

impl<'a> Copies<'a> {
    /// Number of machines that have a blob, this one included.
    pub fn count(&self, blob: &BlobHash) -> u32 {
        u32::from(self.engine.is_here(blob)) + self.count_elsewhere(blob)
    }

    /// The same without this one.
    pub fn count_elsewhere(&self, blob: &BlobHash) -> u32 {
        self.bits_of(blob).count_ones()
    }

    /// The other devices that have a blob.
    pub fn elsewhere(&self, blob: &BlobHash) -> impl Iterator<Item = &'a KnownHolder> + use<'a> {
        let bits = self.bits_of(blob);
        let holders = self.engine.transfer.receipts.holders.iter().enumerate();
        holders.filter(move |(place, _)| bits & (1 << place) != 0).map(|(_, holder)| holder)
    }

    /// The other devices that may have blobs of the album, each with its bit in [`Copies::bits_of`].
    pub fn holders(&self) -> impl Iterator<Item = (u128, &'a KnownHolder)> + use<'a> {
        let members = self.members;
        let holders = self.engine.transfer.receipts.holders.iter().enumerate();
        holders.map(|(place, holder)| (1_u128 << place, holder)).filter(move |(bit, _)| members & bit != 0)
    }

    /// One bit for each other device that has a blob.
    pub fn bits_of(&self, blob: &BlobHash) -> u128 {
        self.engine.transfer.receipts.bits_of(blob) & self.members
    }
}

impl Engine {
    /// Who has the files of an album, by the receipts.
    pub fn copies_in(&self, album: &Album) -> Copies<'_> {
        let holders = self.transfer.receipts.holders.iter().enumerate();
        let members =
            holders.filter(|(_, it)| it.has_album(&album.id()) && self.stays_in(album, &it.user, &it.device));
        Copies { engine: self, members: members.fold(0, |bits, (place, _)| bits | (1 << place)) }
    }

    /// Whether members can go on fetching from a device.
    pub(super) fn stays_in(&self, album: &Album, user: &UserId, device: &PublicKey) -> bool {
        membership(album, user, device) == Membership::Member
            && !self.exclusions.covers(album.id(), *user, *device)
            // A device that was revoked in one album is refused for all, also before the shell has renewed the exclusions.
            && !self.all_albums().any(|album| album.device_revoked(user, device))
            && !self.albums.get(&album.id()).is_some_and(|replica| replica.quitters.includes(user, device))
    }

    /// Drops all receipts of a device whose home has been deleted. If it comes back from a backup, it gives new ones.
    pub fn drop_receipts_of(&mut self, device: &PublicKey) {
        let receipts = &mut self.transfer.receipts;
        if let Some(place) = receipts.place_of(device) {
            receipts.clear_place(place);
        }
    }

    /// Says which albums of the home are not loaded, until [`Engine::note_all_albums_loaded`].
    pub fn note_albums_left_out(&mut self, albums: Vec<AlbumId>) {
        self.transfer.receipts.albums_left_out = albums;
    }

    /// Whether receipts wait for [`Engine::note_all_albums_loaded`]. The albums that were left out must not change before that.
    pub fn has_suspended_receipts(&self) -> bool {
        self.transfer.receipts.holders.iter().any(|holder| !holder.suspended.is_empty())
    }

    /// Lets the suspended receipts count again whose blobs the device has in another album, and drops the others.
    pub fn note_all_albums_loaded(&mut self) {
        let receipts = &mut self.transfer.receipts;
        receipts.albums_left_out.clear();
        receipts.dates_stored_ms = None;

        for place in 0..self.transfer.receipts.holders.len() {
            let suspended = std::mem::take(&mut self.transfer.receipts.holders[place].suspended);
            let device = self.transfer.receipts.holders[place].device;

            for (blob, ended_in) in suspended {
                if self.is_kept_for_other_album(&self.transfer.receipts.holders[place], &ended_in, &blob) {
                    self.transfer.receipts.set(&device, &blob, true);
                }
            }
        }
    }

    fn is_kept_for_other_album(&self, holder: &KnownHolder, ended_in: &AlbumId, blob: &BlobHash) -> bool {
        // If the album still names the blob, the device's no was about the file itself.
        let has_left_album = self.album(ended_in).is_some_and(|album| !album.names_blob(blob));
        let mut others =
            self.albums().filter(|album| album.names_blob(blob) && holder.has_album(&album.id()));

        has_left_album && others.any(|album| self.stays_in(album, &holder.user, &holder.device))
    }

    /// Takes in one of the values that [`Engine::take_receipts`] gave in an earlier run.
    pub fn load_receipts(&mut self, key: &[u8], value: &[u8]) {
        let receipts = &mut self.transfer.receipts;
        if key == HOLDERS_KEY {
            receipts.holders = serde_json::from_slice(value).unwrap_or_default();
            receipts.holders.truncate(HOLDERS_MAX);
            return;
        }
        for entry in value.as_chunks::<ENTRY_BYTES>().0 {
            let short = u64::from_be_bytes(std::array::from_fn(|index| entry[index]));
            receipts.bits.insert(short, u128::from_be_bytes(std::array::from_fn(|index| entry[8 + index])));
        }
    }

    /// The keys of the stored values that say who has these blobs. Until a device is linked, no other values are changed.
    pub fn receipt_keys(blobs: &[BlobHash]) -> BTreeSet<Vec<u8>> {
        let pages: BTreeSet<u16> = blobs.iter().map(|blob| page_of(short(blob))).collect();
        pages.into_iter().map(|page| page.to_be_bytes().to_vec()).chain([HOLDERS_KEY.to_vec()]).collect()
    }

    /// Whether any other device has said that it has a blob, however long ago.
    pub fn has_any_receipt(&self, blob: &BlobHash) -> bool {
        self.transfer.receipts.bits_of(blob) != 0
    }

    /// Dates the receipts of the linked devices, and returns the keys and values that are to be stored, in one write.
    /// `is_last` says that the shell is about to end.
    pub fn take_receipts(&mut self, clock_ms: u64, is_last: bool) -> Vec<(Vec<u8>, Vec<u8>)> {
        let Engine { transfer, links, .. } = self;
        let receipts = &mut transfer.receipts;
        let mut is_any_dated = false;
        for holder in &mut receipts.holders {
            let was_heard = std::mem::take(&mut holder.has_spoken) || links.user(&holder.device).is_some();

            // The date stands for all its receipts, and it was not asked about the albums that are left out.
            if was_heard && !holder.has_any_album(&receipts.albums_left_out) {
                (holder.confirmed_ms, is_any_dated) = (clock_ms, true);
            }
        }
        let are_dates_due = receipts.dates_stored_ms.is_none_or(|stored_ms| {
            is_any_dated && (is_last || clock_ms.abs_diff(stored_ms) >= DATE_STORED_MS)
        });
        if receipts.holders.is_empty() || (receipts.changed_pages.is_empty() && !are_dates_due) {
            return Vec::new();
        }
        receipts.dates_stored_ms = Some(clock_ms);
        let holders = serde_json::to_vec(&receipts.holders).expect("plain data has a JSON text");
        let pages = std::mem::take(&mut receipts.changed_pages).into_iter();
        let pages = pages.map(|page| (page.to_be_bytes().to_vec(), receipts.page(page)));
        pages.chain([(HOLDERS_KEY.to_vec(), holders)]).collect()
    }

    /// Has the next [`Engine::take_receipts`] return all, because a write has failed.
    pub fn store_receipts_again(&mut self) {
        let receipts = &mut self.transfer.receipts;
        receipts.changed_pages = receipts.bits.keys().map(|short| page_of(*short)).collect();
    }
}
