//! Codes in the local network without a central server (docs/internals/protocol.md §13): the inviter's central may be off, the guest may
//! be tied to another one, or it is built into a computer on which the guest's account must not depend.
//!
//! For each open code, the inviter's node (the *host*) announces a mark that follows from the code's number. A guest who hears it
//! asks the host whether the code is open, which costs no guess. Then the four messages go over a connection to the host's own
//! port, as they do across the internet (`hosting/mod.rs`, `visiting.rs`).

use std::net::SocketAddr;
use std::time::Duration;

use central::lan::{Heard, Lan, PEERS};
use central::proto::MailboxKind;
use crdt::id::PublicKey;
use messages::{Code, Failure};
use net::GUEST_FIRST_BYTE;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until, timeout};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use super::exchange::{AlbumOffer, Joiner};
use super::hosting::HOSTED_CODES_MAX;
use super::own_codes::OwnCode;
use super::visiting::{InviterHost, JoinError, join_over};
use super::{locate, own_codes};
use crate::access::reach;
use crate::common::is_nearby;
use crate::discovery::internet::meeting_points::CodeTag;
use crate::run::{Handle, Node};

/// Longest time to listen for the host's announcement.
const LISTEN_MAX: Duration = Duration::from_secs(3);
/// Shortest time to listen. By then all peers were asked twice (RFC 6762, 5.2), so a second host with this number is heard.
const LISTEN_MIN: Duration = Duration::from_millis(1_300);
/// How long a host may take to accept a connection, or to say that the code is open.
const ANSWER_WAIT: Duration = Duration::from_secs(2);
/// Most announcements of one number that are followed.
const HOSTS_MAX: usize = 8;
/// How often a guest connects before giving up, and the pause between two tries.
const JOIN_TRIES: usize = 3;
const JOIN_PAUSE: Duration = Duration::from_secs(1);

/// The inviter's machine, if a guest deals with it directly and not through a central.
#[derive(Clone)]
pub enum CodeHost {
    /// In the local network, at this address.
    Nearby(SocketAddr),
    Internet(Box<InviterHost>),
}

/// What follows from a code's number, which is no secret.
struct CodeNames {
    /// The host announces a mark of this.
    key: PublicKey,
    /// By this a guest asks whether the code is open.
    look_tag: CodeTag,
    /// By this a guest begins the exchange.
    join_tag: CodeTag,
}

impl CodeNames {
    fn of(number: u32) -> Self {
        let derive = |context| blake3::derive_key(context, &number.to_le_bytes());
        let tag = |context| *derive(context).first_chunk().expect("a hash has 32 bytes");
        Self {
            key: PublicKey(derive("calotype 1 code nearby, mark")),
            look_tag: tag("calotype 1 code nearby, look"),
            join_tag: tag("calotype 1 code nearby, join"),
        }
    }
}

// The host's side.

/// The open codes of this home that guests nearby can use: those that expire last.
fn open_codes(node: &Node) -> impl Iterator<Item = OwnCode> {
    own_codes::all(node).into_iter().rev().filter(OwnCode::is_open).take(HOSTED_CODES_MAX)
}

/// The keys whose marks this node announces for its codes.
pub(crate) fn announced_keys(node: &Node) -> impl Iterator<Item = PublicKey> {
    open_codes(node).map(|code| CodeNames::of(code.number).key)
}

/// Whether a guest at `address` asks by `tag` for a code that is open.
pub(super) fn is_look_at_open_code(node: &Node, tag: &CodeTag, address: SocketAddr) -> bool {
    is_nearby(address) && open_codes(node).any(|code| CodeNames::of(code.number).look_tag == *tag)
}

/// The open code that a guest at `address` names by `tag`. These tags are cheap to compute, so from the internet anybody could
/// try all numbers and use the codes up.
pub(super) fn code_to_join(node: &Node, tag: &CodeTag, address: SocketAddr) -> Option<OwnCode> {
    open_codes(node).find(|code| is_nearby(address) && CodeNames::of(code.number).join_tag == *tag)
}

// The guest's side.

/// Finds a code at a central ([`locate::find_central`]), else at a host nearby. Returns `None` for a central. `named` is the
/// address that the user has written behind the code. Once `found_in_dht` is cancelled, both searches listen only for the shortest time.
pub(super) async fn find_central_or_host(
    handle: &Handle,
    number: u32,
    named: Option<String>,
    central_wait: Duration,
    found_in_dht: &CancellationToken,
) -> Result<Option<CodeHost>, Failure> {
    // The address behind a code may be that of its host, and not of a central.
    if let Some(address) = named.as_ref().and_then(|named| named.parse().ok())
        && is_nearby(address)
        && has_code(address, number).await
    {
        return Ok(Some(CodeHost::Nearby(address)));
    }
    let may_listen = named.is_none() && handle.with(|node| node.may_use_mdns()).await?;
    // Both searches take seconds, so they run at the same time.
    let search = may_listen
        .then(|| AbortOnDropHandle::new(platform::tasks::spawn(find_hosts(number, found_in_dht.clone()))));
    let central_search = locate::find_central_beside_dht(
        handle,
        number,
        named,
        MailboxKind::Album,
        central_wait,
        found_in_dht,
    );
    let failure = match central_search.await {
        Ok(()) => return Ok(None),
        Err(failure) => failure,
    };
    let Some(search) = search.filter(|_| matches!(failure.code, Code::NotFound | Code::Unreachable)) else {
        return Err(failure);
    };

    // `Unreachable` may mean that a built-in central has the code. Its host announces a new code a few seconds later than the
    // central does, so it gets a second chance.
    let mut hosts = search.await.unwrap_or_default();
    if hosts.is_empty() && failure.code == Code::Unreachable && !found_in_dht.is_cancelled() {
        hosts = find_hosts(number, found_in_dht.clone()).await;
    }

    match hosts[..] {
        [] => Err(failure),
        [address] => Ok(Some(CodeHost::Nearby(address))),
        // A guess at the wrong one would use up a stranger's code.
        _ => {
            let message = format!("several computers in the local network have a code {number}");
            Err(Failure::new(Code::Ambiguous, message, "ask for a new code"))
        }
    }
}

