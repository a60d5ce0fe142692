//! Waits until the members who are online and this home have each other's part of a succession. A node that keeps running needs
//! none of this. But one that ends with its command would otherwise never hear of an offer, or tell of its own.

use engine::Standing;
use tokio::time::{Instant, sleep};

use crate::keeper;
use commands_core::prelude::*;

pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How long a node that has just started waits for its first link.
const LINK_WAIT: Duration = Duration::from_millis(1500);
/// How long nothing may arrive before the wait ends.
const SILENCE_MAX: Duration = Duration::from_secs(2);
/// The same once one member has the same albums. The others may not have them at all.
const GRACE: Duration = Duration::from_millis(300);
/// The longest wait of a command that has no `--timeout`.
pub(crate) const USUAL_WAIT: Duration = Duration::from_secs(60);

/// Gives the members who are online a moment to connect.
pub(crate) async fn wait_for_link(node: &Handle) -> Result<()> {
    let deadline = Instant::now() + LINK_WAIT;
    let may_link_soon = |node: &mut Node| {
        node::keep::is_starting(node)
            && !node.known_devices.is_empty()
            && node.engine.linked().next().is_none()
    };

    while !node.is_offline() && Instant::now() < deadline && node.with(may_link_soon).await? {
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// Hears what the members know about some albums, and follows if that is due.
pub async fn hear_about(node: &Handle, albums: Vec<AlbumId>) -> Result<()> {
    wait_for_link(node).await?;
    compare(node, albums, Instant::now() + USUAL_WAIT).await?;
    catch_up(node, USUAL_WAIT).await.map(drop)
}

/// Brings all successions as far as the linked members allow. Returns whether there are any.
pub async fn catch_up(node: &Handle, wait: Duration) -> Result<bool> {
    let deadline = Instant::now() + wait;
    if node.with(op_counts).await?.is_empty() {
        return Ok(false);
    }
    node.load_whole_home().await?;

    let mut compared = None;
    let mut asked_vaults = BTreeSet::new();
    loop {
        // The command that waits here is about something else, and the keeper tries again.
        if let Err(failure) = keeper::settle(node).await {
            tracing::warn!("a succession is not complete: {}", failure.message);
        }

        Box::pin(vaults_commands::continued::read_offered(node, &mut asked_vaults, deadline)).await?;

        let counts = node.with(op_counts).await?;
        if compared.as_ref() == Some(&counts) || Instant::now() >= deadline {
            return Ok(true);
        }
        compare(node, counts.keys().copied().collect(), deadline).await?;
        compared = Some(counts);
    }
}

/// The albums that take part in a succession, each with its number of ops.
pub fn op_counts(node: &mut Node) -> BTreeMap<AlbumId, usize> {
    let takes_part = |album: &&Album| {
        (node::succession::takes_part(node, album) || node.engine.shelf(&album.id()).is_some())
            && !node::albums::has_quit(node, &album.id())
    };
    node.engine.all_albums().filter(takes_part).map(|album| (album.id(), album.op_count())).collect()
}

/// Compares albums with the linked members, until they are the same or nothing arrives any more.
pub(super) async fn compare(node: &Handle, albums: Vec<AlbumId>, deadline: Instant) -> Result<()> {
    let to_compare = albums.clone();
    node.with(move |node| begin_comparing(node, to_compare)).await?;

    let read = move |node: &mut Node| {
        let op_count: usize = albums.iter().filter_map(|id| node.engine.album(id)).map(Album::op_count).sum();
        (op_count, albums.iter().map(|id| patience_for(node, id)).max().unwrap_or_default())
    };
    let (mut last_count, mut changed_at) = (0, Instant::now());
    loop {
        let (op_count, patience) = node.with(read.clone()).await?;
        if op_count != last_count {
            (last_count, changed_at) = (op_count, Instant::now());
        }
        if changed_at.elapsed() >= patience || Instant::now() >= deadline {
            return Ok(());
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Asks the linked devices to compare these albums with ours.
pub fn begin_comparing(node: &mut Node, albums: impl IntoIterator<Item = AlbumId>) {
    let now = node.now();
    albums.into_iter().for_each(|album| node.engine.compare(now, album));
}

fn patience_for(node: &Snapshot, id: &AlbumId) -> Duration {
    let standing = node.engine.standing(id);
    let equal = standing.iter().filter(|(_, standing)| *standing == Standing::Equal).count();

    match equal {
        _ if equal == standing.len() => Duration::ZERO,
        0 => SILENCE_MAX,
        _ => GRACE,
    }
}
