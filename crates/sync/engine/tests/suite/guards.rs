//! What an engine must not say too early, nor to the wrong peer, and what it must not believe. Each test holds a
//! protection of the engine; proptests/mutants.toml takes those out one by one.

use std::sync::Arc;

use crdt::Draft;
use crdt::fact::{Fact, Role};
use crdt::id::{Digest, Incarnation};
use crdt::op::Op;
use engine::wire::{
    Answer, Call, Epoch, RefusalCode, decode_answer, decode_call, encode_answer, encode_call, encode_message,
};
use engine::{Action, CallId, Event, Outcome};

use proptests::world::people;
use proptests::world::single_engine::{SingleEngine, asks, bob};

const OTHER: Digest = Digest([77; 32]);

/// Alice writes, and Bob asks for her roots before her disk is done. He is answered, and the edit is published and
/// reported, only once the write is durable.
#[test]
fn nothing_is_said_of_a_write_under_way() {
    let mut alice = SingleEngine::new();
    let (album, now) = (alice.album, alice.now);
    let facts = vec![people::image("a.jpg")];
    let token = alice.engine.edit(now, album, facts, vec![]).unwrap();
    let call = Call::Hello { album, heads: OTHER, facts: OTHER };
    let asked = Event::Called { call: CallId(77), peer: bob(), body: encode_call(&call) };
    alice.engine.handle(now, asked);
    let says = |action: &Action| match action {
        Action::Publish { .. } => Some("gossip"),
        Action::Changed { .. } | Action::Arrived { .. } => Some("news"),
        Action::Answer { .. } => Some("answer"),
        _ => None,
    };
    let before: Vec<Action> = std::iter::from_fn(|| alice.engine.poll()).collect();
    assert!(before.iter().any(|action| matches!(action, Action::Persist { .. })));
    assert_eq!(before.iter().find_map(says), None);
    let mut said: Vec<&str> = alice.feed(Event::Persisted { token }).iter().filter_map(says).collect();
    said.sort_unstable();
    assert_eq!(said, ["answer", "gossip", "news"]);
}

/// The bytes of Bob's image arrive while his op is still being written to the disk. People are told of the image
/// first, and then that its bytes are here.
#[test]
fn bytes_are_told_of_behind_the_op_that_names_them() {
    let mut alice = SingleEngine::new();
    let now = alice.now;
    let mut copy = alice.engine.album(&alice.album).unwrap().clone();
    let draft = Draft { facts: vec![people::image("a.jpg")], removes: vec![] };
    let ops = copy.author(&people::device(b'b', Incarnation([2; 16])), draft).unwrap();
    let payload = encode_message(Epoch([9; 8]), 1, &copy.heads_root(), &ops);
    let (album, from) = (alice.album, bob());
    alice.engine.handle(now, Event::Gossip { album, from, payload });
    let mut actions: Vec<Action> = std::iter::from_fn(|| alice.engine.poll()).collect();
    let token = actions.iter().find_map(|action| match action {
        Action::Persist { token, .. } => Some(*token),
        _ => None,
    });
    let mut next = 0;
    while next < actions.len() {
        let event = match &actions[next] {
            Action::Ask { ask, body, .. } => match decode_call(body).unwrap() {
                Call::Have { blobs, .. } => {
                    let frame = encode_answer::have(&vec![true; blobs.len()]);
                    alice.engine.handle(now, Event::Frame { ask: *ask, frame });
                    Some(Event::Ended { ask: *ask, whole: true })
                }
                _ => None,
            },
            Action::Fetch { fetch, .. } => Some(Event::Fetched { fetch: *fetch, outcome: Outcome::Done }),
            Action::FetchChunks { fetch, .. } => Some(Event::ChunksFetched {
                fetch: *fetch,
                outcome: Outcome::Done,
                here: engine::Held::Whole,
            }),
            _ => None,
        };
        event.into_iter().for_each(|event| alice.engine.handle(now, event));
        actions.extend(std::iter::from_fn(|| alice.engine.poll()));
        next += 1;
    }
    let told = |actions: &[Action]| -> Vec<&str> {
        let kinds = actions.iter().filter_map(|action| match action {
            Action::Changed { .. } => Some("added"),
            Action::Arrived { .. } => Some("here"),
            _ => None,
        });
        kinds.collect()
    };
    assert_eq!(told(&actions), [""; 0]);
    let token = token.expect("an op is written");
    let actions = alice.feed(Event::Persisted { token });
    assert_eq!(told(&actions), ["added", "here", "here"], "preview and image");
}

