//! Deletes the files of purged images. `engine::purge` decides which, and when; this file gives it its turns, stores its timers
//! and deletes. `index_rows` takes them out of the index, and `reports` asks other devices how far they are.
//! `own_photos` keeps what others have purged of the user's photos, and `for_adders` the last copies of other members' photos, until
//! `confirmations` has their word. `keepers` says who keeps what for whom.
//!
//! The logic is methods of `Purging`, which get the engine and leave `Effects`. `with` carries those out on the node.

pub(crate) mod confirmations;
pub mod for_adders;
pub(crate) mod index_rows;
pub mod keepers;
pub mod own_photos;
pub mod removed_files;
pub(crate) mod reports;
pub(crate) mod stored_timers;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use crdt::fact::Fact;
use crdt::id::{AlbumId, BlobHash, HeaderHash, PublicKey, UserId};
use crdt::shared::Shared;
use crdt::{Album, Change};
use engine::Engine;
use engine::purge::{Progress, Purger};
use messages::{Failure, News};
use store::{Db, Write};
use tokio::sync::{Mutex, Notify};

use self::own_photos::KeptPhoto;
use crate::common::WholeHome;
use crate::news;
use crate::run::{Handle, Node, Snapshot, clock_ms, rest};

pub use removed_files::removed_files;
pub(crate) use reports::is_request;
pub use reports::{Report, ask_members, report_of};

/// Shortest and longest time between two turns, in milliseconds. In between it is a twentieth of the delay.
const TURN_MS: (u64, u64) = (200, 30_000);
/// Longest time for which running timers are not stored, in milliseconds.
const UNSTORED_MS_MAX: u64 = 6 * 60 * 60 * 1000;
/// Most blobs that one turn deletes, as the node's loop waits for it.
const BLOBS_PER_TURN: usize = 256;
/// With more ops and facts than this, reading and planning take too long for the loop.
const REHEARSED_HISTORY_MIN: usize = 4096;
/// While purges keep coming, each rehearsal is outdated at its end. After so many the loop does the work.
const REHEARSALS_MAX: usize = 100;

/// The node's state of purges. Each snapshot has a clone, so what can be large is [`Shared`].
#[derive(Clone, Default)]
pub(crate) struct Purging {
    purger: Shared<Purger>,
    reports: reports::Reports,
    index_rows: index_rows::IndexRows,
    removed_files: removed_files::RemovedFiles,
    confirmations: confirmations::Confirmations,
    /// When this run has said, with nobody watching, that the user's photos of a purge are not here. In the node's time.
    absence_told_at: BTreeMap<HeaderHash, u64>,
    has_had_turn: bool,
    /// What is left to delete of the last step's blobs.
    left: Shared<Vec<BlobHash>>,
    /// Asks for a turn.
    wake: Arc<Notify>,
    /// Held while photos are set aside.
    setting_aside: Arc<Mutex<()>>,
    /// When the timers were last stored, in the node's time.
    stored_at: u64,
    /// When one of them last began or ended.
    timers_changed_at: u64,
    /// Whether the user was told that a file cannot be deleted.
    has_warned: bool,
    effects: Effects,
}

/// What the node has to do after a method of [`Purging`].
#[derive(Clone, Default)]
struct Effects {
    writes: Vec<Write>,
    warning: Option<String>,
    /// The stage may have kept the pixels of a deleted file.
    clears_stage: bool,
}

/// Does work on the node's loop, with the engine and its time, and then carries out the effects.
async fn with<T: Send + 'static>(
    handle: &Handle,
    work: impl FnOnce(&mut Purging, &mut Engine, u64) -> T + Send + 'static,
) -> Result<T, Failure> {
    handle.with(|node| on_loop(node, work)).await
}

/// As [`with`], for code that is on the loop already.
fn on_loop<T>(node: &mut Node, work: impl FnOnce(&mut Purging, &mut Engine, u64) -> T) -> T {
    let now = node.now();
    let result = work(&mut node.readable.purging, &mut node.readable.engine, now);
    let Effects { writes, warning, clears_stage } = std::mem::take(&mut node.purging.effects);
    for batch in writes.chunks(store::BATCH_WRITES_MAX) {
        node.write_later("keep how far purges are", batch.to_vec());
    }
    if let Some(text) = warning {
        news::warn(node, text);
    }
    if clears_stage {
        node.helper_service.clear_stage();
    }
    node.carry_out();
    result
}

impl Purging {
    /// Reads what earlier runs have stored. What is lost or damaged only makes the waits longer.
    pub(crate) fn load(db: &Db, now: u64, user: Option<UserId>) -> Self {
        let text = stored_timers::read(db);
        let timers = serde_json::from_slice(&text).ok();
        let mut purger = Purger::new(now, timers.unwrap_or_default());

        if let Some(user) = user {
            purger.set_user(user);
        }
        own_photos::load(db, &mut purger);
        Purging {
            purger: purger.into(),
            reports: reports::Reports::load(db),
            confirmations: confirmations::Confirmations::load(db),
            ..Purging::default()
        }
    }

