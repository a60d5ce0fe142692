//! Reads the date when a picture was taken, in the many forms that cameras, phones and programs write.
//!
//! EXIF 2.32 asks for `YYYY:MM:DD HH:MM:SS` in 20 bytes. Real files also have 21 bytes, dashes or slashes, the form of ISO 8601,
//! fractions and time zones within the text, and blanks or zeros for an unknown date.

use jiff::SignedDuration;
use jiff::civil::{DateTime, datetime};

/// Longest date that is read, in bytes. ISO 8601 with nanoseconds and a time zone has 35.
const TEXT_MAX: usize = 64;
const UNIX_EPOCH: DateTime = datetime(1970, 1, 1, 0, 0, 0, 0);

/// A date and time by the clock of a camera.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment {
    /// `YYYY-MM-DDTHH:MM:SS`, without a zone.
    pub second: String,
    /// The fraction of the second, in microseconds; 0 if it is not known.
    pub micros: u32,
}

impl Moment {
    /// Reads a date in any of the known forms. A date without a time means midnight.
    pub fn read(text: &[u8]) -> Option<Moment> {
        let text = &text[..text.len().min(TEXT_MAX)];
        let text = text.split(|byte| *byte == 0).next()?.trim_ascii();
        let mut unread = Unread(text);
        let year = unread.read_number(4)?;
        let month = unread.read_number_after(b":-/.", 2)?;
        let day = unread.read_number_after(b":-/.", 2)?;
        unread.skip(b" Tt_");
        let (mut time, mut micros) = ([0; 3], 0);
        if !unread.0.is_empty() {
            let (hour, minute) = (unread.read_number(2)?, unread.read_number_after(b":.-", 2)?);
            let second = unread.read_number_after(b":.-", 2).unwrap_or(0);
            time = [hour, minute, second];
            micros = unread.read_fraction();
            if !unread.is_time_zone() {
                return None;
            }
        }
        Moment::new([year, month, day], time, micros)
    }

    /// Also reads a year or a month alone, as people date scans: `1965`, `1965-07`, `1965:00:00`. It means its first day.
    pub(crate) fn read_rough(text: &[u8]) -> Option<Moment> {
        /// No photo is older.
        const YEAR_MIN: u32 = 1800;
        Moment::read(text).or_else(|| {
            let mut unread = Unread(text.trim_ascii());
            let year = unread.read_number(4).filter(|year| *year >= YEAR_MIN)?;
            let month = unread.read_number_after(b":-/.", 2).unwrap_or(0).max(1);
            unread.skip(b"0:-/. T\0");
            Moment::new([year, month, 1], [0; 3], 0).filter(|_| unread.0.is_empty())
        })
    }

    /// Converts seconds since the beginning of 1970 to a date in UTC.
    pub fn from_unix(seconds: i64) -> Option<Moment> {
        let time = UNIX_EPOCH.checked_add(SignedDuration::from_secs(seconds)).ok()?;
        Moment::at(time, 0)
    }

    /// Adds the fraction of the second from a field of its own: in `SubSecTime`, `05` means 50 ms.
    pub(crate) fn with_fraction(self, digits: &[u8]) -> Moment {
        match read_micros(digits.trim_ascii()) {
            (0, _) => self,
            (micros, _) => Moment { micros, ..self },
        }
    }

    /// `None` if there is no such day or time. That includes a date of zeros, which means that it is not known.
    fn new([year, month, day]: [u32; 3], [hour, minute, second]: [u32; 3], micros: u32) -> Option<Moment> {
        let year = i16::try_from(year).ok()?;
        let [month, day, hour, minute, second] =
            [month, day, hour, minute, second].map(|part| i8::try_from(part).ok());

        let time = DateTime::new(year, month?, day?, hour?, minute?, second?, 0).ok()?;
        Moment::at(time, micros)
    }

    /// `None` before the year 1.
    fn at(time: DateTime, micros: u32) -> Option<Moment> {
        (time.year() >= 1).then(|| Moment { second: time.to_string(), micros })
    }
}

/// Reads digits after a decimal point. Returns the microseconds, and how many digits there are.
fn read_micros(digits: &[u8]) -> (u32, usize) {
    let count = digits.iter().take_while(|byte| byte.is_ascii_digit()).count();
    let padded = digits[..count].iter().copied().chain(std::iter::repeat(b'0'));
    (padded.take(6).fold(0, |number, digit| number * 10 + u32::from(digit - b'0')), count)
}

/// The rest of a date's text that was not read yet.
struct Unread<'a>(&'a [u8]);

