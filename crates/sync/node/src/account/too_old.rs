//! Remembers the devices that were refused because their calotype is too old, so that `status` and `doctor` can name them.

use crate::space::{IfUnreadable, Space};
use crdt::id::PublicKey;
use crdt::keys::Certificate;

use super::devices::Hello;
use super::program_versions;
use crate::common::too_old::TooOldComputer;
use crate::run::{Node, Snapshot, clock_ms};

/// When each device was last refused, in milliseconds since 1970.
pub(crate) const REFUSED_AT: Space<PublicKey, u64> = Space::json("too-old", IfUnreadable::Remade);
const DAY_MS: u64 = 24 * 60 * 60 * 1000;
/// A computer that has not shown up for so long is not named. It may be out of use.
const NAMED_MS: u64 = 30 * DAY_MS;

impl Node {
    /// Notes that a device was refused which the gate lets in.
    pub(crate) fn note_too_old(&mut self, certificate: Certificate, hello: &[u8]) {
        let device = certificate.device;

        // The device tries again and again, and a write a day is enough.
        let now_ms = clock_ms();
        if refused_at(self, &device).is_some_and(|at_ms| now_ms.abs_diff(at_ms) < DAY_MS) {
            return;
        }

        self.learn_device(device, certificate, None, Vec::new());
        if !self.known_devices.contains_key(&device) {
            return;
        }
        let hello = Hello::decode(hello);
        if let Some(label) = &hello.label {
            self.learn_label(device, label);
        }
        program_versions::learn(self, device, hello.version.as_deref());
        self.queue(REFUSED_AT.put(&device, &now_ms));
    }
}

/// Called when a device is linked, or forgotten.
pub(crate) fn forget(node: &Node, device: &PublicKey) {
    if refused_at(node, device).is_some() {
        node.queue(REFUSED_AT.delete(device));
    }
}

fn refused_at(node: &Snapshot, device: &PublicKey) -> Option<u64> {
    REFUSED_AT.get(node.db(), device)
}

impl Snapshot {
    /// The computers that were refused lately, as far as their users are still members and have not revoked them.
    pub fn too_old_computers(&self) -> Vec<TooOldComputer> {
        let mut computers = Vec::new();

        for (device, at_ms) in REFUSED_AT.scan(self.db(), &()) {
            let Some(known) = self.known_devices.get(&device) else { continue };
            let user = known.certificate.user();

            let is_recent = clock_ms().abs_diff(at_ms) < NAMED_MS;
            let is_member = self.engine.albums().any(|album| album.lists(&user));
            let is_welcome =
                (is_member || self.user() == Some(user)) && !self.is_device_revoked(&user, &device);

            if is_recent && is_welcome {
                computers.push(TooOldComputer {
                    user: self.name_of(&user),
                    computer: self.label_of(&device),
                    version: program_versions::of_device(self, &device).unwrap_or_default(),
                });
            }
        }
        computers
    }
}
