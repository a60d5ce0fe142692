//! Estimates how long a device needs for a part of a result, in milliseconds. `assign.rs` compares these times to decide whether an
//! idle device should also make a part that another device is working on.

use crdt::id::PublicKey;

use super::{Assignment, Crew, OpenPart};
use crate::limits::FIRST_PART_MS;

impl Crew {
    /// How long a device is expected to need for this number of pixels, judging by its work so far.
    pub(super) fn expected_ms(&self, now_ms: u64, device: &PublicKey, pixels: u64) -> u64 {
        match self.devices.get(device) {
            Some(device) if device.accepted_pixels > 0 => {
                let present_ms = device.works_since_ms.map_or(0, |since_ms| now_ms.saturating_sub(since_ms));
                let worked_ms = device.worked_ms + present_ms;
                worked_ms.max(1).saturating_mul(pixels) / device.accepted_pixels
            }
            _ => FIRST_PART_MS,
        }
    }

    /// How long it takes until a device has made its part.
    pub(super) fn remaining_ms(&self, now_ms: u64, open_part: &OpenPart, assignment: &Assignment) -> u64 {
        match &assignment.first_progress {
            _ if assignment.is_in_check => 0,
            // The device goes on at the speed that it has had since its first report.
            Some(first) if assignment.thousandths > first.thousandths => {
                let elapsed_ms = now_ms.saturating_sub(first.at_ms);
                let made_since = assignment.thousandths - first.thousandths;
                elapsed_ms.saturating_mul(1000 - assignment.thousandths) / made_since
            }
            // No progress yet: the device makes its other parts first, or needs longer than expected.
            _ => {
                let parts = self.work_of(&assignment.device).count() as u64;
                let expected_ms =
                    self.expected_ms(now_ms, &assignment.device, open_part.pixels).saturating_mul(parts);
                expected_ms.max(now_ms.saturating_sub(assignment.began_ms))
            }
        }
    }
}
