//! The live stage: connected members of an album look at one picture together and vote on a style for it.
//!
//! Events go in, actions come out: no clock, no socket, no thread, no random source. So the same code runs in a peer and,
//! many times over, in a simulated world. How to drive it: call [`Stage::handle`] or [`Stage::act`], then [`Stage::poll`] until
//! it is empty; hand back [`Event::Tick`] when [`Stage::next_timer`] is due.
//!
//! One device is the coordinator: it puts the acts of all members in order, and ends turns and votes on time. The bully
//! algorithm (Garcia-Molina, Elections in a Distributed Computing System, 1982) chooses it: the connected device with the
//! highest key wins (`election.rs`). Each coordinator has a term; devices ignore a coordinator of an older term.
//! The coordinator can leave acts out and end a vote early. It cannot act for other members, because acts are signed. Nor can
//! it count votes wrongly or give the turn to the wrong member, because every device checks each event by the same rules
//! (`show.rs`, `log/`).
//!
//! | term | meaning |
//! |---|---|
//! | act | what a member does, such as a vote, signed by the member's device ([`MemberAct`]) |
//! | event | an act that counts, or a decision of the coordinator; all screens show the same list of them ([`StageEvent`]) |
//! | turn | the time in which one member may propose styles |
//! | round | a vote on the styles that were proposed |
//! | beat | a message that says that its sender is still there |
//! | standing | what a device says about itself: whom it follows, and which events it has |
//!
//! This file has the state of [`Stage`] and what the caller sees of it. Its other methods stand by topic:
//!
//! | file | topic |
//! |---|---|
//! | `own_acts.rs` | [`Stage::act`]: sends the acts of this device's user until they count |
//! | `exchange.rs` | receives messages, and fetches missed events |
//! | `role.rs` | this device's role, and its changes with time |
//! | `election.rs`, `claims.rs`, `takeover.rs` | choose the coordinator, follow one, become one |
//! | `penalties.rs` | goes on without a device that should coordinate and does not |
//! | `coordinator.rs` | judges acts, and ends turns and votes |

mod act;
mod claims;
mod coordinator;
mod election;
mod event;
mod exchange;
pub mod limits;
mod log;
mod own_acts;
mod peer;
mod penalties;
mod role;
mod show;
mod takeover;
mod wire;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crdt::Author;
use crdt::id::{AlbumId, PublicKey, UserId};

use coordinator::Phase;
use limits::*;
use log::Log;
use own_acts::PendingAct;
use peer::Peer;
use role::Role;
use wire::{Leadership, Message, Standing};

pub use act::{MemberAct, SignedAct, VerifiedAct};
pub use event::{EventKind, StageEvent};
pub use show::{Refusal, Round, Show};
pub use wire::is_stage;

/// What reaches the stage.
#[derive(Debug, Clone)]
pub enum Event {
    /// A message of a connected device. The link proves that `from` sent it, and its user may read the album now.
    Message {
        /// Who sent it.
        from: PublicKey,
        /// Whose device it is.
        user: UserId,
        /// The payload of the gossip message.
        payload: Vec<u8>,
    },
    /// The link to a device ended.
    LinkDown {
        /// Which one.
        device: PublicKey,
    },
    /// All users who are members of the album, or were.
    Members(BTreeSet<UserId>),
    /// Time passed.
    Tick,
}

/// What the caller must do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action {
    /// Publish this on the album's topic.
    Send(Vec<u8>),
    /// Tell people what happened.
    Tell(StageEvent),
    /// Tell people that this many of the latest events, which were told here, no longer count: the other devices continued
    /// without this one.
    Retract(usize),
    /// Another device is the coordinator now, or there is none.
    CoordinatorChanged(Option<PublicKey>),
    /// An act of [`Stage::act`] counts.
    ActCounted {
        /// The number that [`Stage::act`] returned.
        number: u64,
    },
    /// An act of [`Stage::act`] does not count.
    ActRefused {
        /// The number that [`Stage::act`] returned.
        number: u64,
        /// Why.
        why: Refusal,
    },
    /// A device sent a message or an act that cannot be read. Perhaps its program is newer.
    UnreadableMessage {
        /// Which one.
        from: PublicKey,
    },
    /// A device sent an act that it did not sign itself, or one that is past a limit.
    ForgedAct {
        /// Which one.
        from: PublicKey,
    },
}

