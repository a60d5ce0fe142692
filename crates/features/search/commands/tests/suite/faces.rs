//! Faces: consent, groups, suggestions, and where vectors may never be. The model is the made-up one, for which a coloured square
//! is a face.

use std::fs;
use std::path::Path;

use faces::made_up::{self, SIDE};
use filters::{Channels, Raster, Samples};
use node::Periods;
use rand::{Rng as _, SeedableRng as _};
use serde_json::{Value, json};

use crate::hub::{Behaviour, Hub};
use crate::index::{NEVER, SOON, failure};
use testkit::places::listed;
use testkit::terminal::Person;
use testkit::{Home, Up, World, wait_for};

const NOBODY: u8 = 0;
const ANN: u8 = 1;
const BEN: u8 = 2;
const TURN_ON: [&str; 4] = ["index", "--faces", "--models", "files"];

/// Writes `NUMBER.png`, with these people in rows of up to 20. Returns its name.
fn photo(world: &World, number: u8, people: &[u8]) -> String {
    let columns = people.len().min(20);
    let (width, height) = (columns * SIDE, people.len().div_ceil(columns) * SIDE);
    let person = |pixel: usize| people.get(pixel / width / SIDE * columns + pixel % width / SIDE);
    let pixels = (0..width * height).flat_map(|pixel| [0, *person(pixel).unwrap_or(&NOBODY), number]);
    let raster = Raster::new(width as u32, height as u32, Channels::Rgb, Samples::U8(pixels.collect()));
    let file = codec::encode_as(codec::Media::Png, &raster.unwrap(), &codec::Metadata::default()).unwrap();
    let name = format!("{number}.png");
    fs::write(world.path(&name), file.bytes).unwrap();
    name
}

fn member<'a>(world: &'a World, name: &str, periods: Periods) -> (Home<'a>, Up) {
    let home = world.home(name).with_test_model();
    let up = home.with_periods(periods).up(&["--user", name, "--password-file", "pw", "--register"]);
    (home, up)
}

/// Ann is in the photos 1 to 4, Ben in 3 to 5, a stranger in 5, and nobody in 6. The model is in `files`, but not installed.
fn album(world: &World, periods: Periods) -> (Home<'_>, Up) {
    let (alice, up) = member(world, "alice", periods);
    fs::create_dir(world.path("files")).unwrap();
    made_up::files()
        .into_iter()
        .for_each(|(name, content)| fs::write(world.path("files").join(name), content).unwrap());
    let photos: [&[u8]; 6] = [&[ANN], &[NOBODY, ANN], &[ANN, BEN], &[BEN, ANN], &[BEN, 9], &[NOBODY]];
    (1..).zip(photos).for_each(|(number, people)| _ = photo(world, number, people));
    alice.ok(&["create-album", "trip"]);
    alice.ok(&["add-image", "1.png", "2.png", "3.png", "4.png", "5.png", "6.png"]);
    (alice, up)
}

/// The sizes of the suggestions, and those of the unnamed groups.
fn sizes(home: &Home<'_>) -> Value {
    let list = home.json(&["faces"]);
    json!(
        ["suggestions", "groups"]
            .map(|key| Vec::from_iter(list[key].as_array().unwrap().iter().map(|it| &it["images"])))
    )
}

fn largest_group(home: &Home<'_>) -> String {
    home.json(&["faces"])["groups"][0]["group"].to_string()
}

fn face_in<'a>(group: &'a Value, image: &str) -> &'a Value {
    group["faces"].as_array().unwrap().iter().find(|face| face["name"] == image).unwrap()
}

fn photos_of(home: &Home<'_>, person: &str) -> Vec<String> {
    let mut names = listed(home, &["get-images", "--person", person]);
    names.sort();
    names
}

/// Whether a file below this path has the vector of Ann in a photo.
fn has_vector(path: &Path, photo: u8) -> bool {
    let vector = made_up::vector(ANN.into(), photo.into());
    match fs::read_dir(path) {
        Ok(entries) => entries.flatten().any(|entry| has_vector(&entry.path(), photo)),
        Err(_) => fs::read(path)
            .is_ok_and(|bytes| bytes.windows(vector.as_bytes().len()).any(|it| it == vector.as_bytes())),
    }
}

