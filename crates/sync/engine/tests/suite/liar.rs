//! Bob is a member and lies. He wastes nobody's time but his own: no round goes on for ever, no table grows.

use std::sync::Arc;

use crdt::Draft;
use crdt::fact::Role;
use crdt::id::{ActorId, AlbumId, BlobHash, Digest, HeaderHash, Incarnation};
use crdt::op::Op;
use engine::limits::{ANSWER_BYTES_MAX, HEADS_PER_ROUND_MAX, LEAVES_MAX, OPS_ANSWER_BYTES, WANTS_MAX};
use engine::wire::{Answer, Call, decode_answer, encode_answer};
use engine::{Action, Event};
use rand::{Rng as _, SeedableRng as _};

use proptests::world::people;
use proptests::world::single_engine::{SingleEngine, asks, bob};

const OTHER: Digest = Digest([77; 32]);

fn hashes(of: u8) -> Vec<u8> {
    encode_answer::hashes(&[Digest([of; 32]); 64])
}

fn head(number: u64) -> (ActorId, u64, HeaderHash) {
    let mut id = [0; 32];
    id[..8].copy_from_slice(&number.to_be_bytes());
    (ActorId(id[..16].try_into().unwrap()), 5, HeaderHash(id))
}

/// All of Bob's hashes differ, and he names heads without end. But he sends no op, and says each time that there are
/// more.
#[test]
fn he_promises_more_and_sends_nothing() {
    let mut alice = SingleEngine::new();
    let mut number = 0;
    let first = alice.gossip(OTHER, &[]);
    let counts = alice.talk(60_000, first, |call| match call {
        Call::Hello { .. } => vec![encode_answer::roots(OTHER, OTHER)],
        Call::Tree { .. } => vec![hashes(3)],
        Call::Heads { leaves, .. } => {
            assert!(leaves.len() <= LEAVES_MAX);
            (0..20)
                .map(|_| {
                    let heads = (0..2_048).map(|_| {
                        number += 1;
                        head(number)
                    });
                    encode_answer::heads(&heads.collect::<Vec<_>>())
                })
                .collect()
        }
        Call::Ops { want, .. } => {
            assert!(want.len() <= WANTS_MAX);
            vec![encode_answer::end(true)]
        }
        Call::Have { blobs, .. } => vec![encode_answer::have(&vec![true; blobs.len()])],
        _ => vec![encode_answer::end(true)],
    });
    // Three rounds at once, then one every two seconds at most.
    assert!(counts["hello"] <= 35, "{counts:?}");
    let rounds = counts["hello"];
    assert!(counts["ops"] <= rounds * HEADS_PER_ROUND_MAX.div_ceil(WANTS_MAX), "{counts:?}");
}

/// Bob answers with nonsense. Each kind of it ends the round.
#[test]
fn he_talks_nonsense() {
    let nonsense: [Vec<Vec<u8>>; 9] = [
        vec![],
        vec![b"".to_vec()],
        vec![b"{".to_vec()],
        vec![b"[]".to_vec()],
        vec![vec![0xff; 100]],
        vec![encode_answer::have(&[true])],
        vec![encode_answer::roots(OTHER, OTHER), encode_answer::roots(OTHER, OTHER)],
        vec![encode_answer::end(true)],
        vec![encode_answer::refused(engine::wire::RefusalCode::Denied, "no")],
    ];
    for frames in nonsense {
        let mut alice = SingleEngine::new();
        let first = alice.gossip(OTHER, &[]);
        let counts = alice.talk(120_000, first, |_| frames.clone());
        // One at once, then after 2, 4, 8, 16, 30, 30 and 30 s.
        assert!(counts["hello"] <= 10, "{counts:?} for {frames:?}");
    }
}

/// Bob answers a hello again and again without an end. The second answer is one too many, and the rest is ignored.
#[test]
fn he_never_ends_an_answer() {
    let mut alice = SingleEngine::new();
    let mut actions = alice.gossip(OTHER, &[]);
    actions.extend(alice.wait(400));
    let (ask, _) = asks(&actions)[0];
    for _ in 0..1_000 {
        let frame = encode_answer::roots(OTHER, OTHER);
        assert!(alice.feed(Event::Frame { ask, frame }).is_empty());
    }
    assert_eq!(alice.engine.refused()["answer_misplaced"], 1);
}

