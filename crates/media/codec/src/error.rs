//! Why a file could not be read as a picture.

use thiserror::Error;

use crate::Limits;

/// Why bytes did not become a picture.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum CodecError {
    /// The file is not a picture: it is empty, or something else.
    #[error("{found}")]
    NotAnImage {
        /// What was found, in words: `not a photo or video`.
        found: String,
    },
    /// The file has a known type that is not supported, such as Photoshop's. Albums do not take it.
    #[error("{what} is recognised, not supported yet")]
    Unsupported {
        /// The kind.
        what: String,
    },
    /// The file has a type of [`UndecodedMedia`](crate::UndecodedMedia), such as a film. Albums store and share it
    /// without decoding it.
    #[error("{what} files are kept as they are: no picture is made of them")]
    OnlyKept {
        /// The kind.
        what: &'static str,
    },
    /// The header claims more pixels than [`Limits`] allow.
    #[error("the image is {width}x{height}, {bytes} bytes once decoded: above the limit of {limit}")]
    TooLarge {
        /// Pixels per row.
        width: u32,
        /// Rows.
        height: u32,
        /// Memory that its pixels would take.
        bytes: u64,
        /// The limit it breaks, in words.
        limit: String,
    },
    /// A clip has more frames, pixels or seconds than [`ClipLimits`](crate::ClipLimits) allow.
    #[error("the clip has {found}: above the limit of {limit}")]
    ClipTooLong {
        /// What it has too much of.
        found: String,
        /// How much it may have.
        limit: String,
    },
    /// The file itself has more bytes than [`Limits`] allow.
    #[error("the file has {bytes} bytes: above the limit of {limit} bytes")]
    FileTooLarge {
        /// How long it is.
        bytes: u64,
        /// How long it may be.
        limit: u64,
    },
    /// The file contradicts itself or ends too early, so no picture can be shown.
    #[error("the {media} is damaged: {reason}")]
    Damaged {
        /// What it claims to be, such as `PNG`.
        media: &'static str,
        /// The decoder's words.
        reason: String,
    },
}

impl CodecError {
    /// The error for a damaged file of this type.
    pub(crate) fn damaged(media: &'static str, reason: impl Into<String>) -> CodecError {
        CodecError::Damaged { media, reason: reason.into() }
    }

    /// The kind, for programs: `not_an_image`, `too_large` or `damaged`. For the code that people see, `explain` in the
    /// crate `decoder` has these groups once more.
    pub fn code(&self) -> &'static str {
        match self {
            CodecError::NotAnImage { .. } | CodecError::Unsupported { .. } | CodecError::OnlyKept { .. } => {
                "not_an_image"
            }
            CodecError::TooLarge { .. }
            | CodecError::ClipTooLong { .. }
            | CodecError::FileTooLarge { .. } => "too_large",
            CodecError::Damaged { .. } => "damaged",
        }
    }

    /// What to do about it: one line, which people see as it is.
    pub fn hint(&self) -> &'static str {
        match self {
            CodecError::NotAnImage { .. } => {
                "give a photo (JPEG, HEIC, PNG, TIFF, RAW and others) or a video (MP4, MOV)"
            }
            CodecError::Unsupported { .. } => "export it as JPEG, PNG or WebP and add that",
            CodecError::OnlyKept { .. } => {
                "\0/open NAME shows it in the system's viewer; \0/filter NAME RECIPE without further flags filters a video"
            }
            CodecError::TooLarge { .. } | CodecError::FileTooLarge { .. } => "scale it down and add that",
            CodecError::ClipTooLong { .. } => "cut it shorter, or scale it down",
            CodecError::Damaged { .. } => "copy it again from where it came from",
        }
    }

    /// Checks the size of a picture against `limits`.
    pub(crate) fn check_size(
        limits: &Limits,
        (width, height): (u32, u32),
        bytes_per_pixel: u64,
    ) -> Result<(), CodecError> {
        let pixels = u64::from(width) * u64::from(height);
        let bytes = pixels.saturating_mul(bytes_per_pixel);
        let too_large = |limit| Err(CodecError::TooLarge { width, height, bytes, limit });
        if pixels > limits.pixels_max {
            return too_large(format!("{} pixels", limits.pixels_max));
        }
        if bytes > limits.decoded_bytes_max {
            return too_large(format!("{} decoded bytes", limits.decoded_bytes_max));
        }
        Ok(())
    }
}

/// An error message of a decoder on one line, cut to 200 characters. It may quote the file, so it is not trusted.
pub(crate) fn one_line(text: &str) -> String {
    text.chars().map(|c| if c.is_control() { ' ' } else { c }).take(200).collect::<String>().trim().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn size_at_the_limits_and_one_past_them() {
        let limits = Limits { pixels_max: 100, decoded_bytes_max: 300, file_bytes_max: 1 };
        assert_eq!(CodecError::check_size(&limits, (10, 10), 3), Ok(()));
        let pixels = CodecError::check_size(&limits, (101, 1), 1).unwrap_err();
        assert_eq!(
            pixels.to_string(),
            "the image is 101x1, 101 bytes once decoded: above the limit of 100 pixels"
        );
        let bytes = CodecError::check_size(&limits, (7, 11), 4).unwrap_err();
        assert_eq!(
            bytes.to_string(),
            "the image is 7x11, 308 bytes once decoded: above the limit of 300 decoded bytes"
        );
        assert!(CodecError::check_size(&limits, (u32::MAX, u32::MAX), 8).is_err());
    }
}
