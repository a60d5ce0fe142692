//! Compares what this node and the central server know of the user's own devices, for example when a session begins.
//!
//! The user's *root key* signs a certificate for each of their devices, and a *revocation* for one that is to be shut out. The
//! central may lie, so only what the root key has signed is believed. It may also have lost its data, so revocations go both ways.

use central::proto::DeviceEntry;
use central::{Client, ClientError};
use crdt::keys::Revocation;

use crate::news;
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
    let mut revoked_at_central = Vec::new();
    for entry in entries {
        let certificate = entry.cert;
        let device = certificate.device;
        if certificate.root != root || !certificate.is_valid() {
            node.note_refusal("central_peer", None, 1, "a device that its user did not certify");
            continue;
        }
        if let Some(sig) = entry.revoked {
            let revocation = Revocation { root, device, sig };
            if node.learn_revocation(&revocation) {
                let name = entry.label.as_deref().unwrap_or("a device of yours");
                news::warn(node, format!("{name} was revoked; it is no longer your device"));
            }
            match node.revocations.contains_key(&device) {
                true => revoked_at_central.push(device),
                false => node.note_refusal("central_peer", None, 1, "a revocation that no root signed"),
            }
        }
        if Some(device) != node.device() {
            let addresses = entry.addresses.iter().filter_map(|text| text.parse().ok());
            node.learn_device(device, certificate, None, addresses.collect());
            if let Some(label) = entry.label {
                node.learn_label(device, &label);
            }
        }
    }
    node.note_device_list();
    node.dial_known_devices();
    let own_revocations = node.revocations.values().filter(|revocation| revocation.root == root);
    let missing_at_central =
        own_revocations.filter(|revocation| !revoked_at_central.contains(&revocation.device));
    Some(missing_at_central.cloned().collect::<Vec<_>>())
}
