//! Deletes the files of purged images. `engine::purge` decides which, and when; this file gives it its turns, stores its timers
//! and deletes. `index_rows` takes them out of the index, and `reports` asks other devices how far they are.

mod index_rows;
mod reports;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use crdt::fact::Fact;
use crdt::id::{AlbumId, BlobHash, HeaderHash};
use crdt::{Album, Change};
use engine::Engine;
use engine::purge::{Progress, Purger};
use tokio::sync::Notify;

use crate::news;
use crate::run::{Handle, Node, clock_ms};

pub(crate) use index_rows::forget_rows_soon;
pub use reports::{Report, ask_members, report_of};
pub(crate) use reports::{answer, is_request, on_link_up};

/// The key of the timers among the node's small values.
const TIMERS_KEY: &[u8] = b"purge-timers";
/// Shortest and longest time between two turns, in milliseconds. In between it is a twentieth of the delay.
const TURN_MS: (u64, u64) = (200, 30_000);
/// Most blobs that one turn deletes, as the node's loop waits for it.
const BLOBS_PER_TURN: usize = 256;

/// The node's state of purges.
#[derive(Default)]
pub(crate) struct Purging {
    purger: Purger,
    reports: reports::Reports,
    index_rows: index_rows::IndexRows,
    /// Asks for a turn.
    wake: Arc<Notify>,
    /// When the timers were last stored, in the node's time.
    stored_at: u64,
    /// Whether the user was told that a file cannot be deleted.
    has_warned: bool,
}

impl Purging {
    pub(crate) fn purger(&self) -> &Purger {
        &self.purger
    }

    fn delete(
        &mut self,
        engine: &mut Engine,
        handle: &Handle,
        now: u64,
        blobs: &[BlobHash],
    ) -> Result<(), Box<dyn std::error::Error>> {
        let mut deleted = crate::keep::delete(handle, self.purger.permit(engine, blobs));
        self.index_rows.add(blobs);
        if !deleted.has_copies_left {
            deleted.gone.iter().for_each(|blob| self.purger.note_deleted(*blob));
        }
        deleted.gone.retain(|blob| engine.is_here(blob));
        self.purger.tell_gone(engine, now, &deleted.gone);
        deleted.error.map_or(Ok(()), Err)
    }

    fn turn_ms(&self) -> u64 {
        (self.purger.delay().unwrap_or(0) / 20).clamp(TURN_MS.0, TURN_MS.1)
    }
}

/// Reads what earlier runs have stored. What is lost or damaged only makes the waits longer.
pub(crate) fn load(node: &mut Node) {
    let timers = node.db().get("node", TIMERS_KEY).ok().flatten();
    let timers = timers.and_then(|bytes| serde_json::from_slice(&bytes).ok());
    node.purging.purger = Purger::new(node.now(), timers.unwrap_or_default());
    node.purging.reports = reports::Reports::load(node.db());
}

pub(crate) fn set_delay(node: &mut Node, delay: Duration) {
    node.purging.purger.set_delay(u64::try_from(delay.as_millis()).unwrap_or(u64::MAX));
    node.purging.wake.notify_one();
}

/// The setting `purge_delay`.
pub fn delay(node: &Node) -> Duration {
    Duration::from_millis(node.purging.purger.delay().unwrap_or(u64::MAX))
}

/// How long the purge in an op can still be called back from here.
pub fn time_left(node: &Node, op: &HeaderHash) -> Duration {
    Duration::from_millis(node.purging.purger.time_left(op))
}

/// How far this machine is with the purge in an op.
pub fn progress(node: &Node, album: &AlbumId, op: &HeaderHash) -> Progress {
    match node.purging.purger.progress(&node.engine, album, op) {
        Progress::Deleted if node.purging.index_rows.is_any_due() => Progress::Hidden,
        progress => progress,
    }
}

/// Whether a purge or a quit has deleted this blob after a command stored it, and before that command could add its image.
pub fn has_taken(node: &Node, blob: &BlobHash) -> bool {
    (node.purging.purger.has_deleted(blob) || crate::albums::was_deleted_by_quitting(node, blob))
        && !node.handle.blobs.has(&blob.0)
}

