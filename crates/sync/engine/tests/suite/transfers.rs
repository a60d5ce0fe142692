//! Transfers of blobs: who is asked, from whom blobs are fetched, and what is forgotten.

use crdt::Draft;
use crdt::fact::{Fact, Image, Role};
use crdt::id::{AlbumId, BlobHash, Incarnation};
use engine::limits::{
    FETCH_RETRY_MS, FETCHES_MAX, FETCHES_PER_PEER, HAVE_MAX, HAVE_RETRY_MS, SLOW_FRAME_MS, SMALL_BYTES,
};
use engine::wire::{BucketStock, Call, encode_answer};
use engine::{Action, Event, FetchId, Held, Outcome, Strategy};

use proptests::world::single_engine::{SingleEngine, asks, bob, fetches};
use proptests::world::{World, people};

/// With its preview, such an image fills the first window of a link.
const SMALL_IMAGE_BYTES: u64 = 50_000;

fn image_of_size(name: &str, size: u64) -> Fact {
    let Fact::Image(image) = people::image(name) else { unreachable!() };
    Fact::Image(Image { size, ..image })
}

/// Bob adds images that are small enough to be fetched whole, and his op arrives here. Returns the actions that follow.
fn bob_adds(alice: &mut SingleEngine, names: &[&str]) -> Vec<Action> {
    bob_adds_of_size(alice, names, SMALL_IMAGE_BYTES)
}

fn bob_adds_of_size(alice: &mut SingleEngine, names: &[&str], size: u64) -> Vec<Action> {
    let mut copy = alice.engine.album(&alice.album).unwrap().clone();
    let author = people::device(b'b', Incarnation([2; 16]));
    let facts = names.iter().map(|name| image_of_size(name, size)).collect();
    let ops = copy.author(&author, Draft { facts, removes: vec![] }).unwrap();
    alice.gossip(copy.heads_root(), &ops)
}

/// Answers the requests `have` and `stock` among these actions with `has`. Returns the actions that follow.
fn have(alice: &mut SingleEngine, actions: &[Action], has: bool) -> Vec<Action> {
    let mut next = Vec::new();
    for (ask, call) in asks(actions) {
        let frame = match call {
            Call::Have { blobs, .. } => encode_answer::have(&vec![has; blobs.len()]),
            Call::Stock { buckets, .. } => {
                encode_answer::stock(&vec![Some(BucketStock::Each(has)); buckets.len()])
            }
            _ => continue,
        };
        next.extend(alice.answer(ask, vec![frame], true));
    }
    next
}

/// The fetches of chunks among these actions, each with its blob.
fn chunk_fetches(actions: &[Action]) -> Vec<(FetchId, BlobHash)> {
    let fetches = actions.iter().filter_map(|action| match action {
        Action::FetchChunks { fetch, blob, .. } => Some((*fetch, *blob)),
        _ => None,
    });
    fetches.collect()
}

/// Ends a fetch of chunks with the arrival of its whole blob.
fn end_chunks(alice: &mut SingleEngine, fetch: FetchId) -> Vec<Action> {
    alice.feed(Event::ChunksFetched { fetch, outcome: Outcome::Done, here: Held::Whole })
}

fn questions(actions: &[Action]) -> usize {
    asks(actions).iter().filter(|(_, call)| matches!(call, Call::Have { .. })).count()
}

fn end(alice: &mut SingleEngine, fetch: FetchId, outcome: Outcome) -> Vec<Action> {
    alice.feed(Event::Fetched { fetch, outcome })
}

/// Bob holds so many large images, and all their previews are here. Returns the actions that follow his answer.
fn bob_offers_originals(alice: &mut SingleEngine, count: usize) -> Vec<Action> {
    let names: Vec<String> = (0..count).map(|number| format!("{number}.jpg")).collect();
    let previews = names.iter().map(|name| people::blob(&format!("{name} small"))).collect();
    alice.feed(Event::BlobsHere { blobs: previews });

    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    let actions = bob_adds_of_size(alice, &names, 4 * SMALL_BYTES);
    have(alice, &actions, true)
}

