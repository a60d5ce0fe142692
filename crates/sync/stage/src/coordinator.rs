//! The work of the coordinator: the one device that decides in which order things happen on the stage.
//!
//! It appends two kinds of events to the stage's list, and sends each to all devices at once:
//! - Acts of members, such as votes. `handle_act` checks who sent one, `judge_act` whether the rules allow it now.
//! - Its own decisions, when their time has come (`decide_turns_and_votes`). Members take turns: one of them, the performer, may
//!   propose recipes, and then all vote on these.

use crdt::id::{PublicKey, UserId};

use crate::act::{MemberAct, SignedAct};
use crate::event::{Entry, EntryKind};
use crate::limits::{LAST_WORD_MS, TURN_MS};
use crate::show::Refusal;
use crate::wire::Message;
use crate::{Action, Stage};

/// The present turn or vote. Every device notes when this changes, so a new coordinator knows how long it has lasted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Phase {
    /// The number of the open vote.
    round: Option<u64>,
    /// Who may propose.
    performer: Option<UserId>,
}

impl Stage {
    /// Handles an act that another device sent.
    pub(crate) fn handle_act(&mut self, now: u64, from: PublicKey, signed: SignedAct) {
        // A device sends only acts that it signed itself.
        if signed.device() != from {
            return self.actions.push_back(Action::ForgedAct { from });
        }
        let Some(act) = signed.verify(self.album) else {
            return self.actions.push_back(match signed.is_of_newer_program() {
                true => Action::UnreadableMessage { from },
                false => Action::ForgedAct { from },
            });
        };
        if let Err(why) = self.judge_act(now, signed)
            && why != Refusal::Repeated
        {
            self.send(&Message::Refused { to: from, number: act.number, why });
        }
    }

    /// Appends an act to the events, or refuses it. [`Refusal::Repeated`] means that it is an event already: the device sent it again.
    pub(crate) fn judge_act(&mut self, now: u64, signed: SignedAct) -> Result<(), Refusal> {
        let act = signed.verify(self.album).ok_or(Refusal::Form)?;
        if self.log.is_full() && !matches!(act.act, MemberAct::Close {} | MemberAct::Open { .. }) {
            return Err(Refusal::TooMany);
        }
        self.log.check_act(&act)?;
        if self.append_event(now, act.device, EntryKind::Act(signed)) { Ok(()) } else { Err(Refusal::Form) }
    }

    /// Appends each decision that is due: it ends turns and votes whose time is over, gives the turn to the next who waits for it,
    /// and closes a stage on which nobody has acted for an hour.
    pub(crate) fn decide_turns_and_votes(&mut self, now: u64) {
        let device = self.my_device();
        loop {
            let Some(show) = self.show() else { return };
            let is_voting = show.round.as_ref().is_some_and(|round| round.is_open);
            let is_over = self.phase_ends_at().is_some_and(|end| now >= end);
            let is_next_turn_due = match show.performer {
                Some(_) => is_over,
                None => !show.queue.is_empty(),
            };
            let decision = if !self.is_in_use() {
                EntryKind::End {}
            } else if is_voting && (is_over || self.have_all_voted()) {
                EntryKind::Decide {}
            } else if !is_voting && is_next_turn_due {
                EntryKind::Turn { user: show.queue.first().copied() }
            } else {
                return;
            };
            if !self.append_event(now, device, decision) {
                return;
            }
        }
    }

    /// Whether each member who is here has voted, and has had a moment to change their mind. It needs no timer: beats come oftener.
    /// A device that is silent counts until its link ends, since a busy computer or a gap in the Wi-Fi must not cost a vote.
    fn have_all_voted(&self) -> bool {
        let Some(round) = self.show().and_then(|show| show.round.as_ref()) else { return false };
        let others = self.peers.values().map(|peer| peer.user);
        self.wall_ms.saturating_sub(self.acted_at) >= LAST_WORD_MS
            && others.chain([self.author.user()]).all(|user| round.ballots.contains_key(&user))
    }

    /// Appends an event and sends it to all. `false` if it does not fit those before it.
    fn append_event(&mut self, now: u64, device: PublicKey, what: EntryKind) -> bool {
        let (count_before, hash_before) = (self.log.len(), self.log.chain());
        let entry = Entry { lamport: self.log.last_lamport + 1, device, at: self.wall_ms, what };
        let Ok(event) = self.log.push(entry, &self.members) else { return false };
        let event = event.clone();
        self.report_event(now, event);
        self.send_events(now, count_before, hash_before);
        true
    }

    /// The phase that the events lead to. `None` if no stage is open.
    pub(crate) fn current_phase(&self) -> Option<Phase> {
        let show = self.show()?;
        let round = show.round.as_ref().filter(|round| round.is_open);
        Some(Phase { round: round.map(|round| round.number), performer: show.performer })
    }

    /// When the coordinator has to end the present turn or vote.
    pub(crate) fn phase_ends_at(&self) -> Option<u64> {
        let show = self.show()?;
        match &show.round {
            Some(round) if round.is_open => Some(self.phase_since + round.vote_ms),
            _ if show.performer.is_some() => Some(self.phase_since + TURN_MS),
            _ => None,
        }
    }
}
