//! The rule that says who gets an album's photos while news about its members is on its way (docs/internals/protocol.md §12).
//!
//! It reads three things: this device's *copy* of the album, the *detached* ops, and the marks of *late* ops. A detached op is an op
//! about members that has come without its past, so that the copy lacks it. A copy has the whole past of each of its ops. So no
//! grant in the copy has seen a detached removal, and the rule needs no clock to know that the removal wins.
//!
//! 1. A detached removal *pauses* its member: they get nothing. A detached grant admits nobody.
//! 2. A detached op counts if its signer is the owner or a curator, by the copy or by a detached appointment. A curator cannot
//!    pause a curator, unless the owner's demotion of the latter is detached.
//! 3. A signer is *doubted* while the revocation of their device, or the owner's demotion or removal of them, is detached. Their
//!    ops that enter the copy meanwhile are late. A member has to be one both with and without the late ops. Some of them may
//!    count and others not, so also if only those count that end a curator's rights.
//! 4. The owner overrules detached ops by listing them in a grant or a limit. Otherwise a removal whose past is lost would pause
//!    for ever.
//! 5. A removal by a revoked device pauses, although the album has it on hold. That ends when the owner, knowing of the
//!    revocation, adds or removes that member.
//! 6. A removal from the album that this one continues pauses until a change here answers it (`forerunners`).
//! 7. Whoever may be a member by history that the copy lacks is a *carrier*: that history is fetched from them too. Two members may
//!    each need the other's. So a carrier reads the ops, and no file, if their grant is sure and no removal of them is known.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::fact::Role;
use crdt::id::{HeaderHash, PublicKey, UserId};
use crdt::member_ops::{MemberOp, MemberOps, RoleChange};
use crdt::{Album, RolesWithout};

/// Why a member gets nothing although the copy has them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Pause {
    /// What kind of op causes it.
    pub cause: PauseCause,
    /// That op.
    pub op: HeaderHash,
    /// Its signer.
    pub by: UserId,
}

/// See [`Pause`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PauseCause {
    /// A removal that the copy lacks, or cannot judge yet.
    Removal,
    /// A removal by a device that was revoked since.
    RevokedDevice,
    /// The member was let in by a doubted signer.
    LateGrant,
    /// A removal from a successor that this device has yet to follow (`hand_overs`).
    Successor,
    /// A removal from an album that this one continues (`forerunners`).
    Forerunner,
}

impl PauseCause {
    /// Whether the member counts as removed from this album. In the other cases they only wait.
    pub fn is_removal(self) -> bool {
        matches!(self, PauseCause::Removal | PauseCause::RevokedDevice | PauseCause::Forerunner)
    }
}

/// What the rule makes of one album.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Verdict {
    pub(crate) paused: BTreeMap<UserId, Pause>,
    /// All removals that pause somebody, or that would if the copy had that member.
    pub(crate) removals: Vec<RoleChange>,
    /// The removals from the album before this one that no change here has answered, whoever has signed them.
    pub(crate) unanswered: Vec<RoleChange>,
    /// The detached changes that count.
    pub(crate) pending: Vec<RoleChange>,
    /// The detached ops whose past is worth fetching.
    pub(crate) wanted: Vec<Arc<MemberOp>>,
    /// The roles that detached grants give, where nothing that is known speaks against them.
    pub(crate) sure_grants: BTreeMap<UserId, Role>,
    /// The users who get nothing, but whom a grant may have let in since. Nobody tells them that they are out.
    pub(crate) awaited: BTreeSet<UserId>,
    /// Those, and the users whose removal may be void. The album's history is fetched from them too.
    pub(crate) carriers: BTreeSet<UserId>,
    /// The devices whose revocation is detached.
    pub(crate) doubted_devices: BTreeSet<(UserId, PublicKey)>,
    doubted_users: BTreeSet<UserId>,
}

