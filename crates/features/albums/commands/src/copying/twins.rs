//! Copies that lose their place on the way. Such a copy is another file, the *twin* of the one that it was made of. So its entry, its
//! versions and its notes have to name that other file.

use crdt::fact::Image;

use commands_core::admission::Twin;
use commands_core::prelude::*;

/// Ends the encoder's name of a version that no longer has the bytes which its recipe gives. Members then verify its pixels, and do
/// not take the other bytes for a lie.
const STRIPPED_MARK: &str = "/stripped";

/// By the files that they were made of.
pub(super) struct Twins(pub BTreeMap<BlobHash, Twin>);

impl Twins {
    pub(super) fn has(&self, file: &BlobHash) -> bool {
        self.0.contains_key(file)
    }

    /// The file that the other album gets for this one.
    pub(super) fn target_of(&self, file: BlobHash) -> BlobHash {
        self.0.get(&file).map_or(file, |twin| twin.hash)
    }

    /// The entry that the other album gets for this one.
    pub(super) fn entry_for(&self, mut image: Image) -> Image {
        if let Some(version) = &mut image.version
            && (self.has(&image.hash) || self.has(&version.source))
        {
            version.source = self.target_of(version.source);
            version.encoder += STRIPPED_MARK;
        }

        if let Some(twin) = self.0.get(&image.hash) {
            (image.hash, image.size) = (twin.hash, twin.size);
        }
        image
    }
}
