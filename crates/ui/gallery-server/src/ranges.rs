//! Sends something of a known length, or the part that a request's `Range` names (RFC 9110, section 14). So a film can be wound
//! and a download can go on where it broke off.
//!
//! A task writes the bytes into a short channel, and so waits for a browser that reads slowly. It is dropped when the browser goes.

use std::ops::Bound::{Included, Unbounded};
use std::ops::Range;

use axum::body::{Body, Bytes};
use axum::http::header::{self, HeaderMap, HeaderValue};
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use headers::HeaderMapExt as _;
use tokio::sync::mpsc;

use super::responses::{Answer, response, set_header};
use super::stored_files::RangeReader;
use cli::api::Result;

/// What can be sent.
pub(crate) struct Content<'a> {
    pub content_type: &'static str,
    pub len: u64,
    /// Stands for just these bytes, without quotes.
    pub tag: &'a str,
}

/// Takes the bytes of a response.
pub(crate) struct Output(mpsc::Sender<Result<Bytes>>);

impl Output {
    pub(crate) async fn send(&self, bytes: impl Into<Bytes>) {
        let _ = self.0.send(Ok(bytes.into())).await;
    }

    pub(crate) async fn send_all(&self, mut reader: RangeReader<'_>) -> Result<()> {
        while let Some(bytes) = reader.next().await? {
            self.send(bytes).await;
        }
        Ok(())
    }
}

/// Answers a GET or HEAD. `write` sends the range that it is given. If it fails before its first bytes, that failure is returned.
/// Later the response breaks off, and the browser sees that it is too short.
pub(crate) async fn answer<Work: Future<Output = Result<()>> + Send + 'static>(
    request: &Parts,
    Content { content_type, len, tag }: Content<'_>,
    write: impl FnOnce(Range<u64>, Output) -> Work,
) -> Result<Answer> {
    let tag = format!("\"{tag}\"");
    let is_same = request.headers.get(header::IF_RANGE).is_none_or(|theirs| theirs == tag.as_str());
    let wanted = wanted_range(&request.headers, len).filter(|_| is_same && request.method == Method::GET);
    let range = wanted.clone().unwrap_or(0..len);
    let mut answer = response(content_type, Body::empty());
    if request.method == Method::GET && !range.is_empty() {
        let (sender, mut pieces) = mpsc::channel(1);
        let work = Box::pin(write(range.clone(), Output(sender.clone())));
        platform::tasks::spawn(async move {
            let result = tokio::select! {
                biased;
                () = sender.closed() => Ok(()),
                result = work => result,
            };
            if let Err(failure) = result {
                let _ = sender.send(Err(failure)).await;
            }
        });
        let first = pieces.recv().await.transpose()?;
        let rest = stream::poll_fn(move |context| pieces.poll_recv(context)).map_err(|failure| {
            tracing::warn!("gallery: a file was not sent to its end: {}", failure.message);
            std::io::Error::other(failure.message)
        });
        *answer.body_mut() = Body::from_stream(stream::iter(first.map(Ok)).chain(rest));
    }
    if wanted.is_some() {
        let (status, part) = match range.is_empty() {
            true => (StatusCode::RANGE_NOT_SATISFIABLE, "*".to_owned()),
            false => (StatusCode::PARTIAL_CONTENT, format!("{}-{}", range.start, range.end - 1)),
        };
        *answer.status_mut() = status;
        set_header(&mut answer, header::CONTENT_RANGE, &format!("bytes {part}/{len}"));
    }
    answer.headers_mut().insert(header::CONTENT_LENGTH, HeaderValue::from(range.end - range.start));
    set_header(&mut answer, header::ACCEPT_RANGES, "bytes");
    set_header(&mut answer, header::ETAG, &tag);
    Ok(answer)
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
