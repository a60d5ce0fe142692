//! Fuzz target: checkpoints. The program writes them itself, but a disk can damage them. Even with a right checksum, wrong
//! content must be found or do no harm.

#![allow(clippy::disallowed_methods, reason = "it compares copies, and so asks them for roles")]

use crdt::id::AlbumId;
use crdt::{Album, Trust};

use crate::album::scene;
use crate::{Seed, seed};

/// The place of the checksum in the file. Before it are the magic bytes; it covers everything after it.
const CHECKSUM_RANGE: std::ops::Range<usize> = 24..56;
/// The place of the album's id.
const ALBUM_ID_RANGE: std::ops::Range<usize> = 56..88;

pub fn run(data: &[u8]) {
    let (id, good) = (scene().album.id(), good_checkpoint());
    try_checkpoint(id, data.to_vec());
    if data.len() >= ALBUM_ID_RANGE.end {
        let mut sealed = data.to_vec();
        sealed[..CHECKSUM_RANGE.start].copy_from_slice(&good[..CHECKSUM_RANGE.start]);
        sealed[ALBUM_ID_RANGE].copy_from_slice(&id.0);
        let sum = blake3::hash(&sealed[CHECKSUM_RANGE.end..]);
        sealed[CHECKSUM_RANGE].copy_from_slice(sum.as_bytes());
        let is_good = sealed == good;
        assert!(try_checkpoint(id, sealed) || !is_good, "a good one is taken");
    }
}

fn good_checkpoint() -> Vec<u8> {
    scene().album.to_checkpoint().unwrap()
}

pub fn seeds() -> Vec<Seed> {
    let mut early = Album::empty(scene().album.id());
    early.receive(scene().ops[0].clone(), Trust::Stored);
    vec![seed("genesis", early.to_checkpoint().unwrap()), seed("scene", good_checkpoint())]
}

/// Checkpoints in which one number after the other is as large as possible. To save time only every 41st place is tried. As 41
/// is odd, these places have every alignment.
pub fn large() -> Vec<Vec<u8>> {
    let good = good_checkpoint();
    let with_huge_length = |place: usize| {
        let mut bytes = good.clone();
        bytes[place..place + 4].copy_from_slice(&u32::MAX.to_le_bytes());
        bytes.resize(1024 * 1024, 0xff);
        bytes
    };
    (ALBUM_ID_RANGE.end..good.len() - 4).step_by(41).map(with_huge_length).collect()
}

/// Tries to load a checkpoint. If that works, reads everything of the album and lets it receive more ops. Returns whether it was loaded.
fn try_checkpoint(id: AlbumId, bytes: Vec<u8>) -> bool {
    let Ok(mut album) = Album::from_checkpoint(id, bytes) else {
        return false;
    };
    read_everything(&album);
    for op in scene().ops.iter().chain(&scene().news) {
        album.receive(op.clone(), Trust::Verify);
    }
    album.drain_changes();
    read_everything(&album);
    true
}

fn read_everything(album: &Album) {
    album.digest();
    album.heads();
    album.roles();
    album.live_heap();
    // These checks may find something wrong, as a checkpoint is not checked in every detail when it is loaded. They only must not panic.
    album.check_invariants().ok();
    album.check_texts().ok();
    for view in album.images() {
        album.image_named(&view.name);
        album.images_of_blob(&view.image.hash);
        album.rating(&view.image.hash);
    }
    assert!(album.chat().count() <= album.element_count());
    assert!(album.elements().count() <= album.element_count());
    assert_eq!(album.ops().count(), album.op_count());
    album.needed_ops().for_each(|op| assert!(!op.bytes().is_empty()));
    album.members().for_each(|member| drop(member.name));
    album.blobs().for_each(drop);
    album.to_checkpoint();
}
