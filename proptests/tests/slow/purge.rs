//! Deleting for good in the simulated world. `Purging` panics whenever a peer deletes what was not purged, or too early.
//!
//! Peer 0 owns the album, peer 1 is a curator, and the others are contributors.

use crdt::fact::{Fact, Image, Preview, Role};
use crdt::id::{AlbumId, HeaderHash};
use crdt::purge::PurgeMark;
use crdt::{Album, FactId};
use engine::Strategy;
use engine::purge::Progress;
use proptests::world::people::{self, AT, YEAR_MS, blob};
use proptests::world::purging::{DELAY_MS, Purging, blobs_of};
use proptests::world::{PeerIndex, World};
use rand::Rng as _;

const PEERS: PeerIndex = 4;
/// An image of peer 2, and a version of it by peer 3.
const PHOTO: [&str; 2] = ["a.jpg", "a-sepia.jpg"];

fn start(seed: u64) -> (Purging, AlbumId) {
    let mut world = World::of(seed, PEERS, Strategy::Op);
    let album = world.shared_album(Role::Contributor);
    world.write(0, album, people::grant(world.peers[1].person, Role::Curator));
    add_with_version(&mut world, album, PHOTO);
    (Purging::new(world), album)
}

fn add_with_version(world: &mut World, album: AlbumId, [name, version]: [&str; 2]) {
    world.add_image(2, album, name);
    world.settle(album);
    let version = people::version(version, blob(name));
    world.add_bytes(3, &version);
    world.write(3, album, version);
    world.settle(album);
}

fn shown(it: &Purging, at: PeerIndex, album: AlbumId) -> Vec<String> {
    it.world.album(at, album).images().map(|view| view.name).collect()
}

fn entry(world: &World, at: PeerIndex, album: AlbumId, name: &str) -> FactId {
    world.album(at, album).images().find(|view| view.name == name).unwrap().id
}

/// The peers whose disks have these images.
fn holders(it: &Purging, names: &[&str]) -> Vec<PeerIndex> {
    (0..PEERS).filter(|at| it.holds(*at, names)).collect()
}

/// The peers that have deleted any of these images at some time.
fn deleters(it: &Purging, names: &[&str]) -> Vec<PeerIndex> {
    (0..PEERS).filter(|at| blobs_of(names).iter().any(|blob| it.deleted.contains(&(*at, *blob)))).collect()
}

/// Lets all delays pass, and checks that all have the same album, also if they read it from a checkpoint.
fn finish(it: &mut Purging, album: AlbumId) {
    it.run(2 * DELAY_MS + 10_000);
    it.world.settle(album);
    it.world.audit(album);
    for at in it.world.readers(0, album) {
        let here = it.world.album(at, album);
        here.check_invariants().unwrap();
        Album::from_checkpoint(album, here.to_checkpoint().unwrap()).unwrap().check_same(here).unwrap();
        assert_eq!(shown(it, at, album), shown(it, 0, album));
    }
}

#[test]
fn a_purge_deletes_here_at_once_and_elsewhere_after_the_delay() {
    let (mut it, album) = start(1);
    // The author's clock says that the delay passed long ago.
    it.world.set_clock(2, -YEAR_MS);
    let op = it.purge(2, album, &PHOTO);
    it.run(DELAY_MS - 2_000);
    assert_eq!(holders(&it, &PHOTO), [0, 1, 3]);
    assert!(
        (0..PEERS).all(|at| shown(&it, at, album).is_empty() && it.world.album(at, album).gone().is_empty())
    );
    assert_eq!((it.progress(2, op), it.progress(3, op)), (Progress::Deleted, Progress::Hidden));
    it.run(6_000);
    assert_eq!((holders(&it, &PHOTO), it.progress(3, op)), (vec![], Progress::Deleted));
    finish(&mut it, album);
}

