//! Waits until an album's vaults have all of this machine, and this machine all of theirs.

use messages::Progress;
use node::vaults::{VaultState, VaultStatus};
use tokio::time::{Instant, sleep};

use crate::prelude::*;

const POLL_INTERVAL: Duration = Duration::from_millis(30);
const FIRST_LOOK_WAIT: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Until {
    /// All is sent, however long that takes. For a node that ends with its command.
    Sent,
    /// All is sent and fetched, or the time is up.
    Time(Instant),
    /// All has come that can come now.
    Fetched,
}

/// Whether a vault has left nothing to do.
pub(crate) fn is_settled(vault: &VaultStatus) -> bool {
    matches!(vault.state, VaultState::Ok | VaultState::Waiting)
}

pub(crate) fn is_busy(vault: &VaultStatus) -> bool {
    matches!(vault.state, VaultState::Unread | VaultState::Sending | VaultState::Fetching)
}

/// Returns how the vaults stand then.
pub(crate) async fn exchange(
    node: &Handle,
    album: AlbumId,
    until: Until,
    progress_sender: &ProgressSender,
) -> Result<Vec<VaultStatus>> {
    node::vaults::refresh(node).await?;
    // As tasks, so that a pack goes on when the time is up.
    let tasks: BTreeMap<_, _> = node
        .vaults
        .of(album)
        .into_iter()
        .map(|it| (it.id, tokio::spawn(async move { it.exchange().await })))
        .collect();
    let (mut most_bytes, mut most_files) = (0, 0);
    loop {
        let began = Instant::now();
        let running: BTreeSet<_> =
            tasks.iter().filter(|(_, task)| !task.is_finished()).map(|(id, _)| *id).collect();
        let mut vaults = Vec::new();
        for (id, mut vault) in super::statuses(node, album).await? {
            let may_change =
                is_settled(&vault) || (vault.state == VaultState::Failed && until != Until::Sent);
            if running.contains(&id) && (may_change || vault.state == VaultState::Fetching) {
                vault.state = VaultState::Unread;
            }
            vaults.push(vault);
        }
        let is_sent = vaults.iter().all(|it| !is_busy(it) || it.state == VaultState::Fetching);
        let is_done = match until {
            Until::Sent => is_sent,
            Until::Time(deadline) => began >= deadline || !vaults.iter().any(is_busy),
            Until::Fetched => is_sent && node.read(move |node| node.engine.obtainable(&album) == 0).await?,
        };
        if is_done || progress_sender.is_closed() {
            return Ok(vaults);
        }
        let bytes: u64 = vaults.iter().filter(|it| is_busy(it)).map(|it| it.to_send_bytes).sum();
        let files = vaults.iter().map(|it| it.to_fetch_files).max().unwrap_or(0);
        (most_bytes, most_files) = (bytes.max(most_bytes), files.max(most_files));
        let _ = progress_sender.try_send(match (bytes, files) {
            (0, 0) => Progress::new("reading the vault", 0, 0, "nothing"),
            (0, _) => Progress::new("fetching from the vault", most_files - files, most_files, "files"),
            _ => Progress::new("sending to the vault", most_bytes - bytes, most_bytes, "bytes"),
        });
        sleep(POLL_INTERVAL + (10 * began.elapsed()).min(Duration::from_secs(1))).await;
    }
}

/// How an album's vaults stand. A node that has just started gets a moment to read them.
pub(crate) async fn first_look(node: &Handle, album: Option<AlbumId>) -> Result<Vec<VaultStatus>> {
    let (Some(album), began) = (album, Instant::now()) else { return Ok(Vec::new()) };
    loop {
        let vaults: Vec<_> = super::statuses(node, album).await?.into_iter().map(|it| it.1).collect();
        if began.elapsed() >= FIRST_LOOK_WAIT || vaults.iter().all(|it| it.state != VaultState::Unread) {
            return Ok(vaults);
        }
        sleep(POLL_INTERVAL).await;
    }
}
