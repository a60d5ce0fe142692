//! The checks that each request to the gallery passes, whoever sends it, and the headers of each response. Anybody on this machine
//! can reach its ports, and so can other websites, through the user's browser.
//!
//! Four random secrets protect the user's page. `pairing` checks them; `guests` has its own.
//!
//! | secret | how the browser gets it | what it is for |
//! |---|---|---|
//! | token | in the link that the command prints | pairs one browser, once |
//! | cookie | in the answer to the link | proves on every later request that this is that browser |
//! | path prefix | in the answer to the link | keeps the cookie from other servers on this machine |
//! | word | the page asks for it | proves that a change (a `POST`) comes from the page itself |

use std::sync::Arc;

use axum::body::Body;
use axum::extract::Request;
use axum::http::header::{self, HeaderMap, HeaderName, HeaderValue};
use axum::http::{Method, Response, StatusCode};

use crate::entrances::{Guesses, Records};
use crate::limits::{WRONG_COOKIES_MAX, WRONG_LINKS_MAX};
use cli::sharing::{Entrance, Record, secret_hash};

/// The page's content security policy: it may only load its own files from this server.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob:; \
                      media-src 'self' blob:; connect-src 'self'; manifest-src 'self'; base-uri 'none'; \
                      form-action 'none'; frame-ancestors 'none'";
/// Header that carries the page's secret word, which it learns from `api/me`. Before a browser sends such a header for another
/// website, it asks this server for permission, and gets none.
const WORD: HeaderName = HeaderName::from_static("calotype-word");
/// Content types of a request that changes something. A form on another website can be sent without permission, but with
/// neither of these types.
const CHANGE_TYPES: [&str; 2] = ["application/json", "application/octet-stream"];

/// What the server needs to tell who may come in.
pub(crate) struct Guard {
    pub records: Arc<Records>,
    pub link_guesses: Guesses,
    pub cookie_guesses: Guesses,
    path: String,
    /// The word that the page sends with its changes. Only the page can read the answer that contains it.
    pub word: String,
}

impl Guard {
    pub(crate) fn new(records: Arc<Records>, record: &Record) -> Self {
        Guard {
            records,
            link_guesses: Guesses::new(WRONG_LINKS_MAX),
            cookie_guesses: Guesses::new(WRONG_COOKIES_MAX),
            path: record.path.clone(),
            word: record.word.clone(),
        }
    }

    /// The first part of all the page's paths, with its slashes: `/…/`. Only a paired browser learns it.
    pub(crate) fn path_prefix(&self) -> String {
        format!("/{}/", self.path)
    }
}

/// Where browsers find the server.
pub(crate) struct Site<'a> {
    origin: &'a str,
    host: &'a str,
}

impl<'a> Site<'a> {
    /// `url` is written as browsers write it, and may have a path.
    pub(crate) fn at(url: &'a str) -> Self {
        let host_begins = url.find("://").map_or(0, |at| at + "://".len());
        let origin = &url[..url[host_begins..].find('/').map_or(url.len(), |at| host_begins + at)];
        Site { origin, host: &origin[host_begins..] }
    }

    pub(crate) fn origin(&self) -> &str {
        self.origin
    }

    pub(crate) fn refuse_other_host(&self, request: &Request) -> Option<Response<Body>> {
        let headers = request.headers();
        // Another website may point its own name to 127.0.0.1 (DNS rebinding). Such requests have that name in `Host`.
        let authority = request.uri().authority().map(|authority| authority.as_str());
        if single_value(headers, &header::HOST) != Some(self.host)
            || authority.is_some_and(|authority| authority != self.host)
        {
            let why = format!("This page is at {}/ and answers to no other name.\n", self.origin());
            return Some(text_response(StatusCode::MISDIRECTED_REQUEST, why));
        }
        None
    }