impl Verdict {
    pub(crate) fn of(
        album: &Album,
        detached: &MemberOps,
        late: &BTreeSet<HeaderHash>,
        unanswered: Vec<RoleChange>,
    ) -> Verdict {
        let detached: Vec<&Arc<MemberOp>> = detached.iter().filter(|op| !album.knows(&op.hash)).collect();
        let has_nothing_to_weigh =
            detached.is_empty() && unanswered.is_empty() && album.revoked_devices().next().is_none();
        let Some(owner) = album.owner().filter(|_| !has_nothing_to_weigh) else {
            return Verdict::default();
        };

        let mut verdict = Verdict { unanswered, ..Verdict::default() };
        for op in &detached {
            if let Some(device) = op.revoked.filter(|device| !album.device_revoked(&op.by, device)) {
                verdict.doubted_devices.insert((op.by, device));
                verdict.wanted.push(Arc::clone(op));
            }
        }

        let in_copy: Vec<RoleChange> = album.role_changes().filter(|change| change.user != owner).collect();
        verdict.pending = detached.iter().flat_map(|op| &op.changes).copied().collect();
        verdict.pending.retain(|change| change.user != owner);
        verdict.drop_overruled(album, &in_copy, late);

        let is_owners =
            |change: &&RoleChange| change.by == owner && !album.device_revoked(&change.by, &change.device);
        let owners: Vec<RoleChange> = verdict.pending.iter().filter(is_owners).copied().collect();
        let demotions = owners.iter().filter(|change| change.is_limit && change.role < Role::Curator);
        verdict.doubted_users = demotions.map(|change| change.user).collect();

        let is_doubted =
            |op: &HeaderHash| album.signer_of(op).is_some_and(|(user, device)| verdict.doubts(user, device));
        let late: BTreeSet<HeaderHash> = late.iter().copied().filter(is_doubted).collect();
        let copy = Judged {
            album,
            owner,
            in_copy,
            with_late: album.roles_without(&BTreeSet::new()),
            without_late: album.roles_without(&late),
            late,
        };

        // A paused curator still counts, because their removal of another may be older than their own.
        let is_appointed =
            |user: &UserId| owners.iter().any(|change| change.user == *user && change.role == Role::Curator);
        verdict
            .pending
            .retain(|change| copy.higher_role(&change.by) >= Role::Curator || is_appointed(&change.by));

        let counting_ops: BTreeSet<(HeaderHash, UserId)> =
            verdict.pending.iter().map(|change| (change.op, change.by)).collect();
        verdict
            .wanted
            .extend(detached.into_iter().filter(|op| counting_ops.contains(&(op.hash, op.by))).cloned());

        (verdict.paused, verdict.removals) = verdict.find_pauses(&copy);
        verdict.sure_grants = verdict.find_sure_grants(&copy);
        verdict.awaited = verdict.find_awaited(album);
        verdict.carriers = verdict.find_carriers(&copy);
        verdict
    }

    /// Whoever may have been let into the forerunner again waits for its history here too, and is not told that they are out.
    pub(crate) fn add_awaited_before(&mut self, awaited_before: &BTreeSet<UserId>) {
        let by_forerunner = self.paused.iter().filter(|(_, pause)| pause.cause == PauseCause::Forerunner);
        let users = by_forerunner.map(|(user, _)| *user);
        self.awaited.extend(users.filter(|user| awaited_before.contains(user)));
    }

    /// Adds the pauses by a successor. Those members are carriers, since they may be the first to bring the hand-over, or the news
    /// that it was taken back.
    pub(crate) fn add_pauses_by_successors(&mut self, pauses: BTreeMap<UserId, Pause>) {
        for (user, pause) in pauses {
            if let Entry::Vacant(entry) = self.paused.entry(user) {
                entry.insert(pause);
                self.awaited.insert(user);
                self.carriers.insert(user);
            }
        }
    }

    /// Whether a detached op may have ended this signer's right to change members.
    pub(crate) fn doubts(&self, user: UserId, device: PublicKey) -> bool {
        self.doubted_users.contains(&user) || self.doubted_devices.contains(&(user, device))
    }

