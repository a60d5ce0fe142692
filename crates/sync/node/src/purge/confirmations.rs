//! The word of a first adder's computer that it keeps a photo which somebody else has purged. It comes with the answer to the request
//! `purged`. After it no other computer has to keep that photo, so a copy that was set aside for the adder is deleted.
//! The same answer names the photos that it lacks, since the engine tells nobody of the loss of a purged file during the delay.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use crate::space::{IfUnreadable, Marks, Space};
use crdt::id::{AlbumId, BlobHash, HeaderHash, PublicKey, UserId};
use crdt::purge::PurgedUnasked;
use crdt::shared::Shared;
use engine::Engine;
use messages::Failure;
use store::Db;

use super::{Purging, own_photos};
use crate::keep::aside;
use crate::run::{Handle, Snapshot};

/// The database's space with a key for each confirmation: the file, the op of its purge, and the adder.
pub(crate) const GIVEN: Marks<(PurgedFile, UserId)> = Space::marks("purged-confirmed", IfUnreadable::Absent);
/// The space with such a key for each photo that a computer of its adder lacks.
pub(crate) const LACKED: Marks<(PurgedFile, UserId)> = Space::marks("purged-lacked", IfUnreadable::Absent);
/// The space with such a key for each of the user's own photos that another album shows, and that was read and found sound.
pub(crate) const READ: Marks<(PurgedFile, UserId)> = Space::marks("purged-read", IfUnreadable::Absent);
/// Most photos in a request. With the most ops it stays below the limit of a request's size.
pub(super) const PHOTOS_MAX: usize = 128;

/// A file, and the op of its purge.
pub(crate) type PurgedFile = (BlobHash, HeaderHash);

#[derive(Default, Clone)]
pub(super) struct Confirmations {
    given: Shared<BTreeSet<(PurgedFile, UserId)>>,
    lacked: Shared<BTreeSet<(PurgedFile, UserId)>>,
    read: Shared<BTreeSet<(PurgedFile, UserId)>>,
    /// The file at which the next question to a device begins, so that photos which it lacks do not crowd out the others.
    next_files: BTreeMap<(PublicKey, AlbumId), BlobHash>,
    /// Whether the copies that are set aside have been compared with `given`, since the start and since either has changed.
    pub(super) are_applied: bool,
}

impl Confirmations {
    pub(super) fn load(db: &Db) -> Self {
        Confirmations {
            given: read_space(db, GIVEN).into(),
            lacked: read_space(db, LACKED).into(),
            read: read_space(db, READ).into(),
            ..Confirmations::default()
        }
    }

    fn was_read(&self, photo: &PurgedUnasked) -> bool {
        self.read.contains(&((photo.image.hash, photo.purge), photo.adder))
    }

    pub(super) fn is_lacked(&self, photo: &PurgedUnasked) -> bool {
        self.lacked.contains(&((photo.image.hash, photo.purge), photo.adder))
    }

    pub(super) fn has(&self, photo: &PurgedUnasked) -> bool {
        self.given.contains(&((photo.image.hash, photo.purge), photo.adder))
    }
}

fn read_space(db: &Db, space: Marks<(PurgedFile, UserId)>) -> BTreeSet<(PurgedFile, UserId)> {
    space.scan(db, &()).into_iter().map(|(photo, ())| photo).collect()
}

fn user_of(engine: &Engine, peer: PublicKey) -> Option<UserId> {
    engine.linked().find(|(device, _)| *device == peer).map(|(_, user)| user)
}

fn is_in_other_album(engine: &Engine, file: &BlobHash) -> bool {
    engine.is_here(file) && engine.album_showing(file).is_some()
}

impl Purging {
    /// The photos about which a linked device is to be asked now.
    pub(super) fn photos_to_confirm(
        &mut self,
        engine: &Engine,
        album: AlbumId,
        peer: PublicKey,
    ) -> Vec<PurgedFile> {
        let user = user_of(engine, peer);
        let first = self.confirmations.next_files.remove(&(peer, album));

        let all = self.purger.others_photos_in(&album).iter();
        let open = all.filter(|photo| {
            Some(photo.adder) == user && Some(photo.image.hash) >= first && !self.confirmations.has(photo)
        });
        let mut photos: Vec<PurgedFile> =
            open.take(PHOTOS_MAX + 1).map(|photo| (photo.image.hash, photo.purge)).collect();

        if let Some((next, _)) = photos.get(PHOTOS_MAX) {
            self.confirmations.next_files.insert((peer, album), *next);
        }
        photos.truncate(PHOTOS_MAX);
        photos
    }

