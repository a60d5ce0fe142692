//! The client against a private DHT on loopback, and against nodes that lie.

use std::collections::VecDeque;

use tokio::net::UdpSocket;
use tokio::sync::oneshot;

use super::*;
use crate::bencode::Dict;
use crate::bencode::{Value, dict, encode};
use crate::packet::Contact;
use crate::socket::{PACKET_BYTES_MAX, QUERIES_AT_ONCE_MAX, may_name_address};
use crate::state::{
    ADDRESS_REPORTS_MAX, AddressReport, PendingQuery, REMEMBERED_NODES_MAX, REMEMBERED_TARGETS_MAX, State,
};

#[allow(dead_code, reason = "it is a program too")]
#[path = "../examples/dht_nodes.rs"]
mod dht_nodes;

/// Starts a DHT of `nodes` nodes, each at its own loopback address. It ends when the returned guard is dropped.
async fn network(nodes: u8) -> (Vec<String>, JoinSet<()>) {
    network_with_silent_nodes(nodes, 0).await
}

async fn network_with_silent_nodes(nodes: u8, silent_percent: usize) -> (Vec<String>, JoinSet<()>) {
    let mut sockets = Vec::new();
    for n in 1..=nodes {
        sockets.push(UdpSocket::bind((Ipv4Addr::new(127, 0, 1, n), 0)).await.unwrap());
    }
    let addresses = sockets.iter().map(|socket| socket.local_addr().unwrap().to_string()).collect();
    (addresses, JoinSet::from_iter([async move { _ = dht_nodes::serve(sockets, silent_percent).await }]))
}

async fn client(entries: &[String]) -> Dht {
    Dht::start(entries.to_vec(), Vec::new()).await.unwrap()
}

fn item(seq: i64, value: &str) -> Item {
    Item { seq, value: value.as_bytes().to_vec() }
}

#[tokio::test]
async fn a_stored_value_is_found_and_the_newest_counts() {
    let (entries, _network) = network(30).await;
    let key = SigningKey::from_bytes(&[7; 32]);
    let (alice, bob) = (client(&entries[..1]).await, client(&entries[29..]).await);
    assert_eq!(bob.get(&key.verifying_key()).await, None);
    assert!(alice.put(&key, item(1, "here")).await >= 8);
    assert_eq!(bob.get(&key.verifying_key()).await, Some(item(1, "here")));
    assert!(alice.put(&key, item(2, "there")).await >= 8);
    assert_eq!(bob.get(&key.verifying_key()).await, Some(item(2, "there")));
    // An older value does not replace a newer one.
    bob.put(&key, item(1, "here")).await;
    assert_eq!(alice.get(&key.verifying_key()).await, Some(item(2, "there")));
    assert_eq!(bob.public_address(), Some(PublicAddress { ip: Ipv4Addr::LOCALHOST, keeps_ports: true }));
}

/// Most of the entries in the settings may be dead. Nodes from an earlier run do as well.
#[tokio::test]
async fn dead_entries_do_no_harm() {
    let (entries, _network) = network(3).await;
    let key = SigningKey::from_bytes(&[8; 32]);
    let dead = ["127.0.0.9:9", "no such name:1", "nonsense"].map(str::to_owned);
    let alice = client(&[&dead[..], &entries[..1]].concat()).await;
    assert_eq!(alice.put(&key, item(1, "here")).await, 3);
    let bob = Dht::start(dead.to_vec(), alice.nodes()).await.unwrap();
    assert_eq!(bob.get(&key.verifying_key()).await, Some(item(1, "here")));
    let nobody = client(&dead).await;
    assert_eq!((nobody.get(&key.verifying_key()).await, nobody.public_address()), (None, None));
}

#[tokio::test]
async fn a_value_is_found_among_silent_nodes() {
    let (entries, _network) = network_with_silent_nodes(100, 40).await;
    let key = SigningKey::from_bytes(&[9; 32]);
    let (alice, bob) = (client(&entries[..10]).await, client(&entries[90..]).await);
    assert!(alice.put(&key, item(1, "here")).await >= 8);
    assert_eq!(bob.get(&key.verifying_key()).await, Some(item(1, "here")));
}

/// Silent entry nodes, more than a search asks at once, still have their queries open when it has ended.
#[tokio::test]
async fn a_search_does_not_wait_for_entry_nodes() {
    let (entries, _network) = network(30).await;
    let (dead, _dead_network) = network_with_silent_nodes(21, 100).await;
    let dht = client(&[&dead[1..], &entries[..1]].concat()).await;
    let search = search::find_nearest(&dht.inner, [0; 20], None).await;
    assert!(search.nearest_nodes.len() >= 8);
    // The tasks of the search end only when this one lets them run.
    let pending_queries = &dht.inner.state().pending_queries;
    let is_awaited = |node: &String| pending_queries.values().any(|query| query.node.to_string() == *node);
    assert!(dead[1..].iter().all(is_awaited));
}

#[tokio::test]
async fn answers_from_before_do_not_count_as_new() {
    let (entries, _network) = network(3).await;
    let (dht, before) = (client(&entries).await, Instant::now());
    let query = |transaction| packet::find_node_query(transaction, &dht.inner.own_id, &[0; 20]);
    dht.inner.ask(entries[0].parse().unwrap(), NO_ITEM, query).await.unwrap();
    assert!(dht.has_answer_since(before) && !dht.has_storage_since(before));
    dht.get(&SigningKey::from_bytes(&[1; 32]).verifying_key()).await;
    assert!(dht.has_storage_since(before));
    let later = Instant::now() + std::time::Duration::from_millis(1);
    assert!(!dht.has_answer_since(later) && !dht.has_storage_since(later));
}

