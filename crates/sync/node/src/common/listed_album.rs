//! An album that the user may enter, as a central server or a linked device names it.

use crdt::id::{AlbumId, UserId};

/// An album as its signed list at the central describes it.
#[derive(Debug, Clone)]
pub struct ListedAlbum {
    pub album: AlbumId,
    pub name: String,
    pub owner: String,
    pub owner_id: UserId,
    pub role: String,
}
