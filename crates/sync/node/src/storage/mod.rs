//! What the node keeps on its disk, and how the bytes of images get there and to others.

pub mod blobs;
pub mod checkpoint;
pub mod declined;
pub mod delivery;
pub mod disk_room;
pub(crate) mod small_blobs;
pub mod unlisted;

/// Sends a request whose answer is one frame.
pub(crate) async fn ask_for_frame(
    net: &net::Net,
    peer: crdt::id::PublicKey,
    body: Vec<u8>,
) -> Option<Vec<u8>> {
    let mut replies = net.request(peer, body).await.ok()?;
    let frame = replies.next().await?.ok()?;
    // Without its end mark read, the answer would fail on the other side.
    replies.next().await;
    Some(frame)
}
