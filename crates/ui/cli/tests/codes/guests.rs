//! Tests of codes across the internet. The guest connects to the inviter's node, which answers on that connection;
//! afterwards it is the link between the two.

use net::GUEST_FIRST_BYTE;
use node::discovery::internet::meeting_points::CodeTag;
use node::invitations::hosting;
use node::invitations::own_codes;
use node::invitations::own_codes::OwnCode;
use node::invitations::visiting;
use node::invitations::visiting::JoinError;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::*;

const TAG: CodeTag = [7; 16];

/// Makes a code of Alice's that guests can use by connecting to her node. The DHT, where they would find its address,
/// is left out.
async fn host_code(alice: &Peer) -> SpokenCode {
    let code = alice.invite("contributor").await;
    let own_code =
        alice.with(move |node| own_codes::all(node).into_iter().find(|one| one.code() == code)).await;
    let own_code = OwnCode { number: hosting::INTERNET_NUMBERS.start, ..own_code.unwrap() };
    own_codes::store(&alice.handle, &own_code).await.unwrap();
    let handle = alice.handle.clone();
    alice
        .with(move |node| {
            node.internet.hosted_codes().insert(TAG, own_code.id);
            let net = node.net.as_ref().unwrap();
            tokio::spawn(hosting::answer_guests(handle, net.linker(), net.accept_guests()));
        })
        .await;
    own_code.code()
}

async fn connect(host: &Peer) -> TcpStream {
    let address = host.with(|node| node.net.as_ref().unwrap().local_addr()).await;
    TcpStream::connect(address).await.unwrap()
}

async fn visit(guest: &Peer, host: &Peer, code: &SpokenCode) -> Result<AlbumId, JoinError> {
    let (stream, joiner) = (connect(host).await, Joiner::new(code.clone(), [4; 32]));
    let address = stream.peer_addr().unwrap();
    let linker = guest.with(|node| node.net.as_ref().unwrap().linker()).await;
    let answer = visiting::join_over((&guest.handle, &linker), &joiner, TAG, (stream, address));
    answer.await.expect("an answer").map(|offer| offer.id)
}

/// Many strangers connect and send what is wrong before it comes to a guess. The code works as before.
#[tokio::test(flavor = "multi_thread")]
async fn wrong_messages_do_not_use_up_a_code() {
    let dir = tempfile::tempdir().unwrap();
    // Each has a central of their own, as in two homes.
    let servers = (start_central(&dir.path().join("a")).await, start_central(&dir.path().join("b")).await);
    let (alice, bob) =
        tokio::join!(start_peer(dir.path(), &servers.0, "alice"), start_peer(dir.path(), &servers.1, "bob"));
    alice.ask(create_trip()).await.unwrap();
    let code = host_code(&alice).await;
    let bytes_max = u32::try_from(hosting::MESSAGE_BYTES_MAX).unwrap();
    let wrong_messages: [Vec<u8>; 6] = [
        vec![GUEST_FIRST_BYTE],
        [&[GUEST_FIRST_BYTE][..], &[8; 16], &[0, 0, 0, 1, 0]].concat(),
        [&[GUEST_FIRST_BYTE][..], &TAG].concat(),
        [&[GUEST_FIRST_BYTE][..], &TAG, &(bytes_max + 1).to_be_bytes(), &[0; 64]].concat(),
        [&[GUEST_FIRST_BYTE][..], &TAG, &bytes_max.to_be_bytes(), &[0; 64]].concat(),
        b"GET / HTTP/1.1\r\n\r\n".to_vec(),
    ];
    for message in wrong_messages.iter().cycle().take(60) {
        let mut tcp = connect(&alice).await;
        // It may be closed before all is said.
        let _ = tcp.write_all(message).await;
        let _ = tcp.shutdown().await;
        let _ = tcp.read(&mut [0; 64]).await;
    }
    let album = visit(&bob, &alice, &code).await.map_err(|_| "not let in").unwrap();
    assert_eq!(alice.members().await, ["alice", "bob"]);
    wait_until("the link", || bob.with(|node| !node.net.as_ref().unwrap().links().is_empty())).await;
    bob.with(move |node| node.enter_album(album)).await;
    wait_until("the code's end", async || alice.invites().await == ["used"]).await;
    alice.stop().await;
    bob.stop().await;
}

/// After one wrong guess the right words do not work any more either, neither here nor at the central.
#[tokio::test(flavor = "multi_thread")]
async fn a_guest_has_one_guess() {
    let dir = tempfile::tempdir().unwrap();
    let server = start_central(dir.path()).await;
    let (alice, bob) =
        tokio::join!(start_peer(dir.path(), &server, "alice"), start_peer(dir.path(), &server, "bob"));
    alice.ask(create_trip()).await.unwrap();
    let code = host_code(&alice).await;
    let guess = SpokenCode::new(code.number, "zoo-zoo-zoo");
    assert!(matches!(visit(&bob, &alice, &guess).await, Err(JoinError::WrongWords)));
    wait_until("the code's end", async || alice.invites().await == ["burnt"]).await;
    let mut tcp = connect(&alice).await;
    let first = Joiner::new(code, [5; 32]).first_message();
    tcp.write_all(&[&[GUEST_FIRST_BYTE][..], &TAG, &(first.len() as u32).to_be_bytes(), &first].concat())
        .await
        .unwrap();
    assert!(matches!(tcp.read(&mut [0]).await, Ok(0) | Err(_)), "answered");
    assert_eq!(alice.members().await, ["alice"]);
    alice.stop().await;
    bob.stop().await;
}

/// Alice's node was started anew while her central could not be reached, so it does not know the central's key. Guests
/// need no central.
#[tokio::test(flavor = "multi_thread")]
async fn a_guest_is_let_in_without_a_central() {
    let dir = tempfile::tempdir().unwrap();
    let server = start_central(dir.path()).await;
    let (alice, bob) =
        tokio::join!(start_peer(dir.path(), &server, "alice"), start_peer(dir.path(), &server, "bob"));
    alice.ask(create_trip()).await.unwrap();
    let code = host_code(&alice).await;
    alice.with(|node| node.central.key = None).await;
    visit(&bob, &alice, &code).await.map_err(|_| "not let in").unwrap();
    assert_eq!(alice.members().await, ["alice", "bob"]);
    alice.stop().await;
    bob.stop().await;
}
