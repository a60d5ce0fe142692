//! Searches in modelled networks, with a clock of their own.

use rand::rngs::StdRng;
use rand::{Rng as _, SeedableRng as _};

use super::*;
use crate::socket::ANSWER_TIMEOUT;

const TARGET: Id = [0; 20];
const ROUND_TRIP: Duration = Duration::from_millis(100);
const TOKEN: Option<Vec<u8>> = Some(Vec::new());

fn bits_of(address: SocketAddr) -> u32 {
    let IpAddr::V4(ip) = address.ip() else { panic!("an IPv4 address") };
    ip.to_bits()
}

/// An address in the internet, another for each number.
fn address(n: usize) -> SocketAddr {
    SocketAddr::from((std::net::Ipv4Addr::from_bits(0x2000_0000 + n as u32), 6881))
}

/// A node whose id is made up so that it is the `n`th nearest to the target.
fn made_up(n: usize) -> Contact {
    let mut id = TARGET;
    id[8..16].copy_from_slice(&(n as u64).to_be_bytes());
    Contact { id, address: address(n) }
}

fn fitting(n: usize) -> Contact {
    let (mut id, address) = (TARGET, address(1_000_000 + n));
    id[..4].copy_from_slice(&id_prefix(address.ip(), 0).to_be_bytes());
    Contact { id, address }
}

/// What a node does when it is asked.
enum Reply {
    Silence,
    Answer { token: Option<Vec<u8>>, named: Vec<Contact> },
}

fn stores(named: &[Contact]) -> Reply {
    Reply::Answer { token: TOKEN, named: named.to_vec() }
}

/// Runs a search to its end. Returns it, and how long it took.
fn search(first_nodes: &[Contact], mut reply: impl FnMut(Contact) -> Reply) -> (Candidates, Duration) {
    let mut candidates = Candidates::new(TARGET);
    first_nodes.iter().for_each(|node| candidates.add(*node));
    let began = Instant::now();
    let (mut now, mut replies) = (began, BTreeMap::new());
    while !candidates.is_settled() {
        while let Some(node) = candidates.next_to_ask(now) {
            candidates.on_asked(node, now);
            let reply = reply(node);
            let delay = if matches!(reply, Reply::Silence) { ANSWER_TIMEOUT } else { ROUND_TRIP };
            replies.insert((now + delay, node.address), (node, reply));
        }
        assert!(replies.len() <= AWAITED_NODES_MAX);
        assert!(candidates.nodes.len() <= 2 * CANDIDATES_MAX + candidates.asked.len());
        let next_reply = replies.first_entry().expect("a search that is not settled waits for somebody");
        now = candidates.next_slow(now).into_iter().fold(next_reply.key().0, Instant::min);
        if now == next_reply.key().0 {
            match next_reply.remove() {
                (node, Reply::Silence) => candidates.on_silence(node),
                (node, Reply::Answer { token, named }) => {
                    candidates.on_answer(node, token);
                    named.into_iter().for_each(|named| candidates.add(named));
                }
            }
        }
    }
    (candidates, now - began)
}

fn found(candidates: &Candidates) -> Vec<Contact> {
    candidates.storage_nodes().into_iter().map(|node| node.contact).collect()
}

/// A million nodes, numbered by their distance to the target, of which 40 % are silent. Each names eight that share more bits
/// with the target than it does, or the nearest if there are none.
#[test]
fn silent_nodes_cost_one_timeout_and_two_searches_meet() {
    const NODES: usize = 1 << 20;
    for seed in 0..20 {
        let is_silent = |n: usize| StdRng::seed_from_u64(seed << 32 | n as u64).gen_bool(0.4);
        let mut random = StdRng::seed_from_u64(seed);
        let mut search_once = || {
            let first_nodes: Vec<Contact> = (0..16).map(|_| made_up(random.gen_range(0..NODES))).collect();
            search(&first_nodes, |node| {
                let n = (bits_of(node.address) - bits_of(address(0))) as usize;
                let nearer_nodes = 1 << n.max(16).ilog2();
                let named: Vec<Contact> =
                    (0..8).map(|_| made_up(random.gen_range(0..nearer_nodes))).collect();
                if is_silent(n) { Reply::Silence } else { stores(&named) }
            })
        };
        let ((one, duration), (other, _)) = (search_once(), search_once());
        assert!(duration < ANSWER_TIMEOUT + 20 * ROUND_TRIP, "seed {seed}: {duration:?}");
        let common = found(&one).into_iter().filter(|node| found(&other).contains(node)).count();
        assert!(common >= NEAREST_NODES / 2, "seed {seed}: {common}");
    }
}

#[test]
fn a_slow_node_makes_room_for_another_and_still_gets_its_place() {
    let (mut candidates, now) = (Candidates::new(TARGET), Instant::now());
    (0..=QUERIES_AT_ONCE_MAX).for_each(|n| candidates.add(made_up(n)));
    for n in 0..QUERIES_AT_ONCE_MAX {
        assert_eq!(candidates.next_to_ask(now), Some(made_up(n)));
        candidates.on_asked(made_up(n), now);
    }
    assert_eq!((candidates.next_to_ask(now), candidates.next_slow(now)), (None, Some(now + SLOW_AFTER)));
    assert_eq!(candidates.next_to_ask(now + SLOW_AFTER), Some(made_up(QUERIES_AT_ONCE_MAX)));
    candidates.on_answer(made_up(0), TOKEN);
    assert_eq!(found(&candidates), [made_up(0)]);
}

