//! Brings a user's albums back from their members, to a home that got its account by the recovery words (docs/internals/protocol.md §12).
//!
//! No central server is needed, as it may be lost together with the user's machine. The members' devices admit the new device
//! anyway: they judge by its user. What is missing is a first connection, and the albums' ids:
//!
//! * [`begin`] starts a *search*, which lasts `SEARCH_MS`.
//! * `calls`: in the local network, a member's device sees that the user searches, and connects. Elsewhere a member makes a code
//!   (`code::giving_back`).
//! * `album_list`: on each connection, the searching device asks which albums it may read. This file then enters them.
//!
//! `offered` uses the same request for `list` and `enter-album`, and enters nothing by itself.

pub(crate) mod album_list;
pub(crate) mod calls;
pub mod offered;

use std::collections::BTreeMap;
use std::time::Duration;

use crate::space::{IfUnreadable, Single, Space};
use crdt::id::{AlbumId, PublicKey};
use engine::Standing;
use engine::wire::album_list::{ALBUMS_MAX, AlbumList, ListedDevice};
use messages::Failure;
use tokio::time::sleep;
use tokio_util::task::AbortOnDropHandle;

use crate::run::{Handle, Node, clock_ms};

/// How long a search lasts: 30 days, in milliseconds. It has an end because albums come unasked while it runs.
pub(crate) const SEARCH_MS: u64 = 30 * 24 * 3600 * 1000;
/// The id that stands for an album which is not known yet. No album has it, as ids are hashes.
pub const NO_ALBUM: AlbumId = AlbumId([0; 32]);
/// The database key of the time at which the search ends.
pub(crate) const SEARCH_END: Single<u64> = Space::json("node", IfUnreadable::Absent).under(b"album-search");
/// Pause between two checks whether an album has arrived. It doubles up to [`CHECK_PAUSE_MAX`].
const CHECK_PAUSE_MIN: Duration = Duration::from_millis(25);
const CHECK_PAUSE_MAX: Duration = Duration::from_secs(2);

/// The linked devices that can list albums, each with the task that fetches them if it was asked.
#[derive(Default)]
pub(crate) struct AlbumSources(BTreeMap<PublicKey, Option<FetchTask>>);

type FetchTask = AbortOnDropHandle<Option<()>>;

/// Starts a search, durably, and asks the devices that are linked already. Returns when it will end, in milliseconds since
/// 1970.
pub async fn begin(handle: &Handle) -> Result<u64, Failure> {
    let end_ms = clock_ms() + SEARCH_MS;
    handle.commit(SEARCH_END.set(&end_ms)).await?;
    let ask_linked = |node: &mut Node| {
        for (peer, task) in &mut node.album_sources.0 {
            *task = Some(start_fetching(&node.readable.handle, *peer));
        }
    };
    handle.with(ask_linked).await?;
    Ok(end_ms)
}

/// Enters the albums that another device of this user has, without starting a search. A central server lists no album whose
/// curators use another one. Returns at once if no such device is linked, and otherwise when the histories are here.
pub async fn fetch_from_own_device(handle: &Handle) -> Option<()> {
    let find_device = |node: &mut Node| {
        let mut own = node.engine.linked().filter(|(_, user)| Some(*user) == node.user());
        own.find(|(peer, _)| node.album_sources.0.contains_key(peer)).map(|(peer, _)| peer)
    };
    fetch_albums(handle, handle.with(find_device).await.ok()??).await
}

pub(crate) fn is_searching(node: &Node) -> bool {
    SEARCH_END.value(node.db()).is_some_and(|end| clock_ms() < end)
}

/// Whether a device has been asked for albums, and they have not all arrived.
pub fn is_fetching(node: &Node) -> bool {
    node.album_sources.0.values().flatten().any(|task| !task.is_finished())
}

/// Asks a device that was just linked for this user's albums, if a search runs.
pub(crate) fn on_link_up(node: &mut Node, peer: PublicKey) {
    let task = is_searching(node).then(|| start_fetching(&node.handle, peer));
    node.album_sources.0.insert(peer, task);
}

