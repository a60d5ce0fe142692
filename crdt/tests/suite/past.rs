//! The album at a point of its history, the difference between two points, and the words of purged photos.

use std::collections::BTreeSet;

use crdt::fact::{Fact, Role};
use crdt::history::Deed;
use crdt::id::HeaderHash;
use crdt::note::{Field, Note};
use crdt::past::Point;
use crdt::purge::PURGED_WORDS;
use crdt::{Album, Change, FactId, Trust};
use proptest::prelude::*;
use proptest::sample::Index;

use crate::laws::{play, script};
use crate::notes::config;
use crate::story::Story;
use crate::world::{AT, blob, chat, fact_id, image, meet, peers, rating, user};

/// A replica that has received only these heads and their past, which is found by the ops' own headers.
fn replica_of(album: &Album, heads: &[HeaderHash]) -> Album {
    let mut wanted = BTreeSet::new();
    let mut to_visit = heads.to_vec();
    while let Some(hash) = to_visit.pop() {
        if wanted.insert(hash) {
            let header = &album.op(&hash).unwrap().header;
            to_visit.extend(header.prev);
            to_visit.extend(album.ops_by_refs(&header.deps).iter().map(|op| op.hash));
        }
    }

    // They come in the order of their hashes, so most have to wait.
    let mut replica = Album::empty(album.id());
    for hash in wanted {
        replica.receive(album.op(&hash).unwrap().clone(), Trust::Stored);
    }
    assert_eq!(replica.waiting_count(), 0);
    replica
}

fn live(album: &Album) -> BTreeSet<FactId> {
    album.live_facts().into_iter().collect()
}

fn held(album: &Album) -> BTreeSet<HeaderHash> {
    album.op_views().filter(|op| !op.valid).map(|op| op.hash).collect()
}

/// Checks `at` and `diff` for two points. Returns whether an op that both have is held at only one.
fn check_points(album: &Album, from: &Point, to: &Point) -> bool {
    let replicas = [from, to].map(|point| {
        let (earlier, replica) = (album.at(point), replica_of(album, &point.heads));
        assert_eq!(earlier.digest(), replica.digest());
        assert_eq!((held(&earlier), earlier.roles()), (held(&replica), replica.roles()));
        assert_eq!(earlier.images().collect::<Vec<_>>(), replica.images().collect::<Vec<_>>());
        replica
    });

    let difference = album.diff(from, to);
    let mut facts = live(&replicas[0]);
    assert!(difference.removed.iter().all(|fact| facts.remove(fact)));
    assert!(difference.added.iter().all(|fact| facts.insert(*fact)));
    assert_eq!(facts, live(&replicas[1]));

    held(&replicas[0]).iter().any(|op| replicas[1].is_valid(op) == Some(true))
}

#[test]
fn a_point_is_a_replica_of_its_past_and_a_difference_leads_from_one_to_another() {
    let heads = || proptest::collection::vec(any::<Index>(), 1..4);
    let scripts = any::<bool>().prop_flat_map(script);
    let cases = (scripts, proptest::collection::vec((heads(), heads()), 3));
    let cases_with_held_ops = std::cell::Cell::new(0);
    let cases_with_former_members = std::cell::Cell::new(0);

    let result = proptest::test_runner::TestRunner::new(config()).run(&cases, |(script, pairs)| {
        let mut all = play(&script);
        meet(&mut all);
        let album = &all[0].album;
        let ops: Vec<HeaderHash> = album.op_views().map(|op| op.hash).collect();
        let point = |heads: &[Index]| Point { heads: heads.iter().map(|index| *index.get(&ops)).collect() };

        for (from, to) in &pairs {
            check_points(album, &point(from), &point(to));
            check_points(album, &point(from), &album.point_now());

            // What had arrived by then is the first ops, and what came later leads to the present.
            let count = from[0].index(ops.len()) + 1;
            let then = album.at(&album.point_of_arrival(&ops[count - 1]).unwrap());
            assert!(then.op_views().map(|op| op.hash).eq(ops[..count].iter().copied()));

            let mut facts = live(&then);
            for change in album.changes_after(&ops[count - 1]).unwrap().into_iter().flat_map(|it| it.1) {
                match change {
                    Change::Live { id } => assert!(facts.insert(id)),
                    Change::Dead { id } => assert!(facts.remove(&id)),
                    _ => {}
                }
            }
            assert_eq!(facts, live(album));
        }

        // In a list of all commands, the listed parents are the real ones.
        let commands: Vec<_> = album.history().collect();
        for (command, causes) in commands.iter().zip(album.causes_of(&commands)) {
            let listed: Vec<_> = causes.parents.iter().map(|position| commands[*position].id).collect();
            assert_eq!(album.parents_of(command), listed);
        }

        let has_former_member = album.members().any(|member| member.role == Role::None);
        cases_with_held_ops.set(cases_with_held_ops.get() + usize::from(album.held_count() > 0));
        cases_with_former_members.set(cases_with_former_members.get() + usize::from(has_former_member));
        Ok(())
    });

    result.unwrap();
    assert!(cases_with_held_ops.get() > 0 && cases_with_former_members.get() > 0);
}

