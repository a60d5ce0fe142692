//! Decides whether one entry of an album needs work from the audit. `schedule` asks this for each entry that it looks at.
//!
//! Only a *version* can: an image that states from which source and by which recipe of filters it was made. If its file is here,
//! it is checked once, by making it again. If its file is missing and no peer will send it soon, it is made here. Both need the
//! source's file, and that of the background if the recipe names one.

use crdt::fact::{Fact, Image};
use crdt::id::{AlbumId, BlobHash, UserId};
use crdt::{Album, FactId};

use super::task::AuditTask;
use crate::run::Node;
use crate::verify::verify_version::{Claim, checkable_recipe};

/// If more blobs than this are still to be downloaded, versions that can be made here do not wait for their download.
const LONG_QUEUE_MIN: u64 = 64;

/// What one entry of an album needs.
pub(super) enum Need {
    Task(Box<AuditTask>),
    /// It is a version that waits for bytes.
    Wait,
    Nothing,
}

impl Node {
    /// What the fact (an item of the album) with this id needs. Only an image that nobody has removed can need anything.
    pub(super) fn need_of_fact(&self, album: &AlbumId, id: &FactId) -> Need {
        let Some(album) = self.engine.album(album) else {
            return Need::Nothing;
        };
        let user = album.user_of_actor(&id.actor);
        match (album.is_fact_live(id), album.fact(id).map(|element| element.fact), user) {
            (true, Some(Fact::Image(image)), Some(user)) => self.need_of_entry(album, *id, &image, user),
            _ => Need::Nothing,
        }
    }

    /// What an entry needs that `user` has added. Only versions can need anything.
    pub(super) fn need_of_entry(&self, album: &Album, id: FactId, image: &Image, user: UserId) -> Need {
        let Some(version) = image.version.as_deref() else { return Need::Nothing };
        let Ok(recipe) = checkable_recipe(version) else { return Need::Nothing };
        let is_as_stated = self.findings.get(version, &image.hash);
        let missing = !self.engine.is_here(&image.hash);
        // Without an account nothing is checked: then every version counts as this user's own.
        let is_own = self.user().is_none_or(|me| me == user);
        // If other members' machines computed parts of it, even this user's own version is checked.
        let made_alone_here = is_own && !self.known_helpers.was_helped(&image.hash);
        let needs_nothing = if missing {
            // A version that is not as stated cannot be made again.
            is_as_stated == Some(false) || self.engine.is_left_out(&image.hash)
        } else {
            is_as_stated.is_some() || made_alone_here || !self.config.verify
        };
        if needs_nothing || self.audit.uncheckable.contains(&Claim::of(version, &image.hash)) {
            return Need::Nothing;
        }
        let mut needed_files = recipe.background_file().map(BlobHash).into_iter().chain([version.source]);
        if !needed_files.all(|hash| self.engine.is_here(&hash)) {
            return Need::Wait;
        }
        // A download uses a peer's connection, and making a version takes about a second of this machine. So a version
        // is made here if nobody has it, or if many other downloads would come first.
        let (blobs_to_download, _) = self.engine.pending();
        let queue_is_long = blobs_to_download > LONG_QUEUE_MIN && !self.engine.is_fetching(&image.hash);
        if missing && self.engine.may_come(&image.hash) && !queue_is_long {
            return Need::Wait;
        }
        let (album, image, version) = (album.id(), image.clone(), version.clone());
        Need::Task(Box::new(AuditTask { album, id, image, version, missing }))
    }
}
