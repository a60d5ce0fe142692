//! The lines of the log that an operator reads: new accounts, and refused requests. They are printed without `-v`.
//!
//! Anybody who reaches a central can cause them, so their rate is limited, and the lines that are left out are counted. Texts
//! are logged as fields, which `tracing` puts in quotes and escapes. So a name cannot forge a line or act on a terminal.

use std::net::IpAddr;

use parking_lot::Mutex;

use crate::bucket::{Buckets, Rate};

/// The target of these lines, for filters such as `CALOTYPE_LOG`.
pub(crate) const TARGET: &str = "central::accounts";

/// The rate of lines about changed accounts. Refusals have the same rate, counted apart so that they cannot hide a new account.
const LINE_RATE: Rate = Rate { burst: 60, interval_ms: 5_000 };
/// The rate of lines about the same refusal. A device that is refused tries again every 20 seconds, for ever.
const REPEAT_RATE: Rate = Rate { burst: 5, interval_ms: 600_000 };
/// Most refusals whose repetitions are counted. [`LINE_RATE`] lets fewer through in the time for which one is remembered.
const REPEATS_MAX: usize = 1_024;
/// Shortest time between two lines that say how many were left out.
const SUMMARY_INTERVAL_MS: u64 = 600_000;
/// Most characters of a name in the log. No valid name is longer.
const NAME_CHARS_MAX: usize = 64;

/// Who tried what.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Attempt {
    action: &'static str,
    name: Option<String>,
    from: IpAddr,
}

impl Attempt {
    pub(crate) fn new(action: &'static str, name: Option<&str>, from: IpAddr) -> Self {
        let name = name.map(|name| name.chars().take(NAME_CHARS_MAX).collect());
        Self { action, name, from }
    }
}

/// Writes the lines. Time is an argument: milliseconds of any clock that never goes back.
pub(crate) struct AccountLog(Mutex<Limits>);

struct Limits {
    changes: Buckets<()>,
    refusals: Buckets<()>,
    repeats: Buckets<Attempt>,
    left_out: u64,
    next_summary_ms: u64,
}

impl AccountLog {
    pub(crate) fn new() -> Self {
        Self(Mutex::new(Limits::new()))
    }

    /// Logs a change of an account, such as "new account".
    pub(crate) fn changed(&self, what: &str, name: &str, from: IpAddr, now_ms: u64) {
        let has_room = self.0.lock().admit_change(now_ms);
        if has_room {
            tracing::info!(target: TARGET, name, %from, "{what}");
        }
    }

    pub(crate) fn refused(&self, attempt: &Attempt, reason: &str, now_ms: u64) {
        let has_room = self.0.lock().admit_refusal(attempt, now_ms);
        if has_room {
            let Attempt { action, name, from } = attempt;
            tracing::info!(target: TARGET, name = name.as_deref(), %from, reason, "{action} refused");
        }
    }

    /// Logs how many lines were left out, unless that was done a short time ago.
    pub(crate) fn summarise(&self, now_ms: u64) {
        let summary = self.0.lock().take_summary(now_ms);
        if let Some(lines) = summary {
            tracing::info!(target: TARGET, lines, "left out of this log, because there were too many");
        }
    }

    /// Logs how many lines were left out, when the central stops.
    pub(crate) fn finish(&self) {
        self.summarise(u64::MAX);
    }
}

impl Limits {
    fn new() -> Self {
        Self {
            changes: Buckets::new(LINE_RATE, 1),
            refusals: Buckets::new(LINE_RATE, 1),
            repeats: Buckets::new(REPEAT_RATE, REPEATS_MAX),
            left_out: 0,
            next_summary_ms: 0,
        }
    }

    fn admit_change(&mut self, now_ms: u64) -> bool {
        let has_room = self.changes.take((), now_ms).is_ok();
        self.left_out += u64::from(!has_room);
        has_room
    }

    fn admit_refusal(&mut self, attempt: &Attempt, now_ms: u64) -> bool {
        if self.refusals.take((), now_ms).is_err() {
            self.left_out += 1;
            return false;
        }

        // A repetition that is left out must not use up the room for other refusals.
        if self.repeats.take(attempt.clone(), now_ms).is_err() {
            self.refusals.give_back(&(), now_ms);
            self.left_out += 1;
            return false;
        }
        true
    }

    fn take_summary(&mut self, now_ms: u64) -> Option<u64> {
        if self.left_out == 0 || now_ms < self.next_summary_ms {
            return None;
        }

        self.next_summary_ms = now_ms.saturating_add(SUMMARY_INTERVAL_MS);
        Some(std::mem::take(&mut self.left_out))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn attempt(name: &str) -> Attempt {
        Attempt::new("login", Some(name), IpAddr::from([192, 0, 2, 1]))
    }

    #[test]
    fn a_repeated_refusal_does_not_hide_others() {
        let mut limits = Limits::new();
        let logged = (0..1_000).filter(|_| limits.admit_refusal(&attempt("bob"), 0)).count();
        assert_eq!(logged as u64, REPEAT_RATE.burst);

        assert!(limits.admit_refusal(&attempt("carol"), 0));
        assert!(limits.admit_refusal(&attempt("bob"), REPEAT_RATE.interval_ms));
    }

    #[test]
    fn a_flood_of_refusals_is_counted_and_does_not_hide_new_accounts() {
        let mut limits = Limits::new();
        let logged = (0..1_000).filter(|number| limits.admit_refusal(&attempt(&format!("u{number}")), 0));
        assert_eq!(logged.count() as u64, LINE_RATE.burst);
        assert_eq!(limits.take_summary(0), Some(1_000 - LINE_RATE.burst));

        let logged = (0..=LINE_RATE.burst).filter(|_| limits.admit_change(0));
        assert_eq!(logged.count() as u64, LINE_RATE.burst);
        assert_eq!(limits.take_summary(SUMMARY_INTERVAL_MS - 1), None);
        assert_eq!(limits.take_summary(SUMMARY_INTERVAL_MS), Some(1));
        assert_eq!(limits.take_summary(u64::MAX), None);
    }
}
