//! What a caller tells a [`Crew`](crate::Crew), and what it is told to do. The crew decides which device makes which *part* of a
//! result, such as some rows of a filtered photo. The caller does the work and the networking.

use crdt::id::PublicKey;

/// A part's number, given by the caller that adds the part. Parts with lower numbers are made first.
pub type PartId = u64;

/// What happened.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// A part is to be made.
    PartAdded {
        /// Its number, which was never used before.
        part: PartId,
        /// The size of the part. The time that it needs is estimated from it.
        pixels: u64,
    },
    /// Nobody needs the part any more.
    PartDropped {
        /// Which one.
        part: PartId,
    },
    /// A device offers its help. The event may be repeated.
    DeviceJoined {
        /// Which one.
        device: PublicKey,
        /// How many parts it may have at the same time. With 1, it gets the next part while the last one is on its way.
        parts_at_once: usize,
        /// Whether it is the device that wants the result. That one never counts as lost for being silent or slow.
        is_own: bool,
    },
    /// The link to a device ended.
    DeviceLeft {
        /// Which one.
        device: PublicKey,
    },
    /// A sign of life from a device that makes a part.
    Progress {
        /// Who makes it.
        device: PublicKey,
        /// Which part.
        part: PartId,
        /// How much of the part is made, in thousandths. 999 or more say that it is made and on its way.
        thousandths: u64,
    },
    /// A part arrived and is being checked. However long that takes, the device is free for other parts and need give no sign of life.
    CheckBegun {
        /// Who made it.
        device: PublicKey,
        /// Which one.
        part: PartId,
    },
    /// A part arrived. If it was checked, it was right.
    PartMade {
        /// Who made it.
        device: PublicKey,
        /// Which one.
        part: PartId,
    },
    /// A device does not take the part now.
    DeviceBusy {
        /// Who.
        device: PublicKey,
        /// Which part.
        part: PartId,
    },
    /// A device could not make the part, or its answer broke off.
    PartFailed {
        /// Who.
        device: PublicKey,
        /// Which part.
        part: PartId,
    },
    /// A device sent a wrong result.
    WrongResult {
        /// Who.
        device: PublicKey,
    },
    /// Time passed.
    Tick,
}

/// What the caller must do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    /// Have this device make the part.
    Assign {
        /// Who.
        device: PublicKey,
        /// Which part.
        part: PartId,
    },
    /// Tell this device to stop making the part, if it can be reached.
    Withdraw {
        /// Who.
        device: PublicKey,
        /// Which part.
        part: PartId,
    },
    /// This device's result counts. There is one such action for each part.
    Accept {
        /// Whose.
        device: PublicKey,
        /// Which part.
        part: PartId,
    },
}
