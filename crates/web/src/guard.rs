//! Decides which requests the web server of `calotype gallery` answers. Anybody on this machine can reach its port, and so can other
//! websites, through the user's browser. The page belongs to the one browser that opened its link, and to no other website.
//!
//! The server calls [`Guard::check`] before each request and [`add_headers`] on each response. Four random secrets protect the page:
//!
//! | secret | how the browser gets it | what it is for |
//! |---|---|---|
//! | token | in the link that the command prints | opens the link, once |
//! | cookie | in the answer to the link | proves on every later request that this is that browser |
//! | path prefix | in the answer to the link | keeps the cookie from other servers on this machine |
//! | word | the page asks for it | proves that a change (a `POST`) comes from the page itself |

use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};

use axum::body::Body;
use axum::http::header::{self, HeaderMap, HeaderName, HeaderValue};
use axum::http::{Method, Request, Response, StatusCode};
use rand::RngCore as _;
use tokio::sync::Notify;

/// The page's content security policy: it may only load its own files from this server.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob:; \
                      media-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
/// The cookie's name. A cookie holds for all ports of a machine, so it is limited to the page's secret path. Other servers on
/// this machine do not get it.
const COOKIE: &str = "calotype";
/// Header that carries the page's secret word, which it learns from `api/me`. Before a browser sends such a header for another
/// website, it asks this server for permission, and gets none.
const WORD: HeaderName = HeaderName::from_static("calotype-word");
/// Content types of a request that changes something. A form on another website can be sent without permission, but with
/// neither of these types.
const CHANGE_TYPES: [&str; 2] = ["application/json", "application/octet-stream"];
/// The last sentence of refusals that a new link would mend.
const NEW_LINK: &str = "For a new link end `calotype gallery` with Ctrl-C and start it again.\n";

/// The secrets of one run of the gallery, and the address that it answers to.
pub struct Guard {
    /// `http` for this machine, `https` for a phone.
    scheme: &'static str,
    /// Address and port, as browsers write them in the `Host` header.
    host: String,
    /// First part of all the page's paths. It is secret: only a browser that opens the link learns it.
    path_prefix: String,
    /// Value of the cookie that the browser gets when it opens the link.
    cookie: String,
    /// The secret in the link.
    token: String,
    /// What every request that changes something must have in its header [`WORD`].
    word: String,
    /// Whether the link was opened. It works only once.
    link_used: AtomicBool,
    link_opened: Notify,
}

/// What to do with a request.
#[derive(Debug)]
pub enum Verdict {
    /// Pass it on to the gallery's routes.
    Allow,
    /// Send this instead: a refusal, or the answer to the link.
    Answer(Response<Body>),
}

