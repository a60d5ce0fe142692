//! Shows a refusal as a page, since phones show plain text too small to read.
//!
//! The bare address and a used link get no cookie, so the server cannot tell there that a browser is paired. The phone of a person in
//! a household remembers its page, and a script leads it back. Only pages of the same address and port can read what it remembers.

use axum::body::{Body, to_bytes};
use axum::http::header::{self, HeaderMap, HeaderValue};

use crate::guard::single_value;
use crate::responses::{Answer, response};

pub const SCRIPT_PATH: &str = "/back.js";
const SCRIPT: &str = r#"const path = localStorage.getItem("calotype.page-path");
if (location.pathname === "/" && /^\/\w+\/$/.test(path)) location.replace(path);
"#;
const TEXT_BYTES_MAX: usize = 4096;

pub fn script() -> Answer {
    response("text/javascript; charset=utf-8", Body::from(SCRIPT))
}

/// Whether a browser is going to show the answer to a request with these headers.
pub fn is_wanted(headers: &HeaderMap) -> bool {
    single_value(headers, &header::ACCEPT).is_some_and(|accepted| accepted.starts_with("text/html"))
}

/// Any answer but a refusal in plain text stays as it is.
pub async fn of(answer: Answer) -> Answer {
    let kind = single_value(answer.headers(), &header::CONTENT_TYPE).unwrap_or_default();
    if !answer.status().is_client_error() || !kind.starts_with("text/plain") {
        return answer;
    }

    let (mut head, body) = answer.into_parts();
    let bytes = to_bytes(body, TEXT_BYTES_MAX).await.unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes).replace('&', "&amp;").replace('<', "&lt;");
    let paragraphs = text.trim_end().replace('\n', "<p>");

    let page = format!(
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\
         <meta name=\"color-scheme\" content=\"light dark\"><title>calotype</title>\
         <script src=\"{SCRIPT_PATH}\"></script><main><h1>calotype</h1><p>{paragraphs}</main></html>\n"
    );
    head.headers.remove(header::CONTENT_LENGTH);
    head.headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8"));
    Answer::from_parts(head, Body::from(page))
}
