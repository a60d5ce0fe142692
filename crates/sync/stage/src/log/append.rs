//! Checks an event of a stage and appends it to the [`Log`], the list of events that every device keeps.
//!
//! An event arrives as an [`Entry`]. It is a signed act of a member, such as a vote, or a decision of the coordinator: the one
//! device that puts the events in order. Every device makes the same checks, so a coordinator cannot break the rules unnoticed.
//! [`Log::push`] does this in order:
//! 1. It checks the signature of an act, the event's times, and that the list has room.
//! 2. It applies the event to the [`Show`], the state of the stage, which knows the rules for turns and votes.
//! 3. It appends the event, with a hash over it and all events before it.

use std::collections::BTreeSet;

use crdt::id::{Digest, PublicKey, UserId};

use super::{EventFault, ListStart, Log, LoggedEvent};
use crate::act::{MemberAct, VerifiedAct};
use crate::event::{Entry, EntryKind, EventKind, StageEvent};
use crate::limits::NUMBER_MAX;
use crate::show::{Refusal, Show};

impl Log {
    /// Appends the next event. Nothing changes if it has a fault.
    pub(crate) fn push(
        &mut self,
        entry: Entry,
        members: &BTreeSet<UserId>,
    ) -> Result<&StageEvent, EventFault> {
        let act = match &entry.what {
            EntryKind::Act(signed) => Some(signed.verify(self.album).ok_or(EventFault::Invalid)?),
            _ => None,
        };
        self.push_verified(entry, act, members)
    }

    /// Like [`Log::push`], for an event whose signature was checked already. If it is an act, it comes as `act` too.
    pub(super) fn push_verified(
        &mut self,
        entry: Entry,
        act: Option<VerifiedAct>,
        members: &BTreeSet<UserId>,
    ) -> Result<&StageEvent, EventFault> {
        require(entry.lamport > self.last_lamport && entry.lamport.max(entry.at) <= NUMBER_MAX)?;
        // A list without room still takes what ends a turn, a vote or the stage, and the opening of the next stage.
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
            // A new coordinator. Its term, the number of its time in office, must be higher than the last one.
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

    /// Applies an act to the show. An opening begins the list anew: `start` sums up the events before it.
    fn apply_act(&mut self, act: &VerifiedAct, lamport: u64) -> Result<(), Refusal> {
        // No stage may be open, and the act must not be a repetition of one that has counted on the last stage.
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

    /// Whether this act would count now. Nothing changes. The coordinator asks this to learn why it must refuse an act.
    pub(crate) fn check_act(&self, act: &VerifiedAct) -> Result<(), Refusal> {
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
