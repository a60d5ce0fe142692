//! Which album a user follows. Only the user's own *choices* decide that, so nobody else can move them back or onwards.
//!
//! A choice counts where it stands in the album that it names, also if a curator has removed it. A copy in an album that was left
//! is a *hint*. It tells the user's other devices what to fetch, and the members who went along.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::Offer;
use super::records::{Choice, Record, Statement};
use crate::album::Album;
use crate::fact::Role;
use crate::graph::OpNumber;
use crate::id::{AlbumId, UserId};

/// Most entries of each list in a choice, so that it fits into a fact.
const LIST_MAX: usize = 40;

/// What a device does without being asked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// Get the ops of an album that the user may be about to follow.
    Fetch {
        /// The album that points to it.
        from: AlbumId,
        /// The album to get.
        album: AlbumId,
    },
    /// Write a choice, a hint or an offer.
    Write {
        /// Where.
        album: AlbumId,
        /// What.
        statement: Statement,
    },
}

/// One user's choices, as the albums on one device have them.
pub struct Following<'a> {
    user: UserId,
    albums: BTreeMap<AlbumId, &'a Album>,
    /// Choices and hints, each with the album in which it stands.
    records: Vec<(AlbumId, &'a Choice)>,
}

impl<'a> Following<'a> {
    /// Reads them. `albums` are all that the device has, also hidden ones.
    pub fn of(albums: impl IntoIterator<Item = &'a Album>, user: UserId) -> Self {
        let albums: BTreeMap<_, _> = albums.into_iter().map(|album| (album.id(), album)).collect();
        let shut_out: BTreeSet<_> = albums.values().flat_map(|album| album.shut_out_devices()).collect();

        let mut records = Vec::new();
        for album in albums.values().copied() {
            for (op, choice) in album.choices().filter(|(op, _)| album.graph.author(*op) == user) {
                // An owner can put any op on hold by a backdated removal, so only the user's own revocation ends a choice.
                let device = album.graph.intro(op).device;
                let was_spared = album.device_revoked(&user, &device) && album.graph.node(op).valid;

                if was_spared || !shut_out.contains(&(user, device)) {
                    records.push((album.id(), choice));
                }
            }
        }
        Following { user, albums, records }
    }

    /// For each album about which the user has chosen: the one that they follow. That one maps to itself.
    pub fn followed(&self) -> BTreeMap<AlbumId, AlbumId> {
        let mut followed = BTreeMap::new();
        for choice in self.choices() {
            if followed.contains_key(&choice.follows) {
                continue;
            }

            let rivals = related(self.choices(), choice.follows);
            let winner = best(&rivals).map_or(choice.follows, |winner| winner.follows);
            followed.extend(rivals.iter().flat_map(|rival| rival.albums()).map(|album| (album, winner)));
        }
        followed
    }

    /// What to write into `to` when the user has typed that they want it instead of `from`. It outranks all earlier choices.
    pub fn choose(&self, from: AlbumId, to: AlbumId, at: u64) -> Statement {
        let all = || self.records.iter().map(|(_, choice)| *choice);
        let earlier = [related(all(), from), related(all(), to)].concat();

        let replaced: BTreeSet<u64> = earlier.iter().map(|choice| choice.typed).collect();
        let typed = (at.max(1)..).find(|time| !replaced.contains(time)).unwrap_or(at);
        let over = replaced.into_iter().rev().take(LIST_MAX).collect();

        let left = albums_left(&earlier, from, to);
        Statement::of(&Record::Choice(Choice { follows: to, left, typed, steps: Vec::new(), over }))
    }

    /// What the device has to do now about an album that its user uses. Ask again afterwards, and when ops have come.
    ///
    /// `proved` are the successors for which the device has the owner's signature from elsewhere than the album (`proofs`).
    pub fn steps_in(&self, album: &Album, proved: &[Offer], at: u64) -> Vec<Step> {
        let with_hints = related(self.records.iter().map(|(_, choice)| *choice), album.id());
        let last = best(&with_hints);

        // Another device of the user has moved on. This one waits until it sees that choice itself.
        if let Some(last) = last.filter(|last| last.follows != album.id()) {
            let fetch = Step::Fetch { from: album.id(), album: last.follows };
            return Vec::from_iter((!self.albums.contains_key(&last.follows)).then_some(fetch));
        }

        let mut steps = last.map_or_else(Vec::new, |last| self.tell_albums_left(album, last, at));

        // What the album itself says comes first.
        let by_heir = album.offers().into_iter().find(|offer| Some(offer.by) == album.heir());
        let offers = if by_heir.is_some() { by_heir.as_slice() } else { proved };
        steps.extend(offers.iter().find_map(|offer| self.follow_hand_over(album, offer, &with_hints, at)));
        steps
    }

    fn tell_albums_left(&self, followed: &Album, choice: &Choice, at: u64) -> Vec<Step> {
        let mut steps = Vec::new();
        for left in choice.left.iter().filter_map(|id| self.albums.get(id)) {
            let album = left.id();
            if !left.may(&self.user, Role::Viewer) {
                continue;
            }

            if !self.records.contains(&(album, choice)) {
                steps.push(Step::Write { album, statement: Statement::of(&Record::Choice(choice.clone())) });
            }
            let is_heir = followed.continues() == Some(album) && followed.owner() == Some(self.user);
            if is_heir && left.first_offer_of(followed).is_none() {
                steps.push(Step::Write { album, statement: left.offer(followed, at) });
            }
        }
        steps
    }

