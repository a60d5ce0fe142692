//! Requests without credentials, as a visitor's browser sends them. No redirect is followed.

use std::time::{Duration, UNIX_EPOCH};

use http_body_util::{BodyExt as _, Full, Limited};
use hyper::{HeaderMap, Request, StatusCode};
use messages::{Code, Failure};
use remote::Bytes;
use remote::http::{self, Http, header};

use crate::Result;

/// Long enough for one piece on a slow line.
const WAIT: Duration = Duration::from_secs(60);
const BODY_BYTES_MAX: usize = 16 << 10;

pub(crate) struct Visitor {
    client: Http,
}

pub(crate) struct Response {
    pub status: StatusCode,
    pub headers: HeaderMap,
    /// Empty if it is long.
    pub body: Bytes,
}

impl Response {
    /// The server's clock, in seconds since 1970.
    pub(crate) fn date(&self) -> Option<u64> {
        let date = httpdate::parse_http_date(header(&self.headers, "date")?).ok()?;
        Some(date.duration_since(UNIX_EPOCH).ok()?.as_secs())
    }
}

impl Visitor {
    /// A visitor of any address. The system's certificates are read only when a connection needs them.
    pub(crate) fn new() -> Self {
        Visitor { client: http::system_client() }
    }

    /// An answer of any status is a success here.
    pub(crate) async fn send(
        &self,
        method: &str,
        url: &str,
        headers: &[(&str, &str)],
        body: Bytes,
    ) -> Result<Response> {
        let mut request = Request::builder().method(method).uri(url).header("user-agent", "calotype");
        for (name, value) in headers {
            request = request.header(*name, *value);
        }

        // The query is left out of messages, as it may hold a signature.
        let shown = url.split('?').next().unwrap_or_default();
        let no_answer = |why: String| {
            Failure::new(Code::Unreachable, format!("{shown} {why}"), "check the address, and its web server")
        };
        let request =
            request.body(Full::new(body)).map_err(|error| no_answer(format!("cannot be asked: {error}")))?;

        let exchange = async {
            let response = self.client.request(request).await;
            let response = response
                .map_err(|error| no_answer(format!("does not answer: {}", http::first_cause(&error))))?;

            let (head, body) = response.into_parts();
            let body = Limited::new(body, BODY_BYTES_MAX).collect().await.map(|body| body.to_bytes());
            Ok(Response { status: head.status, headers: head.headers, body: body.unwrap_or_default() })
        };
        tokio::time::timeout(WAIT, exchange)
            .await
            .map_err(|_| no_answer("does not answer in time".to_owned()))?
    }
}
