//! What a person searches for, as words.

use std::collections::BTreeSet;
use std::ops::Range;

use super::dates::YEARS;
use super::meaning::{Meaning, Quality};
use super::vocabulary::is_among;
use super::{calendar, fold};

/// Most words of a query.
pub const WORDS_MAX: usize = 64;
/// Most characters of a query.
pub const CHARACTERS_MAX: usize = 2000;

/// Words that people put between those that they mean: "photos of Rome in 2019".
const FILLERS: &str = "a|an|and|at|by|from|in|of|on|the|to|with|photo|photos|picture|pictures|\
    am|im|aus|der|die|das|mit|und|vom|von|foto|fotos|bilder|con|de|del|el|en|la|y|au|avec|du|et|le|les|com|da|do|em|na|no";
/// Most typed words that mean a time together: `14 de julio de 2024`.
const MEANING_WORDS_MAX: usize = 6;

/// Why a text cannot be searched for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum QueryError {
    /// It has no letter, digit or emoji.
    #[error("there is no word to search for")]
    Empty,
    /// It is past [`WORDS_MAX`] or [`CHARACTERS_MAX`].
    #[error("a search has at most {WORDS_MAX} words and {CHARACTERS_MAX} characters")]
    TooLong,
}

/// The words of a search.
#[derive(Debug, Clone)]
pub struct Query {
    pub(super) words: Vec<Word>,
    today: Option<u32>,
}

/// What was typed between spaces or commas. Folded, it may be several words, which must then follow each other: `IMG_2041`.
#[derive(Debug, Clone)]
pub(super) struct Word {
    pub(super) typed: String,
    pub(super) folded: String,
    /// It need not be found.
    pub(super) is_filler: bool,
}

impl Query {
    /// Reads what a person typed.
    pub fn parse(text: &str) -> Result<Self, QueryError> {
        if text.chars().nth(CHARACTERS_MAX).is_some() {
            return Err(QueryError::TooLong);
        }
        let word = |typed: &str| {
            let folded = fold(typed);
            let is_filler = is_among(folded.get(1..)?, FILLERS);
            Some(Word { typed: typed.to_owned(), folded, is_filler })
        };
        let is_gap = |character: char| character.is_whitespace() || ",，、".contains(character);
        let mut words: Vec<Word> = text.split(is_gap).filter_map(word).collect();
        if words.iter().all(|word| word.is_filler) {
            words.iter_mut().for_each(|word| word.is_filler = false);
        }
        match words.len() {
            0 => Err(QueryError::Empty),
            1..=WORDS_MAX => Ok(Self { words, today: None }),
            _ => Err(QueryError::TooLong),
        }
    }

    /// Says on which day it is asked, as the number `YYYYMMDD`. Without that, `last year` is two plain words.
    pub fn asked_on(self, today: u32) -> Self {
        Self { today: YEARS.contains(&calendar::parts(today).0).then_some(today), ..self }
    }

    /// What [`super::Catalog::search_with`] will ask about.
    pub fn qualities(&self) -> BTreeSet<Quality> {
        let quality =
            |words| if let Meaning::Quality(quality) = self.meaning(words)? { Some(quality) } else { None };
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

    /// Finds what several words may mean together. From left to right it takes the longest run of words that `read` understands.
    pub(super) fn runs<T>(&self, read: impl Fn(Range<usize>) -> Option<T>) -> Vec<(Range<usize>, T)> {
        let (mut runs, mut start) = (Vec::new(), 0);
        while start < self.words.len() {
            let longest =
                (start + 1..=self.words.len()).rev().find_map(|end| Some((start..end, read(start..end)?)));
            start = longest.as_ref().map_or(start + 1, |(words, _)| words.end);
            runs.extend(longest);
        }
        runs
    }

    pub(super) fn meaning(&self, words: Range<usize>) -> Option<Meaning> {
        match words.len() {
            count @ ..=MEANING_WORDS_MAX => Meaning::read(&self.folded(words), count == 1, self.today),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
