//! Periods for tests that would otherwise wait long, or that must not see a wait end.

use std::time::Duration;

use node::Periods;

pub const DAY: Duration = Duration::from_hours(24);

/// A running peer begins at once with work that can wait.
pub const QUICK_SPARE_WORK: Periods = Periods { spare_work: Duration::from_millis(50), ..Periods::USUAL };

/// A running peer looks often for something to tell its user of.
pub const QUICK_NOTICES: Periods = Periods { notices: Duration::from_millis(10), ..Periods::USUAL };

/// A script waits an hour to be let into an album.
pub const ENDLESS_GRANT_WAIT: Periods = Periods { grant_wait: Duration::from_hours(1), ..Periods::USUAL };

/// The periods of a home that is given none. With `CALOTYPE_TEST_REST_MS`, all tests run with rests that have no end in time.
pub(crate) fn of_new_home() -> Periods {
    let quiet_ms = std::env::var("CALOTYPE_TEST_REST_MS").ok();
    let endless_rest_after = quiet_ms.map(|ms| Duration::from_millis(ms.parse().unwrap()));

    Periods { endless_rest_after, ..Periods::USUAL }
}

/// Writes periods as the value of a variable, for another process.
pub(crate) fn to_text(periods: Periods) -> String {
    let Periods { spare_work, file_check, notices, grant_wait, endless_rest_after, watchdog } = periods;
    let values =
        (spare_work, file_check, notices, grant_wait, endless_rest_after, watchdog.period, watchdog.ticks);

    serde_json::to_string(&values).unwrap()
}

/// Reads what [`to_text`] has written.
pub(crate) fn from_text(text: &str) -> Periods {
    let (spare_work, file_check, notices, grant_wait, endless_rest_after, period, ticks) =
        serde_json::from_str(text).unwrap();
    let watchdog = node::run::watchdog::Pace { period, ticks };

    Periods { spare_work, file_check, notices, grant_wait, endless_rest_after, watchdog }
}
