//! A purge does not take a photo away from the member who first added it. If they have freed it, their computers have nothing to
//! set aside, so a computer that may have the last copy does that for them. `Evidence::is_owed` is the rule. Whatever deletes a
//! purged file asks it first: the purger, a quit and a vault.
//!
//! A copy is freed only on a proof. So however often a photo was passed on, the last place that gave a proof still has it. A
//! computer remembers its proofs, and a vault, which cannot, is taken to have given one.

use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::id::{BlobHash, UserId};
use crdt::keys::user_id;
use crdt::purge::PurgedUnasked;
use decoder::explain::ExplainedError as _;
use messages::Failure;
use store::Write;

use super::own_photos::KeptPhoto;
use crate::blobs::blocking;
use crate::custody::Custody;
use crate::program_versions;
use crate::run::{Handle, Snapshot};

/// The database's space with a key for each file that this computer has proved to another.
const PROVED: &str = "proved";

/// What is known about a copy that a purge is about to delete.
struct Evidence {
    /// One of the adder's computers has said that it keeps the photo despite this purge.
    is_confirmed: bool,
    /// Somebody may have freed the photo because of this copy.
    was_proof: bool,
    /// This computer knows some of the adder's, and none of them has the photo. Or one has said that it lacks it.
    adder_lacks_it: bool,
}

impl Evidence {
    /// Whether the copy has to be set aside.
    fn is_owed(&self) -> bool {
        !self.is_confirmed && (self.was_proof || self.adder_lacks_it)
    }

    /// For a copy in this home, before anything is confirmed.
    fn in_home(node: &Snapshot, custody: &Custody<'_>, adder: UserId, file: &BlobHash) -> Self {
        // A record that cannot be read counts as a proof.
        let was_proof = !matches!(node.db().get(PROVED, &file.0), Ok(None));

        Evidence { is_confirmed: false, was_proof, adder_lacks_it: custody.is_lacked_by(adder, file) }
    }
}

/// Remembers durably that these files are about to be proved. They must be read only afterwards.
pub(crate) async fn note_proofs(handle: &Handle, files: Vec<BlobHash>) -> Result<(), Failure> {
    let db = handle.with(|node| node.db().clone()).await?;
    let store = move || {
        let new_files = files.iter().filter(|file| !matches!(db.get(PROVED, &file.0), Ok(Some(_))));
        let writes =
            new_files.map(|file| Write::Put { space: PROVED, key: file.0.to_vec(), value: Vec::new() });
        db.commit_wait(writes.collect())
    };
    blocking(store).await.map_err(|error| error.failure())?;

    // A turn of the loop that has missed these records may be deleting the files. It has ended when this one runs.
    handle.with(|_| ()).await
}

fn is_owed_by_home(node: &Snapshot, custody: &Custody<'_>, photo: &PurgedUnasked) -> bool {
    let file = &photo.image.hash;

    // A file that has vanished from the disk must not hold up its purge.
    if node.purging.purger.has_set_aside(photo) || !node.handle.blobs.has(&file.0) {
        return false;
    }

    let mut evidence = Evidence::in_home(node, custody, photo.adder, file);
    evidence.is_confirmed = node.purging.confirmations.has(photo);
    evidence.adder_lacks_it |= node.purging.confirmations.is_lacked(photo);
    evidence.is_owed()
}

/// What has to be set aside before these files leave the store.
pub(super) fn owed_among(node: &Snapshot, files: &[BlobHash]) -> Vec<KeptPhoto> {
    let mut custodies = BTreeMap::new();
    let mut owed = Vec::new();

    for (id, photo) in files.iter().flat_map(|file| node.purging.purger.others_photos_with(*file)) {
        let Some(album) = node.engine.album(&id) else { continue };
        let custody = custodies.entry(id).or_insert_with(|| Custody::of(node, album));

        if is_owed_by_home(node, custody, photo) {
            owed.push(KeptPhoto::new(id, photo));
        }
    }
    owed
}

/// What a quit of an album has to set aside.
pub(crate) fn owed_at_quit(node: &Snapshot, album: &Album) -> Vec<PurgedUnasked> {
    let custody = Custody::of(node, album);
    let me = node.user();

    let mut photos = album.purged_unasked_among(|adder| Some(*adder) != me);
    photos.retain(|photo| is_owed_by_home(node, &custody, photo));
    photos
}

/// What has to be set aside before these files leave a vault.
pub(crate) fn owed_by_vault(node: &Snapshot, files: impl Iterator<Item = BlobHash>) -> Vec<KeptPhoto> {
    let purger = &node.purging.purger;
    let is_owed = |photo: &PurgedUnasked| {
        let is_confirmed = node.purging.confirmations.has(photo);
        !purger.has_set_aside(photo)
            && Evidence { is_confirmed, was_proof: true, adder_lacks_it: false }.is_owed()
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
    let custody = Custody::of(node, album);
    let stored = files.iter().copied().filter(|file| node.engine.is_here(file));

    stored.filter(|file| Evidence::in_home(node, &custody, adder, file).is_owed()).collect()
}

/// Whether all computers from which a member has written to the album are known to set purged photos aside. Blocks.
pub fn is_known_to_set_aside(node: &Snapshot, album: &Album, adder: UserId) -> bool {
    let versions = program_versions::of_devices(node);

    // A user's root key writes too, and is no computer.
    let mut writers = album.actor_views();
    writers.retain(|actor| {
        actor.user == adder && user_id(&actor.device) != adder && !album.device_revoked(&adder, &actor.device)
    });

    let is_current = |version: &String| version != program_versions::UNTOLD;
    !writers.is_empty() && writers.iter().all(|actor| versions.get(&actor.device).is_some_and(is_current))
}
