//! Waits until something changes in a quiet folder, and wakes the process as seldom as possible meanwhile.
//!
//! Linux reports changes on a disk of this computer. No system reports what another computer writes to a network share, so there
//! the tree is looked at regularly. Those looks run on one thread that sleeps between them, because passing each look to a thread
//! and back would wake the process three times.

use std::future::pending;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

use cli::api::Result;
use cli::host::run_blocking;
use platform::wakeups::Changes;
use tokio::time::sleep_until;

use super::BUSY_INTERVAL;
use super::tree::{Findings, Tree};

/// The time between two looks if the system does not report changes.
const LOOK_INTERVAL: Duration = Duration::from_secs(3);
/// The same if it does. It does not report a disk that is mounted, or a change to a file that is only linked here.
const WATCHED_LOOK_INTERVAL: Duration = Duration::from_secs(12);

/// Returns the tree when a look has found something, or at the deadline.
pub(super) async fn wait_for_findings(mut tree: Tree, deadline: Option<Instant>) -> Result<(Tree, Findings)> {
    loop {
        let (watched_tree, changes, findings) = run_blocking(move || begin_watch(tree)).await?;
        if !findings.is_empty() {
            return Ok((watched_tree, findings));
        }

        let interval = if changes.is_some() { WATCHED_LOOK_INTERVAL } else { LOOK_INTERVAL };
        let (keep_looking, stop) = mpsc::channel();
        let looking = run_blocking(move || look_regularly(watched_tree, interval, &stop));
        tokio::pin!(looking);
        tokio::select! {
            result = &mut looking => return result,
            () = next_change(changes.as_ref()) => {}
            () = sleep_until(deadline.unwrap_or_else(Instant::now).into()), if deadline.is_some() => {}
        }

        drop(keep_looking);
        let (same_tree, findings) = looking.await?;
        if !findings.is_empty() || deadline.is_some_and(|deadline| deadline <= Instant::now()) {
            return Ok((same_tree, findings));
        }

        // The system does not say what has changed. The next watch begins by finding that out. Changes come in groups.
        tree = same_tree;
        tokio::time::sleep(BUSY_INTERVAL).await;
    }
}

/// Asks the system to report changes, if it can report all of them. Then finds what has changed before.
fn begin_watch(mut tree: Tree) -> (Tree, Option<Changes>, Findings) {
    let folders = tree.readable_folders();
    let are_all_local = folders.iter().all(|folder| platform::disk::network_file_system(folder).is_none());

    if !folders.is_empty()
        && are_all_local
        && let Ok(changes) = Changes::in_folders(&folders)
    {
        let findings = tree.look_everywhere(Instant::now());
        return (tree, Some(changes), findings);
    }
    (tree, None, Findings::default())
}

/// Looks until it finds something, or until the sender of `stop` is dropped.
fn look_regularly(mut tree: Tree, interval: Duration, stop: &Receiver<()>) -> (Tree, Findings) {
    while stop.recv_timeout(interval) == Err(RecvTimeoutError::Timeout) {
        let findings = tree.look(Instant::now());
        if !findings.is_empty() {
            return (tree, findings);
        }
    }
    (tree, Findings::default())
}

async fn next_change(changes: Option<&Changes>) {
    match changes {
        Some(changes) => changes.next().await,
        None => pending().await,
    }
}
