//! Links both halves of a move, for `undo`. They are commands in two albums whose members must not learn of each other, so only the
//! database of the machine that made the move links them.

use commands_core::prelude::*;

/// The database's space for the links. The key is an album's id and that of a command in it.
pub const SPACE: &str = "moves";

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

pub fn key_of((album, command): Half) -> Vec<u8> {
    [album.0, command.0].concat()
}

/// The commands that have taken images out of an album by moving them. Blocks.
pub fn removals_by_moves(node: &Snapshot, album: AlbumId) -> BTreeSet<CommandId> {
    let mut removals = BTreeSet::new();
    for (key, value) in node.db().scan(SPACE, &album.0).unwrap_or_default() {
        // A link describes the other half, so that of a removal leads to an addition.
        let is_removal = serde_json::from_slice::<Link>(&value).is_ok_and(|other| !other.is_removal);

        if is_removal && let Some(command) = key.last_chunk::<32>() {
            removals.insert(crdt::id::HeaderHash(*command));
        }
    }
    removals
}

/// Links the command that put images into one album with the one that removed them from another.
pub async fn link(node: &Handle, adding: Half, removal: Half) {
    for (half, (album, command), is_removal) in [(adding, removal, true), (removal, adding, false)] {
        // Without the link, each half can still be taken back by itself.
        let _ = node.keep_json(SPACE, &key_of(half), &Link { album, command, is_removal }).await;
    }
}
