//! *Presence* is what the central server knows of where a device can be reached.
//!
//! A device announces its addresses on its *session*, the connection on which it is logged in ([`Registry::announce`]). If they
//! are new, the members of its user's albums get a *push*, a message that they have not asked for. Presence is in memory only.
//! It ends with the session, or after [`PRESENCE_MS`] unless the device announces again.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use crdt::id::{AlbumId, PublicKey, UserId};
use crdt::keys::Certificate;

use super::{Delivery, Registry, Result, SessionId};
use crate::limits::{ADDRESS_BYTES_MAX, ADDRESSES_MAX, PRESENCE_MS, PUSHES_PER_REQUEST_MAX};
use crate::proto::{Code, Failure, Push};

/// The last announcement of a device.
#[derive(Debug)]
pub(super) struct Presence {
    pub(super) addresses: Vec<String>,
    /// The session on which it was announced.
    pub(super) session: SessionId,
    /// When the device announced this, in milliseconds since the central was started.
    pub(super) at_ms: u64,
}

impl Presence {
    pub(super) fn is_live(&self, now_ms: u64) -> bool {
        now_ms.saturating_sub(self.at_ms) < PRESENCE_MS
    }
}

/// Checks the addresses that a device announces: there must be few, each must be short, and it must be possible to
/// connect to it.
pub(crate) fn check_addresses(addresses: &[String]) -> Result<()> {
    let usage = |message: String| Failure::new(Code::Usage, message, "announce IP:PORT of an open listener");
    if addresses.len() > ADDRESSES_MAX {
        return Err(usage(format!("{} addresses, more than {ADDRESSES_MAX}", addresses.len())));
    }
    for text in addresses {
        let parsed = text.parse::<SocketAddr>().ok().filter(|_| text.len() <= ADDRESS_BYTES_MAX);
        let can_be_dialled = parsed.is_some_and(|address| {
            address.port() != 0 && !address.ip().is_unspecified() && !address.ip().is_multicast()
        });
        if !can_be_dialled {
            let shown: String = text.chars().take(ADDRESS_BYTES_MAX).collect();
            return Err(usage(format!("{shown:?} is no address to dial")));
        }
    }
    Ok(())
}

impl Registry {
    /// Stores where a device can be reached. The caller must have checked the addresses. If they are new, returns
    /// pushes for the members of the user's albums: one for each session, however many albums they share.
    pub fn announce(
        &mut self,
        session: SessionId,
        addresses: Vec<String>,
        now_ms: u64,
    ) -> Result<Vec<Delivery>> {
        let user = self.session_user(session)?;
        let cert = self.sessions[&session].cert.clone();
        let key = (user, cert.device);
        let known_presence = self.presence.get(&key).filter(|presence| presence.is_live(now_ms));
        let is_unchanged = known_presence.is_some_and(|presence| presence.addresses == addresses);
        self.presence.insert(key, Presence { addresses, session, at_ms: now_ms });
        if is_unchanged {
            return Ok(Vec::new());
        }
        let mut deliveries = Vec::new();
        let mut pushes_left = PUSHES_PER_REQUEST_MAX;
        let mut told = BTreeSet::new();
        for album in self.albums_of_user.get(&user).into_iter().flatten() {
            deliveries.extend(self.peer_push(album, &key, &cert, |id| told.insert(id), &mut pushes_left));
        }
        Ok(deliveries)
    }

    /// A push that tells the online members of `album` where a device can be reached. `key` is the device's user and its key.
    /// `is_to_tell` chooses among all sessions but the announcing one. `pushes_left` is the number of pushes that this
    /// request may still cause.
    pub(super) fn peer_push(
        &self,
        album: &AlbumId,
        key: &(UserId, PublicKey),
        cert: &Certificate,
        mut is_to_tell: impl FnMut(SessionId) -> bool,
        pushes_left: &mut usize,
    ) -> Option<Delivery> {
        let presence = self.presence.get(key)?;
        let members = self.albums.get(album)?.members.keys();
        let mut to: Vec<SessionId> = members
            .flat_map(|member| self.sessions_of_user.get(member).into_iter().flatten().copied())
            .filter(|&id| id != presence.session && is_to_tell(id))
            .take(*pushes_left)
            .collect();
        *pushes_left -= to.len();
        to.sort_unstable();
        let push = Push::Peer { album: *album, cert: cert.clone(), addresses: presence.addresses.clone() };
        (!to.is_empty()).then_some(Delivery { to, push })
    }

    /// Called when a session ends. What the device has announced on another session stays.
    pub(super) fn forget_presence(&mut self, session: SessionId, key: (UserId, PublicKey)) {
        if self.presence.get(&key).is_some_and(|presence| presence.session == session) {
            self.presence.remove(&key);
        }
    }

    /// Forgets expired announcements.
    pub fn sweep(&mut self, now_ms: u64) {
        self.presence.retain(|_, presence| presence.is_live(now_ms));
    }
}