/// A new secret: 128 random bits in hex.
fn new_secret() -> String {
    let mut bytes = [0; 16];
    rand::rngs::OsRng.fill_bytes(&mut bytes);
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Compares secrets. It compares their hashes, so the time it takes does not reveal where they differ.
fn equal_secrets(a: &str, b: &str) -> bool {
    blake3::hash(a.as_bytes()) == blake3::hash(b.as_bytes())
}

impl Guard {
    /// A guard for the listener at this address. `uses_tls` says whether its connections use TLS.
    pub fn new(address: SocketAddr, uses_tls: bool) -> Self {
        let (scheme, default_port) = if uses_tls { ("https", 443) } else { ("http", 80) };
        // Browsers leave out the default port.
        let with_port = address.to_string();
        let host = with_port.strip_suffix(&format!(":{default_port}")).unwrap_or(&with_port).to_owned();
        Guard {
            scheme,
            host,
            path_prefix: new_secret(),
            cookie: new_secret(),
            token: new_secret(),
            word: new_secret(),
            link_used: AtomicBool::new(false),
            link_opened: Notify::new(),
        }
    }

    /// The link that lets a browser in.
    pub fn url(&self) -> String {
        format!("{}/?token={}", self.origin(), self.token)
    }

    /// The first part of all the page's paths, with its slashes: `/…/`.
    pub fn path_prefix(&self) -> String {
        format!("/{}/", self.path_prefix)
    }

    /// Completes when a browser has opened the link.
    pub async fn wait_for_opened_link(&self) {
        self.link_opened.notified().await;
    }

    /// The word that the page sends with its changes. Only the page can read the answer that contains it.
    pub fn word(&self) -> &str {
        &self.word
    }

    /// Decides about a request. Requests to `/` are answered here, as they only open the link. All others need the secret
    /// path too, since the router knows no route outside it.
    pub fn check<B>(&self, request: &Request<B>) -> Verdict {
        let headers = request.headers();
        // Another website may point its own name to 127.0.0.1 (DNS rebinding). Such requests have that name in `Host`.
        let authority = request.uri().authority().map(|authority| authority.as_str());
        if single_value(headers, &header::HOST) != Some(self.host.as_str())
            || authority.is_some_and(|authority| authority != self.host)
        {
            let why = format!("This page is at {}/ and answers to no other name.\n", self.origin());
            return refuse(StatusCode::MISDIRECTED_REQUEST, why);
        }
        let is_link = request.uri().path() == "/";
        let is_change = *request.method() == Method::POST && !is_link;
        if !is_change && !matches!(*request.method(), Method::GET | Method::HEAD) {
            let allowed = if is_link { "GET, HEAD" } else { "GET, HEAD, POST" };
            let why = format!("This address takes only these methods: {allowed}.\n");
            let mut answer = text_response(StatusCode::METHOD_NOT_ALLOWED, why);
            answer.headers_mut().insert(header::ALLOW, HeaderValue::from_static(allowed));
            return Verdict::Answer(answer);
        }
        // If a browser names the page that sends the request, it must be this one.
        if headers.get_all(header::ORIGIN).iter().any(|it| it.as_bytes() != self.origin().as_bytes()) {
            return refuse(StatusCode::FORBIDDEN, "This is not for other pages.\n".to_owned());
        }
        if is_link {
            return Verdict::Answer(self.open_link(request));
        }
        if !self.has_cookie(headers) {
            let why = format!(
                "This page is for the browser that opened the link of `calotype gallery`. {NEW_LINK}"
            );
            return refuse(StatusCode::FORBIDDEN, why);
        }
        // Browsers say here from where a request comes: from this page, or from no page at all if the user typed the address.
        let is_own_site = |it: &HeaderValue| matches!(it.as_bytes(), b"same-origin" | b"none");
        if !headers.get_all("sec-fetch-site").iter().all(is_own_site) {
            return refuse(StatusCode::FORBIDDEN, "This is not for other pages.\n".to_owned());
        }
        if is_change && !self.is_from_page(headers) {
            return refuse(StatusCode::FORBIDDEN, "Only the page itself changes anything.\n".to_owned());
        }
        Verdict::Allow
    }

    /// Whether the page itself sent this change: it has the page's origin, its word, and a content type that no form can send.
    fn is_from_page(&self, headers: &HeaderMap) -> bool {
        single_value(headers, &header::ORIGIN) == Some(self.origin().as_str())
            && single_value(headers, &WORD).is_some_and(|word| equal_secrets(word, &self.word))
            && single_value(headers, &header::CONTENT_TYPE).is_some_and(|kind| CHANGE_TYPES.contains(&kind))
    }

    fn origin(&self) -> String {
        format!("{}://{}", self.scheme, self.host)
    }

    /// Whether the request has the cookie of the browser that opened the link.
    fn has_cookie(&self, headers: &HeaderMap) -> bool {
        let lines = headers.get_all(header::COOKIE).iter();
        let mut values = lines
            .filter_map(|line| line.to_str().ok())
            .flat_map(|line| line.split(';'))
            .filter_map(|pair| pair.trim().split_once('='))
            .filter(|(name, _)| *name == COOKIE);
        values.any(|(_, value)| equal_secrets(value, &self.cookie))
    }

    /// Answers who opens the link: the first browser gets the cookie and is sent to the page.
    fn open_link<B>(&self, request: &Request<B>) -> Response<Body> {
        let query = request.uri().query().unwrap_or_default();
        let token = query.split('&').find_map(|pair| pair.strip_prefix("token="));
        if !token.is_some_and(|token| equal_secrets(token, &self.token)) {
            let why = format!("This page needs the link that `calotype gallery` printed. {NEW_LINK}");
            return text_response(StatusCode::FORBIDDEN, why);
        }
        if *request.method() == Method::HEAD {
            // A program that only checks where the link leads must not use it up.
            return text_response(StatusCode::OK, String::new());
        }
        if self.link_used.swap(true, Ordering::AcqRel) {
            // The answer does not name the page's path: others may have seen the link, and the path protects the cookie.
            let why = format!(
                "This link was used already. The browser that used it has the page in its history.\n{NEW_LINK}"
            );
            return text_response(StatusCode::GONE, why);
        }
        self.link_opened.notify_one();
        let path_prefix = self.path_prefix();
        // The page forwards by `refresh`, not by a redirect: if the link stood on another website, the browser would leave out
        // a `SameSite=Strict` cookie after a redirect.
        let page = format!(
            "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><meta http-equiv=\"refresh\" content=\"0;url={path_prefix}\">\
             <link rel=\"icon\" href=\"{path_prefix}icon.svg\"><title>calotype</title><p><a href=\"{path_prefix}\">The gallery</a></html>\n"
        );
        let mut answer = text_response(StatusCode::OK, page);
        let html = HeaderValue::from_static("text/html; charset=utf-8");
        answer.headers_mut().insert(header::CONTENT_TYPE, html);
        let secure_flag = if self.scheme == "https" { "; Secure" } else { "" };
        let cookie =
            format!("{COOKIE}={}; Path={path_prefix}; HttpOnly; SameSite=Strict{secure_flag}", self.cookie);
        if let Ok(cookie) = HeaderValue::from_str(&cookie) {
            answer.headers_mut().insert(header::SET_COOKIE, cookie);
        }
        answer
    }
}

/// The value of a header, if the request has it exactly once.
fn single_value<'a>(headers: &'a HeaderMap, name: &HeaderName) -> Option<&'a str> {
    let mut values = headers.get_all(name).iter();
    let first = values.next()?.to_str().ok()?;
    values.next().is_none().then_some(first)
}

pub fn text_response(status: StatusCode, text: String) -> Response<Body> {
    let mut answer = Response::new(Body::from(text));
    *answer.status_mut() = status;
    let kind = HeaderValue::from_static("text/plain; charset=utf-8");
    answer.headers_mut().insert(header::CONTENT_TYPE, kind);
    answer
}

fn refuse(status: StatusCode, why: String) -> Verdict {
    Verdict::Answer(text_response(status, why))
}

/// Adds the headers that every response has.
pub fn add_headers(answer: &mut Response<Body>) {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_is_written_as_browsers_write_it() {
        let origin = |address: &str, uses_tls| Guard::new(address.parse().unwrap(), uses_tls).origin();
        assert_eq!(origin("127.0.0.1:80", false), "http://127.0.0.1");
        assert_eq!(origin("127.0.0.1:8080", false), "http://127.0.0.1:8080");
        assert_eq!(origin("[2001:db8::1]:443", true), "https://[2001:db8::1]");
        assert_eq!(origin("[2001:db8::1]:80", true), "https://[2001:db8::1]:80");
    }
}
