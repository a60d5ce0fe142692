//! Members free the same originals at once, amid crashes, cuts, full disks and cheats. No honest last copy may go.

use std::collections::{BTreeMap, BTreeSet};

use crdt::fact::Role;
use crdt::id::{AlbumId, BlobHash};
use engine::{Freeing, Policy, Question, Room, Strategy};
use proptests::world::{PeerIndex, World, people};
use rand::Rng as _;

/// It says that it has all files, and cannot prove that. Its disk does not count.
const CHEAT: PeerIndex = 3;

/// How far a peer is with freeing. Anything may happen between two steps.
enum Step {
    Ask,
    /// The question is on its way.
    Sent(Question),
    /// The proofs for these files are on their way back.
    Answered(Question, Vec<BlobHash>),
    /// These are still to be deleted, and those have been.
    Delete(Vec<BlobHash>, Vec<BlobHash>),
}

const USUAL_RULE: engine::ProofRule = engine::ProofRule { copies: 1, trusts_one_person: false };

fn world_with_photos(seed: u64, people: usize, count: usize) -> (World, AlbumId, Vec<BlobHash>) {
    let mut world = World::of(seed, people, Strategy::Op);
    let album = world.shared_album(Role::Contributor);
    let names: Vec<String> = (0..count).map(|number| format!("{number}.jpg")).collect();
    names.iter().for_each(|name| world.add_image(0, album, name));
    world.settle(album);
    world.run(2_000);
    (world, album, names.iter().map(|name| people::blob(name)).collect())
}

fn keep_previews(world: &mut World, at: PeerIndex, album: AlbumId) {
    let policy = Policy { previews_only: BTreeSet::from([album]), ..Policy::default() };
    world.with_engine(at, |engine, now| engine.set_policy(now, policy));
}

/// Does the shell's part of the next step. Returns `None` when the freeing has ended.
fn advance(world: &mut World, at: PeerIndex, mut freeing: Freeing, step: Step) -> Option<(Freeing, Step)> {
    let next = match step {
        Step::Ask => match world.engine(at).next_question(&mut freeing) {
            Some(question) => Step::Sent(question),
            None => Step::Delete(world.engine(at).proven(&freeing), Vec::new()),
        },
        Step::Sent(question) => {
            let prover = world.peers.iter().position(|peer| peer.key() == question.peer).unwrap();
            let peer = &world.peers[prover];
            let proves = |blob: &&BlobHash| {
                let vouches = |it: &engine::Engine| {
                    !it.vouched(world.peers[at].key(), &question.album, &[**blob]).is_empty()
                };
                prover != CHEAT && peer.disk.blobs.contains(blob) && peer.engine.as_ref().is_some_and(vouches)
            };
            let proofs = question.blobs.iter().filter(proves).copied().collect();
            Step::Answered(question, proofs)
        }
        Step::Answered(question, proofs) => {
            proofs.iter().for_each(|blob| freeing.note_proof(&question, blob));
            Step::Ask
        }
        Step::Delete(mut left, mut deleted) => {
            let Some(blob) = left.pop() else {
                world.with_engine(at, |engine, now| engine.end_freeing(now, freeing, &deleted));
                return None;
            };
            world.peers[at].disk.free(&blob);
            deleted.push(blob);
            Step::Delete(left, deleted)
        }
    };
    Some((freeing, next))
}

