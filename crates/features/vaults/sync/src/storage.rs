//! What the vaults on one server or one disk share, so that 200 albums take no more memory and bandwidth than two.

use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use messages::{Code, Failure};
use parking_lot::Mutex;
use platform::machine::StayAwake;
use remote::Address;
use tokio::sync::Semaphore;

/// How many vaults of one storage move packs in one direction at a time.
pub(super) const ROUNDS_AT_ONCE: u32 = 2;
/// For so long one warning stands for all vaults of a storage.
const WARNING_LASTS: Duration = Duration::from_secs(60);

pub(super) struct Storage {
    pub sending: Semaphore,
    pub fetching: Semaphore,
    /// When the last weekly check of one of its vaults began, in ms since 1970.
    pub checked_at: AtomicU64,
    awake: Mutex<Weak<StayAwake>>,
    /// The kind of failure that people were last warned of, and when.
    warned: Mutex<Option<(Code, Instant)>>,
}

impl Default for Storage {
    fn default() -> Self {
        Storage {
            sending: Semaphore::new(ROUNDS_AT_ONCE as usize),
            fetching: Semaphore::new(ROUNDS_AT_ONCE as usize),
            checked_at: AtomicU64::new(0),
            awake: Mutex::default(),
            warned: Mutex::default(),
        }
    }
}

impl Storage {
    /// The same text for all vaults on one server, and for all that are side by side in one folder.
    pub(crate) fn key_of(address: &Address) -> String {
        match address {
            Address::Folder(path) => path.parent().unwrap_or(path).display().to_string(),
            server => server.server_key().unwrap_or_default(),
        }
    }

    /// Whether to warn of a vault's failure. A wrong password fails in all albums at once, and one warning says it.
    pub(crate) fn is_news(&self, failure: &Failure) -> bool {
        let mut warned = self.warned.lock();
        if warned.is_some_and(|(code, at)| code == failure.code && at.elapsed() < WARNING_LASTS) {
            return false;
        }

        *warned = Some((failure.code, Instant::now()));
        true
    }

    /// Keeps the computer from sleeping until the last of these guards is dropped.
    pub(crate) fn stay_awake(&self) -> Arc<StayAwake> {
        let mut shared = self.awake.lock();
        if let Some(guard) = shared.upgrade() {
            return guard;
        }

        let guard = Arc::new(StayAwake::new("sending photos to a vault"));
        *shared = Arc::downgrade(&guard);
        guard
    }
}
