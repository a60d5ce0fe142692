//! The plain model of what an album may show. It knows the changes that people made, and nothing of labels or origins.
//!
//! A change is *promised* to an album if it must count there, and *possible* if it may. The album has to show each thing as one
//! of these changes left it, but not as one that a promised change has replaced.

use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::id::{AlbumId, HeaderHash};

/// A person, by their letter.
pub(crate) type Person = char;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Thing {
    pub kind: Kind,
    pub author: Person,
    /// The time at which it was made. Stars have that of their photo.
    pub number: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    Photo,
    Stars,
    Comment { photo: u64 },
    Line,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum State {
    Shown,
    Stars(u8),
    InTrash,
    /// Never there, purged, or removed and not a photo.
    Absent,
}

impl State {
    pub(crate) fn is_shown(self) -> bool {
        matches!(self, State::Shown | State::Stars(_))
    }
}

struct Change {
    thing: Thing,
    state: State,
    by: Person,
    album: AlbumId,
    trust: Writer,
    /// The earlier changes of the thing that its writer surely knew.
    replaces: BTreeSet<usize>,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Writer {
    Honest,
    Hostile,
    Thief,
}

#[derive(Clone)]
pub(crate) struct Promise {
    /// A device that has these ops of the album knows the change.
    heads: Vec<HeaderHash>,
    /// Whether it came after the album was founded. A late purge only moves a photo to the trash.
    is_late: bool,
}

/// By the number of the change.
pub(crate) type Promises = BTreeMap<usize, Promise>;

#[derive(Default)]
struct Expected {
    promised: Promises,
    possible: BTreeSet<usize>,
}

/// Why a device carries things from one album to another.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Occasion {
    Founding,
    Repetition,
    Following,
}

#[derive(Default)]
pub(crate) struct Content {
    changes: Vec<Change>,
    albums: BTreeMap<AlbumId, Expected>,
    /// Albums in which a backdated removal may have put honest ops on hold. They promise nothing from then on.
    pub spoiled: BTreeSet<AlbumId>,
    /// Albums that know of the theft.
    pub warned: BTreeSet<AlbumId>,
}

fn heads_of(album: &Album) -> Vec<HeaderHash> {
    album.heads().iter().map(|head| head.hash).collect()
}

impl Content {
    pub(crate) fn things(&self) -> BTreeSet<Thing> {
        self.changes.iter().map(|change| change.thing).collect()
    }

    /// Whether an honest member has made the thing.
    pub(crate) fn is_honest(&self, thing: Thing) -> bool {
        self.changes.iter().find(|change| change.thing == thing).is_some_and(|it| it.trust == Writer::Honest)
    }

    /// The promises that have reached one device's copy of an album.
    pub(crate) fn known_in(&self, copy: &Album) -> Promises {
        let expected = self.albums.get(&copy.id()).filter(|_| !self.spoiled.contains(&copy.id()));
        let mut known = expected.map(|it| it.promised.clone()).unwrap_or_default();
        known.retain(|_, promise| promise.heads.iter().all(|head| copy.knows(head)));
        known
    }

    /// Notes a change that was just written into `copy`.
    pub(crate) fn record(&mut self, copy: &Album, by: Person, trust: Writer, thing: Thing, state: State) {
        let mut replaces = BTreeSet::new();
        for earlier in self.known_in(copy).into_keys().filter(|it| self.changes[*it].thing == thing) {
            replaces.insert(earlier);
            replaces.extend(self.changes[earlier].replaces.iter().copied());
        }

        let (number, album) = (self.changes.len(), copy.id());
        self.changes.push(Change { thing, state, by, album, trust, replaces });

        let expected = self.albums.entry(album).or_default();
        if trust != Writer::Thief || !self.warned.contains(&album) {
            expected.possible.insert(number);
        }
        if trust == Writer::Honest {
            expected.promised.insert(number, Promise { heads: heads_of(copy), is_late: false });
        }
    }

    /// Notes which changes may come along when `person` now carries things into their copy `to`.
    pub(crate) fn allow_carrying(&mut self, from: &Album, to: &Album, person: Person, occasion: Occasion) {
        let settled: BTreeSet<Thing> = self.known_in(to).keys().map(|it| self.changes[*it].thing).collect();
        let is_former_owner = from.owner() == Some(super::home::user(person));
        let keeps_thief_out = self.warned.contains(&to.id());

        let mut coming = self.albums.entry(from.id()).or_default().possible.clone();
        coming.retain(|number| {
            let Change { thing, state, by, album, trust, .. } = self.changes[*number];
            let is_theft = trust == Writer::Thief && album == from.id() && keeps_thief_out;
            let is_own_change =
                by == person && (state.is_shown() || thing.author == person || !is_former_owner);

            // What the album does not have yet comes as others have left it. Otherwise their removals stay behind.
            let brings_thing = thing.author == person || occasion == Occasion::Repetition;
            let is_new = !settled.contains(&thing);
            match occasion {
                Occasion::Founding => true,
                _ if state.is_shown() => !is_theft && (is_own_change || brings_thing),
                _ => (is_own_change && !is_theft) || (brings_thing && is_new),
            }
        });
        self.albums.entry(to.id()).or_default().possible.extend(coming);
    }

    /// A successor has all that its heir knew.
    pub(crate) fn promise(&mut self, copy: &Album, promises: Promises) {
        let heads = heads_of(copy);
        let expected = self.albums.entry(copy.id()).or_default();

        for (number, promise) in promises {
            expected.possible.insert(number);
            expected.promised.entry(number).or_insert(Promise { heads: heads.clone(), ..promise });
        }
    }

    /// Once all have met, a follower's album has what they did to their own things in an album that they left.
    pub(crate) fn promise_own_changes(&mut self, person: Person, left: &Album, followed: &Album) {
        self.allow_carrying(left, followed, person, Occasion::Following);

        let mut own = self.known_in(left);
        own.retain(|number, promise| {
            let change = &self.changes[*number];
            promise.is_late = true;
            (change.by, change.thing.author, change.album) == (person, person, left.id())
        });
        self.promise(followed, own);
    }

    /// The states in which an album may show a thing, once all have met.
    pub(crate) fn allowed(&self, album: AlbumId, thing: Thing) -> BTreeSet<State> {
        let Some(expected) = self.albums.get(&album) else { return [State::Absent].into() };
        let is_of_thing = |number: &usize| self.changes[*number].thing == thing;
        let promised: Vec<usize> = expected.promised.keys().copied().filter(is_of_thing).collect();

        let mut states = BTreeSet::new();
        if promised.is_empty() {
            states.insert(State::Absent);
        }
        for number in expected.possible.iter().copied().filter(is_of_thing) {
            let state = self.changes[number].state;
            let is_purge = thing.kind == Kind::Photo && state == State::Absent;
            let is_replaced = promised.iter().any(|later| self.changes[*later].replaces.contains(&number));

            // A restore in another album does not call a purge back.
            if is_purge || !is_replaced {
                states.insert(state);
            }
            if is_purge && expected.promised.get(&number).is_none_or(|promise| promise.is_late) {
                states.insert(State::InTrash);
            }
        }
        states
    }

    /// The changes that brought a photo back from the trash.
    fn restores(&self, thing: Thing) -> Vec<usize> {
        let shows_it =
            |it: &usize| (self.changes[*it].thing, self.changes[*it].state) == (thing, State::Shown);
        (0..self.changes.len()).filter(shows_it).skip(1).collect()
    }

    pub(crate) fn was_restored(&self, thing: Thing) -> bool {
        !self.restores(thing).is_empty()
    }

    /// How often a thing may show. In any album a photo has two entries if two devices restore it apart, or if the removal before
    /// its restore is put on hold.
    pub(crate) fn entries_max(&self, thing: Thing) -> usize {
        let restores = self.restores(thing);
        let is_apart = restores.windows(2).any(|pair| !self.changes[pair[1]].replaces.contains(&pair[0]));
        if is_apart || self.may_be_held(thing) { 1 + restores.len() } else { 1 }
    }

    /// Whether a change of the thing may have been put on hold.
    pub(crate) fn may_be_held(&self, thing: Thing) -> bool {
        let mut changes = self.changes.iter().filter(|change| change.thing == thing);
        changes.any(|change| change.trust != Writer::Honest || self.spoiled.contains(&change.album))
    }

    /// Whether a photo was purged in any album. Its stars and comments there are gone with it.
    pub(crate) fn was_purged(&self, photo: u64) -> bool {
        let purge = (Kind::Photo, photo, State::Absent);
        self.changes.iter().any(|change| (change.thing.kind, change.thing.number, change.state) == purge)
    }
}