    fn follow_hand_over(&self, old: &Album, offer: &Offer, earlier: &[&Choice], at: u64) -> Option<Step> {
        if !old.may(&self.user, Role::Viewer) {
            return None;
        }

        // The user has been there, and has chosen otherwise.
        if earlier.iter().any(|choice| choice.left.contains(&offer.next)) {
            return None;
        }
        let Some(successor) = self.albums.get(&offer.next) else {
            let fetch = Step::Fetch { from: old.id(), album: offer.next };
            return (!offer.without.contains(&self.user)).then_some(fetch);
        };
        if successor.owner() != Some(offer.by) || old.check_successor(successor, &self.user).is_err() {
            return None;
        }

        let left = albums_left(earlier, old.id(), offer.next);
        let mut choice = match best(earlier) {
            Some(last) => Choice { follows: offer.next, left, ..last.clone() },
            None => Choice { follows: offer.next, left, typed: 0, steps: Vec::new(), over: Vec::new() },
        };
        choice.steps.push(at);

        // After so many hand-overs in a row the user is asked, which begins the list anew.
        let fits = choice.steps.len() <= LIST_MAX;
        fits.then(|| Step::Write { album: offer.next, statement: Statement::of(&Record::Choice(choice)) })
    }

    /// The records that decide, without the hints.
    fn choices(&self) -> impl Iterator<Item = &'a Choice> + '_ {
        self.records.iter().filter(|(album, choice)| *album == choice.follows).map(|(_, choice)| *choice)
    }
}

impl Choice {
    fn albums(&self) -> impl Iterator<Item = AlbumId> + '_ {
        self.left.iter().copied().chain([self.follows])
    }
}

/// The choices that are about an album, or about an album of such a choice, and so on.
fn related<'a>(choices: impl Iterator<Item = &'a Choice>, album: AlbumId) -> Vec<&'a Choice> {
    let mut others: Vec<&Choice> = choices.collect();
    let mut albums = BTreeSet::from([album]);
    let mut found = Vec::new();

    loop {
        let (near, far): (Vec<&Choice>, _) =
            others.into_iter().partition(|choice| choice.albums().any(|it| albums.contains(&it)));
        if near.is_empty() {
            return found;
        }

        albums.extend(near.iter().flat_map(|choice| choice.albums()));
        found.extend(near);
        others = far;
    }
}

/// The choice that counts among related ones. The last typed one wins, with the hand-overs that were followed from there.
fn best<'a>(choices: &[&'a Choice]) -> Option<&'a Choice> {
    let replaced: BTreeSet<u64> = choices.iter().flat_map(|choice| &choice.over).copied().collect();

    // A former owner can sign a second hand-over for a device that has missed the first. So of two ways the one that was taken
    // earlier wins, however far the other has led since. A way beats its own beginning.
    let rank = |choice: &Choice| {
        let way: Vec<Reverse<u64>> = choice.steps.iter().copied().map(Reverse).collect();
        (!replaced.contains(&choice.typed), choice.typed, way, choice.follows)
    };

    // Two devices may follow the same hand-over at different times. Then the one that has gone on from there wins.
    let mut winner = choices.iter().copied().max_by_key(|choice| rank(choice))?;
    for _ in 0..LIST_MAX {
        let goes_on = |choice: &&Choice| {
            choice.typed == winner.typed
                && choice.steps.len() > winner.steps.len()
                && choice.left.first() == Some(&winner.follows)
        };
        let Some(next) = choices.iter().copied().filter(goes_on).max_by_key(|choice| rank(choice)) else {
            break;
        };
        winner = next;
    }
    Some(winner)
}

fn albums_left(earlier: &[&Choice], from: AlbumId, to: AlbumId) -> Vec<AlbumId> {
    let older: BTreeSet<AlbumId> = earlier.iter().flat_map(|choice| choice.albums()).collect();
    let older = older.into_iter().filter(|album| *album != from && *album != to);

    [from].into_iter().chain(older).take(LIST_MAX).collect()
}

impl Album {
    pub(super) fn choices(&self) -> impl Iterator<Item = (OpNumber, &Choice)> {
        self.succession.all.iter().filter_map(|(fact, record)| match record {
            Record::Choice(choice) => Some((fact.op, choice)),
            _ => None,
        })
    }

    /// The album that each present member has last said that they follow. It is for people to read, and decides nothing.
    pub fn followers(&self) -> BTreeMap<UserId, AlbumId> {
        let mut by_user: BTreeMap<UserId, Vec<&Choice>> = BTreeMap::new();
        for (op, choice) in self.choices().filter(|(op, _)| self.graph.node(*op).valid) {
            by_user.entry(self.graph.author(op)).or_default().push(choice);
        }

        by_user.retain(|user, _| self.may(user, Role::Viewer));
        by_user.into_iter().filter_map(|(user, choices)| Some((user, best(&choices)?.follows))).collect()
    }
}
