//! Tells the removal of an image from the undo of a repeated add.
//!
//! Adding an image that the album has already replaces its entry, or writes a *twin*: a second entry with the same file and name.
//! Undoing and redoing that removes and writes entries, but the image stays. An op is judged by what its author saw, so the answer
//! holds whatever others do meanwhile or later.

use std::collections::BTreeSet;
use std::sync::OnceLock;

use crate::album::Album;
use crate::graph::{FactPosition, OpNumber};
use crate::history::Command;
use crate::id::{BlobHash, HeaderHash};
use crate::live;
use crate::packed::Class;

/// If a file's entries were removed more often, each op is taken at its word. This keeps a cheat from making lists slow.
const REMOVALS_MAX: usize = 256;

/// A valid op has taken out a valid entry.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Removal {
    file: BlobHash,
    entry: FactPosition,
    op: OpNumber,
}

/// The removals of an album's entries. Keep it for many questions, since the first takes a pass over the ops.
pub struct Removals<'a> {
    album: &'a Album,
    sorted: OnceLock<Vec<Removal>>,
}

impl<'a> Removals<'a> {
    /// Reads nothing yet.
    pub fn of(album: &'a Album) -> Self {
        Removals { album, sorted: OnceLock::new() }
    }

    /// Whether a command is an undo that has only written or removed entries of images that stayed in the album.
    pub fn undoes_only_twins(&self, command: &Command) -> bool {
        let graph = &self.album.graph;

        // Only a few images are added again at once, so a large command need not be read.
        let [op] = command.ops[..] else { return false };
        if command.undoes.is_none() {
            return false;
        }

        let mut files = BTreeSet::new();
        for fact in graph.facts_of(op).chain(self.album.taken_out_by(op)) {
            let packed = graph.packed(fact);
            if graph.is_label(fact) || packed.class() == Class::Chat {
                continue;
            }

            let Some(keys) = packed.image_keys() else { return false };
            if files.insert(keys.hash) && !self.shows_the_same(op, &keys.hash) {
                return false;
            }
        }
        !files.is_empty()
    }

    /// The files of which an undo has removed or written entries, although they stayed in the album. Other commands have none.
    pub fn left_in_place_by(&self, command: &Command) -> BTreeSet<BlobHash> {
        let graph = &self.album.graph;
        let mut staying = BTreeSet::new();
        if command.undoes.is_none() {
            return staying;
        }

        let ops = command.ops.iter().copied().filter(|op| graph.node(*op).valid);
        let file_and_name = |fact| graph.packed(fact).image_keys().map(|keys| (keys.hash, keys.name));
        let (mut written, mut removed) = (BTreeSet::new(), BTreeSet::new());
        for op in ops {
            written.extend(graph.facts_of(op).filter_map(file_and_name));
            removed.extend(self.album.taken_out_by(op).filter_map(file_and_name));

            let touched = graph.facts_of(op).chain(self.album.taken_out_by(op));
            for (file, name) in touched.filter_map(file_and_name) {
                if self.of_file(&file).len() <= REMOVALS_MAX && self.names_left_by(op, &file).contains(name) {
                    staying.insert(file);
                }
            }
        }

        // A large undo can write an entry in one op, and remove the one that it replaces in another.
        staying.extend(written.intersection(&removed).map(|(file, _)| *file));
        staying
    }

    /// Whether the author of an op saw a file under the same names before it and after it.
    pub fn keeps_image(&self, op: &HeaderHash, file: &BlobHash) -> bool {
        self.album.graph.find(op).is_some_and(|op| self.shows_the_same(op, file))
    }

    /// The op by which a file has left the album, also if it was purged since. What came with an old album's trash has none.
    pub fn last_of(&self, file: &BlobHash) -> Option<HeaderHash> {
        let graph = &self.album.graph;
        let made_here = self.of_file(file).iter().filter(|removal| removal.op != removal.entry.op);
        let last = made_here.map(|removal| removal.op).max_by_key(|op| graph.op_order(*op))?;

        Some(self.made_apart_from(&graph.node(last).hash, file).unwrap_or(graph.node(last).hash))
    }

