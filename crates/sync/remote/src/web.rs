//! A store as browsers see it: by its public address, and without credentials.

use std::time::Duration;

use http_body_util::{BodyExt as _, Full, Limited};
use hyper::Request;
use messages::{Code, Failure};
use url::{Host, Url};

use crate::address::usage;
use crate::http::{self, header};
use crate::{Bytes, Result};

const WAIT: Duration = Duration::from_secs(15);
const REDIRECTS_MAX: usize = 3;
const BODY_BYTES_MAX: usize = 16 << 20;
/// A link has to fit a QR code that a phone can read.
const ADDRESS_BYTES_MAX: usize = 300;

/// What a web server has answered.
pub struct Fetched {
    /// The address that has answered, after all redirects.
    pub address: String,
    /// Such as 404.
    pub status: u16,
    /// In lower case; empty if it names none.
    pub content_type: String,
    /// Whether a browser would save it, and not show it.
    pub is_download: bool,
    /// All of it.
    pub body: Bytes,
}

/// Checks the address of a folder whose pages need WebCrypto, and ends it with a slash.
pub fn secure_address(typed: &str) -> Result<String> {
    let (typed, hint) = (typed.trim(), "write it as https://HOST/FOLDER");
    let scheme = if typed.contains("://") || typed.starts_with(['/', '.']) { "" } else { "https://" };
    let url = Url::parse(&format!("{scheme}{typed}"))
        .map_err(|it| usage(format!("that is no address of a web space: {it}"), hint))?;
    let is_this_machine = match url.host() {
        Some(Host::Domain(name)) => name.rsplit('.').next() == Some("localhost"),
        Some(Host::Ipv4(ip)) => ip.is_loopback(),
        Some(Host::Ipv6(ip)) => ip.is_loopback(),
        None => false,
    };
    if !(url.scheme() == "https" || (url.scheme() == "http" && is_this_machine)) {
        return Err(usage("browsers decrypt only on pages whose address begins with https://", hint));
    }
    if !url.username().is_empty() || url.password().or(url.query()).or(url.fragment()).is_some() {
        return Err(usage("the address of a web space has no user, password, ? or #", hint));
    }
    if url.as_str().len() > ADDRESS_BYTES_MAX {
        return Err(usage(format!("the address has more than {ADDRESS_BYTES_MAX} characters"), hint));
    }
    Ok(format!("{}/", url.as_str().trim_end_matches("/index.html").trim_end_matches('/')))
}

/// Follows redirects on the same server only: some hosts send `index.html` on to its folder.
pub async fn fetch(address: &str) -> Result<Fetched> {
    let why = match tokio::time::timeout(WAIT, follow(address)).await {
        Ok(Ok(fetched)) => return Ok(fetched),
        Ok(Err(error)) => match trust::tls_error(&*error) {
            Some(error) => format!("has no secure connection: {}", trust::explain(error)),
            None => format!("does not answer: {}", http::first_cause(&*error)),
        },
        Err(_) => "does not answer in time".to_owned(),
    };
    Err(Failure::new(Code::Unreachable, format!("{address} {why}"), "check the address, and its web server"))
}

async fn follow(address: &str) -> std::result::Result<Fetched, Box<dyn std::error::Error + Send + Sync>> {
    let mut url = Url::parse(address)?;
    let client = http::system_client();
    for _ in 0..=REDIRECTS_MAX {
        let request = Request::get(url.as_str()).header("user-agent", "calotype").body(Full::default())?;
        let (head, body) = client.request(request).await?.into_parts();
        let next = header(&head.headers, "location").and_then(|location| url.join(location).ok());
        if let Some(next) = next.filter(|next| head.status.is_redirection() && next.origin() == url.origin())
        {
            url = next;
            continue;
        }
        let text = |name| header(&head.headers, name).unwrap_or_default().to_lowercase();
        let (content_type, is_download) =
            (text("content-type"), text("content-disposition").starts_with("attachment"));
        let body = Limited::new(body, BODY_BYTES_MAX).collect().await?.to_bytes();
        return Ok(Fetched {
            address: url.into(),
            status: head.status.as_u16(),
            content_type,
            is_download,
            body,
        });
    }
    Err("it redirects again and again".into())
}
