//! An HTTP client for the job service (`calotype-lab`). The service's workers and commands use it, and so do albums
//! that send pictures there. [`Client`] sends single requests. A command that waits for a picture's result uses a `Session`.

#![cfg_attr(test, allow(clippy::unwrap_used))]
#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]

mod algorithm;
mod answer;
mod api;
mod cleanup;
mod login;
mod session;
mod text_file;

use std::time::Duration;

use base64::Engine as _;
use http_body_util::Full;
use hyper::body::{Bytes, Incoming};
use hyper::header::AUTHORIZATION;
use hyper::upgrade::Upgraded;
use hyper::{Request, Response, StatusCode, Uri};
use hyper_util::rt::TokioIo;
use messages::{Code, Failure, Secret};
use tokio::time::timeout;

pub use algorithm::{ALGORITHM_ENGINE, ALGORITHM_REFUSES, AlgorithmCall, TEXT_FOR_ALGORITHM};
pub use answer::{Answer, Event};
pub use api::{File, FileStatus, Image, Login, Version, Workload, WorkloadStatus};
pub use api::{FileNews, WaitReason};
pub use cleanup::Cleanup;
pub use login::sign_in;
pub use remote::http::{Http, client as http, first_cause};
pub use session::{OnWait, Session, Wait};
pub use text_file::read_text_file;

pub type Result<T> = std::result::Result<T, Failure>;

/// The slowest upload that is waited for, in bytes a second.
const UPLOAD_SPEED_MIN: u64 = 16 << 10;
/// For requests that need no headers but those that [`Client::send`] adds to each.
const NO_HEADERS: &[(&str, &str)] = &[];
const NO_BODY: &[u8] = b"";

/// The address of a service, and the login to use there.
#[derive(Clone, Debug)]
pub struct Client {
    /// As HOST:PORT.
    address: String,
    /// Put before each path: `http://HOST:PORT`, or with a folder of a proxy `https://HOST/lab`.
    base_url: String,
    /// Shows the service who asks. `None` before the login.
    token: Option<Secret>,
    http: Http,
}

impl Client {
    /// Takes `https://HOST`, `http://HOST:PORT`, or HOST:PORT alone.
    pub fn new(url: &str) -> Result<Client> {
        // What stands before an `@` may be a password, so the message does not repeat this address.
        if url.contains('@') {
            let message = "the address of a job service cannot contain a name or a password";
            let hint = "leave out the @ and the login before it; commands read NAME:PASSWORD from their login file, and workers take --token-file";
            return Err(Failure::new(Code::Usage, message, hint));
        }

        let no_address = || {
            let hint = "write it as http://HOST:PORT or https://HOST";
            Failure::new(Code::Usage, format!("{url:?} is no address of a service"), hint)
        };
        let (scheme, host_and_path) = url.split_once("://").unwrap_or(("http", url));
        let (scheme, usual_port) = match scheme.to_ascii_lowercase().as_str() {
            "http" => ("http", 80),
            "https" => ("https", 443),
            _ => return Err(no_address()),
        };

        // A proxy may not find its folder in a path that has a doubled slash.
        let (host, path) = host_and_path.split_once('/').unwrap_or((host_and_path, ""));
        let mut parts = vec![host];
        parts.extend(path.split('/').filter(|folder| !folder.is_empty()));
        let base_url = format!("{scheme}://{}", parts.join("/"));

        let uri = base_url.parse::<Uri>().ok().filter(|_| !url.contains(['?', '#']));
        let authority = uri.and_then(|uri| uri.into_parts().authority).ok_or_else(no_address)?;
        let address = match authority.port_u16() {
            _ if authority.host().is_empty() => return Err(no_address()),
            Some(_) => authority.to_string(),
            None if authority.as_str() == authority.host() => format!("{authority}:{usual_port}"),
            None => return Err(no_address()),
        };
        Ok(Client { address, base_url, token: None, http: remote::http::system_client() })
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
        let answer = self.request(method, path, headers, body).await?;
        match answer.status().is_success() {
            true => Ok(Answer::new(answer)),
            false => Err(Answer::new(answer).read_refusal().await),
        }
    }

