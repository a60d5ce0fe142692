//! What happened in an album since a given moment, for people who were away meanwhile (the prompt tells them). Also:
//! who let a member in.
//!
//! An album numbers its *ops*, the members' signed edits, from 0 in the order in which this device received them. So a
//! moment is just a count of ops: the caller remembers [`Album::received`], and asks later what the ops from that
//! number on did. An op is *valid* if its author had the right to write it. It adds and removes *facts* (an image, a
//! rating …); those that are in the album now are *live*.

use crate::album::{Album, FactId};
use crate::fact::Fact;
use crate::graph::FactPosition;
use crate::id::UserId;
use crate::note::Field;
use crate::packed::Class;
use crate::view::Element;

impl Album {
    /// Number of ops received, valid or not. It only grows. Reading stored ops in their order of receipt gives the
    /// same number again.
    pub fn received(&self) -> u64 {
        self.graph.len() as u64
    }

    /// The live facts of ops received after the first `count`, with their users, in the order of receipt.
    pub fn live_after(&self, count: u64) -> impl Iterator<Item = (UserId, Element)> + '_ {
        self.live_positions_after(count).map(|fact| (self.user_of(fact), self.element(fact)))
    }

    /// The images and comments among [`Album::live_after`]. Other facts are not unpacked.
    pub fn live_images_and_comments_after(&self, count: u64) -> impl Iterator<Item = (UserId, Element)> + '_ {
        let wanted = self.live_positions_after(count).filter(|fact| {
            let packed = self.graph.packed(*fact);
            packed.class() == Class::Image || packed.note_keys().is_some_and(|it| it.field == Field::Comment)
        });
        wanted.map(|fact| (self.user_of(fact), self.element(fact)))
    }

    /// The lines of chat and the comments among [`Album::live_after`], each with what [`Album::received`] was just before it came.
    /// The chat comes first, in its own order. No image is looked at, so this is quick however many were added.
    pub fn live_talk_after(&self, count: u64) -> impl Iterator<Item = (u64, UserId, Fact)> + '_ {
        let comments = self.live.notes.of_fields(&[Field::Comment]).map(|(_, comment)| comment);
        let talk = self.live.chat.iter().copied().chain(comments);

        let new_talk =
            talk.filter(move |fact| u64::from(fact.op) >= count && !self.graph.is_inherited(*fact));
        new_talk.map(|fact| (u64::from(fact.op), self.user_of(fact), self.said(fact)))
    }

    fn live_positions_after(&self, count: u64) -> impl Iterator<Item = FactPosition> + '_ {
        let ops = self.graph.numbers().skip(count.min(self.received()) as usize);
        // What the old album had is not new.
        let is_new = |fact: &FactPosition| self.is_live(*fact) && !self.graph.is_inherited(*fact);
        ops.flat_map(|op| self.graph.facts_of(op)).filter(is_new)
    }

    /// Images that were here after the first `count` ops and that later ops removed, each once, with the user who
    /// removed it. They come in the order in which the removals were received.
    pub fn images_removed_after(&self, count: u64) -> impl Iterator<Item = (UserId, FactId)> + '_ {
        // Several users may remove an image without knowing of each other. Only the removal received first counts.
        let mut removed_images = std::collections::BTreeSet::new();
        self.all_removals().filter_map(move |(op, fact)| {
            let was_added = u64::from(fact.op) < count && self.graph.node(fact.op).valid;
            let is_image = self.graph.packed(fact).class() == Class::Image;
            let is_first_removal = was_added && is_image && removed_images.insert(fact);
            let is_told = is_first_removal && u64::from(op) >= count;
            is_told.then(|| (self.graph.author(op), self.fact_id(fact)))
        })
    }

    /// Who let a member in, and when by that person's clock (ms since 1970), from the oldest valid *grant*, the fact
    /// that lets a user in. The owner was let in by the owner, when the album began. `None` if there is no grant: a
    /// change of role alone makes a member too, but does not count here.
    pub fn admission(&self, user: &UserId) -> Option<(UserId, u64)> {
        let number = self.graph.user(user)?;
        if self.rights.owner == Some(number) {
            let Fact::Genesis { at, .. } = self.graph.read_fact(self.genesis_fact()?) else { return None };
            return Some((*user, at));
        }
        let oldest_grant = self.rights.grants(number).min_by_key(|grant| self.graph.order(*grant))?;
        match self.graph.read_fact(oldest_grant) {
            Fact::Grant { at, .. } => Some((self.user_of(oldest_grant), at)),
            _ => None,
        }
    }
}
