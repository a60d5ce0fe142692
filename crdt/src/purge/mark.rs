//! Tells whether what somebody has worked out about an album's purges or trash still holds. That costs a look at the new ops,
//! however much was purged.

use std::sync::Arc;

use crate::album::Album;
use crate::graph::OpNumber;
use crate::id::BlobHash;
use crate::view::late_previews;

/// A time in which something stays as it is. Its address tells it from others, so unlike a count it never comes again in an album
/// that was read anew. `==` holds all of them equal, as they are no part of an album's state.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Era(Arc<()>);

impl Era {
    pub(super) fn end(&mut self) {
        *self = Era::default();
    }

    fn is(&self, other: &Era) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

/// A moment of an album in memory. The default is one of no album.
#[derive(Debug, Clone, Default)]
pub struct PurgeMark {
    purges: Era,
    trash: Era,
    next_op: OpNumber,
}

impl PurgeMark {
    /// The present moment.
    pub fn of(album: &Album) -> PurgeMark {
        let (purges, trash) = (album.purges.era.clone(), album.purges.trash_era.clone());
        PurgeMark { purges, trash, next_op: album.graph.numbers().end }
    }

    /// Whether any op has come since.
    pub fn is_past(&self, album: &Album) -> bool {
        !self.has_same_purges(album) || self.next_op != album.graph.numbers().end
    }

    /// Whether the purges in force, the entries that each covers, and the expiries are surely as they were.
    pub fn has_same_purges(&self, album: &Album) -> bool {
        self.purges.is(&album.purges.era)
    }

    /// Whether also no entry was removed or judged anew. The trash can then differ only by files that [`Self::named_since`] has.
    pub fn has_same_removals(&self, album: &Album) -> bool {
        self.has_same_purges(album) && self.trash.is(&album.purges.trash_era)
    }

    /// The files and previews of the entries and late previews that have come since.
    pub fn named_since<'a>(&self, album: &'a Album) -> impl Iterator<Item = BlobHash> + use<'a> {
        let graph = &album.graph;
        let facts = (self.next_op..graph.numbers().end).flat_map(|op| graph.facts_of(op));
        let named = facts.filter_map(|fact| match graph.packed(fact).image_keys() {
            Some(keys) => Some((keys.hash, keys.preview)),
            None => late_previews::read(graph, fact).map(|(file, preview)| (file, Some(preview.hash))),
        });
        named.flat_map(|(file, preview)| album.with_previews(file, preview))
    }
}
