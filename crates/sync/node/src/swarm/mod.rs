//! Dials the members' devices. In a *large* album the engine chooses a few of them ([`engine::LinkPlan`]); those devices are
//! *rationed*. All others are dialled always: those of small albums, and this user's own.
//!
//! The link with a rationed device comes and goes while the device stays. So people are told that it is online or offline by what
//! the neighbours say. `on_demand` has the links for the stage and for shared work, and `limits` what an album or a home can hold.
//!
//! In a large album a member can make up who is online. A device whose neighbours all cheat is cut off until the last ring changes,
//! which takes at most 10 minutes if an honest device is next. A device that has a file and is off is not waited for.

mod limits;
mod on_demand;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};

use crdt::id::{AlbumId, PublicKey, UserId};
use engine::Standing;
use engine::limits::PLAN_MS;
use net::Policy as _;

use crate::news::copied_home::LinkEnd;
use crate::run::{Node, clock_ms};
use crate::{discovery::central, news};
use on_demand::Demand;

pub use limits::{require_room_for_album, require_room_for_member};
pub use on_demand::join_stage;
pub(crate) use on_demand::{call_helpers, keep_helpers, on_stage_message};

#[derive(Default)]
pub(crate) struct Swarm {
    /// Whether devices, their addresses or the albums' members may have changed since the last plan.
    has_other_devices: AtomicBool,
    /// When the next plan is due; `None` while there is no large album.
    plan_at: Option<u64>,
    rationed: BTreeSet<PublicKey>,
    /// Those of them that `net` dials.
    dialled: BTreeSet<PublicKey>,
    /// The devices of which people were last told that they are online.
    told_online: BTreeSet<PublicKey>,
    /// The albums in which this device has introduced itself.
    introduced: BTreeSet<AlbumId>,
    demands: BTreeMap<AlbumId, Demand>,
}

impl Swarm {
    pub(crate) fn on_other_devices(&self) {
        self.has_other_devices.store(true, Ordering::Relaxed);
    }

    pub(crate) fn next_timer(&self) -> Option<u64> {
        if self.has_other_devices.load(Ordering::Relaxed) { Some(0) } else { self.plan_at }
    }

    /// Returns whether people are to be told that the device is online.
    pub(crate) fn on_link_up(&mut self, peer: PublicKey) -> bool {
        self.on_other_devices();
        self.told_online.insert(peer) || !self.rationed.contains(&peer)
    }

    /// Returns whether people are to be told that the device is offline.
    pub(crate) fn on_link_down(&mut self, peer: &PublicKey) -> bool {
        let is_news = !self.rationed.contains(peer);
        if is_news {
            self.told_online.remove(peer);
        }
        is_news
    }
}

/// Called in each turn of the node's loop.
pub(crate) fn plan_if_due(node: &mut Node) {
    let now = node.now();
    let has_other_devices = node.swarm.has_other_devices.swap(false, Ordering::Relaxed);
    let is_due = has_other_devices || node.swarm.plan_at.is_some_and(|at| at <= now);
    let Some(net) = node.net.clone().filter(|_| is_due) else { return };
    let dial = |node: &Node, device: &PublicKey| {
        if let Some(known) = node.known_devices.get(device) {
            net.dial(*device, known.addresses_to_try());
        }
    };
    if has_other_devices {
        for device in sort_devices(node) {
            node.swarm.dialled.remove(&device);
            dial(node, &device);
        }
        introduce_without_common_central(node);
    }
    let large_albums: Vec<AlbumId> = node.engine.large_albums().collect();
    node.swarm.plan_at = (!large_albums.is_empty()).then_some(now + PLAN_MS);
    for album in large_albums {
        on_demand::update_activity(node, album);
        introduce(node, album);
    }
    let mut plan = node.engine.plan_links(now, clock_ms());
    plan.dial.retain(|device| node.swarm.rationed.contains(device));
    for device in plan.dial.iter().filter(|device| has_other_devices || !node.swarm.dialled.contains(device))
    {
        dial(node, device);
    }
    node.swarm.dialled.difference(&plan.dial).for_each(|device| net.stop_dialling(*device));
    plan.close.into_iter().for_each(|device| net.forget(device));
    node.swarm.dialled = plan.dial;
    report_presence(node);
}

