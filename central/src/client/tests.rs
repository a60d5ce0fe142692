//! Tests the client against a scripted central that may misbehave, in virtual time.

use std::time::Duration;

use crdt::id::{AlbumId, PublicKey, Signature, UserId};
use crdt::keys::{Certificate, KeyPair};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream, duplex};
use tokio::time::Instant;

use super::*;
use crate::frame;
use crate::limits::{
    CLIENT_ANSWER_DEADLINE, CLIENT_KEEPALIVE, CLIENT_PAGES_MAX, CLIENT_PUSHES_MAX, CLIENT_REQUESTS_MAX,
    FRAME_BYTES_MAX,
};
use crate::proto::{AlbumEntry, AlbumPeersOk, AlbumsOk, LookupOk, Nonce, PeerEntry, Request};

/// The other end of a client's connection.
struct Central(DuplexStream);

impl Central {
    async fn request(&mut self) -> Request {
        Request::decode(&frame::read(&mut self.0).await.unwrap()).unwrap()
    }

    async fn say(&mut self, json: &str) {
        frame::write(&mut self.0, json.as_bytes()).await.unwrap();
    }

    /// Answers the next request with `ok`, and returns the request.
    async fn answer(&mut self, ok: &str) -> Request {
        let request = self.request().await;
        self.say(&format!(r#"{{"id":{},"ok":{ok}}}"#, request.id)).await;
        request
    }
}

fn hello_ok() -> String {
    hello_at(None)
}

fn hello_at(now_ms: Option<u64>) -> String {
    let ok = HelloOk {
        v: VERSION,
        server: "calotype-central 0".to_owned(),
        nonce: Nonce([7; 32]),
        now_ms,
        relay: false,
    };
    serde_json::to_string(&ok).unwrap()
}

async fn connected() -> (Client, Central) {
    let (near, far) = duplex(1024 * 1024);
    let mut central = Central(far);
    let ok = hello_ok();
    let (client, _) = tokio::join!(Client::start("test", near), central.answer(&ok));
    (client.unwrap(), central)
}

#[tokio::test]
async fn a_central_before_0_1_3_is_refused_with_the_advice_to_upgrade() {
    for (version, is_refused) in [("0.1.0", true), ("0.1.2", true), ("0.1.3", false), ("0.1.20", false)] {
        let (near, far) = duplex(1024 * 1024);
        let mut central = Central(far);
        let ok = hello_ok().replace("central 0", &format!("central {version}"));
        let (client, _) = tokio::join!(Client::start("test", near), central.answer(&ok));

        let expected = format!(
            "the central at test runs calotype-central {version}, which is too old; upgrade the central server to 0.1.3 or newer"
        );
        assert_eq!(client.err().map(|error| error.to_string()), is_refused.then_some(expected));
    }
}

fn lookup_ok() -> String {
    let ok = LookupOk { name: "alice".to_owned(), root: PublicKey([1; 32]), user: UserId([2; 32]) };
    serde_json::to_string(&ok).unwrap()
}

/// The central accepts the connection but sends nothing, not even a TLS handshake.
#[tokio::test(start_paused = true)]
async fn connecting_to_a_silent_central_times_out() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let start = Instant::now();
    let silent = Client::connect(&address, Pin::FirstUse).await;
    assert!(matches!(silent, Err(ClientError::Timeout { .. })), "{silent:?}");
    assert_eq!(start.elapsed().as_secs(), CLIENT_CONNECT_DEADLINE.as_secs());
}

#[tokio::test(start_paused = true)]
async fn a_request_fails_if_its_answer_comes_after_the_deadline() {
    let (client, mut central) = connected().await;
    for (after, in_time) in [
        (CLIENT_ANSWER_DEADLINE - Duration::from_millis(1), true),
        (CLIENT_ANSWER_DEADLINE + Duration::from_millis(1), false),
    ] {
        let (found, ()) = tokio::join!(client.lookup("alice"), async {
            let request = central.request().await;
            tokio::time::sleep(after).await;
            central.say(&format!(r#"{{"id":{},"ok":{}}}"#, request.id, lookup_ok())).await;
        });
        assert_eq!(found.is_ok(), in_time);
        assert!(in_time || matches!(found, Err(ClientError::Timeout { .. })));
    }
    // The late answer is ignored, and the connection goes on.
    let ok = lookup_ok();
    let (found, _) = tokio::join!(client.lookup("alice"), central.answer(&ok));
    assert!(found.is_ok());
}

#[tokio::test(start_paused = true)]
async fn a_client_keeps_its_connection_alive_and_notices_when_it_is_dead() {
    let (client, mut central) = connected().await;
    let start = Instant::now();
    for beat in 1..=3 {
        assert_eq!(central.answer(&hello_ok()).await.ask, Ask::own_hello());
        assert_eq!(start.elapsed().as_secs(), (beat * CLIENT_KEEPALIVE).as_secs());
    }
    assert!(!client.is_closed());
    let reason = client.closed().await;
    assert!(reason.contains("did not answer in time"), "{reason}");
    assert_eq!(start.elapsed().as_secs(), (4 * CLIENT_KEEPALIVE + CLIENT_ANSWER_DEADLINE).as_secs());
}

/// The central's clock is compared with ours, unless the central does not say its time, or says an impossible one.
#[tokio::test]
async fn a_client_learns_how_far_the_centrals_clock_is_ahead() {
    for (now_ms, expect) in [
        (None, None),
        (Some(0), Some(-ahead_of_1970())),
        (Some(INTEGER_MAX), Some(INTEGER_MAX as i64 - ahead_of_1970())),
        (Some(INTEGER_MAX + 1), None),
        (Some(u64::MAX), None),
    ] {
        let (near, far) = duplex(1024 * 1024);
        let mut central = Central(far);
        let ok = hello_at(now_ms);
        let (client, _) = tokio::join!(Client::start("test", near), central.answer(&ok));
        let ahead = client.unwrap().clock_ahead_ms();
        let is_near = |expect: i64| ahead.is_some_and(|ahead| (ahead - expect).abs() < 60_000);
        assert!(expect.map_or(ahead.is_none(), is_near), "{now_ms:?}: {ahead:?}");
    }
}

fn ahead_of_1970() -> i64 {
    i64::try_from(wall_clock_ms().unwrap()).unwrap()
}

/// Up to [`CLIENT_REQUESTS_MAX`] requests are under way at once. The next is sent when one of them is answered.
#[tokio::test(start_paused = true)]
async fn requests_beyond_the_limit_wait_for_an_earlier_answer() {
    let (client, mut central) = connected().await;
    let mut asking = tokio::task::JoinSet::new();
    for _ in 0..=CLIENT_REQUESTS_MAX {
        let client = client.clone();
        asking.spawn(async move { client.lookup("alice").await });
    }
    let mut ids = Vec::new();
    for _ in 0..CLIENT_REQUESTS_MAX {
        ids.push(central.request().await.id);
    }
    let one_more = tokio::time::timeout(Duration::from_millis(1), central.0.read_u8()).await;
    assert!(one_more.is_err());
    let ok = lookup_ok();
    central.say(&format!(r#"{{"id":{},"ok":{ok}}}"#, ids[0])).await;
    ids.push(central.request().await.id);
    for id in &ids[1..] {
        central.say(&format!(r#"{{"id":{id},"ok":{ok}}}"#)).await;
    }
    while let Some(found) = asking.join_next().await {
        assert!(found.unwrap().is_ok());
    }
}

/// Nobody reads the pushes. Up to [`CLIENT_PUSHES_MAX`] of them wait; one more is dropped and counted, and answers
/// still come.
#[tokio::test(start_paused = true)]
async fn pushes_beyond_the_limit_are_dropped_and_counted() {
    let (client, mut central) = connected().await;
    let mut pushes = client.pushes().unwrap();
    let push = Push::Album {
        album: AlbumId([1; 32]),
        name: "trip".to_owned(),
        by: "alice".to_owned(),
        removed: false,
    };
    for missed in [0, 1] {
        let count = if missed == 0 { CLIENT_PUSHES_MAX } else { 1 };
        for _ in 0..count {
            frame::write(&mut central.0, &push.encode()).await.unwrap();
        }
        let ok = lookup_ok();
        let (found, _) = tokio::join!(client.lookup("alice"), central.answer(&ok));
        assert!(found.is_ok());
        assert_eq!(client.pushes_missed(), missed);
    }
    for _ in 0..CLIENT_PUSHES_MAX {
        assert_eq!(pushes.try_recv().unwrap(), push);
    }
    assert!(pushes.try_recv().is_err());
}

/// A central says without end that there are more pages. The client stops after [`CLIENT_PAGES_MAX`] pages.
#[tokio::test(start_paused = true)]
async fn a_client_stops_reading_an_endless_list() {
    let page = |number: usize, more: bool| {
        let mut album = [0; 32];
        album[..8].copy_from_slice(&(number as u64 + 1).to_be_bytes());
        let device = KeyPair::from_seed(&[1; 32]);
        let cert = Certificate { root: device.public(), device: PublicKey(album), sig: Signature([0; 64]) };
        let entry = AlbumEntry {
            album: AlbumId(album),
            name: String::new(),
            owner: cert.user(),
            list: String::new(),
            sig: Signature([0; 64]),
            cert: cert.clone(),
        };
        let peer =
            PeerEntry { name: String::new(), user: cert.user(), cert, addresses: Vec::new(), seen_ms: None };
        let albums = AlbumsOk { albums: vec![entry], more };
        let peers = AlbumPeersOk { peers: vec![peer], more };
        [serde_json::to_string(&albums).unwrap(), serde_json::to_string(&peers).unwrap()]
    };
    let (client, mut central) = connected().await;
    for endless in [false, true] {
        let serve = async |central: &mut Central, kind: usize| {
            for number in 0..CLIENT_PAGES_MAX {
                let more = endless || number + 1 < CLIENT_PAGES_MAX;
                central.answer(&page(number, more)[kind]).await;
            }
        };
        let (albums, ()) = tokio::join!(client.albums(), serve(&mut central, 0));
        let album = AlbumId([1; 32]);
        let (peers, ()) = tokio::join!(client.album_peers(&album), serve(&mut central, 1));
        if endless {
            assert!(matches!(albums, Err(ClientError::Protocol { .. })));
            assert!(matches!(peers, Err(ClientError::Protocol { .. })));
        } else {
            assert_eq!((albums.unwrap().len(), peers.unwrap().len()), (CLIENT_PAGES_MAX, CLIENT_PAGES_MAX));
        }
    }
}

/// If the central sends a frame that is too long, cut off or no JSON, the client closes the connection, and all waiting
/// requests fail.
#[tokio::test(start_paused = true)]
async fn bytes_that_are_no_answer_end_the_connection() {
    let too_long = (FRAME_BYTES_MAX as u32 + 1).to_be_bytes();
    for bytes in [&too_long[..], &[0x40, 0, 0, 0], &[0xff; 4], &[0, 0, 0, 2, b'{', b'{'], &[0, 0, 0, 2, b'{']]
    {
        let (client, mut central) = connected().await;
        let (found, ()) = tokio::join!(client.lookup("alice"), async {
            central.request().await;
            central.0.write_all(bytes).await.unwrap();
            central.0.shutdown().await.unwrap();
        });
        assert!(matches!(found, Err(ClientError::Unreachable { .. })), "{found:?}");
        assert!(client.is_closed());
    }
}
