//! Remembers the members' devices that this node has met or heard of, with their addresses, and *dials* them: it tries to open a
//! connection, a *link*. Only devices that may connect here are remembered; the *gate* (`gate.rs`) decides that.
//!
//! Addresses come from the central server and from announcements in the local network. Both may lie. So what they say is tried in
//! addition to the address that last led to the device, and never replaces it.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;

use crate::common::known_device::KNOWN_DEVICES;
use crdt::id::{AlbumId, PublicKey};
use crdt::keys::Certificate;
use crdt::op::Op;

use crate::run::{Node, clock_ms};

pub use crate::common::{ADDRESSES_MAX, DEVICES_MAX, KnownDevice};

impl Node {
    /// Remembers a device of a member, also over a restart. New addresses from the central replace its earlier ones.
    pub fn learn_device(
        &mut self,
        device: PublicKey,
        certificate: Certificate,
        name: Option<String>,
        addresses: Vec<SocketAddr>,
    ) {
        if self.is_unknown_own_device(&certificate) {
            self.announce_device(device);
        }
        self.learn_expected_device(device, certificate, name, addresses);
    }

    /// As [`Node::learn_device`], but a device of this user's is not announced.
    pub fn learn_expected_device(
        &mut self,
        device: PublicKey,
        certificate: Certificate,
        name: Option<String>,
        mut addresses: Vec<SocketAddr>,
    ) {
        let user = certificate.user();
        let name_in_albums = self.name_in_albums(&user);
        if !self.known_devices.contains_key(&device) && !self.make_room_for_device() {
            return;
        }
        let before = self.known_devices.get(&device);
        // The gate refuses every device of a blocked user. `net.block` also makes the refusal silent, but needs the device's key.
        if before.is_none()
            && self.gate.is_user_blocked(&user)
            && let Some(net) = &self.net
        {
            net.block(device);
        }
        let mut known = before.cloned().unwrap_or_else(|| KnownDevice::new(certificate));
        if let Some(name) = name.or(name_in_albums) {
            known.name = name;
        }
        if !addresses.is_empty() {
            addresses.truncate(ADDRESSES_MAX);
            known.central_addresses = addresses;
        }
        if before != Some(&known) {
            self.store_device(device, known);
        }
    }

    /// Remembers the devices that members write with, so that two members find each other even while whoever let them in
    /// is away. New ones are dialled: across the internet both sides have to look for each other.
    pub(crate) fn learn_authors(&mut self, album: AlbumId, ops: &[Arc<Op>]) {
        let mut has_new_device = false;
        // Ops are the signed changes to an album. A device's first one has an `intro`: its key, and its user's certificate for it.
        for intro in ops.iter().filter_map(|op| op.header.intro).filter(|intro| !intro.is_root()) {
            let certificate = Certificate { root: intro.root, device: intro.device, sig: intro.cert };
            let (user, device) = (intro.user(), intro.device);
            let is_members_device = self
                .engine
                .album(&album)
                .is_some_and(|album| album.lists(&user) && !self.is_device_revoked(&user, &device));
            let is_new = Some(device) != self.device() && !self.known_devices.contains_key(&device);
            if is_members_device && is_new {
                if self.is_unknown_own_device(&certificate) && !self.wrote_before_joining(&album, &device) {
                    self.announce_device(device);
                }
                self.learn_expected_device(device, certificate, None, Vec::new());
                has_new_device = true;
            }
        }
        if has_new_device {
            self.dial_known_devices();
        }
    }

    /// Whether a device wrote in an album before this home joined its account.
    fn wrote_before_joining(&self, album: &AlbumId, device: &PublicKey) -> bool {
        let Some(album) = self.engine.album(album) else { return false };
        let times =
            album.history().filter(|command| command.device == *device).filter_map(|command| command.at);

        self.new_devices.is_before_joining(times.min().unwrap_or(0))
    }

    /// Makes sure that one more device can be remembered. If there are too many, it forgets one that was never linked.
    /// Returns `false` if there is no such device.
    fn make_room_for_device(&mut self) -> bool {
        match find_room(&self.known_devices, &self.blocked_devices) {
            Room::Free => true,
            Room::InPlaceOf(device) => {
                self.known_devices.remove(&device);
                self.queue(KNOWN_DEVICES.delete(&device));
                self.queue(crate::account::program_versions::VERSIONS.delete(&device));
                crate::account::too_old::forget(self, &device);
                // `unblock` does not find a forgotten device. As long as its user is blocked, the gate refuses it.
                if let Some(net) = &self.net {
                    net.unblock(device);
                }
                true
            }
            Room::None => false,
        }
    }

