//! Large albums and narrow uplinks: how edits and photos spread, on good days and on bad ones. `SEED` chooses another crowd.

use crdt::fact::{Fact, Image};
use engine::Activity;
use engine::limits::{HELPERS_CALLED, LINKS_GOAL, RING_MS};
use engine::wire::MarkKind;
use proptests::crowd::{Counts, Crowd, Manner};
use proptests::world::people;

const PHOTO_BYTES: u64 = 3_200_000;
const MINUTE: u64 = 60_000;

fn crowd(count: usize) -> Crowd {
    Crowd::new(std::env::var("SEED").map_or(1, |seed| seed.parse().unwrap()), count)
}

fn started(count: usize) -> Crowd {
    let mut crowd = crowd(count);
    crowd.start_all();
    crowd
}

fn is_out(crowd: &Crowd, at: usize, photos: &[Image]) -> bool {
    let blobs = photos.iter().flat_map(|it| [(it.hash, it.size), (it.preview.unwrap().hash, 1)]);
    blobs.into_iter().all(|(blob, size)| crowd.engine(at).bytes_only_here(&crowd.album, &blob, size) == 0)
}

fn online(crowd: &Crowd, at: usize) -> usize {
    crowd.engine(at).count_marks(&crowd.album, MarkKind::Online)
}

/// What a member causes in a minute, on average over five.
fn idle(crowd: &mut Crowd) -> Counts {
    crowd.counts = Counts::default();
    crowd.run(5 * MINUTE);
    let Counts { gossip, requests, bytes, dials, links_max } = crowd.counts;
    let each = |count: u64| count / 5 / crowd.honest().count() as u64;
    Counts {
        gossip: each(gossip),
        requests: each(requests),
        bytes: each(bytes),
        dials: each(dials),
        links_max,
    }
}

/// All honest members come to have the same, and then nothing goes round and round.
fn converges(crowd: &mut Crowd, ms_max: u64) {
    let took = crowd.run_until(ms_max, Crowd::has_converged);
    crowd.run(2 * MINUTE);
    let idle = idle(crowd);
    println!("converged in {took} ms; then {idle:?}");
    assert!(idle.gossip == 0 && idle.requests < 60 && idle.dials < 20, "{idle:?}");
}

#[test]
fn among_twelve_homes_a_photo_leaves_its_home_about_once() {
    let mut crowd = started(12);
    crowd.add_photos(0, 8, PHOTO_BYTES);
    let bytes = 8 * (PHOTO_BYTES + 47_000);
    let took = crowd.run_until(10 * MINUTE, Crowd::has_converged);
    let (time, copies) =
        ((took * crowd.uplink) as f64 / bytes as f64, crowd.members[0].uploaded as f64 / bytes as f64);
    println!("{time:.2} times one copy's time, {copies:.2} copies");
    assert!(time <= 2.0 && copies <= 1.5);
}

#[test]
fn the_author_switches_off_when_a_copy_is_out_in_parts() {
    for members in [12, 40] {
        let mut crowd = started(members);
        let film = crowd.add_photos(0, 1, 26_000_000);
        crowd.run_until(10 * MINUTE, |crowd| is_out(crowd, 0, &film));
        let copies = crowd.members[0].uploaded as f64 / 26e6;
        assert!(copies < 1.3, "{copies}");
        assert!((1..members).all(|at| !crowd.engine(at).is_here(&film[0].hash)), "nobody has all of it");
        crowd.stop(0);
        converges(&mut crowd, 2 * MINUTE);
    }
}

#[test]
fn a_copy_is_out_only_when_it_is_stored_at_members_who_are_online() {
    let mut crowd = crowd(3);
    crowd.start_all();
    crowd.stop(2);
    let photos = crowd.add_photos(0, 1, PHOTO_BYTES);
    crowd.run_until(MINUTE, |crowd| is_out(crowd, 0, &photos));
    assert!(crowd.has_converged(), "what was sent may still be on its way");
    crowd.stop(1);
    assert!(!is_out(&crowd, 0, &photos));
}

#[test]
fn the_parts_of_an_image_that_is_removed_and_brought_back_are_still_passed_on() {
    let mut crowd = started(6);
    let (album, film) = (crowd.album, crowd.add_photos(5, 1, 8_000_000));
    crowd.run_until(MINUTE, |crowd| is_out(crowd, 5, &film));
    crowd.stop(5);
    let id = crowd.engine(0).album(&album).unwrap().images().next().unwrap().id;
    crowd.with_engine(0, |engine, now| engine.edit(now, album, Vec::new(), vec![id])).unwrap();
    crowd.run(10_000);
    crowd.write(1, vec![Fact::Image(film[0].clone())]);
    crowd.run(1_000);
    crowd.run_until(MINUTE, Crowd::has_converged);
}

