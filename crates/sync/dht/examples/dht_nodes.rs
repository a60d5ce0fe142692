//! A private DHT for tests and trials: `dht_nodes [--silent=PERCENT] ADDRESS:PORT…` serves a node at each address. As in the
//! public DHT, each knows its neighbours and a few nodes farther away. Silent nodes are named by the others, and never answer; the
//! first node is not among them. The nodes check no signatures: clients have to check what they get.
//! The nodes with IPv6 addresses form a DHT of their own (BEP 32).

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};

use dht::bencode::{Dict, Value, decode, dict, encode};
use tokio::net::UdpSocket;

/// Largest number of values that one node keeps.
const VALUES_MAX: usize = 1_000;
/// Number of nodes that one answer names.
const NAMED_NODES: usize = 8;

#[tokio::main]
async fn main() -> std::io::Result<()> {
    let (mut sockets, mut silent_percent) = (Vec::new(), 0);
    for argument in std::env::args().skip(1) {
        match argument.strip_prefix("--silent=") {
            Some(percent) => silent_percent = percent.parse().map_err(std::io::Error::other)?,
            None => sockets.push(UdpSocket::bind(argument).await?),
        }
    }
    println!("{} nodes", sockets.len());
    serve(sockets, silent_percent).await;
    Ok(())
}

/// Serves a node at each socket until the future is dropped.
pub(crate) async fn serve(sockets: Vec<UdpSocket>, silent_percent: usize) {
    let all = sockets
        .iter()
        .filter_map(|socket| socket.local_addr().ok())
        .map(|address| (node_id(&address), address));
    let all: Vec<([u8; 20], SocketAddr)> = all.collect();
    let (mut nodes, mut silent_sockets) = (tokio::task::JoinSet::new(), Vec::new());
    for (n, socket) in sockets.into_iter().enumerate() {
        let Ok(me) = socket.local_addr() else { continue };
        if n > 0 && (n + 1) * silent_percent / 100 > n * silent_percent / 100 {
            silent_sockets.push(socket);
        } else {
            nodes.spawn(run_node(socket, me, routing_table(&me, &all)));
        }
    }
    nodes.join_all().await;
}

/// The nodes that one node knows: eight for each number of first bits that their ids share with its own (BEP 5).
fn routing_table(me: &SocketAddr, all: &[([u8; 20], SocketAddr)]) -> Vec<([u8; 20], SocketAddr)> {
    let first_bits = |id: &[u8; 20]| u64::from_be_bytes(std::array::from_fn(|at| id[at]));
    let own_bits = first_bits(&node_id(me));
    let distance = |node: &([u8; 20], SocketAddr)| first_bits(&node.0) ^ own_bits;
    let mut others: Vec<_> = all
        .iter()
        .copied()
        .filter(|(_, address)| address != me && address.is_ipv6() == me.is_ipv6())
        .collect();
    others.sort_by_key(distance);
    let buckets = others.chunk_by(|a, b| distance(a).leading_zeros() == distance(b).leading_zeros());
    buckets.flat_map(|bucket| bucket.iter().take(NAMED_NODES).copied()).collect()
}

/// The id of a node. Any will do, if the ids are spread evenly.
fn node_id(address: &SocketAddr) -> [u8; 20] {
    let digest = ring::digest::digest(&ring::digest::SHA256, address.to_string().as_bytes());
    digest.as_ref()[..20].try_into().unwrap_or_default()
}

/// Answers queries. `known` are the ids and addresses of the nodes that this one can name.
async fn run_node(socket: UdpSocket, me: SocketAddr, known: Vec<([u8; 20], SocketAddr)>) {
    let mut values: BTreeMap<Vec<u8>, Dict> = BTreeMap::new();
    let mut buffer = [0; 2_048];
    loop {
        let Ok((len, from)) = socket.recv_from(&mut buffer).await else { continue };
        if let Some(answer) = answer_query(&buffer[..len], (&me, &from), &known, &mut values) {
            let _ = socket.send_to(&encode(&Value::Dict(answer)), from).await;
        }
    }
}

fn answer_query(
    packet: &[u8],
    (me, from): (&SocketAddr, &SocketAddr),
    known: &[([u8; 20], SocketAddr)],
    values: &mut BTreeMap<Vec<u8>, Dict>,
) -> Option<Dict> {
    let packet = decode(packet)?;
    let packet = packet.dict()?;
    let arguments = packet.get(&b"a"[..])?.dict()?;
    let argument = |name: &str| arguments.get(name.as_bytes()).cloned();
    let mut content = dict([("id", node_id(me)[..].into())]);
    let token = format!("for {}", from.ip());
    match packet.get(&b"q"[..])?.bytes()? {
        name @ (b"find_node" | b"get") => {
            let target = argument("target")?.bytes()?.to_vec();
            let mut others = known.to_vec();
            others.sort_by_key(|(id, _)| id.iter().zip(&target).map(|(a, b)| a ^ b).collect::<Vec<u8>>());
            let nodes = others
                .iter()
                .take(NAMED_NODES)
                .flat_map(|(id, address)| [&id[..], &compact(address)].concat());
            let list_name = if me.is_ipv6() { "nodes6" } else { "nodes" };
            content.insert(list_name.into(), Value::Bytes(nodes.collect()));
            if name == b"get" {
                content.insert(b"token".to_vec(), token[..].into());
                content.extend(values.get(&target).cloned().unwrap_or_default());
            }
        }
        b"put" => {
            let key = argument("k")?.bytes()?.to_vec();
            let target = ring::digest::digest(&ring::digest::SHA1_FOR_LEGACY_USE_ONLY, &key);
            let target = target.as_ref().to_vec();
            let seq = |value: &Dict| value.get(&b"seq"[..]).and_then(Value::int);
            let is_older = values.get(&target).is_some_and(|stored| seq(arguments) < seq(stored));
            if argument("token")?.bytes()? != token.as_bytes() || is_older {
                // BEP 44 has the code 302 for a number that is too low. Here a wrong token gets it too.
                let error = Value::List(vec![Value::Int(302), "no".into()]);
                return Some(dict([("e", error), ("t", packet.get(&b"t"[..])?.clone()), ("y", "e".into())]));
            }
            if values.len() < VALUES_MAX {
                let item =
                    ["k", "seq", "sig", "v"].map(|name| Some((name.as_bytes().to_vec(), argument(name)?)));
                values.insert(target, item.into_iter().flatten().collect());
            }
        }
        _ => {}
    }
    Some(dict([
        ("ip", compact(from)[..].into()),
        ("r", Value::Dict(content)),
        ("t", packet.get(&b"t"[..])?.clone()),
        ("y", "r".into()),
    ]))
}

/// An address as DHT packets have it: 4 or 16 bytes, and two for the port.
fn compact(address: &SocketAddr) -> Vec<u8> {
    let ip = match address.ip() {
        IpAddr::V4(ip) => ip.octets().to_vec(),
        IpAddr::V6(ip) => ip.octets().to_vec(),
    };
    [&ip[..], &address.port().to_be_bytes()].concat()
}
