//! Builds the HTTP responses of the gallery's web server. Replies and failures are the same JSON that `--json` prints in the shell.

use axum::body::Body;
use axum::http::header::{self, HeaderValue};
use axum::http::{Response, StatusCode};

use commands::api::{Code, Failure, Reply, Result};
use commands::names::Spelling;
use commands::ui::json;

/// Hint of the failure for a wrong query. The page itself never sends one.
pub const QUERY_HINT: &str = "the page itself asks rightly";

pub type Answer = Response<Body>;

/// A response with a content type.
pub fn response(content_type: &'static str, body: Body) -> Answer {
    let mut answer = Response::new(body);
    answer.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
    answer
}

/// A reply or a failure as a response, with the HTTP status that fits it.
pub fn json_response(answer: Result<Reply>) -> Answer {
    let mut response = response("application/json", Body::from(json_text(&answer)));
    *response.status_mut() = answer.map_or_else(|failure| status_of(failure.code), |_| StatusCode::OK);
    response
}

/// The response of a handler that may fail.
pub fn or_failure(answer: Result<Answer>) -> Answer {
    answer.unwrap_or_else(|failure| json_response(Err(failure)))
}

/// Sets a header. Its text must be printable ASCII.
pub fn set_header(answer: &mut Answer, name: header::HeaderName, text: &str) {
    answer.headers_mut().extend(HeaderValue::from_str(text).map(|value| (name, value)));
}

/// The answer as `--json` prints it.
pub fn json_text(answer: &Result<Reply>) -> String {
    match answer {
        Ok(reply) => reply.json(),
        Err(failure) => json::failure(failure, Spelling::Shell),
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
pub fn refuse_query(why: &str) -> Answer {
    json_response(Err(Failure::new(Code::Usage, why, QUERY_HINT)))
}
