//! Vectors and camera facts between members' real processes. The model is the tiny one, which knows four colours.

use crate::index::NEVER;
use crdt::id::{AlbumId, BlobHash};
use find::exchange::{CAMERA, Request};
use serde_json::Value;

use crate::search::{BLUE, PARIS, RED, names};
use testkit::coloured_photos::{ROME, exif, photo};
use testkit::liar::{Liar, device_of};
use testkit::output::Capture as _;
use testkit::{Home, Up, World, wait_for};

const MODEL: &str = "colours";
/// The index's table of that model's vectors, and the bytes of a row before its vector.
const TABLE: &str = "vectors-colours";
const HEAD_BYTES: usize = 34;
/// The first byte of a row.
const OWN: u8 = 0;
const CHECKED: u8 = 1;
const UNCHECKED: u8 = 2;
/// An album has so many red photos, and so many blue ones.
const EACH: usize = 8;

fn home<'a>(world: &'a World, user: &str) -> Home<'a> {
    world.home(user).with_test_model()
}

fn up(world: &World, user: &str, more: &[&str], model: &str) -> Up {
    let session = [&["--user", user, "--password-file", "pw"], more].concat();
    // No work in spare time, so that the tests say who computes what.
    home(world, user).with_periods(NEVER).up_with(&session, &[("CALOTYPE_TEST_MODEL", model)])
}

/// The first user's album with the photos `red0` … and `blue0` …, on the machines of all. Each comes with their model's name.
fn album(world: &World, users: &[(&str, &str)], each: usize) -> Vec<Up> {
    let peers = users.iter().map(|(user, model)| up(world, user, &["--register"], model)).collect();
    let users: Vec<&str> = users.iter().map(|(user, _)| *user).collect();
    for folder in ["photos", "model"] {
        std::fs::create_dir(world.path(folder)).unwrap();
    }
    siglip::tiny::write(&world.path("model")).unwrap();
    for number in 0..each {
        photo(world, &format!("photos/red{number}.jpg"), RED, 100 - number, ROME);
        photo(world, &format!("photos/blue{number}.jpg"), BLUE, 100 - number, PARIS);
    }
    let first = home(world, users[0]);
    first.ok(&["create-album", "trip"]);
    first.ok(&["add-image", "photos"]);
    for user in &users[1..] {
        first.ok(&["add-user", user]);
        home(world, user).ok(&["enter-album", "trip"]);
    }
    world.sync(&users);
    peers
}

fn index(world: &World, user: &str) {
    home(world, user).ok(&["index", "--models", "model"]);
}

/// Lets `work` see and change a copy of a user's table, and returns the copy's path.
fn with_copy(world: &World, user: &str, work: impl FnOnce(&store::CacheTable)) -> std::path::PathBuf {
    let scratch = store::Home::open(&world.path("scratch"), std::time::Duration::ZERO).unwrap();
    let copy = scratch.path().join("index").join(TABLE);
    std::fs::create_dir_all(copy.parent().unwrap()).unwrap();
    std::fs::write(&copy, std::fs::read(world.path(user).join("index").join(TABLE)).unwrap_or_default())
        .unwrap();
    work(&store::CacheTable::new(&scratch, TABLE, (HEAD_BYTES + siglip::Vector::BYTES) as u16));
    copy
}

/// How many of a user's vectors are their own, checked, and unchecked.
fn sources(world: &World, user: &str) -> [usize; 3] {
    let mut sources = Vec::new();
    with_copy(world, user, |table| table.for_each(|_, row| sources.push(row[0])));
    [OWN, CHECKED, UNCHECKED].map(|source| sources.iter().filter(|it| **it == source).count())
}

/// Turns each vector of a user into its opposite.
fn forge(world: &World, user: &str) {
    let forged = with_copy(world, user, |table| {
        let mut files = Vec::new();
        table.for_each(|file, _| files.push(*file));
        let opposite = |(at, byte): (usize, &u8)| if at < HEAD_BYTES { *byte } else { byte.wrapping_neg() };
        table.change(&files, |_, row| Some(row.iter().enumerate().map(opposite).collect())).unwrap();
    });
    std::fs::rename(forged, world.path(user).join("index").join(TABLE)).unwrap();
}

fn assert_finds_the_red_ones(world: &World, user: &str) {
    // The other words are in no name, so only the content can match.
    let found = home(world, user).json(&["search", "a", "red", "kite"]);
    let found = found["images"].as_array().unwrap();
    assert!(
        found.len() == EACH && found.iter().all(|it| it["name"].as_str().unwrap().starts_with("red")),
        "{found:?}"
    );
}

