//! Remembers the *helpers*: devices of other members that offer to make rows of filtered images for this machine.
//!
//! [`Node::helpers`] says whom a command may ask. A device that has sent wrong pixels is a *false helper*, and is not asked again
//! until the node restarts. It is caught in one of two ways:
//! - At once, when some of its rows are made here too and differ (`note_false_helper`).
//! - Later, when the whole *version* (the filtered image in the album) is checked and found wrong (`blame_helpers`). For that, the
//!   helpers of each version are remembered.

use std::collections::{BTreeMap, BTreeSet};

use crdt::fact::Role;
use crdt::id::{AlbumId, BlobHash, PublicKey};
use net::Policy as _;

use super::limits;
use crate::run::Node;

/// Who offers help, and who has sent wrong pixels since this node was started.
#[derive(Default)]
pub struct KnownHelpers {
    /// Connected devices that offer help.
    linked: BTreeSet<PublicKey>,
    /// Devices that sent wrong pixels.
    pub(super) false_helpers: BTreeSet<PublicKey>,
    /// Versions that others helped with, and those devices. These versions are checked like the versions of other members.
    helpers_of_version: BTreeMap<BlobHash, BTreeSet<PublicKey>>,
}

/// For how many versions the helpers are remembered.
const HELPED_VERSIONS_MAX: usize = 10_000;

impl KnownHelpers {
    /// Notes that a device is connected and offers help.
    pub(crate) fn add_linked(&mut self, device: PublicKey) {
        self.linked.insert(device);
    }

    pub(crate) fn remove_linked(&mut self, device: &PublicKey) {
        self.linked.remove(device);
    }

    /// Notes which devices made a version. `own_key` stands for this machine among them.
    pub(super) fn note_makers(
        &mut self,
        version: BlobHash,
        mut makers: BTreeSet<PublicKey>,
        own_key: PublicKey,
    ) {
        makers.remove(&own_key);
        if !makers.is_empty() && self.helpers_of_version.len() < HELPED_VERSIONS_MAX {
            self.helpers_of_version.insert(version, makers);
        }
    }

    /// Whether other devices made a part of a version that this node added.
    pub(crate) fn was_helped(&self, version: &BlobHash) -> bool {
        self.helpers_of_version.contains_key(version)
    }
}

impl Node {
    /// Connected devices of members that offer to make rows of this album's images, each with a name for people.
    pub fn helpers(&self, album: &AlbumId) -> Vec<(PublicKey, String)> {
        let Some(replica) = self.engine.album(album) else { return Vec::new() };
        let may_help = |device: &&PublicKey| {
            let user = self.user_of_device(device);
            let is_member = user.is_some_and(|user| self.engine.members(replica).may(&user, Role::Viewer));
            let has_lied = self.known_helpers.false_helpers.contains(device);
            is_member && self.gate.may_read(device, album) && !has_lied
        };
        let helpers = self.known_helpers.linked.iter().filter(may_help).take(limits::HELPERS_MAX);
        helpers.map(|device| (*device, self.name_of_helper(device))).collect()
    }

    /// The user's name, and the device's label if it has one: `bob (laptop)`.
    fn name_of_helper(&self, device: &PublicKey) -> String {
        let user = self.user_of_device(device).map(|user| self.name_of(&user)).unwrap_or_default();
        match self.label_of(device) {
            Some(label) => format!("{user} ({label})"),
            None => user,
        }
    }

    /// Called when a version that others helped with is not what its recipe makes. If only one device helped, it was that one.
    pub(crate) fn blame_helpers(&mut self, version: &BlobHash, recipe: &str) {
        let makers = self.known_helpers.helpers_of_version.remove(version).unwrap_or_default();
        if makers.len() == 1
            && let Some(device) = makers.first()
        {
            self.note_false_helper(*device, recipe);
        }
    }

    /// Notes that a device sent wrong pixels: people are warned, and it is not asked for help again.
    pub(super) fn note_false_helper(&mut self, device: PublicKey, what: &str) {
        if self.known_helpers.false_helpers.insert(device) {
            let name = self.name_of_helper(&device);
            let text = format!("{name} sent wrong pixels of {what}, and is not asked for help again");
            crate::news::warn(self, text);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use crdt::id::{BlobHash, PublicKey};
    use crdt::keys::{Certificate, KeyPair};

    /// The node has no network here, so nothing else reports that the link has ended.
    #[tokio::test(flavor = "multi_thread")]
    async fn after_a_logout_no_device_counts_as_linked() {
        let dir = tempfile::tempdir().unwrap();
        let (handle, running) = crate::run::disk_failure_tests::start(dir.path());
        let left = handle.with(|node| {
            let (root, device) = (KeyPair::from_seed(&[1; 32]), KeyPair::from_seed(&[2; 32]).public());
            let certificate = Certificate::issue(&root, &device);
            node.feed(engine::Event::LinkUp { peer: device, certificate, is_dialled: true });
            node.known_helpers.add_linked(device);
            node.response_times.entry(device).or_default();
            assert!(node.disconnect_bus().is_none());
            [node.engine.linked().count(), node.known_helpers.linked.len(), node.response_times.len()]
        });
        assert_eq!(left.await.unwrap(), [0; 3]);
        handle.send(crate::run::Input::Stop);
        running.await.unwrap().unwrap();
    }

    /// The helper is not among the linked devices, as if it had gone before the version was finished.
    #[test]
    fn a_helper_that_has_gone_is_remembered_and_this_machine_is_none() {
        let (own_key, helper) = (PublicKey([0; 32]), PublicKey([1; 32]));
        let (helped, made_alone) = (BlobHash([2; 32]), BlobHash([3; 32]));
        let mut known_helpers = super::KnownHelpers::default();
        known_helpers.note_makers(helped, BTreeSet::from([own_key, helper]), own_key);
        known_helpers.note_makers(made_alone, BTreeSet::from([own_key]), own_key);
        assert!(known_helpers.was_helped(&helped) && !known_helpers.was_helped(&made_alone));
        assert_eq!(known_helpers.helpers_of_version[&helped], BTreeSet::from([helper]));
    }
}
