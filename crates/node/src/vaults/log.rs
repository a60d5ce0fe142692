//! Reads and writes a vault's log, and keeps what was read in the database.

use std::collections::BTreeMap;

use crdt::keys::KeyPair;
use crdt::op::Op;
use futures_util::StreamExt;
use messages::{Code, Failure};
use rand::rngs::OsRng;
use remote::Store;
use store::Write;
use vault::{Catalog, Claim, LogFile, Name, Survey, Unreadable, Writer};

use super::{LinkState, Result, Vault, key_bytes, links_of, lock, opening};
use crate::blobs::blocking;
use crate::run::clock_ms;

/// The database's space of the log files that were read.
const FILES: &str = "vault-logs";
const READS_AT_ONCE: usize = 4;
/// Ops are sorted and handed to the album when they have this many bytes.
const BATCH_BYTES: usize = 32 << 20;
/// The loop takes this many bytes of them at once.
const TURN_BYTES: usize = 256 << 10;

/// An op's text, with its Lamport clock and its file.
type ReadOp = (u64, Name, String);

/// The names and lengths in a folder of the vault.
pub(super) async fn list(store: &Store, folder: &str) -> Result<BTreeMap<Name, Option<u64>>> {
    Ok(store
        .list(folder)
        .await?
        .into_iter()
        .filter_map(|it| Some((Name::from_path(&it.name)?, it.bytes)))
        .collect())
}

/// A whole file; `None` if it is missing or too long.
pub(super) async fn get(store: &Store, path: &str, bytes_max: u64) -> Result<Option<Vec<u8>>> {
    match store.get(path, bytes_max).await {
        Err(failure) if failure.code == Code::Damaged => Ok(None),
        other => Ok(other?.map(Vec::from)),
    }
}

pub(super) async fn read_file(
    store: Store,
    name: Name,
    key: Option<vault::Key>,
    readers: Vec<KeyPair>,
) -> Result<Result<(LogFile, Vec<Op>), Unreadable>> {
    let file = get(&store, &name.log_path(), vault::LOG_BYTES_MAX).await?.unwrap_or_default();
    Ok(blocking(move || LogFile::open(name, &file, key, &readers)).await)
}

impl Vault {
    pub(super) async fn load(&self) -> Result<()> {
        let load = || async {
            let (db, album) = (self.handle.with(|node| node.db().clone()).await?, self.album);
            let prefix = key_bytes((album, self.id));
            let catalog = blocking(move || {
                let values = db.scan(FILES, &prefix).unwrap_or_default();
                Catalog::new(album, values.into_iter().filter_map(|(_, it)| serde_json::from_slice(&it).ok()))
            })
            .await;
            self.state().stored = catalog.files().keys().copied().collect();
            self.state().catalog = catalog;
            self.take_stock().await
        };
        self.loaded.get_or_try_init(load).await.copied()
    }

    /// What is not stored is read again at the next start.
    pub(super) async fn store_catalog(&self) -> Result<()> {
        let (files, stored) = {
            let state = self.state();
            (state.catalog.files().clone(), state.stored.clone())
        };
        if files.keys().eq(&stored) {
            return Ok(());
        }
        let (db, prefix) =
            (self.handle.with(|node| node.db().clone()).await?, key_bytes((self.album, self.id)));
        let write = move || {
            let key = |name: &Name| [&prefix[..], &name.0.0].concat();
            let puts = files.values().filter(|file| !stored.contains(&file.name)).filter_map(|file| {
                let value =
                    serde_json::to_vec(&**file).ok().filter(|it| it.len() <= store::VALUE_BYTES_MAX)?;
                Some(Write::Put { space: FILES, key: key(&file.name), value })
            });
            let gone = stored.iter().filter(|name| !files.contains_key(name));
            let writes: Vec<_> =
                puts.chain(gone.map(|name| Write::Delete { space: FILES, key: key(name) })).collect();
            writes
                .chunks(16)
                .try_for_each(|it| db.commit_wait(it.to_vec()))
                .map(|()| files.into_keys().collect())
        };
        match blocking(write).await {
            Ok(names) => self.state().stored = names,
            Err(error) => tracing::info!("a vault's log will be read again: {error}"),
        }
        Ok(())
    }