/// Bob sends more bytes than any honest answer has.
#[test]
fn he_sends_too_much() {
    let mut alice = SingleEngine::new();
    let mut actions = alice.gossip(OTHER, &[]);
    actions.extend(alice.wait(400));
    let mut step = |alice: &mut SingleEngine, frames| {
        let (ask, _) = asks(&actions).pop().unwrap();
        actions = alice.answer(ask, frames, true);
    };
    step(&mut alice, vec![encode_answer::roots(OTHER, OTHER)]);
    step(&mut alice, vec![hashes(3)]);
    for _ in 0..64 {
        step(&mut alice, vec![hashes(3)]);
    }
    let (ask, call) = asks(&actions).pop().unwrap();
    assert!(matches!(call, Call::Heads { .. }));
    let frame = encode_answer::heads(&(0..2_048).map(head).collect::<Vec<_>>());
    for _ in 0..=ANSWER_BYTES_MAX / frame.len() {
        assert!(!alice.engine.refused().contains_key("answer_too_long"));
        alice.feed(Event::Frame { ask, frame: frame.clone() });
    }
    assert_eq!(alice.engine.refused()["answer_too_long"], 1);
    assert!(alice.feed(Event::Frame { ask, frame }).is_empty(), "nobody listens any more");
}

/// Bob sends random frames, in every state of a round.
#[test]
fn he_sends_random_bytes() {
    let mut rng = rand_chacha::ChaCha12Rng::seed_from_u64(3);
    let mut alice = SingleEngine::new();
    let good = [
        encode_answer::roots(OTHER, OTHER),
        hashes(4),
        encode_answer::heads(&[head(1)]),
        encode_answer::end(true),
        encode_answer::have(&[true, false]),
        encode_answer::size(7),
    ];
    let first = alice.gossip(OTHER, &[]);
    alice.talk(600_000, first, |call| {
        let mut frame = match call {
            Call::Hello { .. } if rng.gen_bool(0.7) => good[0].clone(),
            Call::Tree { .. } if rng.gen_bool(0.7) => good[1].clone(),
            _ => good[rng.gen_range(0..good.len())].clone(),
        };
        if rng.gen_bool(0.3) {
            let at = rng.gen_range(0..frame.len());
            frame[at] = rng.r#gen();
        }
        vec![frame; rng.gen_range(0..3)]
    });
    for _ in 0..2_000 {
        let mut payload = good[rng.gen_range(0..good.len())].clone();
        let at = rng.gen_range(0..payload.len());
        payload[at] = rng.r#gen();
        let album = alice.album;
        alice.feed(Event::Gossip { album, from: bob(), payload: payload.clone() });
        alice.call_raw(payload);
    }
}

/// Bob says hello a thousand times a second, with a new root each time. At most one round is under way, and after
/// three that brought nothing there is one every two seconds.
#[test]
fn he_greets_without_pause() {
    let mut alice = SingleEngine::new();
    let mut hellos = 0;
    for number in 0..20_000u64 {
        alice.now += 1;
        let root = Digest(*blake3::hash(&number.to_le_bytes()).as_bytes());
        let body = engine::wire::encode_call(&Call::Hello { album: alice.album, heads: root, facts: root });
        let actions = alice.feed(Event::Called { call: engine::CallId(number), peer: bob(), body });
        for (ask, call) in asks(&actions) {
            hellos += usize::from(matches!(call, Call::Hello { .. }));
            let mut open = vec![(ask, call)];
            while let Some((ask, call)) = open.pop() {
                let frames = match call {
                    Call::Hello { .. } => vec![encode_answer::roots(root, root)],
                    Call::Tree { .. } => vec![hashes(0)],
                    Call::Heads { .. } => vec![encode_answer::heads(&[])],
                    _ => vec![encode_answer::end(false)],
                };
                open.extend(asks(&alice.answer(ask, frames, true)));
            }
        }
    }
    assert!(hellos <= 15, "{hellos} rounds in 20 s");
}

