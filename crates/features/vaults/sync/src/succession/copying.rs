//! Has the storage copy the packs of former vaults, so that no photo is uploaded again. What it does not copy is sent as usual.
//!
//! A pack keeps its name. So all members may copy at once, and a run after a kill finds what the one before has done.

use std::sync::Arc;

use vault_format::{Pack, continuing};

use crate::visiting::{Work, move_packs};
use crate::{Result, Vault};
use node::common::blocking;

impl Vault {
    /// Copies for one round. Returns whether there was anything to try.
    pub(crate) async fn copy_former_packs(&self) -> Result<bool> {
        if self.state().lacking.is_empty() {
            return Ok(false);
        }
        for source in self.vaults_of_archives() {
            source.load().await?;
        }

        for former in self.former_vaults() {
            // It is in the same storage, so it is back as soon as this one is.
            let needs_look = {
                let progress = &former.state().progress;
                progress.is_away || progress.done.is_none()
            };
            if needs_look && former.look().await.is_err() {
                continue;
            }

            let (source, target) = (former.survey(), self.survey());
            let files = self.state().files.clone();
            let mut packs = blocking(move || continuing::packs_to_copy(&source, &target, &files)).await;
            packs.retain(|pack| !self.state().progress.uncopied.contains(&(former.id, pack.name)));
            if packs.is_empty() {
                continue;
            }

            self.state().progress.to_send_bytes = packs.iter().map(|pack| pack.file_bytes()).sum();
            let jobs = packs
                .into_iter()
                .map(|pack| Box::pin(self.copy_pack(&former, pack)) as Work<'_, u64>)
                .collect();
            self.stay_awake(true);
            move_packs(jobs, None, &self.storage.sending).await?;
            return Ok(true);
        }
        Ok(false)
    }

    async fn copy_pack(&self, former: &Vault, pack: Arc<Pack>) -> Result<u64> {
        let bytes = pack.file_bytes();
        let store = self.marked_store().await?;

        let is_copied = match store.copy_from(&former.store()?, &pack.name.pack_path(), bytes).await {
            Ok(is_copied) => is_copied,
            // One pack that cannot be read must not hold up the others, but an outage must not lead to uploads.
            Err(_) => {
                self.state().progress.has_seen_marker = false;
                self.marked_store().await?;
                false
            }
        };

        let state = &mut *self.state();
        if is_copied {
            state.unlogged.news.added.push(Pack::clone(&pack));
        } else {
            state.progress.uncopied.insert((former.id, pack.name));
        }
        state.progress.to_send_bytes = state.progress.to_send_bytes.saturating_sub(bytes);
        Ok(bytes)
    }
}
