//! Tells a device why the [`crate::Policy`] refuses it, and takes in what a peer tells this one (docs/internals/protocol.md §10).
//!
//! The *farewell* is one frame that follows the goodbye on the control stream. Its bytes are the caller's.

use crdt::id::PublicKey;
use crdt::keys::Certificate;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::timeout;

use crate::frame::{self, ReadItem};
use crate::limits::REQUEST_FRAME_BYTES_MAX;
use crate::state::Shared;

/// The reason in the goodbye if the policy refuses a new link. Only this and [`NO_LONGER_PERMITTED`] may have a farewell.
pub(super) const NOT_PERMITTED: &str = "the device may not be here";
/// The reason in the goodbye if the policy ends a link.
pub(super) const NO_LONGER_PERMITTED: &str = "no longer permitted";

/// Asks the policy what to tell the device that has this certificate.
pub(super) async fn prepare(shared: &Shared, certificate: &Certificate) -> Option<Vec<u8>> {
    timeout(shared.times.handshake, shared.policy.farewell(certificate)).await.ok()?
}

/// Sends a farewell, if there is one. The link ends either way, so an error is ignored.
pub(super) async fn send(
    shared: &Shared,
    control: &mut (impl AsyncWrite + Unpin),
    farewell: Option<Vec<u8>>,
) {
    if let Some(farewell) = farewell {
        let _ = frame::write(control, &farewell, shared.times.goodbye).await;
    }
}

/// Hands the farewell that follows a goodbye to the policy, if one follows.
pub(super) async fn receive(shared: &Shared, peer: PublicKey, control: &mut (impl AsyncRead + Unpin)) {
    let reading = frame::read(control, REQUEST_FRAME_BYTES_MAX, shared.times.goodbye);

    // The limit of `read` is for each piece, so a peer could keep the connection open with a trickle.
    if let Ok(Ok(ReadItem::Frame(farewell))) = timeout(shared.times.handshake, reading).await {
        shared.policy.take_farewell(peer, farewell);
    }
}
