//! Decides whom a search asks next, when it is done, and which nodes are to store an item. It has no socket and no clock.
//!
//! Many nodes that others name never answer. So a node that is *slow* is still waited for, but the search goes on as if it
//! were not there.
//!
//! An item has its *places* at the nodes nearest to its target. A node can make up an id next to any target, unless the id has to
//! fit its address (BEP 42). Many honest nodes have ids that do not fit, and older versions of this client use them like any
//! other. So the places are those of the nearest nodes of any kind, and also those of the nearest nodes whose ids fit. An
//! address has one place at most.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use tokio::time::Instant;

use crate::packet::{Contact, Id};
use crate::socket::is_local;

/// Number of places for the nearest nodes, whatever their ids.
const NEAREST_NODES: usize = 16;
/// Number of places for the nearest nodes whose ids fit their addresses. A node can be among both.
const NEAREST_FITTING_NODES: usize = 8;
/// Time without an answer after which a node is slow.
const SLOW_AFTER: Duration = Duration::from_millis(300);
/// Number of nodes that one search asks at the same time, without the slow ones.
const QUERIES_AT_ONCE_MAX: usize = 8;
/// Largest number of nodes that one search waits for, with the slow ones.
const AWAITED_NODES_MAX: usize = 40;
/// Largest number of nodes that one search asks, however many the answers name. Nodes whose ids fit and the others each have
/// this many, so that made-up ids cannot use them all.
const ASKED_NODES_MAX: usize = 160;
/// Largest number of nodes of each of the two kinds that one search remembers before they have answered. If there are more, the
/// farthest is dropped.
const CANDIDATES_MAX: usize = 128;

/// A node near a target, with the token that it requires for storing a value there.
#[derive(Clone)]
pub(crate) struct StorageNode {
    pub contact: Contact,
    pub token: Vec<u8>,
}

/// A node that a search has heard of.
struct Candidate {
    contact: Contact,
    /// Whether its id fits its address.
    fits: bool,
    /// Set when it has answered.
    token: Option<Vec<u8>>,
}

/// The nodes that one search has heard of.
pub(crate) struct Candidates {
    target: Id,
    /// By distance to the target. Those that did not answer, or gave no token, are removed.
    nodes: BTreeMap<(Id, SocketAddr), Candidate>,
    /// The nodes that were asked, and whether their ids fitted.
    asked: BTreeMap<SocketAddr, bool>,
    /// The nodes whose answer is awaited, and since when.
    awaited: BTreeMap<SocketAddr, Instant>,
    /// The addresses of the nodes that are awaited or have answered. No second node is asked there.
    taken_ips: BTreeSet<IpAddr>,
}

impl Candidates {
    pub(crate) fn new(target: Id) -> Self {
        Self {
            target,
            nodes: BTreeMap::new(),
            asked: BTreeMap::new(),
            awaited: BTreeMap::new(),
            taken_ips: BTreeSet::new(),
        }
    }

    /// Adds a node that another one has named.
    pub(crate) fn add(&mut self, contact: Contact) {
        if !self.asked.contains_key(&contact.address)
            && !self.taken_ips.contains(&machine_of(contact.address))
        {
            self.insert(contact, None);
        }
    }

    /// The node to ask now, if any: the nearest that would have a place if the slow nodes never answered.
    pub(crate) fn next_to_ask(&self, now: Instant) -> Option<Contact> {
        let is_slow = |asked_at: &Instant| now >= *asked_at + SLOW_AFTER;
        let quick_queries = self.awaited.values().filter(|asked_at| !is_slow(asked_at)).count();
        if quick_queries >= QUERIES_AT_ONCE_MAX || self.awaited.len() >= AWAITED_NODES_MAX {
            return None;
        }
        let not_slow =
            self.hopeful().filter(|node| !self.awaited.get(&node.contact.address).is_some_and(is_slow));
        places(not_slow).map(|node| node.contact).find(|node| !self.asked.contains_key(&node.address))
    }

    /// When the next awaited node becomes slow, so that another one may be asked.
    pub(crate) fn next_slow(&self, now: Instant) -> Option<Instant> {
        self.awaited.values().map(|asked_at| *asked_at + SLOW_AFTER).filter(|slow_at| *slow_at > now).min()
    }

    /// Whether all nodes that have a place have answered.
    pub(crate) fn is_settled(&self) -> bool {
        places(self.hopeful()).all(|node| node.token.is_some())
    }

    pub(crate) fn on_asked(&mut self, node: Contact, now: Instant) {
        self.asked.insert(node.address, id_fits_address(&node));
        self.awaited.insert(node.address, now);
        // A private DHT may have all its nodes on one machine.
        let is_ip_taken = !is_local(node.address.ip());
        if is_ip_taken {
            self.taken_ips.insert(machine_of(node.address));
        }
        self.nodes.retain(|(_, address), other| {
            let is_same_node =
                *address == node.address || (is_ip_taken && machine_of(*address) == machine_of(node.address));
            !is_same_node || other.contact == node
        });
    }

