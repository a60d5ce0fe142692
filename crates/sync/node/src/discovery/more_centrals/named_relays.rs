//! The list of relays that members' devices have named. A *relay* is a central server that passes data on between devices that
//! cannot reach each other directly.
//!
//! A device leaves the addresses of its relays in the DHT, where `internet::device_search` reads them and calls
//! [`Node::learn_relays`]. `more_centrals::run` watches the list, and keeps a connection with each relay in it. Members decide
//! what gets into the list, so it is short.

use std::collections::BTreeMap;

use crdt::id::PublicKey;
use net::Policy as _;

use crate::run::Node;

/// Largest number of relays to use that members' devices have named, and this home has not.
pub(crate) const NAMED_RELAYS_MAX: usize = 4;

/// Relays that members' devices have named because they could not be reached in another way, by address.
#[derive(Default)]
pub struct NamedRelays(BTreeMap<String, NamedRelay>);

impl NamedRelays {
    /// Adds a relay. If there are too many, it takes the place of one that has failed, or whose device may no longer
    /// connect with this node; without such a one it is left out. Returns whether it was added.
    fn add(
        &mut self,
        address: String,
        named_by: PublicKey,
        may_connect: impl Fn(&PublicKey) -> bool,
    ) -> bool {
        if let Some(known) = self.0.get_mut(&address) {
            known.named_by = named_by;
            return false;
        }
        if self.0.len() >= NAMED_RELAYS_MAX {
            let is_useless = |relay: &NamedRelay| relay.has_failed || !may_connect(&relay.named_by);
            let useless = self.0.iter().find(|(_, relay)| is_useless(relay));
            let Some(useless) = useless.map(|(address, _)| address.clone()) else { return false };
            self.0.remove(&useless);
        }
        self.0.insert(address, NamedRelay { named_by, has_failed: false });
        true
    }

    pub(super) fn addresses(&self) -> Vec<String> {
        self.0.keys().cloned().collect()
    }

    pub(super) fn note_state(&mut self, address: &str, has_failed: bool) {
        if let Some(relay) = self.0.get_mut(address) {
            relay.has_failed = has_failed;
        }
    }
}

struct NamedRelay {
    /// The device that named it last.
    named_by: PublicKey,
    /// Whether this device cannot log in there, or the central does not relay. `false` before the first attempt.
    has_failed: bool,
}

impl Node {
    /// Notes the relays that a device has named because it cannot be reached, so that this node connects to them too.
    pub(crate) fn learn_relays(&self, named_by: PublicKey, addresses: Vec<String>) {
        let own_centrals: Vec<&String> =
            self.central.address.iter().chain(&self.config.more_centrals).collect();
        let may_connect = |device: &PublicKey| {
            let known = self.known_devices.get(device);
            known.is_some_and(|known| self.gate.may_link(device, &known.certificate))
        };
        self.central.named_relays.send_if_modified(|named_relays| {
            let mut has_changed = false;
            for address in addresses.into_iter().filter(|address| !own_centrals.contains(&address)) {
                has_changed |= named_relays.add(address, named_by, may_connect);
            }
            has_changed
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALICE: PublicKey = PublicKey([1; 32]);

    const BOB: PublicKey = PublicKey([2; 32]);

    #[test]
    fn a_relay_that_does_not_help_gives_its_place_to_a_later_one() {
        let mut relays = NamedRelays::default();
        for n in 0..NAMED_RELAYS_MAX {
            assert!(relays.add(format!("{n}.example:7440"), if n == 0 { BOB } else { ALICE }, |_| true));
        }
        assert!(!relays.add("fifth.example:7440".into(), ALICE, |_| true), "one past, and all others help");
        relays.note_state("2.example:7440", true);
        assert!(relays.add("fifth.example:7440".into(), ALICE, |_| true));
        assert!(!relays.0.contains_key("2.example:7440"));
        // Bob was removed from the last album that he shared with this user.
        assert!(relays.add("sixth.example:7440".into(), ALICE, |device| *device != BOB));
        assert!(!relays.0.contains_key("0.example:7440"));
        assert_eq!(relays.0.len(), NAMED_RELAYS_MAX);
        assert!(!relays.add("sixth.example:7440".into(), BOB, |_| true), "known already");
    }
}
