//! Decides when a link's storage is asked for answers. Providers charge for each request, so a quiet link is asked less and less often.
//!
//! Times are milliseconds since 1970 by the wall clock, so that a computer that wakes up looks at once.

const PAUSE_MIN_MS: u64 = 5_000;
/// 72 visits a day. The daily renewal of the offer and the visits after an answer stay within a hundred requests with them.
const PAUSE_MAX_MS: u64 = 20 * 60_000;

/// What the keeper remembers of its visits to one link. The first visit is due at once.
#[derive(Debug, Default)]
pub struct Schedule {
    visited_at: u64,
    pause_ms: u64,
    failing_since: Option<u64>,
}

impl Schedule {
    /// Whether the storage is visited now. The difference has no sign, so that a clock that was set back does not stop the visits.
    pub fn is_due(&self, now: u64) -> bool {
        now.abs_diff(self.visited_at) >= self.pause_ms
    }

    /// Records a visit. `active_at` is when the link was opened, or last had a new piece.
    pub fn after_visit(&mut self, now: u64, active_at: u64) {
        self.failing_since = None;
        self.pause_after(now, active_at);
    }

    /// Records a visit that has failed. The first ones are repeated soon, since the network may only just be coming up.
    pub fn after_failure(&mut self, now: u64) {
        let since = *self.failing_since.get_or_insert(now);
        self.pause_after(now, since);
    }

    fn pause_after(&mut self, now: u64, since: u64) {
        self.visited_at = now;
        self.pause_ms = (now.abs_diff(since) / 2).clamp(PAUSE_MIN_MS, PAUSE_MAX_MS);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: u64 = 1_800_000_000_000;
    const DAY_MS: u64 = 24 * 60 * 60_000;

    /// The times of a day's visits, if the keeper looks every two seconds.
    fn visits(record: impl Fn(&mut Schedule, u64)) -> Vec<u64> {
        let mut schedule = Schedule::default();
        let mut times = Vec::new();
        for now in (START..START + DAY_MS).step_by(2_000) {
            if schedule.is_due(now) {
                record(&mut schedule, now);
                times.push(now - START);
            }
        }
        times
    }

    #[test]
    fn a_quiet_link_is_visited_72_times_a_day_and_an_active_or_failing_one_soon_again() {
        assert_eq!(visits(|schedule, now| schedule.after_visit(now, START - DAY_MS)).len(), 72);

        for times in
            [visits(|schedule, now| schedule.after_visit(now, START)), visits(Schedule::after_failure)]
        {
            assert_eq!(times[..3], [0, 6_000, 12_000]);
            assert!(times.len() <= 90, "{}", times.len());
        }
    }

    #[test]
    fn a_clock_that_is_set_back_does_not_stop_the_visits() {
        let mut schedule = Schedule::default();
        schedule.after_visit(START, 0);
        assert!(!schedule.is_due(START + 1) && schedule.is_due(START - DAY_MS));
    }
}
