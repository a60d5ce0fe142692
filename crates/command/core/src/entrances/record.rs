//! The content of `gallery/record.json`: the gallery's address, its paired browsers, guest links and connections. Times are
//! milliseconds since 1970.

use std::net::{IpAddr, SocketAddr};

use super::{AwayPass, DavConnection, THIS_MACHINE, Televisions, new_secret, secret_hash};
use crate::prelude::*;

/// How long a pairing lasts after the last visit. Browsers keep no cookie for longer (RFC 6265bis, 5.5).
pub const PAIRING_LIFE: Duration = Duration::from_secs(400 * 24 * 60 * 60);
/// How long a guest link that is over is remembered, so that its guests are told so. In milliseconds.
const ENDED_KEPT_MS: u64 = 7 * 24 * 60 * 60 * 1000;
/// Number of paired browsers. For one more, the one that was away for the longest time is ended.
const BROWSERS_MAX: usize = 64;
/// Number of one-time links. For one more, the oldest is forgotten.
const LINKS_MAX: usize = 32;
/// Number of remembered guest links that are over.
const ENDED_MAX: usize = 100;
/// Digits of the ids by which people name browsers and guest links.
const ID_DIGITS: usize = 8;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Record {
    /// The secret first part of the page's paths. Empty until somebody asks for the gallery.
    pub path: String,
    /// What the page sends with each change.
    pub word: String,
    /// The ports that new links get.
    pub ports: Ports,
    pub links: Vec<PairingLink>,
    pub browsers: Vec<Browser>,
    #[serde(deserialize_with = "super::stored_guests::deserialize")]
    pub guests: Vec<Guest>,
    pub proxy: Option<Proxy>,
    pub connections: Vec<DavConnection>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub watched_folders: Vec<super::FolderFeed>,
    pub televisions: Televisions,
    /// Such as `calotype-3f2a9c.local`. It is drawn with the first certificate, and stays when the address changes.
    pub local_name: Option<String>,
    /// Ids of the private albums that phones were connected to, the newest last. They outlast their connections.
    pub phone_albums: Vec<Hex<AlbumId>>,
    /// In a first home: it is raised when the household gets a new home, so that the process which keeps them running looks.
    pub household_changes: u64,
    /// In a person's home: the address of their last code. It stays open, so that a code which is too old can be told so.
    pub last_code_address: Option<SocketAddr>,
}

/// 0 stands for a port that was not chosen yet.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Ports {
    pub page: u16,
    pub phones: u16,
    pub guests_here: u16,
    pub guests_in_lan: u16,
    pub connections_here: u16,
    pub connections_in_lan: u16,
    pub televisions: u16,
}

/// Whom a port serves. Guests have ports of their own, with other routes and their own limits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum PortKind {
    User,
    Guests,
    /// Apps and file managers, by WebDAV.
    Connections,
    Televisions,
}

/// An address at which the gallery listens.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Entrance {
    pub audience: PortKind,
    pub address: SocketAddr,
}

/// A link that pairs the first browser which opens it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PairingLink {
    /// The browser gets the same id.
    pub id: String,
    pub token_hash: String,
    pub address: SocketAddr,
    /// The album that the page opens with.
    pub album: Option<AlbumLabel>,
    /// Whether that album was asked for, and not just the current one.
    #[serde(default)]
    pub is_album_named: bool,
    pub until: u64,
    /// When the pairing ends, if it is for a limited time.
    pub pairing_until: Option<u64>,
    pub is_used: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Browser {
    pub id: String,
    pub cookie_hash: String,
    /// Such as `Safari on iPhone`.
    pub name: String,
    /// Where it was paired. A browser sends its cookie to that host only.
    pub address: SocketAddr,
    /// Whether that host is the home's local name, and not the address.
    #[serde(default)]
    pub by_name: bool,
    pub album: Option<AlbumLabel>,
    /// Whether that album was asked for, and not just the current one.
    #[serde(default)]
    pub is_album_named: bool,
    pub first_seen: u64,
    pub last_seen: u64,
    pub until: Option<u64>,
    /// What lets it in through the proxy.
    #[serde(default)]
    pub away: AwayPass,
    /// Whether the request at hand has come through the proxy. It is never stored.
    #[serde(skip)]
    pub is_away: bool,
}

