//! Weighs what sidecars say of when a photo was taken against what its file says. An album keeps the camera's clock, so the same moment
//! in UTC is no correction.

use std::ops::RangeInclusive;

use codec::Moment;
use jiff::Timestamp;

use super::FileWords;

/// By how many seconds a clock is ahead of UTC: from Baker Island to Kiritimati, with a minute for times that were rounded.
const ZONES: RangeInclusive<i64> = -12 * 3600 - 60..=14 * 3600 + 60;
/// All zones are whole quarters of an hour.
const ZONE_STEP: i64 = 15 * 60;

impl FileWords {
    /// The date that it should have, if that is not `taken`. A sidecar that has only the year, the month or the day agrees with every
    /// time in that.
    pub fn mended_date(&self, taken: Option<&str>) -> Option<String> {
        let Some(taken) = taken else { return self.taken.as_ref().map(|date| date.second.clone()) };
        let text = self.words.taken.as_deref().unwrap_or_default();
        let Some((date, known_len)) = stated_date(text) else {
            let utc = self.words.taken_utc.filter(|_| self.utc_mends)?;
            let is_same = ZONES.contains(&seconds(taken)?.saturating_sub(utc));
            return local_time(utc).filter(|_| !is_same).map(|date| date.second);
        };
        let may_be_utc = match text
            .get(16..)
            .map(|rest| rest.trim_start_matches(|c| matches!(c, '0'..='9' | ':' | '.')))
        {
            // Films keep UTC, and programs copy it as it is.
            Some("") => self.is_film && self.words.exported.is_none(),
            zone => matches!(zone, Some("Z" | "z" | "+00:00" | "-00:00" | "+0000")),
        };
        // A film's two dates may be some seconds apart.
        let is_zone = |ahead: i64| ZONES.contains(&ahead) && (ahead + 60).rem_euclid(ZONE_STEP) < 120;
        let is_same = taken.get(..known_len) == date.second.get(..known_len)
            || may_be_utc
                && seconds(taken).zip(seconds(&date.second)).is_some_and(|(clock, utc)| is_zone(clock - utc));
        (!is_same).then_some(date.second)
    }
}

fn seconds(time: &str) -> Option<i64> {
    format!("{time}Z").parse::<Timestamp>().ok().map(|time| time.as_second())
}

/// Reads a date of XMP. Also tells how many bytes of `YYYY-MM-DDTHH:MM:SS` it states.
pub(super) fn stated_date(text: &str) -> Option<(Moment, usize)> {
    let rest = "0000-01-01".get(text.len()..).unwrap_or_default();
    let date = Moment::read(format!("{text}{rest}").as_bytes())?;
    let has_seconds = text.as_bytes().get(16) == Some(&b':');
    Some((date, text.len().min(if has_seconds { 19 } else { 16 })))
}

/// What the clock of this machine showed so many seconds after 1970 began.
pub(super) fn local_time(seconds: i64) -> Option<Moment> {
    let utc = format!("{}Z", Moment::from_unix(seconds)?.second);
    Moment::read(format!("{}T{}", terminal::time::date(&utc), terminal::time::time_of_day(&utc)).as_bytes())
}