#[test]
fn previews_come_first() {
    let mut alice = SingleEngine::new();
    let names: Vec<String> = (0..10).map(|number| format!("{number}.jpg")).collect();
    let actions = bob_adds(&mut alice, &names.iter().map(String::as_str).collect::<Vec<_>>());
    let mut under_way = fetches(&have(&mut alice, &actions, true));
    let previews: Vec<BlobHash> = names.iter().map(|name| people::blob(&format!("{name} small"))).collect();
    let mut order = Vec::new();
    while !under_way.is_empty() {
        let (fetch, _, blob, _) = under_way.remove(0);
        order.push(blob);
        under_way.extend(fetches(&end(&mut alice, fetch, Outcome::Done)));
    }
    assert_eq!(order.len(), 20);
    assert!(order[..10].iter().all(|blob| previews.contains(blob)));
    assert_eq!(alice.engine.pending(), (0, 0));
}

/// Six members hold everything. No more fetches of large blobs than the limit run at once.
#[test]
fn many_holders_do_not_raise_the_limit() {
    let mut alice = SingleEngine::new();
    let mut first = chunk_fetches(&bob_offers_originals(&mut alice, 60));
    for person in b'c'..=b'g' {
        alice.engine.edit(alice.now, alice.album, vec![people::grant(person, Role::Viewer)], vec![]).unwrap();
        alice.drain();
        let linked = alice.link(person);
        first.extend(chunk_fetches(&have(&mut alice, &linked, true)));
    }
    assert_eq!(first.len(), 6, "one from each, until its speed is known");
    let next = first.iter().map(|(fetch, _)| chunk_fetches(&end_chunks(&mut alice, *fetch)).len());
    assert_eq!(next.sum::<usize>(), FETCHES_MAX);
}

#[test]
fn originals_come_one_by_one_over_a_narrow_line() {
    for (ms_for_a_chunk, at_once) in [(8_000, 1), (1_000, 2), (10, FETCHES_PER_PEER)] {
        let mut alice = SingleEngine::new();
        let [(fetch, _)] = chunk_fetches(&bob_offers_originals(&mut alice, 6))[..] else { panic!() };
        alice.wait(ms_for_a_chunk);
        assert_eq!(chunk_fetches(&end_chunks(&mut alice, fetch)).len(), at_once);
    }
}

#[test]
fn a_slow_source_is_left_only_for_another_and_ever_later() {
    let mut alice = SingleEngine::new();
    let blob = people::blob("a.jpg");
    let actions = bob_adds(&mut alice, &["a.jpg"]);
    let (fetch, ..) = *fetches(&have(&mut alice, &actions, true)).last().unwrap();
    assert!(!alice.engine.has_better_source(&blob, u64::MAX), "nobody else has it");
    alice.engine.edit(alice.now, alice.album, vec![people::grant(b'c', Role::Viewer)], vec![]).unwrap();
    let mut actions = alice.drain();
    actions.extend(alice.link(b'c'));
    have(&mut alice, &actions, true);
    assert!(!alice.engine.has_better_source(&blob, SLOW_FRAME_MS - 1));
    assert!(alice.engine.has_better_source(&blob, SLOW_FRAME_MS));
    let [(_, source, ..)] = fetches(&end(&mut alice, fetch, Outcome::Broken))[..] else { panic!() };
    assert_ne!(source, bob());
    let actions = alice.wait(FETCH_RETRY_MS);
    have(&mut alice, &actions, true);
    assert!(!alice.engine.has_better_source(&blob, 2 * SLOW_FRAME_MS - 1));
    assert!(alice.engine.has_better_source(&blob, 2 * SLOW_FRAME_MS));
}

/// 300 blobs are wanted, and one request can ask for 256. Until it is answered the engine sleeps, though the rest is
/// due.
#[test]
fn the_rest_waits_for_the_answer_without_a_hot_loop() {
    let mut alice = SingleEngine::new();
    let names: Vec<String> = (0..150).map(|number| format!("{number}.jpg")).collect();
    let actions = bob_adds(&mut alice, &names.iter().map(String::as_str).collect::<Vec<_>>());
    let first: Vec<_> =
        asks(&actions).into_iter().filter(|(_, call)| matches!(call, Call::Have { .. })).collect();
    let [(ask, Call::Have { blobs, .. })] = &first[..] else { panic!("{first:?}") };
    assert_eq!(blobs.len(), HAVE_MAX);
    assert!(questions(&alice.wait(1_000)) == 0, "one question at a time");
    let actions = alice.answer(*ask, vec![encode_answer::have(&vec![false; HAVE_MAX])], true);
    let rest = asks(&actions).into_iter().filter_map(|(_, call)| match call {
        Call::Have { blobs, .. } => Some(blobs.len()),
        _ => None,
    });
    assert_eq!(rest.collect::<Vec<_>>(), [300 - HAVE_MAX]);
}

