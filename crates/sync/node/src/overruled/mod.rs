//! Tells the user once that changes of theirs do not show, sets versions upright that have missed a turn, restores edits that
//! were replaced while somebody worked on them, and lets edits follow their photos into the trash. [`crdt::overruled`] finds all these.
//! Edits that can be merged are merged
//! first (`merging`), so that nobody is told of a conflict which ends by itself.
//!
//! An edit that has seen all others costs one quick test. Any other wakes the merging task of `commands`, which waits for the end of
//! the sync and then reads the album off the loop. `record` remembers what was found and told, also across a restart.

mod merging;
mod record;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::space::{IfUnreadable, Space};
use crdt::fact::Fact;
use crdt::id::{AlbumId, PublicKey};
use crdt::note::Field;
use crdt::{Album, Change, Draft, FactId};
use engine::Standing;
use messages::{Failure, News};
use tokio::sync::Notify;

pub use self::merging::Merging;
pub use self::record::{Channel, NotShown};
use self::record::{Findings, Record};
use crate::common::has_quit;
use crate::news;
use crate::run::{Handle, Node, Origin, Snapshot, clock_ms};

/// The database's space for the records, by album.
pub(crate) const RECORDS: Space<AlbumId, Record> = Space::json("overruled", IfUnreadable::Remade).per_album();
/// A sync is over when nothing has come for this long, and the linked members have the same album.
const QUIET: Duration = Duration::from_millis(700);
/// After a pause of this length it is over in any case.
const PAUSE_MAX: Duration = Duration::from_secs(8);
/// A sync that does not end is reported after this time.
const SYNC_MAX: Duration = Duration::from_secs(300);
/// Most turns or restored edits that are written at once, so that the loop stays free.
const REPAIRS_AT_ONCE: usize = 500;

/// What this device has to write, because two changes were made apart.
struct Repairs {
    turns: Vec<Fact>,
    edits_to_restore: Vec<FactId>,
    edits_to_trash: Option<Draft>,
    /// Whether this copy has held ops of a revoked computer that other members would not fetch.
    has_unshared_work: bool,
}

impl Repairs {
    fn of(album: &Album, device: &PublicKey) -> Repairs {
        Repairs {
            turns: album.missed_turns(device, clock_ms()),
            edits_to_restore: [album.missed_edits(device), album.edits_to_bring_back(device)].concat(),
            edits_to_trash: album.edits_to_trash(device, clock_ms()),
            has_unshared_work: has_unshared_revoked_work(album),
        }
    }

    fn change_photos(&self) -> bool {
        !self.turns.is_empty() || !self.edits_to_restore.is_empty() || self.edits_to_trash.is_some()
    }
}

/// What the node knows of its user's overruled work.
#[derive(Default)]
pub(crate) struct OverruledWork {
    /// Each is read from the database when it is first needed.
    records: BTreeMap<AlbumId, Record>,
    /// The albums that have to be read although no new op may collide.
    to_read: BTreeSet<AlbumId>,
    wake: Arc<Notify>,
    merging: Merging,
}

impl OverruledWork {
    pub(crate) fn forget(&mut self, album: &AlbumId) {
        self.records.remove(album);
    }

    fn read_soon(&mut self, album: AlbumId) {
        self.to_read.insert(album);
        self.wake.notify_one();
    }
}

fn record_of(node: &mut Node, album: AlbumId) -> &mut Record {
    let db = node.db().clone();

    // Without its record, the user is only told once more.
    let stored = move || RECORDS.get(&db, &album);
    node.overruled.records.entry(album).or_insert_with(|| stored().unwrap_or_default())
}

fn store_record(node: &Node, album: AlbumId) {
    if let Some(record) = node.overruled.records.get(&album) {
        node.queue(RECORDS.put(&album, record));
    }
}

fn album_ids(node: &Node) -> Vec<AlbumId> {
    node.engine.albums().map(Album::id).filter(|id| !has_quit(node, id)).collect()
}

/// Called with the durable changes of an album.
pub(crate) fn on_changes(node: &mut Node, id: AlbumId, changes: &[Change]) {
    let Some(album) = node.engine.album(&id) else { return };
    let takes_back_turn = changes.iter().any(|change| {
        matches!(change, Change::Dead { id } if album.note(id).is_some_and(|note| note.field == Field::Turn))
    });

    // A photo that returns from the trash may have an edit that was only waiting for it.
    let adding_ops: BTreeSet<_> = changes
        .iter()
        .filter_map(|change| if let Change::Live { id } = change { Some(id.header) } else { None })
        .collect();
    let restores_image = adding_ops.iter().any(|op| album.repeats_entry(op));

    // An undo can bring rivals back, and a command may have looked at a new one before it was durable.
    let leaves_rivals = changes.iter().any(|change| {
        let (Change::Live { id } | Change::Dead { id }) = change else { return false };
        let photo = album.note(id).filter(|note| note.field == Field::Top).and_then(|note| note.image);
        photo.is_some_and(|photo| album.rival_ids(&photo).len() > 1)
    });

    if takes_back_turn || restores_image || leaves_rivals || may_have_collided(node, id) {
        node.overruled.read_soon(id);
    }
}

