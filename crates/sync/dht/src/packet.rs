//! The packets to and from a DHT node: queries to find nodes (`find_node`, BEP 5), and to get and put signed values
//! (`get` and `put`, BEP 44), and the answers to them.
//!
//! A packet is a dictionary in [`crate::bencode`]. The DHT names its keys by letters:
//!
//! ```text
//! query:   y = "q", t = transaction, q = name of the query, a = its arguments
//! answer:  y = "r", t = transaction, r = the content, ip = the address from which the query came
//! error:   y = "e", t = transaction
//! ```
//!
//! The *transaction* is four random bytes that the answer repeats. In arguments and content, a stored value is `v`, with its
//! version `seq`, the signature `sig`, and in `put` the public key `k`.

use std::net::{IpAddr, Ipv6Addr, SocketAddr};

use ed25519_dalek::{Signature, Signer as _, SigningKey, VerifyingKey};

use crate::bencode::{Dict, Value, decode, dict, encode};

/// Longest value that DHT nodes keep, in bytes. With the length in front (`995:`) it must have fewer than 1,000 bytes
/// (BEP 44).
pub const VALUE_BYTES_MAX: usize = 1_000 - 5;
/// Longest token that is kept, in bytes. Nodes give tokens of 4 to 20 bytes.
pub const TOKEN_BYTES_MAX: usize = 64;
/// Largest number of nodes that are read from one answer.
pub const NODES_MAX: usize = 32;

/// The id of a node, or a target: the SHA-1 of the key that signs the value there.
pub type Id = [u8; 20];

/// A DHT node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Contact {
    /// Its place among the targets.
    pub id: Id,
    /// Where it answers, by UDP.
    pub address: SocketAddr,
}

/// A value that is stored under a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Item {
    /// An item with a higher number replaces one with a lower.
    pub seq: i64,
    /// At most [`VALUE_BYTES_MAX`] bytes.
    pub value: Vec<u8>,
}

/// The parts of an answer that this client uses.
#[derive(Debug, Default)]
pub struct Answer {
    /// The id of the node that answers.
    pub id: Option<Id>,
    /// Nodes that are nearer to the target.
    pub nodes: Vec<Contact>,
    /// What the node requires of those who want to store a value there.
    pub token: Option<Vec<u8>>,
    /// The item at the target, if the node has one with a good signature.
    pub item: Option<Item>,
    /// The address from which our query reached the node (BEP 42).
    pub seen_address: Option<SocketAddr>,
    /// Whether the node answered with an error, as those do that do not know the query.
    pub is_refusal: bool,
}

/// The target under which the values of a key are stored.
pub(crate) fn target_of(key: &VerifyingKey) -> Id {
    let digest = ring::digest::digest(&ring::digest::SHA1_FOR_LEGACY_USE_ONLY, key.as_bytes());
    let mut id = [0; 20];
    id.copy_from_slice(digest.as_ref());
    id
}

/// The bytes that the signature of an item covers: the entries `seq` and `v` in bencode, such as `3:seqi1e1:v5:hello`.
fn signed_bytes(item: &Item) -> Vec<u8> {
    let value = encode(&Value::from(&item.value[..]));
    [format!("3:seqi{}e1:v", item.seq).as_bytes(), &value].concat()
}

fn encode_query(transaction: [u8; 4], name: &str, own_id: &Id, mut arguments: Dict) -> Vec<u8> {
    arguments.insert(b"id".to_vec(), own_id[..].into());
    let packet = dict([
        ("a", Value::Dict(arguments)),
        ("q", name.into()),
        // Read-only: we answer no queries, so nodes should not name us to others (BEP 43). libtorrent does after a `put`.
        ("ro", Value::Int(1)),
        ("t", transaction[..].into()),
        ("y", "q".into()),
    ]);
    encode(&Value::Dict(packet))
}

/// Asks for the nodes nearest to a target.
pub(crate) fn find_node_query(transaction: [u8; 4], own_id: &Id, target: &Id) -> Vec<u8> {
    encode_query(transaction, "find_node", own_id, dict([("target", target[..].into())]))
}

