//! Builds the albums that a backup has, without a home and without writing anything.

use std::collections::BTreeMap;

use crdt::Album;
use crdt::id::AlbumId;
use crdt::op::Op;
use store::backup::{Backup, HistoryState};

/// Every signature is checked. An album without a genesis, or with ops that wait, lacks a part of its history. Blocks.
pub(crate) fn read_albums(backup: &Backup) -> (Vec<Album>, HistoryState) {
    let mut ops_by_album: BTreeMap<AlbumId, Vec<Op>> = BTreeMap::new();
    let state = backup.read_ops(&mut |album, _, bytes| {
        if let Ok(Ok(op)) = std::str::from_utf8(bytes).map(Op::decode) {
            ops_by_album.entry(AlbumId(album)).or_default().push(op);
        }
    });

    let albums = ops_by_album.into_iter().map(|(id, ops)| vault_sync::album_of(id, ops)).collect();
    (albums, state)
}
