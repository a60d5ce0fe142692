//! Finds the originals that a home is to keep and does not have, for `fsck`. It does not matter whether they can be fetched again.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use crdt::id::{AlbumId, BlobHash};
use crdt::op::Op;
use crdt::{Album, Trust};
use decoder::explain::ExplainedError as _;
use engine::Policy;
use messages::Failure;
use serde::{Deserialize, Serialize};
use store::{Blobs, Db, Home, Write};

use crate::account::device_of_home;
use crate::blobs::blocking;
use crate::run::{Handle, Snapshot};
use crate::{albums, explain_home_error, explain_read_error, file_check, keep};

/// The database's space with a key for each of the user's originals that was freed, and that is to come back.
const AWAITED: &str = "awaited";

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
    let (path, db) = handle.with(|node| (node.home.path().to_owned(), node.db().clone())).await?;
    let blobs = handle.blobs.clone();

    blocking(move || find(&path, &db, &blobs, &vanished)).await
}

/// Remembers which of the user's originals are absent when a limit is lifted, so that they are not taken to have vanished.
pub(crate) async fn note_awaited(handle: &Handle) -> Result<(), Failure> {
    let list = |node: &Snapshot| {
        let (policy, me) = (node.engine.policy(), node.user());
        let mut writes = Vec::new();

        for album in node.engine.albums().filter(|album| !policy.previews_only.contains(&album.id())) {
            for view in album.images().filter(|view| Some(view.user) == me && view.image.shape.is_some()) {
                let file = view.image.hash;
                if !node.engine.is_here(&file) && !policy.freed.contains(&(album.id(), file)) {
                    writes.push(Write::Put { space: AWAITED, key: file.0.to_vec(), value: Vec::new() });
                }
            }
        }
        (writes, node.db().clone())
    };
    let (writes, db) = handle.read_snapshot(list).await?;

    let commit =
        move || writes.chunks(keep::WRITES_AT_ONCE).try_for_each(|batch| db.commit_wait(batch.to_vec()));
    blocking(commit).await.map_err(|error| error.failure())
}

/// The writes that remember the same for the originals which the present policy gives up, and the `next` one does not.
pub(crate) fn awaited_under(node: &Snapshot, next: &Policy) -> Vec<Write> {
    let (present, me) = (node.engine.policy(), node.user());
    let mut files: BTreeSet<BlobHash> =
        present.freed.difference(&next.freed).map(|(_, file)| *file).collect();

    for id in present.previews_only.difference(&next.previews_only) {
        let Some(album) = node.engine.album(id) else { continue };
        let own = album.images().filter(|view| Some(view.user) == me && view.image.shape.is_some());
        files.extend(own.map(|view| view.image.hash));
    }

    files.retain(|file| !node.engine.is_here(file) && !present.pinned.contains(file));
    files.iter().map(|file| Write::Put { space: AWAITED, key: file.0.to_vec(), value: Vec::new() }).collect()
}

/// Forgets those of them that have come back. Blocks.
pub(crate) fn forget_arrived(db: &Db, blobs: &Blobs) {
    let mut writes = Vec::new();
    for (key, _) in db.scan(AWAITED, b"").unwrap_or_default() {
        if key.first_chunk::<32>().is_some_and(|file| blobs.has(file)) {
            writes.push(Write::Delete { space: AWAITED, key });
        }
    }

    for batch in writes.chunks(keep::WRITES_AT_ONCE) {
        // If this cannot be stored, it is done again at the next start.
        let _ = db.commit_wait(batch.to_vec());
    }
}

/// Reads an album from the database, without a node.
pub(crate) fn read_album(db: &Db, id: AlbumId) -> Result<Album, Failure> {
    let mut album = Album::empty(id);
    let mut receive = |_, _, bytes: &[u8]| {
        if let Ok(Ok(op)) = std::str::from_utf8(bytes).map(Op::decode) {
            album.receive(Arc::new(op), Trust::Stored);
            album.drain_changes();
        }
    };

    db.ops(&id.0, 0, &mut receive).map_err(explain_read_error)?;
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

        // An entry without a shape was added without a file.
        for view in album.images().filter(|view| view.image.shape.is_some()) {
            let file = view.image.hash;

            // What was moved to bad/ is reported as damaged.
            let is_absent = !blobs.has(&file.0) && !home.join("bad").join(file.hex()).exists();
            if !is_absent && !vanished.contains(&file) {
                continue;
            }
            if has_limit || policy.previews_only.contains(&id) {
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
