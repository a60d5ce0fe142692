//! Reads and writes the vaults of the albums here. The crate `vault-format` has the rules, and `remote` the storage.
//!
//! This file runs a [`Vault`] for each that `settings` names; a `library` gives each album one. A vault's first task makes *visits*
//! when the `schedule` says so: `log` reads and writes the log, `copies` keeps it twice, `sending` uploads, `invitees` lets people
//! in, and `deleting` deletes. Its second task is `fetching`, and its third `checking`. `rescuing` gets the most out of damaged packs.
//! `searching` and `opening` begin the use of a place. `status` and `health` tell people. `rehearsal` shows that a restore works.
//! `passing` sends what only another vault has. `household_turn` and `household_keys` are for homes that share a computer.
//! `own_albums` finds the user's further albums in a library. `spare_settings` keeps the settings outside the database too.
//! `trust` says which vaults count as a copy, and `succession` how they go on when an album is continued.
//! `account_file` has what a library keeps besides the albums. It and `spare_key` are `sealed` files.
//! `told_vaults` tells the user's other computers what the vaults have, and `feature` plugs it all into the node.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

mod account_file;
mod account_upkeep;
mod checking;
mod copies;
mod deleting;
mod feature;
mod fetching;
mod files;
mod health;
mod household_keys;
mod household_turn;
mod invitees;
mod library;
mod log;
mod opening;
mod own_albums;
mod own_photos;
mod pack_sizes;
mod passing;
mod rehearsal;
mod rescuing;
mod schedule;
mod sealed;
mod searching;
mod sending;
mod settings;
mod spare_key;
pub mod spare_settings;
mod standstill;
mod status;
mod stock;
mod storage;
mod succession;
mod told_vaults;
mod trust;
mod unlogged;
mod visiting;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use crdt::id::{AlbumId, VaultId};
use crdt::keys::KeyPair;
use engine::{Engine, VaultStock};
use messages::Failure;
use node::space::{AnySpace as _, Plain as _};
use node::space::{IfUnreadable, Space};
use parking_lot::Mutex;
use tokio_util::task::AbortOnDropHandle;

pub use account_file::{AccountFile, KeptAccount, SettingValues};
pub use account_upkeep::{HomeSettings, update_account_files};
pub use feature::HasVaults;
pub use files::patiently;
pub use health::VaultHealth;
pub use household_keys::update_spare_keys_if_due;
pub use library::Library;
pub use opening::Site;
pub use own_albums::{Effort, search_for_own_albums};
pub use rehearsal::album_of;
pub use rehearsal::{Rehearsal, RehearsedFolder, rehearse_in_folder};
pub use searching::Search;
pub use settings::{Choices, shared_vaults};
pub use spare_key::SpareKey;
pub use status::{VaultReader, VaultState, VaultStatus};
pub use succession::{continued_place, marker_at};
pub use visiting::Vault;

use node::common::WholeHome;
use node::run::Handle;
use schedule::Pace;
use settings::Settings;
use storage::Storage;

type Result<T, E = Failure> = std::result::Result<T, E>;
pub(crate) type Key = (AlbumId, VaultId);

/// What this home remembers of each vault.
pub(crate) const CHOICES: Space<Key, Choices> = Space::json("vaults", IfUnreadable::Absent);
/// Time between two looks at the albums in memory.
const TICK: Duration = Duration::from_millis(500);

/// All vaults of this home. Clones share them.
#[derive(Clone)]
pub struct Vaults {
    shared: Arc<Mutex<Shared>>,
    partners: Arc<told_vaults::Partners>,
}

#[derive(Default)]
struct Shared {
    choices: BTreeMap<Key, Choices>,
    running: BTreeMap<Key, (Arc<Vault>, AbortOnDropHandle<()>)>,
    libraries: BTreeMap<VaultId, Library>,
    /// By [`Storage::key_of`].
    storages: BTreeMap<String, Arc<Storage>>,
    /// The account's main key, while a command lends it.
    root: Option<KeyPair>,
    /// Held while choices are stored, so that older ones cannot overtake newer ones.
    storing: Arc<tokio::sync::Mutex<()>>,
    /// By library: the last update of the household's keys, locked during an update, and why it has failed.
    key_updates: Arc<tokio::sync::Mutex<BTreeMap<VaultId, household_keys::LastUpdate>>>,
    key_failures: BTreeMap<VaultId, Failure>,
    searches: own_albums::Searches,
    home_settings: Option<HomeSettings>,
    kept_settings: Option<SettingValues>,
    /// Held while account files are written or deleted.
    account_turn: Arc<tokio::sync::Mutex<()>>,
    has_started: bool,
    has_ended: bool,
}

/// While it lives, the vaults also read their logs with the account's main key.
pub struct LentRoot(Vaults);

impl Drop for LentRoot {
    fn drop(&mut self) {
        self.0.shared.lock().root = None;
    }
}

