//! Merges the edits that members have made of one photo without knowing of each other. `rule.rs` decides what is merged. This file
//! makes the pictures as `filter --show` does, and `writing.rs` adds them to the album as ordinary edits.
//!
//! `keep_merging` merges after a sync, before the user is told of conflicts. `sync` and `online` merge by themselves, since their node
//! may end with them.

mod rule;
mod writing;

use std::sync::Arc;

use crdt::FactId;
use crdt::fact::Image;
use node::overruled::Merging;

pub use self::rule::{DueMerge, due_after_undo, due_merges};
use super::Attention;
use super::job::{Job, Jobs};
use super::recipe::may_move_cut;
use crate::editing::filter::EditKind;
use crate::editing::filter::making::{VersionMaker, filter_images};
use commands_core::common::transfers::is_within_reach;
use commands_core::prelude::*;

/// Most photos that one command merges. Until it is written, members see the edits that have won.
const MERGES_PER_COMMAND_MAX: usize = 100;
/// How often a merge is tried again that waits for its original.
const RETRY_PAUSE: Duration = Duration::from_secs(20);

/// A merge that this computer can make.
struct PlannedMerge {
    due: DueMerge,
    /// The name of the photo, and its entry.
    name: String,
    original: Image,
}

/// What this computer has to merge in one album.
#[derive(Default)]
struct Plan {
    merges: Vec<PlannedMerge>,
    /// Whether further merges wait for an original that nobody offers now.
    is_waiting: bool,
}

#[derive(Default)]
struct Outcome {
    /// The photos that have got a merge.
    merged: Vec<BlobHash>,
    /// Whether another task was merging meanwhile.
    was_busy: bool,
    is_waiting: bool,
}

/// Merges after each sync, until the node ends. It begins with a look, since the last run may have ended before it had told the user.
pub(crate) async fn keep_merging(node: Handle) {
    while merge_after_sync(&node).await.is_ok() {}
}

/// Returns when there is a reason to look again. Fails only when the node has ended.
async fn merge_after_sync(node: &Handle) -> Result<()> {
    node::overruled::wait_for_end_of_sync(node).await?;

    // The work goes on for as long as the receiver exists.
    let (progress_sender, _receiver) = tokio::sync::mpsc::channel(1);
    let is_waiting = match Box::pin(merge_all(node, &progress_sender)).await {
        Ok(outcome) => outcome.is_waiting,
        Err(failure) => {
            tracing::info!("edits are merged later: {}", failure.message);
            true
        }
    };
    node::overruled::repair_and_announce(node).await?;

    let change = node::overruled::wait_for_change(node);
    if is_waiting { tokio::time::timeout(RETRY_PAUSE, change).await.unwrap_or(Ok(())) } else { change.await }
}

/// Writes all that the changes of a sync call for: merged edits, and the repairs of `node::overruled`. Returns whether there was
/// anything, which then still has to be sent.
pub async fn finish_sync(node: &Handle, progress_sender: &ProgressSender) -> Result<bool> {
    let outcome = Box::pin(merge_all(node, progress_sender)).await?;
    let has_repaired = Box::pin(node::overruled::refresh(node)).await?;
    Ok(!outcome.merged.is_empty() || outcome.was_busy || has_repaired)
}

/// After an undo of these facts: takes the undone edits out of the edits that were built on them, and returns the names of those photos.
/// It also makes the edits again that have come back without their files.
pub async fn finish_undo(node: &Handle, id: AlbumId, undone: Vec<FactId>) -> Result<Vec<String>> {
    let make_plan = move |node: &Snapshot| {
        let album = album_here(node, id)?;
        let mut merges = plan_of(node, album, due_after_undo(album, &undone)).merges;
        let names: BTreeMap<BlobHash, String> =
            merges.iter().map(|merge| (merge.due.photo, merge.name.clone())).collect();

        let mut without_file = rule::edits_without_file(album, &undone, |file| !is_within_reach(node, file));
        without_file.retain(|due| !names.contains_key(&due.photo));
        merges.extend(plan_of(node, album, without_file).merges);
        Ok::<_, Failure>((merges, names))
    };
    let (merges, mut names) = node.read_snapshot(make_plan).await??;
    if merges.is_empty() {
        return Ok(Vec::new());
    }

    // The undo is written already, so this is not stopped halfway.
    let (progress_sender, _receiver) = tokio::sync::mpsc::channel(1);
    let outcome = Box::pin(merge(node, id, merges, &progress_sender)).await?;
    Ok(outcome.merged.iter().filter_map(|photo| names.remove(photo)).collect())
}