    pub(crate) fn set_delay(&mut self, delay: Duration) {
        self.purger.set_delay(u64::try_from(delay.as_millis()).unwrap_or(u64::MAX));
        self.wake.notify_one();
    }

    pub(crate) fn purger(&self) -> &Purger {
        &self.purger
    }

    /// Waits until no photo is being set aside from the store. None is until the result is dropped.
    pub(crate) fn pause_setting_aside(&self) -> impl Future<Output = impl Send + use<>> + use<> {
        self.setting_aside.clone().lock_owned()
    }

    /// Called with the durable changes of an album.
    pub(crate) fn on_changes(
        &self,
        album: &Album,
        changes: &[Change],
        by_me: bool,
        name_of: impl Fn(&UserId) -> String,
    ) -> Option<News> {
        if !album.knows_purges() {
            return None;
        }
        if self.purger.is_behind(album) {
            self.wake.notify_one();
        }
        if by_me { None } else { news_of_purges(album, changes, name_of) }
    }

    fn progress(&self, engine: &Engine, album: &AlbumId, op: &HeaderHash) -> Progress {
        match self.purger.progress(engine, album, op) {
            Progress::Deleted if self.index_rows.is_any_due() => Progress::Hidden,
            progress => progress,
        }
    }

    /// The blobs that this turn is to delete.
    fn begin_turn(
        &mut self,
        engine: &mut Engine,
        handle: &Handle,
        now: u64,
        device: Option<PublicKey>,
    ) -> Vec<BlobHash> {
        if self.needs_step(engine) {
            self.left = self.step(engine, handle, now, device).into();
        }
        let count_for_later = self.left.len().saturating_sub(BLOBS_PER_TURN);
        self.left.split_off(count_for_later)
    }

    /// Deletes them. Returns whether more is to be deleted at once.
    fn end_turn(
        &mut self,
        engine: &mut Engine,
        handle: &Handle,
        now: u64,
        blobs: &[BlobHash],
        whole_home: WholeHome,
    ) -> bool {
        if blobs.is_empty() {
            return !self.left.is_empty();
        }
        self.effects.clears_stage = true;
        if let Err(error) = self.delete(engine, handle, now, blobs, whole_home) {
            self.warn_once(&error);
            self.left.clear();
        }
        !self.left.is_empty()
    }

    fn needs_step(&self, engine: &Engine) -> bool {
        self.left.is_empty() || !self.purger.is_current(engine)
    }

    fn needs_rehearsal(&self, engine: &Engine) -> bool {
        engine.all_albums().any(Album::knows_purges)
            && engine.all_albums().map(Album::history_size).sum::<usize>() >= REHEARSED_HISTORY_MIN
            && self.needs_step(engine)
    }

    /// Returns the blobs to delete.
    fn step(
        &mut self,
        engine: &mut Engine,
        handle: &Handle,
        now: u64,
        device: Option<PublicKey>,
    ) -> Vec<BlobHash> {
        let mut sweep = self.purger.step(engine, now, device, clock_ms());
        if !std::mem::replace(&mut self.has_had_turn, true) && !sweep.blobs.is_empty() {
            sweep.blobs = self.still_on_disk(engine, &handle.blobs, sweep.blobs);
        }
        let is_stale = self.purger.timers().is_any_running() && now >= self.stored_at + self.turn_ms();
        if sweep.has_new_timers {
            self.timers_changed_at = now;
        }
        if sweep.has_new_timers || is_stale {
            self.store_timers(now);
        }
        sweep.blobs
    }

    /// Passes over what earlier runs have deleted, without asking the disk for each. That works only at the start, when the engine
    /// knows of every blob in the store.
    fn still_on_disk(
        &mut self,
        engine: &Engine,
        store: &store::Blobs,
        blobs: Vec<BlobHash>,
    ) -> Vec<BlobHash> {
        let has_leftovers = store.leftovers();
        let (left, gone): (Vec<_>, Vec<_>) =
            blobs.into_iter().partition(|blob| engine.is_here(blob) || has_leftovers(&blob.0));
        self.index_rows.add(&gone);
        gone.into_iter().for_each(|blob| self.purger.note_deleted(blob));
        left
    }

    fn warn_once(&mut self, error: &dyn std::fmt::Display) {
        if !std::mem::replace(&mut self.has_warned, true) {
            self.effects.warning =
                Some(format!("a file of a purged image cannot be deleted, and is tried again: {error}"));
        }
    }

