//! How a vault goes on when its album is continued by another: the new vault's id and folder, and the packs that it takes over.
//! All computers derive the same without asking each other.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::id::{AlbumId, BlobHash, VaultId};

use crate::{AlbumFile, Name, Pack, Survey};

const FOLDER_PREFIX: &str = "continued-";

/// The id that a vault of the album `old` has in `new`. It is the same by whichever albums a member has come there.
pub fn id_in(new: AlbumId, old: AlbumId, vault: VaultId) -> VaultId {
    let mask_of = |album: AlbumId| blake3::derive_key("calotype 1 continued vault", &album.0);
    let (old_mask, new_mask) = (mask_of(old), mask_of(new));

    VaultId(std::array::from_fn(|at| vault.0[at] ^ old_mask[at] ^ new_mask[at]))
}

/// The name of a successor's folder inside the first album's vault.
pub fn folder_of(album: AlbumId) -> String {
    let hash = blake3::derive_key("calotype 1 continued folder", &album.0);
    format!("{FOLDER_PREFIX}{}", VaultId(hash.as_chunks().0[0]).hex())
}

/// Whether [`folder_of`] makes such names.
pub fn is_folder(name: &str) -> bool {
    name.strip_prefix(FOLDER_PREFIX).and_then(VaultId::from_hex).is_some()
}

/// The packs of `former` that have something which `target` lacks of its `files`, and that may be copied as they are.
///
/// A pack's key opens all of it. So one that has any other file stays behind, or later members could read that file.
pub fn packs_to_copy(former: &Survey, target: &Survey, files: &[AlbumFile]) -> Vec<Arc<Pack>> {
    let named: BTreeSet<BlobHash> = files.iter().map(|file| file.blob).collect();

    // A name that the target's log has given up can never count there again.
    let may_copy = |pack: &&Arc<Pack>| {
        !former.is_lost(&pack.name)
            && !target.is_lost(&pack.name)
            && !target.deleted.contains(&pack.name)
            && pack.pieces.iter().all(|piece| named.contains(&piece.blob))
    };
    let allowed: BTreeSet<Name> = former.packs().filter(may_copy).map(|pack| pack.name).collect();

    let mut packs = BTreeMap::new();
    for blob in named {
        for (piece, pack) in former.locate(blob, &|_| true).into_iter().flatten() {
            if allowed.contains(&pack.name) && !target.is_sound(&pack.name) && !target.has(piece) {
                packs.insert(pack.name, pack);
            }
        }
    }
    packs.into_values().collect()
}
