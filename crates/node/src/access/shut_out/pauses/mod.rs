//! Pauses the members who are said to be removed, until the album's own history settles it.
//!
//! Two things can say so: a member list from the central that lacks them, and the op of their removal, which a peer passes on
//! without the history before it. Either counts only if its signer may remove that member by the copy of the album here, and only
//! until this copy has the removal or a later grant. So neither the central nor a peer can expel anybody.
//!
//! A list has no history, only the album's Lamport time. A curator who has not heard of a new member signs a list without them,
//! and that looks like a removal. So a curator reads the central's list before sending one ([`Node::list_to_send`]).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use central::proto::Member;
use crdt::Album;
use crdt::fact::Role;
use crdt::id::{AlbumId, Incarnation, PublicKey, UserId};
use crdt::keys::Certificate;
use serde::{Deserialize, Serialize};
use store::Db;

use super::proofs::{Removal, SignedRemoval, Verdict};
use crate::run::{Node, Snapshot, clock_ms};

/// The database's space of [`ListRecord`]s, by album.
const LISTS_SPACE: &str = "member-lists";
/// The space of the removals that their albums lack, by album and user.
const REMOVALS_SPACE: &str = "told-removals";

type RevokedDevices = BTreeSet<(UserId, PublicKey)>;

#[derive(Clone, Default)]
pub(super) struct Pauses {
    /// What the central has now for the albums here, whoever has signed it.
    at_central: BTreeMap<AlbumId, MemberList>,
    records: BTreeMap<AlbumId, ListRecord>,
    removals: BTreeMap<(AlbumId, UserId), (Removal, SignedRemoval)>,
}

/// A member list whose signature was checked.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct MemberList {
    pub(crate) signer: Certificate,
    pub(crate) lamport: u64,
    pub(crate) members: Vec<Member>,
    /// When this computer first saw it. The list cannot be about a grant that was written later.
    pub(crate) learned_ms: u64,
}

/// What is remembered of one album's lists.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct ListRecord {
    /// The newest list that counts, and that says something which this device may not know.
    list: Option<MemberList>,
    /// The Lamport time of the list by which this device last announced a change. Older lists are replays.
    announced_lamport: u64,
    /// When this device changed a role, if the central has not heard of that yet.
    unannounced_since_ms: Option<u64>,
    /// A home knows all that its own lists say, unless it was restored from a backup since, which gives it a new incarnation.
    /// This is the incarnation that has read the central's list, or has sent one.
    read_by: Option<Incarnation>,
}

/// The word of a device that a member is out.
struct Claim<'a> {
    by: &'a Certificate,
    lamport: u64,
    at_ms: u64,
}

/// A member who gets nothing although the album here has them.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct PausedMember {
    pub album: AlbumId,
    pub user: UserId,
    /// Who says that they were removed.
    pub by: UserId,
}

/// How the list that this device signs differs from its copy of the album.
#[derive(Default)]
pub(crate) struct ListToSend {
    pub(crate) lamport_min: u64,
    pub(crate) paused: BTreeSet<UserId>,
    /// Members whom the central's list has, and whose grants have not arrived here.
    pub(crate) newcomers: Vec<Member>,
    /// The time of the change that it announces, if any.
    pub(crate) announces: Option<u64>,
}

impl Claim<'_> {
    fn judge(&self, album: &Album, user: &UserId, revoked: &RevokedDevices) -> Verdict {
        let role = album.role_of(user);
        let signer = self.by.user();
        let needed_role = if role >= Role::Curator { Role::Owner } else { Role::Curator };
        let may_remove = role < Role::Owner
            && album.may(&signer, needed_role)
            && !revoked.contains(&(signer, self.by.device));

        if role == Role::None {
            Verdict::Taken
        } else if album.has_grant_since(user, self.lamport, self.at_ms) {
            Verdict::Outdated
        } else if may_remove {
            Verdict::Taken
        } else {
            Verdict::Ignored
        }
    }
}

impl MemberList {
    /// A list that has just come from the central.
    pub(crate) fn new(signer: Certificate, list: central::proto::AlbumList) -> Self {
        MemberList { signer, lamport: list.lamport, members: list.members, learned_ms: clock_ms() }
    }

    fn counts(&self, album: &Album, revoked: &RevokedDevices) -> bool {
        let signer = self.signer.user();
        album.may(&signer, Role::Curator) && !revoked.contains(&(signer, self.signer.device))
    }

