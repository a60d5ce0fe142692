//! A folder in a bucket of an object store that speaks S3. Each request goes to a signed URL.

mod listing;
mod refusal;
mod upload;

use std::sync::atomic::{AtomicI64, Ordering};

use hyper::Request;
use jiff::Timestamp;
use rusty_s3::Method;
use url::Url;

pub(crate) use listing::Continuation;

use crate::http::{date_in, header};
use crate::server::{Account, Answer, SHORT_ANSWER, Server, Verdict};
use crate::{Bytes, Credentials, Deletion, Options, Part, Result};

/// How long after its signing a request may begin.
const SIGNATURE_SECONDS: u64 = 15 * 60;
/// A refusal is put down to the clocks if they differ by more.
const CLOCK_DIFFERENCE_SECONDS_MAX: u64 = 60;

pub(crate) struct Bucket {
    pub(crate) server: Server,
    bucket: rusty_s3::Bucket,
    credentials: Credentials,
    /// What all names begin with: empty, or ending with a slash.
    folder: String,
    /// How far the server's clock is ahead of ours.
    seconds_ahead: AtomicI64,
    habits: upload::Habits,
}

/// A request before it is signed.
struct Call<'a> {
    method: Method,
    url: &'a Url,
    /// Sorted by name, as the signature needs it.
    query: &'a [(&'a str, &'a str)],
    /// Sorted too.
    headers: &'a [(&'a str, &'a str)],
    body: Bytes,
    /// What is wanted of the answer.
    part: Part,
}

impl Call<'_> {
    fn new(method: Method, url: &Url) -> Call<'_> {
        Call { method, url, query: &[], headers: &[], body: Bytes::new(), part: SHORT_ANSWER }
    }
}

impl Bucket {
    pub(crate) fn new(
        server_key: &str,
        bucket: rusty_s3::Bucket,
        folder: &str,
        credentials: &Credentials,
        options: Options,
    ) -> Bucket {
        let folder = if folder.is_empty() { String::new() } else { format!("{folder}/") };
        let scope = format!("{} {}", bucket.base_url(), bucket.region());
        let account = Account { credentials: credentials.clone(), scope };
        let server =
            Server::new("the object store", server_key, bucket.object_url(&folder), account, options);

        Bucket {
            server,
            bucket,
            credentials: credentials.clone(),
            folder,
            seconds_ahead: AtomicI64::new(0),
            habits: upload::Habits::default(),
        }
    }

    fn url_of(&self, name: &str) -> Url {
        self.bucket.object_url(&format!("{}{name}", self.folder))
    }

    pub(crate) async fn read(&self, name: &str, part: Part) -> Result<Option<Bytes>> {
        self.server.retry(|| self.read_once(name, part)).await
    }

    async fn read_once(&self, name: &str, part: Part) -> Result<Option<Bytes>> {
        let url = self.url_of(name);
        let answer = self.ask_about(name, &Call { part, ..Call::new(Method::Get, &url) }).await?;
        Ok(answer.map(|answer| answer.body))
    }

    /// Sends `CopyObject`, and returns whether the server has accepted it.
    pub(crate) async fn copy_from(&self, source: &Bucket, name: &str) -> Result<bool> {
        if self.bucket.base_url() != source.bucket.base_url() {
            return Ok(false);
        }

        let path = format!("/{}/{}{name}", source.bucket.name(), source.folder);
        let path = percent_encoding::utf8_percent_encode(&path, crate::webdav::ESCAPED).to_string();
        let headers = [("x-amz-copy-source", path.as_str())];
        let url = self.url_of(name);
        let call = Call { headers: &headers, ..Call::new(Method::Put, &url) };

        let attempt = || async {
            let answer = self.send(&call).await?;
            if answer.asks_to_wait() { Err(self.refusal(&answer)) } else { Ok(answer.status.is_success()) }
        };
        self.server.retry(attempt).await
    }