    /// While only time passes, it stores less and less often, so that the disk of an idle node can rest. A stop then loses at most
    /// a tenth of the time since the last change, which makes waits longer.
    fn store_timers(&mut self, now: u64) {
        let pause_ms = (now.saturating_sub(self.timers_changed_at) / 10).min(UNSTORED_MS_MAX);
        if pause_ms > TURN_MS.1 && now < self.stored_at + pause_ms {
            return;
        }
        self.stored_at = now;

        let text = serde_json::to_vec(self.purger.timers()).expect("plain data has a JSON text");
        self.effects.writes.extend(stored_timers::writes_for(&text));
    }

    fn delete(
        &mut self,
        engine: &mut Engine,
        handle: &Handle,
        now: u64,
        blobs: &[BlobHash],
        whole_home: WholeHome,
    ) -> Result<(), Box<dyn std::error::Error>> {
        let mut deleted = crate::keep::delete(handle, self.purger.permit(engine, blobs), whole_home);
        self.index_rows.add(blobs);
        if !deleted.has_copies_left {
            deleted.gone.iter().for_each(|blob| self.purger.note_deleted(*blob));
        }
        deleted.gone.retain(|blob| engine.is_here(blob));
        self.purger.tell_gone(engine, now, &deleted.gone);
        deleted.error.map_or(Ok(()), Err)
    }

    /// Whether no timer runs, no linked member is being asked, and nothing has failed that must be tried again.
    fn is_settled(&self) -> bool {
        !self.purger.timers().is_any_running() && !self.is_asking() && !self.has_warned
    }

    fn turn_ms(&self) -> u64 {
        (self.purger.delay().unwrap_or(0) / 20).clamp(TURN_MS.0, TURN_MS.1)
    }
}

/// The setting `purge_delay`.
pub fn delay(node: &Snapshot) -> Duration {
    Duration::from_millis(node.purging.purger.delay().unwrap_or(u64::MAX))
}

/// How long the purge in an op can still be called back from here.
pub fn time_left(node: &Snapshot, op: &HeaderHash) -> Duration {
    Duration::from_millis(node.purging.purger.time_left(op))
}

/// How far this machine is with the purge in an op.
pub fn progress(node: &Snapshot, album: &AlbumId, op: &HeaderHash) -> Progress {
    node.purging.progress(&node.engine, album, op)
}

/// Whether a purge or a quit has deleted this blob after a command stored it, and before that command could add its image.
pub fn has_taken(node: &Node, blob: &BlobHash) -> bool {
    (node.purging.purger.has_deleted(blob) || crate::common::was_deleted_by_quitting(node, blob))
        && !node.handle.blobs.has(&blob.0)
}

/// Knows which purges are due, and which files they have deleted.
pub fn purger(node: &Snapshot) -> &Purger {
    node.purging.purger()
}

/// For files of which a feature has just stored something. If a purge has taken some meanwhile, the features forget them again. A
/// purge that comes after this check finds what was stored.
pub fn forget_if_purged(handle: &Handle, mut files: Vec<BlobHash>) {
    handle.enqueue(move |node| {
        files.retain(|file| has_taken(node, file));
        node.purging.forget_rows_soon(&files);
    });
}

/// Curators can call a purge back only if they hear of it in time.
fn news_of_purges(album: &Album, changes: &[Change], name_of: impl Fn(&UserId) -> String) -> Option<News> {
    let new_facts = changes.iter().filter_map(|change| match change {
        Change::Live { id } => {
            album.fact(id).filter(|it| matches!(it.fact, Fact::Purge { .. })).map(|it| it.id)
        }
        _ => None,
    });
    let ids: BTreeSet<_> = new_facts.collect();
    if ids.is_empty() {
        return None;
    }
    let mut purges = album.purges_in(&ids.iter().map(|id| id.header).collect());
    purges.retain(|purge| ids.contains(&purge.id));
    let users: BTreeSet<String> = purges.iter().map(|purge| name_of(&purge.user)).collect();
    (!users.is_empty()).then(|| {
        let text = format!(
            "{} purged {} from {}; \0/purges tells when the files are deleted here",
            terminal::human::list_names(&Vec::from_iter(users), 3),
            terminal::human::files(purges.len() as u64),
            album.name()
        );
        News::Warning { text }
    })
}

/// Gives the purger its turns, for as long as the node runs.
pub(crate) async fn run(handle: Handle) {
    let Ok(wake) = handle.with(|node| node.purging.wake.clone()).await else { return };
    let next_turn = |it: &mut Purging, engine: &mut Engine, now| {
        let questions = it.due_questions(engine, now);
        let turn_ms = engine.all_albums().any(Album::knows_purges).then(|| it.turn_ms());
        (questions, turn_ms, it.is_settled())
    };
    loop {
        sweep(&handle).await;
        let Ok((questions, next_turn_ms, is_settled)) = with(&handle, next_turn).await else { return };
        for (peer, question) in questions {
            platform::tasks::spawn(reports::ask(handle.clone(), peer, question));
        }

        let earliest_turn = tokio::time::Instant::now() + Duration::from_millis(TURN_MS.0);
        let asked_for = async {
            wake.notified().await;
            tokio::time::sleep_until(earliest_turn).await;
        };
        tokio::select! {
            () = asked_for => {}
            () = wait_for_turn(next_turn_ms, is_settled) => {}
        }
    }
}

