//! Finds the originals that a home is to keep and does not have, for `fsck`. It does not matter whether they can be fetched again.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use crdt::Album;
use crdt::id::{AlbumId, BlobHash};
use decoder::explain::ExplainedError as _;
use messages::Failure;
use serde::{Deserialize, Serialize};
use store::{Blobs, Db, Home};

use crate::account::device_of_home;
use crate::common::blocking;
use crate::keep::awaited::{AWAITED, forget_arrived};
use crate::run::{Handle, Node, receive_stored_ops};
use crate::{albums, explain_home_error, explain_read_error, file_check, keep, vaults};

/// An original that an album shows, that was not freed, and that is not on this disk.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MissingOriginal {
    pub album: String,
    pub name: String,
    /// Whether it is known to have been here. Otherwise it may still be on its way.
    pub vanished: bool,
}

/// Looks in a home in which no node runs. Blocks.
pub fn in_resting_home(path: &Path, lock_wait: Duration) -> Result<Vec<MissingOriginal>, Failure> {
    let home = Home::open(path, lock_wait).map_err(|error| explain_home_error(&error))?;
    let (db, _) = Db::open(&home).map_err(|error| error.failure())?;

    find(path, &db, &Blobs::open(&home), &BTreeSet::new())
}

/// Looks in the home of a running node, which then fetches them again.
pub async fn in_running_home(handle: &Handle) -> Result<Vec<MissingOriginal>, Failure> {
    let vanished = file_check::discard_vanished(handle).await?;
    let store_receipts = |node: &mut Node| {
        keep::store_receipts(node, false);
        (node.home.path().to_owned(), node.db().clone())
    };
    let (path, db) = handle.with(store_receipts).await?;
    let blobs = handle.blobs.clone();

    let find_in_database = move || {
        // Batches are stored in order, so an empty one waits for the receipts.
        let _ = db.commit_wait(Vec::new());
        find(&path, &db, &blobs, &vanished)
    };
    blocking(find_in_database).await
}

/// Reads an album from the database, without a node.
pub(crate) fn read_album(db: &Db, id: AlbumId) -> Result<Album, Failure> {
    let mut album = Album::empty(id);
    receive_stored_ops(db, &mut album, 0).map_err(explain_read_error)?;
    Ok(album)
}

/// `vanished` are the files that a node took to be here until now.
fn find(
    home: &Path,
    db: &Db,
    blobs: &Blobs,
    vanished: &BTreeSet<BlobHash>,
) -> Result<Vec<MissingOriginal>, Failure> {
    let (policy, limits) = keep::read_choices(db)?;
    let has_limit = limits.is_some_and(|limits| limits.bytes.is_some());
    let device = device_of_home(home);
    let is_on_other_device = keep::stored_receipts(db)?;

    forget_arrived(db, blobs);

    let mut given_up: BTreeSet<BlobHash> = policy.freed.iter().map(|(_, file)| *file).collect();
    let mut missing = Vec::new();

    for id in db.albums().map_err(explain_read_error)?.into_iter().map(AlbumId) {
        // The album that is followed in place of a hidden one decides what is kept.
        if db.get(crate::succession::SPACE, &id.0).map_err(explain_read_error)?.is_some() {
            continue;
        }

        let album = read_album(db, id)?;
        if album.is_deleted() || albums::has_stored_quit(db, id) {
            continue;
        }

        let own_actors = album.actor_views().into_iter().filter(|actor| Some(actor.device) == device);
        let own_actors: BTreeSet<_> = own_actors.map(|actor| actor.actor).collect();

        let is_in_vault = vaults::stored_contents(db, &album);

        // An entry without a shape was added without a file.
        for view in album.images().filter(|view| view.image.shape.is_some()) {
            let file = view.image.hash;

            // What was moved to bad/ is reported as damaged.
            let is_absent = !blobs.has(&file.0) && !home.join("bad").join(file.hex()).exists();
            if !is_absent && !vanished.contains(&file) {
                continue;
            }

            // A file is freed only if another place has it.
            let may_be_freed = has_limit || policy.previews_only.contains(&id);
            if may_be_freed && (is_on_other_device(&file) || is_in_vault(&file)) {
                given_up.insert(file);
            }

            let was_added_here = own_actors.contains(&view.id.actor) && view.added_by == view.user;
            let is_awaited = db.get(AWAITED, &file.0).map_err(explain_read_error)?.is_some();
            let original = MissingOriginal {
                album: album.name().to_owned(),
                name: view.name,
                vanished: (was_added_here && !is_awaited) || vanished.contains(&file),
            };
            missing.push((file, original));
        }
    }

    missing.retain(|(file, _)| {
        vanished.contains(file) || policy.pinned.contains(file) || !given_up.contains(file)
    });
    Ok(missing.into_iter().map(|(_, original)| original).collect())
}
