//! Finds the pictures that have what a query wants and nothing that it leaves out (`clauses`), and ranks them.
//!
//! A word is found where a word of a text begins with it, and less well in another form or inside a longer word. It may also be part
//! of a [`Meaning`], or of the name of a place or member. No reading excludes another: "may" finds the photos of that month and
//! those of aunt May. A word that is left out counts only as a whole or in another form: `-cat` keeps the cathedral.

use crdt::note::RoughDate;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::catalog::Label;
use super::clauses::{Clause, Term, clauses};
use super::dates::Date;
use super::field::Fit;
use super::forms::{other_forms, plurals};
use super::meaning::{Meaning, Quality};
use super::query::Word;
use super::{Catalog, Field, Fields, Query};

/// How many of the other words that a word has found are named.
const FORMS_NAMED_MAX: usize = 3;
const TIME_OF_DAY: u64 = 1_000_000;
/// Most [`Answer::subjects`]. Each `or` doubles them, and the model takes a moment for each.
const SUBJECTS_MAX: usize = 8;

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
pub struct Answer {
    /// The pictures that have all words: the best first, and of equally good ones the newest.
    pub hits: Vec<Hit>,
    /// The pictures that have the words of the circumstances, by their numbers; `None` if the query names none.
    pub within: Option<Vec<Hit>>,
    /// How the words were read.
    pub explanation: Explanation,
    /// The query without its *circumstances*, which are times, qualities and the whole names of places and members. It may say what
    /// is to be seen. It is here once for each alternative: `dog on a sofa` and `cat on a sofa`.
    pub subjects: Vec<String>,
    /// Everything that the query leaves out, as it was typed but without the negation.
    pub unwanted: Vec<String>,
    /// Those of them that may say what is to be seen.
    pub unwanted_subjects: Vec<String>,
    /// The pictures that are left out by their words.
    pub left_out: Vec<Hit>,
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
    /// The words at which the last pictures dropped out, read from left to right.
    #[serde(skip)]
    pub emptied_by: Option<String>,
}

impl Explanation {
    fn tell(&mut self, words: &str, meaning: &str) {
        self.read.push(Reading { words: words.to_owned(), meaning: meaning.to_owned() });
    }

    fn note_if_unmatched(&mut self, words: &str, scores: &[Score]) {
        if scores.iter().all(|score| score.points == 0) {
            self.unmatched.push(words.to_owned());
        }
    }

    fn note_if_emptied(&mut self, words: String, totals: &[Score]) {
        if !totals.is_empty() && totals.iter().all(|total| total.points == 0) {
            self.emptied_by.get_or_insert(words);
        }
    }
}

/// What some words were taken for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reading {
    /// As they were typed.
    pub words: String,
    /// For people: `taken in July 2024`.
    pub meaning: String,
}

