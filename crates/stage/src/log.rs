//! The events of a stage, in the one order in which all screens show them: Lamport time, then device.
//!
//! The coordinator decides this order. Each event has a hash over itself and all events before it (`chain`), so two devices
//! compare one hash to see whether they show the same events. When a stage is opened, a new list begins.
//!
//! An [`Entry`] is an event as it travels, a [`StageEvent`] the same as people read it.

use std::collections::BTreeSet;

use crdt::id::{AlbumId, Digest, PublicKey, UserId};
use serde::{Deserialize, Serialize};

use crate::act::{MemberAct, SignedAct, VerifiedAct};
use crate::limits::{EVENTS_BYTES, EVENTS_MAX, NUMBER_MAX};
use crate::show::{Refusal, Show};

/// An event as it travels.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Entry {
    /// Lamport time: higher than any that the coordinator had seen.
    pub lamport: u64,
    /// Whose event: the member's device, or the coordinator.
    pub device: PublicKey,
    /// Wall clock of the coordinator, milliseconds since 1970; for people only.
    pub at: u64,
    pub what: EntryKind,
}

/// What an [`Entry`] says.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum EntryKind {
    /// A member acted.
    Act(SignedAct),
    /// `device` coordinates from now on.
    Lead { term: u64 },
    /// The right to propose went to somebody, or to nobody.
    Turn { user: Option<UserId> },
    /// The vote ended.
    Decide {},
    /// Nobody did anything for an hour, so the stage closes.
    End {},
}

/// An event as screens show it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StageEvent {
    /// Lamport time.
    pub lamport: u64,
    /// Whose event: the member's device, or the coordinator.
    pub device: PublicKey,
    /// Wall clock of the coordinator, milliseconds since 1970.
    pub at: u64,
    /// What happened.
    pub kind: EventKind,
}