/// A stranger who is linked but in no album here learns nothing. The refusal is the same for an album that is here
/// and one that is not.
#[test]
fn who_may_not_read_learns_nothing() {
    let mut alice = SingleEngine::new();
    let stranger = people::certificate(b'z');
    alice.link(b'z');
    let ask = |alice: &mut SingleEngine, album| {
        let body = engine::wire::encode_call(&Call::Hello { album, heads: OTHER, facts: OTHER });
        let actions = alice.feed(Event::Called { call: engine::CallId(1), peer: stranger.device, body });
        assert!(asks(&actions).is_empty(), "nor is he asked");
        let Some(Action::Answer { frames, .. }) = actions.into_iter().last() else { panic!("no answer") };
        frames
    };
    let album = alice.album;
    assert_eq!(ask(&mut alice, album), ask(&mut alice, AlbumId([3; 32])));
    alice.engine.edit(1, album, vec![people::role(b'b', Role::None)], vec![]).unwrap();
    alice.drain();
    let denied = alice.call(&Call::Have { album, blobs: vec![] });
    assert!(matches!(decode_answer(&denied[0]), Ok(Answer::Refused(_))));
    let before = alice.engine.refused().get("gossip_denied").copied();
    alice.gossip(OTHER, &[]);
    assert_eq!((before, alice.engine.refused()["gossip_denied"]), (None, 1));
}

/// Bob asks for the same leaf and the same ops many times in one request. Each is answered once.
#[test]
fn he_asks_for_the_same_many_times() {
    let mut alice = SingleEngine::new();
    for number in 0..50 {
        alice.engine.edit(0, alice.album, vec![people::chat(&number.to_string())], vec![]).unwrap();
    }
    alice.drain();
    let album = alice.album;
    let here = alice.engine.album(&album).unwrap();
    let mine = here.heads()[0];
    let leaf = crdt::tree::bucket(&mine.actor.0);
    let chain: Vec<_> = here.ops().map(|op| (op.header.actor, op.hash, 0)).take(WANTS_MAX).collect();
    let frames = alice.call(&Call::Heads { album, leaves: vec![leaf; LEAVES_MAX] });
    let Ok(Answer::Heads(heads)) = decode_answer(&frames[0]) else { panic!() };
    assert_eq!((frames.len(), heads.len()), (1, 1));
    let frames = alice.call(&Call::Ops { album, want: chain });
    let Ok(Answer::Ops(ops)) = decode_answer(&frames[0]) else { panic!() };
    assert_eq!((frames.len(), ops.len()), (2, 52));
}

/// The answer for a leaf without heads is an empty list. An answer without any frame would count as a failure.
#[test]
fn an_empty_leaf_is_answered() {
    let mut alice = SingleEngine::new();
    let album = alice.album;
    let empty = (0..4096).find(|leaf| alice.engine.album(&album).unwrap().heads_in_leaf(*leaf).is_empty());
    let frames = alice.call(&Call::Heads { album, leaves: vec![empty.unwrap()] });
    assert!(matches!(decode_answer(&frames[0]), Ok(Answer::Heads(heads)) if heads.is_empty()));
}

/// Whatever Bob asks for, an answer with ops keeps its limit.
#[test]
fn answers_keep_their_limit() {
    let mut alice = SingleEngine::new();
    for number in 0..60 {
        let lines = (0..40).map(|line| people::chat(&format!("{number} {line} {}", "x".repeat(1_900))));
        alice.engine.edit(0, alice.album, lines.collect(), vec![]).unwrap();
    }
    alice.drain();
    let album = alice.album;
    let head = alice.engine.album(&album).unwrap().heads()[0];
    let mut after = 0;
    let mut answers = 0;
    loop {
        let frames = alice.call(&Call::Ops { album, want: vec![(head.actor, head.hash, after)] });
        let sum: usize = frames.iter().map(Vec::len).sum();
        assert!(sum <= OPS_ANSWER_BYTES + 32, "{sum}");
        answers += 1;
        for frame in &frames {
            if let Ok(Answer::Ops(ops)) = decode_answer(frame) {
                after = Op::decode(ops.last().unwrap().get()).unwrap().last_seq();
            }
        }
        match decode_answer(frames.last().unwrap()) {
            Ok(Answer::End { more: true }) => {}
            Ok(Answer::End { more: false }) => break,
            other => panic!("{other:?}"),
        }
    }
    assert_eq!((answers, after), (2, head.seq));
}

