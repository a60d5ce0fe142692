//! Counts a worker's results and failures, and lets one that keeps failing rest.
//!
//! A broken worker fails quickly, so it is always free. Without a rest it would fetch every waiting picture from the service,
//! only to fail at it. While it rests, it leaves new jobs to the healthy workers that can run them.

use std::time::{Duration, Instant};

use crate::worker_list::{FAILURES_OF_SICK_WORKER, JobTally};

/// The first rest. Each further failure doubles it.
const FIRST_REST: Duration = Duration::from_secs(1);
/// The longest rest, and so the longest time for which a worker that has recovered stays unused.
const REST_MAX: Duration = Duration::from_secs(16);

#[derive(Default)]
pub(super) struct Health {
    tally: JobTally,
    rests_until: Option<Instant>,
}

impl Health {
    pub(crate) fn tally(&self) -> &JobTally {
        &self.tally
    }

    pub(crate) fn count_result(&mut self) {
        self.tally.jobs_done += 1;
        self.tally.failures_in_a_row = 0;
        self.rests_until = None;
    }

    /// Counts a failure for which the file or the recipe is to blame.
    pub(crate) fn count_bad_job(&mut self) {
        self.tally.jobs_failed += 1;
    }

    /// Counts a failure for which the worker may be to blame.
    pub(crate) fn count_failure(&mut self, now: Instant) {
        self.tally.jobs_failed += 1;
        self.tally.failures_in_a_row = self.tally.failures_in_a_row.saturating_add(1);

        if let Some(doublings) = self.tally.failures_in_a_row.checked_sub(FAILURES_OF_SICK_WORKER) {
            let rest = FIRST_REST * 2_u32.saturating_pow(doublings);
            self.rests_until = Some(now + rest.min(REST_MAX));
        }
    }

    pub(crate) fn is_resting(&self, now: Instant) -> bool {
        self.rests_until.is_some_and(|end| now < end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rest_grows_with_each_failure_and_ends_with_a_result() {
        let now = Instant::now();
        let mut health = Health::default();

        for expected_seconds in [0, 0, 1, 2, 4, 8].into_iter().chain([16; 40]) {
            health.count_bad_job();
            health.count_failure(now);

            let end = (0..60).find(|seconds| !health.is_resting(now + Duration::from_secs(*seconds)));
            assert_eq!(end, Some(expected_seconds));
        }

        health.count_result();
        assert!(!health.is_resting(now) && !health.tally().is_sick());
    }
}
