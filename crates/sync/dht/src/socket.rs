//! Sends queries to nodes of the BitTorrent DHT over one UDP socket, and matches the answers to them.
//!
//! [`Inner::ask`] gives a query a random *transaction* of four bytes, notes it as pending, sends it, and waits. One task,
//! [`read_packets`], reads all that comes in. If a packet repeats a pending transaction and comes from the node that was asked,
//! the task hands it to the waiting `ask`. All other packets are dropped.

use std::mem::DropGuard;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use ed25519_dalek::VerifyingKey;
use parking_lot::{Mutex, MutexGuard};
use tokio::net::UdpSocket;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};
use tokio::time::{Instant, timeout};

use crate::packet::{self, Answer, Id};
use crate::state::{AddressReport, PendingQuery, State};

/// Largest number of queries that wait for an answer at the same time.
pub(crate) const QUERIES_AT_ONCE_MAX: usize = 128;
/// How long to wait for a node's answer.
pub(crate) const ANSWER_TIMEOUT: Duration = Duration::from_millis(1_500);
/// Longest packet that is read, in bytes.
pub(crate) const PACKET_BYTES_MAX: usize = 2_048;
/// Longest packet that UDP carries, in bytes. Windows reports one that does not fit the buffer as an error.
const UDP_BYTES_MAX: usize = 65_535;
/// Pause after an error of the socket.
const SOCKET_PAUSE: Duration = Duration::from_millis(100);
/// For [`Inner::ask`], if no stored value is expected in the answer.
pub(crate) const NO_ITEM: Option<&VerifyingKey> = None;

/// Allows one query at a time.
pub(crate) type QueryPermit = OwnedSemaphorePermit;

/// What the client and all its tasks share. There is one for the DHT of IPv4, and one for that of IPv6.
pub(crate) struct Inner {
    socket: UdpSocket,
    pub(crate) is_ipv6: bool,
    pub(crate) port: u16,
    /// The id of this client, which each query must have.
    pub(crate) own_id: Id,
    /// The nodes to ask first, as `HOST:PORT`.
    pub(crate) entry_nodes: Vec<String>,
    /// Limits the number of queries that wait for an answer.
    pub(crate) query_permits: Arc<Semaphore>,
    state: Mutex<State>,
}

impl Inner {
    /// Opens a socket on a free port.
    pub(crate) async fn bind(ip: IpAddr, entry_nodes: Vec<String>) -> std::io::Result<Self> {
        let socket = UdpSocket::bind((ip, 0)).await?;
        let port = socket.local_addr()?.port();
        Ok(Self {
            socket,
            is_ipv6: ip.is_ipv6(),
            port,
            own_id: rand::random(),
            entry_nodes,
            query_permits: Arc::new(Semaphore::new(QUERIES_AT_ONCE_MAX)),
            state: Mutex::default(),
        })
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// Hands a packet to the query that waits for it. Answers from any other node than the one asked are ignored.
    pub(crate) fn receive_packet(&self, packet: &[u8], from: SocketAddr) {
        let Some((transaction, answer)) = packet::decode_answer(packet) else { return };
        let mut state = self.state();
        if state.pending_queries.get(&transaction).is_some_and(|query| query.node == from)
            && let Some(query) = state.pending_queries.remove(&transaction)
        {
            let _ = query.answer_sender.send(answer);
        }
    }

    /// Sends a query to one node and waits for the answer. `query` writes the packet for a transaction. A stored value in
    /// the answer counts only if `key` signed it.
    pub(crate) async fn ask(
        &self,
        node: SocketAddr,
        key: Option<&VerifyingKey>,
        query: impl FnOnce([u8; 4]) -> Vec<u8>,
    ) -> Option<Answer> {
        self.ask_now(&self.query_permit().await?, node, key, query).await
    }

    /// Waits until one more query may be sent.
    pub(crate) async fn query_permit(&self) -> Option<QueryPermit> {
        self.query_permits.clone().acquire_owned().await.ok()
    }

    /// [`Inner::ask`] for a caller that has a permit.
    pub(crate) async fn ask_now(
        &self,
        _permit: &QueryPermit,
        node: SocketAddr,
        key: Option<&VerifyingKey>,
        query: impl FnOnce([u8; 4]) -> Vec<u8>,
    ) -> Option<Answer> {
        let transaction = rand::random();
        let (answer_sender, answer_receiver) = oneshot::channel();
        self.state().pending_queries.insert(transaction, PendingQuery { node, answer_sender });
        // The query is forgotten however this ends, also if the caller drops the future.
        let _remove_query = DropGuard::new(transaction, |id| drop(self.state().pending_queries.remove(&id)));
        self.socket.send_to(&query(transaction), node).await.ok()?;
        let packet = timeout(ANSWER_TIMEOUT, answer_receiver).await.ok()?.ok()?;
        let mut answer = packet::read_answer(&packet, key);
        answer.nodes.retain(|named| may_name_address(node.ip(), named.address.ip()));
        let mut state = self.state();
        state.last_answer_at = Some(Instant::now());
        if answer.token.is_some() {
            state.last_token_at = state.last_answer_at;
        }
        if let (SocketAddr::V4(node), Some(SocketAddr::V4(seen_address))) = (node, answer.seen_address) {
            state.add_address_report(AddressReport { node: *node.ip(), seen_address });
        }
        Some(answer)
    }
}

/// Reads the socket, and hands each answer to the query that waits for it.
pub(crate) async fn read_packets(inner: Arc<Inner>) {
    let mut buffer = vec![0; UDP_BYTES_MAX];
    loop {
        match inner.socket.recv_from(&mut buffer).await {
            Ok((len, from)) => inner.receive_packet(&buffer[..len.min(PACKET_BYTES_MAX)], from),
            // Windows reports this for each node that is gone, so a pause would hold up all answers.
            Err(error) if error.kind() == std::io::ErrorKind::ConnectionReset => {}
            // For example, Linux reports here that nobody received an earlier packet.
            Err(error) => {
                tracing::debug!(%error, "dht");
                tokio::time::sleep(SOCKET_PAUSE).await;
            }
        }
    }
}

/// Whether a node may name another node at this address. A node in the internet must not make us send packets into our
/// own network. The DHTs of IPv4 and IPv6 are separate.
pub(crate) fn may_name_address(node: IpAddr, named: IpAddr) -> bool {
    node.is_ipv6() == named.is_ipv6() && (!is_local(named) || is_local(node))
}

/// Whether an address belongs to a local network. BEP 42 exempts the same IPv4 addresses.
pub(crate) fn is_local(ip: IpAddr) -> bool {
    match ip {
        IpAddr::V4(ip) => ip.is_private() || ip.is_loopback() || ip.is_link_local(),
        IpAddr::V6(ip) => ip.is_unique_local() || ip.is_loopback() || ip.is_unicast_link_local(),
    }
}
