//! Finds an album's entries for the images that a page names by the hash of their bytes.

use crdt::ImageView;

use crate::prelude::*;
use crate::selection::image_choice::view_of_removed;
use crate::selection::page_image::PageImage;

/// Returns the entries with these bytes, and the names of images that have no entry. If several entries have the same
/// bytes, the name decides.
pub fn entries_with_hashes(
    images: Vec<PageImage>,
    entries_of_hash: impl Fn(&BlobHash) -> Vec<ImageView>,
) -> (Vec<ImageView>, Vec<String>) {
    let (mut found, mut missing) = (Vec::new(), Vec::new());
    for image in images {
        let mut entries = entries_of_hash(&image.hash);
        if entries.len() > 1 {
            entries.retain(|view| view.name == image.name);
        }
        if entries.is_empty() {
            missing.push(image.name);
        }
        found.append(&mut entries);
    }
    (found, missing)
}

/// The entries in the album's trash, by their files.
pub fn removed_entries(album: &Album) -> BTreeMap<BlobHash, Vec<ImageView>> {
    let mut removed: BTreeMap<BlobHash, Vec<ImageView>> = BTreeMap::new();
    for view in album.gone() {
        removed.entry(view.image.hash).or_default().push(view_of_removed(&view));
    }
    removed
}
