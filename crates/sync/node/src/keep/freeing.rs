//! Deletes originals that enough other devices have proved to hold. `engine::Freeing` says why that never takes the last copy.

use std::collections::BTreeSet;
use std::time::Duration;

use crdt::fact::{Image, Version};
use crdt::id::{AlbumId, BlobHash};
use engine::{ProofRule, Spare};
use messages::{Failure, Progress};

use super::{change_policy, is_holder_near, is_starting, proofs};
use crate::ProgressSender;
use crate::run::{Handle, Node, Snapshot};
use crate::verify::verify_version::checkable_recipe;

/// Files are freed in groups of about this many bytes. Between them the work can be stopped.
const GROUP_BYTES: u64 = 256 << 20;
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// What came of freeing files.
#[derive(Debug, Default)]
pub struct Freed {
    pub blobs: BTreeSet<BlobHash>,
    pub bytes: u64,
    /// Those that stay, because too few machines have proved a copy.
    pub refused: BTreeSet<BlobHash>,
}

/// Frees those of the files that are spare, and keeps all from being downloaded by themselves. Stops when `progress` is closed.
/// It also returns why vaults have given no proof, in sentences for the user.
pub async fn free_with_reasons(
    handle: &Handle,
    blobs: BTreeSet<BlobHash>,
    rule: ProofRule,
    progress: &ProgressSender,
) -> Result<(Freed, BTreeSet<String>), Failure> {
    let (handle, progress) = (handle.clone(), progress.clone());
    // As a task it ends in order, also if the command is dropped.
    super::tending::to_the_end(async move {
        let tending = handle.with(|node| node.keep.tending.clone()).await?;
        let _tending = tending.lock().await;
        let plan = move |node: &Snapshot| {
            let engine = &node.engine;
            let mut spares = engine.spare_originals(node.now());
            spares.retain(|spare| blobs.contains(&spare.blob));
            let absent = blobs.into_iter().filter(|blob| !engine.is_here(blob));
            let albums_of = |blob: BlobHash| {
                engine
                    .albums()
                    .filter(move |album| album.names_blob(&blob))
                    .map(move |album| (album.id(), blob))
            };
            let marks = spares.iter().map(|spare| spare.blob).chain(absent).flat_map(albums_of);
            let marks: BTreeSet<(AlbumId, BlobHash)> =
                marks.filter(|it| !engine.policy().freed.contains(it)).collect();
            (spares, marks)
        };
        let (spares, mut marks) = handle.read_snapshot(plan).await?;
        wait_for_first_links(&handle, &spares, rule).await?;
        let new_marks = marks.clone();
        // On a full disk this cannot be stored, and freeing must work all the more.
        if let Err(failure) = change_policy(&handle, |policy| policy.freed.extend(new_marks)).await {
            tracing::warn!("freed files may be downloaded again after a restart: {}", failure.message);
        }
        let total = spares.iter().fold(0, |sum: u64, spare| sum.saturating_add(spare.size));
        let (mut freed, mut done) = (Freed::default(), 0u64);
        let mut reasons = BTreeSet::new();
        for group in groups(&spares, |spare| spare.size).take_while(|_| !progress.is_closed()) {
            let _ = progress.try_send(Progress::new("checking the other copies", done, total, "bytes"));
            let shared_bytes = free_group(&handle, group, rule, &mut freed, &mut reasons).await?;
            freed.bytes -= shared_bytes;
            done = group.iter().fold(done, |sum, spare| sum.saturating_add(spare.size));
        }
        let staying = spares.iter().map(|spare| spare.blob).filter(|blob| !freed.blobs.contains(blob));
        let staying: BTreeSet<BlobHash> = staying.collect();
        marks.retain(|(_, blob)| staying.contains(blob));
        if !marks.is_empty() {
            change_policy(&handle, move |policy| policy.freed.retain(|it| !marks.contains(it))).await?;
        }
        Ok((freed, reasons))
    })
    .await
}

