//! Asks the storage for a rehearsal. It only lists and gets files.
//!
//! It takes no lock of the vault, so a merge or a purge may delete a file that was listed a moment ago. A fault therefore counts
//! only if a second attempt finds it too, and the log has stayed the same during that attempt.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use crdt::Album;
use crdt::id::{AlbumId, BlobHash};
use crdt::keys::KeyPair;
use messages::{Code, Failure, Progress};
use remote::{Address, Store};
use vault_format::{Catalog, Listing, Marker, Name, Pack, Piece, Salvage};

use super::Rehearsal;
use super::history::{Expected, OpenedLog, Restored};
use super::photos::{Plan, ReadPacks, Share};
use crate::files::{Folders, Found, get, list, patiently};
use crate::log::open_file;
use crate::opening::require_marker;
use crate::storage::ROUNDS_AT_ONCE;
use crate::{Result, Vault};
use node::ProgressSender;
use node::common::blocking;
use node::run::{Handle, clock_ms};

const ATTEMPTS_MAX: usize = 4;

/// All that a rehearsal has found in one vault.
#[derive(Default)]
pub(super) struct Findings {
    pub result: Rehearsal,
    /// Where its share of the photos has ended.
    pub last_pack: Option<Name>,
    pub has_lost_history: bool,
    /// The files that the vault should have given.
    pub lost_files: BTreeSet<BlobHash>,
    /// The packs that should have given them.
    pub damaged_packs: BTreeSet<Name>,
    /// Those of the log files that this home has read which need a repair.
    pub damaged_logs: BTreeSet<Name>,
}

impl Findings {
    fn of_missing_album() -> Self {
        let fault = Some("the whole album".to_owned());
        let result = Rehearsal { at: clock_ms(), is_missing: true, fault, ..Rehearsal::default() };

        Findings { result, has_lost_history: true, ..Findings::default() }
    }
}

