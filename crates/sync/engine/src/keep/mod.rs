//! What this device keeps of its albums, and who else has it (docs/internals/protocol.md §21).
//!
//! Previews are always kept. Originals are kept as the user's [`Policy`] says, and as far as there is [`Room`]; `transfer/selection`
//! applies both to the downloads. One that is not kept is *borrowed* when somebody asks for it. `receipts` remembers what other
//! devices hold, and `departures` when that ends. `freeing` and `quitting` decide when a file may be deleted here, and give the `permit`.

mod departures;
mod freeing;
mod permit;
mod quitting;
mod receipts;

use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::id::{AlbumId, BlobHash};
use crdt::story::Undos;

use crate::Engine;
use crate::limits::BORROWED_MS;
use crate::transfer::passes::Job;
use crate::transfer::{blobs_of_album, blobs_with_hash};
pub use crdt::fact::{OWNERS_QUIT_LINE, QUIT_LINE};
pub(crate) use departures::Quitters;
pub use departures::{confirm_quits, quit_lines, quits_to_confirm};
pub use freeing::{Freeing, ProofRule, Question};
pub use permit::Permit;
pub use quitting::{Original, OtherUse, Quitting, Unproven};
pub(crate) use receipts::Receipts;
pub use receipts::{Copies, KnownHolder};

/// Up to this many blobs are looked up one by one, which is quicker than a pass over a large album.
const FEW_BLOBS: usize = 1000;

/// Which originals the user wants on this device. By default all.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Policy {
    /// Albums of which only the previews are kept.
    pub previews_only: BTreeSet<AlbumId>,
    /// Files that are kept whatever the album and the room say.
    pub pinned: BTreeSet<BlobHash>,
    /// Files that are not kept, though their album is.
    pub freed: BTreeSet<(AlbumId, BlobHash)>,
}

impl Policy {
    pub(crate) fn keeps(&self, album: AlbumId, blob: BlobHash) -> bool {
        self.pinned.contains(&blob)
            || !(self.previews_only.contains(&album) || self.freed.contains(&(album, blob)))
    }
}

/// Bytes that downloads may still add to the disk, unless the user has asked for the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Room {
    /// If the download is an original.
    pub originals: u64,
    /// If it is needed for browsing.
    pub previews: u64,
}

/// Counts the bytes of all downloads since the start.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Intake {
    /// Those that have come, or will not come now.
    pub settled: u64,
    /// Those of downloads that were begun, and are still to come.
    pub coming: u64,
}

/// An original that is here, and may be freed if others have it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Spare {
    /// The file.
    pub blob: BlobHash,
    /// Its size as its album states it.
    pub size: u64,
    /// Whether the policy wants it here, so that only a limit frees it.
    pub is_kept: bool,
    /// When somebody has used it last, if that was less than [`BORROWED_MS`] ago.
    pub used_at: Option<u64>,
}

/// Those originals in an album's trash that are chosen. Purged ones are left out, and those that it has under another name.
pub(crate) fn trash_files(album: &Album, is_chosen: impl Fn(&BlobHash) -> bool) -> BTreeSet<BlobHash> {
    let mut files = album.removed_files(Undos::Count);
    files.retain(is_chosen);
    if files.is_empty() || !album.knows_purges() {
        return files;
    }
    let mut purged = files.clone();
    album.keep_named(&mut purged, &album.purges());
    &files - &purged
}

impl Engine {
    /// Which originals the user wants here.
    pub fn policy(&self) -> &Policy {
        &self.transfer.selection.policy
    }

    /// Starts and stops downloads by a new policy. Nothing is deleted.
    pub fn set_policy(&mut self, now: u64, policy: Policy) {
        let before = self.policy();
        let freed = before.freed.symmetric_difference(&policy.freed).map(|(_, blob)| blob);
        let changed = before.pinned.symmetric_difference(&policy.pinned).chain(freed);
        let changed: Vec<BlobHash> = changed.take(FEW_BLOBS + 1).copied().collect();
        let are_few =
            before.previews_only == policy.previews_only && (1..=FEW_BLOBS).contains(&changed.len());
        self.transfer.selection.policy = policy.into();
        if are_few {
            let concerned =
                |album: &Album| changed.iter().flat_map(|blob| blobs_with_hash(album, *blob)).collect();
            let named = self.all_albums().map(|album| (album.id(), concerned(album))).collect();
            self.transfer.select(now, named);
        } else {
            self.begin_pass(now, Job::Select);
        }
        self.fetch_due(now);
    }

    /// How much has been downloaded, and is about to be.
    pub fn intake(&self) -> Intake {
        self.transfer.intake()
    }

