//! Decides when a file is tried again that could not be added for no known reason, and when it is set aside.
//!
//! The cause may be the file, if it makes the decoder crash, or this computer. Each try costs a download, so the pauses double. The
//! publisher sees the error, and has a month to fix the computer.

use serde::{Deserialize, Serialize};

const DAY_MS: u64 = 24 * 60 * 60_000;
const DAYS_MAX: u32 = 30;

/// The failures of one file. Times are milliseconds since 1970 by this computer's clock.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct Retries {
    first_at: u64,
    last_at: u64,
    /// On how many days it has failed. Weeks in which the computer is off, or a jump of its clock, add only one.
    days: u32,
}

impl Retries {
    pub(crate) fn is_due(self, now: u64) -> bool {
        let pause = self.last_at.abs_diff(self.first_at).min(DAY_MS);
        now.abs_diff(self.last_at) >= pause
    }

    pub(crate) fn is_given_up(self) -> bool {
        self.days >= DAYS_MAX
    }

    pub(crate) fn note_failure(&mut self, now: u64) {
        let is_first = self.days == 0;
        if is_first {
            self.first_at = now;
        }
        if is_first || now / DAY_MS != self.last_at / DAY_MS {
            self.days += 1;
        }
        self.last_at = now;
    }
}
