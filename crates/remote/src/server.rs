//! What buckets and shares have in common: sending a request, reading a bounded answer, trying again, and what a status means.

use std::convert::Infallible;
use std::error::Error;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use http_body_util::BodyExt as _;
use hyper::body::{Body, Bytes, Frame, Incoming, SizeHint};
use hyper::http::request::Builder;
use hyper::{HeaderMap, Method, StatusCode};
use messages::{Code, Failure};
use tokio::time::{Instant, sleep, timeout};

use crate::http::{self, Connector, Http, PrivateHost, Proxy, header};
use crate::silence::Progress;
use crate::{Options, Part, Result, not_public};

/// The pause before the second attempt; it doubles, up to [`RETRY_PAUSE_MAX`].
const RETRY_PAUSE: Duration = Duration::from_millis(50);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(2);
const SHORT_BYTES: u64 = 16 << 10;
/// What is read of an answer that only confirms or refuses.
pub(crate) const SHORT_ANSWER: Part = Part::UpTo(SHORT_BYTES);
/// What is read of one listing: about 50,000 names in WebDAV.
pub(crate) const LISTING: Part = Part::UpTo(32 << 20);
const UPLOAD_PIECE_BYTES: usize = 64 << 10;

pub(crate) struct Server {
    /// "the object store" or "the WebDAV server".
    noun: &'static str,
    location: String,
    http: Http<Upload>,
    options: Options,
    requests: AtomicU64,
}

pub(crate) struct Answer {
    pub(crate) status: StatusCode,
    pub(crate) headers: HeaderMap,
    /// The wanted part, or the beginning of a refusal.
    pub(crate) body: Bytes,
}

impl Server {
    pub(crate) fn new(noun: &'static str, location: String, mut options: Options) -> Server {
        let trusted = match location.starts_with("https:") {
            true => options.certificates.take().unwrap_or_else(trust::system_certificates),
            false => Vec::new(),
        };
        let http = Connector::new(&Proxy::own()).public_only(options.public_only).client(trusted);
        Server { noun, location, http, options, requests: AtomicU64::new(0) }
    }

    pub(crate) fn location(&self) -> &str {
        &self.location
    }

    pub(crate) fn requests(&self) -> u64 {
        self.requests.load(Ordering::Relaxed)
    }

    /// Repeats an attempt while its failure is [temporary](Server::temporary), for [`Options::retry_for`].
    pub(crate) async fn retry<T, F: Future<Output = Result<T>>>(&self, attempt: impl Fn() -> F) -> Result<T> {
        let (mut first_failure, mut pause) = (None, RETRY_PAUSE);
        loop {
            let result = attempt().await;
            let Err(Failure { retry_after_ms: Some(asked), .. }) = result else { return result };
            let asked = Duration::from_millis(asked);
            if first_failure.get_or_insert_with(Instant::now).elapsed() + asked >= self.options.retry_for {
                return result;
            }
            sleep(pause.max(asked)).await;
            pause = (pause * 2).min(RETRY_PAUSE_MAX);
        }
    }

    /// Sends a request once. An answer of any status is a success here.
    pub(crate) async fn send(&self, request: Builder, body: Bytes, part: Part) -> Result<Answer> {
        let mut request = request.header("user-agent", "calotype").header("accept-encoding", "identity");
        if request.method_ref() != Some(&Method::GET) {
            // Servers with PHP store a chunked body as an empty file.
            request = request.header("content-length", body.len());
        }
        if let Part::Range { start, bytes } = part {
            request = request.header("range", format!("bytes={start}-{}", start + bytes - 1));
        }
        // The end of a long body waits unseen in the buffers of the system, and then the server has to store it.
        let silence = self.options.silence * if body.len() > UPLOAD_PIECE_BYTES { 3 } else { 1 };
        let progress = Progress::default();
        let request = request.body(Upload { rest: body, progress: progress.clone() });
        let request = request.map_err(|error| {
            self.failure(Code::Usage, &format!("cannot be asked: {error}"), "check the address")
        })?;
        let wants_page = request.method() == Method::GET && request.uri().path().ends_with(".html");
        self.requests.fetch_add(1, Ordering::Relaxed);
        let answer =
            progress.watch(silence, self.http.request(request)).await.ok_or_else(|| self.silent())?;
        let (head, body) = answer.map_err(|error| self.no_answer(&error))?.into_parts();
        let (status, headers) = (head.status, head.headers);
        let body = if status.is_success() {
            let (start, bytes) = part.start_and_bytes();
            let skip = match header(&headers, "content-range") {
                Some(range) => first_byte(range).and_then(|first| start.checked_sub(first)),
                // rclone's S3 sends only the range, with the status 200. Others ignore the range and send all.
                None if body.size_hint().exact() == Some(bytes) => Some(0),
                None => Some(start),
            };
            let skip =
                skip.ok_or_else(|| self.temporary("sends another part of a file than was asked for"))?;
            self.receive(body, skip, bytes, status == StatusCode::OK && !wants_page).await?
        } else {
            self.receive(body, 0, SHORT_BYTES, false).await.unwrap_or_default()
        };
        Ok(Answer { status, headers, body })
    }