/// Returns how many copies the three peers that free have deleted in the end.
fn free_at_random(seed: u64) -> usize {
    let (mut world, album, blobs) = world_with_photos(seed, 4, 3);
    let copies = 1 + seed as usize % 2;
    let rule = engine::ProofRule { copies, trusts_one_person: true };
    let mut work: [Option<(Freeing, Step)>; 3] = Default::default();
    let copies_of =
        |world: &World, blob| (0..3).filter(|at| world.peers[*at].disk.blobs.contains(blob)).count();
    (0..3).for_each(|at| keep_previews(&mut world, at, album));
    for _ in 0..150 {
        let at = world.rng().gen_range(0..3);
        if world.peers[at].engine.is_none() {
            world.start(at);
            keep_previews(&mut world, at, album);
        }
        match world.rng().gen_range(0..40) {
            0 => {
                work[at] = None;
                world.crash(at);
            }
            1 => world.partition(&[at]),
            2 | 3 => world.heal(),
            4 => world.peers[at].disk.is_full ^= true,
            5..8 => {
                let blob = blobs[world.rng().gen_range(0..blobs.len())];
                world.with_engine(at, |engine, now| engine.hurry(now, blob));
            }
            8..14 => world.run(700),
            _ => {
                work[at] = match work[at].take() {
                    Some((freeing, step)) => advance(&mut world, at, freeing, step),
                    None => Some((world.with_engine(at, |it, _| it.begin_freeing(&blobs, rule)), Step::Ask)),
                }
            }
        }
        assert!(
            blobs.iter().all(|blob| copies_of(&world, blob) >= copies),
            "seed {seed}: a copy too many went"
        );
    }
    let deleted = blobs.iter().map(|blob| 3 - copies_of(&world, blob)).sum();
    // After a restart all keep everything again.
    world.end_faults();
    for at in 0..3 {
        world.crash(at);
        world.start(at);
    }
    world.settle(album);
    deleted
}

#[test]
fn no_last_copy_goes_whoever_frees_at_whatever_moment() {
    let deleted: usize = (0..80).map(free_at_random).sum();
    assert!(deleted > 40, "only {deleted} copies were freed, so little was tested");
}

#[test]
fn an_own_original_is_left_to_an_own_computer_or_two_people_and_not_to_one() {
    let [ann, bob, cleo, anns_second, bobs_second] = [0, 1, 2, CHEAT + 1, CHEAT + 2];
    let trusting = engine::ProofRule { trusts_one_person: true, ..USUAL_RULE };

    // Ann has added the photo. Each row has who frees it, who else is there, and whether it goes.
    let table: [(PeerIndex, &[PeerIndex], _, bool); 6] = [
        (ann, &[bob], USUAL_RULE, false),
        (ann, &[bob, bobs_second], USUAL_RULE, false),
        (ann, &[bob, cleo], USUAL_RULE, true),
        (ann, &[anns_second], USUAL_RULE, true),
        (ann, &[bob], trusting, true),
        (bob, &[cleo], USUAL_RULE, true),
    ];
    for (freer, others, rule, goes) in table {
        let (mut world, album, blobs) = world_with_photos(6, CHEAT + 1, 1);
        for owner in [ann, bob] {
            let second = world.add_device_of(owner);
            world.open(second, album);
        }
        world.settle(album);
        world.run(2_000);
        (0..=bobs_second).filter(|at| *at != freer && !others.contains(at)).for_each(|at| world.crash(at));
        world.run(10_000);
        assert_eq!(world.engine(freer).has_provers(&blobs[0], rule), goes, "{freer} with {others:?}");

        let mut work = Some((world.with_engine(freer, |it, _| it.begin_freeing(&blobs, rule)), Step::Ask));
        while let Some((freeing, step)) = work {
            work = advance(&mut world, freer, freeing, step);
        }
        assert_eq!(!world.peers[freer].disk.blobs.contains(&blobs[0]), goes, "{freer} with {others:?}");
    }
}

#[test]
fn originals_that_do_not_fit_are_left_out_until_there_is_room() {
    let (mut world, album, _) = world_with_photos(1, 2, 0);
    let give_room = |world: &mut World, originals| {
        let room = Room { originals, previews: u64::MAX };
        world.with_engine(1, |engine, now| engine.set_room(now, engine.intake().settled, room));
        world.run(10_000);
    };
    give_room(&mut world, 0);
    let names = ["a", "b", "c", "d", "e"];
    names.iter().for_each(|name| world.add_image(0, album, name));
    let here =
        |world: &World| names.iter().filter(|name| world.engine(1).is_here(&people::blob(name))).count();
    for (room, count) in [(0, 0), (2 * 300_001 - 1, 1), (2 * 300_001, 3), (u64::MAX, 5)] {
        give_room(&mut world, room);
        assert_eq!((here(&world), world.engine(1).pending().0), (count, 0), "with {room} bytes of room");
        assert_eq!(world.peers[1].disk.blobs.len(), count + names.len(), "all previews are here");
    }
}

