//! One vault in use: its state, the steps of a visit, and when one is due. A visit may be dropped at any point.

use std::collections::BTreeSet;
use std::pin::Pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::HasVaults as _;
use crdt::Album;
use crdt::id::{AlbumId, BlobHash, VaultId};
use engine::VaultStock;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use messages::{Code, Failure};
use parking_lot::{Mutex, MutexGuard};
use remote::Store;
use tokio::sync::{Notify, OnceCell, Semaphore};
use vault_format::{AlbumFile, Catalog, Listing, Name, Survey};

use crate::files::Folders;
use crate::health::Record;
use crate::rescuing::PackFaults;
use crate::schedule::{LastVisit, Pace, Schedule};
use crate::settings::{Choices, Settings};
use crate::stock::LastStock;
use crate::storage::{ROUNDS_AT_ONCE, Storage};
use crate::unlogged::Unlogged;
use crate::{Key, Result, TICK};
use node::common::blocking;
use node::run::rest;
use node::run::{Handle, clock_ms};
use remote::Place;

/// A dormant vault looks for work this many times less often, since there may be hundreds.
const DORMANT_TICKS: u32 = 8;
/// Some rules go by the clock, so all is looked at this often.
const LOOK_MS: u64 = 60 * 60_000;
/// A log that was read so long ago at most counts as current.
const LATELY_MS: u64 = 60_000;
/// After this time no further pack is begun, so that what was sent is logged, and what is urgent gets its turn.
pub(super) const ROUND: Duration = Duration::from_secs(5);
/// Packs under way in one direction on a quick line. On a slow one it is one, so that little is lost when the lid closes.
const PACKS_AT_ONCE: usize = 2;

/// A vault that this machine uses.
pub struct Vault {
    pub(super) handle: Handle,
    pub(super) album: AlbumId,
    pub id: VaultId,
    pub(super) storage: Arc<Storage>,
    state: Arc<Mutex<State>>,
    /// Held during a visit.
    pub(super) turn: tokio::sync::Mutex<()>,
    pub(super) loaded: OnceCell<()>,
    pub(super) new_offers: Notify,
    /// Another vault of its storage has found damage.
    pub(super) damage_nearby: Notify,
    pub(super) last_stock: tokio::sync::Mutex<LastStock>,
}

pub(super) struct State {
    pub settings: Settings,
    pub catalog: Catalog,
    /// The log files that the database has.
    pub stored: BTreeSet<Name>,
    pub survey: Arc<Survey>,
    /// The same without the packs that may still arrive. Copies are counted by this one, and files are sent by the other.
    pub arrived: Arc<Survey>,
    /// The album's files that belong into this vault, and those of them that it lacks.
    pub files: Arc<Vec<AlbumFile>>,
    pub lacking: Arc<Vec<AlbumFile>>,
    /// The number of the album's ops when these were found.
    pub op_count: usize,
    /// Whether it lacked some of these ops.
    pub lacks_ops: bool,
    /// The originals that it has lost, with their names.
    pub lost: Vec<(BlobHash, String)>,
    /// The originals that it has only in packs that may still arrive, with their names.
    pub awaited: Vec<(BlobHash, String)>,
    /// Whether a member says in it that this user was removed.
    pub tells_of_removal: bool,
    pub unlogged: Unlogged,
    /// The same, as the database has it.
    pub stored_unlogged: Unlogged,
    pub progress: Progress,
}

/// What the visits of this run have found.
#[derive(Default)]
pub(super) struct Progress {
    pub store: Option<Store>,
    uses_other_credentials: bool,
    is_retired: bool,
    pub has_seen_marker: bool,
    /// Whether the last try to read it failed. One that is read-only or full still gives its files.
    pub is_away: bool,
    /// Whether it was missing at the last look, although its server or its disk was there.
    pub is_gone: bool,
    /// Whether its library was still there then.
    pub is_library_left: bool,
    pub failure: Option<Failure>,
    pub fetch_failure: Option<Failure>,
    /// Whether a visit has tried to write, or has failed. Until then `failure` says nothing.
    pub has_tried: bool,
    /// The error of a single pack that could not be fetched.
    pub pack_failure: Option<Failure>,
    pub faults: PackFaults,

