//! Keeps bytes in an object store that speaks S3 (Amazon's, MinIO, SeaweedFS, Garage …), for services whose pictures would
//! make a database large. `storage` calls [`Objects::put`], [`Objects::get`] and [`Objects::remove`].
//!
//! Each call is one HTTP request to a signed URL. If the store does not answer or is overloaded, the request is repeated
//! for some seconds. `open.rs` reads the settings.

mod open;

use std::time::Duration;

use http_body_util::{BodyExt as _, Full, LengthLimitError, Limited};
use hyper::body::Bytes;
use hyper::{Method, Request, StatusCode, Uri};
use messages::Code;
use rusty_s3::{Bucket, Credentials, S3Action};
use tokio::time::{Instant, sleep, timeout};

use crate::error::{self, Error, Result};
use crate::http::BODY_BYTES_MAX;

/// How long a signed request is valid. Longer than [`REQUEST_TIMEOUT`], so that clocks may differ by some minutes.
const SIGNATURE_VALIDITY: Duration = Duration::from_secs(15 * 60);
/// How long one request may take, its bytes included: 256 MiB at 1 MiB a second.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5 * 60);
/// How long to go on asking a store that does not answer or wants to be asked more slowly: as long as for PostgreSQL.
const RETRY_TIMEOUT: Duration = Duration::from_secs(15);
/// Pause before the second attempt; it doubles, up to [`RETRY_PAUSE_MAX`].
const RETRY_PAUSE: Duration = Duration::from_millis(50);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(2);
/// How much is read of an answer that explains a refusal, in bytes.
const REFUSAL_BYTES_MAX: usize = 16 << 10;

/// One folder of a bucket, in which all objects lie.
#[derive(Clone)]
pub struct Objects {
    bucket: Bucket,
    credentials: Credentials,
    /// What all names begin with: empty, or ending with a slash.
    folder: String,
    client: lab_client::Http,
}

/// Why a request has failed.
enum RequestFailure {
    /// Another attempt may succeed.
    Temporary(String),
    Permanent(Error),
}

impl Objects {
    /// The address of the folder, for people.
    pub fn address(&self) -> String {
        format!("{}{}", self.bucket.base_url(), self.folder)
    }

    pub async fn put(&self, name: &str, bytes: Vec<u8>) -> Result<()> {
        let name = self.folder.clone() + name;
        let action = self.bucket.put_object(Some(&self.credentials), &name);
        self.request(&Method::PUT, &action, bytes.into()).await.map(drop)
    }

    pub async fn get(&self, name: &str) -> Result<Bytes> {
        let name = self.folder.clone() + name;
        self.request(&Method::GET, &self.bucket.get_object(Some(&self.credentials), &name), Bytes::new())
            .await
    }

    /// Removes an object. One that is not there is no failure.
    pub async fn remove(&self, name: &str) -> Result<()> {
        let name = self.folder.clone() + name;
        let action = self.bucket.delete_object(Some(&self.credentials), &name);
        match self.request(&Method::DELETE, &action, Bytes::new()).await {
            Err(error) if error.0.code == Code::NotFound => Ok(()),
            answer => answer.map(drop),
        }
    }