#[test]
fn nothing_is_fetched_without_a_yes_and_a_false_model_is_refused() {
    let (world, hub) = (World::new(), Hub::with_files(made_up::files()));
    world.hub.set(hub.url().into()).unwrap();
    let (alice, _up) = album(&world, SOON);
    assert_eq!(failure(&alice, &["index", "--faces"])["code"], "usage");
    assert!(hub.requests().is_empty());
    let [(name, content), _] = made_up::files();
    for wrong in [content[1..].to_vec(), content.to_ascii_uppercase()] {
        fs::write(world.path("files").join(name), wrong).unwrap();
        assert_eq!(failure(&alice, &TURN_ON)["code"], "damaged");
    }
    for (behaviour, code) in [(Behaviour::Wrong, "damaged"), (Behaviour::CutAt(9), "unreachable")] {
        hub.behave(behaviour);
        assert_eq!(failure(&alice, &["index", "--faces", "--yes"])["code"], code);
    }
    assert_eq!(alice.json(&["faces"])["state"], "off");

    hub.behave(Behaviour::Honest);
    let mut person = Person::sit(&world, "alice");
    person.line("");
    person.types("/index --faces\r");
    person.until("the question", |screen| screen.has("Download it?") && screen.has("stays on this computer"));
    person.types("yes\r");
    person.above("trip: looked at 6 of 6 files, and found 8 faces");
    alice.ok(&["create-album", "other"]);
    assert_eq!(alice.json(&["faces", "--album", "other"])["state"], "off");
}

#[test]
fn one_name_labels_a_group_and_new_photos_are_only_suggested() {
    let world = World::new();
    let (alice, _up) = album(&world, SOON);
    let digest = alice.digest();
    alice.ok(&TURN_ON);
    assert_eq!((sizes(&alice), alice.digest()), (json!([[], [4, 3]]), digest));
    let group = largest_group(&alice);
    alice.ok(&["name-faces", "Ann", &group]);
    assert_eq!(sizes(&alice), json!([[], [3]]));
    assert_eq!(failure(&alice, &["name-faces", "Ben", &group])["code"], "not_found");

    alice.ok(&[
        "add-image",
        &photo(&world, 7, &[ANN, ANN]),
        &photo(&world, 8, &[ANN]),
        &photo(&world, 9, &[ANN]),
    ]);
    wait_for("suggestions", || (sizes(&alice) == json!([[3], [3]])).then_some(()));
    assert_eq!(photos_of(&alice, "Ann"), ["1.png", "2.png", "3.png", "4.png"]);
    let suggested = alice.json(&["faces", "--person", "ann"])["suggestions"][0].take();
    alice.ok(&["name-faces", "Ann", "--not", face_in(&suggested, "9.png")["id"].as_str().unwrap()]);
    alice.ok(&["name-faces", "ANN", "--suggested"]);
    assert_eq!(photos_of(&alice, "Ann")[4..], ["7.png", "8.png"]);
    alice.ok(&["undo"]);

    // "Not her" outlasts the vectors, and the naming of a group.
    alice.ok(&["index", "--faces", "--off"]);
    alice.ok(&TURN_ON);
    assert_eq!(sizes(&alice), json!([[2], [3]]));
    let all = alice.json(&["faces", "--all"])["groups"].take();
    let rest = all.as_array().unwrap().iter().find(|group| group.to_string().contains("9.png")).unwrap();
    alice.ok(&["name-faces", "Ann", "--suggested", &rest["group"].to_string()]);
    assert_eq!(photos_of(&alice, "Ann")[4..], ["7.png", "8.png"]);

    alice.ok(&["forget-person", "Ann", "--yes"]);
    assert_eq!(sizes(&alice), json!([[], [3]]));
}

