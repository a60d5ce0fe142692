//! Tells what each device of a [`Crew`] does and how much of the result it has made, for the progress that people see.

use crdt::id::PublicKey;

use super::Crew;
use crate::PartId;
use crate::limits::LOSSES_MAX;

/// What a device does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DeviceState {
    /// It makes a part.
    Works {
        /// Which one. Of several parts, it is the one of which most is made.
        part: PartId,
        /// How much of the part is made, in thousandths.
        thousandths: u64,
    },
    /// It has no part: none is left for it, it is busy with other work, or it pauses after it fell silent or failed.
    Idle,
    /// Its link ended, or it fell silent or failed `LOSSES_MAX` times.
    Lost,
    /// It sent a wrong result, and gets no more parts.
    SentWrongResult,
}

/// A device's share in the work, for people to see.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DeviceReport {
    /// Which one.
    pub device: PublicKey,
    /// What it does.
    pub state: DeviceState,
    /// Pixels of its results that count.
    pub pixels: u64,
}

impl Crew {
    /// All devices that have offered their help, in the order of their keys.
    pub fn device_reports(&self) -> impl Iterator<Item = DeviceReport> {
        self.devices.iter().map(|(key, device)| {
            let farthest = self.assignments_of(key).max_by_key(|(_, assignment)| assignment.thousandths);
            let state = match farthest {
                _ if device.has_lied => DeviceState::SentWrongResult,
                _ if !device.is_connected || device.losses >= LOSSES_MAX => DeviceState::Lost,
                Some((part, assignment)) => DeviceState::Works { part, thousandths: assignment.thousandths },
                None => DeviceState::Idle,
            };
            DeviceReport { device: *key, state, pixels: device.accepted_pixels }
        })
    }
}