    /// What the pending changes leave of a role that a user has by the copy.
    pub(crate) fn role_left(&self, album: &Album, user: &UserId, role: Role) -> Role {
        let is_removed = self.paused.get(user).is_some_and(|pause| pause.cause.is_removal());
        if is_removed && !self.awaited.contains(user) {
            return Role::None;
        }

        let is_credible = |change: &&RoleChange| {
            let has_rank = Some(change.by) == album.owner() || role.max(change.role) < Role::Curator;
            change.user == *user && !change.is_removal() && has_rank && self.trusts(album, change)
        };
        let changes: Vec<&RoleChange> = self.pending.iter().filter(is_credible).collect();

        // A grant with a higher Lamport time has probably seen a limit. Nobody stays a curator on such a guess.
        let role_after = |limit: &&RoleChange| {
            let later = changes.iter().filter(|it| it.lamport > limit.lamport);
            let undoing = later.filter(|it| it.role < Role::Curator || it.device == limit.device);
            undoing.map(|it| it.role).fold(limit.role, Role::max)
        };
        changes.iter().filter(|change| change.is_limit).map(role_after).fold(role, Role::min)
    }

    fn trusts(&self, album: &Album, change: &RoleChange) -> bool {
        !self.doubts(change.by, change.device) && !album.device_revoked(&change.by, &change.device)
    }

    /// The ops that a change of this user's role answers. Only the owner overrules detached ones. Removals come first, as a fact
    /// has room for only so many. `earlier` are the removals from the albums before this one.
    pub(crate) fn ops_to_overrule(
        &self,
        user: &UserId,
        is_owner: bool,
        earlier: &[RoleChange],
    ) -> Vec<HeaderHash> {
        let changes = self.unanswered.iter().chain(self.pending.iter().filter(|_| is_owner));
        let mut changes: Vec<&RoleChange> = changes.filter(|it| it.user == *user).collect();
        changes.sort_by_key(|change| !change.is_removal());

        let mut ops: Vec<HeaderHash> = changes.into_iter().map(|change| change.op).collect();
        for removal in earlier.iter().filter(|it| it.user == *user) {
            if !ops.contains(&removal.op) {
                ops.push(removal.op);
            }
        }
        ops
    }

    fn drop_overruled(&mut self, album: &Album, in_copy: &[RoleChange], late: &BTreeSet<HeaderHash>) {
        let concerned: BTreeSet<UserId> = self.pending.iter().map(|change| change.user).collect();
        let may_overrule = |change: &&RoleChange| {
            let may_be_a_thiefs = late.contains(&change.op) && self.doubts(change.by, change.device);
            Some(change.by) == album.owner() && album.is_valid(&change.op) == Some(true) && !may_be_a_thiefs
        };

        // One op can remove several members, and an answer is about one of them.
        let mut overruled = BTreeSet::new();
        for answer in in_copy.iter().filter(|change| concerned.contains(&change.user)).filter(may_overrule) {
            overruled.extend(album.overruled_by(answer).into_iter().map(|op| (op, answer.user)));
        }
        self.pending.retain(|change| !overruled.contains(&(change.op, change.user)));
    }

