//! Tests of the registry, in virtual time.

use crdt::id::Signature;
use crdt::keys::{Domain, KeyPair};

use super::*;
use crate::limits::{
    ACCOUNTS_MAX, ADDRESS_BYTES_MAX, ADDRESSES_MAX, ALBUMS_PER_OWNER_MAX, DEVICES_PER_ACCOUNT_MAX,
    LIST_BYTES_MAX, LISTS_BYTES_MAX, PAGE_BYTES_MAX, PRESENCE_MS, PUSHES_PER_REQUEST_MAX, SESSIONS_MAX,
    SESSIONS_PER_DEVICE_MAX,
};
use crate::proto::{AlbumList, Code, Member, Role};

pub(super) const LOOPBACK: IpAddr = IpAddr::V4(std::net::Ipv4Addr::LOCALHOST);

pub(super) fn remote_address(last: u8) -> IpAddr {
    IpAddr::from([192, 0, 2, last])
}

pub(super) struct Home {
    pub(super) name: &'static str,
    pub(super) device: KeyPair,
    pub(super) cert: Certificate,
}

pub(super) fn home(name: &'static str, seed: u8) -> Home {
    let device = KeyPair::from_seed(&[seed + 100; 32]);
    let cert = Certificate::issue(&KeyPair::from_seed(&[seed; 32]), &device.public());
    Home { name, device, cert }
}

pub(super) fn second_device(seed: u8, device: u8) -> Certificate {
    Certificate::issue(&KeyPair::from_seed(&[seed; 32]), &KeyPair::from_seed(&[device; 32]).public())
}

/// A registry in which each home has an account and a session. The sessions are 1, 2, …
pub(super) fn registry(homes: &[&Home]) -> Registry {
    let (mut registry, left_out) = Registry::load(Rows::default());
    assert_eq!(left_out, 0);
    for (home, session) in homes.iter().zip(1..) {
        let change = registry.plan_register(home.name, &home.cert, vec![7; 192], None).unwrap();
        registry.apply(change, session, 0);
        registry.begin(session, home.cert.clone()).unwrap();
    }
    registry
}

pub(super) fn list(album: u8, lamport: u64, members: &[(&Home, Role)]) -> AlbumList {
    let member = |(home, role): &(&Home, Role)| Member {
        user: home.cert.user(),
        name: home.name.to_owned(),
        role: *role,
    };
    AlbumList {
        v: 1,
        album: AlbumId([album; 32]),
        name: "trip".to_owned(),
        lamport,
        members: members.iter().map(member).collect(),
    }
}

/// A list signed by `by`, with a genesis that names `owner` if there is one.
pub(super) fn signed_list(list: &AlbumList, by: &Home, owner: Option<&Home>) -> VerifiedList {
    let text = serde_json::to_string(list).unwrap();
    let sig = by.device.sign(Domain::AlbumList, text.as_bytes());
    let mut put = VerifiedList::check(text, sig, by.cert.clone(), None).unwrap();
    put.genesis = owner.map(|owner| crdt::op::Genesis {
        album: list.album,
        root: owner.cert.root,
        user: owner.cert.user(),
    });
    put
}

/// Plans a list and applies it. Returns the pushes.
pub(super) fn store_list(
    registry: &mut Registry,
    session: SessionId,
    put: VerifiedList,
    now_ms: u64,
) -> Result<Vec<Delivery>, Failure> {
    match registry.plan_list(session, put)? {
        ListPlan::Store(change) => Ok(registry.apply(change, session, now_ms)),
        other => panic!("{other:?}"),
    }
}

pub(super) fn error_code<T: std::fmt::Debug>(result: Result<T, Failure>) -> Code {
    result.unwrap_err().code
}

