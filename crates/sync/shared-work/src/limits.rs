//! Every limit and time of shared work, with its unit.

/// Milliseconds without a sign of life after which a device counts as lost, and others do its work.
pub const SILENCE_MAX_MS: u64 = 3_000;
/// Milliseconds that a part may take, even if the device gives signs of life.
pub(crate) const PART_MS_MAX: u64 = 180_000;
/// Milliseconds until a device that was busy is asked again.
pub(crate) const PAUSE_AFTER_BUSY_MS: u64 = 2_000;
/// Milliseconds until a device that was lost for the first time is asked again. After the second time it is twice as long, and so on.
pub(crate) const PAUSE_AFTER_LOSS_MS: u64 = 5_000;
/// A device that was lost or failed this often gets no more parts.
pub(crate) const LOSSES_MAX: u32 = 3;
/// Milliseconds that a part of a shared result waits for its designated device, before any other makes it.
pub(crate) const DESIGNATED_WAIT_MS: u64 = 4_000;
/// The first result of each device is checked, then one of this many, chosen at random.
pub(crate) const CHECK_ONE_IN: u64 = 8;
/// Milliseconds that a device of unknown speed is expected to take for any part.
pub(crate) const FIRST_PART_MS: u64 = 2_000;

/// Largest request, and largest frame of an answer before the pixels, in bytes.
pub const MESSAGE_BYTES_MAX: usize = 4 * 1024;
/// Nesting of the JSON in requests and answers.
pub const DEPTH_MAX: usize = 4;