    /// Returns [`Verdict::paused`] and [`Verdict::removals`].
    fn find_pauses(&self, copy: &Judged<'_>) -> (BTreeMap<UserId, Pause>, Vec<RoleChange>) {
        let (mut paused, mut removals) = (BTreeMap::new(), Vec::new());
        let mut pause = |user: UserId, cause: PauseCause, change: &RoleChange| {
            if cause.is_removal() {
                removals.push(*change);
            }
            if copy.album.role_of(&user) > Role::None {
                paused.entry(user).or_insert(Pause { cause, op: change.op, by: change.by });
            }
        };

        let is_safe_from_curators =
            |user: &UserId| copy.lower_role(user) >= Role::Curator && !self.doubted_users.contains(user);
        let is_entitled_removal = |change: &&RoleChange| {
            change.is_removal() && (change.by == copy.owner || !is_safe_from_curators(&change.user))
        };

        let on_hold = copy.in_copy.iter().filter(|change| copy.album.is_held_by_revocation(change));
        for removal in self.pending.iter().chain(on_hold).filter(is_entitled_removal) {
            if !copy.album.device_revoked(&removal.by, &removal.device) {
                pause(removal.user, PauseCause::Removal, removal);
            } else if !copy.has_owners_answer_to(removal) {
                pause(removal.user, PauseCause::RevokedDevice, removal);
            }
        }

        for removal in copy.in_copy.iter().filter(|it| it.is_removal() && !is_safe_from_curators(&it.user)) {
            if copy.is_undone_only_by_late_ops(removal) || copy.is_stopped_only_by_rank(removal) {
                pause(removal.user, PauseCause::Removal, removal);
            }
        }

        // Otherwise a former owner could pause one member after another, and the heir could not stop her.
        let keeps_say = |user: &UserId| {
            let is_untouched = copy.album.may(user, Role::Viewer) && copy.album.lowered(user).is_none();
            let was_inherited = *user == copy.owner || copy.album.was_brought_along(*user);
            was_inherited && (is_untouched || copy.album.has_only_quit(user))
        };
        for removal in self.unanswered.iter().filter(|removal| keeps_say(&removal.by)) {
            pause(removal.user, PauseCause::Forerunner, removal);
        }

        // A member can also depend on a late op that is about somebody else, such as the appointment of whoever let them in.
        let with_late_demotions = copy.with_only_late_demotions();
        let first_late = copy.in_copy.iter().find(|change| copy.late.contains(&change.op));
        for grant in copy.in_copy.iter().rev().filter(|change| !change.is_removal()) {
            if copy.lower_role(&grant.user).min(with_late_demotions.role_of(&grant.user)) == Role::None {
                let cause = if copy.late.contains(&grant.op) { grant } else { first_late.unwrap_or(grant) };
                pause(grant.user, PauseCause::LateGrant, cause);
            }
        }
        (paused, removals)
    }

    fn find_sure_grants(&self, copy: &Judged<'_>) -> BTreeMap<UserId, Role> {
        // Without a grant's past, nobody can tell whether it has seen a removal, or a limit in the copy.
        let removals = self.pending.iter().chain(&self.unanswered).filter(|change| change.is_removal());
        let limits = copy.in_copy.iter().filter(|change| change.is_limit);
        let limited: BTreeSet<UserId> = removals.chain(limits).map(|change| change.user).collect();

        let is_undisputed = |grant: &&RoleChange| {
            !grant.is_limit && !limited.contains(&grant.user) && self.trusts(copy.album, grant)
        };
        let mut grants: Vec<&RoleChange> = self.pending.iter().filter(is_undisputed).collect();

        // The owner's grants come first, since they may appoint the signers of the others.
        grants.sort_by_key(|grant| grant.by != copy.owner);
        let mut roles = BTreeMap::new();
        for grant in grants {
            let is_by_curator =
                copy.lower_role(&grant.by) == Role::Curator || roles.get(&grant.by) == Some(&Role::Curator);

            if grant.by == copy.owner || (is_by_curator && grant.role < Role::Curator) {
                let role = roles.entry(grant.user).or_insert(grant.role);
                *role = grant.role.max(*role);
            }
        }
        roles
    }

    /// A removal is void if its signer had lost that right, and its member may be the only one around who has that history.
    ///
    /// What a paused member writes counts until the removal arrives. So a curator, who could purge anybody's photos, carries nothing.
    /// Nor does somebody whom the owner has removed, or whose removal would not put their ops on hold here.
    fn find_carriers(&self, copy: &Judged<'_>) -> BTreeSet<UserId> {
        let mut carriers = self.awaited.clone();

        for (user, _) in self.paused.iter().filter(|(_, pause)| pause.cause == PauseCause::Removal) {
            let is_by_owner = self.removals.iter().any(|it| it.user == *user && it.by == copy.owner);
            if !is_by_owner && copy.higher_role(user) < Role::Curator {
                carriers.insert(*user);
            }
        }

        let may_be_void = |change: &&RoleChange| {
            change.is_removal()
                && self.doubted_users.contains(&change.by)
                && copy.album.role_of(&change.user) == Role::None
        };
        carriers.extend(copy.in_copy.iter().filter(may_be_void).map(|removal| removal.user));
        carriers
    }

