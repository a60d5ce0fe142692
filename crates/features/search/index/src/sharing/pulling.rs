//! Asks partners for the values that lack here.
//!
//! A *pull* first gets each partner's summary. It then asks only in buckets where the partner has other files than this machine,
//! and only if one of the two sides has changed there since the last time. So what nobody has costs a summary, and nothing at all
//! is sent while nothing lacks.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use ::find::exchange::{FILES_MAX, Request, Summary};
use crdt::id::{AlbumId, BlobHash};
use messages::Failure;
use rand::seq::SliceRandom as _;
use tokio::task::JoinSet;

use super::partners::{self, AskedBuckets, Partner};
use super::subjects::{Delivery, Subject};
use super::survey::{self, Survey};
use crate::index;
use node::common::blocking;
use node::run::Handle;

/// Most partners that [`ask_some`] asks, one after the other.
const ASKED_IN_TURN_MAX: usize = 4;

/// Takes what partners have and this machine lacks. Tells `progress`, and returns, how many values came.
pub(super) async fn pull<T: Subject>(
    handle: &Handle,
    album: AlbumId,
    mut progress: impl FnMut(usize) + Send,
) -> Result<usize, Failure> {
    let partners = partners::of(handle, album).await?;
    if partners.is_empty() {
        return Ok(0);
    }
    let mut here = survey::of::<T>(handle, album).await?;
    let mut summaries = JoinSet::new();
    for partner in partners.into_iter().filter(|_| !here.lacking.is_empty()) {
        let request = Request::new(album, T::name(handle), &[]);
        summaries.spawn(async move { Some((request.read_summary(&partner.ask(&request).await?)?, partner)) });
    }
    let mut taken = 0;
    while let Some(answer) = summaries.join_next().await {
        let Ok(Some((theirs, partner))) = answer else { continue };
        let mut count = |more| {
            taken += more;
            progress(taken);
        };
        pull_from::<T>(handle, album, &partner, (&theirs, &here), &mut count).await?;
        here = survey::of::<T>(handle, album).await?;
        if here.lacking.is_empty() {
            break;
        }
    }
    Ok(taken)
}

async fn pull_from<T: Subject>(
    handle: &Handle,
    album: AlbumId,
    partner: &Partner,
    (theirs, here): (&Summary, &Survey),
    count: &mut (impl FnMut(usize) + Send),
) -> Result<(), Failure> {
    let asked = partner.asked_buckets(album, T::name(handle));
    let mut buckets =
        (0..=u8::MAX).filter(|bucket| is_worth_asking(*bucket, theirs, here, &asked)).peekable();
    while buckets.peek().is_some() {
        // Small buckets share a request.
        let (mut group, mut lacking) = (Vec::new(), Vec::new());
        while let Some(bucket) = buckets.next_if(|_| lacking.len() < FILES_MAX) {
            lacking.extend(survey::lacking_in::<T>(handle, album, bucket).await?);
            group.push(bucket);
        }
        let mut left = Summary::default();
        for files in lacking.chunks(FILES_MAX) {
            let Some(outcome) = take::<T>(handle, album, partner, files).await? else { return Ok(()) };
            outcome.left.iter().for_each(|file| left.add(file));
            count(outcome.taken);
        }
        let sums = group.into_iter().map(|bucket| (bucket, (theirs.sum(bucket), left.sum(bucket))));
        partner.note_asked(album, T::name(handle), sums.collect());
    }
    Ok(())
}

fn is_worth_asking(bucket: u8, theirs: &Summary, here: &Survey, asked: &AskedBuckets) -> bool {
    let (offered, lacking) = (theirs.sum(bucket), here.lacking.sum(bucket));
    let has_other_files = offered != 0 && offered != here.held.sum(bucket);
    lacking != 0 && has_other_files && asked.get(&bucket) != Some(&(offered, lacking))
}

/// Asks a few partners for these files, first those that have given something before.
pub(super) async fn ask_some<T: Subject>(
    handle: &Handle,
    album: AlbumId,
    files: &[BlobHash],
) -> Result<(), Failure> {
    let mut partners: Vec<Arc<Partner>> = partners::of(handle, album).await?;
    partners.shuffle(&mut rand::thread_rng());
    partners.sort_by_cached_key(|partner| !partner.has_given.load(Ordering::Relaxed));
    for partner in partners.iter().take(ASKED_IN_TURN_MAX) {
        for files in files.chunks(FILES_MAX) {
            take::<T>(handle, album, partner, files).await?;
        }
    }
    Ok(())
}

#[derive(Default)]
struct Outcome {
    taken: usize,
    /// The files that were asked for in vain.
    left: Vec<BlobHash>,
}

/// Asks for those of these files that still lack, and keeps what comes. `None` if no proper answer came.
async fn take<T: Subject>(
    handle: &Handle,
    album: AlbumId,
    partner: &Partner,
    files: &[BlobHash],
) -> Result<Option<Outcome>, Failure> {
    let mut passed = partner.turn.lock().await;
    let (index, files) = (index::of(handle), files.to_vec());
    let without_row = blocking(move || {
        let rows = T::table(&index).get(&files);
        files.into_iter().zip(rows).filter_map(|(file, row)| row.is_none().then_some(file)).collect()
    });
    let mut files = survey::wanted::<T>(handle, album, without_row.await).await?;
    if files.is_empty() {
        return Ok(Some(Outcome::default()));
    }
    let request = Request::new(album, T::name(handle), &files);
    let frame = partner.ask(&request).await;
    let Some(values) = frame.as_ref().and_then(|frame| request.read_values(frame)) else {
        return Ok(None);
    };
    let well_formed = values.into_iter().filter_map(|(file, bytes)| Some((file, T::read(bytes)?)));
    let delivery = Delivery { album, device: partner.device, values: well_formed.collect() };
    let rows = T::accept(handle, delivery, &mut passed).await?;
    files.retain(|file| rows.iter().all(|row| row.file != *file));
    let taken = rows.len();
    if taken > 0 {
        index::keep(handle, rows).await?;
        partner.has_given.store(true, Ordering::Relaxed);
    }
    Ok(Some(Outcome { taken, left: files }))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Files of bucket 0.
    fn files(numbers: &[u8]) -> Summary {
        let file = |number: &u8| BlobHash(std::array::from_fn(|at| if at == 0 { 0 } else { *number }));
        numbers.iter().map(file).collect::<Vec<_>>().iter().collect()
    }

    #[test]
    fn a_bucket_is_asked_for_once_until_either_side_changes() {
        let here = |lacking| Survey { held: files(&[1]), lacking: files(lacking), ..Survey::default() };
        let never = AskedBuckets::new();
        assert!(is_worth_asking(0, &files(&[1, 2]), &here(&[3]), &never));
        assert!(!is_worth_asking(0, &files(&[1, 2]), &here(&[]), &never), "nothing lacks");
        assert!(!is_worth_asking(0, &files(&[]), &here(&[3]), &never), "it has nothing");
        assert!(!is_worth_asking(0, &files(&[1]), &here(&[3]), &never), "it has what is here");

        let asked = AskedBuckets::from([(0, (files(&[1, 2]).sum(0), files(&[3]).sum(0)))]);
        assert!(!is_worth_asking(0, &files(&[1, 2]), &here(&[3]), &asked));
        assert!(is_worth_asking(0, &files(&[1, 2, 3]), &here(&[3]), &asked), "it has more now");
        assert!(is_worth_asking(0, &files(&[1, 2]), &here(&[2, 3]), &asked), "more lacks now");
    }
}
