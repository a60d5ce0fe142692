//! Tests of the table of peers: which of two links stays, and who is refused.

use std::net::SocketAddr;
use std::time::Duration;

use super::*;
use crate::limits;
use crate::relay::Route;
use crate::transport::Opener;

fn key(n: u8) -> PublicKey {
    PublicKey([n; 32])
}

fn link_details(peer: PublicKey, dialled: bool, run_id: u32) -> LinkDetails {
    let route = SocketAddr::from(([127, 0, 0, 1], 1)).into();
    LinkDetails { peer, route, dialled, run_id, opener: Opener::dead(), meter: Arc::default() }
}

/// Each line has our key, the old link, the new link, and whether the new one replaces the old one.
#[tokio::test]
async fn of_two_links_the_one_dialled_by_the_lower_key_stays() {
    for (own_key, old, new, replaces) in [
        // A link is (whether we dialled it, the peer's run). The peer's key is 5.
        (4, (true, 1), (false, 1), false),
        (4, (false, 1), (true, 1), true),
        (6, (true, 1), (false, 1), true),
        (6, (false, 1), (true, 1), false),
        // The same side dials again, so it knows that the old link is dead.
        (4, (false, 1), (false, 1), true),
        (4, (true, 1), (true, 1), true),
        // The peer was started anew.
        (4, (true, 1), (false, 2), true),
        (6, (false, 1), (true, 2), true),
    ] {
        let peers = Peers::new(key(own_key));
        let first = peers.register(link_details(key(5), old.0, old.1)).ok().unwrap();
        let second = peers.register(link_details(key(5), new.0, new.1));
        assert_eq!(second.is_ok(), replaces, "{own_key} {old:?} {new:?}");
        assert_eq!(first.close_reason.borrow().is_some(), replaces);
        match second {
            Ok(second) => {
                // The new link must wait until the end of the old one is reported.
                let predecessor_ended = second.predecessor_ended.clone().unwrap();
                first.make_room();
                assert!(!predecessor_ended.is_cancelled());
                assert_eq!(first.close_reason.borrow().as_deref(), Some("replaced by another link"));
                drop(first);
                assert!(predecessor_ended.is_cancelled());
                assert_eq!(peers.link_infos().len(), 1);
                drop(second);
            }
            Err(refusal) => {
                assert_eq!(refusal, Refusal::Duplicate);
                drop(first);
            }
        }
        assert!(peers.link_infos().is_empty());
    }
}

/// Both ends keep the direct link, whoever dialled it, and whatever their keys are.
#[tokio::test]
async fn a_direct_link_takes_the_place_of_a_relayed_one() {
    for (own_key, dialled) in [(4, true), (4, false), (6, true), (6, false)] {
        let link = |relayed, dialled| {
            let direct = link_details(key(5), dialled, 1);
            LinkDetails { route: Route { relayed, ..direct.route }, ..direct }
        };
        let peers = Peers::new(key(own_key));
        let relayed = peers.register(link(true, !dialled)).ok().unwrap();
        assert!(!peers.is_allowed_and_unlinked(&key(5)));
        let direct = peers.register(link(false, dialled)).ok().unwrap();
        assert!(relayed.close_reason.borrow().is_some());
        assert_eq!(peers.register(link(true, !dialled)).err(), Some(Refusal::Duplicate));
        assert_eq!(peers.register(link(true, dialled)).err(), Some(Refusal::Duplicate));
        drop((relayed, direct));
        assert!(peers.is_allowed_and_unlinked(&key(5)));
    }
}

#[tokio::test]
async fn a_link_waits_for_the_end_of_the_one_before_it() {
    let peers = Peers::new(key(1));
    let first = peers.register(link_details(key(5), true, 1)).ok().unwrap();
    first.make_room();
    let second = peers.register(link_details(key(5), true, 1)).ok().unwrap();
    let predecessor_ended = second.predecessor_ended.clone().unwrap();
    assert!(!predecessor_ended.is_cancelled());
    drop(first);
    assert!(predecessor_ended.is_cancelled() && peers.link_infos().len() == 1);
}

