//! The few files that may need work in spare time, so that nobody walks through all entries to find them.

use crate::album::{Album, FactId};
use crate::fact::{Fact, Image};
use crate::graph::{FactPosition, Graph};
use crate::id::{BlobHash, UserId};
use crate::packed::Class;
use crate::shared::SharedSet;

/// Of all entries that were received, live or not.
#[derive(Debug, Clone, Default)]
pub(crate) struct RareFiles {
    versions: SharedSet<BlobHash>,
    lacking_previews: SharedSet<BlobHash>,
}

impl RareFiles {
    pub(crate) fn receive(&mut self, graph: &Graph, fact: FactPosition) {
        let packed = graph.packed(fact);
        if packed.class() == Class::Image
            && (packed.may_be_version() || packed.may_lack_preview())
            && let Fact::Image(image) = packed.fact()
        {
            self.versions.extend(image.version.is_some().then_some(image.hash));
            self.lacking_previews.extend(image.lacks_preview().then_some(image.hash));
        }
    }
}

impl Album {
    /// The versions among [`Album::entries_from`].
    pub fn versions_from(&self, hash: BlobHash) -> impl Iterator<Item = (FactId, Image, UserId)> + '_ {
        let files = self.rare_files.versions.starting_at(&hash);
        let entries = files.flat_map(|file| self.entries_from(file).take_while(|it| it.1.hash == *file));
        entries.filter(|(_, image, _)| image.version.is_some())
    }

    /// The live entries that [lack a preview](Image::lacks_preview), in the order of their files' hashes.
    pub fn lacking_previews(&self) -> impl Iterator<Item = Image> + '_ {
        let files = self.rare_files.lacking_previews.iter();
        let entries = files.flat_map(|file| self.live.images.of_file(&self.graph, file));
        entries.filter_map(|entry| self.image_now(entry)).filter(Image::lacks_preview)
    }
}
