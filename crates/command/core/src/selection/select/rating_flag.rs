//! The flag `--rating`, as it is typed: `..2`, `4..`, `3` or `none`.

use serde::{Deserialize, Serialize};

const STARS_MAX: f64 = 5.0;

/// Which images `--rating` selects.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum RatingChoice {
    /// Those that nobody has rated.
    None,
    /// Those whose average is one of these ends, or between them.
    Between { lowest: f64, highest: f64 },
}

/// As it is typed.
impl std::fmt::Display for RatingChoice {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            RatingChoice::None => f.write_str("none"),
            RatingChoice::Between { lowest, highest } if lowest == highest => write!(f, "{lowest}"),
            RatingChoice::Between { lowest, highest } => write!(f, "{lowest}..{highest}"),
        }
    }
}

/// Reads the value of `--min-rating`.
pub(super) fn parse_min_rating(text: &str) -> Result<f64, String> {
    parse_stars(text).ok_or_else(|| "a rating is a number from 0 to 5, such as 4 or 4.5".to_owned())
}

fn parse_stars(text: &str) -> Option<f64> {
    text.trim().parse().ok().filter(|stars| (0.0..=STARS_MAX).contains(stars))
}

/// Reads the value of `--rating`.
pub(super) fn parse(text: &str) -> Result<RatingChoice, String> {
    const FORMS: &str = "write stars from 0 to 5, a span such as ..2, 4.. or 2..3.5, or none";

    let text = text.trim();
    if text.eq_ignore_ascii_case("none") || text.eq_ignore_ascii_case("unrated") {
        return Ok(RatingChoice::None);
    }
    // `...2` would otherwise be read as "up to 0.2".
    if text.is_empty() || text.contains("...") {
        return Err(FORMS.to_owned());
    }

    let (first, last) = text.split_once("..").unwrap_or((text, text));
    let lowest = if first.is_empty() { 0.0 } else { parse_stars(first).ok_or(FORMS)? };
    let highest = if last.is_empty() { STARS_MAX } else { parse_stars(last).ok_or(FORMS)? };

    if lowest > highest {
        return Err(format!("the span ends before it begins: write {highest}..{lowest}"));
    }
    Ok(RatingChoice::Between { lowest, highest })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spans_are_read_with_both_ends() {
        for (typed, lowest, highest) in
            [("..2", 0.0, 2.0), ("4..", 4.0, 5.0), ("3", 3.0, 3.0), (" 2 .. 3.5", 2.0, 3.5), ("..", 0.0, 5.0)]
        {
            assert_eq!(parse(typed), Ok(RatingChoice::Between { lowest, highest }), "{typed}");
        }
        assert_eq!(parse("None"), Ok(RatingChoice::None));

        for typed in ["", "6", "-1", "1-2", "1,2", "...2", "NaN", "4..2", "<2"] {
            assert!(parse(typed).is_err(), "{typed}");
        }
    }
}
