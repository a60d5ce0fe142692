//! The HTTP client. It keeps connections for the next requests, follows no redirect, and sends HTTPS through the proxy that the
//! environment names.

use std::error::Error;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::{Duration, SystemTime};
use std::{fmt, vec};

use http_body_util::Full;
use hyper::body::{Body, Bytes};
use hyper::{HeaderMap, Uri};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::connect::{HttpConnector, dns::Name, proxy::Tunnel};
use hyper_util::client::{legacy, proxy::matcher::Matcher};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use platform::surroundings::text_variable;
use serde::{Deserialize, Serialize};
use tokio::net::TcpStream;
use tower_service::Service;

/// How long a server may take to accept a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// How long an unused connection is kept. The job service closes one after 30 s.
pub(crate) const IDLE_TIMEOUT: Duration = Duration::from_secs(10);

type AnyError = Box<dyn Error + Send + Sync>;
type Pending<T> = Pin<Box<dyn Future<Output = Result<T, AnyError>> + Send>>;

/// Sends requests by HTTP and HTTPS.
pub type Http<B = Full<Bytes>> = legacy::Client<HttpsConnector<Connector>, B>;

/// Makes a client that accepts servers whose certificates come from the `trusted` ones, and uses this process's proxy.
pub fn client(trusted: trust::Certificates) -> Http {
    Connector::new(&Proxy::own()).client(trusted)
}

/// Makes a client that accepts the servers that this computer trusts, and uses this process's proxy.
pub fn system_client() -> Http {
    Connector::new(&Proxy::own()).system_client()
}

/// It does not repeat the value, which may have a password.
pub(crate) const UNREADABLE_PROXY: &str = "HTTPS_PROXY cannot be read: write http://USER:PASSWORD@HOST:PORT, with signs such as \\ and # as %5C and %23";

/// Which servers a connector accepts.
#[derive(Clone, PartialEq)]
pub(crate) enum Trusted {
    /// Those that this computer trusts, and the one with this certificate.
    System(Option<trust::Fingerprint>),
    Only(trust::Certificates),
}

/// The values of `HTTPS_PROXY` and `NO_PROXY`. The default is no proxy.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proxy {
    /// `http://USER:PASSWORD@HOST:PORT`, or empty.
    pub url: String,
    /// Domains and networks that are reached directly, with commas between them. This machine always is.
    pub except: String,
}

impl Proxy {
    /// That of this process's environment. Lower case comes first, as in curl.
    pub fn own() -> Proxy {
        let read = |name: &str| {
            text_variable(&name.to_lowercase()).or_else(|| text_variable(name)).unwrap_or_default()
        };
        Proxy { url: read("HTTPS_PROXY"), except: read("NO_PROXY") }
    }

    /// Whether hyper reads the value as the user means it.
    fn is_well_formed(&self) -> bool {
        let url = self.url.trim();
        let after_scheme = url.split_once("://").map_or(url, |(_, rest)| rest);

        // These signs in a password end the login early. The rest would be taken for the proxy's address, and be shown in errors.
        let has_whole_login =
            after_scheme.rsplit_once('@').is_none_or(|(login, _)| !login.contains(['#', '/', '?', '@']));
        // For a port that it cannot read, hyper dials port 80, and sends the password there.
        let has_valid_address = url::Url::parse(&format!("http://{after_scheme}")).is_ok();
        url.is_empty() || (has_whole_login && has_valid_address)
    }
}

impl fmt::Debug for Proxy {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Proxy").finish_non_exhaustive()
    }
}

/// Opens the TCP connections of a client.
#[derive(Clone, Debug)]
pub struct Connector {
    proxies: Arc<Matcher>,
    /// If not, the requests that would go through the proxy fail. The others go on.
    is_proxy_readable: bool,
    public_only: bool,
}

impl Connector {
    /// One that connects to any host.
    pub fn new(proxy: &Proxy) -> Connector {
        let except = format!("localhost,127.0.0.0/8,::1,{}", proxy.except);
        let matcher_for =
            |url: &str| Matcher::builder().https(url).no(except.trim_end_matches(',')).build_strict();

        let readable = matcher_for(proxy.url.trim()).ok().filter(|_| proxy.is_well_formed());
        let is_proxy_readable = readable.is_some();
        // This address is never dialled. It only tells which requests are meant for the proxy.
        let proxies =
            readable.unwrap_or_else(|| matcher_for("http://proxy.invalid").expect("this address is valid"));
        Connector { proxies: Arc::new(proxies), is_proxy_readable, public_only: false }
    }

    /// Whether to refuse host names that stand only for private addresses. A proxy resolves names itself, unchecked.
    #[must_use]
    pub fn public_only(self, public_only: bool) -> Connector {
        Connector { public_only, ..self }
    }

    /// Makes a client that accepts servers whose certificates come from the `trusted` ones.
    pub fn client<B: Body<Data = Bytes> + Send>(self, trusted: trust::Certificates) -> Http<B> {
        self.client_for(Trusted::Only(trusted))
    }

    /// Makes a client that accepts the servers that this computer trusts.
    pub fn system_client<B: Body<Data = Bytes> + Send>(self) -> Http<B> {
        self.client_for(Trusted::System(None))
    }

    fn client_for<B: Body<Data = Bytes> + Send>(self, trusted: Trusted) -> Http<B> {
        let mut builder = legacy::Client::builder(TokioExecutor::new());
        builder.pool_timer(TokioTimer::new()).pool_idle_timeout(IDLE_TIMEOUT).build(self.with_tls(trusted))
    }

