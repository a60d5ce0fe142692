//! Reads dates as people type them: a year, a month, a day or a time, and the spans of `--taken`.

use crdt::note::RoughDate;
use jiff::civil::DateTime;

use crate::prelude::*;

/// Which images `--taken` selects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TakenChoice {
    /// Those without a date.
    None,
    /// Both ends are beginnings of times, such as `2024-07`, and count in; an empty one is open.
    Between { first: String, last: String },
}

impl TakenChoice {
    pub(crate) fn selects(&self, taken: Option<&str>) -> bool {
        match (self, taken) {
            (TakenChoice::None, taken) => taken.is_none(),
            (_, None) => false,
            (TakenChoice::Between { first, last }, Some(taken)) => {
                let is_between = |time: &str| {
                    time >= first.as_str() && (time <= last.as_str() || time.starts_with(last.as_str()))
                };
                let Some(rough) = RoughDate::of(taken) else { return is_between(taken) };

                let text =
                    |day: u32| format!("{:04}-{:02}-{:02}T12", day / 10_000, day / 100 % 100, day % 100);
                rough.days().into_iter().all(|day| is_between(&text(day)))
            }
        }
    }
}

pub(crate) fn parse_taken(text: &str) -> Result<TakenChoice, String> {
    if text.eq_ignore_ascii_case("none") {
        return Ok(TakenChoice::None);
    }
    let forms = "write 2024, 2024-07, 2024-07-14, a span such as 2024-07..2024-08 or ..1999, or none";
    let end = |text: &str| if text.trim().is_empty() { Some(String::new()) } else { beginning_of_time(text) };
    if let Some(RoughDate::Decade(year)) = RoughDate::parse(text) {
        return Ok(TakenChoice::Between { first: year.to_string(), last: (year + 9).to_string() });
    }
    let (first, last) = text.split_once("..").unwrap_or((text, text));
    let (first, last) = end(first).zip(end(last)).filter(|_| !text.trim().is_empty()).ok_or(forms)?;
    match first > last && !first.starts_with(&last) {
        true => Err(format!("the span ends before it begins: write {last}..{first}")),
        false => Ok(TakenChoice::Between { first, last }),
    }
}

/// Returns the beginning of a time, or a decade such as `1960s`.
pub fn parse_date(text: &str) -> Result<String, String> {
    let forms =
        "write 1970s, 1974, 1974-08, 1974-08-17 or '1974-08-17 18:30', with a day that the calendar has";
    let in_words_with_time = || {
        let (day, time) = text.trim().rsplit_once(' ').filter(|(_, time)| time.contains(':'))?;
        beginning_of_time(&format!("{} {time}", find::words::date_in_words(day)?))
    };
    beginning_of_time(text)
        .or_else(|| find::words::date_in_words(text))
        .or_else(in_words_with_time)
        .ok_or(forms.to_owned())
}

/// The first moment of a year, a month or the like, given as the beginning of a time.
pub fn first_moment(beginning: &str) -> String {
    format!("{beginning}{}", "0000-01-01T00:00:00".get(beginning.len()..).unwrap_or_default())
}

/// As much of `YYYY-MM-DDTHH:MM:SS` as a text says. The year comes first, with any usual separator, or last after dots, where
/// the day comes first everywhere. `7/8/2024` is refused, since countries read it differently.
fn beginning_of_time(text: &str) -> Option<String> {
    let text = text.trim();
    let (date, time) = text.split_once(['T', ' ']).unwrap_or((text, ""));
    let mut parts: Vec<&str> = date.split(['-', '/', ':', '.']).collect();
    if date.contains('.') && parts.last()?.len() == 4 {
        parts.reverse();
    }
    let has_time = !time.is_empty();
    if parts[0].len() != 4 || parts[0].starts_with('0') || parts.len() > 3 || (has_time && parts.len() < 3) {
        return None;
    }
    parts.extend(time.trim().split(':').filter(|_| has_time));
    let mut beginning = String::new();
    for (index, part) in parts.iter().enumerate() {
        let number: u16 = part.parse().ok().filter(|_| part.bytes().all(|byte| byte.is_ascii_digit()))?;
        beginning += &format!("{}{number:02}", ["", "-", "-", "T", ":", ":"].get(index)?);
    }
    let moment = first_moment(&beginning);
    (moment.parse::<DateTime>().ok()?.to_string() == moment).then_some(beginning)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_are_read_in_their_usual_forms() {
        for typed in ["2024-07-04", "2024-7-4", "2024/07/04", "2024:07:04", "4.7.2024", " 2024.07.04 "] {
            assert_eq!(parse_date(typed).as_deref(), Ok("2024-07-04"), "{typed}");
        }
        for (typed, date) in [
            ("1965", "1965"),
            ("about 1965", "1965"),
            ("July 1972", "1972-07"),
            ("the 1960s", "1960s"),
            ("4 July 2024", "2024-07-04"),
            ("3 march 2019 14:30", "2019-03-03T14:30"),
        ] {
            assert_eq!(parse_date(typed).as_deref(), Ok(date), "{typed}");
        }
        assert!(
            ["July", "31 June 2024", "summer 1972", "1965s"].iter().all(|typed| parse_date(typed).is_err())
        );
        assert_eq!(parse_date("2024:07:04 8:05").as_deref(), Ok("2024-07-04T08:05"));
        let wrong =
            ["", "24", "0024", "7/4/2024", "2023-02-29", "2024-13", "2024-07 18:00", "2024-07-04 25:00"];
        for typed in
            wrong.into_iter().chain(["2024-07-04T1:2:3:4", "2024-+7", "2024-007-100", "２０２４", "2024-"])
        {
            assert!(parse_date(typed).is_err(), "{typed}");
        }
    }

    #[test]
    fn a_span_has_both_of_its_ends() {
        let selects = |span: &str, taken| parse_taken(span).unwrap().selects(taken);
        let (first, last) = (Some("2024-07-01T00:00:00"), Some("2024-08-31T23:59:59"));
        for span in ["2024", "2024-07..2024-08", "..2024-08", "2024-07..", "2024-07-01..2024", ".."] {
            assert!(selects(span, first) && selects(span, last) && !selects(span, None), "{span}");
        }
        assert!(!selects("2024-07", last) && !selects("2024-08..", first) && !selects("..2023", first));
        assert!(selects("None", None) && !selects("none", first));
        assert_eq!(
            parse_taken("2025..2024").unwrap_err(),
            "the span ends before it begins: write 2024..2025"
        );
        assert!(parse_taken("").is_err() && parse_taken("summer").is_err());
    }
}
