//! What the home remembers of a tree, so that it can tell that the tree's disk is away, and what the tree lacks meanwhile.

use std::path::Path;

use super::wanted::WantedAlbum;
use commands_core::prelude::*;
use node::space::{IfUnreadable, Space};

/// The database's space. The key is a hash of the tree's path.
pub(crate) const MEMORIES: Space<[u8; 32], Memory> = Space::json("export_tree", IfUnreadable::Absent);

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Memory {
    /// Where the tree's disk was mounted. `None` if this home has never written the tree.
    pub disk: Option<String>,
    /// By their ids.
    albums: BTreeMap<String, WrittenAlbum>,
    /// The bytes that the database has.
    #[serde(skip)]
    stored: Vec<u8>,
}

#[derive(Default, Serialize, Deserialize)]
struct WrittenAlbum {
    /// `None` if the last export has left something to do.
    state: Option<String>,
    /// How many it had when it was last written whole.
    images: u64,
}

impl Memory {
    pub(crate) async fn load(node: &Handle, dir: &Path) -> Result<Self> {
        let key = key_of(dir);
        let Some(memory) = node.with(move |node| MEMORIES.get(node.db(), &key)).await? else {
            return Ok(Self::default());
        };

        let stored = serde_json::to_vec(&memory).expect("plain data has a JSON text");
        Ok(Memory { stored, ..memory })
    }

    /// Writes only if something has changed.
    pub(crate) async fn store(&mut self, node: &Handle, dir: &Path) -> Result<()> {
        let bytes = serde_json::to_vec(self).expect("plain data has a JSON text");
        if bytes == self.stored {
            return Ok(());
        }

        match node.commit(MEMORIES.put(&key_of(dir), self)).await {
            Ok(()) => self.stored = bytes,
            // People export in order to make room, and the tree itself says all that is needed to go on.
            Err(failure) if failure.code == Code::DiskFull => {
                tracing::info!("the export to {} is not remembered: {failure}", dir.display());
            }
            Err(failure) => return Err(failure),
        }
        Ok(())
    }

    pub(super) fn note(&mut self, album: &WantedAlbum, is_settled: bool) {
        let written = self.albums.entry(album.id.hex()).or_default();
        written.state = is_settled.then(|| album.state.clone());
        if is_settled {
            written.images = album.images;
        }
    }

    /// An estimate of the files that are to be written: the number of new images, and at least 1 after any change.
    pub(super) fn lacking_of(&self, album: &WantedAlbum) -> u64 {
        match self.albums.get(&album.id.hex()) {
            Some(written) if written.state.as_ref() == Some(&album.state) => 0,
            Some(written) => album.images.saturating_sub(written.images).max(1),
            None => album.images.max(1),
        }
    }
}

fn key_of(dir: &Path) -> [u8; 32] {
    // `photos/` and `photos` are one tree.
    let plain: PathBuf = dir.components().collect();
    blake3::hash(plain.as_os_str().as_encoded_bytes()).into()
}