/// A linked peer that shares only another album is not asked, and no answer of it is waited for.
#[test]
fn who_may_not_read_an_album_is_not_asked_about_its_bytes() {
    let mut alice = SingleEngine::new();
    alice.engine.edit(0, alice.album, vec![people::role(b'b', Role::None)], vec![]).unwrap();
    let (other, _) = alice.engine.create("other", people::AT).unwrap();
    alice.engine.edit(0, other, vec![people::grant(b'b', Role::Viewer)], vec![]).unwrap();
    let trip = alice.album;
    alice.engine.edit(0, trip, vec![people::image("gone.jpg")], vec![]).unwrap();
    let mut actions = alice.drain();
    actions.extend(alice.wait(10_000));
    assert_eq!(questions(&actions), 0);
    assert_eq!((alice.engine.obtainable(&trip), alice.engine.pending().0), (0, 2));
}

/// A blob of two albums is asked for, and taken, under the one that the peer may read.
#[test]
fn a_blob_of_two_albums_is_asked_under_the_shared_one() {
    let mut alice = SingleEngine::new();
    let private = loop {
        let (album, _) = alice.engine.create("private", people::AT).unwrap();
        if album < alice.album {
            break album;
        }
    };
    alice.engine.edit(0, private, vec![image_of_size("both.jpg", SMALL_IMAGE_BYTES)], vec![]).unwrap();
    alice.drain();
    let actions = bob_adds(&mut alice, &["both.jpg"]);
    let actions = have(&mut alice, &actions, true);
    let albums: Vec<AlbumId> = fetches(&actions).into_iter().map(|(_, _, _, album)| album).collect();
    assert_eq!(albums, [alice.album; 2]);
}

/// An image is removed while its bytes are fetched, and added again before they are here. They are fetched once.
#[test]
fn an_image_removed_and_added_again_comes_once() {
    let mut alice = SingleEngine::new();
    let actions = bob_adds(&mut alice, &["a.jpg"]);
    let actions = have(&mut alice, &actions, true);
    let under_way = fetches(&actions);
    assert_eq!(under_way.len(), 2);
    let album = alice.album;
    let id = alice.engine.album(&album).unwrap().images().next().unwrap().id;
    alice.engine.edit(0, album, vec![], vec![id]).unwrap();
    alice.drain();
    assert_eq!(alice.engine.pending(), (0, 0), "nobody names it");
    let mut actions = {
        alice.engine.edit(0, album, vec![image_of_size("a.jpg", SMALL_IMAGE_BYTES)], vec![]).unwrap();
        alice.drain()
    };
    actions.extend(alice.wait(5_000));
    assert!(fetches(&actions).is_empty());
    for (fetch, ..) in under_way {
        end(&mut alice, fetch, Outcome::Done);
    }
    assert_eq!(alice.engine.pending(), (0, 0));
    assert!(alice.engine.is_here(&people::blob("a.jpg")));
}

/// The link went down while the last bytes were being written. They count as here all the same.
#[test]
fn what_was_fetched_as_the_link_fell_counts() {
    let mut alice = SingleEngine::new();
    let actions = bob_adds(&mut alice, &["a.jpg"]);
    let actions = have(&mut alice, &actions, true);
    let under_way = fetches(&actions);
    alice.feed(Event::LinkDown { peer: bob() });
    // Linked again before the shell has told the end.
    let again = alice.link(b'b');
    assert!(fetches(&have(&mut alice, &again, true)).is_empty(), "not twice at once");
    end(&mut alice, under_way[0].0, Outcome::Done);
    let retried = end(&mut alice, under_way[1].0, Outcome::Broken);
    assert!(alice.engine.is_here(&under_way[0].2));
    assert_eq!(fetches(&retried).len(), 1);
}

