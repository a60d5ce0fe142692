//! The sessions of the central server. A *session* is a connection on which a device is logged in; it has the number of its
//! connection. Sessions are in memory only.
//!
//! [`Registry::begin`] is called when a device has proved its key, [`Registry::end`] at a logout or when the connection ends.
//! The two keep three maps in step: `sessions`, `sessions_of_user` and `sessions_of_device`. The other methods look sessions
//! up.

use std::collections::BTreeSet;

use crdt::id::{PublicKey, UserId};
use crdt::keys::{Certificate, user_id};

use super::{Registry, Result, Session, SessionId, busy, remove_from};
use crate::limits::{SESSIONS_MAX, SESSIONS_PER_DEVICE_MAX};
use crate::proto::{Code, Failure};

/// If there are too many sessions, after how many milliseconds a client should try again.
const SESSION_RETRY_MS: u64 = 10_000;

/// The accounts that may not use the central.
#[derive(Debug, Default)]
pub(crate) struct ShutOut {
    pub(crate) account_count: usize,
    /// All their devices. One that has no session may still have a relayed connection.
    pub(crate) devices: BTreeSet<PublicKey>,
    /// The sessions that they had until now.
    pub(crate) sessions: Vec<SessionId>,
}

impl Registry {
    /// Makes `session` the session of a device, whose certificate was checked. Returns the device's oldest sessions
    /// that had to end, because it had too many. If `session` already belongs to the device, nothing changes: its
    /// announced addresses and its conversations about invitation codes go on.
    pub fn begin(&mut self, session: SessionId, cert: Certificate) -> Result<Vec<SessionId>> {
        if self.is_of(session, &cert) {
            return Ok(Vec::new());
        }
        self.end(session);
        self.check_room()?;
        let user = cert.user();
        if let Some(account) = self.account_of(&user) {
            // The device may have been revoked since its certificate was checked.
            account.check_device(&cert.device)?;
        }
        let user_sessions = self.sessions_of_user.entry(user).or_default();
        let is_of_device =
            |id: &SessionId| self.sessions.get(id).is_some_and(|session| session.cert.device == cert.device);
        // Oldest first, since later connections have higher numbers.
        let device_sessions: Vec<SessionId> = user_sessions.iter().copied().filter(is_of_device).collect();
        user_sessions.insert(session);
        self.sessions_of_device.entry(cert.device).or_default().insert(session);
        self.sessions.insert(session, Session { user, cert });
        // `device_sessions` does not have the new session, hence the `+ 1`.
        let surplus = (device_sessions.len() + 1).saturating_sub(SESSIONS_PER_DEVICE_MAX);
        let ended_sessions = device_sessions[..surplus].to_vec();
        for id in &ended_sessions {
            self.end(*id);
        }
        Ok(ended_sessions)
    }

    /// Ends a session. The addresses that it announced are forgotten, and it leaves its conversations about invitation codes.
    pub fn end(&mut self, session: SessionId) {
        self.leave_exchanges(session);
        let Some(Session { user, cert }) = self.sessions.remove(&session) else { return };
        remove_from(&mut self.sessions_of_device, &cert.device, &session);
        remove_from(&mut self.sessions_of_user, &user, &session);
        self.forget_presence(session, (user, cert.device));
    }

    /// Ends the sessions of all accounts whose names are not allowed. The accounts themselves stay.
    pub(crate) fn shut_out_unless(&mut self, is_allowed: impl Fn(&str) -> bool) -> ShutOut {
        let mut shut_out = ShutOut::default();
        for (name, account) in &self.accounts {
            if is_allowed(name) {
                continue;
            }
            shut_out.account_count += 1;
            shut_out.devices.extend(account.devices.keys());
            shut_out
                .sessions
                .extend(self.sessions_of_user.get(&user_id(&account.root)).into_iter().flatten());
        }

        for id in &shut_out.sessions {
            self.end(*id);
        }
        shut_out
    }

    /// Fails if there is no room for one more session.
    pub(crate) fn check_room(&self) -> Result<()> {
        match self.sessions.len() < SESSIONS_MAX {
            true => Ok(()),
            false => Err(busy("this central has all the sessions it can have", SESSION_RETRY_MS)),
        }
    }

    /// Whether `session` already belongs to this device.
    pub fn is_of(&self, session: SessionId, cert: &Certificate) -> bool {
        self.sessions
            .get(&session)
            .is_some_and(|known| known.cert.root == cert.root && known.cert.device == cert.device)
    }

    /// The user of a session. Fails if no device is logged in on this connection.
    pub(crate) fn session_user(&self, session: SessionId) -> Result<UserId> {
        self.sessions.get(&session).map(|session| session.user).ok_or_else(|| {
            Failure::new(Code::Auth, "this connection has no session", "register, log in or resume first")
        })
    }

    /// The certificate of a session's device.
    pub fn certificate(&self, session: SessionId) -> Result<&Certificate> {
        self.session_user(session)?;
        Ok(&self.sessions[&session].cert)
    }

    /// The newest session of a device. Older ones may be dead connections.
    pub(crate) fn newest_session(&self, device: &PublicKey) -> Option<SessionId> {
        self.sessions_of_device.get(device)?.last().copied()
    }

    pub(super) fn device_of(&self, session: SessionId) -> Option<PublicKey> {
        self.sessions.get(&session).map(|session| session.cert.device)
    }
}