#[test]
fn one_account_per_name_and_per_root() {
    let (alice, bob) = (home("alice", 1), home("bob", 2));
    let registry = registry(&[&alice]);
    let taken = registry.check_name("alice", None).unwrap_err();
    assert_eq!((taken.code, taken.hint.is_empty()), (Code::Exists, false));
    assert_eq!(error_code(registry.check_name("alice", Some(1))), Code::Exists);
    assert_eq!(error_code(registry.plan_register("alice", &bob.cert, vec![], None)), Code::Exists);
    assert_eq!(error_code(registry.plan_register("alice2", &alice.cert, vec![], None)), Code::Exists);
    assert!(registry.plan_register("bob", &bob.cert, vec![], None).is_ok());
    assert_eq!(registry.lookup("alice").unwrap().root, alice.cert.root);
    assert_eq!(error_code(registry.lookup("bob")), Code::NotFound);
}

#[test]
fn a_reclaimed_account_gets_its_password_from_its_own_session_only() {
    let (alice, bob) = (home("alice", 1), home("bob", 2));
    let mut registry = registry(&[&bob]);
    assert_eq!(error_code(registry.plan_reclaim("bob", &alice.cert)), Code::Exists);
    let change = registry.plan_reclaim("alice", &alice.cert).unwrap();
    registry.apply(change, 9, 0);
    registry.begin(9, alice.cert.clone()).unwrap();
    assert_eq!(error_code(registry.password("alice")), Code::Auth);
    for by in [None, Some(1)] {
        assert_eq!(error_code(registry.plan_register("alice", &alice.cert, vec![1], by)), Code::Exists);
    }
    let refused = registry.plan_register("alice", &bob.cert, vec![1], Some(9)).unwrap_err();
    assert_eq!(refused.code, Code::Auth);
    assert!(!refused.message.contains("password is right"), "{refused}");
    let change = registry.plan_register("alice", &alice.cert, vec![1], Some(9)).unwrap();
    assert_eq!(change, Change::Password { name: "alice".to_owned(), password: vec![1] });
    registry.apply(change, 9, 0);
    assert_eq!(registry.password("alice").unwrap(), Some(&[1][..]));
    assert_eq!(error_code(registry.check_name("alice", Some(9))), Code::Exists);
}

#[test]
fn an_account_accepts_devices_of_its_root_up_to_the_limit() {
    let (alice, bob) = (home("alice", 1), home("bob", 2));
    let mut registry = registry(&[&alice]);
    assert_eq!(registry.plan_device("alice", &alice.cert), Ok(None));
    let other = registry.plan_device("alice", &bob.cert).unwrap_err();
    assert_eq!(other.code, Code::Auth);
    assert!(other.message.contains("this device is not known to the account alice"));
    for device in 1..DEVICES_PER_ACCOUNT_MAX as u8 {
        let change = registry.plan_device("alice", &second_device(1, 150 + device)).unwrap().unwrap();
        registry.apply(change, 1, 0);
    }
    assert_eq!(error_code(registry.plan_device("alice", &second_device(1, 99))), Code::Denied);
    assert_eq!(registry.plan_device("alice", &second_device(1, 151)), Ok(None));
}

#[test]
fn a_device_with_too_many_sessions_loses_the_oldest() {
    let alice = home("alice", 1);
    let mut registry = registry(&[&alice]);
    for session in 2..=SESSIONS_PER_DEVICE_MAX as u64 {
        assert_eq!(registry.begin(session, alice.cert.clone()), Ok(vec![]));
    }
    assert_eq!(registry.begin(99, alice.cert.clone()), Ok(vec![1]));
    assert_eq!(error_code(registry.session_user(1)), Code::Auth);
    assert_eq!(registry.session_user(99), Ok(alice.cert.user()));
    // The same connection again counts once.
    assert_eq!(registry.begin(99, alice.cert.clone()), Ok(vec![]));
    registry.end(99);
    registry.end(99);
    assert_eq!(registry.sessions.len(), SESSIONS_PER_DEVICE_MAX - 1);
}

