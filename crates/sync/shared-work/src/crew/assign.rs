//! Chooses which device makes which part of a result. The [`Crew`] calls `assign_parts` after each event.
//!
//! A device that can take more gets the first part that nobody makes (`unassigned_part`). If there is none and the device is idle,
//! it takes over a part that only waits in the queue of another device (`queued_part`). If there is none either, it makes a part that
//! a slower device still works on (`slow_part`); the first result counts.
//!
//! In a *shared* crew, several devices want the same result and each runs a crew of its own. There every part has a *designated*
//! device, on which all crews agree without talking to each other. Other devices step in only after a while.

use crdt::id::PublicKey;

use super::{Assignment, Crew, Device, ON_ITS_WAY, OpenPart};
use crate::limits::{DESIGNATED_WAIT_MS, LOSSES_MAX};
use crate::{Action, PartId};

/// A device, and the part that it gets.
struct Choice {
    device: PublicKey,
    part: PartId,
    /// The device that had the part in its queue, and loses it.
    taken_from: Option<PublicKey>,
}

impl Crew {
    /// Gives parts to the devices that can take more, first to those that have fewest.
    pub(super) fn assign_parts(&mut self, now_ms: u64) {
        // A part goes to two devices at most, and a device that takes one over is not idle any more. So this ends.
        let mut choices = 0..2 * self.open_parts.len() + self.devices.len();
        while let Some(Choice { device, part, taken_from }) = self.next_choice(now_ms) {
            debug_assert!(choices.next().is_some(), "part {part} is passed to and fro");
            if let Some(former) = taken_from {
                self.remove_assignment(now_ms, &former, part);
                self.actions.push_back(Action::Withdraw { device: former, part });
            }
            let assignment = Assignment {
                device,
                began_ms: now_ms,
                last_sign_ms: now_ms,
                thousandths: 0,
                first_progress: None,
                is_in_check: false,
            };
            self.open_parts.entry(part).and_modify(|open_part| open_part.assignments.push(assignment));
            if let Some(device) = self.devices.get_mut(&device) {
                device.works_since_ms.get_or_insert(now_ms);
            }
            self.actions.push_back(Action::Assign { device, part });
        }
    }

    /// The next device that gets a part, and which part; `None` if no device can take one, or no part is left for it.
    fn next_choice(&self, now_ms: u64) -> Option<Choice> {
        let mut candidates: Vec<(usize, PublicKey)> = Vec::new();
        for (key, device) in self.devices.iter().filter(|(_, device)| device.may_take_parts(now_ms)) {
            let parts = self.count_parts_to_make(key);
            if parts < device.parts_at_once {
                candidates.push((parts, *key));
            }
        }
        // Devices with the same number of parts come in the order of their keys.
        candidates.sort();
        candidates.into_iter().find_map(|(_, device)| self.choose_part(now_ms, device))
    }

    /// How many parts keep this device busy. If its only part is made and on its way, it is free: over a slow link that takes seconds.
    /// A second such part counts, so that no device gets all parts by stating that they are made.
    fn count_parts_to_make(&self, device: &PublicKey) -> usize {
        let mut work = self.work_of(device);
        match (work.next(), work.count()) {
            (None, _) => 0,
            (Some((_, only)), 0) if only.thousandths == ON_ITS_WAY => 0,
            (Some(_), others) => 1 + others,
        }
    }

    fn choose_part(&self, now_ms: u64, device: PublicKey) -> Option<Choice> {
        // A device whose part is on its way is not idle. What it took over would count as queued there, and be taken back.
        let is_idle = self.work_of(&device).next().is_none();
        if let Some(part) = self.unassigned_part(now_ms, &device, is_idle) {
            return Some(Choice { device, part, taken_from: None });
        }
        if !is_idle {
            return None;
        }
        if let Some((part, former)) = self.queued_part(now_ms, &device) {
            return Some(Choice { device, part, taken_from: Some(former) });
        }
        let part = self.slow_part(now_ms, &device)?;
        Some(Choice { device, part, taken_from: None })
    }

