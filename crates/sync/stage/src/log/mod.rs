//! The list of a stage's events, in the one order in which all screens show them. On a *stage*, the members of an album look at one
//! picture together and vote on a style for it.
//!
//! An event is an act of a member, such as a vote, or a decision of the coordinator: the one device that decides this order.
//! Every device keeps a copy of the list, a [`Log`], and with it the [`Show`]: the state of the stage that the events lead to (its
//! image, whose turn it is, the ballots).
//!
//! Each event has a hash over itself and all events before it (`chain`), so two devices compare one hash to see whether they
//! show the same events. When a stage is opened, the events before it are forgotten, but their number and hash go on:
//!
//! ```text
//! number:   0 … 41          42        43    44    45
//!           `start`         `events`
//!           (forgotten)     opening   ask   turn  proposal        len() = 46
//! ```
//!
//! This file has the list itself. [`append`] checks a new event and appends it; [`pages`] copies the list between devices.

mod append;
mod pages;

use crdt::id::{AlbumId, Digest, PublicKey};
use serde::{Deserialize, Serialize};

use crate::act::VerifiedAct;
use crate::event::{Entry, StageEvent};
use crate::limits::EVENTS_MAX;
use crate::show::Show;

pub(crate) use pages::Page;

/// The events since the opening, and the state of the stage that results from them.
#[derive(Debug, Clone)]
pub(crate) struct Log {
    album: AlbumId,
    start: ListStart,
    events: Vec<LoggedEvent>,
    /// `None` before the first opening. After a stage is closed, its last state stays here.
    pub show: Option<Show>,
    /// Each new coordinator appends an event with its name and its *term*, a number that grows. This is the last such term.
    pub term: u64,
    /// The coordinator of that term.
    pub coordinator: Option<PublicKey>,
    /// Lamport time (a logical clock) of the last event.
    pub last_lamport: u64,
}

impl Log {
    pub(crate) fn new(album: AlbumId) -> Self {
        Self::begin(album, ListStart::default())
    }

    /// An empty list that follows the events which `start` sums up.
    fn begin(album: AlbumId, start: ListStart) -> Self {
        let (term, coordinator, last_lamport) = (start.term, start.lead, start.lamport);
        Self { album, start, events: Vec::new(), show: None, term, coordinator, last_lamport }
    }

    pub(crate) fn is_open(&self) -> bool {
        self.show.as_ref().is_some_and(|show| show.is_open)
    }

    /// How many events there have been, those before the opening included.
    pub(crate) fn len(&self) -> u64 {
        self.start.index + self.events.len() as u64
    }

    /// Hash over all events, those before the opening included.
    pub(crate) fn chain(&self) -> Digest {
        self.events.last().map_or(self.start.chain, |logged| logged.chain)
    }

    pub(crate) fn events(&self) -> impl DoubleEndedIterator<Item = &StageEvent> {
        self.events.iter().map(|logged| &logged.event)
    }

    /// The first of two limits on the list: when it is full, the coordinator accepts only acts that close or open a stage.
    pub(crate) fn is_full(&self) -> bool {
        self.events.len() >= EVENTS_MAX
    }

    /// The second limit, which every device enforces. It is higher, to leave room for changes of the coordinator. Without room
    /// the list only takes what ends a turn, a vote or the stage, and the opening of the next stage.
    pub(crate) fn has_room(&self) -> bool {
        self.events.len() < 4 * EVENTS_MAX
    }
}

/// What came before the first event of a list.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ListStart {
    /// How many events there were. So it is the number of the first event of the list.
    pub index: u64,
    /// Hash over them.
    pub chain: Digest,
    /// Lamport time of the last one.
    pub lamport: u64,
    /// Term of the last coordinator that they name. Terms number the coordinators.
    pub term: u64,
    /// That coordinator.
    pub lead: Option<PublicKey>,
}

impl Default for ListStart {
    fn default() -> Self {
        Self { index: 0, chain: Digest([0; 32]), lamport: 0, term: 0, lead: None }
    }
}

/// Why an event was not accepted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum EventFault {
    /// This device does not know yet that its author is a member.
    UnknownMember,
    /// No honest coordinator sends it.
    Invalid,
}

#[derive(Debug, Clone)]
struct LoggedEvent {
    /// The event as it travels between devices.
    entry: Entry,
    /// The act with its signature checked, if the event is an act.
    act: Option<VerifiedAct>,
    /// Hash over this event and all before it.
    chain: Digest,
    /// The event as screens show it.
    event: StageEvent,
}
