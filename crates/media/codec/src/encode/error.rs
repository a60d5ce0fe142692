//! Why a picture could not be written to a file.

use thiserror::Error;

use crate::media::Media;

/// Why a raster could not be written.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum EncodeError {
    /// The number of samples does not fit the size, which is a bug in the code that made the raster.
    #[error("the raster holds {found} samples where its size needs {expected}")]
    SampleCount {
        /// What the size needs.
        expected: u64,
        /// What there is.
        found: u64,
    },
    /// The picture is too wide or too high for this type of file.
    #[error("{} holds at most {most} pixels a side, not {side}", media.name())]
    Side {
        /// The type of the file.
        media: Media,
        /// The longer side.
        side: u32,
        /// The longest that it holds.
        most: u32,
    },
    /// Files of this type can be read, but not written.
    #[error("{} files are read, not written", media.name())]
    NotWritten {
        /// The type of the file.
        media: Media,
    },
    /// The encoder failed.
    #[error("{encoder}: {reason}")]
    Encoder {
        /// Its id.
        encoder: &'static str,
        /// Its error message.
        reason: String,
    },
}

impl EncodeError {
    /// Any error of this encoder.
    pub(crate) fn of_encoder(encoder: &'static str, error: impl ToString) -> EncodeError {
        EncodeError::Encoder { encoder, reason: error.to_string() }
    }
}