#[test]
fn sessions_are_limited_in_all() {
    let mut registry = registry(&[]);
    let cert = |number: u64| {
        let mut device = [0; 32];
        device[..8].copy_from_slice(&number.to_be_bytes());
        Certificate { root: PublicKey(device), device: PublicKey(device), sig: Signature([0; 64]) }
    };
    for session in 0..SESSIONS_MAX as u64 {
        assert!(registry.begin(session, cert(session)).is_ok());
    }
    let full = registry.begin(SESSIONS_MAX as u64, cert(u64::MAX)).unwrap_err();
    assert_eq!((full.code, full.retry_after_ms.is_some()), (Code::Busy, true));
    registry.end(5);
    assert!(registry.begin(SESSIONS_MAX as u64, cert(u64::MAX)).is_ok());
}

#[test]
fn failed_logins_are_limited_per_account_and_address() {
    let (alice, bob) = (home("alice", 1), home("bob", 2));
    let mut registry = registry(&[&alice, &bob]);
    let stranger = 50;
    for name in ["alice", "nobody"] {
        for _ in 0..ATTEMPTS_BURST {
            assert_eq!(registry.attempt(name, remote_address(1), stranger, 0), Ok(true));
        }
        let refused = registry.attempt(name, remote_address(1), stranger, 0).unwrap_err();
        assert_eq!((refused.code, refused.retry_after_ms), (Code::Busy, Some(ATTEMPTS_INTERVAL_MS)));
        assert!(registry.attempt(name, remote_address(1), stranger, ATTEMPTS_INTERVAL_MS - 1).is_err());
        assert!(registry.attempt(name, remote_address(2), stranger, 0).is_ok());
        // For connections from this machine, only the account counts.
        for _ in 0..ATTEMPTS_BURST {
            assert!(registry.attempt(name, LOOPBACK, stranger, 0).is_ok());
        }
        assert!(registry.attempt(name, IpAddr::from([127, 0, 0, 9]), stranger, 0).is_err());
    }
    // A known device is not limited at its own account.
    assert_eq!(registry.attempt("alice", remote_address(1), 1, 0), Ok(false));
    assert!(registry.attempt("alice", remote_address(1), 2, 0).is_err());
    assert_eq!(registry.attempt("alice", remote_address(1), stranger, ATTEMPTS_INTERVAL_MS), Ok(true));
}

#[test]
fn right_passwords_are_not_counted() {
    let mut registry = registry(&[]);
    for _ in 0..100 {
        assert!(registry.attempt("alice", remote_address(1), 50, 0).is_ok());
        registry.attempt_succeeded("alice", remote_address(1), 0);
    }
}

#[test]
fn new_accounts_are_limited_for_each_address() {
    let mut registry = registry(&[]);
    for _ in 0..REGISTRATIONS_BURST {
        assert!(registry.count_registration(remote_address(1), 0).is_ok());
    }
    assert_eq!(error_code(registry.count_registration(remote_address(1), 0)), Code::Busy);
    assert!(registry.count_registration(remote_address(1), REGISTRATIONS_INTERVAL_MS - 1).is_err());
    assert!(registry.count_registration(remote_address(1), REGISTRATIONS_INTERVAL_MS).is_ok());
    assert!(registry.count_registration(remote_address(2), 0).is_ok());
    for _ in 0..1_000 {
        assert!(registry.count_registration(LOOPBACK, 0).is_ok());
    }
}

/// Attempts are counted for up to [`ATTEMPTS_KEYS_MAX`] accounts. While somebody guesses at all of these, attempts at
/// another one must wait.
#[test]
fn failed_logins_are_counted_for_a_limited_number_of_accounts() {
    let mut registry = registry(&[]);
    for number in 0..ATTEMPTS_KEYS_MAX {
        assert!(registry.attempt(&format!("u{number}"), LOOPBACK, 50, 0).is_ok());
    }
    assert_eq!(error_code(registry.attempt("one more", LOOPBACK, 50, 0)), Code::Busy);
    assert!(registry.attempt("u7", LOOPBACK, 50, 0).is_ok(), "one of them");
    assert!(registry.attempt("one more", LOOPBACK, 50, 2 * ATTEMPTS_INTERVAL_MS).is_ok());
}