    /// `node` has the id that its answer gives.
    pub(crate) fn on_answer(&mut self, node: Contact, token: Option<Vec<u8>>) {
        self.remove(node.address);
        if token.is_some() {
            self.insert(node, token);
        }
    }

    pub(crate) fn on_silence(&mut self, node: Contact) {
        self.remove(node.address);
        // It may have been named with a wrong port.
        self.taken_ips.remove(&machine_of(node.address));
    }

    /// Those of the nodes that gave a token which are to store the item, the nearest first.
    pub(crate) fn storage_nodes(&self) -> Vec<StorageNode> {
        let answered = places(self.nodes.values().filter(|node| node.token.is_some()));
        answered
            .filter_map(|node| Some(StorageNode { contact: node.contact, token: node.token.clone()? }))
            .collect()
    }

    /// The nodes that were asked or still may be, the nearest first.
    fn hopeful(&self) -> impl Iterator<Item = &Candidate> {
        let asked_fitting = self.asked.values().filter(|fits| **fits).count();
        let asked_others = self.asked.len() - asked_fitting;
        self.nodes.values().filter(move |node| {
            let asked_of_its_kind = if node.fits { asked_fitting } else { asked_others };
            asked_of_its_kind < ASKED_NODES_MAX || self.asked.contains_key(&node.contact.address)
        })
    }

    fn insert(&mut self, contact: Contact, token: Option<Vec<u8>>) {
        // The DHT defines the distance of two ids as their exclusive or.
        let distance = std::array::from_fn(|at| contact.id[at] ^ self.target[at]);
        let fits = id_fits_address(&contact);
        self.nodes.insert((distance, contact.address), Candidate { contact, fits, token });
        // Nodes that have answered stay: the nearer ones may not exist.
        let mut rivals = self.nodes.iter().filter(|(_, node)| node.fits == fits && node.token.is_none());
        if let Some((&farthest, _)) = rivals.nth(CANDIDATES_MAX) {
            self.nodes.remove(&farthest);
        }
    }

    fn remove(&mut self, address: SocketAddr) {
        self.awaited.remove(&address);
        self.nodes.retain(|_, node| node.contact.address != address);
    }
}

/// Those of the nodes that have a place. They must come in the order of their distance.
fn places<'a>(nodes: impl Iterator<Item = &'a Candidate>) -> impl Iterator<Item = &'a Candidate> {
    let (mut rank, mut fitting_rank) = (0, 0);
    nodes.filter(move |node| {
        rank += 1;
        fitting_rank += usize::from(node.fits);
        rank <= NEAREST_NODES || (node.fits && fitting_rank <= NEAREST_FITTING_NODES)
    })
}

/// What counts as one address. A machine with IPv6 can use all addresses of its /64 network.
fn machine_of(address: SocketAddr) -> IpAddr {
    match address.ip() {
        IpAddr::V6(ip) => Ipv6Addr::from_bits(ip.to_bits() & !u128::from(u64::MAX)).into(),
        ip => ip,
    }
}

/// Whether a node may have its id at its address (BEP 42). In a local network it may have any.
fn id_fits_address(Contact { id, address }: &Contact) -> bool {
    const FIXED_BITS: u32 = 21;
    let first_bits = u32::from_be_bytes([id[0], id[1], id[2], id[3]]);
    is_local(address.ip()) || (first_bits ^ id_prefix(address.ip(), id[19])).leading_zeros() >= FIXED_BITS
}

/// The number with whose first bits an id has to begin: the CRC-32C of some bits of the address and three of the id's last byte.
/// Of an IPv6 address only the first eight bytes count. The masks are those of libtorrent's `generate_id_impl`.
fn id_prefix(ip: IpAddr, last_byte: u8) -> u32 {
    const IPV4_MASK: u32 = 0x030f_3fff;
    const IPV6_MASK: u64 = 0x0103_070f_1f3f_7fff;
    const CASTAGNOLI_REVERSED: u32 = 0x82f6_3b78;

    let mut input = match ip {
        IpAddr::V4(ip) => (ip.to_bits() & IPV4_MASK).to_be_bytes().to_vec(),
        IpAddr::V6(ip) => ((ip.to_bits() >> 64) as u64 & IPV6_MASK).to_be_bytes().to_vec(),
    };
    input[0] |= last_byte << 5;

    let shift = |crc: u32, _| (crc >> 1) ^ ((crc & 1) * CASTAGNOLI_REVERSED);
    !input.into_iter().fold(u32::MAX, |crc, byte| (0..u8::BITS).fold(crc ^ u32::from(byte), shift))
}

#[cfg(test)]
mod tests;
