//! *Late previews*: those that members made of a film after it was added without one (docs/internals/protocol.md §7).
//!
//! Older programs take such a fact for one of an unknown kind, so it changes only the view, as a purge does.

use std::collections::BTreeMap;

use crate::album::Album;
use crate::fact::{Fact, Image, Preview};
use crate::graph::{FactPosition, Graph};
use crate::id::BlobHash;
use crate::packed::Class;

/// All that were received, live or not.
#[derive(Debug, Clone, Default)]
pub(crate) struct LatePreviews {
    /// By the file that they show, in the total order.
    by_file: BTreeMap<BlobHash, Vec<(FactPosition, Preview)>>,
    /// By their own hash, with the file that they show.
    by_blob: BTreeMap<BlobHash, Vec<(FactPosition, BlobHash)>>,
}

impl LatePreviews {
    pub(crate) fn receive(&mut self, graph: &Graph, facts: impl Iterator<Item = FactPosition>) {
        for fact in facts {
            let Some((file, preview)) = read(graph, fact) else { continue };
            let list = self.by_file.entry(file).or_default();
            let place = list.partition_point(|(other, _)| graph.order(*other) < graph.order(fact));
            list.insert(place, (fact, preview));
            self.by_blob.entry(preview.hash).or_default().push((fact, file));
        }
    }

    pub(super) fn files_shown_by(&self, blob: &BlobHash) -> impl Iterator<Item = BlobHash> + use<'_> {
        self.by_blob.get(blob).into_iter().flatten().map(|(_, file)| *file)
    }

    fn of(&self, file: &BlobHash) -> &[(FactPosition, Preview)] {
        self.by_file.get(file).map_or(&[], Vec::as_slice)
    }
}

/// The file and its preview, if the fact is a late preview.
pub(crate) fn read(graph: &Graph, fact: FactPosition) -> Option<(BlobHash, Preview)> {
    let packed = graph.packed(fact);
    match (packed.class() == Class::Other).then(|| packed.fact())? {
        Fact::Preview { image, preview, .. } => Some((image, preview)),
        _ => None,
    }
}

impl Image {
    /// Whether it has no preview, and cannot be shown without one. Nobody can put a picture in front of any other entry.
    pub fn lacks_preview(&self) -> bool {
        let needs_one =
            |media: &str| media.starts_with("video/") || matches!(media, "image/avif" | "image/jxl");
        self.preview.is_none() && self.shape.as_ref().is_some_and(|shape| needs_one(&shape.media))
    }
}

impl Album {
    /// The late previews that count, of the files that are in the album.
    pub fn late_previews(&self) -> impl Iterator<Item = Preview> + '_ {
        let files = self.late_previews.by_file.keys();
        files
            .filter(|file| self.live.images.has_file(&self.graph, file))
            .flat_map(|file| self.counting_previews(*file))
    }

    /// Every late preview that was received for a file, whether it counts or not. They are deleted with the file.
    pub fn late_previews_of(&self, file: &BlobHash) -> impl Iterator<Item = Preview> + use<'_> {
        self.late_previews.of(file).iter().map(|(_, preview)| *preview)
    }

    /// Whether a blob is among [`Album::late_previews`].
    pub fn is_late_preview(&self, blob: &BlobHash) -> bool {
        let mut facts = self.late_previews.by_blob.get(blob).into_iter().flatten();
        facts.any(|(fact, file)| {
            self.live.images.has_file(&self.graph, file) && self.preview_counts(*fact, file)
        })
    }

    /// The first one is shown, so that no member replaces a picture that all have seen.
    pub(crate) fn with_late_preview(&self, mut image: Image) -> Image {
        if image.lacks_preview() {
            image.preview = self.counting_previews(image.hash).next();
        }
        image
    }

    pub(crate) fn counting_previews(&self, file: BlobHash) -> impl Iterator<Item = Preview> + '_ {
        let all = self.late_previews.of(&file).iter();
        all.filter(move |(fact, _)| self.preview_counts(*fact, &file)).map(|(_, preview)| *preview)
    }

    /// A purge deletes the bytes of the previews, so a file that is added again needs a new one.
    fn preview_counts(&self, fact: FactPosition, file: &BlobHash) -> bool {
        let mut purges = self.purges.of_file(file).filter(|purge| self.is_live(*purge));
        self.is_live(fact) && purges.all(|purge| self.graph.sees(fact.op, purge.op))
    }
}