#[test]
fn purges_are_worked_out_again_only_after_an_edit_that_concerns_them() {
    let (mut it, album) = start(1);
    it.purge(2, album, &PHOTO);
    it.expiring = blobs_of(&["a2.jpg"]);
    let mut kept_after = |facts: Vec<Fact>, removed: Option<&str>| {
        let mark = PurgeMark::of(it.world.album(2, album));
        let removes = removed.map(|name| entry(&it.world, 2, album, name));
        it.world.edit(2, album, facts, removes.into_iter().collect()).unwrap();
        it.run(1_000);
        let here = it.world.album(2, album);
        (mark.has_same_purges(here), mark.has_same_removals(here))
    };
    assert_eq!(
        kept_after(vec![people::image("b.jpg"), people::version("b2.jpg", blob("b.jpg"))], None),
        (true, true)
    );
    assert_eq!(kept_after(vec![Fact::Rating { image: blob("b.jpg"), stars: 3, at: AT }], None), (true, true));
    assert_eq!(kept_after(vec![], Some("b.jpg")), (true, false));
    // The purged version's file as a photo of its own. The plan, which the next turn checks, must let it stay.
    assert_eq!(kept_after(vec![people::image(PHOTO[1])], None), (true, true));
    assert_eq!(kept_after(vec![people::version("a2.jpg", blob(PHOTO[0]))], None), (false, false));
    assert_eq!(kept_after(vec![people::dated(people::image(PHOTO[0]), AT + 1)], None), (false, false));
}

#[test]
fn a_crash_at_any_step_only_puts_the_deleting_off() {
    for (at, steps) in [2, 3].into_iter().flat_map(|at| (0..6).map(move |steps| (at, steps))) {
        let (mut it, album) = start(u64::from(steps));
        it.crash_in = Some((at, steps));
        it.purge(2, album, &PHOTO);
        while it.world.peers[at].engine.is_some() {
            it.run(1_000);
            assert!(it.world.now < 3 * DELAY_MS, "peer {at} has no step {steps}");
        }
        it.world.start(at);
        it.turn(at);
        assert!(!it.holds(2, &PHOTO), "the author goes on at its start");
        finish(&mut it, album);
        assert_eq!(holders(&it, &PHOTO), [0; 0]);
    }
}

#[test]
fn a_purge_that_the_disk_does_not_take_deletes_nothing() {
    let (mut it, album) = start(2);
    it.world.peers[2].disk.is_full = true;
    it.purge(2, album, &PHOTO);
    // Before the write has failed, and after.
    it.turn(2);
    it.run(5_000);
    it.world.end_faults();
    finish(&mut it, album);
    assert_eq!((holders(&it, &PHOTO), shown(&it, 2, album).len()), (vec![0, 1, 2, 3], 2));
}

#[test]
fn a_purge_that_is_put_on_hold_deletes_nothing_elsewhere() {
    // The curator is removed, or made a contributor. Purging from the trash removes nothing, so then its op stays valid.
    for (role, is_in_trash) in [(Role::None, false), (Role::Contributor, false), (Role::Contributor, true)] {
        let (mut it, album) = start(3);
        if is_in_trash {
            let entries = PHOTO.map(|name| entry(&it.world, 0, album, name));
            it.world.edit(0, album, vec![], entries.into()).unwrap();
            it.world.settle(album);
        }
        it.world.partition(&[0]);
        it.purge(1, album, &PHOTO);
        it.run(DELAY_MS - 10_000);
        assert!(shown(&it, 3, album).is_empty() && it.world.album(3, album).gone().is_empty());
        it.world.write(0, album, people::role(it.world.peers[1].person, role));
        it.world.heal();
        finish(&mut it, album);
        assert_eq!(deleters(&it, &PHOTO), [1]);
        assert_eq!(shown(&it, 3, album).len() + it.world.album(3, album).gone().len(), 2);
    }
}

