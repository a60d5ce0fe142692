//! *Overruled* work: what a person did, and what does not show because of something whose author had not seen it.
//!
//! All of it is read from the ops when somebody asks, so every device finds the same, and receiving an op costs nothing more. It
//! decides nothing about what the album shows. It ends when somebody who has seen both sides edits again.
//!
//! | module | question |
//! |---|---|
//! | `finder` | Is this fact overruled? |
//! | `following` | Which edits have to follow their photos into the trash, or out of it? |
//! | `imported` | Did a person type it? |
//! | `later_work` | Whose work has an undo touched? |
//! | `replaced` | Which edits were replaced while somebody worked on them? |
//! | `upright` | Which versions have missed a turn of their photo? |

mod finder;
mod following;
mod imported;
mod later_work;
mod replaced;
mod upright;

use crate::album::{Album, FactId};
use crate::graph::{FactPosition, OpNumber};
use crate::history::Command;
use crate::id::{BlobHash, HeaderHash, UserId};
use crate::note::table::{THE_ALBUM, note_keys};
use crate::note::{Field, NoteStanding, RIVALS_MAX};
use finder::Finder;
pub use imported::{mark_as_imported, mark_as_merge, mark_as_typed};
pub use later_work::{LaterFate, LaterWork, UndoOutcome};
use replaced::Replacement;

/// One piece of overruled work.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Overruled {
    /// The fact. For a held op that only removes, it names the op and no fact.
    pub id: FactId,
    /// The command that wrote it.
    pub command: HeaderHash,
    /// Its author.
    pub user: UserId,
    /// The file that it is about. For [`Cause::Removed`], the one that has left.
    pub file: Option<BlobHash>,
    /// Why it does not show.
    pub cause: Cause,
    /// Who wrote the value that counts, or removed the photo.
    pub by: Option<UserId>,
    replacement: Option<Replacement>,
    only_lacks_original: bool,
}

impl Overruled {
    /// Whether it made or chose a version that the album shows, although its original has left. Such work is not lost, but it is a
    /// reason to keep the original in the trash.
    pub fn only_lacks_original(&self) -> bool {
        self.only_lacks_original
    }

    /// Whether its file is an edit that another one has replaced. It returns when the device that did so receives this work.
    pub fn is_on_replaced_edit(&self) -> bool {
        self.replacement.is_some()
    }
}

/// Why work does not show.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Cause {
    /// Another value, which was written apart, counts instead.
    Lost,
    /// Its photo was removed, moved or purged by somebody who had not seen it.
    Removed,
    /// It is on hold, or its photo is.
    Held,
}

impl Album {
    /// All overruled work, in the order of receipt. Only the facts of held ops and of ops that were made apart are read.
    pub fn overruled(&self) -> Vec<Overruled> {
        self.overruled_among(self.graph.numbers())
    }

    /// The overruled work of one user.
    pub fn overruled_of(&self, user: &UserId) -> Vec<Overruled> {
        let user = self.graph.user(user);
        self.overruled_among(self.graph.numbers().filter(|op| Some(self.graph.user_of(*op)) == user))
    }

    /// The overruled work of these commands.
    pub fn overruled_in(&self, commands: &[Command]) -> Vec<Overruled> {
        self.overruled_among(commands.iter().flat_map(|command| command.ops.iter().copied()))
    }

    /// The overruled work on one file, in an order on which all devices agree.
    pub fn overruled_at(&self, file: &BlobHash) -> Vec<Overruled> {
        let mut facts: Vec<FactPosition> = self.words_and_stars(*file).collect();
        facts.extend(self.live.images.of_file(&self.graph, file));
        facts.extend(self.held_facts().filter(|fact| self.file_of(*fact) == Some(*file)));
        facts.sort_unstable_by_key(|fact| self.graph.order(*fact));

        let mut finder = Finder::new(self);
        facts.into_iter().filter_map(|fact| finder.examine(fact)).filter(|work| work.file.is_some()).collect()
    }

    /// The values of a slot that lost against one made apart, and that nobody has replaced since. Imported ones are among them.
    pub fn lost_values(&self, file: &BlobHash, field: Field, key: &str) -> Vec<Option<&str>> {
        let lost =
            self.slot(*file, field, key).filter(|note| self.note_standing(*note) == NoteStanding::Lost);
        lost.map(|note| note_keys(&self.graph, note).value).collect()
    }

    /// Whether the slot of this note, which need not be written yet, has [`Album::lost_values`].
    pub fn is_disputed(&self, note: &crate::note::Note) -> bool {
        !self.lost_values(&note.image.unwrap_or(THE_ALBUM), note.field, &note.key).is_empty()
    }

    /// Whether a field of a file had this value, and somebody who had seen it has written another.
    pub fn has_replaced(&self, file: &BlobHash, field: Field, value: &str) -> bool {
        self.slot(*file, field, "").any(|note| {
            note_keys(&self.graph, note).value == Some(value)
                && self.note_standing(note) == NoteStanding::Replaced
        })
    }

    /// A quick test. If it is false, no op after the first `count` is held or was made apart from another.
    pub fn may_collide_after(&self, count: u64) -> bool {
        let mut new_ops = self.graph.numbers().skip(count.min(self.received()) as usize);
        new_ops.any(|op| !self.graph.node(op).valid || !self.graph.sees_all_others(op))
    }

    fn overruled_among(&self, ops: impl Iterator<Item = OpNumber> + Clone) -> Vec<Overruled> {
        let Some(first) = ops.clone().min() else { return Vec::new() };
        let is_apart = self.graph.made_apart(first);
        let mut finder = Finder::new(self);

        let may_be_overruled =
            |op: &OpNumber| (self.graph.node(*op).valid && is_apart[*op as usize]) || self.awaits_accept(*op);

        let mut found = Vec::new();
        for op in ops.filter(may_be_overruled) {
            found.extend(self.graph.facts_of(op).filter_map(|fact| finder.examine(fact)));
            found.extend(finder.held_removal(op));
        }
        found
    }

    /// The newest live notes of a slot, the one that counts first.
    fn slot(&self, file: BlobHash, field: Field, key: &str) -> impl Iterator<Item = FactPosition> {
        let notes = self.live.notes.starting_at(&self.graph, file, field, key);
        notes.take_while(move |(_, keys)| keys.key == key).take(RIVALS_MAX).map(|(note, _)| note)
    }

    /// The live notes and ratings of a file.
    fn words_and_stars(&self, file: BlobHash) -> impl Iterator<Item = FactPosition> {
        let fields = Field::ALL.into_iter().filter(|field| !field.is_of_album() && *field != Field::Source);
        let notes = fields.flat_map(move |field| self.live.notes.starting_at(&self.graph, file, field, ""));
        notes.map(|(note, _)| note).chain(self.live.ratings.of_file(&self.graph, file))
    }

    fn held_facts(&self) -> impl Iterator<Item = FactPosition> {
        let held_ops = self.graph.numbers().rev().filter(|op| !self.graph.node(*op).valid);
        let awaiting = held_ops.take(self.held_count()).filter(|op| self.awaits_accept(*op));
        awaiting.flat_map(|op| self.graph.facts_of(op))
    }
}