#[test]
fn groups_outlast_a_crash_damage_and_a_turn_and_stay_hidden() {
    let world = World::with_processes();
    let (alice, up) = album(&world, NEVER);
    alice.ok(&TURN_ON);
    let group = largest_group(&alice);
    alice.ok(&["faces", &group, "--hide"]);
    let before = alice.json(&["faces", "--all"]);
    up.kill();
    let _up = member(&world, "alice", NEVER);
    assert_eq!(alice.json(&["faces", "--all"]), before);

    alice.ok(&["turn", "2.png", "90"]);
    alice.ok(&["add-image", &photo(&world, 7, &[ANN])]);
    alice.ok(&["filter", "3.png", "rotate:180", "--as", "version.png"]);
    alice.ok(&TURN_ON);
    assert_eq!(sizes(&alice), json!([[], [3]]));
    let faces = alice.json(&["faces", &group])["groups"][0].take();
    assert_eq!(face_in(&faces, "2.png")["box"], json!([0.5, 0.0, 0.5, 1.0]));
    alice.ok(&["faces", &group, "--unhide"]);
    assert_eq!(sizes(&alice), json!([[], [5, 3]]));

    let folder = fs::read_dir(world.path("alice/index/faces")).unwrap().next().unwrap().unwrap().path();
    fs::File::options().write(true).open(folder.join("made-up-faces")).unwrap().set_len(1500).unwrap();
    assert_ne!(alice.json(&["faces"])["counts"]["faces"], 9);
    alice.ok(&TURN_ON);
    assert_eq!(sizes(&alice), json!([[], [5, 3]]));
}

#[test]
fn of_a_crowd_a_hundred_faces_count_and_bad_words_change_nothing() {
    let world = World::new();
    let (alice, _up) = album(&world, NEVER);
    for (number, count) in [(7, 100), (8, 101), (9, 300)] {
        alice.ok(&["add-image", &photo(&world, number, &vec![50; count])]);
    }
    assert_eq!(
        alice.json(&TURN_ON)["counts"],
        json!({"faces": 308, "indexed": 9, "crowds": 2, "failed": 0, "of": 9})
    );
    let (digest, group, long) = (alice.digest(), largest_group(&alice), "a".repeat(10_000));
    for words in [[&*long, &group], ["", &group], ["Ann", "0"], ["Ann", &long], ["Ann", "--suggested"]] {
        let refusal = failure(&alice, &["name-faces", words[0], words[1]]);
        assert!(refusal["code"] != "internal" && refusal.to_string().len() < 500, "{refusal}");
    }
    assert_eq!(alice.digest(), digest);
}

#[test]
fn members_get_names_but_no_vectors_and_the_owner_can_forbid_them() {
    let world = World::new();
    let ((alice, _up), (bob, _bobs)) = (album(&world, NEVER), member(&world, "bob", SOON));
    alice.ok(&["add-user", "bob"]);
    bob.ok(&["enter-album", "trip"]);
    alice.ok(&TURN_ON);
    alice.ok(&["name-faces", "Ann", &largest_group(&alice)]);
    world.sync(&["alice", "bob"]);
    assert_eq!(photos_of(&bob, "Ann").len(), 4);
    // A vault is made of the log and the files, so what is only in the index cannot be in one.
    alice.ok(&["backup", "stick"]);
    let parts =
        fs::read_dir(world.path("alice")).unwrap().flatten().filter(|part| has_vector(&part.path(), 1));
    assert_eq!(Vec::from_iter(parts.map(|part| part.file_name())), ["index"]);
    assert!(!has_vector(&world.path("stick"), 1) && !has_vector(&world.path("bob"), 1));

    bob.ok(&TURN_ON);
    assert_eq!(sizes(&bob), json!([[], [3]]));
    assert!(has_vector(&world.path("bob/index"), 1));
    alice.ok(&["forbid-faces"]);
    assert!(!has_vector(&world.path("alice/index"), 1));
    wait_for("the ban", || (!has_vector(&world.path("bob/index"), 1)).then_some(()));
    assert_eq!(failure(&bob, &TURN_ON)["code"], "denied");
    alice.ok(&["forbid-faces", "--off"]);
    world.sync(&["alice", "bob"]);
    assert_eq!(bob.json(&["faces"])["state"], "off");

    bob.ok(&TURN_ON);
    bob.ok(&["quit-album", "--yes"]);
    wait_for("the quit", || (!has_vector(&world.path("bob/index"), 1)).then_some(()));
}

