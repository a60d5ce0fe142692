//! Who coordinates: the bully algorithm, with terms.
//!
//! A device that misses the coordinator becomes a candidate and sends `election`. Each device with a higher key sends `answer`
//! and becomes a candidate itself, unless it has a coordinator. A candidate that nobody answers has won: it fetches the events
//! that it lacks, and sends `coordinator`. A higher device that comes back takes over.

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::{PublicKey, UserId};

use crate::limits::*;
use crate::log::{Entry, EntryKind};
use crate::wire::{Leadership, Message, Standing};
use crate::{Peer, Role, Stage, is_live};

impl Stage {
    /// What this device tells others about itself: which coordinator it follows, and which events it has.
    pub(crate) fn standing(&self) -> Standing {
        let Leadership { term, device } = self.leadership;
        Standing {
            term,
            lead: device,
            events_term: self.log.term,
            event_count: self.log.len(),
            chain: self.log.chain(),
            last_lamport: self.log.last_lamport,
        }
    }

    /// Takes the next step in choosing the coordinator, if one is due.
    pub(crate) fn take_election_step(&mut self, now: u64) {
        let needs_coordinator = self.is_in_use() || !self.pending_acts.is_empty();
        match self.role {
            Role::Idle if needs_coordinator => self.call_election(now),
            Role::Follower if now >= self.coordinator_heard_at + SILENT_MS => match needs_coordinator {
                true => self.call_election(now),
                false => self.role = Role::Idle,
            },
            Role::Candidate { until } if now >= until => self.win_election(now),
            Role::AwaitingCoordinator { until } if now >= until => self.pass_over_higher_devices(now),
            // The device did not send the events that it claimed to have. Another one may have them.
            Role::FetchingEvents { source, until, .. } if now >= until => self.bar_device(now, source),
            Role::FetchingEvents { source, .. } if now >= self.next_request_at => {
                self.request_events(now, source);
            }
            Role::Coordinator { .. } if !self.is_awake(now) => {
                if self.log.is_open() {
                    // Nobody has acted for an hour, so this closes the stage. The beats that follow tell it to devices that miss
                    // the event.
                    self.decide_turns_and_votes(now);
                    self.awake_until = now + AWAKE_MS;
                }
                self.role = Role::Idle;
            }
            // The list had no room for the term of this coordinator. Since the next stage was opened, it has.
            Role::Coordinator { .. }
                if self.log.coordinator != Some(self.my_device()) && self.log.has_room() =>
            {
                self.begin_term(now);
            }
            _ => {}
        }
    }

    /// Becomes a candidate: asks the devices with higher keys to answer.
    pub(crate) fn call_election(&mut self, now: u64) {
        self.role = Role::Candidate { until: now + ANSWER_MS };
        self.awake_until = now + AWAKE_MS;
        self.send(&Message::Election(self.standing()));
    }

    /// Another device is a candidate.
    pub(crate) fn handle_election(&mut self, now: u64, from: PublicKey) {
        self.awake_until = now + AWAKE_MS;
        if from < self.my_device() {
            self.send(&Message::Answer { to: from });
            match self.role {
                Role::Coordinator { .. } => self.send(&Message::Coordinator(self.standing())),
                // The coordinator hears of the candidate too, and reacts itself.
                Role::Follower if !self.follows(&from) => {}
                Role::Idle | Role::Follower => self.call_election(now),
                _ => {}
            }
        } else if self.peers.get_mut(&from).is_some_and(|peer| may_take_over(peer, now)) {
            // The candidate has to know which events this device has.
            self.send_beat(now);
            match &mut self.role {
                Role::Coordinator { yields_until } => *yields_until = now + YIELD_MS,
                Role::Candidate { .. } | Role::FetchingEvents { .. } => {
                    self.role = Role::AwaitingCoordinator { until: now + WAIT_MS };
                }
                _ => {}
            }
        }
    }

