//! Links through relays, between two peers that cannot reach each other directly.

use std::collections::BTreeMap;
use std::pin::Pin;

use tokio::io::{AsyncReadExt as _, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;

use super::*;
use crate::{Meeting, RELAY_GREETING, Relays};

/// A relay: joins the connections that show the same ticket, until it is dropped.
struct Relay {
    address: SocketAddr,
    task: JoinHandle<()>,
}

impl Drop for Relay {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn relay() -> Relay {
    let listener = TcpListener::bind(any_port()).await.unwrap();
    let address = listener.local_addr().unwrap();
    let task = tokio::spawn(async move {
        let (mut pairs, mut waiting) = (tokio::task::JoinSet::new(), BTreeMap::<[u8; 32], TcpStream>::new());
        while let Ok((mut tcp, _)) = listener.accept().await {
            let (mut greeting, mut ticket) = ([0; RELAY_GREETING.len()], [0; 32]);
            tcp.read_exact(&mut greeting).await.unwrap();
            assert_eq!(greeting, *RELAY_GREETING);
            tcp.read_exact(&mut ticket).await.unwrap();
            match waiting.remove(&ticket) {
                Some(mut other) => {
                    pairs.spawn(async move { drop(copy_bidirectional(&mut tcp, &mut other).await) });
                }
                None => drop(waiting.insert(ticket, tcp)),
            }
        }
    });
    Relay { address, task }
}

/// Calls one peer to the only relay.
struct Calls {
    peer: Net,
    relay: Arc<Mutex<Option<SocketAddr>>>,
}

impl Relays for Calls {
    fn call(&self, peer: PublicKey) -> Pin<Box<dyn Future<Output = Option<Meeting>> + Send + '_>> {
        Box::pin(async move {
            assert_eq!(peer, self.peer.shared.own_key);
            let relay = (*self.relay.lock())?.to_string();
            let meeting = Meeting { relay, ticket: rand::random() };
            self.peer.answer_call(meeting.clone());
            Some(meeting)
        })
    }
}

/// A port of this machine that accepts no connections.
fn closed() -> SocketAddr {
    std::net::TcpListener::bind(any_port()).unwrap().local_addr().unwrap()
}

/// Alice and Bob dial each other at addresses that do not answer, and can call each other to a relay.
async fn apart(relay: &Relay) -> (Node, Node, Arc<Mutex<Option<SocketAddr>>>) {
    let (a, b) = (Node::start(1).await, Node::start(2).await);
    let at = Arc::new(Mutex::new(Some(relay.address)));
    for (one, other) in [(&a, &b), (&b, &a)] {
        one.net.use_relays(Arc::new(Calls { peer: other.net.clone(), relay: at.clone() }));
        one.net.dial(other.key(), vec![closed()]);
    }
    (a, b, at)
}

fn is_relayed(node: &Node) -> bool {
    matches!(&node.net.links()[..], [link] if link.relayed)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_relayed_link_carries_gossip_and_requests() {
    let relay = relay().await;
    let (mut a, mut b) = (Node::start(1).await, Node::start(2).await);
    a.net.subscribe(album(1));
    b.net.subscribe(album(1));
    let at = Arc::new(Mutex::new(Some(relay.address)));
    a.net.use_relays(Arc::new(Calls { peer: b.net.clone(), relay: at }));
    a.net.dial(b.key(), vec![closed()]);
    a.linked(b.key()).await;
    b.linked(a.key()).await;
    assert!(is_relayed(&a) && is_relayed(&b));
    assert_eq!(a.net.links()[0].address, relay.address);
    let payload = vec![7; 300_000];
    a.net.publish(album(1), payload.clone()).await.unwrap();
    assert_eq!(b.gossip().await, (album(1), a.key(), payload.clone()));
    let mut replies = b.net.request(a.key(), b"what?".to_vec()).await.unwrap();
    let (from, body, mut reply) = a.asked().await;
    assert_eq!((from, &body[..]), (b.key(), &b"what?"[..]));
    reply.send(&payload[..200_000]).await.unwrap();
    reply.finish().await.unwrap();
    assert_eq!(replies.next().await, Some(Ok(payload[..200_000].to_vec())));
}

/// The relay ends: the two meet at another one.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn when_a_relay_ends_another_takes_over() {
    let first = relay().await;
    let (mut a, mut b, at) = apart(&first).await;
    a.linked(b.key()).await;
    b.linked(a.key()).await;
    let second = relay().await;
    *at.lock() = Some(second.address);
    drop(first);
    let moved = |node: &Node| matches!(&node.net.links()[..], [link] if link.address == second.address);
    until("the other relay", || moved(&a) && moved(&b)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_way_that_is_found_later_makes_the_link_direct() {
    let relay = relay().await;
    let (a, b, _at) = apart(&relay).await;
    until("a relayed link", || is_relayed(&a) && is_relayed(&b)).await;
    a.dial(&b);
    let is_direct = |node: &Node| matches!(&node.net.links()[..], [link] if !link.relayed);
    until("a direct one", || is_direct(&a) && is_direct(&b)).await;
}

/// A dishonest central can send calls without end. Only a limited number is answered at the same time.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_number_of_answered_calls_is_limited() {
    let listener = TcpListener::bind(any_port()).await.unwrap();
    let relay = listener.local_addr().unwrap().to_string();
    let a = Node::start(1).await;
    for n in 0..=crate::limits::RELAYED_AT_ONCE_MAX {
        a.net.answer_call(Meeting { relay: relay.clone(), ticket: [n as u8; 32] });
    }
    let mut came = Vec::new();
    while came.len() < crate::limits::RELAYED_AT_ONCE_MAX {
        came.push(listener.accept().await.unwrap().0);
    }
    assert!(timeout(Duration::from_millis(300), listener.accept()).await.is_err(), "one more");
    // They end, and make room.
    drop(came);
    until("room", || a.net.shared.relay_answer_permits.available_permits() > 0).await;
    a.net.answer_call(Meeting { relay, ticket: [99; 32] });
    listener.accept().await.unwrap();
}
