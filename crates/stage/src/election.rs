//! Chooses the coordinator, the one device that puts the members' acts on the stage in order. By the bully algorithm the
//! connected device with the highest public key wins. "Higher" and "lower" always compare these keys.
//!
//! A device that misses the coordinator becomes a candidate and sends `Election`. Each higher device sends `Answer`, and becomes
//! a candidate itself unless it has a coordinator. A candidate that nobody answers has won. A higher device that comes back takes
//! over.
//!
//! | role | what happens | next role |
//! |---|---|---|
//! | `Idle` | a stage is in use, or the user acts | `Candidate` |
//! | `Follower` | the coordinator falls silent | `Candidate`; `Idle` if none is needed |
//! | `Candidate` | a higher device answers | `AwaitingCoordinator` |
//! | `Candidate` | nobody answers in time | `Coordinator`; first `FetchingEvents` if it lacks events (`takeover.rs`) |
//! | `AwaitingCoordinator` | no coordinator comes in time | `Candidate`, without waiting for those higher devices again |
//! | any | a higher device claims to coordinate | `Follower`, if the claim is believed (`claims.rs`) |
//!
//! `Stage` calls `take_election_step` after each input, for the steps that wait on time, and a `handle_…` method for each message.

use crdt::id::PublicKey;

use crate::Stage;
use crate::limits::*;
use crate::peer::Peer;
use crate::wire::{Message, Standing};

/// This device's part in choosing the coordinator. All times are in the milliseconds of [`Stage::handle`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    /// No stage is in use, as far as this device knows.
    Idle,
    /// Another device coordinates: the one in `Stage::leadership`.
    Follower,
    /// This device is a candidate, and waits for answers of higher devices.
    Candidate { until: u64 },
    /// A higher device answered this candidate, which now waits for a coordinator.
    AwaitingCoordinator { until: u64 },
    /// This device won. It fetches the events that device `source` has and it lacks, until it has as many as `goal` says.
    FetchingEvents { source: PublicKey, goal: Standing, until: u64 },
    /// This device coordinates. Before the time `yields_until` a higher device may take over, and no act is accepted.
    Coordinator { yields_until: u64 },
}

impl Stage {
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
            Role::Coordinator { .. } if !self.is_awake(now) => self.retire(now),
            // The list of events was too full for the event that names this coordinator. A new stage has made room for it.
            Role::Coordinator { .. }
                if self.log.coordinator != Some(self.my_device()) && self.log.has_room() =>
            {
                self.begin_term(now);
            }
            _ => {}
        }
    }

    /// Stops coordinating, because nobody uses the stage any more.
    fn retire(&mut self, now: u64) {
        if self.log.is_open() {
            // Nobody has acted for an hour, so this closes the stage. The device stays awake a little longer: its beats (signs of
            // life) tell devices that miss the event.
            self.decide_turns_and_votes(now);
            self.awake_until = now + AWAKE_MS;
        }
        self.role = Role::Idle;
    }

    /// Becomes a candidate: asks the devices with higher keys to answer.
    pub(crate) fn call_election(&mut self, now: u64) {
        self.role = Role::Candidate { until: now + ANSWER_MS };
        self.awake_until = now + AWAKE_MS;
        self.send(&Message::Election(self.standing()));
    }

    /// Another device has called an election.
    pub(crate) fn handle_election(&mut self, now: u64, from: PublicKey) {
        self.awake_until = now + AWAKE_MS;
        if from < self.my_device() {
            self.answer_lower_candidate(now, from);
        } else if self.peers.get_mut(&from).is_some_and(|peer| peer.admit_as_candidate(now)) {
            self.give_way_to_higher_candidate(now);
        }
    }

    fn answer_lower_candidate(&mut self, now: u64, candidate: PublicKey) {
        self.send(&Message::Answer { to: candidate });
        match self.role {
            Role::Coordinator { .. } => self.send(&Message::Coordinator(self.standing())),
            // The candidate is not our coordinator. That one hears of the candidate too, and reacts itself.
            Role::Follower if !self.follows(&candidate) => {}
            Role::Idle | Role::Follower => self.call_election(now),
            _ => {}
        }
    }

    fn give_way_to_higher_candidate(&mut self, now: u64) {
        // The beat tells the candidate which events this device has, so that it can fetch those that it lacks.
        self.send_beat(now);
        match &mut self.role {
            Role::Coordinator { yields_until } => *yields_until = now + YIELD_MS,
            Role::Candidate { .. } | Role::FetchingEvents { .. } => {
                self.role = Role::AwaitingCoordinator { until: now + WAIT_MS };
            }
            _ => {}
        }
    }

    /// A device answered this one. That counts if this device is a candidate and the other one has a higher key.
    pub(crate) fn handle_answer(&mut self, now: u64, from: PublicKey) {
        let may_coordinate = self.peers.get(&from).is_some_and(|peer| !peer.is_passed_over(now));
        if may_coordinate && from > self.my_device() && matches!(self.role, Role::Candidate { .. }) {
            self.role = Role::AwaitingCoordinator { until: now + WAIT_MS };
        }
    }

    /// Connected devices with a higher key than `lower` that may coordinate.
    pub(crate) fn higher_devices(&self, now: u64, lower: PublicKey) -> impl Iterator<Item = PublicKey> + '_ {
        let may_coordinate = move |peer: &Peer| peer.is_live(now) && !peer.has_penalty(now);
        let higher = self.peers.iter().filter(move |(device, peer)| **device > lower && may_coordinate(peer));
        higher.map(|(device, _)| *device)
    }

    /// A higher device answered, but no coordinator came. Elections go on without the higher devices for a while.
    fn pass_over_higher_devices(&mut self, now: u64) {
        let me = self.my_device();
        // Perhaps there is a coordinator, which this device has ignored because it has seen a newer one. If most members follow
        // that coordinator, so does this device.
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

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use crdt::Author;
    use crdt::id::{AlbumId, BlobHash, Incarnation};
    use crdt::keys::{Certificate, KeyPair};

    use super::*;
    use crate::event::{Entry, EntryKind};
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