impl Vaults {
    pub fn load(db: &store::Db) -> Self {
        let choices = CHOICES.scan(db, &()).into_iter();
        let libraries = library::LIBRARIES.scan(db, &()).into_iter();

        let shared = Shared {
            choices: choices.collect(),
            libraries: libraries.collect(),
            searches: own_albums::Searches::load(db),
            ..Shared::default()
        };
        Vaults { shared: Arc::new(Mutex::new(shared)), partners: Arc::default() }
    }

    /// The places that take all albums.
    pub fn libraries(&self) -> Vec<Library> {
        self.shared.lock().libraries.values().cloned().collect()
    }

    /// Tells by space and key which values of the database may have a secret of the household. Those are all that name a place,
    /// except for the vaults of single albums that are in use outside the libraries.
    pub fn values_of_household(&self) -> impl Fn(&str, &[u8]) -> bool + use<> {
        let libraries = self.libraries();
        let is_own = |vault: &Arc<Vault>| {
            libraries.iter().all(|library| !library.place.address.contains(&vault.place().address))
        };
        let own_keys: Vec<Vec<u8>> =
            self.all().into_iter().filter(is_own).map(|vault| vault.key().to_stored()).collect();

        move |space: &str, key: &[u8]| {
            space == library::LIBRARIES.name()
                || (space == CHOICES.name() && own_keys.iter().all(|own| own != key))
        }
    }

    /// Lends the account's main key. It opens the log files that were written before this computer joined the account.
    pub fn lend_root(&self, root: KeyPair) -> LentRoot {
        self.shared.lock().root = Some(root);
        for vault in self.all() {
            vault.state().catalog.try_closed_again();
        }
        LentRoot(self.clone())
    }

    /// All vaults that this machine uses.
    pub fn all(&self) -> Vec<Arc<Vault>> {
        self.shared.lock().running.values().map(|(vault, _)| vault.clone()).collect()
    }

    /// Whether the vaults have started, and each has told what was new at `since_ms`.
    pub(crate) fn are_read_lately(&self, since_ms: u64) -> bool {
        let has_started = self.shared.lock().has_started;
        has_started && self.all().iter().all(|vault| vault.is_read_lately(since_ms))
    }

    /// The vaults of an album that this machine uses.
    pub fn of(&self, album: AlbumId) -> Vec<Arc<Vault>> {
        let keys = (album, VaultId([0; 16]))..=(album, VaultId([u8::MAX; 16]));
        self.shared.lock().running.range(keys).map(|(_, (vault, _))| vault.clone()).collect()
    }

    /// Whether an album may have a vault. It can be asked while none runs.
    pub(crate) fn may_take(&self, album: &crdt::Album) -> bool {
        let shared = self.shared.lock();

        !shared.libraries.is_empty()
            || shared.choices.keys().any(|(id, _)| *id == album.id())
            || !shared_vaults(album).is_empty()
    }

    /// Waits until all know what earlier runs have read. It asks no storage.
    pub async fn loaded(&self) -> Result<()> {
        for vault in self.all() {
            vault.load().await?;
        }
        Ok(())
    }

    /// The same for the vaults of one album.
    pub async fn loaded_for(&self, album: AlbumId) -> Result<()> {
        for vault in self.of(album) {
            vault.load().await?;
            for former in vault.former_vaults() {
                former.load().await?;
            }
        }
        Ok(())
    }

    fn choices(&self, key: Key) -> Choices {
        self.shared.lock().choices.get(&key).cloned().unwrap_or_default()
    }

    /// Changes a vault's choices without a write. The change is stored with the next one that is worth a write.
    fn change_in_memory(&self, key: Key, change: impl FnOnce(&mut Choices)) {
        change(self.shared.lock().choices.entry(key).or_default());
    }

    fn follow_albums(
        &self,
        handle: &Handle,
        engine: &mut Engine,
        current_album: Option<AlbumId>,
        now: u64,
        _: WholeHome,
    ) {
        let shared = &mut *self.shared.lock();
        let me = engine.me().map(|me| me.author.user()).filter(|_| !shared.has_ended);
        let wanted = me.map(|me| succession::wanted_vaults(shared, engine, &me)).unwrap_or_default();
        let paces = paces_of(&wanted, &shared.choices, current_album);

        shared.running.retain(|key, (vault, _)| {
            let stays = wanted.get(key).is_some_and(|settings| vault.follow(settings));
            if !stays {
                vault.retire();
                engine.set_vault(key.0, key.1, None);
            }
            stays
        });
        for (key, settings) in wanted {
            if let Some((vault, _)) = shared.running.get(&key) {
                vault.set_pace(paces[&key]);
                continue;
            }

            engine.set_vault(key.0, key.1, Some(VaultStock::default()));
            let storage = shared.storages.entry(Storage::key_of(&settings.place.address)).or_default();
            let vault = Arc::new(Vault::new(handle.clone(), key, settings, storage.clone()));
            vault.set_pace(paces[&key]);

            let task = AbortOnDropHandle::new(platform::tasks::spawn(vault.clone().run()));
            shared.running.insert(key, (vault, task));
        }
        // A grant has only a hash of the root key. All writers learn the key from an op, and need it for the recovery words.
        let Some(me) = me else { return };
        let unintroduced = engine.albums().filter(|album| {
            !shared_vaults(album).is_empty()
                && album.lists(&me)
                && album.certificates().all(|it| it.user() != me)
        });
        for album in unintroduced.map(crdt::Album::id).collect::<Vec<_>>() {
            if let Err(error) = engine.edit(now, album, Vec::new(), Vec::new()) {
                tracing::debug!(%error, "the members are not told this user's key");
            }
        }
    }
}

