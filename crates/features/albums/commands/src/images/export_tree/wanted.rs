//! Which albums a tree gets, and how to tell that one has changed without a pass over it.

use node::albums::Inventory;

use crate::images::export_follow::former_albums;
use commands_core::prelude::*;

/// An album that belongs in the tree.
#[derive(Clone)]
pub(super) struct WantedAlbum {
    pub id: AlbumId,
    pub name: String,
    /// The albums that it has taken the place of. It inherits the folder of one of them.
    pub former: Vec<AlbumId>,
    pub images: u64,
    /// A hash of all that decides what is written for it.
    pub state: String,
}

impl WantedAlbum {
    /// The albums of this computer, by name. The folder of one that was quit stays as it is.
    pub(crate) fn all(node: &Snapshot) -> Vec<Self> {
        let mut wanted: Vec<Self> = Inventory::of(node).albums().map(|album| Self::of(node, album)).collect();
        wanted.sort_by(|one, other| one.name.cmp(&other.name));
        wanted
    }

    fn of(node: &Snapshot, album: &Album) -> Self {
        let mut state = blake3::Hasher::new();
        state.update(&album.digest().0);
        // Another release may write more into a sidecar.
        state.update(env!("CARGO_PKG_VERSION").as_bytes());
        for user in node.user().into_iter().chain(album.members().map(|member| member.user)) {
            state.update(node.name_of(&user).as_bytes()).update(b"\n");
        }

        WantedAlbum {
            id: album.id(),
            name: album.name().to_owned(),
            former: former_albums(node, album.id()),
            images: album.image_count() as u64,
            state: state.finalize().to_string(),
        }
    }
}
