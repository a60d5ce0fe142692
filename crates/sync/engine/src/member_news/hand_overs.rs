//! Pauses the members who were removed from a successor that this device has yet to follow.
//!
//! A device that was off during a hand-over knows only the old album, which still has them. What it adds there is meant for the
//! successor. So once a hand-over is proved, the successor's ops about members are kept like any detached ops, and its removals
//! pause in the albums before it. When the device has followed, the rule for archives takes over (`exclusions`).
//! The proof also lets it follow with any member of the successor, who need not have the old album.

use std::collections::BTreeMap;

use crdt::Album;
use crdt::fact::Role;
use crdt::id::{AlbumId, Digest, UserId};
use crdt::member_ops::{MemberOp, RoleChange};
use crdt::succession::{HandOver, HandOverProof, Offer};

use super::{MemberNews, NewsRecord, NewsToStore, Pause, PauseCause};
use crate::{Action, Engine, Shelf};

/// Most successors of one album whose news is kept. An heir could begin new ones without end.
const SUCCESSORS_MAX: usize = 4;

impl MemberNews {
    /// The owner of the album that this news is about, by the proved hand-overs.
    pub(super) fn heir(&self) -> Option<UserId> {
        self.hand_overs.last().map(|hand_over| hand_over.heir)
    }

    pub(super) fn leads_from(&self, album: AlbumId) -> bool {
        self.hand_overs.iter().any(|hand_over| hand_over.album == album)
    }
}

impl Engine {
    /// The proofs of the hand-overs that have led to an album, the oldest first, as far as the albums before it are here.
    pub fn hand_over_proofs(&self, id: AlbumId) -> Vec<HandOverProof> {
        let prove = |id: AlbumId| {
            let successor = self.album(&id)?;
            self.album(&successor.continues()?)?.prove_hand_over(successor)
        };

        let newest_first = [id].into_iter().chain(self.forerunners(id)).map_while(prove);
        let mut proofs: Vec<HandOverProof> = newest_first.take(crdt::succession::HAND_OVERS_MAX).collect();
        proofs.reverse();
        proofs
    }

    /// The albums that continue this one by a proved hand-over, and that this device is about to follow.
    pub fn proved_successors(&self, album: AlbumId) -> Vec<Offer> {
        let first_step = |last: AlbumId| {
            let hand_overs = &self.member_news[&last].hand_overs;
            let index = hand_overs.iter().position(|hand_over| hand_over.album == album)?;
            let next = hand_overs.get(index + 1).map_or(last, |later| later.album);

            Some(Offer { next, by: hand_overs[index].heir, without: Vec::new() })
        };
        self.successors_of(album)
            .filter(|last| self.is_about_to_follow(last))
            .filter_map(first_step)
            .collect()
    }

    /// Takes in the proofs that an op carries. If they lead from an album that is in use here to the op's album, that one's ops
    /// about members are welcome from now on.
    pub(super) fn take_hand_over_proofs(&mut self, now: u64, op: &MemberOp) {
        let successor = op.album;
        let is_in_use = self.albums.contains_key(&successor) && self.shelf(&successor).is_none();
        if is_in_use {
            return;
        }

        let proofs = op.hand_over_proofs();
        let check_from = |first: usize| {
            let in_use = proofs[first].album().filter(|album| self.shelf(album).is_none())?;
            self.album(&in_use)?.check_hand_overs(&proofs[first..], successor)
        };
        let first_checked = proofs.len().saturating_sub(crdt::succession::HAND_OVERS_MAX);
        let Some(hand_overs) = (first_checked..proofs.len()).find_map(check_from) else { return };

        let is_known = self.member_news.get(&successor).is_some_and(|news| news.hand_overs == hand_overs);
        let others = self.successors_of(hand_overs[0].album).filter(|other| *other != successor);
        if is_known || others.count() >= SUCCESSORS_MAX || self.is_any_ended(&hand_overs) {
            return;
        }

        self.news_to_change(successor).hand_overs = hand_overs.clone();
        let record = Some(NewsRecord::HandOvers(hand_overs));
        self.news_to_store.push(NewsToStore { album: successor, key: Digest(successor.0), record });

        self.judge_members(now, successor);
        self.outbox.push(Action::access());
    }

    /// Whether proved hand-overs lead from the album that is in use here to this one, and the user has not chosen against it.
    pub(super) fn is_about_to_follow(&self, successor: &AlbumId) -> bool {
        let Some(news) = self.member_news.get(successor) else { return false };
        let Some(first) = news.hand_overs.first() else { return false };

        let in_use = self.shelf(&first.album).map_or(first.album, Shelf::in_use);
        let was_left = matches!(self.shelf(successor), Some(Shelf::Archive { .. }));
        news.leads_from(in_use) && !was_left && !self.is_any_ended(&news.hand_overs)
    }

    fn is_any_ended(&self, hand_overs: &[HandOver]) -> bool {
        hand_overs.iter().any(|it| self.album(&it.album).is_some_and(|album| album.has_ended(it)))
    }

    /// The albums to which proved hand-overs lead from this one.
    pub(crate) fn successors_of(&self, album: AlbumId) -> impl Iterator<Item = AlbumId> {
        self.member_news.iter().filter(move |(_, news)| news.leads_from(album)).map(|(id, _)| *id)
    }

    /// The albums that were handed over on the way to these successors.
    pub(crate) fn albums_handed_over(&self, is_successor: impl Fn(&AlbumId) -> bool) -> Vec<AlbumId> {
        let news = self.member_news.iter().filter(|(id, _)| is_successor(id));
        news.flat_map(|(_, news)| &news.hand_overs).map(|hand_over| hand_over.album).collect()
    }

    /// The members of an album who were removed from a successor that this device is about to follow.
    pub(super) fn pauses_by_successors(&self, album: &Album) -> BTreeMap<UserId, Pause> {
        let mut paused = BTreeMap::new();
        for successor in self.successors_of(album.id()).filter(|id| self.is_about_to_follow(id)) {
            let news = &self.member_news[&successor];
            let Some(heir) = news.heir() else { continue };

            let detached = news.detached.iter().flat_map(|op| &op.changes).copied();
            let in_copy = self.album(&successor).into_iter().flat_map(Album::role_changes);
            let changes: Vec<RoleChange> = detached.chain(in_copy).collect();

            for removal in entitled_removals(&changes, heir).filter(|it| album.may(&it.user, Role::Viewer)) {
                let pause = Pause { cause: PauseCause::Successor, op: removal.op, by: removal.by };
                paused.entry(removal.user).or_insert(pause);
            }
        }
        paused
    }
}

/// The removals by an album's owner, and those by anybody whom she has ever appointed, unless they are of a present curator.
fn entitled_removals(changes: &[RoleChange], owner: UserId) -> impl Iterator<Item = &RoleChange> {
    let mut by_owner: Vec<&RoleChange> = changes.iter().filter(|change| change.by == owner).collect();
    by_owner.sort_by_key(|change| (change.lamport, std::cmp::Reverse(change.role)));

    // For each user who was ever appointed: whether the owner's last word is an appointment.
    let mut curators: BTreeMap<UserId, bool> = BTreeMap::new();
    for change in by_owner {
        if change.role == Role::Curator || curators.contains_key(&change.user) {
            curators.insert(change.user, change.role == Role::Curator);
        }
    }

    changes.iter().filter(move |change| {
        let is_curators = curators.contains_key(&change.by) && curators.get(&change.user) != Some(&true);
        change.is_removal() && change.user != owner && (change.by == owner || is_curators)
    })
}
