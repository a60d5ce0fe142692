//! Finds out why no DHT node answers, as far as this machine can tell.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use dht::Dht;
use messages::{Code, Failure};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout};

use crate::access::reach;

/// An address that no machine has (RFC 5737). Networks that first show everybody a web page answer for it too.
pub(crate) const UNUSED_ADDRESS: Ipv4Addr = Ipv4Addr::new(192, 0, 2, 1);
/// How long to wait for such a page.
const PAGE_WAIT: Duration = Duration::from_secs(2);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SilenceCause {
    /// The network blocks everything until the user has filled in its web page (a captive portal).
    WebPage,
    /// The network has IPv6 only, and no DHT node answers over it.
    OnlyIpv6,
    /// The machine is offline, the network blocks UDP, or the first DHT nodes to ask are gone.
    Unknown,
    /// Some nodes answer, but none of them stores anything, or no two tell this machine's address.
    TooFewNodes,
}

/// What the user is told: what is wrong, why, and what to do.
pub struct SilenceTexts {
    pub what: &'static str,
    pub why: &'static str,
    pub next: String,
}

/// Finds out why the DHT has been of no use since a time.
pub(crate) async fn find_cause_since(dht: Option<&Dht>, since: Instant) -> SilenceCause {
    if dht.is_some_and(|dht| dht.has_answer_since(since)) {
        SilenceCause::TooFewNodes
    } else {
        find_cause().await
    }
}

/// Finds out why no node answers at all. For that it may send one HTTP request, to [`UNUSED_ADDRESS`].
pub(crate) async fn find_cause() -> SilenceCause {
    // These are IPv4 addresses only, without loopback.
    if !reach::own_addresses().is_empty() {
        let shows_page = timeout(PAGE_WAIT, has_web_page((UNUSED_ADDRESS, 80).into())).await;
        return if shows_page.unwrap_or(false) { SilenceCause::WebPage } else { SilenceCause::Unknown };
    }
    if super::global_addresses().is_empty() { SilenceCause::Unknown } else { SilenceCause::OnlyIpv6 }
}

/// Whether a web page, or a redirect to one, comes from this address.
async fn has_web_page(address: SocketAddr) -> bool {
    let read_status = async {
        let mut tcp = TcpStream::connect(address).await?;
        let request = format!("GET / HTTP/1.1\r\nHost: {}\r\nConnection: close\r\n\r\n", address.ip());
        tcp.write_all(request.as_bytes()).await?;
        let mut status = [0; 12];
        tcp.read_exact(&mut status).await?;
        std::io::Result::Ok(status)
    };
    read_status.await.is_ok_and(|status| is_page_status(&status))
}

/// Whether an HTTP status line announces a page. Proxies answer with an error instead; but 511 also means that the
/// network wants its page filled in (RFC 6585).
fn is_page_status(status: &[u8; 12]) -> bool {
    status.starts_with(b"HTTP/1.") && (matches!(status[9], b'2' | b'3') || status.ends_with(b"511"))
}

impl SilenceCause {
    pub fn texts(self) -> SilenceTexts {
        match self {
            Self::WebPage => SilenceTexts {
                what: "this network shows a web page before it lets anybody into the internet",
                why: "until you have filled in that page, calotype connects only within the local network",
                next: format!(
                    "open http://{UNUSED_ADDRESS} in a browser on this computer and do what the page asks, then try again"
                ),
            },
            Self::OnlyIpv6 => SilenceTexts {
                what: "this network has IPv6 only, and no node of the public DHT answers over it",
                why: "calotype needs the public DHT to connect across the internet; this network blocks UDP, or the nodes to ask first have no IPv6",
                next: "name a node with IPv6 in config.toml, dht = [\"HOST:PORT\"], or use a network with IPv4"
                    .to_owned(),
            },
            Self::TooFewNodes => SilenceTexts {
                what: "too few nodes of the public DHT answer",
                why: "calotype needs nodes that tell this computer's address and keep it for others",
                next: "try again in a minute, or name other nodes in config.toml: dht = [\"HOST:PORT\"]".to_owned(),
            },
            Self::Unknown => SilenceTexts {
                what: "no node of the public DHT answers",
                why: "calotype needs the DHT to connect across the internet; this computer is offline, its network blocks UDP, or the \
                 nodes to ask first are gone",
                next: "connect this computer to the internet, or name other nodes in config.toml: dht = [\"HOST:PORT\"]; the local \
                 network works without it"
                    .to_owned(),
            },
        }
    }

    /// The failure of a search for a code. The code is still good.
    pub fn failure(self, number: u32) -> Failure {
        let SilenceTexts { what, next, .. } = self.texts();
        let message = format!("the code {number} could not be looked for across the internet: {what}");
        Failure::new(Code::Unreachable, message, format!("{next}. The code is still good"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_is_told_from_a_proxy_without_one() {
        for (status, is_page) in [
            (b"HTTP/1.1 302", true),
            (b"HTTP/1.0 200", true),
            (b"HTTP/1.1 511", true),
            (b"HTTP/1.1 504", false),
            (b"HTTP/1.1 403", false),
            (b"SSH-2.0-Open", false),
        ] {
            assert_eq!(is_page_status(status), is_page, "{status:?}");
        }
    }
}
