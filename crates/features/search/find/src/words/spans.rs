//! Stretches of time that are counted, or open at one end: `1980s`, `2 years ago`, `last 3 months`, `before 2000`, `since May 2019`.

use super::calendar::{self, Days, day, days_before, last_of_month};
use super::dates::{Date, YEARS};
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
pub(super) struct Span(Days);

impl Span {
    /// Reads folded words, which were typed as `typed_count` words. Without `today` nothing is counted back.
    pub(super) fn read(folded: &str, typed_count: usize, today: Option<u32>) -> Option<Self> {
        let words: Vec<&str> = folded.split_whitespace().collect();
        closed(&words, today).or_else(|| open(&words, typed_count, today)).map(Self)
    }

    pub(super) fn has(&self, day: u32) -> bool {
        self.0.contains(&day)
    }

    pub(super) fn text(&self) -> String {
        let first = calendar::text(*self.0.start());
        let last = calendar::text(*self.0.end());
        match (*self.0.start(), *self.0.end()) {
            (FIRST_DAY, _) => format!("{last} or earlier"),
            (_, LAST_DAY) => format!("{first} or later"),
            _ if first == last => first,
            _ => format!("{first} to {last}"),
        }
    }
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
        ["between" | "zwischen" | "entre", first, "and" | "und" | "y" | "et" | "e", last] => {
            let first = Date::year(first)?.days()?;
            let last = Date::year(last)?.days()?;
            Some(*first.start().min(last.start())..=*first.end().max(last.end()))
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
