//! The devices that the user has blocked.

use crdt::id::PublicKey;

use crate::run::Node;

/// Changes the list in memory. The caller stores it, together with its other changes.
pub fn set_device_blocked(node: &mut Node, device: PublicKey, is_blocked: bool) {
    if is_blocked {
        node.blocked_devices.insert(device);
    } else {
        node.blocked_devices.remove(&device);
    }
}