    /// A device answered this one. That counts if this device is a candidate and the other one has a higher key.
    pub(crate) fn handle_answer(&mut self, now: u64, from: PublicKey) {
        let may_coordinate = self.peers.get(&from).is_some_and(|peer| now >= peer.passed_until);
        if may_coordinate && from > self.my_device() && matches!(self.role, Role::Candidate { .. }) {
            self.role = Role::AwaitingCoordinator { until: now + WAIT_MS };
        }
    }

    /// A device claims to be the coordinator.
    pub(crate) fn handle_claim(&mut self, now: u64, from: PublicKey, standing: &Standing) {
        let claim = Leadership { term: standing.term, device: Some(from) };
        if self.peers.get(&from).is_none_or(|peer| now < peer.barred_until) || standing.term == 0 {
            return;
        }
        if claim == self.leadership {
            self.coordinator_heard_at = now;
            if matches!(self.role, Role::Idle | Role::AwaitingCoordinator { .. }) {
                self.role = Role::Follower;
            }
            if self.role == Role::Follower {
                self.catch_up(now, from, standing);
            }
            return;
        }
        let own_term = self.leadership.term;
        let is_followed_by_most =
            || self.best_standing(now).is_some_and(|(_, best)| best.leadership() == claim);
        let is_credible = match claim < self.leadership {
            // An older coordinator counts only if this device has none, and most members follow that one.
            true => self.role == Role::Idle && is_followed_by_most(),
            // A term that is far ahead is not believed, unless most members follow it.
            false => own_term == 0 || standing.term <= own_term + JUMP_MAX || is_followed_by_most(),
        };
        if !is_credible {
            return;
        }
        if from < self.my_device() {
            // In the bully algorithm a lower device gives way to this one. One that keeps claiming is ignored for a while.
            let is_coordinator = matches!(self.role, Role::Coordinator { .. });
            if let Some(peer) = self.peers.get_mut(&from) {
                peer.failed_claims += u32::from(is_coordinator);
                if peer.failed_claims > CLAIMS_MAX {
                    (peer.failed_claims, peer.barred_until) = (0, now + PASSED_MS);
                    return;
                }
            }
            if matches!(self.role, Role::Idle | Role::Follower | Role::Coordinator { .. }) {
                self.call_election(now);
            }
            return;
        }
        if self.higher_devices(now, from).next().is_some() {
            // A device that is higher still is connected, and will take over.
            return;
        }
        self.follow(now, claim);
        self.catch_up(now, from, standing);
    }

    /// Accepts a coordinator.
    fn follow(&mut self, now: u64, leadership: Leadership) {
        (self.leadership, self.role, self.coordinator_heard_at) = (leadership, Role::Follower, now);
        if let Some(peer) = leadership.device.and_then(|device| self.peers.get_mut(&device)) {
            (peer.passed_until, peer.failed_claims) = (0, 0);
        }
        // Acts that were sent to the previous coordinator are sent again, to this one.
        self.pending_acts.iter_mut().for_each(|act| act.sent_at = None);
        self.next_request_at = 0;
    }

