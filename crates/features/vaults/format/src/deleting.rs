//! Decides what may be deleted from a vault. A file goes only when the one that takes its place is known to have *arrived*: in a
//! folder that another program syncs, a deletion may overtake an upload.

use std::collections::BTreeSet;
use std::sync::Arc;

use crdt::id::{BlobHash, PublicKey};

use crate::survey::Standing;
use crate::{DAY_MS, LogFile, Name, Pack, Piece, Survey};

/// After this time a device takes its own files as arrived. It may be the only one that ever sees a stick.
const ARRIVAL_MS: u64 = 7 * DAY_MS;

/// The device that deletes.
#[derive(Debug, Clone, Copy)]
pub struct Deleter {
    /// Its key.
    pub device: PublicKey,
    /// Its clock, ms since 1970.
    pub now: u64,
    /// Whether reading its own file back shows that it has arrived, as in a bucket or a share.
    pub sees_storage: bool,
}

impl Deleter {
    fn has_arrived(&self, file: &LogFile) -> bool {
        let visit = &file.log.visit;
        self.sees_storage || visit.by.device != self.device || self.now.saturating_sub(visit.at) >= ARRIVAL_MS
    }
}

/// What to do next with a pack that has a purged file.
#[derive(Debug)]
pub enum PurgeStep {
    /// Upload a pack with only these of its pieces, by [`Pack::rewrite`].
    Rewrite(Vec<Piece>),
    /// That pack may not have arrived yet.
    Wait,
    /// Read that pack back, if anything stays. Then delete this one, and say so in the log.
    Delete(Option<Arc<Pack>>),
}

impl Survey {
    /// Each merged file, with the files to delete once it has been read back.
    pub fn spent_logs(&self, deleter: Deleter) -> Vec<(Name, Vec<Name>)> {
        let merged = self.counting.values().filter(|file| deleter.has_arrived(file)).map(|file| {
            let old = file.log.replaces.iter().filter(|old| self.replaced.contains(&(**old, file.name)));
            (file.name, old.copied().collect::<Vec<_>>())
        });
        merged.filter(|(_, old)| !old.is_empty()).collect()
    }

    /// Whether current files say all that this one did, so that nothing is lost if its damaged remains are deleted.
    pub fn has_rewritten(&self, file: &LogFile) -> bool {
        let logged_ops: BTreeSet<_> = self.current.values().flat_map(|current| &current.log.ops).collect();
        let has_ops = file.log.ops.iter().all(|op| logged_ops.contains(op));

        // A pack is not named again if other packs have all that is in it.
        let is_accounted_for = |pack: &Pack| {
            self.is_sound(&pack.name)
                || self.deleted.contains(&pack.name)
                || pack.pieces.iter().all(|piece| self.holds(piece.blob))
        };

        has_ops && file.log.packs.added.iter().all(is_accounted_for)
    }

    /// A step for each pack that has one of the purged blobs. Only a pack that was made of another lets that go: two devices
    /// with different purges could else each rely on the pack that the other deletes.
    pub fn purge_steps(&self, purged: &BTreeSet<BlobHash>, deleter: Deleter) -> Vec<(Arc<Pack>, PurgeStep)> {
        let step = |pack: &Pack| {
            let staying: Vec<Piece> =
                pack.pieces.iter().filter(|it| !purged.contains(&it.blob)).copied().collect();
            if staying.is_empty() {
                return PurgeStep::Delete(None);
            }
            let logged =
                self.counting.values().flat_map(|file| file.log.packs.added.iter().map(move |it| (file, it)));
            let rests = logged.filter(|(_, rest)| {
                rest.rest_of == Some(pack.name)
                    && self.is_sound(&rest.name)
                    && staying.iter().all(|it| rest.pieces.contains(it))
            });
            // A merged file does not tell who uploaded its packs, so there the merger is not taken for another device.
            let has_arrived = |file: &LogFile| {
                let is_own = file.log.visits().any(|visit| visit.by.device == deleter.device);
                Deleter { device: if is_own { file.log.visit.by.device } else { deleter.device }, ..deleter }
                    .has_arrived(file)
            };
            match rests.max_by_key(|(file, _)| has_arrived(file)) {
                Some((file, rest)) if has_arrived(file) => PurgeStep::Delete(Some(Arc::new(rest.clone()))),
                Some(_) => PurgeStep::Wait,
                None => PurgeStep::Rewrite(staying),
            }
        };
        let has_purged = |pack: &&Arc<Pack>| pack.pieces.iter().any(|piece| purged.contains(&piece.blob));
        // The rest of such a pack may have photos from after a removal that this device has not heard of.
        let is_early = |pack: &Pack| self.packs[&pack.name].0 == Standing::Early;
        let steps = self.packs().filter(has_purged);
        steps.map(|pack| (pack.clone(), if is_early(pack) { PurgeStep::Wait } else { step(pack) })).collect()
    }
}