#[test]
fn a_machine_that_was_off_or_cut_off_hears_of_a_call_back_before_it_deletes() {
    let (mut it, album) = start(4);
    let op = it.purge(2, album, &PHOTO);
    it.run(5_000);
    it.world.crash(3);
    it.world.partition(&[0]);
    it.run(DELAY_MS - 10_000);
    it.call_back(1, album, op).unwrap();
    it.run(DELAY_MS / 2);
    it.world.start(3);
    it.world.heal();
    it.turn(3);
    finish(&mut it, album);
    assert_eq!(deleters(&it, &PHOTO), [2]);
    assert_eq!((holders(&it, &PHOTO), shown(&it, 0, album).len()), (vec![0, 1, 2, 3], 2));
}

#[test]
fn time_off_counts_but_a_jump_of_one_clock_does_not() {
    let (mut it, album) = start(5);
    it.purge(2, album, &PHOTO);
    it.run(5_000);
    it.world.crash(3);
    // One clock jumps while its program runs, and one across a restart.
    it.world.set_clock(0, YEAR_MS);
    it.run(5_000);
    it.world.set_clock(0, 0);
    it.run(5_000);
    it.world.crash(1);
    it.world.set_clock(1, YEAR_MS);
    it.world.start(1);
    it.run(DELAY_MS - 20_000);
    assert_eq!(holders(&it, &PHOTO), [0, 1, 3]);
    it.run(15_000);
    assert_eq!(holders(&it, &PHOTO), [3]);
    it.world.start(3);
    it.run(5_000);
    assert_eq!(holders(&it, &PHOTO), [0; 0]);
}

#[test]
fn nobody_purges_the_photo_of_another_by_naming_its_file() {
    let (mut it, album) = start(6);
    let Fact::Image(own) = people::image("own.jpg") else { unreachable!() };
    let Fact::Image(version) = people::version("b-version.jpg", own.hash) else { unreachable!() };
    let (name, hash) = ("b.jpg", blob("b.jpg"));
    let size = 300_000 + name.len() as u64;
    // Peer 3 names the file before it has seen the real entry, so that its own is as much the first, and again after.
    it.world.partition(&[3]);
    it.world.add_image(2, album, name);
    for round in 0..2 {
        let at = AT + round;
        let entries = [
            Image { name: "again.jpg".into(), hash, size, preview: None, at, ..own.clone() },
            Image { preview: Some(Preview { hash, size }), at, ..own.clone() },
            Image { hash, size, preview: None, at, ..version.clone() },
        ];
        entries.into_iter().for_each(|image| it.world.write(3, album, Fact::Image(image)));
        it.expiring.insert(own.hash);
        for image in [hash, own.hash, blob(PHOTO[0])] {
            it.world.write(3, album, Fact::Purge { image, at, expired: false });
        }
        it.world.heal();
        it.world.settle(album);
        let plans = it.world.album(3, album).plan_purges(&it.world.peers[3].user(), &[hash].into());
        assert!(!plans[0].is_allowed);
        let version = people::version(&format!("b{round}.jpg"), hash);
        it.world.add_bytes(2, &version);
        it.world.write(2, album, version);
        it.world.settle(album);
    }
    finish(&mut it, album);
    assert_eq!(shown(&it, 0, album), ["a-sepia.jpg", "a.jpg", "b.jpg", "b0.jpg", "b1.jpg"]);
    assert_eq!(holders(&it, &["a.jpg", "b.jpg", "b0.jpg", "b1.jpg"]), [0, 1, 2, 3]);
}

