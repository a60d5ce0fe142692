//! Fetches a file from Hugging Face, a mirror of it, or the model's publisher.

use std::error::Error;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use http_body_util::{BodyExt as _, Full};
use hyper::body::{Body as _, Incoming};
use hyper::header::{RANGE, USER_AGENT};
use hyper::{Request, Response, StatusCode, Uri};
use messages::{Code, Failure};
use remote::http::{Connector, Http, Proxy, asked_pause, first_cause, header, is_web_page};
use serde::{Deserialize, Serialize};
use tokio::time::{sleep, timeout};

use crate::install::PartialFile;

/// Hugging Face redirects once or twice, to the servers that have the bytes.
const REDIRECTS_MAX: usize = 10;
/// A connection counts as cut when nothing has come for so long.
const SILENCE_MAX: Duration = Duration::from_secs(60);
/// How often a request is repeated.
const RETRIES_MAX: u32 = 5;
/// The longest wait that a server may ask for. Hugging Face counts requests over five minutes.
const PAUSE_MAX: Duration = Duration::from_secs(600);

/// What a command's environment says of the download. The node that runs it has another, which counts for what is `None`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Route {
    /// `HF_ENDPOINT`.
    pub endpoint: Option<String>,
    /// `HTTPS_PROXY` and `NO_PROXY`.
    pub proxy: Option<Proxy>,
}

impl Route {
    /// That of this process.
    pub fn own() -> Route {
        Route {
            endpoint: platform::surroundings::text_variable("HF_ENDPOINT")
                .filter(|endpoint| !endpoint.is_empty()),
            proxy: Some(Proxy::own()).filter(|proxy| !proxy.url.is_empty()),
        }
    }
}

/// A server that has the model.
pub(crate) struct Server<'a> {
    endpoint: String,
    /// What people type to fetch the model.
    command: &'static str,
    http: Http,
    first_pause: Duration,
    /// Is told of each pause.
    waiting: &'a (dyn Fn(Duration) + Sync),
    /// Until then a failed connection is reported at once: the machine may be offline, or the address wrong.
    has_answered: AtomicBool,
}