#[test]
fn the_number_of_accounts_is_limited() {
    let (alice, bob) = (home("alice", 1), home("bob", 2));
    let account = |number: usize| {
        let mut root = [0; 32];
        root[..8].copy_from_slice(&(number as u64).to_be_bytes());
        AccountRow { name: format!("u{number}"), root: PublicKey(root), password: None, escrow: None }
    };
    let rows = Rows { accounts: (1..ACCOUNTS_MAX).map(account).collect(), ..Rows::default() };
    let (mut registry, _) = Registry::load(rows);
    let last = registry.plan_register("alice", &alice.cert, vec![], None).unwrap();
    registry.apply(last, 1, 0);
    assert_eq!(error_code(registry.plan_register("bob", &bob.cert, vec![], None)), Code::Busy);
    assert_eq!(error_code(registry.plan_reclaim("bob", &bob.cert)), Code::Busy);
}

#[test]
fn only_addresses_that_can_be_dialled_are_accepted() {
    let check = |addresses: &[&str]| {
        check_addresses(&addresses.iter().map(|text| (*text).to_owned()).collect::<Vec<_>>())
    };
    // Leading zeros are allowed in a port, so here only the length decides.
    let padded = |bytes: usize| format!("[fe80::1]:{:0>1$}", 7, bytes - "[fe80::1]:".len());
    assert_eq!(check(&[&padded(ADDRESS_BYTES_MAX)]), Ok(()));
    for good in ["127.0.0.1:1", "[::1]:65535", "[fe80::ffff:ffff:ffff:ffff%4294967295]:65535"] {
        assert_eq!(check(&[good]), Ok(()), "{good}");
    }
    let long = padded(ADDRESS_BYTES_MAX + 1);
    for bad in ["", "localhost:1", "127.0.0.1", "127.0.0.1:0", "0.0.0.0:1", "[::]:1", "224.0.0.1:1", &long] {
        assert_eq!(error_code(check(&[bad])), Code::Usage, "{bad}");
    }
    assert_eq!(check(&[]), Ok(()));
    assert_eq!(check(&["127.0.0.1:1"; ADDRESSES_MAX]), Ok(()));
    assert_eq!(error_code(check(&["127.0.0.1:1"; ADDRESSES_MAX + 1])), Code::Usage);
}

#[test]
fn presence_expires_and_ends_with_its_session() {
    let (alice, bob) = (home("alice", 1), home("bob", 2));
    let mut registry = registry(&[&alice, &bob]);
    let members = list(1, 1, &[(&alice, Role::Owner), (&bob, Role::Viewer)]);
    store_list(&mut registry, 1, signed_list(&members, &alice, Some(&alice)), 0).unwrap();
    let album = AlbumId([1; 32]);
    let bobs = |registry: &Registry, now_ms| {
        let (page, _) = registry.album_peers(1, &album, None, now_ms).unwrap();
        assert_eq!(page.peers.len(), 2, "certificates of those who are away, too");
        let peer = page.peers.into_iter().find(|peer| peer.name == "bob").unwrap();
        (peer.addresses, peer.seen_ms)
    };
    assert_eq!(bobs(&registry, 0), (vec![], None));
    let addresses = vec!["127.0.0.1:9".to_owned()];
    registry.announce(2, addresses.clone(), 1_000).unwrap();
    assert_eq!(bobs(&registry, 1_500), (addresses.clone(), Some(500)));
    assert_eq!(bobs(&registry, 999 + PRESENCE_MS), (addresses.clone(), Some(PRESENCE_MS - 1)));
    assert_eq!(bobs(&registry, 1_000 + PRESENCE_MS), (vec![], None));
    registry.sweep(999 + PRESENCE_MS);
    assert_eq!(registry.presence.len(), 1);
    registry.sweep(1_000 + PRESENCE_MS);
    assert_eq!(registry.presence.len(), 0);
    registry.announce(2, addresses.clone(), 2_000).unwrap();
    registry.end(2);
    assert_eq!(bobs(&registry, 2_001), (vec![], None));
    assert_eq!(error_code(registry.announce(2, addresses, 2_000)), Code::Auth);
}

