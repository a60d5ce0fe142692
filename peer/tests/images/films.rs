//! Films that are too long to be in memory: added, sent, resumed, saved and exported.

use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use store::{BLOB_BYTES_MAX, CHUNK_BYTES, FILM_BYTES_MAX};

use crate::world::{World, wait_for};
use testkit::films::write_film;

const MEMORY_BYTES_MAX: u64 = 150_000_000;

fn hash_of(mut bytes: impl std::io::Read) -> String {
    blake3::Hasher::new().update_reader(&mut bytes).unwrap().finalize().to_hex().to_string()
}

fn file_hash(path: &Path) -> String {
    hash_of(File::open(path).unwrap())
}

#[test]
fn a_film_is_added_resumed_saved_and_exported_in_little_memory() {
    let world = World::new();
    let [alice_up, bob_up] = world.trip(&["alice", "bob"]).try_into().ok().unwrap();
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    bob_up.end();
    let size = BLOB_BYTES_MAX + 1_000_001;
    write_film(&world.path("long.mov"), size);
    let hash = file_hash(&world.path("long.mov"));
    alice_up.forget_peak();
    let added = &alice.json(&["add-image", "long.mov"])["added"][0];
    assert_eq!(
        (&added["hash"], &added["size"], &added["width"]),
        (&hash[..].into(), &size.into(), &360.into())
    );
    assert_eq!(alice.json(&["add-image", "long.mov"])["already"][0]["name"], "long.mov");
    assert!(world.path("alice/lists").join(&hash).is_file());

    // Bob has the first half, as after a kill, but for a chunk that a power cut has torn.
    let part = File::create(world.path(&format!("bob/parts/{hash}.part"))).unwrap();
    let mut half = std::io::Read::take(File::open(world.path("long.mov")).unwrap(), size / 2);
    std::io::copy(&mut half, &mut &part).unwrap();
    part.write_all_at(&vec![0; (size / 2 - (1 << 20)) as usize], 1 << 20).unwrap();
    part.write_all_at(b"torn", 7 * CHUNK_BYTES as u64).unwrap();
    part.set_len(size).unwrap();
    std::fs::copy(world.path("alice/lists").join(&hash), world.path(&format!("bob/parts/{hash}.list")))
        .unwrap();
    let bob_up = world.up("bob", &[]);
    bob_up.forget_peak();
    wait_for("the film", || world.path("bob/lists").join(&hash).is_file().then_some(()));
    world.sync(&["alice", "bob"]);
    let received = bob.json(&["peers"])["peers"][0]["bytes_in"].as_u64().unwrap();
    assert!((size / 2..size / 2 + (4 << 20)).contains(&received), "{received}");

    bob.ok(&["save", "long.mov", "saved.mov"]);
    assert_eq!(file_hash(&world.path("saved.mov")), hash);
    std::fs::remove_file(world.path("saved.mov")).unwrap();
    bob.ok(&["export", "--zip", "all.zip"]);
    let mut archive = zip::ZipArchive::new(File::open(world.path("all.zip")).unwrap()).unwrap();
    assert_eq!(hash_of(archive.by_name("long.mov").unwrap()), hash);
    for peer in [&alice_up, &bob_up] {
        assert!(peer.memory().1 < MEMORY_BYTES_MAX, "{:?}", peer.memory());
    }
}

#[test]
fn a_film_loses_its_location_on_the_way_in() {
    let world = World::new();
    let _peer = world.trip(&["alice"]);
    let alice = world.home("alice");
    write_film(&world.path("film.mov"), 9 << 20);
    let added = alice.json(&["add-image", "--strip-gps", "film.mov"]);
    assert_eq!(added["stripped"].as_array().unwrap().len(), 1, "{added}");
    alice.ok(&["save", "film.mov", "saved.mov"]);
    let whole = std::fs::read(world.path("film.mov")).unwrap();
    let stripped = codec::without_location(&whole, &codec::Limits::default()).unwrap().unwrap();
    assert!(std::fs::read(world.path("saved.mov")).unwrap() == stripped);
}

#[test]
fn a_long_film_loses_its_location_on_the_way_out_in_little_memory() {
    let world = World::new();
    let peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    let size = BLOB_BYTES_MAX + 1_000_001;
    write_film(&world.path("long.mov"), size);
    alice.ok(&["add-image", "long.mov"]);
    let tells_place = |name: &str| {
        let mut end = [0; 18];
        File::open(world.path(name)).unwrap().read_exact_at(&mut end, size - 18).unwrap();
        end == *b"+46.9480+007.4474/"
    };
    peers[0].forget_peak();

    // The stored film in the folder does not pass for the one without a place.
    alice.ok(&["export", "out", "--shown"]);
    assert!(tells_place("out/long.mov"));
    assert_eq!(alice.json(&["export", "out", "--size", "400", "--force"])["written"], 1);
    assert!(!tells_place("out/long.mov"));
    assert_eq!(alice.json(&["export", "out", "--size", "400"])["already"], 1);

    alice.ok(&["export", "--zip", "all.zip", "--size", "400"]);
    let mut archive = zip::ZipArchive::new(File::open(world.path("all.zip")).unwrap()).unwrap();
    assert_eq!(hash_of(archive.by_name("long.mov").unwrap()), file_hash(&world.path("out/long.mov")));
    assert!(peers[0].memory().1 < MEMORY_BYTES_MAX, "{:?}", peers[0].memory());
}

#[test]
fn a_film_past_the_limit_is_refused_at_once() {
    let world = World::new();
    let _peer = world.trip(&["alice"]);
    let alice = world.home("alice");
    write_film(&world.path("endless.mov"), FILM_BYTES_MAX + 1);
    let refused = alice.run(&["add-image", "endless.mov"], "");
    assert!(refused.code == 1 && refused.err.contains("limit of 64 GiB"), "{refused:?}");
    let entry = |size: u64| alice.run(&["add-image", "a.mov", &"7".repeat(64), &size.to_string()], "").code;
    assert_eq!((entry(FILM_BYTES_MAX + 1), entry(FILM_BYTES_MAX)), (1, 0));
}
