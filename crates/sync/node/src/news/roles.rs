//! Words the news that a member's role in an album has changed, for `album_changes`.
//!
//! The user's own membership needs care. Both the central server and the album itself report that the user was removed or let in,
//! at different times. The user should hear each thing once, and the last news should be how things are. So the node remembers
//! what it has told ([`ToldMembership`]).

use crdt::fact::Role;
use messages::News;

/// A member's role has changed. [`Role::None`] stands for "no member".
pub(super) struct RoleChange {
    /// The member's name.
    pub(super) user: String,
    pub(super) before: Role,
    pub(super) after: Role,
    /// The name of the member who changed it.
    pub(super) by: String,
}

impl RoleChange {
    /// `mine` says whether it is the user's own role.
    pub(super) fn into_news(self, mine: bool) -> News {
        let RoleChange { user, before, after, by } = self;
        match (before, after) {
            (Role::None, _) => News::MemberAdded { user, role: after.to_string(), by },
            (_, Role::None) => News::MemberRemoved { user, by },
            _ => News::RoleChanged { user, role: after.to_string(), was: before.to_string(), by, mine },
        }
    }
}

/// Decides what to tell of changes to the user's own role in one album.
pub(super) struct OwnMembership {
    /// What the user was told last; `None` if nothing is noted for this album.
    pub(super) told: Option<ToldMembership>,
    /// Whether the central has reported a removal already, or a welcome that is newer than any removal that arrives now.
    pub(super) central_is_ahead: bool,
    pub(super) came_by_link: bool,
}

impl OwnMembership {
    pub(super) fn news_of(&mut self, change: RoleChange) -> Option<News> {
        match (change.before, change.after) {
            (_, Role::None) if self.central_is_ahead => None,
            (_, Role::None) => {
                self.told = Some(ToldMembership::Removed);
                Some(News::Uninvited { by: change.by })
            }
            // To become a member is news here only after a removal, or for a guest who has waited for it.
            (Role::None, _) => {
                let was_told_of_removal = self.told == Some(ToldMembership::Removed);
                self.told = Some(ToldMembership::Nothing);
                if was_told_of_removal {
                    Some(News::Invited { owner: change.by.clone(), by: change.by })
                } else {
                    self.came_by_link.then(|| change.into_news(true))
                }
            }
            _ => Some(change.into_news(true)),
        }
    }
}

/// What the user was told last about their own membership in an album.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ToldMembership {
    /// The album says that the user is a member, and nothing later was told.
    Nothing,
    Removed,
    /// The central said that the user was let in. The album's changes, also those of an earlier removal, are still to come.
    Welcomed,
}