#[test]
fn removals_accepts_and_revocations_count_only_at_the_points_that_have_them() {
    for text in [
        "A1 add; C2 grant(E) sees A1; C3 kill(A1); O4 remove(C) sees C1 A1; E1 add sees C2; O5 accept(C2 C3) sees C3",
        "A1 add; r1 revoke(C) sees O2; B1 add sees A1 r1; O4 accept(C1) sees B1",
    ] {
        let story = Story::new(text);
        let mut album = story.base.clone();
        for op in &story.free {
            album.receive(op.clone(), Trust::Stored);
        }

        let mut points: Vec<Point> = story.ops.values().map(|op| Point { heads: vec![op.hash] }).collect();
        points.extend(story.free.iter().filter_map(|op| album.point_of_arrival(&op.hash)));
        let mut has_verdict_flipped = false;
        for from in &points {
            for to in &points {
                has_verdict_flipped |= check_points(&album, from, to);
            }
        }
        assert!(has_verdict_flipped, "{text}");
    }
}

#[test]
fn a_command_of_many_ops_is_one_point_and_a_member_has_what_their_ops_saw() {
    let mut all = peers(&[(b'A', Role::Contributor)]);
    let images: Vec<Fact> = (0..600).map(|number| image(&number.to_string())).collect();
    let ops = all[0].write(&images, &[]);
    assert!(ops.len() > 1);
    meet(&mut all);
    all[1].say(chat("seen"));
    let unseen = all[0].say(image("late"));
    meet(&mut all);

    let album = &all[0].album;
    assert_eq!(album.at(&album.point_of_command(&ops[0].hash).unwrap()).image_count(), 600);

    let lacking = album.diff(&album.point_of_user(&user(b'A')), &album.point_now());
    assert_eq!((lacking.added, lacking.removed), (vec![fact_id(&unseen, 0)], vec![]));
}

#[test]
fn a_purge_hides_the_words_also_in_the_past_but_not_those_of_another_members_photo() {
    let mut all = peers(&[(b'A', Role::Contributor)]);
    let purge = Fact::Purge { image: blob("cat"), at: AT, expired: false };
    all[0].say(image("cat"));
    let caption = all[0].say(Note::of_file(blob("cat"), Field::Caption, Some("secret".into()), AT).into());
    let before_purge = Point { heads: vec![caption.hash] };
    let caption_in = |album: &Album| album.note(&fact_id(&caption, 0)).unwrap().value.unwrap();
    meet(&mut all);

    all[1].say(image("cat"));
    all[1].say(purge.clone());
    meet(&mut all);
    assert_eq!(caption_in(&all[0].album), "secret");
    assert_eq!(all[0].album.at(&before_purge).image_count(), 1);

    let purge = all[0].say(purge);
    let album = &all[0].album;
    assert_eq!(caption_in(album), PURGED_WORDS);
    assert_eq!(caption_in(&album.at(&before_purge)), PURGED_WORDS);
    assert_eq!(album.at(&before_purge).image_count(), 0);

    let deeds: Vec<Deed> = album.history().flat_map(|command| album.deeds(&command)).collect();
    assert!(!format!("{deeds:?} {:?}", album.story(&blob("cat"))).contains("secret"));

    all[0].kill(fact_id(&purge, 0));
    assert_eq!(caption_in(&all[0].album), "secret");
}

/// `PAST_OPS=100000` measures a large album; `--nocapture` shows the times.
#[test]
#[allow(clippy::disallowed_types, clippy::print_stdout, reason = "it measures")]
fn a_long_history_opens_at_its_last_but_one_op_and_differs_from_it_by_one_rating() {
    let op_count = std::env::var("PAST_OPS").map_or(300, |count| count.parse().unwrap());
    let owner = peers(&[]).remove(0);
    let mut ops = vec![owner.album.genesis_op().unwrap().clone()];
    for number in 1..op_count {
        let builder =
            crate::world::OpBuilder::new(&owner.author, owner.album.id(), ops.last().map(|op| &**op), &[]);
        let fact =
            if number % 2 == 0 { image(&number.to_string()) } else { rating(&(number - 1).to_string(), 3) };
        let op = builder.facts(&[fact]).unsigned();
        ops.push(op);
    }

    let mut rounds = Vec::new();
    for _ in 0..5 {
        let start = std::time::Instant::now();
        let mut album = Album::empty(owner.album.id());
        for op in &ops {
            album.receive(crdt::op::Op::decode(op.bytes()).unwrap().into(), Trust::Stored);
            album.drain_changes();
        }
        let loaded = start.elapsed();

        let point = album.point_of_arrival(&ops[op_count - 2].hash).unwrap();
        let earlier = album.at(&point);
        let opened = start.elapsed();

        // One comparison is too short for the clock.
        let differences = Vec::from_iter((0..100).map(|_| album.diff(&point, &album.point_now())));
        rounds.push([loaded, opened - loaded, (start.elapsed() - opened) / 100]);

        assert_eq!(earlier.op_count(), op_count - 1);
        assert_eq!(differences[0].added, [fact_id(&ops[op_count - 1], 0)]);
    }

    let [loading, at, diff] = [0, 1, 2].map(|column| {
        rounds.sort_by_key(|round| round[column]);
        rounds[rounds.len() / 2][column]
    });
    println!("medians: loading {loading:?}, at {at:?}, diff {diff:?}");
}