/// An answer from another node is ignored, even with the right transaction.
#[tokio::test]
async fn only_the_node_that_was_asked_answers() {
    let dht = client(&[]).await;
    let (asked, other) =
        (SocketAddr::from((Ipv4Addr::LOCALHOST, 1)), SocketAddr::from((Ipv4Addr::LOCALHOST, 2)));
    let (answer_sender, mut answer_receiver) = oneshot::channel();
    let query = PendingQuery { node: asked, answer_sender };
    dht.inner.state().pending_queries.insert([1; 4], query);
    let packet = |transaction: [u8; 4]| {
        let answer =
            dict([("r", Value::Dict(Dict::new())), ("t", transaction[..].into()), ("y", "r".into())]);
        encode(&Value::Dict(answer))
    };
    dht.inner.receive_packet(&packet([1; 4]), other);
    dht.inner.receive_packet(&packet([2; 4]), asked);
    assert!(answer_receiver.try_recv().is_err());
    dht.inner.receive_packet(&packet([1; 4]), asked);
    assert!(answer_receiver.try_recv().is_ok());
    assert!(dht.inner.state().pending_queries.is_empty());
}

/// Further queries wait until one of the earlier ones is answered or times out.
#[tokio::test]
async fn the_number_of_open_queries_is_limited() {
    let node = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
    let address = node.local_addr().unwrap();
    let dht = client(&[]).await;
    let mut asking = JoinSet::new();
    for _ in 0..=QUERIES_AT_ONCE_MAX {
        let inner = dht.inner.clone();
        asking.spawn(async move {
            let query = |transaction| packet::find_node_query(transaction, &inner.own_id, &[0; 20]);
            inner.ask(address, NO_ITEM, query).await.is_some()
        });
    }
    let mut buffer = [0; PACKET_BYTES_MAX];
    let mut asked = VecDeque::new();
    for _ in 0..QUERIES_AT_ONCE_MAX {
        let (len, from) = node.recv_from(&mut buffer).await.unwrap();
        let query = bencode::decode(&buffer[..len]).unwrap();
        asked.push_back((query.dict().unwrap()[&b"t"[..]].clone(), from));
    }
    assert!(node.try_recv_from(&mut buffer).is_err());
    assert_eq!(
        (dht.inner.state().pending_queries.len(), dht.inner.query_permits.available_permits()),
        (QUERIES_AT_ONCE_MAX, 0)
    );
    let (transaction, from) = asked.pop_front().unwrap();
    let answer = dict([("r", Value::Dict(Dict::new())), ("t", transaction), ("y", "r".into())]);
    node.send_to(&encode(&Value::Dict(answer)), from).await.unwrap();
    node.recv_from(&mut buffer).await.unwrap();
}

#[tokio::test]
async fn remembered_nodes_targets_and_reports_are_limited() {
    let mut state = State::default();
    let address = |n: usize| SocketAddrV4::new(Ipv4Addr::from(n as u32 + 1), 1);
    for n in 0..=REMEMBERED_NODES_MAX {
        state.remember_node(Contact { id: [0; 20], address: address(n).into() });
    }
    assert_eq!((state.nodes.len(), state.nodes[0].address), (REMEMBERED_NODES_MAX, address(1).into()));
    for n in 0..=REMEMBERED_TARGETS_MAX {
        state.remember_nearest_nodes([n as u8; 20], Vec::new());
    }
    assert_eq!(state.nearest_nodes.len(), REMEMBERED_TARGETS_MAX);
    for n in 0..=ADDRESS_REPORTS_MAX {
        state.add_address_report(AddressReport { node: *address(n).ip(), seen_address: address(0) });
    }
    assert_eq!(state.address_reports.len(), ADDRESS_REPORTS_MAX);
}

#[test]
fn the_address_that_most_nodes_report_counts() {
    let seen = |ip: u8, port| SocketAddrV4::new(Ipv4Addr::new(203, 0, 113, ip), port);
    let reports = |seen: &[SocketAddrV4]| {
        let report = |(n, seen_address): (usize, &SocketAddrV4)| AddressReport {
            node: Ipv4Addr::from(n as u32 + 1),
            seen_address: *seen_address,
        };
        seen.iter().enumerate().map(report).collect::<VecDeque<_>>()
    };
    let ip = Ipv4Addr::new(203, 0, 113, 1);
    let our_port = 7;
    let public_address = |seen: &[SocketAddrV4]| most_reported_address(&reports(seen), our_port);
    let with_ports = |keeps_ports| Some(PublicAddress { ip, keeps_ports });
    assert_eq!(public_address(&[seen(1, 7)]), None, "one alone may lie");
    assert_eq!(public_address(&[seen(1, 7), seen(1, 7), seen(2, 7)]), with_ports(true));
    assert_eq!(public_address(&[seen(1, 8), seen(1, 9), seen(2, 7)]), with_ports(false));
}

#[test]
fn nobody_outside_sends_us_into_our_own_network() {
    let (outside, inside) = ([203, 0, 113, 1].into(), [192, 168, 1, 1].into());
    assert!(
        may_name_address(outside, outside)
            && may_name_address(inside, inside)
            && may_name_address(inside, outside)
    );
    assert!(!may_name_address(outside, inside) && !may_name_address(outside, Ipv4Addr::LOCALHOST.into()));

    let may_name = |named: &str| may_name_address("2001:db8::1".parse().unwrap(), named.parse().unwrap());
    assert!(may_name("2001:db8:1::1"));
    assert!(!["::1", "fd00::1", "fe80::1", "203.0.113.1"].into_iter().any(may_name));
}
