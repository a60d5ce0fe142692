//! A purge does not take a photo away from the member who first added it. If they have freed it, their computers have nothing to
//! set aside, so a computer that may have the last copy does that for them. `Evidence::is_owed` is the rule. Whatever deletes a
//! purged file asks it first: the purger, a quit and a vault.
//!
//! A copy is freed only on a proof. So however often a photo was passed on, the last place that gave a proof still has it. A
//! computer remembers its proofs, and a vault, which cannot, is taken to have given one.
//!
//! The adder's copy may also have gone bad unnoticed. So a computer that can expect their word keeps its own copy until it has it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::space::{IfUnreadable, Marks, Space};
use crdt::Album;
use crdt::id::{AlbumId, BlobHash, UserId};
use crdt::keys::user_id;
use crdt::purge::PurgedUnasked;
use decoder::explain::ExplainedError as _;
use messages::Failure;

use super::own_photos::KeptPhoto;
use crate::account::program_versions;
use crate::common::blocking;
use crate::custody::Custody;
use crate::run::{Handle, Snapshot};

/// The database's space with a key for each file that this computer has proved to another.
pub(crate) const PROVED: Marks<BlobHash> = Space::marks("proved", IfUnreadable::Means(|| ()));
/// The pause between two questions to an adder's computer while a command waits for its word.
const QUESTION_PAUSE: Duration = Duration::from_millis(100);

/// What is known about a copy that a purge is about to delete.
struct Evidence {
    /// One of the adder's computers has said that it keeps the photo despite this purge.
    is_confirmed: bool,
    /// Somebody may have freed the photo because of this copy.
    was_proof: bool,
    /// This computer knows some of the adder's, and none of them has the photo. Or one has said that it lacks it.
    adder_lacks_it: bool,
    /// The adder is a member, and has a computer that will say whether its copy is sound.
    can_be_confirmed: bool,
}

impl Evidence {
    /// Whether the copy has to be set aside.
    fn is_owed(&self) -> bool {
        !self.is_confirmed && (self.may_be_last_copy() || self.can_be_confirmed)
    }

    /// Whether anything speaks against a copy at the adder's.
    fn may_be_last_copy(&self) -> bool {
        self.was_proof || self.adder_lacks_it
    }
}

/// Gathers the evidence for this home's copies of one album's photos.
struct HomeCopies<'a> {
    node: &'a Snapshot,
    custody: Custody<'a>,
    /// The members who have a computer that was linked with this one, and that answers questions about purged photos.
    confirming: BTreeSet<UserId>,
}

impl<'a> HomeCopies<'a> {
    fn of(node: &'a Snapshot, album: &'a Album) -> Self {
        let versions = program_versions::stored(node);
        let mut confirming = BTreeSet::new();

        for (device, known) in &node.known_devices {
            let user = known.certificate.user();
            let is_current = versions.get(device).is_some_and(|version| version != program_versions::UNTOLD);

            if is_current && album.lists(&user) && !album.device_revoked(&user, device) {
                confirming.insert(user);
            }
        }
        HomeCopies { node, custody: Custody::of(node, album), confirming }
    }

    /// What is known before the adder has said anything.
    fn before_purge(&self, adder: UserId, file: &BlobHash) -> Evidence {
        Evidence {
            is_confirmed: false,
            // A record that cannot be read counts as a proof.
            was_proof: PROVED.has(self.node.db(), file),
            adder_lacks_it: self.custody.is_lacked_by(adder, file),
            can_be_confirmed: self.confirming.contains(&adder),
        }
    }

    /// Why a purged photo has yet to be set aside, if it has.
    fn reason_to_keep(&self, photo: &PurgedUnasked) -> Option<Evidence> {
        let (purging, file) = (&self.node.purging, &photo.image.hash);

        // A file that has vanished from the disk must not hold up its purge.
        if purging.purger.has_set_aside(photo) || !self.node.handle.blobs.has(&file.0) {
            return None;
        }

        let mut evidence = self.before_purge(photo.adder, file);
        evidence.is_confirmed = purging.confirmations.has(photo);
        evidence.adder_lacks_it |= purging.confirmations.is_lacked(photo);
        evidence.is_owed().then_some(evidence)
    }
}

/// Remembers durably that these files are about to be proved. They must be read only afterwards.
pub(crate) async fn note_proofs(handle: &Handle, files: Vec<BlobHash>) -> Result<(), Failure> {
    let db = handle.with(|node| node.db().clone()).await?;
    let store = move || {
        let new_files = files.iter().filter(|file| !matches!(PROVED.try_get(&db, file), Ok(Some(_))));
        let writes = new_files.map(|file| PROVED.mark(file));
        db.commit_wait(writes.collect())
    };
    blocking(store).await.map_err(|error| error.failure())?;

    // A turn of the loop that has missed these records may be deleting the files. It has ended when this one runs.
    handle.with(|_| ()).await
}

