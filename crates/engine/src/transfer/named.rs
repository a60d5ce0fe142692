//! Lists the *blobs*, the files known by their hash, that an album needs: for each image its original and, if it has
//! one, its preview. An image is added by a *fact*, a statement that has these hashes and sizes but not the bytes.

use crdt::fact::{Fact, Image};
use crdt::id::BlobHash;
use crdt::{Album, FactId};

/// A blob that a fact names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct NamedBlob {
    pub(crate) blob: BlobHash,
    /// Its size in bytes, as the fact states it.
    pub(crate) size: u64,
    /// Whether it is a preview. Previews are fetched first.
    pub(crate) is_preview: bool,
}

/// The blobs of all images that are in the album now. One that several images have comes several times.
pub(crate) fn blobs_of_album(album: &Album) -> Vec<NamedBlob> {
    album.images().flat_map(|view| blobs_of(&view.image)).collect()
}

/// The blobs of one fact, even of a removed one. None if it is no image.
pub(crate) fn blobs_of_fact(album: &Album, id: &FactId) -> Vec<NamedBlob> {
    match album.fact(id).map(|element| element.fact) {
        Some(Fact::Image(image)) => blobs_of(&image).collect(),
        _ => Vec::new(),
    }
}

fn blobs_of(image: &Image) -> impl Iterator<Item = NamedBlob> + use<> {
    let original = NamedBlob { blob: image.hash, size: image.size, is_preview: false };
    let preview =
        image.preview.map(|preview| NamedBlob { blob: preview.hash, size: preview.size, is_preview: true });
    preview.into_iter().chain([original])
}
