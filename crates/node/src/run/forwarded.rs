//! The methods of [`Snapshot`] that were released as methods of [`Node`]. `Deref` serves a call such as `node.user()`, but not a
//! path such as `Node::user`. A new method of `Snapshot` needs nothing here.

use std::collections::BTreeSet;
use std::sync::Arc;

use crdt::fact::Role;
use crdt::id::{AlbumId, BlobHash, PublicKey, UserId};
use crdt::{Album, ImageView};
use messages::Failure;
use store::Db;

use super::{Node, Snapshot};
use crate::common::KnownDevice;
use crate::view::{ImageEntry, Rating};

impl Node {
    /// As [`Snapshot::my_devices`].
    pub fn my_devices(&self) -> impl Iterator<Item = (&PublicKey, &KnownDevice)> {
        Snapshot::my_devices(self)
    }

    /// As [`Snapshot::device`].
    pub fn device(&self) -> Option<PublicKey> {
        Snapshot::device(self)
    }

    /// As [`Snapshot::is_revoked`].
    pub fn is_revoked(&self) -> bool {
        Snapshot::is_revoked(self)
    }

    /// As [`Snapshot::name_of`].
    pub fn name_of(&self, user: &UserId) -> String {
        Snapshot::name_of(self, user)
    }

    /// As [`Snapshot::display_name`].
    pub fn display_name(&self, user: &UserId, name: String) -> String {
        Snapshot::display_name(self, user, name)
    }

    /// As [`Snapshot::stated_name`].
    pub fn stated_name(&self, user: &UserId) -> Option<String> {
        Snapshot::stated_name(self, user)
    }

    /// As [`Snapshot::verified_users`].
    pub fn verified_users(&self) -> BTreeSet<UserId> {
        Snapshot::verified_users(self)
    }

    /// As [`Snapshot::uninvited`].
    pub fn uninvited(&self, album: &Album) -> Option<&str> {
        Snapshot::uninvited(self, album)
    }

    /// As [`Snapshot::album`].
    pub fn album(&self, label: Option<&str>) -> Result<&Album, Failure> {
        Snapshot::album(self, label)
    }

    /// As [`Snapshot::album_id`].
    pub fn album_id(&self, label: Option<&str>) -> Result<AlbumId, Failure> {
        Snapshot::album_id(self, label)
    }

    /// As [`Snapshot::user`].
    pub fn user(&self) -> Option<UserId> {
        Snapshot::user(self)
    }

    /// As [`Snapshot::image_entry`].
    pub fn image_entry(&self, album: &Album, view: &ImageView) -> ImageEntry {
        Snapshot::image_entry(self, album, view)
    }

    /// As [`Snapshot::image_entries`].
    pub fn image_entries(&self, album: &Album, views: Vec<ImageView>) -> Vec<ImageEntry> {
        Snapshot::image_entries(self, album, views)
    }

    /// As [`Snapshot::rating`].
    pub fn rating(&self, album: &Album, blob: &BlobHash) -> Rating {
        Snapshot::rating(self, album, blob)
    }

    /// As [`Snapshot::my_role`].
    pub fn my_role(&self, album: &Album) -> Role {
        Snapshot::my_role(self, album)
    }

    /// As [`Snapshot::now`].
    pub fn now(&self) -> u64 {
        Snapshot::now(self)
    }

    /// As [`Snapshot::db`].
    pub fn db(&self) -> &Arc<Db> {
        Snapshot::db(self)
    }
}
