//! Reads and writes the times of `purge_delay` and `trash --expire`, such as `7d`.

use std::time::Duration;

/// Longest time: a hundred years.
const SECONDS_MAX: u64 = 100 * 365 * 86_400;

/// Reads whole seconds. The error is a hint.
pub fn parse(text: &str) -> Result<Duration, &'static str> {
    let text: String = text.split_whitespace().collect();
    // `1m` and `1M` are a minute and a month to the parser, and people who mean months write both.
    let units = text.split(|c: char| !c.is_alphabetic());
    if units.into_iter().any(|unit| unit.eq_ignore_ascii_case("m")) {
        return Err("write min for minutes, or months");
    }
    match humantime::parse_duration(&text.to_lowercase()) {
        Ok(time) if time.as_secs() > SECONDS_MAX => Err("the longest is 100 years"),
        Ok(time) if time.subsec_nanos() == 0 => Ok(time),
        _ => Err("write a number and a unit, such as 30d, 12h, 10min or 5s"),
    }
}

/// In the largest unit that is exact.
pub fn text(time: Duration) -> String {
    let seconds = time.as_secs();
    let mut units = [(86_400, "d"), (3_600, "h"), (60, "min")].into_iter();
    let (size, unit) =
        units.find(|(size, _)| seconds > 0 && seconds.is_multiple_of(*size)).unwrap_or((1, "s"));
    format!("{}{unit}", seconds / size)
}

/// As [`text`], rounded up to the largest unit of which there are at least two.
pub fn rough_text(seconds: u64) -> String {
    let size = [86_400, 3_600, 60].into_iter().find(|size| seconds >= 2 * size).unwrap_or(1);
    text(Duration::from_secs(seconds.div_ceil(size).saturating_mul(size)))
}
