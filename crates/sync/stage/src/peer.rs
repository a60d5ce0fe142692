//! What this device remembers about each other device on the stage: whether it is still there, how many messages it may still
//! send, and whether it has misbehaved in choosing the coordinator (the device that puts the members' acts in order).
//!
//! A device that misbehaves gets one of two penalties, each for [`PASSED_MS`]:
//! - It is **passed over** if it should have become the coordinator and did not. Elections no longer wait for it.
//! - It is **barred** if it sent wrong events or kept claiming to be the coordinator. Its claims are ignored.
//!
//! All times are in the milliseconds of `Stage::handle`.

use crdt::id::UserId;

use crate::limits::{CLAIMS_MAX, MESSAGE_MS, MESSAGES_BURST, PASSED_MS, SILENT_MS};
use crate::wire::Standing;

/// Another device, as this one knows it.
#[derive(Debug)]
pub(crate) struct Peer {
    pub user: UserId,
    /// When its last message came.
    pub last_heard: u64,
    /// What it last said about itself: which coordinator it follows, and which events it has.
    pub standing: Option<Standing>,
    /// It is passed over until this time.
    pub passed_until: u64,
    /// It is barred until this time.
    pub barred_until: u64,
    /// How often it claimed to coordinate, or was a candidate, and then did not coordinate.
    pub failed_claims: u32,
    pub budget: MessageBudget,
}

impl Peer {
    /// A device whose first message has just come.
    pub(crate) fn new(user: UserId, now: u64) -> Self {
        Peer {
            user,
            last_heard: now,
            standing: None,
            passed_until: 0,
            barred_until: 0,
            failed_claims: 0,
            budget: MessageBudget::new(now),
        }
    }

    /// Whether the device is still there: it was heard within [`SILENT_MS`].
    pub(crate) fn is_live(&self, now: u64) -> bool {
        now < self.last_heard + SILENT_MS
    }

    pub(crate) fn is_passed_over(&self, now: u64) -> bool {
        now < self.passed_until
    }

    pub(crate) fn is_barred(&self, now: u64) -> bool {
        now < self.barred_until
    }

    pub(crate) fn has_penalty(&self, now: u64) -> bool {
        self.is_passed_over(now) || self.is_barred(now)
    }

    /// Counts that the device has called an election, and returns whether it may take over. A device that calls one again and
    /// again, and never becomes the coordinator, is passed over.
    pub(crate) fn admit_as_candidate(&mut self, now: u64) -> bool {
        if self.has_penalty(now) {
            return false;
        }
        self.failed_claims += 1;
        if self.failed_claims > CLAIMS_MAX {
            (self.failed_claims, self.passed_until) = (0, now + PASSED_MS);
            return false;
        }
        true
    }
}

/// How many messages a device may still send. The number grows by one every [`MESSAGE_MS`], up to [`MESSAGES_BURST`].
#[derive(Debug)]
pub(crate) struct MessageBudget {
    pub left: u64,
    /// When the number last grew.
    raised_at: u64,
}

impl MessageBudget {
    fn new(now: u64) -> Self {
        Self { left: MESSAGES_BURST, raised_at: now }
    }

    /// Pays for a message. `false` if the device has sent too many.
    pub(crate) fn pay(&mut self, now: u64) -> bool {
        let more = now.saturating_sub(self.raised_at) / MESSAGE_MS;
        self.left = (self.left + more).min(MESSAGES_BURST);
        self.raised_at += more * MESSAGE_MS;
        if self.left == 0 {
            return false;
        }
        self.left -= 1;
        true
    }
}
