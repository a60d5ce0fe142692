//! Reads and writes a vault's log, and keeps what was read in the database.

use crate::HasVaults as _;
use crdt::id::AlbumId;
use crdt::keys::{Certificate, KeyPair};
use crdt::op::Op;
use futures_util::StreamExt;
use messages::{Code, Failure};
use node::invitations::links::distrusted_links;
use node::space::IfUnreadable;
use node::space::Space;
use rand::rngs::OsRng;
use remote::Store;
use vault_format::{Catalog, Claim, LogFile, Marker, Name, Survey, Unreadable, Writer};

use crate::files::{Folders, Found, list};
use crate::unlogged::Unlogged;
use crate::{Result, Vault, opening};
use node::common::blocking;
use node::invitations::links::{LinkState, links_of};
use node::run::{Node, clock_ms};

/// The database's space of the log files that were read.
pub(crate) const FILES: Space<(crate::Key, [u8; 32]), LogFile> =
    Space::json("vault-logs", IfUnreadable::Remade);
const READS_AT_ONCE: usize = 4;
/// Ops are sorted and handed to the album when they have this many bytes.
const BATCH_BYTES: usize = 32 << 20;
/// The loop takes this many bytes of them at once.
const TURN_BYTES: usize = 256 << 10;

/// An op's text, with its Lamport clock and its file.
type ReadOp = (u64, Name, String);

/// What each vault of an album had when its log was last read. For code that has no node.
pub(crate) fn stored_surveys(db: &store::Db, album: &crdt::Album) -> Vec<Survey> {
    let mut files_by_vault = std::collections::BTreeMap::<crate::Key, Vec<LogFile>>::new();
    for ((vault, _), file) in FILES.scan(db, &album.id()) {
        files_by_vault.entry(vault).or_default().push(file);
    }

    let survey_of = |files: Vec<LogFile>| Survey::new(&Catalog::new(album.id(), files), album);
    files_by_vault.into_values().map(survey_of).collect()
}

/// Opens the log file that was found, if one was.
pub(super) async fn open_file(
    name: Name,
    file: Option<Vec<u8>>,
    key: Option<vault_format::Key>,
    readers: Vec<KeyPair>,
) -> Result<(LogFile, Vec<Op>), Unreadable> {
    let file = file.ok_or(Unreadable::Incomplete)?;
    blocking(move || LogFile::open(name, &file, key, &readers)).await
}

pub(super) fn require_room(catalog: &Catalog) -> Result<()> {
    if catalog.is_full() {
        return Err(Failure::new(Code::TooLarge, "the vault's log is too large to read", "make a new vault"));
    }
    Ok(())
}

/// The devices that may be members' without having written to the album. A successor's members have written to its archives.
fn known_certificates(node: &Node, album: AlbumId) -> Vec<Certificate> {
    let mut known: Vec<_> = node.known_devices.values().map(|device| device.certificate.clone()).collect();
    let archives: Vec<_> = node.archives_of(album).iter().filter_map(|id| node.engine.album(id)).collect();

    known.extend(archives.iter().flat_map(|archive| archive.certificates()));
    known
}

