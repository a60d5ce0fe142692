//! Remembers the albums that were restored from a backup, until each has been compared with another computer.
//!
//! A backup has the members and computers of the day on which it was made. If one of them was shut out later, and nobody who knows
//! that can be reached, only the user can tell. So the user is shown who will get new photos.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::space::{IfUnreadable, Single, Space};
use crdt::Album;
use crdt::id::{AlbumId, PublicKey, UserId};
use engine::Reception;
use serde::{Deserialize, Serialize};
use store::{CommitError, Db};

use crate::common::KnownDevice;
use crate::health::jobs::DAY_MS;
use crate::run::{Node, Snapshot, clock_ms};

pub(crate) const RESTORED: Single<Restored> =
    Space::json("node", IfUnreadable::Absent).under(b"restored-albums");
/// For so long the user is shown the members, if none of them answers.
const SHOWN_MS: u64 = 30 * DAY_MS;

#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Restored {
    at_ms: u64,
    albums: BTreeSet<AlbumId>,
}

/// Who gets the new photos of some albums.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Recipients {
    /// The names of the other members, each with the names of their albums.
    pub members: BTreeMap<String, BTreeSet<String>>,
    /// The names of the user's other computers.
    pub computers: BTreeSet<String>,
}

impl Restored {
    pub(super) fn load(db: &Db) -> Result<Self, store::ReadError> {
        Ok(RESTORED.try_value(db)?.unwrap_or_default())
    }
}

/// Called by a restore, while no node runs.
pub fn note_restore(db: &Db, albums: BTreeSet<AlbumId>) -> Result<(), CommitError> {
    db.commit_wait(vec![RESTORED.set(&Restored { at_ms: clock_ms(), albums })])
}

impl Recipients {
    /// Whether nobody gets any.
    pub fn is_empty(&self) -> bool {
        self.members.is_empty() && self.computers.is_empty()
    }

    /// Adds the members of an album for whom `gets_photos` holds.
    pub fn add_members(&mut self, album: &Album, gets_photos: impl Fn(UserId) -> bool) {
        for user in album.listed_users().into_iter().filter(|user| gets_photos(*user)) {
            let name = album.name_of(&user).unwrap_or_default();
            self.members.entry(name).or_default().insert(album.name().to_owned());
        }
    }

    pub fn add_computer(&mut self, device: &PublicKey, known: &KnownDevice) {
        let id = || terminal::human::short_id(&device.hex());
        self.computers.insert(known.label.clone().unwrap_or_else(id));
    }
}

impl Snapshot {
    /// The restored albums that no other computer has sent its changes of yet.
    fn unanswered_albums(&self) -> impl Iterator<Item = &Album> {
        let restored = &self.shut_out.restored;
        let is_recent = clock_ms().saturating_sub(restored.at_ms) < SHOWN_MS;

        self.engine.albums().filter(move |album| {
            is_recent
                && restored.albums.contains(&album.id())
                && !self.engine.receptions(&album.id()).contains(&Reception::Complete)
        })
    }

    /// Whether an album was restored from a backup, and so may lack what this very device has written since.
    pub(crate) fn may_be_behind_own_past(&self, id: AlbumId) -> bool {
        self.unanswered_albums().any(|album| album.id() == id)
    }

    /// Who gets new photos only because a restored backup names them.
    pub fn recipients_by_backup(&self) -> Recipients {
        let mut recipients = Recipients::default();
        let Some(me) = self.user() else { return recipients };

        let mut albums = self.unanswered_albums().peekable();
        if albums.peek().is_some() {
            let in_use = self.my_devices().filter(|(device, _)| !self.is_device_revoked(&me, device));
            in_use.for_each(|(device, known)| recipients.add_computer(device, known));
        }
        for album in albums.filter(|album| !self.engine.is_excluded_from(album.id())) {
            recipients.add_members(album, |user| user != me && !self.is_paused(album.id(), user));
        }
        recipients
    }
}

impl Node {
    /// Called before an album takes the ops of a backup, which may name members who have been removed since.
    pub fn note_merged_album(&mut self, id: AlbumId) {
        let mut albums = self.shut_out.restored.albums.clone();
        albums.insert(id);

        let restored = Restored { at_ms: clock_ms(), albums };
        self.queue(RESTORED.set(&restored));
        self.shut_out.restored = Arc::new(restored);
    }

    pub(super) fn note_answers_after_restore(&mut self) {
        let restored = &self.shut_out.restored;
        if restored.albums.is_empty() {
            return;
        }

        let mut albums: BTreeSet<AlbumId> = self.unanswered_albums().map(Album::id).collect();
        albums.extend(restored.albums.iter().filter(|id| self.left_out.contains(id)));
        if albums != restored.albums {
            let restored = Restored { at_ms: restored.at_ms, albums };
            self.queue(RESTORED.set(&restored));
            self.shut_out.restored = Arc::new(restored);
        }
    }
}
