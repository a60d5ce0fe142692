//! The rules of the central server for accounts: who may register one, which devices may act for it, and how often its password
//! may be tried. The handlers in `requests/account.rs` call these methods after they have checked the signatures.
//!
//! An account is a name for a user's *root key*, which signs a [`Certificate`] for each of their devices. A `plan_…` method
//! changes nothing: it refuses, or returns the [`Change`] that the caller writes to the database. A *session* is a connection
//! on which a device is logged in. The messages call the folder that holds a device's keys its *home*.

use std::collections::BTreeMap;
use std::net::IpAddr;

use crdt::id::{PublicKey, Signature, UserId};
use crdt::keys::{Certificate, user_id};

use super::{Change, Registry, Result, SessionId, busy};
use crate::limits::{ACCOUNTS_MAX, DEVICES_PER_ACCOUNT_MAX};
use crate::names;
use crate::proto::{Code, Failure, LookupOk, SIMILAR_NAME_HINT};

#[derive(Debug)]
pub(super) struct Account {
    /// The user's key, which signs the certificates of their devices.
    pub(super) root: PublicKey,
    /// The record by which the password is checked.
    pub(super) password: Option<Vec<u8>>,
    /// The secret root key, encrypted under the password, if the user left it here.
    pub(super) escrow: Option<Vec<u8>>,
    pub(super) devices: BTreeMap<PublicKey, Device>,
    /// Revoked devices, with the root's signature of each revocation.
    pub(super) revoked: BTreeMap<PublicKey, Signature>,
}

#[derive(Debug)]
pub(super) struct Device {
    /// The signature in its certificate.
    pub(super) sig: Signature,
    pub(super) label: Option<String>,
}

impl Registry {
    /// Counts a new account from `address` against the rate limit. This machine itself has no limit.
    pub(crate) fn count_registration(&mut self, address: IpAddr, now_ms: u64) -> Result<()> {
        if address.is_loopback() {
            return Ok(());
        }
        self.registrations
            .take(address, now_ms)
            .map_err(|retry_after_ms| busy("too many new accounts from here", retry_after_ms))
    }

    /// Plans a new account, or the missing password of an existing one. `by` is the session that asks for this, if the
    /// connection has one.
    pub(crate) fn plan_register(
        &self,
        name: &str,
        cert: &Certificate,
        password: Vec<u8>,
        by: Option<SessionId>,
    ) -> Result<Change> {
        self.check_name(name, by)?;
        // `check_name` lets an existing account through only if it has no password, and `by` is its session.
        if let Some(account) = self.accounts.get(name) {
            // The session of one root must never set the password of another.
            return match account.root == cert.root {
                true => Ok(Change::Password { name: name.to_owned(), password }),
                false => Err(Failure::new(
                    Code::Auth,
                    format!("this home cannot set the password of {name}: it has another key"),
                    format!("run this in the home where {name} was registered"),
                )),
            };
        }
        self.plan_account(name, cert, Some(password))
    }

    /// Plans an account without a password, for a user who had one before the central lost its database. So their
    /// client can come back without asking them anything. As with a new account, the name must be free. But it may be
    /// an old name, with characters that new names must not have. The members of their albums recognise them by their
    /// root key.
    pub(crate) fn plan_reclaim(&self, name: &str, cert: &Certificate) -> Result<Change> {
        self.check_free(name)?;
        let password = None;
        self.plan_account(name, cert, password)
    }

    pub(super) fn plan_account(
        &self,
        name: &str,
        cert: &Certificate,
        password: Option<Vec<u8>>,
    ) -> Result<Change> {
        if let Some(other) = self.names.get(&cert.user()) {
            return Err(Failure::new(
                Code::Exists,
                format!("this root key has the account {other} already"),
                format!("log in as {other}, or register from another home"),
            ));
        }
        if self.accounts.len() >= ACCOUNTS_MAX {
            return Err(Failure::new(
                Code::Busy,
                "this central takes no more accounts",
                "use another central",
            ));
        }
        Ok(Change::Account { name: name.to_owned(), password, cert: cert.clone() })
    }

