//! Finds the images that an album contains now: by name, by the hash of the file, or by the hash of the preview. Adding,
//! removing and finding one cost O(log n).
//!
//! Each of the three keys has a sorted [`Index`]. To save memory an index does not hold the keys. For each image it
//! holds its position in the [`Graph`], where the keys can be read, and eight bytes of its key, the *prefix*.
//! So every call to an index passes two things: the prefix of the wanted key, and a function that compares an image
//! with the wanted one where their prefixes are equal.
//!
//! Several images may have the same key. They follow each other in the order on which all members agree
//! ([`Graph::order`]).

use std::cmp::Ordering;
use std::collections::BTreeMap;

use super::name_prefix::name_prefix;
use crate::graph::{FactPosition, Graph};
use crate::id::BlobHash;
use crate::index::{Index, key_prefix};
use crate::packed::ImageKeys;
use crate::shared::SharedMap;

type NewNames = SharedMap<BlobHash, BTreeMap<String, String>>;

#[derive(Debug, Clone, Default)]
pub(crate) struct ImageIndices {
    /// By the names that the images have now.
    pub(crate) by_name: Index,
    pub(crate) by_file: Index,
    /// Images without a preview are not in it.
    pub(crate) by_preview: Index,
    /// In the order of [`Graph::order`]. The prefix is the Lamport clock, with which that begins.
    pub(crate) by_age: Index,
    /// The names that notes gave, by the file and the name as added. It does not matter whether the entries are live.
    pub(crate) new_names: NewNames,
}

impl ImageIndices {
    pub(crate) fn insert(&mut self, graph: &Graph, image: FactPosition) {
        let ImageKeys { hash, preview, .. } = image_keys(graph, image);
        self.insert_name(graph, image);
        self.by_age.insert(
            graph.node(image.op).lamport,
            image,
            then_by_order(graph, image, |_| Ordering::Equal),
        );
        let by_file = then_by_order(graph, image, |other| compare_file(graph, other, &hash));
        self.by_file.insert(key_prefix(&hash.0), image, by_file);
        if let Some(preview) = preview {
            let by_preview = then_by_order(graph, image, |other| compare_preview(graph, other, &preview));
            self.by_preview.insert(key_prefix(&preview.0), image, by_preview);
        }
    }

    pub(crate) fn remove(&mut self, graph: &Graph, image: FactPosition) {
        let ImageKeys { hash, preview, .. } = image_keys(graph, image);
        self.remove_name(graph, image);
        self.by_age.remove(graph.node(image.op).lamport, then_by_order(graph, image, |_| Ordering::Equal));
        let by_file = then_by_order(graph, image, |other| compare_file(graph, other, &hash));
        self.by_file.remove(key_prefix(&hash.0), by_file);
        if let Some(preview) = preview {
            let by_preview = then_by_order(graph, image, |other| compare_preview(graph, other, &preview));
            self.by_preview.remove(key_prefix(&preview.0), by_preview);
        }
    }

    fn insert_name(&mut self, graph: &Graph, image: FactPosition) {
        let name = name_now(&self.new_names, graph, image);
        let by_name = then_by_order(graph, image, |other| name_now(&self.new_names, graph, other).cmp(name));
        self.by_name.insert(name_prefix(name), image, by_name);
    }

    fn remove_name(&mut self, graph: &Graph, image: FactPosition) {
        let name = name_now(&self.new_names, graph, image);
        let by_name = then_by_order(graph, image, |other| name_now(&self.new_names, graph, other).cmp(name));
        self.by_name.remove(name_prefix(name), by_name);
    }

    /// Gives the entries of a file that were added as `added_name` a new name, or with `None` that one again.
    pub(crate) fn rename(&mut self, graph: &Graph, file: BlobHash, added_name: &str, new_name: Option<&str>) {
        if self.new_names.get(&file).and_then(|names| names.get(added_name)).map(String::as_str) == new_name {
            return;
        }
        let mut entries = self.of_file(graph, &file);
        entries.retain(|entry| image_keys(graph, *entry).name == added_name);
        entries.iter().for_each(|entry| self.remove_name(graph, *entry));
        self.set_new_name(file, added_name, new_name);
        entries.iter().for_each(|entry| self.insert_name(graph, *entry));
    }

