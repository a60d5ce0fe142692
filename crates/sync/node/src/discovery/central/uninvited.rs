//! Remembers the albums from which this user was removed (*uninvited*) according to the central server.
//!
//! The album's own record of the removal may never arrive, since members no longer send anything to a removed one. So the
//! central's word is stored and shown to the user. But the central may lie: its word never changes the user's role here, and a
//! connected member who still answers about the album counts more. A removal that a member proves is noted here too, and no member
//! answers after that (`shut_out`).

use crate::space::{IfUnreadable, Space};
use crdt::Album;
use crdt::id::AlbumId;
use messages::News;

use crate::news;
use crate::news::ToldMembership;
use crate::run::{Node, Snapshot};

/// The part of the home's database that holds removals which only the central has reported.
pub(crate) const UNINVITED: Space<AlbumId, String> = Space::plain("uninvited", IfUnreadable::Absent);

impl Snapshot {
    /// Who removed this user from an album, according to the central. `None` also if a connected member still answers about it.
    pub fn uninvited(&self, album: &Album) -> Option<&str> {
        let id = album.id();
        let by = self.central.uninvited.get(&id)?;
        (!self.engine.is_answered(&id)).then_some(by)
    }
}

impl Node {
    /// Notes that the central or a member reports a removal, and tells the user once.
    pub(crate) fn note_uninvited(&mut self, album: AlbumId, name: String, by: String) {
        if crate::common::has_quit(self, &album) {
            return crate::albums::note_removal(self, album);
        }
        let album_here = self.engine.album(&album).filter(|album| album.has_genesis());
        // The album itself says so already.
        let is_known = album_here.is_some_and(|album| !self.is_listed_in(album));
        if is_known || self.central.uninvited.contains_key(&album) {
            return;
        }
        self.queue(UNINVITED.put(&album, &by));
        self.central.uninvited.insert(album, by.clone());
        self.told_membership.insert(album, ToldMembership::Removed);
        news::report(self, Some(name), News::Uninvited { by });
    }

    /// Forgets what the central reported, because it is not true, or because the album says it now. Returns whether the
    /// user had been told.
    pub(crate) fn forget_uninvited(&mut self, album: &AlbumId) -> bool {
        let was_told = self.central.uninvited.remove(album).is_some();
        if was_told {
            self.queue(UNINVITED.delete(album));
        }
        was_told
    }

    /// Tells the user that they are a member again, if they had been told of their removal.
    pub(crate) fn welcome_back(&mut self, album: AlbumId, name: String, owner: String) {
        if self.forget_uninvited(&album) {
            self.told_membership.insert(album, ToldMembership::Welcomed);
            news::report(self, Some(name), News::Invited { by: owner.clone(), owner });
        }
    }

    pub(crate) fn load_uninvited(&mut self) -> Result<(), store::ReadError> {
        let stored = UNINVITED.try_scan(self.db(), &())?;
        self.central.uninvited.extend(stored);
        Ok(())
    }
}