/// Asks for the item that is stored at a target, and for the nodes nearest to it.
pub(crate) fn get_query(transaction: [u8; 4], own_id: &Id, target: &Id) -> Vec<u8> {
    encode_query(transaction, "get", own_id, dict([("target", target[..].into())]))
}

/// Asks a node to store an item. The token is one that the node gave with an earlier answer.
pub fn put_query(transaction: [u8; 4], own_id: &Id, key: &SigningKey, item: &Item, token: &[u8]) -> Vec<u8> {
    let signature = key.sign(&signed_bytes(item)).to_bytes();
    let arguments = dict([
        ("k", key.verifying_key().as_bytes()[..].into()),
        ("seq", Value::Int(item.seq)),
        ("sig", signature[..].into()),
        ("token", token.into()),
        ("v", item.value[..].into()),
    ]);
    encode_query(transaction, "put", own_id, arguments)
}

/// Decodes an answer or an error (`r` or `e`). Returns the transaction of the query and the whole packet, for
/// [`read_answer`].
pub fn decode_answer(packet: &[u8]) -> Option<([u8; 4], Dict)> {
    let Some(Value::Dict(packet)) = decode(packet) else { return None };
    let kind = packet.get(&b"y"[..])?.bytes()?;
    let transaction = packet.get(&b"t"[..])?.bytes()?.try_into().ok()?;
    matches!(kind, b"r" | b"e").then_some((transaction, packet))
}

/// Reads the contents of a packet from [`decode_answer`]. An item counts only if `key` signed it.
pub fn read_answer(packet: &Dict, key: Option<&VerifyingKey>) -> Answer {
    let seen_address = packet.get(&b"ip"[..]).and_then(Value::bytes).and_then(read_address);
    let Some(content) = packet.get(&b"r"[..]).and_then(Value::dict) else {
        return Answer { seen_address, is_refusal: true, ..Answer::default() };
    };
    let bytes = |name: &str| content.get(name.as_bytes()).and_then(Value::bytes);
    // Each node takes 20 bytes for its id, and 6 for an IPv4 address or 18 for an IPv6 one (BEP 32).
    let nodes_v4 = bytes("nodes").unwrap_or_default().as_chunks::<26>().0.iter().map(|node| &node[..]);
    let nodes_v6 = bytes("nodes6").unwrap_or_default().as_chunks::<38>().0.iter().map(|node| &node[..]);
    let nodes = nodes_v4.chain(nodes_v6).take(NODES_MAX).filter_map(|node| {
        let id = node[..20].try_into().ok()?;
        Some(Contact { id, address: read_address(&node[20..])? })
    });
    Answer {
        id: bytes("id").and_then(|id| id.try_into().ok()),
        nodes: nodes.collect(),
        token: bytes("token").filter(|token| token.len() <= TOKEN_BYTES_MAX).map(<[u8]>::to_vec),
        item: key.and_then(|key| read_item(content, key)),
        seen_address,
        is_refusal: false,
    }
}

/// Reads the item in an answer, and checks that `key` signed it.
fn read_item(content: &Dict, key: &VerifyingKey) -> Option<Item> {
    let value = content.get(&b"v"[..])?.bytes()?;
    let item = Item { seq: content.get(&b"seq"[..])?.int()?, value: value.to_vec() };
    let signature = Signature::from_slice(content.get(&b"sig"[..])?.bytes()?).ok()?;
    let is_valid =
        value.len() <= VALUE_BYTES_MAX && key.verify_strict(&signed_bytes(&item), &signature).is_ok();
    is_valid.then_some(item)
}

