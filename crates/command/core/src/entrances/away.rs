//! What the record keeps for those who come from outside: the proxy, its place in a household, and the passes of paired browsers.

use data_encoding::HEXLOWER;

use super::{Ending, GalleryFolder, Holder, PortKind, Proxy, Record, THIS_MACHINE};
use crate::prelude::*;

/// The first names of the paths that a home answers itself behind the proxy.
const OWN_PATHS: [&str; 7] = ["away", "dav", "guest", "index.php", "ocs", "remote.php", "status.php"];

/// What lets a paired browser in through the proxy. It gets a ticket at home, and trades that for a cookie at the proxy's address.
/// That cookie is not the one of home, so a proxy that reads it gains nothing there.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct AwayPass {
    pub ticket_hash: Option<String>,
    /// When the ticket expires, in milliseconds since 1970.
    pub ticket_until: u64,
    pub cookie_hash: Option<String>,
}

/// A proxy before it has a port.
#[derive(Debug, Clone, PartialEq)]
pub struct ProxyWish {
    pub url: String,
    pub phones: bool,
    pub browsers: bool,
    pub is_of_household: bool,
}

/// The name under which the household's proxy has a person's home: `mia` in `https://example.org/mia`.
///
/// A name that an address cannot carry as it is, or that the first home uses itself, is written in hex after a `~`. No user name has
/// that sign. Percent signs would not do, since the iOS app does not decode them in a QR code.
pub fn path_of_person(name: &str) -> String {
    let is_plain = name.chars().all(|sign| sign.is_ascii_alphanumeric() || "-_.".contains(sign));
    if is_plain && !OWN_PATHS.contains(&name) {
        return name.to_owned();
    }

    format!("~{}", HEXLOWER.encode(name.as_bytes()))
}

impl Proxy {
    /// What this proxy of a first home is for the home of another person.
    pub fn for_person(&self, name: &str) -> ProxyWish {
        ProxyWish {
            url: format!("{}/{}", self.url, path_of_person(name)),
            phones: self.phones,
            browsers: self.browsers,
            is_of_household: true,
        }
    }
}

/// The ids of the guest links and of the connections that have ended with the proxy.
#[derive(Debug, Default)]
pub struct EndedWithProxy {
    pub links: Vec<String>,
    pub connections: Vec<String>,
}

impl Record {
    /// Names the proxy, and moves the links and connections that lead through it to its port. Without `port` that is the last one,
    /// or a free one. Blocks.
    pub fn set_proxy(&mut self, folder: &GalleryFolder, wish: ProxyWish, port: Option<u16>) -> Result<()> {
        let port = port.or(self.proxy.as_ref().map(|proxy| proxy.port)).unwrap_or(0);
        let address =
            folder.open_port(self, PortKind::Guests, (THIS_MACHINE, port), Holder::Other)?.entrance.address;

        let is_same_address = self.proxy.as_ref().is_some_and(|proxy| proxy.url == wish.url);
        if !wish.browsers || !is_same_address {
            self.end_away_passes();
        }

        self.proxy = Some(Proxy {
            phones: self.lets_phones_through(&wish),
            url: wish.url,
            port: address.port(),
            browsers: wish.browsers,
            is_of_household: wish.is_of_household,
        });
        for connection in self.connections.iter_mut().filter(|connection| connection.is_proxied) {
            connection.address = address;
        }
        for guest in self.guests.iter_mut().filter(|guest| !guest.entrance().is_in_lan()) {
            guest.address = address;
        }
        Ok(())
    }

    /// Whether [`Record::set_proxy`] has nothing to change.
    pub fn has_proxy(&self, wish: &ProxyWish) -> bool {
        self.proxy.as_ref().is_some_and(|proxy| {
            proxy.url == wish.url
                && proxy.browsers == wish.browsers
                && proxy.phones == self.lets_phones_through(wish)
        })
    }

    /// Forgets the proxy, and ends all that leads through it.
    pub fn end_proxy(&mut self) -> EndedWithProxy {
        if self.proxy.take().is_none() {
            return EndedWithProxy::default();
        }

        let links = self.guests.extract_if(.., |guest| !guest.entrance().is_in_lan());
        let mut ended =
            EndedWithProxy { links: links.map(|guest| guest.id).collect(), connections: Vec::new() };

        for connection in self.connections.iter_mut().filter(|connection| connection.is_proxied) {
            if connection.ended.is_none() {
                ended.connections.push(connection.id.clone());
            }
            connection.end(Ending::ByUser);
        }

        self.end_away_passes();
        ended
    }

    /// The proxy, if paired browsers may come through it.
    pub fn proxy_for_browsers(&self) -> Option<&Proxy> {
        self.proxy.as_ref().filter(|proxy| proxy.browsers)
    }

    /// A phone that sends through the proxy goes on doing so until its connection is ended.
    fn lets_phones_through(&self, wish: &ProxyWish) -> bool {
        wish.phones || self.live_connections().any(|connection| connection.is_proxied)
    }

    fn end_away_passes(&mut self) {
        for browser in &mut self.browsers {
            browser.away = AwayPass::default();
        }
    }
}
