//! Tests a user with several devices: their names, revoking one, setting a password by the root key, and the key in
//! escrow.

use crate::common::*;
use central::limits::{DEVICES_PER_ACCOUNT_MAX, REVOKED_PER_ACCOUNT_MAX};
use central::password::LoggingIn;
use central::proto::{Ask, Bytes, Code, Role};
use crdt::id::PublicKey;
use crdt::keys::{Certificate, Revocation};

/// Alice's laptop is stolen, and she revokes it from her desktop. Its session ends and it gets no new one, nobody is
/// told its address any more, and all this survives a restart of the central.
#[tokio::test]
async fn a_revoked_device_has_no_session_any_more() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_central(folder.path()).await;
    let (desk, bob) = (Home::new("alice"), Home::new("bob"));
    let laptop = desk.second();
    let at_desk = registered_client(&server, &desk).await;
    let at_bobs = registered_client(&server, &bob).await;
    let (album, genesis) = desk.genesis();
    let (list, sig) = desk.list(album, 1, &[(&desk, Role::Owner), (&bob, Role::Viewer)]);
    at_desk.album_put(&list, &sig, &desk.cert, Some(&genesis)).await.unwrap();
    let at_thief = resumed_client(&server, &laptop).await;
    at_thief.announce_as(&["127.0.0.1:9".to_owned()], "laptop").await.unwrap();
    assert_eq!(at_bobs.album_peers(&album).await.unwrap().len(), 3);

    let revocation = Revocation::issue(&desk.root, &laptop.device.public());
    // The thief has the device key, but not the root key.
    let forged = Revocation { sig: laptop.cert.sig, ..revocation.clone() };
    assert_eq!(error_code(at_thief.revoke_device(&forged).await), Code::Denied);
    // Bob may revoke this key for his own account. That does not affect Alice's device.
    let bobs = Revocation::issue(&bob.root, &laptop.device.public());
    at_bobs.revoke_device(&bobs).await.unwrap();
    assert_eq!(error_code(at_bobs.revoke_device(&revocation).await), Code::Denied);
    assert!(!at_thief.is_closed());
    at_desk.revoke_device(&revocation).await.unwrap();
    within_deadline("the end of the thief's session", at_thief.closed()).await;
    // A second revocation changes nothing.
    at_desk.revoke_device(&revocation).await.unwrap();

    let server = {
        server.shutdown().await;
        start_central(folder.path()).await
    };
    let again = connect(&server).await;
    let refused = again.resume(&laptop.cert, &laptop.device).await;
    let Err(central::ClientError::Refused(refused)) = refused else { panic!("{refused:?}") };
    assert_eq!(refused.code, Code::Revoked);
    // The refusal includes the signed revocation. Clients do not believe a central without it.
    assert_eq!(*refused.revocation.unwrap(), revocation);
    let by_password = again.login("alice", "correct horse", &laptop.cert, &laptop.device).await;
    assert_eq!(error_code(by_password), Code::Revoked);
    let at_bobs = resumed_client(&server, &bob).await;
    let peers = at_bobs.album_peers(&album).await.unwrap();
    assert!(peers.iter().all(|peer| peer.cert.device != laptop.device.public()));
    let at_desk = resumed_client(&server, &desk).await;
    let devices = at_desk.devices().await.unwrap().devices;
    let of = |home: &Home| {
        let entry = devices.iter().find(|entry| entry.cert.device == home.device.public());
        entry.unwrap().clone()
    };
    assert_eq!(of(&desk).revoked, None);
    assert_eq!(of(&laptop).revoked, Some(revocation.sig));
    assert_eq!(of(&laptop).label.as_deref(), Some("laptop"));
}

