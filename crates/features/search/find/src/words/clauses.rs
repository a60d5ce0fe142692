//! Sorts the terms of a query into what a picture must have and what it must not have.
//!
//! | typed | means |
//! |---|---|
//! | `dog or cat Rome` | a dog or a cat, and Rome: `or` joins only its two neighbours |
//! | `beach -dog ball` | a beach and a ball, but no dog: a dash counts for one term |
//! | `street without red car in Rome` | a street in Rome, but not both `red` and `car`: a word counts for all plain words after it |
//! | `without dogs or cats` | neither of them |

use std::ops::Range;

use super::catalog::Label;
use super::meaning::Meaning;
use super::query::Word;
use super::{Field, Query, chinese};

/// In English, German, Spanish, French and Portuguese, and the Chinese ones that count only between spaces.
const NEGATIONS: &str = "without|w o|no|not|except|excluding|exclude|minus|neither|nor|\
    ohne|nicht|kein|keine|keinen|keinem|keiner|ausser|ausgenommen|weder|\
    sin|excepto|salvo|menos|ni|ningun|ninguna|\
    sans|pas|sauf|hors|excepte|aucun|aucune|non|\
    sem|nao|exceto|nem|nenhum|nenhuma|\
    无|無|没|沒|不|非";
const ALTERNATIVES: &str = "or|oder|o|ou";
/// These go on with what is left out: "without dogs and cats".
const CONJUNCTIONS: &str = "and|und|noch|y|et|e|和";
/// These end it: "without dogs and with cats".
const WITH: &str = "with|mit|con|avec|com";
/// These mean nothing before a negation: "but not".
const BUT: &str = "but|aber|pero|mais|mas|但|但是";
/// These mean nothing behind one: "without any dogs", "except for Anna".
const AFTER_NEGATION: &str = "any|for|my|our|ein|eine|einen|den|dem|un|una|une|des|los|las|um|uma|os";
/// In a query with one of these words `no` is Portuguese, and means "in the".
const PORTUGUESE: &str = "com|da|do|em|na|foto|fotos|praia|festa|cachorro|cao|gato|crianca|criancas|familia|ferias|viagem|\
    verao|inverno|outono|natal|ano|mes|dia|aniversario|casamento|parque|jardim|quintal|mar|lago|rio|campo|carro|barco|\
    aviao|trem|quarto|restaurante|museu|colo|chao|ceu|banho|trabalho";

/// Words of a query that mean something together, or one word by itself.
pub(super) struct Term<'a> {
    pub(super) words: Range<usize>,
    pub(super) meaning: Option<Meaning>,
    pub(super) labels: Vec<&'a Label>,
}

impl Term<'_> {
    pub(super) fn is_filler(&self, query: &Query) -> bool {
        query.words[self.words.clone()].iter().all(|word| word.is_filler)
    }

    /// Whether it says where to look, and not what is to be seen.
    pub(super) fn is_circumstance(&self, query: &Query) -> bool {
        let is_certain = |meaning: &Meaning| !meaning.is_doubtful(&query.folded(self.words.clone()));
        !self.labels.is_empty() || self.meaning.as_ref().is_some_and(is_certain)
    }
}

/// What a query asks for, in its order.
pub(super) enum Clause<'a> {
    /// A picture must have one of these.
    Wanted(Vec<&'a Term<'a>>),
    /// A picture that has all of these is left out.
    Unwanted(&'a [Term<'a>]),
    /// The word `no` where it leaves nothing out, which the answer has to say.
    PortugueseNo,
}

pub(super) fn clauses<'a>(query: &'a Query, terms: &'a [Term<'a>]) -> Vec<Clause<'a>> {
    let mut reader = Reader { query, terms, clauses: Vec::new() };
    let mut position = 0;
    while position < terms.len() {
        position = reader.read(position);
    }
    reader.clauses
}

/// Its methods take the position of a term, which may be past the last.
struct Reader<'a> {
    query: &'a Query,
    terms: &'a [Term<'a>],
    clauses: Vec<Clause<'a>>,
}

impl<'a> Reader<'a> {
    /// Reads what begins at a position, and returns the position after it.
    fn read(&mut self, position: usize) -> usize {
        let terms = self.terms;
        if self.is_dashed(position) {
            self.clauses.push(Clause::Unwanted(&terms[position..=position]));
            return position + 1;
        }

        let is_joiner = self.is(position, BUT) || self.is_alternative(position);
        if is_joiner && (self.is_dashed(position + 1) || self.is_negation(position + 1)) {
            return position + 1;
        }

        if self.is_negation(position) {
            // In "without -dog" the dash says it all.
            if self.is_dashed(position + 1) {
                return position + 1;
            }
            if let Some(first) = self.next_meant(position + 1) {
                return self.read_unwanted(first);
            }
        }
        if self.is_portuguese_no(position) {
            self.clauses.push(Clause::PortugueseNo);
        }

        // After a filler, the "o" of "com o cão" is an article.
        let follows_term = position > 0 && !terms[position - 1].is_filler(self.query);
        if self.is_alternative(position)
            && follows_term
            && let Some(other) = self.next_meant(position + 1)
            && let Some(Clause::Wanted(alternatives)) = self.clauses.last_mut()
        {
            alternatives.push(&terms[other]);
            return other + 1;
        }

        self.clauses.push(Clause::Wanted(vec![&terms[position]]));
        position + 1
    }