    /// Sends a request whose `headers` ask for another protocol, and returns the connection for that. A server that does not let
    /// this client in gives [`Code::Auth`].
    pub async fn upgrade(&self, path: &str, headers: &[(&str, &str)]) -> Result<TokioIo<Upgraded>> {
        let answer = self.request("GET", path, headers, NO_BODY).await?;
        match answer.status() {
            StatusCode::SWITCHING_PROTOCOLS => {
                hyper::upgrade::on(answer).await.map(TokioIo::new).map_err(|error| self.no_answer(&error))
            }
            status if status.is_client_error() => {
                Err(Failure { code: Code::Auth, ..Answer::new(answer).read_refusal().await })
            }
            _ => Err(Failure { code: Code::Unreachable, ..Answer::new(answer).read_refusal().await }),
        }
    }

    async fn request(
        &self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &[u8],
    ) -> Result<Response<Incoming>> {
        let mut request = Request::builder().method(method).uri(format!("{}{path}", self.base_url));
        if let Some(token) = &self.token {
            request = request.header(AUTHORIZATION, format!("Bearer {}", token.0));
        }
        let request = headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
        let request = request.body(Full::new(Bytes::copy_from_slice(body))).map_err(|error| {
            Failure::new(
                Code::Usage,
                format!("the request cannot be sent: {error}"),
                "check the address and the token",
            )
        })?;
        let time_to_send = Duration::from_secs(body.len() as u64 / UPLOAD_SPEED_MIN);
        let answer = timeout(time_to_send + answer::SILENCE_TIMEOUT, self.http.request(request)).await;
        answer.map_err(|error| self.no_answer(&error))?.map_err(|error| self.no_answer(&error))
    }

    fn no_answer(&self, error: &(dyn std::error::Error + 'static)) -> Failure {
        if let Some(error) = trust::tls_error(error) {
            let why = format!("no secure connection to {}: {}", self.address, trust::explain(error));
            let hint =
                "check the address; to trust a certificate of your own, name its file in SSL_CERT_FILE";
            return Failure::new(Code::Denied, why, hint);
        }
        let why = format!("the service at {} does not answer: {}", self.address, first_cause(error));
        Failure::new(Code::Unreachable, why, "is `calotype-lab serve` running there?")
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
        let is = |url: &str| Client::new(url).map(|client| (client.address, client.base_url)).ok();
        let at = |address: &str, base: &str| Some((address.to_owned(), base.to_owned()));
        assert_eq!(is("http://127.0.0.1:8080"), at("127.0.0.1:8080", "http://127.0.0.1:8080"));
        assert_eq!(is("lab.example:81/"), at("lab.example:81", "http://lab.example:81"));
        assert_eq!(is("http://[::1]:8080/lab/"), at("[::1]:8080", "http://[::1]:8080/lab"));
        assert_eq!(is("http://lab"), at("lab:80", "http://lab"));
        assert_eq!(is("HTTPS://lab"), at("lab:443", "https://lab"));
        for wrong in ["", "http://", "ftp://lab", "lab:port", ":80", "lab x", "lab\r\nX: y", "me:secret@lab"]
        {
            assert_eq!(is(wrong), None, "{wrong:?}");
        }
    }

    #[test]
    fn extra_slashes_in_an_address_are_left_out() {
        for url in ["http://host/my/lab/", "http://host//my//lab", "host/my///lab//"] {
            assert_eq!(Client::new(url).unwrap().base_url, "http://host/my/lab", "{url}");
        }
    }

    #[test]
    fn a_password_in_an_address_is_not_repeated() {
        for url in ["http://ann:secret@lab:8480", "ann:secret@lab", "htp://ann:secret@lab"] {
            let failure = Client::new(url).unwrap_err();

            assert_eq!(failure.code, Code::Usage);
            assert!(!format!("{failure:?}").contains("secret"), "{failure:?}");
            assert!(failure.hint.contains("login file"), "{failure:?}");
        }
    }
}