/// Bob asks for bytes of an album that he is no member of, under one that he is a member of. The answer is that they
/// are not here, whatever hash he knows.
#[test]
fn bytes_are_served_where_they_are_named() {
    let mut alice = SingleEngine::new();
    let (trip, blob) = (alice.album, people::blob("secret.jpg"));
    let (private, _) = alice.engine.create("private", people::AT).unwrap();
    let facts = vec![people::image("secret.jpg")];
    alice.engine.edit(alice.now, private, facts, vec![]).unwrap();
    alice.feed(Event::BlobsHere { blobs: vec![blob] });
    let chunks = Call::Chunks { album: trip, blob };
    let bytes = Call::Blob { album: trip, blob, chunks: vec![(0, 1)] };
    let small = Call::Blobs { album: trip, blobs: vec![people::blob("stray"), blob] };
    for call in [&chunks, &bytes, &small] {
        let answer = alice.call(call);
        let refused = decode_answer(&answer[0]);
        assert!(
            matches!(&refused, Ok(Answer::Refused(why)) if why.code == RefusalCode::NotFound),
            "{refused:?}"
        );
    }
    let have = alice.call(&Call::Have { album: trip, blobs: vec![blob] });
    assert!(matches!(decode_answer(&have[0]), Ok(Answer::Have(has)) if has == [false]));
    // Named there too, they are served.
    let facts = vec![people::image("secret.jpg")];
    alice.engine.edit(alice.now, trip, facts, vec![]).unwrap();
    alice.drain();
    assert!(alice.call(&chunks).is_empty(), "no refusal: the shell serves the list");
    let called = Event::Called { call: CallId(99), peer: bob(), body: encode_call(&small) };
    let served = alice.feed(called).into_iter().find_map(|action| match action {
        Action::ServeBlobs { blobs, .. } => Some(blobs),
        _ => None,
    });
    assert_eq!(served, Some(vec![(1, blob)]), "with its place in the question");
}

/// Bob's link is replaced before its end was noticed. Requests sent over the old link get no answer, and an answer
/// that still comes does not count for the new link.
#[test]
fn what_was_asked_over_an_old_link_ends_with_it() {
    let mut alice = SingleEngine::new();
    let mut actions = alice.gossip(OTHER, &[]);
    actions.extend(alice.wait(400));
    let (old, _) = asks(&actions).pop().unwrap();
    let is_round = |(_, call): &(_, Call)| matches!(call, Call::Hello { .. });
    let (new, _) = asks(&alice.link(b'b')).into_iter().find(is_round).unwrap();
    let differs = || vec![encode_answer::roots(OTHER, OTHER)];
    assert!(alice.answer(old, differs(), true).is_empty());
    assert!(!asks(&alice.answer(new, differs(), true)).is_empty(), "the round goes on");
}

/// An op with a wrong signature arrives by gossip. It is refused and counted, and nothing is written.
#[test]
fn a_forged_op_is_not_taken_in() {
    let mut alice = SingleEngine::new();
    let mut copy = alice.engine.album(&alice.album).unwrap().clone();
    let author = people::device(b'b', Incarnation([2; 16]));
    let draft = Draft { facts: vec![people::chat("x")], removes: vec![] };
    let good = copy.author(&author, draft).unwrap().pop().unwrap();
    let text = good.bytes().replacen(&good.sig.to_string(), &"A".repeat(86), 1);
    let forged = Arc::new(Op::decode(&text).unwrap());
    let is_write = |action: &Action| matches!(action, Action::Persist { .. });
    assert!(!alice.gossip(OTHER, &[forged]).iter().any(is_write));
    assert_eq!(alice.engine.refused().get("op_signature"), Some(&1));
    assert!(alice.gossip(OTHER, &[good]).iter().any(is_write));
}

/// Bob's root key revokes his device. It may no longer read or link, and neither may a member who was removed.
#[test]
fn access_ends_with_membership_and_with_a_device() {
    let mut alice = SingleEngine::new();
    let album = alice.album;
    let (bobs, carols) = (people::certificate(b'b'), people::certificate(b'c'));
    let may = |alice: &SingleEngine, certificate| {
        let access = alice.engine.access();
        assert_eq!(access.may_read(&album, certificate), access.may_link(certificate));
        access.may_link(certificate)
    };
    assert!(may(&alice, &bobs) && !may(&alice, &carols));
    for (role, linked) in [(Role::Viewer, true), (Role::None, false)] {
        let facts = vec![people::role(b'c', role)];
        alice.engine.edit(alice.now, album, facts, vec![]).unwrap();
        assert_eq!(may(&alice, &carols), linked);
    }
    let mut copy = alice.engine.album(&album).unwrap().clone();
    let root = people::Who::first(b'b').root_author(Incarnation([3; 16]));
    let revoke = Draft { facts: vec![Fact::Revoke { device: bob(), at: people::AT }], removes: vec![] };
    let ops = copy.author(&root, revoke).unwrap();
    alice.gossip(OTHER, &ops);
    assert!(!may(&alice, &bobs));
}

/// Alice is the owner, so the album's first op gives her a role. If the op that lets Carol in has not arrived, only the shell knows
/// that Carol can bring it.
#[test]
fn an_owner_pulls_from_an_unknown_peer_when_told_to() {
    let mut alice = SingleEngine::new();
    let (album, now, carol) = (alice.album, alice.now, people::device_key(b'c'));
    let count_asks = |actions: Vec<Action>| {
        actions.iter().filter(|action| matches!(action, Action::Ask { peer, .. } if *peer == carol)).count()
    };
    assert!(!alice.engine.keep_pulling(now, album, carol), "she is not linked");
    assert_eq!(count_asks(alice.link(b'c')), 0);
    for expected_asks in [1, 0] {
        assert!(alice.engine.keep_pulling(now, album, carol));
        assert_eq!(count_asks(alice.drain()), expected_asks);
    }
    alice.engine.edit(now, album, vec![people::role(b'b', crdt::fact::Role::None)], vec![]).unwrap();
    assert!(!alice.engine.keep_pulling(now, album, bob()), "he was removed");
}
