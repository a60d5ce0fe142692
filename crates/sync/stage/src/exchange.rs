//! Receives the messages of other devices, and keeps this device's list of events the same as the coordinator's.
//!
//! The coordinator is the one device that puts the members' acts, such as votes, in order; each act then is an event.
//! `handle_message` is the entry point: it limits how much a device may send, and passes each message to its handler.
//!
//! The coordinator sends each new event to all. A device that has missed some catches up:
//! 1. The coordinator's beat (its regular sign of life) has the number of its events and a hash over them. If ours differ,
//!    `catch_up` asks for the rest with `Want`.
//! 2. The coordinator answers with a page of `Events` (`send_events`).
//! 3. `handle_events` merges the page into our list, and `report_event` tells the caller of each new event.
//!
//! A device that has won an election fetches the events that it lacks in the same way, before it begins to coordinate.

use crdt::id::{Digest, PublicKey, UserId};

use crate::event::{EventKind, StageEvent};
use crate::limits::*;
use crate::log::{EventFault, Page};
use crate::peer::Peer;
use crate::role::Role;
use crate::wire::{Message, Standing, decode};
use crate::{Action, Stage};

impl Stage {
    /// Handles a message of another device. One that has sent too many is not listened to.
    pub(crate) fn handle_message(&mut self, now: u64, from: PublicKey, user: UserId, payload: &[u8]) {
        let is_one_too_many = !self.peers.contains_key(&from) && self.peers.len() >= PEERS_MAX;
        if from == self.my_device() || is_one_too_many {
            return;
        }
        let peer = self.peers.entry(from).or_insert(Peer::new(user, now));
        if !peer.budget.pay(now) {
            return;
        }
        let Some(message) = decode(payload) else {
            self.actions.push_back(Action::UnreadableMessage { from });
            return;
        };
        (peer.last_heard, peer.user) = (now, user);
        match &message {
            Message::Beat(standing) | Message::Coordinator(standing) | Message::Election(standing) => {
                peer.standing = Some(*standing);
            }
            Message::Want { .. } => peer.budget.left = peer.budget.left.saturating_sub(WANT_COST),
            _ => {}
        }
        self.dispatch(now, from, message);
    }

    /// Passes a message to its handler. Every device gets every message, so those that are meant for another one are dropped.
    fn dispatch(&mut self, now: u64, from: PublicKey, message: Message) {
        match message {
            Message::Beat(standing) | Message::Coordinator(standing) => {
                // A device that names itself as its coordinator claims to be the coordinator.
                if standing.lead == Some(from) {
                    self.handle_claim(now, from, &standing);
                }
                if matches!(self.role, Role::Coordinator { .. }) {
                    self.renew_term_if_ignored(now);
                }
            }
            Message::Election(_) => self.handle_election(now, from),
            Message::Answer { to } if to == self.my_device() => self.handle_answer(now, from),
            Message::Do(signed) if self.accepts_acts(now) => self.handle_act(now, from, signed),
            Message::Refused { to, number, why } if to == self.my_device() && self.follows(&from) => {
                self.finish_act(number, Err(why));
            }
            Message::Want { of, from: index, after } if of == self.my_device() => {
                self.send_events(now, index, after);
            }
            Message::Events { term, phase_ms, page } => self.handle_events(now, from, term, phase_ms, page),
            _ => {}
        }
    }

    /// Asks the coordinator for events if its list is not the same as the one here.
    pub(crate) fn catch_up(&mut self, now: u64, coordinator: PublicKey, standing: &Standing) {
        if !standing.has_events_of(&self.standing()) && now >= self.next_request_at {
            self.request_events(now, coordinator);
        }
    }

    /// Asks a device for the events after those that are here.
    pub(crate) fn request_events(&mut self, now: u64, source: PublicKey) {
        self.next_request_at = now + WANT_MS;
        self.send(&Message::Want { of: source, from: self.log.len(), after: self.log.chain() });
    }

    /// Sends the events from number `from` on. `after` is the hash over those before them.
    pub(crate) fn send_events(&mut self, now: u64, from: u64, after: Digest) {
        let page = self.log.page(from, after);
        if !page.entries.is_empty() {
            let phase_ms = now.saturating_sub(self.phase_since).min(NUMBER_MAX);
            self.send(&Message::Events { term: self.leadership.term, phase_ms, page });
        }
    }

    /// Takes over the events that another device sent. `phase_ms` is how long the present turn or vote has lasted there.
    fn handle_events(&mut self, now: u64, from: PublicKey, term: u64, phase_ms: u64, page: Page) {
        // Events count from two senders only: the device that this one fetches them from after it won, and the coordinator.
        let is_source = matches!(self.role, Role::FetchingEvents { source, .. } if source == from);
        // Each new coordinator begins a new term. What was sent in another term does not count.
        let is_coordinator = self.follows(&from) && term == self.leadership.term;
        if !is_source && !is_coordinator {
            return;
        }
        let merged = self.log.merge(page, &self.members);
        if merged.dropped_count > 0 {
            self.actions.push_back(Action::Retract(merged.dropped_count));
        }
        let has_new_events = !merged.new_events.is_empty();
        for event in merged.new_events {
            self.report_event(now, event);
        }
        if has_new_events {
            self.phase_since = now.saturating_sub(phase_ms);
        }
        // The other fault, `UnknownMember`, is not the sender's. This device asks for the rest again at the sender's next beat.
        if merged.fault == Some(EventFault::Invalid) {
            return self.bar_device(now, from);
        }
        if merged.has_gap && now >= self.next_request_at {
            self.request_events(now, from);
        }
        if let Role::FetchingEvents { goal, until, .. } = self.role {
            if self.log.len() >= goal.event_count {
                self.begin_term(now);
            } else if has_new_events && now < until {
                self.request_events(now, from);
            }
        }
    }

    /// Tells the caller of an event. Notes if a new turn or vote begins with it, and if it is an act that this device waits for.
    pub(crate) fn report_event(&mut self, now: u64, event: StageEvent) {
        let phase = self.current_phase();
        if phase != self.phase {
            (self.phase, self.phase_since) = (phase, now);
        }
        if let EventKind::MemberActed(_, act) = &event.kind {
            self.acted_at = self.wall_ms;
            self.awake_until = now + AWAKE_MS;
            let is_own = event.device == self.my_device();
            let pending = self.pending_acts.front().filter(|pending| is_own && pending.act == *act);
            if let Some(number) = pending.map(|pending| pending.number) {
                self.finish_act(number, Ok(()));
            }
        }
        self.actions.push_back(Action::Tell(event));
    }
}
