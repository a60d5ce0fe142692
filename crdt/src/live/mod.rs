//! Lookup tables over what an album contains now, so that a command finds an image, its ratings or the chat without
//! reading all edits.
//!
//! An album consists of *facts*: single statements such as one image, one rating or one line of chat. A fact is *live* if
//! its author had the right to write it and nobody has removed it. The album calls [`Live::show`] and [`Live::hide`]
//! whenever that changes, and `view` reads the tables.
//!
//! The tables hold no facts, only their positions in the [`Graph`], which keeps all edits. That is why most methods
//! take it. Every list is sorted by [`Graph::order`], in which all members agree, whatever the order in which the edits
//! reached them.

mod digest;
mod images;
mod name_prefix;
mod ratings;

use std::collections::{BTreeMap, BTreeSet};

use crate::fact::Fact;
use crate::graph::{FactPosition, Graph, UserNumber};
use crate::id::{BlobHash, FactHash};
use crate::note::Field;
use crate::note::table::{NoteTable, note_keys};
use crate::packed::Class;
use crate::tree::Tree;
use digest::digest_bucket;
pub(crate) use digest::{FACT_ENTRY, digest_entry};
pub(crate) use images::{ImageIndices, image_keys};
pub(crate) use ratings::RatingTable;

#[derive(Debug, Clone, Default)]
pub(crate) struct Live {
    /// All live facts, in the hash tree by which two devices compare their copies of the album.
    pub(crate) tree: Tree<FactPosition, FACT_ENTRY>,
    pub(crate) images: ImageIndices,
    pub(crate) ratings: RatingTable,
    /// The stars that members have carried here for others.
    pub(crate) others_stars: RatingTable,
    pub(crate) notes: NoteTable,
    pub(crate) chat: Vec<FactPosition>,
    /// Names to show, by their authors.
    pub(crate) called: BTreeMap<UserNumber, Vec<FactPosition>>,
    /// Facts that set the album's name.
    pub(crate) settings: Vec<FactPosition>,
}

impl Live {
    /// Puts a fact into the hash tree, or takes it out.
    pub(crate) fn set_in_digest(&mut self, graph: &Graph, fact: FactPosition, is_in: bool) {
        match is_in {
            true => self.tree.insert(digest_bucket(graph, fact), fact),
            false => self.tree.remove(digest_bucket(graph, fact), fact),
        }
    }

    /// Adds a fact that has become live to the lookup tables.
    pub(crate) fn show(&mut self, graph: &Graph, fact: FactPosition) {
        if let Some(file) = rated_for_another(graph, fact) {
            return self.others_stars.insert(graph, file, fact);
        }

        match graph.packed(fact).class() {
            Class::Image => self.images.insert(graph, fact),
            Class::Note => {
                self.notes.insert(graph, fact);
                self.follow_new_name(graph, fact);
            }
            Class::Rating | Class::Chat | Class::Album => self.insert_listed(graph, fact),
            Class::Member | Class::Other => {}
        }
    }

    /// Removes a fact that is no longer live.
    pub(crate) fn hide(&mut self, graph: &Graph, fact: FactPosition) {
        if let Some(file) = rated_for_another(graph, fact) {
            return self.others_stars.remove(graph, file, fact);
        }

        match graph.packed(fact).class() {
            Class::Image => self.images.remove(graph, fact),
            Class::Note => {
                self.notes.remove(graph, fact);
                self.follow_new_name(graph, fact);
            }
            Class::Rating | Class::Chat | Class::Album => self.remove_listed(graph, fact),
            Class::Member | Class::Other => {}
        }
    }

    /// Moves entries in the index of names after a note that renames them came or went.
    fn follow_new_name(&mut self, graph: &Graph, note: FactPosition) {
        let (file, field, added_name) = note_keys(graph, note).slot();
        if field == Field::Name {
            self.images.rename(graph, file, added_name, self.notes.value(graph, file, field, added_name));
        }
    }

    /// Finds the new names of an album that was read from a checkpoint, whose index of names is sorted by them already.
    pub(crate) fn derive_new_names(&mut self, graph: &Graph) {
        let mut last_slot = None;
        for keys in self.notes.of_fields(&[Field::Name]).map(|(_, note)| note_keys(graph, note)) {
            if keys.field == Field::Name && last_slot.replace(keys.slot()) != Some(keys.slot()) {
                self.images.set_new_name(keys.file, keys.key, keys.value);
            }
        }
    }

    /// Adds a rating, a line of chat, a name to show or a setting to its list. One with malformed values goes into no list.
    pub(crate) fn insert_listed(&mut self, graph: &Graph, fact: FactPosition) {
        let list = match graph.read_fact(fact) {
            Fact::Rating { image, .. } => return self.ratings.insert(graph, image, fact),
            Fact::Chat { .. } => &mut self.chat,
            Fact::Called(_) => self.called.entry(graph.user_of(fact.op)).or_default(),
            Fact::Album { .. } => &mut self.settings,
            _ => return,
        };
        if let Err(index) = search_list(graph, list, fact) {
            list.insert(index, fact);
        }
    }

    fn remove_listed(&mut self, graph: &Graph, fact: FactPosition) {
        match graph.read_fact(fact) {
            Fact::Rating { image, .. } => self.ratings.remove(graph, image, fact),
            Fact::Chat { .. } => remove_from_list(graph, &mut self.chat, fact),
            Fact::Called(_) => {
                remove_from_list(graph, self.called.entry(graph.user_of(fact.op)).or_default(), fact)
            }
            Fact::Album { .. } => remove_from_list(graph, &mut self.settings, fact),
            _ => {}
        }
    }

    /// All live facts, in the order in which this device received them.
    pub(crate) fn all(&self) -> BTreeSet<FactPosition> {
        self.tree.all().collect()
    }

    /// Chat, names and settings, in the order in which this device received them. A checkpoint saves these, and fills
    /// the lists again with [`Live::insert_listed`].
    pub(crate) fn listed(&self) -> Vec<FactPosition> {
        let mut facts = self.chat.clone();
        facts.extend(self.called.values().flatten());
        facts.extend(&self.settings);
        facts.sort_unstable();
        facts
    }

    /// Bytes on the heap, those of the live facts included.
    pub(crate) fn heap_bytes(&self, graph: &Graph) -> usize {
        const POSITION: usize = size_of::<FactPosition>();
        let facts = self.tree.all().map(|fact| FactHash::LEN + graph.packed(fact).0.len());
        let lists = (self.chat.capacity() + self.settings.capacity()) * POSITION;
        let indices: usize = self.images.each().iter().map(|index| index.heap_bytes()).sum();
        facts.sum::<usize>()
            + self.ratings.index.heap_bytes()
            + self.others_stars.index.heap_bytes()
            + lists
            + indices
            + self.notes.index.heap_bytes()
            + self.tree.heap_bytes()
    }
}

/// The file, if this fact carries another user's stars for it.
fn rated_for_another(graph: &Graph, fact: FactPosition) -> Option<BlobHash> {
    graph.labels.get(&fact.op)?;
    Some(graph.packed(fact).others_stars()?.image)
}

/// Where a fact stands in a sorted list, or as an error where it belongs.
fn search_list(graph: &Graph, list: &[FactPosition], fact: FactPosition) -> Result<usize, usize> {
    list.binary_search_by_key(&graph.order(fact), |other| graph.order(*other))
}

fn remove_from_list(graph: &Graph, list: &mut Vec<FactPosition>, fact: FactPosition) {
    if let Ok(index) = search_list(graph, list, fact) {
        list.remove(index);
    }
}
