//! Tests of the relay: its tickets, its limits and its fairness. Time is virtual in tests without real sockets.

use std::time::Duration;

use tokio::io::{AsyncWriteExt as _, DuplexStream, duplex};
use tokio::net::TcpListener;

use super::*;
use crate::limits::{RELAY_BUFFER_BYTES, RELAY_IDLE};
use crate::proto::Code;
use crate::relay::copy::copy_direction;

fn key(n: usize) -> PublicKey {
    PublicKey(*blake3::hash(&n.to_le_bytes()).as_bytes())
}

fn new_relay() -> Arc<Relay> {
    Arc::new(Relay::new(RelayRate::default()))
}

/// Both ends of a TCP connection.
async fn connection() -> (TcpStream, TcpStream) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (near, accepted) =
        tokio::join!(TcpStream::connect(listener.local_addr().unwrap()), listener.accept());
    (near.unwrap(), accepted.unwrap().0)
}

/// Connects a device that shows a ticket, and returns the device's end of the connection.
async fn connect_with_ticket(relay: &Arc<Relay>, ticket: Ticket) -> TcpStream {
    let (near, far) = connection().await;
    let relay = relay.clone();
    tokio::spawn(async move { relay.join(ticket, far).await });
    near
}

async fn check_that_text_arrives(from: &mut TcpStream, to: &mut TcpStream, text: &[u8]) {
    from.write_all(text).await.unwrap();
    let mut received = vec![0; text.len()];
    to.read_exact(&mut received).await.unwrap();
    assert_eq!(received, text);
}

async fn is_dropped(tcp: &mut TcpStream) -> bool {
    matches!(tcp.read(&mut [0]).await, Ok(0) | Err(_))
}

#[tokio::test]
async fn exactly_two_connections_with_a_ticket_are_joined() {
    let relay = new_relay();
    let ticket = relay.open(key(1), key(2)).unwrap();
    let mut one = connect_with_ticket(&relay, ticket).await;
    // Bytes that are sent before the other device has connected are kept for it.
    one.write_all(b"first ").await.unwrap();
    let mut other = connect_with_ticket(&relay, ticket).await;
    let mut received = [0; 6];
    other.read_exact(&mut received).await.unwrap();
    assert_eq!(&received, b"first ");
    check_that_text_arrives(&mut other, &mut one, b"and back").await;
    assert!(is_dropped(&mut connect_with_ticket(&relay, ticket).await).await, "a third");
    assert!(
        is_dropped(&mut connect_with_ticket(&relay, Ticket([7; 32])).await).await,
        "a ticket that is none"
    );
    // When one connection ends, the other ends too, and the meeting is removed.
    drop(one);
    assert!(is_dropped(&mut other).await);
    drop(other);
    while !relay.meetings.lock().is_empty() {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

#[tokio::test]
async fn asking_again_ends_the_earlier_meeting() {
    let relay = new_relay();
    let ticket = relay.open(key(1), key(2)).unwrap();
    let (mut one, mut other) =
        (connect_with_ticket(&relay, ticket).await, connect_with_ticket(&relay, ticket).await);
    check_that_text_arrives(&mut one, &mut other, b"x").await;
    let ticket_of_other_side = relay.open(key(2), key(1)).unwrap();
    check_that_text_arrives(&mut one, &mut other, b"that of the other side is another").await;
    let second_ticket = relay.open(key(1), key(2)).unwrap();
    assert!(is_dropped(&mut one).await && is_dropped(&mut other).await);
    assert!(ticket != second_ticket && ticket_of_other_side != second_ticket);
    assert_eq!(relay.meetings.lock().len(), 2);
}

#[tokio::test(start_paused = true)]
async fn pairs_are_limited_in_all_and_for_each_device() {
    let relay = new_relay();
    for n in 0..RELAY_PAIRS_PER_DEVICE_MAX {
        relay.open(key(0), key(1 + n)).unwrap();
    }
    assert_eq!(relay.open(key(0), key(9_999)).unwrap_err().code, Code::Busy);
    relay.open(key(0), key(1)).unwrap();
    for n in RELAY_PAIRS_PER_DEVICE_MAX..RELAY_PAIRS_MAX {
        relay.open(key(10_000 + n), key(0)).unwrap();
    }
    let full = relay.open(key(20_000), key(0)).unwrap_err();
    assert_eq!((full.code, full.retry_after_ms), (Code::Busy, Some(RELAY_WAIT.as_millis() as u64)));
    // A ticket that nobody shows in time makes room again.
    tokio::time::advance(RELAY_WAIT - Duration::from_millis(1)).await;
    assert!(relay.open(key(20_000), key(0)).is_err());
    tokio::time::advance(Duration::from_millis(1)).await;
    assert!(relay.open(key(20_000), key(0)).is_ok());
    assert_eq!(relay.meetings.lock().len(), 1);
}

/// Sends without end through a relayed pair with these rate limits. Returns the number of bytes that have arrived.
fn start_busy_pair(pair: u64, all: &Arc<RateLimit>) -> Arc<Mutex<u64>> {
    let (counted, all) = (Arc::new(Mutex::new(0)), all.clone());
    let (mut source, from) = duplex(RELAY_BUFFER_BYTES);
    let (to, mut sink): (DuplexStream, DuplexStream) = duplex(RELAY_BUFFER_BYTES);
    tokio::spawn(async move { while source.write_all(&[0; 4096]).await.is_ok() {} });
    tokio::spawn(async move { copy_direction(from, to, [&RateLimit::new(pair), &all]).await });
    let counts = counted.clone();
    tokio::spawn(async move {
        let mut buffer = vec![0; RELAY_BUFFER_BYTES];
        while let Ok(read @ 1..) = sink.read(&mut buffer).await {
            *counts.lock() += read as u64;
        }
    });
    counted
}

/// Each pair has its own rate limit, and all pairs together have another. Busy pairs share that equally.
#[tokio::test(start_paused = true)]
async fn busy_pairs_share_the_rate_equally() {
    const SECONDS: u64 = 20;
    const RATE: u64 = 10_000_000;
    // A buffer and the inexactness of timers make a difference of a few percent.
    let about = |counted: &Arc<Mutex<u64>>, per_s: u64| {
        let (got, expect) = (*counted.lock(), per_s * SECONDS);
        assert!(got.abs_diff(expect) < expect / 20, "{got}, not {expect}");
    };
    let all = Arc::new(RateLimit::new(RATE));
    let alone = start_busy_pair(RATE / PAIR_RATE_DIVISOR, &all);
    tokio::time::sleep(Duration::from_secs(SECONDS)).await;
    about(&alone, RATE / PAIR_RATE_DIVISOR);

    let all = Arc::new(RateLimit::new(RATE));
    let pairs = [0; 5].map(|_| start_busy_pair(RATE / PAIR_RATE_DIVISOR, &all));
    tokio::time::sleep(Duration::from_secs(SECONDS)).await;
    for pair in &pairs {
        about(pair, RATE / 5);
    }
}

#[tokio::test(start_paused = true)]
async fn a_silent_pair_is_closed() {
    let (_source, from) = duplex(64);
    let (to, _sink) = duplex(64);
    let (limit, start) = (RateLimit::new(1_000), Instant::now());
    assert!(copy_direction(from, to, [&limit, &limit]).await.is_err());
    assert_eq!(start.elapsed().as_secs(), RELAY_IDLE.as_secs());
}