/// An album's stage, as one device takes part in it.
pub struct Stage {
    /// This device, and the user whose it is.
    author: Author,
    album: AlbumId,
    /// All users who are members of the album, or were.
    members: BTreeSet<UserId>,
    /// The connected devices that take part.
    peers: BTreeMap<PublicKey, Peer>,
    /// What the caller has not fetched yet.
    actions: VecDeque<Action>,

    // The events.
    log: Log,
    /// The present turn or vote.
    phase: Option<Phase>,
    /// When the phase began.
    phase_since: u64,
    /// When the last act came, by this device's wall clock.
    acted_at: u64,
    /// Earliest time of the next request for events.
    next_request_at: u64,

    // The election.
    role: Role,
    /// The newest coordinator that was accepted, and its term. Older ones are ignored.
    leadership: Leadership,
    /// When the coordinator was last heard.
    coordinator_heard_at: u64,
    /// The coordinator of the last [`Action::CoordinatorChanged`].
    told_coordinator: Option<PublicKey>,
    /// When this device last began a term as coordinator.
    term_begun_at: u64,
    /// Until then this device sends beats, even if no stage is open.
    awake_until: u64,
    next_beat_at: u64,

    // The acts of this device's user.
    /// Acts that do not count yet, the oldest first.
    pending_acts: VecDeque<PendingAct>,
    /// The number of this device's last act.
    last_number: u64,

    // The clocks. All times above, except `acted_at`, are in the milliseconds of `now`.
    /// `now` of the last call.
    last_now: u64,
    /// Wall clock at the last call, milliseconds since 1970.
    wall_ms: u64,
}

impl Stage {
    /// The stage of an album, of which this device has heard nothing yet.
    pub fn new(author: Author, album: AlbumId) -> Self {
        Self {
            author,
            album,
            log: Log::new(album),
            members: BTreeSet::new(),
            peers: BTreeMap::new(),
            role: Role::Idle,
            leadership: Leadership { term: 0, device: None },
            coordinator_heard_at: 0,
            told_coordinator: None,
            pending_acts: VecDeque::new(),
            last_number: 0,
            phase: None,
            phase_since: 0,
            acted_at: 0,
            awake_until: 0,
            next_beat_at: 0,
            next_request_at: 0,
            term_begun_at: 0,
            last_now: 0,
            wall_ms: 0,
            actions: VecDeque::new(),
        }
    }

    /// Handles an event. `now` is in milliseconds since any fixed start, `wall_ms` in milliseconds since 1970. Nothing that a
    /// peer sends makes it fail.
    pub fn handle(&mut self, now: u64, wall_ms: u64, event: Event) {
        self.note_time(now, wall_ms);
        match event {
            Event::Message { from, user, payload } => self.handle_message(now, from, user, &payload),
            Event::LinkDown { device } => {
                self.peers.remove(&device);
                if self.follows(&device) {
                    // The next step of the election finds that the coordinator is silent.
                    self.coordinator_heard_at = 0;
                }
            }
            Event::Members(members) => self.members = members,
            Event::Tick => {}
        }
        self.do_what_is_due(now);
    }

    /// The next thing to do.
    pub fn poll(&mut self) -> Option<Action> {
        self.actions.pop_front()
    }

    /// When [`Event::Tick`] is due, in the milliseconds of `handle`.
    pub fn next_timer(&self) -> Option<u64> {
        let now = self.last_now;
        let role_timer = match self.role {
            Role::Idle => None,
            Role::Follower => Some(self.coordinator_heard_at + SILENT_MS),
            Role::Candidate { until } | Role::AwaitingCoordinator { until } => Some(until),
            Role::FetchingEvents { until, .. } => Some(until.min(self.next_request_at)),
            Role::Coordinator { yields_until } => {
                Some(self.phase_ends_at().unwrap_or(u64::MAX).max(yields_until))
            }
        };
        let beat_timer = self.is_awake(now).then_some(self.next_beat_at);
        let act_timer = self.pending_acts.front().map(|oldest| {
            let resend_at = oldest.sent_at.unwrap_or(now) + RESEND_MS;
            resend_at.min(oldest.begun_at + GIVE_UP_MS)
        });
        // At least 1 ms from now: the last call has done all that was due.
        [role_timer, beat_timer, act_timer].into_iter().flatten().min().map(|at| at.max(now + 1))
    }

