//! Keeps phones in touch when the router gives this machine another address: announces the home's `.local` name, and moves their
//! entrances to the new address. In a network with other addresses nothing moves, so nothing listens or is announced there.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::time::{Duration, Instant};

use central::lan::Lan;
use if_addrs::IfAddr;

use super::Records;
use cli::settings::Settings;
use cli::sharing::Record;

/// How often this machine's addresses are looked at.
const LOOK_INTERVAL: Duration = Duration::from_secs(3);

#[derive(Default)]
pub(crate) struct LocalName {
    last_look: Option<Instant>,
    /// The addresses of entrances that this machine did not have then. A listener outlasts its address.
    left: Vec<IpAddr>,
    /// By name and address; `None` if it cannot be announced.
    announced: BTreeMap<(String, IpAddr), Option<Lan>>,
}

/// This machine's address in the network of `old`, if that is not `old` any more. `allowed` is the one that the settings allow.
fn successor(old: IpAddr, allowed: IpAddr) -> Option<IpAddr> {
    let IpAddr::V4(old_v4) = old else { return None };
    let in_same_network = |interface: if_addrs::Interface| match &interface.addr {
        IfAddr::V4(own) if own.ip & own.netmask == old_v4 & own.netmask => {
            Some(if allowed.is_unspecified() { own.ip.into() } else { allowed })
        }
        _ => None,
    };
    let own: Vec<IpAddr> = if_addrs::get_if_addrs().ok()?.into_iter().filter_map(in_same_network).collect();
    own.first().copied().filter(|_| !own.contains(&old))
}

impl LocalName {
    pub(crate) async fn follow_address(&mut self, records: &Records, settings: &Settings) {
        if self.last_look.is_some_and(|at| at.elapsed() < LOOK_INTERVAL) {
            return;
        }
        self.last_look = Some(Instant::now());
        let Some(allowed) = settings.start_choices().lan_address else { return };
        let entrances = records.last_read().entrances(node::run::clock_ms());
        let addresses = entrances.iter().filter(|it| it.is_in_lan()).map(|it| it.address.ip());
        let is_absent = |error: std::io::Error| error.kind() == std::io::ErrorKind::AddrNotAvailable;
        self.left = addresses.filter(|ip| UdpSocket::bind((*ip, 0)).is_err_and(is_absent)).collect();
        let follow = move |record: &mut Record| {
            record.follow_address(|old| successor(old, allowed));
            Ok(())
        };
        // It is tried on a copy first, because a change takes the record's lock.
        let mut copy = Record::clone(&records.last_read());
        if follow(&mut copy).is_ok() && copy != *records.last_read() {
            let _ = records.change(follow).await;
        }
    }

    pub(crate) fn has_left(&self, address: IpAddr) -> bool {
        self.left.contains(&address)
    }

    /// Announces the name for just these servers.
    pub(crate) fn announce(&mut self, name: Option<&str>, servers: impl Iterator<Item = SocketAddr>) {
        let servers = servers.filter(|server| !server.ip().is_loopback());
        let wanted: BTreeMap<_, _> =
            servers.filter_map(|server| Some(((name?.to_owned(), server.ip()), server))).collect();
        self.announced.retain(|key, _| wanted.contains_key(key));
        for (key, server) in wanted {
            self.announced.entry(key).or_insert_with_key(|(name, _)| {
                let lan =
                    Lan::start(None, None).and_then(|lan| lan.announce_name(name, server).map(|()| lan));
                lan.inspect_err(|error| tracing::warn!("{name} cannot be announced: {error}")).ok()
            });
        }
    }
}