    pub(super) fn set_new_name(&mut self, file: BlobHash, added_name: &str, new_name: Option<&str>) {
        let names = self.new_names.get_or_default(file);
        match new_name {
            Some(new_name) => names.insert(added_name.to_owned(), new_name.to_owned()),
            None => names.remove(added_name),
        };
        if names.is_empty() {
            self.new_names.remove(&file);
        }
    }

    /// The name that an entry has now, live or not.
    pub(crate) fn name<'a>(&'a self, graph: &'a Graph, image: FactPosition) -> &'a str {
        name_now(&self.new_names, graph, image)
    }

    /// The images with this name.
    pub(crate) fn named(&self, graph: &Graph, name: &str) -> Vec<FactPosition> {
        let order = before_first_with_key(|image| self.name(graph, image).cmp(name));
        let images = self.by_name.range_of_prefix(name_prefix(name), &order);
        images.take_while(|image| self.name(graph, *image) == name).collect()
    }

    /// The images with this file.
    pub(crate) fn of_file(&self, graph: &Graph, hash: &BlobHash) -> Vec<FactPosition> {
        self.with_file(graph, *hash).collect()
    }

    fn with_file(&self, graph: &Graph, hash: BlobHash) -> impl Iterator<Item = FactPosition> {
        let order = before_first_with_key(move |image| compare_file(graph, image, &hash));
        let images = self.by_file.range_of_prefix(key_prefix(&hash.0), &order);
        images.take_while(move |image| graph.packed(*image).file() == hash)
    }

    /// The images in the order of their files' hashes, from `hash` on.
    pub(crate) fn files_from(&self, graph: &Graph, hash: BlobHash) -> impl Iterator<Item = FactPosition> {
        let order = before_first_with_key(move |image| compare_file(graph, image, &hash));
        self.by_file.range(key_prefix(&hash.0), order)
    }

    pub(crate) fn has_file(&self, graph: &Graph, hash: &BlobHash) -> bool {
        self.with_file(graph, *hash).next().is_some()
    }

    pub(crate) fn has_preview(&self, graph: &Graph, hash: &BlobHash) -> bool {
        self.with_preview(graph, *hash).next().is_some()
    }

    pub(crate) fn with_preview(&self, graph: &Graph, hash: BlobHash) -> impl Iterator<Item = FactPosition> {
        let order = before_first_with_key(move |image| compare_preview(graph, image, &hash));
        let images = self.by_preview.range_of_prefix(key_prefix(&hash.0), &order);
        images.take_while(move |image| image_keys(graph, *image).preview == Some(hash))
    }

    /// The indices, in the order in which a checkpoint saves them.
    pub(crate) fn each(&self) -> [&Index; 4] {
        [&self.by_name, &self.by_file, &self.by_preview, &self.by_age]
    }
}

/// Name, file and preview of an image. Any other fact would give empty keys, but callers ask for images only.
pub(crate) fn image_keys(graph: &Graph, image: FactPosition) -> ImageKeys<'_> {
    let keys = graph.packed(image).image_keys();
    keys.unwrap_or(ImageKeys { name: "", hash: BlobHash([0; 32]), preview: None })
}

fn name_now<'a>(new_names: &'a NewNames, graph: &'a Graph, image: FactPosition) -> &'a str {
    let ImageKeys { name, hash, .. } = image_keys(graph, image);
    new_names.get(&hash).and_then(|names| names.get(name)).map_or(name, String::as_str)
}

fn compare_file(graph: &Graph, image: FactPosition, hash: &BlobHash) -> Ordering {
    graph.packed(image).file().cmp(hash)
}

fn compare_preview(graph: &Graph, image: FactPosition, hash: &BlobHash) -> Ordering {
    image_keys(graph, image).preview.cmp(&Some(*hash))
}

/// Makes a comparison that finds the place of exactly this image: by its key, and among equal keys by [`Graph::order`].
fn then_by_order(
    graph: &Graph,
    image: FactPosition,
    compare_key: impl Fn(FactPosition) -> Ordering,
) -> impl Fn(FactPosition) -> Ordering {
    move |other| compare_key(other).then_with(|| graph.order(other).cmp(&graph.order(image)))
}

/// Makes a comparison that finds the place before the first image with a key: all images with that key count as greater.
fn before_first_with_key(
    compare_key: impl Fn(FactPosition) -> Ordering,
) -> impl Fn(FactPosition) -> Ordering {
    move |image| compare_key(image).then(Ordering::Greater)
}
