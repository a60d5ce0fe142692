//! Finds the pictures that have all words of a query, and ranks them.
//!
//! A word is found where a word of a text begins with it, and less well in another form or inside a longer word. It may also be part
//! of a [`Meaning`], or of the name of a place or member. No reading excludes another: "may" finds the photos of that month and
//! those of aunt May.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::catalog::Label;
use super::dates::Date;
use super::field::Fit;
use super::forms::other_forms;
use super::meaning::{Meaning, Quality};
use super::{Catalog, Field, Fields, Query};

/// How many of the other words that a word has found are named.
const FORMS_NAMED_MAX: usize = 3;
const TIME_OF_DAY: u64 = 1_000_000;

/// A picture that was found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Hit {
    /// Its number.
    pub picture: u32,
    /// Where words were found.
    pub matched: Fields,
}

/// What a search gives.
#[derive(Debug)]
pub struct Found {
    /// The pictures that have all words: the best first, and of equally good ones the newest.
    pub hits: Vec<Hit>,
    /// The query without its *circumstances*, which are times, qualities and the whole names of places and members. It may say what
    /// is to be seen.
    pub rest: String,
    /// The pictures that have the words of the circumstances, by their numbers; `None` if the query names none.
    pub within: Option<Vec<Hit>>,
}

/// How a query was understood.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Explanation {
    /// The words that were taken for more than themselves, in their order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub read: Vec<Reading>,
    /// The words that no picture has, whatever the other words are.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unmatched: Vec<String>,
}

/// What some words were taken for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reading {
    /// As they were typed.
    pub words: String,
    /// For people: `taken in July 2024`.
    pub meaning: String,
}

/// Words of a query that mean something together, or one word by itself.
struct Term<'a> {
    words: Range<usize>,
    meaning: Option<Meaning>,
    labels: Vec<&'a Label>,
}

/// How well a picture has one word, or several. Without points it lacks one.
#[derive(Clone, Copy, Default)]
struct Score {
    points: u16,
    matched: Fields,
}

impl Score {
    /// Before any word every picture is a hit.
    fn of_no_words() -> Self {
        Self { points: 1, matched: Fields::default() }
    }

    /// A word counts where it counts most.
    fn note(&mut self, field: Field, fit: Fit) {
        self.points = self.points.max(field.points(fit));
        self.matched.add(field.into());
    }
}

/// Adds the scores of a word that pictures must have.
fn require(totals: &mut [Score], of_word: &[Score]) {
    for (total, score) in totals.iter_mut().zip(of_word) {
        total.points = if total.points == 0 || score.points == 0 { 0 } else { total.points + score.points };
        total.matched.add(score.matched);
    }
}

fn note_label(scores: &mut [Score], label: &Label) {
    label.pictures.iter().for_each(|picture| scores[*picture as usize].note(label.field, Fit::Whole));
}

fn hits_of(scores: &[Score]) -> Vec<Hit> {
    let found = scores.iter().zip(0..).filter(|(score, _)| score.points > 0);
    found.map(|(score, picture)| Hit { picture, matched: score.matched }).collect()
}

impl Catalog {
    /// Searches for a query, among pictures that have no [`Quality`].
    pub fn search(&self, query: &Query) -> Found {
        self.search_with(query, &|_, _| false).0
    }

    /// Searches for a query. `has` tells whether a picture has a quality.
    pub fn search_with(&self, query: &Query, has: &dyn Fn(u32, Quality) -> bool) -> (Found, Explanation) {
        let everything = || vec![Score::of_no_words(); self.times.len()];
        let (mut totals, mut circumstances, mut rest) = (everything(), None, Vec::<usize>::new());
        let mut explanation = Explanation::default();
        for term in self.terms(query) {
            let is_circumstance = !term.labels.is_empty()
                || term
                    .meaning
                    .as_ref()
                    .is_some_and(|meaning| !meaning.is_doubtful(&query.folded(term.words.clone())));
            if is_circumstance {
                // The "in" of "in Rome" goes with it.
                while rest.pop_if(|before| query.words[*before].is_filler).is_some() {}
            } else {
                rest.extend(term.words.clone());
            }
            if query.words[term.words.clone()].iter().all(|word| word.is_filler) {
                continue;
            }
            let (scores, readings) = self.scores_of_term(query, &term, has);
            let words = query.typed(term.words);
            if scores.iter().all(|score| score.points == 0) {
                explanation.unmatched.push(words.clone());
            }
            if !readings.is_empty() {
                explanation.read.push(Reading { words, meaning: readings.join(", or ") });
            }
            require(&mut totals, &scores);
            if is_circumstance {
                require(circumstances.get_or_insert_with(everything), &scores);
            }
        }
        if rest.iter().all(|at| query.words[*at].is_filler) {
            rest.clear();
        }
        let within = circumstances.as_deref().map(hits_of);
        (Found { hits: self.ranked(query, &totals), rest: query.typed(rest), within }, explanation)
    }

