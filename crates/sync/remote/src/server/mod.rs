//! What buckets and shares have in common: sending a request, reading a bounded answer, trying again, and what a status means.
//!
//! All stores on one server share its connections (`pool`), its pauses (`backoff`) and what is known of each login (`login`).

mod backoff;
mod login;
mod pool;
mod shared;

use std::convert::Infallible;
use std::error::Error;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use http_body_util::BodyExt as _;
use hyper::body::{Body, Bytes, Frame, Incoming, SizeHint};
use hyper::http::request::Builder;
use hyper::{HeaderMap, Method, Request, Response, StatusCode};
use messages::{Cause, Code, Failure};
use tokio::time::{Instant, sleep, timeout};
use url::Url;

pub(crate) use shared::Account;

use crate::http::{self, PrivateHost, header};
use crate::silence::Progress;
use crate::{Options, Part, Result, not_public};
use backoff::Unanswered;
use login::Login;
use pool::{Dialer, Lease};
use shared::Shared;

/// The pause before the second attempt; it doubles, up to [`RETRY_PAUSE_MAX`].
const RETRY_PAUSE: Duration = Duration::from_millis(50);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(2);
const SHORT_BYTES: u64 = 16 << 10;
/// What is read of an answer that only confirms or refuses.
pub(crate) const SHORT_ANSWER: Part = Part::UpTo(SHORT_BYTES);
/// What is read of one listing: about 50,000 names in WebDAV.
pub(crate) const LISTING: Part = Part::UpTo(32 << 20);
const UPLOAD_PIECE_BYTES: usize = 64 << 10;
/// How long other requests wait for the one that tries a login. Nextcloud delays its answer to a suspect by up to 25 s.
const TRIAL_PATIENCE: Duration = Duration::from_secs(30);
/// The same for a long upload, whose answer says nothing for minutes on a slow line.
const UPLOAD_TRIAL_PATIENCE: Duration = Duration::from_secs(2);
const SILENT: &str = "does not answer: it has fallen silent";

/// A server as one store sees it.
pub(crate) struct Server {
    /// "the object store" or "the WebDAV server".
    noun: &'static str,
    /// The store's top folder.
    location: Url,
    origin: String,
    shared: Arc<Shared>,
    login: Arc<Login>,
    dialer: Dialer,
    has_confirmed_certificate: bool,
    options: Options,
    requests: AtomicU64,
}

pub(crate) struct Answer {
    /// That of the request.
    pub(crate) method: Method,
    /// That of the request, with its escapes.
    path: String,
    pub(crate) status: StatusCode,
    pub(crate) headers: HeaderMap,
    /// The wanted part, or the beginning of a refusal.
    pub(crate) body: Bytes,
    /// How long nobody asks the server because of this answer.
    pause: Duration,
}

impl Answer {
    /// Whether the server is only busy. Other errors may last: behind a proxy, many answer each `COPY` with 502.
    pub(crate) fn asks_to_wait(&self) -> bool {
        !self.pause.is_zero() || matches!(self.status.as_u16(), 423 | 503)
    }
}

/// What a refusal means for other requests, as far as only S3 or WebDAV can tell.
pub(crate) enum Verdict {
    /// It concerns one file, one folder or one right.
    OnlyThisRequest,
    /// The server wants fewer requests.
    SlowDown,
    /// The server does not mean its `Retry-After`.
    NoPause,
    /// The credentials are wrong. All who have them get this failure.
    LoginRefused(Failure),
    /// The request was signed for the wrong time, so nothing is known of the credentials.
    WrongClock,
}

impl Server {
    pub(crate) fn new(
        noun: &'static str,
        server_key: &str,
        location: Url,
        account: Account,
        mut options: Options,
    ) -> Server {
        let shared = Shared::of(server_key);
        let confirmed = account.credentials.certificate();
        let login = shared.login(account);
        let dialer = shared.dialer(&mut options, confirmed);
        let origin = location.origin().ascii_serialization();

        Server {
            noun,
            location,
            origin,
            shared,
            login,
            dialer,
            has_confirmed_certificate: confirmed.is_some(),
            options,
            requests: AtomicU64::new(0),
        }
    }

