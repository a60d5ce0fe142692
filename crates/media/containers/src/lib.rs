//! Says where the parts of a photo or film are. Each kind of container has one reader here, so that date, place, words and the
//! removal of a place see the same parts.
//!
//! | module | lists |
//! |---|---|
//! | [`jpeg`] | the segments of a JPEG |
//! | [`png`], [`webp`] | their chunks |
//! | [`boxes`], [`heif`], [`quicktime`] | the boxes of MP4, MOV, HEIC, AVIF, JPEG XL and CR3; the items and values in them |
//! | [`tiff`] | the directories of TIFF, EXIF and most camera RAW |
//! | [`photoshop`] | Photoshop's resources, and the data sets of IPTC |
//! | [`xmp`] | the tags and properties of XMP |
//! | [`blocks`] | the metadata of a file of any of these kinds |
//!
//! They read a [`Source`]: bytes in memory, or a file in [`Pieces`] within one [`Budget`]. The bytes may be hostile: each walk
//! moves forward, and nothing is allocated for a length that a file only claims.

#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod blocks;
pub mod boxes;
pub mod heif;
pub mod jpeg;
pub mod photoshop;
mod pieces;
pub mod png;
pub mod quicktime;
mod source;
pub mod tiff;
pub mod webp;
pub mod xmp;

pub use pieces::{Budget, Pieces};
pub use source::{Part, Section, Source, in_memory};

/// Why compressed metadata cannot be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnpackError {
    /// It is not in its format.
    Damaged,
    /// It unpacks to more bytes than the caller takes.
    TooLarge,
}
