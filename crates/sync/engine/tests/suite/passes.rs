//! Passes in steps end as those that are done at once. Half the engines of the simulated world take such steps too.

use std::collections::BTreeSet;

use crdt::id::BlobHash;
use engine::wire::{BucketStock, Call, Holding, encode_answer, encode_call};
use engine::{Action, CallId, Event, Policy};
use proptests::world::people;
use proptests::world::single_engine::{SingleEngine, asks, bob};

const STEPS: [usize; 3] = [1, 100, 100_000];
/// Enough for a few passes of 256 steps.
const PASS_MS: u64 = 1_500;

/// Alice has 300 images, and every third of their blobs, which are returned sorted. She is not linked.
fn alice(step: usize) -> (SingleEngine, Vec<BlobHash>) {
    let mut alice = SingleEngine::new();
    alice.feed(Event::LinkDown { peer: bob() });
    let images = (0..300).map(|number| people::image(&format!("{number}.jpg"))).collect();
    alice.engine.edit(alice.now, alice.album, images, vec![]).unwrap();
    let blobs = alice.engine.album(&alice.album).unwrap().blobs().map(|(blob, _)| blob);
    let blobs = Vec::from_iter(BTreeSet::from_iter(blobs));
    alice.feed(Event::BlobsHere { blobs: blobs.iter().step_by(3).copied().collect() });
    alice.engine.set_pass_step(step);
    (alice, blobs)
}

/// The buckets with their checksums, as docs/internals/protocol.md §19 defines them.
fn buckets(blobs: &[BlobHash], count: usize) -> (Vec<Vec<BlobHash>>, Vec<u32>) {
    let of =
        |bucket| blobs.iter().copied().filter(move |blob| usize::from(blob.0[0]) * count / 256 == bucket);
    let word = |blob: BlobHash| u32::from_le_bytes(blob.0[1..5].try_into().unwrap());
    let checksum = |bucket| of(bucket).map(word).fold(of(bucket).count() as u32, u32::wrapping_add);
    (0..count).map(|bucket| (Vec::from_iter(of(bucket)), checksum(bucket))).unzip()
}

fn call_stock(alice: &mut SingleEngine, call: u64, buckets: Vec<u32>) -> Vec<Action> {
    let body = encode_call(&Call::Stock { album: alice.album, buckets });
    alice.feed(Event::Called { call: CallId(call), peer: bob(), body })
}

fn answers(actions: &[Action]) -> Vec<(u64, Vec<Vec<u8>>)> {
    let answer = |action: &Action| match action {
        Action::Answer { call, frames } => Some((call.0, frames.clone())),
        _ => None,
    };
    actions.iter().filter_map(answer).collect()
}

#[test]
fn the_stock_is_answered_alike_in_any_steps_and_only_the_last_request_is_kept() {
    for (step, count) in STEPS.into_iter().flat_map(|step| [1, 7, 128].map(|count| (step, count))) {
        let (mut alice, blobs) = alice(step);
        let (buckets, checksums) = buckets(&blobs, count);
        let stock_of = |bucket: &Vec<BlobHash>| {
            let here = (0..).zip(bucket).filter(|(_, blob)| alice.engine.is_here(blob));
            let here: Vec<u32> = here.map(|(position, _)| position).collect();
            Some(match here.is_empty() || here.len() == bucket.len() {
                true => BucketStock::Each(!here.is_empty()),
                false => BucketStock::Some(here.into_iter().collect()),
            })
        };
        let whole = vec![encode_answer::stock(&Vec::from_iter(buckets.iter().map(stock_of)))];
        alice.link(b'b');
        let mut actions = call_stock(&mut alice, 1, checksums.clone());
        actions.extend(call_stock(&mut alice, 2, checksums));
        actions.extend(alice.wait(PASS_MS));
        let first = if step > blobs.len() { whole.clone() } else { Vec::new() };
        assert_eq!(answers(&actions), [(1, first), (2, whole)], "{step} {count}");
    }
}

#[test]
fn news_wait_for_the_stock_that_they_would_overtake() {
    let (mut alice, blobs) = alice(1);
    alice.link(b'b');
    alice.wait(PASS_MS);
    let mut actions = call_stock(&mut alice, 1, buckets(&blobs, 1).1);
    actions.extend(alice.wait(10));
    actions.extend(alice.feed(Event::BlobGone { blob: blobs[0] }));
    actions.extend(alice.wait(PASS_MS));
    let answered = actions.iter().position(|action| matches!(action, Action::Answer { .. })).unwrap();
    let tells = |actions| asks(actions).iter().any(|(_, call)| matches!(call, Call::Tell { .. }));
    assert!(!tells(&actions[..answered]) && tells(&actions[answered..]));
}

#[test]
fn a_stock_is_taken_in_alike_in_any_steps_and_newer_news_stay() {
    for step in STEPS {
        let (mut alice, blobs) = alice(step);
        let mut actions = alice.link(b'b');
        assert!(blobs.iter().all(|blob| alice.engine.is_here(blob) || alice.engine.may_come(blob)), "{step}");
        actions.extend(alice.wait(PASS_MS));
        let mut stocks = asks(&actions).into_iter().filter_map(|(ask, call)| match call {
            Call::Stock { buckets, .. } => Some((ask, buckets)),
            _ => None,
        });
        let (ask, checksums) = stocks.next().unwrap();
        assert_eq!(checksums, buckets(&blobs, checksums.len()).1);
        alice.answer(
            ask,
            vec![encode_answer::stock(&vec![Some(BucketStock::Each(true)); checksums.len()])],
            true,
        );
        let lost = blobs[blobs.len() - 3];
        let news = vec![Holding { blob: lost, whole: false, chunks: Default::default() }];
        alice.call(&Call::Tell { album: alice.album, blobs: news, marks: Vec::new() });
        alice.wait(PASS_MS);
        let copies = alice.engine.copies_in(alice.engine.album(&alice.album).unwrap());
        assert!(blobs.iter().all(|blob| copies.count_elsewhere(blob) == u32::from(*blob != lost)), "{step}");
        assert!(!alice.engine.awaits_stock(&bob(), &alice.album));
    }
}

#[test]
fn the_last_policy_and_a_quit_reach_all_blobs_in_any_steps() {
    let outcomes = STEPS.map(|step| {
        let (mut alice, _) = alice(step);
        let (album, mut pending) = (alice.album, Vec::new());
        let previews = Policy { previews_only: [album].into(), ..Policy::default() };
        let mut settle = |alice: &mut SingleEngine| {
            assert_eq!(alice.engine.is_selecting(), step < 200);
            alice.wait(PASS_MS);
            assert!(!alice.engine.is_selecting());
            pending.push(alice.engine.pending().0);
        };
        for policies in [[Policy::default(), previews.clone()], [previews, Policy::default()]] {
            for policy in policies {
                alice.wait(2);
                alice.engine.set_policy(alice.now, policy);
            }
            settle(&mut alice);
        }
        alice.engine.begin_quitting(alice.now, album);
        settle(&mut alice);
        alice.engine.end_quitting(alice.now, album);
        settle(&mut alice);
        pending
    });
    assert!(matches!(outcomes[0][..], [150..250, 400, 0, 400]), "{outcomes:?}");
    assert!(outcomes.iter().all(|it| *it == outcomes[0]), "{outcomes:?}");
}
