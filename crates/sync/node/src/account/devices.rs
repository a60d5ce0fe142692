//! What the node knows about devices besides their addresses: their names, which of them belong to this user, and which were
//! revoked.
//!
//! A user may have several devices (machines), each with a key of its own. Each gives itself a *label*, such as "laptop", which it
//! sends in a *hello* when a connection (a *link*) begins. The user's *root key* certifies their devices, and can sign a
//! *revocation* that shuts one out for good.

use crate::common::known_device::KNOWN_DEVICES;
use crdt::id::{PublicKey, UserId};
use crdt::keys::Revocation;
use serde::{Deserialize, Serialize};

use super::{program_versions, too_old};
use crate::common::KnownDevice;
use crate::run::{Node, Snapshot};

/// The keys by which a hello says which requests its program answers. Every program that is accepted answers them all. But 0.1.3
/// still goes by these keys, and would tell this one of no removal without them.
const ABILITIES: [&str; 8] =
    ["albums", "swarm", "purges", "index", "own-albums", "vaults", "shut-out", "member-ops"];

/// What devices say about themselves when a link begins (docs/internals/protocol.md §10).
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Hello {
    pub(crate) label: Option<String>,
    /// Whether other members may have work done there.
    #[serde(rename = "shares", skip_serializing_if = "std::ops::Not::not")]
    shares_work: bool,
    /// The same for all homes on one computer (`computers`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) computer: Option<String>,
    /// The version of its program.
    pub(crate) version: Option<String>,
}

impl Hello {
    /// A hello that cannot be read says nothing.
    pub(crate) fn decode(bytes: &[u8]) -> Hello {
        serde_json::from_slice(bytes).unwrap_or_default()
    }
}

/// The hello of this program, for a device with this label.
pub fn encode_hello(label: &str, shares_work: bool) -> Vec<u8> {
    let hello = Hello {
        label: Some(label.to_owned()),
        shares_work,
        computer: crate::health::computers::own_tag(),
        version: Some(program_versions::OWN.to_owned()),
    };

    let mut json = serde_json::to_value(hello).expect("plain data has a JSON text");
    for ability in ABILITIES {
        json[ability] = true.into();
    }
    json.to_string().into_bytes()
}

impl Snapshot {
    /// This user's other devices that are known here.
    pub fn my_devices(&self) -> impl Iterator<Item = (&PublicKey, &KnownDevice)> {
        let (own_user, own_device) = (self.user(), self.device());
        self.known_devices.iter().filter(move |(device, known)| {
            Some(known.certificate.user()) == own_user && Some(**device) != own_device
        })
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
    pub(crate) fn learn_hello(&mut self, device: PublicKey, hello: &Hello) {
        program_versions::learn(self, device, hello.version.as_deref());
        too_old::forget(self, &device);

        if hello.shares_work {
            self.known_helpers.add_linked(device);
        }
        if let Some(label) = &hello.label {
            self.learn_label(device, label);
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
        self.queue(KNOWN_DEVICES.put(&device, &known));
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
    pub(crate) fn learn_own_revocation(&mut self, revocation: &Revocation) {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hello_has_all_keys_that_0_1_3_goes_by() {
        let mut hello: serde_json::Value = serde_json::from_slice(&encode_hello("desk", false)).unwrap();
        hello.as_object_mut().unwrap().remove("computer");

        let expected = serde_json::json!({
            "label": "desk", "version": program_versions::OWN,
            "albums": true, "swarm": true, "purges": true, "index": true,
            "own-albums": true, "vaults": true, "shut-out": true, "member-ops": true,
        });
        assert_eq!(hello, expected);
    }
}