    fn store_device(&mut self, device: PublicKey, known: KnownDevice) {
        self.queue(KNOWN_DEVICES.put(&device, &known));
        self.known_devices.insert(device, known);
    }

    /// Notes that a link is up, or was up until now. `address` is where the device was found, if this node dialled.
    pub(crate) fn note_link(&mut self, device: PublicKey, address: Option<SocketAddr>) {
        if let Some(mut known) = self.known_devices.get(&device).cloned() {
            known.last_seen_ms = Some(clock_ms());
            known.last_address = address.or(known.last_address);
            self.store_device(device, known);
        }
    }

    /// Notes that a link has ended, perhaps while this machine slept.
    pub(crate) fn note_ended_link(&mut self, device: PublicKey) {
        if let Some(mut known) = self.known_devices.get(&device).cloned() {
            let now = clock_ms();
            let linked_at = known.last_seen_ms.unwrap_or(now);

            known.last_seen_ms = Some(self.standstill.last_seen(linked_at, now));
            self.store_device(device, known);
        }
    }

    /// Whether this machine refuses connections with a known device, because the device is blocked or its user is.
    pub fn is_blocked(&self, device: &PublicKey, known: &KnownDevice) -> bool {
        self.blocked_devices.contains(device) || self.gate.is_user_blocked(&known.certificate.user())
    }

    /// Whether an address leads to the device itself, and not to a relay.
    pub fn is_direct(&self, device: &PublicKey, address: SocketAddr) -> bool {
        let links = self.net.iter().flat_map(net::Net::links);
        links.into_iter().any(|link| link.peer == *device && link.address == address && !link.relayed)
    }

    /// Has the loop dial the known devices that may connect and are not blocked; in a large album only some of them (`swarm`).
    pub fn dial_known_devices(&self) {
        self.swarm.on_other_devices();
    }

    /// Tries at once to reach the devices that have no link, however long they were away or have refused this one.
    pub fn redial_now(&self) {
        if let Some(net) = &self.net {
            net.redial_now();
        }
    }
}

/// What happens if one more device is to be remembered.
#[derive(Debug, PartialEq, Eq)]
enum Room {
    /// There is room.
    Free,
    /// It replaces this device, which was never linked and is not blocked by itself.
    InPlaceOf(PublicKey),
    /// There is no room: every known device was linked at some time, or is blocked.
    None,
}

/// `blocked_devices` keep their places, as only a known device can be unblocked.
fn find_room(
    known_devices: &BTreeMap<PublicKey, KnownDevice>,
    blocked_devices: &BTreeSet<PublicKey>,
) -> Room {
    if known_devices.len() < DEVICES_MAX {
        return Room::Free;
    }
    let is_replaceable = |(device, known): &(&PublicKey, &KnownDevice)| {
        known.last_seen_ms.is_none() && !blocked_devices.contains(*device)
    };
    let replaceable = known_devices.iter().find(is_replaceable);
    replaceable.map_or(Room::None, |(device, _)| Room::InPlaceOf(*device))
}

#[cfg(test)]
mod tests {
    use crdt::keys::KeyPair;

    use super::*;

    /// Somebody who names devices without end does not push out any that this node has met, or that was blocked.
    #[test]
    fn the_number_of_remembered_devices_is_limited() {
        let root = KeyPair::from_seed(&[1; 32]);
        let certificate = Certificate::issue(&root, &KeyPair::from_seed(&[2; 32]).public());
        let device = |n: usize| PublicKey(*blake3::hash(&n.to_le_bytes()).as_bytes());
        let known = |n: usize, last_seen_ms| {
            let mut known = KnownDevice::new(certificate.clone());
            known.last_seen_ms = last_seen_ms;
            (device(n), known)
        };
        let mut all: BTreeMap<_, _> = (1..DEVICES_MAX).map(|n| known(n, Some(1))).collect();
        let nobody = BTreeSet::new();
        assert_eq!(find_room(&all, &nobody), Room::Free);
        all.extend([known(0, None)]);
        assert_eq!((all.len(), find_room(&all, &nobody)), (DEVICES_MAX, Room::InPlaceOf(device(0))));
        assert_eq!(find_room(&all, &BTreeSet::from([device(0)])), Room::None);
        all.extend([known(0, Some(1))]);
        assert_eq!(find_room(&all, &nobody), Room::None);
    }
}
