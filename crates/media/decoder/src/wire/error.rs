//! The error of a decoder process about a file, in the form in which it is sent.
//!
//! A hostile file may have taken over the decoder, and people will see these texts. So the way back to a [`CodecError`] shortens
//! each text and replaces its control characters.

use codec::{CodecError, Media, UndecodedMedia};
use serde::{Deserialize, Serialize};

use super::clean_text;

/// A [`CodecError`], as it is sent.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum SentError {
    NotAnImage { found: String },
    Unsupported { what: String },
    OnlyKept { what: String },
    TooLarge { width: u32, height: u32, bytes: u64, limit: String },
    ClipTooLong { found: String, limit: String },
    FileTooLarge { bytes: u64, limit: u64 },
    Damaged { media: String, reason: String },
}

impl From<CodecError> for SentError {
    fn from(error: CodecError) -> SentError {
        match error {
            CodecError::NotAnImage { found } => SentError::NotAnImage { found },
            CodecError::Unsupported { what } => SentError::Unsupported { what },
            CodecError::OnlyKept { what } => SentError::OnlyKept { what: what.to_owned() },
            CodecError::TooLarge { width, height, bytes, limit } => {
                SentError::TooLarge { width, height, bytes, limit }
            }
            CodecError::ClipTooLong { found, limit } => SentError::ClipTooLong { found, limit },
            CodecError::FileTooLarge { bytes, limit } => SentError::FileTooLarge { bytes, limit },
            CodecError::Damaged { media, reason } => SentError::Damaged { media: media.to_owned(), reason },
        }
    }
}

impl From<SentError> for CodecError {
    fn from(error: SentError) -> CodecError {
        match error {
            SentError::NotAnImage { found } => CodecError::NotAnImage { found: clean_text(&found) },
            SentError::Unsupported { what } => CodecError::Unsupported { what: clean_text(&what) },
            SentError::OnlyKept { what } => {
                CodecError::OnlyKept { what: media_name(&what).unwrap_or("such") }
            }
            SentError::TooLarge { width, height, bytes, limit } => {
                CodecError::TooLarge { width, height, bytes, limit: clean_text(&limit) }
            }
            SentError::ClipTooLong { found, limit } => {
                CodecError::ClipTooLong { found: clean_text(&found), limit: clean_text(&limit) }
            }
            SentError::FileTooLarge { bytes, limit } => CodecError::FileTooLarge { bytes, limit },
            SentError::Damaged { media, reason } => {
                let media = media_name(&media).unwrap_or("picture");
                CodecError::Damaged { media, reason: clean_text(&reason) }
            }
        }
    }
}

/// Finds a sent name among those of the file types. A [`CodecError`] needs the name as a `&'static str`.
fn media_name(sent_name: &str) -> Option<&'static str> {
    let mut names = Media::ALL
        .into_iter()
        .map(Media::name)
        .chain(UndecodedMedia::ALL.into_iter().map(UndecodedMedia::name));
    names.find(|name| *name == sent_name)
}
