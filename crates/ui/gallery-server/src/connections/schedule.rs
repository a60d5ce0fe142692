//! Decides when the files that wait in a connection are added to the album.
//!
//! A few files are added together once no further one comes, so that they are one line of the log. Of a long burst, batches are
//! added while the rest is still arriving. Otherwise the decoders would only begin when the upload is over.

use std::time::{Duration, Instant};

/// A burst is over when no further file has come for so long.
const QUIET: Duration = Duration::from_secs(2);
/// The same for a burst that has become several lines of the log anyway.
const QUIET_AFTER_EARLY_BATCH: Duration = Duration::from_millis(500);
/// Longest time for which a file waits while others keep coming.
const WAIT_MAX: Duration = Duration::from_secs(60);
/// If so many files wait, a batch begins before the burst is over.
const EARLY_FILES_MIN: u64 = 64;
/// How long after a failure the files are tried again.
const RETRY: Duration = Duration::from_secs(15);

/// Which files are to be added now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Due {
    All,
    /// All but the newest, since more are coming.
    Early,
}

#[derive(Default)]
pub(super) struct Schedule {
    /// `None` while no file waits.
    burst: Option<Burst>,
    failed_at: Option<Instant>,
}

struct Burst {
    /// How many files waited at the last look.
    waiting: u64,
    /// When the first of them was noticed, and when the last.
    first_at: Instant,
    last_at: Instant,
    quiet_time: Duration,
}

impl Schedule {
    /// Takes note of how many files wait, and says whether a batch begins.
    pub(crate) fn due(&mut self, waiting: u64, now: Instant) -> Option<Due> {
        if waiting == 0 {
            self.burst = None;
            return None;
        }
        let new_burst = Burst { waiting, first_at: now, last_at: now, quiet_time: QUIET };
        let burst = self.burst.get_or_insert(new_burst);
        if waiting > burst.waiting {
            burst.last_at = now;
        }
        burst.waiting = waiting;

        if self.failed_at.is_some_and(|failed_at| now - failed_at < RETRY) {
            None
        } else if now - burst.last_at >= burst.quiet_time || now - burst.first_at >= WAIT_MAX {
            Some(Due::All)
        } else if waiting >= EARLY_FILES_MIN {
            Some(Due::Early)
        } else {
            None
        }
    }

    /// Takes note of the end of a batch, and of how many files wait after it.
    pub(crate) fn note_batch(&mut self, due: Due, has_failed: bool, waiting: u64, now: Instant) {
        self.failed_at = has_failed.then_some(now);
        let Some(burst) = self.burst.as_mut().filter(|_| !has_failed) else { return };

        // An early batch that has taken nothing must not put off the end of the longest wait.
        if due == Due::All || waiting < burst.waiting {
            burst.first_at = now;
        }
        burst.quiet_time = if due == Due::Early { QUIET_AFTER_EARLY_BATCH } else { QUIET };
        burst.waiting = waiting;
        // Files may have come until this moment.
        burst.last_at = now;
        if waiting == 0 {
            self.burst = None;
        }
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.failed_at.is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Looks once a second, and finds so many further files each time. Returns the second and the kind of each batch.
    fn batches(arrivals: &[u64], fails: bool) -> Vec<(usize, Due)> {
        let start = Instant::now();
        let mut schedule = Schedule::default();
        let mut waiting = 0;
        let mut batches = Vec::new();
        for (second, arrived) in arrivals.iter().enumerate() {
            let now = start + Duration::from_secs(second as u64);
            waiting += arrived;
            let Some(due) = schedule.due(waiting, now) else { continue };
            if !fails {
                waiting = if due == Due::Early { 16 } else { 0 };
            }
            schedule.note_batch(due, fails, waiting, now);
            batches.push((second, due));
        }
        batches
    }

    #[test]
    fn a_short_burst_is_one_batch() {
        assert_eq!(batches(&[EARLY_FILES_MIN - 2, 1, 0, 0, 0], false), [(3, Due::All)]);
    }

    #[test]
    fn a_long_burst_is_added_while_it_arrives() {
        let arrivals = [EARLY_FILES_MIN - 1, 1, 30, 30, 5, 0, 1, 0, 0];
        let expected = [(1, Due::Early), (3, Due::Early), (5, Due::All), (8, Due::All)];
        assert_eq!(batches(&arrivals, false), expected);
    }

    #[test]
    fn a_trickle_waits_for_a_minute() {
        assert_eq!(batches(&[1; 62], false), [(60, Due::All)]);
    }

    #[test]
    fn a_failure_is_followed_by_a_pause() {
        assert_eq!(batches(&[EARLY_FILES_MIN; 17], true), [(0, Due::Early), (15, Due::Early)]);
    }
}
