//! Limits and times of shared work: how much members may use each other's machines (docs/internals/protocol.md §18). A *part* is some rows of a
//! filtered image, which one device makes.

use std::time::Duration;

/// Largest part, in bytes of its pixels.
pub(crate) const PART_BYTES_MAX: u64 = 64 << 20;
/// Largest part, in pixels, if the picture can be cut. Even a slow machine makes this many within [`PART_TIME_MAX`].
pub(crate) const PART_PIXELS_MAX: u64 = 16_000_000;
/// Bytes in one frame of pixels.
pub const FRAME_BYTES: usize = 256 * 1024;

/// Parts that one device may have in this machine's queue, including the one that is being made.
pub(crate) const PARTS_PER_DEVICE_MAX: usize = 3;
/// Parts that all devices together may have in this machine's queue.
pub(crate) const PARTS_MAX: usize = 12;
/// How long this machine works on one part for others before it gives up.
pub(crate) const PART_TIME_MAX: Duration = Duration::from_secs(120);
/// How long a part waits for this machine's own commands. After that the asker has to find another machine.
pub const PAUSE_MAX: Duration = Duration::from_secs(5);
/// Parts of a stage's result. All devices cut it in the same way, so that each part is made once.
pub(crate) const STAGE_PARTS: u32 = 8;
/// Bytes of such parts that are kept for other devices that ask.
pub(crate) const STAGE_BYTES_MAX: usize = 128 << 20;
/// How often a helper tells the asker how much of a part is made.
pub(crate) const PROGRESS_INTERVAL: Duration = Duration::from_millis(500);
/// How long a decoded picture is kept after its last use, in case another part of it is asked for.
pub(crate) const PICTURE_KEPT_FOR: Duration = Duration::from_secs(10);

/// Parts that one device has at once: while it makes one, the next is in its queue already, so that the device is never idle.
pub(crate) const PARTS_AT_ONCE: usize = 2;
/// Devices that may help with one command.
pub const HELPERS_MAX: usize = 16;
/// How long a helper may be silent before it counts as lost.
pub const SILENCE_MAX: Duration = Duration::from_millis(shared_work::limits::SILENCE_MAX_MS);
