//! Checks members' vectors by computing a random sample of them here. One wrong vector makes its sender a *cheat*: all that it
//! has sent is dropped, and it is never asked again.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

use crdt::id::{AlbumId, BlobHash, PublicKey};
use messages::{Failure, News};
use node::space::Single;
use node::space::{IfUnreadable, Marks, Space};
use rand::Rng as _;
use rand::seq::SliceRandom as _;
use siglip::Vector;

use super::subjects::{Delivery, rows_of};
use super::{members, partners, survey};
use crate::content;
use crate::index;
use crate::index::{Row, Source, Table};
use node::common::blocking;
use node::news;
use node::run::{Handle, Node};

/// The space of the database that lists the cheats. It is not in the index, which anybody may delete.
pub(crate) const CHEATS: Marks<PublicKey> = Space::marks("index-cheats", IfUnreadable::Absent);
/// Its key of the last warning that nobody has seen.
pub(crate) const UNTOLD: Single<String> = Space::plain("index-cheats", IfUnreadable::Absent).under(b"untold");
/// So many of a device's first vectors are checked, and then one in [`ONE_IN`].
const FIRST_CHECKS: usize = 3;
const ONE_IN: u32 = 128;
/// Of a device's vectors that came before the model did, at most so many are drawn, and so many of those checked. Some that are
/// drawn are of other albums, or have no picture here.
const DRAWN_MAX: usize = 256;
const EARLIER_CHECKS_MAX: usize = 16;
/// The least cosine of a true vector with the one computed here. Processors differ only in the last bits, but one file may have
/// two previews, made by different programs, and a shrunk copy has about 0.93. Of different photos, 99.9 % are below 0.78.
const TRUE_COSINE_MIN: f32 = 0.85;

pub(super) fn has_cheated(node: &Node, device: &PublicKey) -> bool {
    CHEATS.has(node.db(), device)
}

/// The rows to keep of vectors that have just come: none of a cheat, and unchecked ones without the model.
pub(super) async fn check_delivery(
    handle: &Handle,
    mut delivery: Delivery<Vector>,
    passed: &mut usize,
) -> Result<Vec<Row<Vector>>, Failure> {
    let size = if content::has_model(handle) { sample_size(delivery.values.len(), *passed) } else { 0 };
    let Some(computed) = compute_sample(handle, &mut delivery, size).await? else {
        return Ok(Vec::new());
    };
    *passed += computed.len();
    let source = if *passed > 0 { Source::Checked } else { Source::Unchecked };
    members(handle).is_all_checked.fetch_and(*passed > 0 || delivery.values.is_empty(), Ordering::Relaxed);
    let mut rows = rows_of(delivery.values, source(delivery.device));
    rows.extend(rows_of(computed, Source::Own));
    Ok(rows)
}

/// How many of `count` vectors to check, of a device that has `passed` checks. Chance decides, so the sender cannot know.
fn sample_size(count: usize, passed: usize) -> usize {
    let drawn = (0..count).filter(|_| rand::thread_rng().gen_ratio(1, ONE_IN)).count();
    drawn.max(FIRST_CHECKS.saturating_sub(passed))
}

/// Takes `size` random vectors out of a delivery, or as many as can be computed here, and returns the computed ones. `None` if
/// one was wrong; then the cheat has been dealt with.
async fn compute_sample(
    handle: &Handle,
    delivery: &mut Delivery<Vector>,
    size: usize,
) -> Result<Option<Vec<(BlobHash, Vector)>>, Failure> {
    delivery.values.shuffle(&mut rand::thread_rng());
    let mut computed = Vec::new();
    for (file, claimed) in &delivery.values {
        if computed.len() == size {
            break;
        }
        let Some(own) = index::compute_vector(handle, delivery.album, *file).await? else { continue };
        if own.cosine(claimed) < TRUE_COSINE_MIN {
            // A task of its own, since the command that has asked may be stopped at any time.
            let _ = platform::tasks::spawn(drop_cheat(handle.clone(), delivery.device)).await;
            return Ok(None);
        }
        computed.push((*file, own));
    }
    delivery.values.retain(|(file, _)| computed.iter().all(|(checked, _)| checked != file));
    Ok(Some(computed))
}

