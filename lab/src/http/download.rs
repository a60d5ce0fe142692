//! HTTP answers that carry a file: a picture, a song's sound or a ZIP file. [`FileHeaders`] handles browsers' caches (ETag)
//! and requests for a part of a file (Range), which players send when people jump in a song. [`body_from_pieces`] is for
//! files that are made while they are sent.

use std::ops::Bound::{Included, Unbounded};
use std::ops::Range;

use axum::body::{Body, Bytes};
use axum::http::StatusCode;
use axum::http::header::{self, HeaderMap};
use axum::response::{IntoResponse as _, Response};
use futures_util::stream;
use headers::HeaderMapExt as _;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use tokio::sync::mpsc;

use crate::error::Result;
use crate::state::Lab;

/// Answers with a stored file, or with the range of it that the request asks for.
pub(crate) async fn file_answer(
    lab: &Lab,
    request_headers: &HeaderMap,
    name: &str,
    media: &str,
    hash: &str,
) -> Result<Response> {
    // Browsers display pictures and films only. Any other kind of file is offered as a download.
    let media = if media.starts_with("image/") || media.starts_with("video/") {
        media
    } else {
        "application/octet-stream"
    };
    let bytes = if is_cached(request_headers, hash) { Bytes::new() } else { lab.load(hash).await?.into() };
    let file_headers = FileHeaders { name, media, tag: hash, size: Some(bytes.len()) };
    Ok(file_headers.answer(request_headers, |range| Body::from(bytes.slice(range))))
}

/// Whether the client has the file with this tag, and so gets no bytes. A proxy that compresses makes tags weak, and those count
/// too (RFC 9110, 13.1.2).
fn is_cached(request_headers: &HeaderMap, tag: &str) -> bool {
    let known_tags = request_headers.get(header::IF_NONE_MATCH).and_then(|value| value.to_str().ok());
    known_tags.is_some_and(|known| known.trim() == "*" || known.contains(&format!("\"{tag}\"")))
}

/// What the headers of an answer say about its file.
pub(crate) struct FileHeaders<'a> {
    pub name: &'a str,
    /// Its Content-Type.
    pub media: &'a str,
    /// For the ETag header: changes whenever the bytes do.
    pub tag: &'a str,
    /// Size of the whole file, in bytes. If it is not known, the whole file is sent.
    pub size: Option<usize>,
}

impl FileHeaders<'_> {
    /// Answers with the whole file, or with the range that the request asks for. `body` is called with the range and makes only
    /// these bytes.
    pub(crate) fn answer(
        self,
        request_headers: &HeaderMap,
        body: impl FnOnce(Range<usize>) -> Body,
    ) -> Response {
        let FileHeaders { name, media, size, .. } = self;
        let tag = format!("\"{}\"", self.tag);
        let headers = [
            (header::CONTENT_TYPE, media.to_owned()),
            (header::CONTENT_DISPOSITION, format!("inline; filename*=UTF-8''{}", percent_encode(name))),
            (header::ETAG, tag.clone()),
            (header::ACCEPT_RANGES, "bytes".to_owned()),
            // A browser must ask before it shows its copy, since the login may have ended.
            (header::CACHE_CONTROL, "private, no-cache".to_owned()),
            (header::X_CONTENT_TYPE_OPTIONS, "nosniff".to_owned()),
        ];
        if is_cached(request_headers, self.tag) {
            return (StatusCode::NOT_MODIFIED, headers).into_response();
        }
        let Some(size) = size else { return (headers, body(0..usize::MAX)).into_response() };
        // A client that has a part of an older file needs the whole new one.
        let is_unchanged = request_headers.get(header::IF_RANGE).is_none_or(|known| known == tag.as_str());
        let wanted = wanted_range(request_headers, size as u64).filter(|_| is_unchanged);
        match wanted.map(|range| range.start as usize..range.end as usize) {
            Some(range) if !range.is_empty() => {
                let content_range = format!("bytes {}-{}/{size}", range.start, range.end - 1);
                let range_headers = [(header::CONTENT_RANGE, content_range)];
                let length = [(header::CONTENT_LENGTH, range.len())];
                (StatusCode::PARTIAL_CONTENT, range_headers, length, headers, body(range)).into_response()
            }
            Some(_) => {
                let range_headers = [(header::CONTENT_RANGE, format!("bytes */{size}"))];
                (StatusCode::RANGE_NOT_SATISFIABLE, range_headers).into_response()
            }
            None => ([(header::CONTENT_LENGTH, size)], headers, body(0..size)).into_response(),
        }
    }
}

/// The bytes that the header `Range` names of so many; empty if it lies behind them. `None` if all are to be sent: the header is
/// missing or malformed, or names several ranges.
fn wanted_range(headers: &HeaderMap, len: u64) -> Option<Range<u64>> {
    let ranges = headers.typed_get::<headers::Range>()?;
    let ranges: Vec<_> = ranges.satisfiable_ranges(len).take(2).collect();

    match ranges[..] {
        [(Included(first), Unbounded)] => Some(first.min(len)..len),
        [(Included(first), Included(last))] if first <= last => {
            Some(first.min(len)..last.saturating_add(1).min(len))
        }
        _ => None,
    }
}

/// Encodes text for a header (RFC 8187). It works for the query of an address too.
pub(crate) fn percent_encode(text: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    utf8_percent_encode(text, ESCAPED).to_string()
}

/// A body that is sent piece by piece, as the pieces come through the channel. An error breaks the answer off, so that the client
/// does not take the part that it has for the whole file.
pub(crate) fn body_from_pieces(mut pieces: mpsc::Receiver<std::io::Result<Bytes>>) -> Body {
    Body::from_stream(stream::poll_fn(move |context| pieces.poll_recv(context)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn range_headers_are_parsed() {
        let of_ten =
            |text: &str| wanted_range(&HeaderMap::from_iter([(header::RANGE, text.parse().unwrap())]), 10);

        assert_eq!(of_ten("bytes=0-3"), Some(0..4));
        assert_eq!(of_ten("bytes=7-"), Some(7..10));
        assert_eq!(of_ten("bytes=-3"), Some(7..10));
        assert_eq!(of_ten("bytes=5-99"), Some(5..10));
        assert_eq!(of_ten("bytes=10-"), Some(10..10));
        assert_eq!(of_ten("bytes=-0"), Some(10..10));
        for other in ["bytes=3-1", "bytes=1-2,4-5", "rows=1-2", "bytes=", "bytes=-", "bytes=a-b", "bytes=-11"]
        {
            assert_eq!(of_ten(other), None, "{other}");
        }
    }
}
