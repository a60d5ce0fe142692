//! What a person searches for, as words.

use std::collections::BTreeSet;
use std::ops::Range;

use super::dates::{Date, YEARS, month_named};
use super::meaning::{Meaning, Quality};
use super::vocabulary::is_among;
use super::{calendar, chinese, fold};

/// Most words of a query.
pub(crate) const WORDS_MAX: usize = 64;
/// Most characters of a query.
pub(crate) const CHARACTERS_MAX: usize = 2000;

/// Words that people put between those that they mean: "photos of Rome in 2019".
const FILLERS: &str = "a|an|and|at|by|from|in|of|on|the|to|with|photo|photos|picture|pictures|\
    am|im|aus|der|die|das|mit|und|vom|von|foto|fotos|bilder|con|de|del|el|en|la|y|au|avec|du|et|le|les|com|da|do|em|na|no";
/// What people type before a search. Elsewhere these words mean themselves: "dog show".
const OPENINGS: &str =
    "show me|show me all|find me|find all|search for|zeig mir|zeige mir|muestrame|montre moi|mostre me";
/// Most typed words that mean a time together: `entre 10 de junio de 2024 y 11 de junio de 2024`.
const MEANING_WORDS_MAX: usize = 12;
/// Before a word these leave it out. Keyboards of phones and of other scripts make other dashes of a hyphen.
const DASHES: [char; 7] = ['-', '−', '–', '—', '‐', '－', '!'];
const QUOTES: [char; 6] = ['"', '“', '”', '„', '«', '»'];
const APOSTROPHES: [char; 6] = ['\'', '’', '‘', 'ʼ', '´', '`'];
const COMMAS: [char; 3] = [',', '，', '、'];

/// Why a text cannot be searched for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum QueryError {
    /// It has no letter, digit or emoji.
    #[error("there is no word to search for")]
    Empty,
    /// It is past `WORDS_MAX` or `CHARACTERS_MAX`.
    #[error("a search has at most {WORDS_MAX} words and {CHARACTERS_MAX} characters")]
    TooLong,
}

/// The words of a search.
#[derive(Debug, Clone)]
pub struct Query {
    pub(super) words: Vec<Word>,
    /// Whether a dash stands by itself. It leaves nothing out, since titles have such dashes.
    pub(super) has_lone_dash: bool,
    today: Option<u32>,
    /// The names that may follow `rated by`.
    pub(super) members: Vec<String>,
}

/// What was typed between spaces or commas. Folded, it may be several words, which must then follow each other: `IMG_2041`.
#[derive(Debug, Clone)]
pub(super) struct Word {
    pub(super) typed: String,
    pub(super) folded: String,
    /// It need not be found.
    pub(super) is_filler: bool,
    /// It was typed with a dash before it, which is no part of `typed`.
    pub(super) is_dashed: bool,
    pub(super) is_before_comma: bool,
    /// For `Grandma's`, the folded `Grandma`.
    pub(super) owner: Option<String>,
}

impl Word {
    /// `None` if it has no letter, digit or emoji.
    fn new(typed: &str, is_dashed: bool) -> Option<Word> {
        let folded = fold(if typed == "|" { "or" } else { typed });
        let is_filler = is_among(folded.get(1..)?, FILLERS)
            || is_among(typed, chinese::PARTICLES)
            || is_among(typed, chinese::PHOTOS);
        let owner = typed.strip_suffix(['s', 'S']).and_then(|rest| rest.strip_suffix(APOSTROPHES));

        Some(Word {
            typed: typed.to_owned(),
            folded,
            is_filler: is_filler && !is_dashed,
            is_dashed,
            is_before_comma: false,
            owner: owner.map(fold).filter(|owner| !owner.is_empty()),
        })
    }

    /// Whether it is in a list of folded words, or of Chinese ones as they are typed.
    pub(super) fn is_among(&self, list: &str) -> bool {
        !self.is_dashed && (is_among(self.folded.trim_start(), list) || is_among(&self.typed, list))
    }
}

