//! Films of more than 256 MiB: fetched by pieces, and told of in few bytes.

use crdt::fact::{Fact, Image};
use crdt::id::BlobHash;
use engine::limits::{CHUNK_BYTES, CHUNKS_MAX, READ_AHEAD_CHUNKS, TELL_MS};
use engine::wire::{Bits, BucketStock, Call, decode_call, encode_answer, encode_call};
use engine::{Action, Event, Held, Outcome};
use proptests::world::people;
use proptests::world::single_engine::{SingleEngine, asks, bob};

/// Alice, whose album has a film of this size, and the actions that follow her link with Bob.
fn with_film(size: u64) -> (SingleEngine, BlobHash, Vec<Action>) {
    let mut alice = SingleEngine::new();
    alice.feed(Event::LinkDown { peer: bob() });
    let Fact::Image(image) = people::image("film.mp4") else { unreachable!() };
    let (blob, film) = (image.hash, Fact::Image(Image { size, preview: None, ..image }));
    alice.engine.edit(alice.now, alice.album, vec![film], vec![]).unwrap();
    alice.drain();
    let actions = alice.link(b'b');
    (alice, blob, actions)
}

#[test]
fn the_longest_film_is_fetched_once_and_told_of_in_few_bytes() {
    let size = u64::from(CHUNKS_MAX) * CHUNK_BYTES - 1;
    let (mut alice, blob, linked) = with_film(size);
    let stock = asks(&linked).into_iter().find(|(_, call)| matches!(call, Call::Stock { .. })).unwrap().0;
    let mut actions = alice.answer(stock, vec![encode_answer::stock(&[Some(BucketStock::Each(true))])], true);
    alice.call(&Call::Stock { album: alice.album, buckets: vec![0] });
    let (mut here, mut count, mut told_max) = (Bits::default(), 0, 0);
    while !actions.is_empty() {
        let action = actions.remove(0);
        if let Action::FetchChunks { fetch, chunks, .. } = action {
            assert!(chunks.iter().all(|chunk| chunk < CHUNKS_MAX && !here.contains(chunk)));
            here.extend(chunks.iter());
            count += chunks.iter().count() as u64;
            let is_whole = count == u64::from(CHUNKS_MAX);
            let held = if is_whole { Held::Whole } else { Held::Chunks(here.clone()) };
            actions.extend(alice.feed(Event::ChunksFetched { fetch, outcome: Outcome::Done, here: held }));
            actions.extend(alice.wait(TELL_MS / 50));
            assert!(alice.engine.missing_bytes(&blob).abs_diff(size + 1 - count * CHUNK_BYTES) <= 1);
        } else if let [(ask, call @ Call::Tell { blobs, .. })] = &asks(&[action])[..] {
            let body = encode_call(call);
            assert!(body.len() < 500 && decode_call(&body).is_ok());
            let pieces: Vec<u32> = blobs.iter().flat_map(|holding| holding.chunks.iter()).collect();
            assert!(pieces.iter().flat_map(|it| 256 * it..256 * (it + 1)).all(|chunk| here.contains(chunk)));
            told_max = told_max.max(pieces.len());
            actions.extend(alice.answer(*ask, vec![encode_answer::end(false)], true));
        }
    }
    assert!(alice.engine.is_here(&blob) && told_max > 1_000, "{count} chunks, {told_max} pieces told");
}

#[test]
fn a_film_is_fetched_in_order_from_where_somebody_reads() {
    const PLACE: u32 = 100_003;
    let (mut alice, blob, linked) = with_film(u64::from(CHUNKS_MAX) * CHUNK_BYTES);
    alice.engine.note_read(blob, PLACE);
    let stock = asks(&linked).into_iter().find(|(_, call)| matches!(call, Call::Stock { .. })).unwrap().0;
    let mut actions = alice.answer(stock, vec![encode_answer::stock(&[Some(BucketStock::Each(true))])], true);
    let mut fetched = Vec::new();
    while fetched.len() < READ_AHEAD_CHUNKS as usize {
        if let Action::FetchChunks { fetch, chunks, .. } = actions.remove(0) {
            fetched.extend(chunks.iter());
            let here = Held::Chunks(fetched.iter().copied().collect());
            actions.extend(alice.feed(Event::ChunksFetched { fetch, outcome: Outcome::Done, here }));
        }
    }
    assert_eq!(fetched, Vec::from_iter(PLACE..PLACE + READ_AHEAD_CHUNKS));
}
