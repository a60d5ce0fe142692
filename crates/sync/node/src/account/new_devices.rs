//! Notices the devices that join this account without a code from this computer, so that leaked recovery words do not go unseen.
//!
//! Whoever has the words has the root key, and can make a device say anything about how it came. So a home goes only by what it has
//! seen itself: a device is new unless it was approved here, or was in the account before this home.

use crate::space::{IfUnreadable, Single, Space};
use crdt::id::PublicKey;
use crdt::keys::Certificate;
use messages::News;
use serde::{Deserialize, Serialize};
use store::Db;

use crate::health::jobs::DAY_MS;
use crate::news;
use crate::run::{Node, Snapshot, clock_ms};

pub(crate) const NEW_DEVICES: Single<NewDevices> =
    Space::json("node", IfUnreadable::Absent).under(b"new-devices");
/// For how long a new device is announced.
const ANNOUNCED_MS: u64 = 30 * DAY_MS;
/// How long a home that has just joined waits for the central's list of the devices that were there before it.
const FIRST_LIST_WAIT_MS: u64 = 60_000;

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct NewDevices {
    /// When this home joined its account; 0 if the account was made here, or if an older program has joined it.
    joined_ms: u64,
    awaits_first_list: bool,
    /// Each with the time at which this home learnt of it.
    announced: Vec<(PublicKey, u64)>,
}

impl NewDevices {
    pub(crate) fn load(db: &Db) -> Self {
        NEW_DEVICES.value(db).unwrap_or_default()
    }

    /// Whether something at this time was done before this home joined its account.
    pub(crate) fn is_before_joining(&self, time_ms: u64) -> bool {
        time_ms < self.joined_ms
    }
}

impl Snapshot {
    /// The devices that are announced now, each with the time at which this home learnt of it.
    pub fn announced_devices(&self) -> Vec<(PublicKey, u64)> {
        let mut devices = self.new_devices.announced.clone();
        devices.retain(|(device, since_ms)| {
            clock_ms().saturating_sub(*since_ms) < ANNOUNCED_MS && !self.is_own_device_revoked(device)
        });
        devices
    }

    fn is_own_device_revoked(&self, device: &PublicKey) -> bool {
        self.user().is_some_and(|user| self.is_device_revoked(&user, device))
    }
}

impl Node {
    /// Notes that this home has just become a device of an account that exists.
    pub(crate) fn note_joining(&mut self) {
        self.new_devices =
            NewDevices { joined_ms: clock_ms(), awaits_first_list: true, announced: Vec::new() };
        self.queue(NEW_DEVICES.set(&self.new_devices));
    }

    /// Notes that the central has listed the account's devices. Any further one is new.
    pub(crate) fn note_device_list(&mut self) {
        if std::mem::take(&mut self.new_devices.awaits_first_list) {
            self.queue(NEW_DEVICES.set(&self.new_devices));
        }
    }

    /// Whether this is a device of the user's that this home has not heard of.
    pub(crate) fn is_unknown_own_device(&self, certificate: &Certificate) -> bool {
        let device = certificate.device;

        !self.known_devices.contains_key(&device)
            && Some(certificate.user()) == self.user()
            && Some(device) != self.device()
            && device != certificate.root
            && !self.is_own_device_revoked(&device)
    }

    /// Announces a device of the user's, unless this home is still learning which there were before it.
    pub(crate) fn announce_device(&mut self, device: PublicKey) {
        let now = clock_ms();
        let state = &mut self.new_devices;
        if state.awaits_first_list && now.abs_diff(state.joined_ms) < FIRST_LIST_WAIT_MS {
            return;
        }

        state
            .announced
            .retain(|(other, since_ms)| *other != device && now.saturating_sub(*since_ms) < ANNOUNCED_MS);
        if state.announced.len() >= crate::common::DEVICES_MAX {
            return;
        }
        state.announced.push((device, now));
        self.queue(NEW_DEVICES.set(&self.new_devices));

        let id = terminal::human::short_id(&device.hex());
        let text = format!(
            "a computer ({id}) has joined your account without a code from this one; \0/status says more"
        );
        news::report(self, None, News::Warning { text });
    }

    /// Takes in a device that has written into a vault. One that was recovered from a vault may show up nowhere else.
    pub fn learn_vault_visitor(&mut self, certificate: Certificate, visit_ms: u64) {
        if self.is_unknown_own_device(&certificate)
            && !self.new_devices.is_before_joining(visit_ms)
            && certificate.is_valid()
        {
            self.learn_device(certificate.device, certificate, None, Vec::new());
        }
    }
}
