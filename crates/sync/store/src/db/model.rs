//! The types that go into the database and come out of it: the changes that callers ask for (*writes*, in *batches*),
//! with their limits, and reports of what was read, checked or repaired. An *op* is one signed edit of an album; the
//! database knows only its hash and its bytes.

use crate::Hash;
use crate::db::CommitError;

/// Longest op, in bytes: room for 200 KiB of changes, a header and a signature.
pub const OP_BYTES_MAX: usize = 256 * 1024;
/// Longest value of [`Write::Put`], in bytes.
pub const VALUE_BYTES_MAX: usize = 1024 * 1024;
/// Longest key of [`Write::Put`], in bytes.
pub const KEY_BYTES_MAX: usize = 512;
/// Most writes in one batch. The longest batch comes from catching up with a peer, or from a large command.
pub const BATCH_WRITES_MAX: usize = 65_536;
/// Most bytes (ops, keys and values) in one batch.
pub const BATCH_BYTES_MAX: usize = 64 * 1024 * 1024;

/// One change. A batch of them is done wholly or not at all.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Write {
    /// Appends an op to an album. An op that is there already (same album and hash) is left alone.
    Op {
        /// Album id.
        album: Hash,
        /// The op's id: the hash of its header.
        hash: Hash,
        /// The op as received.
        bytes: Vec<u8>,
    },
    /// Sets a value.
    Put {
        /// The kind of value: a word that the caller chooses. Each space has keys of its own.
        space: &'static str,
        /// Key in that space.
        key: Vec<u8>,
        /// Value.
        value: Vec<u8>,
    },
    /// Removes a value. It is no error if there is none.
    Delete {
        /// Kind of value.
        space: &'static str,
        /// Key in that space.
        key: Vec<u8>,
    },
    /// Deletes an album's ops. The caller must delete values about the album.
    DropAlbum {
        /// Album id.
        album: Hash,
    },
}

/// What was found when a database was opened.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recovered {
    /// Whether this call made the database.
    pub created: bool,
    /// Bytes of SQLite's write-ahead log that the last process left. 0 after a clean end.
    pub wal_bytes: u64,
    /// Schema version before the migration. It is the present version if nothing had to change, or if the database is new.
    pub schema: u32,
}

/// An op whose checksum does not match.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BadOp {
    /// Its arrival number: the database numbers all ops in the order in which they are stored.
    pub n: u64,
    /// Album, if that is readable.
    pub album: Option<Hash>,
    /// Header hash as stored, if that is readable; it may be what is damaged.
    pub hash: Option<Hash>,
}

/// A value whose checksum does not match.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BadValue {
    /// Kind of value.
    pub space: String,
    /// Its key.
    pub key: Vec<u8>,
}

/// What [`crate::Db::ops`] found when it read an album's ops and handed them to its caller.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Loaded {
    /// Number of ops that were handed over.
    pub ops: u64,
    /// The arrival number to begin with the next time: 1 + the last one seen.
    pub next: u64,
    /// Damaged ops, which were skipped.
    pub bad: Vec<BadOp>,
    /// Least number of ops that are stored but were not found, because an index is damaged.
    pub hidden: u64,
}

impl Loaded {
    /// Number of ops that should have been handed over and were not.
    pub fn missing(&self) -> u64 {
        self.bad.len() as u64 + self.hidden
    }
}

/// What [`crate::Db::verify`] found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VerifyReport {
    /// Ops checked.
    pub ops: u64,
    /// Values checked.
    pub values: u64,
    /// Damaged ops. [`crate::Db::rebuild`] leaves them out, and they have to be fetched again.
    pub bad_ops: Vec<BadOp>,
    /// Damaged values. [`crate::Db::rebuild`] leaves them out; some can be made again, others are lost.
    pub bad_values: Vec<BadValue>,
    /// What `PRAGMA integrity_check` says, at most 100 lines. Only [`crate::Db::rebuild`] heals this.
    pub problems: Vec<String>,
}

impl VerifyReport {
    /// Whether nothing was found.
    pub fn is_clean(&self) -> bool {
        self.bad_ops.is_empty() && self.bad_values.is_empty() && self.problems.is_empty()
    }
}

/// What [`crate::Db::rebuild`] could carry over.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rebuilt {
    /// Number of good ops.
    pub ops: u64,
    /// Number of ops that an index still names and that are not good. They can be fetched again.
    pub lost_ops: u64,
    /// Number of good values.
    pub values: u64,
    /// Values that are not good, as far as their keys can be read.
    pub lost_values: Vec<BadValue>,
}

/// A key and its value.
pub type KeyValue = (Vec<u8>, Vec<u8>);

/// Called once with the outcome of a batch. It runs on the writer thread, or on the caller's for a batch that is not
/// even tried. It must be quick and must not wait for the store.
pub type Done = Box<dyn FnOnce(Result<(), CommitError>) + Send>;

/// The bytes of a batch, if the batch is within the limits.
pub(super) fn batch_bytes(batch: &[Write], bytes_max: usize) -> Result<usize, CommitError> {
    let check = |what, found, max| match found > max {
        true => Err(CommitError::TooLarge { what, found, max }),
        false => Ok(found),
    };
    check("number of writes", batch.len(), BATCH_WRITES_MAX)?;
    let mut bytes = 0;
    for write in batch {
        bytes += match write {
            Write::Op { bytes, .. } => check("op bytes", bytes.len(), OP_BYTES_MAX)?,
            Write::Put { key, value, .. } => {
                check("key bytes", key.len(), KEY_BYTES_MAX)?
                    + check("value bytes", value.len(), VALUE_BYTES_MAX)?
            }
            Write::Delete { key, .. } => check("key bytes", key.len(), KEY_BYTES_MAX)?,
            Write::DropAlbum { .. } => 0,
        };
    }
    check("bytes", bytes, bytes_max)
}
