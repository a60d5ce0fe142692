//! Finds the images that an album contains now: by name, by the hash of the file, or by the hash of the preview. Adding,
//! removing and finding one cost O(log n).
//!
//! Each of the three keys has a sorted [`Index`]. To save memory an index does not hold the keys. For each image it
//! holds its position in the [`Graph`], where the keys can be read, and the first eight bytes of its key, the *prefix*.
//! So every call to an index passes two things: the prefix of the wanted key, and a function that compares an image
//! with the wanted one where their prefixes are equal.
//!
//! Several images may have the same key. They follow each other in the order on which all members agree
//! ([`Graph::order`]).

use std::cmp::Ordering;

use crate::graph::{FactPosition, Graph};
use crate::id::BlobHash;
use crate::index::{Index, key_prefix};
use crate::packed::ImageKeys;

#[derive(Debug, Clone, Default)]
pub(crate) struct ImageIndices {
    pub(crate) by_name: Index,
    pub(crate) by_file: Index,
    /// Images without a preview are not in it.
    pub(crate) by_preview: Index,
}

impl ImageIndices {
    pub(crate) fn insert(&mut self, graph: &Graph, image: FactPosition) {
        let ImageKeys { name, hash, preview } = image_keys(graph, image);
        let by_name = then_by_order(graph, image, |other| compare_name(graph, other, name));
        self.by_name.insert(key_prefix(name.as_bytes()), image, by_name);
        let by_file = then_by_order(graph, image, |other| compare_file(graph, other, &hash));
        self.by_file.insert(key_prefix(&hash.0), image, by_file);
        if let Some(preview) = preview {
            let by_preview = then_by_order(graph, image, |other| compare_preview(graph, other, &preview));
            self.by_preview.insert(key_prefix(&preview.0), image, by_preview);
        }
    }

    pub(crate) fn remove(&mut self, graph: &Graph, image: FactPosition) {
        let ImageKeys { name, hash, preview } = image_keys(graph, image);
        let by_name = then_by_order(graph, image, |other| compare_name(graph, other, name));
        self.by_name.remove(key_prefix(name.as_bytes()), by_name);
        let by_file = then_by_order(graph, image, |other| compare_file(graph, other, &hash));
        self.by_file.remove(key_prefix(&hash.0), by_file);
        if let Some(preview) = preview {
            let by_preview = then_by_order(graph, image, |other| compare_preview(graph, other, &preview));
            self.by_preview.remove(key_prefix(&preview.0), by_preview);
        }
    }

    /// The images with this name.
    pub(crate) fn named(&self, graph: &Graph, name: &str) -> Vec<FactPosition> {
        let order = before_first_with_key(|image| compare_name(graph, image, name));
        let images = self.by_name.range(key_prefix(name.as_bytes()), order);
        images.take_while(|image| image_keys(graph, *image).name == name).collect()
    }

    /// The images with this file.
    pub(crate) fn of_file(&self, graph: &Graph, hash: &BlobHash) -> Vec<FactPosition> {
        self.files_from(graph, *hash).take_while(|image| image_keys(graph, *image).hash == *hash).collect()
    }

    /// The images in the order of their files' hashes, from `hash` on.
    pub(crate) fn files_from(&self, graph: &Graph, hash: BlobHash) -> impl Iterator<Item = FactPosition> {
        let order = before_first_with_key(move |image| compare_file(graph, image, &hash));
        self.by_file.range(key_prefix(&hash.0), order)
    }

    pub(crate) fn has_file(&self, graph: &Graph, hash: &BlobHash) -> bool {
        self.files_from(graph, *hash).next().is_some_and(|image| image_keys(graph, image).hash == *hash)
    }

    pub(crate) fn has_preview(&self, graph: &Graph, hash: &BlobHash) -> bool {
        let order = before_first_with_key(|image| compare_preview(graph, image, hash));
        let mut images = self.by_preview.range(key_prefix(&hash.0), order);
        images.next().is_some_and(|image| image_keys(graph, image).preview == Some(*hash))
    }

    /// The three indices, in the order in which a checkpoint saves them.
    pub(crate) fn each(&self) -> [&Index; 3] {
        [&self.by_name, &self.by_file, &self.by_preview]
    }
}

/// Name, file and preview of an image. Any other fact would give empty keys, but callers ask for images only.
pub(crate) fn image_keys(graph: &Graph, image: FactPosition) -> ImageKeys<'_> {
    let keys = graph.packed(image).image_keys();
    keys.unwrap_or(ImageKeys { name: "", hash: BlobHash([0; 32]), preview: None })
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