#[tokio::test(start_paused = true)]
async fn links_have_a_limit_and_further_peers_take_turns() {
    let peers = Peers::new(key(255));
    let most = limits::LINKS_MAX as u8;
    let mut links: Vec<Registration> =
        (0..most).map(|n| peers.register(link_details(key(n), true, 1)).ok().unwrap()).collect();
    let register = |peer| peers.register(link_details(peer, true, 1));
    assert_eq!(register(key(most)).err(), Some(Refusal::Full));
    // A link that replaces another one takes no further place.
    links.push(register(key(0)).ok().unwrap());
    links.remove(1);
    assert!(register(key(most)).is_ok());
    assert_eq!(register(key(255)).err(), Some(Refusal::Myself));
    links.push(register(key(most)).ok().unwrap());
    tokio::time::advance(limits::TURN).await;
    links.push(register(key(most + 1)).ok().unwrap());
    let closed: Vec<_> = links.iter().map(|link| link.close_reason.borrow().clone()).collect();
    assert_eq!(closed[1].as_deref(), Some("another device's turn"), "the oldest");
    assert_eq!(closed[2..].iter().flatten().count(), 0);
    assert_eq!(register(key(most + 2)).err(), Some(Refusal::Full));
}

/// A peer that was away before it was blocked is tried at once, not after the wait from before.
#[test]
fn the_addresses_of_an_unblocked_peer_are_fresh() {
    let peers = Peers::new(key(1));
    assert!(peers.add_dial(key(5), vec![([127, 0, 0, 1], 1).into()]).is_some());
    let revision = || match peers.dial_advice(&key(5)) {
        DialAdvice::Dial { revision, .. } => revision,
        other => panic!("{other:?}"),
    };
    let before = revision();
    peers.unblock(&key(5));
    assert_ne!(revision(), before);
}

#[tokio::test(start_paused = true)]
async fn three_cuts_in_ten_minutes_are_an_hour_away() {
    let peers = Peers::new(key(1));
    let link = peers.register(link_details(key(5), true, 1)).ok().unwrap();
    let minute = Duration::from_secs(60);
    assert!(!peers.add_strike(key(5)));
    tokio::time::advance(5 * minute).await;
    assert!(!peers.add_strike(key(5)));
    tokio::time::advance(5 * minute).await;
    // The first no longer counts.
    assert!(!peers.add_strike(key(5)));
    assert_eq!(peers.refusal(&key(5)), None);
    tokio::time::advance(5 * minute - Duration::from_millis(1)).await;
    assert!(peers.add_strike(key(5)));
    assert_eq!(link.close_reason.borrow().as_deref(), Some("too many cuts"));
    assert_eq!(peers.refusal(&key(5)), Some(Refusal::Banned));
    assert_eq!(peers.refusal(&key(6)), None);
    tokio::time::advance(limits::BAN).await;
    assert_eq!(peers.refusal(&key(5)), None);
    assert!(!peers.add_strike(key(5)));
}

#[tokio::test(start_paused = true)]
async fn cuts_of_a_thousand_peers_are_remembered() {
    let peers = Peers::new(key(1));
    let peer = |n: usize| {
        let mut key = [7; 32];
        key[..8].copy_from_slice(&n.to_be_bytes());
        PublicKey(key)
    };
    for n in 0..=limits::STRIKE_PEERS_MAX {
        peers.read_table(|table| assert!(n == 0 || table.strikes.contains_key(&peer(0))));
        peers.add_strike(peer(n));
        tokio::time::advance(Duration::from_millis(1)).await;
    }
    peers.read_table(|table| {
        assert_eq!(table.strikes.len(), limits::STRIKE_PEERS_MAX);
        assert!(!table.strikes.contains_key(&peer(0)) && table.strikes.contains_key(&peer(1)));
    });
}
