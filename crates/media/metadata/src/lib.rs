//! Reads the captions, keywords, people and stars that other programs keep inside a photo or beside it, and writes them for those programs.
//!
//! | function | what it does |
//! |---|---|
//! | [`read_embedded`] | reads the words inside a photo or film, without reading the picture |
//! | [`read_xmp`], [`read_google`] | read a *sidecar*, a file that lies beside the photo |
//! | [`read_apple`] | reads a list of iCloud's export, the sidecar of a whole folder |
//! | [`Credits::read`] | reads the photographers and the copyright that a photo names |
//! | [`write_xmp`] | makes the sidecar of an export |
//! | [`NameMask::of`] | takes the names of people out of a file for outsiders |
//! | `rewrite` | turns a file that leaves the album, gives it its date, place, words and resolution, and takes second pictures out |
//!
//! The bytes may come from anywhere. Nothing here recurses by them, and time and memory are bounded by [`limits`].

#![cfg_attr(test, allow(clippy::unwrap_used))]

mod apple;
mod authors;
mod credits;
mod embedded;
mod google;
mod immich_go;
mod iptc;
pub mod limits;
mod mask;
mod orientation;
mod position;
pub mod rewrite;
#[cfg(test)]
mod tests;
mod text;
mod words;
mod xmp;

pub use apple::{AppleRow, is_apple_list, read_apple};
pub use credits::Credits;
pub use embedded::{Embedded, read_embedded, with_zone_of_clock};
pub use google::{is_dated_by_upload, read_google, read_google_album};
pub use immich_go::read_immich_go;
pub use mask::NameMask;
pub use orientation::Orientation;
pub use position::read_position;
use text::decode_text;
pub use text::is_encoding_guessed;
pub use words::{Comment, Exported, Named, Version, Words, is_same_shape};
pub use xmp::write_xmp_with_author;
pub use xmp::{Sphere, read_xmp, write_xmp};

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
