//! Stores the user's choice of albums for the next start, and how much of each album the user has seen.

use crate::space::Marks;
use crate::space::Single;
use crate::space::{IfUnreadable, Space};
use crdt::id::AlbumId;

use crate::run::Node;

/// The albums that the user has entered.
pub(crate) const ENTERED: Marks<AlbumId> = Space::marks("entered", IfUnreadable::Absent);

/// The album that commands mean if they name none.
pub(crate) const CURRENT_ALBUM: Single<AlbumId> = Space::plain("node", IfUnreadable::Absent).under(b"album");

/// How many ops an album had when a person last looked.
pub(crate) const SEEN_OP_COUNTS: Space<AlbumId, u64> = Space::plain("seen", IfUnreadable::Absent).per_album();

impl Node {
    /// Makes this the current album, and lets the node connect with its members, also after a restart.
    pub fn enter_album(&mut self, album: AlbumId) {
        crate::keep::later_albums::on_entering(self, album);
        crate::succession::on_entering(self, album);
        let album = self.followed(album);
        crate::albums::on_entering(self, album);
        self.entered_albums.insert(album);
        self.queue(ENTERED.mark(&album));
        self.set_current(Some(album));
        self.access_changed();
    }

    /// Sets the album that commands mean if they name none.
    pub fn set_current(&mut self, album: Option<AlbumId>) {
        self.current_album = album;
        match album {
            Some(album) => self.queue(CURRENT_ALBUM.set(&album)),
            None => self.queue(CURRENT_ALBUM.unset()),
        }
    }
}

/// From now on this machine keeps an album, also after a restart. The engine asks for it at the next [`Node::carry_out`].
pub fn keep_album(node: &mut Node, album: AlbumId) {
    crate::keep::later_albums::on_entering(node, album);
    super::own::on_entering(node, album);
    crate::albums::on_entering(node, album);
    node.entered_albums.insert(album);
    node.queue(ENTERED.mark(&album));
    let now = node.now();
    node.engine.open(now, album);
}

/// Notes how many ops of an album had arrived when a person looked at it.
pub fn note_seen(node: &mut Node, album: AlbumId, op_count: u64) {
    if node.seen_op_counts.insert(album, op_count) != Some(op_count) {
        node.queue(SEEN_OP_COUNTS.put(&album, &op_count));
    }
}
