//! The answer to the request `albums` (docs/internals/protocol.md §6).

use std::net::SocketAddr;

use crdt::id::AlbumId;
use crdt::keys::Certificate;
use serde::{Deserialize, Serialize};

/// Most albums in an answer. A search enters no more once a home has as many.
pub const ALBUMS_MAX: usize = 1_024;
/// Most devices in an answer. With [`ALBUMS_MAX`] it fits into one frame.
pub const DEVICES_MAX: usize = 256;

/// The answer.
#[derive(Default, Serialize, Deserialize)]
pub struct AlbumList {
    /// Those that the asker may read.
    pub albums: Vec<AlbumId>,
    /// The device that answers, then those that it knows of the albums' members.
    pub devices: Vec<ListedDevice>,
}

/// A member's device.
#[derive(Clone, Serialize, Deserialize)]
pub struct ListedDevice {
    /// Not verified yet.
    pub cert: Certificate,
    /// What its user calls it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// Where to try it.
    pub addresses: Vec<SocketAddr>,
}

/// Reads an answer. `None` if it is malformed or past the limits.
pub fn parse(frame: &[u8]) -> Option<AlbumList> {
    let list: AlbumList = serde_json::from_slice(frame).ok()?;
    (list.albums.len() <= ALBUMS_MAX && list.devices.len() <= DEVICES_MAX).then_some(list)
}