    /// `None` until the storage was asked for variants of the folders.
    pub folders: Option<Folders>,
    pub log_listing: Listing,
    pub pack_listing: Option<(Instant, Arc<Listing>)>,
    /// The paths that did not give the log file whose name they have.
    pub bad_log_paths: BTreeSet<String>,
    /// Whether a log file was left unread because of an error that may pass.
    pub had_read_error: bool,
    /// Whether it was found out, since the vault was last away, on which disk it is.
    pub knows_disk: bool,
    pub deleted_files: u64,
    /// Whether the album has had an op that the vault lacked.
    pub had_new_ops: bool,

    /// Files that cannot be read here.
    pub unsendable: BTreeSet<BlobHash>,
    /// The packs of former vaults that the storage has not copied.
    pub uncopied: BTreeSet<(VaultId, Name)>,
    pub to_send_bytes: u64,
    /// Those of whom the user was told.
    pub refused_guests: BTreeSet<crdt::id::UserId>,
    pub awake: Option<Arc<platform::machine::StayAwake>>,

    /// What the last visit began with, if it has left nothing to do.
    pub done: Option<Stamp>,
    pub read_at: Option<u64>,
    pub pace: Pace,
    looked_at: u64,
    tried_at: u64,
    used_at: u64,
}

/// Numbers that change when there may be something to write.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Stamp {
    pub ops: usize,
    sendable_files: usize,
    due_purges: usize,
    known_devices: usize,
    lost_packs: usize,
}

pub(super) type Work<'a, T = ()> = Pin<Box<dyn Future<Output = Result<T>> + Send + 'a>>;

impl Vault {
    pub(super) fn new(handle: Handle, (album, id): Key, settings: Settings, storage: Arc<Storage>) -> Self {
        let state = State {
            settings,
            catalog: Catalog::new(album, []),
            stored: BTreeSet::new(),
            survey: Arc::default(),
            arrived: Arc::default(),
            files: Arc::default(),
            lacking: Arc::default(),
            op_count: 0,
            lacks_ops: false,
            lost: Vec::new(),
            awaited: Vec::new(),
            tells_of_removal: false,
            unlogged: Unlogged::default(),
            stored_unlogged: Unlogged::default(),
            progress: Progress::default(),
        };

        Vault {
            handle,
            album,
            id,
            storage,
            state: Arc::new(Mutex::new(state)),
            turn: Default::default(),
            loaded: OnceCell::new(),
            new_offers: Notify::new(),
            damage_nearby: Notify::new(),
            last_stock: Default::default(),
        }
    }

    /// The album that it holds.
    pub fn album(&self) -> AlbumId {
        self.album
    }

    /// The vaults of other albums on the same server, or beside it in one folder. The caller must not hold the state.
    pub fn neighbours(&self) -> Vec<Arc<Vault>> {
        let mut vaults = self.handle.vaults().all();
        vaults.retain(|other| other.album != self.album && Arc::ptr_eq(&other.storage, &self.storage));
        vaults
    }

    /// Whether it has nothing to tell that is worth waiting for: it was read a moment ago, has been tried since `since_ms`, or is
    /// visited too seldom.
    pub(super) fn is_read_lately(&self, since_ms: u64) -> bool {
        let progress = &self.state().progress;

        progress.pace != Pace::Active
            || progress.tried_at >= since_ms
            || progress.read_at.is_some_and(|at| at + LATELY_MS >= since_ms)
    }

    pub(super) fn set_pace(&self, pace: Pace) {
        self.state().progress.pace = pace;
    }

    /// Has the next request try a login that the server has refused, since a person has asked for that.
    pub fn forget_refusal(&self) {
        if let Ok(store) = self.store() {
            store.forget_refusal();
        }
    }