/// Cuts a text into its words. Quotes behind a dash keep several together, as in `-"red car"`.
fn words_of(text: &str) -> Vec<Word> {
    let is_gap = |character: char| character.is_whitespace() || COMMAS.contains(&character);
    let mut words: Vec<Word> = Vec::new();
    let mut rest = text.trim_start_matches(is_gap);

    while !rest.is_empty() {
        // A bracket must not hide the dash of "(-dog)".
        if let Some(within) = rest.strip_prefix(['(', '[']).filter(|within| within.starts_with(DASHES)) {
            rest = within;
        }

        let undashed = rest.trim_start_matches(DASHES);
        let is_dashed = undashed.len() < rest.len();
        let (typed, after) = match undashed.strip_prefix(QUOTES).filter(|_| is_dashed) {
            Some(quoted) => quoted.split_once(QUOTES).unwrap_or((quoted, "")),
            None => undashed.split_at(undashed.find(is_gap).unwrap_or(undashed.len())),
        };

        if is_dashed {
            words.extend(Word::new(typed, is_dashed));
        } else {
            let pieces = range_in_words(typed, after).unwrap_or_else(|| chinese::cut(typed));
            words.extend(pieces.into_iter().filter_map(|piece| Word::new(piece, is_dashed)));
        }
        if let Some(last) = words.last_mut() {
            last.is_before_comma |= after.starts_with(COMMAS);
        }
        rest = after.trim_start_matches(is_gap);
    }
    words
}

/// The words for a span as `--taken` has it, and for the `13-14` of `13-14 July`. Folding would drop the signs between their ends.
fn range_in_words<'a>(typed: &'a str, after: &str) -> Option<Vec<&'a str>> {
    let is_date = |end: &str| end.starts_with(char::is_numeric) && Date::read(&fold(end), true).is_some();
    if let Some(ends) = typed.split_once("..") {
        return match ends {
            ("", last) => is_date(last).then(|| vec!["until", last]),
            (first, "") => is_date(first).then(|| vec!["since", first]),
            (first, last) => (is_date(first) && is_date(last)).then(|| vec![first, "to", last]),
        };
    }

    let (first, last) = typed.split_once(['-', '–'])?;
    let next_word = fold(after.split_whitespace().next()?);
    month_named(next_word.trim_start())?;
    let is_day = |end: &str| end.trim_end_matches('.').parse::<u8>().is_ok();
    (is_day(first) && is_day(last)).then(|| vec![first, "to", last])
}

/// How many of the first words are one of the [`OPENINGS`]. Some other word has to follow them.
fn opening_length(words: &[Word]) -> usize {
    let is_opening = |length: &usize| {
        let folded: String = words[..*length].iter().map(|word| word.folded.as_str()).collect();
        is_among(folded.trim_start(), OPENINGS)
    };
    let undashed = words.iter().take_while(|word| !word.is_dashed).count();
    (1..words.len()).take(undashed.min(WORDS_MAX)).filter(is_opening).max().unwrap_or(0)
}

impl Query {
    /// Reads what a person typed.
    pub fn parse(text: &str) -> Result<Self, QueryError> {
        if text.chars().nth(CHARACTERS_MAX).is_some() {
            return Err(QueryError::TooLong);
        }
        let has_lone_dash = text.split_whitespace().any(|word| matches!(word, "-" | "−" | "－"));
        let mut words = words_of(text);
        let opening = opening_length(&words);
        words.drain(..opening);
        if words.iter().all(|word| word.is_filler) {
            words.iter_mut().for_each(|word| word.is_filler = false);
        }
        match words.len() {
            0 => Err(QueryError::Empty),
            1..=WORDS_MAX => Ok(Self { words, has_lone_dash, today: None, members: Vec::new() }),
            _ => Err(QueryError::TooLong),
        }
    }

