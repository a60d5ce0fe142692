//! A folder in a bucket of an object store that speaks S3. Each call is one request to a signed URL.

use std::sync::atomic::{AtomicI64, Ordering};

use hyper::Request;
use jiff::Timestamp;
use messages::{Code, Failure};
use rusty_s3::Method;
use url::Url;

use crate::http::{date_in, header};
use crate::server::{Answer, LISTING, SHORT_ANSWER, Server};
use crate::{Bytes, Credentials, Cursor, Entry, Options, Page, Part, Result, xml};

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
}

impl Bucket {
    pub(crate) fn new(
        bucket: rusty_s3::Bucket,
        folder: &str,
        credentials: &Credentials,
        options: Options,
    ) -> Bucket {
        let folder = if folder.is_empty() { String::new() } else { format!("{folder}/") };
        let server = Server::new("the object store", bucket.object_url(&folder).into(), options);
        Bucket { server, bucket, credentials: credentials.clone(), folder, seconds_ahead: AtomicI64::new(0) }
    }

    fn url_of(&self, name: &str) -> Url {
        self.bucket.object_url(&format!("{}{name}", self.folder))
    }

    pub(crate) async fn put(&self, name: &str, bytes: Bytes, headers: &[(&str, &str)]) -> Result<()> {
        self.request(Method::Put, &self.url_of(name), &[], headers, bytes, SHORT_ANSWER).await.map(drop)
    }

    pub(crate) async fn read(&self, name: &str, part: Part) -> Result<Option<Bytes>> {
        self.request(Method::Get, &self.url_of(name), &[], &[], Bytes::new(), part).await
    }

    pub(crate) async fn delete(&self, name: &str) -> Result<()> {
        self.request(Method::Delete, &self.url_of(name), &[], &[], Bytes::new(), SHORT_ANSWER).await.map(drop)
    }

    pub(crate) async fn list(&self, cursor: Cursor) -> Result<Page> {
        let prefix = format!("{}{}", self.folder, cursor.prefix);
        let mut query = vec![("list-type", "2"), ("prefix", &prefix)];
        if let Some(token) = &cursor.token {
            query.insert(0, ("continuation-token", token));
        }
        let listing =
            self.request(Method::Get, self.bucket.base_url(), &query, &[], Bytes::new(), LISTING).await?;
        listing.and_then(|xml| self.parse_listing(&xml, cursor)).ok_or_else(|| self.server.no_listing())
    }

    fn parse_listing(&self, listing: &[u8], cursor: Cursor) -> Option<Page> {
        let (mut page, mut is_truncated, mut token) = (Page::default(), false, None);
        let (mut name, mut bytes, mut modified) = (None, None, None);
        xml::read(listing, "ListBucketResult", |element, text| match element {
            "Key" => name = text.strip_prefix(&self.folder).map(str::to_owned),
            "Size" => bytes = text.parse().ok(),
            "LastModified" => {
                modified = text.parse::<Timestamp>().ok().and_then(|time| time.try_into().ok());
            }
            "Contents" => {
                let name = name.take().filter(|name| name.starts_with(&cursor.prefix)).unwrap_or_default();
                page.add_file(Entry { name, bytes: bytes.take(), modified: modified.take() });
            }
            "IsTruncated" => is_truncated = text == "true",
            "NextContinuationToken" => token = Some(text.to_owned()),
            _ => {}
        })?;
        if is_truncated {
            let token = token.filter(|token| Some(token) != cursor.token.as_ref())?;
            page.next.push(Cursor { token: Some(token), ..cursor });
        }
        Some(page)
    }

