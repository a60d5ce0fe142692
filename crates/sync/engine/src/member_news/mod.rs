//! Keeps the ops about members that have come without their album, and acts on them (docs/internals/protocol.md §12).
//!
//! An album's own ops reach a device only through another member. Until then it would go on sending photos to whoever its old copy
//! names, and refuse whoever was let in meanwhile. So ops about members also travel alone, between peers and through the central.
//!
//! `rule` decides what follows from them. This file feeds it, and hands its [`Verdict`] to the rest of the engine, which treats a
//! paused member as a former one (`exclusions`). Everybody else asks [`Members`]. The shell carries the ops, and stores each [`NewsToStore`] in the actions.
//! No verdict on an op depends on any of this, so all replicas still reach the same state.

#![allow(clippy::disallowed_methods, reason = "this is where the copy's roles and the news are put together")]

mod continuing;
mod forerunners;
mod hand_overs;
mod members;
mod own_removals;
mod rule;
mod telling;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::Album;
use crdt::fact::{Fact, Role};
use crdt::id::{AlbumId, Digest, HeaderHash, UserId};
use crdt::member_ops::{MemberOp, MemberOps, RoleChange, UncheckedOp};
use crdt::op::Op;
use crdt::succession::HandOver;
use serde::{Deserialize, Serialize};

pub use self::continuing::{OwnComputers, SecondSuccessor};
pub use self::members::{MayNotAdmit, Members, role_needed_to_give};
pub use self::own_removals::RemovalEffect;
pub(crate) use self::rule::Verdict;
pub use self::rule::{Pause, PauseCause};
pub use self::telling::MemberOpIds;
use crate::{Action, Engine};

/// Most detached ops that enter the copy at once without a peer. Each has the members judged again, so a flood would take long.
const ATTACHED_MAX: usize = 16;

/// What this device has heard about one album's members, besides its copy of the album.
#[derive(Debug, Clone, Default)]
pub(crate) struct MemberNews {
    detached: MemberOps,
    /// The ops that entered the copy while their signer was doubted.
    late: BTreeSet<HeaderHash>,
    /// The proved hand-overs that lead to this album from one that was in use here, the oldest first.
    hand_overs: Vec<HandOver>,
    pub(crate) verdict: Verdict,
}

/// One thing that the shell keeps on the disk, and hands to [`Engine::restore_news`] at its next start.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum NewsRecord {
    /// A detached op.
    Detached(UncheckedOp),
    /// The mark of a late op.
    Late(HeaderHash),
    /// The hand-overs that lead to the album.
    HandOvers(Vec<HandOver>),
}

/// A record to write or to delete.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewsToStore {
    /// The album.
    pub album: AlbumId,
    /// Tells the record from the album's others.
    pub key: Digest,
    /// `None` deletes it.
    pub record: Option<NewsRecord>,
}

impl MemberNews {
    /// Only the owner and those whom she has ever appointed can sign an op that matters. Nobody else can take up room.
    fn is_worth_keeping(&self, album: Option<&Album>, op: &MemberOp) -> bool {
        let Some(owner) = album.and_then(Album::owner).or(self.heir()) else { return false };

        let is_entitled = op.by == owner
            || album.is_some_and(|album| is_owner_or_appointed(album, op.by))
            || self.detached.appoints(&op.by, &owner);
        is_entitled && self.detached.has_room_for(op, &owner)
    }

    /// Drops the ops that the copy has by now, and the marks of signers who are no longer doubted. Returns their keys.
    fn drop_settled(&mut self, album: &Album) -> Vec<Digest> {
        let attached = self.detached.iter().filter(|op| album.knows(&op.hash));
        let mut keys: Vec<Digest> = attached.map(|op| op.id).collect();
        keys.iter().for_each(|id| self.detached.remove(id));

        let verdict = &self.verdict;
        let is_settled =
            |op: &HeaderHash| album.signer_of(op).is_none_or(|(user, device)| !verdict.doubts(user, device));
        keys.extend(self.late.extract_if(.., is_settled).map(|op| Digest(op.0)));
        keys
    }
}

