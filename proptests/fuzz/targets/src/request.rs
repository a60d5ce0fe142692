//! Fuzz target: requests of a peer, and its answers to an engine's requests. `talk.rs` explains the lines.

use crdt::id::{BlobHash, Digest};
use engine::wire::{BucketStock, Call, Holding, decode_answer, decode_call, encode_answer, encode_call};

use crate::album::{ALICE, BOB, author, scene};
use crate::talk::Talk;
use crate::{Seed, seed};

pub fn run(data: &[u8]) {
    let mut is_readable = false;
    for line in data.split(|byte| *byte == b'\n') {
        is_readable |= match line.split_first() {
            Some((b'?', call)) => match decode_call(call) {
                Ok(call) => {
                    assert_eq!(decode_call(&encode_call(&call)), Ok(call), "a call changed on its way");
                    true
                }
                Err(_) => false,
            },
            Some((b'!', frame)) => decode_answer(frame).is_ok(),
            _ => false,
        };
    }
    // Starting an engine is slow. Do it only if a line can be read.
    if is_readable {
        let mut talk = Talk::new();
        talk.send_lines(data);
        talk.finish();
    }
}

pub fn seeds() -> Vec<Seed> {
    let mut seeds: Vec<Seed> =
        example_calls().iter().map(|(name, call)| seed(name, input_line(b'?', &encode_call(call)))).collect();
    let all_lines: Vec<Vec<u8>> =
        example_calls().iter().map(|(_, call)| input_line(b'?', &encode_call(call))).collect();
    seeds.push(seed("calls", all_lines.concat()));
    seeds.push(seed("round", honest_round(|frames| frames)));
    seeds.push(seed("round-cut", honest_round(|frames| frames.into_iter().take(1).collect())));
    for (name, frame) in [
        ("refused", encode_answer::refused(engine::wire::RefusalCode::Denied, "no")),
        ("hashes", encode_answer::hashes(&[Digest([3; 32]); 64])),
        ("stock", encode_answer::stock(&[None, Some(BucketStock::Some([0, 9].into_iter().collect()))])),
        ("size", encode_answer::size(7)),
        ("have", encode_answer::have(&[true, false])),
    ] {
        seeds.push(seed(name, [input_line(b'!', &frame), b".\n~\n".to_vec()].concat()));
    }
    seeds
}

