//! Receives *ops*, the signed edits of an album, from a peer: out of a gossip message, or out of the answer to a request.
//!
//! Each op is decoded and handed to the album, which verifies it. The album takes it, refuses it, or lets it wait
//! because it builds on ops that are not here yet. All that are new are then stored, acted on (`changes`) and, if they
//! came by gossip, passed on.
//!
//! A peer may also show an op that this very device has signed and does not know. Then its database is an old copy,
//! such as a restored backup, and it must write under a new id from now on ([`Engine::start_new_life`]).

use std::collections::BTreeMap;
use std::sync::Arc;

use crdt::id::{ActorId, AlbumId, Incarnation, PublicKey};
use crdt::keys::{Domain, verify};
use crdt::op::Op;
use crdt::{Receipt, Trust};
use rand::Rng as _;
use serde_json::value::RawValue;

use crate::changes::EditedBy;
use crate::messages::Fate;
use crate::sync::Reach;
use crate::{Action, Engine, Event};

/// How ops came here.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum OpsFrom {
    /// Published by a peer. What is new here is published on.
    Gossip,
    /// In the answer to a request.
    AntiEntropy,
    /// Out of a vault, a backup or the news about members. Linked peers get a hint, as there may be a whole history.
    NoPeer,
}

/// What came of a peer's ops.
#[derive(Debug, Default)]
pub(crate) struct ReceivedOps {
    /// Number of ops that are new here.
    pub(crate) new_count: usize,
    /// Whether some wait for ops on which they build.
    pub(crate) any_early: bool,
    /// For each *actor* (the id under which a device writes) whose ops came: up to where.
    pub(crate) reached: BTreeMap<ActorId, Reach>,
}

impl Engine {
    /// Receives ops that no peer has sent, such as those in a vault or a backup, and checks them as it would a peer's. They may be
    /// dropped, as on a full disk: the album tells which it knows.
    pub fn receive_without_peer(&mut self, now: u64, album: AlbumId, texts: Vec<String>) {
        let texts = texts.into_iter().filter_map(|text| RawValue::from_string(text).ok()).collect();
        self.receive_ops(now, album, None, texts, OpsFrom::NoPeer);
        self.handle(now, Event::Tick);
    }

    pub(crate) fn receive_ops(
        &mut self,
        now: u64,
        id: AlbumId,
        from: impl Into<Option<PublicKey>>,
        texts: Vec<Box<RawValue>>,
        came_by: OpsFrom,
    ) -> ReceivedOps {
        let (from, mut received) = (from.into(), ReceivedOps::default());
        let note_fate = |engine: &mut Engine, fate| {
            if came_by != OpsFrom::NoPeer {
                engine.note_fate(fate);
            }
        };
        if self.is_receiving_paused {
            note_fate(self, Fate::Refused);
            return received;
        }
        let mut new_ops: Vec<Arc<Op>> = Vec::new();
        let mut is_old_copy = false;
        for text in texts {
            let op = match Op::decode(text.get()) {
                Ok(op) => Arc::new(op),
                Err(refusal) => {
                    note_fate(self, Fate::Refused);
                    self.count_refusal(refusal.kind(), from);
                    continue;
                }
            };
            let Some(replica) = self.albums.get_mut(&id) else { return received };
            received.reached.entry(op.header.actor).or_default().merge(Reach::of(&op, &replica.album));
            let refused_before = replica.album.refused().clone();
            match replica.album.receive(op.clone(), Trust::Verify) {
                // These are the op, and those that had waited for it.
                Receipt::Received(ops) => {
                    note_fate(self, Fate::New);
                    new_ops.extend(ops);
                    self.count_late_refusals(id, refused_before);
                }
                Receipt::Early { .. } => {
                    note_fate(self, Fate::Waiting);
                    received.any_early = true;
                }
                Receipt::Duplicate => {
                    note_fate(self, Fate::Known);
                    continue;
                }
                Receipt::Refused(refusal) => {
                    note_fate(self, Fate::Refused);
                    self.count_refusal(refusal.kind(), from);
                    continue;
                }
            }
            // Only ops that were unknown here get this far.
            is_old_copy |= self.is_signed_by_me(&op);
        }
        if is_old_copy {
            self.start_new_life();
        }
        received.new_count = new_ops.len();
        if !new_ops.is_empty() {
            self.store_and_pass_on(now, id, new_ops, came_by);
        }
        received
    }

    fn store_and_pass_on(&mut self, now: u64, id: AlbumId, new_ops: Vec<Arc<Op>>, came_by: OpsFrom) {
        self.add_to_counter("ops_in", new_ops.len());
        self.persist(id, new_ops.clone());
        self.follow_changes(now, id, &new_ops, EditedBy::Peer);
        match came_by {
            OpsFrom::Gossip => self.publish_or_gather(now, id, new_ops),
            OpsFrom::NoPeer => self.publish_hint(id),
            OpsFrom::AntiEntropy => {}
        }
    }

    /// Counts the ops that had waited and that the album refused once it could check them. It does not report these, so
    /// its counts of refusals are compared with `refused_before`.
    fn count_late_refusals(&mut self, id: AlbumId, refused_before: BTreeMap<&'static str, u64>) {
        let Some(replica) = self.albums.get(&id) else { return };
        let mut new_refusals: Vec<&'static str> = Vec::new();
        for (kind, count) in replica.album.refused() {
            let count_before = refused_before.get(kind).copied().unwrap_or(0);
            new_refusals.extend((count_before..*count).map(|_| *kind));
        }
        // Who sent these ops is no longer known.
        let sender = None;
        new_refusals.into_iter().for_each(|kind| self.count_refusal(kind, sender));
    }

    /// Whether this device signed an op under its present id. The signature is checked here, as an op that waits is not
    /// verified yet. A forged one must not make this device change its id again and again.
    fn is_signed_by_me(&self, op: &Op) -> bool {
        let Some(me) = &self.me else { return false };
        let (author, text) = (&me.author, op.header_text().as_bytes());
        author.actor() == op.header.actor && verify(&author.certificate.device, Domain::Op, text, &op.sig)
    }

    /// Draws a new *incarnation*, the random part of the id under which this device writes. Under the old id it would
    /// give its next ops sequence numbers that the other copy of its database has used already.
    pub(crate) fn start_new_life(&mut self) {
        let incarnation = Incarnation(self.rng.r#gen());
        if let Some(me) = &mut self.me {
            me.author.incarnation = incarnation;
            self.outbox.push(Action::Remember { incarnation });
            self.add_to_counter("own_actor_elsewhere", 1);
        }
    }
}
