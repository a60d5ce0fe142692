//! What has become of a removal that this device's user has typed. Its signer may have lost that right without knowing it.

use crdt::Album;
use crdt::fact::Role;
use crdt::id::{AlbumId, UserId};

use crate::{Engine, Shelf};

/// What a removal does, by all that this device has heard.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RemovalEffect {
    /// The member is out.
    Holds,
    /// They get nothing from here, but history that has not arrived may make the removal void.
    InDoubt,
    /// They get photos, although nobody has let them in again.
    Void,
}

impl Engine {
    /// `None` if a later decision about that member has replaced the removal.
    pub fn effect_of_own_removal(&self, id: AlbumId, user: UserId) -> Option<RemovalEffect> {
        let album = self.album(&id)?;
        let is_paused = |album: &Album| self.exclusions.members.contains(&(album.id(), user));
        let is_member = album.may(&user, Role::Viewer);
        if is_member && self.is_own_removal_undone(album, user) {
            return None;
        }

        // Once the album is an archive, its successor decides. A removal that is repeated there has an effect of its own.
        if let Some(Shelf::Archive { followed }) = self.shelf(&id)
            && let Some(successor) = self.album(&followed).filter(|it| it.was_named(&user) && !is_paused(it))
        {
            let is_unanswered = is_member || self.members_removed_before(successor).contains(&user);
            return (is_unanswered && successor.may(&user, Role::Viewer)).then_some(RemovalEffect::Void);
        }

        Some(match is_member {
            true if !is_paused(album) => RemovalEffect::Void,
            false if !self.is_carrier(&id, &user) => RemovalEffect::Holds,
            _ => RemovalEffect::InDoubt,
        })
    }

    /// Another's grant undoes only a valid removal. Otherwise it could come before the user has learned that theirs was void.
    fn is_own_removal_undone(&self, album: &Album, user: UserId) -> bool {
        let me = self.me.as_ref().map(|me| me.author.user());
        let own = album.role_changes().filter(|it| it.is_removal() && it.user == user && Some(it.by) == me);

        own.last().is_none_or(|removal| {
            let is_valid = album.is_valid(&removal.op) == Some(true);
            album.grants_after(&removal).any(|grant| is_valid || grant.by == removal.by)
        })
    }
}
