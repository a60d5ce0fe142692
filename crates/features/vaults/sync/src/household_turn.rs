//! Has the homes of a household send to a vault one after the other. They have the same files at the same moment, so each would
//! otherwise send all of a shared album.

use std::fs::{File, TryLockError};
use std::path::Path;
use std::time::{Duration, Instant};

use crate::{Result, Vault};
use node::household::Household;

/// A home that takes longer for one round is suspended, and a second copy is the lesser harm.
const WAIT_MAX: Duration = Duration::from_secs(300);
const RETRY: Duration = Duration::from_millis(50);

/// `None` if the folder does not exist, or the lock cannot be had.
async fn lock_file(path: &Path, deadline: Instant) -> Option<File> {
    let file = platform::private::file().create(true).truncate(false).open(path).ok()?;
    loop {
        match file.try_lock() {
            Ok(()) => return Some(file),
            Err(TryLockError::WouldBlock) if Instant::now() < deadline => tokio::time::sleep(RETRY).await,
            Err(_) => return None,
        }
    }
}

impl Vault {
    /// Keeps the other homes from sending to this vault until the file is dropped. `None` without a household.
    pub(super) async fn wait_for_household(&self) -> Result<Option<File>> {
        let home = self.handle.with(|node| node.home.path().to_owned()).await?;
        let folder = Household::of(&home).folder();
        if !folder.exists() || self.count_sendable().await? == 0 {
            return Ok(None);
        }

        // Commands that only look do not wait for a vault that is sending.
        self.stay_awake(true);

        // Whoever is next holds the first lock, so that a home with much to send cannot take turn after turn.
        let deadline = Instant::now() + WAIT_MAX;
        let _next = lock_file(&folder.join(format!(".vault-{}.next", self.id.hex())), deadline).await;
        Ok(lock_file(&folder.join(format!(".vault-{}.turn", self.id.hex())), deadline).await)
    }
}
