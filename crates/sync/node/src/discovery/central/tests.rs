//! When an album counts as arrived, and what else the node makes of its central.

use std::net::SocketAddr;

use central::Pin;
use crdt::fact::Role;
use crdt::id::{AlbumSeed, Incarnation};
use crdt::{Album, Author, Draft, Receipt, Trust};

use super::*;
use crate::discovery::central::member_devices::has_arrived;
use crate::run::Input;
use crate::run::disk_failure_tests::start;

/// Bob was killed when only the first op of the album had reached the disk. At the next start every device that the
/// central names may connect, not only the owner's.
#[test]
fn an_album_has_arrived_when_it_names_me() {
    let author = |person: u8| {
        let (root, device) = (KeyPair::from_seed(&[person; 32]), KeyPair::from_seed(&[!person; 32]));
        Author {
            certificate: Certificate::issue(&root, &device.public()),
            device,
            incarnation: Incarnation([person; 16]),
        }
    };
    let (alice, bob) = (author(1), author(2));
    let (mut album, genesis) = Album::create(&alice, AlbumSeed([0; 16]), "trip", "alice", 0).unwrap();
    let grant = crdt::fact::Fact::Grant {
        user: bob.user(),
        role: Role::Viewer,
        name: "bob".into(),
        at: 0,
        invite: None,
    };
    let mut bobs = Album::empty(album.id());
    assert!(!has_arrived(None, Some(&bob.user())));
    assert!(matches!(bobs.receive(genesis, Trust::Verify), Receipt::Received(_)));
    assert!(bobs.has_genesis());
    assert!(!has_arrived(Some(&bobs), Some(&bob.user())));
    let draft = Draft { facts: vec![grant], removes: vec![] };
    for op in album.author(&alice, draft).unwrap() {
        bobs.receive(Arc::clone(&op), Trust::Verify);
    }
    assert!(has_arrived(Some(&bobs), Some(&bob.user())));
    assert!(!has_arrived(Some(&bobs), None));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_list_that_the_central_refuses_is_not_announced() {
    let dir = tempfile::tempdir().unwrap();
    let listen = SocketAddr::from(([127, 0, 0, 1], 0));
    let server = central::serve(central::Config { listen, data_dir: dir.path().join("central") }).await;
    let server = server.unwrap();
    let (client, _) = Client::connect(&server.local_addr().to_string(), Pin::FirstUse).await.unwrap();
    let (handle, running) = start(dir.path());
    let node_client = client.clone();
    let made = handle.with(move |node| {
        node.central.client = Some(node_client);
        let (album, token) = node.engine.create("trip", 1).unwrap();
        (album, node.durable(token), node.identity().unwrap())
    });
    let (album, durable, identity) = made.await.unwrap();
    durable.await.unwrap().unwrap();
    assert!(!announce_members(&handle, album).await, "without a session the central takes no list");
    client.resume_or_reclaim(&identity.name, &identity.certificate, &identity.device).await.unwrap();
    assert!(announce_members(&handle, album).await);
    handle.send(Input::Stop);
    running.await.unwrap().unwrap();
    server.shutdown().await;
}
