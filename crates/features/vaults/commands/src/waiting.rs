//! Waits until an album's vaults have all of this machine, and this machine all of theirs.

use messages::Progress;
use tokio::time::{Instant, sleep};
use vault_sync::HasVaults as _;
use vault_sync::{Effort, VaultState, VaultStatus, patiently, search_for_own_albums};

use crate::account_files::update_account_files;
use commands_core::prelude::*;

const POLL_INTERVAL: Duration = Duration::from_millis(30);
const FIRST_LOOK_WAIT: Duration = Duration::from_secs(2);
/// How long a command without a deadline waits until the vaults have the settings and the list of albums.
pub(super) const ACCOUNT_FILE_WAIT: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, PartialEq)]
pub enum Until {
    /// All is sent, however long that takes. For a node that ends with its command.
    Sent,
    /// All is sent and fetched, or the time is up.
    Time(Instant),
    /// All has come that can come now.
    Fetched,
}

/// Whether a vault has left nothing to do.
pub fn is_settled(vault: &VaultStatus) -> bool {
    matches!(vault.state, VaultState::Ok | VaultState::Waiting)
}

pub fn is_busy(vault: &VaultStatus) -> bool {
    matches!(vault.state, VaultState::Unread | VaultState::Sending | VaultState::Fetching)
}

/// Exchanges with an album's vaults, and with those of other albums that need it. Returns how the album's own stand then, and
/// the others that are still busy.
pub async fn exchange(
    node: &Handle,
    album: AlbumId,
    until: Until,
    progress_sender: &ProgressSender,
) -> Result<Vec<VaultStatus>> {
    vault_sync::refresh(node).await?;

    if until != Until::Sent {
        node.vaults().of(album).iter().for_each(|vault| vault.ask_for_listing());
    }

    let mut albums = BTreeSet::from([album]);
    for vault in node.vaults().all() {
        // After a command only its own changes are waited for. It may have changed two albums.
        let is_needed = match until {
            Until::Sent => vault.has_had_changes().await,
            Until::Time(_) | Until::Fetched => {
                vault.is_behind().await.map(|is_behind| is_behind || vault.is_listing_due())
            }
        };
        // A former vault brings the changes of those who have not followed yet.
        let is_former = until != Until::Sent && vault.followed_album() == Some(album);

        // It fails if the album was quit meanwhile.
        if is_former || is_needed.unwrap_or(false) {
            albums.insert(vault.album());
        }
    }

    let mut all = exchange_all(node, albums, until, progress_sender).await?;
    let wait = match until {
        Until::Time(deadline) => deadline.saturating_duration_since(Instant::now()),
        Until::Sent | Until::Fetched => FIRST_LOOK_WAIT,
    };
    crate::for_household::wait_for_keys(node, wait).await;

    let mut vaults = all.remove(&album).unwrap_or_default();
    for (other_album, statuses) in all {
        let unsent =
            statuses.into_iter().filter(|vault| is_busy(vault) && vault.state != VaultState::Fetching);
        for vault in unsent {
            let album =
                node.with(move |node| node.engine.album(&other_album).map(|album| album.name().to_owned()));
            let album = album.await?.unwrap_or_default();
            vaults.push(VaultStatus {
                name: format!("{} of {album}", vault.name),
                album: Some(album),
                ..vault
            });
        }
    }
    Ok(vaults)
}

