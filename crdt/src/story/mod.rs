//! The story of one image file: who added, rated, edited or removed it, even if it is no longer in the album. Beside it
//! stands the album's trash ([`Album::gone`]).
//!
//! An album forgets no *op* (signed edit). An op adds and removes *facts*: ratings, and *entries*, each of which puts a
//! file into the album under a name. [`Album::story`] reads all ops twice, first for what they added about the file and
//! then for what they removed. Each finding is one [`Scene`].

mod names;
mod origin;
mod trash;

use std::collections::BTreeSet;

use crate::album::{Album, FactId};
use crate::fact::{Fact, Image};
use crate::graph::{FactPosition, OpNumber};
use crate::history::{FirstOps, HeldReason, author_clock, first_op_of};
use crate::id::{BlobHash, HeaderHash, PublicKey, UserId};
use crate::live;
use crate::note::{Field, Note, NoteStanding};
use crate::packed::Class;
pub use names::HistoryNames;
pub(crate) use origin::RemovedEntries;
pub use trash::{GoneView, Undos, gone_named};

/// All that was done about one file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Story {
    /// The file.
    pub file: BlobHash,
    /// What each op did about it, the oldest first, in an order on which all devices agree.
    pub scenes: Vec<Scene>,
}

/// One op, as far as it concerns the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Scene {
    /// The op.
    pub header: HeaderHash,
    /// Who wrote it. For what came from another album, its first author.
    pub user: UserId,
    /// From which device.
    pub device: PublicKey,
    /// The author's clock, ms since 1970. `None` where nothing new was said, as in a removal.
    pub at: Option<u64>,
    /// Why it is *held*: without effect, since its author lacked the right. `None` if it counts.
    pub held: Option<HeldReason>,
    /// What it did.
    pub act: SceneAct,
}

/// What an op did about the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SceneAct {
    /// Added it.
    Added {
        /// The new entry.
        id: FactId,
        /// What it says.
        image: Box<Image>,
        /// Whether it is in the album.
        live: bool,
        /// Whether the op marks it as brought back by an undo or from the trash.
        again: bool,
    },
    /// Removed entries of it.
    Removed {
        /// The entries that it removed. Its author had received them.
        saw: Vec<FactId>,
        /// The entries that it did not remove, since they were added meanwhile, by an author who did not know of the
        /// removal.
        missed: Vec<FactId>,
    },
    /// Rated it.
    Rated {
        /// The rating.
        id: FactId,
        /// Its stars.
        stars: u8,
        /// Whether the rating still stands: its op counts, and nobody removed it.
        live: bool,
    },
    /// Withdrew ratings without a new one.
    Unrated {
        /// The ratings.
        saw: Vec<FactId>,
    },
    /// Purged it.
    Purged {
        /// The purge.
        id: FactId,
        /// Whether it still stands: its op counts, and nobody called it back.
        live: bool,
    },
    /// Called a purge of it back.
    CalledBack,
    /// Wrote a note about it.
    Noted {
        /// The note's identity.
        id: FactId,
        /// What it says.
        note: Note,
        /// What has become of it.
        standing: NoteStanding,
    },
    /// Made an edited version of it.
    Versioned {
        /// The version's entry.
        id: FactId,
        /// Its name.
        name: String,
        /// How it was made.
        recipe: String,
        /// Whether the version is in the album.
        live: bool,
    },
}

impl Album {
    /// All that was done about a file.
    pub fn story(&self, file: &BlobHash) -> Story {
        let mut acts: Vec<(OpNumber, SceneAct)> = Vec::new();
        let mut entries = Vec::new();
        // The commands, by their first ops, in which the writer has rated the file.
        let mut rating_commands = BTreeSet::new();
        let mut first_ops = FirstOps::new();
        for fact in self.all_facts() {
            let Some(act) = self.adding_act(fact, file) else { continue };
            if matches!(act, SceneAct::Added { .. }) {
                entries.push(fact);
            }
            if matches!(act, SceneAct::Rated { .. }) && self.user_of(fact) == self.graph.author(fact.op) {
                rating_commands.insert(first_op_of(&self.graph, fact.op, &mut first_ops));
            }
            acts.push((fact.op, act));
        }
        for op in self.graph.numbers() {
            acts.extend(self.removal_of_entries(op, file, &entries).map(|act| (op, act)));

            // A large command, or one that carries, can remove the old rating in one op and write the new one in another.
            if let Some(act) = self.withdrawal_of_ratings(op, file)
                && !rating_commands.contains(&first_op_of(&self.graph, op, &mut first_ops))
            {
                acts.push((op, act));
            }

            let removes_purge = !self.removed_about(op, file, Class::Other).is_empty();
            acts.extend(removes_purge.then_some((op, SceneAct::CalledBack)));
        }
        acts.sort_by_key(|(op, _)| self.graph.op_order(*op));
        let scenes = acts.into_iter().map(|(op, act)| self.scene(op, act));
        Story { file: *file, scenes: scenes.collect() }
    }