    fn users(&self) -> BTreeSet<UserId> {
        self.members.iter().map(|member| member.user).collect()
    }

    /// The present members of the album whom this list pauses.
    fn dropped(&self, album: &Album, revoked: &RevokedDevices) -> Vec<UserId> {
        let claim = Claim { by: &self.signer, lamport: self.lamport, at_ms: self.learned_ms };
        let named = self.users();

        let unnamed = album.roles().into_keys().filter(|user| !named.contains(user));
        unnamed.filter(|user| claim.judge(album, user, revoked) == Verdict::Taken).collect()
    }
}

impl ListRecord {
    /// Takes a list that counts, unless it is older than what is known here.
    fn adopt(&mut self, list: &MemberList) {
        let is_known = self.list.as_ref().is_some_and(|known| {
            known.lamport > list.lamport || (known.lamport == list.lamport && known.members == list.members)
        });
        if is_known || list.lamport < self.announced_lamport {
            return;
        }

        // Its signer cannot have known of a change that has not even reached the central.
        let before_own_change = self.unannounced_since_ms.map_or(u64::MAX, |since| since.saturating_sub(1));
        self.list = Some(MemberList { learned_ms: list.learned_ms.min(before_own_change), ..list.clone() });
    }
}

/// As [`Claim::judge`]. An op that the album has is judged by the album alone.
fn judge_removal(
    album: &Album,
    removal: &Removal,
    signed: &SignedRemoval,
    revoked: &RevokedDevices,
) -> Verdict {
    if album.knows(&signed.hash) && album.role_of(&removal.user) > Role::None {
        return Verdict::Outdated;
    }
    Claim { by: &removal.by, lamport: signed.lamport, at_ms: signed.at_ms }
        .judge(album, &removal.user, revoked)
}

impl Pauses {
    pub(super) fn load(db: &Db) -> Result<Self, store::ReadError> {
        let mut pauses = Pauses::default();
        for (key, json) in db.scan(LISTS_SPACE, b"")? {
            if let (Ok(album), Ok(record)) = (key.try_into(), serde_json::from_slice(&json)) {
                pauses.records.insert(AlbumId(album), record);
            }
        }

        for (_, json) in db.scan(REMOVALS_SPACE, b"")? {
            if let Ok(removal) = serde_json::from_slice::<Removal>(&json)
                && let Some(signed) = removal.check()
            {
                pauses.removals.insert((removal.album, removal.user), (removal, signed));
            }
        }
        Ok(pauses)
    }

    /// The removals that their albums here lack.
    pub(super) fn removals(&self) -> impl Iterator<Item = &Removal> {
        self.removals.values().map(|(removal, _)| removal)
    }

    pub(super) fn removal(&self, album: AlbumId, user: UserId) -> Option<&Removal> {
        self.removals.get(&(album, user)).map(|(removal, _)| removal)
    }

    /// Whether a list that was made after this user's removal names them again.
    pub(super) fn is_listed_again(&self, album: AlbumId, user: UserId) -> bool {
        let list = self.records.get(&album).and_then(|record| record.list.as_ref());
        let removal = self.removals.get(&(album, user));

        list.zip(removal)
            .is_some_and(|(list, (_, signed))| list.lamport > signed.lamport && list.users().contains(&user))
    }
}

impl Snapshot {
    /// The paused members of the albums here, without this computer's own user.
    #[doc(hidden)]
    pub fn paused_members(&self) -> Vec<PausedMember> {
        let pauses = &self.shut_out.pauses;
        let others = self.engine.exclusions().members.iter().filter(|(_, user)| Some(*user) != self.user());

        let describe = |&(album, user): &(AlbumId, UserId)| {
            let list_signer = || Some(&pauses.records.get(&album)?.list.as_ref()?.signer);
            let signer = pauses.removal(album, user).map(|removal| &removal.by).or_else(list_signer)?;
            Some(PausedMember { album, user, by: signer.user() })
        };
        others.filter_map(describe).collect()
    }
}

impl Node {
    /// Takes in the lists that the central has for this user.
    pub(crate) fn take_member_lists(&mut self, mut lists: BTreeMap<AlbumId, MemberList>) {
        lists.retain(|id, _| self.engine.album(id).is_some() || self.left_out.contains(id));
        Arc::make_mut(&mut self.shut_out.pauses).at_central = lists;

        // Lists come with each update at the central, and hardly ever change who is paused.
        let exclusions = self.engine.exclusions().clone();
        if self.judge_pauses(&exclusions.devices) != exclusions.members {
            self.access_changed();
        }
    }