    /// The refusal of a request for another host, by an unknown method, or from another website.
    pub(crate) fn refuse_foreign(&self, request: &Request) -> Option<Response<Body>> {
        if let Some(refusal) = self.refuse_other_host(request) {
            return Some(refusal);
        }
        let headers = request.headers();
        let is_root = request.uri().path() == "/";
        let is_change = *request.method() == Method::POST && !is_root;
        if !is_change && !matches!(*request.method(), Method::GET | Method::HEAD) {
            let allowed = if is_root { "GET, HEAD" } else { "GET, HEAD, POST" };
            let why = format!("This address takes only these methods: {allowed}.\n");
            let mut answer = text_response(StatusCode::METHOD_NOT_ALLOWED, why);
            answer.headers_mut().insert(header::ALLOW, HeaderValue::from_static(allowed));
            return Some(answer);
        }
        // If a browser names the page that sends the request, it must be this one.
        let mut origins = headers.get_all(header::ORIGIN).iter();
        origins.any(|it| it.as_bytes() != self.origin().as_bytes()).then(not_for_other_pages)
    }

    /// The refusal of a request that neither the page itself has sent nor the user has typed.
    pub(crate) fn refuse_other_pages(&self, request: &Request, word: &str) -> Option<Response<Body>> {
        let headers = request.headers();
        // Browsers say here from where a request comes: from this page, or from no page at all if the user typed the address.
        let is_own_site = |it: &HeaderValue| matches!(it.as_bytes(), b"same-origin" | b"none");
        if !headers.get_all("sec-fetch-site").iter().all(is_own_site) {
            return Some(not_for_other_pages());
        }
        let why = "Only the page itself changes anything.\n";
        (*request.method() == Method::POST && !self.is_from_page(headers, word))
            .then(|| text_response(StatusCode::FORBIDDEN, why.to_owned()))
    }

    /// Whether the page itself sent this change: it has the page's origin, its word, and a content type that no form can send.
    fn is_from_page(&self, headers: &HeaderMap, word: &str) -> bool {
        single_value(headers, &header::ORIGIN) == Some(self.origin())
            && single_value(headers, &WORD).is_some_and(|sent| secret_hash(sent) == secret_hash(word))
            && single_value(headers, &header::CONTENT_TYPE).is_some_and(|kind| CHANGE_TYPES.contains(&kind))
    }
}

/// The origin of an entrance by the home's local name, if a request asks for that.
pub(crate) fn named_origin(record: &Record, entrance: Entrance, request: &Request) -> Option<String> {
    record.named_origin(entrance).filter(|origin| Site::at(origin).refuse_other_host(request).is_none())
}

pub(crate) fn not_for_other_pages() -> Response<Body> {
    text_response(StatusCode::FORBIDDEN, "This is not for other pages.\n".to_owned())
}

/// The value of a header, if the request has it exactly once.
pub(crate) fn single_value<'a>(headers: &'a HeaderMap, name: &HeaderName) -> Option<&'a str> {
    let mut values = headers.get_all(name).iter();
    let first = values.next()?.to_str().ok()?;
    values.next().is_none().then_some(first)
}

pub(crate) fn text_response(status: StatusCode, text: String) -> Response<Body> {
    let mut answer = Response::new(Body::from(text));
    *answer.status_mut() = status;
    let kind = HeaderValue::from_static("text/plain; charset=utf-8");
    answer.headers_mut().insert(header::CONTENT_TYPE, kind);
    answer
}

/// Adds the headers that every response has.
pub(crate) fn add_headers(answer: &mut Response<Body>) {
    let headers = answer.headers_mut();
    let fixed_headers = [
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::X_FRAME_OPTIONS, "DENY"),
        (header::REFERRER_POLICY, "no-referrer"),
        (HeaderName::from_static("cross-origin-resource-policy"), "same-origin"),
        (HeaderName::from_static("cross-origin-opener-policy"), "same-origin"),
    ];
    for (name, value) in fixed_headers {
        headers.insert(name, HeaderValue::from_static(value));
    }
    headers.entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
}