    /// A paused member is awaited only beside a grant that may have come after their removals.
    fn find_awaited(&self, album: &Album) -> BTreeSet<UserId> {
        let is_unrevoked = |change: &&RoleChange| !album.device_revoked(&change.by, &change.device);
        let mut newest_removals: BTreeMap<UserId, (u64, HeaderHash)> = BTreeMap::new();
        for removal in self.pending.iter().filter(is_unrevoked).filter(|change| change.is_removal()) {
            let newest = newest_removals.entry(removal.user).or_insert((removal.lamport, removal.op));
            *newest = (removal.lamport, removal.op).max(*newest);
        }

        let overruled: BTreeSet<(HeaderHash, HeaderHash)> =
            self.wanted.iter().flat_map(|op| op.overruled.iter().map(|other| (op.hash, *other))).collect();
        let may_come_last = |grant: &&RoleChange| {
            let newest = newest_removals.get(&grant.user);
            newest
                .is_none_or(|(lamport, op)| grant.lamport > *lamport || overruled.contains(&(grant.op, *op)))
        };

        let grants = self.pending.iter().filter(|change| !change.is_removal() && change.by != change.user);
        let mut awaited: BTreeSet<UserId> =
            grants.filter(is_unrevoked).filter(may_come_last).map(|it| it.user).collect();
        awaited.retain(|user| album.role_of(user) == Role::None || self.paused.contains_key(user));

        let waiting = self.paused.iter().filter(|(_, pause)| pause.cause == PauseCause::LateGrant);
        awaited.extend(waiting.map(|(user, _)| *user));
        awaited
    }
}

/// The copy of the album, judged with and without its late ops.
struct Judged<'a> {
    album: &'a Album,
    owner: UserId,
    in_copy: Vec<RoleChange>,
    /// The late ops whose signers are still doubted.
    late: BTreeSet<HeaderHash>,
    with_late: RolesWithout<'a>,
    without_late: RolesWithout<'a>,
}

impl Judged<'_> {
    fn higher_role(&self, user: &UserId) -> Role {
        self.album.role_of(user).max(self.without_late.role_of(user))
    }

    fn lower_role(&self, user: &UserId) -> Role {
        self.album.role_of(user).min(self.without_late.role_of(user))
    }

    /// The roles if a late demotion or removal of a curator counts, and the late grants after it do not.
    fn with_only_late_demotions(&self) -> RolesWithout<'_> {
        let demotes_curator = |change: &&RoleChange| {
            change.is_limit
                && change.role < Role::Curator
                && self.without_late.role_of(&change.user) == Role::Curator
        };
        let demotions = self.in_copy.iter().filter(demotes_curator).map(|change| change.op).collect();
        self.album.roles_without(&(&self.late - &demotions))
    }

    /// The changes of a user's role that count both with and without the late ops.
    fn sure_changes_of(&self, user: UserId) -> impl Iterator<Item = &RoleChange> {
        let about_user = self.in_copy.iter().filter(move |change| change.user == user);
        about_user.filter(|change| self.with_late.counts(&change.op) && self.without_late.counts(&change.op))
    }

    /// One answer settles all removals of that member by the revoked device, so that a thief cannot go on writing new ones.
    fn has_owners_answer_to(&self, removal: &RoleChange) -> bool {
        self.sure_changes_of(removal.user).any(|answer| {
            answer.by == self.owner
                && (!answer.is_limit || answer.is_removal())
                && self.album.sees_revocation(&answer.op, &removal.by, &removal.device)
        })
    }

    /// A late removal may turn out to be valid, and the late grant after it not.
    fn is_undone_only_by_late_ops(&self, removal: &RoleChange) -> bool {
        let undoes = |grant: &RoleChange| !grant.is_removal() && self.album.sees(&grant.op, &removal.op);

        self.late.contains(&removal.op)
            && self.with_late.counts(&removal.op)
            && !self.sure_changes_of(removal.user).any(undoes)
    }

    /// A curator's removal of a curator takes effect as soon as the latter is demoted.
    fn is_stopped_only_by_rank(&self, removal: &RoleChange) -> bool {
        let removes = |roles: &RolesWithout<'_>| {
            roles.counts(&removal.op) && roles.is_removed_by_anybody(&removal.user)
        };
        removes(&self.with_late) || removes(&self.without_late)
    }
}
