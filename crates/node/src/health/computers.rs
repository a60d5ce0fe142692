//! Tells which devices are on one computer. Each home is a device of its own, but two homes on one computer are lost together, so
//! people are told of them as one.
//!
//! A device sends a *tag* of its computer in its hello: a keyed hash of the id that the system has for itself. Of a device that
//! sends none, only the address tells that it is on this computer. Nothing is deleted because of a tag.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::LazyLock;

use crdt::id::{BlobHash, PublicKey};
use engine::Copies;

use crate::common::KnownDevice;

/// Replaces the system's id: for computers that were cloned from one image, for containers on one computer, and for tests.
const ID_VARIABLE: &str = "CALOTYPE_COMPUTER";
/// The length of a tag in hex digits.
const TAG_DIGITS: usize = 32;
/// Stands for the tag of this computer if it has no id. It is never sent.
const HERE_WITHOUT_ID: &str = "here";

/// The tag of this computer; `None` if the system has no id, as in many containers.
pub(crate) fn own_tag() -> Option<&'static str> {
    static TAG: LazyLock<Option<String>> = LazyLock::new(|| {
        let chosen = std::env::var(ID_VARIABLE).ok().filter(|id| !id.is_empty());
        tag_of_id(&chosen.unwrap_or_else(platform::machine::id))
    });
    TAG.as_deref()
}

/// Whether a remembered tag stands for this computer.
pub(crate) fn is_own_tag(tag: &str) -> bool {
    tag == own_tag().unwrap_or(HERE_WITHOUT_ID)
}

/// The id itself must not leave the computer (machine-id(5)), and the hash tells other programs nothing.
fn tag_of_id(id: &str) -> Option<String> {
    if id.is_empty() {
        return None;
    }

    let hash = blake3::Hash::from(blake3::derive_key("calotype 2026 computer tag", id.as_bytes()));
    Some(hash.to_hex()[..TAG_DIGITS].to_owned())
}

/// The tag to remember for a device that was just linked. `address` is its own, or `None` if a relay is in between.
pub(crate) fn tag_of_peer(stated: Option<String>, address: Option<IpAddr>) -> Option<String> {
    let is_own_address = |address: IpAddr| {
        let address = address.to_canonical();
        address.is_loopback() || crate::common::own_addresses().into_iter().any(|own| address == own)
    };
    choose_tag(own_tag(), stated, || address.is_some_and(is_own_address))
}

fn choose_tag(
    own: Option<&str>,
    stated: Option<String>,
    has_own_address: impl Fn() -> bool,
) -> Option<String> {
    let is_tag = |tag: &String| tag.len() == TAG_DIGITS && tag.bytes().all(|byte| byte.is_ascii_hexdigit());
    let stated = stated.filter(is_tag);

    // The address decides only if there are no two tags to compare: a tunnel also ends at this computer.
    let can_compare = own.is_some() && stated.is_some();
    if !can_compare && has_own_address() {
        return Some(own.unwrap_or(HERE_WITHOUT_ID).to_owned());
    }
    stated
}

/// The tag that the homes on this computer have among the known devices.
pub(crate) fn tag_of_this_computer() -> &'static str {
    own_tag().unwrap_or(HERE_WITHOUT_ID)
}

/// The tag of the computer on which a device was at its last link.
pub(crate) fn tag_of_device(known: &KnownDevice) -> Option<&str> {
    // An older program has stored no tags, but it has stored where it found the device.
    let was_found_here = known.last_address.is_some_and(|address| address.ip().is_loopback());
    known.computer.as_deref().or(was_found_here.then_some(tag_of_this_computer()))
}

/// Whether a device is another home on this computer.
pub fn is_on_this_computer(known: &KnownDevice) -> bool {
    tag_of_device(known) == Some(tag_of_this_computer())
}

/// Which of the known devices share a computer, at one moment.
pub struct Computers {
    /// For each device that is on this computer or shares one with another device, a number for that computer.
    shared: BTreeMap<PublicKey, usize>,
}

/// The number of this computer in [`Computers::shared`].
const THIS_COMPUTER: usize = 0;

/// Where the copies of one file are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Spread {
    /// Number of homes that have it, this one included.
    pub homes: u32,
    /// Number of computers on which those are.
    pub computers: u32,
    /// Whether this computer is one of them.
    pub is_on_this_computer: bool,
}

impl Spread {
    /// Whether this computer has the file, and no other is known to.
    pub fn is_only_on_this_computer(&self) -> bool {
        self.is_on_this_computer && self.computers == 1
    }
}

