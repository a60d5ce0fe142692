//! The messages that devices send each other about an album's live stage, and their encoding (docs/internals/protocol.md §17).
//!
//! One device, the coordinator, puts the members' acts (such as votes) into a list of events, which all others copy. The messages
//! choose the coordinator, bring acts to it, and spread its events. Each is published to all connected devices of the album, as
//! JSON: `{"v":1,"kind":"stage","say":{"answer":{"to":…}}}`.

use crdt::id::{Digest, PublicKey};
use serde::{Deserialize, Serialize};

use crate::act::SignedAct;
use crate::limits::{DEPTH_MAX, MESSAGE_BYTES_MAX, NUMBER_MAX};
use crate::log::Page;
use crate::show::Refusal;

/// A coordinator and its term, a number that grows with each new coordinator. The newer of two is the greater one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Leadership {
    pub term: u64,
    pub device: Option<PublicKey>,
}

/// Which events a device has, and which coordinator it follows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Standing {
    /// Term of the last coordinator that the device accepted, which may be itself; 0 if there was none yet.
    pub term: u64,
    /// That coordinator.
    pub lead: Option<PublicKey>,
    /// Term of the last coordinator that its events name.
    #[serde(rename = "of")]
    pub events_term: u64,
    /// How many events it has.
    #[serde(rename = "len")]
    pub event_count: u64,
    /// Hash over them.
    pub chain: Digest,
    /// Lamport time of the last event.
    #[serde(rename = "clock")]
    pub last_lamport: u64,
}

impl Standing {
    pub(crate) fn leadership(&self) -> Leadership {
        Leadership { term: self.term, device: self.lead }
    }

    fn is_sound(&self) -> bool {
        let numbers = [self.term, self.events_term, self.event_count, self.last_lamport];
        numbers.into_iter().all(|number| number <= NUMBER_MAX)
    }

    /// Whether both have the same events.
    pub(crate) fn has_events_of(&self, other: &Standing) -> bool {
        (self.event_count, self.chain) == (other.event_count, other.chain)
    }
}

/// What one device tells the others. All of them get every message, also one that is meant for one device (`to`, `of`).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Message {
    /// A sign of life. From the coordinator it also says that it still coordinates.
    Beat(Standing),
    /// Of a candidate: asks the devices with higher keys to answer (bully algorithm).
    Election(Standing),
    /// To a candidate: a device with a higher key is here, and becomes a candidate itself unless it has a coordinator.
    Answer { to: PublicKey },
    /// The sender is the coordinator.
    Coordinator(Standing),
    /// To the coordinator: an act to append to the events.
    Do(SignedAct),
    /// To a device whose act does not count.
    Refused { to: PublicKey, number: u64, why: Refusal },
    /// Asks device `of` for its events from number `from` on. `after` is the asker's hash over the events before them.
    Want { of: PublicKey, from: u64, after: Digest },
    /// Events; `phase_ms` is how long the present turn or vote has lasted.
    Events { term: u64, phase_ms: u64, page: Page },
}

#[derive(Serialize, Deserialize)]
struct Payload<M> {
    v: u64,
    kind: String,
    say: M,
}

/// Whether a gossip payload is about a stage. Only its first bytes are read.
pub fn is_stage(payload: &[u8]) -> bool {
    const PREFIX: &[u8] = br#"{"v":1,"kind":"stage","#;
    payload.starts_with(PREFIX)
}

pub(crate) fn encode(message: &Message) -> Vec<u8> {
    let payload = Payload { v: 1, kind: "stage".to_owned(), say: message };
    serde_json::to_vec(&payload).expect("plain data has a JSON text")
}

/// Reads a gossip payload. `None` if it is malformed, past a limit, or not about a stage.
pub(crate) fn decode(payload: &[u8]) -> Option<Message> {
    let text = std::str::from_utf8(payload).ok().filter(|text| text.len() <= MESSAGE_BYTES_MAX)?;
    crdt::text::check_depth(text, DEPTH_MAX).ok()?;
    let Payload::<Message> { v, kind, say: message } = serde_json::from_str(text).ok()?;
    if v != 1 || kind != "stage" {
        return None;
    }
    let is_sound = match &message {
        Message::Beat(standing) | Message::Election(standing) | Message::Coordinator(standing) => {
            standing.is_sound()
        }
        Message::Events { term, phase_ms, page } => {
            let start = page.start.as_ref();
            let start_numbers = start.map_or([0; 3], |start| [start.index, start.lamport, start.term]);
            let mut numbers = [*term, *phase_ms, page.from].into_iter().chain(start_numbers);
            numbers.all(|number| number <= NUMBER_MAX)
        }
        Message::Want { from, .. } => *from <= NUMBER_MAX,
        Message::Answer { .. } | Message::Do(_) | Message::Refused { .. } => true,
    };
    is_sound.then_some(message)
}
