//! Links both halves of a move, for `undo`. They are commands in two albums whose members must not learn of each other, so only the
//! database of the machine that made the move links them.

use commands_core::prelude::*;
use node::space::{IfUnreadable, Space};

/// The database's space for the links. The key is an album's id and that of a command in it.
pub const MOVES: Space<Half, Link> = Space::json("moves", IfUnreadable::Absent).per_album();

/// A command, with its album.
pub type Half = (AlbumId, CommandId);

/// The other half of a move.
#[derive(Serialize, Deserialize)]
pub struct Link {
    pub album: AlbumId,
    pub command: CommandId,
    /// Whether it removed the images.
    pub is_removal: bool,
}

/// The commands that have taken images out of an album by moving them. Blocks.
pub fn removals_by_moves(node: &Snapshot, album: AlbumId) -> BTreeSet<CommandId> {
    let removals = MOVES.scan(node.db(), &album).into_iter().filter(|(_, other)| !other.is_removal);
    removals.map(|((_, command), _)| command).collect()
}

/// Links the command that put images into one album with the one that removed them from another.
pub async fn link(node: &Handle, adding: Half, removal: Half) {
    for (half, (album, command), is_removal) in [(adding, removal, true), (removal, adding, false)] {
        // Without the link, each half can still be taken back by itself.
        let _ = node.commit(MOVES.put(&half, &Link { album, command, is_removal })).await;
    }
}
