//! Who can move a user to another album, and who cannot.

use crdt::fact::{Fact, Role};
use crdt::id::{AlbumId, AlbumSeed};
use crdt::succession::{Following, Step, Unfit};
use crdt::{Album, Author, Draft};

use crate::world::{AT, album, device, grant, role, root, user};

/// The album of `a`, with the curator `b` and the viewers `c` and `m`.
fn family() -> Album {
    let (mut old, _) = album(&device(b'a', 1));
    let grants = vec![grant(b'b', Role::Curator), grant(b'c', Role::Viewer), grant(b'm', Role::Viewer)];
    write(&mut old, &device(b'a', 1), grants);
    old
}

fn write(album: &mut Album, author: &Author, facts: Vec<Fact>) {
    album.author(author, Draft { facts, removes: Vec::new() }).unwrap();
}

fn hand_over(old: &mut Album, owner: u8, heir: u8) {
    old.author_statement(&device(owner, 1), &old.hand_over(&root(owner), user(heir), AT)).unwrap();
}

fn continued_by(old: &mut Album, heir: u8) -> Album {
    let author = device(heir, 1);
    let (mut new, _) = Album::create_successor(&author, AlbumSeed([1; 16]), old, "heir", AT).unwrap();
    new.author_statement(&author, &new.inherit_members(old, &old.roster(), AT)).unwrap();
    assert_eq!(old.check_successor(&new, &user(b'c')), Err(Unfit::Incomplete));

    let choice = Following::of([&*old], user(heir)).choose(old.id(), new.id(), AT);
    new.author_statement(&author, &choice).unwrap();
    old.author_statement(&author, &old.offer(&new, AT)).unwrap();
    new
}

/// Lets a device of `c` do what it does unasked. Returns whether it has followed.
fn follows_unasked(old: &Album, new: &mut Album, device_number: u8, at: u64) -> bool {
    let steps = Following::of([old, &*new], user(b'c')).steps_in(old, &[], at);
    let Some(Step::Write { album, statement }) = steps.last() else { return false };

    assert_eq!(*album, new.id());
    new.author_statement(&device(b'c', device_number), statement).unwrap();
    true
}

/// The album that `c` uses instead of the first of these.
fn followed(albums: &[&Album]) -> Option<AlbumId> {
    Following::of(albums.iter().copied(), user(b'c')).followed().get(&albums[0].id()).copied()
}

#[test]
fn only_the_owners_root_key_moves_anybody() {
    let (mut old, laptop) = (family(), device(b'a', 1));
    let mut new = continued_by(&mut old, b'm');
    assert!(!follows_unasked(&old, &mut new, 1, AT));

    old.author_statement(&laptop, &old.hand_over(&laptop.device, user(b'm'), AT)).unwrap();
    assert!(!follows_unasked(&old, &mut new, 1, AT), "signed by a device");

    hand_over(&mut old, b'a', b'm');
    assert!(follows_unasked(&old, &mut new.clone(), 1, AT));

    old.author_statement(&laptop, &old.take_back_hand_over()).unwrap();
    hand_over(&mut old, b'a', b'm');
    assert!(!follows_unasked(&old, &mut new, 1, AT), "a signature that was taken back");
}

#[test]
fn a_removal_or_a_revocation_ends_an_offer_that_it_saw() {
    let stolen = device(b'm', 1).certificate.device;
    let removal = (device(b'b', 1), role(b'm', Role::None));
    let revocation = (device(b'm', 0), Fact::Revoke { device: stolen, at: AT });

    for (author, fact) in [removal, revocation] {
        let mut old = family();
        let new = continued_by(&mut old, b'm');
        assert_eq!((old.offers().len(), old.check_successor(&new, &user(b'c'))), (1, Ok(())));

        write(&mut old, &author, vec![fact]);
        assert_eq!((old.offers().len(), old.check_successor(&new, &user(b'c'))), (0, Err(Unfit::Disowned)));

        let third = continued_by(&mut continued_by(&mut old, b'b'), b'a');
        assert!(third.inherited_revocations().eq(old.revoked_devices()));
    }
}

#[test]
fn a_former_owner_cannot_take_a_user_back_through_a_second_device() {
    let (mut old, mut other_past) = (family(), family());
    hand_over(&mut old, b'a', b'b');
    let mut first = continued_by(&mut old, b'b');
    assert!(follows_unasked(&old, &mut first, 1, AT));

    hand_over(&mut other_past, b'a', b'm');
    let mut second = continued_by(&mut other_past, b'm');
    assert!(follows_unasked(&other_past, &mut second, 2, AT + 1));
    hand_over(&mut second, b'm', b'a');
    let mut third = continued_by(&mut second, b'a');
    assert!(follows_unasked(&second, &mut third, 2, AT + 2));

    assert_eq!(followed(&[&old, &second, &third]), Some(third.id()));
    assert_eq!(followed(&[&old, &first, &second, &third]), Some(first.id()));
}

#[test]
fn the_last_typed_choice_counts_whatever_the_clocks_and_the_heir_say() {
    let mut old = family();
    hand_over(&mut old, b'a', b'b');
    let (mut heirs, mut rivals) = (continued_by(&mut old, b'b'), continued_by(&mut old, b'm'));

    let choice = Following::of([&old], user(b'c')).choose(old.id(), rivals.id(), 2 * AT);
    let ops = rivals.author_statement(&device(b'c', 1), &choice).unwrap();
    assert!(follows_unasked(&old, &mut heirs, 2, 3 * AT));

    let record = crdt::FactId { actor: ops[0].header.actor, seq: ops[0].header.first, header: ops[0].hash };
    rivals.author(&device(b'm', 1), Draft { facts: Vec::new(), removes: vec![record] }).unwrap();
    assert_eq!(followed(&[&old, &heirs, &rivals]), Some(rivals.id()));

    let back = Following::of([&old, &heirs, &rivals], user(b'c')).choose(rivals.id(), old.id(), AT);
    old.author_statement(&device(b'c', 1), &back).unwrap();
    assert_eq!(followed(&[&old, &heirs, &rivals]), Some(old.id()));
    assert_eq!(
        Following::of([&old], user(b'c')).steps_in(&old, &[], AT),
        [],
        "the hand-over is not followed again"
    );
}
