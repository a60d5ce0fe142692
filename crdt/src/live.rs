//! The live facts of an album, sorted by what commands ask for: images by name and by file, ratings, chat, settings. A fact
//! is *live* if its author had the right to write it and nobody has removed it.
//!
//! Facts with the same key stand in the *total order* ([`Graph::order`]). That is the same at every member, unlike the order in
//! which ops were received.
//!
//! An edit of an image or a rating costs O(log n) in an album of n facts. A line of chat moves the later lines, which are few as a
//! rule. The indices of images hold the facts' positions only; the keys by which they are sorted stand in the facts.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use crate::fact::Fact;
use crate::graph::{FactPosition, Graph, UserNumber};
use crate::id::{BlobHash, FactHash};
use crate::index::{Index, key_prefix};
use crate::packed::{Class, ImageKeys};
use crate::tree::{Tree, bucket};

/// Length of a live fact's entry in the digest: actor ‖ seq ‖ header hash ‖ fact hash.
pub(crate) const FACT_ENTRY: usize = 16 + 8 + 32 + 32;
/// Length of the part of the entry that chooses its bucket: all but the fact hash.
const FACT_KEY: usize = 16 + 8 + 32;

/// The live facts, by what commands ask for. Lists are in the total order of facts, the lowest first.
#[derive(Debug, Clone, Default)]
pub(crate) struct Live {
    /// All live facts, by the buckets of the digest.
    pub(crate) tree: Tree<FactPosition, FACT_ENTRY>,
    /// Images by name.
    pub(crate) names: Index,
    /// Images by file.
    pub(crate) images: Index,
    /// Images by preview.
    pub(crate) previews: Index,
    /// Ratings by the rated file and the user.
    pub(crate) ratings: BTreeMap<BlobHash, BTreeMap<UserNumber, Vec<FactPosition>>>,
    pub(crate) chat: Vec<FactPosition>,
    /// Facts that set the album's name.
    pub(crate) settings: Vec<FactPosition>,
}

/// The keys of an image. All callers ask for images only, so the empty keys are never returned.
pub(crate) fn image_keys(graph: &Graph, image: FactPosition) -> ImageKeys<'_> {
    let keys = graph.packed(image).image_keys();
    keys.unwrap_or(ImageKeys { name: "", hash: BlobHash([0; 32]), preview: None })
}

impl Live {
    /// Adds a fact that became live, or removes one that is no longer live.
    pub(crate) fn set(&mut self, graph: &Graph, fact: FactPosition, is_live: bool) {
        let bucket = bucket(&digest_entry(graph, fact)[..FACT_KEY]);
        if is_live {
            self.tree.insert(bucket, fact);
        } else {
            self.tree.remove(bucket, fact);
        }
        match graph.packed(fact).class() {
            Class::Image => self.set_image(graph, fact, is_live),
            Class::Rating | Class::Chat | Class::Album => self.set_listed(graph, fact, is_live),
            Class::Member | Class::Other => {}
        }
    }

    /// As [`Live::set`] for the lists: a rating, a line of chat or a setting. One that cannot be read is in no list.
    /// Only a checkpoint calls this by itself: it brings the tree and the indices ready made, and the facts of [`Live::listed`].
    pub(crate) fn set_listed(&mut self, graph: &Graph, fact: FactPosition, is_live: bool) {
        match graph.read_fact(fact) {
            Fact::Rating { image, .. } => {
                let ratings_by_user = self.ratings.entry(image).or_default();
                set_rating(graph, ratings_by_user, fact, is_live);
                if ratings_by_user.is_empty() {
                    self.ratings.remove(&image);
                }
            }
            Fact::Chat { .. } => set_in_list(graph, &mut self.chat, fact, is_live),
            Fact::Album { .. } => set_in_list(graph, &mut self.settings, fact, is_live),
            _ => {}
        }
    }

    fn set_image(&mut self, graph: &Graph, image: FactPosition, is_live: bool) {
        let ImageKeys { name, hash, preview } = image_keys(graph, image);
        // An index compares the first bytes of keys by itself, and calls these functions only where those are equal.
        let by_order = |other| graph.order(other).cmp(&graph.order(image));
        let by_name = |other| compare_name(graph, other, name).then_with(|| by_order(other));
        set_in_index(&mut self.names, key_prefix(name.as_bytes()), image, is_live, by_name);
        let by_file = |other| compare_file(graph, other, &hash).then_with(|| by_order(other));
        set_in_index(&mut self.images, key_prefix(&hash.0), image, is_live, by_file);
        if let Some(preview) = preview {
            let by_preview = |other| compare_preview(graph, other, &preview).then_with(|| by_order(other));
            set_in_index(&mut self.previews, key_prefix(&preview.0), image, is_live, by_preview);
        }
    }

    /// The live images with this name.
    pub(crate) fn named(&self, graph: &Graph, name: &str) -> Vec<FactPosition> {
        let order = first_with_key(|image| compare_name(graph, image, name));
        let images = self.names.range(key_prefix(name.as_bytes()), order);
        images.take_while(|image| image_keys(graph, *image).name == name).collect()
    }

