//! Dates as people type them: `2019`, `july`, `July 2024`, `14 july`, `July 14th, 2024`, `2024-07`, `2024-07-14`, `14.7.2024`.

use crdt::note::RoughDate;
use std::ops::RangeInclusive;

use super::calendar::{self, Days};
use super::vocabulary::is_among;

/// Each month, and what it is called in English, German, Spanish, French and Portuguese.
pub(super) const MONTHS: [(&str, &str); 12] = [
    ("January", "january|jan|januar|janner|enero|janvier|janv|janeiro"),
    ("February", "february|feb|februar|febrero|fevrier|fevr|fevereiro"),
    ("March", "march|mar|marz|maerz|marzo|mars|marco"),
    ("April", "april|apr|abril|avril"),
    ("May", "may|mai|mayo|maio"),
    ("June", "june|jun|juni|junio|juin|junho"),
    ("July", "july|jul|juli|julio|juillet|julho"),
    ("August", "august|aug|agosto|aout"),
    ("September", "september|sep|sept|septiembre|setiembre|septembre|setembro"),
    ("October", "october|oct|oktober|okt|octubre|octobre|outubro"),
    ("November", "november|nov|noviembre|novembre|novembro"),
    ("December", "december|dec|dezember|dez|diciembre|dic|decembre|dezembro"),
];
pub(super) const YEARS: RangeInclusive<u32> = 1800..=2099;

/// A part that is `None` may be any.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Date {
    pub(super) year: Option<u32>,
    month: Option<u32>,
    day: Option<u32>,
}

#[derive(Clone, Copy)]
enum Part {
    Month(u32),
    Number(u32),
}

impl Date {
    /// Reads folded words. Several numbers are a date only if they were typed as one word.
    pub(super) fn read(folded: &str, is_one_word: bool) -> Option<Self> {
        use Part::{Month, Number};
        let words: Vec<&str> = folded.split(' ').skip(1).collect();
        let is_filler = |at: usize| match words[at] {
            "st" | "nd" | "rd" | "th" | "er" | "o" => at > 0 && words[at - 1].starts_with(char::is_numeric),
            "of" | "de" | "del" => at > 0 && at + 1 < words.len(),
            _ => false,
        };
        let parts = (0..words.len()).filter(|at| !is_filler(*at)).map(|at| Part::read(words[at]));
        let whole = |year, month, day| Self::new(Some(year), Some(month), Some(day));
        match parts.collect::<Option<Vec<Part>>>()?[..] {
            [Month(month)] => Self::new(None, Some(month), None),
            [Month(month), Number(number)] | [Number(number), Month(month)] => {
                Self::new(Some(number), Some(month), None).or(Self::new(None, Some(month), Some(number)))
            }
            [Number(day), Month(month), Number(year)] | [Month(month), Number(day), Number(year)] => {
                whole(year, month, day)
            }
            _ if !is_one_word => None,
            [Number(number)] => Self::new(Some(number), None, None).or(whole(
                number / 10_000,
                number / 100 % 100,
                number % 100,
            )),
            [Number(first), Number(last)] => {
                Self::new(Some(first), Some(last), None).or(Self::new(Some(last), Some(first), None))
            }
            [Number(first), Number(second), Number(last)] => {
                whole(first, second, last).or(whole(last, second, first)).or(whole(last, first, second))
            }
            _ => None,
        }
    }

    pub(super) fn year(folded: &str) -> Option<Self> {
        Self::new(Some(folded.trim_start().parse().ok()?), None, None)
    }

    fn new(year: Option<u32>, month: Option<u32>, day: Option<u32>) -> Option<Self> {
        let parts = [(year, YEARS), (month, 1..=12), (day, 1..=31)];
        let is_in_range = parts.iter().all(|(part, range)| part.is_none_or(|part| range.contains(&part)));
        is_in_range.then_some(Self { year, month, day })
    }

    /// `None` if it is meant in every year.
    pub(super) fn days(self) -> Option<Days> {
        let year = self.year?;
        let first = calendar::day(year, self.month.unwrap_or(1), self.day.unwrap_or(1));
        let last = calendar::last_of_month(year, self.month.unwrap_or(12));
        Some(first..=if self.day.is_some() { first } else { last })
    }

    /// Reads the `10` of `10 to 12 June`, as a day of this date's month.
    pub(super) fn other_day(self, words: &[&str]) -> Option<Self> {
        let ([day] | [day, "st" | "nd" | "rd" | "th" | "er"]) = *words else { return None };
        self.day.and(Self::new(self.year, self.month, Some(day.parse().ok()?)))
    }

    pub(super) fn in_year(self, year: u32) -> Self {
        Self { year: Some(year), ..self }
    }