#[test]
fn bytes_stay_while_another_album_its_trash_or_a_concurrent_add_names_them() {
    let (mut it, album) = start(7);
    // Peer 0 has the photo in an album of its own, and peer 1 in the trash of one.
    let others = [0, 1].map(|at| (at, it.world.create(at, "mine")));
    others.iter().for_each(|(at, other)| it.world.add_image(*at, *other, PHOTO[0]));
    let in_trash = entry(&it.world, 1, others[1].1, PHOTO[0]);
    it.world.edit(1, others[1].1, vec![], vec![in_trash]).unwrap();
    it.world.add_image(2, album, "b.jpg");
    it.world.settle(album);
    it.world.partition(&[3]);
    it.world.write(3, album, people::dated(people::image("b.jpg"), AT + 1));
    let op = it.purge(2, album, &PHOTO);
    it.purge(2, album, &["b.jpg"]);
    it.run(5_000);
    it.world.heal();
    finish(&mut it, album);
    assert_eq!((holders(&it, &PHOTO[..1]), holders(&it, &PHOTO[1..])), (vec![0, 1], vec![]));
    assert_eq!((it.progress(1, op), it.progress(3, op)), (Progress::Kept, Progress::Deleted));
    assert_eq!(
        (holders(&it, &["b.jpg"]), shown(&it, 2, album)),
        (vec![0, 1, 2, 3], vec!["b.jpg".to_owned()])
    );
    assert_eq!(deleters(&it, &["b.jpg"]), [2]);
    it.purge(1, others[1].1, &PHOTO[..1]);
    it.run(1_000);
    assert_eq!((holders(&it, &PHOTO[..1]), it.progress(1, op)), (vec![0], Progress::Deleted));
}

#[test]
fn who_first_added_a_photo_purges_it_after_a_restore_and_no_later_restore_shows() {
    let (mut it, album) = start(8);
    let first = entry(&it.world, 2, album, PHOTO[0]);
    it.world.edit(2, album, vec![], vec![first]).unwrap();
    it.world.settle(album);
    for restorer in [0, 1] {
        let (now, engine) = (it.world.now, it.world.peers[restorer].engine.as_mut().unwrap());
        let revision = engine.album(&album).unwrap().restore(&[first]).unwrap();
        engine.write_revision(now, album, &revision).unwrap();
        it.world.feed(restorer, engine::Event::Tick);
        it.world.settle(album);
        if restorer == 0 {
            it.purge(2, album, &PHOTO);
            it.world.settle(album);
        }
        assert_eq!(shown(&it, 3, album), [""; 0]);
    }
    finish(&mut it, album);
    assert_eq!(holders(&it, &PHOTO), [0; 0]);
    // Adding the file anew is another matter, and does not bring the version back.
    it.world.add_bytes(3, &people::image(PHOTO[0]));
    it.world.write(3, album, people::dated(people::image(PHOTO[0]), AT + 1));
    finish(&mut it, album);
    assert_eq!(
        (shown(&it, 0, album), holders(&it, &PHOTO[..1])),
        (vec![PHOTO[0].to_owned()], vec![0, 1, 2, 3])
    );
}

#[test]
fn the_trash_expires_only_if_the_owner_says_so() {
    let (mut it, album) = start(9);
    let remove = |world: &mut World, name| {
        let id = entry(world, 2, album, name);
        world.edit(2, album, vec![], vec![id]).unwrap();
    };
    let trash =
        |it: &Purging| it.world.album(3, album).gone().into_iter().map(|gone| gone.name).collect::<Vec<_>>();
    ["early.jpg", "late.jpg"].into_iter().for_each(|name| it.world.add_image(2, album, name));
    it.world.settle(album);
    // The photo has a version in the album, which must not go with it.
    [PHOTO[0], "early.jpg"].into_iter().for_each(|name| remove(&mut it.world, name));
    it.world.write(1, album, Fact::Expiry { after: 1_000, at: AT });
    it.run(2 * DELAY_MS);
    it.world.write(0, album, Fact::Expiry { after: 60_000, at: AT });
    it.run(30_000);
    remove(&mut it.world, "late.jpg");
    it.run(28_000);
    assert_eq!(trash(&it), ["late.jpg", "early.jpg", PHOTO[0]]);
    it.expiring = blobs_of(&["early.jpg"]);
    it.run(10_000);
    assert_eq!(
        (trash(&it), holders(&it, &["early.jpg"])),
        (vec!["late.jpg".to_owned(), PHOTO[0].into()], vec![0, 1, 2, 3])
    );
    it.expiring.extend(blobs_of(&["late.jpg"]));
    finish(&mut it, album);
    assert_eq!((holders(&it, &["early.jpg", "late.jpg"]), holders(&it, &PHOTO)), (vec![], vec![0, 1, 2, 3]));
}