    /// The next part that nobody makes and this device may make. In a shared crew these are the parts for which it is designated. An
    /// idle device also gets those that their designated devices have not begun for a while.
    fn unassigned_part(&self, now_ms: u64, device: &PublicKey, is_idle: bool) -> Option<PartId> {
        let may_make = |part: PartId, open_part: &OpenPart| {
            let may_step_in = is_idle && now_ms >= open_part.added_ms + DESIGNATED_WAIT_MS;
            !self.is_shared || may_step_in || self.designated_device(part) == Some(*device)
        };
        let mut unassigned = self.open_parts.iter().filter(|(_, open_part)| open_part.assignments.is_empty());
        unassigned.find(|(part, open_part)| may_make(**part, open_part)).map(|(part, _)| *part)
    }

    /// The device that makes a part for all who want it: of the connected ones that never failed, that with the lowest hash of its key
    /// and the part (rendezvous hashing: Thaler and Ravishankar, 1998).
    fn designated_device(&self, part: PartId) -> Option<PublicKey> {
        let is_reliable = |device: &Device| device.is_connected && !device.has_lied && device.losses == 0;
        let reliable = self.devices.iter().filter(|(_, device)| is_reliable(device)).map(|(key, _)| *key);
        reliable.min_by_key(|device| {
            let mut hasher = blake3::Hasher::new();
            hasher.update(&device.0).update(&part.to_le_bytes());
            *hasher.finalize().as_bytes()
        })
    }

    /// A part that waits behind another one at some device, and that this idle device would finish sooner; and that other device.
    /// No work is lost by moving it. In a shared crew parts stay where they are, since other crews ask for them there too.
    fn queued_part(&self, now_ms: u64, device: &PublicKey) -> Option<(PartId, PublicKey)> {
        if self.is_shared {
            return None;
        }
        self.open_parts.iter().find_map(|(part, open_part)| {
            let [assignment] = &open_part.assignments[..] else { return None };
            // A device makes its parts in the order in which it got them.
            let is_ahead = |(other_part, other): (PartId, &Assignment)| {
                (other.began_ms, other_part) < (assignment.began_ms, *part)
            };
            let is_queued = assignment.thousandths == 0 && self.work_of(&assignment.device).any(is_ahead);
            let ours_ms = self.expected_ms(now_ms, device, open_part.pixels);
            let is_sooner = ours_ms < self.remaining_ms(now_ms, open_part, assignment);
            (is_queued && is_sooner).then_some((*part, assignment.device))
        })
    }

    /// A part that this idle device would finish sooner than the device that makes it now. Of several, the one that would be
    /// finished last.
    fn slow_part(&self, now_ms: u64, device: &PublicKey) -> Option<PartId> {
        let mut slowest: Option<(u64, PartId)> = None;
        for (part, open_part) in &self.open_parts {
            // At most two devices make the same part.
            let [assignment] = &open_part.assignments[..] else { continue };
            // The designated device makes the part for all who want it. So it gets some time before anybody makes it again.
            let must_wait = self.is_shared && now_ms < assignment.began_ms + DESIGNATED_WAIT_MS;
            if assignment.device == *device || must_wait {
                continue;
            }
            let theirs_ms = self.remaining_ms(now_ms, open_part, assignment);
            let ours_ms = self.expected_ms(now_ms, device, open_part.pixels);
            // Making a part twice costs twice, so it must save a good deal of time.
            if theirs_ms > ours_ms + ours_ms / 2 {
                slowest = slowest.max(Some((theirs_ms, *part)));
            }
        }
        slowest.map(|(_, part)| part)
    }
}

impl Device {
    fn may_take_parts(&self, now_ms: u64) -> bool {
        self.is_connected && !self.has_lied && self.losses < LOSSES_MAX && now_ms >= self.paused_until_ms
    }
}