pub(crate) fn on_link_down(node: &mut Node, peer: &PublicKey) {
    node.album_sources.0.remove(peer);
    node.central.offered_albums.forget(peer);
}

fn start_fetching(handle: &Handle, peer: PublicKey) -> FetchTask {
    let handle = handle.clone();
    AbortOnDropHandle::new(platform::tasks::spawn(async move { fetch_albums(&handle, peer).await }))
}

/// Enters the albums that `peer` lists, and waits for their histories.
async fn fetch_albums(handle: &Handle, peer: PublicKey) -> Option<()> {
    let net = handle.with(|node| node.net.clone()).await.ok()??;
    let AlbumList { albums, devices } = album_list::ask(&net, peer).await?;
    let mut awaited = handle.with(move |node| enter_albums(node, peer, albums)).await.ok()?;
    let mut pause = CHECK_PAUSE_MIN;
    while !awaited.is_empty() {
        sleep(pause).await;
        pause = (pause * 2).min(CHECK_PAUSE_MAX);
        let check = move |node: &mut Node| {
            awaited.retain(|album| !finish_if_arrived(node, peer, *album));
            node.carry_out();
            awaited
        };
        awaited = handle.with(check).await.ok()?;
    }
    handle.with(move |node| learn_devices(node, devices)).await.ok()
}

/// Enters the albums that `peer` has listed, and returns those that it has to bring.
fn enter_albums(node: &mut Node, peer: PublicKey, mut albums: Vec<AlbumId>) -> Vec<AlbumId> {
    albums.retain(|id| {
        if !node.entered_albums.contains(id) {
            if node.entered_albums.len() >= ALBUMS_MAX || *id == NO_ALBUM || crate::common::has_quit(node, id)
            {
                return false;
            }
            crate::keep_album(node, *id);
        }
        // Until the history is here, nothing says that the device is a member's.
        node.gate.expect_device(peer, *id);
        true
    });
    node.gate.stop_expecting(&peer, &NO_ALBUM);
    node.carry_out();
    node.access_changed();
    albums
}

/// Returns whether there is nothing more to wait for from `peer`. If the album has arrived, tells its members of this device.
fn finish_if_arrived(node: &mut Node, peer: PublicKey, id: AlbumId) -> bool {
    let now = node.now();
    if !node.engine.standing(&id).contains(&(peer, Standing::Equal)) {
        return !node.engine.keep_pulling(now, id, peer);
    }
    let (Some(album), Some(account)) = (node.engine.album(&id), &node.account) else { return true };
    let (last_seq, _) = album.last_seq(&account.author(node.incarnation).actor());
    if last_seq > 0 || !node.is_listed_in(album) {
        return true;
    }
    // Members learn a device's key from its first op, and need it to find the device. An empty op changes nothing else.
    if let Err(error) = node.engine.edit(now, id, Vec::new(), Vec::new()) {
        tracing::info!(%error, "the members are not told of this device");
    }
    if node.current_album.is_none() && node.entered_albums.len() == 1 {
        node.set_current(Some(id));
    }
    true
}

/// Remembers the listed devices that the albums here admit. So members who never wrote anything are found too.
fn learn_devices(node: &mut Node, devices: Vec<ListedDevice>) {
    for ListedDevice { cert, label, addresses } in devices {
        let device = cert.device;
        if Some(device) == node.device() || !cert.is_valid() || !node.gate.admits(&cert) {
            continue;
        }
        // What this home knows already is at least as good as another member's word.
        let known = node.known_devices.get(&device);
        let label = label.filter(|_| known.is_none_or(|known| known.label.is_none()));
        let has_addresses = known.is_some_and(|known| !known.central_addresses.is_empty());
        node.learn_device(device, cert, None, if has_addresses { Vec::new() } else { addresses });
        if let Some(label) = label {
            node.learn_label(device, &label);
        }
    }
    node.dial_known_devices();
}
