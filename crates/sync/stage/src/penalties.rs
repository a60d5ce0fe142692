//! Keeps a faulty device from blocking the choice of the *coordinator*, the one device that puts the members' acts in order.
//!
//! The connected device with the highest public key should coordinate; "higher" and "lower" compare these keys. If that device does
//! not do its job, the others would wait for it for ever. So it gets one of two penalties, each for [`PASSED_MS`]:
//! - It is *passed over* if no coordinator came after an election. Elections no longer wait for it.
//! - It is *barred* if it sent wrong events, or not those that it promised. It is not accepted as coordinator.

use crdt::id::PublicKey;

use crate::Stage;
use crate::limits::PASSED_MS;
use crate::peer::Peer;
use crate::role::Role;
use crate::wire::Leadership;

impl Stage {
    /// This device gave way to a higher one in an election, but no coordinator came in time. Unless it has only overlooked the
    /// coordinator, it passes over all higher devices and calls the election again.
    pub(crate) fn handle_missing_coordinator(&mut self, now: u64) {
        match self.overlooked_coordinator(now) {
            Some(leadership) => self.follow(now, leadership),
            None => self.pass_over_higher_devices(now),
        }
    }

    /// The coordinator that most members follow, if it is a higher device and not the one that this device accepted last.
    ///
    /// Each new coordinator has a higher number, its *term*, and a device ignores coordinators of older terms. So a device that has
    /// seen a newer term than the others, say while it was cut off from them, overlooks their coordinator.
    fn overlooked_coordinator(&self, now: u64) -> Option<Leadership> {
        // A standing is what a device says about itself. The best one is of a device that follows the same coordinator as most.
        let (_, standing) = self.best_standing(now)?;
        let most_followed = standing.leadership();
        let coordinator = most_followed.device?;
        let is_higher = self.higher_devices(now, self.my_device()).any(|device| device == coordinator);
        (is_higher && most_followed != self.leadership).then_some(most_followed)
    }

    fn pass_over_higher_devices(&mut self, now: u64) {
        let inactive_devices: Vec<PublicKey> = self.higher_devices(now, self.my_device()).collect();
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

    /// Connected devices with a higher key than `lower` that have no penalty.
    pub(crate) fn higher_devices(&self, now: u64, lower: PublicKey) -> impl Iterator<Item = PublicKey> + '_ {
        let may_coordinate = move |peer: &Peer| peer.is_live(now) && !peer.has_penalty(now);
        let higher = self.peers.iter().filter(move |(device, peer)| **device > lower && may_coordinate(peer));
        higher.map(|(device, _)| *device)
    }
}