/// What happened.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EventKind {
    /// A member acted.
    MemberActed(UserId, MemberAct),
    /// The device coordinates from now on.
    CoordinatorChanged {
        /// Its term.
        term: u64,
    },
    /// Who may propose now.
    TurnChanged(Option<UserId>),
    /// The vote ended.
    VoteEnded {
        /// Of which round.
        round: u64,
        /// What won; none without a ballot.
        winner: Option<String>,
        /// Ballots for it.
        ballots: usize,
    },
    /// Nobody did anything for an hour, so the stage was closed.
    StageTimedOut,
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
    /// Term of the last coordinator that they name.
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

    /// Whether there are so many events that only the act that closes the stage is still accepted.
    pub fn is_full(&self) -> bool {
        self.events.len() >= EVENTS_MAX
    }

    /// Whether there is room for changes of the coordinator. Without it the list only takes what ends a turn, a vote or the stage, and
    /// the opening of the next stage.
    pub fn has_room(&self) -> bool {
        self.events.len() < 4 * EVENTS_MAX
    }

    /// The hash over all events before this number, if it is still known.
    fn chain_before(&self, number: u64) -> Option<Digest> {
        let index = usize::try_from(number.checked_sub(self.start.index)?).ok()?;
        match index {
            0 => Some(self.start.chain),
            _ => self.events.get(index - 1).map(|logged| logged.chain),
        }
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
        let require = |condition: bool| if condition { Ok(()) } else { Err(EventFault::Invalid) };
        require(entry.lamport > self.last_lamport && entry.lamport.max(entry.at) <= NUMBER_MAX)?;
        let has_room = self.has_room();
        let needs_room = match &act {
            Some(act) => !matches!(act.act, MemberAct::Close {} | MemberAct::Open { .. }),
            None => matches!(entry.what, EntryKind::Lead { .. }),
        };
        require(has_room || !needs_room)?;
        // Without room no event can name a new coordinator. `Stage` takes events only from the device that it follows or has asked.
        let is_of_coordinator = !has_room || Some(entry.device) == self.coordinator;
        let show = self.show.as_mut();
        let kind = match (&entry.what, &act) {
            (EntryKind::Act(_), Some(act)) => {
                require(entry.device == act.device)?;
                if !members.contains(&act.user) {
                    return Err(EventFault::UnknownMember);
                }
                self.apply_act(act, entry.lamport).map_err(|_| EventFault::Invalid)?;
                EventKind::MemberActed(act.user, act.act.clone())
            }
            (EntryKind::Lead { term }, _) => {
                require(*term > self.term && *term <= NUMBER_MAX)?;
                (self.term, self.coordinator) = (*term, Some(entry.device));
                EventKind::CoordinatorChanged { term: *term }
            }
            (EntryKind::Turn { user }, _) => {
                require(is_of_coordinator && show.is_some_and(|show| show.change_turn(*user)))?;
                EventKind::TurnChanged(*user)
            }
            (EntryKind::Decide {}, _) => {
                let show = show.filter(|_| is_of_coordinator).ok_or(EventFault::Invalid)?;
                require(show.end_vote())?;
                let round = show.round.as_ref().ok_or(EventFault::Invalid)?;
                let winner = round.winner.clone();
                let ballots =
                    round.ballots.values().filter(|ballot| Some(*ballot) == winner.as_ref()).count();
                EventKind::VoteEnded { round: round.number, winner, ballots }
            }
            (EntryKind::End {}, _) => {
                require(is_of_coordinator && show.is_some_and(Show::close))?;
                EventKind::StageTimedOut
            }
            (EntryKind::Act(_), None) => return Err(EventFault::Invalid),
        };
        let text = serde_json::to_vec(&entry).expect("plain data has a JSON text");
        let chain =
            Digest(*blake3::Hasher::new().update(&self.chain().0).update(&text).finalize().as_bytes());
        self.last_lamport = entry.lamport;
        let event = StageEvent { lamport: entry.lamport, device: entry.device, at: entry.at, kind };
        self.events.push(LoggedEvent { entry, act, chain, event });
        let logged = self.events.last().expect("just pushed");
        Ok(&logged.event)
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

    /// The events from number `from` on, as many as fit into one message. `after` is the asker's hash over the events before
    /// them; if ours is another, the page begins with the opening.
    pub fn page(&self, from: u64, after: Digest) -> Page {
        let (start, from, after) = match self.chain_before(from) == Some(after) {
            true => (None, from, after),
            false => (Some(self.start.clone()), self.start.index, self.start.chain),
        };
        let first = usize::try_from(from - self.start.index).unwrap_or(usize::MAX);
        let mut bytes = 0;
        let entries = self.events.iter().skip(first).map(|logged| logged.entry.clone()).take_while(|entry| {
            bytes += serde_json::to_vec(entry).map_or(0, |text| text.len());
            bytes <= EVENTS_BYTES
        });
        Page { start, from, after, entries: entries.collect() }
    }

    /// Takes over the events of another device. Where ours differ, they are replaced.
    pub fn merge(&mut self, page: Page, members: &BTreeSet<UserId>) -> MergeReport {
        // A list that begins elsewhere than ours replaces it.
        let new_list = match page.start {
            Some(start) if start.index != page.from || start.chain != page.after => {
                return MergeReport { fault: Some(EventFault::Invalid), ..MergeReport::default() };
            }
            Some(start) if self.chain_before(start.index) != Some(start.chain) => {
                Some(Self::begin(self.album, start))
            }
            _ if self.chain_before(page.from) != Some(page.after) => {
                return MergeReport { has_gap: true, ..MergeReport::default() };
            }
            _ => None,
        };
        let mut report = MergeReport::default();
        let mut entries = page.entries.into_iter().peekable();
        if let Some(new_list) = new_list {
            // A list that begins after ours drops nothing: the next stage was opened.
            report.dropped_count = if new_list.start.index < self.len() { self.events.len() } else { 0 };
            *self = new_list;
        } else {
            // Events that are the same on both devices stay as they are.
            let mut index = usize::try_from(page.from - self.start.index).unwrap_or(usize::MAX);
            while let Some(entry) = entries.peek()
                && self.events.get(index).is_some_and(|logged| logged.entry == *entry)
            {
                entries.next();
                index += 1;
            }
            if entries.peek().is_some() && index < self.events.len() {
                report.dropped_count = self.events.len() - index;
                self.truncate(index, members);
            }
        }
        for entry in entries {
            match self.push(entry, members) {
                Ok(event) => report.new_events.push(event.clone()),
                Err(fault) => {
                    report.fault = Some(fault);
                    break;
                }
            }
        }
        report
    }

    /// Keeps only the first `count` events. They are applied anew, which gives the show that they lead to.
    fn truncate(&mut self, count: usize, members: &BTreeSet<UserId>) {
        let events = std::mem::take(&mut self.events);
        *self = Self::begin(self.album, self.start.clone());
        for LoggedEvent { entry, act, .. } in events.into_iter().take(count) {
            // These events were accepted before, so their authors were members, even if they no longer are.
            let authors = act.iter().map(|act| act.user).chain(members.iter().copied()).collect();
            if self.push_verified(entry, act, &authors).is_err() {
                return;
            }
        }
    }
}

/// Some events in their order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Page {
    /// What came before the first event; `None` if the asker has the events before this page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub start: Option<ListStart>,
    /// Number of the first event.
    pub from: u64,
    /// Hash over all events before it.
    pub after: Digest,
    pub entries: Vec<Entry>,
}

/// What [`Log::merge`] made of a [`Page`].
#[derive(Debug, Default)]
pub(crate) struct MergeReport {
    /// Events that are new here.
    pub new_events: Vec<StageEvent>,
    /// Events that were shown here and do not count any more.
    pub dropped_count: usize,
    /// Why the rest of the page was not accepted.
    pub fault: Option<EventFault>,
    /// Whether the page does not continue ours: events between are missing, or ours before it are others.
    pub has_gap: bool,
}