async fn drop_cheat(handle: Handle, device: PublicKey) {
    partners::dismiss(&handle, &device);
    let index = index::of(&handle);
    let dropped =
        blocking(move || index.vectors.remove_from(device).and(index.cameras.remove_from(device))).await;
    if let Err(failure) = dropped.and(handle.commit(CHEATS.mark(&device)).await) {
        tracing::warn!("cannot drop the wrong vectors of {}: {failure}", device.hex());
    }
    let warn = move |node: &mut Node| {
        // It may have linked anew meanwhile.
        partners::dismiss(&node.handle, &device);
        let user = node.user_of_device(&device).map_or_else(|| device.hex(), |user| node.name_of(&user));
        let label = node.label_of(&device).map(|label| format!(" ({label})")).unwrap_or_default();
        let text = format!(
            "{user}{label} sent a search index that does not fit the pictures. All of it was dropped, and none is \
             taken from that computer again; the album is unharmed"
        );
        if !node.handle.has_watchers() {
            node.queue(UNTOLD.set(&text));
        }
        news::warn(node, text);
    };
    let _ = handle.with(warn).await;
}

/// Called when somebody begins to watch the news.
pub(crate) fn tell_untold(node: &Node) {
    if let Some(text) = UNTOLD.value(node.db()) {
        node.queue(UNTOLD.unset());
        let text = format!("while you were away: {text}");
        news::report(node, None, News::Warning { text });
    }
}

/// Checks the vectors that were taken while there was no model here, once there is one.
pub(super) async fn check_earlier_vectors(handle: &Handle, album: AlbumId) -> Result<(), Failure> {
    let is_all_checked = &members(handle).is_all_checked;
    if !content::has_model(handle) || is_all_checked.load(Ordering::Relaxed) {
        return Ok(());
    }
    let index = index::of(handle);
    let unchecked = blocking(move || draw_unchecked(&index.vectors)).await;
    is_all_checked.store(unchecked.is_empty(), Ordering::Relaxed);
    for (device, files) in unchecked {
        let (index, files) = (index::of(handle), survey::wanted::<Vector>(handle, album, files).await?);
        let rows = blocking(move || index.vectors.get(&files)).await;
        let values: Vec<_> =
            rows.into_iter().flatten().filter_map(|row| Some((row.file, row.value?))).collect();
        let size = (values.len() * EARLIER_CHECKS_MAX / DRAWN_MAX).clamp(FIRST_CHECKS, EARLIER_CHECKS_MAX);
        let computed = compute_sample(handle, &mut Delivery { album, device, values }, size).await?;
        if let Some(computed) = computed.filter(|computed| !computed.is_empty()) {
            index::keep(handle, rows_of(computed, Source::Own)).await?;
            let index = index::of(handle);
            blocking(move || index.vectors.note_checked(device)).await?;
        }
    }
    Ok(())
}

/// For each device, some random files whose vector is here on its word alone.
fn draw_unchecked(vectors: &Table<Vector>) -> BTreeMap<PublicKey, Vec<BlobHash>> {
    let mut unchecked: BTreeMap<PublicKey, Vec<BlobHash>> = BTreeMap::new();
    vectors.for_each(|row| {
        if let Source::Unchecked(device) = row.source {
            unchecked.entry(device).or_default().push(row.file);
        }
    });
    let draw =
        |files: &[BlobHash]| files.choose_multiple(&mut rand::thread_rng(), DRAWN_MAX).copied().collect();
    unchecked.iter().map(|(device, files)| (*device, draw(files))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_vectors_are_checked_and_later_ones_by_chance_however_they_are_portioned() {
        assert_eq!([0, 1].map(|passed| sample_size(1, passed)), [FIRST_CHECKS, FIRST_CHECKS - 1]);
        // 1,000 are expected, with a standard deviation of 32.
        let checked: usize = (0..1000 * ONE_IN).map(|_| sample_size(1, FIRST_CHECKS)).sum();
        assert!((700..1300).contains(&checked), "{checked}");
    }
}
