//! What the winner of an election does to become the coordinator, the one device that appends to the stage's list of events.
//!
//! After a partition the devices may have different lists. Each device has told the others its *standing*: which coordinator it
//! follows, and which events it has. From these the winner
//! 1. chooses the list that everybody continues (`best_standing`),
//! 2. fetches that list, if it is not its own (`win_election`; `exchange.rs` receives it),
//! 3. begins a new *term* (`begin_term`). Terms number the coordinators, and devices ignore a coordinator of an older term.

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::{PublicKey, UserId};

use crate::Stage;
use crate::event::{Entry, EntryKind};
use crate::limits::{GATHER_MS, JUMP_MAX, SILENT_MS};
use crate::role::Role;
use crate::wire::{Leadership, Message, Standing};

/// A device that has events, and so a list that could be continued.
struct ListHolder {
    device: PublicKey,
    user: UserId,
    standing: Standing,
}

impl Stage {
    /// This device has won the election: it coordinates, or first fetches the events that it lacks.
    pub(crate) fn win_election(&mut self, now: u64) {
        match self.best_standing(now) {
            Some((source, goal)) if !goal.has_events_of(&self.standing()) => {
                self.role = Role::FetchingEvents { source, goal, until: now + GATHER_MS };
                self.request_events(now, source);
            }
            _ => self.begin_term(now),
        }
    }

    /// The device whose list of events everybody continues, and its standing. `None` if no device has events.
    ///
    /// It is one of the devices that follow the coordinator with most members. So a device that was alone for a while does not
    /// impose its own list. Among these the device wins whose events name the newest term, then the one with most events.
    pub(crate) fn best_standing(&self, now: u64) -> Option<(PublicKey, Standing)> {
        let holders = self.list_holders(now);
        let most_followed = most_followed_coordinator(&holders)?;
        let followers = holders.into_iter().filter(|holder| holder.standing.leadership() == most_followed);
        let me = self.my_device();
        let best = followers.max_by_key(|ListHolder { device, standing, .. }| {
            // Of equal ones this device wins, as it need not fetch its own events.
            (standing.events_term, standing.event_count, *device == me, *device)
        })?;
        Some((best.device, best.standing))
    }

    /// The connected devices that have events, this one included. Those that are barred for misbehaving are left out.
    fn list_holders(&self, now: u64) -> Vec<ListHolder> {
        let own =
            ListHolder { device: self.my_device(), user: self.author.user(), standing: self.standing() };
        let trusted = self.peers.iter().filter(|(_, peer)| peer.is_live(now) && !peer.is_barred(now));
        let others = trusted.filter_map(|(device, peer)| {
            Some(ListHolder { device: *device, user: peer.user, standing: peer.standing? })
        });
        others.chain([own]).filter(|holder| holder.standing.event_count > 0).collect()
    }

    /// Becomes the coordinator, in a term above all that the connected devices have seen, and tells them.
    pub(crate) fn begin_term(&mut self, now: u64) {
        let live = self.peers.values().filter(|peer| peer.is_live(now)).filter_map(|peer| peer.standing);
        let standings: Vec<Standing> = live.chain([self.standing()]).collect();
        let term = highest_believed(self.log.term, standings.iter().map(|it| it.term)) + 1;
        let lamport = highest_believed(self.log.last_lamport, standings.iter().map(|it| it.last_lamport)) + 1;
        let device = self.my_device();
        let (count_before, hash_before) = (self.log.len(), self.log.chain());
        let entry = Entry { lamport, device, at: self.wall_ms, what: EntryKind::Lead { term } };
        self.leadership = Leadership { term, device: Some(device) };
        self.role = Role::Coordinator { yields_until: 0 };
        self.term_begun_at = now;
        // A list that is too full refuses the event. This device coordinates all the same.
        if let Ok(event) = self.log.push(entry, &self.members) {
            let event = event.clone();
            self.report_event(now, event);
        }
        self.send(&Message::Coordinator(self.standing()));
        self.send_events(now, count_before, hash_before);
    }

    /// If most other devices have seen a newer term, they ignore this coordinator. Then it begins a term that is newer still.
    pub(crate) fn renew_term_if_ignored(&mut self, now: u64) {
        let term = self.leadership.term;
        let live: Vec<_> = self.peers.values().filter(|peer| peer.is_live(now)).collect();
        let is_ahead = |standing: &Standing| standing.term > term && standing.term <= term + JUMP_MAX;
        let ahead_count = live.iter().filter(|peer| peer.standing.as_ref().is_some_and(is_ahead)).count();
        // The others need a moment to hear of the term that began last.
        if 2 * ahead_count > live.len() && now >= self.term_begun_at + SILENT_MS / 2 {
            self.begin_term(now);
        }
    }
}

/// The coordinator that most members follow; of equal ones, the newer. A member with several devices counts once for each
/// coordinator.
fn most_followed_coordinator(holders: &[ListHolder]) -> Option<Leadership> {
    let mut followers: BTreeMap<Leadership, BTreeSet<UserId>> = BTreeMap::new();
    for holder in holders {
        followers.entry(holder.standing.leadership()).or_default().insert(holder.user);
    }
    let most_followed = followers.iter().max_by_key(|(leadership, users)| (users.len(), **leadership));
    most_followed.map(|(leadership, _)| *leadership)
}

/// The highest of `own` and the numbers that devices state. A number that is far ahead of `own` is not believed.
fn highest_believed(own: u64, stated: impl Iterator<Item = u64>) -> u64 {
    stated.filter(|number| *number <= own + JUMP_MAX).fold(own, u64::max)
}
