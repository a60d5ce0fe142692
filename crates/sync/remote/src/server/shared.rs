//! What all stores of this process have in common for one server, so that 200 albums look like one client to it.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use super::backoff::Backoff;
use super::login::Login;
use super::pool::{Dialer, Pool};
use crate::http::{Connector, Proxy, Trusted};
use crate::{Credentials, Fingerprint, Options};

/// By [`crate::Address::server_key`].
static SERVERS: Mutex<BTreeMap<String, Arc<Shared>>> = Mutex::new(BTreeMap::new());

#[derive(Default)]
pub(super) struct Shared {
    pub(super) pool: Pool,
    backoff: Mutex<Backoff>,
    logins: Mutex<Vec<(Account, Arc<Login>)>>,
    dialers: Mutex<Vec<(DialRules, Dialer)>>,
}

/// Who asks a server.
#[derive(PartialEq)]
pub(crate) struct Account {
    pub(crate) credentials: Credentials,
    /// What else decides whether the credentials are accepted, such as the region of a signature.
    pub(crate) scope: String,
}

/// All that decides whether a connection may be opened.
#[derive(PartialEq)]
struct DialRules {
    public_only: bool,
    trusted: Trusted,
    proxy: Proxy,
}

impl Shared {
    /// Finds or makes the state of a server. It outlives its stores while it has a pause or a refusal to remember.
    pub(super) fn of(server_key: &str) -> Arc<Shared> {
        let mut servers = SERVERS.lock();
        let shared = servers.entry(server_key.to_owned()).or_default().clone();
        servers.retain(|_, other| Arc::strong_count(other) > 1 || other.is_worth_keeping());
        shared
    }

    fn is_worth_keeping(&self) -> bool {
        let has_refusal = self.logins.lock().iter().any(|(_, login)| login.is_worth_keeping());
        has_refusal || self.backoff().pause_left().is_some()
    }

    pub(super) fn backoff(&self) -> MutexGuard<'_, Backoff> {
        self.backoff.lock()
    }

    pub(super) fn login(&self, account: Account) -> Arc<Login> {
        let mut logins = self.logins.lock();
        if let Some((_, login)) = logins.iter().find(|(known, _)| *known == account) {
            return login.clone();
        }

        logins.retain(|(_, login)| Arc::strong_count(login) > 1 || login.is_worth_keeping());
        let login = Arc::<Login>::default();
        logins.push((account, login.clone()));
        login
    }

    /// Only the first store with these options reads the system's certificates.
    pub(super) fn dialer(&self, options: &mut Options, confirmed: Option<Fingerprint>) -> Dialer {
        let trusted = options.certificates.take().map_or(Trusted::System(confirmed), Trusted::Only);
        let rules = DialRules { public_only: options.public_only, trusted, proxy: Proxy::own() };

        let mut dialers = self.dialers.lock();
        if let Some((_, dialer)) = dialers.iter().find(|(known, _)| *known == rules) {
            return dialer.clone();
        }

        let trusted = rules.trusted.clone();
        let dialer = Arc::new(Connector::new(&rules.proxy).public_only(rules.public_only).with_tls(trusted));
        dialers.push((rules, dialer.clone()));
        dialer
    }

    /// Lets the next store read the system's certificates again: the user may install the one that was missing.
    pub(super) fn forget_dialer(&self, dialer: &Dialer) {
        self.dialers.lock().retain(|(_, known)| !Arc::ptr_eq(known, dialer));
    }
}
