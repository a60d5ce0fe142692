//! Shows a refusal as a page in the browser's language. Programs and the gallery's own requests get it as plain text.
//!
//! The bare address and a used link get no cookie, so the server cannot tell there that a browser is paired. The phone of a person in
//! a household remembers its page, and a script leads it back. Only pages of the same address and port can read what it remembers.

use axum::body::{Body, to_bytes};
use axum::http::StatusCode;
use axum::http::header::{self, HeaderMap};

use crate::guard::{single_value, text_response};
use crate::responses::{Answer, response, set_header};
use cli::sharing::new_secret;

pub(crate) const SCRIPT_PATH: &str = "/back.js";
const SCRIPT: &str = r#"const path = localStorage.getItem("calotype.page-path");
if (location.pathname === "/" && /^\/\w+\/$/.test(path)) location.replace(path);
"#;
const TEXT_BYTES_MAX: usize = 4096;

pub(crate) fn script() -> Answer {
    response("text/javascript; charset=utf-8", Body::from(SCRIPT))
}

/// A refusal in plain text. The lines are texts of [`gallery_page::refusal`]: a heading, and then advice.
pub(crate) fn refuse(status: StatusCode, heading: &str, advice: &[&str]) -> Answer {
    let mut text = format!("{heading}\n");
    for line in advice {
        text.push_str(line);
        text.push('\n');
    }
    text_response(status, text)
}

/// How the sender of a request wants to be refused.
pub(crate) struct RefusalPage {
    /// Whether a browser is going to show the answer.
    is_wanted: bool,
    accepted_languages: String,
    script_path: Option<&'static str>,
}

impl RefusalPage {
    pub(crate) fn for_request(headers: &HeaderMap) -> Self {
        let accepted_types = single_value(headers, &header::ACCEPT).unwrap_or_default();
        let accepted_languages = single_value(headers, &header::ACCEPT_LANGUAGE).unwrap_or_default();

        RefusalPage {
            is_wanted: accepted_types.starts_with("text/html"),
            accepted_languages: accepted_languages.to_owned(),
            script_path: None,
        }
    }

    /// Adds the script that leads a phone back to its page. The entrance must serve [`SCRIPT_PATH`].
    pub(crate) fn leading_back(self) -> Self {
        RefusalPage { script_path: Some(SCRIPT_PATH), ..self }
    }

    /// Any answer but a refusal in plain text stays as it is. Call this after `guard::add_headers`, because the page needs its own
    /// content policy.
    pub(crate) async fn apply(self, answer: Answer) -> Answer {
        let kind = single_value(answer.headers(), &header::CONTENT_TYPE).unwrap_or_default();
        let is_refusal = answer.status().is_client_error() || answer.status().is_server_error();
        if !self.is_wanted || !is_refusal || !kind.starts_with("text/plain") {
            return answer;
        }

        let (head, body) = answer.into_parts();
        let bytes = to_bytes(body, TEXT_BYTES_MAX).await.unwrap_or_default();
        let text = String::from_utf8_lossy(&bytes);

        let nonce = new_secret();
        let html = gallery_page::refusal::html(&text, &self.accepted_languages, &nonce, self.script_path);
        let policy = format!(
            "default-src 'none'; script-src 'self'; style-src 'nonce-{nonce}'; img-src 'self'; base-uri 'none'; \
             form-action 'none'; frame-ancestors 'none'"
        );

        let mut answer = Answer::from_parts(head, Body::from(html));
        for name in [header::CONTENT_LENGTH, header::CONTENT_TYPE, header::CONTENT_SECURITY_POLICY] {
            answer.headers_mut().remove(name);
        }
        set_header(&mut answer, header::CONTENT_TYPE, "text/html; charset=utf-8");
        set_header(&mut answer, header::CONTENT_SECURITY_POLICY, &policy);
        answer
    }
}
