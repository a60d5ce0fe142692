//! Whose a carried fact is, and what it said in its first album.

use std::collections::BTreeMap;

use super::format::{CHAT_LINE, Label, OthersStars};
use crate::album::{Album, FactId};
use crate::fact::Fact;
use crate::graph::{FactPosition, Graph, OpNumber};
use crate::id::{BlobHash, FactHash, UserId};
use crate::index::key_prefix;
use crate::name::clean_for_display;
use crate::note::{Field, Note};
use crate::op::fact_hash;
use crate::packed::Class;

/// What a fact and all its carried copies have in common, in whichever album they are.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Origin {
    /// Of the text as it was first said.
    pub(super) text: FactHash,
    pub(super) author: UserId,
}

impl Origin {
    /// A number by which origins are sorted. Different ones hardly ever share it.
    pub(super) fn prefix(self) -> u64 {
        key_prefix(&self.text.0) ^ key_prefix(&self.author.0)
    }
}

impl Graph {
    /// The label that speaks of a fact. A copy puts no words into anybody's mouth, since any contributor can write its label.
    pub(crate) fn label_of(&self, fact: FactPosition) -> Option<&Label> {
        let label = self.labels.get(&fact.op)?;
        let packed = self.packed(fact);

        let is_covered = match packed.class() {
            Class::Image => true,
            Class::Rating => packed.others_stars().is_some() || label.user == self.author(fact.op),
            Class::Note => label.is_inherited() && packed.note_field() != Some(Field::Published),
            Class::Chat => label.is_inherited() && packed.text().starts_with(CHAT_LINE),
            Class::Album | Class::Member | Class::Other => false,
        };
        is_covered.then_some(label)
    }

    pub(crate) fn is_inherited(&self, fact: FactPosition) -> bool {
        self.label_of(fact).is_some_and(Label::is_inherited)
    }

    pub(crate) fn is_label(&self, fact: FactPosition) -> bool {
        fact.index == 0 && self.labels.contains_key(&fact.op)
    }

    /// Whether a user wrote an op, or is named by its label.
    pub(crate) fn is_by_or_for(&self, op: OpNumber, user: &UserId) -> bool {
        self.author(op) == *user || self.labels.get(&op).is_some_and(|label| label.user == *user)
    }

    /// A fact as it was first said, if one believes `label`.
    pub(super) fn said_under(&self, fact: FactPosition, label: Option<&Label>) -> Fact {
        if self.packed(fact).is_unknown_note() {
            return Fact::verbatim(self.packed(fact).text().into_owned());
        }
        let Some(label) = label else { return self.read_fact(fact) };
        if let Some(OthersStars { image, stars, at }) = self.packed(fact).others_stars() {
            return Fact::Rating { image, stars, at };
        }

        let mut said = self.read_fact(fact);
        if label.user != self.author(fact.op)
            && let Some(words) = quotable_words(&mut said)
            && let Some(rest) = words.strip_prefix(&label.quote()).filter(|rest| !rest.is_empty())
        {
            *words = rest.to_owned();
        }
        said
    }
}

/// The text of a comment or of a line of chat.
pub(super) fn quotable_words(fact: &mut Fact) -> Option<&mut String> {
    match fact {
        Fact::Chat { text, .. } => Some(text),
        Fact::Note(Note { field: Field::Comment, value, .. }) => value.as_mut(),
        _ => None,
    }
}

impl Album {
    /// Who wrote a fact in the name of another user.
    pub fn carried_by(&self, id: &FactId) -> Option<UserId> {
        let fact = self.find_if_any_is_carried(id)?;
        let writer = self.graph.author(fact.op);
        (self.believed_label(fact)?.user != writer).then_some(writer)
    }

    /// Whether a fact came from an album that this one continues.
    pub fn is_inherited(&self, id: &FactId) -> bool {
        self.find_if_any_is_carried(id).is_some_and(|fact| self.graph.is_inherited(fact))
    }

