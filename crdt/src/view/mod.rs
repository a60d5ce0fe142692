//! What people see of an album (docs/internals/protocol.md §4). Images, ratings, members and invites each have a module below.
//! This file has the chat, and the questions about facts of any kind.
//!
//! A *fact* is a single statement: an image, a rating, a line of chat … An *op*, a member's signed edit, adds and
//! removes facts. A fact is *live* if its author had the right to write it and nobody has removed it. The album is the
//! set of its live facts.

mod by_date;
mod entry_refs;
mod images;
mod invites;
pub(crate) mod late_previews;
mod members;
pub(crate) mod passes;
pub(crate) mod rare_files;
mod ratings;
pub(crate) mod role_changes;
mod shown_names;

use crate::album::{Album, FactId};
use crate::fact::Fact;
use crate::graph::FactPosition;
use crate::id::{ActorId, HeaderHash, UserId};
use crate::packed::Class;
pub use by_date::DatedFile;
pub use entry_refs::{EntryRef, Outline, ShownNames};
pub use images::{Found, Glance, ImageView};
pub use members::MemberView;
pub use passes::FileNumbers;
pub use ratings::RatingView;
pub use shown_names::name_with_digits;

/// A received fact.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Element {
    /// Its identity.
    pub id: FactId,
    /// What it says.
    pub fact: Fact,
    /// Its text as signed.
    pub text: String,
}

/// A line of chat.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChatLine {
    /// Its identity.
    pub id: FactId,
    /// Who wrote it.
    pub user: UserId,
    /// The line as written. It must be cleaned before it is shown.
    pub text: String,
    /// The author's clock, ms since 1970.
    pub at: u64,
    /// Its op's Lamport clock, which is higher than that of all ops on which it builds.
    pub lamport: u64,
}

impl Album {
    /// The live lines of chat, the oldest first, in the same order on all devices.
    pub fn chat(&self) -> impl DoubleEndedIterator<Item = ChatLine> + '_ {
        self.live.chat.iter().filter_map(|line| match self.said(*line) {
            Fact::Chat { text, at } => {
                let lamport = self.graph.node(line.op).lamport;
                Some(ChatLine { id: self.fact_id(*line), user: self.user_of(*line), text, at, lamport })
            }
            _ => None,
        })
    }

    /// The live facts that set the album's name. The next such fact removes them all.
    pub fn setting_ids(&self) -> Vec<FactId> {
        self.live.settings.iter().map(|setting| self.fact_id(*setting)).collect()
    }

    /// The live facts, in the order in which their ops were received.
    pub fn elements(&self) -> impl Iterator<Item = Element> + '_ {
        self.live.all().into_iter().map(|fact| self.element(fact))
    }

    /// Number of live facts.
    pub fn element_count(&self) -> usize {
        self.live.tree.len()
    }

    /// A received fact, live or not.
    pub fn fact(&self, id: &FactId) -> Option<Element> {
        self.find_fact(id).map(|fact| self.element(fact))
    }

    /// As [`Album::fact`], without writing its text.
    pub fn read_fact(&self, id: &FactId) -> Option<Fact> {
        self.find_fact(id).map(|fact| self.graph.read_fact(fact))
    }

    /// Whether a fact is received and live.
    pub fn is_fact_live(&self, id: &FactId) -> bool {
        self.find_fact(id).is_some_and(|fact| self.is_live(fact))
    }

    /// The user who wrote a received op.
    pub fn author_of(&self, header: &HeaderHash) -> Option<UserId> {
        self.graph.find(header).map(|op| self.graph.author(op))
    }

    /// The user behind an *actor*, the id under which one device writes.
    pub fn user_of_actor(&self, actor: &ActorId) -> Option<UserId> {
        let number = self.graph.actor(actor)?;
        Some(self.graph.users[self.graph.actors[number as usize].user as usize])
    }

    /// Bytes on the heap of the live facts and of the tables over them. The rest of an album's memory is its past ops.
    pub fn live_heap(&self) -> usize {
        self.live.heap_bytes(&self.graph)
    }

    /// The user who wrote a fact, here or in the album that it came from. A copied entry is that of the member who copied it,
    /// since the others get its file from there.
    pub(crate) fn user_of(&self, fact: FactPosition) -> UserId {
        match self.believed_label(fact) {
            Some(label) if label.is_inherited() || self.graph.packed(fact).class() != Class::Image => {
                label.user
            }
            _ => self.graph.author(fact.op),
        }
    }

    pub(crate) fn element(&self, fact: FactPosition) -> Element {
        let packed = self.graph.packed(fact);
        Element { id: self.fact_id(fact), fact: packed.fact(), text: packed.text().into_owned() }
    }
}