    pub(crate) fn with_tls(self, trusted: Trusted) -> HttpsConnector<Connector> {
        let builder = match trusted {
            Trusted::System(confirmed) => trust::system_client(confirmed),
            Trusted::Only(certificates) => trust::client(trust::Check::IssuerAndName, certificates),
        };

        let tls = builder.with_no_client_auth();
        HttpsConnectorBuilder::new().with_tls_config(tls).https_or_http().enable_http1().wrap_connector(self)
    }
}

impl Service<Uri> for Connector {
    type Response = TokioIo<TcpStream>;
    type Error = AnyError;
    type Future = Pending<Self::Response>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), AnyError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, server: Uri) -> Self::Future {
        let proxy = self.proxies.intercept(&server);
        let mut tcp =
            HttpConnector::new_with_resolver(Resolver { public_only: self.public_only && proxy.is_none() });
        tcp.set_connect_timeout(Some(CONNECT_TIMEOUT));
        tcp.set_nodelay(true);
        tcp.enforce_http(false);
        let is_proxy_readable = self.is_proxy_readable;

        Box::pin(async move {
            let Some(proxy) = proxy else { return Ok(tcp.call(server).await?) };
            if !is_proxy_readable {
                return Err(UNREADABLE_PROXY.into());
            }

            let failure = |why: &str| format!("the proxy {} of HTTPS_PROXY: {why}", proxy.uri()).into();
            if proxy.uri().scheme_str() != Some("http") {
                return Err(failure("only proxies with http:// can be used"));
            }
            let mut tunnel = Tunnel::new(proxy.uri().clone(), tcp);
            if let Some(login) = proxy.basic_auth() {
                tunnel = tunnel.with_auth(login.clone());
            }
            tunnel.call(server).await.map_err(|error| failure(&first_cause(&error)))
        })
    }
}

/// Checks the very addresses that are then dialled, so that a name cannot change its meaning in between.
#[derive(Clone)]
struct Resolver {
    public_only: bool,
}

impl Service<Name> for Resolver {
    type Response = vec::IntoIter<SocketAddr>;
    type Error = AnyError;
    type Future = Pending<Self::Response>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), AnyError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, name: Name) -> Self::Future {
        let public_only = self.public_only;
        Box::pin(async move {
            // All names below `localhost` are this machine (RFC 6761), such as that of a bucket. Not every system knows that.
            let name = if name.as_str().ends_with(".localhost") { "localhost" } else { name.as_str() };
            let found = tokio::net::lookup_host((name, 0)).await?;
            let allowed: Vec<_> =
                found.filter(|address| !public_only || is_public_ip(address.ip())).collect();
            if public_only && allowed.is_empty() { Err(PrivateHost.into()) } else { Ok(allowed.into_iter()) }
        })
    }
}

#[derive(Debug, thiserror::Error)]
#[error("the host is in a private network")]
pub(crate) struct PrivateHost;

/// Whether an address is outside the networks of RFC 6890 that lead to this machine or its neighbours.
pub(crate) fn is_public_ip(ip: IpAddr) -> bool {
    match ip.to_canonical() {
        IpAddr::V4(ip) => {
            let is_special = matches!(
                ip.octets(),
                [0 | 224.., ..] | [100, 64..128, ..] | [192, 0, 0, _] | [198, 18 | 19, ..]
            );
            !(is_special || ip.is_private() || ip.is_loopback() || ip.is_link_local())
        }
        IpAddr::V6(ip) => match ip.segments() {
            // NAT64, by which networks with only IPv6 reach IPv4.
            [0x64, 0xff9b, 0, 0, 0, 0, ..] => is_public_ip(Ipv4Addr::from_bits(ip.to_bits() as u32).into()),
            [first, ..] => (0x2000..0x4000).contains(&first),
        },
    }
}

/// What went wrong. hyper itself says only such things as "client error (Connect)".
pub fn first_cause(error: &dyn Error) -> String {
    std::iter::successors(Some(error), |&error| error.source()).last().unwrap_or(error).to_string()
}

/// The value of a header, if it is text.
pub fn header<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok()
}

pub(crate) fn date_in(headers: &HeaderMap, name: &str) -> Option<SystemTime> {
    httpdate::parse_http_date(header(headers, name)?).ok()
}

/// How long an answer asks its client to wait: by `Retry-After`, or by a `RateLimit` like `"api";r=0;t=55` with nothing remaining.
pub fn asked_pause(headers: &HeaderMap) -> Option<Duration> {
    if let Some(until) = date_in(headers, "retry-after") {
        return until.duration_since(date_in(headers, "date").unwrap_or_else(SystemTime::now)).ok();
    }
    let seconds = header(headers, "retry-after").or_else(|| {
        let limits = header(headers, "ratelimit")?.split(',').map(|limit| limit.split(';').map(str::trim));
        let used_up = limits.filter(|parts| parts.clone().any(|part| part == "r=0"));
        used_up.flatten().find_map(|part| part.strip_prefix("t="))
    });
    Some(Duration::from_secs(seconds?.trim().parse::<u32>().ok()?.into()))
}

/// Whether a body begins as a web page does. The login pages of hotels and firms come with the status 200.
pub fn is_web_page(body: &[u8]) -> bool {
    let start = String::from_utf8_lossy(&body[..body.len().min(1024)]).to_ascii_lowercase();
    start.trim_start_matches('\u{feff}').trim_start().starts_with('<')
        && ["<html", "<!doctype html", "<head>", "<meta "].iter().any(|tag| start.contains(tag))
}
