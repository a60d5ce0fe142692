//! Finds out who sends a request. A route that takes [`Account`] or [`AccountOrLocal`] as an argument runs only if that
//! succeeds.
//!
//! Usually a request has a token from a login: in its Authorization header, or in the web page's cookie. Some things are
//! allowed without a token, but only from the service's own machine, and not with `--trust-local=no` ([`is_trusted`]).

use std::net::SocketAddr;

use axum::extract::{ConnectInfo, FromRequestParts};
use axum::http::header::{self, HeaderMap};
use axum::http::request::Parts;
use axum::http::{Extensions, Method};
use messages::Code;

use super::percent_encode;
use crate::accounts::Purpose;
use crate::error::{self, Error, Result};
use crate::state::Lab;

/// The cookie with the token of a browser, which all its tabs share.
pub(crate) const COOKIE: &str = "calotype-lab";
/// In this header the page names the account that it shows, percent-encoded.
const PAGE_USER: &str = "calotype-user";

/// The account that sends a request, by its token.
pub(crate) struct Account(pub String);

impl FromRequestParts<Lab> for Account {
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, lab: &Lab) -> Result<Account> {
        let account = lab.account_of(token_of(&parts.method, &parts.headers)?, Purpose::Pictures).await?;

        // Another tab may have logged in since the page was loaded. What the page holds must not get into that account.
        if parts.headers.get(PAGE_USER).is_some_and(|user| user != percent_encode(&account).as_str()) {
            return Err(error::new(Code::Auth, "somebody else has logged in", "load the page again"));
        }
        Ok(Account(account))
    }
}

/// The token of a request. A browser also sends the cookie for pages at other ports of this host, but lets only the service's own
/// page add a header. So the cookie changes nothing without [`PAGE_USER`].
pub(crate) fn token_of<'a>(method: &Method, headers: &'a HeaderMap) -> Result<&'a str> {
    let takes_cookie = [Method::GET, Method::HEAD].contains(method) || headers.contains_key(PAGE_USER);
    bearer(headers).or(token_in_cookie(headers).filter(|_| takes_cookie)).ok_or_else(no_token)
}

/// The account that sends a request about songs. Requests without a token are accepted from this machine, as these routes
/// imitate an older service whose clients know no login. All of them share one account. Nobody can log in to it, since its
/// name is not allowed.
pub(crate) struct AccountOrLocal(pub String);

/// The name of the account for requests without a token.
const LOCAL_ACCOUNT: &str = "(this machine)";

impl FromRequestParts<Lab> for AccountOrLocal {
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, lab: &Lab) -> Result<AccountOrLocal> {
        match Account::from_request_parts(parts, lab).await {
            Ok(Account(account)) => Ok(AccountOrLocal(account)),
            // With a token, say what is wrong with it instead of going on without.
            Err(error) if bearer(&parts.headers).is_some() => Err(error),
            Err(_) if is_trusted(&parts.extensions, &parts.headers) && !is_from_web_page(&parts.headers) => {
                Ok(AccountOrLocal(LOCAL_ACCOUNT.into()))
            }
            Err(error) => Err(error),
        }
    }
}

/// Whether a web page sends this request. Any page on the internet can make its visitor's browser send requests to this machine,
/// so pages need a token.
pub(crate) fn is_from_web_page(headers: &HeaderMap) -> bool {
    // Browsers send `none` if no page is the cause, but a typed address, for example.
    let fetch_site = headers.get("sec-fetch-site").map(|site| site.as_bytes());
    headers.contains_key(header::ORIGIN) || fetch_site.is_some_and(|site| site != b"none")
}

fn no_token() -> Error {
    error::new(
        Code::Auth,
        "this request needs a token",
        "POST /login with name and password gives one; send it as Authorization: Bearer TOKEN",
    )
}

/// `headers::Cookie` would lose all that follows a stray quote in another server's cookie, and `HeaderValue::to_str` a whole line for
/// one letter beyond ASCII.
pub(crate) fn token_in_cookie(headers: &HeaderMap) -> Option<&str> {
    let lines = headers.get_all(axum::http::header::COOKIE).iter();
    let mut pairs = lines.flat_map(|line| line.as_bytes().split(|byte| *byte == b';'));

    pairs.find_map(|pair| str::from_utf8(pair).ok()?.trim().strip_prefix(COOKIE)?.strip_prefix('='))
}

/// The token in the Authorization header.
pub(crate) fn bearer(headers: &HeaderMap) -> Option<&str> {
    credentials(headers, "bearer")
}

/// What follows this scheme in the Authorization header.
pub(super) fn credentials<'a>(headers: &'a HeaderMap, scheme: &str) -> Option<&'a str> {
    let (sent_scheme, rest) = headers.get(header::AUTHORIZATION)?.to_str().ok()?.trim().split_once(' ')?;
    sent_scheme.eq_ignore_ascii_case(scheme).then(|| rest.trim())
}

/// Whether requests from this machine may do some things without a token: the option `--trust-local`.
#[derive(Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum TrustLocal {
    #[value(alias = "true")]
    Yes,
    #[value(alias = "false")]
    No,
}

/// Whether a request needs no token where one from this machine needs none. Only [`TrustLocal::No`] keeps out all who come through
/// a proxy: nginx by default adds no header, and puts the service's own address into Host.
pub(crate) fn is_trusted(extensions: &Extensions, headers: &HeaderMap) -> bool {
    extensions.get() == Some(&TrustLocal::Yes) && is_local(extensions, headers)
}

/// Whether a request seems to come from this machine, not through a proxy on it. The Host header must name this machine: otherwise a
/// foreign web page whose own domain name points to 127.0.0.1 could ask through its visitor's browser.
fn is_local(extensions: &Extensions, headers: &HeaderMap) -> bool {
    // A service that listens on `[::]` sees 127.0.0.1 as `::ffff:127.0.0.1`.
    let is_loopback = extensions
        .get()
        .is_some_and(|ConnectInfo(from): &ConnectInfo<SocketAddr>| from.ip().to_canonical().is_loopback());
    let is_forwarded =
        ["forwarded", "x-forwarded-for", "x-real-ip"].iter().any(|name| headers.contains_key(*name));
    let host = headers.get(header::HOST).and_then(|host| host.to_str().ok()).unwrap_or("localhost");
    let host_name =
        host.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok()).map_or(host, |(name, _)| name);
    is_loopback && !is_forwarded && ["localhost", "127.0.0.1", "[::1]"].contains(&host_name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_foreign_cookie_with_an_accent_does_not_hide_the_token() {
        let line = header::HeaderValue::from_bytes(format!("name=Jürgen; {COOKIE}=abc").as_bytes()).unwrap();
        let headers = HeaderMap::from_iter([(header::COOKIE, line)]);

        assert_eq!(token_in_cookie(&headers), Some("abc"));
    }

    #[test]
    fn this_machine_is_known_by_each_of_its_addresses() {
        let is_local_from = |client: &str| {
            let mut extensions = Extensions::new();
            extensions.insert(ConnectInfo(client.parse::<SocketAddr>().unwrap()));
            is_local(&extensions, &HeaderMap::new())
        };
        for client in ["127.0.0.1:9", "[::1]:9", "[::ffff:127.0.0.1]:9"] {
            assert!(is_local_from(client), "{client}");
        }
        for client in ["192.168.1.5:9", "[::ffff:192.168.1.5]:9"] {
            assert!(!is_local_from(client), "{client}");
        }
    }
}
