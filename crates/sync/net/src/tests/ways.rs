//! Links that are made without a known address, and guests at the guard's port.

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::*;
use crate::{GUEST_FIRST_BYTE, Linker, ReachFuture, Way, limits};

/// A way that first leads to a wrong machine, then to the peer.
struct Detour([SocketAddr; 2]);

impl Way for Detour {
    fn reach<'a>(&'a self, linker: &'a Linker, peer: PublicKey) -> ReachFuture<'a> {
        Box::pin(async move {
            for address in self.0 {
                let tcp = TcpStream::connect(address).await.unwrap();
                let _ = linker.greet_peer(peer, tcp, address).await;
            }
        })
    }
}

/// Only a machine that proves the peer's key gets the link. After the link is lost, the same way finds the peer again.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_way_leads_to_a_peer_without_an_address() {
    let (mut a, mut b, c) = (Node::start(1).await, Node::start(2).await, Node::start(3).await);
    a.net.add_way(Arc::new(Detour([c.net.local_addr(), b.net.local_addr()])));
    a.net.dial(b.key(), Vec::new());
    a.linked(b.key()).await;
    b.linked(a.key()).await;
    assert!(c.net.links().is_empty());
    a.net.cut(b.key(), "to see it come again");
    a.unlinked(b.key()).await;
    a.linked(b.key()).await;
}

/// A connection that the other side made is answered like one at the guard's own port.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn who_speaks_first_is_agreed_on() {
    let (mut a, b) = (Node::start(1).await, Node::start(2).await);
    let listener = tokio::net::TcpListener::bind(any_port()).await.unwrap();
    let address = listener.local_addr().unwrap();
    let (mine, theirs) = tokio::join!(TcpStream::connect(address), listener.accept());
    let (tcp, from) = theirs.unwrap();
    b.net.linker().answer_peer(tcp, from);
    a.net.linker().greet_peer(b.key(), mine.unwrap(), address).await.unwrap();
    a.linked(b.key()).await;
}

/// Guests are accepted while the caller waits for them, up to a limit. The connections of others are closed.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_number_of_waiting_guests_is_limited() {
    let a = Node::start(1).await;
    let knock = async || {
        let mut tcp = TcpStream::connect(a.net.local_addr()).await.unwrap();
        tcp.write_all(&[GUEST_FIRST_BYTE, 7]).await.unwrap();
        tcp
    };
    let is_refused = async |mut tcp: TcpStream| {
        let read = timeout(DEADLINE, tcp.read(&mut [0])).await.unwrap();
        matches!(read, Ok(0) | Err(_))
    };
    assert!(is_refused(knock().await).await, "nobody waits for guests");
    let mut guests = a.net.accept_guests();
    let mut waiting = Vec::new();
    for n in 1..=limits::GUESTS_WAITING_MAX {
        waiting.push(knock().await);
        until("the guest waits", || guests.len() == n).await;
    }
    assert!(is_refused(knock().await).await, "one too many");
    let mut guest = guests.recv().await.unwrap();
    assert_eq!(
        (guest.tcp.read_u8().await.unwrap(), guest.tcp.read_u8().await.unwrap()),
        (GUEST_FIRST_BYTE, 7)
    );
    drop(guests);
    assert!(is_refused(knock().await).await, "nobody waits any more");
}
