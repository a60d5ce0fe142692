//! An HTTP client for the job service (`calotype-lab`). The service's workers and commands use it, and so do albums
//! that send pictures there.
//!
//! It speaks HTTP/1.0, where the end of the connection is the end of the answer. So it needs neither chunked bodies nor
//! a pool of connections. A published HTTP client would bring the album program some twenty more crates.

#![cfg_attr(test, allow(clippy::unwrap_used))]
#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]

mod answer;
mod api;
mod login;

use std::time::Duration;

use base64::Engine as _;
use messages::{Code, Failure, Secret};
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio::time::timeout;

pub use answer::{Answer, Event};
pub use api::{File, FileStatus, Image, Login, Version, Workload, WorkloadStatus};
pub use login::sign_in;

pub type Result<T> = std::result::Result<T, Failure>;

/// How long a server may take to accept a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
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

/// Decodes bytes that the service has sent inside JSON, such as [`Version::preview`].
pub fn decode_base64(text: &str) -> Option<Vec<u8>> {
    base64::engine::general_purpose::STANDARD.decode(text).ok()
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
