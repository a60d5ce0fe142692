//! Why the bytes of an image (a *blob*) could not be stored or read, and why a download of them failed.
//!
//! A blob's id is the hash of its bytes. A download (a *part*) is begun with that id and a size, which a peer has stated
//! and which may be false. The bytes then arrive in *chunks* of 256 KiB.

use std::io;
use std::path::PathBuf;

use crate::Hash;
use crate::blobs::{BLOB_BYTES_MAX, FILM_BYTES_MAX};

/// Why a blob could not be stored, read or exported.
#[derive(Debug, thiserror::Error)]
pub enum BlobError {
    /// No such blob here.
    #[error("blob {} is not here", crate::hex(.hash))]
    Missing {
        /// Its id.
        hash: Hash,
    },
    /// The bytes no longer have this hash. After `fsck` the blob can be fetched again.
    #[error("blob {} is damaged; run fsck", crate::hex(.hash))]
    Corrupt {
        /// Its id.
        hash: Hash,
    },
    /// Longer than [`BLOB_BYTES_MAX`], or for work in pieces than [`FILM_BYTES_MAX`].
    #[error("{} has {bytes} bytes, more than {}", .path.display(), limit_below(*.bytes))]
    TooLarge {
        /// The file, or where the blob would have been stored if it came from memory.
        path: PathBuf,
        /// Its size in bytes, or how many were read before the limit.
        bytes: u64,
    },
    /// It is a folder, a pipe or a device.
    #[error("{} is not a plain file", .path.display())]
    NotAFile {
        /// The file.
        path: PathBuf,
    },
    /// A chunk number at or beyond the blob's end.
    #[error("blob {} has {chunks} chunks, no chunk {index}", crate::hex(.hash))]
    NoSuchChunk {
        /// Its id.
        hash: Hash,
        /// The number asked for.
        index: u32,
        /// How many it has.
        chunks: u32,
    },
    /// The file to be written exists already.
    #[error("{} exists", .path.display())]
    Exists {
        /// The file.
        path: PathBuf,
    },
    /// The disk is full; nothing half-written is left.
    #[error("disk full: {} needs {needed} bytes", .path.display())]
    DiskFull {
        /// The file to be written.
        path: PathBuf,
        /// Its size in bytes, as far as known, and the reserve if that is why it was refused.
        needed: u64,
    },
    /// Anything else that the system says.
    #[error("{}: {source}", .path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// What the system said.
        source: io::Error,
    },
}

fn limit_below(bytes: u64) -> u64 {
    if bytes > FILM_BYTES_MAX { FILM_BYTES_MAX } else { BLOB_BYTES_MAX }
}

impl BlobError {
    /// Whether the work was stopped by whoever [`crate::Blobs::reporting`] reports to.
    pub fn is_stop(&self) -> bool {
        matches!(self, BlobError::Io { source, .. } if source.kind() == io::ErrorKind::Interrupted)
    }
}

/// Why a *chunk list* is refused. It has a hash of each chunk of a blob (BLAKE3's chaining values), and these must
/// merge to the blob's own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the chunk list does not merge to blob {}", crate::hex(.hash))]
pub struct ListError {
    /// The blob.
    pub hash: Hash,
}

/// Why a download cannot begin, go on or end.
#[derive(Debug, thiserror::Error)]
pub enum PartError {
    /// The blob is here.
    #[error("blob {} is here already", crate::hex(.hash))]
    Here {
        /// The blob.
        hash: Hash,
    },
    /// Longer than [`FILM_BYTES_MAX`].
    #[error("a blob of {size} bytes is more than {FILM_BYTES_MAX}")]
    TooLarge {
        /// Its size in bytes.
        size: u64,
    },
    /// The download was begun with another size. One of the two sizes is false.
    #[error("blob {} was begun with {begun} bytes, not {size}", crate::hex(.hash))]
    OtherSize {
        /// The blob.
        hash: Hash,
        /// The size asked for now.
        size: u64,
        /// The size asked for first.
        begun: u64,
    },
    /// The list is not the blob's. Either its sender lies, or the size is false. This also comes at the beginning,
    /// for a size of 0 where the hash is not that of the empty blob.
    #[error(transparent)]
    WrongList(#[from] ListError),
    /// The bytes are not the chunk's. Whoever sent them lies or has a damaged copy. If the blob should have one chunk
    /// only, its size may be false instead.
    #[error("chunk {index} of blob {} is wrong", crate::hex(.hash))]
    WrongChunk {
        /// The blob.
        hash: Hash,
        /// The chunk.
        index: u32,
    },
    /// The bytes are right, but the chunk is not as long as the blob's size demands. So the size is false, and the
    /// sender is honest.
    #[error("blob {} does not have {size} bytes, but {actual}", crate::hex(.hash))]
    FalseSize {
        /// The blob.
        hash: Hash,
        /// The size that the download was begun with.
        size: u64,
        /// The true one: only the last chunk can have another length, so the blob ends where this chunk does.
        actual: u64,
    },
    /// A chunk of a blob of several cannot be verified before [`crate::Part::set_list`].
    #[error("blob {} has no chunk list yet", crate::hex(.hash))]
    NoList {
        /// The blob.
        hash: Hash,
    },
    /// A chunk number at or beyond the blob's end.
    #[error("blob {} has no chunk {index}", crate::hex(.hash))]
    NoSuchChunk {
        /// The blob.
        hash: Hash,
        /// The number.
        index: u32,
    },
    /// [`crate::Part::finish`] was called before every chunk was here.
    #[error("blob {} lacks {missing} chunks", crate::hex(.hash))]
    Incomplete {
        /// The blob.
        hash: Hash,
        /// Chunks that are not here.
        missing: u32,
    },
    /// The download was given up or finished elsewhere.
    #[error("the download of blob {} has ended", crate::hex(.hash))]
    Ended {
        /// The blob.
        hash: Hash,
    },
    /// The disk is full. The chunks that are here stay, and the download can go on later.
    #[error("disk full: {} needs {needed} bytes", .path.display())]
    DiskFull {
        /// The file.
        path: PathBuf,
        /// Bytes that the download still needs.
        needed: u64,
    },
    /// Anything else that the system says.
    #[error("{}: {source}", .path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// What the system said.
        source: io::Error,
    },
}