/// Reads 4 or 16 bytes of IP address and two of port. Refuses port 0 and addresses that no single machine can have.
fn read_address(bytes: &[u8]) -> Option<SocketAddr> {
    let (ip, port) = bytes.split_last_chunk::<2>()?;
    let port = u16::from_be_bytes(*port);
    let ip = match <[u8; 4]>::try_from(ip) {
        Ok(ip) => IpAddr::from(ip),
        Err(_) => IpAddr::from(Ipv6Addr::from(<[u8; 16]>::try_from(ip).ok()?)),
    };

    let is_special = match ip {
        IpAddr::V4(ip) => ip.is_broadcast(),
        // An IPv4 address in this form would get past the rules for local networks.
        IpAddr::V6(ip) => ip.to_ipv4_mapped().is_some(),
    };
    (port != 0 && !ip.is_unspecified() && !ip.is_multicast() && !is_special)
        .then_some(SocketAddr::new(ip, port))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The test vector of BEP 44, "mutable".
    #[test]
    fn an_item_is_signed_as_the_specification_says() {
        let item = Item { seq: 1, value: b"Hello World!".to_vec() };
        assert_eq!(signed_bytes(&item), b"3:seqi1e1:v12:Hello World!");
        let public = "77ff84905a91936367c01360803104f92432fcd904a43511876df5cdf3e7e548";
        let signature = "305ac8aeb6c9c151fa120f120ea2cfb923564e11552d06a5d856091e5e853cff\
                         1260d3f39e4999684aa92eb73ffd136e6f4f3ecbfda0ce53a1608ecd7ae21f01";
        let key = VerifyingKey::from_bytes(&hex(public).try_into().unwrap()).unwrap();
        let content = |seq| {
            dict([("seq", Value::Int(seq)), ("sig", hex(signature)[..].into()), ("v", "Hello World!".into())])
        };
        assert_eq!(read_item(&content(1), &key), Some(item));
        assert_eq!(read_item(&content(2), &key), None);
        assert_eq!(target_of(&key)[..], hex("4a533d47ec9c7d95b1ad75f576cffc641853b750"));
    }

    fn hex(text: &str) -> Vec<u8> {
        (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap()).collect()
    }

    #[test]
    fn nodes_and_tokens_of_an_answer_are_limited() {
        let node = |n: usize| [&[n as u8; 20][..], &[192, 0, 2, n as u8, 0, 7]].concat();
        let answer = |nodes: usize, token: usize| {
            let r = dict([
                ("nodes", (1..=nodes).flat_map(node).collect::<Vec<u8>>()[..].into()),
                ("token", vec![1; token][..].into()),
            ]);
            read_answer(&dict([("r", Value::Dict(r))]), None)
        };
        assert_eq!(answer(NODES_MAX, 1).nodes.len(), NODES_MAX);
        assert_eq!(answer(NODES_MAX + 1, 1).nodes.len(), NODES_MAX);
        assert!(answer(1, TOKEN_BYTES_MAX).token.is_some());
        assert!(answer(1, TOKEN_BYTES_MAX + 1).token.is_none());
    }

    #[test]
    fn a_value_above_the_limit_is_ignored() {
        let key = SigningKey::from_bytes(&[1; 32]);
        let stored_item = |len: usize| {
            let item = Item { seq: 1, value: vec![b'x'; len] };
            let packet = put_query([0; 4], &[0; 20], &key, &item, b"");
            let packet = decode(&packet).unwrap();
            let arguments = packet.dict().unwrap()[&b"a"[..]].dict().unwrap().clone();
            read_item(&arguments, &key.verifying_key())
        };
        assert!(stored_item(VALUE_BYTES_MAX).is_some());
        assert!(stored_item(VALUE_BYTES_MAX + 1).is_none());
    }

    #[test]
    fn port_0_and_unusable_addresses_are_refused() {
        assert!(read_address(&[192, 0, 2, 1, 0, 1]).is_some());
        for bytes in
            [[192, 0, 2, 1, 0, 0], [0, 0, 0, 0, 0, 1], [224, 0, 0, 1, 0, 1], [255, 255, 255, 255, 0, 1]]
        {
            assert_eq!(read_address(&bytes), None);
        }
    }
}