/// Returns when time alone makes a turn due. Without `turn_ms` that is never.
async fn wait_for_turn(turn_ms: Option<u64>, is_settled: bool) {
    let Some(pause) = turn_ms.map(Duration::from_millis) else { return std::future::pending().await };

    if rest::is_resting() && is_settled {
        rest::sleep_or_rest(pause).await;
    } else if rest::is_resting() && pause >= rest::STEP {
        let whole_steps = pause.as_secs() / rest::STEP.as_secs();
        rest::sleep_in_step(rest::STEP * whole_steps as u32).await;
    } else {
        tokio::time::sleep(pause).await;
    }
}

/// Deletes all that is due now.
pub async fn sweep(handle: &Handle) {
    let Ok(whole_home) = handle.require_whole_home().await else { return };
    let owed = delete_due(handle, whole_home).await;

    // The purger has read the albums by now, and has held back the photos that are to be set aside.
    let set_aside = Box::pin(own_photos::set_aside_stored(handle, owed)).await;
    if matches!(set_aside, Ok(true)) {
        delete_due(handle, whole_home).await;
        handle.enqueue(|node| node.purging.wake.notify_one());
    }

    let read = Box::pin(confirmations::read_shown_photos(handle)).await;
    let applied = Box::pin(confirmations::apply(handle)).await;
    if let Err(failure) = set_aside.and(read).and(applied) {
        let _ = with(handle, move |purging, _, _| purging.warn_once(&failure.message)).await;
    }
}

/// Deletes some of the due blobs. Returns whether more is to be deleted at once, and what stays because it is owed to its adder.
fn take_turn(node: &mut Node, device: Option<PublicKey>, whole_home: WholeHome) -> (bool, Vec<KeptPhoto>) {
    let handle = node.handle.clone();
    let mut blobs = on_loop(node, |purging, engine, now| purging.begin_turn(engine, &handle, now, device));

    let owed = for_adders::owed_among(node, &blobs);
    blobs.retain(|blob| owed.iter().all(|photo| photo.file() != *blob));

    let has_more =
        on_loop(node, |purging, engine, now| purging.end_turn(engine, &handle, now, &blobs, whole_home));
    (has_more, owed)
}

/// Returns the photos that have to be set aside for other members first.
async fn delete_due(handle: &Handle, whole_home: WholeHome) -> Vec<KeptPhoto> {
    let mut all_owed = Vec::new();
    let Ok(device) = handle.with(|node| node.device()).await else { return all_owed };

    let mut rehearsals = 0;
    while let Ok(needs_rehearsal) = handle.with(|node| node.purging.needs_rehearsal(&node.engine)).await {
        let rehearse = move |node: &Snapshot| node.purging.purger.rehearse(&node.engine, node.now(), device);
        let rehearsal =
            if needs_rehearsal { handle.read_snapshot(rehearse).await.ok().flatten() } else { None };
        rehearsals += usize::from(needs_rehearsal);
        let may_try_again = needs_rehearsal && rehearsals < REHEARSALS_MAX;
        let turn = move |node: &mut Node| {
            rehearsal.into_iter().for_each(|rehearsal| node.purging.purger.adopt(rehearsal));
            if may_try_again && node.engine.all_albums().any(|album| node.purging.purger.is_behind(album)) {
                return (true, Vec::new());
            }
            take_turn(node, device, whole_home)
        };

        // While edits keep coming, each turn could be given the same owed photos again, so those are set aside first.
        let (has_more, owed) = handle.with(turn).await.unwrap_or_default();
        let is_repeated = owed.first().is_some_and(|photo| all_owed.contains(photo));
        if is_repeated {
            break;
        }

        all_owed.extend(owed);
        if !has_more {
            break;
        }
    }
    index_rows::forget(handle).await;
    all_owed
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timers_that_only_run_are_stored_seldom_and_lose_little() {
        let (mut purging, day_ms) = (Purging::default(), 24 * 60 * 60 * 1000);
        for now in (0..=7 * day_ms).step_by(TURN_MS.1 as usize) {
            purging.store_timers(now);
            assert!(now - purging.stored_at <= now / 10);
            if now == 6 * day_ms {
                purging.effects.writes.clear();
            }
        }
        assert_eq!(purging.effects.writes.len(), 4);
    }
}
