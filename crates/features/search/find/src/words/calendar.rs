//! Arithmetic of days, which are numbers `YYYYMMDD`.

use std::ops::RangeInclusive;

use jiff::SignedDuration;
use jiff::civil::Date;

/// From a first day to a last one.
pub(super) type Days = RangeInclusive<u32>;

pub(super) const fn day(year: u32, month: u32, of_month: u32) -> u32 {
    year * 10_000 + month * 100 + of_month
}

pub(super) const fn parts(day: u32) -> (u32, u32, u32) {
    (day / 10_000, day / 100 % 100, day % 100)
}

pub(super) fn text(day: u32) -> String {
    let (year, month, of_month) = parts(day);
    format!("{year}-{month:02}-{of_month:02}")
}

pub(super) fn last_of_month(year: u32, month: u32) -> u32 {
    from_date(to_date(day(year, month, 1)).last_of_month())
}

pub(super) fn days_before(start: u32, count: u32) -> u32 {
    let date = to_date(start);

    // People also type `before 31 june`. Then the month's last day is the first one before.
    let steps = count.saturating_sub(u32::from(from_date(date) < start));
    from_date(date.saturating_sub(SignedDuration::from_hours(24 * i64::from(steps))))
}

pub(super) fn day_after(earlier: u32) -> u32 {
    from_date(to_date(earlier).tomorrow().unwrap_or(Date::MAX))
}

/// The first day of a day's week.
pub(super) fn monday_of(day: u32) -> u32 {
    days_before(day, to_date(day).weekday().to_monday_zero_offset().unsigned_abs().into())
}

/// A day that does not exist, such as 31 June, gives the nearest one that does.
fn to_date(day: u32) -> Date {
    let (year, month, of_month) = parts(day);
    let first = jiff::civil::date(year.min(9999) as i16, month.clamp(1, 12) as i8, 1);
    jiff::civil::date(first.year(), first.month(), (of_month as i8).clamp(1, first.days_in_month()))
}

fn from_date(date: Date) -> u32 {
    day(date.year().max(0) as u32, date.month() as u32, date.day() as u32)
}

/// Of the western churches, by Gauss's formula in Lichtenberg's form. Its days are counted from the first of March.
pub(super) fn easter_monday(year: u32) -> u32 {
    let (century, golden) = (year / 100, year % 19);
    let skipped_leap_days = (3 * century).div_ceil(4);
    let moon = (19 * golden + 15 + skipped_leap_days - (8 * century + 13) / 25) % 30;
    let full_moon = 21 + moon - (moon + golden / 11) / 29;
    let first_sunday = 7 - (year + year / 4 + 2 - skipped_leap_days) % 7;
    match full_moon + 8 - (full_moon - first_sunday) % 7 {
        monday @ ..=31 => day(year, 3, monday),
        monday => day(year, 4, monday - 31),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_day_that_does_not_exist_lies_between_two_months() {
        assert_eq!(days_before(day(2024, 2, 31), 1), day(2024, 2, 29));
        assert_eq!(day_after(day(2024, 2, 30)), day(2024, 3, 1));
    }
}
