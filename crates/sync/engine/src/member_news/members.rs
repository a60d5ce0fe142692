//! The members of an album as this device knows them: by its copy, and by the news that the copy lacks.
//!
//! Whatever grants, follows or admits asks [`Members`]. Clippy forbids asking the bare copy for a role (`clippy.toml`).

use std::collections::BTreeMap;

use crdt::Album;
use crdt::fact::Role;
use crdt::id::UserId;
use crdt::keys::Certificate;
use crdt::succession::Unfit;

use super::{PauseCause, Verdict};
use crate::{Engine, Exclusions};

/// The members of one album, pending news included. News can only take rights away.
#[derive(Clone, Copy)]
pub struct Members<'a> {
    album: &'a Album,
    verdict: Option<&'a Verdict>,
    exclusions: Option<&'a Exclusions>,
}

/// Who lacks the right to let a guest in.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MayNotAdmit {
    /// Whoever has made the invitation.
    Inviter,
    /// The user whose computer the guest has reached.
    Answerer,
}

/// The role that somebody needs to give others this role.
pub fn role_needed_to_give(role: Role) -> Role {
    match role {
        Role::Viewer | Role::Contributor => Role::Curator,
        _ => Role::Owner,
    }
}

impl Engine {
    /// All that this device knows of an album's members.
    pub fn members<'a>(&'a self, album: &'a Album) -> Members<'a> {
        Members { album, verdict: self.verdict(&album.id()), exclusions: Some(&self.exclusions) }
    }
}

impl<'a> Members<'a> {
    /// The members as another computer sees them that has this copy, and has heard nothing else.
    pub fn without_news(album: &'a Album) -> Self {
        Members { album, verdict: None, exclusions: None }
    }

    /// The album.
    pub fn album(&self) -> &'a Album {
        self.album
    }

    /// The role by which a user gets or gives access now. Somebody who is paused has none.
    pub fn role_of(&self, user: &UserId) -> Role {
        let is_paused = self.exclusions.is_some_and(|it| it.members.contains(&(self.album.id(), *user)));
        if is_paused { Role::None } else { self.expected_role(user) }
    }

    /// Whether [`Members::role_of`] is at least `need`.
    pub fn may(&self, user: &UserId, need: Role) -> bool {
        self.role_of(user) >= need
    }

    /// The same for one device of a user. A revoked one may do nothing.
    pub fn may_from(&self, certificate: &Certificate, need: Role) -> bool {
        let (user, device) = (certificate.user(), certificate.device);
        let is_revoked = self.album.device_revoked(&user, &device)
            || self.exclusions.is_some_and(|it| it.devices.contains(&(user, device)));

        !is_revoked && self.may(&user, need)
    }

    /// Everybody who has a role now, with that role.
    pub fn roles(&self) -> BTreeMap<UserId, Role> {
        let listed = self.album.listed_users().into_iter();
        listed.map(|user| (user, self.role_of(&user))).filter(|(_, role)| *role > Role::None).collect()
    }

    /// The role that a user will probably have when the missing history has arrived. Replies state it. Somebody who only waits for
    /// that history keeps theirs.
    pub fn expected_role(&self, user: &UserId) -> Role {
        let role = self.album.role_of(user);
        self.verdict.map_or(role, |verdict| verdict.role_left(self.album, user, role))
    }

    /// Whether this device has heard of the removal of a user whom its copy still lists.
    pub fn is_removed_by_news(&self, user: &UserId) -> bool {
        self.album.lists(user) && self.expected_role(user) == Role::None
    }

    /// Whether `answerer` may give a guest a role, by an invitation that the device `inviter` has signed.
    pub fn check_invitation(
        &self,
        inviter: &Certificate,
        answerer: &UserId,
        role: Role,
    ) -> Result<(), MayNotAdmit> {
        let need = role_needed_to_give(role);
        if !self.may_from(inviter, need) {
            return Err(MayNotAdmit::Inviter);
        }
        if !self.may(answerer, need) {
            return Err(MayNotAdmit::Answerer);
        }
        Ok(())
    }

    /// Whether a user may go from this album to another one.
    pub fn check_successor(&self, successor: &Album, user: &UserId) -> Result<(), Unfit> {
        if successor.owner() != Some(*user) && self.doubts_heir_of(successor) {
            return Err(Unfit::Disowned);
        }
        self.album.check_successor(successor, user)
    }

    /// Whether an album continues this one, and its heir is paused here. An heir who is paused by a still later successor is
    /// followed, since the way to that one leads through theirs.
    pub(super) fn doubts_heir_of(&self, successor: &Album) -> bool {
        let pause = successor.owner().zip(self.verdict).and_then(|(heir, verdict)| verdict.paused.get(&heir));
        successor.continues() == Some(self.album.id())
            && pause.is_some_and(|it| it.cause != PauseCause::Successor)
    }
}
