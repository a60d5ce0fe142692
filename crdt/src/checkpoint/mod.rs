//! A *checkpoint*: an album as it is in memory, as one run of bytes, so that the program starts quickly.
//!
//! An album is built from *ops*, the signed edits of its members. Reading and judging 100,000 of them one by one takes
//! time. A checkpoint saves the results: hashes, values, which ops are valid, the order of the indices. It says nothing
//! that the ops do not say, so if it cannot be used, the ops are read instead. It never leaves this device.
//!
//! The sections, in their order. All numbers are little-endian.
//!
//! | section | content |
//! |---|---|
//! | opening | [`MAGIC`], BLAKE3 of all that follows, the album's id, the length of the data as u64 |
//! | data | the signature and the facts (images, ratings …) of each op |
//! | people | the users, and their devices |
//! | op columns | one field of all ops after the other (`op_columns`, `flags`) |
//! | rare fields | for the few ops that remove something or are part of a larger command |
//! | texts | the JSON of the few ops that cannot be written again from their values |
//! | digest | the hash tree over the facts that the album has now |
//! | indices | the images by name, by file, by preview and by age; the notes; the ratings |
//! | list | the chat lines, names to show and settings that the album has now |
//!
//! `write` writes them. `read` reads them, with the help of `restore_ops` and `derive`.

mod derive;
mod flags;
mod op_columns;
mod read;
mod reader;
mod restore_ops;
mod write;

use crate::album::Album;
use crate::id::{AlbumId, Digest, HeaderHash};

/// The last three digits are the layout's version. A checkpoint of another version is not read. A new field of notes needs a new
/// version too: a program that did not know the field has kept such notes as unknown facts.
const MAGIC: &[u8; 24] = b"calotype checkpoint 007\n";
/// Where the bytes begin that the checksum covers.
const CHECKED_FROM: usize = MAGIC.len() + Digest::LEN;
/// Where the ops' data begin: after the album's id and the length of the data.
const DATA_FROM: usize = CHECKED_FROM + AlbumId::LEN + 8;
/// Length of a fact's position: the number of its op, u32, and its index there, u16.
const POSITION_BYTES: usize = 6;

/// Why bytes are no checkpoint of an album.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum CheckpointError {
    /// No checkpoint, or another version's.
    #[error("no checkpoint of this version")]
    Version,
    /// Some of its bytes have changed since it was written.
    #[error("its bytes do not fit their checksum")]
    Checksum,
    /// It is another album's.
    #[error("another album's")]
    Album,
    /// The parts do not fit each other.
    #[error("malformed: {0}")]
    Form(&'static str),
}

/// The result of reading a part of a checkpoint.
type Read<T> = Result<T, CheckpointError>;

impl Album {
    /// Hashes of the received ops' headers, in the order of receipt. The store tells by them whether a checkpoint fits
    /// its ops.
    pub fn hashes(&self) -> impl Iterator<Item = HeaderHash> + '_ {
        self.graph.numbers().map(|op| self.graph.node(op).hash)
    }
}