pub(super) struct Reader<'a> {
    handle: &'a Handle,
    store: Store,
    album: AlbumId,
    /// `None` if this home does not use the vault.
    vault: Option<&'a Vault>,
    /// `None` for the monthly rehearsal.
    person: Option<&'a ProgressSender>,
    read_packs: ReadPacks,
    /// The log files and packs that were bad at one of their paths.
    bad_files: BTreeSet<Name>,
    /// Those of them for which the disk gave an error.
    failed_files: BTreeSet<Name>,
    bytes_read: u64,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(
        handle: &'a Handle,
        store: Store,
        album: AlbumId,
        vault: Option<&'a Vault>,
        person: Option<&'a ProgressSender>,
    ) -> Self {
        let (read_packs, bad_files, failed_files) = Default::default();
        Reader { handle, store, album, vault, person, read_packs, bad_files, failed_files, bytes_read: 0 }
    }

    /// `previews_only` says that the vault is not meant to have originals.
    pub(crate) async fn rehearse(mut self, share: Share, previews_only: bool) -> Result<Findings> {
        for attempt in 0..ATTEMPTS_MAX {
            // This comes first, so that all that is expected was in the vault before the listing.
            let expected = self.expected(previews_only).await?;
            let log_listing = self.list_log().await?;
            if log_listing.is_empty() {
                return Ok(Findings::of_missing_album());
            }

            let found = Box::pin(self.attempt(expected, &log_listing, share.clone())).await?;

            // What is merely not stored yet may be on its way, so a running visit gets one chance to bring it.
            if found.result.fault.is_none() && (found.result.shortfall.is_none() || attempt > 0) {
                return Ok(found);
            }

            // A visit that has deleted a file says so in the log before it ends.
            if let Some(vault) = self.vault {
                drop(vault.turn.lock().await);
            }
            if attempt > 0 && self.list_log().await? == log_listing {
                return Ok(found);
            }
            self.read_packs.retain(|_, lost| lost.is_empty());
        }
        Err(Failure::new(
            Code::Busy,
            "the vault kept changing while it was read",
            "type \0/rehearse again later",
        ))
    }

    async fn expected(&self, previews_only: bool) -> Result<Expected> {
        if let Some(vault) = self.vault {
            let expected = vault.with_album(move |album, state| Expected {
                album: album.clone(),
                survey: state.survey.clone(),
                log_files: state.catalog.present().cloned().collect(),
                previews_only,
            });
            return expected.await;
        }

        let id = self.album;
        let album = self.handle.with(move |node| node.engine.album(&id).cloned()).await?;
        let album = album.unwrap_or_else(|| Album::empty(id));
        Ok(Expected { album, survey: Arc::default(), log_files: Vec::new(), previews_only })
    }

    /// Fails if neither the vault nor its library is there, as in an empty mount point. The visits report that.
    async fn list_log(&self) -> Result<Listing> {
        let folders = Folders::find(&self.store).await;
        let failure = match patiently(|| list(&self.store, &folders.log)).await {
            Ok(listing) if !listing.is_empty() => return Ok(listing),
            Ok(listing) => match require_marker(&self.store, Some(self.album)).await {
                Ok(_) => return Ok(listing),
                Err(failure) => failure,
            },
            Err(failure) => failure,
        };

        // An error that may pass says nothing about the album's folder.
        let Some(vault) = self.vault else { return Err(failure) };
        let was_gone = vault.state().progress.is_gone;
        let is_gone = if self.is_folder() {
            was_gone || Box::pin(vault.is_gone_from_its_disk()).await
        } else {
            matches!(get(&self.store, Marker::PATH, Marker::BYTES_MAX).await, Ok(None))
        };

        if is_gone && Box::pin(vault.is_library_there()).await {
            Ok(Listing::default())
        } else {
            Err(failure)
        }
    }

    async fn attempt(&mut self, expected: Expected, log_listing: &Listing, share: Share) -> Result<Findings> {
        let me = self.handle.with(|node| node.engine.me().cloned()).await?;
        let me = me.ok_or_else(|| Failure::new(Code::Auth, "nobody is logged in", "\0/login NAME"))?;
        let (main_key, own_device) = (me.author.certificate.root, me.author.certificate.device);

        let log = self.read_log(log_listing, &me.author.device).await?;
        let is_damaged =
            |name: &Name| self.bad_files.contains(name) || !log.catalog.files().contains_key(name);
        let damaged_logs = expected.log_files.iter().map(|file| file.name).filter(is_damaged).collect();

        // `recover` brings no photos of an album that was deleted, or from which the user was removed.
        let is_in_use =
            !expected.album.is_deleted() && vault_format::is_member(&expected.album, &me.author.certificate);

        let folders = Folders::find(&self.store).await;
        let pack_listing = Arc::new(patiently(|| list(&self.store, &folders.packs)).await?);

        let start_of_share = match share {
            Share::Next { last_pack } => last_pack,
            Share::All => None,
        };

        let (album, listing) = (self.album, pack_listing.clone());
        let make_plan = move || {
            let restored = Restored::of(album, log, &main_key);
            let has_lost_history = restored.has_lost_history(&expected)?;
            Ok::<_, Failure>((Arc::new(Plan::new(restored, listing, &share)), expected, has_lost_history))
        };
        let (plan, expected, has_lost_history) = blocking(make_plan).await?;
        self.read_packs_of(&plan, &pack_listing).await?;

        let (last_pack, read, is_folder) = (plan.last_pack, self.read_packs.clone(), self.is_folder());
        let here = self.handle.blobs.clone();
        let judge = move || {
            let on_their_way =
                if is_folder { plan.files_on_their_way(own_device, clock_ms()) } else { BTreeSet::new() };
            plan.judge(&read, &expected, &on_their_way, &here)
        };
        let (mut result, lost_files) = blocking(judge).await;
        result.shortfall.take_if(|_| !is_in_use);
        result.at = clock_ms();
        result.bytes_read = self.bytes_read;
        if has_lost_history {
            result.fault = Some("a part of the album's history".to_owned());
        }

        // As in a check, an error of the disk makes a pack lost only if a person has asked.
        let is_proved = |pack: &Name| self.person.is_some() || !self.failed_files.contains(pack);
        let damaged = self.read_packs.iter().filter(|(_, not_given)| !not_given.is_disjoint(&lost_files));
        let (damaged_packs, doubtful): (BTreeSet<Name>, _) =
            damaged.map(|(name, _)| *name).partition(is_proved);

        // Nothing repairs or remembers a doubtful pack, so the next rehearsal has to read it again.
        let last_pack = if doubtful.is_empty() { last_pack } else { start_of_share };

        Ok(Findings { result, last_pack, has_lost_history, lost_files, damaged_packs, damaged_logs })
    }

    async fn read_log(&mut self, listing: &Listing, device: &KeyPair) -> Result<OpenedLog> {
        let mut catalog = Catalog::new(self.album, []);
        catalog.note_listing(catalog.lengths_in(listing));
        let mut ops = BTreeMap::new();

        // A file that was closed is due again once another one has named its key.
        loop {
            let names = catalog.to_read(&Album::empty(self.album));
            if names.is_empty() {
                return Ok(OpenedLog { catalog, ops });
            }

            for name in names {
                let found =
                    self.find(name, listing.paths_to_try(&name, None), vault_format::LOG_BYTES_MAX).await?;
                let opened = open_file(name, found.whole, catalog.key_of(&name), vec![device.clone()]).await;

                let file = opened.map(|(file, its_ops)| {
                    if file.log.album == self.album {
                        ops.insert(name, its_ops);
                    }
                    file
                });
                catalog.note_read(name, file, 0);

                crate::log::require_room(&catalog)?;
            }
        }
    }

    async fn read_packs_of(&mut self, plan: &Arc<Plan>, listing: &Listing) -> Result<()> {
        loop {
            let (plan, read) = (plan.clone(), self.read_packs.clone());
            let packs = blocking(move || plan.packs_to_read(&read)).await;
            if packs.is_empty() {
                return Ok(());
            }

            let total_bytes = packs.iter().map(|pack| pack.file_bytes()).sum();
            let mut done_bytes = 0;
            let mut undecrypted = None;
            for pack in packs {
                if let Some(person) = self.person {
                    let _ =
                        person.try_send(Progress::new("reading the vault", done_bytes, total_bytes, "bytes"));
                }
                let (name, bytes) = (pack.name, pack.file_bytes());
                done_bytes += bytes;

                // A listing may be stale, so the proper path is tried in any case.
                let mut paths = vec![name.pack_path()];
                paths.extend(listing.paths_to_try(&name, Some(bytes)));

                // One pack is decrypted while the next is read.
                let (found, judged) = tokio::join!(self.find(name, paths, bytes), judge_pack(undecrypted));
                self.read_packs.extend(judged);
                undecrypted = Some((pack, found?));
            }
            self.read_packs.extend(judge_pack(undecrypted).await);
        }
    }

    fn is_folder(&self) -> bool {
        matches!(self.store.address(), Address::Folder(_))
    }

    /// Reads one file within the user's limit on downloads. Fails if it may be whole, but cannot be had now.
    async fn find(&mut self, name: Name, paths: Vec<String>, bytes_max: u64) -> Result<Found> {
        match self.person {
            None => self.handle.running_commands.wait_for_pause().await,
            Some(person) if person.is_closed() => return Err(Rehearsal::stopped()),
            Some(_) => {}
        }
        if self.vault.is_some() {
            self.handle.require_online()?;
        }

        // The limit is meant for all downloads from a storage together, so this takes turns with the others.
        let rate = self.handle.with(|node| node.rate_limits.download).await?;
        let _turns = match self.vault.filter(|_| rate.is_some()) {
            Some(vault) => vault.storage.fetching.acquire_many(ROUNDS_AT_ONCE).await.ok(),
            None => None,
        };

        let began = Instant::now();
        let found = patiently(|| self.search(name, paths.clone(), bytes_max)).await?;
        let bytes = found.whole.iter().chain(&found.damaged).map(|file| file.len() as u64).sum::<u64>();
        self.bytes_read += bytes;
        self.bad_files.extend((!found.bad_paths.is_empty()).then_some(name));
        self.failed_files.extend(found.failure.is_some().then_some(name));

        if let Some(rate) = rate {
            tokio::time::sleep(Duration::from_millis(bytes * 1000 / rate).saturating_sub(began.elapsed()))
                .await;
        }
        Ok(found)
    }

    async fn search(&self, name: Name, paths: Vec<String>, bytes_max: u64) -> Result<Found> {
        let mut found = Found::default();
        found.search(&self.store, name, paths, bytes_max).await?;

        // A disk's error is damage. A server's error is not, and neither is a file that is only in the cloud.
        match found.failure.clone().filter(|_| found.whole.is_none()) {
            Some(failure) if !self.is_folder() || failure.code == Code::Unreachable => Err(failure),
            _ => Ok(found),
        }
    }
}

/// The entry of [`ReadPacks`] for a pack that was read, if there is one.
async fn judge_pack(read: Option<(Arc<Pack>, Found)>) -> Option<(Name, BTreeSet<BlobHash>)> {
    let (pack, found) = read?;
    Some(blocking(move || (pack.name, files_not_given(&pack, found))).await)
}

/// Decrypts what was found of a pack. Returns the files of which it lacks a piece. Blocks.
fn files_not_given(pack: &Pack, found: Found) -> BTreeSet<BlobHash> {
    let mut given = BTreeSet::<Piece>::new();

    if let Some(mut file) = found.whole {
        file.truncate(pack.range_of(|_| true).end as usize);
        pack.open(file, |_| true, |pieces| given.extend(pieces.into_iter().map(|(piece, _)| piece)));
    } else if let Some(file) = found.damaged {
        // A part of a long video has no hash of its own, so it counts only in a whole pack.
        let salvage = Salvage::of(pack, file);
        given.extend(salvage.pieces().into_iter().map(|(piece, _)| piece).filter(Piece::is_whole));
    }

    pack.pieces.iter().filter(|piece| !given.contains(piece)).map(|piece| piece.blob).collect()
}