/// Exchanges with the vaults of these albums. Returns how they stand then.
pub async fn exchange_all(
    node: &Handle,
    albums: BTreeSet<AlbumId>,
    until: Until,
    progress_sender: &ProgressSender,
) -> Result<BTreeMap<AlbumId, Vec<VaultStatus>>> {
    vault_sync::refresh(node).await?;
    let vaults: Vec<_> = albums.iter().flat_map(|album| node.vaults().of(*album)).collect();

    // Before the first exchange begins, so that a login is tried once and not for each album.
    vaults.iter().for_each(|vault| vault.forget_refusal());

    // As tasks, so that a pack goes on when the time is up.
    let mut tasks = BTreeMap::new();
    for vault in vaults {
        let key = (vault.album(), vault.id);
        let exchange = async move {
            // The wait after a change is not one that the person has asked for, so it does not sit out a server's pause.
            if until == Until::Sent { vault.exchange().await } else { patiently(|| vault.exchange()).await }
        };
        tasks.insert(key, platform::tasks::spawn(exchange));
    }

    let (mut most_bytes, mut most_files) = (0, 0);
    loop {
        let began = Instant::now();
        let running: BTreeSet<_> =
            tasks.iter().filter(|(_, task)| !task.is_finished()).map(|(key, _)| *key).collect();

        let mut all = BTreeMap::<AlbumId, Vec<VaultStatus>>::new();
        for album in albums.iter().copied() {
            let of_album = all.entry(album).or_default();
            for (id, mut vault) in crate::statuses(node, album).await? {
                let may_change =
                    is_settled(&vault) || (vault.state == VaultState::Failed && until != Until::Sent);
                if running.contains(&(album, id)) && (may_change || vault.state == VaultState::Fetching) {
                    vault.state = VaultState::Unread;
                }
                of_album.push(vault);
            }
        }

        let vaults = || all.values().flatten();
        let is_sent = vaults().all(|it| !is_busy(it) || it.state == VaultState::Fetching);
        let is_done = match until {
            Until::Sent => is_sent,
            Until::Time(deadline) => began >= deadline || !vaults().any(is_busy),
            Until::Fetched => {
                let albums = albums.clone();
                let has_all_come =
                    move |node: &Snapshot| albums.iter().all(|album| node.engine.obtainable(album) == 0);
                is_sent && node.read_snapshot(has_all_come).await?
            }
        };
        if is_done || progress_sender.is_closed() {
            let (effort, wait) = match until {
                Until::Time(deadline) => (Effort::Now, deadline.saturating_duration_since(began)),
                Until::Sent | Until::Fetched => (Effort::IfDue, ACCOUNT_FILE_WAIT),
            };
            update_account_files(node, effort, wait).await;
            return Ok(all);
        }

        let bytes: u64 = vaults().filter(|it| is_busy(it)).map(|it| it.to_send_bytes).sum();
        let to_fetch = |of_album: &Vec<VaultStatus>| of_album.iter().map(|vault| vault.to_fetch_files).max();
        let files: u64 = all.values().filter_map(to_fetch).sum();
        (most_bytes, most_files) = (bytes.max(most_bytes), files.max(most_files));
        let _ = progress_sender.try_send(match (bytes, files) {
            (0, 0) => Progress::new("reading the vault", 0, 0, "nothing"),
            (0, _) => Progress::new("fetching from the vault", most_files - files, most_files, "files"),
            _ => Progress::new("sending to the vault", most_bytes - bytes, most_bytes, "bytes"),
        });
        sleep(POLL_INTERVAL + (10 * began.elapsed()).min(Duration::from_secs(1))).await;
    }
}

/// Enters the user's further albums that the vaults for all albums have, and fetches the files that this home is to keep of the
/// albums in those vaults. It ends when the time is up.
pub async fn fetch_own_albums(node: &Handle, wait: Duration, progress_sender: &ProgressSender) -> Result<()> {
    let deadline = Instant::now() + wait;
    search_for_own_albums(node, Effort::Now, wait).await;

    let in_libraries = node.vaults().all().into_iter().filter(|vault| vault.library().is_some());
    let mut albums: BTreeSet<AlbumId> = in_libraries.map(|vault| vault.album()).collect();
    if albums.is_empty() {
        return Ok(());
    }
    for album in albums.clone() {
        node.vaults().loaded_for(album).await?;
    }

    let keep_incomplete = move |node: &Snapshot| {
        albums.retain(|album| node.engine.obtainable(album) > 0);
        albums
    };
    let albums = node.read_snapshot(keep_incomplete).await?;
    if !albums.is_empty() {
        exchange_all(node, albums, Until::Time(deadline), progress_sender).await?;
    }
    Ok(())
}

/// How an album's vaults stand. A node that has just started gets a moment to read them.
pub async fn first_look(node: &Handle, album: Option<AlbumId>) -> Result<Vec<VaultStatus>> {
    let (Some(album), began) = (album, Instant::now()) else { return Ok(Vec::new()) };
    loop {
        let vaults: Vec<_> = crate::statuses(node, album).await?.into_iter().map(|it| it.1).collect();
        if began.elapsed() >= FIRST_LOOK_WAIT || vaults.iter().all(|it| it.state != VaultState::Unread) {
            return Ok(vaults);
        }
        sleep(POLL_INTERVAL).await;
    }
}