    /// The live images with this file.
    pub(crate) fn of_file(&self, graph: &Graph, hash: &BlobHash) -> Vec<FactPosition> {
        self.files_from(graph, *hash).take_while(|image| image_keys(graph, *image).hash == *hash).collect()
    }

    /// The live images in the order of their files' hashes, from `hash` on.
    pub(crate) fn files_from(&self, graph: &Graph, hash: BlobHash) -> impl Iterator<Item = FactPosition> {
        let order = first_with_key(move |image| compare_file(graph, image, &hash));
        self.images.range(key_prefix(&hash.0), order)
    }

    pub(crate) fn has_file(&self, graph: &Graph, hash: &BlobHash) -> bool {
        self.files_from(graph, *hash).next().is_some_and(|image| image_keys(graph, image).hash == *hash)
    }

    pub(crate) fn has_preview(&self, graph: &Graph, hash: &BlobHash) -> bool {
        let order = first_with_key(|image| compare_preview(graph, image, hash));
        let mut images = self.previews.range(key_prefix(&hash.0), order);
        images.next().is_some_and(|image| image_keys(graph, image).preview == Some(*hash))
    }

    /// Bytes on the heap, those of the live facts included.
    pub(crate) fn heap_bytes(&self, graph: &Graph) -> usize {
        const POSITION: usize = size_of::<FactPosition>();
        let facts = self.tree.all().map(|fact| FactHash::LEN + graph.packed(fact).0.len());
        let rating_lists = self.ratings.values().flat_map(BTreeMap::values);
        let ratings = rating_lists.map(|list| size_of::<(BlobHash, u32)>() + list.capacity() * POSITION);
        let lists = (self.chat.capacity() + self.settings.capacity()) * POSITION;
        let indices = self.names.heap_bytes() + self.images.heap_bytes() + self.previews.heap_bytes();
        facts.chain(ratings).sum::<usize>() + lists + indices + self.tree.heap_bytes()
    }

    /// Ratings, chat and settings, in the order in which their ops were received, for a checkpoint.
    pub(crate) fn listed(&self) -> Vec<FactPosition> {
        let ratings = self.ratings.values().flat_map(BTreeMap::values).flatten();
        let mut facts: Vec<FactPosition> = ratings.chain(&self.chat).chain(&self.settings).copied().collect();
        facts.sort_unstable();
        facts
    }

    /// All live facts, in the order in which their ops were received.
    pub(crate) fn all(&self) -> BTreeSet<FactPosition> {
        self.tree.all().collect()
    }
}

fn compare_name(graph: &Graph, image: FactPosition, name: &str) -> Ordering {
    image_keys(graph, image).name.cmp(name)
}

fn compare_file(graph: &Graph, image: FactPosition, hash: &BlobHash) -> Ordering {
    image_keys(graph, image).hash.cmp(hash)
}

fn compare_preview(graph: &Graph, image: FactPosition, hash: &BlobHash) -> Ordering {
    image_keys(graph, image).preview.cmp(&Some(*hash))
}

/// Turns the comparison with a key into one by which a search finds the first entry with this key: all entries that
/// have it count as greater than what is searched.
fn first_with_key(compare: impl Fn(FactPosition) -> Ordering) -> impl Fn(FactPosition) -> Ordering {
    move |image| compare(image).then(Ordering::Greater)
}

fn set_in_index(
    index: &mut Index,
    prefix: u64,
    image: FactPosition,
    is_live: bool,
    order: impl Fn(FactPosition) -> Ordering,
) {
    if is_live {
        index.insert(prefix, image, order);
    } else {
        index.remove(prefix, order);
    }
}

/// A live fact's entry in the digest.
pub(crate) fn digest_entry(graph: &Graph, fact: FactPosition) -> [u8; FACT_ENTRY] {
    let mut entry = [0; FACT_ENTRY];
    entry[..16].copy_from_slice(&graph.actor_id(fact.op).0);
    entry[16..24].copy_from_slice(&graph.seq(fact).to_le_bytes());
    entry[24..56].copy_from_slice(&graph.node(fact.op).hash.0);
    entry[56..].copy_from_slice(&graph.fact_hash(fact).0);
    entry
}

/// Adds a rating to the list of its user, or removes it there.
fn set_rating(
    graph: &Graph,
    ratings_by_user: &mut BTreeMap<UserNumber, Vec<FactPosition>>,
    rating: FactPosition,
    is_live: bool,
) {
    let user = graph.user_of(rating.op);
    if is_live {
        set_in_list(graph, ratings_by_user.entry(user).or_default(), rating, is_live);
    } else if let Some(ratings) = ratings_by_user.get_mut(&user) {
        set_in_list(graph, ratings, rating, is_live);
        if ratings.is_empty() {
            ratings_by_user.remove(&user);
        }
    }
}

/// Adds a fact to a list in the total order, or removes it there.
fn set_in_list(graph: &Graph, list: &mut Vec<FactPosition>, fact: FactPosition, is_live: bool) {
    match list.binary_search_by_key(&graph.order(fact), |other| graph.order(*other)) {
        Ok(index) if !is_live => drop(list.remove(index)),
        Err(index) if is_live => list.insert(index, fact),
        _ => {}
    }
}
