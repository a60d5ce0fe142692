//! How the decoder reads where and with which camera a file was taken, without getting all of it.
//!
//! In place of the file the parent sends its length (8 bytes, little-endian). The decoder answers with frames of [`ShotAnswer`]. After
//! each that asks for a piece, the parent sends exactly these bytes.

use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
pub(crate) enum ShotAnswer {
    /// The decoder needs these bytes of the file.
    Piece { start: u64, len: usize },
    /// The fields of a [`codec::ShotDetails`]. This ends the answer.
    Found {
        degrees: Option<(f64, f64)>,
        make: Option<String>,
        model: Option<String>,
        lens: Option<String>,
        #[serde(default)]
        is_screenshot: bool,
    },
}