impl Vault {
    pub(super) async fn load(&self) -> Result<()> {
        let load = || async {
            let (db, album) = (self.handle.with(|node| node.db().clone()).await?, self.album);
            let vault = (album, self.id);
            let (catalog, unlogged) = blocking(move || {
                let files = FILES.scan(&db, &vault).into_iter().map(|(_, file)| file);
                (Catalog::new(album, files), Unlogged::load(&db, vault))
            })
            .await;
            self.state().stored_unlogged = unlogged.clone();
            self.state().unlogged = unlogged;

            // `status` must not count a deleted vault, although it may end before the vault's turn for a visit.
            if self.is_gone_from_its_disk().await && !self.record().is_gone {
                self.remember(|choices| choices.record.is_gone = true).await;
            }
            let is_gone = self.record().is_gone;
            self.state().progress.is_gone = is_gone;

            self.state().stored = catalog.files().keys().copied().collect();
            self.state().catalog = catalog;
            self.take_stock().await?;

            // Nor must it count the photos of a vault that has lost its packs.
            if self.lacks_sampled_pack().await {
                Box::pin(self.account_for_missing_photos()).await?;
            }
            Ok::<_, messages::Failure>(())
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
        let (db, vault) = (self.handle.with(|node| node.db().clone()).await?, self.key());
        let write = move || {
            let key = |name: &Name| (vault, name.0.0);
            let puts = files
                .values()
                .filter(|file| !stored.contains(&file.name))
                .filter_map(|file| FILES.put_if_it_fits(&key(&file.name), file));
            let gone = stored.iter().filter(|name| !files.contains_key(name));
            let writes: Vec<_> = puts.chain(gone.map(|name| FILES.delete(&key(name)))).collect();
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
            if let Err(failure) = opening::require_marker(&store, Some(self.album)).await {
                return Err(self.explain_missing_marker(&store, failure).await);
            }
            self.state().progress.has_seen_marker = true;
        }
        Ok(store)
    }

    /// A place that still has this vault's log files is no empty mount point and no other vault: only its marker is damaged.
    async fn explain_missing_marker(&self, store: &Store, failure: Failure) -> Failure {
        if failure.retry_after_ms.is_some() {
            return failure;
        }
        let Ok(listing) = list(store, &Folders::default().log).await else { return failure };
        if !listing.names().any(|name| self.state().catalog.files().contains_key(&name)) {
            let state = &mut *self.state();
            state.progress.is_gone |= !state.settings.place.is_folder();
            return failure;
        }

        let message =
            format!("the {} of the vault at {} is missing or damaged", Marker::PATH, store.address());
        Failure::new(Code::Damaged, message, "\0/vaults --check writes it again")
    }

    pub(super) async fn me(&self) -> Result<engine::Me> {
        let me = self.handle.with(|node| node.engine.me().cloned()).await?;
        me.ok_or_else(|| Failure::new(Code::Auth, "nobody is logged in", "\0/login NAME"))
    }

    pub(super) fn link_key(&self) -> Option<KeyPair> {
        self.state().settings.link.map(|seed| KeyPair::from_seed(&seed.0))
    }

    async fn list_log(&self, store: &Store) -> Result<()> {
        self.state().progress.has_seen_marker = false;
        let known_folders = self.state().progress.folders.clone();
        let mut listing = list(store, &known_folders.clone().unwrap_or_default().log).await?;

        // A sync program may have made a second log folder. A server is asked about that only if there is a reason.
        let may_have_variants = {
            let state = self.state();
            let is_first_read = known_folders.is_none() && state.catalog.files().is_empty();
            let lacks_files = !state.catalog.missed_in(&state.catalog.lengths_in(&listing)).is_empty();
            state.settings.place.is_folder() || is_first_read || lacks_files
        };
        if may_have_variants {
            let folders = Folders::find(store).await;
            if folders.log != known_folders.unwrap_or_default().log {
                listing = list(store, &folders.log).await?;
            }
            self.state().progress.folders = Some(folders);
        }

        let missed = {
            let catalog = &self.state().catalog;
            catalog.missed_in(&catalog.lengths_in(&listing))
        };
        if listing.is_empty() || !missed.is_empty() {
            self.marked_store().await?;
        }
        for (name, bytes) in missed {
            // A file that gives an error is as good as missing.
            if let Ok(Some(_)) = store.get_range(&name.log_path(), bytes - 1..bytes).await {
                listing.add(name.log_path(), Some(bytes));
            }
        }

        let state = &mut *self.state();
        let has_other_files = state.catalog.note_listing(state.catalog.lengths_in(&listing));
        let has_other_paths = listing != state.progress.log_listing;
        let had_read_error = std::mem::take(&mut state.progress.had_read_error);
        if has_other_files || has_other_paths || had_read_error {
            state.catalog.try_again();
            state.progress.done = None;
        }
        state.progress.log_listing = listing;
        Ok(())
    }

    /// Reads a log file from the first of its paths that has it, and notes the bad ones for repair.
    async fn read_file(
        &self,
        store: &Store,
        name: Name,
        key: Option<vault_format::Key>,
        readers: &[KeyPair],
    ) -> Result<Result<(LogFile, Vec<Op>), Unreadable>> {
        let paths = self.state().progress.log_listing.paths_to_try(&name, None);
        let found = Found::log_file(store, name, paths).await?;
        {
            let progress = &mut self.state().progress;
            progress.had_read_error |= found.whole.is_none() && found.failure.is_some();
            progress.bad_log_paths.extend(found.bad_paths);
        }

        Ok(open_file(name, found.whole, key, readers.to_vec()).await)
    }

    pub(super) async fn read_log(&self) -> Result<()> {
        if self.handle.with(|node| node.is_revoked()).await? {
            let message = "this device was revoked, so it no longer uses the vault";
            return Err(Failure::new(
                Code::Denied,
                message,
                "its albums stay here to be read; \0/export saves them",
            ));
        }

        let store = self.store()?;
        self.list_log(&store).await?;
        let root = self.handle.vaults().shared.lock().root.clone();

        // A visit that began before the key was lent may have found files closed since.
        if root.is_some() {
            self.state().catalog.try_closed_again();
        }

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
                let reading = self.read_file(&store, name, key, &readers);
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
                require_room(&state.catalog)?;
                // Its key may have come while it was on its way.
                if file.is_ok() || key == state.catalog.key_of(&name) {
                    state.catalog.note_read(name, file, op_count);
                }
                state.progress.done = None;
            }
        }
        self.store_catalog().await?;
        let now = clock_ms();
        self.state().progress.read_at = Some(now);
        if self.choices().read.is_none_or(|at| now.abs_diff(at) > vault_format::DAY_MS / 24) {
            self.remember(|choices| choices.read = Some(now)).await;
        }
        Ok(())
    }

    /// Hands ops to the album in small turns, as far as the catalog lets it take them.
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
            self.note_use();
            self.handle
                .with(move |node| {
                    let now = node.now();
                    node.engine.receive_without_peer(now, album, texts)
                })
                .await?;
        }
        Ok(())
    }

    pub(super) async fn name_stray_packs(&self) -> Result<()> {
        let files = self.state().files.clone();
        let strays = self.survey().stray_packs(&files);
        if !strays.is_empty() {
            let listing = list(&self.store()?, &Folders::default().packs).await?;
            let there = strays.iter().filter(|pack| listing.has(&pack.name.pack_path(), pack.file_bytes()));
            let added = &mut self.state().unlogged.news.added;
            added.retain(|pack| strays.iter().all(|stray| stray.name != pack.name));
            added.extend(there.map(|pack| vault_format::Pack::clone(pack)));
        }
        Ok(())
    }

    /// False if more has come since these were read.
    fn forget_news(&self, told: &vault_format::PackNews) -> bool {
        let news = &mut self.state().unlogged.news;
        let is_all = news == told;
        if is_all {
            *news = Default::default();
        }
        is_all
    }

    /// Writes all that the log lacks. Returns whether this device is a member's.
    pub(super) async fn write_log(&self) -> Result<bool> {
        let (me, mut has_written) = (self.me().await?, false);
        self.handle.wait_for_news_from_central().await;

        loop {
            let id = self.album;
            let read_readers = move |node: &mut Node| {
                let distrusted = node.engine.album(&id).map(|album| distrusted_links(node, album));
                (
                    known_certificates(node, id),
                    node.engine.exclusions().clone(),
                    distrusted.unwrap_or_default(),
                )
            };
            let (known, exclusions, distrusted) = self.handle.with(read_readers).await?;
            let (certificate, now) = (me.author.certificate.clone(), clock_ms());
            let claim =
                self.link_key().map(|key| Claim::new(&key, self.album, &certificate, me.name.clone()));
            let copied = self.with_album(|album, state| {
                (album.clone(), state.catalog.clone(), state.unlogged.news.clone())
            });
            let (album, catalog, news) = copied.await?;
            let plan = blocking(move || {
                let is_shut_out = |device: &Certificate| exclusions.covers(id, device.user(), device.device);
                let is_member = vault_format::is_member(&album, &certificate);

                // Whoever has made a link or has come in by it can read by its key.
                let mut all = links_of(&album);
                all.retain(|link| !distrusted.contains(&link.stated.fact.key));
                let keys = |states: &[LinkState]| {
                    all.iter()
                        .filter(|it| states.contains(&it.state) && now < it.stated.fact.until)
                        .map(|it| it.stated.fact.key)
                        .collect()
                };
                let (links, ended_links) =
                    (keys(&[LinkState::Open]), keys(&[LinkState::Used, LinkState::Closed]));
                let writer = Writer {
                    certificate,
                    known,
                    links,
                    ended_links,
                    claim,
                    now,
                    merge_at: vault_format::MERGE_AT,
                };

                // A device that is shut out itself would seal the file for everybody else, and write it again and again.
                if is_shut_out(&writer.certificate) {
                    return (None, false, news);
                }

                let survey = Survey::new(&catalog, &album);
                let draft = survey.next_log(&album, &writer, &news, &is_shut_out);
                (draft.or_else(|| survey.next_removal_notice(&album, &writer.certificate)), is_member, news)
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
            self.put_log_file(file.name, bytes).await?;
            if !file.log.ops.is_empty() {
                self.note_use();
            }
            self.state().catalog.insert(file);
            has_written = true;
        }
    }
}
