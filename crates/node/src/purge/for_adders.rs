//! The member who first added a photo keeps it when somebody else purges it. If they have freed it, their computers have nothing to
//! set aside, so the computer that purges does that for them.

use std::collections::BTreeSet;

use crdt::Album;
use crdt::fact::{Image, Role};
use crdt::id::{AlbumId, BlobHash, UserId};
use decoder::explain::ExplainedError as _;
use messages::Failure;
use store::{Db, Write};

use super::own_photos::copy_aside;
use crate::blobs::blocking;
use crate::custody::Custody;
use crate::run::{Handle, Snapshot};

/// The database's space with a key for each such file. A purge of it is not confirmed as deleted.
pub(super) const SPACE: &str = "purged-for-adders";

pub(super) fn load(db: &Db) -> BTreeSet<BlobHash> {
    let rows = db.scan(SPACE, b"").unwrap_or_default();
    rows.into_iter().filter_map(|(key, _)| key.first_chunk::<32>().copied().map(BlobHash)).collect()
}

/// Those of a member's files that are here, and that none of their computers is known to have.
pub fn lacked_by(
    node: &Snapshot,
    album: &Album,
    adder: UserId,
    files: &BTreeSet<BlobHash>,
) -> BTreeSet<BlobHash> {
    if album.role_of(&adder) == Role::None {
        return BTreeSet::new();
    }

    let custody = Custody::of(node, album);
    let is_with_adder = |file: &BlobHash| {
        custody.verdict_of(file, |place| place.holder().is_some_and(|home| home.user == adder)).exists()
    };
    files.iter().copied().filter(|file| node.engine.is_here(file) && !is_with_adder(file)).collect()
}

/// Sets copies aside, durably. Call it before the purge is written, since the files are deleted right after that.
pub async fn set_aside(handle: &Handle, album: AlbumId, images: Vec<Image>) -> Result<(), Failure> {
    for image in images {
        let file = image.hash;

        // A file that has vanished from the disk must not hold up its purge.
        if !handle.blobs.has(&file.0) || !copy_aside(handle, album, image, None).await? {
            continue;
        }

        let db = handle.with(|node| node.db().clone()).await?;
        let write = Write::Put { space: SPACE, key: file.0.to_vec(), value: Vec::new() };
        blocking(move || db.commit_wait(vec![write])).await.map_err(|error| error.failure())?;
        handle.with(move |node| node.purging.kept_for_adders.insert(file)).await?;
    }
    Ok(())
}
