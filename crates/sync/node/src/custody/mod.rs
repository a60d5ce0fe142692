//! Where the files of an album are, and whether they are safe. All that people are told about copies comes from here.
//!
//! [`Custody`] collects the [`Place`]s of a file, and the pure function [`judge`] turns them into a [`Verdict`]. `housemates` knows
//! the other homes of the household, `lost` decides whether a file without a place is lost, and `sources` whether one can be fetched.
//! `archives` has the places that a continued album has left behind. `further` has backups, exported trees and the vaults of the
//! user's other computers, which only reports count.
//!
//! A verdict rests on what the places have said, so nothing is deleted because of it. That takes a proof (`engine::Freeing`).
//! `peer/tests/tidy/counting.rs` keeps other code from counting copies by itself.
//!
//! What the places have said is stored after a short pause. If the node is killed before that, a copy that was purged meanwhile
//! counts until the two computers meet again.

mod archives;
pub mod further;
pub(crate) mod housemates;
mod lost;
mod sources;
mod verdict;

use std::collections::BTreeSet;
use std::path::Path;

use crate::feature::Contents;
use crdt::Album;
use crdt::id::{BlobHash, PublicKey, UserId};
use engine::Copies;

use platform::disk::{disk_number, may_share_disk};

pub use archives::{Archives, not_taken_over};
pub(crate) use housemates::Housemates;
pub use housemates::is_housemate;
pub use lost::Losses;
pub use sources::{is_holder_near, is_in_any_vault, is_starting};
pub use verdict::{Contact, HomePlace, Level, Location, Place, SILENT_DAYS, VaultPlace, Verdict, judge};

use crate::health::computers;
use crate::run::{Snapshot, clock_ms};

/// The places of one album's files, at one moment. Make it once for an album; asking it about a file allocates nothing.
pub struct Custody<'a> {
    node: &'a Snapshot,
    album: &'a Album,
    copies: Copies<'a>,
    /// Each with its bit in the receipts.
    homes: Vec<(u128, HomePlace)>,
    /// Each with the list of what it has.
    vaults: Vec<(Box<dyn Contents>, VaultPlace)>,
}

impl<'a> Custody<'a> {
    pub fn of(node: &'a Snapshot, album: &'a Album) -> Self {
        let copies = node.engine.copies_in(album);
        let is_removed = was_removed_from(node, album);
        let now = clock_ms();

        let mut homes = home_places(node, &copies, is_removed, now);
        archives::cut_off_those_elsewhere(node, album, &mut homes);
        let copy_places = node.handle.features.copy_places();
        let vaults = copy_places.iter().flat_map(|place| place.places(node, album, is_removed)).collect();

        Custody { node, album, copies, homes, vaults }
    }

    /// All places that have said that they have a file, also those that do not count.
    pub fn places(&self, file: &BlobHash) -> impl Iterator<Item = Place> {
        let this_home = self.node.engine.is_here(file).then_some(Place::ThisHome);
        let homes = this_home.into_iter().chain(self.holders(file).map(Place::Home));

        homes.chain(self.vaults_with(file).map(Place::Vault))
    }

    /// The other homes among them.
    pub fn holders(&self, file: &BlobHash) -> impl Iterator<Item = HomePlace> {
        self.homes_among(self.copies.bits_of(file))
    }

    fn homes_among(&self, bits: u128) -> impl Iterator<Item = HomePlace> {
        self.homes.iter().filter(move |(bit, _)| bits & bit != 0).map(|(_, home)| *home)
    }

    /// The vaults among them.
    pub fn vaults_with(&self, file: &BlobHash) -> impl Iterator<Item = VaultPlace> {
        self.vaults.iter().filter(move |(contents, _)| contents.holds(file)).map(|(_, vault)| *vault)
    }

    pub fn verdict(&self, file: &BlobHash) -> Verdict {
        if self.vaults.is_empty() { self.verdict_of_homes(file) } else { judge(self.places(file)) }
    }

    /// The verdict if only some of the places stayed.
    pub fn verdict_of(&self, file: &BlobHash, stays: impl Fn(&Place) -> bool) -> Verdict {
        judge(self.places(file).filter(stays))
    }

    /// The verdict without the vaults, for the JSON keys that count homes.
    pub fn verdict_of_homes(&self, file: &BlobHash) -> Verdict {
        let this_home = self.node.engine.is_here(file).then_some(Place::ThisHome);

        // `status` asks this for each photo, so the homes are gone through only if one of them has it.
        match self.copies.bits_of(file) {
            0 => judge(this_home),
            bits => judge(self.homes_among(bits).map(Place::Home).chain(this_home)),
        }
    }

