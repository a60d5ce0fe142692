//! Reads the job service's answer to one HTTP request. `Client::send` reads its head. The caller then reads the body in one
//! of three ways: as bytes, as JSON, or as a stream of events. The body ends when the service closes the connection.

use std::time::Duration;

use messages::{Code, Failure};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::Result;

/// How long the service may send nothing, before an answer or in the middle of one. While it works on something, it
/// sends an event every few seconds.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(120);
/// Longest head of an answer, and longest line of an event stream, in bytes.
const HEAD_BYTES_MAX: usize = 64 << 10;
/// Most headers of an answer.
const HEADERS_MAX: usize = 64;
/// Longest answer, in bytes. It is a little more than the longest file that an album takes.
const BODY_BYTES_MAX: u64 = 300 << 20;

/// An answer whose head was read. The body is read by one of its methods.
pub struct Answer {
    pub status: u16,
    /// Names in small letters, and values.
    headers: Vec<(String, String)>,
    /// Length of the body in bytes, if the service announced it.
    length: Option<u64>,
    body: BufReader<TcpStream>,
}

/// A server-sent event: news that the service sends as it happens.
pub struct Event {
    pub name: String,
    pub data: String,
}

impl Answer {
    /// Reads the status line and the headers, up to the empty line that ends them.
    pub(crate) async fn read_head(stream: TcpStream) -> std::io::Result<Answer> {
        let mut body = BufReader::new(stream);
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") {
            let bytes_left = (HEAD_BYTES_MAX - head.len()) as u64;
            let mut limited_body = (&mut body).take(bytes_left);
            let read_line = limited_body.read_until(b'\n', &mut head);
            let line_length = timeout(SILENCE_TIMEOUT, read_line).await??;
            if line_length == 0 {
                return Err(std::io::Error::other("it ended the connection before it answered"));
            }
        }
        let mut header_buffer = [httparse::EMPTY_HEADER; HEADERS_MAX];
        let mut parsed = httparse::Response::new(&mut header_buffer);
        parsed.parse(&head).map_err(|error| std::io::Error::other(format!("no answer of HTTP: {error}")))?;
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let headers: Vec<_> = parsed
            .headers
            .iter()
            .map(|header| (header.name.to_ascii_lowercase(), text(header.value)))
            .collect();
        let status = parsed.code.unwrap_or_default();
        let length_header = headers.iter().find(|(name, _)| name == "content-length");
        let length = length_header.and_then(|(_, value)| value.parse().ok());
        Ok(Answer { status, headers, length, body })
    }

    /// The value of a header. `name` is in small letters.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(header_name, _)| header_name == name).map(|(_, value)| value.as_str())
    }

    /// Reads the whole body.
    pub async fn bytes(mut self) -> Result<Vec<u8>> {
        let broken = |why: String| Failure::new(Code::Unreachable, why, "try again");
        let mut bytes = Vec::with_capacity(self.length.unwrap_or(0).min(BODY_BYTES_MAX) as usize);
        loop {
            if bytes.len() as u64 > BODY_BYTES_MAX {
                return Err(broken("the answer does not end".into()));
            }
            match timeout(SILENCE_TIMEOUT, self.body.read_buf(&mut bytes)).await {
                Ok(Ok(0)) => break,
                Ok(Ok(_)) => {}
                Ok(Err(error)) => return Err(broken(format!("the answer broke off: {error}"))),
                Err(_) => return Err(broken("the service fell silent in the middle of its answer".into())),
            }
        }
        match self.length {
            Some(length) if length != bytes.len() as u64 => {
                Err(broken(format!("the answer broke off after {} of {length} bytes", bytes.len())))
            }
            _ => Ok(bytes),
        }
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
            let mut line = String::new();
            let mut limited_body = (&mut self.body).take(HEAD_BYTES_MAX as u64);
            match timeout(SILENCE_TIMEOUT, limited_body.read_line(&mut line)).await {
                Ok(Ok(0)) => return Ok(None),
                Ok(Ok(_)) => {}
                _ => return Err(Failure::new(Code::Unreachable, "the service fell silent", "try again")),
            }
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
    pub(crate) async fn read_refusal(self, status: u16) -> Failure {
        let bytes = self.bytes().await.unwrap_or_default();
        match serde_json::from_slice(&bytes) {
            Ok(Refusal { error: RefusalError { code, message, hint } }) => Failure::new(code, message, hint),
            // This is no answer of the service: a proxy sent it, or another program has this address.
            Err(_) => {
                let why = format!("it answered {status}, and not as the job service does");
                Failure::new(Code::Unreachable, why, "check the address")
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