/// A guest link.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Guest {
    pub id: String,
    /// Kept as it is, so that its maker can pass the link on again. It opens nothing that is not in the home anyway.
    pub token: String,
    pub address: SocketAddr,
    /// `None` once the link has ended.
    #[serde(with = "node::ids::or_empty")]
    pub album: Option<Hex<AlbumId>>,
    /// Id of the user who made it.
    pub maker: Hex<UserId>,
    pub label: Option<String>,
    pub may_download: bool,
    #[serde(default)]
    pub sees_names: bool,
    /// `None` is the whole album.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub chosen: Option<crate::selection::chosen::ChosenPhotos>,
    /// How many more bytes its guests may send; `None` if they may not add.
    pub bytes_left: Option<u64>,
    /// How many more comments and hearts they may give; `None` if they may not.
    #[serde(default)]
    pub comments_left: Option<u32>,
    pub made: u64,
    pub until: u64,
    /// Id of the album, for as long as that tells its members of the link. It outlasts the link's end until they know of it.
    #[serde(default)]
    pub announced_in: Option<Hex<AlbumId>>,
}

/// A reverse proxy that passes guests on to this machine.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Proxy {
    /// The public address, without a slash at its end.
    pub url: String,
    pub port: u16,
    /// Whether it passes the apps of phones on too.
    #[serde(default)]
    pub phones: bool,
    /// Whether it passes paired browsers on too.
    #[serde(default)]
    pub browsers: bool,
    /// Whether it is the proxy of the household's first home, which this home follows.
    #[serde(default)]
    pub is_of_household: bool,
}

impl Entrance {
    /// Whether it is in the local network.
    pub fn is_in_lan(&self) -> bool {
        self.address.ip() != THIS_MACHINE
    }

    /// Whether it uses TLS. That of TVs does not, as their browsers may have no way past a certificate that they do not know.
    pub fn uses_tls(&self) -> bool {
        self.is_in_lan() && self.audience != PortKind::Televisions
    }

    /// Scheme, address and port as browsers write them: without the scheme's default port.
    pub fn origin(&self) -> String {
        let (scheme, default_port) = if self.uses_tls() { ("https", ":443") } else { ("http", ":80") };
        let with_port = self.address.to_string();
        format!("{scheme}://{}", with_port.strip_suffix(default_port).unwrap_or(&with_port))
    }
}

impl Browser {
    pub fn access(&self) -> Access {
        match self.until {
            Some(_) => Access::PairedTemporarily,
            None if self.is_away => Access::PairedTemporarily,
            None if self.entrance().is_in_lan() => Access::Paired,
            None => Access::Local,
        }
    }

    pub fn entrance(&self) -> Entrance {
        Entrance { audience: PortKind::User, address: self.address }
    }

    pub fn is_live(&self, now: u64) -> bool {
        now < self.until.unwrap_or(self.last_seen.saturating_add(PAIRING_LIFE.as_millis() as u64))
    }
}

impl Guest {
    /// What its guests get beyond the pictures.
    pub fn grant(&self) -> crate::outsiders::Grant {
        crate::outsiders::Grant {
            originals: self.may_download,
            names: self.sees_names,
            chosen: self.chosen.clone(),
        }
    }

    pub fn entrance(&self) -> Entrance {
        Entrance { audience: PortKind::Guests, address: self.address }
    }

    pub fn is_live(&self, now: u64) -> bool {
        now < self.until && self.album.is_some()
    }

    /// Its album is forgotten too, so that a clock which is set back does not revive it.
    pub fn end(&mut self, now: u64) {
        self.until = self.until.min(now);
        self.album = None;
        self.chosen = None;
    }
}

impl Record {
    /// Where the gallery has to listen. An address of the local network is among them only while somebody may come in there.
    pub fn entrances(&self, now: u64) -> BTreeSet<Entrance> {
        let here = |port| SocketAddr::new(THIS_MACHINE, port);
        let links =
            self.links.iter().filter(|link| !link.is_used && now < link.until).map(|link| link.address);
        let page = (self.ports.page != 0).then(|| here(self.ports.page));
        let links = links.chain(self.last_code_address);
        let of_user = links.chain(page).map(|address| Entrance { audience: PortKind::User, address });
        let browsers = self.browsers.iter().filter(|it| it.is_live(now)).map(Browser::entrance);
        let guests = self.guests.iter().filter(|it| it.is_live(now) || !it.entrance().is_in_lan());
        let proxy =
            self.proxy.iter().map(|it| Entrance { audience: PortKind::Guests, address: here(it.port) });
        let connections = self.live_connections().map(DavConnection::entrance);
        let televisions = self.televisions.entrances(now);
        of_user
            .chain(browsers)
            .chain(connections)
            .chain(guests.map(Guest::entrance))
            .chain(proxy)
            .chain(televisions)
            .collect()
    }