#[test]
fn each_end_has_its_wait() {
    for (outcome, wait) in [
        (Outcome::NotThere, HAVE_RETRY_MS),
        (Outcome::Broken, FETCH_RETRY_MS),
        (Outcome::NoRoom, FETCH_RETRY_MS),
    ] {
        let mut alice = SingleEngine::new();
        let actions = bob_adds(&mut alice, &["a.jpg"]);
        let actions = have(&mut alice, &actions, true);
        for (fetch, ..) in fetches(&actions) {
            end(&mut alice, fetch, outcome);
        }
        assert_eq!(questions(&alice.wait(wait - 1)), 0, "{outcome:?} too early");
        assert_eq!(questions(&alice.wait(1)), 1, "{outcome:?}");
    }
}

/// The disk is full. Blobs that other peers hold wait too, and the transfers go on by themselves.
#[test]
fn a_full_disk_pauses_all_transfers_and_then_goes_on() {
    let mut alice = SingleEngine::new();
    let actions = bob_adds(&mut alice, &["a.jpg", "b.jpg", "c.jpg", "d.jpg", "e.jpg"]);
    let actions = have(&mut alice, &actions, true);
    // Four previews fill the window, so the fifth waits for the end of one.
    let (last, ..) = *fetches(&actions).last().unwrap();
    assert!(fetches(&end(&mut alice, last, Outcome::NoRoom)).is_empty());
    assert!(fetches(&alice.wait(FETCH_RETRY_MS - 1)).is_empty());
    assert_eq!(fetches(&alice.wait(1)).len(), 1, "without any other event");
}

/// Bob sent wrong bytes. He is not asked for this blob again over this link, and nobody waits for him.
#[test]
fn a_liar_is_banned_for_that_blob() {
    let mut alice = SingleEngine::new();
    let actions = bob_adds(&mut alice, &["a.jpg"]);
    let actions = have(&mut alice, &actions, true);
    for (fetch, ..) in fetches(&actions) {
        end(&mut alice, fetch, Outcome::Wrong);
    }
    let mut later = alice.wait(300_000);
    alice.engine.compare(alice.now, alice.album);
    later.extend(alice.drain());
    assert_eq!(questions(&later), 0);
    assert_eq!(alice.engine.obtainable(&alice.album), 0);
    let again = alice.link(b'b');
    assert_eq!(fetches(&have(&mut alice, &again, true)).len(), 2, "a new link is a new chance");
}

/// The album states a size that is too small, so Bob leaves the image out of his answer with small ones. It is fetched
/// by itself the next time.
#[test]
fn what_is_left_out_among_small_blobs_is_fetched_by_itself() {
    let mut alice = SingleEngine::new();
    let Fact::Image(image) = people::image("a.jpg") else { unreachable!() };
    let false_size = Fact::Image(Image { size: 1, preview: None, ..image });
    alice.engine.edit(0, alice.album, vec![false_size], vec![]).unwrap();
    let mut actions = alice.drain();
    let mut retry_ms = HAVE_RETRY_MS;
    for is_small in [true, false, true] {
        actions = have(&mut alice, &actions, true);
        let fetch = actions.iter().find_map(|action| match action {
            Action::Fetch { fetch, size, .. } => Some((*fetch, *size <= SMALL_BYTES)),
            _ => None,
        });
        let (fetch, asked_as_small) = fetch.unwrap();
        assert_eq!(asked_as_small, is_small);
        end(&mut alice, fetch, Outcome::NotThere);
        actions = alice.wait(retry_ms);
        retry_ms *= 2;
    }
}

/// Bob names an image with a false size, and nobody states the true one. Alice has its file, and all get it from her.
#[test]
fn a_false_size_keeps_no_image_back() {
    for size in [0, SMALL_BYTES, crdt::limits::INTEGER_MAX] {
        let mut world = World::of(8, 3, Strategy::Op);
        let album = world.shared_album(Role::Contributor);
        let Fact::Image(image) = people::image("a.jpg") else { unreachable!() };
        world.write(1, album, Fact::Image(Image { size, ..image }));
        world.settle(album);
        world.add_bytes(0, &people::image("a.jpg"));
        world.settle(album);
        assert!((0..3).all(|at| world.engine(at).is_here(&people::blob("a.jpg"))), "{size} bytes");
    }
}