/// Ranks the vaults of each storage by their last use. Those of the current album come first.
fn paces_of(
    vaults: &BTreeMap<Key, Settings>,
    choices: &BTreeMap<Key, Choices>,
    current_album: Option<AlbumId>,
) -> BTreeMap<Key, Pace> {
    let mut by_storage = BTreeMap::<String, Vec<Key>>::new();
    for (key, settings) in vaults {
        by_storage.entry(Storage::key_of(&settings.place.address)).or_default().push(*key);
    }

    let mut paces = BTreeMap::new();
    for mut keys in by_storage.into_values() {
        keys.sort_by_key(|key| {
            let used_at = choices.get(key).map_or(0, |choices| choices.used);
            std::cmp::Reverse((Some(key.0) == current_album, used_at))
        });

        for (rank, key) in keys.iter().enumerate() {
            paces.insert(*key, Pace::of_rank(rank, keys.len()));
        }
    }
    paces
}

/// Starts and stops vaults as the albums and the user's choices say now.
pub async fn refresh(handle: &Handle) -> Result<()> {
    let follow = |node: &mut node::run::Node| {
        let Some(whole_home) = node.whole_home() else { return Vec::new() };
        let handle = node.handle.clone();
        let me = node.engine.me().map(|me| me.author.user());
        let handed_on = me
            .map(|me| succession::hand_on(&mut handle.vaults().shared.lock(), &node.engine, &me))
            .unwrap_or_default();

        // These are queued at once, so that no visit can store a former vault's mark before the continued vault's place.
        for key in &handed_on {
            node.queue(CHOICES.put(key, &handle.vaults().choices(*key)));
        }

        let (now, current_album) = (node.now(), node.current_album);
        handle.vaults().follow_albums(&handle, &mut node.engine, current_album, now, whole_home);
        handed_on
    };

    // A visit may have been about to store older choices.
    for key in handle.with(follow).await? {
        remember(handle, key, |_| {}).await;
    }
    Ok(())
}

/// Changes what the user has chosen for a vault, durably.
pub async fn choose(handle: &Handle, key: Key, change: impl FnOnce(&mut Choices)) -> Result<()> {
    handle.vaults().change_in_memory(key, change);
    store_choices(handle, key).await?;
    spare_settings::update(handle, None).await;
    refresh(handle).await
}

/// Notes something that a vault has found out. A full disk must not keep the vault from working, since freeing needs it.
async fn remember(handle: &Handle, key: Key, change: impl FnOnce(&mut Choices)) {
    handle.vaults().change_in_memory(key, change);
    if let Err(failure) = store_choices(handle, key).await {
        tracing::info!("the state of a vault is not stored: {}", failure.message);
    }
}

async fn store_choices(handle: &Handle, key: Key) -> Result<()> {
    let storing = handle.vaults().shared.lock().storing.clone();
    let _turn = storing.lock().await;

    handle.commit(CHOICES.put(&key, &handle.vaults().choices(key))).await
}

/// Starts the vaults. They run until the returned task is dropped.
pub(crate) async fn start(handle: Handle) -> Result<impl Future<Output = ()>> {
    struct Running(Handle);
    impl Drop for Running {
        fn drop(&mut self) {
            let mut shared = self.0.vaults().shared.lock();
            shared.has_ended = true;
            shared.running.clear();
        }
    }
    let running = Running(handle);
    spare_settings::update(&running.0, None).await;
    refresh(&running.0).await?;
    running.0.vaults().shared.lock().has_started = true;
    Ok(async move {
        let rehearsing = rehearsal::keep_rehearsing(running.0.clone());
        let _rehearsing = AbortOnDropHandle::new(platform::tasks::spawn(rehearsing));

        while refresh(&running.0).await.is_ok() {
            node::run::rest::sleep_or_rest(4 * TICK).await;
        }
    })
}

/// Whether a vault at this address may be lost with the home. Blocks.
fn is_no_second_disk(address: &remote::Address, home: &std::path::Path) -> bool {
    matches!(address, remote::Address::Folder(folder) if node::custody::is_no_second_disk(folder, home))
}
