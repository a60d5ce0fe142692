//! Gets vectors and camera facts from members, and gives them those that are here (docs/internals/protocol.md §24). They travel
//! outside the album's log, and only when asked for. Nothing here fails: what no member gives is still lacking afterwards.
//!
//! | file | what it does |
//! |---|---|
//! | `subjects` | what differs between vectors and camera facts |
//! | `survey` | sums up what is here and what lacks |
//! | `partners` | the linked devices that can be asked |
//! | `pulling`, `serving` | the two sides of the request |
//! | `sample` | checks members' vectors, and deals with a cheat |

mod partners;
mod pulling;
pub(crate) mod sample;
mod serving;
mod subjects;
mod survey;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use crate::Finding;
use crdt::id::{AlbumId, BlobHash};
use messages::Failure;
use rand::seq::SliceRandom as _;
use siglip::Vector;
use tokio::sync::{Mutex, Notify};

use crate::content;
use crate::index::CameraFacts;
use node::run::{Handle, Node};

pub(crate) use partners::{on_link_down, on_link_up};
pub(crate) use sample::tell_untold;
pub(crate) use serving::answer;

/// The pause between two pulls in spare time. It doubles while nothing comes and nothing changes.
const PAUSE_MIN: Duration = Duration::from_secs(3);
const PAUSE_MAX: Duration = Duration::from_secs(5 * 60);

/// All that is remembered of the exchange with members.
#[derive(Default)]
pub(crate) struct Members {
    partners: partners::Partners,
    surveys: survey::Surveys,
    /// Held while values are looked up for a member: however many ask, they get one thread.
    serving: Mutex<()>,
    /// The same while originals are read for a member.
    reading: Arc<Mutex<()>>,
    /// Whether the index is known to have no unchecked vector.
    is_all_checked: AtomicBool,
    /// Says that there may be something new to ask for, or somebody new to ask.
    news: Notify,
}

fn members(handle: &Handle) -> &Members {
    &handle.feature::<Finding>().caches.members
}

/// Takes from linked members the camera facts of originals that are not here. Returns how many came.
pub(crate) async fn pull_cameras(handle: &Handle, album: AlbumId) -> usize {
    pulling::pull::<CameraFacts>(handle, album, |_| {}).await.unwrap_or(0)
}

/// Takes from linked members the vectors that lack here. Tells `progress`, and returns, how many came.
pub(crate) async fn pull_vectors(
    handle: &Handle,
    album: AlbumId,
    progress: impl FnMut(usize) + Send,
) -> usize {
    if let Err(failure) = sample::check_earlier_vectors(handle, album).await {
        tracing::debug!("vectors of members are not checked: {failure}");
    }
    pulling::pull::<Vector>(handle, album, progress).await.unwrap_or(0)
}

/// Asks for the vectors of a few files, which a member may have computed since the last pull.
pub(crate) async fn ask_before_computing(handle: &Handle, album: AlbumId, files: &[BlobHash]) {
    let _ = pulling::ask_some::<Vector>(handle, album, files).await;
}

/// Puts work into an order that others are unlikely to choose, so that members who index at the same time seldom meet. It
/// goes bucket by bucket: then few sums of the summary change at a time, and members have little to ask for.
pub(crate) fn in_own_order<T>(files: &mut [T], hash_of: impl Fn(&T) -> BlobHash) {
    let mut ranks: Vec<u8> = (0..=u8::MAX).collect();
    ranks.shuffle(&mut rand::thread_rng());
    files.shuffle(&mut rand::thread_rng());
    files.sort_by_key(|file| ranks[usize::from(hash_of(file).0[0])]);
}

/// Has the pulls in spare time begin soon.
pub(crate) fn wake(handle: &Handle) {
    members(handle).news.notify_one();
}

/// Pulls in spare time until the node ends, so that places and vectors are here when their holder is offline.
pub(crate) async fn run(handle: Handle) {
    let mut pause = PAUSE_MAX;
    loop {
        tokio::time::sleep(PAUSE_MIN).await;
        let has_news =
            tokio::time::timeout(pause - PAUSE_MIN, members(&handle).news.notified()).await.is_ok();
        handle.running_commands.wait_for_pause().await;
        let Ok(taken) = pull_all(&handle).await else { return };
        pause = if has_news || taken > 0 { PAUSE_MIN } else { PAUSE_MAX.min(pause * 2) };
    }
}

async fn pull_all(handle: &Handle) -> Result<usize, Failure> {
    let list_albums = |node: &mut Node| -> Vec<(AlbumId, bool)> {
        let albums = node.engine.albums().map(crdt::Album::id);
        albums.map(|album| (album, may_lack_originals(node, album))).collect()
    };
    let mut taken = 0;
    for (album, may_lack_originals) in handle.with(list_albums).await? {
        if may_lack_originals {
            taken += pull_cameras(handle, album).await;
        }
        if content::has_model(handle) {
            taken += pull_vectors(handle, album, |_| {}).await;
        }
    }
    Ok(taken)
}

/// Spares a machine that has everything a look at each file.
fn may_lack_originals(node: &Node, album: AlbumId) -> bool {
    let (policy, (pending_files, _)) = (node.engine.policy(), node.engine.pending());
    policy.previews_only.contains(&album)
        || !policy.freed.is_empty()
        || pending_files > 0
        || node.engine.lacks_room_for_any()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_takes_the_buckets_in_an_order_of_its_own() {
        let buckets_in_order = || {
            let mut files: Vec<u8> = (0..=u8::MAX).chain(0..=u8::MAX).collect();
            in_own_order(&mut files, |bucket| BlobHash([*bucket; 32]));
            files.dedup();
            files
        };
        assert_eq!(buckets_in_order().len(), 256);
        assert_ne!(buckets_in_order(), buckets_in_order());
    }
}
