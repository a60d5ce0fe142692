//! Reads the job service's answer to one HTTP request. `Client::send` reads its head. The caller then reads the body in one
//! of three ways: as bytes, as JSON, or as a stream of events.

use std::time::Duration;

use http_body_util::BodyExt as _;
use hyper::body::{Body as _, Incoming};
use hyper::{HeaderMap, Response};
use messages::{Code, Failure};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tokio::time::timeout;

use crate::Result;

/// How long the service may send nothing, before an answer or in the middle of one. While it works on something, it
/// sends an event every few seconds.
pub(crate) const SILENCE_TIMEOUT: Duration = Duration::from_secs(120);
/// Longest line of an event stream, in bytes.
const LINE_BYTES_MAX: usize = 1 << 20;
/// Longest answer, in bytes. It is a little more than the longest file that an album takes.
const BODY_BYTES_MAX: usize = 300 << 20;

/// An answer whose head was read. The body is read by one of its methods.
pub struct Answer {
    pub status: u16,
    headers: HeaderMap,
    body: Incoming,
    /// What has come of the body and was not returned yet.
    unread: Vec<u8>,
}

/// A server-sent event: news that the service sends as it happens.
pub struct Event {
    pub name: String,
    pub data: String,
}

impl Answer {
    pub(crate) fn new(answer: Response<Incoming>) -> Answer {
        let (head, body) = answer.into_parts();
        Answer { status: head.status.as_u16(), headers: head.headers, body, unread: Vec::new() }
    }

    /// The value of a header.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// Appends the next piece of the body to `unread`, unless that has more than `bytes_max` bytes. Returns `false` at the end.
    async fn read_more(&mut self, bytes_max: usize) -> Result<bool> {
        let broken = |why: String| Failure::new(Code::Unreachable, why, "try again");
        if self.unread.len() > bytes_max {
            return Err(broken("the answer does not end".into()));
        }
        match timeout(SILENCE_TIMEOUT, self.body.frame()).await {
            Ok(None) => Ok(false),
            Ok(Some(Ok(piece))) => {
                self.unread.extend_from_slice(&piece.into_data().unwrap_or_default());
                Ok(true)
            }
            Ok(Some(Err(_))) => Err(Failure::new(
                Code::Unreachable,
                "the job service went away in the middle of its answer",
                "try again when it is back",
            )),
            Err(_) => Err(broken("the service fell silent in the middle of its answer".into())),
        }
    }

    /// Reads the whole body.
    pub async fn bytes(mut self) -> Result<Vec<u8>> {
        self.unread.reserve(self.body.size_hint().lower().min(BODY_BYTES_MAX as u64) as usize);
        while self.read_more(BODY_BYTES_MAX).await? {}
        Ok(self.unread)
    }

    pub async fn json<T: DeserializeOwned>(self) -> Result<T> {
        let bytes = self.bytes().await?;
        serde_json::from_slice(&bytes).map_err(|error| {
            let why = format!("the service answered what this program does not understand: {error}");
            Failure::new(Code::Internal, why, "use the same version on both sides")
        })
    }

    /// Reads the next event. `None` is the end of the stream.
    ///
    /// An event is a few lines `event: NAME` and `data: …`, and an empty line.
    pub async fn next_event(&mut self) -> Result<Option<Event>> {
        let (mut name, mut data) = (String::new(), String::new());
        loop {
            let Some(end) = self.unread.iter().position(|byte| *byte == b'\n') else {
                if self.read_more(LINE_BYTES_MAX).await? {
                    continue;
                }
                return Ok(None);
            };
            let line = String::from_utf8_lossy(self.unread.drain(..=end).as_slice()).into_owned();
            let ends_event = line.trim().is_empty() && !(name.is_empty() && data.is_empty());
            match line.trim_end().split_once(':') {
                Some(("event", value)) => value.trim_start().clone_into(&mut name),
                Some(("data", value)) => data += value.trim_start(),
                _ if ends_event => {
                    return Ok(Some(Event { name, data }));
                }
                _ => {}
            }
        }
    }

    /// Reads the body of an answer whose status is not 2xx, and returns the failure that it describes.
    pub(crate) async fn read_refusal(self) -> Failure {
        let status = self.status;
        let hint = match self.header("location") {
            Some(other) => format!("it points to {}", other.escape_debug()),
            None => "check the address".to_owned(),
        };
        let bytes = self.bytes().await.unwrap_or_default();
        match serde_json::from_slice(&bytes) {
            Ok(Refusal { error: RefusalError { code, message, hint } }) => Failure::new(code, message, hint),
            // This is no answer of the service: a proxy sent it, or another program has this address.
            Err(_) => {
                let why = format!("it answered {status}, and not as the job service does");
                Failure::new(Code::Unreachable, why, hint)
            }
        }
    }
}

/// The body of an answer that reports a failure.
#[derive(Deserialize)]
struct Refusal {
    error: RefusalError,
}

#[derive(Deserialize)]
struct RefusalError {
    code: Code,
    message: String,
    #[serde(default)]
    hint: String,
}
