//! Keeps this computer's [`AccountFile`] up to date in each library.

use std::path::PathBuf;
use std::time::Duration;

use crate::HasVaults as _;
use crdt::id::Digest;
use crdt::id::VaultId;
use messages::{Code, Failure};
use node::space::{IfUnreadable, Space};
use serde::{Deserialize, Serialize};

use crate::account_file::{AccountFile, BYTES_MAX, SettingValues, list_paths};
use crate::files::get;
use crate::sealed::{Sealed as _, split};
use crate::{Effort, Library, Result, Vaults};
use node::account::Account;
use node::run::{Handle, Node, clock_ms};
use remote::Place;

/// The database's space of the [`LastTry`] of each library on a server.
pub(crate) const LAST_TRIES: Space<VaultId, LastTry> =
    Space::json("vault-account-files", IfUnreadable::Remade);
/// How long a server is left alone after a try that has worked, and after one that has failed.
const SERVER_PAUSE_MS: u64 = 24 * 60 * 60_000;
const SERVER_RETRY_MS: u64 = 30 * 60_000;

/// How the program that runs the node is set up.
#[derive(Clone)]
pub struct HomeSettings {
    pub file: PathBuf,
    /// Whether the file is that of a household's owner, and this home another person's.
    pub is_housemate: bool,
    pub is_central_chosen: bool,
}

/// Each shell command starts a node, and must not ask a server again.
#[derive(Serialize, Deserialize)]
pub(crate) struct LastTry {
    header: Digest,
    at: u64,
    pause_ms: u64,
}

impl Vaults {
    pub fn use_settings(&self, settings: HomeSettings) {
        self.shared.lock().home_settings = Some(settings);
    }

    pub fn home_settings(&self) -> Option<HomeSettings> {
        self.shared.lock().home_settings.clone()
    }

    /// Says which settings the account files are to have. While that is `None`, none is written.
    pub fn keep_settings(&self, values: Option<SettingValues>) {
        self.shared.lock().kept_settings = values;
    }
}

/// Brings the files up to date, and waits at most this long. The work goes on afterwards, as long as the node runs.
pub async fn update_account_files(handle: &Handle, effort: Effort, wait: Duration) {
    let handle = handle.clone();
    let update = platform::tasks::spawn(async move { Box::pin(update_all(&handle, effort)).await });
    let _ = tokio::time::timeout(wait, update).await;
}

async fn update_all(handle: &Handle, effort: Effort) {
    let turn = handle.vaults().shared.lock().account_turn.clone();
    let _turn = turn.lock().await;

    for library in handle.vaults().libraries() {
        // The visits find out whether the storage is there, and whether this computer may still use it.
        let is_within_reach = handle
            .vaults()
            .all()
            .iter()
            .any(|vault| vault.is_in(&library) && !vault.state().progress.is_away);

        if is_within_reach && let Err(failure) = library.update_account_file(handle, effort).await {
            tracing::info!("the settings are written to a vault later: {}", failure.message);
        }
    }
}

impl Library {
    /// What this computer's file should say now. `None` if this node cannot tell.
    async fn account_file(&self, handle: &Handle) -> Result<Option<(Account, AccountFile)>> {
        let Some(settings) = handle.vaults().shared.lock().kept_settings.clone() else { return Ok(None) };

        let library = self.clone();
        let describe = move |node: &mut Node| {
            let account = node.account.clone().filter(|_| !node.is_revoked())?;
            let file = AccountFile::of(node, &account, &library, settings);
            Some((account, file))
        };
        handle.with(describe).await
    }

    async fn update_account_file(&self, handle: &Handle, effort: Effort) -> Result<()> {
        handle.require_online()?;
        let Some((account, file)) = self.account_file(handle).await? else { return Ok(()) };

        // A folder may be another stick by now, and costs no request.
        if self.place.is_folder() {
            return self.write_account_file(&account, file).await;
        }

        let (id, header) = (self.id, file.header(&account));
        let last = handle.with(move |node| LAST_TRIES.get(node.db(), &id)).await?;

        let is_recent =
            last.is_some_and(|last| last.header == header && clock_ms().abs_diff(last.at) < last.pause_ms);
        if is_recent && effort == Effort::IfDue {
            return Ok(());
        }

        let result = self.write_account_file(&account, file).await;
        let pause_ms = if result.is_ok() { SERVER_PAUSE_MS } else { SERVER_RETRY_MS };
        handle.commit(LAST_TRIES.put(&id, &LastTry { header, at: clock_ms(), pause_ms })).await?;
        result
    }

    async fn write_account_file(&self, account: &Account, mut file: AccountFile) -> Result<()> {
        let paths = outdated_paths(&self.place, account, &file).await?;
        if paths.is_empty() {
            return Ok(());
        }

        // Without its marker, the place may be an empty mount point.
        if Library::marker_at(&self.place).await?.is_none() {
            return Err(Failure::new(Code::Unreachable, "the vault is away", "plug it in"));
        }

        file.at = clock_ms();
        let bytes = file.to_file(&file.header(account).0, account);
        let bytes = bytes
            .ok_or_else(|| Failure::new(Code::Internal, "a file cannot be sealed", "please report this"))?;

        let store = self.place.open()?;
        for path in paths {
            store.put(&path, bytes.clone().into()).await?;
        }
        Ok(())
    }

    /// Whether this library, or the copy of it at `place`, has the file as this computer would write it now.
    pub(super) async fn has_account_file_at(&self, handle: &Handle, place: &Place) -> Result<bool> {
        let Some((account, file)) = self.account_file(handle).await? else { return Ok(true) };

        Ok(outdated_paths(place, &account, &file).await?.len() < file.paths().len())
    }

    /// Deletes the files of all of this user's computers. Call it after [`Library::forget`].
    pub async fn delete_account_files(&self, handle: &Handle) -> Result<()> {
        let turn = handle.vaults().shared.lock().account_turn.clone();
        let _turn = turn.lock().await;
        let Some(user) = handle.with(|node| node.user()).await? else { return Ok(()) };

        let store = self.place.open()?;
        for path in list_paths(&store, &user).await? {
            store.delete_scratch(&path).await?;
        }
        Ok(())
    }
}

/// Those of the file's paths at which it is missing, damaged, or says something else.
async fn outdated_paths(place: &Place, account: &Account, file: &AccountFile) -> Result<Vec<String>> {
    let store = place.open()?;
    let header = file.header(account);

    let mut outdated = Vec::new();
    for path in file.paths() {
        let bytes = get(&store, &path, BYTES_MAX).await?.unwrap_or_default();
        if split::<32>(&bytes).is_none_or(|(stored, _)| *stored != header.0) {
            outdated.push(path);
        }
    }
    Ok(outdated)
}
