//! The signed ops about members: who may bring and read them, and which are kept.

use central::proto::{Code, Role};
use crdt::fact::{self, Fact};
use crdt::header::Header;
use crdt::id::{AlbumId, HeaderHash, Incarnation};
use crdt::keys::{Certificate, actor_id};
use crdt::member_ops::{DEVICE_BYTES_MAX, MEMBER_OP_BYTES_MAX, UncheckedOp};
use crdt::op::{Op, fact_hash, facts_root};

use crate::common::{Home, error_code, registered_client, resumed_client, start_central, within_deadline};

/// An op with one fact, whose past nobody has. It is padded with spaces to at least `bytes`.
fn sign(by: &Home, album: AlbumId, fact: Fact, bytes: usize) -> UncheckedOp {
    let text = fact.to_text();
    let header = Header {
        album: Some(album),
        actor: actor_id(&by.user(), &by.device.public(), &Incarnation([1; 16])),
        first: 2,
        count: 1,
        lamport: 9,
        prev: Some(HeaderHash(rand::random())),
        deps: Vec::new(),
        root: Some(facts_root([fact_hash(&text)].into_iter())),
        removes: Vec::new(),
        batch: None,
        intro: None,
    };

    let op = Op::sign(&header, &[text], &by.device).unwrap();
    UncheckedOp { op: format!("{:bytes$}", op.bytes()), by: by.cert.clone() }
}

fn limit(user: &Home, role: fact::Role) -> Fact {
    Fact::Role { user: user.user(), role, at: 0 }
}

#[tokio::test]
async fn members_bring_and_read_the_ops_of_the_owner_and_her_curators_also_after_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_central(folder.path()).await;
    let [alice, bob, carol, eve] = ["alice", "bob", "carol", "eve"].map(Home::new);
    let at_alices = registered_client(&server, &alice).await;
    let at_bobs = registered_client(&server, &bob).await;
    let at_eves = registered_client(&server, &eve).await;

    let (album, genesis) = alice.genesis();
    let members = [(&alice, Role::Owner), (&bob, Role::Viewer), (&carol, Role::Viewer)];
    let (list, sig) = alice.list(album, 1, &members);
    at_alices.album_put(&list, &sig, &alice.cert, Some(&genesis)).await.unwrap();
    let mut alices_pushes = at_alices.pushes().unwrap();

    let removal = sign(&carol, album, limit(&bob, fact::Role::None), 0);
    let appointment = sign(&alice, album, limit(&carol, fact::Role::Curator), 0);
    let refused = [
        removal.clone(),
        UncheckedOp { by: alice.cert.clone(), ..removal.clone() },
        sign(&alice, AlbumId([7; 32]), limit(&bob, fact::Role::None), 0),
        sign(&alice, album, Fact::Chat { text: "not for the central".to_owned(), at: 0 }, 0),
        sign(&alice, album, limit(&bob, fact::Role::None), MEMBER_OP_BYTES_MAX + 1),
    ];
    for op in refused {
        assert!(!at_bobs.member_ops_put(album, vec![op]).await.unwrap());
    }
    assert!(at_bobs.listing().await.unwrap().member_ops.is_empty());

    // Carol certifies Alice's key as her own. That must not take the place of Alice's op.
    let stolen =
        UncheckedOp { by: Certificate::issue(&carol.root, &alice.device.public()), ..appointment.clone() };
    assert!(!at_bobs.member_ops_put(album, vec![stolen]).await.unwrap());

    let ops = vec![appointment, removal];
    for _twice in 0..2 {
        assert!(at_bobs.member_ops_put(album, ops.clone()).await.unwrap());
    }
    let hint = central::Push::Peer { album, cert: bob.cert.clone(), addresses: Vec::new() };
    within_deadline("the hint", async { while alices_pushes.recv().await.unwrap() != hint {} }).await;

    assert_eq!(error_code(at_eves.member_ops(album, 0).await), Code::NotFound);
    assert_eq!(error_code(at_eves.member_ops_put(album, ops.clone()).await), Code::NotFound);

    server.shutdown().await;
    let server = start_central(folder.path()).await;
    let at_bobs = resumed_client(&server, &bob).await;
    assert_eq!(at_bobs.member_ops(album, 0).await.unwrap(), ops);
    assert_eq!(at_bobs.member_ops(album, 1).await.unwrap(), ops[1..]);
    assert_eq!(at_bobs.member_ops(album, usize::from(u16::MAX)).await.unwrap(), []);
    assert_eq!(at_bobs.listing().await.unwrap().member_ops[&album].count, 2);
}

#[tokio::test]
async fn a_stolen_computer_fills_only_its_own_room() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_central(folder.path()).await;
    let (alice, bob) = (Home::new("alice"), Home::new("bob"));
    let (laptop, client) = (alice.second(), registered_client(&server, &alice).await);

    let (album, genesis) = alice.genesis();
    let (list, sig) = alice.list(album, 1, &[(&alice, Role::Owner)]);
    client.album_put(&list, &sig, &alice.cert, Some(&genesis)).await.unwrap();

    let removal_by = |home, bytes| sign(home, album, limit(&bob, fact::Role::None), bytes);
    let count = DEVICE_BYTES_MAX / MEMBER_OP_BYTES_MAX;
    let flood: Vec<_> = (0..count).map(|_| removal_by(&laptop, MEMBER_OP_BYTES_MAX)).collect();

    assert!(client.member_ops_put(album, flood.clone()).await.unwrap(), "at the limit");
    assert!(!client.member_ops_put(album, vec![removal_by(&laptop, 0)]).await.unwrap(), "one past");
    assert_eq!(client.member_ops(album, 0).await.unwrap(), flood, "in pages");
    assert!(client.member_ops_put(album, vec![removal_by(&alice, 0)]).await.unwrap());
}

#[tokio::test]
async fn a_stolen_computer_cannot_fill_its_owners_room_with_many_albums() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_central(folder.path()).await;
    let (alice, bob) = (Home::new("alice"), Home::new("bob"));
    let (laptop, client) = (alice.second(), registered_client(&server, &alice).await);

    let mut filled_albums = 0;
    for _ in 0..9 {
        let (album, genesis) = alice.genesis();
        let (list, sig) = alice.list(album, 1, &[(&alice, Role::Owner)]);
        client.album_put(&list, &sig, &alice.cert, Some(&genesis)).await.unwrap();

        let removal_by = |home, bytes| sign(home, album, limit(&bob, fact::Role::None), bytes);
        let count = DEVICE_BYTES_MAX / MEMBER_OP_BYTES_MAX;
        let flood = (0..count).map(|_| removal_by(&laptop, MEMBER_OP_BYTES_MAX)).collect();

        filled_albums += usize::from(client.member_ops_put(album, flood).await.unwrap());
        assert!(client.member_ops_put(album, vec![removal_by(&alice, 0)]).await.unwrap());
    }
    assert_eq!(filled_albums, 2);
}