    /// Returns the answer's body, or `None` if the object or the range is not there. `query` and `headers` are sorted.
    async fn request(
        &self,
        method: Method,
        url: &Url,
        query: &[(&str, &str)],
        headers: &[(&str, &str)],
        body: Bytes,
        part: Part,
    ) -> Result<Option<Bytes>> {
        let send = |seconds_ahead| {
            let url = self.sign(method, url, query, headers, seconds_ahead);
            let request = Request::builder().method(method.to_str()).uri(url.as_str());
            let request =
                headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
            self.server.send(request, body.clone(), part)
        };
        let attempt = || async {
            let assumed = self.seconds_ahead.load(Ordering::Relaxed);
            let mut answer = send(assumed).await?;
            if matches!(answer.status.as_u16(), 400..=403)
                && let Some(seen) = seconds_ahead(&answer)
                && seen.abs_diff(assumed) > CLOCK_DIFFERENCE_SECONDS_MAX
            {
                self.seconds_ahead.store(seen, Ordering::Relaxed);
                answer = send(seen).await?;
            }
            match answer.status.as_u16() {
                200..300 => Ok(Some(answer.body)),
                404 | 416
                    if method != Method::Put && field(&answer, "Code").as_deref() != Some("NoSuchBucket") =>
                {
                    Ok(None)
                }
                _ => Err(self.refusal(&answer)),
            }
        };
        self.server.retry(attempt).await
    }

    fn sign(
        &self,
        method: Method,
        url: &Url,
        query: &[(&str, &str)],
        headers: &[(&str, &str)],
        seconds_ahead: i64,
    ) -> Url {
        let time = Timestamp::from_second(Timestamp::now().as_second() + seconds_ahead).unwrap_or_default();
        let Credentials { user, secret, token } = &self.credentials;
        let (url, token, region) = (url.clone(), token.as_deref(), self.bucket.region());
        let (query, headers) = (query.iter().copied(), headers.iter().copied());
        rusty_s3::signing::sign(
            &time, method, url, user, secret, token, region, SIGNATURE_SECONDS, query, headers,
        )
    }

    fn refusal(&self, answer: &Answer) -> Failure {
        let code = field(answer, "Code");
        let what = match &code {
            Some(code) => format!("refuses: {} ({code})", field(answer, "Message").unwrap_or_default()),
            None => format!("refuses: {}", answer.status),
        };
        let region = header(&answer.headers, "x-amz-bucket-region")
            .map(str::to_owned)
            .or_else(|| field(answer, "Region"));
        let other_region = region.filter(|region| !region.is_empty() && region != self.bucket.region());
        let failure = |code, hint: &str| self.server.failure(code, &what, hint);
        // Amazon answers the first three with 400, or with a redirection.
        match (code.as_deref().unwrap_or_default(), answer.status.as_u16(), other_region) {
            ("RequestTimeout", ..) => self.server.temporary(&what),
            ("ExpiredToken" | "InvalidToken" | "InvalidTokenId", ..) => failure(
                Code::Denied,
                "use a key that does not expire, or a new AWS_SESSION_TOKEN with its keys",
            ),
            (code, ..) if code.ends_with("QuotaExceeded") => {
                failure(Code::DiskFull, "free some space there, or raise the quota")
            }
            (_, ..=400, Some(region)) => {
                failure(Code::Usage, &format!("the bucket is in {region}: set AWS_REGION={region}"))
            }
            (_, 404, _) => failure(Code::NotFound, "is the bucket there? calotype does not make it"),
            (_, 401 | 403, _) => failure(
                Code::Denied,
                "check the key (AWS_ACCESS_KEY_ID), its secret (AWS_SECRET_ACCESS_KEY), its rights, and AWS_REGION",
            ),
            _ => self.server.refusal(answer, &what),
        }
    }
}

/// A field of an answer like `<Error><Code>NoSuchBucket</Code><Message>…</Message></Error>`.
fn field(answer: &Answer, name: &str) -> Option<String> {
    xml::text_of(&answer.body, "Error", name)
}

fn seconds_ahead(answer: &Answer) -> Option<i64> {
    let server_time = Timestamp::try_from(date_in(&answer.headers, "date")?).ok()?;
    Some(server_time.as_second() - Timestamp::now().as_second())
}