    /// Brings the lists and the removals up to date with the albums. Returns who is paused.
    pub(super) fn judge_pauses(&mut self, revoked: &RevokedDevices) -> BTreeSet<(AlbumId, UserId)> {
        let listed_albums: Vec<AlbumId> = self.shut_out.pauses.at_central.keys().copied().collect();
        for id in listed_albums {
            self.adopt_central_list(id, revoked);
        }

        let mut paused = BTreeSet::new();
        for (id, record) in &self.shut_out.pauses.records {
            if let (Some(album), Some(list)) = (self.engine.album(id), &record.list) {
                paused.extend(list.dropped(album, revoked).into_iter().map(|user| (*id, user)));
            }
        }

        let mut settled = Vec::new();
        for (&(id, user), (removal, signed)) in &self.shut_out.pauses.removals {
            let is_settled = self.engine.album(&id).is_some_and(|album| {
                album.role_of(&user) == Role::None
                    || judge_removal(album, removal, signed, revoked) != Verdict::Taken
            });
            if is_settled {
                settled.push((id, user));
            } else {
                paused.insert((id, user));
            }
        }
        for (id, user) in settled {
            self.forget_removal(id, user);
        }
        paused
    }

    fn adopt_central_list(&mut self, id: AlbumId, revoked: &RevokedDevices) {
        let pauses = &self.shut_out.pauses;
        let (Some(album), Some(list)) = (self.engine.album(&id), pauses.at_central.get(&id)) else {
            return;
        };
        if !list.counts(album, revoked) {
            return;
        }

        let old = pauses.records.get(&id).cloned().unwrap_or_default();
        let mut record = ListRecord { read_by: Some(self.incarnation), ..old.clone() };
        let is_own_list = Some(list.signer.device) == self.device() && old.read_by == record.read_by;
        if !is_own_list {
            record.adopt(list);
        }
        if record == old {
            return;
        }

        // Curators send a list after each edit. It is written to the disk only if it says something new.
        let members_of = |record: &ListRecord| record.list.as_ref().map(MemberList::users);
        let is_news = old.read_by != record.read_by
            || members_of(&old) != members_of(&record)
            || !list.dropped(album, revoked).is_empty();
        if is_news {
            self.put_json(LISTS_SPACE, &id.0, &record);
        }
        Arc::make_mut(&mut self.shut_out.pauses).records.insert(id, record);
    }

    fn change_record(&mut self, id: AlbumId, change: impl FnOnce(&mut ListRecord)) {
        let old = self.shut_out.pauses.records.get(&id).cloned().unwrap_or_default();
        let mut record = old.clone();
        change(&mut record);

        if record != old {
            self.put_json(LISTS_SPACE, &id.0, &record);
            Arc::make_mut(&mut self.shut_out.pauses).records.insert(id, record);
        }
    }

    /// Notes that this device has just changed a role. `at_ms` is the time in that fact.
    pub(crate) fn note_own_role_change(&mut self, id: AlbumId, at_ms: u64) {
        self.change_record(id, |record| {
            record.unannounced_since_ms.get_or_insert(at_ms);
        });
    }

    /// Whether the album's list has to wait until the user types `online`. Until then the other members are to notice no change, and
    /// a list that drops somebody would make them pause that member.
    pub(crate) fn keeps_list_back(&self, album: &Album) -> bool {
        let record = self.shut_out.pauses.records.get(&album.id());
        let Some(since_ms) = record.and_then(|record| record.unannounced_since_ms) else { return false };

        let is_unannounced_removal = |user: UserId| match album.lowered(&user) {
            Some((_, Role::None, at_ms)) => at_ms >= since_ms,
            _ => false,
        };
        self.handle.is_offline() && album.members().any(|member| is_unannounced_removal(member.user))
    }