    pub(crate) fn location(&self) -> &str {
        self.location.as_str()
    }

    pub(crate) fn origin(&self) -> &str {
        &self.origin
    }

    pub(crate) fn forget_refusal(&self) {
        self.login.forget_refusal();
        self.shared.backoff().forget_outage();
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

            // The time that other requests have spent on an unreachable server counts too.
            let failing_for = first_failure.get_or_insert_with(Instant::now).elapsed();
            let failing_for = failing_for.max(self.shared.backoff().unreachable_for());
            if failing_for + asked >= self.options.retry_for {
                return result;
            }
            sleep(pause.max(asked)).await;
            pause = (pause * 2).min(RETRY_PAUSE_MAX);
        }
    }

    /// Sends a request once. An answer of any status is a success here.
    ///
    /// The request is built only when a connection is free, so that its signature cannot expire in the queue. `judge` is asked
    /// about each answer that is a refusal.
    pub(crate) async fn send(
        &self,
        build: impl FnOnce() -> Builder,
        body: Bytes,
        part: Part,
        judge: impl FnOnce(&Answer) -> Verdict,
    ) -> Result<Answer> {
        let is_long = body.len() > UPLOAD_PIECE_BYTES;
        let patience = if is_long { UPLOAD_TRIAL_PATIENCE } else { TRIAL_PATIENCE };

        // The second check is for what other requests have learned while this one waited.
        self.check_may_ask()?;
        let trial = self.login.wait_for_turn(self.location(), patience).await?;
        let mut lease = self.shared.pool.lease(&self.dialer, &self.origin, is_long).await;
        self.check_may_ask()?;

        let request = self.complete(build(), body, part)?;
        let method = request.method().clone();
        let path = request.uri().path().to_owned();
        let started = Instant::now();
        let (head, body) = self.exchange(&mut lease, request, is_long).await?.into_parts();
        let mut answer = Answer {
            method,
            path,
            status: head.status,
            headers: head.headers,
            body: Bytes::new(),
            pause: Duration::ZERO,
        };

        if answer.status.is_success() {
            self.shared.backoff().note_served();
            self.login.note_accepted(self.location(), started);
            drop(trial);

            answer.body = self.receive_part(&answer, body, part).await?;
            lease.keep_connection();
            return Ok(answer);
        }

        let refusal = self.receive(body, 0, SHORT_BYTES, false).await;
        // After an early refusal the connection may still be busy with the upload.
        let is_reusable = refusal.is_ok() && !is_long;
        answer.body = refusal.unwrap_or_default();
        answer.pause = self.learn_from(&answer, judge(&answer), started);
        if is_reusable {
            lease.keep_connection();
        }
        Ok(answer)
    }

    /// Fails if the login was refused, or if the server should be left alone now.
    fn check_may_ask(&self) -> Result<()> {
        self.login.check(self.location())?;

        let backoff = self.shared.backoff();
        if let Some(left) = backoff.pause_left() {
            return Err(self.paused("has asked for a pause", left));
        }
        backoff.held_back().map_or(Ok(()), |what| Err(self.temporary(what)))
    }

    /// Adds the body, and the headers that every request has.
    fn complete(&self, request: Builder, body: Bytes, part: Part) -> Result<Request<Upload>> {
        let mut request = request.header("user-agent", "calotype").header("accept-encoding", "identity");
        if !matches!(request.method_ref(), Some(&Method::GET | &Method::HEAD)) {
            // Servers with PHP store a chunked body as an empty file.
            request = request.header("content-length", body.len());
        }
        if let Part::Range { start, bytes } = part {
            request = request.header("range", format!("bytes={start}-{}", start + bytes - 1));
        }

        let request = request.body(Upload { rest: body, progress: Progress::default() });
        request.map_err(|error| {
            self.failure(Code::Usage, &format!("cannot be asked: {error}"), "check the address")
        })
    }

    /// Waits for the head of the answer, and tells the other stores whether the server is there.
    async fn exchange(
        &self,
        lease: &mut Lease<'_>,
        request: Request<Upload>,
        is_long: bool,
    ) -> Result<Response<Incoming>> {
        // The end of a long body waits unseen in the buffers of the system, and then the server has to store it.
        let silence = self.options.silence * if is_long { 3 } else { 1 };
        let progress = request.body().progress.clone();
        let path = request.uri().path().to_owned();
        let started = Instant::now();
        self.requests.fetch_add(1, Ordering::Relaxed);

        let (what, was_connected) = match progress.watch(silence, lease.send(request)).await {
            Some(Ok(response)) => {
                self.shared.backoff().note_answer();
                return Ok(response);
            }
            Some(Err(no_answer)) => {
                if let Some(failure) = self.forbidden_connection(&*no_answer.error) {
                    return Err(failure);
                }
                (does_not_answer(&*no_answer.error), no_answer.was_connected)
            }
            None => (SILENT.to_owned(), true),
        };

        // A long upload that breaks off says little about the server: it may have been too large.
        let has_broken_off = was_connected && what != SILENT;
        if !(is_long && has_broken_off) {
            let unanswered = Unanswered { started, path: &path, was_connected, what: &what };
            self.shared.backoff().note_unanswered(&unanswered);
        }
        Err(self.temporary(&what))
    }

    /// Tells the other stores what a refusal means for them. Returns the pause that it has begun, or zero.
    fn learn_from(&self, answer: &Answer, verdict: Verdict, started: Instant) -> Duration {
        if matches!(verdict, Verdict::NoPause) {
            return Duration::ZERO;
        }

        let asked =
            http::asked_pause(&answer.headers).filter(|_| may_pass(answer.status)).unwrap_or_default();
        if !asked.is_zero() || answer.status == 429 || matches!(verdict, Verdict::SlowDown) {
            return self.shared.backoff().pause(asked);
        }

        self.shared.backoff().note_served();
        match verdict {
            Verdict::LoginRefused(failure) => self.login.note_refused(self.location(), started, failure),
            // To miss a file or a right, the server must have let us in. A gateway's error shows no such thing.
            Verdict::OnlyThisRequest if answer.status.is_client_error() => {
                self.login.note_accepted(self.location(), started);
            }
            _ => {}
        }
        Duration::ZERO
    }

    /// Finds the wanted part in the body of a successful answer.
    async fn receive_part(&self, answer: &Answer, body: Incoming, part: Part) -> Result<Bytes> {
        let (start, bytes) = part.start_and_bytes();
        let skip = match header(&answer.headers, "content-range") {
            Some(range) => first_byte(range).and_then(|first| start.checked_sub(first)),
            // rclone's S3 sends only the range, with the status 200. Others ignore the range and send all.
            None if body.size_hint().exact() == Some(bytes) => Some(0),
            None => Some(start),
        };
        let skip = skip.ok_or_else(|| self.temporary("sends another part of a file than was asked for"))?;

        let wants_page = answer.method == Method::GET && answer.path.ends_with(".html");
        self.receive(body, skip, bytes, answer.status == StatusCode::OK && !wants_page).await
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
                timeout(self.options.silence, body.frame()).await.map_err(|_| self.temporary(SILENT))?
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

    pub(crate) fn not_kept(&self, name: &str) -> Failure {
        self.temporary(&format!("has confirmed {name}, but has not kept all of it"))
    }

    /// The failure while a pause that the server has asked for has so much time `left`.
    fn paused(&self, what: &str, left: Duration) -> Failure {
        let hint = format!("try again in {} s", left.as_millis().div_ceil(1000).max(1));
        let retry_after_ms = Some(left.as_nanos().div_ceil(1_000_000) as u64);
        Failure { retry_after_ms, ..self.failure(Code::Unreachable, what, &hint) }
    }

    fn no_answer(&self, error: &(dyn Error + 'static)) -> Failure {
        self.forbidden_connection(error).unwrap_or_else(|| self.temporary(&does_not_answer(error)))
    }

    /// The failure for a host, a proxy or a certificate that this store does not accept. Trying again does not help against it.
    fn forbidden_connection(&self, error: &(dyn Error + 'static)) -> Option<Failure> {
        if std::iter::successors(Some(error), |&error| error.source()).any(|error| error.is::<PrivateHost>())
        {
            return Some(not_public(&self.location));
        }

        if http::first_cause(error) == http::UNREADABLE_PROXY {
            return Some(self.failure(Code::Usage, "cannot be reached by the proxy", http::UNREADABLE_PROXY));
        }

        let error = trust::tls_error(error)?;
        self.shared.forget_dialer(&self.dialer);

        let mut cause = trust::explain(error);
        let variable = self.options.certificates_variable;
        let mut hint = format!("check the address; name a certificate of your own in {variable}");

        let fingerprint = trust::refused_fingerprint(error).map(|fingerprint| fingerprint.to_string());
        if let Some(fingerprint) = &fingerprint {
            // Only vaults have confirmed certificates.
            if self.has_confirmed_certificate {
                cause = "its certificate is not the one that was confirmed".to_owned();
                hint = "if the server has got a new certificate, add the vault again with \0/addVault, which asks whether to trust it".to_owned();
            }
            cause = format!("{cause}; its SHA-256 fingerprint is {fingerprint}");
        }

        let why = format!("no secure connection to {} at {}: {cause}", self.noun, self.location);
        let cause = fingerprint.map(|fingerprint| Box::new(Cause::RefusedCertificate { fingerprint }));
        Some(Failure { cause, ..Failure::new(Code::Denied, why, hint) })
    }

    /// The failure for a status that means the same in S3 and WebDAV.
    pub(crate) fn refusal(&self, answer: &Answer, what: &str) -> Failure {
        match answer.status.as_u16() {
            _ if !answer.pause.is_zero() => self.paused(what, answer.pause),
            300..400 => self.redirection(answer),
            413 => {
                let hint = "let the server take larger files (nginx: client_max_body_size), or free some space there";
                self.failure(Code::Usage, what, hint)
            }
            507 => self.failure(Code::DiskFull, what, "free some space there and try again"),
            _ if may_pass(answer.status) => self.temporary(what),
            _ => self.failure(Code::Usage, what, "check the address"),
        }
    }

    /// Offers another address only if the whole folder seems to have moved there.
    fn redirection(&self, answer: &Answer) -> Failure {
        let Some(target) = header(&answer.headers, "location").and_then(|url| self.location.join(url).ok())
        else {
            let hint = "redirects are not followed; check the address";
            return self.failure(Code::Usage, "redirects to another address", hint);
        };
        let origin = target.origin().ascii_serialization();

        // A target with a query is a signed link to one file, or a login page. The query may also hold our signature.
        let name = answer.path.strip_prefix(self.location.path()).filter(|_| target.query().is_none());
        let folder = name.and_then(|name| target.path().strip_suffix(name));

        match folder.filter(|folder| folder.ends_with('/') || name == Some("")) {
            Some(folder) => self.failure(
                Code::Usage,
                &format!("redirects to {:.200}", format!("{origin}{folder}")),
                "redirects are not followed; if that is the right address, use it",
            ),
            None => self.failure(
                Code::Usage,
                &format!("sends this request on to {origin:.200}"),
                "redirects are not followed; check the address, and let the server deliver its files itself",
            ),
        }
    }
}

/// Whether the same request may get another status later.
fn may_pass(status: StatusCode) -> bool {
    matches!(status.as_u16(), 408 | 423 | 425 | 429 | 500 | 502..=506 | 508..)
}

fn does_not_answer(error: &dyn Error) -> String {
    format!("does not answer: {}", http::first_cause(error))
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