    /// Notes that somebody cares about this vault now, which makes it one of the active ones of its storage.
    pub fn note_use(&self) {
        self.handle.vaults().change_in_memory(self.key(), |choices| choices.used = clock_ms());
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    pub(super) fn key(&self) -> Key {
        (self.album, self.id)
    }

    /// What this home remembers of it. The caller must not hold the state, since this takes the lock of all vaults.
    pub(super) fn choices(&self) -> Choices {
        self.handle.vaults().choices(self.key())
    }

    /// A part of [`Vault::choices`].
    pub(super) fn record(&self) -> Record {
        self.handle
            .vaults()
            .shared
            .lock()
            .choices
            .get(&self.key())
            .map(|it| it.record.clone())
            .unwrap_or_default()
    }

    /// Notes something that it has found out.
    pub(super) async fn remember(&self, change: impl FnOnce(&mut Choices)) {
        crate::remember(&self.handle, self.key(), change).await;
    }

    pub(super) fn survey(&self) -> Arc<Survey> {
        self.state().survey.clone()
    }

    pub fn name(&self) -> String {
        self.state().settings.name.clone()
    }

    pub fn place(&self) -> Place {
        self.state().settings.place.clone()
    }

    /// Takes new settings. False if they need a new start.
    pub(super) fn follow(&self, settings: &Settings) -> bool {
        let state = &mut *self.state();
        let is_same =
            (&settings.place.address, settings.link) == (&state.settings.place.address, state.settings.link);
        if is_same && *settings != state.settings {
            // It may be made now, so there is no reason to wait.
            if state.settings.is_offered() {
                state.progress.failure = None;
            }
            (state.settings, state.progress.store, state.progress.done) = (settings.clone(), None, None);
        }
        is_same
    }

    /// A command may still hold it, but the engine hears no more of it.
    pub(super) fn retire(&self) {
        self.state().progress.is_retired = true;
    }

    pub(super) fn store(&self) -> Result<Store> {
        self.handle.require_online()?;

        let State { settings, progress, .. } = &mut *self.state();
        if let Some(store) = &progress.store {
            return Ok(store.clone());
        }
        let other = settings.other_credentials.as_ref().filter(|_| progress.uses_other_credentials);
        let credentials = other.unwrap_or(&settings.place.credentials).clone();
        Ok(progress.store.insert(Place { credentials, ..settings.place.clone() }.open()?).clone())
    }

    /// Does work on the node's loop, at a moment when all of the album is durable.
    pub(super) async fn with_album<T: Send + 'static>(
        &self,
        mut work: impl FnOnce(&Album, &mut State) -> T + Send + 'static,
    ) -> Result<T> {
        loop {
            let (id, state) = (self.album, self.state.clone());
            let tried = self.handle.with(move |node| {
                let album = node.engine.album(&id)?;
                Some(if node.engine.is_durable(id) { Ok(work(album, &mut state.lock())) } else { Err(work) })
            });
            match tried
                .await?
                .ok_or_else(|| Failure::new(Code::NotFound, "the album is not here now", "see \0/status"))?
            {
                Ok(result) => return Ok(result),
                Err(undone) => work = undone,
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }

    /// Tells the engine what can be had from here.
    pub(super) async fn offer(&self) -> Result<()> {
        while !self.try_offering().await? {}
        self.new_offers.notify_one();
        Ok(())
    }

    async fn try_offering(&self) -> Result<bool> {
        let (album, id, shared) = (self.album, self.id, self.state.clone());
        let (survey, faults) = (self.survey(), self.pack_faults());
        let arrived = self.state().arrived.clone();
        let (used_survey, used_faults) = (survey.clone(), faults.clone());
        let (held, mut offered) = blocking(move || {
            // A lost pack counts for nothing, but it is still asked for what no other has.
            let held = arrived.blobs(&|pack| !arrived.is_lost(pack));
            let mut offered = survey.blobs(&|_| true);
            if faults != PackFaults::default() {
                offered.retain(|blob| survey.locate(*blob, &|pack| faults.allows(pack, blob)).is_some());
            }
            (held, offered)
        })
        .await;
        let tell = self.handle.with(move |node| {
            let State { progress, settings, survey, .. } = &*shared.lock();
            if progress.is_away || progress.fetch_failure.is_some() {
                offered.clear();
            }
            // Both tasks offer, and the one with the older state may come last.
            let is_current = Arc::ptr_eq(survey, &used_survey) && used_faults == progress.faults;
            if is_current && !progress.is_retired {
                node.engine.set_vault(
                    album,
                    id,
                    Some(VaultStock { held: Some(held), offered, is_trusted: settings.is_trusted }),
                );
            }
            is_current
        });
        tell.await
    }

    pub(super) fn pack_faults(&self) -> PackFaults {
        self.state().progress.faults.clone()
    }

    pub(super) async fn stamp(&self) -> Result<Stamp> {
        let (id, state) = (self.album, self.state.clone());
        let sendable_files = self.count_sendable().await?;
        let followed = self.followed_album().filter(|_| self.have_all_users_left());
        let stamp = self.handle.with(move |node| Stamp {
            ops: node.engine.album(&id).map_or(0, Album::op_count),
            sendable_files,
            due_purges: followed
                .iter()
                .chain([&id])
                .map(|album| node::purge::purger(node).count_past_delay(album))
                .sum(),
            known_devices: node.known_devices.len(),
            lost_packs: state.lock().unlogged.news.lost.len(),
        });
        stamp.await
    }

    pub(super) async fn is_member(&self) -> Result<bool> {
        let certificate = self.me().await?.author.certificate;
        self.with_album(move |album, _| vault_format::is_member(album, &certificate)).await
    }

    /// Whether the album has changed since this node started, as far as the vault is concerned.
    pub async fn has_had_changes(&self) -> Result<bool> {
        self.load().await?;
        self.with_album(|album, state| state.progress.had_new_ops || state.op_count != album.op_count()).await
    }

    /// Whether this computer has something to send, or the vault has failed. This asks no storage.
    pub async fn is_behind(&self) -> Result<bool> {
        self.load().await?;
        let has_failed = self.record().has_error();
        let has_unsent_changes = self.with_album(|album, state| {
            state.lacks_ops || state.op_count != album.op_count() || state.unlogged != Unlogged::default()
        });

        Ok(has_failed || has_unsent_changes.await? || self.count_sendable().await? > 0)
    }

    /// Reads the log, and returns when this machine has sent all that it is to send. What failed before is tried again.
    pub fn exchange(&self) -> Work<'_> {
        Box::pin(async move {
            self.try_again();
            while self.visit(true).await? {}

            self.list_packs_if_due().await;
            let has_found_loss = !self.state().unlogged.news.lost.is_empty();
            while has_found_loss && self.visit(true).await? {}
            Ok(())
        })
    }

    /// Only reads the log. It does not wait for a pack that is being sent: the log was read before that.
    pub fn look(&self) -> Work<'_> {
        Box::pin(async move {
            let is_sending = async {
                while self.state().progress.awake.is_none() || self.turn.try_lock().is_ok() {
                    tokio::time::sleep(TICK).await;
                }
                tokio::time::sleep(ROUND).await;
            };
            tokio::select! {
                read = self.visit(false) => read.map(drop),
                () = is_sending => Ok(()),
            }
        })
    }

