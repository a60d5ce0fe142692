//! Sends a line of text to a phone by ntfy, which takes it as the body of a POST (<https://docs.ntfy.sh/publish/>).

use std::fmt;
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use percent_encoding::percent_decode_str;
use url::{Position, Url};

use crate::http;

const ANSWER_WAIT: Duration = Duration::from_secs(20);

/// The address of a topic. Whoever knows it can read along, so only its server is ever shown.
#[derive(Clone, PartialEq, Eq)]
pub struct Topic(Url);

impl Topic {
    /// Reads an address of HTTP or HTTPS. It may have `USER:PASSWORD@` or `:TOKEN@` before its host.
    pub fn parse(text: &str) -> Option<Topic> {
        Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https")).map(Topic)
    }

    /// The whole address, with its secrets.
    pub fn reveal(&self) -> &str {
        self.0.as_str()
    }

    /// Tries once. The error says why the text was not taken.
    pub async fn post(&self, text: &str) -> Result<(), String> {
        let url = &self.0;
        let address = format!("{}://{}", url.scheme(), &url[Position::BeforeHost..Position::AfterQuery]);
        let mut request = hyper::Request::post(address)
            .header("content-type", "text/plain; charset=utf-8")
            .header("title", "calotype");
        if let Some(password) = url.password() {
            let login: Vec<u8> = percent_decode_str(&format!("{}:{password}", url.username())).collect();
            request = request.header("authorization", format!("Basic {}", BASE64_STANDARD.encode(login)));
        }
        let request = request.body(text.to_owned().into()).map_err(|error| error.to_string())?;
        match tokio::time::timeout(ANSWER_WAIT, http::system_client().request(request)).await {
            Ok(Ok(answer)) if answer.status().is_success() => Ok(()),
            Ok(Ok(answer)) => Err(format!("it answers {}", answer.status())),
            Ok(Err(error)) => {
                Err(trust::tls_error(&error).map_or_else(|| http::first_cause(&error), trust::explain))
            }
            Err(_) => Err("it does not answer".to_owned()),
        }
    }
}

impl fmt::Display for Topic {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}/…", self.0.origin().ascii_serialization())
    }
}

impl fmt::Debug for Topic {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, out)
    }
}