#[test]
fn in_any_order_vectors_are_there_only_while_they_may_be() {
    let (world, mut random) = (World::new(), rand::rngs::StdRng::seed_from_u64(57));
    let (alice, _up) = album(&world, NEVER);
    // Its files stay on the machine when they are purged from the first album.
    alice.ok(&["create-album", "other"]);
    alice.ok(&["add-image", "--album", "other", "1.png", "2.png", "3.png"]);
    alice.ok(&["enter-album", "trip"]);
    let (mut live, mut measured, mut last, mut purged) = (vec![1, 2, 3, 4], Vec::new(), 6, 0);
    for step in 0..30 {
        match random.gen_range(0..7) {
            0 => {
                alice.ok(&["index", "--faces", "--off"]);
                measured.clear();
            }
            1 | 2 => {
                alice.ok(&TURN_ON);
                measured.clone_from(&live);
            }
            3 | 4 if !live.is_empty() => {
                let gone = live.remove(random.gen_range(0..live.len()));
                alice.ok(&["purge", &format!("{gone}.png"), "--yes"]);
                purged += measured.extract_if(.., |photo| *photo == gone).count();
            }
            _ => {
                last += 1;
                alice.ok(&["add-image", &photo(&world, last, &[ANN])]);
                live.push(last);
            }
        }
        let found = (1..=last).filter(|photo| has_vector(&world.path("alice/index"), *photo));
        assert_eq!(Vec::from_iter(found), measured, "step {step}");
    }
    assert!(purged > 0);
}

fn cosine(one: &faces::Vector, other: &faces::Vector) -> f64 {
    let dot = |one: &faces::Vector, other: &faces::Vector| -> f64 {
        let pairs = one.as_bytes().iter().zip(other.as_bytes());
        pairs.map(|(a, b)| f64::from(a.cast_signed()) * f64::from(b.cast_signed())).sum()
    };
    dot(one, other) / (dot(one, one) * dot(other, other)).sqrt()
}

#[test]
fn a_doubtful_face_is_only_perhaps_suggested_and_keeps_its_group() {
    let world = World::new();
    let (alice, _up) = album(&world, NEVER);

    // Two faces that are as alike as those of two babies, and one that is clearly the first.
    let likeness = |baby: u8, number: u8| {
        cosine(&made_up::vector(baby.into(), 10), &made_up::vector(baby.into(), number.into()))
    };
    let mut all = (10..=255).flat_map(|baby| (12..=255).map(move |number| (baby, number)));
    let (baby, number) = all
        .find(|(baby, number)| (0.46..0.54).contains(&likeness(*baby, *number)) && likeness(*baby, 11) > 0.6)
        .unwrap();
    let doubtful = photo(&world, number, &[baby]);
    alice.ok(&["add-image", &photo(&world, 10, &[baby]), &doubtful]);
    alice.ok(&TURN_ON);
    let groups = alice.json(&["faces", "--all"])["groups"].take();
    let own = groups.as_array().unwrap().iter().find(|group| group["faces"][0]["name"] == doubtful).unwrap();
    assert_eq!(own["images"], 1);

    alice.ok(&["name-person", "Mia", "10.png"]);
    alice.ok(&["add-image", &photo(&world, 11, &[baby])]);
    alice.ok(&TURN_ON);
    let suggested = alice.json(&["faces", "--person", "Mia"])["suggestions"][0].take();
    assert_eq!([&suggested["images"], &suggested["perhaps"]["images"]], [1, 1]);
    assert!(alice.ok(&["faces"]).contains("1 + 1 perhaps"));
    assert!(alice.json(&["faces", "--all"])["groups"].to_string().contains(&format!("\"{doubtful}\"")));

    alice.ok(&["name-faces", "Mia", "--suggested"]);
    assert_eq!(photos_of(&alice, "Mia"), ["10.png", "11.png"]);
    alice.ok(&["name-faces", "Mia", face_in(&suggested["perhaps"], &doubtful)["id"].as_str().unwrap()]);
    assert_eq!(photos_of(&alice, "Mia").len(), 3);
}