/// Whether a copy is set aside for a member who is linked, and who has not said yet whether they have that photo.
fn is_word_due(node: &Snapshot, album: AlbumId) -> bool {
    let (purger, confirmations) = (&node.purging.purger, &node.purging.confirmations);
    let linked: BTreeSet<UserId> = node.engine.linked().map(|(_, user)| user).collect();

    purger.others_photos_in(&album).iter().any(|photo| {
        let has_answered = confirmations.has(photo) || confirmations.is_lacked(photo);
        linked.contains(&photo.adder) && purger.has_set_aside(photo) && !has_answered
    })
}

/// Asks the linked first adders for at most `wait`, and deletes the copies that they confirm. So a purge usually leaves none here.
pub async fn wait_for_word(handle: &Handle, album: AlbumId, wait: Duration) {
    let has_others_photos = handle.with(move |node| !node.purging.purger.others_photos_in(&album).is_empty());
    if !has_others_photos.await.unwrap_or(false) {
        return;
    }

    let is_due = move |node: &Snapshot| is_word_due(node, album);
    let ask_until_answered = async {
        while handle.read_snapshot(is_due).await.unwrap_or(false) {
            tokio::time::sleep(QUESTION_PAUSE).await;
            super::ask_members(handle, album, wait).await;
        }
    };
    let _ = tokio::time::timeout(wait, ask_until_answered).await;

    super::sweep(handle).await;

    // The node's own sweep may have been first, and still be deleting.
    if let Ok(pause) = handle.with(|node| node.purging.pause_setting_aside()).await {
        let _turn = pause.await;
    }
}

/// The purged files of an album whose first adders have confirmed a copy of their own, each with its adder.
pub fn confirmed_in(node: &Snapshot, album: AlbumId) -> Vec<(UserId, BlobHash)> {
    let photos = node.purging.purger.others_photos_in(&album);
    let confirmed = photos.iter().filter(|photo| node.purging.confirmations.has(photo));

    confirmed.map(|photo| (photo.adder, photo.image.hash)).collect()
}

/// What has to be set aside before these files leave the store.
pub(super) fn owed_among(node: &Snapshot, files: &[BlobHash]) -> Vec<KeptPhoto> {
    let mut by_album = BTreeMap::new();
    let mut owed = Vec::new();

    for (id, photo) in files.iter().flat_map(|file| node.purging.purger.others_photos_with(*file)) {
        let Some(album) = node.engine.album(&id) else { continue };
        let copies = by_album.entry(id).or_insert_with(|| HomeCopies::of(node, album));

        if let Some(evidence) = copies.reason_to_keep(photo) {
            let mut kept = KeptPhoto::new(id, photo);
            kept.is_precaution = !evidence.may_be_last_copy();
            owed.push(kept);
        }
    }
    owed
}

/// What a quit of an album has to set aside.
pub(crate) fn owed_at_quit(node: &Snapshot, album: &Album) -> Vec<PurgedUnasked> {
    let copies = HomeCopies::of(node, album);
    let me = node.user();

    let mut photos = album.purged_unasked_among(|adder| Some(*adder) != me);
    photos.retain(|photo| copies.reason_to_keep(photo).is_some());
    photos
}

/// What has to be set aside before these files leave a vault.
pub fn owed_by_vault(node: &Snapshot, files: impl Iterator<Item = BlobHash>) -> Vec<KeptPhoto> {
    let purger = &node.purging.purger;
    let is_owed = |photo: &PurgedUnasked| {
        let is_confirmed = node.purging.confirmations.has(photo);
        !purger.has_set_aside(photo)
            && Evidence { is_confirmed, was_proof: true, adder_lacks_it: false, can_be_confirmed: false }
                .is_owed()
    };

    let photos = files.flat_map(|file| purger.others_photos_with(file));
    photos.filter(|(_, photo)| is_owed(photo)).map(|(album, photo)| KeptPhoto::new(album, photo)).collect()
}

/// Those of a member's files that this computer would set aside if it purged them now.
pub fn owed_if_purged(
    node: &Snapshot,
    album: &Album,
    adder: UserId,
    files: &BTreeSet<BlobHash>,
) -> BTreeSet<BlobHash> {
    let copies = HomeCopies::of(node, album);
    let stored = files.iter().copied().filter(|file| node.engine.is_here(file));

    stored.filter(|file| copies.before_purge(adder, file).is_owed()).collect()
}

/// Whether a user is still a member, and all computers from which they have written to the album are known to set purged photos
/// aside. Blocks.
pub fn is_known_to_set_aside(node: &Snapshot, album: &Album, adder: UserId) -> bool {
    if !album.lists(&adder) {
        return false;
    }

    let versions = program_versions::of_devices(node);

    // A user's root key writes too, and is no computer.
    let mut writers = album.actor_views();
    writers.retain(|actor| {
        actor.user == adder && user_id(&actor.device) != adder && !album.device_revoked(&adder, &actor.device)
    });

    let is_current = |version: &String| version != program_versions::UNTOLD;
    !writers.is_empty() && writers.iter().all(|actor| versions.get(&actor.device).is_some_and(is_current))
}
