//! Stores the user's choice of albums for the next start, and how much of each album the user has seen.

use crdt::id::AlbumId;

use crate::run::Node;

impl Node {
    /// Makes this the current album, and lets the node connect with its members, also after a restart.
    pub fn enter_album(&mut self, album: AlbumId) {
        crate::keep::later_albums::on_entering(self, album);
        crate::succession::on_entering(self, album);
        let album = self.followed(album);
        crate::albums::on_entering(self, album);
        self.entered_albums.insert(album);
        self.put("entered", &album.0, Vec::new());
        self.set_current(Some(album));
        self.access_changed();
    }

    /// Sets the album that commands mean if they name none.
    pub fn set_current(&mut self, album: Option<AlbumId>) {
        self.current_album = album;
        match album {
            Some(album) => self.put("node", b"album", album.0.to_vec()),
            None => self.delete("node", b"album"),
        }
    }
}

/// From now on this machine keeps an album, also after a restart. The engine asks for it at the next [`Node::carry_out`].
pub fn keep_album(node: &mut Node, album: AlbumId) {
    crate::keep::later_albums::on_entering(node, album);
    super::own::on_entering(node, album);
    crate::albums::on_entering(node, album);
    node.entered_albums.insert(album);
    node.put("entered", &album.0, Vec::new());
    let now = node.now();
    node.engine.open(now, album);
}

/// Notes how many ops of an album had arrived when a person looked at it.
pub fn note_seen(node: &mut Node, album: AlbumId, op_count: u64) {
    if node.seen_op_counts.insert(album, op_count) != Some(op_count) {
        node.put("seen", &album.0, op_count.to_be_bytes().to_vec());
    }
}