/// The albums in which this computer is about to merge edits.
pub fn albums_with_due_merges(node: &mut Node) -> BTreeSet<AlbumId> {
    let failed = Merging::of(node).failed();
    let albums = node.engine.albums().filter(|album| !plan(node, album, &failed).merges.is_empty());
    albums.map(Album::id).collect()
}

async fn merge_all(node: &Handle, progress_sender: &ProgressSender) -> Result<Outcome> {
    let turn = node.with(|node| Merging::of(node).turn()).await?;
    let is_busy = turn.try_lock().is_err();
    let _turn = turn.lock().await;

    let mut outcome = Outcome { was_busy: is_busy, ..Outcome::default() };
    let albums = node.with(|node| node.engine.albums().map(Album::id).collect::<Vec<_>>()).await?;
    for id in albums {
        let failed = node.with(|node| Merging::of(node).failed()).await?;
        let make_plan = move |node: &Snapshot| node.engine.album(&id).map(|album| plan(node, album, &failed));
        let Plan { mut merges, is_waiting } = node.read_snapshot(make_plan).await?.unwrap_or_default();
        outcome.is_waiting |= is_waiting;

        while !merges.is_empty() && !progress_sender.is_closed() {
            let rest = merges.split_off(merges.len().min(MERGES_PER_COMMAND_MAX));
            let part = Box::pin(merge(node, id, merges, progress_sender)).await?;

            outcome.merged.extend(part.merged);
            outcome.is_waiting |= part.is_waiting;
            merges = rest;
        }
    }
    Ok(outcome)
}

fn plan(node: &Snapshot, album: &Album, failed: &BTreeSet<Vec<FactId>>) -> Plan {
    let mut due = node.device().map(|device| due_merges(album, &device)).unwrap_or_default();
    due.retain(|due| !failed.contains(&due.rival_ids));
    plan_of(node, album, due)
}

/// Those of the merges that this computer can make.
fn plan_of(node: &Snapshot, album: &Album, due_merges: Vec<DueMerge>) -> Plan {
    let mut plan = Plan::default();
    let may_edit = node.signed_in
        && !node.is_revoked()
        && !node::albums::has_quit(node, &album.id())
        && rights::require_role(node, album, Role::Contributor).is_ok();
    if !may_edit {
        return plan;
    }

    for due in due_merges {
        let Some(view) = album.images_of_blob(&due.photo).into_iter().next() else { continue };

        let mut versions = due.rival_pictures.iter().filter_map(|rival| rival.version.as_ref());
        let is_unsafe = versions.any(|version| may_move_cut(&view.image, version, &version.recipe));
        if is_unsafe {
            continue;
        }

        if is_within_reach(node, &due.photo) {
            plan.merges.push(PlannedMerge { due, name: view.name, original: view.image });
        } else {
            plan.is_waiting = true;
        }
    }
    plan
}

/// Makes the pictures, and writes them as one command.
async fn merge(
    node: &Handle,
    id: AlbumId,
    merges: Vec<PlannedMerge>,
    progress_sender: &ProgressSender,
) -> Result<Outcome> {
    let sources = merges.iter().map(|merge| (merge.name.clone(), merge.original.clone())).collect();
    let jobs = Jobs::new(id, EditKind::Show, Attention::One, merges.iter().map(job_for).collect(), None);
    let made = filter_images(node, sources, progress_sender, &VersionMaker::Edits(Arc::new(jobs))).await;

    let mut by_name: BTreeMap<String, DueMerge> =
        merges.into_iter().map(|merge| (merge.name, merge.due)).collect();
    let mut is_waiting = made.left > 0;
    for failure in made.failed {
        tracing::info!("the edits of {} are not merged: {}", failure.source, failure.message);

        // A file that is missing or damaged may come again.
        if matches!(failure.code, Code::NotFound | Code::Damaged) {
            is_waiting = true;
        } else if let Some(due) = by_name.remove(&failure.source) {
            node.with(move |node| Merging::of(node).note_failed(due.rival_ids)).await?;
        }
    }

    let with_merge = |(name, picture): (String, Image)| Some((by_name.remove(&name)?, picture));
    let pictures = made.versions.into_iter().filter_map(with_merge).collect();
    let merged = writing::write(node, id, pictures).await?;
    Ok(Outcome { merged, is_waiting, was_busy: false })
}

fn job_for(merge: &PlannedMerge) -> Job {
    Job {
        name: merge.name.clone(),
        photo: merge.due.photo,
        base: merge.due.photo,
        source: merge.original.clone(),
        recipe: merge.due.recipe.clone(),
        lineage: None,
        began_from: merge.due.photo,
        known_choices: Vec::new(),
        base_pixels: None,
        hides: false,
        shows_original: false,
    }
}