    /// Says on which day it is asked, as the number `YYYYMMDD`. Without that, `last year` is two plain words.
    pub fn asked_on(self, today: u32) -> Self {
        Self { today: YEARS.contains(&calendar::parts(today).0).then_some(today), ..self }
    }

    /// Says which members there are. Without that, `rated by ben` is three plain words.
    pub fn among_members(self, members: Vec<String>) -> Self {
        Self { members, ..self }
    }

    /// Whether a dash stands by itself, where it leaves nothing out.
    pub fn has_lone_dash(&self) -> bool {
        self.has_lone_dash
    }

    /// What `super::Catalog::answer` will ask about.
    pub fn qualities(&self) -> BTreeSet<Quality> {
        let quality = |words| self.meaning(words)?.quality();
        self.runs(quality).into_iter().map(|(_, quality)| quality).collect()
    }

    /// Some of the words as they were typed.
    pub(super) fn typed(&self, words: impl IntoIterator<Item = usize>) -> String {
        words.into_iter().map(|at| self.words[at].typed.as_str()).collect::<Vec<_>>().join(" ")
    }

    /// Some of the words as one folded text.
    pub(super) fn folded(&self, words: Range<usize>) -> String {
        self.words[words].iter().map(|word| word.folded.as_str()).collect()
    }

    /// The same without the `'s` of the last word, if it has one.
    pub(super) fn folded_owner(&self, words: Range<usize>) -> Option<String> {
        let last = words.end - 1;
        let owner = self.words[last].owner.as_deref()?;
        Some(self.folded(words.start..last) + owner)
    }

    /// Finds what several words may mean together. From left to right it takes the longest run of words that `read` understands.
    /// A dash always begins a new run.
    pub(super) fn runs<T>(&self, read: impl Fn(Range<usize>) -> Option<T>) -> Vec<(Range<usize>, T)> {
        let (mut runs, mut start) = (Vec::new(), 0);
        while start < self.words.len() {
            let undashed = self.words[start + 1..].iter().take_while(|word| !word.is_dashed).count();
            let mut ends = (start + 1..=start + 1 + undashed).rev();
            let longest = ends.find_map(|end| Some((start..end, read(start..end)?)));
            start = longest.as_ref().map_or(start + 1, |(words, _)| words.end);
            runs.extend(longest);
        }
        runs
    }

    pub(super) fn meaning(&self, words: Range<usize>) -> Option<Meaning> {
        if words.len() > MEANING_WORDS_MAX {
            return None;
        }
        let read = |folded: String| Meaning::read(&folded, words.len(), self.today, &self.members);
        read(self.folded(words.clone())).or_else(|| read(self.folded_owner(words.clone())?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_range_may_be_written_with_dots_or_a_dash() {
        for (text, expected) in [
            ("2024-07-13..2024-07-14", "2024-07-13 to 2024-07-14"),
            ("13-14 july 2024", "2024-07-13 to 2024-07-14"),
            ("2024-07..2024-08", "2024-07-01 to 2024-08-31"),
            ("..1999", "1999-12-31 or earlier"),
            ("2024-07..", "2024-07-01 or later"),
        ] {
            let query = Query::parse(text).unwrap();
            let Some(Meaning::Span(span)) = query.meaning(0..query.words.len()) else { panic!("{text}") };
            assert_eq!(span.text(), expected);
        }
    }

    #[test]
    fn a_query_has_a_word_and_stays_within_its_limits() {
        let error = |text: &str| Query::parse(text).err();
        for empty in ["", " \t", "?! ,", "*"] {
            assert_eq!(error(empty), Some(QueryError::Empty));
        }
        assert_eq!(error(&"dog ".repeat(WORDS_MAX)), None);
        assert_eq!(error(&"dog ".repeat(WORDS_MAX + 1)), Some(QueryError::TooLong));
        assert_eq!(error(&"犬".repeat(CHARACTERS_MAX)), None);
        assert_eq!(error(&"犬".repeat(CHARACTERS_MAX + 1)), Some(QueryError::TooLong));
    }
}
