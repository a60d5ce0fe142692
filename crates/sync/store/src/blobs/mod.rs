//! The bytes of images and previews (*blobs*), each in a file that is named by its hash, in the user's data folder (the
//! *home*). They are stored durably, sent to peers and fetched from them in *chunks*, and verified whenever they are read.
//!
//! This file has [`Blobs`] with its methods for importing, reading and removing. Its other methods are in `parts.rs`
//! (downloads), `serve.rs` (chunks for peers), `export.rs`, `lent.rs` (copies for other programs), `stream.rs`
//! (films), `room.rs` (free space), `siblings.rs` (one copy for a household) and `fsck.rs` (the search for damage).

mod aside;
mod check;
mod chunk_list;
mod early_sync;
mod error;
mod export;
mod fsck;
mod import;
mod lent;
mod list;
mod part;
mod parts;
mod paths;
mod room;
mod serve;
mod siblings;
mod stream;
mod uploads;
mod verify;

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;

use crate::{Hash, Home, files};

use parts::OpenParts;
use paths::{BlobPaths, read_error};
use platform::deleting::Permit;
use serve::ListCache;

pub use aside::{Aside, AsideFile, AsideFolder};
pub use check::{CheckPlace, CheckedSlice};
pub use chunk_list::ChunkList;
pub use error::{BlobError, ListError, PartError};
pub use list::{chunk_count, chunk_list_of, verify_list};
pub use part::{NewList, Part, Progress};
pub use parts::PartInfo;
pub(crate) use paths::{sync_all, sync_each};
pub use room::Room;
pub use siblings::Siblings;
pub use stream::StagedBlob;

/// Bytes of one chunk. The last one of a blob may be shorter. This is a power of two of BLAKE3's own 1 KiB chunks, so
/// every chunk is one subtree of the hash.
pub const CHUNK_BYTES: usize = 256 * 1024;
/// Longest blob that is read or written as a whole, in bytes (256 MiB).
pub const BLOB_BYTES_MAX: u64 = 256 * 1024 * 1024;
/// Longest blob that is read and written in pieces, in bytes (64 GiB).
pub const FILM_BYTES_MAX: u64 = 64 * 1024 * 1024 * 1024;

/// A stored blob.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Blob {
    /// BLAKE3 of the bytes: the id.
    pub hash: Hash,
    /// Bytes.
    pub size: u64,
    /// Whether the same bytes were here before.
    pub was_here: bool,
}

/// How far [`Blobs::fsck`] is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FsckProgress {
    /// Blobs checked.
    pub checked: u64,
    /// Bytes read.
    pub bytes: u64,
    /// Blobs in all, counted at the start.
    pub total: u64,
}

/// What [`Blobs::fsck`] found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FsckReport {
    /// Blobs checked.
    pub checked: u64,
    /// Bytes read.
    pub bytes: u64,
    /// Damaged blobs, moved to `bad/`: fetch them again.
    pub bad: Vec<Hash>,
    /// Blobs that could not be read, and what the system said; left where they are.
    pub unreadable: Vec<(Hash, String)>,
    /// Files in `blobs/` that are not blobs. They are left alone.
    pub strays: Vec<PathBuf>,
    /// Whether `progress` stopped it early.
    pub stopped: bool,
}

/// The blobs of a home. Clones share their state, and all methods may be called from any thread.
#[derive(Clone)]
pub struct Blobs {
    paths: BlobPaths,
    /// The chunk lists of the blobs that peers have fetched lately.
    lists: Arc<ListCache>,
    /// The downloads that are open in this process.
    open_parts: Arc<OpenParts>,
    /// Held while a copy is made for another program, so that there is one at a time.
    lending: Arc<Mutex<()>>,
    /// Who is told how far long work is.
    report: Option<Arc<stream::Report>>,
}

impl Blobs {
    /// Opens the blobs of a home. Do this once for each home, since only clones share their downloads.
    pub fn open(home: &Home) -> Blobs {
        let paths = BlobPaths::new(home);
        parts::remove_orphaned_lists(&paths);

        let blobs = Blobs {
            paths,
            lists: Arc::default(),
            open_parts: Arc::default(),
            lending: Arc::default(),
            report: None,
        };
        // It may be long until somebody asks for a copy.
        lent::remove_unused_copies(&blobs, lent::COPY_LIFETIME, BLOB_BYTES_MAX);
        blobs
    }

    /// Stores many blobs durably with few syncs: all are written, then synced, then renamed, then the folders are
    /// synced. Returns one result for each, in order. One that fails does not hinder the others.
    pub fn import_many(&self, blobs: Vec<Vec<u8>>) -> Vec<Result<Blob, BlobError>> {
        self.import_or_clone(blobs.into_iter().map(|bytes| (bytes, None)).collect())
    }

