//! Decides what to do when another device claims to be the coordinator, the one device that puts the members' acts in order.
//!
//! A coordinator repeats its claim in each beat (its regular sign of life), together with its term: a number that grows with
//! each new coordinator. The device with the highest public key should coordinate; "higher" and "lower" compare these keys.
//! `handle_claim` goes through the cases in this order:
//! 1. The claim is that of the coordinator which this device has accepted already: it is still there.
//! 2. The term is not credible: the claim is ignored.
//! 3. The claimant is lower than this device: this device contests the claim with an election.
//! 4. Otherwise this device follows the claimant, unless a device that is higher still is connected.

use crdt::id::PublicKey;

use crate::Stage;
use crate::limits::{CLAIMS_MAX, JUMP_MAX, PASSED_MS};
use crate::role::Role;
use crate::wire::{Leadership, Standing};

impl Stage {
    /// Device `from` claims to be the coordinator. `standing` has its term, and says which events it has.
    pub(crate) fn handle_claim(&mut self, now: u64, from: PublicKey, standing: &Standing) {
        // A device that has misbehaved is barred for a while. Terms begin at 1.
        if self.peers.get(&from).is_none_or(|peer| peer.is_barred(now)) || standing.term == 0 {
            return;
        }
        let claim = Leadership { term: standing.term, device: Some(from) };
        if claim == self.leadership {
            return self.keep_following(now, from, standing);
        }
        if !self.is_credible(now, claim) {
            return;
        }
        if from < self.my_device() {
            return self.contest_claim(now, from);
        }
        if self.higher_devices(now, from).next().is_some() {
            // A device that is higher still is connected, and will take over.
            return;
        }
        self.follow(now, claim);
        self.catch_up(now, from, standing);
    }

    /// The accepted coordinator was heard again. An election that this device has called itself goes on.
    fn keep_following(&mut self, now: u64, coordinator: PublicKey, standing: &Standing) {
        self.coordinator_heard_at = now;
        if matches!(self.role, Role::Idle | Role::AwaitingCoordinator { .. }) {
            self.role = Role::Follower;
        }
        if self.role == Role::Follower {
            self.catch_up(now, coordinator, standing);
        }
    }

    /// Whether to believe a claim that differs from the one accepted last.
    fn is_credible(&self, now: u64, claim: Leadership) -> bool {
        let is_followed_by_most =
            || self.best_standing(now).is_some_and(|(_, best)| best.leadership() == claim);
        if claim < self.leadership {
            // An older coordinator counts only if most members follow it, and this device has none or one whose term they will never
            // believe.
            let is_too_far_ahead = self.leadership.term > claim.term + JUMP_MAX;
            return (self.role == Role::Idle || is_too_far_ahead) && is_followed_by_most();
        }
        // A term that is far ahead is not believed, unless this device knows no term yet or most members follow it.
        let own_term = self.leadership.term;
        own_term == 0 || claim.term <= own_term + JUMP_MAX || is_followed_by_most()
    }

    /// Calls an election against a lower device, unless one is under way. A device that keeps claiming although this one
    /// coordinates is barred instead: its claims are ignored for a while.
    fn contest_claim(&mut self, now: u64, claimant: PublicKey) {
        let is_coordinator = matches!(self.role, Role::Coordinator { .. });
        if let Some(peer) = self.peers.get_mut(&claimant) {
            peer.failed_claims += u32::from(is_coordinator);
            if peer.failed_claims > CLAIMS_MAX {
                (peer.failed_claims, peer.barred_until) = (0, now + PASSED_MS);
                return;
            }
        }
        if matches!(self.role, Role::Idle | Role::Follower | Role::Coordinator { .. }) {
            self.call_election(now);
        }
    }

    /// Accepts a coordinator, and forgives it the elections in which it did not take over.
    pub(crate) fn follow(&mut self, now: u64, leadership: Leadership) {
        (self.leadership, self.role, self.coordinator_heard_at) = (leadership, Role::Follower, now);
        if let Some(peer) = leadership.device.and_then(|device| self.peers.get_mut(&device)) {
            (peer.passed_until, peer.failed_claims) = (0, 0);
        }
        // Acts that were sent to the previous coordinator are sent again, to this one.
        self.pending_acts.iter_mut().for_each(|act| act.sent_at = None);
        self.next_request_at = 0;
    }
}
