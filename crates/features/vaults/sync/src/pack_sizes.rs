//! Compares the packs that a vault's log names with a listing of its storage. That finds missing and cut packs without reading
//! the others.
//!
//! In a folder, a sync program may bring a log file before the packs that it names. So a pack that another computer has written
//! counts as lost only when this computer has missed it for an hour. Until then it is *awaited*: it is no copy of anything,
//! but the log does not call it lost, and nobody sends its files again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::HasVaults as _;
use messages::Code;
use vault_format::{DAY_MS, Marker, Name, Pack};

use crate::health::GONE_WAIT;
use crate::schedule::is_a_week_ago;
use crate::{Result, Vault};
use node::common::blocking;
use node::run::clock_ms;

/// How long a pack may be on its way.
const ARRIVAL_MS: u64 = 60 * 60_000;
/// How many packs of a folder are looked for at each start.
const SAMPLED_PACKS: usize = 8;

/// The difference has no sign, so that a clock that was set back does not make the wait endless.
fn is_overdue(missed_since: u64, now: u64) -> bool {
    now.abs_diff(missed_since) >= ARRIVAL_MS
}

impl Vault {
    /// Whether its packs are to be listed: weekly on a server, where that costs money, and daily in a folder.
    pub fn is_listing_due(&self) -> bool {
        let choices = self.choices();
        let now = clock_ms();
        if !self.place().is_folder() {
            return is_a_week_ago(now, choices.listed);
        }

        choices.listed.is_none_or(|listed| now.abs_diff(listed) >= DAY_MS)
            || choices.awaited_packs.values().any(|since| is_overdue(*since, now))
    }

    /// Has the next exchange list the packs, since a person is about to be told that the vault is complete.
    pub fn ask_for_listing(&self) {
        self.handle.vaults().change_in_memory(self.key(), |choices| choices.listed = None);
    }

    /// Lists the packs if that is due, and notes those that are lost.
    pub(super) async fn list_packs_if_due(&self) {
        if self.is_listing_due()
            && let Err(failure) = Box::pin(self.compare_with_listing()).await
        {
            tracing::info!("the packs of a vault are listed later: {}", failure.message);
        }
    }

    async fn compare_with_listing(&self) -> Result<()> {
        let survey = self.survey();
        let sound = survey.packs().filter(|pack| survey.is_sound(&pack.name));
        let packs: Vec<Arc<Pack>> = sound.cloned().collect();
        let awaited = if packs.is_empty() { BTreeMap::new() } else { self.compare_sizes(packs).await? };

        let mut has_changed = false;
        self.remember(|choices| {
            has_changed = choices.awaited_packs != awaited;
            choices.listed = Some(clock_ms());
            choices.awaited_packs = awaited;
        })
        .await;

        if has_changed {
            self.take_stock().await?;
        }
        Ok(())
    }

    /// Finds out which packs to blame for photos that did not come, and remembers that. It needs no visit that can write.
    pub async fn account_for_missing_photos(&self) -> Result<()> {
        self.ask_for_listing();
        self.list_packs_if_due().await;

        self.store_unlogged().await;
        self.take_stock().await
    }

    /// Whether it is a folder that is there, but lacks one of a few packs. That costs less than a listing, and shows a large loss.
    pub(super) async fn lacks_sampled_pack(&self) -> bool {
        let Some(folder) = self.folder() else { return false };
        let awaited = self.choices().awaited_packs;

        // The names are hashes, so the first few are a fair sample.
        let survey = self.survey();
        let names = survey.packs().map(|pack| pack.name);
        let counted = names.filter(|name| survey.is_sound(name) && !awaited.contains_key(name));
        let paths: Vec<_> = counted.take(SAMPLED_PACKS).map(|name| folder.join(name.pack_path())).collect();

        let look = move || {
            folder.join(Marker::PATH).exists()
                && paths.iter().any(|path| matches!(path.try_exists(), Ok(false)))
        };
        tokio::time::timeout(GONE_WAIT, blocking(look)).await.unwrap_or(false)
    }

    /// Counts the awaited packs again that have come.
    pub(super) async fn notice_arrived_packs(&self) -> Result<()> {
        let awaited = self.choices().awaited_packs;
        if awaited.is_empty() {
            return Ok(());
        }
        let Ok(listing) = self.list_packs().await else { return Ok(()) };

        let survey = self.survey();
        let has_arrived = |pack: &&Arc<Pack>| {
            awaited.contains_key(&pack.name) && listing.has(&pack.name.pack_path(), pack.file_bytes())
        };
        let arrived: BTreeSet<Name> = survey.packs().filter(has_arrived).map(|pack| pack.name).collect();
        if arrived.is_empty() {
            return Ok(());
        }

        self.remember(|choices| choices.awaited_packs.retain(|name, _| !arrived.contains(name))).await;
        self.take_stock().await
    }

    /// Returns the packs that may still arrive, each with the time since which it is missed.
    async fn compare_sizes(&self, mut packs: Vec<Arc<Pack>>) -> Result<BTreeMap<Name, u64>> {
        // A vault of which only the marker is damaged is still the right place, and may lack packs too.
        if let Err(failure) = self.marked_store().await
            && failure.code != Code::Damaged
        {
            return Err(failure);
        }

        let listing = self.list_packs().await?;
        packs.retain(|pack| !listing.has(&pack.name.pack_path(), pack.file_bytes()));

        let awaited_before = self.choices().awaited_packs;
        let may_arrive = self.packs_that_may_arrive(&packs).await?;
        let now = clock_ms();

        let mut awaited = BTreeMap::new();
        for pack in packs {
            let missed_since = awaited_before.get(&pack.name).copied().unwrap_or(now);

            if may_arrive.contains(&pack.name) && !is_overdue(missed_since, now) {
                awaited.insert(pack.name, missed_since);
            } else if let Err(failure) = self.check_pack(&pack, &listing, None).await {
                // One file that gives an error must not hide the others.
                crate::files::require_reachable(&self.store()?).await?;
                tracing::info!("a pack of a vault is checked later: {}", failure.message);
            }
        }
        Ok(awaited)
    }

    /// Those of the packs that a sync program may still be bringing from another computer.
    async fn packs_that_may_arrive(&self, packs: &[Arc<Pack>]) -> Result<BTreeSet<Name>> {
        if packs.is_empty() || !self.place().is_folder() {
            return Ok(BTreeSet::new());
        }
        let device = self.me().await?.author.certificate.device;
        let mut names: BTreeSet<Name> = packs.iter().map(|pack| pack.name).collect();

        let state = self.state();
        for file in state.catalog.present() {
            // A merged file repeats what its earlier writers have said.
            let mut writers = file.log.earlier_visits.iter().chain([&file.log.visit]);
            if writers.all(|visit| visit.by.device == device) {
                for pack in &file.log.packs.added {
                    names.remove(&pack.name);
                }
            }
        }
        Ok(names)
    }
}
