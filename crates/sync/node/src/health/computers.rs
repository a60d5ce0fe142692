//! Tells which devices are on one computer. Each home is a device of its own, but two homes on one computer are lost together, so
//! people are told of them as one.
//!
//! A device sends a *tag* of its computer in its hello: a keyed hash of the id that the system has for itself. Of a device that
//! sends none, only the address tells that it is on this computer. Nothing is deleted because of a tag.

use std::net::IpAddr;
use std::sync::LazyLock;

use crate::common::KnownDevice;

/// Replaces the system's id: for computers that were cloned from one image, for containers on one computer, and for tests.
const ID_VARIABLE: &str = "CALOTYPE_COMPUTER";
/// The length of a tag in hex digits.
const TAG_DIGITS: usize = 32;
/// Stands for the tag of this computer if it has no id. It is never sent.
const HERE_WITHOUT_ID: &str = "here";

/// The tag of this computer; `None` if the system has no id, as in many containers.
pub(crate) fn own_tag() -> Option<String> {
    static SYSTEM_ID: LazyLock<String> = LazyLock::new(platform::machine::id);

    let chosen = platform::surroundings::text_variable(ID_VARIABLE).filter(|id| !id.is_empty());
    tag_of_id(chosen.as_ref().unwrap_or_else(|| &SYSTEM_ID))
}

/// Whether a remembered tag stands for this computer.
pub(crate) fn is_own_tag(tag: &str) -> bool {
    tag == tag_of_this_computer()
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
    choose_tag(own_tag().as_deref(), stated, || address.is_some_and(is_own_address))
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
pub(crate) fn tag_of_this_computer() -> String {
    own_tag().unwrap_or_else(|| HERE_WITHOUT_ID.to_owned())
}

/// The tag of the computer on which a device was at its last link.
pub(crate) fn tag_of_device(known: &KnownDevice) -> Option<String> {
    // Without a tag, only the address at which the device was found tells.
    let was_found_here = known.last_address.is_some_and(|address| address.ip().is_loopback());
    known.computer.clone().or_else(|| was_found_here.then(tag_of_this_computer))
}

/// Whether a device is another home on this computer.
pub fn is_on_this_computer(known: &KnownDevice) -> bool {
    tag_of_device(known) == Some(tag_of_this_computer())
}

#[cfg(test)]
mod tests {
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
            ("no tag, and here", own, None, true, own),
            ("no tag, and elsewhere", own, None, false, None),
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
}
