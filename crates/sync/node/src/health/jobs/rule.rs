//! What a job reports, and the rule that decides whether a person has to look after it. Nothing here reads a clock.

use messages::{Code, Failure};
use serde::{Deserialize, Serialize};

/// How long storage may be out of reach while it lacks something, and how long a job fails before a notice is sent.
pub const DAY_MS: u64 = 24 * 60 * 60 * 1000;

/// How a background job is doing. Times are milliseconds since 1970.
///
/// A job may leave the times out. [`super::Jobs::report`] then fills them in from the job's earlier reports.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct JobHealth {
    /// When the job last finished its work.
    pub last_success: Option<u64>,
    /// Number of files that it has yet to send, write or add.
    pub lacking: u64,
    pub lacking_since: Option<u64>,
    /// Number of originals that it has lost and cannot replace, and the names of some of them.
    pub lost: u64,
    pub lost_names: Vec<String>,
    /// Why the last try failed. `None` once a try has succeeded.
    pub error: Option<Failure>,
    pub failing_since: Option<u64>,
    /// Whether `error` is only a remark: the job goes on and needs no attention, but a person is told once. Nobody is told of
    /// storage that is only away, if the remark says that it can wait.
    pub is_remark: bool,
}

/// What a job's health means to a person.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum JobState {
    /// Nothing is lacking.
    Fine,
    /// Something is lacking, and the job is expected to catch up by itself.
    Working,
    /// It does not get well until somebody does something.
    Attention,
}

/// Why a notice is sent to a person who is not looking.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Alarm {
    Failing,
    Loss,
}

/// Whether waiting alone may end a failure. Every code that is not named here counts as a refusal.
fn may_pass(error: &Failure) -> bool {
    matches!(error.code, Code::Unreachable | Code::Busy)
}

/// A time in the future, after the clock was set back, is not a day ago.
fn is_a_day_ago(time: Option<u64>, now: u64) -> bool {
    time.is_some_and(|time| now.saturating_sub(time) >= DAY_MS)
}

impl JobHealth {
    /// The health of a job of which only the last error is known.
    pub fn failed(error: Failure) -> Self {
        JobHealth { error: Some(error), ..JobHealth::default() }
    }

    /// The one place that decides whether a job needs attention.
    pub fn state(&self, now: u64) -> JobState {
        if self.lost > 0 {
            return JobState::Attention;
        }

        match &self.error {
            Some(error) if !may_pass(error) && !self.is_remark => JobState::Attention,
            _ if self.lacking == 0 => JobState::Fine,
            Some(_) if !self.can_wait() && is_a_day_ago(self.lacking_since, now) => JobState::Attention,
            _ => JobState::Working,
        }
    }

    /// A loss is worth a notice at once. A failure is after a day, since many end by themselves or are seen sooner.
    pub(super) fn alarm(&self, now: u64) -> Option<Alarm> {
        if self.lost > 0 {
            return Some(Alarm::Loss);
        }

        let needs_attention = self.state(now) == JobState::Attention;
        let is_worth_telling = needs_attention || (self.is_remark && !self.can_wait());
        (is_worth_telling && is_a_day_ago(self.failing_since, now)).then_some(Alarm::Failing)
    }

    fn can_wait(&self) -> bool {
        self.is_remark && self.error.as_ref().is_some_and(may_pass)
    }

    fn is_done(&self) -> bool {
        self.error.is_none() && self.lacking == 0 && self.lost == 0
    }

    /// Fills in the times that a report has left out. `before` is the job's last report, if there was one.
    pub(super) fn dated(mut self, before: Option<&JobHealth>, now: u64) -> Self {
        let lacked_since = before.and_then(|before| before.lacking_since);
        self.lacking_since = (self.lacking > 0).then(|| self.lacking_since.or(lacked_since).unwrap_or(now));

        let failed_since = before.and_then(|before| before.failing_since);
        self.failing_since = self.error.as_ref().map(|_| self.failing_since.or(failed_since).unwrap_or(now));

        if self.last_success.is_none() {
            let has_caught_up = self.is_done() && before.is_some_and(|before| !before.is_done());
            let succeeded_before = before.and_then(|before| before.last_success);
            self.last_success = if has_caught_up { Some(now) } else { succeeded_before };
        }

        self
    }

    /// Whether the difference from a stored report is worth a write to the disk. Counts and messages change all the time.
    pub(super) fn differs_from(&self, stored: &JobHealth) -> bool {
        let essentials = |health: &JobHealth| {
            let code = health.error.as_ref().map(|error| error.code);
            (code, health.lacking > 0, health.lost)
        };
        essentials(self) != essentials(stored)
    }
}

