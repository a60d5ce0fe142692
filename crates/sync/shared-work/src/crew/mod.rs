//! The [`Crew`] keeps track of which device makes which *part* of a result, such as some rows of a filtered photo.
//!
//! [`Crew::handle`] notes what an event says, and takes parts away from devices that have left, failed or fallen silent. Then it
//! hands out parts to the devices that can take more (`assign.rs`). The caller fetches what it must do with [`Crew::poll`].
//! All times are milliseconds, as given to `handle`.

mod assign;
mod estimate;
mod report;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, VecDeque};

use crdt::id::PublicKey;

use crate::limits::*;
use crate::{Action, Event, PartId};

pub use report::{DeviceReport, DeviceState};

/// The progress, in thousandths, of a part that is made but has not arrived.
const ON_ITS_WAY: u64 = 999;

/// Devices and the parts that they make.
#[derive(Debug, Default)]
pub struct Crew {
    open_parts: BTreeMap<PartId, OpenPart>,
    devices: BTreeMap<PublicKey, Device>,
    /// Whether several devices want this result: see [`Crew::shared`].
    is_shared: bool,
    actions: VecDeque<Action>,
}

/// A part that is not made yet.
#[derive(Debug)]
struct OpenPart {
    pixels: u64,
    added_ms: u64,
    /// The devices that make it now: at most two. An idle device joins a slow one if it would finish much sooner.
    assignments: Vec<Assignment>,
}

/// A device makes a certain part.
#[derive(Debug)]
struct Assignment {
    device: PublicKey,
    /// When the device got the part.
    began_ms: u64,
    /// When its last sign of life came.
    last_sign_ms: u64,
    /// How much of the part is made.
    thousandths: u64,
    first_progress: Option<FirstProgress>,
    /// Whether the device has delivered the part, and only the caller's check of it is still to come.
    is_in_check: bool,
}

/// The first progress that a device reported of a part. Its speed is measured from there, as the part may have waited in the
/// queue of the device before.
#[derive(Debug)]
struct FirstProgress {
    at_ms: u64,
    thousandths: u64,
}

#[derive(Debug, Default)]
struct Device {
    is_connected: bool,
    /// Whether it is the device that wants the result.
    is_own: bool,
    parts_at_once: usize,
    /// Until then it gets no parts.
    paused_until_ms: u64,
    /// How often it failed or was *lost*: silent or slow for too long. Leaving does not count.
    losses: u32,
    /// Whether it has sent a wrong result.
    has_lied: bool,
    /// How many of its results count, and their pixels.
    accepted_parts: u64,
    accepted_pixels: u64,
    /// Since when it has had parts without a break.
    works_since_ms: Option<u64>,
    /// How long it worked before that. Its speed is estimated from its working time and its accepted pixels.
    worked_ms: u64,
}

impl Crew {
    /// A crew for work that one device wants: whoever is free gets the next part.
    pub fn new() -> Self {
        Self::default()
    }

    /// A crew for a result that several devices want at the same time, each with a crew of its own. All crews designate the same
    /// device for the same part without talking to each other, so that each part is made once.
    pub fn shared() -> Self {
        Self { is_shared: true, ..Self::default() }
    }

    /// Whether others want the same result.
    pub fn is_shared(&self) -> bool {
        self.is_shared
    }

    /// Handles an event. `now_ms` is in milliseconds since any fixed start.
    pub fn handle(&mut self, now_ms: u64, event: Event) {
        match event {
            Event::PartAdded { part, pixels } => {
                // The caller never uses a number twice, so this replaces no part.
                let open_part = OpenPart { pixels, added_ms: now_ms, assignments: Vec::new() };
                self.open_parts.insert(part, open_part);
            }
            Event::PartDropped { part } => self.close_part(now_ms, part, None),
            Event::DeviceJoined { device, parts_at_once, is_own } => {
                let device = self.devices.entry(device).or_default();
                device.is_connected = true;
                device.parts_at_once = parts_at_once;
                device.is_own = is_own;
            }
            Event::DeviceLeft { device } => {
                if let Some(device) = self.devices.get_mut(&device) {
                    device.is_connected = false;
                }
                self.withdraw_parts_of(now_ms, &device);
            }
            Event::Progress { device, part, thousandths } => {
                self.note_progress(now_ms, device, part, thousandths)
            }
            Event::CheckBegun { device, part } => self.note_check(now_ms, device, part),
            Event::PartMade { device, part } => {
                // If `must_check` asked for a check, the caller has made it before it sends this event.
                // A result does not count if it comes twice, after the part was withdrawn, or from a device that lied.
                let is_assigned = self.assignments_of(&device).any(|(assigned, _)| assigned == part);
                if is_assigned && !self.has_lied(&device) {
                    self.close_part(now_ms, part, Some(device));
                }
            }
            Event::DeviceBusy { device, part } => {
                self.remove_assignment(now_ms, &device, part);
                if let Some(device) = self.devices.get_mut(&device) {
                    device.paused_until_ms = now_ms + PAUSE_AFTER_BUSY_MS;
                }
            }
            Event::PartFailed { device, part } => {
                self.remove_assignment(now_ms, &device, part);
                self.note_loss(now_ms, &device);
            }
            Event::WrongResult { device } => {
                // Results that were accepted from this device stay accepted: the crew keeps no record of finished parts.
                self.devices.entry(device).or_default().has_lied = true;
                self.withdraw_parts_of(now_ms, &device);
            }
            Event::Tick => self.find_lost_devices(now_ms),
        }
        self.assign_parts(now_ms);
    }

    /// The next thing to do.
    pub fn poll(&mut self) -> Option<Action> {
        self.actions.pop_front()
    }