    /// If the author of an op saw a file stay: the removal of it that they had not seen.
    pub(crate) fn made_apart_from(&self, op: &HeaderHash, file: &BlobHash) -> Option<HeaderHash> {
        let graph = &self.album.graph;
        let unseen = self.unseen_removal(graph.find(op)?, file)?;
        Some(graph.node(unseen).hash)
    }

    /// The entry and the op with which an image really left the album, given its newest entry and its last removal.
    pub(crate) fn real_departure(&self, newest: FactPosition, last: OpNumber) -> (FactPosition, OpNumber) {
        let graph = &self.album.graph;
        let keys = live::image_keys(graph, newest);
        let removals = self.of_file(&keys.hash);
        let real_removal = self.unseen_removal(last, &keys.hash).unwrap_or(last);

        let mut of_newest = removals.iter().filter(|removal| removal.entry == newest);
        if of_newest.any(|removal| !self.shows_the_same(removal.op, &keys.hash)) {
            return (newest, real_removal);
        }

        let entries =
            removals.iter().filter(|removal| removal.op == real_removal).map(|removal| removal.entry);
        let twins = entries.filter(|entry| {
            live::image_keys(graph, *entry).name == keys.name && !self.album.purges.covers(*entry)
        });
        (twins.max_by_key(|entry| graph.order(*entry)).unwrap_or(newest), real_removal)
    }

    fn unseen_removal(&self, op: OpNumber, file: &BlobHash) -> Option<OpNumber> {
        let graph = &self.album.graph;
        let removals = self.of_file(file);
        if removals.len() <= 1 || !self.shows_the_same(op, file) {
            return None;
        }

        let unseen = removals.iter().filter(|other| other.op != other.entry.op && !graph.sees(op, other.op));
        let real = unseen.map(|other| other.op).filter(|other| !self.shows_the_same(*other, file));
        real.max_by_key(|other| graph.op_order(*other))
    }

    fn shows_the_same(&self, op: OpNumber, file: &BlobHash) -> bool {
        let graph = &self.album.graph;
        let removals = self.of_file(file);
        if removals.len() > REMOVALS_MAX || !graph.node(op).valid {
            return false;
        }

        // The op that carries an entry into a successor's trash stands for a real removal.
        let removed = removals.iter().filter(|removal| removal.op == op).map(|removal| removal.entry);
        if removed.clone().any(|entry| entry.op == op) {
            return false;
        }

        let is_entry =
            |fact: &FactPosition| graph.packed(*fact).image_keys().is_some_and(|keys| keys.hash == *file);
        let added = self.names(graph.facts_of(op).filter(is_entry));
        let removed = self.names(removed);

        let twins = self.names_left_by(op, file);
        added.symmetric_difference(&removed).all(|name| twins.contains(name))
    }

    /// The names of the entries of a file that the author of an op saw, and has left.
    fn names_left_by(&self, op: OpNumber, file: &BlobHash) -> BTreeSet<&'a str> {
        let graph = &self.album.graph;

        // They are still live, or were removed without the author's knowledge.
        let is_unknown = |removal: &Removal| removal.op != op && !graph.sees(op, removal.op);
        let by_entry = self.of_file(file).chunk_by(|one, other| one.entry == other.entry);
        let removed_since = by_entry.filter(|same| same.iter().all(is_unknown)).map(|same| same[0].entry);
        let others = removed_since.chain(self.album.live.images.of_file(graph, file));
        self.names(others.filter(|entry| graph.sees(op, entry.op)))
    }

    fn names(&self, entries: impl Iterator<Item = FactPosition>) -> BTreeSet<&'a str> {
        let graph = &self.album.graph;
        entries.map(|entry| live::image_keys(graph, entry).name).collect()
    }

    fn of_file(&self, file: &BlobHash) -> &[Removal] {
        let sorted = self.sorted.get_or_init(|| self.read());
        let start = sorted.partition_point(|removal| removal.file < *file);
        let end = sorted.partition_point(|removal| removal.file <= *file);
        &sorted[start..end]
    }

    fn read(&self) -> Vec<Removal> {
        let graph = &self.album.graph;
        let mut removals = Vec::new();

        for (op, entry) in self.album.all_removals() {
            let packed = graph.packed(entry);
            if packed.class() == Class::Image && graph.node(entry.op).valid {
                removals.push(Removal { file: packed.file(), entry, op });
            }
        }
        removals.sort_unstable();
        removals
    }
}