    /// Whether a vault has a file, from which other members can get it. A folder that the user does not trust may never leave this
    /// computer.
    pub fn is_sent_by_vault(&self, file: &BlobHash) -> bool {
        let leaving = self.vaults_with(file).filter(|vault| vault.is_trusted || !vault.is_folder);
        judge(leaving.map(Place::Vault)).exists()
    }

    /// Whether some of a member's homes are known, and none of them counts as a place of a file.
    pub(crate) fn is_lacked_by(&self, user: UserId, file: &BlobHash) -> bool {
        let is_theirs = |place: &Place| place.holder().is_some_and(|home| home.user == user);

        self.homes.iter().any(|(_, home)| home.user == user) && !self.verdict_of(file, is_theirs).exists()
    }

    /// Whether a vault had a file, and has found it missing or damaged.
    pub fn was_lost_by_vault(&self, file: &BlobHash) -> bool {
        self.vaults.iter().any(|(contents, _)| contents.has_lost(file))
    }

    /// The album's vaults that this computer uses.
    pub fn vaults(&self) -> impl Iterator<Item = &VaultPlace> {
        self.vaults.iter().map(|(_, vault)| vault)
    }

    /// The places that have photos of the album, and would count if they had not been silent for so long.
    pub fn silent_places(&self) -> Vec<Place> {
        let files = || self.album.entry_refs().map(|entry| entry.file());
        let is_only_silent = |contact: Contact| contact.is_silent() && !contact.is_cut_off;
        let mut silent = Vec::new();

        for (bit, home) in &self.homes {
            if is_only_silent(home.contact) && files().any(|file| self.copies.bits_of(&file) & bit != 0) {
                silent.push(Place::Home(*home));
            }
        }
        for (contents, vault) in &self.vaults {
            if is_only_silent(vault.contact) && files().any(|file| contents.holds(&file)) {
                silent.push(Place::Vault(*vault));
            }
        }
        silent
    }
}

/// Whether the user was a member of an album and is none now. The word of the central server or of a vault is enough, since
/// members send a removed user no ops; a lie can only make photos seem less safe than they are.
pub fn was_removed_from(node: &Snapshot, album: &Album) -> bool {
    let Some(me) = node.user() else { return false };
    let album_says_so = album.is_former_member(&me);
    let vault_says_so =
        || node.handle.features.couriers().iter().any(|courier| courier.tells_of_removal(album.id()));

    album_says_so || node.uninvited(album).is_some() || vault_says_so()
}

/// Whether a copy in this folder may be lost with the home or before it. That is so on the disk of the home, on that of the home's
/// originals, which may be linked to another disk, and in the temporary folder. Blocks.
pub fn is_no_second_disk(folder: &Path, home: &Path) -> bool {
    let originals = home.join("blobs");

    may_share_disk(folder, home)
        || (originals.exists() && may_share_disk(folder, &originals))
        || is_temporary(folder)
}

/// The system empties its temporary folder, often at each start, even where that is a file system of its own. A disk that is mounted
/// inside it is not emptied.
fn is_temporary(folder: &Path) -> bool {
    let Ok(folder) = platform::dirs::canonical(folder) else { return false };

    let temporary_folders = [std::env::temp_dir(), "/tmp".into(), "/var/tmp".into()];
    let mut temporary_folders =
        temporary_folders.iter().filter_map(|path| platform::dirs::canonical(path).ok());
    temporary_folders
        .any(|temporary| folder.starts_with(&temporary) && disk_number(&folder) == disk_number(&temporary))
}

fn home_places(node: &Snapshot, copies: &Copies<'_>, is_removed: bool, now: u64) -> Vec<(u128, HomePlace)> {
    let household = node.housemates.current(node);
    let linked: BTreeSet<PublicKey> = node.engine.linked().map(|(device, _)| device).collect();
    let me = node.user();

    let mut homes = Vec::new();
    let mut tags = Vec::new();
    for (bit, holder) in copies.holders() {
        let device = holder.device;
        let tag = node.known_devices.get(&device).and_then(computers::tag_of_device);

        // A computer gets the position of its first home as its number.
        let first_there = tags.iter().position(|other| tag.is_some() && *other == tag).unwrap_or(tags.len());
        tags.push(tag.clone());

        let location = if household.present.contains_key(&device) {
            Location::Household
        } else if tag == Some(computers::tag_of_this_computer()) {
            Location::ThisComputer
        } else {
            Location::OtherComputer(first_there as u8)
        };

        // A device that was only just met has no date yet.
        let is_online = linked.contains(&device);
        let heard_ms = if is_online || holder.confirmed_ms == 0 { now } else { holder.confirmed_ms };
        let is_cut_off = household.has_left(&device) || (is_removed && Some(holder.user) != me);
        let contact = Contact { heard_ms, silence_ms: now.saturating_sub(heard_ms), is_cut_off };

        homes.push((bit, HomePlace { device, user: holder.user, location, is_online, contact }));
    }
    homes
}
