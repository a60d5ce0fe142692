//! One vault in use: its state, the steps of a visit, and when one is due. A visit may be dropped at any point.

use std::collections::BTreeSet;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use crdt::Album;
use crdt::id::{AlbumId, BlobHash, VaultId};
use engine::VaultStock;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use messages::{Code, Failure};
use remote::Store;
use tokio::sync::{Notify, OnceCell};
use vault::{AlbumFile, Catalog, Name, PackNews, Survey};

use super::settings::Settings;
use super::stock::LastStock;
use super::{Key, Place, Result, TICK, lock};
use crate::blobs::blocking;
use crate::run::{Handle, clock_ms};

/// Milliseconds between two looks into a folder. That also notices a stick.
const FOLDER_POLL_MS: u64 = 2_000;
/// A server is asked after a quarter of the time for which nothing has happened, within these limits. Requests cost money.
const POLL_MS: (u64, u64) = (60_000, 30 * 60_000);
/// Some rules go by the clock, so all is looked at this often.
const LOOK_MS: u64 = 60 * 60_000;
/// After this time no further pack is begun, so that what was sent is logged, and what is urgent gets its turn.
pub(super) const ROUND: Duration = Duration::from_secs(5);
/// Packs under way in one direction on a quick line. On a slow one it is one, so that little is lost when the lid closes.
const PACKS_AT_ONCE: usize = 2;

/// A vault that this machine uses.
pub struct Vault {
    pub(super) handle: Handle,
    pub(super) album: AlbumId,
    pub id: VaultId,
    state: Arc<Mutex<State>>,
    /// Held during a visit.
    pub(super) turn: tokio::sync::Mutex<()>,
    pub(super) loaded: OnceCell<()>,
    pub(super) new_offers: Notify,
    pub(super) last_stock: tokio::sync::Mutex<LastStock>,
}

pub(super) struct State {
    pub settings: Settings,
    pub catalog: Catalog,
    /// The log files that the database has.
    pub stored: BTreeSet<Name>,
    pub survey: Arc<Survey>,
    /// The album's files that belong into this vault, and those of them that it lacks.
    pub files: Arc<Vec<AlbumFile>>,
    pub lacking: Arc<Vec<AlbumFile>>,
    /// The number of the album's ops when these were found.
    pub op_count: usize,
    /// What the log has yet to be told.
    pub news: PackNews,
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
    pub failure: Option<Failure>,
    pub fetch_failure: Option<Failure>,
    /// Packs that were not there, and those that were wrong.
    pub missing: BTreeSet<Name>,
    pub damaged: BTreeSet<Name>,
    /// Files that cannot be read here.
    pub unsendable: BTreeSet<BlobHash>,
    pub to_send_bytes: u64,
    /// Those of whom the user was told.
    pub refused_guests: BTreeSet<crdt::id::UserId>,
    pub awake: Option<platform::machine::StayAwake>,

    /// What the last visit began with, if it has left nothing to do.
    pub done: Option<Stamp>,
    pub read_at: Option<u64>,
    looked_at: u64,
    tried_at: u64,
    used_at: u64,
}

/// Numbers that change when there may be something to write.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Stamp {
    pub ops: usize,
    others: [usize; 4],
}

pub(super) type Work<'a, T = ()> = Pin<Box<dyn Future<Output = Result<T>> + Send + 'a>>;

