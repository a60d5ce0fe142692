//! The devices that the user has blocked.

use crate::space::{IfUnreadable, Marks, Space};
use crdt::id::PublicKey;
use crdt::id::UserId;

use crate::run::Node;

/// The devices that `/block` has cut off.
pub const BLOCKED_DEVICES: Marks<PublicKey> = Space::marks("blocked", IfUnreadable::Absent);

/// The users whom `/block` has cut off.
pub const BLOCKED_USERS: Marks<UserId> = Space::marks("blocked-users", IfUnreadable::Absent);

/// Changes the list in memory. The caller stores it, together with its other changes.
pub fn set_device_blocked(node: &mut Node, device: PublicKey, is_blocked: bool) {
    if is_blocked {
        node.blocked_devices.insert(device);
    } else {
        node.blocked_devices.remove(&device);
    }
}
