//! Reads the captions, keywords and stars that other programs keep inside a photo or beside it, and writes them for those programs.
//!
//! | function | what it does |
//! |---|---|
//! | [`read_embedded`] | finds XMP and IPTC inside a photo or film, without reading the picture |
//! | [`read_xmp`], [`read_google`] | read a *sidecar*, a file that lies beside the photo |
//! | [`read_apple`] | reads a list of iCloud's export, the sidecar of a whole folder |
//! | [`write_xmp`] | makes the sidecar of an export |
//!
//! The bytes may come from anywhere. Nothing here recurses by them, and time and memory are bounded by [`limits`].

#![cfg_attr(test, allow(clippy::unwrap_used))]

mod apple;
mod google;
mod iptc;
pub mod limits;
mod orientation;
mod packets;
mod position;
#[cfg(test)]
mod tests;
mod text;
mod words;
mod xmp;

use std::io::{Read, Seek};

pub use apple::{AppleRow, is_apple_list, read_apple};
pub use google::{is_dated_by_upload, read_google, read_google_album};
pub use orientation::Orientation;
pub use position::read_position;
use text::decode_text;
pub use text::is_encoding_guessed;
pub use words::{Comment, Exported, Version, Words};
pub use xmp::{read_xmp, write_xmp};

/// Why words cannot be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Unreadable {
    /// It is not in its format.
    #[error("its {0} is damaged")]
    Damaged(&'static str),
    /// It is past one of the [`limits`].
    #[error("its {0} is larger than calotype reads")]
    TooLarge(&'static str),
    /// It is JSON of another program than Google's export.
    #[error("it is not the JSON that Google writes for a photo")]
    Foreign,
}

/// What a photo or film says of itself.
#[derive(Debug, Default)]
pub struct Embedded {
    /// Those of XMP, and of IPTC where XMP has none.
    pub words: Words,
    /// How its pixels are stored. `None` for a kind of file that says so in another way than by EXIF.
    pub orientation: Option<Orientation>,
    /// Why a part was left out.
    pub unreadable: Option<Unreadable>,
}

/// Reads the words inside a file. A file of an unknown kind has none.
pub fn read_embedded(file: impl Read + Seek) -> Embedded {
    let found = packets::find(file);
    let mut unreadable = found.is_cut.then_some(Unreadable::TooLarge("metadata"));
    let xmp = found.xmp.and_then(|packet| read_xmp(&packet).map_err(|error| unreadable = Some(error)).ok());
    // Date and orientation are those of the picture as its decoder reads it.
    let xmp = Words { taken: None, orientation: None, exported: None, ..xmp.unwrap_or_default() };
    let mut iptc =
        iptc::read(found.iptc.as_deref().or_else(|| iptc::in_resources(&found.resources)).unwrap_or(&[]));
    let is_cut_copy = |tag: &String| {
        tag.len() >= iptc::CUT_KEYWORD_BYTES_MIN
            && xmp.tags.iter().any(|whole| whole.starts_with(tag.trim_end_matches('\u{fffd}')))
    };
    iptc.tags.retain(|tag| !is_cut_copy(tag));
    Embedded { words: xmp.or(iptc), orientation: found.orientation, unreadable }
}