    /// The longest reading wins: `Rio de Janeiro` is not in January.
    fn terms(&self, query: &Query) -> impl Iterator<Item = Term<'_>> {
        let read = |words: Range<usize>| {
            let (meaning, labels) =
                (query.meaning(words.clone()), self.labels_named(&query.folded(words.clone())));
            (meaning.is_some() || !labels.is_empty() || words.len() == 1).then_some(Term {
                words,
                meaning,
                labels,
            })
        };
        query.runs(read).into_iter().map(|(_, term)| term)
    }

    /// Also returns what the term was taken for.
    fn scores_of_term(
        &self,
        query: &Query,
        term: &Term<'_>,
        has: &dyn Fn(u32, Quality) -> bool,
    ) -> (Vec<Score>, Vec<String>) {
        let (mut scores, mut readings) = (self.scores_of_words(query, term.words.clone(), has), Vec::new());
        if let Some(meaning) = &term.meaning {
            self.note_meaning(&mut scores, meaning, has);
            readings.push(meaning.text(self.southern.contains(&true)));
        }
        for label in &term.labels {
            note_label(&mut scores, label);
            readings.push(format!("the {} {}", label.field.name(), label.shown));
        }
        readings.dedup();
        // Rome is no part of "monochrome". But names take prefixes and particles in other scripts.
        let word = query.words[term.words.start].folded.trim_start();
        if term.words.len() == 1 && (term.labels.is_empty() || !word.is_ascii()) {
            let forms = self.note_forms(&mut scores, word);
            if !forms.is_empty() {
                readings.push(format!("also {}", forms.join(", ")));
            }
        }
        (scores, readings)
    }

    /// The pictures that have each word by itself, as well as they have the worst: the tag `summer` and a date in 2019.
    fn scores_of_words(
        &self,
        query: &Query,
        words: Range<usize>,
        has: &dyn Fn(u32, Quality) -> bool,
    ) -> Vec<Score> {
        let is_alone = words.len() == 1;
        let each = query.words[words].iter().filter(|word| !word.is_filler).map(|word| {
            let mut scores = self.scores_of_text(&word.folded);
            if !is_alone && let Some(year) = Date::year(&word.folded) {
                self.note_meaning(&mut scores, &Meaning::Date(year), has);
            }
            // Natal is a town as well as Christmas, and May a member as well as a month.
            self.labels_named(&word.folded).into_iter().for_each(|label| note_label(&mut scores, label));
            scores
        });
        let worse = |(mut one, other): (Score, Score)| {
            one.matched.add(other.matched);
            one.points = one.points.min(other.points);
            if one.points == 0 { Score::default() } else { one }
        };
        let all = each.reduce(|one, other| one.into_iter().zip(other).map(worse).collect());
        all.unwrap_or_else(|| vec![Score::default(); self.times.len()])
    }

    fn note_meaning(&self, scores: &mut [Score], meaning: &Meaning, has: &dyn Fn(u32, Quality) -> bool) {
        for (picture, score) in scores.iter_mut().enumerate() {
            let day = (self.times[picture] / TIME_OF_DAY) as u32;
            let is_meant = match meaning {
                Meaning::Date(date) => date.has(day),
                Meaning::Period(period) => period.has(day, self.southern[picture]),
                Meaning::Quality(quality) => has(picture as u32, *quality),
            };
            if is_meant {
                score.note(meaning.field(), Fit::Whole);
            }
        }
    }

    /// Returns some of the other words that were found.
    fn note_forms(&self, scores: &mut [Score], word: &str) -> Vec<&str> {
        let mut others = BTreeSet::new();
        for form in other_forms(word).iter().map(String::as_str).chain([word]) {
            self.find_form(form, |picture, field, fit, found| {
                scores[picture as usize].note(field, fit);
                if found != word && others.len() < FORMS_NAMED_MAX {
                    others.insert(found);
                }
            });
        }
        others.into_iter().collect()
    }

    fn scores_of_text(&self, folded: &str) -> Vec<Score> {
        let mut scores = vec![Score::default(); self.times.len()];
        self.find(folded, |picture, field, fit| scores[picture as usize].note(field, fit));
        scores
    }

    /// Words that stand together as they were typed count once more.
    fn ranked(&self, query: &Query, totals: &[Score]) -> Vec<Hit> {
        let mut hits = hits_of(totals);
        let word_count = query.words.len();
        let together =
            (word_count > 1 && hits.len() > 1).then(|| self.scores_of_text(&query.folded(0..word_count)));
        hits.sort_by_cached_key(|hit| {
            let picture = hit.picture as usize;
            let points =
                totals[picture].points + together.as_ref().map_or(0, |scores| scores[picture].points);
            Reverse((points, self.times[picture]))
        });
        hits
    }
}