/// For half the delay, people purge and call back amid crashes, cuts, full disks and a bad net. `PURGE_SEEDS` runs more.
#[test]
fn on_bad_days_only_what_stays_purged_is_deleted_and_all_agree() {
    const PHOTOS: [[&str; 2]; 4] = [PHOTO, ["b.jpg", "b2.jpg"], ["c.jpg", "c2.jpg"], ["d.jpg", "d2.jpg"]];
    let seeds = std::env::var("PURGE_SEEDS").map_or(30, |text| text.parse().unwrap());
    // How often a photo was left alone, purged and called back.
    let mut outcomes = [0; 3];
    for seed in 0..seeds {
        let (mut it, album) = start(seed);
        PHOTOS[1..].iter().for_each(|names| add_with_version(&mut it.world, album, *names));
        (it.world.net.loss, it.world.net.duplicates, it.world.net.broken_requests) = (0.2, 0.1, 0.05);
        let mut purges: [Option<HeaderHash>; 4] = [None; 4];
        let mut call_backs: [Vec<HeaderHash>; 4] = Default::default();
        for _ in 0..DELAY_MS / 2_000 {
            let rng = it.world.rng();
            let (at, photo, count) = (rng.gen_range(0..PEERS), rng.gen_range(0..4), rng.gen_range(0..3));
            let choice = rng.gen_range(0..12);
            let peer = &mut it.world.peers[at];
            let has_album = peer.engine.as_ref().is_some_and(|engine| engine.album(&album).is_some());
            match (choice, purges[photo]) {
                _ if peer.engine.is_none() => it.world.start(at),
                (0, _) => it.world.crash(at),
                (1, _) => peer.crash_in = Some(count),
                (2, _) => peer.disk.room_for = Some(count),
                (3, _) => it.crash_in = Some((at, count)),
                (4, _) => it.world.partition(&[at]),
                (5, _) => it.world.end_faults(),
                (6..=9, None) if has_album && at <= 2 => {
                    purges[photo] = Some(it.purge(at, album, &PHOTOS[photo]))
                }
                (10 | 11, Some(op)) if at <= 1 => call_backs[photo].extend(it.call_back(at, album, op)),
                _ => {}
            }
            // Also before the write is durable.
            it.turn(at);
            it.run(1_000);
        }
        it.world.end_faults();
        (it.crash_in, it.world.net.loss) = (None, 0.0);
        for at in 0..PEERS {
            it.world.crash(at);
            it.world.start(at);
        }
        finish(&mut it, album);
        for (photo, names) in PHOTOS.iter().enumerate() {
            // A crash or a full disk may have taken a command that was not durable yet.
            let here = it.world.album(0, album);
            let is_purged = purges[photo].is_some_and(|op| here.knows(&op));
            let is_called_back = call_backs[photo].iter().any(|op| here.knows(op));
            outcomes[usize::from(is_purged) + usize::from(is_called_back)] += 1;
            let stays = !is_purged || is_called_back;
            assert_eq!(holders(&it, names).len(), if stays { 4 } else { 0 }, "seed {seed}: {names:?}");
            assert!(names.iter().all(|name| here.names_blob(&blob(name)) == stays), "seed {seed}: {names:?}");
            assert!(!stays || deleters(&it, names).len() <= usize::from(is_purged), "seed {seed}: {names:?}");
        }
    }
    assert!(outcomes.iter().all(|count| *count >= seeds / 6), "{outcomes:?}");
}