impl Unread<'_> {
    /// Reads a number of at most `digits` digits.
    fn read_number(&mut self, digits: usize) -> Option<u32> {
        let count = self.0.iter().take(digits).take_while(|byte| byte.is_ascii_digit()).count();
        let (number, rest) = self.0.split_at(count);
        self.0 = rest;
        (count > 0).then(|| number.iter().fold(0, |number, digit| number * 10 + u32::from(digit - b'0')))
    }

    /// Reads a number after one of these separators, which may be missing: the compact form has none.
    fn read_number_after(&mut self, separators: &[u8], digits: usize) -> Option<u32> {
        if let [first, rest @ ..] = self.0
            && separators.contains(first)
        {
            self.0 = rest;
            // Some cameras pad with blanks: `2009: 1: 5`.
            self.skip(b" ");
        }
        self.read_number(digits)
    }

    fn skip(&mut self, bytes: &[u8]) {
        while let [first, rest @ ..] = self.0
            && bytes.contains(first)
        {
            self.0 = rest;
        }
    }

    /// Reads the fraction of the second, in microseconds; 0 if there is none.
    fn read_fraction(&mut self) -> u32 {
        let [b'.' | b',', digits @ ..] = self.0 else { return 0 };
        let (micros, count) = read_micros(digits);
        self.0 = &digits[count..];
        micros
    }

    /// Whether nothing is left, or only a time zone: `Z`, `+02:00`, `-0330`, `GMT+02:00`. It is ignored, because the local time of the
    /// camera is wanted.
    fn is_time_zone(&mut self) -> bool {
        self.skip(b" ");
        let offset = self.0.strip_prefix(b"GMT").or(self.0.strip_prefix(b"UTC")).unwrap_or(self.0);
        match offset {
            [] | [b'Z' | b'z'] => true,
            [b'+' | b'-', hours @ ..] => {
                // Behind a name, the hours may have one digit: `GMT+2`.
                let digits_min = if offset.len() < self.0.len() { 1 } else { 2 };
                hours.len() >= digits_min && hours.iter().all(|byte| byte.is_ascii_digit() || *byte == b':')
            }
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Option<(String, u32)> {
        Moment::read(text.as_bytes()).map(|moment| (moment.second, moment.micros))
    }

    #[test]
    fn dates_are_read_in_the_spellings_of_all_cameras() {
        let check = |text: &str, expect: &str, micros| {
            assert_eq!(read(text), Some((expect.to_owned(), micros)), "{text}");
        };
        let same = "2019-07-21T23:06:38";
        for text in [
            "2019:07:21 23:06:38", "2019:07:21 23:06:38\0", "2019:07:21 23:06:38\0\0",
            "2019:07:21 23:06:38  ", " 2019:07:21 23:06:38", "2019-07-21 23:06:38", "2019/07/21 23:06:38",
            "2019.07.21 23:06:38", "2019-07-21T23:06:38", "2019:07:21 23:06:38+02:00",
            "2019:07:21 23:06:38 +0200", "2019-07-21T23:06:38Z", "20190721T230638Z", "2019:07:21 23.06.38",
            "2019:07:21  23:06:38", "2019-07-21T23:06:38GMT+02:00", "2019-07-21 23:06:38 GMT-7",
            "2019-07-21 23:06:38 UTC",
        ] {
            check(text, same, 0);
        }
        check("2019:07:21 23:06:38.5", same, 500_000);
        check("2019-07-21T23:06:38.123456789-03:30", same, 123_456);
        check("2019:07:21 23:06:38,07", same, 70_000);
        check("2019-07-21T23:06", "2019-07-21T23:06:00", 0);
        check("2019: 7: 1  3:06:38", "2019-07-01T03:06:38", 0);
        check("1985-06-01", "1985-06-01T00:00:00", 0);
        check("2024:02:29 23:59:59", "2024-02-29T23:59:59", 0);
        check("2000:02:29 00:00:00", "2000-02-29T00:00:00", 0);
    }

    #[test]
    fn text_that_is_no_date_is_refused() {
        for text in [
            "", " ", "\0", "    :  :     :  :  ", "0000:00:00 00:00:00", "0000-00-00T00:00:00",
            "2023:02:29 00:00:00", "1900:02:29 00:00:00", "2024:13:01 00:00:00", "2024:04:31 00:00:00",
            "2024:04:30 24:00:00", "2024:04:30 10:60:00", "2024:04:30 10:00:60", "2024:04:30 10:00:00 PM",
            "2024:04", "2024", "unknown", "20190721230638999",
        ] {
            assert_eq!(read(text), None, "{text:?}");
        }
    }

    #[test]
    fn a_year_or_a_month_alone_means_its_first_day() {
        let rough = |text: &str| Moment::read_rough(text.as_bytes()).map(|moment| moment.second);
        for text in ["1965", "19650000", "1965:00:00 00:00:00\0", "1965:  :     :  :  "] {
            assert_eq!(rough(text).as_deref(), Some("1965-01-01T00:00:00"), "{text}");
        }
        for text in ["1965-07", "196507", "19650700", "1965:07:00 00:00:00"] {
            assert_eq!(rough(text).as_deref(), Some("1965-07-01T00:00:00"), "{text}");
        }
        for text in ["", "65", "0000:00:00 00:00:00", "1965-13", "2023:02:29 00:00:00", "1965 or so"] {
            assert_eq!(rough(text), None, "{text}");
        }
    }

    #[test]
    fn seconds_since_1970_become_a_date() {
        let check = |seconds, expect: Option<&str>| {
            let found = Moment::from_unix(seconds).map(|moment| moment.second);
            assert_eq!(found.as_deref(), expect, "{seconds}");
        };
        check(0, Some("1970-01-01T00:00:00"));
        check(1_720_974_605, Some("2024-07-14T16:30:05"));
        check(951_782_399, Some("2000-02-28T23:59:59"));
        check(951_782_400, Some("2000-02-29T00:00:00"));
        check(-1, Some("1969-12-31T23:59:59"));
        check(253_402_300_799, Some("9999-12-31T23:59:59"));
        for seconds in [253_402_300_800, i64::MAX, i64::MIN] {
            check(seconds, None);
        }
    }

    #[test]
    fn a_fraction_may_stand_in_a_field_of_its_own() {
        let moment = |digits: &str| {
            Moment::read(b"2019:07:21 23:06:38.25").unwrap().with_fraction(digits.as_bytes()).micros
        };
        assert_eq!(
            ["05", "5 ", "123456789", "", "  ", "x"].map(moment),
            [50_000, 500_000, 123_456, 250_000, 250_000, 250_000]
        );
    }
}
