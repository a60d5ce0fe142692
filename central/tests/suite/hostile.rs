//! Sends hostile bytes to the central. They may end their own connection, but must not affect others.

use std::time::{Duration, Instant};

use crate::common::*;
use central::limits::{FRAME_BYTES_MAX, HALF_OPEN_PER_ADDRESS_MAX, REQUESTS_BURST};
use central::proto::{Ask, Code, Request, Role};
use central::{Client, Server, frame};
use crdt::keys::Revocation;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

/// A central that waited for whoever misbehaves would miss the client's own deadlines.
async fn check_unaffected(server: &Server, alice: &Home, client: &Client) {
    assert!(client.lookup("alice").await.is_ok());
    resumed_client(server, alice).await;
}

async fn check_that_it_ends(stream: &mut TcpStream) {
    let mut rest = Vec::new();
    // The connection may be closed or reset.
    let _ = within_deadline("the connection ends", stream.read_to_end(&mut rest)).await;
}

#[tokio::test]
async fn garbage_before_tls_ends_only_its_own_connection() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_central(folder.path()).await;
    let alice = Home::new("alice");
    let client = registered_client(&server, &alice).await;
    let mut tls_record = vec![0x16, 3, 1, 0xff, 0xff];
    tls_record.resize(80_000, 1);
    for garbage in [
        b"GET / HTTP/1.1\r\nHost: x\r\n\r\n".to_vec(),
        vec![0; 10_000],
        vec![0xff; 10_000],
        b"\xff\0\0\0\0\0\0\0\x01\x7f\x03\0NULL".to_vec(),
        tls_record,
    ] {
        let mut stream = TcpStream::connect(server.local_addr()).await.unwrap();
        let _ = stream.write_all(&garbage).await;
        check_that_it_ends(&mut stream).await;
        check_unaffected(&server, &alice, &client).await;
    }
}

#[tokio::test]
async fn unfinished_handshakes_do_not_keep_others_out() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_central(folder.path()).await;
    let alice = Home::new("alice");
    let client = registered_client(&server, &alice).await;
    let mut half_open = Vec::new();
    for number in 0..4 * HALF_OPEN_PER_ADDRESS_MAX {
        let mut stream = TcpStream::connect(server.local_addr()).await.unwrap();
        if number % 2 == 0 {
            stream.write_all(&[0x16, 3, 1, 2, 0, 1]).await.unwrap();
        }
        half_open.push(stream);
    }
    check_unaffected(&server, &alice, &client).await;
    // The first connections were closed to make room for that one, so their end needs no waiting.
    let end = half_open[0].try_read(&mut [0; 64]).map_err(|error| error.kind());
    assert!(matches!(end, Ok(0) | Err(std::io::ErrorKind::ConnectionReset)), "{end:?}");
    // The last one is closed at its deadline.
    check_that_it_ends(half_open.last_mut().unwrap()).await;
    check_unaffected(&server, &alice, &client).await;
}

#[tokio::test]
async fn frames_with_a_false_length_end_their_connection() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_central(folder.path()).await;
    let alice = Home::new("alice");
    let client = registered_client(&server, &alice).await;
    for length in [FRAME_BYTES_MAX as u32 + 1, 1 << 30, u32::MAX] {
        // Sends the false length once before hello and once after it.
        let mut tls = RawConnection::tls(server.local_addr(), server.fingerprint()).await;
        tls.write_all(&length.to_be_bytes()).await.unwrap();
        tls.flush().await.unwrap();
        assert!(within_deadline("it ends", frame::read(&mut tls)).await.is_err());
        let mut raw = RawConnection::connect(&server).await;
        raw.stream.write_all(&length.to_be_bytes()).await.unwrap();
        raw.stream.flush().await.unwrap();
        assert!(raw.answer().await.is_none());
    }
    // A frame that never ends blocks only its own connection.
    let mut drip = RawConnection::connect(&server).await;
    drip.stream.write_all(&[0, 0, 0xff, 0xff, b'{']).await.unwrap();
    drip.stream.flush().await.unwrap();
    check_unaffected(&server, &alice, &client).await;
}