    /// Passes over `skip` bytes of a body, and returns at most `bytes_max` of those that follow.
    async fn receive(
        &self,
        mut body: Incoming,
        mut skip: u64,
        bytes_max: u64,
        mut refuses_page: bool,
    ) -> Result<Bytes> {
        let mut kept = crate::buffer_for(body.size_hint().lower().min(bytes_max));
        while (kept.len() as u64) < bytes_max
            && let Some(frame) =
                timeout(self.options.silence, body.frame()).await.map_err(|_| self.silent())?
        {
            let piece = frame.map_err(|error| self.no_answer(&error))?.into_data().unwrap_or_default();
            if std::mem::take(&mut refuses_page) && http::is_web_page(&piece) {
                let hint = "check the address; if this network has a login page, log in with a browser";
                return Err(self.failure(Code::Unreachable, "answers with a web page", hint));
            }
            let skipped = skip.min(piece.len() as u64);
            skip -= skipped;
            let taken = (bytes_max - kept.len() as u64).min(piece.len() as u64 - skipped);
            kept.extend_from_slice(&piece[skipped as usize..][..taken as usize]);
        }
        Ok(kept.into())
    }

    /// `what` goes on from the server's name: "refuses".
    pub(crate) fn failure(&self, code: Code, what: &str, hint: &str) -> Failure {
        Failure::new(code, format!("{} at {} {what}", self.noun, self.location), hint)
    }

    /// A failure after which another attempt may succeed.
    pub(crate) fn temporary(&self, what: &str) -> Failure {
        let failure = self.failure(Code::Unreachable, what, "check the connection, or try again later");
        Failure { retry_after_ms: Some(0), ..failure }
    }

    pub(crate) fn no_listing(&self) -> Failure {
        self.failure(Code::Unreachable, "sends a listing that cannot be read", "check the address")
    }

    fn silent(&self) -> Failure {
        self.temporary("does not answer: it has fallen silent")
    }

    fn no_answer(&self, error: &(dyn Error + 'static)) -> Failure {
        if std::iter::successors(Some(error), |&error| error.source()).any(|error| error.is::<PrivateHost>())
        {
            return not_public(&self.location);
        }
        let Some(error) = trust::tls_error(error) else {
            return self.temporary(&format!("does not answer: {}", http::first_cause(error)));
        };
        let why =
            format!("no secure connection to {} at {}: {}", self.noun, self.location, trust::explain(error));
        let variable = self.options.certificates_variable;
        Failure::new(
            Code::Denied,
            why,
            format!("check the address; name a certificate of your own in {variable}"),
        )
    }

    /// The failure for a status that means the same in S3 and WebDAV.
    pub(crate) fn refusal(&self, answer: &Answer, what: &str) -> Failure {
        match answer.status.as_u16() {
            300..400 => {
                // The query may hold our signature.
                let target = header(&answer.headers, "location").and_then(|url| url.split('?').next());
                let what = format!("redirects to {:.200}", target.unwrap_or("another address"));
                self.failure(
                    Code::Usage,
                    &what,
                    "redirects are not followed; if that is the right address, use it",
                )
            }
            413 => {
                let hint = "let the server take larger files (nginx: client_max_body_size), or free some space there";
                self.failure(Code::Usage, what, hint)
            }
            507 => self.failure(Code::DiskFull, what, "free some space there and try again"),
            408 | 423 | 425 | 429 | 500 | 502.. => {
                let pause = http::asked_pause(&answer.headers).unwrap_or_default();
                Failure { retry_after_ms: Some(pause.as_millis() as u64), ..self.temporary(what) }
            }
            _ => self.failure(Code::Usage, what, "check the address"),
        }
    }
}

/// The 5 of `bytes 5-9/20`.
fn first_byte(content_range: &str) -> Option<u64> {
    content_range.trim_start_matches(|sign: char| !sign.is_ascii_digit()).split_once('-')?.0.parse().ok()
}

/// A body that reports each piece that the connection takes.
struct Upload {
    rest: Bytes,
    progress: Progress,
}

impl Body for Upload {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<std::result::Result<Frame<Bytes>, Infallible>>> {
        self.progress.report();
        let bytes = self.rest.len().min(UPLOAD_PIECE_BYTES);
        Poll::Ready((bytes > 0).then(|| Ok(Frame::data(self.rest.split_to(bytes)))))
    }

    fn is_end_stream(&self) -> bool {
        self.rest.is_empty()
    }

    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.rest.len() as u64)
    }
}