fn is_owner_or_appointed(album: &Album, user: UserId) -> bool {
    album.owner() == Some(user) || appointments_of(album, user).next().is_some()
}

/// The changes in the copy by which the owner has made a user a curator.
fn appointments_of(album: &Album, user: UserId) -> impl Iterator<Item = RoleChange> {
    album.grants_to(user).filter(|grant| grant.role == Role::Curator && Some(grant.by) == album.owner())
}

impl Engine {
    /// Takes in ops about members that a peer or the central has passed on. Returns for each whether it is here now. One that is
    /// not may be welcome later, when its album or its signer's appointment has arrived.
    pub fn take_member_ops(&mut self, now: u64, ops: &[Arc<MemberOp>]) -> Vec<bool> {
        for op in ops {
            self.take_hand_over_proofs(now, op);
        }

        // The owner's ops come first, since they may appoint the signers of the others.
        let is_owners = |op: &&Arc<MemberOp>| {
            let heir = self.member_news.get(&op.album).and_then(|news| news.heir());
            self.album(&op.album).and_then(Album::owner).or(heir) == Some(op.by)
        };
        let (owners, others): (Vec<_>, Vec<_>) = ops.iter().partition(is_owners);

        let mut new_ids: BTreeMap<AlbumId, BTreeSet<Digest>> = BTreeMap::new();
        for op in owners.into_iter().chain(others) {
            if !self.has_member_op(op) && self.keep_detached(op) {
                new_ids.entry(op.album).or_default().insert(op.id);
            }
        }

        for (album, new_ids) in new_ids {
            self.judge_members(now, album);

            if self.ops_about_waiting_carriers(&album).any(|op| new_ids.contains(&op.id)) {
                self.attach_for_carriers(now, album);
            }
            self.sync_with_members(now, album);
            self.outbox.push(Action::access());
        }
        ops.iter().map(|op| self.has_member_op(op)).collect()
    }

    /// Takes in a stored record. The shell calls it at each start, before it loads the albums.
    pub fn restore_news(&mut self, album: AlbumId, record: NewsRecord) {
        let news = self.news_to_change(album);
        match record {
            NewsRecord::Detached(op) => {
                op.trust().into_iter().for_each(|op| news.detached.insert(Arc::new(op)))
            }
            NewsRecord::Late(op) => news.late.extend([op]),
            NewsRecord::HandOvers(hand_overs) => news.hand_overs = hand_overs,
        }
    }

    /// Forgets the news of an album that leaves this device.
    pub(crate) fn forget_news(&mut self, album: AlbumId) {
        let absent = self.successors_of(album).filter(|successor| !self.albums.contains_key(successor));
        for successor in absent.collect::<Vec<_>>() {
            self.forget_news(successor);
        }
        let Some(news) = self.member_news.remove(&album) else { return };

        let keys = news.detached.iter().map(|op| op.id).chain(news.late.iter().map(|op| Digest(op.0)));
        let keys = keys.chain(news.heir().map(|_| Digest(album.0)));
        self.news_to_store.extend(keys.map(|key| NewsToStore { album, key, record: None }));
    }

    /// The members of an album who are paused by its own news, each with the reason.
    pub fn pauses(&self, album: &AlbumId) -> impl Iterator<Item = (UserId, Pause)> {
        let paused = self.verdict(album).into_iter().flat_map(|verdict| &verdict.paused);
        paused.map(|(user, pause)| (*user, *pause))
    }

    /// The detached changes of roles that count, and whose past has not arrived.
    pub fn pending_changes(&self, album: &AlbumId) -> &[RoleChange] {
        self.verdict(album).map_or(&[], |verdict| &verdict.pending)
    }

    /// Whether a user is paused, or a detached change about them counts. A grant of the owner settles both.
    pub fn is_in_doubt(&self, album: &AlbumId, user: &UserId) -> bool {
        self.verdict(album).is_some_and(|verdict| {
            verdict.paused.contains_key(user) || verdict.pending.iter().any(|change| change.user == *user)
        })
    }