/// Whether an op that has come since the last look may collide. If none may, that counts as a look.
fn may_have_collided(node: &mut Node, id: AlbumId) -> bool {
    let tested_ops = record_of(node, id).tested_ops;
    let Some(album) = node.engine.album(&id) else { return false };
    if album.may_collide_after(tested_ops) {
        return true;
    }

    let op_count = album.received();
    record_of(node, id).tested_ops = op_count;
    false
}

/// The albums in which this computer is about to turn versions, or to move edits into or out of the trash. Only those count that are
/// waiting to be read, so that a repair which the user has no right to write is not due for ever.
pub fn albums_with_due_repairs(node: &mut Node) -> Vec<AlbumId> {
    let Some(device) = node.device() else { return Vec::new() };

    let mut ids = album_ids(node);
    ids.retain(|id| node.overruled.to_read.contains(id) || may_have_collided(node, *id));
    ids.retain(|id| node.engine.album(id).is_some_and(|album| Repairs::of(album, &device).change_photos()));
    ids
}

/// Waits until edits may have collided.
pub async fn wait_for_change(handle: &Handle) -> Result<(), Failure> {
    handle.with(|node| node.overruled.wake.clone()).await?.notified().await;
    Ok(())
}

/// Writes the repairs that are due, and tells the user what has been overruled since the last call.
pub async fn repair_and_announce(handle: &Handle) -> Result<(), Failure> {
    refresh(handle).await?;
    handle.with(announce).await
}

/// Waits until the albums are quiet, so that one sync brings one notice.
pub async fn wait_for_end_of_sync(handle: &Handle) -> Result<(), Failure> {
    let wake = handle.with(|node| node.overruled.wake.clone()).await?;
    let is_syncing = |node: &mut Node| {
        let mut standings = album_ids(node).into_iter().flat_map(|album| node.engine.standing(&album));
        standings.any(|(_, standing)| standing != Standing::Equal)
    };

    let began = Instant::now();
    let mut last_change = began;
    while began.elapsed() < SYNC_MAX {
        if tokio::time::timeout(QUIET, wake.notified()).await.is_ok() {
            last_change = Instant::now();
        } else if last_change.elapsed() >= PAUSE_MAX || !handle.with(is_syncing).await? {
            break;
        } else {
            // The notice can wait for the rest, but a version should not lie on its side meanwhile.
            refresh(handle).await?;
        }
    }
    Ok(())
}

/// Reads the albums in which something may have been overruled or settled, and writes the repairs that they need. Returns whether it
/// wrote to an album.
pub async fn refresh(handle: &Handle) -> Result<bool, Failure> {
    let outdated_albums = |node: &mut Node| {
        let mut ids = album_ids(node);
        ids.retain(|id| {
            let op_count = node.engine.album(id).map_or(0, Album::received);
            node.overruled.to_read.contains(id)
                || may_have_collided(node, *id)
                || record_of(node, *id).may_be_settled(op_count, clock_ms())
        });
        ids
    };

    let mut has_written = false;
    for id in handle.with(outdated_albums).await? {
        let read = move |node: &Snapshot| {
            let album = node.engine.album(&id)?;
            let repairs = Repairs::of(album, &node.device()?);
            Some((Findings::of(album, &node.user()?), repairs))
        };
        if let Some((findings, repairs)) = handle.read_snapshot(read).await? {
            has_written |= handle.with(move |node| take_in(node, id, findings, repairs)).await?;
        }
    }
    Ok(has_written)
}

/// A revoked computer cannot pass its last work on, so whoever has received that work does it.
fn has_unshared_revoked_work(album: &Album) -> bool {
    let is_by_revoked_device = |op: &crdt::OpView| {
        album.signer_of(&op.hash).is_some_and(|(user, device)| album.device_revoked(&user, &device))
    };
    album.held_count() > 0 && album.op_views().any(|op| !op.needed && is_by_revoked_device(&op))
}