/// Deletes the files of the edits that these photos have had before. Returns how many, and their bytes.
pub async fn free_replaced_edits(handle: &Handle, photos: BTreeSet<BlobHash>) -> Result<(u64, u64), Failure> {
    let whole_home = handle.require_whole_home().await?;
    let find_edits = move |node: &Snapshot| {
        let mut edits = BTreeSet::new();
        for album in node.engine.albums() {
            let can_be_made_again =
                |version: &Version| photos.contains(&version.source) && checkable_recipe(version).is_ok();
            let is_spare = |image: &Image| {
                image.version.as_deref().is_some_and(can_be_made_again) && album.is_earlier_edit(image)
            };
            edits.extend(
                album
                    .gone()
                    .iter()
                    .filter(|view| is_spare(&view.image))
                    .map(|view| (album.id(), view.image.hash)),
            );
        }
        edits
    };
    let edits = handle.read_snapshot(find_edits).await?;

    let delete = move |node: &mut Node| {
        let deleted = super::delete(&node.handle, node.engine.permit_replaced_edits(&edits), whole_home);
        if let Some(error) = deleted.error {
            tracing::warn!("cannot delete a replaced edit: {error}");
        }
        node.engine.end_replaced_edits(&deleted.gone);
        (deleted.gone.len() as u64, deleted.bytes - deleted.shared_bytes)
    };
    handle.with(delete).await
}

/// Those of the files that `rule` keeps only because they are the user's own, and would be left to one other person.
pub async fn left_to_one_person(
    handle: &Handle,
    blobs: BTreeSet<BlobHash>,
    rule: ProofRule,
) -> Result<BTreeSet<BlobHash>, Failure> {
    let find_spares = move |node: &Snapshot| {
        let mut spares = node.engine.spare_originals(node.now());
        spares.retain(|spare| blobs.contains(&spare.blob));
        spares
    };
    let spares = handle.read_snapshot(find_spares).await?;
    wait_for_first_links(handle, &spares, rule).await?;

    let trusting = ProofRule { trusts_one_person: true, ..rule };
    let find = move |node: &Snapshot| {
        let files = spares.iter().map(|spare| spare.blob);
        files
            .filter(|file| node.engine.has_provers(file, trusting) && !node.engine.has_provers(file, rule))
            .collect()
    };
    handle.read_snapshot(find).await
}

/// A node that was started for one command has no links yet.
async fn wait_for_first_links(handle: &Handle, spares: &[Spare], rule: ProofRule) -> Result<(), Failure> {
    let Some(blob) = spares.first().map(|spare| spare.blob) else { return Ok(()) };
    let is_early = move |node: &mut Node| {
        is_starting(node) && is_holder_near(node, &blob) && !node.engine.has_provers(&blob, rule)
    };
    while handle.with(is_early).await? {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// Splits files into groups for one request for proofs each.
pub(crate) fn groups<T>(mut files: &[T], size_of: fn(&T) -> u64) -> impl Iterator<Item = &[T]> {
    std::iter::from_fn(move || {
        let mut bytes = 0u64;
        let fits = |file: &&T| {
            let sum = bytes.saturating_add(size_of(file));
            std::mem::replace(&mut bytes, sum) < GROUP_BYTES
        };
        let count = files.iter().take(proofs::BLOBS_MAX).take_while(fits).count();
        files.split_off(..count).filter(|group| !group.is_empty())
    })
}

/// Frees what can be freed of one group. The future must not be dropped while the node runs, or its files stay marked.
/// Returns the bytes that have left this home but not the disk, and adds to `reasons` why vaults gave no proof.
pub(super) async fn free_group(
    handle: &Handle,
    group: &[Spare],
    rule: ProofRule,
    freed: &mut Freed,
    reasons: &mut BTreeSet<String>,
) -> Result<u64, Failure> {
    let whole_home = handle.require_whole_home().await?;
    let blobs: Vec<BlobHash> = group.iter().map(|spare| spare.blob).collect();
    let features: Vec<_> = handle.features.iter().collect();
    for feature in features {
        feature.before_freeing(handle, &blobs).await;
    }

    let begin = move |node: &mut Node| node.engine.begin_freeing(&blobs, rule);
    let mut freeing = proofs::gather(handle, handle.with(begin).await?, &mut BTreeSet::new()).await?;
    for place in handle.features.copy_places() {
        reasons.extend(place.prove(&mut freeing).await);
    }
    let end = move |node: &mut Node| {
        let deleted = super::delete(&node.handle, node.engine.permit_freeing(&freeing), whole_home);
        if let Some(error) = deleted.error {
            tracing::warn!("cannot free a file: {error}");
        }
        let now = node.now();
        node.engine.end_freeing(now, freeing, &deleted.gone);
        (deleted.gone, deleted.bytes, deleted.shared_bytes)
    };
    let (gone, bytes, shared_bytes) = handle.with(end).await?;
    freed.bytes += bytes;
    freed.refused.extend(group.iter().map(|spare| spare.blob).filter(|blob| !gone.contains(blob)));
    freed.blobs.extend(gone);
    Ok(shared_bytes)
}
