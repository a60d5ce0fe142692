//! Writes carried facts, and takes them out again.
//!
//! In a draft a label stands among the facts, and holds for all that follow it. Signing begins a new op there, and repeats the
//! label in each further op that these facts need.

use std::collections::{BTreeMap, BTreeSet};

use super::format::{END_OF_LABEL, Label, OthersStars, Way, Withdrawal, source_tag};
use super::view::quotable_words;
use crate::album::{Album, FactId};
use crate::author::{AuthorError, checked_text};
use crate::fact::{Fact, Image, Role};
use crate::graph::FactPosition;
use crate::id::{BlobHash, UserId};
use crate::packed::Class;

/// Collects facts of the album `from` for a draft, with a label wherever their author changes.
pub(super) struct Labelled<'a> {
    from: &'a Album,
    writer: UserId,
    now: u64,
    label: Option<Label>,
    facts: Vec<Fact>,
}

impl<'a> Labelled<'a> {
    pub(super) fn new(from: &'a Album, writer: UserId, now: u64) -> Self {
        Labelled { from, writer, now, label: None, facts: Vec::new() }
    }

    pub(super) fn begin_label(&mut self, author: UserId, way: Way) {
        let name = self.from.name_of(&author).or_else(|| self.from.carried_name(&author));
        let label = Label::new(author, &name.unwrap_or_default(), way, self.now);

        self.facts.push(Fact::verbatim(label.to_text()));
        self.label = Some(label);
    }

    fn end_label(&mut self) {
        if self.label.take().is_some() {
            self.facts.push(Fact::verbatim(END_OF_LABEL.to_owned()));
        }
    }

    pub(super) fn push(&mut self, author: UserId, way: Way, fact: Fact) {
        if self.label.as_ref().is_none_or(|label| (label.user, label.way) != (author, way)) {
            self.begin_label(author, way);
        }

        self.facts.push(match &self.label {
            Some(label) if author != self.writer => for_older_programs(fact, label),
            _ => fact,
        });
    }

    pub(super) fn push_unlabelled(&mut self, fact: Fact) {
        self.end_label();
        self.facts.push(fact);
    }

    pub(super) fn into_facts(mut self) -> Vec<Fact> {
        self.end_label();
        self.facts
    }
}

/// Changes another user's stars and words so that older programs do not take them for the writer's.
fn for_older_programs(mut fact: Fact, label: &Label) -> Fact {
    if let Fact::Rating { image, stars, at } = fact {
        return Fact::verbatim(OthersStars { image, stars, at }.to_text());
    }
    if quotable_words(&mut fact).is_none_or(|words| words.is_empty()) {
        return fact;
    }

    let mut quoted = fact.clone();
    if let Some(words) = quotable_words(&mut quoted) {
        words.insert_str(0, &label.quote());
    }

    // A text that has no room for the name stays whole.
    if checked_text(&quoted).is_ok() { quoted } else { fact }
}

/// Collects the entries or the stars of photos that are copied to another album, so that they keep their authors.
pub struct Copies<'a> {
    to: &'a Album,
    way: Way,
    labelled: Labelled<'a>,
}

impl<'a> Copies<'a> {
    /// `now` is the writer's clock, ms since 1970.
    pub fn new(from: &'a Album, to: &'a Album, writer: UserId, now: u64) -> Self {
        let way = Way::Copied { from: source_tag(from.id(), to.id()) };
        Copies { to, way, labelled: Labelled::new(from, writer, now) }
    }

    /// Adds an entry for a photo that `author` first added.
    pub fn add_entry(&mut self, author: UserId, image: Image) {
        match author == self.labelled.writer {
            true => self.labelled.push_unlabelled(Fact::Image(image)),
            false => self.labelled.push(author, self.way, Fact::Image(image)),
        }
    }

    /// Adds the stars that the other members of both albums gave to these files. What somebody has given in `to` itself stays.
    pub fn add_stars(&mut self, files: impl Iterator<Item = BlobHash>) {
        let (from, to) = (self.labelled.from, self.to);

        let mut by_user: BTreeMap<UserId, Vec<Fact>> = BTreeMap::new();
        for rating in files.flat_map(|file| from.counting_ratings(file)) {
            let user = from.first_author(rating);
            let is_in_both = from.may(&user, Role::Viewer) && to.may(&user, Role::Viewer);

            let said = from.said(rating);
            if is_in_both && user != self.labelled.writer && to.lacks_rating(&user, &said) {
                by_user.entry(user).or_default().push(said);
            }
        }

        for (user, ratings) in by_user {
            ratings.into_iter().for_each(|rating| self.labelled.push(user, self.way, rating));
        }
    }

    /// The facts for a draft. Others may be put before and after them, but not between.
    pub fn into_facts(self) -> Vec<Fact> {
        self.labelled.into_facts()
    }
}

impl Album {
    /// Whether a rating from another album is newer than the one that counts for this user here.
    pub(super) fn lacks_rating(&self, user: &UserId, rating: &Fact) -> bool {
        let Fact::Rating { image, at, .. } = rating else { return false };
        let mut present = self.counting_ratings(*image).filter(|other| self.first_author(*other) == *user);
        present
            .all(|other| matches!(self.said(other), Fact::Rating { at: present_at, .. } if present_at < *at))
    }

    /// Returns those of `removes` that the user's op can name, and appends withdrawals of the others to `texts`.
    pub(crate) fn withdraw(&self, user: &UserId, removes: &[FactId], texts: &mut Vec<String>) -> Vec<FactId> {
        let mut facts = BTreeSet::new();
        for fact in removes.iter().filter_map(|id| self.find_fact(id)) {
            facts.insert(fact);

            // Older programs show each copy of an entry.
            if self.is_live(fact) && self.graph.packed(fact).class() == Class::Image {
                facts.extend(
                    self.copies_of(fact).into_iter().filter(|copy| self.carried.hidden.contains(copy)),
                );
            }
        }

        let is_curator = self.may(user, Role::Curator);
        let (removed, withdrawn): (Vec<FactPosition>, Vec<FactPosition>) =
            facts.into_iter().partition(|fact| is_curator || self.graph.author(fact.op) == *user);

        texts.push(END_OF_LABEL.to_owned());
        for of_op in withdrawn.chunk_by(|one, other| one.op == other.op) {
            let indices = of_op.iter().map(|fact| fact.index).collect();
            texts.push(Withdrawal { op: self.graph.node(of_op[0].op).hash, indices }.to_text());
        }
        removed.into_iter().map(|fact| self.fact_id(fact)).collect()
    }

    /// The texts by which a user says facts again, for an undo or a restore. What they had copied for others gets its label again.
    pub(crate) fn texts_again(&self, user: &UserId, ids: &[FactId]) -> Result<Vec<String>, AuthorError> {
        let mut texts = Vec::with_capacity(ids.len());
        let mut last_label = None;

        for id in ids {
            let fact = self.find_fact(id).ok_or(AuthorError::Again(*id))?;
            let label = self.graph.label_of(fact);

            let kept_label =
                label.filter(|label| !label.is_inherited() && self.graph.author(fact.op) == *user);
            if kept_label != last_label {
                texts.push(kept_label.map_or_else(|| END_OF_LABEL.to_owned(), Label::to_text));
                last_label = kept_label;
            }

            texts.push(match label {
                Some(label) if label.user == *user => {
                    checked_text(&self.graph.said_under(fact, Some(label)))?
                }
                _ => self.graph.packed(fact).text().into_owned(),
            });
        }
        Ok(texts)
    }
}