    /// Reads and writes the log, and sends no pack.
    pub fn write_changes(&self) -> Work<'_> {
        Box::pin(async move {
            self.visit(false).await?;
            let _turn = self.turn.lock().await;
            self.write_log().await?;
            self.store_catalog().await
        })
    }

    pub(super) fn try_again(&self) {
        let State { catalog, progress, .. } = &mut *self.state();
        catalog.try_again();
        progress.faults.damaged.clear();
        progress.pack_listing = None;
        progress.unsendable.clear();
        progress.uncopied.clear();
        (progress.done, progress.used_at) = (None, clock_ms());
    }

    /// Returns whether more is to be done.
    pub(super) async fn visit(&self, writes: bool) -> Result<bool> {
        let _turn = self.turn.lock().await;
        self.load().await?;
        let mut result = Box::pin(self.take_steps(writes)).await;
        if result.as_ref().is_err_and(|it| it.code == Code::Denied) && self.switch_credentials() {
            result = Box::pin(self.take_steps(writes)).await;
        }
        if result.is_err() || (writes && matches!(result, Ok(false))) {
            self.stay_awake(false);
        }

        // What a vault lacks grows while it is away, and people have to be told of that.
        if result.is_err() && self.with_album(|album, state| state.op_count != album.op_count()).await? {
            self.take_stock().await?;
        }

        let (name, failure) = (self.name(), result.clone().err());
        let is_new = {
            let progress = &mut self.state().progress;
            let has_tried = writes || failure.is_some();
            progress.tried_at = clock_ms();
            progress.has_tried |= has_tried;
            has_tried && std::mem::replace(&mut progress.failure, failure.clone()).is_none()
        };
        self.store_unlogged().await;
        self.record_visit(writes && matches!(result, Ok(false))).await;

        // Do not warn if the storage is only unreachable.
        if let Some(failure) = failure.filter(|it| is_new && it.code != Code::Unreachable)
            && !self.is_shelved()
            && self.storage.is_news(&failure)
        {
            self.handle
                .enqueue(move |node| node::news::warn(node, format!("vault {name}: {}", failure.message)));
        }
        result
    }

    fn switch_credentials(&self) -> bool {
        let State { settings, progress, .. } = &mut *self.state();
        if settings.other_credentials.is_some() {
            (progress.store, progress.uses_other_credentials) = (None, !progress.uses_other_credentials);
        }
        settings.other_credentials.is_some()
    }

    /// Reads the log, and tells the engine if the vault has come or gone.
    async fn arrive(&self) -> Result<()> {
        let read = match self.read_log().await {
            Err(failure) => match self.make_if_missing(&failure).await {
                Ok(true) => self.read_log().await,
                Ok(false) => Err(failure),
                Err(other_failure) => Err(other_failure),
            },
            done => done,
        };

        if let Some(library) = self.library().filter(|_| read.is_ok()) {
            let was_away = self.state().progress.is_away;
            self.handle.vaults().note_library_reached(&library, was_away);
        }

        let is_found_gone = match &read {
            Ok(()) => false,
            Err(_) if self.place().is_folder() => self.is_gone_from_its_disk().await,
            Err(failure) => failure.code == Code::NotFound,
        };
        let has_other_offers = {
            let progress = &mut self.state().progress;
            progress.is_gone = read.is_err() && (progress.is_gone || is_found_gone);

            let is_away = read.is_err();
            let was_away = std::mem::replace(&mut progress.is_away, is_away);
            if was_away && !is_away {
                progress.failure = None;
                progress.knows_disk = false;
            }

            // What could not be fetched is tried again after each visit.
            progress.pack_failure = None;
            let had_fetch_failure = progress.fetch_failure.take().is_some();
            let had_missing_packs = progress.faults.forget_passing();

            was_away != is_away || had_fetch_failure || had_missing_packs
        };
        if has_other_offers {
            self.offer().await?;
        }

        // Any other failure, such as that of a full disk, tells better why the vault was not made again.
        let gone_failure = self.state().gone_failure();
        read.map_err(|failure| gone_failure.filter(|_| failure.code == Code::Unreachable).unwrap_or(failure))
    }

    async fn take_steps(&self, writes: bool) -> Result<bool> {
        self.arrive().await?;
        Box::pin(self.notice_arrived_packs()).await?;

        let (stamp, now) = (self.stamp().await?, clock_ms());
        {
            let progress = &mut self.state().progress;
            if progress.done != Some(stamp) {
                progress.used_at = if progress.failure.is_none() { now } else { progress.used_at };
            } else if now.abs_diff(progress.looked_at) < LOOK_MS {
                return Ok(false);
            }
            (progress.done, progress.looked_at) = (None, now);
        }
        self.check_damaged_logs().await?;
        self.take_stock().await?;
        if self.is_offered() {
            self.state().progress.done = Some(stamp);
            return Ok(false);
        }
        if !writes {
            return Ok(false);
        }
        Box::pin(self.attend_to_guests()).await?;
        // A node that runs for one command would end before the purger's next turn.
        node::purge::sweep(&self.handle).await;
        let stamp = self.stamp().await?;
        self.take_stock().await?;
        let set_aside = Box::pin(self.set_own_photos_aside()).await;
        self.settle_doubts().await?;
        self.name_stray_packs().await?;

        let mut has_more = false;
        if Box::pin(self.write_log_or_make_room()).await? {
            has_more = Box::pin(self.send_and_delete()).await?;
        }
        self.store_catalog().await?;
        set_aside?;
        self.state().progress.done = (!has_more).then_some(stamp);
        Ok(has_more)
    }

    /// As [`Vault::write_log`]. A full vault first gets back the room of what was purged.
    async fn write_log_or_make_room(&self) -> Result<bool> {
        match self.write_log().await {
            Err(failure) if failure.code == Code::DiskFull && self.is_member().await? => {
                // Even if this fails, it may have deleted enough.
                let _ = self.delete_spent(false).await;
                self.write_log().await
            }
            other => other,
        }
    }

    /// The part of a visit that only a member does. Returns whether more is to be done.
    async fn send_and_delete(&self) -> Result<bool> {
        // No step may keep the others from running: a full vault gets its room back by deleting, and what was sent has to be
        // logged in any case.
        let copied = self.complete_copies().await;
        let cleaned = self.delete_rewritten().await;
        self.state().catalog.forget_vanished();

        let rescued = Box::pin(self.rescue_lost_packs()).await;
        let sent = self.send_packs(false).await;
        let deleted = Box::pin(self.delete_spent(false)).await;
        self.write_log().await?;

        let has_more = sent? | deleted?;
        copied.and(cleaned).and(rescued)?;
        self.forget_repaired_logs();
        Ok(has_more)
    }

    /// Whether a visit is due now, or will be after `wait` if nothing changes.
    async fn is_visit_due(&self, wait: Duration) -> Result<bool> {
        let (stamp, now) = (self.stamp().await?, clock_ms());
        let State { settings, progress, .. } = &mut *self.state();
        if self.handle.running_commands.has_any() {
            progress.used_at = now;
        }

        let last_visit = match progress.failure {
            None => LastVisit::Worked,
            Some(_) if progress.is_away => LastVisit::Away,
            Some(_) => LastVisit::CannotWrite,
        };
        let schedule = Schedule {
            is_folder: settings.place.is_folder(),
            pace: progress.pace,
            has_work: progress.done != Some(stamp),
            last_visit,
            tried_at: progress.tried_at,
            used_at: progress.used_at,
            asked_pause_ms: progress.failure.as_ref().and_then(|failure| failure.retry_after_ms).unwrap_or(0),
        };
        Ok(schedule.is_visit_due(now) || schedule.is_visit_due(now + wait.as_millis() as u64))
    }

    /// Lets a dormant vault go on from its last visit in an earlier run. Otherwise each command would ask about all albums.
    async fn resume_dormant(&self) -> Result<()> {
        let Some(read_at) = self.choices().read else { return Ok(()) };
        if self.state().progress.pace == Pace::Active {
            return Ok(());
        }

        // The stamp is taken first, so that a change in between makes a visit due.
        self.load().await?;
        let stamp = self.stamp().await?;
        if let Ok(_turn) = self.turn.try_lock()
            && !self.is_behind().await?
        {
            let progress = &mut self.state().progress;
            progress.done = Some(stamp);
            progress.tried_at = read_at;
        }
        Ok(())
    }

    async fn keep_visiting(&self) {
        // If this fails, the vault is only visited sooner.
        let _ = self.resume_dormant().await;

        while let Ok(is_due) = self.is_visit_due(Duration::ZERO).await {
            let began = Instant::now();
            if !(is_due && self.visit(true).await.unwrap_or(false)) {
                let is_active = self.state().progress.pace == Pace::Active;
                let tick = if is_active { TICK } else { DORMANT_TICKS * TICK };

                // Edits that follow each other share a log file, and a large album leaves the loop time for other work.
                let pause = tick + (4 * began.elapsed()).min(ROUND);

                let has_nothing_due =
                    rest::is_resting() && matches!(self.is_visit_due(rest::LONGEST).await, Ok(false));
                rest::sleep_or_rest_if(has_nothing_due, pause).await;
            }
        }
    }

    pub(super) fn run(self: Arc<Self>) -> Pin<Box<dyn Future<Output = ()> + Send>> {
        self.state().progress.used_at = clock_ms();
        Box::pin(async move {
            tokio::join!(
                Box::pin(self.keep_visiting()),
                Box::pin(self.keep_fetching()),
                Box::pin(self.keep_checking())
            );
        })
    }
}