    /// The storage, if it still has this album's marker. A server is asked once in a visit.
    pub(super) async fn marked_store(&self) -> Result<Store> {
        let store = self.store()?;
        let has_seen = self.state().progress.has_seen_marker;
        if !has_seen || self.place().is_folder() {
            opening::require_marker(&store, Some(self.album)).await?;
            self.state().progress.has_seen_marker = true;
        }
        Ok(store)
    }

    pub(super) async fn me(&self) -> Result<engine::Me> {
        let me = self.handle.with(|node| node.engine.me().cloned()).await?;
        me.ok_or_else(|| Failure::new(Code::Auth, "nobody is logged in", "/login NAME"))
    }

    pub(super) fn link_key(&self) -> Option<KeyPair> {
        self.state().settings.link.map(|seed| KeyPair::from_seed(&seed.0))
    }

    async fn list_log(&self, store: &Store) -> Result<()> {
        self.state().progress.has_seen_marker = false;
        let mut listing = list(store, "log").await?;
        let missed = self.state().catalog.missed_in(&listing);
        if listing.is_empty() || !missed.is_empty() {
            self.marked_store().await?;
        }
        for (name, bytes) in missed {
            if store.get_range(&name.log_path(), bytes - 1..bytes).await?.is_some() {
                listing.insert(name, Some(bytes));
            }
        }
        let mut state = self.state();
        if state.catalog.note_listing(listing) {
            state.catalog.try_again();
            state.progress.done = None;
        }
        Ok(())
    }

    pub(super) async fn read_log(&self) -> Result<()> {
        let store = self.store()?;
        self.list_log(&store).await?;
        let root = lock(&self.handle.vaults.0).root.clone();
        let readers: Vec<_> =
            [self.me().await?.author.device].into_iter().chain(root).chain(self.link_key()).collect();
        let (mut ops, mut bytes) = (Vec::new(), 0);
        loop {
            let (names, op_count) =
                self.with_album(|album, state| (state.catalog.to_read(album), album.op_count())).await?;
            if names.is_empty() && ops.is_empty() {
                break;
            } else if names.is_empty() || bytes >= BATCH_BYTES {
                self.hand_over(std::mem::take(&mut ops)).await?;
                bytes = 0;
                continue;
            }
            let read = |name: Name| {
                let key = self.state().catalog.key_of(&name);
                let reading = read_file(store.clone(), name, key, readers.clone());
                async move { (name, key, reading.await) }
            };
            let mut reads = futures_util::stream::iter(names).map(read).buffer_unordered(READS_AT_ONCE);
            while bytes < BATCH_BYTES
                && let Some((name, key, read)) = reads.next().await
            {
                let state = &mut *self.state();
                let file = read.inspect_err(|_| state.catalog.try_again())?.map(|(file, more)| {
                    bytes += file.bytes as usize;
                    ops.extend(more.iter().map(|op| (op.header.lamport, name, op.bytes().to_owned())));
                    file
                });
                if state.catalog.is_full() {
                    return Err(Failure::new(
                        Code::TooLarge,
                        "the vault's log is too large to read",
                        "make a new vault",
                    ));
                }
                // Its key may have come while it was on its way.
                if file.is_ok() || key == state.catalog.key_of(&name) {
                    state.catalog.note_read(name, file, op_count);
                }
                state.progress.done = None;
            }
        }
        self.store_catalog().await?;
        let (key, now) = ((self.album, self.id), clock_ms());
        self.state().progress.read_at = Some(now);
        if self.handle.vaults.choices(key).read.is_none_or(|at| now.abs_diff(at) > vault::DAY_MS / 24) {
            // A full disk must not keep a vault from being read: freeing needs it.
            let _ = super::choose(&self.handle, key, |it| it.read = Some(now)).await;
        }
        Ok(())
    }