/// Members add a film, make previews of it, remove it and purge it, in random order. The model is a list of the previews since the
/// last purge.
#[test]
fn late_previews_reach_all_and_go_with_a_purge() {
    let Fact::Image(mut film) = people::image("a.mp4") else { unreachable!() };
    (film.preview, film.shape.as_mut().unwrap().media) = (None, "video/mp4".to_owned());
    for seed in 0..4 {
        let (mut it, album) = start(seed);
        let mut random = <rand::rngs::StdRng as rand::SeedableRng>::seed_from_u64(seed);
        let (mut is_in_album, mut previews) = (false, Vec::<Preview>::new());
        for step in 0..12 {
            match random.gen_range(0..4) {
                _ if !is_in_album => {
                    it.world.add_bytes(2, &Fact::Image(film.clone()));
                    it.world.write(2, album, Fact::Image(Image { at: AT + step, ..film.clone() }));
                    is_in_album = true;
                }
                0 => {
                    it.world.edit(0, album, vec![], vec![entry(&it.world, 0, album, "a.mp4")]).unwrap();
                    is_in_album = false;
                }
                choice => {
                    let (at, preview) =
                        (random.gen_range(1..PEERS), Preview { hash: blob(&step.to_string()), size: 9_000 });
                    it.world.add_bytes(at, &Fact::Image(Image { preview: Some(preview), ..film.clone() }));
                    it.world.write(at, album, Fact::Preview { image: film.hash, preview, at: AT });
                    previews.push(preview);
                    // This purge has not seen the last preview.
                    if choice == 1 {
                        it.expiring.extend(previews.drain(..).map(|preview| preview.hash));
                        it.purge(0, album, &["a.mp4"]);
                        finish(&mut it, album);
                        is_in_album = false;
                    }
                }
            }
            it.world.settle(album);
            for at in 0..PEERS {
                let (here, disk) = (it.world.album(at, album), &it.world.peers[at].disk.blobs);
                let again = Album::from_checkpoint(album, here.to_checkpoint().unwrap()).unwrap();
                let shown = [here, &again]
                    .map(|it| it.images_of_blob(&film.hash).pop().map(|view| view.image.preview));
                assert_eq!(
                    shown,
                    [is_in_album.then(|| previews.first().copied()); 2],
                    "seed {seed}, step {step}"
                );
                assert!(
                    previews.iter().all(|it| disk.contains(&it.hash)) && disk.is_disjoint(&it.expiring),
                    "seed {seed}"
                );
                assert_eq!(it.world.engine(at).pending(), (0, 0), "seed {seed}, step {step}");
            }
        }
    }
}

#[test]
fn a_late_preview_hides_no_photo_and_deletes_none() {
    let (mut it, album) = start(1);
    let Fact::Image(small) = people::image("small.jpg") else { unreachable!() };
    let (image, small) = (small.hash, Fact::Image(Image { preview: None, ..small }));
    it.world.add_bytes(2, &small);
    it.world.write(2, album, small);
    let fact = |size| Fact::Preview { image, preview: Preview { hash: blob(PHOTO[0]), size }, at: AT };
    let largest = crdt::limits::LATE_PREVIEW_BYTES_MAX;
    assert_eq!(Fact::read(&fact(largest).to_text()), Ok(fact(largest)));
    assert!(matches!(Fact::read(&fact(largest + 1).to_text()), Ok(Fact::Opaque { .. })));
    it.world.write(3, album, fact(largest));
    it.world.settle(album);
    assert_eq!(it.world.album(0, album).images_of_blob(&image)[0].image.preview, None);
    it.purge(2, album, &["small.jpg"]);
    finish(&mut it, album);
    assert_eq!(deleters(&it, &PHOTO), [0; 0]);
}
