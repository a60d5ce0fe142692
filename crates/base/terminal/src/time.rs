//! Shows times in the user's time zone. All times that are stored, sent or printed for scripts are UTC.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, Ordering};

use jiff::tz::TimeZone;
use jiff::{Timestamp, civil};

static USES_LOCAL_ZONE: AtomicBool = AtomicBool::new(false);

/// Finding it lists the system's whole database of zones, and most commands show no time.
static LOCAL_ZONE: LazyLock<TimeZone> = LazyLock::new(TimeZone::system);

/// From now on, shows times in the time zone of this machine's user (`TZ`, else `/etc/localtime`). Without this call
/// they are shown in UTC, so that tests give the same results everywhere.
pub fn use_local() {
    USES_LOCAL_ZONE.store(true, Ordering::Relaxed);
}

fn time_zone() -> TimeZone {
    if USES_LOCAL_ZONE.load(Ordering::Relaxed) { LOCAL_ZONE.clone() } else { TimeZone::UTC }
}

/// A time in RFC 3339 as `2026-11-21 08:30`. Any other text is returned as it is.
pub fn date_and_time(rfc3339: &str) -> String {
    format_time(rfc3339, "%Y-%m-%d %H:%M")
}

/// A time in RFC 3339 as `2026-11-21`.
pub fn date(rfc3339: &str) -> String {
    format_time(rfc3339, "%Y-%m-%d")
}

/// A time in RFC 3339 as `08:30:59`.
pub fn time_of_day(rfc3339: &str) -> String {
    format_time(rfc3339, "%H:%M:%S")
}

fn format_time(rfc3339: &str, format: &str) -> String {
    match rfc3339.parse::<Timestamp>() {
        Ok(at) => at.to_zoned_datetime(time_zone()).strftime(format).to_string(),
        Err(_) => rfc3339.to_owned(),
    }
}

/// Reads a local date and time such as `2026-11-21T08:30:00`, and returns milliseconds since 1970. `None` if the text
/// is no time.
pub fn parse_local_ms(typed: &str) -> Option<u64> {
    let at = typed.parse::<civil::DateTime>().ok()?.to_zoned_datetime(time_zone()).ok()?;
    u64::try_from(at.timestamp().as_millisecond()).ok()
}

/// The local midnight at which the day of `ms` began. Both times are in milliseconds since 1970.
pub fn start_of_day(ms: u64) -> Option<u64> {
    midnight_ms(local_date(ms)?)
}

/// Like [`start_of_day`], but of the day before.
pub fn start_of_previous_day(ms: u64) -> Option<u64> {
    midnight_ms(local_date(ms)?.yesterday().ok()?)
}

fn local_date(ms: u64) -> Option<civil::Date> {
    let at = Timestamp::from_millisecond(i64::try_from(ms).ok()?).ok()?;
    Some(at.to_zoned_datetime(time_zone()).date())
}

fn midnight_ms(date: civil::Date) -> Option<u64> {
    parse_local_ms(&format!("{date}T00:00:00"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs itself in another process, because the zone is set for a whole process, and the other tests here need UTC.
    #[test]
    fn times_are_shown_in_the_users_time_zone() {
        if std::env::var_os("TZ_OF_TEST").is_none() {
            let run = |zone: &str| {
                let mut test = std::process::Command::new(std::env::current_exe().unwrap());
                test.args(["time::tests::times_are_shown_in_the_users_time_zone", "--exact"]);
                assert!(
                    test.env("TZ", zone).env("TZ_OF_TEST", zone).output().unwrap().status.success(),
                    "{zone}"
                );
            };
            // The zone is spelt as in POSIX, so that no time zone database is needed: UTC+1, and UTC+2 from the last
            // Sunday in March to the last in October.
            run("CET-1CEST,M3.5.0,M10.5.0/3");
            assert_eq!(date_and_time("2026-11-21T23:30:00Z"), "2026-11-21 23:30");
            assert_eq!((date_and_time("soon"), time_of_day("")), ("soon".to_owned(), String::new()));
            return;
        }
        use_local();
        assert_eq!(date_and_time("2026-11-21T23:30:00.250Z"), "2026-11-22 00:30");
        assert_eq!(date_and_time("2026-07-21T23:30:00Z"), "2026-07-22 01:30");
        assert_eq!(
            (date("2026-11-21T23:30:00Z"), time_of_day("2026-11-21T23:30:59Z")),
            ("2026-11-22".into(), "00:30:59".into())
        );
        let midnight = parse_local_ms("2026-11-22T00:00:00").unwrap();
        assert_eq!(midnight % 86_400_000, 23 * 3_600_000);
        assert_eq!(start_of_day(midnight + 1), Some(midnight));
        assert_eq!(start_of_previous_day(midnight + 1), Some(midnight - 86_400_000));
    }
}
