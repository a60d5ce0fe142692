//! Finds the originals that a home is to keep and does not have, for `fsck`. It does not matter whether they can be fetched again.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use crate::feature::{Features, LoadFeature};
use crdt::fact::Image;
use crdt::id::{AlbumId, BlobHash, PublicKey};
use crdt::{Album, FactId};
use decoder::explain::ExplainedError as _;
use messages::Failure;
use serde::{Deserialize, Serialize};
use store::{Blobs, Db, Home};

use crate::account::device_of_home;
use crate::common::blocking;
use crate::keep::awaited::{AWAITED, forget_arrived};
use crate::keep::fetched::FETCHED;
use crate::run::{Handle, Node, receive_stored_ops};
use crate::verify::verify_version::checkable_recipe;
use crate::{albums, explain_home_error, explain_read_error, file_check, keep};

/// An original of an album or of its trash, that was not freed, and that is not on this disk.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MissingOriginal {
    pub album: String,
    pub name: String,
    /// Whether it is known to have been here. Otherwise it may still be on its way or, in the trash, have been freed earlier.
    pub vanished: bool,
    /// Whether it is in the album's trash. Such a file is not fetched again until the photo is restored.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub in_trash: bool,
}

/// Looks in a home in which no node runs. Blocks.
pub fn in_resting_home(
    path: &Path,
    features: &[LoadFeature],
    lock_wait: Duration,
) -> Result<Vec<MissingOriginal>, Failure> {
    let home = Home::open(path, lock_wait).map_err(|error| explain_home_error(&error))?;
    let (db, _) = Db::open(&home).map_err(|error| error.failure())?;

    let features = Features::load(features, &home, &db);
    find(path, &db, &Blobs::open(&home), &features, &BTreeSet::new())
}

/// Looks in the home of a running node, which then fetches them again.
pub async fn in_running_home(handle: &Handle) -> Result<Vec<MissingOriginal>, Failure> {
    let vanished = file_check::discard_vanished(handle).await?;
    let store_receipts = |node: &mut Node| {
        keep::store_receipts(node, false);
        (node.home.path().to_owned(), node.db().clone())
    };
    let (path, db) = handle.with(store_receipts).await?;
    let (blobs, features) = (handle.blobs.clone(), handle.features.clone());

    let find_in_database = move || {
        // Batches are stored in order, so an empty one waits for the receipts.
        let _ = db.commit_wait(Vec::new());
        find(&path, &db, &blobs, &features, &vanished)
    };
    blocking(find_in_database).await
}

/// Reads an album from the database, without a node.
pub fn read_album(db: &Db, id: AlbumId) -> Result<Album, Failure> {
    let mut album = Album::empty(id);
    receive_stored_ops(db, &mut album, 0).map_err(explain_read_error)?;
    Ok(album)
}

/// A photo of an album or of its trash.
struct Entry {
    file: BlobHash,
    name: String,
    was_added_here: bool,
    /// Whether it is a version that its recipe makes again. `free-space` deletes such a file of the trash without a record.
    can_be_made_again: bool,
    in_trash: bool,
}

/// Entries without a shape are left out, since they were added without a file. `added_earlier` are the files that this device has added
/// to the albums which this one continues.
fn entries_of(album: &Album, device: Option<PublicKey>, added_earlier: &BTreeSet<BlobHash>) -> Vec<Entry> {
    let own_actors = album.actor_views().into_iter().filter(|actor| Some(actor.device) == device);
    let own_actors: BTreeSet<_> = own_actors.map(|actor| actor.actor).collect();

    let entry = |id: FactId, image: &Image, name: String, is_by_adder: bool, in_trash: bool| {
        // An heir writes the entries of the old album again, also those whose files never were here.
        let was_added_here = match album.is_inherited(&id) {
            true => added_earlier.contains(&image.hash),
            false => own_actors.contains(&id.actor) && is_by_adder,
        };
        let can_be_made_again =
            image.version.as_deref().is_some_and(|version| checkable_recipe(version).is_ok());
        Entry { file: image.hash, name, was_added_here, can_be_made_again, in_trash }
    };

    let mut entries = Vec::new();
    for view in album.images().filter(|view| view.image.shape.is_some()) {
        entries.push(entry(view.id, &view.image, view.name, view.added_by == view.user, false));
    }

    for view in album.gone() {
        if view.image.shape.is_some() && !album.names_blob(&view.image.hash) {
            entries.push(entry(view.id, &view.image, view.name, view.added_by == view.user, true));
        }
    }
    entries
}

/// The files that this device has added to the albums that this one continues.
fn added_to_forerunners(
    db: &Db,
    album: &Album,
    device: Option<PublicKey>,
) -> Result<BTreeSet<BlobHash>, Failure> {
    let mut added = BTreeSet::new();
    let mut seen = BTreeSet::from([album.id()]);

    let mut next = album.continues();
    while let Some(id) = next.filter(|id| seen.insert(*id)) {
        let forerunner = read_album(db, id)?;
        let entries = entries_of(&forerunner, device, &BTreeSet::new());
        added.extend(entries.into_iter().filter(|entry| entry.was_added_here).map(|entry| entry.file));
        next = forerunner.continues();
    }
    Ok(added)
}

/// `vanished` are the files that a node took to be here until now.
fn find(
    home: &Path,
    db: &Db,
    blobs: &Blobs,
    features: &Features,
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
        if crate::succession::SHELVES.try_get(db, &id).map_err(explain_read_error)?.is_some() {
            continue;
        }

        let album = read_album(db, id)?;
        if album.is_deleted() || albums::has_stored_quit(db, id) {
            continue;
        }

        let places = features.copy_places();
        let contents: Vec<_> = places.iter().flat_map(|place| place.stored_contents(db, &album)).collect();

        let entries = entries_of(&album, device, &added_to_forerunners(db, &album, device)?);
        for Entry { file, name, was_added_here, can_be_made_again, in_trash } in entries {
            if blobs.has(&file.0) && !vanished.contains(&file) {
                continue;
            }

            // A file is freed only if another place has it.
            let has_other_copy = is_on_other_device(&file) || contents.iter().any(|place| place.holds(&file));
            let may_be_freed = has_other_copy && (has_limit || policy.previews_only.contains(&id));
            if may_be_freed && !in_trash {
                given_up.insert(file);
            }

            // The originals of the trash are not fetched, so only those that were here can be missed.
            let was_fetched = FETCHED.try_get(db, &file).map_err(explain_read_error)?.is_some();
            if in_trash && !was_fetched && (may_be_freed || can_be_made_again || !was_added_here) {
                continue;
            }

            // What was freed before it went into the trash does not come back when the limit is lifted.
            let is_awaited = AWAITED.try_get(db, &file).map_err(explain_read_error)?.is_some();
            let may_have_been_freed = is_awaited || (in_trash && has_other_copy);
            let was_here = was_added_here || home.join("bad").join(file.hex()).exists();
            let has_vanished = was_fetched || (was_here && !may_have_been_freed) || vanished.contains(&file);

            let original =
                MissingOriginal { album: album.name().to_owned(), name, vanished: has_vanished, in_trash };
            missing.push((file, original));
        }
    }

    missing.retain(|(file, _)| {
        vanished.contains(file) || policy.pinned.contains(file) || !given_up.contains(file)
    });
    Ok(missing.into_iter().map(|(_, original)| original).collect())
}