impl Vault {
    pub(super) fn new(handle: Handle, (album, id): Key, settings: Settings) -> Self {
        let (stored, survey, files, lacking, news, progress) = Default::default();
        let state = State {
            settings,
            catalog: Catalog::new(album, []),
            stored,
            survey,
            files,
            lacking,
            op_count: 0,
            news,
            progress,
        };
        let (turn, loaded, new_offers, last_stock) = Default::default();
        Vault { handle, album, id, state: Arc::new(Mutex::new(state)), turn, loaded, new_offers, last_stock }
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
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
            (state.settings, state.progress.store, state.progress.done) = (settings.clone(), None, None);
        }
        is_same
    }

    /// A command may still hold it, but the engine hears no more of it.
    pub(super) fn retire(&self) {
        self.state().progress.is_retired = true;
    }

    pub(super) fn store(&self) -> Result<Store> {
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
                Some(if node.engine.is_durable(id) { Ok(work(album, &mut lock(&state))) } else { Err(work) })
            });
            match tried
                .await?
                .ok_or_else(|| Failure::new(Code::NotFound, "the album is not here now", "see /status"))?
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
        let (survey, failed) = (self.survey(), self.failed_packs());
        let (used_survey, used_failed) = (survey.clone(), failed.clone());
        let (held, mut offered) =
            blocking(move || (survey.blobs(&|_| true), survey.blobs(&|it| !failed.contains(it)))).await;
        let tell = self.handle.with(move |node| {
            let State { progress, settings, survey, .. } = &*lock(&shared);
            if progress.is_away || progress.fetch_failure.is_some() {
                offered.clear();
            }
            // Both tasks offer, and the one with the older state may come last.
            let is_current =
                Arc::ptr_eq(survey, &used_survey) && used_failed == &progress.missing | &progress.damaged;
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

    pub(super) fn failed_packs(&self) -> BTreeSet<Name> {
        let progress = &self.state().progress;
        &progress.missing | &progress.damaged
    }

    pub(super) async fn stamp(&self) -> Result<Stamp> {
        let (id, state) = (self.album, self.state.clone());
        let sendable = self.count_sendable().await?;
        let stamp = self.handle.with(move |node| {
            let (state, engine) = (lock(&state), &node.engine);
            let purges = node.purging.purger().count_past_delay(&id);
            let others = [sendable, purges, node.known_devices.len(), state.news.lost.len()];
            Stamp { ops: engine.album(&id).map_or(0, Album::op_count), others }
        });
        stamp.await
    }

    /// Reads the log, and returns when this machine has sent all that it is to send. What failed before is tried again.
    pub fn exchange(&self) -> Work<'_> {
        Box::pin(async move {
            self.try_again();
            while self.visit(true).await? {}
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

    fn try_again(&self) {
        let State { catalog, progress, .. } = &mut *self.state();
        catalog.try_again();
        progress.damaged.clear();
        progress.unsendable.clear();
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
        let (name, failure) = (self.name(), result.clone().err());
        let is_new = {
            let progress = &mut self.state().progress;
            progress.tried_at = clock_ms();
            (writes || failure.is_some())
                && std::mem::replace(&mut progress.failure, failure.clone()).is_none()
        };
        // A stick in a drawer and a laptop in a train are no news.
        if let Some(failure) = failure.filter(|it| is_new && it.code != Code::Unreachable) {
            self.handle
                .enqueue(move |node| crate::news::warn(node, format!("vault {name}: {}", failure.message)));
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

    async fn take_steps(&self, writes: bool) -> Result<bool> {
        let read = self.read_log().await;
        let has_other_offers = {
            let progress = &mut self.state().progress;
            progress.failure.take_if(|_| progress.is_away && read.is_ok());
            (std::mem::replace(&mut progress.is_away, read.is_err()) != read.is_err())
                | progress.fetch_failure.take().is_some()
                | !std::mem::take(&mut progress.missing).is_empty()
        };
        if has_other_offers {
            self.offer().await?;
        }
        read?;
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
        self.take_stock().await?;
        if !writes {
            return Ok(false);
        }
        Box::pin(self.attend_to_guests()).await?;
        // A node that runs for one command would end before the purger's next turn.
        crate::purge::sweep(&self.handle).await;
        let stamp = self.stamp().await?;
        self.take_stock().await?;
        self.name_stray_packs().await?;
        let mut has_more = false;
        if self.write_log().await? {
            self.state().catalog.forget_vanished();
            // A full vault gets its room back by deleting, and what was sent is logged in any case.
            let (sent, deleted) = (self.send_packs(false).await, Box::pin(self.delete_spent(false)).await);
            self.write_log().await?;
            has_more = sent? | deleted?;
        }
        self.store_catalog().await?;
        self.state().progress.done = Some(stamp).filter(|_| !has_more);
        Ok(has_more)
    }

    /// By the wall clock, so that a machine that wakes up looks at once.
    async fn is_visit_due(&self) -> Result<bool> {
        let (stamp, now) = (self.stamp().await?, clock_ms());
        let State { settings, progress, .. } = &mut *self.state();
        if self.handle.running_commands.has_any() {
            progress.used_at = now;
        }
        let cannot_write = progress.failure.is_some() && !progress.is_away;
        let pause = match settings.place.is_folder() && !cannot_write {
            true => FOLDER_POLL_MS,
            false => (now.abs_diff(progress.used_at) / 4).clamp(POLL_MS.0, POLL_MS.1),
        };
        let asked_for =
            progress.failure.as_ref().and_then(|it| it.retry_after_ms).unwrap_or(0).min(POLL_MS.1);
        Ok(now.abs_diff(progress.tried_at) >= pause.max(asked_for)
            || (progress.failure.is_none() && progress.done != Some(stamp)))
    }

    pub(super) fn run(self: Arc<Self>) -> Pin<Box<dyn Future<Output = ()> + Send>> {
        self.state().progress.used_at = clock_ms();
        Box::pin(async move {
            let visiting = async {
                while let Ok(is_due) = self.is_visit_due().await {
                    let began = Instant::now();
                    if !(is_due && self.visit(true).await.unwrap_or(false)) {
                        // Edits that follow each other share a log file, and a large album leaves the loop time for other work.
                        crate::run::sleep_to_beat(TICK + (4 * began.elapsed()).min(ROUND)).await;
                    }
                }
            };
            tokio::join!(visiting, Box::pin(self.keep_fetching()), Box::pin(self.keep_checking()));
        })
    }
}

/// Moves packs for one [`ROUND`]. Each job returns its bytes; `rate` limits their average.
pub(super) async fn move_packs(jobs: Vec<Work<'_, u64>>, rate: Option<std::num::NonZeroU64>) -> Result<()> {
    let (began, mut jobs, mut running) = (Instant::now(), jobs.into_iter(), FuturesUnordered::new());
    let (mut result, mut bytes) = (Ok(()), 0u64);
    running.extend(jobs.next());
    while let Some(done) = running.next().await {
        result = result.and(done.map(|more| bytes += more));
        if let Some(rate) = rate {
            tokio::time::sleep(Duration::from_millis(bytes * 1000 / rate).saturating_sub(began.elapsed()))
                .await;
        }
        let is_quick = rate.is_none() && bytes >= vault::PACK_BYTES as u64 / 2;
        if result.is_ok() && began.elapsed() < ROUND {
            running.extend(jobs.by_ref().take(if is_quick { PACKS_AT_ONCE - running.len() } else { 1 }));
        }
    }
    result
}
