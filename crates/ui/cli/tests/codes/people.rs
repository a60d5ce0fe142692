//! Tests of who may connect, who is a member and who is logged in, on whole nodes around a real central.

use std::collections::BTreeSet;

use cli::api::Command as _;
use cli::api::{Block, Code, EnterAlbum, Unblock};
use crdt::id::PublicKey;
use crdt::keys::{Certificate, KeyPair};
use net::Policy as _;

use super::*;

/// The certificate of a user's device. Each number stands for another key.
fn certificate(user: u8, device: u8) -> Certificate {
    Certificate::issue(&KeyPair::from_seed(&[user; 32]), &KeyPair::from_seed(&[device; 32]).public())
}

/// Which of these devices a node lets in.
async fn let_in(peer: &Peer, certificates: &[Certificate; 2]) -> [bool; 2] {
    let certificates = certificates.clone();
    let ask_gate = |node: &mut Node| {
        certificates.map(|certificate| node.gate.may_link(&certificate.device, &certificate))
    };
    peer.with(ask_gate).await
}

async fn learn_device(peer: &Peer, certificate: &Certificate, name: Option<&str>) {
    let (certificate, name) = (certificate.clone(), name.map(str::to_owned));
    peer.with(move |node| node.learn_device(certificate.device, certificate, name, Vec::new())).await;
}

/// Bob buys a laptop after Alice has blocked him.
#[tokio::test(flavor = "multi_thread")]
async fn a_blocked_user_is_blocked_on_later_devices() {
    let dir = tempfile::tempdir().unwrap();
    let server = start_central(dir.path()).await;
    let alice = start_peer(dir.path(), &server, "alice").await;
    alice.ask(create_trip()).await.unwrap();
    let album = alice.album().await;
    let devices = [certificate(1, 2), certificate(1, 3)];
    let [phone, laptop] = &devices;
    let bob = phone.user();
    let written = alice.with(move |node| {
        let (role, name) = (Role::Viewer, "bob".to_owned());
        let grant = Fact::Grant { user: bob, role, name, at: 1, invite: None };
        let now = node.now();
        let token = node.engine.edit(now, album, vec![grant], Vec::new()).unwrap();
        node.durable(token)
    });
    written.await.await.unwrap().unwrap();
    learn_device(&alice, phone, None).await;
    assert_eq!(let_in(&alice, &devices).await, [true, true]);
    alice.ask(Block { peer: "bob".to_owned() }.into()).await.unwrap();
    assert_eq!(let_in(&alice, &devices).await, [false, false]);
    alice.stop().await;

    let alice = start_peer(dir.path(), &server, "alice").await;
    assert_eq!(let_in(&alice, &devices).await, [false, false], "after a restart");
    // Whoever lets in the phone alone still keeps out the laptop.
    learn_device(&alice, laptop, None).await;
    alice.ask(Unblock { peer: phone.device.hex()[..8].to_owned() }.into()).await.unwrap();
    let blocked_devices = alice.with(|node| node.blocked_devices.clone()).await;
    assert_eq!(blocked_devices, BTreeSet::from([laptop.device]));
    alice.ask(Unblock { peer: "bob".to_owned() }.into()).await.unwrap();
    assert!(alice.with(|node| node.blocked_devices.is_empty()).await);
    assert_eq!(let_in(&alice, &devices).await, [true, true]);
    alice.stop().await;
}

/// Mallory's name reads like the first digits of Bob's key.
#[tokio::test(flavor = "multi_thread")]
async fn who_is_blocked_by_name_takes_no_key_along() {
    let dir = tempfile::tempdir().unwrap();
    let server = start_central(dir.path()).await;
    let alice = start_peer(dir.path(), &server, "alice").await;
    let (bob, mallory) = (certificate(1, 2), certificate(3, 4));
    let digits = bob.device.hex();
    learn_device(&alice, &bob, Some("bob")).await;
    learn_device(&alice, &mallory, Some(&digits[..6])).await;
    let find_blocked = |node: &mut Node| {
        let known_devices = node.known_devices.iter();
        let blocked = known_devices.filter(|(device, known)| node.is_blocked(device, known));
        blocked.map(|(device, _)| *device).collect::<BTreeSet<PublicKey>>()
    };
    alice.ask(Block { peer: digits[..6].to_owned() }.into()).await.unwrap();
    assert_eq!(alice.with(find_blocked).await, BTreeSet::from([mallory.device]));
    alice.ask(Block { peer: digits[..7].to_owned() }.into()).await.unwrap();
    assert_eq!(alice.with(find_blocked).await, BTreeSet::from([mallory.device, bob.device]));
    alice.stop().await;
}

/// Alice is online. Her node has told Bob's that he was removed, and does not answer him any more.
#[tokio::test(flavor = "multi_thread")]
async fn a_removed_member_is_told_so_when_entering() {
    let dir = tempfile::tempdir().unwrap();
    let server = start_central(dir.path()).await;
    let (alice, bob) =
        tokio::join!(start_peer(dir.path(), &server, "alice"), start_peer(dir.path(), &server, "bob"));
    alice.ask(create_trip()).await.unwrap();
    let code = alice.invite("viewer").await;
    bob.join(&code, 30).await.unwrap();
    let album = alice.album().await;
    alice.ask(RemoveUser::new("bob").in_current_album().into()).await.unwrap();
    let read_ops = move |node: &mut Node| {
        let album = node.engine.album(&album).unwrap();
        album.ops().cloned().collect::<Vec<_>>()
    };
    let ops = alice.with(read_ops).await;
    bob.with(move |node| node.feed(engine::Event::Loaded { album, ops })).await;
    let failure = bob.ask(EnterAlbum::new("trip").into()).await.unwrap_err();
    assert_eq!(failure.code, Code::Denied, "{failure:?}");
    assert_eq!(failure.message, "you were removed from trip by alice");
    alice.stop().await;
    bob.stop().await;
}

/// Alice's home names three centrals, and one of them is gone when she logs out.
#[tokio::test(flavor = "multi_thread")]
async fn a_logout_ends_the_sessions_at_all_centrals() {
    let dir = tempfile::tempdir().unwrap();
    let [own, second, third] = ["own", "second", "third"].map(|name| dir.path().join(name));
    let (own, second, third) =
        tokio::join!(start_central(&own), start_central(&second), start_central(&third));
    let alice = start_peer_at(dir.path(), &[&own, &second, &third], "alice").await;
    wait_until("both sessions", || alice.with(|node| node.central.more_sessions.len() == 2)).await;
    let sessions = alice.with(|node| node.central.more_sessions.clone()).await;
    let [second_address, third_address] = [&second, &third].map(|server| server.local_addr().to_string());
    let session = &sessions[&second_address];
    session.lookup("alice").await.unwrap();
    third.shutdown().await;
    let message: cli::api::DoneMessage = alice.ask(cli::api::Logout {}.into()).await.unwrap().take().unwrap();

    assert!(message.done.contains(&format!("no answer from {third_address}:")), "{message:?}");

    let refusal = session.lookup("alice").await.unwrap_err();
    assert_eq!(refusal.code(), Some(central::proto::Code::Auth), "{refusal}");
    alice.stop().await;
}
