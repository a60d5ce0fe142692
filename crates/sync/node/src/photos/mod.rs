//! Photos, as people think of them. An album has only entries, and this is the one place that puts photos together from those.
//!
//! A *photo* is an original with its versions, its RAW file or its Live Photo video, and with their entries in one album or in all.
//! `stacks` finds which files belong together within an album.
//!
//! | module | job |
//! |---|---|
//! | `list` | [`Photos`]: the photos of an album, or of all albums |
//! | `count` | [`PhotoCount`]: a number of photos, which no other code can make |
//! | [`details`] | the table that says how a detail is read across albums, where a change goes, and what a copy takes along |
//! | [`photo`] | the details of one photo, read by that table |
//! | [`stars`] | the stars of many photos at once |
//! | [`trash`] | the photos of a trash |
//! | [`pool`], [`scope`] | what selections and searches look among |

mod count;
pub mod details;
mod kept;
mod list;
pub mod photo;
pub mod pool;
pub mod scope;
pub mod stars;
pub mod trash;

pub use count::PhotoCount;
pub use kept::Kept;
pub use list::{Photos, library, library_with};
pub use scope::Scope;

use messages::{Code, Failure};

pub fn album_gone() -> Failure {
    Failure::new(Code::NotFound, "the album is not here any more", "\0/list shows the albums you may enter")
}