    pub fn live_connections(&self) -> impl Iterator<Item = &DavConnection> {
        self.connections.iter().filter(|it| it.ended.is_none())
    }

    /// The origin of an entrance of the local network by the home's name.
    pub fn named_origin(&self, entrance: Entrance) -> Option<String> {
        let name = self.local_name.as_ref().filter(|_| entrance.is_in_lan())?;
        Some(match entrance.address.port() {
            443 => format!("https://{name}"),
            port => format!("https://{name}:{port}"),
        })
    }

    /// Moves those who can find this machine by its name. `successor` tells which address has taken the place of one.
    pub fn follow_address(&mut self, successor: impl Fn(IpAddr) -> Option<IpAddr>) {
        let browsers = self.browsers.iter_mut().filter(|it| it.by_name).map(|it| &mut it.address);
        let addresses = browsers.chain(self.connections.iter_mut().map(|it| &mut it.address));
        for address in addresses.filter(|address| address.ip() != THIS_MACHINE) {
            address.set_ip(successor(address.ip()).unwrap_or(address.ip()));
        }
    }

    /// Whether the browser, guest link or connection with this id may still come in.
    pub fn admits(&self, id: &str, now: u64) -> bool {
        self.browsers.iter().any(|browser| browser.id == id && browser.is_live(now))
            || self.guests.iter().any(|guest| guest.id == id && guest.is_live(now))
            || self.live_connections().any(|connection| connection.id == id)
            || self.televisions.live(now).any(|tv| tv.id == id)
    }

    /// The guest link with this token, even if it is over.
    pub fn guest_with(&self, token: &str) -> Option<&Guest> {
        let hash = secret_hash(token);
        self.guests.iter().find(|guest| secret_hash(&guest.token) == hash)
    }

    /// The address under which guests reach an entrance, without a slash at its end.
    pub fn public_url(&self, entrance: Entrance) -> String {
        let proxy = self.proxy.as_ref().filter(|_| !entrance.is_in_lan());
        proxy.map_or_else(|| entrance.origin(), |proxy| proxy.url.clone())
    }

    pub fn new_id() -> String {
        new_secret()[..ID_DIGITS].to_owned()
    }

    /// Forgets what is over, and the oldest of what is too much.
    pub(super) fn tidy(&mut self, now: u64) {
        self.televisions.tidy(now);
        self.links.retain(|link| now < link.until);
        self.links.drain(..self.links.len().saturating_sub(LINKS_MAX));
        self.browsers.retain(|browser| browser.is_live(now));
        if self.browsers.len() > BROWSERS_MAX {
            self.browsers.sort_by_key(|browser| browser.last_seen);
            self.browsers.drain(..self.browsers.len() - BROWSERS_MAX);
        }
        self.guests.retain(|guest| now < guest.until.saturating_add(ENDED_KEPT_MS));
        let ended = self.guests.iter().filter(|guest| !guest.is_live(now)).count();
        self.guests
            .extract_if(.., |guest| !guest.is_live(now))
            .take(ended.saturating_sub(ENDED_MAX))
            .for_each(drop);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_is_written_as_browsers_write_it() {
        let origin =
            |address: &str| Entrance { audience: PortKind::User, address: address.parse().unwrap() }.origin();
        assert_eq!(origin("127.0.0.1:80"), "http://127.0.0.1");
        assert_eq!(origin("127.0.0.1:8080"), "http://127.0.0.1:8080");
        assert_eq!(origin("[2001:db8::1]:443"), "https://[2001:db8::1]");
        assert_eq!(origin("[2001:db8::1]:80"), "https://[2001:db8::1]:80");
    }

    #[test]
    fn one_browser_too_many_ends_the_one_that_was_away_longest() {
        let browser = |last_seen: u64| Browser {
            id: last_seen.to_string(),
            cookie_hash: String::new(),
            name: String::new(),
            address: SocketAddr::new(THIS_MACHINE, 1),
            by_name: false,
            album: None,
            is_album_named: false,
            first_seen: 0,
            last_seen,
            until: None,
            away: AwayPass::default(),
            is_away: false,
        };
        let mut record =
            Record { browsers: (1..=BROWSERS_MAX as u64).rev().map(browser).collect(), ..Record::default() };
        record.tidy(100);
        assert!(record.admits("1", 100));
        record.browsers.push(browser(100));
        record.tidy(100);
        assert!(!record.admits("1", 100) && record.admits("2", 100) && record.admits("100", 100));
        let life = PAIRING_LIFE.as_millis() as u64;
        assert!(record.admits("100", life + 99) && !record.admits("100", life + 100));
    }
}
