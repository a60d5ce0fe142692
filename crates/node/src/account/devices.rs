//! What the node knows about devices besides their addresses: their names, which of them belong to this user, and which were
//! revoked.
//!
//! A user may have several devices (machines), each with a key of its own. Each gives itself a *label*, such as "laptop", which it
//! sends in a *hello* when a connection (a *link*) begins. The user's *root key* certifies their devices, and can sign a
//! *revocation* that shuts one out for good.

use crdt::id::{PublicKey, UserId};
use crdt::keys::Revocation;
use serde::{Deserialize, Serialize};

use super::program_versions;
use crate::common::KnownDevice;
use crate::run::{Node, Snapshot};

/// What devices say about themselves when a link begins (docs/internals/protocol.md §10).
#[derive(Serialize, Deserialize)]
struct Hello {
    #[serde(default)]
    label: Option<String>,
    /// Whether other members may have work done there.
    #[serde(default, rename = "shares", skip_serializing_if = "std::ops::Not::not")]
    shares_work: bool,
    /// Whether it answers the request `albums`.
    #[serde(default, rename = "albums")]
    lists_albums: bool,
    /// Whether it answers the requests `stock` and `tell`.
    #[serde(default)]
    swarm: bool,
    /// Whether it answers the request `purged`.
    #[serde(default)]
    purges: bool,
    /// Whether it answers the request `index`.
    #[serde(default)]
    index: bool,
    /// Whether it takes the request `own-albums`.
    #[serde(default, rename = "own-albums")]
    takes_own_albums: bool,
    /// Whether it answers the request `vaults`.
    #[serde(default)]
    vaults: bool,
    /// Whether it answers the request `shut-out`.
    #[serde(default, rename = "shut-out")]
    takes_proofs: bool,
    /// Whether it takes ops about members in that request.
    #[serde(default, rename = "member-ops")]
    takes_member_ops: bool,
    /// The same for all homes on one computer (`computers`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    computer: Option<String>,
    /// The version of its program.
    #[serde(default)]
    version: Option<String>,
}

pub fn encode_hello(label: &str, shares_work: bool) -> Vec<u8> {
    let label = Some(label.to_owned());
    let computer = crate::computers::own_tag().map(str::to_owned);
    let version = Some(program_versions::OWN.to_owned());
    let hello = Hello {
        label,
        shares_work,
        lists_albums: true,
        swarm: true,
        purges: true,
        index: true,
        takes_own_albums: true,
        vaults: true,
        takes_proofs: true,
        takes_member_ops: true,
        computer,
        version,
    };
    serde_json::to_vec(&hello).expect("plain data has a JSON text")
}

pub(crate) fn lists_albums(hello: &[u8]) -> bool {
    serde_json::from_slice(hello).is_ok_and(|hello: Hello| hello.lists_albums)
}

pub(crate) fn takes_own_albums(hello: &[u8]) -> bool {
    serde_json::from_slice(hello).is_ok_and(|hello: Hello| hello.takes_own_albums)
}

pub(crate) fn is_swarming(hello: &[u8]) -> bool {
    serde_json::from_slice(hello).is_ok_and(|hello: Hello| hello.swarm)
}

pub(crate) fn knows_purges(hello: &[u8]) -> bool {
    serde_json::from_slice(hello).is_ok_and(|hello: Hello| hello.purges)
}

pub(crate) fn shares_index(hello: &[u8]) -> bool {
    serde_json::from_slice(hello).is_ok_and(|hello: Hello| hello.index)
}

pub(crate) fn tells_vaults(hello: &[u8]) -> bool {
    serde_json::from_slice(hello).is_ok_and(|hello: Hello| hello.vaults)
}

pub(crate) fn takes_proofs(hello: &[u8]) -> bool {
    serde_json::from_slice(hello).is_ok_and(|hello: Hello| hello.takes_proofs)
}