/// Called with the durable changes of an album.
pub(crate) fn on_changes(node: &Node, id: AlbumId, changes: &[Change], by_me: bool) {
    let Some(album) = node.engine.album(&id).filter(|album| album.knows_purges()) else { return };
    node.purging.wake.notify_one();
    if !by_me {
        tell_of_purges(node, album, changes);
    }
}

/// Curators can call a purge back only if they hear of it in time.
fn tell_of_purges(node: &Node, album: &Album, changes: &[Change]) {
    let new_facts = changes.iter().filter_map(|change| match change {
        Change::Live { id } => {
            album.fact(id).filter(|it| matches!(it.fact, Fact::Purge { .. })).map(|it| it.id)
        }
        _ => None,
    });
    let ids: BTreeSet<_> = new_facts.collect();
    if ids.is_empty() {
        return;
    }
    let purges: Vec<_> = album.purges().into_iter().filter(|purge| ids.contains(&purge.id)).collect();
    let users: BTreeSet<String> = purges.iter().map(|purge| node.name_of(&purge.user)).collect();
    if !users.is_empty() {
        let text = format!(
            "{} purged {} from {}; /purges tells when the files are deleted here",
            terminal::human::list_names(&Vec::from_iter(users), 3),
            terminal::human::count(purges.len() as u64, "image", "images"),
            album.name()
        );
        news::report(node, Some(album.name().to_owned()), messages::News::Warning { text });
    }
}

/// Gives the purger its turns, for as long as the node runs.
pub(crate) async fn run(handle: Handle) {
    let Ok(wake) = handle.with(|node| node.purging.wake.clone()).await else { return };
    let next_turn = |node: &mut Node| {
        reports::ask_if_due(node);
        node.engine.albums().any(Album::knows_purges).then(|| node.purging.turn_ms())
    };
    loop {
        sweep(&handle).await;
        let Ok(next_turn_ms) = handle.with(next_turn).await else { return };
        tokio::time::sleep(Duration::from_millis(TURN_MS.0)).await;
        match next_turn_ms {
            Some(ms) => {
                drop(tokio::time::timeout(Duration::from_millis(ms - TURN_MS.0), wake.notified()).await)
            }
            None => wake.notified().await,
        }
    }
}

/// Deletes all that is due now.
pub async fn sweep(handle: &Handle) {
    while handle.with(turn).await.unwrap_or(false) {}
    index_rows::forget(handle).await;
}

/// Returns whether more is to be deleted at once. Deciding and deleting are one turn of the node's loop, so that no edit can name
/// a blob in between.
fn turn(node: &mut Node) -> bool {
    let (now, device) = (node.now(), node.device());
    let sweep = node.purging.purger.step(&mut node.engine, now, device, clock_ms());
    let state = &node.purging;
    let is_stale = state.purger.timers().is_any_running() && now >= state.stored_at + state.turn_ms();
    if sweep.has_new_timers || is_stale {
        store_timers(node);
    }
    let blobs = &sweep.blobs[..sweep.blobs.len().min(BLOBS_PER_TURN)];
    let mut result = Ok(());
    if !blobs.is_empty() {
        node.helper_service.clear_stage();
        result = node.purging.delete(&mut node.engine, &node.handle, now, blobs);
    }
    if let Err(error) = &result {
        warn_once(node, error);
    }
    node.carry_out();
    result.is_ok() && blobs.len() < sweep.blobs.len()
}

fn warn_once(node: &mut Node, error: &dyn std::fmt::Display) {
    if !std::mem::replace(&mut node.purging.has_warned, true) {
        news::warn(node, format!("a file of a purged image cannot be deleted, and is tried again: {error}"));
    }
}

fn store_timers(node: &mut Node) {
    node.purging.stored_at = node.now();
    node.put_json("node", TIMERS_KEY, node.purging.purger.timers());
}
