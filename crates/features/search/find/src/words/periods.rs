//! Stretches of time as people name them: `summer 2019`, `christmas`, `last year`, `l'été dernier`, `2018-2020`.

use super::calendar::{self, Days, day, days_before, last_of_month};
use super::dates::{MONTHS, YEARS, month_named};
use super::vocabulary::{is_among, look_up};

pub(super) const LAST: &str =
    "last|letzte|letzten|letzter|letztes|voriges|pasado|pasada|dernier|derniere|passado|passada";
const THIS: &str = "this|diese|diesen|dieser|dieses|este|esta|ce|cet|cette";
const UNITS: [(&str, Unit); 3] = [
    ("week|woche|semana|semaine", Unit::Week),
    ("month|monat|mes|mois", Unit::Month),
    ("year|jahr|ano|an|annee", Unit::Year),
];
const DAYS_AGO: [(&str, u32); 2] =
    [("today|heute|hoy|aujourd hui|hoje", 0), ("yesterday|gestern|ayer|hier|ontem", 1)];
const YEARLY: [(&str, Yearly); 9] = [
    ("spring|fruhling|fruehling|fruhjahr|primavera|printemps", Yearly::Season(3)),
    ("summer|sommer|verano|ete|verao", Yearly::Season(6)),
    ("autumn|fall|herbst|otono|automne|outono", Yearly::Season(9)),
    ("winter|invierno|hiver|inverno", Yearly::Season(12)),
    ("christmas|xmas|weihnachten|navidad|noel|natal", Yearly::Feast(1224, 1226)),
    ("christmas eve|heiligabend|nochebuena", Yearly::Feast(1224, 1224)),
    (
        "new year|new years|new year s|new years eve|new year s eve|silvester|neujahr|nochevieja|ano nuevo|nouvel an|ano novo",
        Yearly::Feast(1231, 101),
    ),
    ("halloween", Yearly::Feast(1031, 1031)),
    ("easter|ostern|pascua|paques|pascoa", Yearly::Easter),
];

#[derive(Clone, Copy)]
enum Unit {
    Week,
    Month,
    Year,
}

impl Unit {
    fn first_day(self, inside: u32) -> u32 {
        let (year, month, _) = calendar::parts(inside);
        match self {
            Self::Week => calendar::monday_of(inside),
            Self::Month => day(year, month, 1),
            Self::Year => day(year, 1, 1),
        }
    }
}

/// What comes once a year.
#[derive(Clone, Copy)]
enum Yearly {
    /// Three whole months, with the first of them north of the equator.
    Season(u32),
    Month(u32),
    /// Its first and last day, as `MMDD`.
    Feast(u32, u32),
    Easter,
}

impl Yearly {
    fn beginning_in(self, year: u32, is_south: bool) -> Days {
        match self {
            Self::Season(month) => match if is_south { (month + 5) % 12 + 1 } else { month } {
                12 => day(year, 12, 1)..=last_of_month(year + 1, 2),
                month => day(year, month, 1)..=last_of_month(year, month + 2),
            },
            Self::Month(month) => day(year, month, 1)..=last_of_month(year, month),
            Self::Feast(first, last) => day(year, 0, first)..=day(year + u32::from(last < first), 0, last),
            Self::Easter => days_before(calendar::easter_monday(year), 3)..=calendar::easter_monday(year),
        }
    }

    fn text(self, is_south: bool) -> String {
        let (first, last) = self.beginning_in(*YEARS.start(), is_south).into_inner();
        let month = |day| MONTHS[calendar::parts(day).1 as usize - 1].0;
        match self {
            Self::Season(_) | Self::Month(_) => from_to(first, last, |day| month(day).to_owned()),
            Self::Feast(..) => from_to(first, last, |day| format!("{} {}", day % 100, month(day))),
            Self::Easter => "Good Friday to Easter Monday".to_owned(),
        }
    }
}

/// Which of the times that have a name.
#[derive(Clone, Copy, PartialEq)]
enum Which {
    Any,
    /// `winter 2019` is both the one that ends and the one that begins in that year.
    Touching(u32),
    This,
    Last,
}

/// Some days. Those of a season depend on the hemisphere.
pub(super) struct Period {
    /// For the north and for the south; sorted.
    days: [Vec<Days>; 2],
    /// Set if it is meant in every year.
    every: Option<Yearly>,
}

