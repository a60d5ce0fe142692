//! Keeps a blob's verified *chunk list*, which has a hash of each chunk (`list.rs`). The list of a film has up to 8 MiB, so it
//! stays in its file. It is checked, sent and received in *pages*.

use std::fs::File;
use std::io;
use std::path::Path;
use std::sync::Arc;

use crate::Hash;
use crate::blobs::list::{chunk_count, merge, subtree};
use crate::blobs::{BLOB_BYTES_MAX, CHUNK_BYTES};

const HASH_BYTES: usize = size_of::<Hash>();
/// Bytes of a page. The number of its hashes is a power of two, so each page is one subtree of the blob's hash.
const PAGE_BYTES: usize = CHUNK_BYTES;

/// The chunk list of a blob. Clones share it.
#[derive(Clone)]
pub struct ChunkList(Kept);

#[derive(Clone)]
enum Kept {
    InMemory(Arc<[Hash]>),
    InFile { file: Arc<File>, bytes: usize },
}

/// Bytes of the list of a blob with several chunks.
fn list_bytes(size: u64) -> usize {
    chunk_count(size) as usize * HASH_BYTES
}

/// Bytes of a page of the list of a blob with several chunks; 0 beyond the last page.
pub(super) fn page_len(size: u64, page: usize) -> usize {
    list_bytes(size).saturating_sub(page * PAGE_BYTES).min(PAGE_BYTES)
}

impl ChunkList {
    pub(super) fn in_memory(list: Arc<[Hash]>) -> ChunkList {
        ChunkList(Kept::InMemory(list))
    }

    /// The list in a file, which is not checked.
    pub(super) fn unchecked(file: File, size: u64) -> ChunkList {
        ChunkList(Kept::InFile { file: Arc::new(file), bytes: list_bytes(size) })
    }

    /// Reads the list of a blob with several chunks. `None` if there is no such file, or if it is not this blob's list.
    pub(super) fn load(path: &Path, hash: &Hash, size: u64) -> io::Result<Option<ChunkList>> {
        let file = match File::open(path) {
            Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(None),
            other => other?,
        };
        if chunk_count(size) < 2 || file.metadata()?.len() != list_bytes(size) as u64 {
            return Ok(None);
        }
        let list = ChunkList::unchecked(file, size);
        let hashes_of = |page| list.page(page).map(|bytes| bytes.as_chunks::<HASH_BYTES>().0.to_vec());
        let nodes = match list.page_count() {
            1 => hashes_of(0)?,
            count => (0..count).map(|page| Ok(subtree(&hashes_of(page)?))).collect::<io::Result<_>>()?,
        };
        let is_right = merge(&nodes) == *hash;
        Ok(is_right.then(|| if size <= BLOB_BYTES_MAX { ChunkList::in_memory(nodes.into()) } else { list }))
    }

    fn bytes(&self) -> usize {
        match &self.0 {
            Kept::InMemory(list) => list.len() * HASH_BYTES,
            Kept::InFile { bytes, .. } => *bytes,
        }
    }

    /// Number of pages. The empty list has one.
    pub fn page_count(&self) -> usize {
        self.bytes().div_ceil(PAGE_BYTES).max(1)
    }

    /// The bytes of a page; none beyond the last one.
    pub fn page(&self, page: usize) -> io::Result<Vec<u8>> {
        let begin = page.saturating_mul(PAGE_BYTES).min(self.bytes());
        let mut bytes = vec![0; (self.bytes() - begin).min(PAGE_BYTES)];
        self.read(begin, &mut bytes).map(|()| bytes)
    }

    /// The hash of a chunk; `None` beyond the list's end.
    pub(super) fn get(&self, index: u32) -> io::Result<Option<Hash>> {
        let (begin, mut hash) = (index as usize * HASH_BYTES, [0; HASH_BYTES]);
        (begin < self.bytes()).then(|| self.read(begin, &mut hash).map(|()| hash)).transpose()
    }

    fn read(&self, begin: usize, bytes: &mut [u8]) -> io::Result<()> {
        match &self.0 {
            Kept::InMemory(list) => {
                bytes.copy_from_slice(&list.as_flattened()[begin..begin + bytes.len()]);
                Ok(())
            }
            Kept::InFile { file, .. } => platform::disk::read_exact_at(file, bytes, begin as u64),
        }
    }
}