/// An op that waits for its past is not verified. Bob forges one in Alice's name. Her device must not take it for an
/// op that it lost, and change its incarnation.
#[test]
fn a_forged_op_of_mine_does_not_start_a_new_life() {
    let alice = SingleEngine::new();
    let album = alice.album;
    let me = people::device(b'a', Incarnation([1; 16]));
    let mut copy = alice.engine.album(&album).unwrap().clone();
    let write = |album: &mut crdt::Album| -> Arc<Op> {
        album.author(&me, Draft { facts: vec![people::chat("x")], removes: vec![] }).unwrap()[0].clone()
    };
    let (_, later) = (write(&mut copy), write(&mut copy));
    // At Carol's the album is empty, and everything waits.
    let forged = later.bytes().replacen(&later.sig.to_string(), &"A".repeat(86), 1);
    for (text, lives) in [(forged.as_str(), 0), (later.bytes(), 1)] {
        let mut engine = engine::Engine::new(
            engine::Config { strategy: engine::Strategy::Op, anti_entropy: true },
            [2; 32],
        );
        engine.sign_in(Some(engine::Me { author: me.clone(), name: "alice".to_owned() }));
        engine.open(0, album);
        let certificate = people::certificate(b'b');
        engine.handle(0, Event::LinkUp { peer: bob(), certificate, is_dialled: true });
        let heads = serde_json::to_string(&OTHER).unwrap();
        let payload =
            format!(r#"{{"v":1,"kind":"ops","epoch":"AQEBAQEBAQE","seq":1,"heads":{heads},"ops":[{text}]}}"#);
        engine.handle(0, Event::Gossip { album, from: bob(), payload: payload.into_bytes() });
        let remembered =
            std::iter::from_fn(|| engine.poll()).filter(|action| matches!(action, Action::Remember { .. }));
        assert_eq!(remembered.count(), lives);
        assert_eq!(engine.album(&album).unwrap().waiting_count(), 1);
    }
}

/// Facts state sizes that no file has. Their sum does not overflow.
#[test]
fn absurd_sizes_are_only_numbers() {
    let mut alice = SingleEngine::new();
    let mut copy = alice.engine.album(&alice.album).unwrap().clone();
    let bobs = people::device(b'b', Incarnation([2; 16]));
    for op in 0..20 {
        let facts = (0..200).map(|number| {
            let crdt::fact::Fact::Image(mut image) = people::image(&format!("{op} {number}")) else {
                unreachable!()
            };
            image.size = crdt::limits::INTEGER_MAX;
            image.preview = None;
            crdt::fact::Fact::Image(image)
        });
        let ops = copy.author(&bobs, Draft { facts: facts.collect(), removes: vec![] }).unwrap();
        for op in ops {
            alice.gossip(copy.heads_root(), &[op]);
        }
    }
    assert_eq!(alice.engine.pending(), (4_000, u64::MAX));
    let blobs: Vec<BlobHash> =
        alice.engine.album(&alice.album).unwrap().blobs().map(|(blob, _)| blob).collect();
    alice.feed(Event::BlobsHere { blobs });
    assert_eq!(alice.engine.pending(), (0, 0));
}

/// What was refused is counted for the device that sent it, once. An op that had to wait for its past is counted for
/// nobody: Bob, who brings the past, did not forge it.
#[test]
fn who_sent_what_was_refused() {
    let mut alice = SingleEngine::new();
    let mut copy = alice.engine.album(&alice.album).unwrap().clone();
    let bobs = people::device(b'b', Incarnation([2; 16]));
    let mut write = || {
        let draft = Draft { facts: vec![people::chat("x")], removes: vec![] };
        copy.author(&bobs, draft).unwrap().remove(0)
    };
    let forge = |op: &Op| {
        let text = op.bytes().replacen(&op.sig.to_string(), &"A".repeat(86), 1);
        Arc::new(Op::decode(&text).unwrap())
    };
    let (first, second, third) = (write(), write(), write());
    // Its author is not known yet, so its signature cannot be checked.
    alice.gossip(OTHER, &[forge(&second)]);
    assert!(alice.engine.take_refused().is_empty());
    alice.gossip(OTHER, &[first]);
    assert_eq!(alice.engine.take_refused(), [(("op_signature", None), 1)].into());
    alice.gossip(OTHER, &[second]);
    alice.gossip(OTHER, &[forge(&third), forge(&third)]);
    assert_eq!(alice.engine.take_refused(), [(("op_signature", Some(bob())), 2)].into());
    assert!(alice.engine.take_refused().is_empty());
    assert_eq!(alice.engine.refused()["op_signature"], 3);
}