/// Bob's answers to `have` are too short, too long, never end, or do not come.
#[test]
fn wrong_answers_to_have() {
    let answers: [Vec<Vec<u8>>; 5] = [
        vec![encode_answer::have(&[true])],
        vec![encode_answer::have(&[true; HAVE_MAX])],
        vec![encode_answer::have(&[true; 2]); 50],
        vec![encode_answer::end(false)],
        vec![],
    ];
    for frames in answers {
        let mut alice = SingleEngine::new();
        let actions = bob_adds(&mut alice, &["a.jpg"]);
        for (ask, call) in asks(&actions) {
            if matches!(call, Call::Have { .. }) {
                for frame in &frames {
                    alice.feed(Event::Frame { ask, frame: frame.clone() });
                }
                alice.feed(Event::Ended { ask, whole: !frames.is_empty() });
            }
        }
        assert!(questions(&alice.wait(120_000)) < 12, "asked less and less often");
    }
}

/// Each request costs the shell a task until it is answered.
#[test]
fn a_peer_that_does_not_answer_news_gets_no_more_by_asking_for_the_stock_again() {
    let mut alice = SingleEngine::new();
    let names = ["a.jpg", "b.jpg", "c.jpg"];
    bob_adds(&mut alice, &names);
    let mut actions = Vec::new();
    for name in names {
        alice.call(&Call::Stock { album: alice.album, buckets: vec![0] });
        alice.now += 1_000;
        actions.extend(alice.feed(Event::BlobsHere { blobs: vec![people::blob(name)] }));
    }
    assert_eq!(asks(&actions).iter().filter(|(_, call)| matches!(call, Call::Tell { .. })).count(), 1);
}

/// A stored blob has rotted. It is gone, and wanted again.
#[test]
fn what_rots_is_fetched_again() {
    let mut alice = SingleEngine::new();
    let Fact::Image(image) = people::image("a.jpg") else { unreachable!() };
    alice.feed(Event::BlobsHere { blobs: vec![image.hash, image.preview.unwrap().hash] });
    alice.engine.edit(0, alice.album, vec![Fact::Image(image.clone())], vec![]).unwrap();
    alice.drain();
    let actions = alice.feed(Event::BlobGone { blob: image.hash });
    let coming = chunk_fetches(&have(&mut alice, &actions, true));
    assert_eq!(coming.len(), 1);
    assert_eq!(coming[0].1, image.hash);
    assert!(alice.feed(Event::BlobGone { blob: people::blob("nobody's") }).is_empty());
}

/// A peer that holds a blob is remembered as long as the blob is here, even if its image is removed and brought back.
#[test]
fn copies_are_known_while_they_matter() {
    let mut alice = SingleEngine::new();
    let Fact::Image(image) = people::image("a.jpg") else { unreachable!() };
    alice.feed(Event::BlobsHere { blobs: vec![image.hash] });
    alice.engine.edit(0, alice.album, vec![Fact::Image(image.clone())], vec![]).unwrap();
    alice.engine.note_confirmed(0, bob(), alice.album, &[image.hash, people::blob("not here")]);
    assert!(alice.engine.held_elsewhere(&image.hash));
    assert!(!alice.engine.held_elsewhere(&people::blob("not here")));
    let id = alice.engine.album(&alice.album).unwrap().images().next().unwrap().id;
    alice.engine.edit(0, alice.album, vec![], vec![id]).unwrap();
    alice.engine.edit(0, alice.album, vec![Fact::Image(image.clone())], vec![]).unwrap();
    assert!(alice.engine.held_elsewhere(&image.hash), "it was brought back");
    alice.feed(Event::BlobGone { blob: image.hash });
    assert!(!alice.engine.held_elsewhere(&image.hash), "it is not here any more");
}

/// Two members who have everything meet again after both were restarted. No blob travels, yet each learns that the
/// other holds a copy. So neither is told that theirs is the only one.
#[test]
fn copies_of_old_images_are_known_after_a_restart() {
    let mut world = World::of(7, 2, Strategy::Op);
    let album = world.shared_album(Role::Contributor);
    world.add_image(0, album, "one.jpg");
    world.settle(album);
    let blob = people::blob("one.jpg");
    for at in [0, 1] {
        world.crash(at);
    }
    for at in [0, 1] {
        world.start(at);
    }
    assert!(!world.engine(0).held_elsewhere(&blob), "nobody was asked yet");
    let known = |world: &World| [0, 1].into_iter().all(|at| world.engine(at).held_elsewhere(&blob));
    assert!(world.run_until(60_000, known));
    // A copy at a peer that has gone does not count.
    world.crash(1);
    assert!(world.run_until(60_000, |world| !world.engine(0).held_elsewhere(&blob)));
}
