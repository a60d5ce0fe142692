//! Which files of an album belong into its vault, and which have to leave it.

use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::id::{BlobHash, PublicKey};
use crdt::purge::Purge;

/// An original or a preview.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AlbumFile {
    /// Its hash.
    pub blob: BlobHash,
    /// As the album states it.
    pub size: u64,
    /// Previews have packs of their own.
    pub is_preview: bool,
    /// The device that added it.
    pub author: PublicKey,
    /// That device's clock then.
    pub at: u64,
}

/// The files of an album and of its trash, each once: previews first, and the newest photos first, as a newcomer wants them.
pub fn album_files(album: &Album) -> Vec<AlbumFile> {
    let devices: BTreeMap<_, _> = album.actor_views().into_iter().map(|it| (it.actor, it.device)).collect();
    let live = album.entries_from(&BlobHash([0; 32])).map(|(id, image, _)| (id, image));
    let mut files = Vec::new();
    for (id, image) in live.chain(album.gone().into_iter().map(|it| (it.id, it.image))) {
        let digits = |time: &String| {
            time.bytes()
                .filter(u8::is_ascii_digit)
                .fold(0u64, |sum, it| sum.wrapping_mul(10).wrapping_add(u64::from(it - b'0')))
        };
        let taken = image.taken.as_ref().map_or(u64::MAX, digits);
        let file = |blob, size, is_preview| {
            (taken, AlbumFile { blob, size, is_preview, author: devices[&id.actor], at: image.at })
        };
        files.push(file(image.hash, image.size, false));
        // Any member may have made a late preview, so nobody waits for the film's author.
        let late = album.late_previews_of(&image.hash).filter(|it| album.is_late_preview(&it.hash));
        files.extend(late.map(|it| (taken, AlbumFile { at: 0, ..file(it.hash, it.size, true).1 })));
        files.extend(
            image
                .preview
                .filter(|it| !album.is_late_preview(&it.hash))
                .map(|it| file(it.hash, it.size, true)),
        );
    }
    files.sort_by_key(|(taken, file)| std::cmp::Reverse((file.is_preview, *taken, file.at)));
    let mut seen = BTreeSet::new();
    files.into_iter().map(|(_, file)| file).filter(|file| seen.insert(file.blob)).collect()
}

/// The files that these purges cover, and that no other entry of the album names.
pub fn purged_blobs(album: &Album, purges: &[Purge]) -> BTreeSet<BlobHash> {
    let mut blobs = album.blobs_purged_by(purges);
    album.keep_named(&mut blobs, purges);
    blobs
}
