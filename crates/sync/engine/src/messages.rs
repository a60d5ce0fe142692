//! Describes single messages between this device and its peers, for people who watch them (`net --follow`). Every message that
//! `traffic` counts is one [`Message`], so the sizes of these add up to its totals.

use std::collections::BTreeMap;

use crdt::FactId;
use crdt::id::{AlbumId, PublicKey};
use crdt::op::Op;
use serde_json::value::RawValue;

use crate::Engine;
use crate::traffic::Kind;

/// How many ops of one message are named.
const NAMED_OPS_MAX: usize = 4;

/// One gossip message, one request, or one frame of an answer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Message {
    /// Whether it was received. Otherwise it was sent.
    pub is_incoming: bool,
    /// The other device.
    pub peer: PublicKey,
    /// What it is for.
    pub kind: Kind,
    /// Its size, without frames and encryption.
    pub bytes: usize,
    /// `gossip`, `answer`, or the name of a request.
    pub name: &'static str,
    /// The album that it is about, if that is known.
    pub album: Option<AlbumId>,
    /// Its first ops, each with its first fact and its last seq. What a peer sends is not verified yet.
    pub ops: Vec<(FactId, u64)>,
    /// How many ops it has in all.
    pub op_count: usize,
    /// What became of it. A fate of ops has their number, and any other has 1.
    pub fates: BTreeMap<Fate, usize>,
}

/// What became of a message, or of one of its ops.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fate {
    /// The op was not here before.
    New,
    /// The op was here already.
    Known,
    /// The op builds on one that is not here.
    Waiting,
    /// The op or the message is not allowed, is unreadable, or cannot be stored now.
    Refused,
    /// The op is another device's, and was passed on.
    Forwarded,
    /// The message was dropped on purpose (`loss`).
    Lost,
    /// Its number shows that an earlier message of this sender did not arrive.
    Gap,
    /// Its hash shows that the sender has other ops than this device.
    Differs,
}

impl Fate {
    /// Its name, as people see it.
    pub fn word(self) -> &'static str {
        match self {
            Fate::New => "new",
            Fate::Known => "known",
            Fate::Waiting => "waiting",
            Fate::Refused => "refused",
            Fate::Forwarded => "forwarded",
            Fate::Lost => "lost",
            Fate::Gap => "gap",
            Fate::Differs => "differs",
        }
    }
}

impl Message {
    /// The name of a gossip message.
    pub const GOSSIP: &str = "gossip";
    /// The name of a frame of an answer.
    pub const ANSWER: &str = "answer";

    /// A message from a peer.
    pub fn received(peer: PublicKey, kind: Kind, name: &'static str, bytes: usize) -> Self {
        let (ops, fates) = (Vec::new(), BTreeMap::new());
        Message { is_incoming: true, peer, kind, bytes, name, album: None, ops, op_count: 0, fates }
    }

    /// A message to a peer.
    pub fn sent(peer: PublicKey, kind: Kind, name: &'static str, bytes: usize) -> Self {
        Message { is_incoming: false, ..Message::received(peer, kind, name, bytes) }
    }

    /// The same message, with its album.
    #[must_use]
    pub fn about(self, album: AlbumId) -> Self {
        Message { album: Some(album), ..self }
    }

    pub(crate) fn add_op(&mut self, op: &Op) {
        self.op_count += 1;
        if self.ops.len() < NAMED_OPS_MAX {
            let first_fact = FactId { actor: op.header.actor, seq: op.header.first, header: op.hash };
            self.ops.push((first_fact, op.last_seq()));
        }
    }

    /// As [`Message::add_op`], for all ops of the message. Only those that are named are decoded.
    pub(crate) fn set_ops(&mut self, texts: &[Box<RawValue>]) {
        for op in texts.iter().take(NAMED_OPS_MAX).filter_map(|text| Op::decode(text.get()).ok()) {
            self.add_op(&op);
        }
        self.op_count = texts.len();
    }

    pub(crate) fn add_fate(&mut self, fate: Fate) {
        *self.fates.entry(fate).or_default() += 1;
    }
}

impl Engine {
    /// Returns the messages since the last call, and says whether the next ones are to be kept. None are at first.
    pub fn take_messages(&mut self, is_watched: bool) -> Vec<Message> {
        std::mem::replace(&mut self.watched_messages, is_watched.then(Vec::new)).unwrap_or_default()
    }

    /// Counts a message, and keeps it if somebody watches.
    pub(crate) fn count_message(&mut self, message: Message) {
        self.traffic.count(&message);
        if let Some(messages) = &mut self.watched_messages {
            messages.push(message);
        }
    }

    /// The message that was counted last, so that more can be said of it. `None` if nobody watches.
    pub(crate) fn last_message(&mut self) -> Option<&mut Message> {
        self.watched_messages.as_mut()?.last_mut()
    }

    /// Notes what became of the gossip or the frame that is being handled. Messages may have been sent since it came.
    pub(crate) fn note_fate(&mut self, fate: Fate) {
        let mut messages = self.watched_messages.iter_mut().flatten();
        if let Some(message) = messages.rfind(|message| message.is_incoming) {
            message.add_fate(fate);
        }
    }
}
