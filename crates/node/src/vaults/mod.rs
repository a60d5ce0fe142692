//! Reads and writes the vaults of the albums here. The crate `vault` has the rules, and `remote` the storage.
//!
//! This file runs a [`Vault`] for each that `settings` names. Its one task makes *visits*: `log` reads and writes the log, `sending`
//! uploads, `guests` lets people in, and `deleting` deletes. Its other task is `fetching`. `checking` reads back, `opening` begins
//! the use of a place, and `status` tells people.

mod checking;
mod deleting;
mod fetching;
mod guests;
mod log;
mod opening;
mod sending;
mod settings;
mod status;
mod stock;
mod visiting;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crdt::fact::Role;
use crdt::id::{AlbumId, VaultId};
use crdt::keys::KeyPair;
use engine::{Engine, VaultStock};
use messages::Failure;
use tokio_util::task::AbortOnDropHandle;

pub use guests::{InviteLink, LinkState, keep_until_admitted, links_of};
pub use opening::Site;
pub use settings::{Choices, Place, shared_vaults};
pub use status::{VaultReader, VaultState, VaultStatus};
pub use visiting::Vault;

use crate::run::Handle;
use settings::Settings;

type Result<T, E = Failure> = std::result::Result<T, E>;
type Key = (AlbumId, VaultId);

/// The database's space of the [`Choices`].
const CHOICES: &str = "vaults";
/// Time between two looks at the albums in memory.
const TICK: Duration = Duration::from_millis(500);

/// All vaults of this home. Clones share them.
#[derive(Clone)]
pub struct Vaults(Arc<Mutex<Shared>>);

#[derive(Default)]
struct Shared {
    choices: BTreeMap<Key, Choices>,
    running: BTreeMap<Key, (Arc<Vault>, AbortOnDropHandle<()>)>,
    /// While the account is being recovered.
    root: Option<KeyPair>,
    has_ended: bool,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn key_bytes((album, vault): Key) -> Vec<u8> {
    [&album.0[..], &vault.0].concat()
}

impl Vaults {
    pub(crate) fn load(db: &store::Db) -> Self {
        let choices = db.scan(CHOICES, b"").unwrap_or_default().into_iter().filter_map(|(key, value)| {
            let (album, vault) = key.split_first_chunk()?;
            Some(((AlbumId(*album), VaultId(vault.try_into().ok()?)), serde_json::from_slice(&value).ok()?))
        });
        Vaults(Arc::new(Mutex::new(Shared { choices: choices.collect(), ..Shared::default() })))
    }

    pub(crate) fn all(&self) -> Vec<Arc<Vault>> {
        lock(&self.0).running.values().map(|(vault, _)| vault.clone()).collect()
    }

    /// The vaults of an album that this machine uses.
    pub fn of(&self, album: AlbumId) -> Vec<Arc<Vault>> {
        self.all().into_iter().filter(|vault| vault.album == album).collect()
    }

    /// Waits until all know what earlier runs have read. It asks no storage.
    pub async fn loaded(&self) -> Result<()> {
        for vault in self.all() {
            vault.load().await?;
        }
        Ok(())
    }

    fn choices(&self, key: Key) -> Choices {
        lock(&self.0).choices.get(&key).cloned().unwrap_or_default()
    }

    fn follow_albums(&self, handle: &Handle, engine: &mut Engine, now: u64) {
        let shared = &mut *lock(&self.0);
        let me = engine.me().map(|me| me.author.user()).filter(|_| !shared.has_ended);
        let albums = engine.albums().filter(|_| me.is_some());
        let wanted: BTreeMap<Key, Settings> =
            albums.flat_map(|album| Settings::all(album, &shared.choices)).collect();
        shared.running.retain(|key, (vault, _)| {
            let stays = wanted.get(key).is_some_and(|settings| vault.follow(settings));
            if !stays {
                vault.retire();
                engine.set_vault(key.0, key.1, None);
            }
            stays
        });
        for (key, settings) in wanted {
            shared.running.entry(key).or_insert_with(|| {
                engine.set_vault(key.0, key.1, Some(VaultStock::default()));
                let vault = Arc::new(Vault::new(handle.clone(), key, settings));
                (vault.clone(), AbortOnDropHandle::new(tokio::spawn(vault.run())))
            });
        }
        // A grant has only a hash of the root key. All writers learn the key from an op, and need it for the recovery words.
        let Some(me) = me else { return };
        let unintroduced = engine.albums().filter(|album| {
            !shared_vaults(album).is_empty()
                && album.may(&me, Role::Viewer)
                && album.certificates().all(|it| it.user() != me)
        });
        for album in unintroduced.map(crdt::Album::id).collect::<Vec<_>>() {
            if let Err(error) = engine.edit(now, album, Vec::new(), Vec::new()) {
                tracing::debug!(%error, "the members are not told this user's key");
            }
        }
    }
}

/// Starts and stops vaults as the albums and the user's choices say now.
pub async fn refresh(handle: &Handle) -> Result<()> {
    handle
        .with(|node| {
            let now = node.now();
            node.handle.vaults.follow_albums(&node.handle, &mut node.engine, now);
        })
        .await
}

/// Changes what the user has chosen for a vault, durably.
pub async fn choose(handle: &Handle, key: Key, change: impl FnOnce(&mut Choices)) -> Result<()> {
    let choices = {
        let mut shared = lock(&handle.vaults.0);
        let choices = shared.choices.entry(key).or_default();
        change(choices);
        choices.clone()
    };
    handle.keep_json(CHOICES, &key_bytes(key), &choices).await?;
    refresh(handle).await
}

/// Starts the vaults. They run until the returned task is dropped.
pub(crate) async fn start(handle: Handle) -> Result<impl Future<Output = ()>> {
    struct Running(Handle);
    impl Drop for Running {
        fn drop(&mut self) {
            let mut shared = lock(&self.0.vaults.0);
            shared.has_ended = true;
            shared.running.clear();
        }
    }
    let running = Running(handle);
    refresh(&running.0).await?;
    Ok(async move {
        while refresh(&running.0).await.is_ok() {
            crate::run::sleep_to_beat(4 * TICK).await;
        }
    })
}

/// Waits until nothing is being freed. Nothing is freed until the result is dropped.
pub async fn pause_freeing(handle: &Handle) -> Result<impl Send + use<>> {
    Ok(handle.with(|node| node.keep.pause()).await?.await)
}