#[tokio::test]
async fn the_first_request_is_hello() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_central(folder.path()).await;
    for first in [&b"{}"[..], b"", b"\xff\xff", br#"{"id":1,"do":"logout"}"#] {
        let mut tls = RawConnection::tls(server.local_addr(), server.fingerprint()).await;
        frame::write(&mut tls, first).await.unwrap();
        assert!(within_deadline("it ends", frame::read(&mut tls)).await.is_err());
    }
    // A client of another version is told why it is refused.
    let mut tls = RawConnection::tls(server.local_addr(), server.fingerprint()).await;
    frame::write(&mut tls, br#"{"id":1,"do":"hello","v":2}"#).await.unwrap();
    let answer = within_deadline("an answer", frame::read(&mut tls)).await.unwrap();
    assert!(String::from_utf8(answer).unwrap().contains("version 1, not 2"));
}

#[tokio::test]
async fn invalid_requests_are_refused() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_central(folder.path()).await;
    // If the id can be read, the request is refused and the connection stays open.
    let mut raw = RawConnection::connect(&server).await;
    let deep = format!(r#"{{"id":7,"do":"logout","x":{}{}}}"#, "[".repeat(100), "]".repeat(100));
    let deeper = format!(r#"{{"id":7,"do":"logout","x":{}{}}}"#, "[".repeat(20_000), "]".repeat(20_000));
    for text in [
        r#"{"id":7,"do":"dance"}"#,
        r#"{"id":7}"#,
        r#"{"id":7,"do":"login-start","name":"alice","request":"AAAA"}"#,
        r#"{"id":7,"do":"login-start","name":"a b","request":"AAAA"}"#,
        r#"{"id":7,"do":"login-finish","finalization":"AAAA","cert":{},"sig":"AA"}"#,
        r#"{"id":7,"do":"logout","do":"logout"}"#,
        r#"{"id":7,"do":"logout","x":1.5}"#,
        r#"{"id":7,"do":"logout","x":1,"x":1}"#,
        &deep,
        &deeper,
    ] {
        raw.send(text.as_bytes()).await;
        let answer = raw.answer().await.unwrap_or_else(|| panic!("ended by {text}"));
        assert_eq!((answer.id, answer.error.unwrap().code), (7, Code::Usage), "{text}");
    }
    // Requests that need a session are refused without one, and so is the second part of a request without the first.
    let alice = Home::new("alice");
    let (album, genesis) = alice.genesis();
    let (list, sig) = alice.list(album, 1, &[(&alice, Role::Owner)]);
    for (ask, code) in [
        (Ask::Lookup { name: "alice".to_owned() }, Code::Auth),
        (Ask::Announce { addresses: vec![], label: None }, Code::Auth),
        (Ask::Devices, Code::Auth),
        (
            Ask::DeviceRevoke { revocation: Revocation::issue(&alice.root, &alice.device.public()) },
            Code::Auth,
        ),
        (
            Ask::PasswordStart {
                name: "alice".to_owned(),
                request: bytes(32),
                cert: alice.cert.clone(),
                sig,
            },
            Code::Auth,
        ),
        (Ask::PasswordFinish { upload: bytes(192) }, Code::Usage),
        (Ask::EscrowPut { sealed: None }, Code::Auth),
        (Ask::EscrowOpen { finalization: bytes(64) }, Code::Usage),
        (Ask::AlbumPut { list, sig, cert: alice.cert.clone(), genesis: Some(genesis) }, Code::Auth),
        (Ask::Albums { after: None }, Code::Auth),
        (Ask::AlbumPeers { album, after: None }, Code::Auth),
        (Ask::LoginFinish { finalization: bytes(64), cert: alice.cert.clone(), sig }, Code::Usage),
        (
            Ask::RegisterFinish {
                name: "alice".to_owned(),
                upload: bytes(192),
                cert: alice.cert.clone(),
                sig,
            },
            Code::Usage,
        ),
    ] {
        assert_eq!(raw.ask(ask.clone()).await.error.unwrap().code, code, "{ask:?}");
    }
    assert!(raw.ask(Ask::Logout).await.error.is_none());
    // If the id cannot be read, no answer is possible, and the connection is closed.
    for text in [&b""[..], b"null", b"{\"id\":7", b"{\"id\":-1,\"do\":\"logout\"}", b"\xff\xfe"] {
        let mut raw = RawConnection::connect(&server).await;
        raw.send(text).await;
        assert!(raw.answer().await.is_none(), "{:?}", String::from_utf8_lossy(&text[..text.len().min(40)]));
    }
}

fn bytes(length: usize) -> central::proto::Bytes {
    central::proto::Bytes(vec![7; length])
}

#[tokio::test]
async fn a_client_that_asks_too_fast_is_answered_more_slowly() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_central(folder.path()).await;
    let alice = Home::new("alice");
    let client = registered_client(&server, &alice).await;
    let mut flood = RawConnection::connect(&server).await;
    let start = Instant::now();
    for _ in 0..REQUESTS_BURST + 44 {
        flood.ask(Ask::Logout).await;
    }
    // A burst of requests is answered at once, the others at 50 a second.
    assert!(start.elapsed() >= Duration::from_millis(600), "{:?}", start.elapsed());
    check_unaffected(&server, &alice, &client).await;
}

