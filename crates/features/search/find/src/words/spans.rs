//! Stretches of time that are counted, or open at one end: `1980s`, `2 years ago`, `last 3 months`, `before 2000`, `since May 2019`.
//! Also those with two named ends, as in `10 June to 11 June`, and `on this day`.

use super::calendar::{self, Days, day, days_before, last_of_month};
use super::dates::{Date, MONTHS, YEARS};
use super::periods::{LAST, Period};
use super::vocabulary::{is_among, look_up};

/// The words that stand before a time, and make it one end of a span.
const SIDES_BEFORE: [(&str, Side); 4] = [
    ("before|pre|prior to|older than|earlier than|vor|antes|avant", Side::Before),
    ("after|post|newer than|later than|nach|despues|apres|depois|apos", Side::After),
    ("since|seit|ab|desde|depuis|a partir", Side::Since),
    ("until|till|up to|bis|hasta|jusqu|ate", Side::Until),
];
/// The same for words that stand behind it.
const SIDES_BEHIND: [(&str, Side); 2] = [
    ("or later|or newer|and later|onwards|oder spater", Side::Since),
    ("or earlier|or older|and earlier|oder fruher", Side::Until),
];
/// Words that may stand between those and the time, as in `before the 1980s` and `antes de 2000`.
const LITTLE_WORDS: &str = "the|dem|den|de|del|los|en|a|au|le|les|do|dos";
/// The words between the two ends of a range. The `from` before it is a filler.
const TO: &str = "to|until|till|through|bis|a|al|hasta|au|ate";
const BETWEEN: &str = "between|zwischen|entre";
const AND: &str = "and|und|y|et|e";
const ON_THIS_DAY: &str = "on this day|an diesem tag|un dia como hoy|ce jour la|neste dia";
const UNITS: [(&str, Unit); 4] = [
    ("day|days|tag|tage|tagen|dia|dias|jour|jours", Unit::Day),
    ("week|weeks|woche|wochen|semana|semanas|semaine|semaines", Unit::Week),
    ("month|months|monat|monate|monaten|mes|meses|mois", Unit::Month),
    ("year|years|jahr|jahre|jahren|ano|anos|an|ans|annees", Unit::Year),
];
const COUNTS: [(&str, u32); 10] = [
    ("a|one|einem|einer|un|una|une|um|uma", 1),
    ("two|zwei|dos|deux|dois|duas", 2),
    ("three|drei|tres|trois", 3),
    ("four|vier|cuatro|quatre|quatro", 4),
    ("five|funf|cinco|cinq", 5),
    ("six|sechs|seis", 6),
    ("seven|sieben|siete|sept|sete", 7),
    ("eight|acht|ocho|huit|oito", 8),
    ("nine|neun|nueve|neuf|nove", 9),
    ("ten|zehn|diez|dix|dez", 10),
];
/// Days are counted back one by one, so their number has a limit.
const COUNT_MAX: u32 = 999;
const DECADES: [(&str, u32); 6] = [
    ("forties", 40),
    ("fifties", 50),
    ("sixties", 60),
    ("seventies", 70),
    ("eighties", 80),
    ("nineties", 90),
];
const FIRST_DAY: u32 = day(*YEARS.start(), 1, 1);
const LAST_DAY: u32 = day(*YEARS.end(), 12, 31);

#[derive(Clone, Copy)]
enum Side {
    Before,
    After,
    Since,
    Until,
}

#[derive(Clone, Copy)]
enum Unit {
    Day,
    Week,
    Month,
    Year,
}

/// Days that follow each other. A photo without a date is in no span.
pub(super) enum Span {
    Once(Days),
    /// Its first and last day, as `MMDD`. It goes over New Year if the first is the larger number.
    EveryYear(u32, u32),
    /// The same day in the years before this one.
    Anniversaries(u32),
}