    /// Reads what follows a negation, and returns the position after it.
    fn read_unwanted(&mut self, mut first: usize) -> usize {
        let query = self.query;
        let terms = self.terms;

        // The "with" of "with no dog" goes with it.
        let is_filler =
            |clause: &mut Clause<'a>| matches!(clause, Clause::Wanted(terms) if terms[0].is_filler(query));
        while self.clauses.pop_if(is_filler).is_some() {}

        // If nothing is wanted yet, that is still to come: "no dog beach".
        let may_be_phrase = self.clauses.iter().any(|clause| matches!(clause, Clause::Wanted(_)));
        loop {
            let mut end = first + 1;
            while may_be_phrase
                && self.is_plain(end - 1)
                && self.is_plain(end)
                && !self.is_before_comma(end - 1)
            {
                end += 1;
            }
            self.clauses.push(Clause::Unwanted(&terms[first..end]));

            let is_joined = self.is_alternative(end) || self.is(end, CONJUNCTIONS);
            let is_listed = self.is_before_comma(end - 1) && (self.is_plain(end) || self.is_person(end));
            match self.next_meant(end + 1) {
                Some(next) if is_joined && !self.is(end + 1, WITH) => first = next,
                _ if is_listed => first = end,
                _ => return end,
            }
        }
    }

    /// The first term from a position on that is no filler. `None` if a negation comes first.
    fn next_meant(&self, position: usize) -> Option<usize> {
        let is_passed_over = |position: usize| {
            let is_last = position + 1 == self.terms.len();
            let is_little = self.terms[position].is_filler(self.query) || self.is(position, AFTER_NEGATION);
            is_little && !is_last && !self.is_negation(position)
        };
        let next = (position..self.terms.len()).find(|position| !is_passed_over(*position))?;
        (!self.is_dashed(next) && !self.is_negation(next)).then_some(next)
    }

    /// The word of a term that is one word, and is neither a name nor a time.
    fn word(&self, position: usize) -> Option<&'a Word> {
        let term = self.terms.get(position)?;
        let is_bare = term.words.len() == 1 && term.meaning.is_none() && term.labels.is_empty();
        is_bare.then_some(&self.query.words[term.words.start])
    }

    fn is(&self, position: usize, list: &str) -> bool {
        self.word(position).is_some_and(|word| word.is_among(list))
    }

    fn is_dashed(&self, position: usize) -> bool {
        self.terms.get(position).is_some_and(|term| self.query.words[term.words.start].is_dashed)
    }

    fn is_before_comma(&self, position: usize) -> bool {
        self.query.words[self.terms[position].words.end - 1].is_before_comma
    }

    fn is_alternative(&self, position: usize) -> bool {
        self.is(position, ALTERNATIVES) || self.is(position, chinese::ALTERNATIVES)
    }

    /// As the last word it is none, since somebody may still be typing.
    fn is_negation(&self, position: usize) -> bool {
        let Some(next) = self.terms.get(position + 1) else { return false };

        // "Room no 5".
        let next_word = self.query.words[next.words.start].folded.trim_start();
        let is_number =
            self.is(position, "no") && next.meaning.is_none() && next_word.starts_with(char::is_numeric);

        (self.is(position, NEGATIONS) || self.is(position, chinese::NEGATIONS))
            && !is_number
            && !self.is_portuguese_no(position)
    }

    fn is_portuguese_no(&self, position: usize) -> bool {
        let Some(next) = self.terms.get(position + 1).filter(|_| self.is(position, "no")) else {
            return false;
        };
        next.labels.iter().any(|label| label.field == Field::Place)
            || self.query.words.iter().any(|word| word.is_among(PORTUGUESE))
    }

    fn is_person(&self, position: usize) -> bool {
        let Some(term) = self.terms.get(position) else { return false };
        !self.is_dashed(position) && term.labels.iter().any(|label| label.field == Field::Person)
    }

    /// Whether it is a word that means nothing but itself.
    fn is_plain(&self, position: usize) -> bool {
        let joins =
            self.is_alternative(position) || self.is(position, CONJUNCTIONS) || self.is(position, BUT);
        self.word(position).is_some_and(|word| !word.is_filler && !word.is_dashed)
            && !joins
            && !self.is_negation(position)
    }
}
