//! Blocks and unblocks users and devices, for the commands `block` and `unblock`. This machine does not connect with a
//! blocked device, nor with any device of a blocked user.
//!
//! The node has two lists: blocked users, in `node.gate`, which decides who may connect; and blocked devices. Both are also
//! stored in its database.

use node::access::blocked_devices::{BLOCKED_DEVICES, BLOCKED_USERS};
use store::Write;

use commands_core::prelude::*;

/// Blocks the user with this name, also on devices that they add later. If nobody has the name, blocks the known devices
/// whose keys begin with these digits.
///
/// With `is_blocked` false, it unblocks them. If one device of a blocked user is unblocked, their other known devices stay
/// blocked.
pub(crate) async fn set_blocked(node: &Handle, name_or_digits: String, is_blocked: bool) -> Result<()> {
    let change_blocks = move |node: &mut Node| {
        let target = find_target(node, &name_or_digits)?;
        Ok::<_, Failure>(apply_blocks(node, target, is_blocked))
    };
    wait_until_stored(node.with(change_blocks).await??).await
}

/// As [`set_blocked`], for a user who is given by id.
pub(crate) async fn set_account_blocked(node: &Handle, user: UserId, is_blocked: bool) -> Result<()> {
    let change_blocks = move |node: &mut Node| {
        let devices = find_devices(node, |_, owner| *owner == user);
        apply_blocks(node, Target { users: BTreeSet::from([user]), devices }, is_blocked)
    };
    wait_until_stored(node.with(change_blocks).await?).await
}

fn apply_blocks(node: &mut Node, target: Target, is_blocked: bool) -> Durable {
    let writes = note_blocks(node, &target, is_blocked);
    update_connections(node, target.devices, is_blocked);
    node.write_durably(writes)
}

/// Whom a typed word means.
struct Target {
    /// The users with this name; empty if the word is the first digits of a device's key.
    users: BTreeSet<UserId>,
    /// The known devices of these users, or those whose keys begin with the digits.
    devices: Vec<PublicKey>,
}

fn find_target(node: &Node, name_or_digits: &str) -> Result<Target> {
    let users = users_shown_as(node, name_or_digits);
    let digits = name_or_digits.to_ascii_lowercase();
    // A name may read like the first digits of somebody else's key. So digits count only if nobody has the name.
    let devices = find_devices(node, |device, user| match users.is_empty() {
        true => digits.len() >= DIGITS_MIN && device.hex().starts_with(&digits),
        false => users.contains(user),
    });
    if users.is_empty() && devices.is_empty() {
        let message = format!("no member or device {name_or_digits:?}");
        return Err(Failure::new(Code::NotFound, message, "\0/peers lists them"));
    }
    Ok(Target { users, devices })
}

/// Changes the two lists in memory, and returns the writes that do the same in the database.
fn note_blocks(node: &mut Node, target: &Target, is_blocked: bool) -> Vec<Write> {
    let is_about_devices = target.users.is_empty();
    let mut writes = Vec::new();
    if is_about_devices && !is_blocked {
        writes = block_devices_instead_of_owners(node, &target.devices);
    }
    // The devices of a blocked user need no entries of their own.
    let need_entries = is_blocked && is_about_devices;
    for device in &target.devices {
        writes.push(set_device_blocked(node, *device, need_entries));
    }
    for user in &target.users {
        writes.push(set_user_blocked(node, *user, is_blocked));
    }
    writes
}

/// If the owner of one of these devices is blocked as a user, blocks each known device of theirs instead. After that, a single
/// one can be unblocked.
fn block_devices_instead_of_owners(node: &mut Node, devices: &[PublicKey]) -> Vec<Write> {
    let owners = devices.iter().filter_map(|device| node.known_devices.get(device));
    let owners = owners.map(|known_device| known_device.certificate.user());
    let blocked_owners: BTreeSet<UserId> = owners.filter(|user| node.gate.is_user_blocked(user)).collect();
    let mut writes = Vec::new();
    for device in find_devices(node, |_, user| blocked_owners.contains(user)) {
        writes.push(set_device_blocked(node, device, true));
    }
    for user in blocked_owners {
        writes.push(set_user_blocked(node, user, false));
    }
    writes
}

/// Ends the connections with these devices, or allows them again.
fn update_connections(node: &mut Node, devices: Vec<PublicKey>, is_blocked: bool) {
    if let Some(net) = &node.net {
        for device in devices {
            match is_blocked {
                true => net.block(device),
                false => net.unblock(device),
            }
        }
        // A blocked user may be connected by a device for which `known_devices` had no room. This ends such connections too.
        net.recheck();
    }
    node.dial_known_devices();
}

/// The users who are shown by this name: other members of the albums here, and whoever has a known device.
fn users_shown_as(node: &Node, name: &str) -> BTreeSet<UserId> {
    let own_user = node.user();
    let members = node.engine.albums().flat_map(|album| album.members()).map(|member| member.user);
    let other_members = members.filter(|user| Some(*user) != own_user);
    let owners = node.known_devices.values().map(|known_device| known_device.certificate.user());
    let users: BTreeSet<UserId> = other_members.chain(owners).collect();
    users.into_iter().filter(|user| node.name_of(user) == name).collect()
}

/// The known devices that a condition picks by their keys and their users.
fn find_devices(node: &Node, is_meant: impl Fn(&PublicKey, &UserId) -> bool) -> Vec<PublicKey> {
    let known_devices = node.known_devices.iter();
    let meant =
        known_devices.filter(|(device, known_device)| is_meant(device, &known_device.certificate.user()));
    meant.map(|(device, _)| *device).collect()
}

/// Returns the write that keeps this over a restart.
fn set_user_blocked(node: &mut Node, user: UserId, is_blocked: bool) -> Write {
    node.gate.set_user_blocked(user, is_blocked);
    if is_blocked { BLOCKED_USERS.mark(&user) } else { BLOCKED_USERS.delete(&user) }
}

/// Returns the write that keeps this over a restart.
fn set_device_blocked(node: &mut Node, device: PublicKey, is_blocked: bool) -> Write {
    node::set_device_blocked(node, device, is_blocked);
    if is_blocked { BLOCKED_DEVICES.mark(&device) } else { BLOCKED_DEVICES.delete(&device) }
}
