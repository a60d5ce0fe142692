//! The request that sends all albums to their vaults, also those of a household. It answers as `sync` does.
//!
//! Effects of `SendToVaults`: part of `sync`.

use vault_sync::HasVaults as _;
use vault_sync::VaultStatus;

use crate::sync::SyncReport;
use commands_core::common::covering;
use commands_core::prelude::*;
use vaults_commands::waiting;
use vaults_commands::waiting::Until;

/// Waits until the vaults of all albums have what this machine is to send. For a node that ends with its command.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SendToVaults {}

impl Command for SendToVaults {
    const NAME: &str = "send-to-vaults";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = SyncReport;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let albums: BTreeSet<AlbumId> = call.node.vaults().all().iter().map(|vault| vault.album()).collect();
        let all = waiting::exchange_all(call.node, albums, Until::Sent, call.progress).await?;

        // All vaults of one place fail alike, and one line says it.
        let mut named = BTreeSet::new();
        let mut failed: Vec<_> = all.into_values().flatten().filter(|vault| vault.error.is_some()).collect();
        failed.extend(send_for_people(call.node, call.progress).await?);
        failed.retain(|vault| named.insert(vault.library.clone().or(vault.place.clone())));

        Ok(SyncReport { synced: failed.is_empty(), vaults: failed, ..SyncReport::default() })
    }
}

/// Waits until each person's home has sent all that it is to send. Returns the vaults that have failed.
async fn send_for_people(node: &Handle, progress_sender: &ProgressSender) -> Result<Vec<VaultStatus>> {
    let mut failed = Vec::new();
    for person in covering::people_of(node).await? {
        // A home that does not answer was named when the vault was added.
        let reply = covering::ask(&person, SendToVaults {}, progress_sender).await;
        if let Ok(report) = reply {
            failed.extend(report.vaults);
        }
    }
    Ok(failed)
}
