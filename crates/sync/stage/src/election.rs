//! The messages of an election. It chooses the *coordinator*: the one device that puts the acts of an album's members in order
//! while they vote on a picture together. By the bully algorithm, the connected device with the highest public key wins. "Higher"
//! and "lower" always compare these keys.
//!
//! 1. A device that misses the coordinator becomes a candidate and sends `Election` (`call_election`).
//! 2. Each higher device sends `Answer`, and becomes a candidate itself unless it has a coordinator (`answer_lower_candidate`).
//!    Each lower device gives way (`give_way_to_higher_candidate`).
//! 3. A candidate that gets an answer waits for a higher device to become the coordinator (`handle_answer`).
//! 4. A candidate that gets none has won. `role.rs` notices that, like everything else that waits on time.
//!
//! `exchange.rs` calls the `handle_…` methods. `now` is in milliseconds.

use crdt::id::PublicKey;

use crate::Stage;
use crate::limits::{ANSWER_MS, AWAKE_MS, WAIT_MS, YIELD_MS};
use crate::role::Role;
use crate::wire::Message;

impl Stage {
    /// Becomes a candidate: asks the devices with higher keys to answer.
    pub(crate) fn call_election(&mut self, now: u64) {
        self.role = Role::Candidate { until: now + ANSWER_MS };
        // While a device is awake, it sends beats: regular signs of life with its standing.
        self.awake_until = now + AWAKE_MS;
        // The standing says which coordinator this device follows, and which events it has.
        self.send(&Message::Election(self.standing()));
    }

    /// Another device has called an election.
    pub(crate) fn handle_election(&mut self, now: u64, from: PublicKey) {
        self.awake_until = now + AWAKE_MS;
        if from < self.my_device() {
            self.answer_lower_candidate(now, from);
            return;
        }
        // A higher device that calls elections again and again, and never takes over, is ignored for a while.
        let may_take_over = self.peers.get_mut(&from).is_some_and(|peer| peer.admit_as_candidate(now));
        if may_take_over {
            self.give_way_to_higher_candidate(now);
        }
    }

    fn answer_lower_candidate(&mut self, now: u64, candidate: PublicKey) {
        self.send(&Message::Answer { to: candidate });
        match self.role {
            Role::Coordinator { .. } => self.send(&Message::Coordinator(self.standing())),
            // This device follows another one, which hears the candidate too and reacts itself.
            Role::Follower if !self.follows(&candidate) => {}
            // There is no coordinator, or the candidate was the coordinator and has given that up.
            Role::Idle | Role::Follower => self.call_election(now),
            // This device takes part in an election already.
            Role::Candidate { .. } | Role::AwaitingCoordinator { .. } | Role::FetchingEvents { .. } => {}
        }
    }

    fn give_way_to_higher_candidate(&mut self, now: u64) {
        // The beat tells the candidate which events this device has, so that it can fetch those that it lacks.
        self.send_beat(now);
        match &mut self.role {
            // It accepts no acts for a moment, so that the candidate can take over with all events.
            Role::Coordinator { yields_until } => *yields_until = now + YIELD_MS,
            Role::Candidate { .. } | Role::FetchingEvents { .. } => {
                self.role = Role::AwaitingCoordinator { until: now + WAIT_MS };
            }
            _ => {}
        }
    }

    /// A device answered this one. That counts if this device is a candidate and the other one has a higher key.
    pub(crate) fn handle_answer(&mut self, now: u64, from: PublicKey) {
        // A device is passed over for a while if it should have become the coordinator and did not (`penalties.rs`).
        let may_coordinate = self.peers.get(&from).is_some_and(|peer| !peer.is_passed_over(now));
        if may_coordinate && from > self.my_device() && matches!(self.role, Role::Candidate { .. }) {
            self.role = Role::AwaitingCoordinator { until: now + WAIT_MS };
        }
    }
}
