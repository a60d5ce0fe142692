//! The permission to delete files. The shell deletes nothing without one, and only the engine can make one.

use std::marker::PhantomData;

use crdt::id::BlobHash;

use crate::Engine;

/// Files that may be deleted now. Each original among them was purged, or has just been proved by other devices.
///
/// It borrows the engine, so no album can change between the decision and the deleting.
#[must_use]
pub struct Permit<'a> {
    pub(crate) blobs: Vec<BlobHash>,
    pub(crate) is_chosen: bool,
    pub(crate) takes_copies: bool,
    pub(crate) engine: PhantomData<&'a Engine>,
}

impl Permit<'_> {
    /// The files.
    pub fn blobs(&self) -> &[BlobHash] {
        &self.blobs
    }

    /// Whether they go by a person's word. If not, they go by proofs.
    pub fn is_chosen(&self) -> bool {
        self.is_chosen
    }

    /// Whether their images leave this device, so that what was made of them goes too.
    pub fn takes_copies(&self) -> bool {
        self.takes_copies
    }
}
