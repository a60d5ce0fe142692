//! The protocol between a decoder process and the process that started it (the parent). This file has the questions and the
//! framing; the submodules have the answers.
//!
//! Both run the same program, so the protocol has no versions. But a hostile picture may have taken over the decoder, so the
//! parent checks everything that it says. An answer travels as a *frame*: its length, then JSON.
//!
//! 1. The parent starts the decoder with [`ARGUMENT`] and the limits as arguments.
//! 2. The parent writes to the decoder's standard input: its [`Question`], the length of the file, the file.
//! 3. The decoder answers with a frame: the header of the picture ([`SentHeader`]), or an error. For a question that wants no
//!    picture, this frame is the whole answer.
//! 4. The parent reserves memory for the picture, then writes the byte [`GO`].
//! 5. The decoder answers with a frame of [`PictureSummary`], or an error. Then come the blocks of metadata, the preview, and
//!    the samples. The summary says in which of two ways the samples come:
//!    - In chunks, from the last to the first, once the whole picture is decoded.
//!    - Row by row, while later rows are still being decoded. Each piece begins with its length (4 bytes, little-endian).
//!      [`NO_MORE_ROWS`] and a frame of [`RowsEnd`] follow. If that reports a fault in the file, the parent discards the rows, and
//!      the decoder repeats step 5 with chunks.
//!
//! A decoder that was started with [`ARGUMENT_SERIES`] then waits for the next question.

mod clip;
mod error;
mod header;
mod shot;
mod summary;

use std::io::{self, Write};

use codec::CodecError;
use serde::{Deserialize, Serialize};

use crate::limits::{ANSWER_BYTES_MAX, Limits, TEXT_MAX};
pub(crate) use clip::{ClipHeader, FrameHeader, bytes_of_rows, frame_bytes};
pub(crate) use error::SentError;
pub(crate) use header::{SentHeader, SentUndecodedFile};
pub(crate) use shot::ShotAnswer;
pub(crate) use summary::{PictureSummary, RowsEnd, SampleLayout, chunk_ranges};

/// The first argument of the program that makes it a decoder. It is no command and no help shows it.
pub(crate) const ARGUMENT: &str = "__decode";
/// The same for a decoder that stays for many files.
pub(crate) const ARGUMENT_SERIES: &str = "__decode-series";
/// Tells the decoder that there is memory for the picture.
pub(crate) const GO: u8 = b'!';

/// Ends the samples that come row by row: it is the length of an empty piece.
pub(crate) const NO_MORE_ROWS: [u8; 4] = [0; 4];

/// What the parent wants to know about a file, and the byte that stands for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum Question {
    /// The pixels, and the metadata that a filtered picture takes over: EXIF, colour profile, XMP and IPTC.
    Pixels = b'p',
    /// The same answer, but it ends before the first sample. So nothing is decoded.
    Description = b'h',
    /// Whether the file can be decoded, and a preview.
    CheckAndPreview = b'v',
    /// The same, but the preview is empty if the file is small enough to serve as its own.
    Check = b'c',
    /// Only a preview, from as little of the file as will do.
    Preview = b'g',
    /// Size and date of a file that is stored without being decoded, such as a film: a [`SentUndecodedFile`].
    UndecodedFile = b'o',
    /// All pictures of an animation, one after the other: see [`clip`].
    Clip = b'm',
    /// Where and with which camera it was taken. In place of the file goes only its length: see [`shot`].
    Shot = b's',
}

impl Question {
    /// Whether it is about the picture in its full size, as filters need it, and not about a preview.
    pub(crate) fn is_for_filters(self) -> bool {
        matches!(self, Question::Pixels | Question::Description)
    }

    /// The question for which this byte stands.
    pub(super) fn from_byte(byte: u8) -> Option<Question> {
        let all = [
            Question::Pixels,
            Question::Description,
            Question::CheckAndPreview,
            Question::Check,
            Question::Preview,
            Question::UndecodedFile,
            Question::Clip,
            Question::Shot,
        ];
        all.into_iter().find(|question| *question as u8 == byte)
    }
}

/// The limits as arguments of the decoder.
pub(crate) fn arguments(limits: &Limits) -> [String; 5] {
    let codec = &limits.codec;
    [codec.pixels_max, codec.decoded_bytes_max, codec.file_bytes_max, limits.base_bytes, limits.cpu_seconds]
        .map(|number| number.to_string())
}

/// Reads the limits from the arguments. [`Limits::patience`] is not among them: only the parent needs it.
pub(crate) fn limits(arguments: &[String]) -> Option<Limits> {
    let numbers: Option<Vec<u64>> = arguments.iter().map(|text| text.parse().ok()).collect();
    let [pixels_max, decoded_bytes_max, file_bytes_max, base_bytes, cpu_seconds] = numbers?[..] else {
        return None;
    };
    Some(Limits {
        codec: codec::Limits { pixels_max, decoded_bytes_max, file_bytes_max },
        base_bytes,
        cpu_seconds,
        ..Limits::default()
    })
}

/// The content of a frame: an answer, or why there is none.
pub(crate) type Answer<T> = Result<T, SentError>;

/// Sends a frame: the length of the JSON as a little-endian number of four bytes, then the JSON.
pub(crate) fn send_frame<T: Serialize>(stdout: &mut impl Write, answer: Answer<T>) -> io::Result<()> {
    let json = serde_json::to_vec(&answer).expect("plain data has a JSON text");
    let len = u32::try_from(json.len()).expect("answers are short");
    stdout.write_all(&[&len.to_le_bytes()[..], &json].concat())
}

/// Sends an error in place of any answer.
pub(crate) fn send_error(stdout: &mut impl Write, error: CodecError) -> io::Result<()> {
    send_frame::<()>(stdout, Err(error.into()))
}

/// The length of the JSON, from the first four bytes of a frame.
pub(crate) fn frame_len(head: [u8; 4]) -> Result<usize, &'static str> {
    match u32::from_le_bytes(head) as usize {
        len if len <= ANSWER_BYTES_MAX => Ok(len),
        _ => Err("an answer that is too long"),
    }
}

/// Reads the JSON of a frame.
pub(crate) fn parse_answer<'a, T: Deserialize<'a>>(json: &'a [u8]) -> Result<Answer<T>, &'static str> {
    serde_json::from_slice(json).map_err(|_| "an answer in other words")
}

/// A decoder's text on one line, and cut to [`TEXT_MAX`].
pub(super) fn clean_text(text: &str) -> String {
    text.chars().map(|c| if c.is_control() { ' ' } else { c }).take(TEXT_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limits_and_errors_come_over() {
        let told = Limits { base_bytes: 3, cpu_seconds: 4, ..Limits::default() };
        assert_eq!(limits(&arguments(&told)), Some(told));
        assert_eq!(limits(&arguments(&told)[1..]), None);
        let errors = [
            CodecError::NotAnImage { found: "x".into() },
            CodecError::Unsupported { what: "x".into() },
            CodecError::OnlyKept { what: "AVIF" },
            CodecError::TooLarge { width: 1, height: 2, bytes: 3, limit: "x".into() },
            CodecError::ClipTooLong { found: "x".into(), limit: "y".into() },
            CodecError::FileTooLarge { bytes: 1, limit: 2 },
            CodecError::Damaged { media: "WebP", reason: "x".into() },
        ];
        for error in errors {
            assert_eq!(CodecError::from(SentError::from(error.clone())), error);
        }
    }
}