impl Period {
    /// Reads folded words. Without `today` nothing is "last" or "this".
    pub(super) fn read(folded: &str, today: Option<u32>) -> Option<Self> {
        let words: Vec<&str> = folded.strip_prefix(" l ").unwrap_or(folded).split_whitespace().collect();
        let year = |word: &str| word.parse().ok().filter(|year| YEARS.contains(year));
        if let [first, last] | [first, "to" | "bis" | "a", last] = words[..]
            && let Some((first, last)) = year(first).zip(year(last)).filter(|(first, last)| first < last)
        {
            return Some(Self::of(day(first, 1, 1)..=day(last, 12, 31)));
        }
        let (which, name) = match &words[..] {
            [word, name @ ..] | [name @ .., word] if is_among(word, LAST) => (Which::Last, name),
            [word, name @ ..] if is_among(word, THIS) => (Which::This, name),
            [name @ .., "of" | "de" | "del", word] | [name @ .., word] | [word, name @ ..]
                if year(word).is_some() =>
            {
                (Which::Touching(year(word)?), name)
            }
            name => (Which::Any, name),
        };
        let name = name.join(" ");
        if let Some(yearly) = look_up(&name, &YEARLY).or_else(|| month_named(&name).map(Yearly::Month)) {
            let days = |is_south| {
                which.choose(YEARS.map(|year| yearly.beginning_in(year, is_south)).collect(), today)
            };
            return Some(Self {
                days: [days(false)?, days(true)?],
                every: (which == Which::Any).then_some(yearly),
            });
        }
        let (today, unit) = (today?, look_up(&name, &UNITS));
        Some(Self::of(match which {
            Which::Any => {
                look_up(&name, &DAYS_AGO).map(|count| days_before(today, count)).map(|day| day..=day)?
            }
            Which::This => unit?.first_day(today)..=today,
            Which::Last => {
                let last = days_before(unit?.first_day(today), 1);
                unit?.first_day(last)..=last
            }
            Which::Touching(_) => return None,
        }))
    }

    fn of(days: Days) -> Self {
        Self { days: [vec![days.clone()], vec![days]], every: None }
    }

    pub(super) fn has(&self, day: u32, is_south: bool) -> bool {
        let all = &self.days[usize::from(is_south)];
        all.get(all.partition_point(|days| *days.end() < day)).is_some_and(|days| days.contains(&day))
    }

    /// From its first day to its last, north of the equator. Of what comes every year, the last that has begun counts.
    pub(super) fn outer_days(&self, today: Option<u32>) -> Option<Days> {
        let [northern, _] = &self.days;
        if self.is_of_every_year() {
            return Which::This.choose(northern.clone(), today)?.pop();
        }
        Some(*northern.first()?.start()..=*northern.last()?.end())
    }

    pub(super) fn is_of_every_year(&self) -> bool {
        self.every.is_some()
    }

    pub(super) fn text(&self, is_south: bool) -> String {
        let each = self.days[usize::from(is_south)]
            .iter()
            .map(|days| from_to(*days.start(), *days.end(), calendar::text));
        self.every.map_or_else(|| each.collect::<Vec<_>>().join(" or "), |yearly| yearly.text(is_south))
    }
}

impl Which {
    fn choose(self, mut all: Vec<Days>, today: Option<u32>) -> Option<Vec<Days>> {
        match self {
            Self::Any => {}
            Self::Touching(year) => {
                all.retain(|days| *days.start() <= day(year, 12, 31) && *days.end() >= day(year, 1, 1))
            }
            // There are no photos of one that is still to come.
            Self::This => all = vec![all.into_iter().rfind(|days| Some(*days.start()) <= today)?],
            Self::Last => all = vec![all.into_iter().rfind(|days| Some(*days.end()) < today)?],
        }
        Some(all)
    }
}

fn from_to(first: u32, last: u32, text: impl Fn(u32) -> String) -> String {
    if first == last { text(first) } else { format!("{} to {}", text(first), text(last)) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::words::fold;

    #[test]
    fn periods_are_read_in_five_languages() {
        // A Friday.
        let read = |text: &str| {
            Period::read(&fold(text), Some(20240301)).map(|it| it.text(false)).unwrap_or_default()
        };
        for (texts, expected) in [
            ("summer 2019|2019 Sommer|verano de 2019|l'été 2019|verão 2019", "2019-06-01 to 2019-08-31"),
            ("last year|letztes Jahr|año pasado|l’année dernière|ano passado", "2023-01-01 to 2023-12-31"),
            ("winter 2019", "2018-12-01 to 2019-02-28 or 2019-12-01 to 2020-02-29"),
            ("last winter|this winter", "2023-12-01 to 2024-02-29"),
            ("last spring", "2023-03-01 to 2023-05-31"),
            ("last month|last february", "2024-02-01 to 2024-02-29"),
            ("last week", "2024-02-19 to 2024-02-25"),
            ("this week", "2024-02-26 to 2024-03-01"),
            ("yesterday", "2024-02-29"),
            ("christmas|Noël", "24 December to 26 December"),
            ("New Year's Eve", "31 December to 1 January"),
            ("easter 2024", "2024-03-29 to 2024-04-01"),
            ("Ostern 2019", "2019-04-19 to 2019-04-22"),
            ("easter 1981", "1981-04-17 to 1981-04-20"),
            ("2018-2020|2018 to 2020", "2018-01-01 to 2020-12-31"),
            ("last|year|this|2019|last supper|summer 19|2020-2018|", ""),
        ] {
            texts.split('|').for_each(|text| assert_eq!(read(text), expected, "{text}"));
        }
    }
}
