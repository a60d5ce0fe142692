//! `guest-proxy`: names the public address of a reverse proxy that passes guests on to this machine.
//!
//! Effects of `guest-proxy`: none.

use commands_core::entrances::away::EndedWithProxy;
use commands_core::entrances::{ProxyWish, THIS_MACHINE, URL_COLUMNS, change_record};
use commands_core::prelude::*;

const URL_BYTES_MAX: usize = 256;

/// Serve guest links through a reverse proxy, such as nginx
///
/// New guest links then begin with URL. The proxy must run on this computer, and forward requests to a port of 127.0.0.1.
/// That port serves only guests, unless you add --phones for the apps of phones, or --browsers for paired phones. The other
/// people in a household get the same access under URL/NAME.
///
/// Without arguments, the command shows the current settings. docs/guide/guests.md has the configuration for nginx, and
/// docs/guide/phone.md has the one for Caddy.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype guest-proxy https://photos.example.org --port 8490
  /guestProxy --off")]
pub(crate) struct GuestProxy {
    /// The proxy's public address
    pub url: Option<String>,
    /// The port that the proxy connects to (default: the last one, or a free one)
    #[arg(long, value_name = "PORT", requires = "url")]
    pub port: Option<u16>,
    /// Also serve the apps of phones through the proxy; /connect phone then gives them its address
    #[arg(long, requires = "url")]
    pub phones: bool,
    /// Also serve paired phones through the proxy; they can view, add and comment, but cannot delete or invite
    #[arg(long, requires = "url")]
    pub browsers: bool,
    /// Stop using the proxy, and end the links and connections that go through it
    #[arg(long, conflicts_with = "url")]
    pub off: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ProxyState {
    /// The public address; `None` if there is no proxy.
    pub url: Option<String>,
    /// Where the proxy has to pass requests on to.
    pub upstream: Option<String>,
    /// Whether the apps of phones are let through.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub phones: bool,
    /// Whether paired browsers are let through.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub browsers: bool,
    /// What `--off` has ended: the ids of the guest links, and of the phones' connections.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ended_links: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ended_connections: Vec<String>,
}

impl Typed for GuestProxy {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    asks_as_typed!();
}

impl Command for GuestProxy {
    const NAME: &str = "guest-proxy";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const MAY_MAKE_HOME: bool = true;

    type Scope = OfHome;
    type Reply = ProxyState;

    fn only_looks(&self) -> bool {
        self.url.is_none() && !self.off
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        // Clap does not ask for the address beside `--off`, which conflicts with it.
        if self.off && (self.phones || self.browsers) {
            let why = "--off ends all that leads through the proxy, not only phones or browsers";
            return Err(Failure::new(
                Code::Usage,
                why,
                "to keep only these out, give the proxy's address again without their flag",
            ));
        }

        let url = self.url.as_deref().map(normal_url).transpose()?;
        if self.browsers && url.as_deref().is_some_and(is_readable_on_the_way) {
            let why = "without https, others on the way could read a phone's cookie, and see all its albums";
            return Err(Failure::new(Code::Usage, why, "give an address that begins with https://"));
        }
        let is_new = url.is_some();
        let (folder, proxy, ended) = change_record(call.node, move |folder, record| {
            let mut ended = EndedWithProxy::default();
            if let Some(url) = url {
                let wish =
                    ProxyWish { url, phones: self.phones, browsers: self.browsers, is_of_household: false };
                record.set_proxy(folder, wish, self.port)?;
            } else if self.off {
                ended = record.end_proxy();
            }
            Ok((folder.clone(), record.proxy.clone(), ended))
        })
        .await?;
        if let Some(port) = proxy.as_ref().filter(|_| is_new).map(|proxy| proxy.port) {
            blocking(move || folder.wait_until_served((THIS_MACHINE, port).into())).await;
        }
        let upstream = proxy.as_ref().map(|proxy| format!("http://{THIS_MACHINE}:{}", proxy.port));
        let phones = proxy.as_ref().is_some_and(|proxy| proxy.phones);
        let browsers = proxy.as_ref().is_some_and(|proxy| proxy.browsers);
        Ok(ProxyState {
            url: proxy.map(|proxy| proxy.url),
            upstream,
            phones,
            browsers,
            ended_links: ended.links,
            ended_connections: ended.connections,
        })
    }
}

/// Whether what is sent to an address leaves this machine without TLS.
fn is_readable_on_the_way(url: &str) -> bool {
    let host = url.strip_prefix("http://").and_then(|rest| rest.split([':', '/']).next());
    host.is_some_and(|host| host != "127.0.0.1" && host != "localhost")
}

/// An address as browsers write it in `Origin`, followed by its path without a slash at the end.
fn normal_url(text: &str) -> Result<String> {
    let normal = || {
        let (scheme, rest) = text.split_once("://")?;
        let (host, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        let (scheme, host) = (scheme.to_lowercase(), host.to_lowercase());
        let (_, default_port) = [("https", ":443"), ("http", ":80")].into_iter().find(|it| it.0 == scheme)?;
        let has_only =
            |text: &str, more: &str| text.chars().all(|c| c.is_ascii_alphanumeric() || more.contains(c));
        let (name, port) =
            host.rsplit_once(':').filter(|_| !host.ends_with(']')).unwrap_or((host.as_str(), "1"));
        let is_host =
            !name.is_empty() && has_only(name, ".-:[]") && port.parse::<std::num::NonZeroU16>().is_ok();
        let host = host.strip_suffix(default_port).unwrap_or(&host);
        (is_host && has_only(path, "/.-_~") && text.len() <= URL_BYTES_MAX)
            .then(|| format!("{scheme}://{host}{}", path.trim_end_matches('/')))
    };
    normal().ok_or_else(|| {
        let why = format!("\"{}\" is not the address of a website", shorten(text, REASON_COLUMNS));
        Failure::new(
            Code::Usage,
            why,
            "write it like https://photos.example.org, in ASCII and without ? or #",
        )
    })
}

impl ProxyState {
    fn ended_text(&self) -> String {
        let mut text = String::new();
        if !self.ended_links.is_empty() {
            text += &format!(
                "ended {}\n",
                human::count(self.ended_links.len() as u64, "guest link", "guest links")
            );
        }
        if !self.ended_connections.is_empty() {
            let phones = human::count(self.ended_connections.len() as u64, "phone", "phones");
            text += &format!("ended the backup of {phones}; \0/connect phone sets each up again\n");
        }
        text
    }
}

impl Show for ProxyState {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let (Some(url), Some(upstream)) = (&self.url, &self.upstream) else {
            return Page {
                out: "guest links lead through no proxy\n".to_owned(),
                notes: self.ended_text(),
                next: None,
            };
        };
        let (url, upstream) = (shorten(url, URL_COLUMNS), shorten(upstream, URL_COLUMNS));
        let notes = if url.starts_with("http:") {
            "without https, others on the way can read the links\n"
        } else {
            ""
        };
        let (what, next) = match self.phones {
            true => ("guest links and the addresses for phones", "\0/connect phone"),
            false => ("guest links", "\0/guestLink"),
        };
        let mut out = format!("{what} begin with {url}; the proxy passes them on to {upstream}\n");
        if self.browsers {
            out += "paired phones may come too: at home, each opens Settings in its page, then Phones and browsers, then Use away from home\n";
        }
        Page { out, notes: notes.to_owned(), next: Some(next.to_owned()) }
    }
}