/// Why the pictures that have a word are looked for.
#[derive(Clone, Copy, PartialEq)]
enum Purpose {
    /// The beginning of a word is enough.
    Find,
    /// Only whole words count.
    LeaveOut,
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

/// Adds the scores of a word that counts as well as another.
fn allow(scores: &mut [Score], of_word: &[Score]) {
    for (score, other) in scores.iter_mut().zip(of_word) {
        score.points = score.points.max(other.points);
        score.matched.add(other.matched);
    }
}

/// The texts that may say what is to be seen: the wanted words without their circumstances.
fn subjects(query: &Query, clauses: &[Clause<'_>]) -> Vec<String> {
    let mut places: Vec<Vec<&Term<'_>>> = Vec::new();
    for clause in clauses {
        let Clause::Wanted(alternatives) = clause else { continue };
        let visible: Vec<_> =
            alternatives.iter().copied().filter(|term| !term.is_circumstance(query)).collect();
        if visible.is_empty() {
            // The "in" of "in Rome" goes with it.
            while places.pop_if(|before| before[0].is_filler(query)).is_some() {}
        } else {
            places.push(visible);
        }
    }
    if places.iter().all(|alternatives| alternatives[0].is_filler(query)) {
        return Vec::new();
    }

    let mut subjects: Vec<Vec<usize>> = vec![Vec::new()];
    for alternatives in places {
        let mut longer: Vec<Vec<usize>> = Vec::new();
        for words in &subjects {
            longer.extend(
                alternatives
                    .iter()
                    .map(|term| words.iter().copied().chain(term.words.clone()).collect::<Vec<_>>()),
            );
        }
        longer.truncate(SUBJECTS_MAX);
        subjects = longer;
    }
    subjects.into_iter().map(|words| query.typed(words)).collect()
}

fn note_label(scores: &mut [Score], label: &Label) {
    label.pictures.iter().for_each(|picture| scores[*picture as usize].note(label.field, Fit::Whole));
}

fn hits_of(scores: &[Score]) -> Vec<Hit> {
    let found = scores.iter().zip(0..).filter(|(score, _)| score.points > 0);
    found.map(|(score, picture)| Hit { picture, matched: score.matched }).collect()
}

impl Catalog {
    /// Searches for a query. `has` tells whether a picture has a quality.
    pub fn answer(&self, query: &Query, has: &dyn Fn(u32, Quality) -> bool) -> Answer {
        let terms = self.terms(query);
        let clauses = clauses(query, &terms);

        let everything = || vec![Score::of_no_words(); self.times.len()];
        let mut totals = everything();
        let mut circumstances = None;
        let mut left_out = Vec::new();
        let mut unwanted: Vec<String> = Vec::new();
        let mut unwanted_subjects = Vec::new();
        let mut explanation = Explanation::default();
        if query.has_lone_dash {
            explanation.tell("-", "passed over; to leave a word out, write the dash directly before it");
        }

        for clause in &clauses {
            match clause {
                Clause::Wanted(alternatives) if alternatives[0].is_filler(query) => {}
                Clause::Wanted(alternatives) => {
                    let scores = self.scores_of_any(query, alternatives, has, &mut explanation);
                    require(&mut totals, &scores);
                    let words = alternatives[0].words.start..alternatives[alternatives.len() - 1].words.end;
                    explanation.note_if_emptied(query.typed(words), &totals);
                    if alternatives.iter().all(|term| term.is_circumstance(query)) {
                        require(circumstances.get_or_insert_with(everything), &scores);
                    }
                }
                Clause::Unwanted(terms) => {
                    let words = query.typed(terms.iter().flat_map(|term| term.words.clone()));
                    left_out.resize(self.times.len(), Score::default());
                    allow(&mut left_out, &self.scores_of_all(query, terms, has, &mut explanation));
                    if !terms[0].is_circumstance(query) {
                        unwanted_subjects.push(words.clone());
                    }
                    unwanted.push(words);
                }
                Clause::PortugueseNo => {
                    explanation.tell("no", "Portuguese for \"in the\"; \"without\" leaves photos out");
                }
            }
        }
        if !unwanted.is_empty() {
            self.leave_out(query, &mut totals, &mut left_out);
            explanation.note_if_emptied(format!("-{}", unwanted.join(" -")), &totals);
        }

        Answer {
            hits: self.ranked(query, &totals),
            within: circumstances.as_deref().map(hits_of),
            explanation,
            subjects: subjects(query, &clauses),
            unwanted,
            unwanted_subjects,
            left_out: hits_of(&left_out),
        }
    }

    /// Takes the pictures that are left out from the totals. But the caption "A day without rain" is found by these very words.
    fn leave_out(&self, query: &Query, totals: &mut [Score], left_out: &mut [Score]) {
        let may_be_title = !query.words.iter().any(|word| word.is_dashed);
        let as_title =
            may_be_title.then(|| self.scores_of_text(&query.folded(0..query.words.len()), Purpose::Find));

        for (picture, (total, left_out)) in totals.iter_mut().zip(left_out).enumerate() {
            if let Some(score) =
                as_title.as_ref().map(|scores| scores[picture]).filter(|score| score.points > 0)
            {
                *total = score;
                *left_out = Score::default();
            } else if left_out.points > 0 {
                *total = Score::default();
            }
        }
    }

    /// The longest reading wins: `Rio de Janeiro` is not in January.
    fn terms(&self, query: &Query) -> Vec<Term<'_>> {
        let read = |words: Range<usize>| {
            let meaning = query.meaning(words.clone());
            let mut labels = self.labels_named(&query.folded(words.clone()));
            if let Some(owner) = query.folded_owner(words.clone()).filter(|_| labels.is_empty()) {
                labels = self.labels_named(&owner);
            }

            let is_term = meaning.is_some() || !labels.is_empty() || words.len() == 1;
            is_term.then_some(Term { words, meaning, labels })
        };
        query.runs(read).into_iter().map(|(_, term)| term).collect()
    }

    /// The pictures that have one of the wanted terms.
    fn scores_of_any(
        &self,
        query: &Query,
        alternatives: &[&Term<'_>],
        has: &dyn Fn(u32, Quality) -> bool,
        explanation: &mut Explanation,
    ) -> Vec<Score> {
        let mut any = Vec::new();
        for term in alternatives {
            let (scores, readings) = self.scores_of_term(query, term, has, Purpose::Find);
            let words = query.typed(term.words.clone());
            explanation.note_if_unmatched(&words, &scores);
            if !readings.is_empty() {
                explanation.tell(&words, &readings.join(", or "));
            }

            if any.is_empty() {
                any = scores;
            } else {
                allow(&mut any, &scores);
            }
        }

        if let [first, .., last] = alternatives {
            explanation.tell(&query.typed(first.words.start..last.words.end), "one of these is enough");
        }
        any
    }

    /// The pictures that have all of the unwanted terms.
    fn scores_of_all(
        &self,
        query: &Query,
        terms: &[Term<'_>],
        has: &dyn Fn(u32, Quality) -> bool,
        explanation: &mut Explanation,
    ) -> Vec<Score> {
        let mut all = vec![Score::of_no_words(); self.times.len()];
        let mut readings = Vec::new();
        for term in terms {
            let (scores, of_term) = self.scores_of_term(query, term, has, Purpose::LeaveOut);
            require(&mut all, &scores);
            readings.extend(of_term);
        }

        let words = query.typed(terms.iter().flat_map(|term| term.words.clone()));
        explanation.note_if_unmatched(&words, &all);
        if readings.is_empty() {
            explanation.tell(&words, "left out");
        } else {
            explanation.tell(&words, &format!("left out ({})", readings.join(", or ")));
        }
        all
    }

    /// Also returns what the term was taken for.
    fn scores_of_term(
        &self,
        query: &Query,
        term: &Term<'_>,
        has: &dyn Fn(u32, Quality) -> bool,
        purpose: Purpose,
    ) -> (Vec<Score>, Vec<String>) {
        let mut scores = match &term.meaning {
            Some(meaning) if meaning.is_phrase() => {
                self.scores_of_text(&query.folded(term.words.clone()), purpose)
            }
            _ => self.scores_of_words(query, term.words.clone(), has, purpose),
        };
        let mut readings = Vec::new();
        if let Some(meaning) = &term.meaning {
            self.note_meaning(&mut scores, meaning, has);
            readings.push(meaning.text(self.southern.contains(&true), &query.members));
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
        purpose: Purpose,
    ) -> Vec<Score> {
        let is_alone = words.len() == 1;
        let each = query.words[words].iter().filter(|word| !word.is_filler).map(|word| {
            let mut scores = self.scores_of_text(&word.folded, purpose);
            self.note_owner(&mut scores, word, purpose);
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
            let holds = |has_day: &dyn Fn(u32) -> bool| match RoughDate::of_numbers(
                day,
                (self.times[picture] % TIME_OF_DAY) as u32,
            ) {
                Some(rough) => rough.days().into_iter().all(has_day),
                None => has_day(day),
            };
            let is_meant = match meaning {
                Meaning::Date(date) => holds(&|day| date.has(day)),
                Meaning::Period(period) => holds(&|day| period.has(day, self.southern[picture])),
                Meaning::Span(span) => holds(&|day| span.has(day)),
                Meaning::Quality(quality) => has(picture as u32, *quality),
                Meaning::Unrated(rater) => !has(picture as u32, Quality::Rated(*rater)),
                Meaning::Uncaptioned => !has(picture as u32, Quality::Captioned),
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

    /// Notes whose `Grandma's` is. Without an apostrophe, as in the German `Omas`, only the names of people count.
    fn note_owner(&self, scores: &mut [Score], word: &Word, purpose: Purpose) {
        let without_s =
            word.folded.strip_suffix('s').filter(|name| purpose == Purpose::Find && name.len() > " ab".len());
        let Some(owner) = word.owner.as_deref().or(without_s) else { return };

        self.find(owner, |picture, field, fit| {
            if fit == Fit::Whole && (word.owner.is_some() || field == Field::Person) {
                scores[picture as usize].note(field, Fit::Form);
            }
        });
    }

    fn scores_of_text(&self, folded: &str, purpose: Purpose) -> Vec<Score> {
        let mut scores = vec![Score::default(); self.times.len()];
        let mut note = |picture: u32, field: Field, fit: Fit| {
            if fit == Fit::Whole || purpose == Purpose::Find {
                scores[picture as usize].note(field, fit);
            }
        };
        self.find(folded, &mut note);

        // A plural is found because it begins with the word, which is not enough to leave it out.
        if purpose == Purpose::LeaveOut {
            for plural in plurals(folded) {
                self.find(&plural, &mut note);
            }
        }
        scores
    }

    /// Words that stand together as they were typed count once more.
    fn ranked(&self, query: &Query, totals: &[Score]) -> Vec<Hit> {
        let mut hits = hits_of(totals);
        let word_count = query.words.len();
        let together = (word_count > 1 && hits.len() > 1)
            .then(|| self.scores_of_text(&query.folded(0..word_count), Purpose::Find));
        hits.sort_by_cached_key(|hit| {
            let picture = hit.picture as usize;
            let points =
                totals[picture].points + together.as_ref().map_or(0, |scores| scores[picture].points);
            Reverse((points, self.times[picture]))
        });
        hits
    }
}