    /// Connected devices with a higher key than `lower` that may coordinate.
    fn higher_devices(&self, now: u64, lower: PublicKey) -> impl Iterator<Item = PublicKey> + '_ {
        let may_coordinate =
            move |peer: &Peer| is_live(peer, now) && now >= peer.passed_until.max(peer.barred_until);
        let higher = self.peers.iter().filter(move |(device, peer)| **device > lower && may_coordinate(peer));
        higher.map(|(device, _)| *device)
    }

    /// The device whose list of events everybody continues. Devices that follow the same coordinator are a party. The party
    /// with most members wins; of equal ones, that with the newer coordinator. In it, the device wins whose events name the
    /// newest term, then the one with most events. So a device that was alone for a while does not impose its own list.
    fn best_standing(&self, now: u64) -> Option<(PublicKey, Standing)> {
        let own = (self.my_device(), self.author.user(), self.standing());
        let live = self.peers.iter().filter(|(_, peer)| is_live(peer, now) && now >= peer.barred_until);
        let others = live.filter_map(|(device, peer)| Some((*device, peer.user, peer.standing?)));
        let candidates: Vec<(PublicKey, UserId, Standing)> =
            others.chain([own]).filter(|(_, _, standing)| standing.event_count > 0).collect();
        let mut parties: BTreeMap<Leadership, BTreeSet<UserId>> = BTreeMap::new();
        for (_, user, standing) in &candidates {
            parties.entry(standing.leadership()).or_default().insert(*user);
        }
        let (largest_party, _) =
            parties.iter().max_by_key(|(leadership, users)| (users.len(), **leadership))?;
        let in_party =
            candidates.into_iter().filter(|(_, _, standing)| standing.leadership() == *largest_party);
        let me = self.my_device();
        let best = in_party.max_by_key(|(device, _, standing)| {
            // Of equal ones this device wins, as it need not fetch its own events.
            (standing.events_term, standing.event_count, *device == me, *device)
        });
        best.map(|(device, _, standing)| (device, standing))
    }

    /// No higher device answered, so this one has won: it coordinates, or first fetches the events that it lacks.
    fn win_election(&mut self, now: u64) {
        match self.best_standing(now) {
            Some((source, goal)) if !goal.has_events_of(&self.standing()) => {
                self.role = Role::FetchingEvents { source, goal, until: now + GATHER_MS };
                self.request_events(now, source);
            }
            _ => self.begin_term(now),
        }
    }

    /// Becomes the coordinator, in a term above all that the connected devices have seen.
    pub(crate) fn begin_term(&mut self, now: u64) {
        let live = self.peers.values().filter(|peer| is_live(peer, now)).filter_map(|peer| peer.standing);
        let standings: Vec<Standing> = live.chain([self.standing()]).collect();
        // A number that is far ahead of that in the own events is not believed.
        let highest_believed = |own: u64, number_of: fn(&Standing) -> u64| {
            let believed = standings.iter().map(number_of).filter(|number| *number <= own + JUMP_MAX);
            believed.max().unwrap_or(own).max(own)
        };
        let term = highest_believed(self.log.term, |standing| standing.term) + 1;
        let lamport = highest_believed(self.log.last_lamport, |standing| standing.last_lamport) + 1;
        let device = self.my_device();
        let (from, after) = (self.log.len(), self.log.chain());
        let entry = Entry { lamport, device, at: self.wall_ms, what: EntryKind::Lead { term } };
        self.leadership = Leadership { term, device: Some(device) };
        self.role = Role::Coordinator { yields_until: 0 };
        self.term_begun_at = now;
        if let Ok(event) = self.log.push(entry, &self.members) {
            let event = event.clone();
            self.report_event(now, event);
        }
        self.send(&Message::Coordinator(self.standing()));
        self.send_events(now, from, after);
    }

    /// If most other devices have seen a newer term, they ignore this coordinator. Then it begins a term that is newer still.
    pub(crate) fn renew_term_if_ignored(&mut self, now: u64) {
        let term = self.leadership.term;
        let live: Vec<_> = self.peers.values().filter(|peer| is_live(peer, now)).collect();
        let is_ahead = |standing: &Standing| standing.term > term && standing.term <= term + JUMP_MAX;
        let ahead_count = live.iter().filter(|peer| peer.standing.as_ref().is_some_and(is_ahead)).count();
        // The others need a moment to hear of the term that began last.
        if 2 * ahead_count > live.len() && now >= self.term_begun_at + SILENT_MS / 2 {
            self.begin_term(now);
        }
    }

    /// A higher device answered, but no coordinator came. Elections go on without the higher devices for a while.
    fn pass_over_higher_devices(&mut self, now: u64) {
        let me = self.my_device();
        // The others may follow a coordinator whose term is older than the newest one seen here.
        if let Some((_, standing)) = self.best_standing(now)
            && let Some(coordinator) = standing.lead
            && self.higher_devices(now, me).any(|device| device == coordinator)
            && standing.leadership() != self.leadership
        {
            return self.follow(now, standing.leadership());
        }
        let inactive_devices: Vec<PublicKey> = self.higher_devices(now, me).collect();
        for device in inactive_devices {
            if let Some(peer) = self.peers.get_mut(&device) {
                peer.passed_until = now + PASSED_MS;
            }
        }
        self.call_election(now);
    }

    /// A device sent wrong events, or not those that it claimed to have: it is not accepted as coordinator for a while.
    pub(crate) fn bar_device(&mut self, now: u64, device: PublicKey) {
        if let Some(peer) = self.peers.get_mut(&device) {
            peer.barred_until = now + PASSED_MS;
        }
        let is_source = matches!(self.role, Role::FetchingEvents { source, .. } if source == device);
        if is_source || self.leadership.device == Some(device) {
            self.call_election(now);
        }
    }
}