#[test]
fn an_older_connection_of_a_device_does_not_take_the_newer_ones_presence_along() {
    let alice = home("alice", 1);
    let mut registry = registry(&[&alice]);
    registry.begin(2, alice.cert.clone()).unwrap();
    registry.announce(1, vec!["127.0.0.1:1".to_owned()], 0).unwrap();
    registry.announce(2, vec!["127.0.0.1:1".to_owned()], 0).unwrap();
    registry.end(1);
    assert_eq!(registry.presence.len(), 1);
    registry.end(2);
    assert_eq!(registry.presence.len(), 0);
}

#[test]
fn members_get_pushes_only_about_changes() {
    let (alice, bob, carol) = (home("alice", 1), home("bob", 2), home("carol", 3));
    let mut registry = registry(&[&alice, &bob, &carol]);
    let addresses = vec!["127.0.0.1:9".to_owned()];
    let album = AlbumId([1; 32]);
    let album_push =
        |removed| Push::Album { album, name: "trip".to_owned(), by: "alice".to_owned(), removed };
    let bob_is_here = Push::Peer { album, cert: bob.cert.clone(), addresses: addresses.clone() };

    assert_eq!(registry.announce(2, addresses.clone(), 0).unwrap(), []);
    let first = list(1, 1, &[(&alice, Role::Owner), (&bob, Role::Viewer)]);
    let pushes = store_list(&mut registry, 1, signed_list(&first, &alice, Some(&alice)), 0).unwrap();
    // Alice sent the list, and gets no push about it. Bob gets none about his own device.
    assert_eq!(pushes, [Delivery { to: vec![2], push: album_push(false) }]);

    let third = list(1, 2, &[(&alice, Role::Owner), (&bob, Role::Viewer), (&carol, Role::Viewer)]);
    let pushes = store_list(&mut registry, 1, signed_list(&third, &alice, None), 0).unwrap();
    assert_eq!(pushes, [Delivery { to: vec![3], push: album_push(false) }]);

    // A repeated announcement causes no push. Another address does, and so does coming back after it expired.
    assert_eq!(registry.announce(2, addresses.clone(), 1).unwrap(), []);
    assert_eq!(registry.announce(2, vec![], 2).unwrap().len(), 1);
    let pushes = registry.announce(2, addresses.clone(), 3).unwrap();
    assert_eq!(pushes, [Delivery { to: vec![1, 3], push: bob_is_here.clone() }]);
    assert_eq!(registry.announce(2, addresses, 3 + PRESENCE_MS).unwrap().len(), 1);

    let without = list(1, 3, &[(&alice, Role::Owner), (&carol, Role::Viewer)]);
    let pushes = store_list(&mut registry, 1, signed_list(&without, &alice, None), 0).unwrap();
    let read_lists = Push::Peer { album, cert: alice.cert.clone(), addresses: Vec::new() };
    assert_eq!(
        pushes,
        [Delivery { to: vec![2], push: album_push(true) }, Delivery { to: vec![3], push: read_lists }]
    );
    assert_eq!(registry.albums_page(2, None).unwrap().lists.albums, []);
    assert_eq!(error_code(registry.album_peers(2, &album, None, 0)), Code::NotFound);
    assert_eq!(registry.announce(2, vec![], 9).unwrap(), []);

    // Bob becomes a member again while his device is online. The others are told where it is.
    registry.announce(2, vec!["127.0.0.1:9".to_owned()], 9).unwrap();
    let again = list(1, 4, &[(&alice, Role::Owner), (&bob, Role::Viewer), (&carol, Role::Viewer)]);
    let pushes = store_list(&mut registry, 1, signed_list(&again, &alice, None), 9).unwrap();
    assert_eq!(
        pushes,
        [Delivery { to: vec![2], push: album_push(false) }, Delivery { to: vec![3], push: bob_is_here },]
    );
}