impl Span {
    /// Reads folded words, which were typed as `typed_count` words. Without `today` nothing is counted back.
    pub(super) fn read(folded: &str, typed_count: usize, today: Option<u32>) -> Option<Self> {
        if is_among(folded.trim_start(), ON_THIS_DAY) {
            return today.map(Self::Anniversaries);
        }

        let words: Vec<&str> = folded.split_whitespace().collect();
        let days = closed(&words, today).or_else(|| open(&words, typed_count, today));
        days.map(Self::Once).or_else(|| range(&words, typed_count, today))
    }

    pub(super) fn has(&self, day: u32) -> bool {
        let of_year = day % 10_000;
        match *self {
            Self::Once(ref days) => days.contains(&day),
            Self::EveryYear(first, last) if first <= last => (first..=last).contains(&of_year),
            Self::EveryYear(first, last) => day > 0 && (of_year >= first || of_year <= last),
            Self::Anniversaries(today) => of_year == today % 10_000 && day < today,
        }
    }

    pub(super) fn text(&self) -> String {
        let without_year = |day: u32| {
            let (_, month, of_month) = calendar::parts(day);
            format!("{of_month} {}", MONTHS[month as usize - 1].0)
        };
        let days = match self {
            Self::Once(days) => days,
            Self::EveryYear(first, last) => {
                return format!("{} to {} of any year", without_year(*first), without_year(*last));
            }
            Self::Anniversaries(today) => return format!("on {} of earlier years", without_year(*today)),
        };

        let first = calendar::text(*days.start());
        let last = calendar::text(*days.end());
        match (*days.start(), *days.end()) {
            (FIRST_DAY, _) => format!("{last} or earlier"),
            (_, LAST_DAY) => format!("{first} or later"),
            _ if first == last => first,
            _ => format!("{first} to {last}"),
        }
    }
}

/// `10 June to 11 June`, `between 1995 and last year`.
fn range(words: &[&str], typed_count: usize, today: Option<u32>) -> Option<Span> {
    let (ends, joiners) = match words.split_first()? {
        (first, rest) if is_among(first, BETWEEN) => (rest, AND),
        _ => (words, TO),
    };
    let middle = ends.iter().position(|word| is_among(word, joiners))?;
    let (first, last) = (&ends[..middle], &ends[middle + 1..]);

    // Several numbers are a date only if they were typed as one word: "2019 to 2020 3 stars" does not end in March.
    let further_numbers = |end: &[&str]| {
        let has_only_numbers = end.iter().all(|word| word.starts_with(char::is_numeric));
        if has_only_numbers { end.len().saturating_sub(1) } else { 0 }
    };
    if typed_count + further_numbers(first) + further_numbers(last) > words.len() {
        return None;
    }

    let folded = |end: &[&str]| format!(" {}", end.join(" "));
    let date = |end: &[&str]| Date::read(&folded(end), true);
    let is_in_order = |(one, other): &(Date, Date)| one.within_year() <= other.within_year();
    let dates = match (date(first), date(last)) {
        (None, Some(date)) => date.other_day(first).zip(Some(date)).filter(is_in_order),
        (Some(date), None) => Some(date).zip(date.other_day(last)).filter(is_in_order),
        (one, other) => one.zip(other),
    };
    if let Some((first, last)) = dates {
        return range_of_dates(first, last);
    }

    // What comes every year has no outer days without a today, so "spring to summer 2019" is no range.
    let days = |end: &[&str]| {
        let of_period = || Period::read(&folded(end), today)?.outer_days(None);
        closed(end, today).or_else(|| date(end)?.days()).or_else(of_period)
    };
    Some(covering(&days(first)?, &days(last)?))
}

/// An end without a year lies as near to the other end as it can: `28 December to 3 January 2025` begins in 2024.
fn range_of_dates(first: Date, last: Date) -> Option<Span> {
    let (start, end) = (first.within_year().0, last.within_year().1);
    let new_years = u32::from(end < start);

    let (first, last) = match (first.year, last.year) {
        (None, None) => return Some(Span::EveryYear(start, end)),
        (None, Some(year)) => (first.in_year(year - new_years), last),
        (Some(year), None) => (first, last.in_year(year + new_years)),
        (Some(_), Some(_)) => (first, last),
    };
    Some(covering(&first.days()?, &last.days()?))
}