    /// Says how much room there was when the [`Intake`] was `settled`. What was left out and fits now is wanted again. Until this is
    /// called, the room has no end.
    pub fn set_room(&mut self, now: u64, settled: u64, room: Room) {
        let given_up = self.transfer.end_old_uses(now);
        let blobs: BTreeSet<BlobHash> =
            self.transfer.set_room(settled, room).into_iter().chain(given_up).collect();
        match blobs.len() {
            ..=FEW_BLOBS => blobs.into_iter().for_each(|blob| self.want_again(blob)),
            _ => self.begin_pass(now, Job::Select),
        }
        self.fetch_due(now);
    }

    /// Wants a blob for each album that names it, if it is selected there.
    pub(crate) fn want_again(&mut self, blob: BlobHash) {
        for (id, replica) in &self.albums {
            if self.transfer.selection.quitting.contains_key(id) {
                continue;
            }
            self.transfer.want_blobs(*id, blobs_with_hash(&replica.album, blob));
        }
    }

    /// The size of a blob, as an album states it.
    pub fn stated_size(&self, blob: BlobHash) -> Option<u64> {
        self.albums_and_archives().find_map(|album| Some(blobs_with_hash(album, blob).first()?.size))
    }

    /// Notes that somebody uses a blob now. One that is left out is borrowed.
    pub fn use_blob(&mut self, now: u64, blob: BlobHash) {
        if self.transfer.note_use(now, blob) {
            self.want_again(blob);
            if !self.albums_and_archives().any(|album| album.names_blob(&blob)) {
                self.transfer.selection.borrowed.remove(&blob);
            }
        }
        self.transfer.book_anyway(blob);
    }

    /// Notes that a blob is not used any more, so that it may be freed at once.
    pub fn end_use(&mut self, blob: &BlobHash) {
        self.transfer.selection.used_at.remove(blob);
    }

    /// Whether a blob is not here, and comes only if somebody asks for it.
    pub fn is_left_out(&self, blob: &BlobHash) -> bool {
        !self.transfer.is_here(blob) && !self.transfer.is_wanted_for_good(blob)
    }

    /// Whether a blob is left out only because it did not fit.
    pub fn lacks_room(&self, blob: &BlobHash) -> bool {
        self.transfer.selection.without_room.contains_key(blob)
    }

    /// Whether that holds for any blob.
    pub fn lacks_room_for_any(&self) -> bool {
        let is_named = |blob: &BlobHash| self.albums().any(|album| album.names_blob(blob));
        self.transfer.selection.without_room.keys().any(is_named)
    }

    /// Whether there may be originals here that are not kept.
    pub fn may_have_unkept(&self) -> bool {
        let selection = &self.transfer.selection;
        let is_freed_here = |(_, blob): &(AlbumId, BlobHash)| self.is_here(blob);
        !selection.policy.previews_only.is_empty()
            || !selection.borrowed.is_empty()
            || selection.policy.freed.iter().any(is_freed_here)
    }

    /// The blobs that are here, sorted.
    pub fn blobs_here(&self) -> impl Iterator<Item = BlobHash> {
        self.transfer.blobs_here.iter().copied()
    }

    /// Number of blobs that are here.
    pub fn blob_count(&self) -> usize {
        self.transfer.blobs_here.len()
    }

    /// The originals that may be freed, in the order in which to do that: first those that are not kept, then the oldest photos.
    pub fn spare_originals(&self, now: u64) -> Vec<Spare> {
        let selection = &self.transfer.selection;
        let mut needed = selection.policy.pinned.clone();
        let mut spares: BTreeMap<BlobHash, (i32, Spare)> = BTreeMap::new();
        for (id, replica) in self.albums.iter().filter(|(id, _)| self.shelf(id).is_none()) {
            // A copy in another album says nothing about who has a file of this one's trash.
            needed.extend(trash_files(&replica.album, |file| self.is_here(file)));
            for named in blobs_of_album(&replica.album).into_iter().filter(|it| self.is_here(&it.blob)) {
                let blob = named.blob;
                if named.is_for_browsing {
                    needed.insert(blob);
                    continue;
                }
                let used_at = selection.used_at.get(&blob).copied().filter(|at| now < at + BORROWED_MS);
                let spare = Spare { blob, size: named.size, is_kept: false, used_at };
                spares.entry(blob).or_insert((named.day, spare)).1.is_kept |=
                    selection.policy.keeps(*id, blob) && !selection.borrowed.contains(&blob);
            }
        }
        let mut spares: Vec<_> = spares.into_values().filter(|(_, it)| !needed.contains(&it.blob)).collect();
        spares.sort_by_key(|(day, spare)| (spare.is_kept, spare.used_at, *day));
        spares.into_iter().map(|(_, spare)| spare).collect()
    }
}
