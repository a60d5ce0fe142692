//! Deletes in a vault: merged log files, packs with purged files, leftovers, or all of it. Nothing here deletes in the home.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Instant;

use rand::rngs::OsRng;
use vault::{Deleter, Marker, Name, Pack, Piece, PurgeStep, Unreadable};

use super::log::{get, list};
use super::visiting::{ROUND, Work};
use super::{Result, Vault};
use crate::blobs::blocking;
use crate::run::clock_ms;

/// A pack that no log file names may be another member's upload whose log file is still on its way.
const UNNAMED_MS: u64 = 30 * vault::DAY_MS;
/// Most leftovers that are remembered at a time.
const UNNAMED_MAX: usize = 5_000;

impl Vault {
    /// Works for one round. `is_synced` is the user's word that a folder's files have arrived. Returns whether a purge got on.
    pub(super) async fn delete_spent(&self, is_synced: bool) -> Result<bool> {
        let (device, survey, id) = (self.me().await?.author.certificate.device, self.survey(), self.album);
        let deleter =
            Deleter { device, now: clock_ms(), sees_storage: is_synced || !self.place().is_folder() };
        for (merged, old) in survey.spent_logs(deleter) {
            if self.check_log_file(merged).await? {
                for name in old {
                    self.marked_store().await?.delete(&name.log_path()).await?;
                    self.state().catalog.note_deleted(&name);
                }
            }
        }
        let read_purged = move || {
            self.handle.with(move |node| {
                let album = node.engine.album(&id);
                album
                    .map(|album| vault::purged_blobs(album, &node.purging.purger().past_delay(album)))
                    .unwrap_or_default()
            })
        };
        let (purged, began, mut has_got_on) = (read_purged().await?, Instant::now(), false);
        for (pack, step) in survey.purge_steps(&purged, deleter) {
            let may_go = match step {
                _ if has_got_on && began.elapsed() >= ROUND => break,
                PurgeStep::Wait => false,
                PurgeStep::Delete(None) => true,
                PurgeStep::Delete(Some(rest)) => self.reads_back(rest).await?,
                PurgeStep::Rewrite(staying) if self.rewrite(pack.clone(), staying.clone()).await? => {
                    has_got_on = true;
                    false
                }
                // A lost pack goes once its other files have been sent again.
                PurgeStep::Rewrite(staying) => {
                    !survey.is_sound(&pack.name) && staying.iter().all(|it| survey.holds(it.blob))
                }
            };
            // It may have been called back meanwhile.
            if may_go && read_purged().await?.is_superset(&purged) {
                self.marked_store().await?.delete(&pack.name.pack_path()).await?;
                self.state().news.deleted.insert(pack.name);
                has_got_on = true;
            }
        }
        Ok(has_got_on)
    }

    async fn rewrite(&self, pack: Arc<Pack>, staying: Vec<Piece>) -> Result<bool> {
        let name = pack.name;
        if self.failed_packs().contains(&name) {
            return Ok(false);
        }
        let Some(file) = get(&self.store()?, &name.pack_path(), pack.file_bytes()).await? else {
            return Ok(false);
        };
        let Some((rest, file)) = blocking(move || pack.rewrite(file, staying, &mut OsRng)).await else {
            self.note_damaged(name);
            return Ok(false);
        };
        self.put_pack(rest, file).await.map(|()| true)
    }

    /// Deletes what is replaced, and what an earlier call found of no use 30 days ago. Returns the number of files.
    pub fn tidy(&self) -> Work<'_, u64> {
        Box::pin(async move {
            self.exchange().await?;
            let _turn = self.turn.lock().await;
            let (store, key, now) = (self.marked_store().await?, (self.album, self.id), clock_ms());
            let count_files = || self.state().catalog.present().count();
            let mut count = 0;
            while self.write_log().await? {
                let before = count_files();
                let has_more = self.delete_spent(true).await?;
                count += before.saturating_sub(count_files());
                count += self.state().news.deleted.len();
                if !has_more {
                    break;
                }
            }
            let unreadable: Vec<_> = self.state().catalog.unreadable().collect();
            let broken = unreadable.iter().filter(|(_, why)| *why == Unreadable::Incomplete);
            let mut paths: Vec<String> = broken.map(|(name, _)| name.log_path()).collect();
            // A file that others can read may name any pack.
            if paths.len() == unreadable.len() {
                let named: BTreeSet<Name> = self.survey().packs().map(|pack| pack.name).collect();
                paths.extend(
                    list(&store, "packs").await?.keys().filter(|it| !named.contains(it)).map(Name::pack_path),
                );
            }
            let (known, mut unnamed) = (self.handle.vaults.choices(key).unnamed, BTreeMap::new());
            for path in paths.into_iter().take(UNNAMED_MAX) {
                let since = known.get(&path).copied().unwrap_or(now);
                if now.saturating_sub(since) < UNNAMED_MS {
                    unnamed.insert(path, since);
                } else {
                    store.delete(&path).await?;
                    count += 1;
                }
            }
            super::choose(&self.handle, key, |it| it.unnamed = unnamed).await?;
            Ok(count as u64)
        })
    }

    /// Deletes all of the vault's own files. The marker goes first, so that no member fills it again.
    pub fn erase(&self) -> Work<'_> {
        Box::pin(async move {
            let _turn = self.turn.lock().await;
            let store = self.marked_store().await?;
            store.delete(Marker::PATH).await?;
            self.state().progress.has_seen_marker = false;
            for entry in [store.list("log").await?, store.list("packs").await?].into_iter().flatten() {
                if Name::from_path(&entry.name).is_some() {
                    store.delete(&entry.name).await?;
                }
            }
            Ok(())
        })
    }
}
