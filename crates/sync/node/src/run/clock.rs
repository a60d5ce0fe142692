//! This machine's wall clock, and its times as text. Timers use `Node::now` instead, which never jumps.

use std::time::{Duration, SystemTime};

/// The time by this machine's clock, in milliseconds since 1970.
pub fn clock_ms() -> u64 {
    let since_1970 = platform::surroundings::now().duration_since(SystemTime::UNIX_EPOCH);
    since_1970.map_or(0, |since_1970| u64::try_from(since_1970.as_millis()).unwrap_or(u64::MAX))
}

/// Milliseconds since 1970 as RFC 3339 in UTC. Numbers beyond the year 9999 give the beginning of 1970.
pub fn rfc3339(ms: u64) -> String {
    /// The beginning of the year 10000. RFC 3339 has four digits for the year.
    const YEAR_10000_MS: u64 = 253_402_300_800_000;
    let ms = if ms < YEAR_10000_MS { ms } else { 0 };
    humantime::format_rfc3339_millis(SystemTime::UNIX_EPOCH + Duration::from_millis(ms)).to_string()
}

/// When a node started whose own time is `now`, in milliseconds since 1970. It is rather too early: both clocks are cut to whole
/// milliseconds.
pub fn started_ms(now: u64) -> u64 {
    clock_ms().saturating_sub(now + 2)
}