    /// [`Blobs::import_many`] for blobs that may come with the file from which they were read. Where the file system can, and
    /// that file has the same bytes, the blob is a clone of it and takes no room.
    pub fn import_or_clone(&self, blobs: Vec<(Vec<u8>, Option<PathBuf>)>) -> Vec<Result<Blob, BlobError>> {
        let mut group = import::ImportGroup::new(self, blobs.len());
        for (bytes, source) in blobs {
            group.write(&bytes, source.as_deref());
        }
        group.finish()
    }

    /// Stores one blob durably. After an error nothing of it is left.
    pub fn import(&self, bytes: &[u8]) -> Result<Blob, BlobError> {
        let mut group = import::ImportGroup::new(self, 1);
        group.write(bytes, None);
        group.finish().swap_remove(0)
    }

    /// Stores a file durably, reading it once in pieces of [`CHUNK_BYTES`]. After an error nothing of it is left.
    pub fn import_file(&self, path: &Path) -> Result<Blob, BlobError> {
        self.import_files(&[path]).swap_remove(0)
    }

    /// [`Blobs::import_file`] for many files, with few syncs.
    pub fn import_files(&self, paths: &[&Path]) -> Vec<Result<Blob, BlobError>> {
        let mut group = import::ImportGroup::new(self, paths.len());
        paths.iter().for_each(|path| group.copy(path));
        group.finish()
    }

    /// Whether the blob is here. Its bytes may have rotted all the same; [`Blobs::read`] verifies them.
    pub fn has(&self, hash: &Hash) -> bool {
        self.size(hash).is_some()
    }

    /// The size in bytes of a blob that is here.
    pub fn size(&self, hash: &Hash) -> Option<u64> {
        self.paths.size(hash)
    }

    /// The file of a blob that is here. Its bytes are not verified. Nobody may write to it, so this path is not given
    /// to other programs; [`Blobs::lend`] makes copies for them.
    pub fn path(&self, hash: &Hash) -> Option<PathBuf> {
        self.has(hash).then(|| self.paths.blob(hash))
    }

    /// The bytes, verified. A blob of more than [`BLOB_BYTES_MAX`] is refused: see [`Blobs::read_in_pieces`].
    pub fn read(&self, hash: &Hash) -> Result<Vec<u8>, BlobError> {
        let path = self.paths.blob(hash);
        if let Some(bytes) = self.size(hash).filter(|size| *size > BLOB_BYTES_MAX) {
            return Err(BlobError::TooLarge { path, bytes });
        }
        let bytes = fs::read(&path).map_err(read_error(&path, hash))?;
        match blake3::hash(&bytes).as_bytes() == hash {
            true => Ok(bytes),
            false => Err(BlobError::Corrupt { hash: *hash }),
        }
    }

    /// The chunk list of a blob, for peers that fetch it: a hash of each of its chunks. It is empty for a blob
    /// of one chunk or none, which its id alone verifies. The first call reads the whole blob, later ones answer from
    /// memory. The list of a film is stored.
    pub fn chunk_list(&self, hash: &Hash) -> Result<Vec<Hash>, BlobError> {
        let list = self.paged_chunk_list(hash)?;
        let pages: Result<Vec<_>, _> = (0..list.page_count()).map(|page| list.page(page)).collect();
        let pages = pages.map_err(|source| BlobError::Io { path: self.paths.list(hash), source })?;
        Ok(pages.iter().flat_map(|page| page.as_chunks::<32>().0).copied().collect())
    }

    /// Removes a blob. Returns false if it was not here. It may be the last copy of a photo, so the node deletes only by
    /// `keep::delete`.
    pub fn remove_with(&self, permit: Permit, hash: &Hash) -> Result<bool, BlobError> {
        self.lists.forget(hash);
        let list = self.paths.list(hash);
        files::remove_if_there(&list).map_err(|source| BlobError::Io { path: list, source })?;

        let path = self.paths.blob(hash);
        let was_here =
            files::was_there(permit.remove_file(&path)).map_err(|source| BlobError::Io { path, source })?;
        if was_here {
            self.note_given_up(hash);
        }
        Ok(was_here)
    }

    /// All blobs with their sizes in bytes, in order of hashes.
    pub fn list(&self) -> Result<Vec<(Hash, u64)>, BlobError> {
        fsck::list_folder(&self.paths).map(|contents| contents.blobs)
    }

    /// The sum of all blobs' sizes in bytes. Looks at every file, which takes some microseconds each.
    pub fn total_bytes(&self) -> Result<u64, BlobError> {
        Ok(self.list()?.iter().map(|(_, size)| size).sum())
    }
}