#[test]
fn only_owner_and_curators_may_change_a_list() {
    let (alice, bob, carol) = (home("alice", 1), home("bob", 2), home("carol", 3));
    let mut registry = registry(&[&alice, &bob, &carol]);
    let with =
        |lamport, bobs| list(1, lamport, &[(&alice, Role::Owner), (&bob, bobs), (&carol, Role::Viewer)]);
    let plan = |registry: &Registry, session, list: &AlbumList, by, owner| {
        registry.plan_list(session, signed_list(list, by, owner))
    };
    // The first list of an album must come from its owner, with the genesis.
    assert_eq!(error_code(plan(&registry, 1, &with(1, Role::Viewer), &alice, None)), Code::NotFound);
    assert_eq!(error_code(plan(&registry, 2, &with(1, Role::Viewer), &bob, Some(&alice))), Code::Denied);
    assert_eq!(error_code(plan(&registry, 1, &with(1, Role::Viewer), &alice, Some(&bob))), Code::Denied);
    assert_eq!(error_code(plan(&registry, 9, &with(1, Role::Viewer), &alice, Some(&alice))), Code::Auth);
    store_list(&mut registry, 1, signed_list(&with(5, Role::Contributor), &alice, Some(&alice)), 0).unwrap();
    // A second genesis is ignored.
    assert_eq!(error_code(plan(&registry, 2, &with(6, Role::Curator), &bob, Some(&bob))), Code::Denied);
    // The session's user must have signed the list.
    assert_eq!(error_code(plan(&registry, 2, &with(6, Role::Curator), &alice, None)), Code::Denied);
    store_list(&mut registry, 1, signed_list(&with(6, Role::Curator), &alice, None), 0).unwrap();
    assert_eq!(error_code(plan(&registry, 3, &with(7, Role::Curator), &carol, None)), Code::Denied);
    store_list(&mut registry, 2, signed_list(&with(7, Role::Curator), &bob, None), 0).unwrap();
    // The list must name the owner, and no other one.
    let usurped = list(1, 8, &[(&bob, Role::Owner)]);
    assert_eq!(error_code(plan(&registry, 2, &usurped, &bob, None)), Code::Usage);
    // The highest lamport wins, then the highest hash. The same list again changes nothing.
    assert_eq!(plan(&registry, 1, &with(6, Role::Viewer), &alice, None), Ok(ListPlan::Stale));
    assert_eq!(plan(&registry, 2, &with(7, Role::Curator), &bob, None), Ok(ListPlan::Held));
    let hash = |list: &AlbumList| *blake3::hash(serde_json::to_string(list).unwrap().as_bytes()).as_bytes();
    let rival = with(7, Role::Viewer);
    let wins = hash(&rival) > hash(&with(7, Role::Curator));
    let planned = plan(&registry, 1, &rival, &alice, None).unwrap();
    assert_eq!(planned != ListPlan::Stale, wins);
}

#[test]
fn albums_of_one_owner_are_limited() {
    let alice = home("alice", 1);
    let mut registry = registry(&[&alice]);
    let album = |number: usize| {
        let mut list = list(0, 1, &[(&alice, Role::Owner)]);
        list.album.0[..8].copy_from_slice(&(number as u64).to_be_bytes());
        signed_list(&list, &alice, Some(&alice))
    };
    for number in 0..ALBUMS_PER_OWNER_MAX {
        store_list(&mut registry, 1, album(number), 0).unwrap();
    }
    assert_eq!(error_code(registry.plan_list(1, album(ALBUMS_PER_OWNER_MAX))), Code::Denied);
    assert_eq!(registry.plan_list(1, album(0)), Ok(ListPlan::Held));
}