/// Tells the engine which devices each album has, and notes the rationed ones. Returns the others that are to be dialled.
fn sort_devices(node: &mut Node) -> Vec<PublicKey> {
    // Across the internet a device can be found without a known address.
    let searches_internet = node.searches_internet();
    let linked: BTreeSet<PublicKey> = node.engine.linked().map(|(device, _)| device).collect();
    let (mut devices, mut findable): (Vec<(PublicKey, UserId)>, _) = (Vec::new(), BTreeSet::new());
    for (device, known) in &node.known_devices {
        let is_wanted = Some(*device) != node.device() && !node.blocked_devices.contains(device);
        let can_be_found = searches_internet || !known.addresses_to_try().is_empty();
        if is_wanted
            && (can_be_found || linked.contains(device))
            && node.gate.may_link(device, &known.certificate)
        {
            devices.push((*device, known.certificate.user()));
            findable.extend(can_be_found.then_some(*device));
        }
    }
    let mut by_album = BTreeMap::new();
    for album in node.engine.albums_and_archives() {
        let has_arrived = central::has_arrived(Some(album), node.user().as_ref());
        let expected = if has_arrived { Vec::new() } else { node.gate.expected_devices(&album.id()) };
        let may_have = |(device, user): &&(PublicKey, UserId)| {
            album.lists(user) || expected.binary_search(device).is_ok()
        };
        by_album.insert(album.id(), devices.iter().filter(may_have).copied().collect::<Vec<_>>());
    }
    for (album, devices) in &by_album {
        node.engine.set_devices(*album, devices.iter().map(|(device, _)| *device).collect());
    }
    let in_large_albums = node.engine.large_albums().filter_map(|album| by_album.remove(&album)).flatten();
    let others = in_large_albums.filter(|(_, user)| Some(*user) != node.user());
    let rationed: BTreeSet<PublicKey> = others.map(|(device, _)| device).collect();
    // These were dialled while their album was small.
    let newly_rationed: Vec<PublicKey> = rationed.difference(&node.swarm.rationed).copied().collect();
    node.swarm.dialled.extend(newly_rationed);
    node.swarm.rationed = rationed;
    findable.difference(&node.swarm.rationed).copied().collect()
}

/// Introduces this device in a large album, where all who never wrote an op would hang on whoever let them in.
fn introduce(node: &mut Node, id: AlbumId) {
    let Some(album) = node.engine.album(&id).filter(|_| node.engine.me().is_some()) else { return };
    let is_up_to_date = || node.engine.standing(&id).iter().any(|(_, standing)| *standing == Standing::Equal);
    if node.swarm.introduced.contains(&id) || !node.is_listed_in(album) || !is_up_to_date() {
        return;
    }
    node.swarm.introduced.insert(id);
    write_first_op(node, id);
}

/// Introduces a further computer of a guest. The other members do not use its central, so the receipt of a removal would leave it out.
fn introduce_without_common_central(node: &mut Node) {
    if !node.uses_others_built_in_central() {
        return;
    }

    let is_guest = |album: &&crdt::Album| node.is_listed_in(album) && album.owner() != node.user();
    let albums: Vec<AlbumId> = node.engine.albums().filter(is_guest).map(crdt::Album::id).collect();
    for album in albums {
        if node.swarm.introduced.insert(album) {
            write_first_op(node, album);
        }
    }
}

/// Writes an empty op into an album that has none of this device. Without a common central, members learn a device's key only from
/// its ops, and they need it to find the device.
pub fn write_first_op(node: &mut Node, id: AlbumId) {
    let (Some(album), Some(me)) = (node.engine.album(&id), node.engine.me()) else { return };
    let (last_seq, _) = album.last_seq(&me.author.actor());

    let now = node.now();
    if last_seq == 0
        && let Err(error) = node.engine.edit(now, id, Vec::new(), Vec::new())
    {
        tracing::info!(%error, "the members are not told of this device");
    }
}

/// Tells people of the rationed devices that have come or gone.
fn report_presence(node: &mut Node) {
    let Swarm { rationed, told_online, .. } = &node.swarm;
    let has_changed =
        |device: &&PublicKey| node.engine.is_device_online(device) != told_online.contains(device);
    for device in rationed.union(told_online).filter(has_changed).copied().collect::<Vec<_>>() {
        if node.swarm.told_online.remove(&device) {
            news::report_link_end(node, device, LinkEnd::PeerLeft, "no member has a link with it".to_owned());
        } else if let Some(known) = node.readable.known_devices.get(&device) {
            node.swarm.told_online.insert(device);
            news::report_link_up(node, device, &known.certificate);
        }
    }
}
