//! What an engine does with forged ops about members, and with too many. `proptests/tests/suite/members` tests the rule itself.

use std::sync::Arc;

use crdt::fact::Role;
use crdt::id::Incarnation;
use crdt::member_ops::{
    CURATORS_BYTES_MAX, DEVICE_BYTES_MAX, MEMBER_OP_BYTES_MAX, MemberOp, USER_BYTES_MAX, UncheckedOp,
};
use proptests::op_builder::OpBuilder;
use proptests::world::people::{self, Who};
use proptests::world::single_engine::SingleEngine;

/// A removal of `person` that is as long as an op may be. Each `number` gives another op.
fn removal(alice: &SingleEngine, by: Who, person: u8, number: usize) -> Arc<MemberOp> {
    let author = by.author(Incarnation((number as u128).to_le_bytes()));
    let facts = vec![people::role(person, Role::None)];
    let op = OpBuilder::new(&author, alice.album, None, &[]).facts(facts).sign().unwrap();

    let text = format!("{:MEMBER_OP_BYTES_MAX$}", op.bytes());
    Arc::new(UncheckedOp { op: text, by: author.certificate }.check().unwrap())
}

/// Has a device sign one op more than it has room for. Returns how many bytes were kept.
fn flood(alice: &mut SingleEngine, by: Who) -> usize {
    let count = DEVICE_BYTES_MAX / MEMBER_OP_BYTES_MAX + 1;
    let ops: Vec<_> = (0..count).map(|number| removal(alice, by, b'z', number)).collect();

    let are_kept = alice.engine.take_member_ops(0, &ops);
    are_kept.into_iter().filter(|is_kept| *is_kept).count() * MEMBER_OP_BYTES_MAX
}

#[test]
fn each_device_each_user_and_all_curators_have_a_limit_and_the_owner_keeps_her_room() {
    let mut alice = SingleEngine::new();
    let curators = (b'b'..=b'f').map(|person| people::grant(person, Role::Curator)).collect();
    alice.engine.edit(0, alice.album, curators, Vec::new()).unwrap();
    alice.drain();

    let by_device =
        |alice: &mut SingleEngine, person| [0, 1, 2, 3, 4].map(|device| flood(alice, Who { person, device }));
    let bobs = by_device(&mut alice, b'b');
    assert_eq!((bobs[0], bobs.iter().sum()), (DEVICE_BYTES_MAX, USER_BYTES_MAX));

    let others: usize = (b'c'..=b'f').flat_map(|person| by_device(&mut alice, person)).sum();
    assert_eq!(USER_BYTES_MAX + others, CURATORS_BYTES_MAX);

    assert_eq!(flood(&mut alice, Who::first(b'a')), DEVICE_BYTES_MAX);
}

fn records_to_store(peer: &mut SingleEngine) -> usize {
    let count = |action: &engine::Action| match action {
        engine::Action::Persist { news, .. } | engine::Action::Access { news } => news.len(),
        _ => 0,
    };
    // The news makes questions to Bob due, for which a shell gives the engine a turn at once.
    peer.feed(engine::Event::Tick).iter().map(count).sum()
}

#[test]
fn the_removal_by_somebody_who_was_never_a_curator_is_not_even_stored() {
    let mut alice = SingleEngine::new();
    let members = vec![people::grant(b'c', Role::Contributor), people::grant(b'd', Role::Viewer)];
    alice.engine.edit(0, alice.album, members, Vec::new()).unwrap();
    alice.drain();

    let forged = b"cx".map(|person| removal(&alice, Who::first(person), b'd', 1));
    assert_eq!(alice.engine.take_member_ops(0, &forged), [false, false]);
    assert_eq!(records_to_store(&mut alice), 0);
    assert!(alice.engine.exclusions().members.is_empty());

    let genuine = [removal(&alice, Who::first(b'b'), b'd', 1)];
    for _twice in 0..2 {
        assert_eq!(alice.engine.take_member_ops(0, &genuine), [true]);
    }
    assert_eq!(records_to_store(&mut alice), 1);
    assert!(!alice.engine.access().may_read(&alice.album, &people::certificate(b'd')));
}