fn covering(one: &Days, other: &Days) -> Span {
    Span::Once(*one.start().min(other.start())..=*one.end().max(other.end()))
}

/// A span with two ends.
fn closed(words: &[&str], today: Option<u32>) -> Option<Days> {
    match *words {
        [count, unit, "ago" | "atras"]
        | ["vor" | "hace" | "ha" | "faz", count, unit]
        | ["il", "y", "a", count, unit] => counted_back(count, unit, today?),
        [last, count, unit] if is_among(last, LAST) || is_among(last, "past|ultimos|ultimas") => {
            let today = today?;
            Some(*counted_back(count, unit, today)?.start()..=today)
        }
        [number, "s" | "er" | "ern"]
        | [number, "er", "jahre" | "jahren"]
        | ["anos" | "annees", number]
        | ["decada", "de", number] => decade(number.parse().ok()?, today),
        [name] => decade(look_up(name, &DECADES)?, today),
        _ => None,
    }
}

/// A span that has only a first day, or only a last one.
fn open(words: &[&str], typed_count: usize, today: Option<u32>) -> Option<Days> {
    let (side, mut time) = [2, 1].into_iter().find_map(|length| {
        let (first_words, rest) = words.split_at_checked(length)?;
        if let Some(side) = look_up(&first_words.join(" "), &SIDES_BEFORE) {
            return Some((side, rest));
        }
        let (rest, last_words) = words.split_at(words.len() - length);
        Some((look_up(&last_words.join(" "), &SIDES_BEHIND)?, rest))
    })?;

    // The "a" of "before a year ago" belongs to the time, so little words go only if the time cannot be read with them.
    let days = loop {
        let is_one_word = typed_count <= words.len() - time.len() + 1;
        if let Some(days) = days_of(time, is_one_word, today) {
            break days;
        }
        time = time.split_first().filter(|(first, _)| is_among(first, LITTLE_WORDS))?.1;
    };

    Some(match side {
        Side::Before => FIRST_DAY..=days_before(*days.start(), 1),
        Side::After => calendar::day_after(*days.end())..=LAST_DAY,
        Side::Since => *days.start()..=LAST_DAY,
        Side::Until => FIRST_DAY..=*days.end(),
    })
}

/// The days of any time that has two ends.
fn days_of(words: &[&str], is_one_word: bool, today: Option<u32>) -> Option<Days> {
    let folded = format!(" {}", words.join(" "));
    closed(words, today)
        .or_else(|| Date::read(&folded, is_one_word)?.days())
        .or_else(|| Period::read(&folded, today)?.outer_days(today))
}

/// The whole day, week, month or year of the calendar, as with `last year`.
fn counted_back(count: &str, unit: &str, today: u32) -> Option<Days> {
    let count = look_up(count, &COUNTS).or_else(|| count.parse().ok()).filter(|count| *count <= COUNT_MAX)?;
    let (year, month, _) = calendar::parts(today);

    Some(match look_up(unit, &UNITS)? {
        Unit::Day => days_before(today, count)..=days_before(today, count),
        Unit::Week => {
            let monday = days_before(calendar::monday_of(today), 7 * count);
            monday..=(0..6).fold(monday, |earlier, _| calendar::day_after(earlier))
        }
        Unit::Month => {
            let months = 12 * year + month - 1 - count;
            day(months / 12, months % 12 + 1, 1)..=last_of_month(months / 12, months % 12 + 1)
        }
        Unit::Year => day(year - count, 1, 1)..=day(year - count, 12, 31),
    })
}

/// `number` is its first year. Two digits mean the last such decade that has begun.
fn decade(number: u32, today: Option<u32>) -> Option<Days> {
    let first_year = if number < 100 {
        let (this_year, ..) = calendar::parts(today?);
        this_year - (this_year - number) % 100
    } else {
        number
    };
    let is_decade = first_year.is_multiple_of(10) && YEARS.contains(&first_year);
    is_decade.then(|| day(first_year, 1, 1)..=day(first_year + 9, 12, 31))
}
