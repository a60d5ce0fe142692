//! The list of a stage's events, in the one order in which all screens show them.
//!
//! An event is an act of a member, such as a vote, or a decision of the coordinator: the one device that decides this order.
//! Every device keeps a copy of the list, and appends to it with [`Log::push`]. That checks the event, and applies it to the
//! [`Show`], the state of the stage (its image, whose turn it is, the ballots). So a coordinator cannot break the rules unnoticed.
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
//! [`pages`] copies the list between devices.

mod pages;

use std::collections::BTreeSet;

use crdt::id::{AlbumId, Digest, PublicKey, UserId};
use serde::{Deserialize, Serialize};

use crate::act::{MemberAct, VerifiedAct};
use crate::event::{Entry, EntryKind, EventKind, StageEvent};
use crate::limits::{EVENTS_MAX, NUMBER_MAX};
use crate::show::{Refusal, Show};

pub(crate) use pages::Page;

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
    entry: Entry,
    /// The act, if the event is one.
    act: Option<VerifiedAct>,
    /// Hash over this event and all before it.
    chain: Digest,
    event: StageEvent,
}

/// The events since the opening, and the state of the stage that results from them.
#[derive(Debug, Clone)]
pub(crate) struct Log {
    album: AlbumId,
    start: ListStart,
    events: Vec<LoggedEvent>,
    pub show: Option<Show>,
    /// Term of the last coordinator that an event names.
    pub term: u64,
    /// That coordinator.
    pub coordinator: Option<PublicKey>,
    /// Lamport time of the last event.
    pub last_lamport: u64,
}

impl Log {
    pub fn new(album: AlbumId) -> Self {
        Self::begin(album, ListStart::default())
    }

    fn begin(album: AlbumId, start: ListStart) -> Self {
        let (term, coordinator, last_lamport) = (start.term, start.lead, start.lamport);
        Self { album, start, events: Vec::new(), show: None, term, coordinator, last_lamport }
    }

    pub fn is_open(&self) -> bool {
        self.show.as_ref().is_some_and(|show| show.is_open)
    }

    /// How many events there have been, those before the opening included.
    pub fn len(&self) -> u64 {
        self.start.index + self.events.len() as u64
    }

    /// Hash over all events, those before the opening included.
    pub fn chain(&self) -> Digest {
        self.events.last().map_or(self.start.chain, |logged| logged.chain)
    }

    pub fn events(&self) -> impl DoubleEndedIterator<Item = &StageEvent> {
        self.events.iter().map(|logged| &logged.event)
    }

    /// The first of two limits on the list: when it is full, the coordinator accepts only acts that close or open a stage.
    pub fn is_full(&self) -> bool {
        self.events.len() >= EVENTS_MAX
    }

    /// The second limit, which every device enforces. It is higher, to leave room for changes of the coordinator. Without room
    /// the list only takes what ends a turn, a vote or the stage, and the opening of the next stage.
    pub fn has_room(&self) -> bool {
        self.events.len() < 4 * EVENTS_MAX
    }

    /// Appends the next event. Nothing changes if it has a fault.
    pub fn push(&mut self, entry: Entry, members: &BTreeSet<UserId>) -> Result<&StageEvent, EventFault> {
        let act = match &entry.what {
            EntryKind::Act(signed) => Some(signed.verify(self.album).ok_or(EventFault::Invalid)?),
            _ => None,
        };
        self.push_verified(entry, act, members)
    }

    /// Like [`Log::push`], for an event whose signature was checked already. If it is an act, it comes as `act` too.
    fn push_verified(
        &mut self,
        entry: Entry,
        act: Option<VerifiedAct>,
        members: &BTreeSet<UserId>,
    ) -> Result<&StageEvent, EventFault> {
        require(entry.lamport > self.last_lamport && entry.lamport.max(entry.at) <= NUMBER_MAX)?;
        let needs_room = match &act {
            Some(act) => !matches!(act.act, MemberAct::Close {} | MemberAct::Open { .. }),
            None => matches!(entry.what, EntryKind::Lead { .. }),
        };
        require(self.has_room() || !needs_room)?;
        let kind = self.apply_entry(&entry, act.as_ref(), members)?;

        let text = serde_json::to_vec(&entry).expect("plain data has a JSON text");
        let chain =
            Digest(*blake3::Hasher::new().update(&self.chain().0).update(&text).finalize().as_bytes());
        self.last_lamport = entry.lamport;
        let event = StageEvent { lamport: entry.lamport, device: entry.device, at: entry.at, kind };
        self.events.push(LoggedEvent { entry, act, chain, event });
        let logged = self.events.last().expect("just pushed");
        Ok(&logged.event)
    }

