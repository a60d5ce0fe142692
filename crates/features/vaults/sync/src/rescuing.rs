//! Gets what can be got from packs that are damaged, renamed or called lost.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use crdt::id::BlobHash;
use rand::rngs::OsRng;
use vault_format::{Listing, Name, Pack, Piece, Salvage};

use crate::files::{Folders, Found, list};
use crate::{Result, Vault};
use node::common::blocking;

/// For so long one listing of the packs serves all searches.
const LISTING_LASTS: Duration = Duration::from_secs(60);

/// What this run has found wrong with packs. Nothing is asked of them that they did not give.
#[derive(Clone, Default, PartialEq)]
pub(super) struct PackFaults {
    /// The packs that were not there, or gave an error. The next visit has them tried again.
    pub missing: BTreeSet<Name>,
    /// The packs in a folder that were too short, each with the blobs beyond its end. The next visit has them tried again too.
    pub cut: BTreeMap<Name, BTreeSet<BlobHash>>,
    /// The damaged packs, each with the blobs that it is known not to give.
    pub damaged: BTreeMap<Name, BTreeSet<BlobHash>>,
}

impl PackFaults {
    pub(crate) fn is_damaged_in(&self, pack: &Name, blob: &BlobHash) -> bool {
        self.damaged.get(pack).is_some_and(|blobs| blobs.contains(blob))
    }

    /// Whether it is worth asking a pack for a blob.
    pub(crate) fn allows(&self, pack: &Name, blob: &BlobHash) -> bool {
        let is_cut_off = self.cut.get(pack).is_some_and(|blobs| blobs.contains(blob));

        !self.missing.contains(pack) && !is_cut_off && !self.is_damaged_in(pack, blob)
    }

    /// Forgets the faults that may pass by themselves. Returns whether there were any.
    pub(crate) fn forget_passing(&mut self) -> bool {
        let had_any = !self.missing.is_empty() || !self.cut.is_empty();
        self.missing.clear();
        self.cut.clear();
        had_any
    }

    pub(crate) fn concerns(&self, pack: &Name) -> bool {
        self.missing.contains(pack) || self.damaged.contains_key(pack)
    }
}

impl Vault {
    /// Notes that a pack is damaged, so that the log calls it lost. It does not give `blobs`, but may still give others.
    pub(super) fn note_damaged(&self, pack: Name, blobs: impl IntoIterator<Item = BlobHash>) {
        let is_first = {
            let state = &mut *self.state();
            let is_first = state.progress.faults.damaged.is_empty();
            state.progress.faults.damaged.entry(pack).or_default().extend(blobs);
            state.unlogged.news.lost.insert(pack);
            is_first
        };

        // What has hit one album may have hit all in that place.
        if is_first {
            for neighbour in self.neighbours() {
                neighbour.damage_nearby.notify_one();
            }
        }
    }

    /// Lists all packs anew.
    pub(super) async fn list_packs(&self) -> Result<Arc<Listing>> {
        let store = self.store()?;
        let folders = Folders::find(&store).await;
        let listing = Arc::new(list(&store, &folders.packs).await?);

        let progress = &mut self.state().progress;
        progress.folders = Some(folders);
        progress.pack_listing = Some((Instant::now(), listing.clone()));
        Ok(listing)
    }

    /// Reads all of a pack: at its own path, and if that fails wherever a file may be it.
    pub(super) async fn find_pack(&self, pack: &Pack) -> Result<Found> {
        let store = self.store()?;
        let mut found = Found::default();
        found.search(&store, pack.name, vec![pack.name.pack_path()], pack.file_bytes()).await?;
        if found.whole.is_some() {
            return Ok(found);
        }

        let remembered = self.state().progress.pack_listing.clone();
        let listing = match remembered {
            Some((listed_at, listing)) if listed_at.elapsed() < LISTING_LASTS => listing,
            _ => self.list_packs().await?,
        };

        let paths = listing.paths_to_try(&pack.name, Some(pack.file_bytes()));
        found.search(&store, pack.name, paths, pack.file_bytes()).await?;
        Ok(found)
    }

    /// Sends anew what is intact in lost packs, and is neither in another pack nor on this computer. Each pack is tried once;
    /// a check has all of them tried again, since the provider may have restored one.
    pub(super) async fn rescue_lost_packs(&self) -> Result<()> {
        let survey = self.survey();
        let tried = self.choices().rescued;
        let is_untried = |pack: &&Arc<Pack>| survey.is_lost(&pack.name) && !tried.contains(&pack.name);
        let packs: Vec<Arc<Pack>> = survey.packs().filter(is_untried).cloned().collect();
        if packs.is_empty() {
            return Ok(());
        }

        let lacking = self.state().lacking.clone();
        let find_absent = self.handle.read_snapshot(move |node| {
            let blobs = lacking.iter().map(|file| file.blob);
            blobs.filter(|blob| !node.engine.is_here(blob)).collect::<BTreeSet<_>>()
        });
        let absent = find_absent.await?;

        let mut saved = BTreeSet::new();
        for pack in packs {
            let is_needed = |piece: &Piece| {
                absent.contains(&piece.blob)
                    && !saved.contains(piece)
                    && survey.lacking(piece.blob, piece.size).any(|lacking| lacking == *piece)
            };
            let needed: BTreeSet<Piece> = pack.pieces.iter().copied().filter(is_needed).collect();
            if needed.is_empty() {
                continue;
            }

            let name = pack.name;
            let found = self.find_pack(&pack).await?;
            if let Some(file) = found.whole.or(found.damaged) {
                let repack =
                    move || Salvage::of(&pack, file).repack(|piece| needed.contains(piece), &mut OsRng);
                if let Some((new_pack, new_file)) = blocking(repack).await {
                    saved.extend(new_pack.pieces.iter().copied());
                    self.put_pack(new_pack, new_file).await?;
                }
            }

            self.remember(|choices| _ = choices.rescued.insert(name)).await;
        }
        Ok(())
    }
}
