//! A date of which only the decade, the year or the month is known, as for a scan (docs/internals/protocol.md §22).
//!
//! It is stored as an ordinary time: the first day, at one of three seconds of the night. So the precision cannot be parted from its
//! date by a merge, a copy or an undo, and a program that does not know it has a date that sorts rightly.

use std::fmt;

/// The hour and the minute of all rough dates. The second tells which kind it is.
const MINUTE: &str = "04:44";
const OF_DECADE: u32 = 41;
const OF_YEAR: u32 = 42;
const OF_MONTH: u32 = 43;

/// A decade, a year or a month.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RoughDate {
    /// With its first year.
    Decade(u32),
    /// A year.
    Year(u32),
    /// A year and its month, which counts from 1.
    Month(u32, u32),
}

impl RoughDate {
    /// Reads the stored date of a photo. `None` if it is exact.
    pub fn of(taken: &str) -> Option<Self> {
        let number = |digits: std::ops::Range<usize>| taken.get(digits)?.parse::<u32>().ok();
        taken.get(11..16).filter(|minute| *minute == MINUTE)?;

        let day = number(0..4)? * 10_000 + number(5..7)? * 100 + number(8..10)?;
        Self::of_numbers(day, 44_400 + number(17..19)?)
    }

    /// The same for the numbers `YYYYMMDD` and `HHMMSS`.
    pub fn of_numbers(day: u32, time_of_day: u32) -> Option<Self> {
        let (year, month) = (day / 10_000, day / 100 % 100);
        match (month, day % 100, time_of_day.checked_sub(44_400)?) {
            (1, 1, OF_DECADE) if year.is_multiple_of(10) => Some(Self::Decade(year)),
            (1, 1, OF_YEAR) => Some(Self::Year(year)),
            (1..=12, 1, OF_MONTH) => Some(Self::Month(year, month)),
            _ => None,
        }
    }

    /// Reads what it is displayed as: `1960s`, `1965` or `1965-07`.
    pub fn parse(text: &str) -> Option<Self> {
        let (year, rest) = text.split_at_checked(4)?;
        let year = year.parse().ok().filter(|year| *year >= 1000)?;
        let date = match rest {
            "" => Self::Year(year),
            "s" => Self::Decade(year),
            _ => Self::Month(year, rest.strip_prefix('-')?.parse().ok()?),
        };
        Self::of(&date.to_taken()).filter(|read| *read == date)
    }

    /// The date to store.
    pub fn to_taken(self) -> String {
        let (year, month, second) = match self {
            Self::Decade(year) => (year, 1, OF_DECADE),
            Self::Year(year) => (year, 1, OF_YEAR),
            Self::Month(year, month) => (year, month, OF_MONTH),
        };
        format!("{year:04}-{month:02}-01T{MINUTE}:{second}")
    }

    /// Its first day, one in its middle, and its last one, as numbers `YYYYMMDD`. A condition that holds on these three is taken to
    /// hold for the photo. So 1965 is "before 1970", but neither "January" nor "winter".
    pub fn days(self) -> [u32; 3] {
        let day = |year: u32, month: u32, of_month: u32| year * 10_000 + month * 100 + of_month;
        match self {
            Self::Decade(year) => [day(year, 1, 1), day(year + 5, 7, 15), day(year + 9, 12, 31)],
            Self::Year(year) => [day(year, 1, 1), day(year, 7, 15), day(year, 12, 31)],
            Self::Month(year, month) => {
                let last = match month {
                    2 => 28,
                    4 | 6 | 9 | 11 => 30,
                    _ => 31,
                };
                [1, 15, last].map(|of_month| day(year, month, of_month))
            }
        }
    }

    /// A stored date as people and other programs get it: an exact one as it is, and a rough one as `1965`, for example.
    pub fn told(taken: &str) -> String {
        Self::of(taken).map_or_else(|| taken.to_owned(), |date| date.to_string())
    }

    /// An exact time to store. One that would be read as a rough date becomes up to three seconds later.
    pub fn avoided_by(time: String) -> String {
        match Self::of(&time) {
            Some(_) => format!("{}{}", &time[..17], OF_MONTH + 1),
            None => time,
        }
    }
}

impl fmt::Display for RoughDate {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Decade(year) => write!(out, "{year}s"),
            Self::Year(year) => write!(out, "{year}"),
            Self::Month(year, month) => write!(out, "{year}-{month:02}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rough_date_is_an_ordinary_time_and_no_exact_time_is_taken_for_one() {
        for text in ["1960s", "1965", "1965-01", "1972-07"] {
            let taken = RoughDate::parse(text).unwrap().to_taken();
            assert!(crate::fact::is_camera_time(&taken), "{taken}");
            assert_eq!(RoughDate::told(&taken), text);
            assert_eq!(RoughDate::of(&RoughDate::avoided_by(taken)), None);
        }
        for text in ["1965s", "1965-13", "1965-07-14", "965", "", "１９６５"] {
            assert_eq!(RoughDate::parse(text), None, "{text}");
        }
        assert_eq!(RoughDate::told("1965-01-01T00:00:00"), "1965-01-01T00:00:00");
    }
}
