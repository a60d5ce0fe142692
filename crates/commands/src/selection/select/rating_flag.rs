//! The flag `--rating`, as it is typed: `..2`, `4..`, `3` or `none`.
//!
//! [`SelectFlags`] was released without a field for it. The rating therefore travels in the envelope of added flags, and the node
//! turns it into the entries that have this rating (`by_rating.rs`). Until then the selection has no entries.

use std::collections::BTreeSet;

use crdt::FactId;
use crdt::id::BlobHash;
use serde::{Deserialize, Serialize, Serializer};

use super::SelectFlags;
use crate::extension::ParsedLine;

pub(super) const FLAG: &str = "rating";
pub(super) const HELP: &str =
    "Only images with this average rating: 3, ..2, 4.., 2..3.5; none: unrated images";

const STARS_MAX: f64 = 5.0;

/// Which images `--rating` selects.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum RatingChoice {
    /// Those that nobody has rated.
    None,
    /// Those whose average is one of these ends, or between them.
    Between { lowest: f64, highest: f64 },
}

/// The flag in the envelope.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct RatingFlag {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rating: Option<RatingChoice>,
}

impl RatingFlag {
    /// In the door: the rating for which this selection waits, if it waits for one. The selection can then be sent.
    pub(crate) fn take_from(select: &mut SelectFlags, line: &ParsedLine) -> Self {
        if select.ids.is_none() {
            return Self::default();
        }

        let rating = line.word(FLAG).and_then(|word| parse(word).ok());
        if rating.is_some() {
            select.ids = None;
        }
        RatingFlag { rating }
    }
}

/// Checks the value of `--rating`. Which entries it selects is known only to the node, so for now it selects none.
pub(super) fn parse_as_entries(text: &str) -> Result<BTreeSet<(BlobHash, FactId)>, String> {
    parse(text).map(|_| BTreeSet::new())
}

/// A selection that is narrowed to some entries is never sent. The node would not see that, and would take all images.
pub(super) fn refuse_to_send<T, S: Serializer>(_entries: &T, _serializer: S) -> Result<S::Ok, S::Error> {
    Err(serde::ser::Error::custom("a selection by --rating or by entries cannot be sent in this way"))
}

/// Reads the value of `--min-rating`.
pub(super) fn parse_min_rating(text: &str) -> Result<f64, String> {
    parse_stars(text).ok_or_else(|| "a rating is a number from 0 to 5, such as 4 or 4.5".to_owned())
}

fn parse_stars(text: &str) -> Option<f64> {
    text.trim().parse().ok().filter(|stars| (0.0..=STARS_MAX).contains(stars))
}

fn parse(text: &str) -> Result<RatingChoice, String> {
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
    fn a_rating_is_sent_in_its_envelope_or_not_at_all() {
        let (_, line) = crate::parse_line_with_flags(["rm", "--rating", "..2"]).unwrap();
        let mut select =
            SelectFlags { ids: Some(parse_as_entries("..2").unwrap()), ..SelectFlags::default() };
        assert!(select.narrows());

        assert!(RatingFlag::take_from(&mut select, &ParsedLine::default()).rating.is_none());
        assert!(serde_json::to_string(&select).is_err());

        let flag = RatingFlag::take_from(&mut select, &line);
        assert_eq!(flag.rating, Some(RatingChoice::Between { lowest: 0.0, highest: 2.0 }));
        assert_eq!(select, SelectFlags::default());
    }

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