pub(crate) fn takes_member_ops(hello: &[u8]) -> bool {
    serde_json::from_slice(hello).is_ok_and(|hello: Hello| hello.takes_member_ops)
}

pub(crate) fn stated_computer(hello: &[u8]) -> Option<String> {
    serde_json::from_slice::<Hello>(hello).ok()?.computer
}

impl Snapshot {
    /// This user's other devices that are known here.
    pub fn my_devices(&self) -> impl Iterator<Item = (&PublicKey, &KnownDevice)> {
        let (own_user, own_device) = (self.user(), self.device());
        self.known_devices.iter().filter(move |(device, known)| {
            Some(known.certificate.user()) == own_user && Some(**device) != own_device
        })
    }

    /// This device's own key; `None` without an account.
    pub fn device(&self) -> Option<PublicKey> {
        self.account.as_ref().map(|account| account.certificate.device)
    }

    /// Whether this device itself was revoked by its root key, according to an album here or to a message that the
    /// central or a peer passed on.
    pub fn is_revoked(&self) -> bool {
        let (Some(user), Some(device)) = (self.user(), self.device()) else {
            return false;
        };
        self.is_device_revoked(&user, &device)
    }
}

impl Node {
    /// Takes in what a device says about itself when a link begins.
    pub fn learn_hello(&mut self, device: PublicKey, hello: &[u8]) {
        // An older program says nothing here.
        let hello: Option<Hello> = serde_json::from_slice(hello).ok();
        program_versions::learn(self, device, hello.as_ref().and_then(|hello| hello.version.as_deref()));

        let Some(Hello { label, shares_work, .. }) = hello else { return };
        if shares_work {
            self.known_helpers.add_linked(device);
        }
        if let Some(label) = label {
            self.learn_label(device, &label);
        }
    }

    /// Remembers what a device calls itself, if that is a valid name, also over a restart.
    pub fn learn_label(&mut self, device: PublicKey, label: &str) {
        // Labels follow the same rules as the names of albums.
        let label = crdt::name::album_name(label).ok();
        let Some(known) = self.known_devices.get_mut(&device).filter(|known| known.label != label) else {
            return;
        };
        known.label = label;
        let known = known.clone();
        self.put_json("devices", &device.0, &known);
    }

    /// The device's own name for itself, if it helps to tell devices apart: when its user has several, or is this user.
    pub fn label_of(&self, device: &PublicKey) -> Option<String> {
        let known = self.known_devices.get(device)?;
        let user = known.certificate.user();
        let is_another_of_user =
            |(other, known): (&PublicKey, &KnownDevice)| other != device && known.certificate.user() == user;
        let has_several = self.user() == Some(user) || self.known_devices.iter().any(is_another_of_user);
        known.label.clone().filter(|_| has_several)
    }

    /// Takes in the message by which this user's root key revokes a device. The device can no longer connect, whoever
    /// passed the message on. Returns `false` if it was known already, or is not signed by this user's root key.
    pub fn learn_revocation(&mut self, revocation: &Revocation) -> bool {
        let own_root = self.account.as_ref().map(|account| account.certificate.root);
        let is_own = own_root == Some(revocation.root) && revocation.is_valid();

        is_own && !self.keep_revocations(vec![revocation.clone()]).is_empty()
    }

    /// Notes that the central refuses this device and shows the root key's signature: nobody accepts what the device
    /// writes from now on.
    pub fn learn_own_revocation(&mut self, revocation: &Revocation) {
        if Some(revocation.device) == self.device() {
            self.take_revocations(vec![revocation.clone()]);
        }
    }

    /// The albums here in which a user is a member, and that do not know of a device's revocation.
    pub fn unaware_albums(&self, user: &UserId, device: &PublicKey) -> Vec<crdt::id::AlbumId> {
        let unaware = self.engine.all_albums().filter(|album| {
            album.has_genesis()
                && album.members().any(|member| member.user == *user)
                && !album.device_revoked(user, device)
        });
        unaware.map(crdt::Album::id).collect()
    }
}
