//! What the record keeps of televisions. Times are milliseconds since 1970.
//!
//! A TV comes in by three steps. The user opens an *invitation*, and with it a port. The TV's browser asks there for a *code*: six
//! digits to show, and a secret to keep. The user types the digits, and from then on that secret opens one album.

use std::net::{IpAddr, SocketAddr};

use rand::Rng as _;

use crate::entrances::{Entrance, PortKind, secret_hash};
use crate::prelude::*;

/// How long an invitation keeps the port open.
const INVITATION_LIFE_MS: u64 = 15 * 60 * 1000;
/// How long a code may be typed. The TV then asks for another.
const CODE_LIFE_MS: u64 = 5 * 60 * 1000;
/// Number of codes that wait to be typed. It is more than a usual home network has addresses.
const CODES_MAX: usize = 256;
/// How many of them one address may have. Behind a second router, several TVs share an address.
const CODES_OF_MACHINE_MAX: usize = 3;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Televisions {
    invitation: Option<Invitation>,
    /// The oldest first.
    codes: Vec<WaitingCode>,
    /// The oldest first.
    admitted: Vec<Television>,
    /// The albums' ids by the ids of the TVs of which they tell their members. An entry outlasts its TV until they know of the end.
    announced: BTreeMap<String, Hex<AlbumId>>,
    /// An address that stays open until this time, because a TV has gone from it to another home of the household.
    #[serde(skip_serializing_if = "Option::is_none")]
    forwarding: Option<(SocketAddr, u64)>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Invitation {
    address: SocketAddr,
    /// Id of the album that the user has named for it.
    album: Option<Hex<AlbumId>>,
    until: u64,
    /// Whether another home of the household has opened it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_for_other_home: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct WaitingCode {
    digits: String,
    pub secret_hash: String,
    pub machine: IpAddr,
    until: u64,
}

/// A TV that was let in.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Television {
    pub id: String,
    pub secret_hash: String,
    /// Where it is served.
    pub address: SocketAddr,
    /// The address that it had when it was let in.
    pub machine: IpAddr,
    /// Id of the album.
    pub album: Hex<AlbumId>,
    /// Id of the user who let it in.
    pub maker: Hex<UserId>,
    pub label: Option<String>,
    pub made: u64,
    pub until: u64,
}

pub fn entrance_at(address: SocketAddr) -> Entrance {
    Entrance { audience: PortKind::Televisions, address }
}

impl Televisions {
    pub fn live(&self, now: u64) -> impl Iterator<Item = &Television> {
        self.admitted.iter().filter(move |tv| now < tv.until)
    }

    pub fn with_secret(&self, secret: &str, now: u64) -> Option<&Television> {
        let hash = secret_hash(secret);
        self.live(now).find(|tv| tv.secret_hash == hash)
    }

    /// Where new TVs may ask for a code now.
    pub fn invited_at(&self, now: u64) -> Option<SocketAddr> {
        let invitation = self.invitation.as_ref()?;
        (now < invitation.until).then_some(invitation.address)
    }

    /// The id of the album for which a TV is awaited now.
    pub fn invited_album(&self, now: u64) -> Option<Hex<AlbumId>> {
        let invitation = self.invitation.as_ref().filter(|invitation| now < invitation.until)?;
        invitation.album
    }

    /// The digits that the TV with this secret has to show.
    pub fn digits_of(&self, secret: &str, now: u64) -> Option<&str> {
        let hash = secret_hash(secret);
        let code = self.codes.iter().find(|code| code.secret_hash == hash && now < code.until)?;
        Some(&code.digits)
    }

    /// Draws digits for the TV with this secret. Returns `false` if no invitation is open.
    pub fn give_code(&mut self, secret: &str, machine: IpAddr, now: u64) -> bool {
        let Some(invitation) = self.invitation.as_ref().filter(|invitation| now < invitation.until) else {
            return false;
        };
        let until = invitation.until.min(now + CODE_LIFE_MS);
        let secret_hash = secret_hash(secret);

        self.codes.retain(|code| now < code.until && code.secret_hash != secret_hash);
        let digits = self.unused_digits();
        self.codes.push(WaitingCode { digits, secret_hash, machine, until });

        self.drop_code_beyond_limits();
        true
    }

    fn unused_digits(&self) -> String {
        loop {
            let digits = format!("{:06}", rand::rngs::OsRng.gen_range(0..1_000_000));
            if self.codes.iter().all(|code| code.digits != digits) {
                return digits;
            }
        }
    }