/// Whether this higher device may take over. Counts the try: one that is a candidate again and again, and never coordinates, is
/// ignored for a while.
fn may_take_over(peer: &mut Peer, now: u64) -> bool {
    if now < peer.passed_until.max(peer.barred_until) {
        return false;
    }
    peer.failed_claims += 1;
    if peer.failed_claims > CLAIMS_MAX {
        (peer.failed_claims, peer.passed_until) = (0, now + PASSED_MS);
        return false;
    }
    true
}

#[cfg(test)]
mod tests {
    use crdt::Author;
    use crdt::id::{AlbumId, BlobHash, Incarnation};
    use crdt::keys::{Certificate, KeyPair};

    use super::*;
    use crate::log::Log;
    use crate::{Event, MemberAct};

    /// Lets milliseconds pass.
    fn run(stage: &mut Stage, ms: u64) {
        let start = stage.last_now;
        for now in (start + 100..=start + ms).step_by(100) {
            stage.handle(now, now, Event::Tick);
        }
    }

    fn act(stage: &mut Stage, act: MemberAct) {
        let now = stage.last_now;
        stage.act(now, now, act).unwrap();
        run(stage, 1_000);
    }

    #[test]
    fn a_full_list_of_events_still_takes_the_end_of_a_turn_and_of_the_stage_and_the_next_opening() {
        let (root, device) = (KeyPair::from_seed(&[1; 32]), KeyPair::from_seed(&[2; 32]));
        let other_device = root.public();
        let certificate = Certificate::issue(&root, &device.public());
        let author = Author { device, certificate, incarnation: Incarnation([0; 16]) };
        let me = author.user();
        let mut stage = Stage::new(author, AlbumId([7; 32]));
        stage.handle(0, 0, Event::Members(BTreeSet::from([me])));
        let open = || MemberAct::Open { image: BlobHash([1; 32]), name: "sunset.jpg".into() };
        let performer = |stage: &Stage| stage.show().unwrap().performer;
        act(&mut stage, open());
        act(&mut stage, MemberAct::Ask {});
        assert_eq!(performer(&stage), Some(me));

        let next_term = |log: &Log| Entry {
            lamport: log.last_lamport + 1,
            device: other_device,
            at: 0,
            what: EntryKind::Lead { term: log.term + 1 },
        };
        while stage.log.has_room() {
            let entry = next_term(&stage.log);
            stage.log.push(entry, &stage.members).unwrap();
        }
        let entry = next_term(&stage.log);
        assert!(stage.log.push(entry, &stage.members).is_err());

        run(&mut stage, TURN_MS);
        assert_eq!(performer(&stage), None);
        act(&mut stage, MemberAct::Close {});
        assert!(stage.show().is_none());
        act(&mut stage, open());
        act(&mut stage, MemberAct::Ask {});
        assert_eq!(performer(&stage), Some(me));
    }
}
