//! Which lists and removals pause whom.

use crdt::fact::Fact;
use crdt::id::AlbumSeed;
use crdt::keys::KeyPair;
use crdt::{Author, Draft};

use super::*;

pub(crate) fn author(person: u8) -> Author {
    let (root, device) = (KeyPair::from_seed(&[person; 32]), KeyPair::from_seed(&[!person; 32]));
    Author {
        certificate: Certificate::issue(&root, &device.public()),
        device,
        incarnation: Incarnation([person; 16]),
    }
}

/// Alice owns the album. Bob became a curator at the Lamport time 2, and Carol a contributor at 3. All that was at 10 ms.
pub(crate) struct Family {
    pub(crate) album: Album,
    pub(crate) alice: Author,
    pub(crate) bob: Author,
    pub(crate) carol: Author,
}

impl Family {
    pub(crate) fn new() -> Self {
        let (alice, bob, carol) = (author(1), author(2), author(3));
        let (album, _) = Album::create(&alice, AlbumSeed([0; 16]), "trip", "alice", 10).unwrap();

        let mut family = Family { album, alice, bob, carol };
        family.grant(family.bob.user(), Role::Curator, 10);
        family.grant(family.carol.user(), Role::Contributor, 10);
        family
    }

    fn write(&mut self, fact: Fact) {
        self.album.author(&self.alice, Draft { facts: vec![fact], removes: Vec::new() }).unwrap();
    }

    fn grant(&mut self, user: UserId, role: Role, at: u64) {
        self.write(Fact::Grant { user, role, name: "somebody".into(), at, invite: None });
    }

    pub(crate) fn remove_carol(&mut self, at: u64) {
        self.write(Fact::Role { user: self.carol.user(), role: Role::None, at });
    }
}

fn list(signer: &Author, lamport: u64, named: &[&Author]) -> MemberList {
    let member = |it: &&Author| Member {
        user: it.user(),
        name: "somebody".into(),
        role: central::proto::Role::Viewer,
    };
    MemberList {
        signer: signer.certificate.clone(),
        lamport,
        members: named.iter().map(member).collect(),
        learned_ms: 100,
    }
}

#[test]
fn a_list_pauses_only_those_whom_its_signer_may_remove_and_knew() {
    let Family { album, alice, bob, carol } = Family::new();
    let stranger = author(9);

    let table: [(&str, MemberList, &[&Author]); 8] = [
        ("the owner drops a contributor", list(&alice, 4, &[&alice, &bob]), &[&carol]),
        ("the owner drops a curator", list(&alice, 4, &[&alice, &carol]), &[&bob]),
        ("a curator drops a contributor", list(&bob, 4, &[&alice, &bob]), &[&carol]),
        ("a curator drops the owner and a curator", list(&bob, 4, &[&carol]), &[]),
        ("a contributor", list(&carol, 4, &[&carol]), &[]),
        ("a stranger", list(&stranger, 4, &[&stranger]), &[]),
        ("a list from before the grant", list(&alice, 2, &[&alice, &bob]), &[]),
        ("a list that cannot have seen the grant", list(&bob, 3, &[&alice, &bob]), &[]),
    ];
    for (story, list, paused) in table {
        let expected: Vec<UserId> = paused.iter().map(|it| it.user()).collect();
        assert_eq!(list.dropped(&album, &BTreeSet::new()), expected, "{story}");
    }

    let revoked = BTreeSet::from([(alice.user(), alice.certificate.device)]);
    assert_eq!(list(&alice, 4, &[&alice]).dropped(&album, &revoked), [], "a revoked device");
}

#[test]
fn a_grant_after_the_list_ends_the_pause_even_with_a_lower_lamport_time() {
    let mut family = Family::new();
    let without_carol = list(&family.bob, 1_000, &[&family.alice, &family.bob]);
    assert_eq!(without_carol.dropped(&family.album, &BTreeSet::new()), [family.carol.user()]);

    family.grant(family.carol.user(), Role::Contributor, without_carol.learned_ms + 1);
    assert_eq!(without_carol.dropped(&family.album, &BTreeSet::new()), []);
}

#[test]
fn a_replayed_list_replaces_no_newer_one() {
    let Family { alice, bob, carol, .. } = Family::new();
    let (older, newer) = (list(&alice, 3, &[&alice, &bob, &carol]), list(&alice, 4, &[&alice, &bob]));

    let mut record = ListRecord::default();
    for list in [&older, &newer, &older, &MemberList { learned_ms: 999, ..newer.clone() }] {
        record.adopt(list);
    }
    assert_eq!(record.list, Some(newer.clone()));

    let mut record = ListRecord { announced_lamport: 5, ..ListRecord::default() };
    record.adopt(&newer);
    assert_eq!(record.list, None, "this device has announced a later change");
}

#[test]
fn a_replayed_removal_does_not_count_after_the_member_was_let_in_again() {
    let mut family = Family::new();
    let before = family.album.clone();
    family.remove_carol(20);
    let removal = Removal::of(&family.album, family.carol.user()).unwrap();
    let judge = |album: &Album| judge_removal(album, &removal, &removal.check().unwrap(), &BTreeSet::new());
    assert_eq!((judge(&before), judge(&family.album)), (Verdict::Taken, Verdict::Taken));

    family.grant(family.carol.user(), Role::Viewer, 5);
    assert_eq!(judge(&family.album), Verdict::Outdated);
}