#[test]
fn the_bytes_of_all_lists_are_limited() {
    let alice = home("alice", 1);
    let mut registry = registry(&[&alice]);
    let one = |lamport| signed_list(&list(1, lamport, &[(&alice, Role::Owner)]), &alice, Some(&alice));
    let bytes = serde_json::to_string(&list(1, 1, &[(&alice, Role::Owner)])).unwrap().len();
    registry.lists_bytes = LISTS_BYTES_MAX - bytes + 1;
    assert_eq!(error_code(registry.plan_list(1, one(1))), Code::Busy);
    registry.lists_bytes = LISTS_BYTES_MAX - bytes;
    store_list(&mut registry, 1, one(1), 0).unwrap();
    assert_eq!(registry.lists_bytes, LISTS_BYTES_MAX);
    // A list that replaces another of the same length needs no more room.
    store_list(&mut registry, 1, one(2), 0).unwrap();
    assert_eq!(registry.lists_bytes, LISTS_BYTES_MAX);
    assert_eq!(error_code(registry.plan_list(1, one(10))), Code::Busy, "a digit longer");
}

/// An announcement reaches all sessions of an album's members, up to [`PUSHES_PER_REQUEST_MAX`].
#[test]
fn the_pushes_of_one_request_are_limited() {
    let alice = home("alice", 1);
    let per_member = DEVICES_PER_ACCOUNT_MAX * SESSIONS_PER_DEVICE_MAX;
    let exactly = PUSHES_PER_REQUEST_MAX / per_member;
    for others in [exactly, exactly + 1] {
        let mut registry = registry(&[&alice]);
        let mut members = list(1, 1, &[(&alice, Role::Owner)]);
        let mut session = 1;
        for other in 0..others {
            let root = PublicKey([other as u8 + 100; 32]);
            for device in 0..DEVICES_PER_ACCOUNT_MAX {
                let cert =
                    Certificate { root, device: PublicKey([device as u8; 32]), sig: Signature([0; 64]) };
                for _ in 0..SESSIONS_PER_DEVICE_MAX {
                    session += 1;
                    registry.begin(session, cert.clone()).unwrap();
                }
            }
            members.members.push(Member { user: user_id(&root), name: "m".to_owned(), role: Role::Viewer });
        }
        let reached =
            |deliveries: Vec<Delivery>| deliveries.iter().map(|delivery| delivery.to.len()).sum::<usize>();
        assert_eq!(session as usize - 1, others * per_member);
        let pushes = store_list(&mut registry, 1, signed_list(&members, &alice, Some(&alice)), 0).unwrap();
        assert_eq!(reached(pushes), PUSHES_PER_REQUEST_MAX);
        let pushes_of_announcement = registry.announce(1, vec!["127.0.0.1:1".to_owned()], 0).unwrap();
        assert_eq!(reached(pushes_of_announcement), PUSHES_PER_REQUEST_MAX);
    }
}