fn assert_warned_of_alice(world: &World, user: &str) {
    let news = std::fs::File::create(world.path("news")).unwrap();
    let _watch =
        Up::not_ready(home(world, user).command(&["watch"]).stdout(news).capture_errors().spawn().unwrap());
    let read = || std::fs::read_to_string(world.path("news")).unwrap();
    wait_for("the warning", || read().contains("alice sent a search index that does not fit").then_some(()));
}

#[test]
fn one_indexes_and_the_others_compute_only_a_sample_also_when_she_is_offline() {
    let world = World::new();
    let mut peers = album(&world, &[("alice", MODEL), ("bob", MODEL), ("carol", MODEL)], EACH);
    index(&world, "alice");
    assert_eq!(sources(&world, "alice"), [2 * EACH, 0, 0]);
    for user in ["bob", "carol"] {
        assert_eq!(sources(&world, user), [0; 3], "nothing comes to one who has not asked");
        index(&world, user);
        let [own, checked, unchecked] = sources(&world, user);
        assert!((3..EACH).contains(&own) && own + checked == 2 * EACH && unchecked == 0, "{own}, {checked}");
        assert_finds_the_red_ones(&world, user);
        peers.remove(0).end();
    }
}

#[test]
fn similar_needs_no_model_and_what_is_unchecked_is_not_passed_on() {
    let world = World::new();
    let mut peers = album(&world, &[("alice", MODEL), ("bob", MODEL), ("carol", MODEL)], EACH);
    index(&world, "alice");
    let similar = names(&home(&world, "bob"), "similar blue0.jpg");
    assert!(similar.matches("blue").count() == EACH - 1 && !similar.contains("red"), "{similar}");
    assert_eq!(sources(&world, "bob"), [0, 0, 2 * EACH]);

    peers.remove(0).end();
    assert_ne!(home(&world, "carol").run(&["similar", "blue0.jpg"], "").code, 0);
    assert_eq!(sources(&world, "carol"), [0; 3]);

    index(&world, "bob");
    let [own, checked, _] = sources(&world, "bob");
    assert!((3..EACH).contains(&own) && own + checked == 2 * EACH, "{own}, {checked}");
    assert_eq!(names(&home(&world, "carol"), "similar blue0.jpg"), similar);
}

#[test]
fn a_cheat_loses_all_that_it_has_sent_and_is_not_believed_again() {
    let world = World::new();
    let mut peers = album(&world, &[("alice", MODEL), ("carol", MODEL), ("bob", MODEL)], EACH);
    index(&world, "alice");
    forge(&world, "alice");
    // Bob takes the vectors before he can check them, and Carol when she can.
    home(&world, "bob").ok(&["similar", "red0.jpg"]);
    assert_eq!(sources(&world, "bob"), [0, 0, 2 * EACH]);
    index(&world, "carol");
    assert_eq!(sources(&world, "carol"), [2 * EACH, 0, 0]);
    assert_warned_of_alice(&world, "carol");
    peers.remove(1).end();
    index(&world, "bob");
    assert_eq!(sources(&world, "bob"), [2 * EACH, 0, 0]);
    assert_finds_the_red_ones(&world, "bob");
    assert_warned_of_alice(&world, "bob");

    // Her vectors are true again, and he starts anew without his.
    forge(&world, "alice");
    peers.remove(1).end();
    std::fs::remove_dir_all(world.path("bob/index")).unwrap();
    let _bob = up(&world, "bob", &[], MODEL);
    world.sync(&["alice", "bob"]);
    index(&world, "bob");
    assert_eq!(sources(&world, "bob"), [2 * EACH, 0, 0]);
}

#[test]
fn vectors_of_another_model_are_not_taken() {
    let world = World::new();
    let mut peers = album(&world, &[("alice", "other"), ("bob", MODEL)], EACH);
    index(&world, "alice");
    index(&world, "bob");
    assert_eq!(sources(&world, "bob"), [2 * EACH, 0, 0]);

    peers.remove(0).end();
    let _alice = up(&world, "alice", &[], MODEL);
    world.sync(&["alice", "bob"]);
    index(&world, "alice");
    assert_ne!(sources(&world, "alice")[usize::from(CHECKED)], 0, "with one model they share");
}

#[test]
fn two_who_index_at_once_share_the_work() {
    let world = World::new();
    let (users, count) = (["alice", "bob"], 80);
    let _peers = album(&world, &users.map(|user| (user, MODEL)), count / 2);
    std::thread::scope(|scope| drop(users.map(|user| scope.spawn(|| index(&world, user)))));
    let [alice, bob] = users.map(|user| sources(&world, user));
    assert_eq!([alice[0] + alice[1], bob[0] + bob[1]], [count; 2]);
    assert!(alice[0] + bob[0] < count * 3 / 2, "{alice:?}, {bob:?}");
}

