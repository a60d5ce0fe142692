//! Tells the user's own computers from those of other members.

use crdt::id::PublicKey;

use crate::run::Node;

/// Whether a device is linked, and has proved on that link that it belongs to this account.
pub(crate) fn is_own_computer(node: &Node, peer: PublicKey) -> bool {
    node.engine.linked().any(|(device, user)| device == peer && Some(user) == node.user())
}
