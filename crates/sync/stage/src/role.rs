//! This device's [`Role`] on a stage, and the changes of role that come with time.
//!
//! On a *stage*, the members of an album look at one picture together and vote on a style for it. One device, the *coordinator*,
//! puts their acts (such as votes) into a list of events, which all others copy. The connected device with the highest public key
//! should be the coordinator; "higher" compares these keys.
//!
//! `Stage` calls `take_election_step` after each input and each tick. It makes these changes:
//!
//! | role | what happens | next role |
//! |---|---|---|
//! | `Idle` | a stage is in use, or the user acts | `Candidate` |
//! | `Follower` | the coordinator falls silent | `Candidate`; `Idle` if no coordinator is needed |
//! | `Candidate` | no higher device answers in time | `Coordinator`; first `FetchingEvents` if it lacks events |
//! | `AwaitingCoordinator` | no coordinator comes in time | usually `Candidate` again (`penalties.rs`) |
//! | `FetchingEvents` | the events do not come in time | `Candidate` again |
//! | `Coordinator` | nobody uses the stage any more | `Idle` |
//!
//! Messages of other devices change the role too: see `election.rs` and `claims.rs`.

use crdt::id::PublicKey;

use crate::Stage;
use crate::limits::{AWAKE_MS, SILENT_MS};
use crate::wire::Standing;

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
        // A stage is in use if it is open and somebody has acted on it within the last hour (`FORGOTTEN_MS`).
        let needs_coordinator = self.is_in_use() || !self.pending_acts.is_empty();
        match self.role {
            Role::Idle if needs_coordinator => self.call_election(now),
            Role::Follower if now >= self.coordinator_heard_at + SILENT_MS => match needs_coordinator {
                true => self.call_election(now),
                false => self.role = Role::Idle,
            },
            Role::Candidate { until } if now >= until => self.win_election(now),
            Role::AwaitingCoordinator { until } if now >= until => self.handle_missing_coordinator(now),
            // The device did not send the events that it claimed to have. It is barred for a while, and a new election begins.
            Role::FetchingEvents { source, until, .. } if now >= until => self.bar_device(now, source),
            Role::FetchingEvents { source, .. } if now >= self.next_request_at => {
                self.request_events(now, source);
            }
            // A device is awake while it needs a coordinator, and for some seconds after the last act or election.
            Role::Coordinator { .. } if !self.is_awake(now) => self.retire(now),
            Role::Coordinator { .. } if self.can_record_own_term() => self.begin_term(now),
            _ => {}
        }
    }

    /// Whether the event that names this device as the coordinator is missing, and can be appended now.
    ///
    /// A new coordinator begins its term (its time in office) with that event. If the list has no room, the device coordinates
    /// without it. The opening of the next stage empties the list, so there is room again then.
    fn can_record_own_term(&self) -> bool {
        self.log.coordinator != Some(self.my_device()) && self.log.has_room()
    }

    /// Stops coordinating, because nobody uses the stage any more.
    fn retire(&mut self, now: u64) {
        if self.log.is_open() {
            // The stage is open but not in use, so the decision that is due is to close it.
            self.decide_turns_and_votes(now);
            // An awake device sends signs of life, even when it is idle. They tell devices that missed the closing.
            self.awake_until = now + AWAKE_MS;
        }
        self.role = Role::Idle;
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
    use crate::limits::TURN_MS;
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