    /// What is on the stage; `None` if no stage is open.
    pub fn show(&self) -> Option<&Show> {
        self.log.show.as_ref().filter(|show| show.is_open)
    }

    /// All events since the opening, in the order in which every device shows them.
    pub fn events(&self) -> impl DoubleEndedIterator<Item = &StageEvent> {
        self.log.events()
    }

    /// The current term, and the device that coordinates in it, if one does.
    pub fn coordinator(&self) -> (u64, Option<PublicKey>) {
        let device = match self.role {
            Role::Follower | Role::Coordinator { .. } => self.leadership.device,
            _ => None,
        };
        (self.leadership.term, device)
    }

    /// Milliseconds until the present vote ends.
    pub fn vote_left(&self, now: u64) -> Option<u64> {
        let round = self.show()?.round.as_ref().filter(|round| round.is_open)?;
        Some((self.phase_since + round.vote_ms).saturating_sub(now))
    }

    /// How many devices take part, this one included.
    pub fn present(&self, now: u64) -> usize {
        1 + self.peers.values().filter(|peer| peer.is_live(now)).count()
    }

    /// Does all that time or the last input has made due. Each call of the caller ends with this.
    fn do_what_is_due(&mut self, now: u64) {
        self.take_election_step(now);
        if self.accepts_acts(now) {
            self.decide_turns_and_votes(now);
        }
        self.send_pending_acts(now);
        if self.is_awake(now) && now >= self.next_beat_at {
            self.send_beat(now);
        }
        let (_, coordinator) = self.coordinator();
        if coordinator != self.told_coordinator {
            self.told_coordinator = coordinator;
            self.actions.push_back(Action::CoordinatorChanged(coordinator));
        }
    }

    /// What this device tells others about itself: which coordinator it follows, and which events it has.
    fn standing(&self) -> Standing {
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

    fn my_device(&self) -> PublicKey {
        self.author.certificate.device
    }

    /// Whether that device is the coordinator that this one follows.
    fn follows(&self, device: &PublicKey) -> bool {
        self.role == Role::Follower && self.leadership.device == Some(*device)
    }

    /// Whether this device coordinates, and does not wait for a higher one to take over.
    fn accepts_acts(&self, now: u64) -> bool {
        matches!(self.role, Role::Coordinator { yields_until } if now >= yields_until)
    }

    fn send(&mut self, message: &Message) {
        self.actions.push_back(Action::Send(wire::encode(message)));
    }

    /// Notes the time. While this device slept another one may have taken over, so a coordinator that slept calls an election.
    fn note_time(&mut self, now: u64, wall_ms: u64) {
        self.wall_ms = wall_ms;
        let has_slept = now.saturating_sub(self.last_now) > SILENT_MS;
        self.last_now = now;
        if has_slept {
            match self.role {
                Role::Coordinator { .. } => self.call_election(now),
                Role::Follower => self.coordinator_heard_at = now,
                _ => {}
            }
        }
    }

    /// Whether a stage is open on which somebody acted within `FORGOTTEN_MS`. So a machine that slept for a night does not
    /// bring an old stage back.
    fn is_in_use(&self) -> bool {
        self.log.is_open() && self.wall_ms.saturating_sub(self.acted_at) < FORGOTTEN_MS
    }

    /// Whether this device takes part in elections and sends beats.
    fn is_awake(&self, now: u64) -> bool {
        self.is_in_use() || !self.pending_acts.is_empty() || now < self.awake_until
    }

    fn send_beat(&mut self, now: u64) {
        self.next_beat_at = now + BEAT_MS;
        self.send(&Message::Beat(self.standing()));
    }
}
