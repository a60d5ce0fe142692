//! A vault holds one album as ciphertext, in storage that can only put, get, list and delete (docs/internals/protocol.md §25).
//! This crate has its formats and its rules. It is pure: clock, randomness and storage are the caller's.
//!
//! A *visit* goes like this:
//! 1. Make a [`Listing`] of `log/`. The [`Catalog`] says which files to read, opens them, and hands out their ops for the album.
//! 2. Make a [`Survey`] of catalog and album. It says what counts, and where each file's pieces are.
//! 3. Upload what is [`Survey::lacking`] as [`Pack`]s, then write each [`Survey::next_log`], twice.
//! 4. Delete the [`Survey::spent_logs`], and take the [`Survey::purge_steps`].

mod catalog;
mod cipher;
pub mod continuing;
mod deleting;
mod files;
mod library;
mod link;
mod listing;
mod log;
mod marker;
mod name;
mod pack;
mod removal;
mod salvage;
mod survey;
mod writing;

pub use catalog::{Catalog, LogFile};
pub use cipher::Key;
pub use deleting::{Deleter, PurgeStep};
pub use files::{AlbumFile, album_files, purged_blobs};
pub use library::LibraryMarker;
pub use link::{Claim, Link};
pub use listing::Listing;
pub use log::{LOG_BYTES_MAX, Log, PackNews, Unreadable, Visit};
pub use marker::Marker;
pub use name::Name;
pub use pack::{PACK_BYTES, Pack, Piece};
pub use salvage::Salvage;
pub use survey::{Survey, is_member};
pub use writing::{Draft, MERGE_AT, Writer};

/// A day in milliseconds.
pub const DAY_MS: u64 = 24 * 60 * 60 * 1000;
