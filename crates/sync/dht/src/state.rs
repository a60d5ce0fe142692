//! What the client of the BitTorrent DHT remembers, in memory. All that nodes can make it remember has a limit.
//!
//! - The queries that wait for an answer (`socket.rs`).
//! - Nodes that have answered, from which the next search starts (`search.rs`).
//! - For each *target* (the id under which a value is stored), the nodes that a search found nearest to it. For a short time
//!   these are asked directly, without a new search. Each gave a *token*, which it demands when a value is stored there.
//! - The address at which nodes saw this machine. From that, [`most_reported_address`] tells its public address.

use std::collections::{BTreeMap, VecDeque};
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::Instant;

use crate::PublicAddress;
use crate::bencode::Dict;
use crate::candidates::StorageNode;
use crate::packet::{Contact, Id};

/// Largest number of nodes to remember: those that answered last.
pub(crate) const REMEMBERED_NODES_MAX: usize = 256;
/// Largest number of targets whose nearest nodes are remembered.
pub(crate) const REMEMBERED_TARGETS_MAX: usize = 64;
/// How long the remembered nodes of a target are asked directly, before a new search. Their tokens are valid for ten
/// minutes (BEP 5).
const NEAREST_NODES_LIFETIME: Duration = Duration::from_secs(120);
/// Largest number of nodes whose reports of our address are remembered, one for each node's IP address.
pub(crate) const ADDRESS_REPORTS_MAX: usize = 16;

#[derive(Default)]
pub(crate) struct State {
    /// The queries without an answer, by the four random bytes that the answer must repeat.
    pub(crate) pending_queries: BTreeMap<[u8; 4], PendingQuery>,
    /// The nodes that answered in searches, the latest one last.
    pub(crate) nodes: VecDeque<Contact>,
    /// The nearest nodes of each target that was searched for.
    pub(crate) nearest_nodes: BTreeMap<Id, NearestNodes>,
    /// What nodes reported about our address, the latest report last.
    pub(crate) address_reports: VecDeque<AddressReport>,
    /// When a node last answered.
    pub(crate) last_answer_at: Option<Instant>,
    /// When a node last answered with a token.
    pub(crate) last_token_at: Option<Instant>,
}

pub(crate) struct PendingQuery {
    /// The node that was asked.
    pub(crate) node: SocketAddr,
    pub(crate) answer_sender: oneshot::Sender<Dict>,
}

/// The nodes nearest to a target.
pub(crate) struct NearestNodes {
    found_at: Instant,
    nodes: Vec<StorageNode>,
}

/// At which address a node saw this machine.
pub(crate) struct AddressReport {
    pub(crate) node: Ipv4Addr,
    pub(crate) seen_address: SocketAddrV4,
}

impl State {
    /// Remembers a node that answered in a search.
    pub(crate) fn remember_node(&mut self, node: Contact) {
        self.nodes.retain(|known| known.address != node.address);
        self.nodes.push_back(node);
        if self.nodes.len() > REMEMBERED_NODES_MAX {
            self.nodes.pop_front();
        }
    }

    /// Forgets a node that did not answer in a search. Other queries forget none.
    pub(crate) fn forget_node(&mut self, address: SocketAddr) {
        self.nodes.retain(|known| known.address != address);
    }

    /// The nodes nearest to a target, if a search has found them a short time ago.
    pub(crate) fn remembered_nearest_nodes(&self, target: &Id) -> Option<Vec<StorageNode>> {
        let nearest = self.nearest_nodes.get(target)?;
        let is_usable = nearest.found_at.elapsed() < NEAREST_NODES_LIFETIME && !nearest.nodes.is_empty();
        is_usable.then(|| nearest.nodes.clone())
    }

    /// Remembers what a search has found, in place of the oldest result if there are too many.
    pub(crate) fn remember_nearest_nodes(&mut self, target: Id, nodes: Vec<StorageNode>) {
        let is_full = self.nearest_nodes.len() >= REMEMBERED_TARGETS_MAX;
        if is_full && !self.nearest_nodes.contains_key(&target) {
            let oldest = self.nearest_nodes.iter().min_by_key(|(_, nearest)| nearest.found_at);
            if let Some(oldest_target) = oldest.map(|(id, _)| *id) {
                self.nearest_nodes.remove(&oldest_target);
            }
        }
        self.nearest_nodes.insert(target, NearestNodes { found_at: Instant::now(), nodes });
    }

    /// Notes at which address a node saw this machine, in place of its earlier report.
    pub(crate) fn add_address_report(&mut self, new_report: AddressReport) {
        self.address_reports.retain(|report| report.node != new_report.node);
        self.address_reports.push_back(new_report);
        if self.address_reports.len() > ADDRESS_REPORTS_MAX {
            self.address_reports.pop_front();
        }
    }
}

/// The address that most nodes reported. `port` is the one that our socket has on this machine.
pub(crate) fn most_reported_address(reports: &VecDeque<AddressReport>, port: u16) -> Option<PublicAddress> {
    let count = |ip: Ipv4Addr| reports.iter().filter(|report| *report.seen_address.ip() == ip).count();
    let ip = reports.iter().map(|report| *report.seen_address.ip()).max_by_key(|ip| count(*ip))?;
    // The router keeps ports if more than half of the nodes that saw this IP address also saw our own port.
    let same_port = SocketAddrV4::new(ip, port);
    let same_port_count = reports.iter().filter(|report| report.seen_address == same_port).count();
    let keeps_ports = same_port_count * 2 > count(ip);
    // Two nodes must agree, because a single one may lie.
    (count(ip) >= 2).then_some(PublicAddress { ip, keeps_ports })
}