#[test]
fn small_faces_of_a_large_photo_are_found_once_each_and_join_groups() {
    let world = World::new();
    let (alice, _up) = album(&world, NEVER);

    // Shrunk for the model, each face has 24 pixels. The row runs through all tiles.
    let width = 84 * SIDE;
    let height = 4 * SIDE;
    let person =
        |pixel: usize| if pixel / width / SIDE == 1 { (pixel % width / SIDE + 1) as u8 } else { NOBODY };
    let pixels = (0..width * height).flat_map(|pixel| [0, person(pixel), 7]);
    let raster =
        Raster::new(width as u32, height as u32, Channels::Rgb, Samples::U8(pixels.collect())).unwrap();
    let file = codec::encode_file(codec::Media::Png, &raster, &codec::Metadata::default()).unwrap();
    fs::write(world.path("class.png"), file.bytes).unwrap();
    alice.ok(&["add-image", "class.png"]);

    for turn in [None, Some("180")] {
        if let Some(degrees) = turn {
            alice.ok(&["turn", "class.png", degrees]);
        }
        assert_eq!(alice.json(&TURN_ON)["counts"]["faces"], 8 + 84);
        assert_eq!(sizes(&alice), json!([[], [5, 4]]));
        let ann = alice.json(&["faces", &largest_group(&alice)])["groups"][0].take();
        assert_eq!(face_in(&ann, "class.png")["box"], json!([0.0, 0.25, 0.0119, 0.25]));
    }
}

#[test]
fn a_name_in_the_raw_is_known_to_the_faces_of_its_photo() {
    let world = World::new();
    let (alice, _up) = album(&world, NEVER);
    let raw = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../media/codec/tests/media/like-a.nef");
    fs::copy(raw, world.path("shot.nef")).unwrap();
    let face = Raster::new(48, 48, Channels::Rgb, Samples::U8(vec![128; 48 * 48 * 3])).unwrap();
    for (name, media) in [("shot.jpg", codec::Media::Jpeg), ("later.png", codec::Media::Png)] {
        fs::write(
            world.path(name),
            codec::encode_as(media, &face, &codec::Metadata::default()).unwrap().bytes,
        )
        .unwrap();
    }
    alice.ok(&["add-image", "shot.nef", "shot.jpg", "later.png"]);
    alice.ok(&["set-date", "shot.nef", "shot.jpg", "--to", "2024-07-14T18:30:05"]);
    alice.ok(&["name-person", "Grandma", "shot.nef"]);
    alice.ok(&TURN_ON);

    let list = alice.json(&["faces", "--all"]);
    assert_eq!(list["suggestions"][0]["faces"][0]["name"], "later.png");
    assert!(!list.to_string().contains("shot.jpg"), "{list}");
}

#[test]
fn groups_of_an_earlier_program_are_made_anew_and_stay_hidden() {
    let world = World::with_processes();
    let (alice, up) = album(&world, NEVER);
    alice.ok(&TURN_ON);
    alice.ok(&["faces", &largest_group(&alice), "--hide"]);
    up.kill();

    // It wrote no method, and its lower threshold has put everybody into one group.
    let folder = fs::read_dir(world.path("alice/index/faces")).unwrap().next().unwrap().unwrap().path();
    let table = store::CacheTable::at(folder.join("made-up-faces"), (5 + faces::Face::BYTES) as u16);
    let mut keys = Vec::new();
    table.for_each(|key, _| keys.push(*key));
    let as_earlier = |_: &store::Hash, row: &[u8]| match row.len() {
        6 => Some(row[..5].to_vec()),
        _ => Some([&1_u32.to_le_bytes()[..], &row[4..]].concat()),
    };
    table.change(&keys, as_earlier).unwrap();

    let _up = member(&world, "alice", NEVER);
    assert_eq!(alice.json(&["faces", "--all"])["groups"][0]["images"], 8);
    alice.ok(&TURN_ON);
    assert_eq!(sizes(&alice), json!([[], [3]]));
}