    /// Changes the state as an event says, if the rules allow that. Returns what happened.
    fn apply_entry(
        &mut self,
        entry: &Entry,
        act: Option<&VerifiedAct>,
        members: &BTreeSet<UserId>,
    ) -> Result<EventKind, EventFault> {
        match &entry.what {
            EntryKind::Act(_) => {
                let act = act.ok_or(EventFault::Invalid)?;
                require(entry.device == act.device)?;
                if !members.contains(&act.user) {
                    return Err(EventFault::UnknownMember);
                }
                self.apply_act(act, entry.lamport).map_err(|_| EventFault::Invalid)?;
                Ok(EventKind::MemberActed(act.user, act.act.clone()))
            }
            EntryKind::Lead { term } => {
                require(*term > self.term && *term <= NUMBER_MAX)?;
                (self.term, self.coordinator) = (*term, Some(entry.device));
                Ok(EventKind::CoordinatorChanged { term: *term })
            }
            EntryKind::Turn { user } => {
                require(self.show_for_decision(entry.device)?.change_turn(*user))?;
                Ok(EventKind::TurnChanged(*user))
            }
            EntryKind::Decide {} => {
                let show = self.show_for_decision(entry.device)?;
                require(show.end_vote())?;
                let round = show.round.as_ref().ok_or(EventFault::Invalid)?;
                let winner = round.winner.clone();
                let ballots =
                    round.ballots.values().filter(|ballot| Some(*ballot) == winner.as_ref()).count();
                Ok(EventKind::VoteEnded { round: round.number, winner, ballots })
            }
            EntryKind::End {} => {
                require(self.show_for_decision(entry.device)?.close())?;
                Ok(EventKind::StageTimedOut)
            }
        }
    }

    /// The show, to apply a decision of `device` to it. Only the coordinator that the events name may decide.
    ///
    /// In a list without room no event can name a new coordinator, so there any device may. `Stage` still takes events only from
    /// the device that it follows or has asked.
    fn show_for_decision(&mut self, device: PublicKey) -> Result<&mut Show, EventFault> {
        require(Some(device) == self.coordinator || !self.has_room())?;
        self.show.as_mut().ok_or(EventFault::Invalid)
    }

    /// Applies an act to the show. An opening begins the list anew.
    fn apply_act(&mut self, act: &VerifiedAct, lamport: u64) -> Result<(), Refusal> {
        let may_open = self.show.as_ref().is_none_or(|show| !show.is_open && !show.has_counted(act));
        if may_open && let Some(show) = Show::open(act, lamport) {
            self.start = ListStart {
                index: self.len(),
                chain: self.chain(),
                lamport: self.last_lamport,
                term: self.term,
                lead: self.coordinator,
            };
            self.events.clear();
            self.show = Some(show);
            return Ok(());
        }
        self.show.as_mut().ok_or(Refusal::NoStage)?.apply_act(act)
    }

    /// Whether this act would count now.
    pub fn check_act(&self, act: &VerifiedAct) -> Result<(), Refusal> {
        match &self.show {
            Some(show) if show.is_open => show.clone().apply_act(act),
            Some(show) if show.has_counted(act) => Err(Refusal::Repeated),
            _ if matches!(act.act, MemberAct::Open { .. }) => Ok(()),
            _ => Err(Refusal::NoStage),
        }
    }
}

fn require(condition: bool) -> Result<(), EventFault> {
    if condition { Ok(()) } else { Err(EventFault::Invalid) }
}
