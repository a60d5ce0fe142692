//! Tests the relay over loopback, and a central that is not one.

use central::proto::{Code, Ticket};
use central::relay::{GREETING, RelayRate};
use central::server::{Listen, start};
use central::{Client, Push, Server};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::common::*;

async fn start_relay(folder: &std::path::Path) -> Server {
    let listen = Listen::At(([127, 0, 0, 1], 0).into());
    start(folder.to_owned(), listen, Some(RelayRate::default())).await.unwrap()
}

/// Connects to the relay and shows a ticket.
pub(crate) async fn connect_with_ticket(client: &Client, ticket: Ticket) -> TcpStream {
    let mut tcp = TcpStream::connect(client.address()).await.unwrap();
    tcp.write_all(&[&GREETING[..], &ticket.0].concat()).await.unwrap();
    tcp
}

/// Alice asks for a connection to Bob, and he is told that it is she. Then the relay joins their connections at the
/// central's port, where accounts keep working.
#[tokio::test]
async fn the_relay_joins_two_devices_with_a_session() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_relay(folder.path()).await;
    let (alice, bob, carol) = (Home::new("alice"), Home::new("bob"), Home::new("carol"));
    let (a, b) = tokio::join!(registered_client(&server, &alice), registered_client(&server, &bob));
    assert!(a.relays());
    let mut to_b = b.pushes().unwrap();
    let ticket = a.relay(&bob.device.public()).await.unwrap();
    let told = within_deadline("a call", to_b.recv()).await.unwrap();
    assert_eq!(told, Push::Relay { cert: alice.cert.clone(), ticket });
    let (mut one, mut other) = tokio::join!(connect_with_ticket(&a, ticket), connect_with_ticket(&b, ticket));
    for (text, back) in [(&b"hello"[..], false), (b"and back", true)] {
        let (from, to) = if back { (&mut other, &mut one) } else { (&mut one, &mut other) };
        from.write_all(text).await.unwrap();
        let mut heard = vec![0; text.len()];
        within_deadline("the other's bytes", to.read_exact(&mut heard)).await.unwrap();
        assert_eq!(heard, text);
    }
    assert_eq!(error_code(a.relay(&carol.device.public()).await), Code::NotFound);
    assert_eq!(error_code(connect(&server).await.relay(&bob.device.public()).await), Code::Auth);
    let mut stranger = connect_with_ticket(&a, Ticket([7; 32])).await;
    assert!(!matches!(within_deadline("the end", stranger.read(&mut [0])).await, Ok(1..)));
    registered_client(&server, &carol).await;
    // A central that stops does not wait for relayed pairs.
    server.shutdown().await;
    assert!(!matches!(within_deadline("the end", one.read(&mut [0])).await, Ok(1..)));
}

#[tokio::test]
async fn a_central_relays_only_where_it_was_told_to() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_central(folder.path()).await;
    let (alice, bob) = (Home::new("alice"), Home::new("bob"));
    let (a, b) = tokio::join!(registered_client(&server, &alice), registered_client(&server, &bob));
    assert!(!a.relays() && !b.relays());
    assert_eq!(error_code(a.relay(&bob.device.public()).await), Code::Denied);
    let mut refused = connect_with_ticket(&a, Ticket([7; 32])).await;
    let mut answer = Vec::new();
    // The central takes this for a client that does not speak TLS.
    let _ = within_deadline("the end", refused.read_to_end(&mut answer)).await;
    assert!(answer.len() < 100);
}
