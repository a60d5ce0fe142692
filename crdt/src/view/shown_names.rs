//! Tells apart images that have the same name (docs/internals/protocol.md §4). Members add images without asking each other, so
//! an album may have several *entries* called `cat.jpg`. Each gets as many endings as it takes to be unique, the same
//! ones on all devices:
//!
//! ```text
//! cat.jpg                      the first entry keeps the name
//! cat.jpg~1a2b3c               every other one adds digits of its file's hash
//! cat.jpg~1a2b3c~9f8e7d        if that is still not unique: digits of the hash of the op (the edit) that added it
//! cat.jpg~1a2b3c~9f8e7d~42     if one op added several of them: the entry's sequence number
//! ```
//!
//! Which entry is the first changes when others come or go. So the name with the digits of the file finds any entry, also the first.

use std::collections::{BTreeMap, BTreeSet};

use super::ImageView;
use crate::album::{Album, FactId};
use crate::graph::{FactPosition, Graph};
use crate::id::{BlobHash, HeaderHash};
use crate::limits::HASH_DIGITS_MIN;
use crate::live;

impl Album {
    /// The different files that are in the album under this name, each by its first entry. The one that keeps the name comes first.
    pub fn namesakes(&self, name: &str) -> Vec<ImageView> {
        let entries = self.live.images.named(&self.graph, name);
        let shown_names = self.shown_names(&entries);

        let mut files = BTreeSet::new();
        let named_entries = entries.into_iter().zip(shown_names);
        let firsts = named_entries.filter(|(entry, _)| files.insert(self.graph.packed(*entry).file()));
        firsts.filter_map(|(entry, shown_name)| self.image_view(entry, shown_name)).collect()
    }

    /// What people call the image of a received entry, live or not. It is the name in the album's lists. A removed image has its
    /// digits if another image has its name now.
    pub fn shown_name(&self, id: &FactId) -> Option<String> {
        let entry = self.find_fact(id).filter(|fact| self.graph.packed(*fact).image_keys().is_some())?;
        Some(self.shown_name_of(entry))
    }

    pub(crate) fn shown_name_of(&self, entry: FactPosition) -> String {
        let name = self.name_now(entry);
        let file = self.graph.packed(entry).file();

        // People see one file under one name as one image, which is called as its first entry is.
        let same_name = self.live.images.named(&self.graph, name);
        match same_name.iter().position(|other| self.graph.packed(*other).file() == file) {
            None if same_name.is_empty() => name.to_owned(),
            None => self.name_with_file_digits(entry),
            Some(0) => name.to_owned(),
            Some(index) => self.shown_names(&same_name).swap_remove(index),
        }
    }

    /// Whether one received fact comes before another in the total order. Of two entries with one name, that one keeps it.
    pub fn is_before(&self, one: &FactId, other: &FactId) -> bool {
        let order_of = |id| self.find_fact(id).map(|fact| self.graph.order(fact));
        order_of(one).zip(order_of(other)).is_some_and(|(one, other)| one < other)
    }

    /// The names under which these entries are shown, in their order. All of them must have the same name.
    pub(crate) fn shown_names(&self, entries: &[FactPosition]) -> Vec<String> {
        let Some((first, others)) = entries.split_first() else { return Vec::new() };
        let mut names = vec![self.name_now(*first).to_owned()];
        let long_names: Vec<String> = others.iter().map(|entry| self.name_with_file_digits(*entry)).collect();
        let mut ops_by_name: BTreeMap<&str, Vec<HeaderHash>> = BTreeMap::new();
        for (entry, name) in others.iter().zip(&long_names) {
            ops_by_name.entry(name).or_default().push(self.graph.node(entry.op).hash);
        }
        let still_shared = ops_by_name.into_iter().filter(|(_, ops)| ops.len() > 1);
        let endings: BTreeMap<&str, NameEnding> =
            still_shared.map(|(name, ops)| (name, NameEnding::new(ops))).collect();
        for (entry, name) in others.iter().zip(&long_names) {
            names.push(match endings.get(name.as_str()) {
                Some(ending) => format!("{name}{}", ending.text(&self.graph, *entry)),
                None => name.clone(),
            });
        }
        names
    }

    fn name_with_file_digits(&self, entry: FactPosition) -> String {
        name_with_digits(self.name_now(entry), &live::image_keys(&self.graph, entry).hash)
    }

    /// The name that a note gave to an entry, or else the one it was added under.
    pub(crate) fn name_now(&self, entry: FactPosition) -> &str {
        self.live.images.name(&self.graph, entry)
    }
}

/// The name that means the image with this file, whichever other images have the same name.
pub fn name_with_digits(name: &str, file: &BlobHash) -> String {
    format!("{name}~{}", &file.hex()[..HASH_DIGITS_MIN])
}

/// What it takes to tell apart entries that still have the same name with the digits of their files.
struct NameEnding {
    /// How many hex digits of the op's hash.
    op_digits: usize,
    /// Whether the sequence number must follow, as some of the entries are of one op.
    has_seq: bool,
}

impl NameEnding {
    /// `ops` has the hash of each entry's op.
    fn new(mut ops: Vec<HeaderHash>) -> NameEnding {
        let entry_count = ops.len();
        ops.sort_unstable();
        ops.dedup();
        // In a sorted list, the hashes with the longest common beginning are neighbours.
        let hex: Vec<String> = ops.iter().map(HeaderHash::hex).collect();
        let common_digits =
            |pair: &[String]| pair[0].bytes().zip(pair[1].bytes()).take_while(|(a, b)| a == b).count();
        let longest_common = hex.windows(2).map(common_digits).max().unwrap_or(0);
        NameEnding { op_digits: HASH_DIGITS_MIN.max(longest_common + 1), has_seq: ops.len() < entry_count }
    }

    fn text(&self, graph: &Graph, entry: FactPosition) -> String {
        let op_hash = graph.node(entry.op).hash.hex();
        let digits = &op_hash[..self.op_digits];
        if self.has_seq { format!("~{digits}~{}", graph.seq(entry)) } else { format!("~{digits}") }
    }
}