#[test]
fn under_a_download_limit_few_peers_are_asked_at_a_time() {
    let mut crowd = started(12);
    crowd.stop(1);
    crowd.add_photos(0, 1, PHOTO_BYTES);
    crowd.run_until(MINUTE, Crowd::has_converged);
    crowd.start(1);
    crowd.with_engine(1, |engine, _| engine.limit_download(std::num::NonZeroU64::new(50_000)));
    crowd.run_until(MINUTE, |crowd| {
        assert!(crowd.sources_of(1).len() <= 2);
        crowd.has_converged()
    });
}

#[test]
fn previews_come_first_the_newest_day_first_and_what_is_opened_before_all() {
    let mut crowd = started(2);
    let photos = crowd.add_photos(0, 100, 600_000);
    let count = |crowd: &Crowd, photos: &[Image], are_previews: bool| {
        let blobs = photos.iter().map(|it| if are_previews { it.preview.unwrap().hash } else { it.hash });
        blobs.filter(|blob| crowd.engine(1).is_here(blob)).count()
    };
    crowd.run_until(MINUTE, |crowd| count(crowd, &photos[80..], true) == 20);
    assert_eq!((count(&crowd, &photos[..50], true), count(&crowd, &photos, false)), (0, 0));
    crowd.with_engine(1, |engine, now| engine.hurry(now, photos[0].hash));
    crowd.run_until(4_000, |crowd| count(crowd, &photos[..1], false) == 1);
    crowd.run_until(MINUTE, |crowd| count(crowd, &photos[95..], false) == 5);
    assert_eq!((count(&crowd, &photos, true), count(&crowd, &photos[1..90], false)), (100, 0));
}

#[test]
fn three_hundred_members_have_few_links_and_hear_an_edit_within_a_second() {
    let mut crowd = started(300);
    assert!((0..300).all(|at| online(&crowd, at) == 299));
    (crowd.loss, crowd.counts.gossip) = (0.05, 0);
    let times = crowd.time_edits(20);
    println!("{times:?} ms; {:?}", crowd.counts);
    assert!(
        times[19] <= 1_000 && crowd.counts.links_max <= LINKS_GOAL && crowd.counts.gossip <= 20 * 300 * 8
    );
    crowd.stop(7);
    crowd.run_until(10_000, |crowd| crowd.honest().all(|at| online(crowd, at) == 298));
}

#[test]
fn forty_members_are_no_busier_than_twelve() {
    let (mut twelve, mut forty) = (started(12), started(40));
    let (of_twelve, of_forty) = (idle(&mut twelve), idle(&mut forty));
    // The second five minutes have the change of the last ring.
    let while_changing = idle(&mut forty);
    println!("{of_twelve:?}\n{of_forty:?}\n{while_changing:?}");
    assert!(of_forty.bytes + while_changing.bytes <= 2 * of_twelve.bytes * 13 / 10);
    assert!(while_changing.links_max <= LINKS_GOAL);
}

#[test]
fn a_reconnect_with_nothing_new_is_small_and_missing_files_are_not_polled() {
    let mut crowd = started(3);
    crowd.stop(2);
    crowd.uplink = 10_000_000;
    crowd.add_photos(0, 2_000, 1_000);
    crowd.run_until(10 * MINUTE, Crowd::has_converged);
    crowd.stop(1);
    crowd.start(2);
    crowd.add_photos(2, 1_000, 1_000);
    crowd.members[0].manner = Manner::Full;
    crowd.run_until(10 * MINUTE, Crowd::has_converged);
    crowd.stop(2);
    crowd.members[0].manner = Manner::Honest;
    crowd.start(1);
    crowd.run(MINUTE);
    assert_eq!(crowd.engine(1).pending().0, 2_000, "their author is away");
    assert!(idle(&mut crowd).bytes < 1_000);
    crowd.stop(1);
    crowd.counts = Counts::default();
    crowd.start(1);
    crowd.run(20_000);
    assert!(crowd.neighbours(1) == [0] && crowd.counts.bytes < 8_000, "{:?}", crowd.counts);
    let image = crowd
        .engine(1)
        .album(&crowd.album)
        .unwrap()
        .images()
        .find(|it| crowd.engine(1).is_here(&it.image.hash));
    assert!(crowd.engine(1).held_elsewhere(&image.unwrap().image.hash));
}

#[test]
fn half_of_the_members_leave_at_once() {
    let mut crowd = started(60);
    crowd.needs_both_sides = true;
    crowd.add_photos(0, 2, PHOTO_BYTES);
    crowd.run(8_000);
    (30..60).for_each(|at| crowd.stop(at));
    crowd.write(1, vec![people::chat("where is everybody?")]);
    converges(&mut crowd, 2 * MINUTE);
    assert!(crowd.honest().all(|at| online(&crowd, at) == 29) && crowd.counts.links_max <= LINKS_GOAL);
    (30..60).for_each(|at| crowd.start(at));
    converges(&mut crowd, 3 * MINUTE);
}