/// Dishonest nodes can invent ever nearer ones. The search ends all the same, and the nodes whose ids fit keep their places.
#[test]
fn made_up_ids_take_neither_all_queries_nor_all_places() {
    let mut honest: Vec<Contact> = (0..20).map(fitting).collect();
    honest.sort_by_key(|node| node.id);
    let mut invented = (0..100_000).rev().map(made_up);
    let first_nodes = [&honest[..], &[invented.next().unwrap()]].concat();
    let (candidates, _) = search(&first_nodes, |_| stores(&invented.by_ref().take(32).collect::<Vec<_>>()));
    assert_eq!(candidates.asked.values().filter(|fits| !**fits).count(), ASKED_NODES_MAX);
    assert_eq!(found(&candidates)[NEAREST_NODES..], honest[..NEAREST_FITTING_NODES]);
}

#[test]
fn a_search_among_silent_nodes_has_an_end() {
    let first_nodes: Vec<Contact> = (0..=CANDIDATES_MAX).map(made_up).collect();
    let (candidates, _) = search(&first_nodes, |_| Reply::Silence);
    assert_eq!((candidates.asked.len(), found(&candidates)), (CANDIDATES_MAX, Vec::new()));
}

/// These are the nodes at which older versions store and look.
#[test]
fn the_nearest_nodes_have_their_places_though_no_id_fits() {
    let nodes: Vec<Contact> = (0..40).map(made_up).collect();
    assert_eq!(found(&search(&nodes, |_| stores(&nodes)).0), nodes[..NEAREST_NODES]);
}

#[test]
fn a_node_without_a_token_takes_no_place() {
    let nodes: Vec<Contact> = (0..40).map(made_up).collect();
    let reply =
        |node| Reply::Answer { token: TOKEN.filter(|_| nodes[20..].contains(&node)), named: nodes.clone() };
    assert_eq!(found(&search(&nodes, reply).0), nodes[20..20 + NEAREST_NODES]);
}

#[test]
fn an_address_in_the_internet_has_one_place() {
    let places_at = |ip: [u8; 4]| {
        let at_port =
            |n: usize| Contact { address: SocketAddr::new(ip.into(), 7_000 + n as u16), ..made_up(n) };
        let nodes: Vec<Contact> = (0..30).map(at_port).chain((30..60).map(made_up)).collect();
        let found = found(&search(&nodes, |_| stores(&nodes)).0);
        found.iter().filter(|node| node.address.ip() == IpAddr::from(ip)).count()
    };
    assert_eq!(places_at([203, 0, 113, 1]), 1);
    assert_eq!(places_at([192, 168, 1, 1]), NEAREST_NODES);
}

/// The first bytes and the last of the five examples in BEP 42.
#[test]
fn ids_fit_addresses_as_the_specification_says() {
    let fits = |ip: [u8; 4], first_bytes: u32, last_byte| {
        let mut id = [last_byte; 20];
        id[..4].copy_from_slice(&first_bytes.to_be_bytes());
        id_fits_address(&Contact { id, address: SocketAddr::new(ip.into(), 1) })
    };
    for (ip, first_bytes, last_byte) in [
        ([124, 31, 75, 21], 0x5fbf_bff1, 1),
        ([21, 75, 31, 124], 0x5a3c_e9c1, 86),
        ([65, 23, 51, 170], 0xa5d4_3220, 22),
        ([84, 124, 73, 14], 0x1b03_21dd, 65),
        ([43, 213, 53, 83], 0xe56f_6cbf, 90),
    ] {
        assert!(fits(ip, first_bytes, last_byte) && !fits(ip, first_bytes, last_byte + 1));
        assert!(fits(ip, first_bytes ^ (1 << 10), last_byte), "the 22nd bit is free");
        assert!(!fits(ip, first_bytes ^ (1 << 11), last_byte), "the 21st is not");
    }
    for local in [[10, 0, 0, 1], [172, 31, 0, 1], [192, 168, 0, 1], [169, 254, 0, 1], [127, 0, 0, 1]] {
        assert!(fits(local, 0, 0));
    }
}

/// BEP 42 has no example for IPv6. These were computed by the steps of libtorrent's `generate_id_impl`.
#[test]
fn ids_fit_ipv6_addresses_as_in_libtorrent() {
    for (ip, last_byte, prefix) in
        [("2001:db8:85a3:8d3:1319:8a2e:370:7348", 1, 0x8113_ddef), ("3fff:fff:ffff:ffff::1", 86, 0x9672_25d3)]
    {
        assert_eq!(id_prefix(ip.parse().unwrap(), last_byte), prefix, "{ip}");
    }
}
