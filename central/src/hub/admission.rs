//! Keeps the allow list (`crate::allow`) of a running central up to date with its file. `server.rs` starts [`follow_allow_list`].
//! The list is enforced by `State::check_allowed`.

use std::path::{Path, PathBuf};
use std::time::Duration;

use tokio::time::sleep;

use super::Hub;
use crate::account_log::TARGET;
use crate::allow::{AllowError, AllowList, read_bytes};

/// How often the file is read. Its content is compared, because its time can stay the same when it is replaced.
const READ_INTERVAL: Duration = Duration::from_secs(1);
/// How long a changed file must stay the same. An editor may empty the file before it writes it, and that must not end all sessions.
const SETTLING_TIME: Duration = Duration::from_millis(200);

type Reading = Result<Vec<u8>, AllowError>;

/// Applies each change of the list's file, until the central stops. `list` is the one in force.
pub(crate) async fn follow_allow_list(hub: Hub, list: AllowList) {
    tokio::select! {
        _ = hub.core.stop.wait() => {}
        _ = apply_changes(&hub, list.path(), Ok(list.bytes().to_vec())) => {}
    }
}

/// Returns only if the runtime is shutting down.
async fn apply_changes(hub: &Hub, path: &Path, mut last_reading: Reading) -> Option<()> {
    loop {
        sleep(READ_INTERVAL).await;
        let reading = read(path.to_owned()).await?;
        if reading == last_reading {
            continue;
        }

        sleep(SETTLING_TIME).await;
        if read(path.to_owned()).await? != reading {
            continue;
        }

        match &reading {
            Ok(bytes) => hub.enforce_allow_list(AllowList::parse(path, bytes.clone())),
            Err(error) => {
                tracing::warn!(target: TARGET, "{error}; the names that were read last stay in force")
            }
        }
        last_reading = reading;
    }
}

async fn read(path: PathBuf) -> Option<Reading> {
    tokio::task::spawn_blocking(move || read_bytes(&path)).await.ok()
}

impl Hub {
    /// Admits only the names on this list from now on. All other accounts lose their sessions and their relayed connections.
    pub(crate) fn enforce_allow_list(&self, list: AllowList) {
        let path = list.path().to_owned();
        let names = list.names().len();
        if let Some(mistake) = list.first_mistake() {
            tracing::warn!(target: TARGET, "a line of the allow list {path:?} admits nobody: {mistake}");
        }
        if names == 0 {
            tracing::warn!(target: TARGET, "the allow list {path:?} has no names, so nobody can use this central");
        }

        // Only two devices with sessions can open a relayed connection. So the sessions end first, and then none is opened anew.
        let shut_out = self.core.lock().set_allow_list(list);
        if let Some(relay) = &self.relay {
            relay.end_meetings_of(&shut_out.devices);
        }

        let accounts_shut_out = shut_out.account_count;
        tracing::info!(target: TARGET, ?path, names, accounts_shut_out, "allow list read");
    }
}
