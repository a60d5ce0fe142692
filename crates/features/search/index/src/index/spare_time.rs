//! The task that fills the index without being asked. A look at an album in which nothing has changed reads a few numbers.
//!
//! After new photos the index reads its tables once more, and the faces list the album's files anew. That is done beside the loop,
//! but grows with the album.

use crate::Finding;
use crdt::Album;
use crdt::id::AlbumId;
use messages::{Code, Failure};

use super::Kind;
use super::filling::update_in_spare_time;
use node::common::has_quit;
use node::health::jobs::{Job, JobHealth, JobKind};
use node::news;
use node::run::{Handle, Node};

/// After a failure, such as a full disk, the pause is this many periods.
pub(crate) const PERIODS_AFTER_FAILURE: u32 = 20;

/// The index among the background jobs.
pub(super) fn job() -> Job {
    Job::new(JobKind::Index, "photos")
}

/// Has the task look now.
pub(crate) fn wake(handle: &Handle) {
    handle.feature::<Finding>().caches.filling.wake.notify_one();
}

/// Works until the node ends.
pub(crate) async fn run(handle: Handle) {
    let period = handle.periods.spare_work;
    let (mut has_warned, mut filled_at) = (false, None);
    loop {
        let is_woken = tokio::select! {
            () = handle.feature::<Finding>().caches.filling.wake.notified() => true,
            () = node::run::rest::sleep_in_step(period) => false,
        };
        handle.running_commands.wait_for_pause().await;
        let Ok(stamp) = stamp_of_all(&handle).await else { return };
        let is_due = is_woken || filled_at.as_ref() != Some(&stamp);
        let result = if is_due { fill_all(&handle).await } else { Ok(()) };
        filled_at = result.is_ok().then_some(stamp);
        Kind::ALL.iter().for_each(|kind| handle.feature::<Finding>().index.rows(*kind).stored().rest());
        let Err(failure) = result else {
            if is_due {
                handle.jobs().succeeded(job());
            }
            continue;
        };
        handle.jobs().report(job(), JobHealth::failed(failure.clone()));
        tracing::info!("the index is not filled: {failure}");
        // A full disk is told by those who miss more by it.
        if failure.code != Code::DiskFull && !std::mem::replace(&mut has_warned, true) {
            let text = format!("new photos are not indexed: {}; {}", failure.message, failure.hint);
            handle.enqueue(|node| news::warn(node, text));
        }
        tokio::time::sleep(period * PERIODS_AFTER_FAILURE).await;
    }
}

/// Numbers that change when any album may have something to do. Asking each of hundreds would keep an idle node busy.
async fn stamp_of_all(handle: &Handle) -> Result<Vec<u64>, Failure> {
    let mut stamp: Vec<u64> =
        Kind::ALL.iter().map(|kind| handle.feature::<Finding>().index.rows(*kind).stored().mark()).collect();
    stamp.push(u64::from(handle.feature::<Finding>().model.files().is_installed()));
    let read = move |node: &mut Node| {
        stamp.extend([node.engine.blob_count() as u64, node.engine.intake().settled]);
        stamp.extend(node.engine.albums().map(Album::received));
        stamp
    };
    handle.with(read).await
}

async fn fill_all(handle: &Handle) -> Result<(), Failure> {
    let list = |node: &mut Node| -> Vec<AlbumId> {
        node.engine.albums().map(Album::id).filter(|album| !has_quit(node, album)).collect()
    };
    let albums = handle.with(list).await?;
    let has_model = handle.feature::<Finding>().model.files().is_installed();
    for kind in Kind::ALL.into_iter().filter(|kind| has_model || *kind != Kind::Vector) {
        for album in &albums {
            match update_in_spare_time(handle, *album, kind).await {
                // The album or the model was removed meanwhile.
                Err(failure) if failure.code == Code::NotFound => {}
                result => result?,
            }
        }
    }
    Ok(())
}
