//! The rules of the central server by which users look after their accounts: they list, name and revoke devices, set a new
//! password, and leave their root key in escrow. The handlers in `requests/` call these methods.
//!
//! The *root key* is the user's own. It signs the certificates and revocations of their devices, and 24 recovery words restore
//! it. In *escrow* the central keeps it for a machine that has only the password, *sealed* (encrypted) under that password. A
//! `plan_…` method changes nothing: it refuses, or returns the [`Change`] that the caller writes to the database. A *session*
//! is a connection on which a device is logged in.

use crdt::id::PublicKey;
use crdt::keys::{Certificate, Revocation};

use super::{Account, Change, Registry, Result, SessionId};
use crate::limits::{DEVICES_PER_ACCOUNT_MAX, REVOKED_PER_ACCOUNT_MAX};
use crate::proto::{Code, DeviceEntry, DevicesOk, Failure, NO_HINT};

impl Account {
    /// Fails if the device was revoked.
    pub(super) fn check_device(&self, device: &PublicKey) -> Result<()> {
        let Some(sig) = self.revoked.get(device) else { return Ok(()) };
        let revocation = Revocation { root: self.root, device: *device, sig: *sig };
        Err(Failure {
            revocation: Some(Box::new(revocation)),
            ..Failure::new(
                Code::Revoked,
                "this device was revoked",
                "use another of your devices, or recover the account by its 24 words in a new home",
            )
        })
    }

    /// The devices that were not revoked.
    pub(super) fn devices_in_use(&self) -> impl Iterator<Item = &PublicKey> {
        let revoked = &self.revoked;
        self.devices.keys().filter(|key| !revoked.contains_key(*key))
    }
}

impl Registry {
    /// The devices of the session's user, including revoked ones.
    pub fn devices(&self, session: SessionId, now_ms: u64) -> Result<DevicesOk> {
        let user = self.session_user(session)?;
        let Some(account) = self.account_of(&user) else {
            return Ok(DevicesOk { devices: Vec::new(), escrow: false });
        };
        let devices = account.devices.iter().map(|(key, device)| {
            let presence = self.presence.get(&(user, *key)).filter(|presence| presence.is_live(now_ms));
            DeviceEntry {
                cert: Certificate { root: account.root, device: *key, sig: device.sig },
                label: device.label.clone(),
                revoked: account.revoked.get(key).copied(),
                seen_ms: presence.map(|presence| now_ms.saturating_sub(presence.at_ms)),
                addresses: presence.map(|presence| presence.addresses.clone()).unwrap_or_default(),
            }
        });
        // Devices in use come first, so that only revoked ones are left out if not all fit into a frame.
        let (revoked, in_use): (Vec<_>, Vec<_>) = devices.partition(|entry| entry.revoked.is_some());
        let entries = in_use.into_iter().chain(revoked);
        Ok(DevicesOk {
            devices: entries.take(2 * DEVICES_PER_ACCOUNT_MAX).collect(),
            escrow: account.escrow.is_some(),
        })
    }

    /// Plans a new name for the session's device. `None` if it has that name already.
    pub(crate) fn plan_label(&self, session: SessionId, label: &str) -> Result<Option<Change>> {
        // The names of devices follow the same rule as those of albums.
        let normal = crdt::name::album_name(label).ok();
        if normal.as_deref() != Some(label) {
            return Err(Failure::new(
                Code::Usage,
                "this is no name for a device",
                "it has at most 64 bytes, in normal form, without control characters",
            ));
        }
        let user = self.session_user(session)?;
        let cert = &self.sessions[&session].cert;
        let device = self.account_of(&user).and_then(|account| account.devices.get(&cert.device));
        let has_other_label = device.is_some_and(|device| device.label.as_deref() != Some(label));
        Ok(has_other_label.then(|| Change::Label { cert: cert.clone(), label: label.to_owned() }))
    }

    /// Plans to revoke a device of the session's user. `None` if it is revoked already. The device need not be known
    /// here; then it will never be accepted.
    pub(crate) fn plan_revoke(&self, session: SessionId, revocation: &Revocation) -> Result<Option<Change>> {
        let user = self.session_user(session)?;
        if !revocation.is_valid() || revocation.user() != user {
            return Err(Failure::new(
                Code::Denied,
                "the revocation is not signed by this account's root key",
                NO_HINT,
            ));
        }
        let Some(account) = self.account_of(&user) else { return Ok(None) };
        if account.revoked.contains_key(&revocation.device) {
            return Ok(None);
        }
        if account.revoked.len() >= REVOKED_PER_ACCOUNT_MAX {
            return Err(Failure::new(
                Code::Denied,
                format!("{REVOKED_PER_ACCOUNT_MAX} devices of this account are revoked already"),
                "make a new account",
            ));
        }
        Ok(Some(Change::Revoke(revocation.clone())))
    }

    /// Ends all sessions of a revoked device, and returns them.
    pub(crate) fn end_device(&mut self, revocation: &Revocation) -> Vec<SessionId> {
        let user_sessions = self.sessions_of_user.get(&revocation.user()).into_iter().flatten().copied();
        let ended_sessions: Vec<SessionId> =
            user_sessions.filter(|id| self.device_of(*id) == Some(revocation.device)).collect();
        for id in &ended_sessions {
            self.end(*id);
        }
        ended_sessions
    }

    /// Checks that `cert` is the certificate of the account's root for itself. The caller must have checked the
    /// certificate, and that the other end has its key.
    pub(crate) fn check_root(&self, name: &str, cert: &Certificate) -> Result<()> {
        let account = self.accounts.get(name);
        let is_root_of_account = account.is_some_and(|account| account.root == cert.root);
        match is_root_of_account && cert.device == cert.root {
            true => Ok(()),
            false => Err(Failure::new(
                Code::Auth,
                format!("only the root key of {name} sets a password"),
                "it is in the 24 recovery words",
            )),
        }
    }

    /// Plans a new password, which the root sets. The root is checked once more by [`Registry::check_root`].
    pub(crate) fn plan_password(&self, name: &str, cert: &Certificate, password: Vec<u8>) -> Result<Change> {
        self.check_root(name, cert)?;
        Ok(Change::Password { name: name.to_owned(), password })
    }

    /// Plans to store or delete the sealed root key of the session's user. `None` if nothing changes.
    pub(crate) fn plan_escrow(&self, session: SessionId, sealed: Option<Vec<u8>>) -> Result<Option<Change>> {
        let user = self.session_user(session)?;
        let Some(name) = self.name_of(&user) else { return Ok(None) };
        let stored = self.account_of(&user).and_then(|account| account.escrow.as_ref());
        Ok((stored != sealed.as_ref()).then(|| Change::Escrow { name: name.to_owned(), sealed }))
    }

    /// The key in escrow of an account. The caller must have checked the account's password.
    pub fn escrow(&self, name: &str) -> Result<Vec<u8>> {
        self.accounts.get(name).and_then(|account| account.escrow.clone()).ok_or_else(|| {
            Failure::new(
                Code::NotFound,
                format!("the password is right, and no key of {name} is in escrow here"),
                "approve this computer from another device, or recover by the 24 words",
            )
        })
    }
}
