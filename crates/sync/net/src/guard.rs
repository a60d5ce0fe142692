//! The guard: accepts connections from the network, as the only part of the program that peers can reach. A connection becomes a
//! *link* when the peer has proved its key and introduced itself by a valid *hello*. Until then it is *half-open*.
//!
//! [`accept_connections`] runs once for each listener, and starts [`run_connection`] for each connection. Anybody can make
//! half-open connections, so [`HalfOpenConnections`] keeps them few: at a limit, it closes the oldest.

use std::collections::VecDeque;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::state::Shared;
use crate::{invitees, limits, link};

/// Wait after the system refused a connection, as it does when file descriptors run out.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

pub(crate) async fn accept_connections(shared: Arc<Shared>, listener: TcpListener) {
    loop {
        let accepted = tokio::select! {
            () = shared.stop.cancelled() => return,
            accepted = listener.accept() => accepted,
        };
        match accepted {
            Ok((tcp, address)) => handle_connection(&shared, tcp, address),
            Err(error) => {
                tracing::warn!(%error, "accept");
                sleep(ACCEPT_PAUSE).await;
            }
        }
    }
}

/// Handles a new connection in its own task.
pub(crate) fn handle_connection(shared: &Arc<Shared>, tcp: TcpStream, address: SocketAddr) {
    let (half_open, eviction_reasons) = shared.half_open.add(address.ip());
    for reason in eviction_reasons {
        shared.report_refusal("half_open", None, reason);
    }
    shared.tasks.spawn(run_connection(shared.clone(), tcp, address, half_open));
}

/// Turns a connection into a link and runs it. The connection of a guest, somebody with an invitation code, is handed to the
/// program instead ([`guests`]). It no longer counts as half-open then: guests have limits of their own.
async fn run_connection(shared: Arc<Shared>, tcp: TcpStream, address: SocketAddr, half_open: HalfOpen) {
    let mut proved_key = None;
    // Gives `Ok(None)` for a guest.
    let handshake = async {
        match invitees::hand_over_guest(&shared, tcp, address).await {
            Some(tcp) => link::answer_peer(&shared, tcp, address, &mut proved_key).await.map(Some),
            None => Ok(None),
        }
    };
    let result = tokio::select! {
        () = shared.stop.cancelled() => return,
        // This connection was closed to make room for another one. That is counted already.
        () = half_open.evicted.cancelled() => return,
        result = timeout(shared.times.handshake, handshake) => result,
    };
    drop(half_open);
    match result {
        Ok(Ok(Some(established))) => link::run_link(shared, established).await,
        Ok(Ok(None)) => {}
        Ok(Err(error)) => shared.report_refusal(error.kind(), proved_key, format!("{address}: {error}")),
        Err(_) => shared.report_refusal("handshake", proved_key, format!("{address}: took too long")),
    }
}

/// The connections that have not finished their hello, the oldest first.
#[derive(Debug, Clone, Default)]
pub(crate) struct HalfOpenConnections(Arc<Mutex<HalfOpenTable>>);

#[derive(Debug, Default)]
struct HalfOpenTable {
    next_id: u64,
    entries: VecDeque<HalfOpenEntry>,
}

#[derive(Debug)]
struct HalfOpenEntry {
    id: u64,
    /// See [`counted_address`].
    ip: IpAddr,
    evicted: CancellationToken,
}

/// Counts a connection as half-open until it is dropped.
struct HalfOpen {
    connections: HalfOpenConnections,
    id: u64,
    /// Cancelled when this connection has to make room for another one.
    evicted: CancellationToken,
}

