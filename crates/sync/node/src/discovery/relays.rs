//! Relays (docs/internals/protocol.md §15): central servers that pass data on between devices which cannot reach each other directly.
//! This node uses those at which it is logged in (has a *session*).
//!
//! To reach a peer, the network layer *calls* it: it asks a relay, which gives both devices the same *ticket*. The called
//! device gets its ticket in `Node::answer_relay_call`. Both then connect to the relay, which joins the two connections with
//! that ticket.

use std::pin::Pin;
use std::time::Duration;

use central::Client;
use central::proto::Ticket;
use crdt::id::PublicKey;
use crdt::keys::Certificate;
use net::{Meeting, Policy as _};
use parking_lot::{Mutex, MutexGuard};

use crate::run::Node;

/// How long to wait for a relay's answer before asking the next one.
const CALL_TIMEOUT: Duration = Duration::from_secs(2);

/// The relays at which this node has a session. The one that was asked last is at the end.
#[derive(Default)]
pub struct Relays(Mutex<Vec<Client>>);

impl Relays {
    /// The relays, without those whose connection is lost.
    fn connected(&self) -> MutexGuard<'_, Vec<Client>> {
        let mut clients = self.0.lock();
        clients.retain(|client| !client.is_closed());
        clients
    }

    pub fn addresses(&self) -> Vec<String> {
        self.connected().iter().map(|client| client.address().to_owned()).collect()
    }

    /// Uses a relay at which a session has begun. After a logout, that may be on the same connection as the one before.
    fn add(&self, client: Client) {
        let mut clients = self.connected();
        clients.retain(|other| other.address() != client.address());
        clients.push(client);
    }

    /// Stops using a relay.
    pub fn remove(&self, address: &str) {
        self.connected().retain(|client| client.address() != address);
    }

    /// The next relay in turn. So if a connection through one relay fails, the next call goes through another.
    fn next(&self) -> Option<Client> {
        let mut clients = self.connected();
        if clients.is_empty() {
            return None;
        }
        let next = clients.remove(0);
        clients.push(next.clone());
        Some(next)
    }
}

impl net::Relays for Relays {
    fn call(&self, peer: PublicKey) -> Pin<Box<dyn Future<Output = Option<Meeting>> + Send + '_>> {
        Box::pin(async move {
            let relay_count = self.connected().len();
            for client in (0..relay_count).filter_map(|_| self.next()) {
                if let Ok(Ok(ticket)) = tokio::time::timeout(CALL_TIMEOUT, client.relay(&peer)).await {
                    return Some(meeting(&client, ticket));
                }
            }
            None
        })
    }
}

/// Where two devices meet: at a relay, which knows them by the ticket.
fn meeting(client: &Client, ticket: Ticket) -> Meeting {
    Meeting { relay: client.address().to_owned(), ticket: ticket.0 }
}

impl Node {
    /// Called when a session at a central has begun. If the central is a relay, peers without a link are called there.
    pub(crate) fn use_if_relay(&self, client: Client) {
        if client.relays() {
            self.central.relays.add(client);
            self.use_relays();
        }
    }

    /// Makes the net call peers to the connected relays, if there are any.
    pub(crate) fn use_relays(&self) {
        if let Some(net) = self.net.as_ref().filter(|_| !self.central.relays.connected().is_empty()) {
            net.use_relays(self.central.relays.clone());
        }
    }

    /// Answers a device that asks for a connection through a relay. Ignores it if it may not connect with this node.
    pub(crate) fn answer_relay_call(&self, client: &Client, caller: &Certificate, ticket: Ticket) {
        let is_blocked = self.blocked_devices.contains(&caller.device);
        let may_connect = caller.is_valid() && self.gate.may_link(&caller.device, caller) && !is_blocked;
        if let Some(net) = self.net.as_ref().filter(|_| may_connect) {
            net.answer_call(meeting(client, ticket));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn after_a_second_login_a_relay_is_there_once() {
        let dir = tempfile::tempdir().unwrap();
        let config =
            central::Config { listen: ([127, 0, 0, 1], 0).into(), data_dir: dir.path().join("central") };
        let server = central::serve(config).await.unwrap();
        let address = server.local_addr().to_string();
        let (client, _) = Client::connect(&address, central::Pin::FirstUse).await.unwrap();
        let relays = Relays::default();
        relays.add(client.clone());
        relays.add(client);
        assert_eq!(relays.addresses(), [address]);
        server.shutdown().await;
    }

    /// Two crates define the greeting, one for each end of the connection. Both have to be the same.
    #[test]
    fn peers_greet_a_relay_as_it_expects() {
        assert_eq!(net::RELAY_GREETING, central::relay::GREETING);
    }
}
