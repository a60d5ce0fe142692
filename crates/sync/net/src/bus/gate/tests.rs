//! Tests of a bus with gates. They run on every system.

use std::collections::BTreeSet;
use std::sync::Arc;

use crdt::id::{AlbumId, PublicKey};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::*;
use crate::Event;
use crate::bus::Bus;
use crate::bus::connector::{Connection, Connector};
use crate::tests::shake;
use crate::zmtp::{put_message, put_subscribe};

const ALBUM: AlbumId = AlbumId([1; 32]);
const KEY: PublicKey = PublicKey([9; 32]);
/// How long to wait for a message before it is published again.
const PATIENCE: Duration = Duration::from_millis(5);

async fn start() -> (Bus, mpsc::Receiver<Event>, CancellationToken) {
    let (_, topics) = watch::channel(Arc::new(BTreeSet::from([ALBUM])));
    let ((event_sender, events), stop) = (mpsc::channel(1), CancellationToken::new());
    let bus = Bus::start(None, KEY, topics, event_sender, PATIENCE, stop.clone()).await.unwrap();
    (bus, events, stop)
}

fn gate(connector: &Connector) -> &Gate {
    let Connector::Gate(gate) = connector else { panic!("no gate") };
    gate
}

fn message(payload: &[u8]) -> Vec<u8> {
    let mut message = Vec::new();
    put_message(&mut message, &ALBUM.0, &KEY.0, payload);
    message
}

fn subscription() -> Vec<u8> {
    let mut subscription = Vec::new();
    put_subscribe(&mut subscription, &ALBUM.0);
    subscription
}

async fn assert_hears(link: &mut Connection, expected: &[u8]) {
    let mut heard = vec![0; expected.len()];
    link.read_exact(&mut heard).await.unwrap();
    assert_eq!(heard, expected);
}

/// A new link gets what the PUB publishes.
async fn assert_link_reads(bus: &Bus) {
    let mut link = bus.connect_pub().await.unwrap();
    link.write_all(&[shake("SUB"), subscription()].concat()).await.unwrap();
    assert_hears(&mut link, &shake("PUB")).await;
    // Nothing tells when the subscription is active.
    while tokio::time::timeout(PATIENCE, link.read_u8()).await.is_err() {
        bus.publish(ALBUM, b"news".to_vec()).await.unwrap();
    }
    assert_hears(&mut link, &message(b"news")[1..]).await;
}

/// A new link that has sent a message to the SUB.
async fn link_that_sends(bus: &Bus, payload: &[u8]) -> Connection {
    let mut link = bus.connect_sub().await.unwrap();
    link.write_all(&[shake("PUB"), message(payload)].concat()).await.unwrap();
    // The SUB subscribes to everything.
    assert_hears(&mut link, &[shake("SUB"), vec![0, 1, 1]].concat()).await;
    link
}

async fn next_payload(events: &mut mpsc::Receiver<Event>) -> Vec<u8> {
    let Some(Event::Gossip { payload, .. }) = events.recv().await else { panic!("no gossip") };
    payload
}

/// All that a stranger hears until it is cut off.
async fn heard_by(mut stranger: TcpStream) -> Vec<u8> {
    let mut heard = Vec::new();
    let _ = stranger.read_to_end(&mut heard).await;
    heard
}

#[tokio::test]
async fn a_stranger_reads_nothing_and_sends_nothing() {
    let (bus, mut events, _stop) = start().await;
    for (connector, rest) in [(&bus.pub_connector, subscription()), (&bus.sub_connector, message(b"forged"))]
    {
        let Gate { kind, address, proven, .. } = gate(connector);
        let (own, guess) = (kind.property(), ("Identity", &[0; 32][..]));
        for properties in [&[own, guess][..], &[guess, own], &[own], &[kind.counterpart().property()]] {
            let mut stranger = TcpStream::connect(address).await.unwrap();
            let said = [&greeting()[..], &ready(properties), &rest.repeat(2)].concat();
            stranger.write_all(&said).await.unwrap();
            assert_link_reads(&bus).await;
            // Being cut off may even cost it the greeting.
            assert!(greeting().starts_with(&heard_by(stranger).await));
            assert!(proven.lock().await.is_empty());
        }
    }
    let _link = link_that_sends(&bus, b"true").await;
    assert_eq!(next_payload(&mut events).await, b"true");
}

#[tokio::test]
async fn the_socket_of_another_bus_is_a_stranger() {
    let ((one, ..), (other, _events, _stop)) = (start().await, start().await);
    let (done, outcome) = oneshot::channel();
    let order = Order::Connect { gate: gate(&one.pub_connector).address, done };
    assert!(gate(&other.pub_connector).orders.send(order).await.is_ok());
    assert!(outcome.await.unwrap().is_err());
    assert_link_reads(&one).await;
    assert_link_reads(&other).await;
}

#[tokio::test]
async fn silent_strangers_are_limited_and_keep_no_link_out() {
    let (bus, _events, _stop) = start().await;
    let mut strangers = VecDeque::new();
    for _ in 0..=UNPROVEN_MAX {
        let mut stranger = TcpStream::connect(gate(&bus.pub_connector).address).await.unwrap();
        stranger.read_exact(&mut greeting()).await.unwrap();
        strangers.push_back(stranger);
    }
    assert!(heard_by(strangers.pop_front().unwrap()).await.is_empty());
    assert_link_reads(&bus).await;
}

#[tokio::test]
async fn the_next_link_gets_the_connection_that_the_sub_made_again() {
    let (bus, mut events, _stop) = start().await;
    let mut link = link_that_sends(&bus, b"first").await;
    link.write_all(&message(b"broken off")[..70]).await.unwrap();
    drop(link);
    assert_eq!(next_payload(&mut events).await, b"first");
    let proven = &gate(&bus.sub_connector).proven;
    while proven.lock().await.is_empty() {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    let _link = link_that_sends(&bus, b"second").await;
    assert_eq!(next_payload(&mut events).await, b"second");
    assert!(proven.lock().await.is_empty());
}

#[tokio::test]
async fn links_connect_while_nobody_takes_events() {
    let (bus, mut events, stop) = start().await;
    let mut links = Vec::new();
    for _ in 0..4 {
        links.push(link_that_sends(&bus, b"waits").await);
    }
    for _ in 0..4 {
        assert_eq!(next_payload(&mut events).await, b"waits");
    }
    stop.cancel();
    bus.wait_until_stopped().await;
    assert!(bus.connect_pub().await.is_err() && bus.connect_sub().await.is_err());
}
