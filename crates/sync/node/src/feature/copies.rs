//! The two things that a feature can be besides a computer: a place with copies of files, and a courier of changes.
//!
//! The node deletes originals and shuts people out by what these say. So neither trait has a default method, and whoever
//! implements one has to answer each question.

use std::time::Duration;

use crdt::Album;
use crdt::fact::Fact;
use crdt::id::{AlbumId, BlobHash, Incarnation, UserId};
use engine::Freeing;
use messages::Failure;
use store::{Db, Home};

use super::{BoxFuture, Feature, Features};
use crate::albums::Gap;
use crate::custody::VaultPlace;
use crate::invitations::links::InviteLink;
use crate::run::{Handle, Snapshot};

/// Storage whose files count as copies. [`crate::custody`] judges whether those are enough.
pub trait CopyPlace: Send + Sync {
    /// Waits until it knows what earlier runs have read. It asks no storage.
    fn loaded(&self) -> BoxFuture<'_, Result<(), Failure>>;

    /// The places that it has for an album, each with what it said that it holds, and when it was read last.
    /// `is_removed` says that the user was removed from the album.
    fn places(
        &self,
        node: &Snapshot,
        album: &Album,
        is_removed: bool,
    ) -> Vec<(Box<dyn Contents>, VaultPlace)>;

    /// Whether it may be able to give a file, through any album.
    fn may_give(&self, file: &BlobHash) -> bool;

    /// Reads back the files that are about to be freed, and notes in `freeing` those that are whole. Nothing else permits a deletion.
    /// Returns why it has not proved the others, in sentences for the user.
    fn prove<'a>(&'a self, freeing: &'a mut Freeing) -> BoxFuture<'a, Vec<String>>;

    /// Asks the user's other computers which copies they keep in such places, and waits a moment for the answers.
    fn ask_own_computers<'a>(&'a self, node: &'a Handle) -> BoxFuture<'a, ()>;

    /// What its places for an album held when they were read last. This is for `fsck`, which may have no node. Blocks.
    fn stored_contents(&self, db: &Db, album: &Album) -> Vec<Box<dyn Contents>>;

    /// Puts back the settings that a repaired database has lost. Returns the places that are in use again. Blocks.
    fn recover_settings(&self, home: &Home, db: &Db) -> Result<Vec<String>, Failure>;
}

/// The list of one place's files, as that place states it.
pub trait Contents: Send + Sync {
    fn holds(&self, file: &BlobHash) -> bool;

    /// Whether it had the file, and has found it missing or damaged.
    fn has_lost(&self, file: &BlobHash) -> bool;
}

/// Carries the changes of albums between computers that have no link.
pub trait Courier: Send + Sync {
    /// Whether changes of this album may have to reach it. It is also asked while the feature's tasks do not run.
    fn may_carry(&self, album: &Album) -> bool;

    /// Whether it has started, and has brought all that was new at `since_ms`.
    fn is_read_lately(&self, since_ms: u64) -> bool;

    /// Whether it has been read, and has no change of the album that is missing here.
    fn has_given_all_ops(&self, album: &Album) -> bool;

    /// Whether it says that the user was removed from an album.
    fn tells_of_removal(&self, album: AlbumId) -> bool;

    /// Why it may have albums of the user that this home cannot name. `incarnation` is the home's.
    fn gaps(&self, incarnation: Incarnation) -> Vec<Gap>;

    /// Looks for such albums if that is due, and waits at most this long.
    fn search_for_albums<'a>(&'a self, node: &'a Handle, wait: Duration) -> BoxFuture<'a, ()>;

    /// Whether this home has entered an album by an invitation link that leads here.
    fn came_by_link(&self, album: AlbumId) -> bool;

    /// The link by which a user waits to be let into an album.
    fn awaited_link(&self, album: &Album, user: &UserId) -> Option<InviteLink>;

    /// Keeps facts durably until the user is let in. An op that was written before would be refused for ever.
    fn keep_until_admitted<'a>(
        &'a self,
        node: &'a Handle,
        album: AlbumId,
        facts: Vec<Fact>,
    ) -> BoxFuture<'a, Result<(), Failure>>;
}

impl Features {
    pub(crate) fn copy_places(&self) -> Vec<&dyn CopyPlace> {
        self.iter().filter_map(Feature::as_copy_place).collect()
    }

    pub fn couriers(&self) -> Vec<&dyn Courier> {
        self.iter().filter_map(Feature::as_courier).collect()
    }

    /// [`CopyPlace::loaded`] for all of them.
    pub async fn copy_places_loaded(&self) -> Result<(), Failure> {
        for place in self.copy_places() {
            place.loaded().await?;
        }
        Ok(())
    }

    /// [`Courier::awaited_link`] for all of them.
    pub fn awaited_link(&self, album: &Album, user: &UserId) -> Option<InviteLink> {
        self.couriers().iter().find_map(|courier| courier.awaited_link(album, user))
    }
}

impl Handle {
    /// [`Courier::keep_until_admitted`], at the courier by which the user has come.
    pub async fn keep_until_admitted(&self, album: AlbumId, facts: Vec<Fact>) -> Result<(), Failure> {
        let couriers = self.features.couriers();
        let Some(courier) = couriers.iter().find(|courier| courier.came_by_link(album)) else {
            let message = "the vault by which you were invited is no longer in use here";
            return Err(Failure::new(
                messages::Code::NotFound,
                message,
                "\0/join the link again, and then repeat this",
            ));
        };
        courier.keep_until_admitted(self, album, facts).await
    }
}
