//! What the shell calls before and after it deletes the blobs of a [`Sweep`](super::Sweep).

use std::marker::PhantomData;

use crdt::Album;
use crdt::id::BlobHash;
use crdt::purge::Purge;

use super::Purger;
use crate::{Engine, Event, Permit};

impl Purger {
    /// The permit for those of the blobs that the last step has named. It is empty if an album has changed since. It leaves out
    /// the user's own photos that have yet to be set aside.
    pub fn permit<'a>(&self, engine: &'a Engine, blobs: &[BlobHash]) -> Permit<'a> {
        let is_current = self.is_current(engine);
        let must_stay = |blob: &BlobHash| {
            engine.is_here(blob) && self.own_photo(blob).any(|photo| !self.has_set_aside(photo))
        };

        let mut blobs = blobs.to_vec();
        blobs.retain(|blob| is_current && self.doomed.contains(blob) && !must_stay(blob));
        Permit { blobs, is_chosen: true, takes_copies: true, engine: PhantomData }
    }

    /// The purges of an album whose delay is over. Only these leave a vault, also if this device wrote them: a call back may find
    /// its last copy there.
    pub fn past_delay(&self, album: &Album) -> Vec<Purge> {
        album.purges().into_iter().filter(|purge| self.timers.is_over(&purge.id.header)).collect()
    }

    /// Number of their ops. This takes little time.
    pub fn count_past_delay(&self, album: &crdt::id::AlbumId) -> usize {
        self.ops_of(album).filter(|op| self.timers.is_over(op)).count()
    }

    /// The purges of an album whose entries hold no file here any more.
    pub(crate) fn due_in(&self, album: &Album) -> Vec<Purge> {
        album.purges().into_iter().filter(|purge| self.blobs_by_op.contains_key(&purge.id.header)).collect()
    }

    /// Tells the engine that these blobs have left the disk, and the members, who would count them after a call back.
    pub fn tell_gone(&self, engine: &mut Engine, now: u64, blobs: &[BlobHash]) {
        blobs.iter().for_each(|blob| engine.on_blob_gone(*blob));
        for (id, album) in &self.albums {
            for blob in blobs.iter().filter(|blob| album.purged.contains(blob)) {
                engine.transfer.tell_of(*id, *blob);
            }
        }
        engine.handle(now, Event::Tick);
    }
}
