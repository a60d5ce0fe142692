//! Turns failures into HTTP answers, so that a route only needs to return an [`Error`]. The status follows from the
//! failure's code. The body is `{"error": {"code", "message", "hint"}}`.

use axum::Json;
use axum::http::StatusCode;
use axum::http::header::{self, HeaderValue};
use axum::response::{IntoResponse, Response};
use messages::Code;
use serde_json::json;

use crate::error::{self, Error};

impl IntoResponse for Error {
    fn into_response(self) -> Response {
        let failure = self.0;
        let status = match failure.code {
            Code::Usage | Code::Ambiguous => StatusCode::BAD_REQUEST,
            Code::Auth => StatusCode::UNAUTHORIZED,
            Code::Denied => StatusCode::FORBIDDEN,
            Code::NotFound => StatusCode::NOT_FOUND,
            Code::Exists => StatusCode::CONFLICT,
            Code::TooLarge => StatusCode::PAYLOAD_TOO_LARGE,
            Code::NotAnImage => StatusCode::UNSUPPORTED_MEDIA_TYPE,
            Code::Damaged => StatusCode::UNPROCESSABLE_ENTITY,
            Code::DiskFull => StatusCode::INSUFFICIENT_STORAGE,
            Code::Busy if failure.retry_after_ms.is_some() => StatusCode::TOO_MANY_REQUESTS,
            Code::Busy | Code::Unreachable => StatusCode::SERVICE_UNAVAILABLE,
            Code::Partial | Code::Internal => StatusCode::INTERNAL_SERVER_ERROR,
        };
        if status == StatusCode::INTERNAL_SERVER_ERROR {
            tracing::error!("{failure}");
        }
        let error = json!({ "code": failure.code, "message": failure.message, "hint": failure.hint });
        let mut answer = (status, Json(json!({ "error": error }))).into_response();
        if failure.code == Code::Auth {
            // RFC 9110, 15.5.2.
            answer
                .headers_mut()
                .insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer realm=\"calotype-lab\""));
        }
        if failure.code == Code::Busy {
            let seconds = failure.retry_after_ms.map_or(1, |ms| ms.div_ceil(1_000));
            answer.headers_mut().insert(header::RETRY_AFTER, HeaderValue::from(seconds));
        }
        answer
    }
}

/// How much is read of a text that [`refusal_as_json`] converts, in bytes.
const REFUSAL_BYTES_MAX: usize = 4_096;

/// axum refuses some requests by itself, in plain text: a query without a required field, for example. This converts such answers
/// to the JSON of all other failures.
pub(crate) async fn refusal_as_json(answer: Response) -> Response {
    let content_type = answer.headers().get(header::CONTENT_TYPE);
    let is_plain_text = content_type.is_some_and(|value| value.as_bytes().starts_with(b"text/plain"));
    if !answer.status().is_client_error() || !is_plain_text {
        return answer;
    }
    let (parts, body) = answer.into_parts();
    let text = axum::body::to_bytes(body, REFUSAL_BYTES_MAX).await.unwrap_or_default();
    let error =
        error::new(Code::Usage, String::from_utf8_lossy(&text), "/openapi.json describes all requests");
    (parts.status, error).into_response()
}
