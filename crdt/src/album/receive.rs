//! How an op, a member's signed edit, enters an album (docs/internals/protocol.md §2, Receipt).
//!
//! Each op names the ops that its author had received last, its *parents*. These, their parents and so on are its *past*.
//! Ops may arrive in any order, but the album takes each only after its past. [`Album::receive`] does this:
//!
//! 1. It drops an op that is here already.
//! 2. It checks what needs no past: the album's id and the signatures.
//! 3. If a parent is missing, it puts the op aside to wait.
//! 4. Otherwise it checks the op against its past (`admit`), adds it to the graph, and has its rights judged (`judge`).
//! 5. It repeats steps 2 to 4 for the ops that waited for this one.

use std::sync::Arc;

use super::Album;
use crate::admit;
use crate::change::Change;
use crate::fact::{Fact, Role};
use crate::fail_if;
use crate::graph::OpNumber;
use crate::header::OpRef;
use crate::id::{AlbumId, UserId};
use crate::op::{Op, Refusal, check_certificate, check_signature};
use crate::waiting::WaitingOp;

/// Where an op comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Trust {
    /// From a peer: its signatures are verified.
    Verify,
    /// From this replica's own store, where it was verified before it was written, or verified by the
    /// caller: signatures are not checked again.
    Stored,
}

/// What became of an op.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Receipt {
    /// The ops received: this one, and after it those that had waited for it, in causal order.
    Received(Vec<Arc<Op>>),
    /// It waits for its past.
    Early {
        /// The parents that are not here. If there are none, it waits for the album's first op (*genesis*).
        missing: Vec<OpRef>,
    },
    /// Received before.
    Duplicate,
    /// It is refused for ever.
    Refused(Refusal),
}

impl Album {
    /// Receives an op: at once, later when its past is here, or never.
    pub fn receive(&mut self, op: Arc<Op>, trust: Trust) -> Receipt {
        if self.graph.find(&op.hash).is_some() {
            return Receipt::Duplicate;
        }
        let is_verified = trust == Trust::Stored;
        let receipt = self.receive_one(op, is_verified);
        let Receipt::Received(mut received) = receipt else { return receipt };
        // The ops that wait no longer. This is a stack and not a recursion, since a chain of them may be thousands long.
        let mut freed = self.take_waiting_for(&received);
        while let Some(WaitingOp { op, is_verified, .. }) = freed.pop() {
            if let Receipt::Received(more) = self.receive_one(op, is_verified) {
                freed.extend(self.take_waiting_for(&more));
                received.extend(more);
            }
        }
        Receipt::Received(received)
    }

    fn take_waiting_for(&mut self, received: &[Arc<Op>]) -> Vec<WaitingOp> {
        received.iter().flat_map(|op| self.waiting.take_waiting_for(op)).collect()
    }

    /// Steps 2 to 4 for one op. `is_verified` says whether its signatures are verified already.
    fn receive_one(&mut self, op: Arc<Op>, is_verified: bool) -> Receipt {
        let is_verified = match self.check_without_past(&op, is_verified) {
            Ok(is_verified) => is_verified,
            Err(refusal) => return self.refuse(refusal),
        };
        let missing = admit::missing_parents(&self.graph, &op);
        if self.waiting.contains(&op.hash) {
            return Receipt::Early { missing };
        }
        let is_early = !missing.is_empty() || (self.genesis.is_none() && !op.is_genesis());
        if is_early {
            self.waiting.insert(op, is_verified, missing.first());
            return Receipt::Early { missing };
        }
        match self.admit(&op) {
            Ok(()) => Receipt::Received(vec![op]),
            Err(refusal) => self.refuse(refusal),
        }
    }

    /// Checks the album's id and the signatures. Returns whether the signatures are verified now. They are not if the
    /// author's key is still unknown; then the op has to wait anyway, and comes through here again.
    fn check_without_past(&self, op: &Op, is_verified: bool) -> Result<bool, Refusal> {
        // A genesis names no album: its own hash is the album's id.
        let album = op.header.album.unwrap_or(AlbumId(op.hash.0));
        fail_if(album != self.id, Refusal::Album)?;
        if is_verified {
            return Ok(true);
        }
        // The key that signs stands in the *intro*, which only an author's first op has.
        let known_intro =
            || self.graph.actor(&op.header.actor).map(|actor| self.graph.actors[actor as usize].intro);
        let Some(intro) = op.header.intro.or_else(known_intro) else { return Ok(false) };
        check_signature(&intro.device, op.header_text(), &op.sig)?;
        check_certificate(&op.header)?;
        Ok(true)
    }

    /// Adds an op whose past is here, if that past allows it, and judges it.
    fn admit(&mut self, op: &Op) -> Result<(), Refusal> {
        let grants_of = |user: &UserId| self.grants_received.get(user).map_or(&[][..], Vec::as_slice);
        let checked_op = admit::check_op(&self.graph, op, self.owner(), grants_of)?;
        let number = self.graph.add_op(op, checked_op);
        let user = self.graph.user_of(number);
        if op.is_genesis() {
            self.genesis = Some(number);
            self.rights.owner = Some(user);
        }
        self.rights.member(user).ops.push(number);
        self.rights.note_stated_roles(&self.graph, number);
        for text in &op.facts {
            self.note_grant(number, &text.fact);
        }
        // A new op counts as *held*, kept but without effect, until it is judged valid.
        self.held_ops += 1;
        self.judge_ops(number);
        let node = self.graph.node(number);
        if !node.valid && (node.fact_count > 0 || !node.removed_facts().is_empty()) {
            self.changes.push(Change::Held { header: node.hash });
        }
        Ok(())
    }

    /// If this fact of a received op gives a user a role, notes the op in `grants_received`.
    pub(crate) fn note_grant(&mut self, op: OpNumber, fact: &Fact) {
        if let Fact::Grant { user, role, .. } | Fact::Role { user, role, .. } = fact
            && *role != Role::None
        {
            self.grants_received.entry(*user).or_default().push(op);
        }
    }

    fn refuse(&mut self, refusal: Refusal) -> Receipt {
        debug_assert!(Refusal::KINDS.contains(&refusal.kind()), "{refusal:?}");
        *self.refused.entry(refusal.kind()).or_default() += 1;
        Receipt::Refused(refusal)
    }
}
