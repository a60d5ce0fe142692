//! An HTTP client for the job service (`calotype-lab`). The service's workers and commands use it, and so do albums
//! that send pictures there.
//!
//! It speaks HTTP/1.0, where the end of the connection is the end of the answer. So it needs neither chunked bodies nor
//! a pool of connections. A published HTTP client would bring the album program some twenty more crates.

#![cfg_attr(test, allow(clippy::unwrap_used))]
#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]

mod api;
mod login;

use std::time::Duration;

use base64::Engine as _;
use messages::{Code, Failure, Secret};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::time::timeout;

pub use api::{File, FileStatus, Image, Login, Version, Workload, WorkloadStatus};
pub use login::sign_in;

pub type Result<T> = std::result::Result<T, Failure>;

/// How long a server may take to accept a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// How long the service may send nothing, before an answer or in the middle of one. While it works on something, it
/// sends an event every few seconds.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(120);
/// Longest head of an answer, and longest line of an event stream, in bytes.
const HEAD_BYTES_MAX: usize = 64 << 10;
/// Most headers of an answer.
const HEADERS_MAX: usize = 64;
/// Longest answer, in bytes. It is a little more than the longest file that an album takes.
const BODY_BYTES_MAX: u64 = 300 << 20;
/// For requests that need no headers but those that [`Client::send`] adds to each.
const NO_HEADERS: &[(&str, &str)] = &[];
const NO_BODY: &[u8] = b"";

/// The address of a service, and the login to use there.
#[derive(Clone, Debug)]
pub struct Client {
    /// As HOST:PORT.
    address: String,
    /// Put before each path, for a service behind a proxy: `/lab`, or empty.
    base_path: String,
    /// Shows the service who asks. `None` before the login.
    token: Option<Secret>,
}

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

pub fn decode_base64(text: &str) -> Option<Vec<u8>> {
    base64::engine::general_purpose::STANDARD.decode(text).ok()
}

impl Client {
    /// Takes `http://HOST:PORT`, or HOST:PORT alone.
    pub fn new(url: &str) -> Result<Client> {
        let usage = |why: String| Failure::new(Code::Usage, why, "write it as http://HOST:PORT");
        if url.starts_with("https://") {
            let hint = "give the address behind the proxy that speaks https, as http://HOST:PORT";
            return Err(Failure::new(Code::Usage, format!("{url}: only http:// is understood"), hint));
        }
        let host_and_path = url.strip_prefix("http://").unwrap_or(url);
        let (host, path) = host_and_path.split_once('/').unwrap_or((host_and_path, ""));
        // Names and passwords before an `@` are not understood.
        let is_allowed = |c: char| c.is_ascii_graphic() && c != '@';
        if host.is_empty() || !host_and_path.chars().all(is_allowed) {
            return Err(usage(format!("{url:?} is no address of a service")));
        }
        let has_port = host.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
        let address = if has_port { host.to_owned() } else { format!("{host}:80") };
        let base_path = match path.trim_end_matches('/') {
            "" => String::new(),
            trimmed => format!("/{trimmed}"),
        };
        Ok(Client { address, base_path, token: None })
    }

    #[must_use]
    pub fn with_token(self, token: Secret) -> Client {
        Client { token: Some(token), ..self }
    }

    pub fn address(&self) -> &str {
        &self.address
    }

    /// Logs in, and returns a client that sends the token with each request.
    pub async fn login(self, user: &str, password: &Secret) -> Result<Client> {
        let credentials = base64::engine::general_purpose::STANDARD.encode(format!("{user}:{}", password.0));
        let authorization = format!("Basic {credentials}");
        let answer = self.send("POST", "/login", &[("Authorization", &authorization)], NO_BODY).await?;
        let login: Login = answer.json().await?;
        Ok(self.with_token(login.token))
    }

    pub async fn get(&self, path: &str) -> Result<Answer> {
        self.send("GET", path, NO_HEADERS, NO_BODY).await
    }

    pub async fn post(&self, path: &str, content_type: &str, body: &[u8]) -> Result<Answer> {
        self.send("POST", path, &[("Content-Type", content_type)], body).await
    }

    /// Sends a request. If the service refuses it, the error has the service's own message and hint.
    pub async fn send(
        &self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &[u8],
    ) -> Result<Answer> {
        let answer = self.send_and_read_head(method, path, headers, body).await.map_err(|error| {
            let why = format!("the service at {} does not answer: {error}", self.address);
            Failure::new(Code::Unreachable, why, "is `calotype-lab serve` running there?")
        })?;
        match answer.status {
            200..300 => Ok(answer),
            status => Err(answer.read_refusal(status).await),
        }
    }

    async fn send_and_read_head(
        &self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &[u8],
    ) -> std::io::Result<Answer> {
        let mut stream = timeout(CONNECT_TIMEOUT, TcpStream::connect(&self.address)).await??;
        stream.set_nodelay(true)?;
        let mut head = format!("{method} {}{path} HTTP/1.0\r\nHost: {}\r\n", self.base_path, self.address);
        if let Some(token) = &self.token {
            head += &format!("Authorization: Bearer {}\r\n", token.0);
        }
        for (name, value) in headers {
            head += &format!("{name}: {value}\r\n");
        }
        head += &format!("Content-Length: {}\r\n\r\n", body.len());
        let send_request = async {
            stream.write_all(head.as_bytes()).await?;
            stream.write_all(body).await
        };
        let sent = send_request.await;
        // A server that refuses a large body may answer and close the connection before all of it was sent. Its answer
        // says more than the failed write.
        let answer = Answer::read_head(stream).await;
        if answer.is_err() { sent.and(answer) } else { answer }
    }
}

impl Answer {
    async fn read_head(stream: TcpStream) -> std::io::Result<Answer> {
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
            match line.trim_end().split_once(':') {
                Some(("event", value)) => value.trim_start().clone_into(&mut name),
                Some(("data", value)) => data += value.trim_start(),
                _ if line.trim().is_empty() && !(name.is_empty() && data.is_empty()) => {
                    return Ok(Some(Event { name, data }));
                }
                _ => {}
            }
        }
    }

    async fn read_refusal(self, status: u16) -> Failure {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_read_as_people_write_them() {
        let is = |url: &str| Client::new(url).map(|client| (client.address, client.base_path)).ok();
        let at = |address: &str, base: &str| Some((address.to_owned(), base.to_owned()));
        assert_eq!(is("http://127.0.0.1:8080"), at("127.0.0.1:8080", ""));
        assert_eq!(is("lab.example:81/"), at("lab.example:81", ""));
        assert_eq!(is("http://[::1]:8080/lab/"), at("[::1]:8080", "/lab"));
        assert_eq!(is("http://lab"), at("lab:80", ""));
        for wrong in ["", "http://", "https://lab", "lab x", "lab\r\nX: y", "me:secret@lab"] {
            assert_eq!(is(wrong), None, "{wrong:?}");
        }
    }
}