    /// The name that a detached grant that counts gives a user. It is not cleaned for display.
    pub fn name_in_news(&self, user: &UserId) -> Option<String> {
        let ops = self.member_news.values().flat_map(|news| &news.verdict.wanted);
        let about_user = ops.filter(|op| op.changes.iter().any(|change| change.user == *user));
        let mut facts = about_user.filter_map(|op| Op::decode(&op.text.op).ok()).flat_map(|op| op.facts);

        facts.find_map(|text| match text.fact {
            Fact::Grant { user: named, name, .. } if named == *user => Some(name),
            _ => None,
        })
    }

    /// In how many albums a user is a member, or is named by a detached op. Only such a user can be the heir of an album here.
    pub fn albums_that_know(&self, user: &UserId) -> usize {
        let names_user = |news: &&Arc<MemberNews>| {
            news.detached.iter().flat_map(|op| &op.changes).any(|change| change.user == *user)
        };
        let as_member = self.albums().filter(|album| album.may(user, Role::Viewer));
        as_member.count() + self.member_news.values().filter(names_user).count()
    }

    /// Whether a user gets nothing of an album, but may have been let in by history that has not arrived.
    pub fn is_awaited(&self, album: &AlbumId, user: &UserId) -> bool {
        self.verdict(album).is_some_and(|verdict| verdict.awaited.contains(user))
    }

    /// Whether a carrier may read an album's ops. The news of a successor could have removed them, so there must be none.
    pub fn shows_history_to(&self, album: &AlbumId, user: &UserId) -> bool {
        let is_sure = self.verdict(album).is_some_and(|verdict| verdict.sure_grants.contains_key(user));
        let is_last = self.shelf(album).is_none() && self.proved_successors(*album).is_empty();

        is_sure && is_last && self.is_awaited(album, user)
    }

    /// The users who have the history that is missing here, because they have signed the detached ops.
    pub fn signers_of_news(&self, album: &AlbumId) -> BTreeSet<UserId> {
        self.verdict(album).into_iter().flat_map(|verdict| &verdict.wanted).map(|op| op.by).collect()
    }

    /// Whether a user gets no file of an album, but may link in order to hand over the history that would let them in.
    pub fn is_carrier(&self, album: &AlbumId, user: &UserId) -> bool {
        self.verdict(album).is_some_and(|verdict| verdict.carriers.contains(user))
    }

    /// All such users, each with the album.
    pub fn carriers(&self) -> impl Iterator<Item = (AlbumId, UserId)> {
        let verdicts = self.member_news.iter().map(|(album, news)| (*album, &news.verdict));
        verdicts.flat_map(|(album, verdict)| verdict.carriers.iter().map(move |user| (album, *user)))
    }

    pub(crate) fn verdict(&self, album: &AlbumId) -> Option<&Verdict> {
        self.member_news.get(album).map(|news| &news.verdict)
    }

    /// Marks those of an album's new ops that are late. The verdict is still that from before they came.
    pub(crate) fn mark_late_ops(&mut self, id: AlbumId, new_ops: &[Arc<Op>]) {
        let (Some(album), Some(verdict)) = (self.album(&id), self.verdict(&id)) else { return };

        let is_late = |op: &&Arc<Op>| {
            op.facts.iter().any(|text| text.fact.is_member())
                && album.signer_of(&op.hash).is_some_and(|(user, device)| verdict.doubts(user, device))
        };
        let late: Vec<HeaderHash> = new_ops.iter().filter(is_late).map(|op| op.hash).collect();

        for op in late {
            self.news_to_change(id).late.insert(op);
            let record = Some(NewsRecord::Late(op));
            self.news_to_store.push(NewsToStore { album: id, key: Digest(op.0), record });
        }
    }

    /// Applies the rule again after an album's members or its news have changed, also to the albums before and after it.
    pub(crate) fn judge_members(&mut self, now: u64, id: AlbumId) {
        let mut albums = self.albums_handed_over(|it| *it == id && self.is_about_to_follow(it));
        albums.push(id);
        albums.extend(self.later_albums(id));

        for album in albums {
            self.judge_album(now, album);
        }
    }

