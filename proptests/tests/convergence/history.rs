//! What a history is, and the proptest strategies that make them.
//!
//! A history names every fault itself. Nothing is left to chance, so proptest can shrink a failure by leaving steps out. Any list of
//! steps is a valid history: a peer that is told to remove or edit a photo that it does not show does nothing.

use std::fmt;

use engine::Strategy as Replication;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use proptests::world::{Fault, PeerIndex};

const PEERS_MAX: usize = 5;
const STEPS_MAX: usize = 60;

/// There are few photos, so that peers often edit the same one at the same time.
const ORIGINALS: &[&str] = &["cat", "dog"];
/// The originals, and the versions that the filter makes of them.
pub(crate) const PHOTOS: &[&str] = &["cat", "dog", "cat-sepia", "dog-sepia"];

/// Some peers that share an album, and what happens to them.
#[derive(Clone)]
pub(crate) struct History {
    /// How each peer sends its edits: one by one, in batches, or as the whole album.
    pub peers: Vec<Replication>,
    pub steps: Vec<Step>,
}

#[derive(Debug, Clone)]
pub(crate) enum Step {
    Peer(PeerIndex, Action),
    /// This many milliseconds pass. No other step takes time, so edits with no wait between them are concurrent.
    Wait(u64),
    /// These peers are cut off from all others.
    Partition(Vec<PeerIndex>),
    /// All partitions end.
    Heal,
}

/// What one peer does, or what happens to it.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Action {
    Add(&'static str),
    Remove(&'static str),
    /// Gives a photo this many stars.
    Rate(&'static str, u8),
    /// Gives a photo this caption, or clears it.
    Caption(&'static str, Option<&'static str>),
    /// Adds the sepia version of a photo.
    Filter(&'static str),
    /// The next gossip message to this peer is lost, repeated or delayed.
    NextMessage(Fault),
    /// The peer crashes, loses the writes that were not on its disk yet, and starts again.
    Restart,
}

/// Histories of 2 to 5 peers, each of which uses one of these ways to replicate.
pub(crate) fn histories(replications: &'static [Replication]) -> impl Strategy<Value = History> {
    histories_of(step(), replications)
}

/// As [`histories`], with many captions. There are few texts, so that some collisions are between equal ones.
pub(crate) fn histories_with_captions(
    replications: &'static [Replication],
) -> impl Strategy<Value = History> {
    let text = select(vec![Some("dawn"), Some("noon"), Some("dusk"), None]);
    let caption = (0..PEERS_MAX, select(ORIGINALS), text)
        .prop_map(|(peer, photo, text)| Step::Peer(peer, Action::Caption(photo, text)));

    histories_of(prop_oneof![2 => step(), 1 => caption], replications)
}

fn histories_of(
    step: impl Strategy<Value = Step>,
    replications: &'static [Replication],
) -> impl Strategy<Value = History> {
    let steps = vec(step, 1..=STEPS_MAX);
    let peers = vec(select(replications), 2..=PEERS_MAX);

    // Steps and peers are drawn independently, because that shrinks better than `prop_flat_map`.
    (steps, peers).prop_map(|(mut steps, peers)| {
        for step in &mut steps {
            step.wrap_peer_numbers(peers.len());
        }
        History { peers, steps }
    })
}

fn step() -> impl Strategy<Value = Step> {
    // The waits reach from less than a write needs for its acknowledgement to more than the retry of a failed sync.
    let milliseconds = select(vec![5, 30, 100, 500, 3_000]);

    prop_oneof![
        6 => milliseconds.prop_map(Step::Wait),
        16 => (0..PEERS_MAX, action()).prop_map(|(peer, action)| Step::Peer(peer, action)),
        1 => vec(0..PEERS_MAX, 1..=2).prop_map(Step::Partition),
        1 => Just(Step::Heal),
    ]
}

fn action() -> impl Strategy<Value = Action> {
    let fault = select(vec![Fault::Lost, Fault::Repeated, Fault::Delayed]);

    prop_oneof![
        4 => select(ORIGINALS).prop_map(Action::Add),
        5 => select(PHOTOS).prop_map(Action::Remove),
        2 => (select(PHOTOS), 1..=5u8).prop_map(|(photo, stars)| Action::Rate(photo, stars)),
        2 => select(ORIGINALS).prop_map(Action::Filter),
        4 => fault.prop_map(Action::NextMessage),
        1 => Just(Action::Restart),
    ]
}

impl Step {
    /// Makes the step name only peers that exist.
    fn wrap_peer_numbers(&mut self, peer_count: usize) {
        match self {
            Step::Peer(peer, _) => *peer %= peer_count,
            Step::Partition(peers) => peers.iter_mut().for_each(|peer| *peer %= peer_count),
            Step::Wait(_) | Step::Heal => {}
        }
    }
}

/// This is how proptest prints a failure: one step a line.
impl fmt::Debug for History {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(formatter, "peers {:?}", self.peers)?;
        for step in &self.steps {
            writeln!(formatter, "  {step:?}")?;
        }
        Ok(())
    }
}
