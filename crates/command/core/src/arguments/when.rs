//! Reads times as people type them: points in time, as `--since` takes them (a date, a date and time, or how long ago),
//! and durations, as `--timeout` takes them.

use std::time::{Duration, SystemTime};

use terminal::time;

/// The hint for a point in time that cannot be read.
const TIME_FORMATS: &str = "write a date (2026-01-31), a date and time (2026-01-31T18:30:00Z), today, yesterday, or how long ago \
                    (3d, 12h, 2weeks); with a Z at its end a time is UTC";

/// Reads a point in time by the clock of this machine; returns milliseconds since 1970.
pub fn parse_since(text: &str) -> Result<u64, String> {
    let now = platform::surroundings::now().duration_since(SystemTime::UNIX_EPOCH);
    parse_time(text, now.unwrap_or_default().as_secs()).map_err(str::to_owned)
}

/// Reads a duration, such as `2min`.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    humantime::parse_duration(text).map_err(|_| "write a time such as 500ms, 10s or 2min".to_owned())
}

/// As [`parse_since`], with the current time in seconds since 1970.
fn parse_time(text: &str, now_seconds: u64) -> Result<u64, &'static str> {
    let to_ms = |seconds: u64| seconds.checked_mul(1000).ok_or(TIME_FORMATS);
    match text {
        "now" => return to_ms(now_seconds),
        "today" => return time::start_of_day(to_ms(now_seconds)?).ok_or(TIME_FORMATS),
        "yesterday" => return time::start_of_previous_day(to_ms(now_seconds)?).ok_or(TIME_FORMATS),
        _ => {}
    }
    // `3d` and `3 days ago`.
    let duration_text = text.strip_suffix("ago").unwrap_or(text).trim_end();
    if let Ok(duration) = humantime::parse_duration(duration_text) {
        return to_ms(now_seconds.saturating_sub(duration.as_secs()));
    }
    // In this machine's time zone. The length tells whether it is a date, or also has a time to the minute or second.
    match text.len() {
        10 => return time::parse_local_ms(&format!("{text}T00:00:00")).ok_or(TIME_FORMATS),
        16 | 19 => return time::parse_local_ms(text).ok_or(TIME_FORMATS),
        _ => {}
    }
    // In UTC, with a `Z` at its end.
    let time = humantime::parse_rfc3339_weak(text).map_err(|_| TIME_FORMATS)?;
    let since_epoch: Duration = time.duration_since(SystemTime::UNIX_EPOCH).map_err(|_| TIME_FORMATS)?;
    u64::try_from(since_epoch.as_millis()).map_err(|_| TIME_FORMATS)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// In tests the time zone is UTC.
    #[test]
    fn since_takes_dates_and_ages_and_lists_both_for_anything_else() {
        // 2026-03-02T10:30:00Z
        let now = 1_772_447_400;
        let read = |text: &str| {
            let at = parse_time(text, now).map(|ms| SystemTime::UNIX_EPOCH + Duration::from_millis(ms));
            at.map(|at| humantime::format_rfc3339_seconds(at).to_string())
        };
        let check = |text: &str, at: &str| assert_eq!(read(text), Ok(at.to_owned()), "{text}");
        check("2026-01-31", "2026-01-31T00:00:00Z");
        check("2026-01-31T18:30", "2026-01-31T18:30:00Z");
        check("2026-01-31 18:30", "2026-01-31T18:30:00Z");
        check("2026-01-31 18:30:15", "2026-01-31T18:30:15Z");
        check("2026-01-31T18:30:15Z", "2026-01-31T18:30:15Z");
        check("today", "2026-03-02T00:00:00Z");
        check("yesterday", "2026-03-01T00:00:00Z");
        check("now", "2026-03-02T10:30:00Z");
        check("3d", "2026-02-27T10:30:00Z");
        check("36h", "2026-02-28T22:30:00Z");
        check("2 days ago", "2026-02-28T10:30:00Z");
        check("9999y", "1970-01-01T00:00:00Z");
        let wrong =
            ["", "ago", "soon", "2026-13-01", "2026-02-30", "31.1.2026", "-3d", "1969-12-31", "3 moons"];
        for text in wrong.into_iter().chain(["\u{202e}2026-01-31", "2026-01-31T18:30:15+01:00"]) {
            assert_eq!(read(text), Err(TIME_FORMATS), "{text}");
        }
        assert_eq!(read(&"9".repeat(10_000)), Err(TIME_FORMATS));
    }
}
