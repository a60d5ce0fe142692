//! What can go wrong with a song, its models or a disk.

/// A result of this crate.
pub type Result<T> = std::result::Result<T, Error>;

/// Why a song was not taken apart.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The file is no song, or in a format that this crate does not read.
    #[error("{0}")]
    NotAudio(String),
    /// Nothing of the song can be read, or too little.
    #[error("the song is damaged: {0}")]
    Damaged(String),
    /// The song is longer than this many hours.
    #[error("the song is longer than {0} hours")]
    TooLong(u64),
    /// The user's own models are missing, or their inputs and outputs have the wrong shape.
    #[error("{0}")]
    Models(String),
    /// The caller has mixed something up: it passed a block of another song, for example. Or a thread of this crate crashed.
    #[error("{0}")]
    Mismatch(String),
    /// A file could not be read or written.
    #[error(transparent)]
    Io(#[from] std::io::Error),
}