impl<'a> Server<'a> {
    pub(crate) fn new(
        endpoint: &str,
        command: &'static str,
        proxy: &Proxy,
        first_pause: Duration,
        waiting: &'a (dyn Fn(Duration) + Sync),
    ) -> Result<Server<'a>, Failure> {
        if !endpoint.parse::<Uri>().is_ok_and(|uri| matches!(uri.scheme_str(), Some("http" | "https"))) {
            let message = format!("HF_ENDPOINT is {endpoint:?}, which is no address of a server");
            return Err(Failure::new(Code::Usage, message, "write it as https://HOST, or unset it"));
        }
        let http = Connector::new(proxy).system_client();
        Ok(Server {
            endpoint: endpoint.to_owned(),
            command,
            http,
            first_pause,
            waiting,
            has_answered: AtomicBool::new(false),
        })
    }

    pub(crate) fn endpoint(&self) -> &str {
        &self.endpoint
    }

    /// Fetches all that the server has of a file, but no more than makes it whole. After a cut it asks for the rest, as long as each attempt gets further than those before.
    pub(crate) async fn fetch(&self, folder: &str, partial: &mut PartialFile<'_>) -> Result<(), Failure> {
        let mut furthest = 0;
        while !partial.is_whole() {
            let answer = self.get_patiently(folder, partial.wanted().name, partial.bytes()).await?;
            let start = self.check_answer(&answer, partial)?;
            furthest = furthest.max(start);
            let Some(cause) = self.receive(answer, start, partial).await? else { break };
            if partial.bytes() <= furthest {
                let [here, all] = [partial.bytes(), partial.wanted().bytes].map(terminal::bytes);
                let message =
                    format!("the download from {} was cut off after {here} of {all}: {cause}", self.endpoint);
                return Err(Failure::new(
                    Code::Unreachable,
                    message,
                    format!("`{}` goes on from there", self.command),
                ));
            }
            furthest = partial.bytes();
        }
        Ok(())
    }

    /// As [`Server::get`], but waits and asks again if the server is overloaded or has gone away.
    async fn get_patiently(
        &self,
        folder: &str,
        name: &str,
        start: u64,
    ) -> Result<Response<Incoming>, Failure> {
        for retry in 0..RETRIES_MAX {
            let asked = match self.get(folder, name, start).await {
                Ok(answer) if matches!(answer.status().as_u16(), 408 | 429 | 500 | 502..=504) => {
                    asked_pause(answer.headers())
                }
                Err(failure) if failure.retry_after_ms.is_some() => None,
                result => return result,
            };
            let pause = asked.unwrap_or_default().max(self.first_pause * (1 << retry));
            if pause > PAUSE_MAX {
                let why = format!("it asks to wait {} minutes", pause.as_secs().div_ceil(60));
                return Err(self.refusal(Code::Busy, name, &why));
            }
            (self.waiting)(pause);
            sleep(pause).await;
        }
        self.get(folder, name, start).await
    }

    /// Asks for a file from the byte `start` on, and follows redirects.
    async fn get(&self, folder: &str, name: &str, start: u64) -> Result<Response<Incoming>, Failure> {
        let mut address = format!("{}/{folder}/{name}", self.endpoint);
        for _ in 0..=REDIRECTS_MAX {
            let mut request = Request::get(&address).header(USER_AGENT, "calotype");
            if start > 0 {
                request = request.header(RANGE, format!("bytes={start}-"));
            }
            let request = request.body(Full::default()).map_err(|error| self.no_answer(&error))?;
            let uri = request.uri().clone();
            let answer = timeout(SILENCE_MAX, self.http.request(request)).await;
            let answer =
                answer.map_err(|error| self.no_answer(&error))?.map_err(|error| self.no_answer(&error))?;
            self.has_answered.store(true, Ordering::Relaxed);
            match header(answer.headers(), "location").filter(|_| answer.status().is_redirection()) {
                Some(location) => address = resolve(&uri, location),
                None => return Ok(answer),
            }
        }
        Err(self.refusal(Code::Unreachable, name, "it redirects without end"))
    }

    /// Returns the byte of the file at which the answer starts. A server may send all, whatever it was asked for.
    fn check_answer(&self, answer: &Response<Incoming>, partial: &PartialFile<'_>) -> Result<u64, Failure> {
        let (name, status) = (partial.wanted().name, answer.status());
        let rest = format!("bytes {}-", partial.bytes());
        let code = match status {
            // A server whose file is shorter than our part has another one, which the hash will show.
            StatusCode::OK | StatusCode::RANGE_NOT_SATISFIABLE => return Ok(0),
            StatusCode::PARTIAL_CONTENT
                if header(answer.headers(), "content-range").is_some_and(|it| it.starts_with(&rest)) =>
            {
                return Ok(partial.bytes());
            }
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => Code::Denied,
            StatusCode::NOT_FOUND | StatusCode::GONE => Code::NotFound,
            StatusCode::TOO_MANY_REQUESTS => Code::Busy,
            _ => Code::Unreachable,
        };
        Err(self.refusal(code, name, &format!("it answers {status}")))
    }

    fn other_way(&self) -> String {
        format!("`{} --models FOLDER` takes the files from a folder instead", self.command)
    }

    fn refusal(&self, code: Code, name: &str, why: &str) -> Failure {
        let message = format!("{} does not give the model's {name}: {why}", self.endpoint);
        Failure::new(code, message, format!("try again later; {}", self.other_way()))
    }

    fn no_answer(&self, error: &(dyn Error + 'static)) -> Failure {
        let tls_error = trust::tls_error(error);
        let why = tls_error.map_or_else(|| first_cause(error), trust::explain);
        let message = format!("cannot fetch the model from {}: {why}", self.endpoint);
        let hint = format!("check the connection, and behind a proxy HTTPS_PROXY; {}", self.other_way());
        let may_pass = tls_error.is_none() && self.has_answered.load(Ordering::Relaxed);
        let retry_after_ms = may_pass.then_some(self.first_pause.as_millis() as u64);
        Failure { retry_after_ms, ..Failure::new(Code::Unreachable, message, hint) }
    }

    /// Writes a body into the file from `start` on, until the file is whole or the body ends. Returns the cause if the connection
    /// was cut.
    async fn receive(
        &self,
        answer: Response<Incoming>,
        start: u64,
        partial: &mut PartialFile<'_>,
    ) -> Result<Option<String>, Failure> {
        let (status, mut body) = (answer.status(), answer.into_body());
        // An answer without a length may seem to end in order when it is cut.
        let has_length = body.size_hint().exact().is_some();
        let mut starts_over = start == 0;
        while !partial.is_whole() {
            let piece = match timeout(SILENCE_MAX, body.frame()).await {
                Ok(Some(Ok(frame))) => frame.into_data().unwrap_or_default(),
                Ok(Some(Err(error))) => return Ok(Some(first_cause(&error))),
                Ok(None) if has_length => break,
                Ok(None) => return Ok(Some("the server has closed the connection".into())),
                Err(_) => return Ok(Some("the server has fallen silent".into())),
            };
            if std::mem::take(&mut starts_over) {
                if status == StatusCode::OK && is_web_page(&piece) {
                    let why = "a web page comes instead, perhaps this network's login page";
                    return Err(self.refusal(Code::Unreachable, partial.wanted().name, why));
                }
                partial.restart().await?;
            }
            partial.append(&piece).await?;
        }
        Ok(None)
    }
}

/// The address that a `Location` in the answer to `base` means (RFC 3986, 5.2). Dots in it are left to the server.
fn resolve(base: &Uri, location: &str) -> String {
    let scheme = base.scheme_str().unwrap_or_default();
    let authority = base.authority().map_or("", |authority| authority.as_str());
    if location.starts_with("//") {
        format!("{scheme}:{location}")
    } else if location.starts_with('/') {
        format!("{scheme}://{authority}{location}")
    } else if location.parse::<Uri>().is_ok_and(|uri| uri.scheme().is_some()) {
        location.to_owned()
    } else {
        let folder = base.path().rsplit_once('/').map_or("", |(folder, _)| folder);
        format!("{scheme}://{authority}{folder}/{location}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_location_may_be_relative() {
        let base = Uri::from_static("https://hub.test:8/a/b?c");
        for (location, address) in [
            ("http://cdn.test/x?y=/z", "http://cdn.test/x?y=/z"),
            ("//cdn.test/x", "https://cdn.test/x"),
            ("/x?from=http://y", "https://hub.test:8/x?from=http://y"),
            ("x/y", "https://hub.test:8/a/x/y"),
        ] {
            assert_eq!(resolve(&base, location), address);
        }
    }
}