#[test]
fn receipts_follow_the_holders_and_outlast_a_restart() {
    let (mut world, album, _) = world_with_photos(2, 4, 0);
    keep_previews(&mut world, 1, album);
    world.add_image(0, album, "a");
    world.run(10_000);
    let blob = people::blob("a");
    let count = |world: &World| world.engine(1).copies_in(world.album(1, album)).count(&blob);
    assert_eq!(count(&world), 3);

    keep_previews(&mut world, 2, album);
    world.peers[2].disk.blobs.remove(&blob);
    world.feed(2, engine::Event::BlobGone { blob });
    world.run(2_000);
    assert_eq!(count(&world), 2, "a lost copy does not count");

    let stored = world.with_engine(1, |engine, _| engine.take_receipts(people::AT, true));
    (0..4).for_each(|at| world.crash(at));
    world.start(1);
    world.with_engine(1, |engine, _| stored.iter().for_each(|(key, value)| engine.load_receipts(key, value)));
    assert_eq!(count(&world), 2);
}

#[test]
fn who_asks_for_a_proof_does_not_count_until_it_has_kept_the_file() {
    let (mut world, album, blobs) = world_with_photos(3, 2, 1);
    let count = |world: &World| world.engine(1).copies_in(world.album(1, album)).count(&blobs[0]);
    let (asker, freeing) =
        (world.peers[0].key(), world.with_engine(0, |it, _| it.begin_freeing(&blobs, USUAL_RULE)));
    world.with_engine(1, |engine, _| engine.on_asked_to_prove(asker, &album, &blobs));
    world.run(2_000);
    assert_eq!(count(&world), 1);
    world.with_engine(0, |engine, now| engine.end_freeing(now, freeing, &[]));
    world.run(2_000);
    assert_eq!(count(&world), 2);
}

#[test]
fn who_has_quit_or_purged_does_not_count_though_it_went_off_without_another_word() {
    for quits in [true, false] {
        let (mut world, album, blobs) = world_with_photos(4, 2, 1);
        let purge = crdt::fact::Fact::Purge { image: blobs[0], at: people::AT, expired: false };
        let (by, other, fact) = if quits { (1, 0, people::chat(engine::QUIT_LINE)) } else { (0, 1, purge) };
        world.write(by, album, fact);
        world.run(2_000);
        world.crash(by);
        assert_eq!(
            world.engine(other).copies_in(world.album(other, album)).count(&blobs[0]),
            1,
            "quits: {quits}"
        );
    }
}

#[test]
fn a_purge_spares_the_receipt_and_its_date_for_an_album_that_is_left_out() {
    let (mut world, left_out, blobs) = world_with_photos(5, 2, 1);
    let loaded = world.shared_album(Role::Contributor);
    world.add_image(0, loaded, "0.jpg");
    world.add_image(0, loaded, "only here.jpg");
    world.settle(loaded);
    world.run(2_000);

    let mut stored = world.with_engine(1, |engine, now| {
        let stored = engine.take_receipts(people::AT, true);
        engine.close(now, left_out);
        engine.note_albums_left_out(vec![left_out]);
        BTreeMap::from_iter(stored)
    });
    for image in [blobs[0], people::blob("only here.jpg")] {
        let entries = world.album(0, loaded).images_of_blob(&image).iter().map(|view| view.id).collect();
        let purge = crdt::fact::Fact::Purge { image, at: people::AT, expired: false };
        world.edit(0, loaded, vec![purge], entries).unwrap();
    }
    world.run(2_000);
    stored.extend(world.with_engine(1, |engine, _| engine.take_receipts(people::AT + 1, true)));

    (0..2).for_each(|at| world.crash(at));
    world.start(1);
    world.with_engine(1, |engine, _| stored.iter().for_each(|(key, value)| engine.load_receipts(key, value)));
    let dates = |world: &World, blob: BlobHash| -> Vec<u64> {
        let copies = world.engine(1).copies_in(world.album(1, left_out));
        copies.elsewhere(&blob).map(|holder| holder.confirmed_ms).collect()
    };
    assert!(world.engine(1).has_suspended_receipts());
    assert!(dates(&world, blobs[0]).is_empty());

    world.with_engine(1, |engine, _| engine.note_all_albums_loaded());
    assert!(!world.engine(1).has_suspended_receipts());
    assert_eq!(dates(&world, blobs[0]), [people::AT]);
    assert!(dates(&world, people::blob("only here.jpg")).is_empty());
}