    /// Whether nothing is left to be made.
    pub fn is_done(&self) -> bool {
        self.open_parts.is_empty()
    }

    /// Whether the next result of this device is to be checked. `random` is a random number.
    pub fn must_check(&self, device: &PublicKey, random: u64) -> bool {
        let is_first_result = self.devices.get(device).is_none_or(|device| device.accepted_parts == 0);
        is_first_result || random.is_multiple_of(CHECK_ONE_IN)
    }

    /// Whether this device has sent a wrong result.
    pub fn has_lied(&self, device: &PublicKey) -> bool {
        self.devices.get(device).is_some_and(|device| device.has_lied)
    }

    fn assignments_of(&self, device: &PublicKey) -> impl Iterator<Item = (PartId, &Assignment)> {
        let assignments = self
            .open_parts
            .iter()
            .flat_map(|(part, open_part)| open_part.assignments.iter().map(|assignment| (*part, assignment)));
        assignments.filter(|(_, assignment)| assignment.device == *device)
    }

    /// The parts that a device still works on or has in its queue.
    fn work_of(&self, device: &PublicKey) -> impl Iterator<Item = (PartId, &Assignment)> {
        self.assignments_of(device).filter(|(_, assignment)| !assignment.is_in_check)
    }

    fn note_check(&mut self, now_ms: u64, device: PublicKey, part: PartId) {
        let Some(open_part) = self.open_parts.get_mut(&part) else { return };
        for assignment in open_part.assignments.iter_mut().filter(|assignment| assignment.device == device) {
            assignment.is_in_check = true;
        }
        self.stop_clock_if_idle(now_ms, &device);
    }

    fn note_progress(&mut self, now_ms: u64, device: PublicKey, part: PartId, thousandths: u64) {
        let Some(open_part) = self.open_parts.get_mut(&part) else { return };
        for assignment in open_part.assignments.iter_mut().filter(|assignment| assignment.device == device) {
            assignment.last_sign_ms = now_ms;
            // Another device states this number, so it may be anything. Only `PartMade` says that the part is here.
            assignment.thousandths = thousandths.min(ON_ITS_WAY);
            if thousandths > 0 {
                let progress = FirstProgress { at_ms: now_ms, thousandths: assignment.thousandths };
                assignment.first_progress.get_or_insert(progress);
            }
        }
    }

    /// Removes a part, because the device `maker` made it, or because nobody needs it any more (`None`).
    fn close_part(&mut self, now_ms: u64, part: PartId, maker: Option<PublicKey>) {
        let Some(open_part) = self.open_parts.remove(&part) else { return };
        if let Some(maker) = maker {
            let device = self.devices.entry(maker).or_default();
            device.accepted_parts += 1;
            device.accepted_pixels += open_part.pixels;
            self.actions.push_back(Action::Accept { device: maker, part });
        }
        for assignment in open_part.assignments {
            if Some(assignment.device) != maker {
                self.actions.push_back(Action::Withdraw { device: assignment.device, part });
            }
            self.stop_clock_if_idle(now_ms, &assignment.device);
        }
    }

    fn withdraw_parts_of(&mut self, now_ms: u64, device: &PublicKey) {
        for (part, open_part) in &mut self.open_parts {
            let count_before = open_part.assignments.len();
            open_part.assignments.retain(|assignment| assignment.device != *device);
            if open_part.assignments.len() < count_before {
                self.actions.push_back(Action::Withdraw { device: *device, part: *part });
            }
        }
        self.stop_clock_if_idle(now_ms, device);
    }

    /// Notes that a device does not make this part any more. The device knows that already.
    fn remove_assignment(&mut self, now_ms: u64, device: &PublicKey, part: PartId) {
        if let Some(open_part) = self.open_parts.get_mut(&part) {
            open_part.assignments.retain(|assignment| assignment.device != *device);
        }
        self.stop_clock_if_idle(now_ms, device);
    }

    /// Ends a device's working time if it has no parts left.
    fn stop_clock_if_idle(&mut self, now_ms: u64, device: &PublicKey) {
        if self.work_of(device).next().is_some() {
            return;
        }
        if let Some(device) = self.devices.get_mut(device)
            && let Some(since_ms) = device.works_since_ms.take()
        {
            device.worked_ms += now_ms.saturating_sub(since_ms);
        }
    }

    /// A device was lost or failed: its parts go to others. It is asked again later, and after a longer pause each time.
    fn note_loss(&mut self, now_ms: u64, device: &PublicKey) {
        self.withdraw_parts_of(now_ms, device);
        if let Some(device) = self.devices.get_mut(device) {
            device.losses += 1;
            device.paused_until_ms = now_ms + PAUSE_AFTER_LOSS_MS * u64::from(device.losses);
        }
    }

    /// Finds the devices that have been silent, or have had a part, for too long.
    fn find_lost_devices(&mut self, now_ms: u64) {
        let is_overdue = |assignment: &&Assignment| {
            // The own device has no link that could fail, and must remain to make the parts if all others are lost.
            let is_own = self.devices.get(&assignment.device).is_some_and(|device| device.is_own);
            let is_silent = now_ms >= assignment.last_sign_ms + SILENCE_MAX_MS;
            let is_too_slow = now_ms >= assignment.began_ms + PART_MS_MAX;
            !is_own && !assignment.is_in_check && (is_silent || is_too_slow)
        };
        let assignments = self.open_parts.values().flat_map(|open_part| &open_part.assignments);
        let mut lost_devices: Vec<PublicKey> =
            assignments.filter(is_overdue).map(|assignment| assignment.device).collect();
        lost_devices.sort();
        lost_devices.dedup();
        for device in lost_devices {
            self.note_loss(now_ms, &device);
        }
    }
}