impl Computers {
    pub fn new(devices: &BTreeMap<PublicKey, KnownDevice>) -> Self {
        let own = tag_of_this_computer();
        let mut by_tag: BTreeMap<&str, Vec<PublicKey>> = BTreeMap::new();
        for (device, known) in devices {
            if let Some(tag) = tag_of_device(known) {
                by_tag.entry(tag).or_default().push(*device);
            }
        }

        let here = by_tag.remove(own).unwrap_or_default();
        let elsewhere = by_tag.into_values().filter(|devices| devices.len() > 1);
        let mut shared = BTreeMap::new();
        for (number, devices) in (THIS_COMPUTER..).zip(std::iter::once(here).chain(elsewhere)) {
            shared.extend(devices.into_iter().map(|device| (device, number)));
        }
        Computers { shared }
    }

    /// Whether a device is another home on this computer.
    pub fn is_here(&self, device: &PublicKey) -> bool {
        self.shared.get(device) == Some(&THIS_COMPUTER)
    }

    /// Where a file of the album of `copies` is.
    #[deprecated(
        note = "it also counts places that are silent or cut off; the requests `Holders` and `Health` do not"
    )]
    pub fn spread(&self, copies: &Copies<'_>, file: &BlobHash) -> Spread {
        let homes = copies.count(file);
        let is_in_this_home = homes > copies.count_elsewhere(file);

        // This is asked for each photo of a library, and most libraries have one home on each computer.
        if self.shared.is_empty() {
            return Spread { homes, computers: homes, is_on_this_computer: is_in_this_home };
        }
        self.spread_over(is_in_this_home, copies.elsewhere(file).map(|holder| holder.device))
    }

    fn spread_over(&self, is_in_this_home: bool, others: impl Iterator<Item = PublicKey>) -> Spread {
        let mut homes = u32::from(is_in_this_home);
        let mut is_on_this_computer = is_in_this_home;
        let mut other_computers = 0;
        let mut counted = BTreeSet::new();
        for device in others {
            homes += 1;
            match self.shared.get(&device) {
                Some(&THIS_COMPUTER) => is_on_this_computer = true,
                Some(number) => other_computers += u32::from(counted.insert(number)),
                None => other_computers += 1,
            }
        }
        Spread { homes, computers: other_computers + u32::from(is_on_this_computer), is_on_this_computer }
    }
}

#[cfg(test)]
mod tests {
    use crdt::keys::{Certificate, KeyPair};

    use super::*;

    #[test]
    fn tags_decide_where_both_have_one_and_the_address_decides_elsewhere() {
        let own_tag = tag_of_id("one").unwrap();
        let other_tag = tag_of_id("two").unwrap();
        let own = Some(own_tag.as_str());
        let other = Some(other_tag.as_str());
        let table = [
            ("another home here", own, own, false, own),
            ("another computer", own, other, false, other),
            ("another computer through a tunnel", own, other, true, other),
            ("an older program here", own, None, true, own),
            ("an older program elsewhere", own, None, false, None),
            ("no id here, and a home here", None, other, true, Some(HERE_WITHOUT_ID)),
            ("no id here, and another computer", None, other, false, other),
            ("a text that is no tag", None, Some(HERE_WITHOUT_ID), false, None),
        ];
        for (story, own, stated, has_own_address, expected) in table {
            let chosen = choose_tag(own, stated.map(str::to_owned), || has_own_address);
            assert_eq!(chosen.as_deref(), expected, "{story}");
        }
        assert_eq!(tag_of_id(""), None);
    }

    #[test]
    fn homes_on_one_computer_count_once_wherever_that_is() {
        let root = KeyPair::from_seed(&[1; 32]);
        let device = |number: u8| PublicKey([number; 32]);
        let known = |number: u8, tag: Option<&str>, address: &str| {
            let mut known = KnownDevice::new(Certificate::issue(&root, &device(number)));
            known.computer = tag.map(str::to_owned);
            known.last_address = address.parse().ok();
            (device(number), known)
        };
        let computers = Computers::new(&BTreeMap::from([
            known(1, Some(own_tag().unwrap_or(HERE_WITHOUT_ID)), ""),
            known(2, None, "127.0.0.1:7"),
            known(3, Some("attic"), ""),
            known(4, Some("attic"), ""),
            known(5, None, "192.0.2.1:7"),
        ]));
        let count = |is_in_this_home, others: &[u8]| {
            let spread = computers.spread_over(is_in_this_home, others.iter().copied().map(device));
            (spread.computers, spread.is_on_this_computer)
        };

        assert_eq!(count(true, &[1, 2]), (1, true));
        assert_eq!(count(false, &[1]), (1, true));
        assert_eq!(count(false, &[3, 4]), (1, false));
        assert_eq!(count(true, &[1, 2, 3, 4, 5, 6]), (4, true));
        assert_eq!(count(false, &[]), (0, false));
    }
}
