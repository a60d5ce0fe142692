//! Why a request is not carried out, as a status and a sentence.

use std::io::{self, ErrorKind};

use axum::http::{HeaderValue, StatusCode, header};
use axum::response::IntoResponse as _;

use crate::Answer;
use crate::listing::{XML_HEAD, XML_TYPE};

/// A result whose failure can be sent to the client.
pub type Result<T, E = Refusal> = std::result::Result<T, E>;

/// An answer that is no success.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// What the client acts on.
    pub status: StatusCode,
    /// What its user is shown.
    pub why: String,
}

impl Refusal {
    /// A refusal with any status.
    pub fn new(status: StatusCode, why: impl Into<String>) -> Self {
        Refusal { status, why: why.into() }
    }

    /// Sync clients take this for a deletion. It must never stand for "cannot tell".
    pub fn not_found() -> Self {
        Refusal::new(StatusCode::NOT_FOUND, "there is no such file or folder")
    }

    /// For a listed file whose bytes are not kept as they were sent.
    pub fn gone() -> Self {
        Refusal::new(StatusCode::GONE, "this file has arrived, but is no longer kept as it was sent")
    }

    /// Clients try again later, and change nothing meanwhile.
    pub fn unavailable(why: impl Into<String>) -> Self {
        Refusal::new(StatusCode::SERVICE_UNAVAILABLE, why)
    }

    pub(crate) fn bad(why: impl Into<String>) -> Self {
        Refusal::new(StatusCode::BAD_REQUEST, why)
    }

    pub(crate) fn forbidden(why: &str) -> Self {
        Refusal::new(StatusCode::FORBIDDEN, why)
    }

    pub(crate) fn not_allowed(why: &str) -> Self {
        Refusal::new(StatusCode::METHOD_NOT_ALLOWED, why)
    }

    /// In the form of sabre/dav, whose message the apps and rclone show.
    pub fn into_answer(self) -> Answer {
        let why = quick_xml::escape::escape(&self.why);
        let body = format!(
            "{XML_HEAD}<d:error xmlns:d=\"DAV:\" xmlns:s=\"http://sabredav.org/ns\"><s:message>{why}</s:message></d:error>\n"
        );
        let mut answer = (self.status, XML_TYPE, body).into_response();
        if self.status == StatusCode::UNAUTHORIZED {
            let challenge = HeaderValue::from_static("Basic realm=\"calotype\"");
            answer.headers_mut().insert(header::WWW_AUTHENTICATE, challenge);
        }
        answer
    }
}

impl From<io::Error> for Refusal {
    /// Only the kind is told, as the text may have paths of this machine.
    fn from(error: io::Error) -> Self {
        match error.kind() {
            ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
                Refusal::new(StatusCode::INSUFFICIENT_STORAGE, "the album's disk is full")
            }
            kind => Refusal::unavailable(format!("the album's disk cannot be used now: {kind}")),
        }
    }
}