    /// Whether a fact was carried here in this user's name. They may take it out like one that they wrote.
    pub fn is_carried_for(&self, id: &FactId, user: &UserId) -> bool {
        let label = self.find_if_any_is_carried(id).and_then(|fact| self.graph.label_of(fact));
        label.is_some_and(|label| label.user == *user)
    }

    /// Whether any fact came from another album. This takes no time.
    pub fn has_carried_facts(&self) -> bool {
        !self.graph.labels.is_empty()
    }

    /// Whether all has arrived that the owner carried here when they continued the old album.
    pub fn is_filled(&self) -> bool {
        self.carried.closings.iter().any(|op| self.graph.node(*op).valid)
    }

    /// The first authors of carried facts. Some may be no members.
    pub fn carried_authors(&self) -> impl Iterator<Item = UserId> + '_ {
        self.carried.first_labels.keys().copied()
    }

    /// The name of one of them, cleaned for display.
    pub fn carried_name(&self, user: &UserId) -> Option<String> {
        let label = self.graph.labels.get(self.carried.first_labels.get(user)?)?;
        Some(clean_for_display(&label.name)).filter(|name| !name.is_empty())
    }

    fn find_if_any_is_carried(&self, id: &FactId) -> Option<FactPosition> {
        self.has_carried_facts().then(|| self.find_fact(id))?
    }

    /// The label of a fact, unless this device has found it to be false.
    pub(crate) fn believed_label(&self, fact: FactPosition) -> Option<&Label> {
        self.graph.label_of(fact).filter(|_| !self.carried.false_claims.contains(&fact))
    }

    /// The user whom people are shown as the author of a fact.
    pub(crate) fn first_author(&self, fact: FactPosition) -> UserId {
        self.believed_label(fact).map_or_else(|| self.graph.author(fact.op), |label| label.user)
    }

    /// A fact as its first author said it.
    pub(crate) fn said(&self, fact: FactPosition) -> Fact {
        self.graph.said_under(fact, self.believed_label(fact))
    }

    /// The origin that a fact claims to have.
    pub(super) fn origin(&self, fact: FactPosition) -> Origin {
        self.origin_under(fact, self.graph.label_of(fact))
    }

    pub(super) fn origin_under(&self, fact: FactPosition, label: Option<&Label>) -> Origin {
        let packed = self.graph.packed(fact);

        // No label counts for a note of an unknown field. But a plan has to find the copy that an earlier one has carried.
        let label_of_op = || {
            self.graph.labels.get(&fact.op).filter(|label| label.is_inherited() && packed.is_unknown_note())
        };
        let label = label.or_else(label_of_op);
        let may_be_quoted = label.is_some() && packed.note_field() == Some(Field::Comment);

        let text = match (packed.is_without_text() && !may_be_quoted) || packed.is_unknown_note() {
            true => self.graph.fact_hash(fact),
            false => fact_hash(&self.graph.said_under(fact, label).to_text()),
        };
        Origin { text, author: label.map_or_else(|| self.first_adder(fact), |label| label.user) }
    }

    /// The stars that others have carried here for a file: the last of each user who has no rating of their own.
    pub(crate) fn carried_ratings(&self, file: BlobHash) -> Vec<FactPosition> {
        let mut by_user = BTreeMap::new();
        for rating in self.live.others_stars.of_file(&self.graph, file) {
            // Otherwise a contributor could vote many times, in the names of invented users.
            let counts = |label: &&Label| label.is_inherited() || self.was_named(&label.user);
            let Some(label) = self.believed_label(rating).filter(counts) else { continue };

            let last = by_user.entry(label.user).or_insert(rating);
            if self.graph.order(*last) < self.graph.order(rating) {
                *last = rating;
            }
        }

        if !by_user.is_empty() {
            for own in self.live.ratings.of_file(&self.graph, file) {
                by_user.remove(&self.graph.author(own.op));
            }
        }
        by_user.into_values().collect()
    }
}
