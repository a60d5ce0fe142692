//! Compares what this node and the central server know of the user's own devices, for example when a session begins.
//!
//! The user's *root key* signs a certificate for each of their devices, and a *revocation* for one that is to be shut out. The
//! central may lie, so only what the root key has signed is believed. It may also have lost its data, so revocations go both ways.

use central::proto::DeviceEntry;
use central::{Client, ClientError};
use crdt::keys::Revocation;

use crate::run::{Handle, Node};

/// Learns the names, addresses and revocations that the central has, and sends it the revocations that it lacks.
pub async fn compare_devices(handle: &Handle, client: &Client) -> Result<(), ClientError> {
    let central_list = client.devices().await?;
    let missing_at_central = handle.with(move |node| learn_own_devices(node, central_list.devices)).await;
    for revocation in missing_at_central.ok().flatten().unwrap_or_default() {
        client.revoke_device(&revocation).await?;
    }
    Ok(())
}

/// Takes in the central's list of this user's devices. Returns the revocations that this node has and the list lacks;
/// `None` without an account.
fn learn_own_devices(node: &mut Node, entries: Vec<DeviceEntry>) -> Option<Vec<Revocation>> {
    let root = node.account.as_ref()?.certificate.root;
    let mut revocations = Vec::new();
    let mut others = Vec::new();
    for entry in entries {
        let certificate = entry.cert;
        let device = certificate.device;
        if certificate.root != root || !certificate.is_valid() {
            node.note_refusal("central_peer", None, 1, "a device that its user did not certify");
            continue;
        }
        if let Some(sig) = entry.revoked {
            revocations.push(Revocation { root, device, sig });
        }
        if Some(device) != node.device() {
            others.push((certificate, entry.addresses, entry.label));
        }
    }

    // A revoked device must not be announced as a new one, so the revocations come first.
    let revoked_at_central: Vec<_> = revocations.iter().map(|revocation| revocation.device).collect();
    take_central_revocations(node, revocations);

    for (certificate, addresses, label) in others {
        let device = certificate.device;
        let addresses = addresses.iter().filter_map(|text| text.parse().ok());
        node.learn_device(device, certificate, None, addresses.collect());
        if let Some(label) = label {
            node.learn_label(device, &label);
        }
    }
    node.note_device_list();
    node.dial_known_devices();
    let own_revocations = node.revocations.values().filter(|revocation| revocation.root == root);
    let missing_at_central =
        own_revocations.filter(|revocation| !revoked_at_central.contains(&revocation.device));
    Some(missing_at_central.cloned().collect::<Vec<_>>())
}

/// Takes in revocations that the central has passed on, and counts those that are forged.
pub(super) fn take_central_revocations(node: &mut Node, revocations: Vec<Revocation>) {
    let forged_count = node.take_revocations(revocations);
    if forged_count > 0 {
        node.note_refusal("central_peer", None, forged_count, "a revocation that no root signed");
    }
}
