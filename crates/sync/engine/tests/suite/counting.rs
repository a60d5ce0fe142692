//! Messages are counted by peer and kind, and a strategy sends what it was said to send.

use std::collections::BTreeMap;

use engine::wire::{Call, encode_call};
use engine::{Action, Event, Flow, Kind, Strategy};
use proptests::world::people;
use proptests::world::single_engine::{SingleEngine, bob};

/// Messages and bytes that were published.
fn published(actions: &[Action]) -> (u64, u64) {
    let payloads = actions.iter().filter_map(|action| match action {
        Action::Publish { payload, .. } => Some(payload.len() as u64),
        _ => None,
    });
    payloads.fold((0, 0), |(messages, bytes), more| (messages + 1, bytes + more))
}

fn edit(alice: &mut SingleEngine, text: &str) -> Vec<Action> {
    let (now, album) = (alice.now, alice.album);
    alice.engine.edit(now, album, vec![people::chat(text)], vec![]).unwrap();
    alice.drain()
}

/// The cost of three edits is computed for each strategy, and then three edits are made. Just that is published: each
/// op by itself, the three together, or the whole album, which is too long for one message.
#[test]
fn what_a_strategy_would_send_is_what_it_sends() {
    let long = "x".repeat(1_900);
    let mut costs = BTreeMap::new();
    for (strategy, messages) in [(Strategy::Op, 3), (Strategy::Delta, 1), (Strategy::State, 2)] {
        let mut alice = SingleEngine::with(strategy);
        for _ in 0..130 {
            edit(&mut alice, &long);
        }
        alice.wait(2_000);
        let mut actions: Vec<Action> = (0..3).flat_map(|_| edit(&mut alice, "short")).collect();
        actions.extend(alice.wait(2_000));
        let album = alice.album;
        let sizes = alice.engine.sizes(&album).unwrap();
        let cost = sizes.cost(strategy, 3);
        assert_eq!((cost.messages, cost.bytes), published(&actions), "{strategy:?}");
        assert_eq!(cost.messages, messages, "{strategy:?}");
        costs.insert(messages, cost.ops);
        // A peer that has nothing needs all ops, with any strategy. An edit that is made later is counted too.
        let all = alice.engine.album(&album).unwrap().op_count();
        assert_eq!((sizes.ops(), sizes.cost(strategy, usize::MAX).ops), (all, all as u64));
        edit(&mut alice, "one more");
        assert_eq!(alice.engine.sizes(&album).unwrap().ops(), all + 1);
    }
    assert_eq!(costs[&2], 2 + 133, "a state is all of it: genesis, grant, lines");
    assert_eq!((costs[&1], costs[&3]), (3, 3));
}

#[test]
fn messages_are_counted_by_peer_and_kind() {
    let mut alice = SingleEngine::new();
    let before = alice.engine.traffic().clone();
    let since = |alice: &SingleEngine| -> BTreeMap<Kind, Flow> {
        let flows = alice.engine.traffic().since(&before);
        let new = flows.flows().filter(|(_, _, flow)| *flow != Flow::default());
        new.map(|(peer, kind, flow)| {
            assert_eq!(peer, Some(bob()));
            (kind, flow)
        })
        .collect()
    };
    let flow = |messages_in, bytes_in: usize, messages_out, bytes_out: usize| Flow {
        messages_in,
        bytes_in: bytes_in as u64,
        messages_out,
        bytes_out: bytes_out as u64,
    };
    let tree = Call::Tree { album: alice.album, node: None };
    let answer = alice.call(&tree);
    let asked = encode_call(&tree).len();
    assert_eq!(since(&alice), [(Kind::Compare, flow(1, asked, 1, answer[0].len()))].into());
    // Refused requests cost bytes too. They are counted as refused, not as what they asked for.
    let other = Call::Tree { album: crdt::id::AlbumId([7; 32]), node: None };
    let denied = alice.call(&other);
    let nonsense = alice.call_raw(b"what?".to_vec());
    let refused = flow(2, encode_call(&other).len() + 5, 2, denied[0].len() + nonsense[0].len());
    assert_eq!(since(&alice)[&Kind::Refused], refused);
    // An edit goes to each linked member.
    let (_, bytes) = published(&edit(&mut alice, "hello"));
    assert_eq!(since(&alice)[&Kind::Edits], flow(0, 0, 1, bytes as usize));
    let hint = alice.engine.album(&alice.album).unwrap().heads_root();
    alice.gossip(hint, &[]);
    assert_eq!(since(&alice)[&Kind::Hints].messages_in, 1);
    alice.feed(Event::LinkDown { peer: bob() });
    edit(&mut alice, "alone");
    assert_eq!(since(&alice)[&Kind::Edits].messages_out, 1, "nobody is there to get it");
}