/// Returns whether it wrote to the album.
fn take_in(node: &mut Node, id: AlbumId, findings: Findings, repairs: Repairs) -> bool {
    let Some(album) = node.engine.album(&id).filter(|_| !has_quit(node, &id)) else {
        return false;
    };
    let is_current = album.received() == findings.op_count;
    let is_deleted = album.is_deleted();

    // Members fetch a held op only if a valid one builds on it. Without this empty one, no curator might ever get to accept it.
    let is_due =
        record_of(node, id).lacks_held_work_of(&findings) || (is_current && repairs.has_unshared_work);
    let has_passed_on = is_due && write(node, id, Draft::default());

    // Two readers may finish in the wrong order.
    let record = record_of(node, id);
    if is_current || findings.op_count >= record.tested_ops {
        record.update(findings, clock_ms());
        store_record(node, id);
    }

    // A command may read ops before they are durable. They then count as tested, and wake nobody when they are.
    if record_of(node, id).is_due(Channel::News) {
        node.overruled.wake.notify_one();
    }
    if !is_current {
        // Somebody may have turned a version meanwhile, and a later note would replace that.
        node.overruled.read_soon(id);
        return has_passed_on;
    }
    node.overruled.to_read.remove(&id);

    (!is_deleted && repair(node, id, repairs)) || has_passed_on
}

/// Returns whether it wrote to the album. A user who may not edit any more is refused, and leaves the turns to the other device.
fn repair(node: &mut Node, id: AlbumId, repairs: Repairs) -> bool {
    let Repairs { mut turns, mut edits_to_restore, edits_to_trash, .. } = repairs;

    turns.truncate(REPAIRS_AT_ONCE);
    let has_turned = !turns.is_empty() && write(node, id, Draft { facts: turns, removes: Vec::new() });
    let has_trashed = edits_to_trash.is_some_and(|draft| write(node, id, draft));

    edits_to_restore.truncate(REPAIRS_AT_ONCE);
    let revision = node.engine.album(&id).and_then(|album| album.restore(&edits_to_restore));
    let has_restored =
        revision.is_some_and(|revision| node.write_revision(Origin::Background, id, &revision).is_ok());
    if has_restored {
        node.overruled.read_soon(id);
        node.carry_out();
    }

    has_turned || has_trashed || has_restored
}

/// Returns false if the user lacks the right.
fn write(node: &mut Node, id: AlbumId, draft: Draft) -> bool {
    let has_written = node.write_draft(Origin::Background, id, &draft).is_ok();
    if has_written {
        node.overruled.read_soon(id);
        node.carry_out();
    }
    has_written
}

/// Sends one piece of news for each album with newly overruled work.
fn announce(node: &mut Node) {
    for id in album_ids(node) {
        // What is on hold has had news of its own.
        if let Some(work) = take_untold(node, id, Channel::News).filter(|work| work.count > work.on_hold) {
            let overruled = News::Overruled { count: work.count, text: work.text("\0/") };
            news::report(node, Some(work.album), overruled);
        }
    }
}

/// What the user has not been told in this way yet. From now on it counts as told.
pub fn take_untold(node: &mut Node, id: AlbumId, channel: Channel) -> Option<NotShown> {
    if !record_of(node, id).take_due(channel) {
        return None;
    }

    store_record(node, id);
    summary(node, id)
}

/// As [`take_untold`], for a prompt. It may open days later, so what was settled since is left out.
pub async fn for_next_prompt(handle: &Handle, id: AlbumId) -> Result<Option<NotShown>, Failure> {
    if !handle.with(move |node| record_of(node, id).is_due(Channel::NextPrompt)).await? {
        return Ok(None);
    }

    refresh(handle).await?;
    handle.with(move |node| take_untold(node, id, Channel::NextPrompt)).await
}

/// For each album, the user's work that was overruled lately and is not settled.
pub async fn recent(handle: &Handle) -> Result<Vec<NotShown>, Failure> {
    refresh(handle).await?;

    let read = |node: &mut Node| {
        let mut ids = album_ids(node);
        ids.retain(|id| record_of(node, *id).is_recent(clock_ms()));
        ids.into_iter().filter_map(|id| summary(node, id)).collect()
    };
    handle.with(read).await
}

fn summary(node: &mut Node, id: AlbumId) -> Option<NotShown> {
    let name = node.engine.album(&id)?.name().to_owned();
    let is_name_enough = node.album_id(Some(&name)).is_ok_and(|found| found == id);
    let label = if is_name_enough { name } else { id.hex() };

    // This reads the record from the database, if that has not happened yet.
    record_of(node, id);
    node.overruled.records.get(&id)?.summary(node.engine.album(&id)?, label)
}