#[test]
fn three_of_three_hundred_find_each_other() {
    let mut crowd = crowd(300);
    [5, 100, 200].into_iter().for_each(|at| crowd.start(at));
    crowd.add_photos(5, 1, PHOTO_BYTES);
    crowd.run_until(MINUTE, Crowd::has_converged);
}

#[test]
fn the_only_holder_leaves_in_the_middle_and_comes_back() {
    let mut crowd = started(20);
    crowd.add_photos(0, 4, PHOTO_BYTES);
    crowd.run(10_000);
    crowd.stop(0);
    crowd.run(MINUTE);
    assert!(!crowd.has_converged());
    // The others keep their chunks over a restart.
    (1..20).for_each(|at| crowd.stop(at));
    (1..20).for_each(|at| crowd.start(at));
    crowd.run(2 * MINUTE);
    let waiting = idle(&mut crowd);
    assert!(waiting.requests < 60 && waiting.dials < 20, "{waiting:?}");
    crowd.start(0);
    converges(&mut crowd, 2 * MINUTE);
    assert!(crowd.members[0].uploaded < 2 * 4 * PHOTO_BYTES, "{}", crowd.members[0].uploaded);
}

#[test]
fn neighbours_are_slow_or_silent_or_send_wrong_chunks() {
    for manner in [Manner::Slow, Manner::Silent, Manner::Wrong] {
        let mut crowd = started(30);
        let bad: Vec<usize> = crowd.neighbours(0).into_iter().take(2).chain([1, 2, 3, 4]).collect();
        bad.into_iter().for_each(|at| crowd.members[at].manner = manner);
        crowd.add_photos(0, 3, PHOTO_BYTES);
        converges(&mut crowd, 3 * MINUTE);
    }
}

#[test]
fn all_neighbours_of_one_device_cheat() {
    for manner in [Manner::Withholds, Manner::Silent, Manner::Wrong] {
        let mut crowd = started(40);
        crowd.neighbours(0).into_iter().for_each(|at| crowd.members[at].manner = manner);
        let other = crowd.honest().nth(1).unwrap();
        crowd.add_photos(other, 1, PHOTO_BYTES);
        crowd.add_photos(0, 1, PHOTO_BYTES);
        converges(&mut crowd, 2 * RING_MS);
    }
}

#[test]
fn a_cut_heals() {
    let mut crowd = started(40);
    crowd.needs_both_sides = true;
    crowd.cut(0..15);
    crowd.add_photos(0, 1, PHOTO_BYTES);
    crowd.add_photos(39, 1, PHOTO_BYTES);
    crowd.run(3 * MINUTE);
    assert_eq!((online(&crowd, 0), online(&crowd, 39), crowd.has_converged()), (14, 24, false));
    crowd.cut([]);
    converges(&mut crowd, 2 * MINUTE);
    assert!(crowd.counts.links_max <= LINKS_GOAL);
}

#[test]
fn a_file_comes_from_a_member_who_is_no_neighbour() {
    let mut crowd = started(40);
    crowd.needs_both_sides = true;
    let far = (1..40).find(|at| !crowd.neighbours(0).contains(at)).unwrap();
    (1..40).filter(|at| *at != far).for_each(|at| crowd.members[at].manner = Manner::Full);
    let photos = crowd.add_photos(0, 1, PHOTO_BYTES);
    crowd.run(2_000);
    crowd.with_engine(far, |engine, now| engine.hurry(now, photos[0].hash));
    crowd.run_until(30_000, Crowd::has_converged);
    crowd.run_until(10_000, |crowd| !crowd.neighbours(0).contains(&far));
    // Also if nobody opens it.
    crowd.add_photos(0, 1, PHOTO_BYTES);
    crowd.run_until(4 * MINUTE, Crowd::has_converged);
}

#[test]
fn the_stage_and_shared_work_get_their_links_and_give_them_back() {
    let mut crowd = started(60);
    let album = crowd.album;
    let set = |crowd: &mut Crowd, members: std::ops::Range<usize>, activity: Activity| {
        members.for_each(|at| crowd.with_engine(at, |engine, _| engine.set_activity(&album, activity)));
    };
    let linked = |crowd: &Crowd, at, among: std::ops::Range<usize>| {
        crowd.neighbours(at).into_iter().filter(|other| among.contains(other)).count()
    };
    crowd.needs_both_sides = true;
    set(&mut crowd, 0..20, Activity { is_on_stage: true, ..Activity::default() });
    crowd.run_until(10_000, |crowd| (0..20).all(|at| linked(crowd, at, 0..20) == 19));
    set(&mut crowd, 0..20, Activity::default());
    crowd.run_until(20_000, |crowd| (0..60).all(|at| crowd.neighbours(at).len() <= 8));

    set(&mut crowd, 50..60, Activity { shares_work: true, ..Activity::default() });
    let wants_helpers_since = Some(crowd.now);
    set(&mut crowd, 30..31, Activity { wants_helpers_since, ..Activity::default() });
    crowd.run_until(20_000, |crowd| linked(crowd, 30, 50..60) >= HELPERS_CALLED);
}
