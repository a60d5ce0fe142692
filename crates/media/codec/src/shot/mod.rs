//! Reads where and with which camera a photo or film was taken. Files are large and these facts are small, so only a few *pieces*
//! are read: mostly one, the head.

mod details;
mod fields;

use std::io::ErrorKind;

use containers::blocks::{Container, Reach};
use containers::{Budget, Pieces};

pub use details::ShotDetails;

/// Most pieces that are read of one file.
pub const PIECES_MAX: usize = 32;
/// Most bytes of one piece.
pub const PIECE_BYTES_MAX: usize = 1 << 20;
const BUDGET: Budget = Budget {
    pieces: PIECES_MAX as u64,
    piece_bytes_min: 32 << 10,
    piece_bytes_max: PIECE_BYTES_MAX as u64,
    ..Budget::METADATA
};

/// What a file says of its making. All is as the file has it, and must be checked before it is used.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Shot {
    /// Latitude and longitude; north and east are positive.
    pub degrees: Option<(f64, f64)>,
    /// The camera's maker.
    pub make: Option<String>,
    /// Its model, which often repeats the maker.
    pub model: Option<String>,
}

impl Shot {
    /// Reads a file of `length` bytes. `read_piece` gives so many bytes from a position; they always lie within the file.
    pub fn read(length: u64, read_piece: &mut dyn FnMut(u64, usize) -> Option<Vec<u8>>) -> Shot {
        ShotDetails::read(length, read_piece).shot
    }
}

impl ShotDetails {
    /// Reads a file as [`Shot::read`] does.
    pub fn read(length: u64, read_piece: &mut dyn FnMut(u64, usize) -> Option<Vec<u8>>) -> ShotDetails {
        let file = Pieces::new(length, BUDGET, |start, len| {
            read_piece(start, len).ok_or(ErrorKind::UnexpectedEof.into())
        });
        let mut details = ShotDetails::default();
        if let Some(container) = Container::of(&file) {
            // What cannot be unpacked tells nothing.
            _ = container.blocks(&file, Reach::FewPieces, |block, content| details.add(block, content));
        }
        details
    }
}