impl JobHealth {
    /// Whether the job has been out of reach for so long that it would need attention.
    pub fn is_long_away(&self, now: u64) -> bool {
        let is_away = self.error.as_ref().is_some_and(|error| error.code == messages::Code::Unreachable);
        let unexcused = JobHealth { is_remark: false, ..self.clone() };

        is_away && self.lost == 0 && unexcused.state(now) == JobState::Attention
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: u64 = 100 * DAY_MS;

    fn error(code: Code) -> Failure {
        Failure::new(code, "it failed", "")
    }

    /// `lacking_for` and `failing` say for how long that has been so.
    fn health(lacking_for: Option<u64>, failing: Option<(Code, u64)>, lost: u64) -> JobHealth {
        JobHealth {
            lacking: u64::from(lacking_for.is_some()),
            lacking_since: lacking_for.map(|time| NOW - time),
            error: failing.map(|(code, _)| error(code)),
            failing_since: failing.map(|(_, time)| NOW - time),
            lost,
            ..JobHealth::default()
        }
    }

    #[test]
    fn each_kind_of_trouble_has_its_state_and_its_notice() {
        use Alarm::{Failing, Loss};
        use Code::{Busy, Damaged, Denied, DiskFull, Unreachable};
        use JobState::{Attention, Fine, Working};

        let almost_a_day = DAY_MS - 1;
        let month = 30 * DAY_MS;
        let table = [
            ("nothing to do", None, None, 0, Fine, None),
            ("sending", Some(0), None, 0, Working, None),
            ("a long first upload", Some(month), None, 0, Working, None),
            ("a stick in a drawer that lacks nothing", None, Some((Unreachable, month)), 0, Fine, None),
            (
                "that stick, after a new photo",
                Some(almost_a_day),
                Some((Unreachable, month)),
                0,
                Working,
                None,
            ),
            (
                "that stick, a day later",
                Some(DAY_MS),
                Some((Unreachable, month)),
                0,
                Attention,
                Some(Failing),
            ),
            (
                "a long upload whose line has just gone",
                Some(month),
                Some((Unreachable, 0)),
                0,
                Attention,
                None,
            ),
            ("a busy server", Some(0), Some((Busy, 0)), 0, Working, None),
            ("a server that stays busy", Some(DAY_MS), Some((Busy, DAY_MS)), 0, Attention, Some(Failing)),
            ("a refused key", None, Some((Denied, 0)), 0, Attention, None),
            ("a refused key, almost a day later", None, Some((Denied, almost_a_day)), 0, Attention, None),
            ("a refused key, a day later", None, Some((Denied, DAY_MS)), 0, Attention, Some(Failing)),
            ("full storage", Some(0), Some((DiskFull, 0)), 0, Attention, None),
            ("a damaged log", None, Some((Damaged, 0)), 0, Attention, None),
            ("a loss", None, None, 1, Attention, Some(Loss)),
            ("a loss on a stick in a drawer", None, Some((Unreachable, 0)), 1, Attention, Some(Loss)),
        ];
        for (story, lacking_for, failing, lost, state, alarm) in table {
            let health = health(lacking_for, failing, lost);
            assert_eq!((health.state(NOW), health.alarm(NOW)), (state, alarm), "{story}");
        }
    }

    #[test]
    fn a_remark_needs_no_attention_and_gets_a_notice_after_a_day() {
        for (age, alarm) in [(DAY_MS - 1, None), (DAY_MS, Some(Alarm::Failing))] {
            let remark = JobHealth { is_remark: true, ..health(None, Some((Code::Partial, age)), 0) };
            assert_eq!((remark.state(NOW), remark.alarm(NOW)), (JobState::Fine, alarm));
        }
    }

    #[test]
    fn a_disk_that_can_wait_needs_no_attention_and_gets_no_notice() {
        let away = health(Some(3 * DAY_MS), Some((Code::Unreachable, 3 * DAY_MS)), 0);
        let excused = JobHealth { is_remark: true, ..away };
        assert_eq!((excused.state(NOW), excused.alarm(NOW)), (JobState::Working, None));
    }

    #[test]
    fn a_clock_that_was_set_back_raises_no_alarm() {
        let health = health(Some(0), Some((Code::Unreachable, 0)), 0);
        assert_eq!(health.state(NOW - 2 * DAY_MS), JobState::Working);
    }

    #[test]
    fn times_are_kept_from_the_first_report_until_the_job_has_caught_up() {
        let failed = |code| JobHealth { lacking: 3, ..JobHealth::failed(error(code)) };
        let times = |health: &JobHealth| (health.last_success, health.lacking_since, health.failing_since);

        let idle = JobHealth::default().dated(None, 1);
        assert_eq!(times(&idle), (None, None, None));

        let first = failed(Code::Unreachable).dated(Some(&idle), 2);
        let second = failed(Code::Denied).dated(Some(&first), 3);
        assert_eq!(times(&second), (None, Some(2), Some(2)));

        let caught_up = JobHealth::default().dated(Some(&second), 4);
        let later = JobHealth::default().dated(Some(&caught_up), 5);
        assert_eq!(times(&later), (Some(4), None, None));
        assert!(caught_up.differs_from(&second) && !later.differs_from(&caught_up));

        let with_own_time = JobHealth { failing_since: Some(1), ..failed(Code::Denied) };
        assert_eq!(times(&with_own_time.dated(Some(&later), 6)), (Some(4), Some(6), Some(1)));
    }
}
