//! Logs the account of this node's home folder in, at a start or for a command such as `login`.
//!
//! [`sign_in`] first lets the engine write changes to albums in the account's name. Then it starts the network layer ([`Net`]),
//! which needs the account's keys, and connects with the known members. The password was checked before, if one was needed. A
//! command that has made or received an account stores it first, with [`Node::keep_account`].

use std::net::{Ipv4Addr, SocketAddr};

use crate::access::reach::LAST_PORT;
use crate::space::{IfUnreadable, Single, Space};
use engine::Me;
use messages::{Code, Failure};
use net::{Net, StartError};

use crate::access::shut_out::exchange::GateWithFarewells;
use crate::account::Account;
use crate::invitations::hosting;
use crate::run::{Handle, Node};
use crate::{ANY_PORT, account::devices};

/// Set from a logout to the next login.
pub(crate) const LOGGED_OUT: Single<()> = Space::marks("node", IfUnreadable::Absent).under(b"logged-out");

/// Logs the home's account in. Does nothing if there is no account.
pub async fn sign_in(handle: &Handle) -> Result<(), Failure> {
    let network_parts = handle.with(|node| {
        let account = node.readable.account.as_ref()?;
        let me = Me { author: account.author(node.incarnation), name: account.name.clone() };
        node.readable.engine.sign_in(Some(me));
        node.readable.signed_in = true;
        node.queue(LOGGED_OUT.unset());
        if node.net.is_some() {
            node.central.request_update();
            return None;
        }
        let config_for = |listen| net::Config {
            listen,
            ipc_dir: node.sockets.folder().join("bus"),
            keys: account.device(),
            certificate: account.certificate.clone(),
            hello: devices::encode_hello(&node.config.device_name, node.config.share_work),
        };
        let configs: Vec<net::Config> = node.addresses_to_try().into_iter().map(config_for).collect();

        // This begins before the network layer listens.
        node.begin_holding_back();
        Some((configs, GateWithFarewells::of(node), node.net_events.clone()))
    });
    // There is no account, or the network layer runs already.
    let Some((configs, gate, events)) = network_parts.await? else {
        return Ok(());
    };
    // There is one configuration for each address to try. The first on which the node can listen is taken.
    let mut listen_error = None;
    for config in configs {
        match Net::start(config, gate.clone(), events.clone()).await {
            Ok(net) => return handle.with(move |node| node.go_online(net)).await,
            Err(error @ StartError::Listen { .. }) => listen_error = Some(error),
            Err(error) => {
                return Err(Failure::new(Code::Internal, error.to_string(), "check the runtime folder"));
            }
        }
    }
    let message = listen_error.map(|error| error.to_string()).unwrap_or_default();
    Err(Failure::new(Code::Busy, message, "choose another address with --listen ADDR:PORT"))
}

/// What is left to end after [`sign_out`].
pub struct SignedOut {
    pub net: Option<Net>,
    /// The sessions at centrals.
    pub sessions: Vec<::central::Client>,
    /// Who was logged in, if anybody.
    pub name: Option<String>,
}

/// Logs the account out, also for the next start.
pub fn sign_out(node: &mut Node) -> SignedOut {
    let account = node.account.as_ref().filter(|_| node.signed_in);
    let name = account.map(|account| account.name.clone());
    let nobody = None;
    node.signed_in = false;
    node.engine.sign_in(nobody);
    node.queue(LOGGED_OUT.set(&()));
    let more_sessions = std::mem::take(&mut node.central.more_sessions).into_values();
    let sessions = node.central.client.clone().into_iter().chain(more_sessions).collect();
    SignedOut { net: node.disconnect_bus(), sessions, name }
}

/// Stores an account that no central has confirmed yet.
pub fn begin_account(node: &mut Node, account: Account) -> Result<(), Failure> {
    account.save(&node.home)?;
    node.account = Some(account);
    Ok(())
}

/// As [`Node::keep_account`], but the node goes on with the confirmed account even if it cannot be stored.
pub fn confirm_account(node: &mut Node, account: Account) -> Result<(), Failure> {
    let account = node.confirmed_here(account);
    node.readable.account.insert(account).save(&node.readable.home)
}

/// Deletes the account of [`begin_account`].
pub fn forget_account(node: &mut Node) -> Result<(), Failure> {
    node.account = None;
    Account::remove(&node.home)
}

impl Node {
    /// The addresses to try to listen on, the best first: the configured one; else the one of the last start; else any
    /// port.
    pub(crate) fn addresses_to_try(&self) -> Vec<SocketAddr> {
        if let Some(address) = self.config.listen {
            return vec![address];
        }
        let ip = self.lan_address_at_start().unwrap_or(Ipv4Addr::LOCALHOST.into());
        let last_port = LAST_PORT.value(self.db());
        last_port.into_iter().chain([ANY_PORT]).map(|port| SocketAddr::new(ip, port)).collect()
    }

    /// Called when `net` listens: tells it who is blocked, and begins to connect with members.
    fn go_online(&mut self, net: Net) {
        self.queue(LAST_PORT.set(&net.local_addr().port()));
        self.note_others_central(net.local_addr());
        let known_devices = self.known_devices.iter();
        let blocked = known_devices.filter(|(device, known)| self.is_blocked(device, known));
        for device in blocked.map(|(device, _)| device).chain(&self.blocked_devices) {
            net.block(*device);
        }
        net.limit_rates(self.rate_limits);
        self.open_internet(&net);
        platform::tasks::spawn(hosting::answer_guests(
            self.handle.clone(),
            net.linker(),
            net.accept_guests(),
        ));
        net.block_all(self.handle.is_offline());
        self.connect_bus(net);
        self.use_relays();
        self.dial_known_devices();
    }

    /// The account with a note that it is at the central in use, so that the next start goes there.
    pub(crate) fn confirmed_here(&self, mut account: Account) -> Account {
        account.confirmed = true;
        account.central = Some(self.config.central.name().to_owned());
        if self.config.keeps_device_name {
            account.device_name = Some(self.config.device_name.clone());
        }
        account
    }

    /// Stores an account that is at the central in use, and uses it from now on.
    pub fn keep_account(&mut self, account: Account) -> Result<(), Failure> {
        let account = self.confirmed_here(account);
        account.save(&self.home)?;
        if self.device() != Some(account.certificate.device) {
            self.note_joining();
        }
        self.account = Some(account);
        Ok(())
    }
}