#[test]
fn pages_hold_everything_once_and_fit_a_frame() {
    let alice = home("alice", 1);
    let mut registry = registry(&[&alice]);
    for number in 0..7 {
        let mut list = list(number, 1, &[(&alice, Role::Owner)]);
        // The names are long and full of characters that JSON escapes.
        for other in 0..200_u8 {
            let mut user = alice.cert.user();
            user.0[0] ^= other + 1;
            list.members.push(Member { user, name: "\"".repeat(60), role: Role::Viewer });
        }
        while serde_json::to_string(&list).unwrap().len() > LIST_BYTES_MAX {
            list.members.pop();
        }
        let put_one = signed_list(&list, &alice, Some(&alice));
        match registry.plan_list(1, put_one) {
            Ok(ListPlan::Store(change)) => drop(registry.apply(change, 1, 0)),
            // A list that does not fit on a page is refused.
            other => {
                assert_eq!(error_code(other), Code::Usage);
                list.members.truncate(100);
                store_list(&mut registry, 1, signed_list(&list, &alice, Some(&alice)), 0).unwrap();
            }
        }
    }
    let (mut after, mut seen, mut pages) = (None, Vec::new(), 0);
    loop {
        let page = registry.albums_page(1, after).unwrap().lists;
        let bytes = crate::proto::Answer::new(u64::MAX, Ok(&page)).encode().len();
        assert!(bytes <= crate::limits::FRAME_BYTES_MAX, "{bytes} bytes");
        pages += 1;
        seen.extend(page.albums.iter().map(|entry| entry.album));
        after = seen.last().copied();
        if !page.more {
            break;
        }
    }
    assert!(pages > 1);
    assert_eq!(seen, (0..7).map(|number| AlbumId([number; 32])).collect::<Vec<_>>());
}

#[test]
fn peers_of_a_large_album_come_in_pages() {
    let alice = home("alice", 1);
    let mut registry = registry(&[&alice]);
    let mut members = list(1, 1, &[(&alice, Role::Owner)]);
    for number in 0..300_u64 {
        let mut root = [0; 32];
        root[..8].copy_from_slice(&number.to_be_bytes());
        let cert = Certificate { root: PublicKey(root), device: PublicKey(root), sig: Signature([1; 64]) };
        let name = format!("user{number}");
        members.members.push(Member { user: cert.user(), name: "m".to_owned(), role: Role::Viewer });
        registry.apply(Change::Account { name, password: None, cert }, 0, 0);
    }
    store_list(&mut registry, 1, signed_list(&members, &alice, Some(&alice)), 0).unwrap();
    let (mut after, mut seen, mut pages) = (None, Vec::new(), 0);
    loop {
        let (page, devices) = registry.album_peers(1, &AlbumId([1; 32]), after, 0).unwrap();
        assert_eq!(devices, 301);
        assert!(serde_json::to_vec(&page).unwrap().len() <= PAGE_BYTES_MAX + 64);
        pages += 1;
        seen.extend(page.peers.iter().map(|peer| peer.cert.device));
        after = seen.last().copied();
        if !page.more {
            break;
        }
    }
    assert!(pages > 1);
    assert_eq!(seen.len(), 301);
    assert!(seen.is_sorted());
}

#[test]
fn a_registry_loaded_from_its_rows_is_the_same() {
    let (alice, bob) = (home("alice", 1), home("bob", 2));
    let mut before = registry(&[&alice, &bob]);
    let members = list(1, 1, &[(&alice, Role::Owner), (&bob, Role::Curator)]);
    store_list(&mut before, 1, signed_list(&members, &alice, Some(&alice)), 0).unwrap();
    let rows = Rows {
        member_ops: Vec::new(),
        accounts: [&alice, &bob]
            .map(|home| AccountRow {
                name: home.name.to_owned(),
                root: home.cert.root,
                password: Some(vec![7; 192]),
                escrow: None,
            })
            .to_vec(),
        devices: [alice.cert.clone(), bob.cert.clone(), second_device(77, 78)]
            .map(|cert| DeviceRow { cert, label: None })
            .to_vec(),
        revoked: vec![],
        albums: before.albums_page(1, None).unwrap().lists.albums,
        mailboxes: vec![],
    };
    let (mut after, left_out) = Registry::load(rows);
    assert_eq!(left_out, 1, "a device without an account");
    after.begin(2, bob.cert.clone()).unwrap();
    assert_eq!(after.albums_page(2, None), before.albums_page(2, None));
    assert_eq!(after.lists_bytes, before.lists_bytes);
    let newer = list(1, 2, &[(&alice, Role::Owner), (&bob, Role::Curator)]);
    store_list(&mut after, 2, signed_list(&newer, &bob, None), 0).unwrap();
}
