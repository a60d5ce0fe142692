//! Which version of calotype each device runs, for `peers` and `doctor`.
//!
//! A device tells it in its hello, also one that is refused (`too_old`). The ops of such a device still arrive through others, so
//! its version says what to expect of it.

use std::collections::BTreeMap;

use crate::space::{IfUnreadable, Space};
use crdt::id::PublicKey;
use crdt::keys::Certificate;

use crate::run::{Node, Snapshot};

/// The version of this program.
pub const OWN: &str = env!("CARGO_PKG_VERSION");
/// What `--version` prints in all releases that tell none to their peers.
pub(crate) const UNTOLD: &str = "0.1.0";
/// The longest version that is shown.
const BYTES_MAX: usize = 32;

/// The version that each device told last.
pub(crate) const VERSIONS: Space<PublicKey, String> = Space::plain("program-versions", IfUnreadable::Remade);

/// Remembers what a device has told when a link began.
pub(crate) fn learn(node: &Node, device: PublicKey, told: Option<&str>) {
    if node.known_devices.contains_key(&device) {
        node.queue(VERSIONS.put(&device, &checked(told).to_owned()));
    }
}

fn checked(told: Option<&str>) -> &str {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b".-+".contains(&byte);

    match told {
        None => UNTOLD,
        Some(text) if (1..=BYTES_MAX).contains(&text.len()) && text.bytes().all(is_plain) => text,
        Some(_) => "unknown",
    }
}

/// Whether a device is known to ask before it shares an album that phones add to. 0.1.3 was the last release that did not.
pub fn asks_about_phones(node: &Snapshot, device: &PublicKey) -> bool {
    of_device(node, device).is_some_and(|version| !version.starts_with("0.1."))
}

/// Whether all computers of the user with this name are known to keep what a box hides from outsiders, as releases do since 0.2.0.
pub fn keeps_boxes(node: &Snapshot, name: &str) -> bool {
    let is_in_use = |it: &&Certificate| {
        node.name_of(&it.user()) == name && !node.is_device_revoked(&it.user(), &it.device)
    };
    let certificates = node.known_devices.values().map(|known| &known.certificate);
    let mut versions = certificates.filter(is_in_use).map(|it| of_device(node, &it.device)).peekable();

    versions.peek().is_some()
        && versions.all(|version| version.is_some_and(|version| !version.starts_with("0.1.")))
}

/// The versions of the devices that have been linked with this one. Blocks, so call it off the loop.
pub fn of_devices(node: &Snapshot) -> BTreeMap<PublicKey, String> {
    // An empty batch waits for the queue, which may have the version of a device that has just been linked.
    let _ = node.db().commit_wait(Vec::new());

    stored(node)
}

/// The same without waiting for the database's queue, which the node's loop must not do.
pub(crate) fn stored(node: &Snapshot) -> BTreeMap<PublicKey, String> {
    node.known_devices.keys().filter_map(|device| Some((*device, of_device(node, device)?))).collect()
}

/// The version that a device told last.
pub(crate) fn of_device(node: &Snapshot, device: &PublicKey) -> Option<String> {
    VERSIONS.get(node.db(), device)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_short_and_plain_version_is_shown() {
        let longest = "1".repeat(BYTES_MAX);
        assert_eq!(checked(None), "0.1.0");
        assert_eq!(checked(Some("0.2.0-rc.1+a")), "0.2.0-rc.1+a");
        assert_eq!(checked(Some(&longest)), longest);

        for odd in ["", "1\u{1b}[2J", &format!("{longest}1")] {
            assert_eq!(checked(Some(odd)), "unknown");
        }
    }
}