    fn judge_album(&mut self, now: u64, id: AlbumId) {
        let Some(replica) = self.albums.get(&id) else { return };
        let by_successors = self.pauses_by_successors(&replica.album);
        let unanswered = self.removals_before(&replica.album);

        let awaited_before = self.awaited_before(&replica.album);

        let news = Arc::make_mut(self.member_news.entry(id).or_default());
        news.verdict = Verdict::of(&replica.album, &news.detached, &news.late, unanswered);
        news.verdict.add_awaited_before(&awaited_before);
        news.verdict.add_pauses_by_successors(by_successors);

        // If a write that is under way fails, the album goes back to what the disk has, and the news is needed again.
        if !self.outbox.is_writing(id) {
            let settled = news.drop_settled(&replica.album).into_iter();
            self.news_to_store.extend(settled.map(|key| NewsToStore { album: id, key, record: None }));
        }

        self.renew_paused_members(now);
        self.update_members(now, id);
    }

    /// A carrier may have nothing to bring: a member who was removed and let in again has missed both ops, and a newcomer may have no
    /// copy yet. If nothing else happened in the album meanwhile, the past of those ops is here already, and they enter the copy.
    pub(crate) fn attach_for_carriers(&mut self, now: u64, id: AlbumId) {
        let mut tried = BTreeSet::new();
        while tried.len() < ATTACHED_MAX
            && let Some(op) = self.attachable_op(&id, &tried)
        {
            tried.insert(op.id);
            self.receive_without_peer(now, id, vec![op.text.op.clone()]);
        }
    }

    /// The detached ops that count, and that are about an awaited user who is known to the copy or is linked.
    fn ops_about_waiting_carriers(&self, id: &AlbumId) -> impl Iterator<Item = &Arc<MemberOp>> {
        self.album(id).zip(self.verdict(id)).into_iter().flat_map(move |(album, verdict)| {
            let is_waiting = move |change: &RoleChange| {
                let is_linked = || self.links.devices().any(|(_, user)| user == change.user);
                verdict.awaited.contains(&change.user) && (album.was_named(&change.user) || is_linked())
            };
            verdict.wanted.iter().filter(move |op| op.changes.iter().any(is_waiting))
        })
    }

    /// One of those ops whose parents are in the copy. One of a doubted signer waits for a member to bring it. One that is overruled
    /// stays detached, because in the copy it would win against the grant that overrules it.
    fn attachable_op(&self, id: &AlbumId, tried: &BTreeSet<Digest>) -> Option<Arc<MemberOp>> {
        let (album, verdict) = (self.album(id)?, self.verdict(id)?);

        let overruled: BTreeSet<&HeaderHash> = verdict.wanted.iter().flat_map(|op| &op.overruled).collect();
        let has_parents = |op: &Op| {
            op.header.prev.is_none_or(|prev| album.knows(&prev))
                && album.ops_by_refs(&op.header.deps).len() == op.header.deps.len()
        };
        let is_attachable = |op: &&Arc<MemberOp>| {
            !tried.contains(&op.id)
                && !overruled.contains(&op.hash)
                && !verdict.doubts(op.by, op.text.by.device)
                && Op::decode(&op.text.op).is_ok_and(|op| has_parents(&op))
        };
        self.ops_about_waiting_carriers(id).find(is_attachable).cloned()
    }

    fn has_member_op(&self, op: &MemberOp) -> bool {
        self.album(&op.album).is_some_and(|album| album.knows(&op.hash))
            || self.member_news.get(&op.album).is_some_and(|news| news.detached.contains(&op.id))
    }

    /// Returns whether the op was kept.
    fn keep_detached(&mut self, op: &Arc<MemberOp>) -> bool {
        let album = self.albums.get(&op.album).map(|replica| &*replica.album);
        if album.is_none() && !self.is_about_to_follow(&op.album) {
            return false;
        }

        let news = self.member_news.entry(op.album).or_default();
        if !news.is_worth_keeping(album, op) {
            return false;
        }

        Arc::make_mut(news).detached.insert(Arc::clone(op));
        let record = Some(NewsRecord::Detached(op.text.clone()));
        self.news_to_store.push(NewsToStore { album: op.album, key: op.id, record });
        true
    }

    fn news_to_change(&mut self, album: AlbumId) -> &mut MemberNews {
        Arc::make_mut(self.member_news.entry(album).or_default())
    }
}