/// An address of each host that announces the number and confirms it.
async fn find_hosts(number: u32, found_in_dht: CancellationToken) -> Vec<SocketAddr> {
    let Ok(mut lan) = Lan::start(None, Some(PEERS)) else { return Vec::new() };
    let (key, began) = (CodeNames::of(number).key, Instant::now());
    let (mut heard, mut questions) = (Vec::new(), JoinSet::new());
    loop {
        let is_in_dht = found_in_dht.is_cancelled();
        let until = began + if heard.is_empty() && !is_in_dht { LISTEN_MAX } else { LISTEN_MIN };
        let found = tokio::select! {
            found = lan.next() => found,
            () = found_in_dht.cancelled(), if !is_in_dht => continue,
            () = sleep_until(until) => break,
        };
        match found {
            Some(Heard::Peer(found)) if found.has_key(&key) && heard.len() < HOSTS_MAX => {
                // A host is heard again for each further address, and with a new salt when its codes have changed.
                if !found.addresses.iter().all(|address| heard.iter().flatten().any(|it| it == address)) {
                    heard.retain(|earlier: &Vec<_>| !earlier.iter().any(|it| found.addresses.contains(it)));
                    heard.push(found.addresses);
                }
            }
            Some(_) => {}
            // The network is flooded.
            None => break,
        }
    }
    for addresses in heard {
        questions.spawn(first_with_code(addresses, number));
    }
    questions.join_all().await.into_iter().flatten().collect()
}

/// Of one host's addresses, the one that confirms the code first.
async fn first_with_code(addresses: Vec<SocketAddr>, number: u32) -> Option<SocketAddr> {
    let mut questions = JoinSet::new();
    for address in addresses {
        questions.spawn(async move { has_code(address, number).await.then_some(address) });
    }
    loop {
        if let Ok(Some(address)) = questions.join_next().await? {
            return Some(address);
        }
    }
}

async fn has_code(address: SocketAddr, number: u32) -> bool {
    let ask = async {
        let mut tcp = TcpStream::connect(address).await?;
        tcp.write_all(&[&[GUEST_FIRST_BYTE][..], &CodeNames::of(number).look_tag].concat()).await?;
        // A central at this address would wait for more.
        tcp.shutdown().await?;
        tcp.read_u8().await
    };
    matches!(timeout(ANSWER_WAIT, ask).await, Ok(Ok(1)))
}

/// Joins by the host at `address`. From then on this node listens for the local network, so that the members find it there.
pub async fn join_host(
    handle: &Handle,
    joiner: &Joiner,
    number: u32,
    address: SocketAddr,
) -> Result<AlbumOffer, JoinError> {
    let linker = handle.with(|node| node.net.as_ref().map(net::Net::linker)).await;
    let linker = linker.map_err(JoinError::Failed)?.ok_or(JoinError::NoConnection)?;
    for _ in 0..JOIN_TRIES {
        if let Ok(Ok(tcp)) = timeout(ANSWER_WAIT, TcpStream::connect(address)).await
            && let Some(joined) =
                join_over((handle, &linker), joiner, CodeNames::of(number).join_tag, (tcp, address)).await
        {
            let offer = joined?;
            reach::open_without_central(handle).await.map_err(JoinError::Failed)?;
            return Ok(offer);
        }
        sleep(JOIN_PAUSE).await;
    }
    Err(JoinError::NoConnection)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_private_addresses_are_nearby() {
        let check = |ip: &str| is_nearby(SocketAddr::new(ip.parse().unwrap(), 7));
        assert!(
            ["192.168.1.5", "127.0.0.2", "100.64.0.1", "100.127.0.1", "::ffff:10.0.0.1"]
                .into_iter()
                .all(check)
        );
        assert!(!["203.0.113.1", "100.63.0.1", "100.128.0.1", "2001:db8::1"].into_iter().any(check));
    }

    #[test]
    fn a_central_at_a_free_port_of_a_private_address_counts_as_built_in() {
        let check = |address: &str| crate::common::is_built_in_central(address.parse().unwrap());
        assert!(["192.168.7.2:32768", "100.64.0.1:65535"].into_iter().all(check));
        assert!(!["192.168.7.2:7440", "192.168.7.2:32767", "203.0.113.1:45567"].into_iter().any(check));
    }
}