impl HalfOpenConnections {
    /// Adds a connection. If there are too many from its address, or in all, the oldest one is closed: a flooder closes its own
    /// connections, and an honest handshake takes only a few milliseconds. Also returns the reason for each one that was
    /// closed.
    fn add(&self, ip: IpAddr) -> (HalfOpen, Vec<&'static str>) {
        let ip = counted_address(ip);
        let per_address_max = if ip.is_loopback() {
            limits::HALF_OPEN_ON_LOOPBACK_MAX
        } else {
            limits::HALF_OPEN_PER_ADDRESS_MAX
        };
        let mut eviction_reasons = Vec::new();
        let mut table = self.0.lock();
        let entries = &mut table.entries;
        if entries.iter().filter(|entry| entry.ip == ip).count() >= per_address_max
            && let Some(oldest) = entries.iter().position(|entry| entry.ip == ip)
            && let Some(entry) = entries.remove(oldest)
        {
            entry.evicted.cancel();
            eviction_reasons.push("too many from one address");
        }
        if entries.len() >= limits::HALF_OPEN_MAX
            && let Some(entry) = entries.pop_front()
        {
            entry.evicted.cancel();
            eviction_reasons.push("too many in all");
        }
        let id = table.next_id;
        table.next_id += 1;
        let evicted = CancellationToken::new();
        table.entries.push_back(HalfOpenEntry { id, ip, evicted: evicted.clone() });
        (HalfOpen { connections: self.clone(), id, evicted }, eviction_reasons)
    }
}

impl Drop for HalfOpen {
    fn drop(&mut self) {
        self.connections.0.lock().entries.retain(|entry| entry.id != self.id);
    }
}

/// The address under which connections are counted. An IPv4 address written as IPv6 counts as IPv4; an IPv6 address
/// counts as its /64 network, as one host can use all of that.
fn counted_address(ip: IpAddr) -> IpAddr {
    match ip.to_canonical() {
        IpAddr::V6(ip) if !ip.is_loopback() => {
            IpAddr::V6(Ipv6Addr::from_bits(ip.to_bits() & !u128::from(u64::MAX)))
        }
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ip(n: u8) -> IpAddr {
        IpAddr::from([192, 0, 2, n])
    }

    fn len(table: &HalfOpenConnections) -> usize {
        table.0.lock().entries.len()
    }

    #[test]
    fn one_address_may_have_four_half_open_connections_and_loopback_sixteen() {
        for (ip, most) in [
            (ip(1), limits::HALF_OPEN_PER_ADDRESS_MAX),
            (IpAddr::from([127, 0, 0, 1]), limits::HALF_OPEN_ON_LOOPBACK_MAX),
            (IpAddr::from(Ipv6Addr::LOCALHOST), limits::HALF_OPEN_ON_LOOPBACK_MAX),
        ] {
            let table = HalfOpenConnections::default();
            let mut connections: Vec<HalfOpen> = (0..most).map(|_| table.add(ip).0).collect();
            assert!(connections.iter().all(|connection| !connection.evicted.is_cancelled()));
            connections.push(table.add(ip).0);
            let gone: Vec<bool> =
                connections.iter().map(|connection| connection.evicted.is_cancelled()).collect();
            assert!(gone[0] && gone[1..].iter().all(|gone| !gone));
            assert_eq!(len(&table), most);
            drop(connections);
            assert_eq!(len(&table), 0);
        }
    }

    #[test]
    fn there_are_at_most_sixty_four_half_open_connections() {
        let table = HalfOpenConnections::default();
        let most = u8::try_from(limits::HALF_OPEN_MAX).unwrap();
        let connections: Vec<HalfOpen> = (0..=most).map(|n| table.add(ip(n)).0).collect();
        assert!(connections[0].evicted.is_cancelled());
        assert_eq!(connections.iter().filter(|connection| connection.evicted.is_cancelled()).count(), 1);
        assert_eq!(len(&table), limits::HALF_OPEN_MAX);
    }

    #[test]
    fn one_host_counts_as_one_address() {
        let mapped: IpAddr = "::ffff:192.0.2.1".parse().unwrap();
        assert_eq!(counted_address(mapped), ip(1));
        let (a, b): (IpAddr, IpAddr) = ("2001:db8::1".parse().unwrap(), "2001:db8::ffff".parse().unwrap());
        assert_eq!(counted_address(a), counted_address(b));
    }
}