/// Moves packs for one [`ROUND`], once the storage has a free `turn`. Each job returns its bytes; `rate` limits their average.
pub(super) async fn move_packs(
    jobs: Vec<Work<'_, u64>>,
    rate: Option<std::num::NonZeroU64>,
    turns: &Semaphore,
) -> Result<()> {
    if jobs.is_empty() {
        return Ok(());
    }

    // The user's limit is meant for all albums together, so with one only a single vault moves packs at a time.
    let _turns = turns.acquire_many(if rate.is_some() { ROUNDS_AT_ONCE } else { 1 }).await;

    let (began, mut jobs, mut running) = (Instant::now(), jobs.into_iter(), FuturesUnordered::new());
    let (mut result, mut bytes) = (Ok(()), 0u64);
    running.extend(jobs.next());
    while let Some(done) = running.next().await {
        result = result.and(done.map(|more| bytes += more));
        if let Some(rate) = rate {
            tokio::time::sleep(Duration::from_millis(bytes * 1000 / rate).saturating_sub(began.elapsed()))
                .await;
        }
        let is_quick = rate.is_none() && bytes >= vault_format::PACK_BYTES as u64 / 2;
        if result.is_ok() && began.elapsed() < ROUND {
            running.extend(jobs.by_ref().take(if is_quick { PACKS_AT_ONCE - running.len() } else { 1 }));
        }
    }
    result
}