    /// Whoever has the most codes loses their oldest. So a flood pushes out its own codes, and not that of the real TV.
    fn drop_code_beyond_limits(&mut self) {
        let mut counts = BTreeMap::<IpAddr, usize>::new();
        for code in &self.codes {
            *counts.entry(code.machine).or_default() += 1;
        }
        let most = counts.values().copied().max().unwrap_or(0);

        let is_beyond_limits = most > CODES_OF_MACHINE_MAX || self.codes.len() > CODES_MAX;
        let oldest = self.codes.iter().position(|code| counts[&code.machine] == most);
        if is_beyond_limits && let Some(oldest) = oldest {
            self.codes.remove(oldest);
        }
    }

    /// Opens the invitation, or extends it. Returns when it ends.
    pub fn invite(&mut self, address: SocketAddr, album: Option<Hex<AlbumId>>, now: u64) -> u64 {
        let until = now + INVITATION_LIFE_MS;
        self.invitation = Some(Invitation { address, album, until, is_for_other_home: false });
        until
    }

    /// Gives digits here too, while another home awaits a TV. An invitation of this home's own stays as it is.
    pub(super) fn invite_for_other_home(&mut self, address: SocketAddr, now: u64) {
        if self.invitation.as_ref().is_none_or(|open| open.is_for_other_home || open.until <= now) {
            let until = now + INVITATION_LIFE_MS;
            self.invitation = Some(Invitation { address, album: None, until, is_for_other_home: true });
        }
    }

    /// Another home has let this TV in. If the TV was here, it loses its album, and the address stays open to send it on.
    pub(super) fn give_up(&mut self, tv: &Television, now: u64) {
        let has_its_code = self.codes.iter().any(|code| code.secret_hash == tv.secret_hash);
        if has_its_code && let Some(address) = self.invited_at(now) {
            let earlier_end = self.forwarding.map_or(0, |(_, until)| until);
            self.forwarding = Some((address, tv.until.max(earlier_end)));
        }

        if has_its_code || self.invitation.as_ref().is_some_and(|open| open.is_for_other_home) {
            self.close_invitation();
        }
        self.admitted.retain(|other| other.secret_hash != tv.secret_hash);
    }

    /// Where TVs are sent on to other homes now.
    pub(super) fn forwards_at(&self, now: u64) -> Option<SocketAddr> {
        self.forwarding.filter(|(_, until)| now < *until).map(|(address, _)| address)
    }

    pub fn close_invitation(&mut self) {
        self.invitation = None;
        self.codes.clear();
    }

    pub fn code_with(&self, digits: &str, now: u64) -> Option<&WaitingCode> {
        self.codes.iter().find(|code| code.digits == digits && now < code.until)
    }

    /// Lets a TV in, which uses up the invitation. A TV that had an album loses that one.
    pub fn admit(&mut self, tv: Television) {
        self.close_invitation();
        self.admitted.retain(|other| other.secret_hash != tv.secret_hash);
        self.admitted.push(tv);
    }

    /// Forgets these TVs, and returns their ids.
    pub fn end(&mut self, is_meant: impl Fn(&Television) -> bool) -> Vec<String> {
        self.admitted.extract_if(.., |tv| is_meant(tv)).map(|tv| tv.id).collect()
    }

    /// Each place where it has the id of an album.
    pub(super) fn albums_mut(&mut self) -> impl Iterator<Item = &mut Hex<AlbumId>> {
        let invited = self.invitation.iter_mut().filter_map(|invitation| invitation.album.as_mut());
        self.admitted.iter_mut().map(|tv| &mut tv.album).chain(self.announced.values_mut()).chain(invited)
    }

    pub fn announced(&self) -> &BTreeMap<String, Hex<AlbumId>> {
        &self.announced
    }

    pub(super) fn note_announcement(&mut self, id: String, album: Hex<AlbumId>) {
        self.announced.insert(id, album);
    }

    pub(super) fn forget_announcement(&mut self, id: &str) {
        self.announced.remove(id);
    }

    /// Whether this id is that of a TV which is let in here, or has just ended.
    pub fn knows(&self, id: &str) -> bool {
        self.announced.contains_key(id) || self.admitted.iter().any(|tv| tv.id == id)
    }

    pub(crate) fn entrances(&self, now: u64) -> impl Iterator<Item = Entrance> {
        self.live(now)
            .map(|tv| tv.address)
            .chain(self.invited_at(now))
            .chain(self.forwards_at(now))
            .map(entrance_at)
    }

    /// Forgets what is over.
    pub(crate) fn tidy(&mut self, now: u64) {
        self.admitted.retain(|tv| now < tv.until);
        if self.invited_at(now).is_none() {
            self.close_invitation();
        }
    }
}

/// Whether an address belongs to a home's own network (RFC 1918, RFC 4193), to one link, or to this machine.
pub fn is_private_address(address: IpAddr) -> bool {
    match address.to_canonical() {
        IpAddr::V4(address) => address.is_private() || address.is_link_local() || address.is_loopback(),
        IpAddr::V6(address) => {
            address.is_unique_local() || address.is_unicast_link_local() || address.is_loopback()
        }
    }
}