    pub(crate) async fn delete(&self, name: &str) -> Result<Deletion> {
        let url = self.url_of(name);
        let call = Call::new(Method::Delete, &url);
        let answer = self.server.retry(|| self.ask_about(name, &call)).await?;

        // A bucket with versioning only lays a marker over the file. While versioning is suspended, the marker has no version of
        // its own, and replaces the file.
        let is_only_hidden = answer.is_some_and(|answer| {
            let has_marker = header(&answer.headers, "x-amz-delete-marker") == Some("true");
            has_marker && header(&answer.headers, "x-amz-version-id").is_some_and(|id| id != "null")
        });
        Ok(if is_only_hidden { Deletion::KeptAsVersion } else { Deletion::Gone })
    }

    /// Sends a call about a file once. `None` if the file or the range is not there.
    async fn ask_about(&self, name: &str, call: &Call<'_>) -> Result<Option<Answer>> {
        let answer = self.send(call).await?;

        match answer.status.as_u16() {
            200..300 => Ok(Some(answer)),
            404 | 416 if refusal::code_of(&answer) != "NoSuchBucket" => Ok(None),
            // Ceph does not tell a key for one folder that a file is missing, but it lets the key list that folder.
            403 if refusal::lacks_right(&answer) => match self.is_listed(name).await {
                Ok(false) => Ok(None),
                Err(failure) if failure.retry_after_ms.is_some() => Err(failure),
                Ok(true) | Err(_) => Err(self.refusal(&answer)),
            },
            _ => Err(self.refusal(&answer)),
        }
    }

    /// Sends a call, and once more if the server's clock differs from ours. An answer of any status is a success here.
    async fn send(&self, call: &Call<'_>) -> Result<Answer> {
        let assumed = self.seconds_ahead.load(Ordering::Relaxed);
        let answer = self.send_signed(call, assumed).await?;
        let Some(seen) = other_clock(&answer, assumed) else { return Ok(answer) };

        self.seconds_ahead.store(seen, Ordering::Relaxed);
        self.send_signed(call, seen).await
    }

    async fn send_signed(&self, call: &Call<'_>, seconds_ahead: i64) -> Result<Answer> {
        let build = || {
            let url = self.sign(call, seconds_ahead);
            let request = Request::builder().method(call.method.to_str()).uri(url.as_str());
            call.headers.iter().fold(request, |request, (name, value)| request.header(*name, *value))
        };
        let judge = |answer: &Answer| match other_clock(answer, seconds_ahead) {
            Some(_) => Verdict::WrongClock,
            None => self.judge(answer),
        };

        self.server.send(build, call.body.clone(), call.part, judge).await
    }

    fn sign(&self, call: &Call<'_>, seconds_ahead: i64) -> Url {
        let time = Timestamp::from_second(Timestamp::now().as_second() + seconds_ahead).unwrap_or_default();
        let Credentials { user, secret, .. } = &self.credentials;

        rusty_s3::signing::sign(
            &time,
            call.method,
            call.url.clone(),
            user,
            secret,
            self.credentials.session_token(),
            self.bucket.region(),
            SIGNATURE_SECONDS,
            call.query.iter().copied(),
            call.headers.iter().copied(),
        )
    }
}

/// How far the server's clock is ahead, if that is not as `assumed` and may be why it refuses.
fn other_clock(answer: &Answer, assumed: i64) -> Option<i64> {
    if !matches!(answer.status.as_u16(), 400..=403) {
        return None;
    }

    seconds_ahead(answer).filter(|seen| seen.abs_diff(assumed) > CLOCK_DIFFERENCE_SECONDS_MAX)
}

fn seconds_ahead(answer: &Answer) -> Option<i64> {
    let server_time = Timestamp::try_from(date_in(&answer.headers, "date")?).ok()?;
    Some(server_time.as_second() - Timestamp::now().as_second())
}
