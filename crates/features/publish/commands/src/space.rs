//! All that a site does to the world: to its folder on the web space, and to its ledger in the home.

use platform::deleting::{Permit, Reason};
use publish_format::{PIECE_BYTES, Random, Sealed, Space, is_piece};
use rand::rngs::OsRng;
use remote::{Address, Deletion, Options, Served, Store};

use crate::link::{Link, LinkFiles};
use crate::same_disk::SameDisk;
use commands_core::prelude::*;

/// What a link shows was made for its visitors. It never counts as a copy of a photo, and what was taken off the link must go.
const MADE_FOR_VISITORS: Permit = Permit::because(Reason::NoOriginal);

const ROOT_BYTES_MAX: u64 = 16 << 20;
/// Short, as a command waits this long when the machine is offline. The keeper tries again.
pub(super) const RETRY_FOR: Duration = Duration::from_secs(5);

#[derive(Clone)]
pub(super) struct WebSpace {
    store: Store,
    /// With a slash at its end.
    folder: String,
    files: LinkFiles,
    same_disk: SameDisk,
}

impl WebSpace {
    pub(crate) fn open(link: &Link, files: &LinkFiles) -> Result<Self> {
        let options = Options { retry_for: RETRY_FOR, ..Options::default() };
        let store = Store::open(&link.place.address, &link.place.credentials, options)?;
        Ok(WebSpace {
            store,
            folder: format!("{}/", link.folder),
            files: files.clone(),
            same_disk: SameDisk::default(),
        })
    }

    pub(crate) async fn create(&self) -> Result<()> {
        self.store.create().await
    }

    /// Asks a bucket by deleting a file in it, which needs no further right. The file is named like a piece, so that it is
    /// cleared away with the others if this is cut off.
    pub(crate) async fn has_versioning(&self) -> Result<bool> {
        if !matches!(self.store.address(), Address::Bucket { .. }) {
            return Ok(false);
        }

        let piece = Sealed::new(1, PIECE_BYTES, &mut OsRng).pieces().swap_remove(0);
        self.put(&piece.name, vec![0]).await?;
        #[allow(clippy::disallowed_methods, reason = "it has just been written as a probe")]
        let deletion = self.store.delete_and_tell(&self.path(&piece.name)).await?;
        Ok(deletion == Deletion::KeptAsVersion)
    }

    /// Not in a share, where deleting a folder deletes what others have put into it.
    pub(crate) async fn remove_empty_folders(&self) {
        if let Address::Folder(top) = self.store.address() {
            let path = top.join(&self.folder);
            blocking(move || remove_empty_folders(path)).await;
        }
    }

    async fn require_same_disk(&self) -> Result<()> {
        let Address::Folder(top) = self.store.address() else { return Ok(()) };
        let (top, same_disk) = (top.clone(), self.same_disk.clone());

        blocking(move || same_disk.require(&top)).await
    }

    fn path(&self, name: &str) -> String {
        format!("{}{name}", self.folder)
    }
}

/// Removes a folder and those below it, as far as they have no files. Blocks.
pub(super) fn remove_empty_folders(path: PathBuf) {
    for entry in std::fs::read_dir(&path).into_iter().flatten().flatten() {
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            remove_empty_folders(entry.path());
        }
    }
    let _ = std::fs::remove_dir(path);
}

impl Space for WebSpace {
    async fn put(&self, name: &str, bytes: Vec<u8>) -> Result<()> {
        let content_type = match name.rsplit('.').next() {
            Some("html") => "text/html; charset=utf-8",
            Some("js") => "text/javascript; charset=utf-8",
            Some("css") => "text/css; charset=utf-8",
            Some("json") => "application/json",
            Some("svg") => "image/svg+xml",
            Some("png") => "image/png",
            _ => "application/octet-stream",
        };
        // Private, or a CDN would go on serving what was deleted.
        let cache_control = if is_piece(name) { "private, max-age=31536000, immutable" } else { "no-cache" };

        self.require_same_disk().await?;
        self.store.put_served(&self.path(name), bytes.into(), Served { content_type, cache_control }).await?;
        self.require_same_disk().await
    }

    async fn get(&self, name: &str) -> Result<Option<Vec<u8>>> {
        Ok(self.store.get(&self.path(name), ROOT_BYTES_MAX).await?.map(Vec::from))
    }

    async fn list(&self) -> Result<BTreeMap<String, Option<u64>>> {
        let entries = self.store.list(&self.folder).await?.into_iter();
        Ok(entries
            .filter_map(|it| Some((it.name.strip_prefix(&self.folder)?.to_owned(), it.bytes)))
            .collect())
    }

    async fn delete(&self, name: String) -> Result<()> {
        self.store.delete_with(MADE_FOR_VISITORS, &self.path(&name)).await
    }

    async fn keep_ledger(&self, json: Vec<u8>) -> Result<()> {
        self.files.keep_ledger(json).await
    }

    fn random(&self) -> impl Random {
        OsRng
    }
}