    /// Whether this computer can confirm one of the user's own photos.
    pub(super) fn keeps(&self, engine: &Engine, (file, purge): &PurgedFile) -> bool {
        let mut photos = self.purger.own_photo(file).filter(|photo| photo.purge == *purge);

        photos.any(|photo| {
            self.purger.has_set_aside(photo)
                || (self.confirmations.was_read(photo) && is_in_other_album(engine, file))
        })
    }

    /// Whether one of the user's own photos is neither in the store nor was set aside.
    pub(super) fn lacks(&self, engine: &Engine, (file, purge): &PurgedFile) -> bool {
        let mut photos = self.purger.own_photo(file).filter(|photo| photo.purge == *purge);

        !engine.is_here(file) && photos.any(|photo| !self.purger.has_set_aside(photo))
    }

    /// Takes in which photos a linked device lacks, and which it keeps. It speaks only for its own user.
    pub(super) fn note_lacked_and_kept(
        &mut self,
        engine: &Engine,
        peer: PublicKey,
        lacked: impl Iterator<Item = PurgedFile>,
        kept: impl Iterator<Item = PurgedFile>,
    ) {
        let Some(user) = user_of(engine, peer) else { return };
        for (file, purge) in lacked {
            if self.confirmations.lacked.insert(((file, purge), user)) {
                self.effects.writes.push(LACKED.mark(&((file, purge), user)));
            }
        }
        for (file, purge) in kept {
            if self.confirmations.given.insert(((file, purge), user)) {
                self.effects.writes.push(GIVEN.mark(&((file, purge), user)));
                self.confirmations.are_applied = false;
                self.wake.notify_one();
            }
        }
    }
}

/// Works for one round on the user's purged photos that stay in the store because another album shows them. Each is read before it
/// is confirmed, since the others then delete their copies.
pub(super) async fn read_shown_photos(handle: &Handle) -> Result<(), Failure> {
    let list = |purging: &mut Purging, engine: &mut Engine, _| {
        let photos = purging.purger.own_photos_without_copy().map(|(_, photo)| photo);
        let unread = photos.filter(|photo| {
            !purging.confirmations.was_read(photo) && is_in_other_album(engine, &photo.image.hash)
        });
        unread.map(|photo| (photo.image.hash, photo.purge, photo.adder)).collect::<Vec<_>>()
    };
    let unread = super::with(handle, list).await?;

    let began = Instant::now();
    let mut result = Ok(());
    for (file, purge, adder) in unread {
        let note = move |purging: &mut Purging, _: &mut Engine, _| {
            purging.confirmations.read.insert(((file, purge), adder));
            purging.effects.writes.push(READ.mark(&((file, purge), adder)));
            purging.wake.notify_one();
        };

        match own_photos::is_sound(handle, file).await {
            Ok(true) => super::with(handle, note).await?,
            Ok(false) => {}
            Err(failure) => result = Err(failure),
        }
        if began.elapsed() >= own_photos::ROUND_MAX {
            break;
        }
    }
    result
}

/// The files that are set aside only for adders who have confirmed them, each with the folders in which they lie.
fn needless_copies(node: &Snapshot) -> BTreeMap<BlobHash, Vec<String>> {
    let Purging { purger, confirmations, .. } = &node.purging;
    let is_needed = |file: BlobHash| {
        purger.own_photo(&file).next().is_some()
            || purger.others_photos_with(file).any(|(_, photo)| !confirmations.has(photo))
    };

    let mut copies: BTreeMap<BlobHash, Vec<String>> = BTreeMap::new();
    for album in node.engine.all_albums() {
        for photo in purger.others_photos_in(&album.id()) {
            if purger.has_set_aside(photo) && !is_needed(photo.image.hash) {
                let folders = copies.entry(photo.image.hash).or_default();
                folders.push(own_photos::folder_of(album));
                folders.extend(own_photos::noted_folder(node, photo));
            }
        }
    }
    copies
}

/// Deletes those copies.
pub(super) async fn apply(handle: &Handle) -> Result<(), Failure> {
    let begin = |purging: &mut Purging, engine: &mut Engine, _| {
        let is_due = !purging.confirmations.given.is_empty()
            && purging.purger.is_current(engine)
            && !std::mem::replace(&mut purging.confirmations.are_applied, true);
        is_due.then(|| purging.setting_aside.clone())
    };
    let Some(turn) = super::with(handle, begin).await? else { return Ok(()) };
    let _turn = turn.lock().await;

    let copies = handle.read_snapshot(needless_copies).await?;
    if copies.is_empty() {
        return Ok(());
    }

    for file in aside::delete_purged(handle, copies).await? {
        own_photos::forget(handle, file).await?;
    }
    Ok(())
}