pub fn large() -> Vec<Vec<u8>> {
    let album = scene().album.id();
    let frame = |key: &str, item: &str, bytes_max: usize| {
        let items = format!("{item},").repeat((bytes_max - 64) / (item.len() + 1));
        input_line(b'!', format!(r#"{{"{key}":[{items}{item}]}}"#).as_bytes())
    };
    let bytes_max = engine::limits::FRAME_BYTES_MAX;
    let call = |item: &str| {
        let items = format!("{item},").repeat((engine::limits::REQUEST_BYTES_MAX - 256) / (item.len() + 1));
        input_line(
            b'?',
            format!(r#"{{"v":1,"do":"heads","album":"{album}","leaves":[{items}0]}}"#).as_bytes(),
        )
    };
    let mut large = vec![
        frame("ops", "0", bytes_max),
        frame("ops", "{}", bytes_max),
        frame("have", "true", bytes_max),
        frame("stock", "null", bytes_max),
        frame("heads", "0", bytes_max),
        frame("hashes", r#""AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA""#, bytes_max),
        frame("more", "[]", bytes_max),
        call("0"),
        call("[]"),
    ];
    // Add a valid request, as `run` starts an engine only then.
    let valid_request = input_line(b'?', &encode_call(&example_calls()[0].1));
    large.iter_mut().for_each(|input| input.extend_from_slice(&valid_request));
    large
}

fn input_line(kind: u8, body: &[u8]) -> Vec<u8> {
    [&[kind], body, b"\n"].concat()
}

fn example_calls() -> Vec<(&'static str, Call)> {
    let alices = &scene().album;
    let album = alices.id();
    let head = alices.heads()[0];
    let blob = alices.blobs().next().unwrap().0;
    let marks = serde_json::from_str(r#"["AAECAwQFBgcICQoLDAE","BAECAwQFBgcICQoLDP8"]"#).unwrap();
    vec![
        ("hello", Call::Hello { album, heads: Digest([3; 32]), facts: alices.facts_root() }),
        ("tree", Call::Tree { album, node: None }),
        ("node", Call::Tree { album, node: Some(63) }),
        (
            "heads",
            Call::Heads { album, leaves: (0..64).map(|leaf| leaf * 64).chain([4095]).take(64).collect() },
        ),
        (
            "ops",
            Call::Ops { album, want: alices.heads().iter().map(|head| (head.actor, head.hash, 0)).collect() },
        ),
        ("refs", Call::Refs { album, refs: vec![(head.actor, head.seq, head.hash.short())] }),
        ("have-what", Call::Have { album, blobs: vec![blob, BlobHash([1; 32])] }),
        ("blobs", Call::Blobs { album, blobs: vec![blob, BlobHash([1; 32])] }),
        ("chunks", Call::Chunks { album, blob }),
        ("blob", Call::Blob { album, blob, chunks: vec![(0, 1), (7, u32::MAX)] }),
        ("stock-what", Call::Stock { album, buckets: vec![0, u32::MAX] }),
        (
            "tell",
            Call::Tell {
                album,
                blobs: vec![Holding { blob, whole: false, chunks: [0, 1023].into_iter().collect() }],
                marks,
            },
        ),
    ]
}

/// The lines of a round of anti-entropy with an honest Bob, who has new ops. `change_answer` may change each answer.
fn honest_round(change_answer: impl Fn(Vec<Vec<u8>>) -> Vec<Vec<u8>>) -> Vec<u8> {
    let mut bobs = scene().album.clone();
    for op in &scene().news {
        bobs.receive(op.clone(), crdt::Trust::Stored);
    }
    assert_ne!(author(ALICE).actor(), author(BOB).actor());
    let (mut talk, mut lines) = (Talk::new(), Vec::new());
    for _ in 0..200 {
        let answer = match talk.oldest_request() {
            None => b"~\n".to_vec(),
            Some(call) => {
                let frames = change_answer(bobs_answer(&bobs, call));
                let frames = frames.iter().map(|frame| input_line(b'!', frame)).collect::<Vec<_>>();
                [frames.concat(), b".\n".to_vec()].concat()
            }
        };
        if lines.len() + answer.len() > 24 * 1024 {
            break;
        }
        talk.send_lines(&answer);
        lines.extend(answer);
    }
    lines
}

fn bobs_answer(bobs: &crdt::Album, call: &Call) -> Vec<Vec<u8>> {
    let with_end =
        |ops: Vec<std::sync::Arc<crdt::op::Op>>| vec![encode_answer::ops(&ops), encode_answer::end(false)];
    match call {
        Call::Hello { .. } => vec![encode_answer::roots(bobs.heads_root(), bobs.facts_root())],
        Call::Tree { node, .. } => vec![encode_answer::hashes(&bobs.tree_hashes(*node))],
        Call::Heads { leaves, .. } => {
            let heads = leaves.iter().flat_map(|leaf| bobs.heads_in_leaf(*leaf));
            let heads: Vec<_> = heads.map(|head| (head.actor, head.seq, head.hash)).collect();
            vec![encode_answer::heads(&heads)]
        }
        Call::Ops { want, .. } => {
            let back = want.iter().flat_map(|(actor, hash, after)| bobs.ops_back(actor, hash, *after));
            let mut ops: Vec<_> = back.collect();
            ops.sort_by_key(|op| op.order());
            with_end(ops)
        }
        Call::Refs { refs, .. } => {
            let refs = refs.iter().map(|(actor, seq, header)| crdt::header::OpRef {
                actor: *actor,
                seq: *seq,
                header: *header,
            });
            with_end(bobs.ops_by_refs(&refs.collect::<Vec<_>>()))
        }
        Call::Have { blobs, .. } => vec![encode_answer::have(&vec![true; blobs.len()])],
        Call::Stock { buckets, .. } => {
            vec![encode_answer::stock(&vec![Some(BucketStock::Each(true)); buckets.len()])]
        }
        Call::Tell { .. } => vec![encode_answer::end(false)],
        Call::Blobs { .. } | Call::Chunks { .. } | Call::Blob { .. } => vec![encode_answer::size(1)],
    }
}