    /// Ops of a writer who turns out to be removed are left out from then on.
    async fn hand_over(&self, mut ops: Vec<ReadOp>) -> Result<()> {
        ops.sort_by_key(|(lamport, ..)| std::cmp::Reverse(*lamport));
        while !ops.is_empty() {
            let mut bytes = 0;
            let fitting = ops.iter().rev().take_while(|(.., text)| {
                bytes += text.len();
                bytes <= TURN_BYTES
            });
            let turn = ops.split_off(ops.len() - fitting.count().max(1));
            let taken = self.with_album(|album, state| {
                turn.into_iter()
                    .rev()
                    .filter(|(_, file, _)| state.catalog.takes_ops(file, album))
                    .map(|it| it.2)
                    .collect()
            });
            let (texts, album) = (taken.await?, self.album);
            self.handle.with(move |node| node.engine.receive_from_vault(node.now(), album, texts)).await?;
        }
        Ok(())
    }

    pub(super) async fn name_stray_packs(&self) -> Result<()> {
        let files = self.state().files.clone();
        let strays = self.survey().stray_packs(&files);
        if !strays.is_empty() {
            let listing = list(&self.store()?, "packs").await?;
            let there = strays.iter().filter(|it| {
                listing.get(&it.name).is_some_and(|bytes| bytes.is_none_or(|bytes| bytes == it.file_bytes()))
            });
            let added = &mut self.state().news.added;
            added.retain(|pack| strays.iter().all(|stray| stray.name != pack.name));
            added.extend(there.map(|pack| vault::Pack::clone(pack)));
        }
        Ok(())
    }

    /// False if more has come since these were read.
    fn forget_news(&self, told: &vault::PackNews) -> bool {
        let news = &mut self.state().news;
        let is_all = news == told;
        if is_all {
            *news = Default::default();
        }
        is_all
    }

    /// Writes all that the log lacks. Returns whether this device is a member's.
    pub(super) async fn write_log(&self) -> Result<bool> {
        let (me, mut has_written) = (self.me().await?, false);
        loop {
            let known = self
                .handle
                .with(|node| node.known_devices.values().map(|it| it.certificate.clone()).collect())
                .await?;
            let (certificate, now) = (me.author.certificate.clone(), clock_ms());
            let claim =
                self.link_key().map(|key| Claim::new(&key, self.album, &certificate, me.name.clone()));
            let copied =
                self.with_album(|album, state| (album.clone(), state.catalog.clone(), state.news.clone()));
            let (album, catalog, news) = copied.await?;
            let plan = blocking(move || {
                let (all, is_member) = (links_of(&album), vault::is_member(&album, &certificate));
                let keys = |states: &[LinkState]| {
                    all.iter()
                        .filter(|it| states.contains(&it.state) && now < it.stated.fact.until)
                        .map(|it| it.stated.fact.key)
                        .collect()
                };
                let (links, ended_links) =
                    (keys(&[LinkState::Open]), keys(&[LinkState::Used, LinkState::Closed]));
                let writer =
                    Writer { certificate, known, links, ended_links, claim, now, merge_at: vault::MERGE_AT };
                (Survey::new(&catalog, &album).next_log(&album, &writer, &news), is_member, news)
            });
            let (draft, is_member, told) = plan.await;
            let Some(draft) = draft else {
                if !self.forget_news(&told) {
                    continue;
                }
                if has_written {
                    self.take_stock().await?;
                }
                return Ok(is_member);
            };
            let device = me.author.device.clone();
            let (file, bytes) = blocking(move || draft.seal(&device, &mut OsRng)).await;
            self.marked_store().await?.put(&file.name.log_path(), bytes.into()).await?;
            self.state().catalog.insert(file);
            has_written = true;
        }
    }
}
