//! The purged photos that other users first added and have not given up. The shell knows who has proved or confirmed what, so it
//! decides which of them it sets aside before it asks for a permit.

use crdt::id::{AlbumId, BlobHash};
use crdt::purge::PurgedUnasked;

use super::Purger;

impl Purger {
    /// Those of an album, as of the last step, in the order of their files.
    pub fn others_photos_in(&self, album: &AlbumId) -> &[PurgedUnasked] {
        self.albums.get(album).map_or(&[], |album| &album.others_photos)
    }

    /// Those with this file, in any album.
    pub fn others_photos_with(&self, file: BlobHash) -> impl Iterator<Item = (AlbumId, &PurgedUnasked)> {
        self.albums.iter().flat_map(move |(id, album)| {
            let first = album.others_photos.partition_point(|photo| photo.image.hash < file);
            let photos =
                album.others_photos[first..].iter().take_while(move |photo| photo.image.hash == file);
            photos.map(move |photo| (*id, photo))
        })
    }
}
