//! Fetches purged photos that have to be set aside: the user's own that were freed here, and those that are owed to other members.

use std::io::Write as _;
use std::path::Path;
use std::sync::Arc;

use crdt::id::BlobHash;
use vault_format::Piece;

use crate::{Result, Vault};
use node::common::blocking;
use node::keep::aside;
use node::purge::for_adders;
use node::purge::own_photos;
use node::purge::own_photos::KeptPhoto;
use node::run::Snapshot;

impl Vault {
    /// Until it has set a photo aside, this computer deletes no pack with it.
    pub(super) async fn set_own_photos_aside(&self) -> Result<()> {
        let list = |node: &Snapshot| {
            let mut photos = KeptPhoto::own(node);
            photos.retain(|photo| !node.engine.is_here(&photo.file()));
            photos
        };
        self.set_aside(self.handle.read_snapshot(list).await?).await
    }

    /// Before the whole vault is deleted, which does not wait for the delay of any purge.
    pub(super) async fn set_all_purged_aside(&self) -> Result<()> {
        node::purge::sweep(&self.handle).await;
        self.set_own_photos_aside().await?;

        let survey = self.survey();
        let list = move |node: &Snapshot| {
            let purger = node::purge::purger(node);
            let photos = node.engine.all_albums().flat_map(|album| purger.others_photos_in(&album.id()));
            let files = photos.map(|photo| photo.image.hash).filter(|file| survey.holds(*file));
            for_adders::owed_by_vault(node, files)
        };
        self.set_aside(self.handle.read_snapshot(list).await?).await
    }

    /// Passes over those that the vault does not give.
    pub(super) async fn set_aside(&self, photos: Vec<KeptPhoto>) -> Result<()> {
        if photos.is_empty() {
            return Ok(());
        }

        let temp = self.handle.with(|node| node.home.path().join("tmp")).await?;
        let folder = blocking(move || platform::private::temp_folder(&temp)).await.map_err(aside::failure)?;
        let path = folder.path().join("photo");
        let mut done = Vec::new();
        let fetch_all = async {
            for photo in photos {
                if self.download(photo.file(), &path).await? {
                    photo.set_aside(&self.handle, Some(path.clone())).await?;
                    done.push(photo);
                }
            }
            Ok(())
        };
        let result: Result<()> = fetch_all.await;

        self.handle.with(move |node| own_photos::tell_of(node, &done)).await?;
        result
    }

    /// Writes a blob to a file outside the store, where the purge would delete it. Returns false if the vault does not give it.
    async fn download(&self, blob: BlobHash, path: &Path) -> Result<bool> {
        let faults = self.pack_faults();
        let located = self.survey().locate(blob, &|pack| faults.allows(pack, &blob));
        let Some(pieces) = located else { return Ok(false) };

        let file =
            platform::private::file().create(true).truncate(true).open(path).map_err(aside::failure)?;
        let file = Arc::new(file);
        for (piece, pack) in pieces {
            // The first piece of a long blob is the list of its chunks.
            if !piece.is_whole() && piece.part == 0 {
                continue;
            }

            let file = file.clone();
            let append = move |read: Vec<(Piece, &[u8])>| {
                read.first().map(|(_, bytes)| file.as_ref().write_all(bytes))
            };
            let Some(written) = self.read_intact_pieces(pack, [piece].into(), append).await?.flatten() else {
                return Ok(false);
            };
            written.map_err(aside::failure)?;
        }

        let path = path.to_owned();
        Ok(blocking(move || store::Aside::hash_of(&path)).await.map_err(aside::failure)? == blob.0)
    }
}
