//! Remembers what this computer has done in a vault and could not log yet. Without it each command would upload the same photos
//! anew to a vault that is full, or whose answers get lost.

use std::collections::BTreeSet;

use node::space::IfUnreadable;
use node::space::Space;
use platform::deleting::{Permit, Reason};
use serde::{Deserialize, Serialize};
use vault_format::{Name, Pack, PackNews, Unreadable};

use crate::{Result, Vault};

/// The database's space of these records.
pub(crate) const UNLOGGED: Space<crate::Key, Unlogged> = Space::json("vault-unlogged", IfUnreadable::Absent);

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Unlogged {
    /// What the log has yet to be told.
    pub news: PackNews,
    /// The uploads that were not confirmed. The storage may have all of such a file, a part, or nothing.
    pub doubtful_packs: Vec<Pack>,
    pub doubtful_logs: BTreeSet<Name>,
    /// The log files that a rehearsal has found damaged or missing, until a visit has repaired them.
    #[serde(default)]
    pub damaged_logs: BTreeSet<Name>,
}

impl Unlogged {
    /// Reads what an earlier run has left. Its packs may have been deleted since, so all of them are looked for first.
    pub(crate) fn load(db: &store::Db, vault: crate::Key) -> Unlogged {
        let mut unlogged: Unlogged = UNLOGGED.get(db, &vault).unwrap_or_default();
        unlogged.doubtful_packs.append(&mut unlogged.news.added);
        unlogged
    }
}

impl Vault {
    /// Stores the record if it has changed. After a visit that worked it is empty, so usually nothing is written.
    pub(super) async fn store_unlogged(&self) {
        let unlogged = {
            let state = self.state();
            if state.unlogged == state.stored_unlogged {
                return;
            }
            state.unlogged.clone()
        };

        match self.handle.commit(UNLOGGED.put(&self.key(), &unlogged)).await {
            Ok(()) => self.state().stored_unlogged = unlogged,
            Err(failure) => tracing::info!("some files may be sent to a vault again: {}", failure.message),
        }
    }

    /// Looks for the uploads that were not confirmed. Whole packs are logged, and the remains of cut files are deleted.
    pub(super) async fn settle_doubts(&self) -> Result<()> {
        let packs = self.state().unlogged.doubtful_packs.clone();
        for pack in packs {
            let store = self.marked_store().await?;
            let path = pack.name.pack_path();
            let last_byte = pack.file_bytes() - 1..pack.file_bytes();

            let is_whole = store.get_range(&path, last_byte).await?.is_some();
            if !is_whole {
                // A key that may not delete must not stop the uploads. `--tidy` finds such a leftover.
                let _ = store.delete_with(Permit::because(Reason::NoOriginal), &path).await;
            }

            let unlogged = &mut self.state().unlogged;
            unlogged.doubtful_packs.retain(|other| other.name != pack.name);
            if is_whole {
                unlogged.news.added.push(pack);
            }
        }

        let log_names = self.state().unlogged.doubtful_logs.clone();
        for name in log_names {
            let is_cut =
                self.state().catalog.unreadable().any(|entry| entry == (name, Unreadable::Incomplete));
            if is_cut && let Err(failure) = self.delete_log_file(name).await {
                tracing::info!("a cut log file stays in a vault: {}", failure.message);
            }
            self.state().unlogged.doubtful_logs.remove(&name);
        }
        Ok(())
    }
}