    /// What a fact says of a file, if it is an entry of it, a version, a rating, a note or a purge of it.
    fn adding_act(&self, fact: FactPosition, file: &BlobHash) -> Option<SceneAct> {
        let packed = self.graph.packed(fact);
        let (id, live) = (self.fact_id(fact), self.is_live(fact));
        match packed.class() {
            Class::Image if live::image_keys(&self.graph, fact).hash == *file => {
                let Fact::Image(image) = packed.fact() else { return None };
                let again = self.is_undo_or_restore(fact.op);
                Some(SceneAct::Added { id, image: Box::new(image), live, again })
            }
            Class::Image if packed.may_be_version() => {
                let Fact::Image(image) = packed.fact() else { return None };
                let version = image.version.filter(|version| version.source == *file)?;
                Some(SceneAct::Versioned { id, name: image.name, recipe: version.recipe, live })
            }
            Class::Rating if packed.rated() == Some(*file) => {
                let Fact::Rating { stars, .. } = self.said(fact) else { return None };
                Some(SceneAct::Rated { id, stars, live })
            }
            Class::Note if self.file_of(fact) == Some(*file) || self.is_about_somebody_in(fact, file) => {
                let Fact::Note(note) = self.said(fact) else { return None };
                (note.field != Field::Source).then(|| SceneAct::Noted {
                    id,
                    note: self.with_names_then(note, Some(fact)),
                    standing: self.note_standing(fact),
                })
            }
            Class::Other if self.file_of(fact) == Some(*file) => Some(SceneAct::Purged { id, live }),
            _ => None,
        }
    }

    /// The act of an op that removed entries of a file. `entries` are all that the file ever had.
    fn removal_of_entries(
        &self,
        op: OpNumber,
        file: &BlobHash,
        entries: &[FactPosition],
    ) -> Option<SceneAct> {
        let removed = self.removed_about(op, file, Class::Image);
        if removed.is_empty() {
            return None;
        }
        let missed = entries.iter().copied().filter(|entry| self.graph.are_apart(op, entry.op)).collect();
        Some(SceneAct::Removed { saw: self.sorted_ids(removed), missed: self.sorted_ids(missed) })
    }

    /// The act of an op that removed ratings of a file and gave no new one.
    fn withdrawal_of_ratings(&self, op: OpNumber, file: &BlobHash) -> Option<SceneAct> {
        let removed = self.removed_about(op, file, Class::Rating);
        let is_new_rating = |fact| self.graph.packed(fact).rated() == Some(*file);
        if removed.is_empty() || self.graph.facts_of(op).any(is_new_rating) {
            return None;
        }
        Some(SceneAct::Unrated { saw: self.sorted_ids(removed) })
    }

    /// The facts of one class about a file that an op removes.
    fn removed_about(&self, op: OpNumber, file: &BlobHash, class: Class) -> Vec<FactPosition> {
        self.taken_out_by(op)
            .filter(|fact| self.graph.packed(*fact).class() == class && self.file_of(*fact) == Some(*file))
            .collect()
    }

    /// The ids of facts, in the order on which all devices agree.
    pub(crate) fn sorted_ids(&self, mut facts: Vec<FactPosition>) -> Vec<FactId> {
        facts.sort_unstable_by_key(|fact| self.graph.order(*fact));
        facts.into_iter().map(|fact| self.fact_id(fact)).collect()
    }

    /// Adds to an act who did it and when.
    fn scene(&self, op: OpNumber, act: SceneAct) -> Scene {
        let node = self.graph.node(op);
        // The fact whose clock tells when the op was written. Facts that were brought back have an old clock.
        let new_fact = match &act {
            SceneAct::Added { id, again: false, .. }
            | SceneAct::Rated { id, .. }
            | SceneAct::Purged { id, .. }
            | SceneAct::Noted { id, .. }
            | SceneAct::Versioned { id, .. } => Some(id),
            _ => None,
        };
        let fact = new_fact.and_then(|id| self.find_fact(id));
        let new_fact = fact.filter(|_| !self.is_undo_or_restore(op));
        Scene {
            header: node.hash,
            user: fact.map_or(self.graph.author(op), |fact| self.first_author(fact)),
            device: self.graph.intro(op).device,
            at: new_fact.and_then(|fact| author_clock(&self.said(fact))),
            held: (!node.valid).then(|| self.held_reason(op)),
            act,
        }
    }

    /// Every received fact, removed ones included.
    pub(crate) fn all_facts(&self) -> impl Iterator<Item = FactPosition> + '_ {
        self.graph.numbers().flat_map(|op| self.graph.facts_of(op))
    }
}
