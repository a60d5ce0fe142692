//! Reads image files into pixels and writes them again, within limits.
//!
//! The bytes may come from anywhere: a camera, a stranger, a broken disk. So the type of a file is told from its content, never
//! from its name. The size in its header is checked against [`Limits`] before memory is allocated for it. Damage gives an error
//! or a mark on the result, never a panic.
//!
//! | function | what it does |
//! |---|---|
//! | [`probe()`] | reads the header |
//! | [`decode()`] | reads the pixels of the first frame: upright, with 8 or 16 bits as stored |
//! | [`encode_version`] | writes a filtered picture as albums store it |
//! | [`preview()`] | makes a small JPEG; [`decode_small`] reads just enough of a file for it |
//! | [`probe_undecoded`] | reads size and date of films and other files that are stored without being decoded |
//! | [`Shot::read`] | reads where and with which camera a photo or film was taken, from a few pieces of the file |
//! | [`strip_location`] | removes from a file where it was taken |
//! | [`clip`] | reads and writes clips: pictures that move |
//!
//! *Versions* are the filtered pictures that albums keep beside their originals. Every peer must be able to make the same bytes
//! again, so a version names the decoder, the filters and the encoder that made it.

#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod clip;
mod colour_space;
mod compare;
mod decode;
mod eight_bit;
mod encode;
mod error;
mod exif;
mod face_boxes;
mod frames;
#[cfg(feature = "heic")]
mod heic;
mod instruction_sets;
mod jpeg;
mod large_size;
mod location;
mod media;
mod moment;
mod orient;
mod png_file;
mod preview;
mod profile;
mod raw;
mod row_encoder;
mod scanned_tiff;
pub mod selftest;
mod shot;
mod tiff;
mod undecoded;
mod version_metadata;
mod xmp;

// Short paths for the modules in these folders: `crate::NAME` instead of `crate::FOLDER::NAME`.
use jpeg::{baseline_decoder, baseline_encoder, jpeg_markers, jpeg_metadata, jpeg_tables};
use png_file::{png_late_metadata, png_rows, quick_png};

pub use clip::{Clip, ClipError, ClipFrame, ClipLimits, ClipWriter};
pub use colour_space::{has_colour_space_mark, profile_of_undecoded};
pub use compare::{CompareError, Comparison, compare, shown};
pub use decode::{
    DECODERS, Decoded, Description, Hdr, Limits, Metadata, PREVIEW_PIXELS_FACTOR, PictureRows, Probe,
    check_for_preview, decode, decode_for_preview, decode_small, describe, is_dated_by_last_change,
    open_rows, pixel_engine, pixel_engines, probe, probe_for_preview, without_hdr_mark,
};
pub use decode::{for_earlier_decoder, for_earlier_releases, has_hdr_mark};
pub use decode::{forget_found_colour_space, png_without_colour_codes};
pub use encode::{
    ENCODER_JPEG, ENCODER_PNG, ENCODER_WEBP, ENCODERS, EncodeError, Encoded, encode_as, encode_file,
    encode_filtered, encode_jpeg_file, encode_version, encode_version_by,
};
pub use error::CodecError;
pub use exif::Camera;
pub use large_size::long_side_for;
pub use location::{
    CorrectedFilm, FilmChanges, FilmCorrections, FilmNotes, Stripped, strip_location, without_location,
};
pub use media::{HEAD_BYTES, Media, file_name_endings, refused_media_name};
pub use moment::Moment;
pub use preview::{PREVIEW_SIDE_MAX, preview, preview_with_profile, preview_within};
pub use profile::shortened as shortened_profile;
pub use raw::{BareRaw, JpegXlPreview, is_raw_shown_otherwise, probe_bare_raw};
pub use row_encoder::RowEncoder;
pub use selftest::{GOLDEN_FILES, GoldenFile, Inexact, SelfTest};
pub use shot::{PIECE_BYTES_MAX, PIECES_MAX, Shot, ShotDetails};
pub use undecoded::{
    FilmOutline, UndecodedFile, UndecodedHeader, UndecodedMedia, probe_undecoded, read_undecoded_header,
};
pub use xmp::capture_time as capture_time_in_xmp;

/// Most threads that decode one HEIC.
pub const HEIC_THREADS_MAX: usize = 4;
