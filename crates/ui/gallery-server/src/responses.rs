//! Builds the HTTP responses of the gallery's web server. Replies and failures have the form that `--json` prints, but a
//! reply has only the keys that `keys_for_browser` allows.

use std::convert::Infallible;

use axum::body::Body;
use axum::http::header::{self, HeaderValue};
use axum::http::{Response, StatusCode};
use axum::response::IntoResponse;
use futures_util::{Stream, stream};
use serde::Serialize;
use serde_json::{Map, Value};
use tokio::sync::{OwnedSemaphorePermit, mpsc};

use crate::wording::{plain_advice, plain_message, reword_all};
use cli::api::{
    Code, Detail, Failure, PageAnswer, PartlyDone as _, Reply, ReplyType, Result, keys_for_browser,
};
use cli::names::Spelling;
use cli::ui::json;

/// Hint of the failure for a wrong query. The page itself never sends one.
pub(crate) const QUERY_HINT: &str = "the page itself asks rightly";

pub(crate) type Answer = Response<Body>;

/// What a handler returns if it passes failures on with `?`.
pub(crate) type Outcome = Result<Answer, Failed>;

/// A failure that axum sends as its [`failure_response`].
pub(crate) struct Failed(Failure);

impl From<Failure> for Failed {
    fn from(failure: Failure) -> Self {
        Failed(failure)
    }
}

impl IntoResponse for Failed {
    fn into_response(self) -> Answer {
        failure_response(self.0)
    }
}

/// A response with a content type.
pub(crate) fn response(content_type: &'static str, body: Body) -> Answer {
    let mut answer = Response::new(body);
    answer.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
    answer
}

/// A failure, or the basic keys of a reply, as a response with the HTTP status that fits it.
pub(crate) fn json_response(answer: Result<impl ReplyType>) -> Answer {
    detailed_response(answer, Detail::Basic)
}

/// As [`json_response`], for a route whose browsers may know more.
pub(crate) fn detailed_response(answer: Result<impl ReplyType>, detail: Detail) -> Answer {
    line_response(answer.and_then(|reply| reply_line(Reply::new(reply), detail)))
}

/// The response for an object that is made for the page, and so has no key to withhold.
pub(crate) fn object_response(object: &impl Serialize) -> Answer {
    response("application/json", Body::from(page_line(object)))
}

/// The response for JSON that has no sentence of the node.
pub(crate) fn plain_json(value: &Value) -> Answer {
    response("application/json", Body::from(value.to_string()))
}

/// An object as a line of JSON, with its sentences worded for a browser.
fn page_line(object: &impl Serialize) -> String {
    let mut object = serde_json::to_value(object).expect("plain data has a JSON value");
    reword_all("", &mut object);
    json::to_line(&object)
}

/// The response for a line of JSON that [`reply_line`] has written.
pub(crate) fn line_response(line: Result<String>) -> Answer {
    line.map_or_else(failure_response, |line| response("application/json", Body::from(line)))
}

/// The response for a failure, with the HTTP status that fits it.
pub(crate) fn failure_response(failure: Failure) -> Answer {
    let mut response = response("application/json", Body::from(failure_line(&failure)));
    *response.status_mut() = status_of(failure.code);
    // For the gate of guests, which words some failures itself.
    response.extensions_mut().insert(failure.code);
    response
}

/// What arrives in a channel, as the body of a response. The permit is held until the response ends.
pub(crate) fn stream_with_permit<T>(
    mut parts: mpsc::Receiver<T>,
    permit: OwnedSemaphorePermit,
) -> impl Stream<Item = Result<T, Infallible>> {
    stream::poll_fn(move |context| {
        let _permit = &permit;
        parts.poll_recv(context).map(|part| part.map(Ok))
    })
}

/// Sets a header. Its text must be printable ASCII.
pub(crate) fn set_header(answer: &mut Answer, name: header::HeaderName, text: &str) {
    answer.headers_mut().extend(HeaderValue::from_str(text).map(|value| (name, value)));
}

/// What a browser gets of a reply, as a line of JSON.
pub(crate) fn reply_line(reply: Reply, detail: Detail) -> Result<String> {
    Ok(page_line(&keys_of(reply, detail)?))
}

/// A failure as a line of JSON, with what a browser gets of the reply about the part that was done.
pub(crate) fn failure_line(failure: &Failure) -> String {
    let done = failure.any_reply().and_then(|reply| keys_of(reply.clone(), Detail::Basic).ok());
    let (message, hint) = (plain_message(&failure.message), plain_advice(&failure.hint));
    json::with_failure(
        page_line(&done.unwrap_or_default()),
        &Failure { message, hint, ..failure.clone() },
        Spelling::Shell,
    )
}

fn keys_of(reply: Reply, detail: Detail) -> Result<Map<String, Value>> {
    match PageAnswer::from_reply(reply) {
        // The node has chosen these keys, since it knows the command and its sender.
        Ok(PageAnswer(keys)) => Ok(keys),
        Err(reply) => keys_for_browser(&reply, detail),
    }
}

fn status_of(code: Code) -> StatusCode {
    match code {
        Code::Usage => StatusCode::BAD_REQUEST,
        Code::Auth | Code::Denied => StatusCode::FORBIDDEN,
        Code::NotFound => StatusCode::NOT_FOUND,
        Code::Unreachable | Code::Busy => StatusCode::SERVICE_UNAVAILABLE,
        Code::Exists | Code::Ambiguous => StatusCode::CONFLICT,
        Code::NotAnImage | Code::TooLarge | Code::Damaged => StatusCode::UNPROCESSABLE_ENTITY,
        _ => StatusCode::INTERNAL_SERVER_ERROR,
    }
}

/// The response to a request whose query (the part after `?`) is wrong.
pub(crate) fn refuse_query(why: &str) -> Answer {
    failure_response(usage_failure(why))
}

/// The failure of a request that the page itself never sends.
pub(crate) fn usage_failure(why: &str) -> Failure {
    Failure::new(Code::Usage, why, QUERY_HINT)
}