    /// Checks whether the device of `cert` may act for the account `name`. The caller must have checked the
    /// certificate. Returns a change if the device is new and must be stored.
    pub(crate) fn plan_device(&self, name: &str, cert: &Certificate) -> Result<Option<Change>> {
        let account = self.accounts.get(name).filter(|account| account.root == cert.root);
        let Some(account) = account else { return Err(unknown_device(name)) };
        account.check_device(&cert.device)?;
        if account.devices.contains_key(&cert.device) {
            return Ok(None);
        }
        if account.devices_in_use().count() >= DEVICES_PER_ACCOUNT_MAX {
            return Err(Failure::new(
                Code::Denied,
                format!("the account {name} has {DEVICES_PER_ACCOUNT_MAX} devices already"),
                "use one of them",
            ));
        }
        Ok(Some(Change::Device { cert: cert.clone() }))
    }

    /// The record by which an account's password is checked. `None` for an unknown name, whose login must look like any other.
    /// It is an error if the central has lost the account's password.
    pub fn password(&self, name: &str) -> Result<Option<&[u8]>> {
        match self.accounts.get(name).map(|account| account.password.as_deref()) {
            Some(None) => Err(Failure::new(
                Code::Auth,
                format!("this central has lost the password of {name}"),
                "register once more in the home that has the account: that sets a new password",
            )),
            Some(Some(record)) => Ok(Some(record)),
            None => Ok(None),
        }
    }

    /// Counts an attempt at a password as failed, until `Registry::attempt_succeeded` is called. It must be counted
    /// before its outcome is known, because a guesser learns the outcome first. Attempts from a session of the same
    /// account are free, since its device is known. Returns whether the attempt was counted.
    pub fn attempt(&mut self, name: &str, address: IpAddr, by: SessionId, now_ms: u64) -> Result<bool> {
        let own_name = self.sessions.get(&by).and_then(|session| self.names.get(&session.user));
        if own_name.is_some_and(|own_name| own_name == name) {
            return Ok(false);
        }
        self.attempts
            .take(attempt_key(name, address), now_ms)
            .map(|()| true)
            .map_err(|retry_after_ms| busy(&format!("too many failed logins to {name}"), retry_after_ms))
    }

    /// Takes back a counted attempt, because the password was right.
    pub(crate) fn attempt_succeeded(&mut self, name: &str, address: IpAddr, now_ms: u64) {
        self.attempts.give_back(&attempt_key(name, address), now_ms);
    }

    /// The name of a user's account.
    pub fn name_of(&self, user: &UserId) -> Option<&str> {
        self.names.get(user).map(String::as_str)
    }

    /// The account with a name.
    pub fn lookup(&self, name: &str) -> Result<LookupOk> {
        let account = self.accounts.get(name).ok_or_else(|| {
            let hint = match self.similar_names.get(&names::caseless(name)) {
                Some(similar_name) => format!("{SIMILAR_NAME_HINT} {similar_name}?"),
                None => "names are case-sensitive; the other must have registered at this central".to_owned(),
            };
            Failure::new(Code::NotFound, format!("there is no account {name}"), hint)
        })?;
        Ok(LookupOk { name: name.to_owned(), root: account.root, user: user_id(&account.root) })
    }
}

fn attempt_key(name: &str, address: IpAddr) -> (String, Option<IpAddr>) {
    // All users of this machine have the same address, so it says nothing about them.
    (name.to_owned(), (!address.is_loopback()).then_some(address))
}

/// The refusal of a device whose root is not that of the account, after it has proved the password.
fn unknown_device(name: &str) -> Failure {
    Failure::new(
        Code::Auth,
        format!("the password is right, but this device is not known to the account {name}"),
        format!("run this in the home where {name} was registered; its key is needed besides the password"),
    )
}
