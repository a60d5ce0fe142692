//! What a user's home folder keeps: the edits of albums (*ops*) and small values in SQLite, the bytes of images and
//! previews (*blobs*) as files named by their hash.
//!
//! The store knows nothing of what an op means: bytes in, bytes out. It is synchronous: one writer thread
//! of its own for the database, everything else on the caller's thread. Async callers hand [`Db::commit`] a
//! callback and run the blob calls on their blocking pool.
//!
//! ```text
//! HOME/            0700
//!   lock           flock held by the living process, its pid inside
//!   lease          names the computer of that process, for disks whose locks do not reach other computers
//!   calotype.db    SQLite, WAL, synchronous=FULL
//!   NAME           private files of the caller, such as keys ([`Home::write_private`])
//!   blobs/xx/HASH  image bytes, HASH = 64 hex digits of BLAKE3, xx = its first two
//!   parts/HASH.part + HASH.list   a download under way: the bytes so far, and the hashes of its chunks
//!   checkpoints/ALBUM  an album's state after its first ops, to open it quickly; can be deleted
//!   index/NAME     what was worked out from files, to find them ([`CacheTable`]); can be deleted
//!   bad/           what `fsck` found rotten: HASH, calotype.db; and checkpoints with ops that the database has lost
//!   opened/KEY/NAME  read-only copies of image bytes for other programs ([`Blobs::lend`])
//!   set-aside/ALBUM/NAME  files of no album, which may be last copies ([`Aside`])
//!   ballast        4 MiB that are given up on a full disk, so that deleting still works
//!   tmp/           emptied at each open
//! ```
//!
//! The order that makes a crash harmless: bytes first ([`Blobs::import_many`]), then the op that names them
//! ([`Db::commit`]), then the acknowledgement. A crash in between leaves a blob that nothing names.

#![cfg_attr(test, allow(clippy::unwrap_used, reason = "tests"))]

pub mod backup;
pub mod blobs;
mod cache_table;
pub mod checkpoints;
pub mod db;
mod empty_folders;
mod files;
pub mod home;

pub use blobs::{Aside, AsideFile, AsideFolder, CheckPlace, CheckedSlice};
pub use blobs::{
    BLOB_BYTES_MAX, Blob, BlobError, Blobs, CHUNK_BYTES, ChunkList, FILM_BYTES_MAX, FsckProgress, FsckReport,
    ListError, NewList, Part, PartError, PartInfo, Progress, Room, Siblings, StagedBlob, chunk_count,
    chunk_list_of, verify_list,
};
pub use cache_table::CacheTable;
pub use checkpoints::CHECKPOINT_BYTES_MAX;
pub use db::{
    BATCH_BYTES_MAX, BATCH_WRITES_MAX, BadOp, BadValue, CommitError, Db, Done, KEY_BYTES_MAX, KeyValue,
    Loaded, OP_BYTES_MAX, OpenError, ReadError, Rebuilt, Recovered, Trouble, VALUE_BYTES_MAX, VerifyReport,
    Write, open_database,
};
pub use empty_folders::{is_empty_except, is_empty_folder, is_left_by_system};
pub use files::{hex, is_full, sync_user_dir, unhex};
pub use home::{CopyForReading, Home, HomeError, PRIVATE_BYTES_MAX, PrivateError};

/// 32 bytes of BLAKE3: the name of an album, an op's header or a blob.
pub type Hash = [u8; 32];