/// A device that the central has never seen can be revoked too, and is then never accepted. Revoked devices do not
/// count against the limit on devices; they have a limit of their own.
#[tokio::test]
async fn devices_and_revoked_devices_have_separate_limits() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_central(folder.path()).await;
    let alice = Home::new("alice");
    let client = registered_client(&server, &alice).await;
    let revoke = |device: PublicKey| {
        let revocation = Revocation::issue(&alice.root, &device);
        let client = client.clone();
        async move { client.revoke_device(&revocation).await }
    };
    let unseen = alice.second();
    revoke(unseen.device.public()).await.unwrap();
    let other = connect(&server).await;
    assert_eq!(error_code(other.resume(&unseen.cert, &unseen.device).await), Code::Revoked);
    let more: Vec<Home> = (1..DEVICES_PER_ACCOUNT_MAX).map(|_| alice.second()).collect();
    for home in &more {
        other.resume(&home.cert, &home.device).await.unwrap();
    }
    let late = alice.second();
    assert_eq!(error_code(other.resume(&late.cert, &late.device).await), Code::Denied);
    revoke(more[0].device.public()).await.unwrap();
    other.resume(&late.cert, &late.device).await.unwrap();
    for n in 2..REVOKED_PER_ACCOUNT_MAX {
        let mut device = [0; 32];
        device[..8].copy_from_slice(&n.to_be_bytes());
        revoke(PublicKey(device)).await.unwrap();
    }
    assert_eq!(error_code(revoke(PublicKey([9; 32])).await), Code::Denied);
}

#[tokio::test]
async fn device_names_with_control_characters_are_refused() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_central(folder.path()).await;
    let alice = Home::new("alice");
    let client = registered_client(&server, &alice).await;
    let label = async || client.devices().await.unwrap().devices[0].label.clone();
    assert_eq!(label().await, None);
    for good in ["laptop", "Alice's laptop", &"x".repeat(64)] {
        client.announce_as(&[], good).await.unwrap();
        assert_eq!(label().await.as_deref(), Some(good));
    }
    client.announce_as(&[], "laptop").await.unwrap();
    for bad in ["", "a\u{1b}[2J", "a\u{202e}b", "e\u{301}", &"x".repeat(65)] {
        assert_eq!(error_code(client.announce_as(&[], bad).await), Code::Usage, "{bad:?}");
    }
    // An older program sends no name. The central then keeps the old one.
    client.announce(&[]).await.unwrap();
    assert_eq!(label().await.as_deref(), Some("laptop"));
}

/// Alice has her 24 words but no device. With the root key she can set a new password. A device key cannot, even with
/// an open session, and neither can another user's root. The central answers only after the proof, because its answer
/// would help a guesser.
#[tokio::test]
async fn the_root_alone_sets_a_password() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_central(folder.path()).await;
    let (alice, bob) = (Home::new("alice"), Home::new("bob"));
    let session = registered_client(&server, &alice).await;
    registered_client(&server, &bob).await;
    assert_eq!(error_code(session.set_password("alice", "mine now", &alice.device).await), Code::Auth);
    assert_eq!(error_code(session.set_password("alice", "mine now", &bob.root).await), Code::Auth);
    let mut raw = RawConnection::connect(&server).await;
    let point = Bytes([&[0xe2, 0xf2, 0xae, 0x0a, 0x6a, 0xbc, 0x4e, 0x71][..], &[0; 24]].concat());
    for (cert, signer) in [
        // A device with a valid certificate, which proves that it has the device key.
        (alice.cert.clone(), &alice.device),
        // The root's own certificate, but without the root's signature of the nonce.
        (Certificate::issue(&alice.root, &alice.root.public()), &alice.device),
    ] {
        let sig = Home {
            name: String::new(),
            root: alice.root.clone(),
            device: signer.clone(),
            cert: cert.clone(),
        }
        .sign_session(&raw.nonce);
        let ask = Ask::PasswordStart { name: "alice".to_owned(), request: point.clone(), cert, sig };
        assert_eq!(raw.ask(ask).await.error.unwrap().code, Code::Auth);
    }
    let anew = connect(&server).await;
    anew.set_password("alice", "new", &alice.root).await.unwrap();
    let home = alice.second();
    assert_eq!(error_code(anew.login("alice", "correct horse", &home.cert, &home.device).await), Code::Auth);
    anew.login("alice", "new", &home.cert, &home.device).await.unwrap();
}