/// Writes a photo that is large enough to get a preview.
fn large_photo(world: &World, name: &str, position: Option<(u32, u32)>) {
    let samples = filters::Samples::U8(name.bytes().cycle().take(700 * 700 * 3).collect());
    let raster = filters::Raster::new(700, 700, filters::Channels::Rgb, samples).unwrap();
    let metadata = codec::Metadata { exif: position.map(exif), ..codec::Metadata::default() };
    std::fs::write(world.path(name), codec::encode_as(codec::Media::Jpeg, &raster, &metadata).unwrap().bytes)
        .unwrap();
}

fn town_of(home: &Home<'_>, name: &str) -> Value {
    home.json(&["get-metadata", "--name", name])["images"][0]["place"]["town"].take()
}

#[test]
fn a_machine_with_previews_only_gets_places_and_keeps_them() {
    let world = World::new();
    let mut peers = world.trip(&["bob", "alice"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    bob.ok(&["storage", "keep", "previews"]);
    for (name, position) in [("rome.jpg", ROME), ("secret.jpg", ROME), ("paris.jpg", PARIS)] {
        large_photo(&world, name, position);
    }
    alice.ok(&["add-image", "rome.jpg"]);
    alice.ok(&["add-image", "--strip-gps", "secret.jpg"]);
    world.sync(&["alice", "bob"]);
    wait_for("the place", || (town_of(&bob, "rome.jpg") == "Rome").then_some(()));
    assert_eq!(town_of(&bob, "secret.jpg"), Value::Null);

    // This one comes without being asked for.
    let cameras = || std::fs::read(world.path("bob/index/cameras")).unwrap();
    let before = cameras().len();
    alice.ok(&["add-image", "paris.jpg"]);
    wait_for("a further place", || (cameras().len() > before).then_some(()));
    peers.remove(1).end();
    assert_eq!(names(&bob, "get-images --place Paris"), "paris");
    assert!(bob.json(&["get-images"])["images"].as_array().unwrap().iter().all(|it| it["local"] == false));
}

fn id_of(home: &Home<'_>, album: &str) -> AlbumId {
    let list = home.json(&["list"]);
    let found = list["albums"].as_array().unwrap().iter().find(|it| it["name"] == album).unwrap();
    AlbumId::from_hex(found["album_id"].as_str().unwrap()).unwrap()
}

fn file_of(home: &Home<'_>, name: &str) -> BlobHash {
    BlobHash::from_hex(home.json(&["get-metadata", "--name", name])["images"][0]["hash"].as_str().unwrap())
        .unwrap()
}

/// Bob is a member of `trip`, and none of `private`.
#[test]
fn a_device_gets_only_what_its_albums_have_now() {
    let world = World::new();
    let mut peers = album(&world, &[("alice", MODEL), ("bob", MODEL)], 1);
    let alice = home(&world, "alice");
    let (shared, removed) = (file_of(&alice, "red0.jpg"), file_of(&alice, "blue0.jpg"));
    alice.ok(&["create-album", "private"]);
    alice.ok(&["enter-album", "private"]);
    photo(&world, "private.jpg", RED, 50, ROME);
    alice.ok(&["add-image", "private.jpg"]);
    let (trip, private, hidden) =
        (id_of(&alice, "trip"), id_of(&alice, "private"), file_of(&alice, "private.jpg"));
    peers.remove(1).end();
    // Once Bob is linked, she would wait for his part of the index.
    index(&world, "alice");
    let (mut bob, her) = (Liar::with_keys_of(&world, "bob", 1024), device_of(&world, "alice"));
    assert!(bob.link(her, &peers[0].address(), trip, || false));
    alice.ok(&["remove-image", "blue0.jpg", "--album", "trip", "--no-sync"]);

    for subject in [MODEL, CAMERA] {
        let request = Request::new(trip, subject, &[]);
        let summary = request.read_summary(&bob.ask(her, &request.encode())[0]);
        assert_eq!(summary, Some([shared].iter().collect()));
        let request = Request::new(trip, subject, &[hidden, shared, removed]);
        let frames = bob.ask(her, &request.encode());
        let given: Vec<_> = request.read_values(&frames[0]).unwrap().iter().map(|(file, _)| *file).collect();
        assert_eq!(given, [shared]);

        let absent = bob.ask(her, &Request::new(AlbumId([9; 32]), subject, &[]).encode());
        assert!(absent[0].starts_with(br#"{"error":{"code":"denied""#));
        for files in [&[][..], &[hidden]] {
            assert_eq!(bob.ask(her, &Request::new(private, subject, files).encode()), absent);
        }
    }
}
