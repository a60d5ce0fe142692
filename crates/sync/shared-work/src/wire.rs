//! The request for rows of a filtered image, and its answer (docs/internals/protocol.md §18).

use crdt::id::{AlbumId, BlobHash};
use serde::{Deserialize, Serialize};

use crate::limits::{DEPTH_MAX, MESSAGE_BYTES_MAX};

/// Every such request begins with these bytes. A program that does not know shared work refuses it as unknown.
const REQUEST_PREFIX: &[u8] = br#"{"v":1,"do":"rows","#;
/// Version of the request's format.
const FORMAT_VERSION: u64 = 1;

/// A request for some rows of the image that a recipe makes of another.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RowsRequest {
    /// [`FORMAT_VERSION`].
    v: u64,
    #[serde(rename = "do")]
    kind: RequestKind,
    /// The album that the image is in.
    pub album: AlbumId,
    /// Hash of the image's file.
    pub image: BlobHash,
    /// The recipe's canonical text.
    pub recipe: String,
    /// The versions of the decoder and the filters. Other ones may give other pixels.
    pub pixel_engine: String,
    /// The first row, and the one after the last. Whoever makes them checks that the result has them.
    pub rows: (u32, u32),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum RequestKind {
    Rows,
}

impl RowsRequest {
    /// Rows of what `recipe` makes of `image`.
    pub fn new(
        album: AlbumId,
        image: BlobHash,
        recipe: String,
        pixel_engine: String,
        rows: (u32, u32),
    ) -> Self {
        let (v, kind) = (FORMAT_VERSION, RequestKind::Rows);
        RowsRequest { v, kind, album, image, recipe, pixel_engine, rows }
    }

    /// The request as it is sent.
    pub fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("plain data has a JSON text")
    }

    /// Reads a request; `None` if it is not understood or past a limit.
    pub fn read(body: &[u8]) -> Option<Self> {
        let request: Self = parse_json(body)?;
        (request.v == FORMAT_VERSION && request.rows.0 < request.rows.1).then_some(request)
    }
}

/// Whether a peer's request is one for rows.
pub fn is_rows_request(body: &[u8]) -> bool {
    body.starts_with(REQUEST_PREFIX)
}

/// A frame of the answer, before those with the pixels.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum AnswerFrame {
    /// How much is made, in thousandths. It is also a sign of life.
    #[serde(rename = "done")]
    Progress(u64),
    /// This many bytes of pixels follow, in frames of their own. Whoever asked knows how many there must be, and
    /// accepts no other number.
    #[serde(rename = "bytes")]
    PixelBytes(u64),
    /// The rows are not made.
    #[serde(rename = "error")]
    Refused(Refusal),
}

/// Why the rows are not made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refusal {
    /// Whether it is worth asking again.
    pub code: RefusalCode,
    /// For logs.
    #[serde(default)]
    pub message: String,
}

/// Whether the refusal is for now or for good.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RefusalCode {
    /// Not now.
    Busy,
    /// Not by this device, or not this image, recipe or size.
    #[serde(other)]
    Denied,
}

impl AnswerFrame {
    /// The frame as it is sent.
    pub fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("plain data has a JSON text")
    }

    /// Reads a frame; `None` if it is not understood or past a limit.
    pub fn read(frame: &[u8]) -> Option<Self> {
        parse_json(frame)
    }
}

/// Reads JSON from another device; `None` if it is malformed or past a limit.
fn parse_json<T: for<'a> Deserialize<'a>>(bytes: &[u8]) -> Option<T> {
    let text = std::str::from_utf8(bytes).ok().filter(|text| text.len() <= MESSAGE_BYTES_MAX)?;
    crdt::text::check_depth(text, DEPTH_MAX).ok()?;
    serde_json::from_str(text).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request() -> RowsRequest {
        RowsRequest::new(AlbumId([1; 32]), BlobHash([2; 32]), "sepia".into(), "png/1".into(), (0, 9))
    }

    #[test]
    fn a_request_is_known_by_its_first_bytes_and_read_within_limits() {
        let bytes = request().encode();
        assert!(is_rows_request(&bytes));
        assert_eq!(RowsRequest::read(&bytes), Some(request()));
        let without_rows = RowsRequest { rows: (4, 4), ..request() };
        assert_eq!(RowsRequest::read(&without_rows.encode()), None);
        let too_long = RowsRequest { recipe: "a".repeat(MESSAGE_BYTES_MAX), ..request() };
        assert_eq!(RowsRequest::read(&too_long.encode()), None);
    }

    #[test]
    fn answers_are_read_within_limits() {
        for frame in [
            AnswerFrame::Progress(7),
            AnswerFrame::PixelBytes(9),
            AnswerFrame::Refused(Refusal { code: RefusalCode::Busy, message: String::new() }),
        ] {
            assert_eq!(AnswerFrame::read(&frame.encode()), Some(frame));
        }
        for wrong in
            ["", "{}", r#"{"done":-1}"#, r#"{"done":1,"bytes":2}"#, r#"{"bytes":"9"}"#, "[[[[[[1]]]]]]"]
        {
            assert_eq!(AnswerFrame::read(wrong.as_bytes()), None, "{wrong}");
        }
    }
}