/// The password alone gets the key out of escrow. Guesses are limited as at a login: three, then a pause. A new
/// password makes the stored key worthless, so it is deleted.
#[tokio::test]
async fn escrow_opens_by_the_password_and_counts_as_a_login() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_central(folder.path()).await;
    let alice = Home::new("alice");
    let client = registered_client(&server, &alice).await;
    let stranger = connect(&server).await;
    assert_eq!(error_code(stranger.escrow_open("alice", "correct horse").await), Code::NotFound);
    let key = client.export_key("alice", "correct horse", &alice.cert, &alice.device).await.unwrap();
    client.escrow_put(Some(vec![7; 72])).await.unwrap();
    assert!(client.devices().await.unwrap().escrow);
    let (sealed, again) = stranger.escrow_open("alice", "correct horse").await.unwrap();
    assert_eq!((sealed, &again[..]), (vec![7; 72], &key[..]));
    // This has not opened a session.
    assert_eq!(error_code(stranger.devices().await), Code::Auth);
    for _ in 0..3 {
        assert_eq!(error_code(stranger.escrow_open("alice", "a guess").await), Code::Auth);
    }
    assert_eq!(error_code(stranger.escrow_open("alice", "correct horse").await), Code::Busy);
    client.set_password("alice", "new", &alice.root).await.unwrap();
    assert!(!client.devices().await.unwrap().escrow);
    client.escrow_put(Some(vec![8; 72])).await.unwrap();
    client.escrow_put(None).await.unwrap();
    assert!(!client.devices().await.unwrap().escrow);
}

/// A guesser uses a program of their own. Each `login-start` counts, and nothing that they send afterwards takes it
/// back.
#[tokio::test]
async fn guesses_at_the_escrow_are_counted() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_central(folder.path()).await;
    let alice = Home::new("alice");
    let client = registered_client(&server, &alice).await;
    client.escrow_put(Some(vec![7; 72])).await.unwrap();
    let mut raw = RawConnection::connect(&server).await;
    let start = |nonce| {
        let (_, request) = LoggingIn::start("alice", "a guess", nonce).unwrap();
        Ask::LoginStart { name: "alice".to_owned(), request: Bytes(request) }
    };
    for _ in 0..3 {
        let (nonce, finalization) = (raw.nonce, Bytes(vec![7; 64]));
        assert!(raw.ask(start(nonce)).await.error.is_none());
        let opened = raw.ask(Ask::EscrowOpen { finalization }).await;
        assert_eq!(opened.error.unwrap().code, Code::Auth);
    }
    let nonce = raw.nonce;
    assert_eq!(raw.ask(start(nonce)).await.error.unwrap().code, Code::Busy);
}

#[tokio::test]
async fn those_who_share_an_album_hear_of_a_revocation_and_strangers_do_not() {
    let folder = tempfile::tempdir().unwrap();
    let server = start_central(folder.path()).await;
    let (alice, bob, carol) = (Home::new("alice"), Home::new("bob"), Home::new("carol"));
    let at_alices = registered_client(&server, &alice).await;
    let at_bobs = registered_client(&server, &bob).await;
    let at_carols = registered_client(&server, &carol).await;

    let (album, genesis) = alice.genesis();
    let (list, sig) = alice.list(album, 1, &[(&alice, Role::Owner), (&bob, Role::Viewer)]);
    let mut bobs_pushes = at_bobs.pushes().unwrap();
    at_alices.album_put(&list, &sig, &alice.cert, Some(&genesis)).await.unwrap();

    let revocation = Revocation::issue(&alice.root, &alice.second().device.public());
    at_alices.revoke_device(&revocation).await.unwrap();

    let hint = central::Push::Peer { album, cert: alice.cert.clone(), addresses: Vec::new() };
    within_deadline("the hint", async { while bobs_pushes.recv().await.unwrap() != hint {} }).await;
    assert_eq!(at_bobs.listing().await.unwrap().revocations, std::slice::from_ref(&revocation));
    assert_eq!(at_carols.listing().await.unwrap().revocations, []);

    // The central fills its pages by this length, with a comma.
    assert_eq!(serde_json::to_string(&revocation).unwrap().len() + 1, 205);
}
