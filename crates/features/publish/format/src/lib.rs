//! A published album is ciphertext on a static web space, which a page there decrypts with the key in its link
//! (docs/internals/protocol.md §26). This crate has its format and its rules. It is pure: clock, randomness and storage are the
//! caller's, who gives the last two as a [`Space`].
//!
//! An *update* goes like this:
//! 1. Make a [`Site`] from the [`Ledger`] that the last update has left, and [`Site::open`] it.
//! 2. Take each [`Step`] that is [`Site::lacking`], send its files with [`send_piece`], and [`Site::note`] them.
//! 3. [`Site::show`] the [`Contents`], which visitors then get in one step, and [`Site::close`] the site.
//!
//! A [`Schedule`] decides when an update begins. An [`Upload`] decides when a long one shows what it has, and when it ends.

mod format;
mod schedule;
mod site;
mod space;
mod step;
mod upload;

use messages::Failure;

pub use format::{
    About, FILM_PIECE_BYTES, Heading, Keys, PIECE_BYTES, Piece, Purpose, ROOT, Sealed, is_piece,
};
pub use schedule::{AlbumState, KeeperStep, LOOK_INTERVAL_MS, Lifetime, Look, ProbeSchedule, Schedule};
pub use site::{Contents, Ledger, Made, Site, Source, Wish, send_piece};
pub use space::{Random, Space};
pub use step::Step;
pub use upload::{CHECK_INTERVAL_MS, Ending, Upload, UploadEvent, UploadStep};

/// The plain files of the page, by their names on the web space.
pub type PageFiles = Vec<(String, Vec<u8>)>;

type Result<T> = std::result::Result<T, Failure>;

fn to_json(value: &impl serde::Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("plain data has a JSON text")
}