#[tokio::test]
async fn a_client_that_does_not_read_is_disconnected() {
    const ALBUMS: usize = 60;
    const PUSHES_PER_ROUND: u16 = 60;
    let folder = tempfile::tempdir().unwrap();
    let server = start_central(folder.path()).await;
    let (alice, bob, carol) = (Home::new("alice"), Home::new("bob"), Home::new("carol"));
    let (a, b, c) = tokio::join!(
        registered_client(&server, &alice),
        registered_client(&server, &bob),
        registered_client(&server, &carol)
    );
    let mut to_c = c.pushes().unwrap();
    let heard = tokio::spawn(async move {
        let mut heard = 0;
        while to_c.recv().await.is_some() {
            heard += 1;
        }
        heard
    });
    let mut albums = Vec::new();
    for _ in 0..ALBUMS {
        let (album, genesis) = alice.genesis();
        let members = [(&alice, Role::Owner), (&bob, Role::Viewer), (&carol, Role::Viewer)];
        let (list, sig) = alice.list(album, 1, &members);
        assert!(a.album_put(&list, &sig, &alice.cert, Some(&genesis)).await.unwrap());
        albums.push(album);
    }
    drop(b);
    let mut deaf = RawConnection::connect(&server).await;
    let resume = Ask::Resume { cert: bob.cert.clone(), sig: bob.sign_session(&deaf.nonce), name: None };
    assert!(deaf.ask(resume).await.error.is_none());
    let here = Ask::Announce { addresses: vec!["127.0.0.1:9".to_owned()], label: None };
    assert!(deaf.ask(here).await.error.is_none());
    // From here on Bob reads nothing. These long answers fill the system's buffers.
    for id in 100..200 {
        deaf.send(&Request { id, ask: Ask::Albums { after: None } }.encode()).await;
    }
    // Alice causes many pushes to him. She changes connections, because each may cause only so many at once.
    let deadline = Instant::now() + DEADLINE;
    let mut last = a.clone();
    'talk: loop {
        let talker = resumed_client(&server, &alice).await;
        for _ in 0..REQUESTS_BURST / u64::from(PUSHES_PER_ROUND) {
            assert!(Instant::now() < deadline, "bob is still there");
            for port in 10_000..10_000 + PUSHES_PER_ROUND {
                let address = |number| format!("[2001:db8:1111:2222:3333:4444:5555:{number:x}]:{port}");
                talker.announce(&(1..=8).map(address).collect::<Vec<_>>()).await.unwrap();
            }
            let peers = a.album_peers(&albums[0]).await.unwrap();
            if peers.iter().any(|peer| peer.name == "bob" && peer.addresses.is_empty()) {
                break 'talk;
            }
        }
        last = talker;
    }
    drop(last);
    check_unaffected(&server, &alice, &a).await;
    assert!(!c.is_closed(), "who reads stays");
    assert!(c.lookup("bob").await.is_ok());
    drop(c);
    assert!(heard.await.unwrap() >= ALBUMS);
}