    /// Sends a request, several times if necessary, and returns the body of the answer.
    async fn request<'a>(&self, method: &Method, action: &impl S3Action<'a>, body: Bytes) -> Result<Bytes> {
        let started = Instant::now();
        let mut pause = RETRY_PAUSE;
        loop {
            let signed_url = action.sign(SIGNATURE_VALIDITY);
            let attempt = self.try_once(method, signed_url.as_str(), body.clone());
            let answer = timeout(REQUEST_TIMEOUT, attempt).await;
            match answer.unwrap_or_else(|_| Err(RequestFailure::Temporary("it takes too long".into()))) {
                Ok(bytes) => return Ok(bytes),
                Err(RequestFailure::Permanent(error)) => return Err(error),
                Err(RequestFailure::Temporary(why)) if started.elapsed() > RETRY_TIMEOUT => {
                    let why = format!("the object store at {} does not answer: {why}", self.address());
                    return Err(error::new(Code::Busy, why, "try again in a moment"));
                }
                Err(RequestFailure::Temporary(why)) => tracing::debug!("the object store: {why}"),
            }
            sleep(pause).await;
            pause = (pause * 2).min(RETRY_PAUSE_MAX);
        }
    }

    async fn try_once(
        &self,
        method: &Method,
        url: &str,
        body: Bytes,
    ) -> std::result::Result<Bytes, RequestFailure> {
        let uri: Uri = url.parse().map_err(|error| permanent(Code::Internal, format!("{error}"), ""))?;
        let request = Request::builder().method(method).uri(uri).body(Full::new(body));
        let request = request.map_err(|error| permanent(Code::Internal, error.to_string(), ""))?;
        let answer = self.client.request(request).await.map_err(|error| match trust::tls_error(&error) {
            Some(error) => {
                let why = format!(
                    "no secure connection to the object store at {}: {}",
                    self.address(),
                    trust::explain(error)
                );
                permanent(
                    Code::Denied,
                    why,
                    "check AWS_ENDPOINT_URL; name a certificate of your own in AWS_CA_BUNDLE",
                )
            }
            None => RequestFailure::Temporary(lab_client::first_cause(&error)),
        })?;
        let status = answer.status();
        let region = answer
            .headers()
            .get("x-amz-bucket-region")
            .and_then(|region| region.to_str().ok())
            .map(str::to_owned);
        // Each object came in a request to this service, so none is longer than such a request can be.
        let body_max = if status.is_success() { BODY_BYTES_MAX as usize } else { REFUSAL_BYTES_MAX };
        let body = Limited::new(answer.into_body(), body_max).collect().await;
        if status.is_success() {
            return match body {
                Ok(body) => Ok(body.to_bytes()),
                Err(error) if error.is::<LengthLimitError>() => Err(permanent(
                    Code::Damaged,
                    "the object store gives more than was stored there".into(),
                    "",
                )),
                Err(error) => Err(RequestFailure::Temporary(error.to_string())),
            };
        }
        let text =
            body.map(|body| String::from_utf8_lossy(&body.to_bytes()).into_owned()).unwrap_or_default();
        Err(self.refusal(status, region.as_deref(), &text))
    }

    /// Sorts an answer that is no success by whether another attempt can help. `region` is the bucket's, if a header names it, and
    /// `text` the body.
    fn refusal(&self, status: StatusCode, region: Option<&str>, text: &str) -> RequestFailure {
        let reason = refusal_reason(text).unwrap_or_else(|| status.to_string());
        let why = format!("the object store at {} refuses: {reason}", self.address());
        // Amazon answers all of these with 400, or with a redirection.
        match (content_of(text, "Code"), region.or_else(|| content_of(text, "Region"))) {
            (Some("RequestTimeout"), _) => return RequestFailure::Temporary(why),
            (Some("ExpiredToken" | "InvalidToken" | "InvalidTokenId"), _) => {
                return permanent(
                    Code::Denied,
                    why,
                    "start the service with a new AWS_SESSION_TOKEN and its keys",
                );
            }
            (_, Some(region))
                if !region.is_empty() && region != self.bucket.region() && status.as_u16() <= 400 =>
            {
                let region = terminal::clean(region);
                return permanent(
                    Code::Internal,
                    why,
                    &format!("the bucket is in {region}: set AWS_REGION={region}"),
                );
            }
            _ => {}
        }
        match status {
            StatusCode::NOT_FOUND => {
                permanent(Code::NotFound, why, "is the bucket there? calotype-lab does not make it")
            }
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => {
                permanent(Code::Denied, why, "check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION")
            }
            StatusCode::INSUFFICIENT_STORAGE => {
                permanent(Code::DiskFull, why, "free some space there and try again")
            }
            StatusCode::REQUEST_TIMEOUT | StatusCode::TOO_MANY_REQUESTS => RequestFailure::Temporary(why),
            status if status.is_server_error() => RequestFailure::Temporary(why),
            _ => permanent(Code::Internal, why, "check AWS_ENDPOINT_URL and AWS_REGION"),
        }
    }
}

fn permanent(code: Code, why: String, hint: &str) -> RequestFailure {
    RequestFailure::Permanent(error::new(code, why, hint))
}

fn content_of<'a>(xml: &'a str, element: &str) -> Option<&'a str> {
    let (_, rest) = xml.split_once(&format!("<{element}>"))?;
    Some(rest.split_once(&format!("</{element}>"))?.0)
}

/// The reason in an answer like `<Error><Code>NoSuchBucket</Code><Message>…</Message></Error>`.
fn refusal_reason(text: &str) -> Option<String> {
    let (code, message) = (content_of(text, "Code")?, content_of(text, "Message").unwrap_or_default());
    let reason = format!("{message} ({code})").chars().filter(|c| !c.is_control()).take(300).collect();
    Some(reason)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_says_why() {
        let text = "<?xml version=\"1.0\"?>\n<Error><Code>NoSuchBucket</Code><Message>The bucket\u{1b} does not exist</Message></Error>";
        assert_eq!(refusal_reason(text).unwrap(), "The bucket does not exist (NoSuchBucket)");
        assert_eq!(refusal_reason("<html>busy</html>"), None);
    }
}