    /// How to make the list of an album's members. `None` if the central has one that knows more, and this device has nothing to add.
    pub(crate) fn list_to_send(&self, album: &Album) -> Option<ListToSend> {
        let id = album.id();
        let pauses = &self.shut_out.pauses;
        let record = pauses.records.get(&id);
        let exclusions = self.engine.exclusions();

        let present: BTreeSet<UserId> = album.roles().into_keys().collect();
        let paused: BTreeSet<UserId> =
            present.iter().copied().filter(|user| self.is_paused(id, *user)).collect();

        let known: BTreeSet<UserId> = album.members().map(|member| member.user).collect();
        let others_list = record.and_then(|record| record.list.as_ref());
        let others_list = others_list.filter(|list| list.counts(album, &exclusions.devices));
        let named = others_list.into_iter().flat_map(|list| &list.members);
        let newcomers: Vec<Member> = named.filter(|member| !known.contains(&member.user)).cloned().collect();

        let announces = record.and_then(|record| record.unannounced_since_ms);
        let is_behind = !paused.is_empty() || !newcomers.is_empty();
        if (is_behind && announces.is_none())
            || self.engine.is_excluded_from(id)
            || self.keeps_list_back(album)
        {
            return None;
        }

        // The central keeps the list with the highest Lamport time, and another curator may have made more edits meanwhile. A list
        // must win all the same if it announces a change, or corrects one of this device.
        let at_central = pauses.at_central.get(&id);
        let corrects =
            |list: &MemberList| Some(list.signer.device) == self.device() && list.users() != present;
        let to_replace = at_central.filter(|list| announces.is_some() || corrects(list));
        let lamport_min = to_replace.map_or(0, |list| (list.lamport + 1).min(central::limits::INTEGER_MAX));

        Some(ListToSend { lamport_min, paused, newcomers, announces })
    }

    /// Notes that the central has stored a list of this device. `announces` is that of its [`ListToSend`].
    pub(crate) fn note_list_stored(&mut self, id: AlbumId, lamport: u64, announces: Option<u64>) {
        let incarnation = self.incarnation;
        self.change_record(id, |record| {
            record.read_by = Some(incarnation);
            if announces.is_some() {
                record.announced_lamport = lamport;
                record.unannounced_since_ms = None;
            }
        });
    }

    /// Takes in a removal that a peer has passed on. The caller renews the exclusions if the result's flag says that it is new.
    pub(super) fn take_removal(&mut self, removal: Removal, sender: Option<UserId>) -> (Verdict, bool) {
        let (id, user) = (removal.album, removal.user);
        if self.left_out.contains(&id) {
            return (Verdict::Ignored, false);
        }

        // The answer is the same for an album that is not here, so that nobody can probe for ids.
        let knows_sender = |album: &&Album| album.members().any(|member| Some(member.user) == sender);
        let Some(album) = self.engine.album(&id).filter(knows_sender) else {
            return (Verdict::Taken, false);
        };
        let Some(signed) = removal.check() else { return (Verdict::Ignored, false) };

        let verdict = judge_removal(album, &removal, &signed, &self.engine.exclusions().devices);
        let known = self.shut_out.pauses.removals.get(&(id, user));
        let is_new = verdict == Verdict::Taken
            && album.role_of(&user) > Role::None
            && known.is_none_or(|(_, known)| known.lamport < signed.lamport);
        if !is_new {
            return (verdict, false);
        }

        if Some(user) == self.user() {
            let (name, by) = (album.name().to_owned(), self.name_of(&removal.by.user()));
            self.note_uninvited(id, name, by);
        }
        if crate::common::has_quit(self, &id) {
            return (verdict, false);
        }

        self.put_json(REMOVALS_SPACE, &[id.0, user.0].concat(), &removal);
        Arc::make_mut(&mut self.shut_out.pauses).removals.insert((id, user), (removal, signed));
        (verdict, true)
    }

    fn forget_removal(&mut self, id: AlbumId, user: UserId) -> bool {
        let was_known = Arc::make_mut(&mut self.shut_out.pauses).removals.remove(&(id, user)).is_some();
        if was_known {
            self.delete(REMOVALS_SPACE, &[id.0, user.0].concat());
        }
        was_known
    }

    /// Takes part in an album again, because a member has let the user back in. If that is not true, the members say so again.
    #[doc(hidden)]
    pub fn forget_own_removal(&mut self, id: AlbumId) {
        if self.user().is_some_and(|me| self.forget_removal(id, me)) {
            self.access_changed();
        }
    }

    /// Forgets all about an album that leaves this computer.
    pub(crate) fn forget_pauses(&mut self, id: AlbumId) {
        let removals = self.shut_out.pauses.removals().filter(|removal| removal.album == id);
        for user in removals.map(|removal| removal.user).collect::<Vec<_>>() {
            self.forget_removal(id, user);
        }

        Arc::make_mut(&mut self.shut_out.pauses).records.remove(&id);
        self.delete(LISTS_SPACE, &id.0);
    }
}

#[cfg(test)]
pub(super) mod tests;
