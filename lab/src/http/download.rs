//! HTTP answers that carry a file: a picture, a song's sound or a ZIP file. [`FileHeaders`] handles browsers' caches (ETag)
//! and requests for a part of a file (Range), which players send when people jump in a song. [`body_from_pieces`] is for
//! files that are made while they are sent.

use std::ops::Range;
use std::pin::Pin;
use std::task::{Context, Poll};

use axum::body::{Body, Bytes};
use axum::http::header::{self, HeaderMap};
use axum::http::{HeaderName, StatusCode};
use axum::response::{IntoResponse as _, Response};
use tokio::sync::mpsc;

/// Answers with a file that never changes, or with the range of it that the request asks for.
pub fn file_answer(
    request_headers: &HeaderMap,
    name: &str,
    media: &str,
    hash: &str,
    bytes: Vec<u8>,
) -> Response {
    // Browsers display pictures and films only. Any other kind of file is offered as a download.
    let media = if media.starts_with("image/") || media.starts_with("video/") {
        media
    } else {
        "application/octet-stream"
    };
    let bytes = Bytes::from(bytes);
    let file_headers = FileHeaders { name, media, tag: hash, size: Some(bytes.len()), never_changes: true };
    file_headers.answer(request_headers, |range| Body::from(bytes.slice(range)))
}

/// What the headers of an answer say about its file.
pub struct FileHeaders<'a> {
    pub name: &'a str,
    /// Its Content-Type.
    pub media: &'a str,
    /// For the ETag header: changes whenever the bytes do.
    pub tag: &'a str,
    /// Size of the whole file, in bytes. If it is not known, the whole file is sent.
    pub size: Option<usize>,
    /// The bytes at this address stay the same for ever, so browsers need not ask again.
    pub never_changes: bool,
}

impl FileHeaders<'_> {
    /// Answers with the whole file, or with the range that the request asks for. `body` is called with the range and makes only
    /// these bytes.
    pub fn answer(self, request_headers: &HeaderMap, body: impl FnOnce(Range<usize>) -> Body) -> Response {
        let FileHeaders { name, media, size, .. } = self;
        let tag = format!("\"{}\"", self.tag);
        let request_header =
            |name: HeaderName| request_headers.get(name).and_then(|value| value.to_str().ok());
        let caching =
            if self.never_changes { "private, max-age=31536000, immutable" } else { "private, no-cache" };
        let headers = [
            (header::CONTENT_TYPE, media.to_owned()),
            (header::CONTENT_DISPOSITION, format!("inline; filename*=UTF-8''{}", percent_encode(name))),
            (header::ETAG, tag.clone()),
            (header::ACCEPT_RANGES, "bytes".to_owned()),
            (header::CACHE_CONTROL, caching.to_owned()),
            (header::X_CONTENT_TYPE_OPTIONS, "nosniff".to_owned()),
        ];
        let known_tags = request_header(header::IF_NONE_MATCH);
        // A proxy that compresses makes tags weak, and those count too (RFC 9110, 13.1.2).
        if known_tags.is_some_and(|known| known.trim() == "*" || known.contains(&tag)) {
            return (StatusCode::NOT_MODIFIED, headers).into_response();
        }
        let Some(size) = size else { return (headers, body(0..usize::MAX)).into_response() };
        // A client that has a part of an older file needs the whole new one.
        let is_unchanged = request_header(header::IF_RANGE).is_none_or(|known| known == tag);
        match request_header(header::RANGE).filter(|_| is_unchanged).map(|range| parse_range(range, size)) {
            Some(ByteRange::Within(range)) => {
                let content_range = format!("bytes {}-{}/{size}", range.start, range.end - 1);
                let range_headers = [(header::CONTENT_RANGE, content_range)];
                let length = [(header::CONTENT_LENGTH, range.len())];
                (StatusCode::PARTIAL_CONTENT, range_headers, length, headers, body(range)).into_response()
            }
            Some(ByteRange::Beyond) => {
                let range_headers = [(header::CONTENT_RANGE, format!("bytes */{size}"))];
                (StatusCode::RANGE_NOT_SATISFIABLE, range_headers).into_response()
            }
            Some(ByteRange::WholeFile) | None => {
                ([(header::CONTENT_LENGTH, size)], headers, body(0..size)).into_response()
            }
        }
    }
}

/// What a Range header asks for.
#[derive(Debug, PartialEq, Eq)]
enum ByteRange {
    Within(Range<usize>),
    /// Bytes after the end of the file.
    Beyond,
    /// Several ranges, or a range that is not understood. The whole file is a valid answer too (RFC 9110, 14.2).
    WholeFile,
}

/// Parses the Range header of a request for a file of `size` bytes.
fn parse_range(range: &str, size: usize) -> ByteRange {
    let Some((first, last)) = range.strip_prefix("bytes=").and_then(|range| range.split_once('-')) else {
        return ByteRange::WholeFile;
    };
    let range = match (first.trim().parse::<usize>(), last.trim().parse::<usize>()) {
        (Ok(first), Ok(last)) if first <= last => first..last.saturating_add(1).min(size),
        (Ok(first), Err(_)) if last.trim().is_empty() => first..size,
        // `bytes=-500` asks for the last 500 bytes.
        (Err(_), Ok(count)) if first.trim().is_empty() => size.saturating_sub(count)..size,
        _ => return ByteRange::WholeFile,
    };
    if range.is_empty() { ByteRange::Beyond } else { ByteRange::Within(range) }
}

/// Encodes text for a header (RFC 8187). It works for the query of an address too.
pub fn percent_encode(text: &str) -> String {
    let stays = |byte: &u8| byte.is_ascii_alphanumeric() || b"-._~".contains(byte);
    text.bytes()
        .map(|byte| if stays(&byte) { char::from(byte).to_string() } else { format!("%{byte:02X}") })
        .collect()
}

/// A body that is sent piece by piece, as the pieces come through the channel. An error breaks the answer off, so that the client
/// does not take the part that it has for the whole file.
pub fn body_from_pieces(pieces: mpsc::Receiver<std::io::Result<Bytes>>) -> Body {
    Body::from_stream(ReceiverStream(pieces))
}

struct ReceiverStream(mpsc::Receiver<std::io::Result<Bytes>>);

impl futures_core::Stream for ReceiverStream {
    type Item = std::io::Result<Bytes>;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.get_mut().0.poll_recv(context)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn range_headers_are_parsed() {
        assert_eq!(parse_range("bytes=0-3", 10), ByteRange::Within(0..4));
        assert_eq!(parse_range("bytes=7-", 10), ByteRange::Within(7..10));
        assert_eq!(parse_range("bytes=-3", 10), ByteRange::Within(7..10));
        assert_eq!(parse_range("bytes=5-99", 10), ByteRange::Within(5..10));
        assert_eq!(parse_range("bytes=10-", 10), ByteRange::Beyond);
        assert_eq!(parse_range("bytes=-0", 10), ByteRange::Beyond);
        for other in ["bytes=3-1", "bytes=1-2,4-5", "rows=1-2", "bytes=", "bytes=a-b"] {
            assert_eq!(parse_range(other, 10), ByteRange::WholeFile, "{other}");
        }
    }
}
