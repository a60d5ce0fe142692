//! The story that every library plays. A full replica is loaded, and is warmed by additions from a peer. Only then are merges,
//! additions, removals and local writes timed.

use std::marker::PhantomData;

use crate::timing::{time_each, time_once};
use crate::{Entry, FACTS, FACTS_APART, Figure, Message, Replica, WRITERS, entries};

/// How many facts one change has while a state is built. The other libraries are quickest with many.
const CHANGE_FACTS: usize = 250;
/// How many single changes warm a replica, and how many of each kind are timed.
const SINGLE_CHANGES: usize = 200;

/// Writes the last facts of the full state. No writer works on two sides at once.
pub(crate) const LAST_WRITER: usize = 1;
const PEER_WRITER: usize = 2;
const APART_WRITER: usize = 3;
const LOCAL_WRITER: usize = 4;
const EARLY_WRITER: usize = 5;

/// A column of the table.
pub trait Subject {
    /// Its title.
    fn name(&self) -> String;
    /// Runs all measurements once, and returns them by the names of their rows.
    fn round(&self) -> Vec<(&'static str, Figure)>;
}

/// The stored states and the messages of one library.
pub struct Scenario<R> {
    /// The state that both sides of the merge share.
    pub(crate) common: Vec<u8>,
    full: Vec<u8>,
    /// All messages that make the full state.
    pub(crate) history: Vec<Message>,
    /// The other side of the merge, and what only that side has.
    apart: Vec<u8>,
    missing: Vec<Message>,
    /// One addition that was made as far apart as those.
    early: Vec<Message>,
    /// What a peer sends after the full state, in this order.
    warming: Vec<Vec<Message>>,
    pub(crate) additions: Vec<Vec<Message>>,
    removals: Vec<Vec<Message>>,
    library: PhantomData<R>,
}

/// A replica with the first `count` entries, which all writers have added in turn, and the messages that make it.
pub fn full_replica<R: Replica>(count: usize) -> (R, Vec<Message>) {
    let mut replica = R::empty();
    let mut history = Vec::new();
    for (turn, change) in entries(0..count).chunks(CHANGE_FACTS).enumerate() {
        history.extend(replica.add(turn % WRITERS, change));
    }
    (replica, history)
}

/// New entries for the single changes of one kind.
fn single_entries(kind: usize) -> Vec<Entry> {
    let first = FACTS + FACTS_APART + kind * SINGLE_CHANGES;
    entries(first..first + SINGLE_CHANGES)
}

impl<R: Replica> Scenario<R> {
    /// Writes all states and messages.
    pub fn prepare() -> Self {
        let (mut replica, mut history) = full_replica::<R>(FACTS - FACTS_APART);
        let common = replica.store();

        let mut other_side = R::load(common.clone());
        let missing = other_side.add(APART_WRITER, &entries(FACTS..FACTS + FACTS_APART));

        let early = R::load(common.clone()).add(EARLY_WRITER, &single_entries(4)[..1]);

        history.extend(replica.add(LAST_WRITER, &entries(FACTS - FACTS_APART..FACTS)));
        let full = replica.store();

        let added = single_entries(1);
        let warming = single_entries(0).chunks(1).map(|one| replica.add(PEER_WRITER, one)).collect();
        let additions = added.chunks(1).map(|one| replica.add(PEER_WRITER, one)).collect();
        let removals = added.iter().map(|entry| replica.remove(PEER_WRITER, entry)).collect();

        let apart = other_side.store();
        Scenario {
            common,
            full,
            history,
            apart,
            missing,
            early,
            warming,
            additions,
            removals,
            library: PhantomData,
        }
    }

    /// The full state, after the work that a library puts off until its first change.
    pub(crate) fn warm_replica(&self) -> R {
        let mut replica = R::load(self.full.clone());
        self.warming.iter().for_each(|messages| replica.receive(messages));
        replica
    }

    fn loading_figures(&self) -> Vec<(&'static str, Figure)> {
        let stored = self.full.clone();
        let wanted = entries(42..43);
        let (mut replica, loading) = time_once(|| {
            let replica = R::load(stored);
            assert!(replica.contains(&wanted[0]));
            replica
        });
        let (_, first_addition) = time_once(|| replica.receive(&self.warming[0]));
        let (_, storing) = time_once(|| replica.store());

        vec![
            ("load, and find one entry", loading),
            ("the first remote addition after that", first_addition),
            ("store", storing),
            ("stored size", Figure::Bytes(self.full.len() + R::kept_beside(&self.history))),
        ]
    }

    fn single_change_figures(&self) -> Vec<(&'static str, Figure)> {
        let mut replica = self.warm_replica();
        let (added, written) = (single_entries(1), single_entries(2));

        let addition = time_each(&self.additions, |messages| replica.receive(messages));
        assert!(added.iter().all(|entry| replica.contains(entry)));

        let removal = time_each(&self.removals, |messages| replica.receive(messages));
        assert!(!added.iter().any(|entry| replica.contains(entry)));

        let writing = time_each(written.chunks(1), |one| replica.add(LOCAL_WRITER, one));
        assert!(written.iter().all(|entry| replica.contains(entry)));

        vec![
            ("one remote addition", addition),
            ("one remote removal", removal),
            ("one local addition, with its message", writing),
            ("one addition on the wire", size_of_messages(&self.additions[0])),
            ("one removal on the wire", size_of_messages(&self.removals[0])),
        ]
    }

    fn merging_figures(&self) -> Vec<(&'static str, Figure)> {
        // Loro builds a cache of its history at the first change that was made apart, so that is timed by itself.
        let (mut from_wire, mut in_memory) = (self.warm_replica(), self.warm_replica());
        let (_, first_merge) = time_once(|| from_wire.receive(&self.early));
        in_memory.receive(&self.early);

        let (_, wire_merge) = time_once(|| from_wire.receive(&self.missing));
        assert!(entries(FACTS..FACTS + FACTS_APART).iter().all(|entry| from_wire.contains(entry)));

        // The other side is warmed by a local write, which it takes back.
        let mut other_side = R::load(self.apart.clone());
        let passing = single_entries(3);
        let mut messages = other_side.add(APART_WRITER, &passing[..1]);
        messages.extend(other_side.remove(APART_WRITER, &passing[0]));
        from_wire.receive(&messages);
        assert!(!in_memory.equals(&mut other_side));
        let (_, memory_merge) = time_once(|| in_memory.merge(&mut other_side));

        let comparison = time_each(0..5, |_| assert!(in_memory.equals(&mut from_wire)));
        vec![
            ("the first addition that was made apart", first_merge),
            ("merge 1,000 additions from the wire", wire_merge),
            ("those on the wire", size_of_messages(&self.missing)),
            ("merge them from a replica in memory", memory_merge),
            ("find two replicas equal", comparison),
        ]
    }
}

impl<R: Replica> Subject for Scenario<R> {
    fn name(&self) -> String {
        R::name()
    }

    fn round(&self) -> Vec<(&'static str, Figure)> {
        [self.single_change_figures(), self.merging_figures(), self.loading_figures(), R::own_figures(self)]
            .concat()
    }
}

fn size_of_messages(messages: &[Message]) -> Figure {
    Figure::Bytes(messages.iter().map(Vec::len).sum())
}
