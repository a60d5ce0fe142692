//! What a successor takes over from the members of the album before it, its *forerunner*.
//!
//! The heir copies the members once, with all that their computer has heard by then. Others may change the old album's members
//! meanwhile, or long afterwards:
//!
//! | change | effect in the successor |
//! |---|---|
//! | a removal | It pauses its member. The computer of whoever typed it repeats it, as far as their role there allows. |
//! | a quit | None, since nobody has shut that member out. If they quit the successor, their own removals go on pausing. |
//! | a grant | None, since only the successor's curators let people in. The heir is told the name. |

use std::collections::BTreeSet;

use crdt::Album;
use crdt::fact::Role;
use crdt::id::{AlbumId, PublicKey, UserId};
use crdt::member_ops::RoleChange;
use crdt::succession::{Roster, Statement};

use crate::{Engine, Shelf};

impl Engine {
    /// What the heir writes about the members of a successor, in this order. Those who are paused, or in `without`, are left out.
    pub fn founding_members(
        &self,
        old: &Album,
        successor: &Album,
        without: &BTreeSet<UserId>,
        at: u64,
    ) -> Vec<Statement> {
        let mut roster = self.roster_with_news(old);
        for (_, (role, _)) in roster.iter_mut().filter(|(user, _)| without.contains(user)) {
            *role = Role::None;
        }

        let proofs = self.hand_over_proofs(successor.id());
        let mut others = successor.inherit_members(old, &roster, at);
        let curators = others.take_curators(&proofs);

        // Without a proof nobody hears of removals, and whoever is left out may be a rival heir to whom members want to change.
        if proofs.is_empty() {
            return vec![others];
        }
        let may_be_member = |user: &UserId| old.may(user, Role::Viewer) || self.is_awaited(&old.id(), user);
        vec![curators, others, successor.leave_out(without.iter().copied().filter(may_be_member), at)]
    }

    fn roster_with_news(&self, old: &Album) -> Roster {
        let mut roster = old.roster();

        if let Some(verdict) = self.verdict(&old.id()) {
            for (user, granted) in &verdict.sure_grants {
                let newcomer = || (Role::None, self.name_in_news(user).unwrap_or_default());
                let (role, _) = roster.entry(*user).or_insert_with(newcomer);
                *role = (*granted).max(*role);
            }

            for (user, (role, _)) in &mut roster {
                let is_paused = verdict.paused.contains_key(user);
                *role = if is_paused { Role::None } else { verdict.role_left(old, user, *role) };
            }
        }
        roster
    }

    /// The users who are or may be members of `old`, and who have never been in its successor.
    pub fn members_left_behind(&self, old: &Album, successor: &Album) -> Vec<UserId> {
        let mut users: BTreeSet<UserId> = old.roles().into_keys().collect();
        users.extend(self.verdict(&old.id()).into_iter().flat_map(|verdict| &verdict.awaited));

        users.into_iter().filter(|user| !successor.was_named(user)).collect()
    }

    /// The members of a successor who were removed from an album before it, paused or not.
    pub fn members_removed_before(&self, successor: &Album) -> BTreeSet<UserId> {
        let removals = self.verdict(&successor.id()).into_iter().flat_map(|verdict| &verdict.unanswered);
        removals.map(|removal| removal.user).filter(|user| successor.may(user, Role::Viewer)).collect()
    }

    /// The members of a successor whom this user has removed from an album before it, and may remove here too. Newcomers do not
    /// have the old album, so only that tells them.
    pub fn removals_to_repeat(&self, successor: &Album) -> BTreeSet<UserId> {
        let id = successor.id();
        let Some(verdict) = self.verdict(&id).filter(|it| !it.unanswered.is_empty()) else {
            return BTreeSet::new();
        };
        let Some(me) = self.me.as_ref().map(|me| me.author.user()) else { return BTreeSet::new() };
        let own_role = self.members(successor).expected_role(&me);

        // A removal that is detached or on hold may be a thief's.
        let is_valid = |removal: &RoleChange| {
            let mut earlier = self.forerunners(id).filter_map(|id| self.album(&id));
            earlier.any(|album| album.is_valid(&removal.op) == Some(true))
        };
        // Somebody may have answered it by a change that has not arrived.
        let may_remove = |user: &UserId| {
            let role = successor.role_of(user);
            own_role >= Role::Curator
                && role > Role::None
                && role < own_role
                && !verdict.awaited.contains(user)
        };

        let own = verdict.unanswered.iter().filter(|removal| removal.by == me && is_valid(removal));
        own.map(|removal| removal.user).filter(may_remove).collect()
    }

    /// Whether a former member of an archive is a member of the album that continues it. They read the archive's ops, since their own
    /// copy ends at their removal. It could otherwise pause somebody for ever, by a removal that is void, undone or answered.
    pub(crate) fn has_returned(&self, archive: AlbumId, user: UserId, device: PublicKey) -> bool {
        let Some(Shelf::Archive { followed }) = self.shelf(&archive) else { return false };
        let Some((old, in_use)) = self.album(&archive).zip(self.album(&followed)) else { return false };

        old.was_named(&user)
            && !old.device_revoked(&user, &device)
            && in_use.may(&user, Role::Viewer)
            && self.may_read(device, &followed)
    }

    /// The removals from an album's forerunner that it has not answered. The forerunner is judged first, so its verdict has the
    /// removals from still earlier albums.
    pub(super) fn removals_before(&self, album: &Album) -> Vec<RoleChange> {
        // An heir who is out of the old album hears of no removal there, and so could never answer one.
        let has_heir = |old: &&Album| album.owner().is_some_and(|heir| old.may(&heir, Role::Viewer));
        let old = album.continues().and_then(|id| self.album(&id));
        let Some(old) = old.filter(has_heir) else { return Vec::new() };

        let mut removals = old.standing_removals();
        removals.extend(self.verdict(&old.id()).into_iter().flat_map(|verdict| &verdict.removals));
        album.unanswered_removals(old, removals)
    }

    /// The users whom a grant may have let into an album's forerunner, by history that has not arrived.
    pub(super) fn awaited_before(&self, album: &Album) -> BTreeSet<UserId> {
        let verdict = album.continues().and_then(|old| self.verdict(&old));
        verdict.map(|verdict| verdict.awaited.clone()).unwrap_or_default()
    }

    /// All removals from the albums before this one that this device has heard of. A change here lists them, also those that the heir
    /// knew: another computer may have the removal, and lack the proof that the heir knew it. It reads the whole history.
    pub(crate) fn removals_heard_before(&self, id: AlbumId) -> Vec<RoleChange> {
        let mut removals = Vec::new();
        for old in self.forerunners(id).filter_map(|id| self.album(&id)) {
            let changes = self.pending_changes(&old.id()).iter().copied().chain(old.role_changes());
            removals.extend(changes.filter(RoleChange::is_removal));
        }
        removals
    }

    /// The albums here that continue this one, directly or not. Each comes after its forerunner.
    pub(super) fn later_albums(&self, id: AlbumId) -> Vec<AlbumId> {
        let successors = self.all_albums().filter(|album| album.continues().is_some()).map(Album::id);
        let with_distance = |later| Some((self.forerunners(later).position(|it| it == id)?, later));

        let later: BTreeSet<(usize, AlbumId)> = successors.filter_map(with_distance).collect();
        later.into_iter().map(|(_, album)| album).collect()
    }
}