    /// Its first and last day in any year, as `MMDD`.
    pub(super) fn within_year(self) -> (u32, u32) {
        const LEAP_YEAR: u32 = 2000;

        let last_of_month = calendar::last_of_month(LEAP_YEAR, self.month.unwrap_or(12)) % 100;
        let first = calendar::day(0, self.month.unwrap_or(1), self.day.unwrap_or(1));
        let last = calendar::day(0, self.month.unwrap_or(12), self.day.unwrap_or(last_of_month));
        (first, last)
    }

    /// `in July 2024`, `on 14 July`.
    pub(super) fn text(self) -> String {
        let start = self.day.map_or_else(|| "in".to_owned(), |day| format!("on {day}"));
        let month = self.month.map(|month| format!(" {}", MONTHS[month as usize - 1].0));
        [start].into_iter().chain(month).chain(self.year.map(|year| format!(" {year}"))).collect()
    }

    /// Whether a day, given as the number `YYYYMMDD`, is of this date.
    pub(super) fn has(self, day: u32) -> bool {
        self.year.is_none_or(|year| year == day / 10_000)
            && self.month.is_none_or(|month| month == day / 100 % 100)
            && self.day.is_none_or(|of_month| of_month == day % 100)
    }
}

/// Reads a date that has words in it, such as `about 1965`, `July 1972` or `the 1960s`. Returns `1960s`, `1965`, `1972-07` or `1972-07-14`.
pub fn date_in_words(text: &str) -> Option<String> {
    const VAGUE_WORDS: &str = "about|around|circa|ca|c|the|in|um|etwa|hacia|vers|cerca|de";

    // Countries read mere numbers differently.
    text.contains(char::is_alphabetic).then_some(())?;
    let folded = super::fold(text);
    let words: Vec<&str> = folded.split_whitespace().skip_while(|word| is_among(word, VAGUE_WORDS)).collect();

    if let [number, "s" | "er"] = words[..] {
        return RoughDate::parse(&format!("{number}s")).map(|decade| decade.to_string());
    }
    match Date::read(&format!(" {}", words.join(" ")), words.len() == 1)? {
        Date { year: Some(year), month: Some(month), day: Some(day) } => {
            let day = calendar::day(year, month, day);
            (day <= calendar::last_of_month(year, month)).then(|| calendar::text(day))
        }
        Date { year: Some(year), month: Some(month), day: None } => {
            Some(RoughDate::Month(year, month).to_string())
        }
        Date { year, .. } => Some(year?.to_string()),
    }
}

/// Whether a folded date is as likely a plain word or a name: "may", "march", "Jan".
pub(super) fn is_plain_word_too(folded: &str) -> bool {
    is_among(folded.trim_start(), "march|mars|marco|mayo|julio") || folded.len() == " may".len()
}

pub(super) fn month_named(word: &str) -> Option<u32> {
    MONTHS.iter().position(|(_, names)| is_among(word, names)).map(|before| before as u32 + 1)
}

impl Part {
    fn read(word: &str) -> Option<Self> {
        month_named(word).map(Part::Month).or_else(|| word.parse().ok().map(Part::Number))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::words::fold;

    fn read(text: &str) -> Option<[u32; 3]> {
        let date = Date::read(&fold(text), !text.contains(' '))?;
        Some([date.year, date.month, date.day].map(Option::unwrap_or_default))
    }

    #[test]
    fn dates_are_read_in_the_usual_forms() {
        for text in [
            "2024-07-14", "14.7.2024", "7/14/2024", "20240714", "14 July 2024", "July 14th, 2024",
            "14th of jul 2024", "14. Juli 2024", "14 de julio de 2024", "14 juillet 2024",
            "14 de julho de 2024",
        ] {
            assert_eq!(read(text), Some([2024, 7, 14]), "{text}");
        }
        for text in ["july 2024", "2024 JULY", "2024-07", "07/2024"] {
            assert_eq!(read(text), Some([2024, 7, 0]), "{text}");
        }
        assert_eq!(read("3.4.2024"), Some([2024, 4, 3]));
        assert_eq!(read("14 july"), Some([0, 7, 14]));
        assert_eq!([read("1er août"), read("1º de março")], [Some([0, 8, 1]), Some([0, 3, 1])]);
        assert_eq!(read("Sept"), Some([0, 9, 0]));
        assert_eq!(read("2019"), Some([2019, 0, 0]));
        for text in
            ["14", "1799", "2100", "2024-13", "32 july", "2019 12", "julia", "of july", "99999999999", ""]
        {
            assert_eq!(read(text), None, "{text}");
        }
    }
}
