//! Somebody else's purge is no reason to delete a photo that this user first added. No permit covers such a file until the shell
//! has set a copy of it aside.

use std::collections::BTreeSet;

use crdt::id::{AlbumId, BlobHash, HeaderHash, UserId};
use crdt::purge::PurgedUnasked;

use super::Purger;
use crate::Engine;

impl Purger {
    /// Says whose device this is. A step learns that from the engine, but only while the user is logged in.
    pub fn set_user(&mut self, user: UserId) {
        self.user = Some(user);
    }

    /// The user's photos that others have purged, that no album here shows, and that have not been set aside. They may not be here.
    pub fn to_set_aside<'a>(
        &'a self,
        engine: &'a Engine,
    ) -> impl Iterator<Item = (AlbumId, &'a PurgedUnasked)> {
        self.own_photos_without_copy()
            .filter(move |(_, photo)| engine.album_showing(&photo.image.hash).is_none())
    }

    /// The same, with those that another album shows.
    pub fn own_photos_without_copy(&self) -> impl Iterator<Item = (AlbumId, &PurgedUnasked)> {
        let photos = self
            .albums
            .iter()
            .flat_map(|(id, album)| album.own_photos.values().map(move |photo| (*id, photo)));
        photos.filter(move |(_, photo)| !self.has_set_aside(photo))
    }

    /// Notes that a copy of a file was set aside for a purge, durably. The shell says so again at each start.
    pub fn note_set_aside(&mut self, file: BlobHash, purge: HeaderHash) {
        self.set_aside.entry(file).or_default().insert(purge);
    }

    /// Forgets that, because the copy is about to go back into the store. Returns the purges for which it was noted.
    pub fn forget_set_aside(&mut self, file: &BlobHash) -> BTreeSet<HeaderHash> {
        self.set_aside.remove(file).unwrap_or_default()
    }

    /// Whether a file was set aside for purges that are no longer in force.
    pub fn is_called_back(&self, file: &BlobHash) -> bool {
        self.set_aside.contains_key(file) && self.anybodys_photo(file).next().is_none()
    }

    /// Whether a copy was set aside for this purge.
    pub fn has_set_aside(&self, photo: &PurgedUnasked) -> bool {
        self.set_aside.get(&photo.image.hash).is_some_and(|purges| purges.contains(&photo.purge))
    }

    pub(crate) fn user(&self, engine: &Engine) -> Option<UserId> {
        engine.me().map(|me| me.author.user()).or(self.user)
    }

    /// As [`Purger::own_photo`], whoever first added the file.
    pub(super) fn anybodys_photo<'a>(
        &'a self,
        file: &'a BlobHash,
    ) -> impl Iterator<Item = &'a PurgedUnasked> {
        self.own_photo(file).chain(self.others_photos_with(*file).map(|(_, photo)| photo))
    }

    /// What each album says in which somebody else has purged this file of the user's.
    pub fn own_photo<'a>(&'a self, file: &'a BlobHash) -> impl Iterator<Item = &'a PurgedUnasked> {
        self.albums.values().filter_map(move |album| album.own_photos.get(file))
    }
}
